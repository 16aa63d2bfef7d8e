"""Files are written atomically: complete under their name, or absent."""

import errno
import fcntl
import os
import stat
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from comity._ledger import atomic_files
from comity._ledger.atomic_files import replace_file, write_new_file


def test_a_full_disk_leaves_nothing_and_the_error_names_the_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    opened = os.fdopen

    def full(descriptor: int, mode: str) -> Any:
        os.dup2(os.open("/dev/full", os.O_WRONLY), descriptor)
        return opened(descriptor, mode)

    (tmp_path / "old").write_bytes(b"as it was")
    with monkeypatch.context() as context:
        context.setattr(atomic_files.os, "fdopen", full)
        for write, name in ((write_new_file, "a.key"), (replace_file, "old")):
            with pytest.raises(OSError, match=name) as error:
                write(tmp_path / name, b"a key")
            assert error.value.errno == errno.ENOSPC
    assert {each.name: each.read_bytes() for each in tmp_path.iterdir()} == {"old": b"as it was"}
    write_new_file(tmp_path / "a.key", b"a key", 0o600)
    assert stat.S_IMODE((tmp_path / "a.key").stat().st_mode) == 0o600


@pytest.mark.parametrize("links", [True, False])
def test_an_existing_file_is_never_overwritten_even_without_hard_links(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, links: bool
) -> None:
    if not links:

        def no_links(*_: object) -> None:
            raise OSError(errno.EPERM, "Operation not permitted")

        monkeypatch.setattr(atomic_files.os, "link", no_links)
    write_new_file(tmp_path / "a", b"one")
    (tmp_path / "nowhere").symlink_to(tmp_path / "gone")
    for name in ("a", "nowhere"):
        with pytest.raises(FileExistsError):
            write_new_file(tmp_path / name, b"two")
    assert (tmp_path / "a").read_bytes() == b"one"
    assert sorted(os.listdir(tmp_path)) == ["a", "nowhere"]


@pytest.mark.parametrize("write", [write_new_file, replace_file])
def test_the_content_is_synced_before_it_has_its_name_and_the_folder_afterwards(tmp_path, monkeypatch, write):
    path = tmp_path / "a.key"
    synced = []
    monkeypatch.setattr(os, "fsync", lambda descriptor: synced.append((os.fstat(descriptor), path.exists())))
    write(path, b"a key")
    order = [(status.st_ino, is_named) for status, is_named in synced]
    assert order == [(path.stat().st_ino, False), (tmp_path.stat().st_ino, True)]
    assert synced[0][0].st_size == len(b"a key")


def test_windows_syncs_a_file_through_a_writable_descriptor_and_skips_a_folder(tmp_path, monkeypatch):
    modes = []
    monkeypatch.setattr(atomic_files, "_WINDOWS", True)
    monkeypatch.setattr(os, "fsync", lambda each: modes.append(fcntl.fcntl(each, fcntl.F_GETFL) & os.O_ACCMODE))
    (tmp_path / "a").touch()
    atomic_files.sync(tmp_path / "a")
    atomic_files.sync(tmp_path)
    assert modes == [os.O_RDWR]


def test_windows_locks_the_first_byte_wherever_the_file_is_positioned(tmp_path, monkeypatch):
    locked = []

    def locking(descriptor, _mode, length):
        locked.append((os.lseek(descriptor, 0, os.SEEK_CUR), length))

    monkeypatch.setattr(atomic_files, "_WINDOWS", True)
    monkeypatch.setitem(sys.modules, "msvcrt", SimpleNamespace(LK_NBLCK=2, locking=locking))
    (tmp_path / "lock").write_bytes(b"content")
    with (tmp_path / "lock").open("ab") as file:
        atomic_files.lock_exclusively(file)
    assert locked == [(0, 1)]

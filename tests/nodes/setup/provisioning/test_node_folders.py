"""Node and authority files are written all or none, never overwrite anything, and private keys stay private."""

import stat
from pathlib import Path

import pytest

from comity._nodes.config import ConfigError
from comity._nodes.setup.provisioning import node_folders as folders
from comity._nodes.setup.provisioning.node_folders import write_files, write_new
from tests.nodes.setup.provisioning.node_folders_support import tree


def test_nothing_is_written_if_one_of_the_files_already_exists(tmp_path: Path) -> None:
    (tmp_path / "b").mkdir()
    (tmp_path / "b" / "log.key").write_bytes(b"somebody's only key")
    before = tree(tmp_path)
    with pytest.raises(ConfigError, match=r"log\.key: already exists; nothing is overwritten"):
        write_files({tmp_path / "a" / "log.key": b"new", tmp_path / "b" / "log.key": b"new"})
    assert tree(tmp_path) == before


@pytest.mark.parametrize("error", [OSError(28, "No space left on device", "c"), KeyboardInterrupt()])
def test_a_failed_attempt_removes_the_files_that_it_created(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, error: BaseException
) -> None:
    (tmp_path / "a").mkdir()
    (tmp_path / "a" / "kept").write_bytes(b"kept")
    before = tree(tmp_path)

    def write(path: Path, data: bytes | str) -> None:
        if path.name == "c":
            raise error
        write_new(path, data)

    monkeypatch.setattr(folders, "write_new", write)
    files = {tmp_path / "a" / "b": b"b", tmp_path / "d" / "e" / "f": b"f", tmp_path / "d" / "g": None}
    with pytest.raises(ConfigError if isinstance(error, OSError) else KeyboardInterrupt):
        write_files({**files, tmp_path / "c": b"c"})
    assert tree(tmp_path) == before
    write_files(files)
    assert tree(tmp_path) == before | {"a/b": b"b", "d": None, "d/e": None, "d/e/f": b"f", "d/g": None}


def test_a_private_key_cannot_be_written_so_that_others_read_it(tmp_path: Path) -> None:
    write_files({tmp_path / "a.key": b"secret", tmp_path / "a.key.pub": b"public", tmp_path / "kept": None})
    modes = {each.name: stat.S_IMODE(each.stat().st_mode) for each in tmp_path.iterdir()}
    assert modes["a.key"] == 0o600
    assert modes["kept"] == 0o700
    assert modes["a.key.pub"] & 0o400

"""A backup of attachments returns what was lost, and never what was erased."""

import hashlib
import shutil
import sqlite3
import time
from contextlib import closing, contextmanager

import pytest

from comity._api.documents.attachments.kinds import PHOTO
from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.files.backup import back_up, missing_files, plan_restore, restore
from comity._api.gateway.files.notices import NoticeStore
from comity._api.gateway.files.store import AttachmentDeleted, AttachmentStore
from comity._api.gateway.holds.store import TruckHolds
from comity._ledger.errors import Misuse

PHOTOS = {hashlib.sha256(data).digest(): data for data in (b"\xff\xd8\xff" + bytes([n]) * 99 for n in range(4))}
FIRST, SECOND, *_ = PHOTOS


def quiet(done, total):
    pass


def opened(folder):
    return closing(AttachmentStore(AttachmentLimits(folder), lambda: 1000.0))


def path_of(folder, digest):
    return folder / digest.hex()[:2] / digest.hex()


def contents(folder):
    with opened(folder) as store:
        return {digest: data for digest in PHOTOS if (data := store.get(digest)) is not None}


def without(*digests):
    return {digest: data for digest, data in PHOTOS.items() if digest not in digests}


@pytest.fixture(autouse=True, params=["used"])
def prefixes(request, monkeypatch):
    """Skip the empty ones of the 256 subfolders, each of which costs several connections to a database."""
    if request.param == "used":
        monkeypatch.setattr("comity._api.gateway.files.backup._PREFIXES", sorted({each.hex()[:2] for each in PHOTOS}))


@pytest.fixture
def folder(tmp_path):
    with opened(tmp_path / "live") as store:
        for digest, data in PHOTOS.items():
            store.put(digest, PHOTO, "kz/gate", data, about="a movement")
    with closing(sqlite3.connect(tmp_path / "live" / "holds")) as holds, holds:
        holds.execute("CREATE TABLE holds AS SELECT 'a court order' AS reason")
    return tmp_path / "live"


@pytest.fixture
def backup(folder):
    with opened(folder):
        assert back_up(folder, folder.with_name("backup"), quiet).copied == len(PHOTOS)
    return folder.with_name("backup")


@pytest.mark.parametrize("prefixes", ["all"], indirect=True)
def test_a_lost_folder_is_restored_with_its_subjects_and_holds(folder, backup):
    shutil.rmtree(folder)
    restore(backup, folder, quiet)
    assert contents(folder) == PHOTOS
    with opened(folder) as store, closing(sqlite3.connect(folder / "holds")) as holds:
        assert set(store.about("a movement")) == set(PHOTOS)
        assert holds.execute("SELECT * FROM holds").fetchall() == [("a court order",)]


def test_a_second_run_copies_nothing(folder, backup):
    assert back_up(folder, backup, quiet).copied == 0


def test_an_erasure_reaches_the_backup_and_survives_a_restore(folder, backup):
    with opened(folder) as store:
        store.delete(FIRST)
        assert back_up(folder, backup, quiet).removed == 1
    assert not any(PHOTOS[FIRST] in path.read_bytes() for path in backup.rglob("*") if path.is_file())
    shutil.rmtree(folder)
    restore(backup, folder, quiet)
    assert contents(folder) == without(FIRST)
    with opened(folder) as store, pytest.raises(AttachmentDeleted):
        store.put(FIRST, PHOTO, "kz/gate", PHOTOS[FIRST])


def test_a_file_that_vanished_stays_in_the_backup_and_returns_but_a_later_erasure_does_not(folder, backup):
    path_of(folder, FIRST).unlink()
    assert back_up(folder, backup, quiet).lost == [FIRST.hex()]
    with opened(folder) as store:
        store.delete(SECOND)
    assert restore(backup, folder, quiet).copied == 1
    assert contents(folder) == without(SECOND)
    assert back_up(folder, backup, quiet).lost == []


def test_a_gateway_that_started_on_an_empty_disk_does_not_empty_the_backup(folder, backup):
    shutil.rmtree(folder)
    assert contents(folder) == {}
    assert len(back_up(folder, backup, quiet).lost) == len(PHOTOS)
    with pytest.raises(Misuse, match="move it away"):
        restore(backup, folder, quiet)
    shutil.rmtree(folder)
    restore(backup, folder, quiet)
    assert contents(folder) == PHOTOS
    assert (folder / "holds").exists()


@pytest.mark.parametrize("position", [0, 30, -1])
def test_a_damaged_file_is_named_and_not_copied_in_either_direction(folder, backup, tmp_path, position):
    for place in (folder, backup):
        data = bytearray(path_of(place, FIRST).read_bytes())
        data[position] ^= 1
        path_of(place, FIRST).write_bytes(data)
    assert back_up(folder, tmp_path / "second", quiet).damaged == [FIRST.hex()]
    assert restore(backup, tmp_path / "restored", quiet).damaged == [FIRST.hex()]
    assert contents(tmp_path / "restored") == without(FIRST)


def test_an_interrupted_backup_is_not_restored_and_resumes(folder, tmp_path):
    def interrupt(done, total):
        if done == total // 2:
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        back_up(folder, tmp_path / "backup", interrupt)
    with pytest.raises(Misuse, match="not a complete backup"):
        restore(tmp_path / "backup", tmp_path / "restored", quiet)
    back_up(folder, tmp_path / "backup", quiet)
    restore(tmp_path / "backup", tmp_path / "restored", quiet)
    assert contents(tmp_path / "restored") == PHOTOS


def test_a_running_gateway_is_not_restored_into(folder, backup):
    with opened(folder), pytest.raises(OSError, match="stop the gateway"):
        restore(backup, folder, quiet)


def test_another_folder_is_not_used_as_a_backup(folder, tmp_path):
    for other in (tmp_path, folder / "inside"):
        with pytest.raises(Misuse):
            back_up(folder, other, quiet)


def holds_in(folder):
    with closing(sqlite3.connect(folder / "holds")) as holds:
        return [reason for (reason,) in holds.execute("SELECT * FROM holds")]


def test_a_new_folder_that_copying_has_filled_again_does_not_replace_the_backups_holds(folder, backup):
    shutil.rmtree(folder)
    with opened(folder) as store, closing(sqlite3.connect(folder / "holds")) as holds:
        holds.execute("CREATE TABLE holds (reason)")
        for digest, data in PHOTOS.items():
            store.put(digest, PHOTO, "kz/gate", data)
    with pytest.raises(Misuse, match="not the folder"):
        back_up(folder, backup, quiet)
    with pytest.raises(Misuse, match="move it away"):
        restore(backup, folder, quiet)
    assert holds_in(backup) == ["a court order"]
    shutil.rmtree(folder)
    restore(backup, folder, quiet)
    assert back_up(folder, backup, quiet).databases == 3


def test_a_database_that_was_lost_and_started_anew_does_not_replace_its_backup(folder, backup):
    (folder / "holds").unlink()
    with closing(sqlite3.connect(folder / "holds")) as holds:
        holds.execute("CREATE TABLE holds (reason)")
    for copy, *folders in ((back_up, folder, backup), (restore, backup, folder)):
        with pytest.raises(Misuse, match="holds: was started anew"):
            copy(*folders, quiet)
    (folder / "holds").unlink()
    restore(backup, folder, quiet)
    assert back_up(folder, backup, quiet).databases == 3
    assert holds_in(folder) == holds_in(backup) == ["a court order"]


def test_two_backups_of_one_folder_do_not_disturb_each_other(folder, backup):
    for target in (backup.with_name("second"), backup, backup.with_name("second")):
        assert back_up(folder, target, quiet).databases == 3


def test_a_restore_returns_the_lost_databases_and_keeps_the_newer_ones(folder, backup):
    with closing(sqlite3.connect(folder / "holds")) as holds, holds:
        holds.execute("INSERT INTO holds VALUES ('a later order')")
    (folder / "index.sqlite").unlink()
    restore(backup, folder, quiet)
    assert holds_in(folder) == ["a court order", "a later order"]
    (folder / "holds").unlink()
    restore(backup, folder, quiet)
    assert holds_in(folder) == ["a court order"]


def test_an_erasure_removes_the_unfinished_copy_of_a_killed_run(folder, backup):
    path_of(backup, FIRST).rename(path_of(backup, FIRST).with_name(".0123456789abcdef.part"))
    with opened(folder) as store:
        store.delete(FIRST)
    back_up(folder, backup, quiet)
    assert not any(PHOTOS[FIRST] in path.read_bytes() for path in backup.rglob("*") if path.is_file())


def test_a_lost_file_is_named_although_another_has_taken_its_place(backup):
    path_of(backup, FIRST).rename(path_of(backup, FIRST[:1] + bytes(31)))
    assert missing_files(backup) == (1, [FIRST.hex()])
    (backup / "backup-complete").write_text('{"databases": [], "files": 5}')  # as release 0.5.0 writes it
    assert missing_files(backup) == (1, [])


@contextmanager
def truck_holds(folder):
    with closing(NoticeStore(folder, "kz")) as notices:
        yield TruckHolds(notices, time.time)


@pytest.mark.parametrize(("lost", "returning"), [(None, []), ("shared", ["kept", "later"]), (".", ["kept", "later"])])
def test_holds_on_trucks_return_and_are_listed_unless_their_lifting_is_known(folder, backup, lost, returning):
    with truck_holds(folder) as holds:
        for name in ("earlier", "kept", "later"):
            holds.place(name, [name], "officer")
        for name in ("earlier", "later"):
            back_up(folder, backup, quiet)
            holds.lift([name], "officer")
    if lost:
        shutil.rmtree(folder / lost)
    if lost == "shared":
        with truck_holds(folder):
            back_up(folder, backup, quiet)
    assert [text.partition(":")[0] for text in plan_restore(backup, folder).truck_holds] == returning
    restore(backup, folder, quiet)
    with truck_holds(folder) as holds:
        assert [hold.id for hold in holds.all()] == (returning or ["kept"])
        assert holds.lifted_among(["earlier"]) == ["earlier"]


def test_a_backup_that_has_lost_its_holds_on_trucks_says_so(folder, backup):
    with truck_holds(folder) as holds:
        holds.place("h", ["KZ/778ABC18"], "officer")
    back_up(folder, backup, quiet)
    shutil.rmtree(folder)
    (backup / "shared/kz.sqlite").write_text("overwritten")
    assert restore(backup, folder, quiet).damaged == ["shared/kz.sqlite"]

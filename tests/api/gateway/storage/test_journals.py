"""A database and its file store check each other: after a rollback, on a copy, and with a crash between the two."""

import secrets
import shutil
from contextlib import ExitStack, nullcontext
from dataclasses import replace

import psycopg
import pytest

from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.files import backup, store
from comity._api.gateway.files.journals import end_disagreement
from comity._api.gateway.files.storage import folder
from comity._api.gateway.files.storage.interfaces import DeletionPaused, StorageUnavailable
from comity._api.gateway.files.storage.s3 import S3BlobStore
from comity._api.gateway.files.store import AttachmentDeleted
from comity._ledger.errors import Misuse
from tests.api.gateway.storage.administration_support import RESET_SEQUENCES
from tests.api.gateway.storage.transfer_support import FEW_BYTES, GATE, A, B, C, GatewayStores, failing, path_of, sha

DATABASES = ("index.sqlite", "holds", "erasures")


class Site:
    """Storage whose databases can be copied. `open(copy)` uses a copy of them with the same files."""

    def __init__(self, limits, stack):
        self.limits, self._stack, self._running = limits, stack, stack.enter_context(ExitStack())

    def open(self, copy=None, names=DATABASES):
        limits = self.limits
        if limits.shared is None:
            self._running.close()
            for name in names if copy else ():
                shutil.copy(limits.directory.with_name(copy) / name, limits.directory)
        elif copy:
            limits = replace(limits, shared=replace(limits.shared, database=f"{limits.shared.database}_{copy}"))
        return GatewayStores(limits, self._running, 1000)

    def copy(self):
        self._running.close()
        name = secrets.token_hex(4)
        if self.limits.shared is None:
            shutil.copytree(self.limits.directory, self.limits.directory.with_name(name))
        else:
            server, _, own = self.limits.shared.database.rpartition("/")
            execute(f"{server}/postgres", f"CREATE DATABASE {own}_{name} TEMPLATE {own}")
        return name


def execute(address, sql):
    with psycopg.connect(address, autocommit=True) as connection:
        connection.execute(sql)


@pytest.fixture(params=["folder", "shared"])
def site(request, tmp_path, monkeypatch):
    monkeypatch.setattr(backup, "_PREFIXES", [f"{byte:02x}" for byte in FEW_BYTES])
    shared = None
    if request.param == "shared":
        shared, real = request.getfixturevalue("shared"), S3BlobStore.hashes
        monkeypatch.setattr(S3BlobStore, "hashes", lambda self, byte: real(self, byte) if byte in FEW_BYTES else ())
        # In SQL_ASCII, which `initdb --locale=C` gives.
        execute(shared.database, f"CREATE DATABASE postgres{shared.schema} TEMPLATE template0 ENCODING SQL_ASCII")
        shared = replace(shared, database=shared.database + shared.schema)
    with ExitStack() as stack:
        yield Site(AttachmentLimits(tmp_path / "kept", shared=shared), stack)


only_shared = pytest.mark.parametrize("site", ["shared"], indirect=True)
only_folder = pytest.mark.parametrize("site", ["folder"], indirect=True)


def acknowledged(gateway, statement=None):
    gateway.store._journals.sync()
    return statement


def confirm(gateway):
    list(gateway.store.reconcile())
    end_disagreement(gateway.store._index._database)


def is_stored(gateway, data):
    return gateway.store._blobs.read(sha(data), 0, 1) is not None


def test_an_old_database_gets_its_holds_lifts_and_erasures_back_and_deletes_nothing_until_confirmed(site):
    live = site.open()
    live.put(A, B, C)
    lifted = acknowledged(live, live.hold("UCR2"))
    old = site.copy()
    live = site.open()
    live.lift(lifted)
    acknowledged(live, live.hold("UCR1"))
    live.erase(B)
    expected = live.state()

    stale = site.open(old)
    acknowledged(stale)
    assert stale.state() == expected
    assert stale.store.sweep(10**10) == 0
    with pytest.raises(DeletionPaused):
        stale.erase(C)
    with pytest.raises(AttachmentDeleted):
        stale.put(B)
    confirm(stale)
    stale.erase(C)
    assert (is_stored(stale, A), is_stored(stale, C)) == (True, False)


def test_an_old_database_finds_later_uploads_before_an_erasure_and_a_current_one_lists_no_files(site, monkeypatch):
    site.open().put(A)
    old = site.copy()
    site.open().put(B)
    with monkeypatch.context() as patch:
        patch.delattr(store.AttachmentStore, "reconcile")
        site.open().store._complete_index()
    stale = site.open(old)
    stale.put(C)
    if site.limits.shared is not None:
        with monkeypatch.context() as patch:
            patch.setattr(store, "_RECONCILE_IN_REQUEST_S", -1)
            with pytest.raises(StorageUnavailable, match="may lack files"):
                stale.store._complete_index()
        monkeypatch.setattr(store, "_RECONCILE_IN_REQUEST_S", 300)
    stale.store._complete_index()
    assert set(stale.store.about(GATE)) == {sha(A), sha(B), sha(C)}


@only_folder
@pytest.mark.parametrize("name", ["index.sqlite", "holds"])
def test_one_restored_file_of_a_folder_is_noticed_too(site, name):
    site.open().put(A, B)
    old = site.copy()
    live = site.open()
    live.hold("UCR1")
    live.erase(B)
    expected = live.state()
    stale = site.open(old, [name])
    assert (stale.state(), stale.store._journals.is_paused()) == (expected, True)


@only_shared
def test_a_table_that_was_restored_alone_is_noticed(site):
    live = site.open()
    hold = acknowledged(live, live.hold("UCR1"))
    execute(site.limits.shared.database, f"DELETE FROM {site.limits.shared.schema}.holds")
    other = acknowledged(live, live.hold("UCR2"))
    assert (live.state()["holds"], live.store._journals.is_paused()) == ({hold.raw, other.raw}, True)


@only_shared
def test_a_hold_on_one_copy_stops_a_deletion_that_the_other_has_already_recorded(site):
    site.open().put(A)
    copy = site.copy()
    live, stray = site.open(), site.open(copy)
    stray.store._prepare_deletion(sha(A))
    acknowledged(live, live.hold(GATE))
    with pytest.raises(DeletionPaused):
        stray.erase(A)
    for each in (live, stray):
        confirm(acknowledged(each, each))
        assert (each.store.sweep(1000, lambda _: True), each.store.get(sha(A))) == (0, A)
    assert stray.store.sweep(1000) == 1, "it is carried out once no hold covers the file"


@only_shared
def test_a_hold_whose_write_was_overtaken_by_many_others_still_reaches_the_other_copy(site, monkeypatch):
    site.open().put(A)
    copy = site.copy()
    live, slow = site.open(), site.open(copy)
    write, others = slow.store._blobs.write_entry, []

    def write_late(*arguments):
        while len(others) < 3:
            others.append(acknowledged(live, live.hold(f"UCR{len(others)}")).raw)
        write(*arguments)

    monkeypatch.setattr(slow.store._blobs, "write_entry", write_late)
    hold = acknowledged(slow, slow.hold(GATE))
    acknowledged(live)
    assert live.state()["holds"] == slow.state()["holds"] == {hold.raw, *others}


@pytest.mark.parametrize("was_written", [False, True])
def test_a_crash_between_the_two_stores_is_no_disagreement(site, monkeypatch, was_written):
    live = site.open()
    live.put(A)
    old = site.copy()
    live = site.open()
    hold = live.hold("UCR1")
    for attempt in (lambda: live.store._journals.sync("holds"), lambda: live.erase(A)):
        with monkeypatch.context() as patch, failing(patch, live.store._blobs, "write_entry", after=was_written):
            attempt()
    assert is_stored(live, A)
    live = site.open()
    live.store.settle_interrupted()
    assert (is_stored(live, A), live.store._journals.is_paused()) == (False, False)
    stale = site.open(old)
    acknowledged(stale)
    assert (stale.state()["holds"], stale.state()["deleted"]) == ({hold.raw}, {A})


@only_shared
def test_a_bucket_that_was_rolled_back_is_noticed_and_gets_the_holds_again(site, seaweed):
    site.open().put(A)
    old, bucket = site.copy(), site.limits.shared.bucket
    live = site.open()
    hold = acknowledged(live, live.hold("UCR1"))
    for key in seaweed.versions(bucket.name, f"{bucket.prefix}journal/", with_journals=True):
        seaweed.client.delete_object(Bucket=bucket.name, Key=key)
    assert live.store._journals.have_lost_entries()
    with pytest.raises(DeletionPaused):
        live.erase(A)
    stale = site.open(old)
    assert (acknowledged(stale, stale).state()["holds"], is_stored(stale, A)) == ({hold.raw}, True)


@only_folder
def test_nothing_is_deleted_past_a_damaged_entry(site):
    site.open().put(A)
    old = site.copy()
    live = site.open()
    acknowledged(live, live.hold(GATE))
    (entry,) = (site.limits.directory / "journal/holds").glob("*/*")
    entry.write_bytes(entry.read_bytes()[:-1])
    stale = site.open(old)
    with pytest.raises(StorageUnavailable, match=entry.name):
        stale.erase(A)
    assert is_stored(stale, A)


@only_folder
def test_a_journal_is_read_across_its_folders(site, monkeypatch):
    monkeypatch.setattr(folder, "_FOLDER_DIGITS", 11)
    site.open()
    old = site.copy()
    live = site.open()
    holds = {acknowledged(live, live.hold(f"UCR{number}")).raw for number in range(12)}
    assert site.open(old).state()["holds"] == holds


@only_shared
def test_every_numbered_table_takes_rows_after_its_sequence_was_reset(site):
    live = site.open()
    for data in (A, B):
        live.hold(sha(data).hex())
        live.erase(data)
        live.open_for("Әлия")
        execute(site.limits.shared.database, RESET_SEQUENCES)
    assert [len(live.state()[name]) for name in ("holds", "deleted", "readers")] == [2, 2, 2]
    assert live.state()["readers"] == ["Әлия"] * 2


@only_shared
def test_a_hold_that_cannot_be_stored_is_not_taken_for_a_repetition(site):
    live = site.open()
    live.hold("UCR1")
    execute(site.limits.shared.database, f"CREATE UNIQUE INDEX ON {site.limits.shared.schema}.holds (at_s)")
    with pytest.raises(StorageUnavailable, match="duplicate key"):
        live.hold("UCR2")


@only_folder
def test_a_held_file_stays_in_the_backup_of_a_folder_until_the_lift(site, tmp_path):
    def back_up():
        return backup.back_up(site.limits.directory, tmp_path / "saved", lambda *_: None)

    live = site.open()
    live.put(A, about="UCR1")
    live.put(B)
    back_up()
    for data in (A, B):
        live.erase(data)
    hold = live.hold("UCR1")
    assert [back_up().held for _ in range(2)] == [[sha(A).hex()]] * 2
    assert [path_of(tmp_path / "saved", data).exists() for data in (A, B)] == [True, False]
    live.lift(hold)
    assert back_up().removed == 1


@only_folder
def test_a_folder_that_was_rolled_back_whole_does_not_replace_the_holds_of_its_backup(site, tmp_path):
    kept, saved = site.limits.directory, tmp_path / "saved"
    site.open().put(A)
    backup.back_up(kept, saved, lambda *_: None)
    old = site.copy()
    live = site.open()
    hold = acknowledged(live, live.hold("UCR1"))
    backup.back_up(kept, saved, lambda *_: None)
    site.copy()
    shutil.rmtree(kept)
    (tmp_path / old).rename(kept)
    with pytest.raises(Misuse, match="lacks holds"):
        backup.back_up(kept, saved, lambda *_: None)
    (kept / "holds").unlink()
    backup.restore(saved, kept, lambda *_: None)
    assert site.open().state()["holds"] == {hold.raw}


@only_folder
def test_a_restored_index_brings_back_no_file_that_was_erased_since(site, tmp_path):
    kept, saved = site.limits.directory, tmp_path / "saved"
    live = site.open()
    live.put(A, B)
    backup.back_up(kept, saved, lambda *_: None)
    live.erase(B)
    site.copy()
    (kept / "index.sqlite").unlink()
    assert (backup.plan_restore(saved, kept).files, backup.restore(saved, kept, lambda *_: None).copied) == (0, 0)
    assert site.open().state()["deleted"] == {B}


@only_shared
@pytest.mark.parametrize("deletes", [True, False])
def test_a_deletion_is_checked_at_a_store_that_lists_no_versions(site, monkeypatch, deletes):
    live = site.open()
    live.put(A)
    monkeypatch.setattr(live.store._blobs, "_versions", lambda _: [])
    if not deletes:
        monkeypatch.setattr(live.store._blobs._client, "delete_object", lambda **_: None)
    with nullcontext() if deletes else pytest.raises(StorageUnavailable, match="can still be read"):
        live.erase(A)
    assert is_stored(live, A) != deletes

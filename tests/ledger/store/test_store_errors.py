"""Stores tell damage from a passing shortage, and keep their reads and writes within limits."""

import errno
import os
from contextlib import closing
from unittest.mock import Mock

import pytest

from comity._ledger.errors import Misuse, UnknownDurableState
from comity._ledger.store import checksummed, interface, leveldb, leveldb_files, overlay
from comity._ledger.store.checksummed import ChecksummedStore
from comity._ledger.store.interface import MemoryStore, StoreUnavailable
from comity._ledger.store.leveldb import LevelDBStore
from comity._ledger.store.overlay import OverlayStore


@pytest.fixture
def store(tmp_path):
    with closing(LevelDBStore(tmp_path / "store")) as store:
        store.write({b"a": b"1", b"b": b"2"})
        yield store


@pytest.mark.parametrize("mark", [checksummed._CHECKED, checksummed._REWRITING_BACK])
def test_a_damaged_record_of_the_format_is_not_believed(mark):
    inner = MemoryStore()
    inner.write({checksummed.FORMAT_KEY: mark + bytes(checksummed.CHECKSUM_BYTES)})
    with pytest.raises(checksummed.DamagedRecord):
        ChecksummedStore(inner)


def test_a_later_format_is_recognised_and_not_converted():
    inner = MemoryStore()
    inner.write({checksummed.FORMAT_KEY: checksummed.with_checksum(checksummed.FORMAT_KEY, b"comity store 3")})
    with pytest.raises(checksummed.LaterFormat):
        ChecksummedStore(inner)


def test_a_store_whose_checksums_were_partly_removed_says_how_to_finish_that():
    inner = MemoryStore()
    mark = checksummed.with_checksum(checksummed.FORMAT_KEY, b"comity store 2 to 1 up to key")
    inner.write({checksummed.FORMAT_KEY: mark})
    with pytest.raises(UnknownDurableState, match=r"downgrade` of release 0\.13\.0"):
        ChecksummedStore(inner)


def test_a_store_that_drops_its_first_write_is_refused():
    with pytest.raises(checksummed.DamagedRecord):
        ChecksummedStore(Mock(wraps=MemoryStore(), write=lambda *_, **__: None))


def test_an_oversized_batch_is_refused(monkeypatch):
    monkeypatch.setattr(interface, "MAX_BATCH_BYTES", 1)
    with pytest.raises(Misuse):
        interface.check_batch({b"key": b"value"})


def test_a_store_on_disk_gets_the_calls_that_others_lack():
    disk = Mock(compact=lambda *_: [None], read_tables=lambda: [7], get_many=lambda _: {b"a": b"1"})
    interface.flush(disk)
    disk.flush.assert_called_once()
    assert list(interface.compact(disk, b"a", b"b")) == [None]
    assert list(interface.read_tables(disk)) == [7]
    assert interface.get_many(disk, [b"a"]) == {b"a": b"1"}


def table(first_key, last_key):
    return leveldb_files.Table(1, "table", 1, first_key, last_key)


def test_a_live_key_that_two_tables_share_is_not_deleted(store):
    store._tables = lambda: [table(b"a", b"a"), table(b"a", b"b"), table(b"c", b"d")]
    assert leveldb_files.split_keys(store._tables()) == [b"a"]
    store._repeat_split_deletions()
    assert store.get(b"a") == b"1"


def test_tables_outside_a_range_add_no_step_to_its_compaction(store):
    store._tables = lambda: [table(b"x", b"y")] * 40
    assert len(list(store.compact(b"a", b"c"))) == 1


def test_a_store_that_is_in_use_says_so(store, tmp_path):
    with pytest.raises(StoreUnavailable, match="another process has it open"):
        LevelDBStore(tmp_path / "store")


def test_nothing_is_listed_after_a_failed_write(store):
    store._failed = "a write failed"
    with pytest.raises(UnknownDurableState):
        store.iterate(b"", b"z")


def test_a_lack_of_file_descriptors_is_no_damage(store, monkeypatch):
    shortage = OSError(errno.EMFILE, "Too many open files")
    assert isinstance(store._unreadable(shortage), StoreUnavailable)
    with pytest.raises(StoreUnavailable):
        list(leveldb_files.read_file(Mock(open=Mock(side_effect=shortage))))
    monkeypatch.setattr(leveldb.os, "fstatvfs", Mock(side_effect=shortage))
    with pytest.raises(StoreUnavailable, match="no file descriptor"):
        store.write({b"c": b"3"})


def test_a_truncated_table_is_damage(tmp_path):
    (tmp_path / "table").write_bytes(b"short")
    with pytest.raises(UnknownDurableState, match="truncated"):
        list(leveldb_files.read_file(tmp_path / "table", 6))


@pytest.fixture
def open_table(store, tmp_path):
    """The file of a table with many blocks, which LevelDB has opened and verified."""
    store.write(dict.fromkeys((b"key %05d" % number for number in range(2000)), bytes(100)))
    store.flush()
    list(store.iterate(b"key", b"kez"))
    assert sum(store.read_tables()) > 0
    return max((tmp_path / "store").glob("*.ldb"), key=lambda each: each.stat().st_size)


def flip_bit(path, offset):
    with path.open("r+b", buffering=0) as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, offset)[0] ^ 1]), offset)


def test_an_index_that_hides_stored_keys_is_damage(store, open_table):
    flip_bit(open_table, open_table.read_bytes().rindex(b"key 01") + len(b"key 0"))

    with closing(store.view()) as view, pytest.raises(UnknownDurableState, match="index is damaged"):
        all(view.get(b"key %05d" % number) for number in range(2000))
    with pytest.raises(UnknownDurableState, match=f"{open_table.name} is damaged: its index"):
        list(store.read_tables())


@pytest.mark.parametrize("from_end", [1, 44, 49], ids=["magic number", "position of the index", "checksum"])
def test_a_changed_end_of_a_table_is_damage(store, open_table, from_end):
    flip_bit(open_table, open_table.stat().st_size - from_end)

    with pytest.raises(UnknownDurableState, match="its index"):
        list(store.read_tables())


def test_a_missing_table_is_damage(store, open_table):
    open_table.unlink()

    with pytest.raises(UnknownDurableState, match=f"{open_table.name} is missing"):
        list(store.read_tables())


def test_a_table_that_compaction_has_deleted_is_no_damage(store):
    store._tables = Mock(side_effect=[[table(b"a", b"b")], []])

    assert list(store.read_tables()) == []


def test_a_view_reads_in_pages_until_it_is_closed(store):
    view = store.view()
    assert view._read_page(b"", b"z", reverse=False, page_bytes=1) == [(b"a", b"1")]
    view.close()
    with pytest.raises(Misuse, match="the view is closed"):
        view.get(b"a")


def test_an_overlay_is_applied_in_limited_batches(monkeypatch):
    monkeypatch.setattr(overlay, "FOLD_BATCH_BYTES", 10)
    over = OverlayStore(MemoryStore(), MemoryStore())
    over.write({b"a": bytes(10), b"b": bytes(10)})
    target = Mock()
    overlay.apply_overlay(over, target)
    assert target.write.call_count == 2

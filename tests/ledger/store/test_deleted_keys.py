"""A key that was deleted while a view was open never comes back."""

import random
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

from comity._ledger.store import leveldb
from comity._ledger.store.leveldb import LevelDBStore
from comity._ledger.store.leveldb_files import split_keys

# The keys fill several tables, and have bytes that LevelDB's list of tables escapes.
KEYS = [b"k'\\\x00\xfe" + b"%05d" % number + bytes(900) for number in range(3000)]


@pytest.fixture(autouse=True)
def tables_of_earlier_releases(monkeypatch):
    monkeypatch.setattr(leveldb, "TABLE_BYTES", 2 * 1024 * 1024)


def everything(store):
    return dict(store.iterate(b"", b"\xff"))


def write_table(store, batch):
    store.write(batch)
    store.flush()


def delete_while_open(store, open_view):
    """Compact each key's deletion and its value together, so that a table may end between the two."""
    write_table(store, {b"a": b"", b"z": b""})
    write_table(store, dict.fromkeys(KEYS, b""))
    with closing(open_view()):
        write_table(store, dict.fromkeys(KEYS))
        store._database.compact_range(start=b"a", stop=b"z")


def compact_first_table(store):
    write_table(store, {b"a": b""})
    store._database.compact_range(start=b"a", stop=b"a")


def test_a_view_brings_no_key_back(tmp_path):
    with closing(LevelDBStore(tmp_path)) as store:
        delete_while_open(store, store.view)
        compact_first_table(store)
        assert list(everything(store)) == [b"a", b"z"]


def test_the_tables_that_an_earlier_releases_snapshot_has_left_bring_no_key_back(tmp_path):
    with closing(LevelDBStore(tmp_path)) as store:
        delete_while_open(store, store._database.snapshot)
        assert set(split_keys(store._tables())) & set(KEYS)
    with closing(LevelDBStore(tmp_path)) as store:
        compact_first_table(store)
        assert list(everything(store)) == [b"a", b"z"]
        store._database.compact_range(start=b"a", stop=b"z")
        assert list(everything(store)) == [b"a", b"z"]


def check_view(view, expected, reverse):
    found = []
    for key, value in view.iterate(b"", b"\xff", reverse):
        found.append((key, value))
        if len(found) % 50 == 0:
            assert view.get(found[0][0]) == found[0][1]
            assert view.get(key + b"\x00") is None
    assert found == sorted(expected.items(), reverse=reverse)


@pytest.mark.parametrize("seed", range(2))
def test_views_that_threads_share_agree_with_a_dictionary_through_compactions(tmp_path, seed):
    generator = random.Random(seed)
    expected = {}
    checks = []
    with closing(LevelDBStore(tmp_path, buffer_bytes=64 * 1024)) as store, ThreadPoolExecutor(2) as threads:
        for number in range(60):
            batch = {key: generator.choice([None, b"%d" % number]) for key in generator.sample(KEYS, 200)}
            store.write(batch, sync=False)
            expected = {key: value for key, value in (expected | batch).items() if value is not None}
            if number % 10 == 0:
                view = store.view()
                checks += [threads.submit(check_view, view, expected, reverse) for reverse in (False, True)]
        for check in checks:
            check.result()
        assert everything(store) == expected


def test_compacting_a_range_frees_the_space_of_its_deleted_keys(tmp_path):
    with closing(LevelDBStore(tmp_path)) as store:
        write_table(store, dict.fromkeys(KEYS, b""))
        store.write(dict.fromkeys(KEYS))
        list(store.compact(b"k", b"l"))
        assert sum(store.read_tables()) == 0

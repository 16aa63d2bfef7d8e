"""A store that this release has written, in the hands of an earlier one after a rollback."""

from contextlib import closing
from hashlib import shake_128

from comity._ledger.store.leveldb import LevelDBStore
from tests.support.releases.history import RELEASES, Checkout

MIB = 1024 * 1024
RECORDS = {b"key/%05d" % number: shake_128(b"%d" % number).digest(4096) for number in range(5000)}
READ_AND_REWRITE = """
from hashlib import shake_128
from comity._ledger.store.leveldb import LevelDBStore
store = LevelDBStore("store", disk_reserve_bytes=0)
found = dict(store.iterate(b"key/", b"key0"))
assert found == {b"key/%05d" % number: shake_128(b"%d" % number).digest(4096) for number in range(5000)}
assert sum(store.read_tables()) > 5000 * 4096
store.write({b"key/00000": None, b"key/04999": b"changed"})
list(store.compact(b"key/", b"key0"))
store.close()
"""


def largest_table_mib(folder):
    return max(table.stat().st_size for table in folder.glob("*.ldb")) // MIB


def test_0_12_reads_and_rewrites_the_larger_tables(tmp_path):
    release = Checkout(RELEASES["0.12.0"], tmp_path)
    folder = tmp_path / "store"
    with closing(LevelDBStore(folder, disk_reserve_bytes=0)) as store:
        # Only overlapping tables are rewritten, and so cut to the size that this release prefers.
        for _ in range(2):
            store.write(RECORDS)
            list(store.compact(b"key/", b"key0"))
    assert largest_table_mib(folder) == 8

    release.python("-c", READ_AND_REWRITE)

    assert largest_table_mib(folder) == 2
    expected = RECORDS | {b"key/04999": b"changed"}
    del expected[b"key/00000"]
    with closing(LevelDBStore(folder, disk_reserve_bytes=0)) as store:
        assert dict(store.iterate(b"key/", b"key0")) == expected

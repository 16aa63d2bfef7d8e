"""Live validators have tables from the LevelDB inside a wheel: plyvel's up to 0.13.0, and plyvel-next's in 0.14.0.

The tests of earlier releases run them on the system's LevelDB, so only these files have those libraries' bytes: a
compacted table of 300 keys, and a log that deletes one of them and changes another.
"""

import tarfile
from contextlib import closing
from pathlib import Path

import pytest

from comity._ledger.store.leveldb import LevelDBStore


@pytest.mark.parametrize("binding", ["plyvel-1.5.1", "plyvel-next-2.1.2"])
def test_a_store_of_an_earlier_release_opens_whole(tmp_path, binding):
    with tarfile.open(Path(__file__).with_name(f"written-by-{binding}.tar.xz")) as archive:
        archive.extractall(tmp_path)
    expected = {b"key %03d" % number: b"table %d" % number for number in range(300) if number != 1}

    with closing(LevelDBStore(tmp_path)) as store:
        assert dict(store.iterate(b"key", b"kez")) == expected | {b"key 002": b"log"}
        store.write({b"key 300": b"new"})
        store.flush()
    with closing(LevelDBStore(tmp_path)) as store:
        assert dict(store.iterate(b"key", b"kez")) == expected | {b"key 002": b"log", b"key 300": b"new"}

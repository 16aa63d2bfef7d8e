"""Opening a validator's stores, including those of the earlier release."""

import os
import shutil
import zlib
from contextlib import closing
from pathlib import Path

import pytest
from structlog.testing import capture_logs

from comity._ledger.chain import store_keys
from comity._ledger.chain.chain import Chain
from comity._ledger.store.checksummed import DamagedRecord
from comity._ledger.store.interface import Store
from comity._ledger.store.leveldb import LevelDBStore
from comity._nodes.validator.finality.cosigning import INTENT_KEY
from comity._nodes.validator.ordering.blocks import encode_block
from comity._nodes.validator.storage import checksummed_stores as on_disk
from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from comity._nodes.validator.storage.record_names import describe_ledger_record, describe_raft_record
from tests.support.harnesses.memory_validators import MemoryValidators


def filled(store: Store) -> Chain:
    world = MemoryValidators()
    node = world.node(store=store)
    for height in range(1, 4):
        node.execution.execute(height, node_block(world), 0)
    return node.chain


def node_block(world: MemoryValidators) -> bytes:
    return encode_block("kz-kgd-1", world.time_ms + 1, (world.enrol().raw, world.enrol().raw))


def test_a_ledger_of_the_earlier_release_is_unchanged_by_migration(tmp_path: Path) -> None:
    old = LevelDBStore(tmp_path / "ledger")
    head = filled(old).head
    before = dict(old.iterate(b"", b"\xff" * 8))
    old.close()
    for _ in range(2):
        store = open_checksummed(tmp_path / "ledger")
        assert dict(store.iterate(b"", b"\xff" * 8)) == before
        assert Chain.open(store, thorough=True).head == head
        store.close()


@pytest.mark.parametrize(
    ("key", "name"),
    [
        (store_keys.HEAD, "record of where the ledger ends"),
        (store_keys.numbered_key(store_keys.ENTRY, 17), "entry 17"),
        (store_keys.numbered_key(store_keys.NOTE, 300), "final checkpoint of size 300"),
        (store_keys.tile_key(1, 5), "tile 5 of level 1"),
        (store_keys.chunk_key(0, 5, 9), "tile 5 of level 0"),
        (store_keys.STATE + b"r", "root of the state map"),
        (store_keys.STATE + b"v" + bytes(32), "value of the state map at " + "00" * 32),
        (INTENT_KEY, "record node/intent"),
        (b"\x7f\x00", "record 7f00"),
    ],
)
def test_damage_in_a_ledger_is_named(key: bytes, name: str) -> None:
    assert describe_ledger_record(key) == name


def test_damage_in_a_raft_log_is_named() -> None:
    assert describe_raft_record(b"e" + (7).to_bytes(8, "big")) == "entry 7 of the Raft log"
    assert describe_raft_record(b"c" + (7).to_bytes(8, "big")) == "marker of the membership change at 7 of the Raft log"
    assert describe_raft_record(b"s") == "record of term and vote"
    assert describe_raft_record(b"\x00x") == "record 0078"


def test_the_store_and_the_record_are_named_when_a_value_was_altered_below_the_checksums(tmp_path: Path) -> None:
    store = open_checksummed(tmp_path / "ledger")
    filled(store)
    store.close()
    below = LevelDBStore(tmp_path / "ledger")
    key = store_keys.numbered_key(store_keys.ENTRY, 2)
    record = below.get(key) or b""
    below.write({key: record[:5] + bytes((record[5] ^ 1,)) + record[6:]})
    below.close()
    store = open_checksummed(tmp_path / "ledger")
    with pytest.raises(DamagedRecord, match=r"ledger: entry 2 is damaged"):
        store.get(key)
    store.close()


def test_a_store_that_cannot_be_opened_is_not_kept_open(tmp_path: Path) -> None:
    store = open_checksummed(tmp_path / "ledger")
    store.write({b"aa": b"1"})
    store.close()
    below = LevelDBStore(tmp_path / "ledger")
    below.write({b"\x00": None})
    below.close()
    for _ in range(2):
        with pytest.raises(DamagedRecord, match="format is missing"):
            open_checksummed(tmp_path / "ledger")
    shutil.rmtree(tmp_path / "ledger")


@pytest.mark.parametrize(("number", "padding", "error"), [(7, b"\x00", 0), (7, b"", 1), (0, b"", 0)])
def test_a_damaged_count_of_writes_is_not_believed(tmp_path, number, padding, error):
    data = number.to_bytes(8, "big")
    (tmp_path / "count").write_bytes(data + padding + (zlib.crc32(data) ^ error).to_bytes(4, "big"))
    assert on_disk.WriteSequenceFile(tmp_path / "count").read() is None


def test_the_count_of_writes_frees_its_descriptor(tmp_path):
    count = on_disk.WriteSequenceFile(tmp_path / "count")
    descriptor = os.open(tmp_path, os.O_RDONLY)
    count._file = descriptor
    count.close()
    with pytest.raises(OSError, match="Bad file descriptor"):
        os.fstat(descriptor)


def test_a_store_without_checksums_is_migrated_with_progress(tmp_path, monkeypatch):
    monkeypatch.setattr(on_disk, "PROGRESS_S", 0)
    with closing(on_disk.LevelDBStore(tmp_path / "order")) as store:
        store.write({b"key": b"value"})
    with capture_logs() as events:
        on_disk.open_checksummed(tmp_path / "order").close()
    assert events[-1]["records"] == 1

"""The scrub cross-checks all stored data, and finds every altered, lost or extra record."""

import asyncio
import os
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from dataclasses import replace

import pytest

from comity._ledger.chain import store_keys
from comity._ledger.errors import UnknownDurableState
from comity._ledger.store.checksummed import ChecksummedStore
from comity._ledger.store.interface import MemoryStore, Store
from comity._ledger.store.leveldb import TABLE_BLOCK_BYTES, LevelDBStore
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body, log_signature
from comity._ledger.tlog.note import Note, format_note
from comity._nodes.validator.storage import scrub as scrub_steps
from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from comity._nodes.validator.storage.scrub import Scrubber, ScrubStep, walk_ledger, walk_raft_log
from tests.nodes.stored import Stored
from tests.support.harnesses.memory_validators import HandClock, MemoryValidators
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.leveldb import make_unreadable
from tests.support.waiting import PATIENCE_S, until


@pytest.fixture(scope="module")
def filled() -> dict[str, MemoryStore]:
    """Both stores as they are below the checksums."""
    disks: dict[str, MemoryStore] = {"ledger": MemoryStore(), "order": MemoryStore()}
    from pathlib import Path

    stored = Stored(Path("."), MemoryValidators(), lambda path: ChecksummedStore(disks[path.name]))
    for _ in range(5):
        stored.append(60)
        stored.execute()
    stored.append(3)
    return disks


def records(disk: MemoryStore) -> dict[bytes, bytes]:
    return dict(disk.iterate(b"", b"\xff" * 64))


def walk(name: str, disk: MemoryStore) -> list[ScrubStep]:
    store = ChecksummedStore(disk)
    return list(walk_raft_log(store.view()) if name == "order" else walk_ledger(store.view()))


def test_an_intact_store_is_read_completely(filled: dict[str, MemoryStore]) -> None:
    for name, disk in filled.items():
        steps = walk(name, disk)
        size = sum(step.bytes for step in steps)
        assert size > 0.8 * sum(len(value) for value in records(disk).values())
        assert all(step.what for step in steps)


def one_of_each_kind(disk: MemoryStore) -> Iterator[bytes]:
    """For every kind of record the first, one in the middle and the last."""
    kinds: dict[bytes, list[bytes]] = {}
    for key in records(disk):
        kinds.setdefault(key[: 2 if key[:1] in b"\x01\x02" else 5], []).append(key)
    for keys in kinds.values():
        yield from {keys[0], keys[len(keys) // 2], keys[-1]}


@pytest.mark.parametrize("name", ["ledger", "order"])
def test_a_flipped_bit_in_any_kind_of_record_is_found_and_named(filled: dict[str, MemoryStore], name: str) -> None:
    for key in one_of_each_kind(filled[name]):
        disk = filled[name].reopen()
        record = bytearray(disk.get(key) or b"")
        record[len(record) // 2] ^= 0x10
        disk.write({key: bytes(record)})
        with pytest.raises(UnknownDurableState):
            walk(name, disk)


# What may be missing without a contradiction: notes are asked for again, names only serve lists, versions are heard
# again, results only add a state to events, and who has no promise yet writes one.
DISPENSABLE = (store_keys.NOTE, b"record/", b"index/", b"results/", b"node/", b"p", b"s")


@pytest.mark.parametrize("name", ["ledger", "order"])
def test_a_lost_record_of_any_kind_is_found(filled: dict[str, MemoryStore], name: str) -> None:
    for key in one_of_each_kind(filled[name]):
        if key.startswith(DISPENSABLE if name == "ledger" else (b"n", b"p")):
            continue
        if name == "order" and key == max(each for each in records(filled[name]) if each.startswith(b"e")):
            continue  # not committed: what is gone behind it too is a log that ended earlier
        disk = filled[name].reopen()
        disk.write({key: None})
        with pytest.raises(UnknownDurableState):
            walk(name, disk)


def test_extra_ledger_records_are_found(filled: dict[str, MemoryStore]) -> None:
    strange = {
        store_keys.STATEMENT + bytes(32): (5).to_bytes(8, "big"),
        store_keys.cti_key("kz/truck/1", bytes(16)): (5).to_bytes(8, "big"),
        store_keys.subject_key("kz/truck/1", 5): b"",
        store_keys.numbered_key(store_keys.BLOCK_BY_HEIGHT, 99): (5).to_bytes(8, "big"),
        store_keys.block_at_key(5): b"",
        store_keys.tile_key(0, 77): bytes(8192),
        store_keys.STATE + b"p\x01\x00": bytes(4),
        store_keys.STATE + b"v" + bytes(32): b"\x00\x01kv",
    }
    for key, value in strange.items():
        disk = filled["ledger"].reopen()
        ChecksummedStore(disk).write({key: value})
        with pytest.raises(UnknownDurableState):
            walk("ledger", disk)


def test_a_value_of_the_state_under_another_path_is_found(filled: dict[str, MemoryStore]) -> None:
    """The order of the values is the same, and so is their root; but execution would not find this one."""
    disk = filled["ledger"].reopen()
    store = ChecksummedStore(disk)
    key, value = next(store.iterate(store_keys.STATE + b"v", store_keys.STATE + b"w"))
    store.write({key: None, key[:-1] + bytes((key[-1] ^ 1,)): value})
    with pytest.raises(UnknownDurableState, match=key.hex()):
        walk("ledger", disk)


def test_a_record_altered_together_with_its_checksum_is_found_by_cross_checks(
    filled: dict[str, MemoryStore],
) -> None:
    for key in one_of_each_kind(filled["ledger"]):
        if key < b"\x01" or key.startswith(DISPENSABLE) or not ChecksummedStore(filled["ledger"]).get(key):
            continue
        disk = filled["ledger"].reopen()
        store = ChecksummedStore(disk)
        value = bytearray(store.get(key) or b"")
        value[-1] ^= 1
        if key.startswith((store_keys.CTI, store_keys.BLOCK_AT)):
            continue  # where a cti is, and from which position a block came: only the checksum knows
        store.write({key: bytes(value)})
        with pytest.raises(UnknownDurableState):
            walk("ledger", disk)


def test_a_store_that_grows_meanwhile_is_read_as_it_was() -> None:
    from pathlib import Path

    disks: dict[str, MemoryStore] = {"ledger": MemoryStore(), "order": MemoryStore()}
    stored = Stored(Path("."), MemoryValidators(), lambda path: ChecksummedStore(disks[path.name]))
    stored.append(70)
    stored.execute()
    steps = walk_ledger(stored.ledger.view())
    next(steps)
    stored.append(10)
    stored.execute()
    assert sum(step.bytes for step in steps) > 0
    list(walk_ledger(stored.ledger.view()))


async def scrubbing(walks: dict[str, tuple[Store, object]], rate: int = 1 << 30, **more) -> Scrubber:
    return Scrubber(
        walks,  # type: ignore[arg-type]
        rate_bytes_per_s=rate,
        interval_s=0.01,
        clock=HandClock(5),
        executor=ThreadPoolExecutor(1),
        **more,
    )


async def test_passes_repeat_until_a_fault_is_found(filled: dict[str, MemoryStore]) -> None:
    disk = filled["ledger"].reopen()
    store = ChecksummedStore(disk)
    scrub = await scrubbing(
        {"order": (ChecksummedStore(filled["order"]), walk_raft_log), "ledger": (store, walk_ledger)}
    )
    task = asyncio.create_task(scrub.run())
    async with asyncio.timeout(PATIENCE_S):
        await until(lambda: scrub.passes >= 2)
    assert (scrub.faults, scrub.last_pass_ms) == (0, 5)
    key = store_keys.numbered_key(store_keys.ENTRY, 17)
    disk.write({key: b"x" + (disk.get(key) or b"")[1:]})
    with pytest.raises(UnknownDurableState, match=f"record {key.hex()} is damaged"):
        async with asyncio.timeout(PATIENCE_S):
            await task
    assert scrub.faults == 1
    assert "fault" in (scrub.at or "")
    scrub.close()


async def test_a_pass_pauses_while_blocks_wait_and_then_reads_the_rest(filled, monkeypatch):
    monkeypatch.setattr("comity._nodes.validator.storage.scrub.GIVE_WAY_S", 0)
    monkeypatch.setattr("comity._nodes.validator.storage.scrub.SLICE_BYTES", 1000)
    store = ChecksummedStore(filled["ledger"])
    read = []

    def catching_up():
        read.append(scrub.read_bytes)
        return 3 <= len(read) < 7

    scrub = await scrubbing({}, catching_up=catching_up)
    await scrub._pass("ledger", store, walk_ledger)
    scrub.close()
    assert 0 < read[2] == read[6] < read[7]
    assert scrub.read_bytes == sum(step.bytes for step in walk_ledger(store))


async def test_the_rate_limit_is_respected(filled: dict[str, MemoryStore], monkeypatch: pytest.MonkeyPatch) -> None:
    slept: list[float] = []

    async def sleep(seconds: float) -> None:
        slept.append(seconds)

    scrub = await scrubbing({"ledger": (ChecksummedStore(filled["ledger"]), walk_ledger)}, rate=1000)
    monkeypatch.setattr("comity._nodes.validator.storage.scrub.asyncio.sleep", sleep)
    await scrub._pass("ledger", ChecksummedStore(filled["ledger"]), walk_ledger)
    assert scrub.read_bytes / 1000 * 0.5 < sum(slept) <= scrub.read_bytes / 1000
    scrub.close()


async def test_a_rate_of_zero_disables_the_scrub(filled: dict[str, MemoryStore]) -> None:
    scrub = await scrubbing({"ledger": (ChecksummedStore(filled["ledger"]), walk_ledger)}, rate=0)
    await scrub.run()
    assert scrub.read_bytes == 0
    scrub.close()


@pytest.mark.parametrize(
    ("damage", "cause"), [(make_unreadable, "cannot be read"), (lambda table: table.write_bytes(b""), "is truncated")]
)
async def test_a_table_that_would_end_the_process_with_sigbus_is_named(tmp_path, damage, cause):
    with closing(open_checksummed(tmp_path)) as store:
        store.write({b"key": bytes(100_000)})
        store.flush()
        (table,) = tmp_path.glob("*.ldb")
        damage(table)
        scrub = await scrubbing({})
        with closing(scrub), pytest.raises(UnknownDurableState, match=f"{table.name} {cause}"):
            await scrub._pass("ledger", store, walk_ledger)


@pytest.fixture
def toy():
    toy = ToyChain()
    toy.grow(2)
    return toy


@pytest.mark.parametrize("damage", [{"root": bytes(32)}, {"tails": ()}, {"last_block": None}])
def test_the_entries_must_add_up_to_the_head(toy, damage):
    toy.chain._head = replace(toy.chain.head, **damage)
    with pytest.raises(UnknownDurableState, match="expected"):
        list(scrub_steps._entries(toy.store, toy.chain))


def test_a_block_record_out_of_sequence_is_named(toy):
    record = toy.chain.block(1)
    toy.store.write(
        {store_keys.numbered_key(store_keys.ENTRY, record.first + record.count): replace(record, height=2).encode()}
    )
    with pytest.raises(UnknownDurableState, match="record of block 2, expected 1"):
        list(walk_ledger(toy.store))


@pytest.mark.parametrize(("stored_at", "size"), [(1, 2), (2, 2), (99, 99)])
def test_a_final_note_must_state_its_own_size_and_root(toy, stored_at, size):
    checkpoint = Checkpoint(toy.genesis.origin, size, toy.chain.root_at(1))
    note = format_note(Note(checkpoint_body(checkpoint), (log_signature(toy.log_signers["kz-kgd"], checkpoint),)))
    toy.store.write({store_keys.numbered_key(store_keys.NOTE, stored_at): note})
    with pytest.raises(UnknownDurableState, match="does not match this ledger"):
        list(walk_ledger(toy.store))


def test_a_state_that_has_lost_all_records_and_pages_is_found(toy):
    toy.store.write(
        {key: None for key in records(toy.store) if key.startswith((store_keys.STATE + b"v", store_keys.STATE + b"p"))}
    )
    with pytest.raises(UnknownDurableState, match="the state hashes to"):
        list(scrub_steps._state(toy.store, toy.chain))


def test_every_long_walk_pauses_between_its_steps(toy, monkeypatch):
    monkeypatch.setattr(scrub_steps, "_STEP_RECORDS", 1)
    size = toy.chain.size
    assert len(list(scrub_steps._entries(toy.store, toy.chain))) > size
    assert len(list(scrub_steps._count(toy.store, store_keys.ENTRY, "entries", size))) > size
    assert len(list(scrub_steps._checksums(toy.store, b"", b"\xff"))) > size


@pytest.mark.parametrize("name", ["ledger", "order"])
def test_damage_to_overwritten_records_is_found_before_a_compaction_meets_it(tmp_path, name):
    disks = {each: LevelDBStore(tmp_path / each, disk_reserve_bytes=0) for each in ("ledger", "order")}
    stored = Stored(tmp_path, MemoryValidators(), lambda path: ChecksummedStore(disks[path.name]))
    for _ in range(80):
        stored.append(1)
        stored.execute()
    for disk in disks.values():
        disk.close()

    unnoticed = []
    with closing(LevelDBStore(tmp_path / name, disk_reserve_bytes=0)) as disk:  # opening turns its log into a table
        (table,) = (tmp_path / name).glob("*.ldb")
        content = table.read_bytes()
        # LevelDB keeps the index at the table's end in memory.
        for offset in range(0, len(content) * 9 // 10, TABLE_BLOCK_BYTES):
            with table.open("r+b", buffering=0) as file:
                os.pwrite(file.fileno(), bytes([content[offset] ^ 1]), offset)
                with suppress(UnknownDurableState):
                    walk(name, disk)
                    unnoticed.append(offset)
                os.pwrite(file.fileno(), content[offset : offset + 1], offset)
        assert walk(name, disk)
    assert unnoticed == []

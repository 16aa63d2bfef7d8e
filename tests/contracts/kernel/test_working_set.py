"""The working set: read-through, buffered writes, the record cache and record encoding."""

import re
from collections.abc import Callable
from dataclasses import replace
from unittest.mock import Mock

import pytest

from comity._contracts.declaration.record import decode_declaration
from comity._contracts.escort.base.records import MAX_INCIDENTS_KEPT
from comity._contracts.escort.record import Movement, decode_movement
from comity._contracts.kernel import working_set
from comity._contracts.kernel.working_set import Record, RecordCache, UnreadableRecord, WorkingSet
from comity._contracts.registry.record import AuthorityRecord, decode_authority, decode_participant, load_participant
from comity._ledger import cbor
from tests.support.contracts import corridor as c
from tests.support.contracts import stages as s
from tests.support.contracts.corridor import DictState


def test_every_record_of_every_stage_is_canonical_and_decodes_to_itself() -> None:
    ledgers = [s.movement_at(state) for state in s.MOVEMENT_STATES] + [s.declaration_at(state) for state in s.STATUSES]
    decoders: dict[str, Callable[[bytes], Record]] = {
        "registry": decode_participant,
        "declaration": decode_declaration,
        "escort": decode_movement,
    }
    for ledger in ledgers:
        for key, raw in ledger.state.records.items():
            assert cbor.encode(cbor.decode(raw)) == raw
            decode = decoders.get(key.partition("/")[0])
            if decode is not None:
                record = decode(raw)
                assert record.encode() == raw
                assert decode(record.encode()) == record


def test_a_record_of_another_kind_is_not_read() -> None:
    ledger = s.movement_at("planned")
    raw = ledger.state.records[f"escort/{c.MRN}"]
    with pytest.raises(UnreadableRecord):
        decode_participant(raw)
    ledger.state.records["registry/kz/truck/t-009"] = raw
    with pytest.raises(UnreadableRecord):
        load_participant(WorkingSet(ledger.state), "kz/truck/t-009")
    short = cbor.encode(["movement.v1", 1])
    with pytest.raises(UnreadableRecord):
        decode_movement(short)


def test_an_unchanged_value_is_not_written() -> None:
    state = DictState({"a": cbor.encode([1]), "b": cbor.encode([2])})
    working = WorkingSet(state)
    working.put("a", (9,))
    working.put("a", (1,))
    working.put("b", None)
    working.put("c", (3,))
    working.put("c", None)
    working.put("d", (4,))
    assert working.changes() == {"b": None, "d": cbor.encode([4])}
    assert working.row("d") == (4,)
    assert working.row("b") is None


def test_the_record_cache_is_bounded_and_keeps_recently_used_records() -> None:
    memory = RecordCache(generation_records=4)
    record = AuthorityRecord("kz-kgd", "KZ", "kz-kgd/registrar", b"", b"")
    for number in range(100):
        memory.put(b"%d" % number, record)
        assert memory.get(b"0") is record
    assert sum(memory.get(b"%d" % number) is not None for number in range(100)) <= 8
    assert decode_authority(record.encode()) == record


def test_the_record_cache_is_also_bounded_in_bytes() -> None:
    memory = RecordCache(generation_bytes=1_000)
    record = AuthorityRecord("kz-kgd", "KZ", "kz-kgd/registrar", b"", b"")
    large = [b"%03d" % number * 100 for number in range(50)]  # 300 bytes each
    for raw in large:
        memory.put(raw, record)
        memory.put(raw, record)  # again: counted once
        assert memory.get(raw) is record
    kept = [raw for raw in large if memory.get(raw) is not None]
    assert 3 <= len(kept) <= 8
    memory = RecordCache(generation_bytes=1_000)
    for raw in large:  # evicted records take no space
        memory.put(raw, record)
        memory.forget(raw)
    for raw in large[:3]:
        memory.put(raw, record)
    memory.put(large[4], record)
    assert all(memory.get(raw) is record for raw in large[:3])


def test_changes_are_the_same_with_a_cold_and_a_warm_cache() -> None:
    warm = s.movement_at("discharged")
    cold = s.movement_at("discharged")
    assert warm.state.records == cold.state.records
    movement = decode_movement(cold.state.records[f"escort/{c.MRN}"])
    assert isinstance(movement, Movement)
    assert movement.encode() == warm.state.records[f"escort/{c.MRN}"]


def test_incidents_in_the_record_are_bounded() -> None:
    ledger = s.movement_at("started")
    for _ in range(MAX_INCIDENTS_KEPT + 5):
        ledger.must("escort.incident", "kz/truck/t-001", c.MRN, {"code": "03"})
    movement = ledger.movement(c.MRN)
    assert (len(movement.incidents), movement.incident_count) == (MAX_INCIDENTS_KEPT, MAX_INCIDENTS_KEPT + 5)


def test_replaced_bytes_are_evicted_and_decode_to_the_same_record_again() -> None:
    state = c.MemoryLedger.of_corridor().state
    key = "registry/kz/truck/t-001"
    memory = RecordCache()
    working = WorkingSet(state, memory)
    before = load_participant(working, "kz/truck/t-001")
    assert before is not None
    old = state.records[key]
    assert memory.get(old) is before
    working.put(key, replace(before, flagged=7))
    new = working.changes()[key]
    assert new is not None
    assert memory.get(old) is None
    assert memory.get(new) is not None
    assert load_participant(WorkingSet(state, memory), "kz/truck/t-001") == before


@pytest.mark.parametrize(
    ("key_excess", "value_excess", "fits"), [(0, None, True), (1, None, False), (0, 0, True), (0, 1, False)]
)
def test_a_row_may_fill_the_states_limits_to_the_byte(key_excess, value_excess, fits):
    key = "k" * (working_set.MAX_STATE_KEY_BYTES + key_excess)
    working = WorkingSet({key: b"before"})
    headers_bytes = 6
    working.put(
        key,
        None if value_excess is None else ("v" * (working_set.MAX_STATE_VALUE_BYTES - headers_bytes + value_excess),),
    )
    assert working.fits(working.changes()) == fits


def test_a_record_must_leave_room_for_its_deadlines():
    raw = cbor.encode(bytes(working_set.MAX_STATE_VALUE_BYTES - 10))
    working = WorkingSet({}, working_set.RecordCache())
    working.put("key", Mock(encode=lambda: raw))
    assert not working.fits(working.changes())


@pytest.mark.parametrize("stored", ["text", [b"bytes"]])
def test_a_row_is_an_array_of_integers_and_texts(stored):
    with pytest.raises(UnreadableRecord):
        working_set.row_of("key", cbor.encode(stored))


@pytest.mark.parametrize(("stored", "shown"), [("tx", "'tx'"), ([], "[]"), (["other", "secret"], "['other']")])
def test_a_record_begins_with_its_tag(stored, shown):
    with pytest.raises(UnreadableRecord, match=re.escape(f"got {shown}")):
        working_set.record_fields("t", cbor.encode(stored), 1)


def test_a_forgotten_record_frees_its_share_of_the_cache():
    cache = working_set.RecordCache()
    cache.put(b"raw", Mock())
    cache.forget(b"raw")
    assert cache._young_bytes == 0

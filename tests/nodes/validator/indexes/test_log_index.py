"""The look-up index agrees with a simple scan of the log, and is byte-identical when rebuilt."""

import asyncio
import unicodedata
from collections.abc import Callable
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._contracts.queries.mentions import MAX_NAMES_PER_STATEMENT
from comity._contracts.queries.search import fold, split_position
from comity._ledger.chain.chain import Chain
from comity._ledger.statement import Statement
from comity._ledger.store.interface import Batch, MemoryStore, StoreUnavailable
from comity._ledger.tlog.entry import BlockRecord, parse_entry
from comity._nodes.validator.indexes import log_index
from comity._nodes.validator.indexes.log_index import AT, MENTION, PREFIX, IndexIncomplete, LogIndex, build_index
from comity._nodes.validator.ordering.blocks import encode_block
from tests.nodes.validator.indexes.log_index_support import MRNS, OTHER_UCR, UCR, WORLD, UnexecutedChain, plan
from tests.support.waiting import until

BOX, OTHER_BOX = "CSQU3054383", "CBHU3202732"


def content(*containers: str) -> dict[str, Any]:
    return {"containers": list(containers), "documents": [{"kind": "invoice", "number": BOX}]}


def a_crossing(ledger: UnexecutedChain) -> None:
    ledger.append(("declaration.lodge", UCR, {"content": content(BOX)}))
    ledger.append(
        ("declaration.accept", UCR, {"number": "55301/221126/0000123"}),
        ("declaration.recognise", UCR, {"number": "943020261000000123", "version": 1}),
    )
    ledger.append(("escort.plan", MRNS[0], plan(BOX)), ("escort.seal", MRNS[0], {"seals": [{"id": "HS01"}]}))
    ledger.append(("escort.position", MRNS[0], {"fix": {}}))
    ledger.append(("escort.incident", MRNS[0], {"code": "vehicle_changed", "vehicle": "KZ/123ABC02"}))
    ledger.append(("escort.plan", MRNS[1], plan(BOX, OTHER_BOX)))


@pytest.mark.parametrize(
    ("kind", "text", "keys"),
    [
        ("ucr", UCR, [f"escort/{MRNS[1]}", f"escort/{MRNS[0]}", f"declaration/{UCR}"]),
        ("number", "55301/221126/0000123", [f"declaration/{UCR}"]),
        ("number", "943020261000000123", [f"declaration/{UCR}"]),
        ("mrn", MRNS[0], [f"escort/{MRNS[0]}"]),
        ("container", BOX, [f"escort/{MRNS[1]}", f"escort/{MRNS[0]}", f"declaration/{UCR}"]),
        ("container", OTHER_BOX, [f"escort/{MRNS[1]}"]),
        ("seal", "HS01", [f"escort/{MRNS[0]}"]),
        ("vehicle", "fleet/BKT-0001", [f"escort/{MRNS[1]}", f"escort/{MRNS[0]}"]),
        ("vehicle", "KZ/123ABC02", [f"escort/{MRNS[0]}"]),
        ("participant", "kz/truck/t-001", [f"escort/{MRNS[1]}", f"escort/{MRNS[0]}"]),
        ("participant", "kz/x", [f"declaration/{UCR}"]),  # who lodged it, and not whose movements it signed
        ("container", "MSKU0000007", []),
        # Neither the number of a document nor the beginning of an identifier is found.
        ("number", BOX, []),
        ("container", "CSQU305438", []),
        ("ucr", "KZ26/AGRO-00000", []),
    ],
)
def test_every_identifier_leads_to_its_records_newest_first(kind: str, text: str, keys: list[str]) -> None:
    ledger = UnexecutedChain()
    a_crossing(ledger)
    assert ledger.find(kind, text) == keys
    assert ledger.find(kind, text, newest_first=False) == keys[::-1]


@pytest.mark.parametrize(
    ("typed", "mention"),
    [
        ("新G12345", ("vehicle", "CN/新G12345")),
        ("新g·12345", ("vehicle", "CN/新G12345")),
        ("２３４", ("vehicle", "CN/新G12345")),
        ("BKT-0001", ("vehicle", "fleet/BKT-0001")),
        ("вкт ооо1", ("vehicle", "fleet/BKT-0001")),
        ("123 авс 02", ("vehicle", "KZ/123ABC02")),
        ("kz123abc", ("vehicle", "KZ/123ABC02")),
        ("hs 1033 4831", ("seal", "HS10334831")),
        ("0334", ("seal", "HS10334831")),
        ("3054383", ("container", BOX)),
        ("officer-7", ("subject", "kz-kgd/officer-7")),
        ("нурланова", ("name", "Әлия Нурланова, 塔城海关")),
        ("海关", ("name", "Әлия Нурланова, 塔城海关")),
    ],
)
def test_a_text_is_found_as_people_type_it(typed: str, mention: tuple[str, str]) -> None:
    ledger = UnexecutedChain()
    a_crossing(ledger)
    ledger.append(
        ("escort.incident", MRNS[1], {"code": "vehicle_changed", "vehicle": "CN/新G12345"}),
        ("escort.seal", MRNS[1], {"seals": [{"id": "HS10334831"}]}),
        ("registry.enrol", "kz-kgd/officer-7", {"description": "Әлия Нурланова, 塔城海关"}),
    )
    found, _ = ledger.index.find("text", fold(typed), limit=50)
    assert {split_position(each.position)[1:3] for each in found} == {mention}
    assert [each.key for each in found] == ledger.find(*mention)


def test_a_declaration_is_found_by_its_parties_documents_and_first_goods() -> None:
    ledger = UnexecutedChain()
    goods = [{"description": f"Пшеница, партия {number}"} for number in range(MAX_NAMES_PER_STATEMENT)]
    named = {"consignee": "塔城粮油", "parties": [{"name": "Abai Agro", "contact": "Aliya"}], "goods": goods}
    ledger.append(("declaration.lodge", UCR, {"content": {**named, "documents": [{"number": "INV 2026/117"}]}}))

    def found(typed: str) -> set[str]:
        return {each.key for each in ledger.index.find("text", fold(typed), limit=500)[0]}

    for typed in ("粮油", "abai agro", "inv-2026-117", "пшеница", "партия 16"):
        assert found(typed) == {f"declaration/{UCR}"}, typed
    assert found("Aliya") == found("партия 17") == set()


def test_matches_of_a_part_come_in_pages_without_gap_or_repetition() -> None:
    ledger = UnexecutedChain()
    mrns = [f"26KZ{number:014}" for number in range(12)]
    # The part occurs twice in each seal, and each seal is named by four movements.
    seals = [{"seals": [{"id": f"XYZ{number % 3}XYZ"}]} for number in range(12)]
    ledger.append(*(("escort.seal", mrn, payload) for mrn, payload in zip(mrns, seals, strict=True)))
    keys, after, more = [], b"", True
    while more:
        found, more = ledger.index.find("text", "XYZ", limit=3, after=after)
        keys += [each.key for each in found]
        after = found[-1].position
    assert sorted(keys) == [f"escort/{mrn}" for mrn in mrns]


def test_a_result_has_the_first_entry_of_its_record_and_the_last_mention() -> None:
    ledger = UnexecutedChain()
    a_crossing(ledger)
    ((found,), more) = ledger.index.find("vehicle", "KZ/123ABC02", limit=5)
    first, last = (parse_entry(ledger.chain.entry(index)) for index in (found.first_entry, found.last_entry))
    assert isinstance(first, Statement)
    assert isinstance(last, Statement)
    assert (first.kind, last.kind, more) == ("escort.plan", "escort.incident", False)


def test_a_telemetry_batch_leads_first_to_the_movement_that_named_it_first() -> None:
    """Not to the older movement, and not to the one that repeats it."""
    ledger = UnexecutedChain()
    ledger.append(("escort.plan", MRNS[1], plan(BOX)))
    ledger.append(("escort.plan", MRNS[0], plan(OTHER_BOX)))
    batch = {"batch": {"sha256": bytes(range(32))}}
    for mrn in (MRNS[0], MRNS[1], MRNS[0]):
        ledger.append(("escort.position", mrn, batch))
    digest = bytes(range(32)).hex()
    assert ledger.find("batch", digest, newest_first=False)[0] == f"escort/{MRNS[0]}"
    rows = ledger.rows()
    ledger.store.write({AT: None})
    again = ledger.reopened()
    again.made_again()
    assert again.rows() == rows


def test_hundreds_of_crossings_of_one_container_come_in_pages_without_gap_or_repetition() -> None:
    ledger = UnexecutedChain()
    mrns = [f"26KZ{number:014}" for number in range(300)]
    for start in range(0, 300, 100):
        ledger.append(*(("escort.plan", mrn, plan(BOX)) for mrn in mrns[start : start + 100]))
    for newest_first in (True, False):
        pages, after, more = [], b"", True
        while more:
            found, more = ledger.index.find("container", BOX, limit=77, after=after, newest_first=newest_first)
            pages += [each.key for each in found]
            after = found[-1].position
        expected = [f"escort/{mrn}" for mrn in mrns]
        assert pages == (expected[::-1] if newest_first else expected)


EVENTS = st.one_of(
    st.tuples(
        st.just("declaration.lodge"),
        st.sampled_from([UCR, OTHER_UCR]),
        st.sampled_from([{"content": content(BOX)}, {"content": content(OTHER_BOX, BOX)}]),
    ),
    st.tuples(
        st.just("declaration.request_amendment"),
        st.sampled_from([UCR, OTHER_UCR]),
        st.sampled_from([{"content": content(BOX)}, {"content": content()}]),
    ),
    st.tuples(
        st.just("escort.plan"), st.sampled_from(MRNS), st.sampled_from([plan(BOX), plan(OTHER_BOX, ucr=OTHER_UCR)])
    ),
    st.tuples(st.just("escort.seal"), st.sampled_from(MRNS), st.just({"seals": [{"id": "HS01", "device": "kz/s"}]})),
    st.tuples(st.just("escort.position"), st.sampled_from(MRNS), st.just({"fix": {}})),
    # A participant may have a name that is a UCR as well: it comes into being earlier, and is another thing.
    st.tuples(st.just("registry.enrol"), st.just("26"), st.just({"roles": ["truck"]})),
    st.tuples(st.just("declaration.lodge"), st.just("26"), st.just({"content": content(BOX)})),
)


def dumb(chain: Chain) -> dict[tuple[str, str], list[str]]:
    """A scan of the whole log, written from the payloads' own names: identifier -> records, oldest first."""
    since: dict[str, int] = {}
    found: dict[tuple[str, str], set[str]] = {}
    for index, raw in enumerate(chain.entries(0, chain.size)):
        entry = parse_entry(raw)
        if not isinstance(entry, Statement):
            continue
        since.setdefault(entry.sub, index)
        payload: Any = entry.payload
        key = f"{entry.kind.partition('.')[0]}/{entry.sub}"
        names = []
        if entry.kind == "declaration.lodge":
            names += [("ucr", entry.sub), ("participant", entry.iss)]
        if entry.kind == "registry.enrol":
            names.append(("subject", entry.sub))
        if entry.kind == "escort.plan":
            names.append(("mrn", entry.sub))
            names += [("ucr", ucr) for ucr in payload["declarations"]]
            names += [("container", box) for box in payload["containers"]]
            names += [("vehicle", payload["vehicle"])]
            names += [("participant", payload["truck"]), ("participant", payload["carrier"])]
        if "content" in payload:
            names += [("container", box) for box in payload["content"]["containers"]]
            names += [("name", each["number"]) for each in payload["content"]["documents"]]
        if entry.kind == "escort.seal":
            names += [("seal", seal["id"]) for seal in payload["seals"]]
            names += [("participant", seal["device"]) for seal in payload["seals"]]
        for name in names:
            found.setdefault(name, set()).add(key)
    return {name: sorted(keys, key=lambda key: (since[key.partition("/")[2]], key)) for name, keys in found.items()}


@settings(max_examples=15, deadline=None)
@given(st.lists(st.lists(EVENTS, max_size=4), max_size=8))
def test_the_index_equals_a_scan_of_any_log_and_is_identical_when_rebuilt(blocks: list[list[Any]]) -> None:
    ledger = UnexecutedChain()
    for events in blocks:
        ledger.append(*events)
    expected = dumb(ledger.chain)
    for (kind, text), keys in expected.items():
        assert ledger.find(kind, text, newest_first=False) == keys
    live = ledger.rows()
    mentioned = [key for key in live if key.startswith(MENTION) and not key.startswith(MENTION + b"signer\x00")]
    assert len(mentioned) == sum(map(len, expected.values()))
    ledger.store.write(dict.fromkeys(live))
    again = ledger.reopened()
    assert not again.index.complete
    again.made_again()
    assert again.rows() == live


def test_a_missing_index_answers_nothing_and_is_rebuilt_in_slices(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(log_index, "SLICE_ENTRIES", 3)
    monkeypatch.setattr(log_index, "DELETE_KEYS", 2)
    ledger = UnexecutedChain()
    a_crossing(ledger)
    live = ledger.rows()
    ledger.store.write({AT: b"of another version"})
    again = ledger.reopened()
    with pytest.raises(IndexIncomplete, match="the look-up index is being made: 0 of"):
        again.find("ucr", UCR)
    slices = 1
    while again.index.catch_up():
        slices += 1
    assert slices > 5
    assert again.rows() == live
    # What is executed from now on is indexed with its block again.
    again.append(("escort.plan", "26KZ000000000003J0", plan(BOX)))
    assert again.find("container", BOX)[0] == "escort/26KZ000000000003J0"


class PowerCut(MemoryStore):
    """Loses every write that was not synced itself: LevelDB may have begun another log before the next sync."""

    def __init__(self) -> None:
        super().__init__()
        self.synced = MemoryStore()

    def write(self, batch: Batch, sync: bool = True) -> None:
        super().write(batch, sync)
        if sync:
            self.synced.write(batch)


def test_nothing_of_an_index_of_another_version_comes_back_with_a_power_cut(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(log_index, "DELETE_KEYS", 2)
    store = PowerCut()
    ledger = UnexecutedChain(store)
    a_crossing(ledger)
    live = ledger.rows()
    store.write({AT: b"of another version", PREFIX + b"p/26KZ000000000003J0": b"a passage as it was written then"})
    UnexecutedChain(store).made_again()
    assert UnexecutedChain(store.synced).rows() == live


def test_the_deleted_rows_of_another_version_are_compacted_before_the_rebuild() -> None:
    ledger = UnexecutedChain()
    rows_at_compaction = []
    a_crossing(ledger)
    ledger.store.write({AT: b"of another version"})
    ledger.store.compact = lambda *_: [rows_at_compaction.append(ledger.rows())]
    UnexecutedChain(ledger.store).made_again()
    assert rows_at_compaction == [{}]


def test_blocks_executed_during_a_rebuild_are_indexed_in_turn(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(log_index, "SLICE_ENTRIES", 2)
    ledger = UnexecutedChain()
    a_crossing(ledger)
    ledger.store.write(dict.fromkeys(ledger.rows()))
    again = ledger.reopened()
    again.index.catch_up()
    again.append(("escort.plan", "26KZ000000000003J0", plan(BOX)))
    assert not again.index.complete
    again.made_again()
    assert again.find("container", BOX)[0] == "escort/26KZ000000000003J0"


def test_blocks_executed_by_a_release_without_the_index_are_indexed_later() -> None:
    ledger = UnexecutedChain()
    a_crossing(ledger)
    ledger.append(("escort.plan", "26KZ000000000003J0", plan(BOX)), indexed=False)
    again = ledger.reopened()
    assert again.index.covered == ledger.chain.size - 2
    again.made_again()
    whole = UnexecutedChain()
    a_crossing(whole)
    whole.append(("escort.plan", "26KZ000000000003J0", plan(BOX)))
    assert again.rows() == whole.rows()


def test_an_index_that_is_ahead_of_its_ledger_is_rebuilt() -> None:
    ledger = UnexecutedChain()
    a_crossing(ledger)
    ledger.store.write({AT: ledger.rows()[AT][:-1] + bytes([ledger.chain.size + 1])})
    assert ledger.reopened().index.covered == 0


class FullDisk(MemoryStore):
    """Refuses writes while told to."""

    full = False

    def write(self, batch: Batch, sync: bool = True) -> None:
        if self.full:
            raise StoreUnavailable("no space")
        super().write(batch, sync)


def test_a_block_that_could_not_be_written_leaves_no_trace_in_the_index() -> None:
    store = FullDisk()
    ledger = UnexecutedChain(store)
    a_crossing(ledger)
    before = ledger.rows()
    store.full = True
    with pytest.raises(StoreUnavailable):
        ledger.append(("escort.plan", "26KZ000000000003J0", plan(BOX)))
    store.full = False
    assert ledger.rows() == before
    ledger.append(("escort.plan", "26KZ000000000003J0", plan(BOX)))
    assert ledger.find("mrn", "26KZ000000000003J0") == ["escort/26KZ000000000003J0"]


def test_execution_writes_the_index_with_the_block_and_it_is_complete_after_a_restart() -> None:
    node = WORLD.node()
    assert node.log_index.complete
    statements = tuple(WORLD.enrol().raw for _ in range(3))
    node.execution.execute(1, encode_block("kz-kgd-1", WORLD.time_ms + 1, statements), 0)
    assert isinstance(parse_entry(node.chain.entry(node.chain.size - 1)), BlockRecord)
    assert node.log_index.complete
    assert LogIndex(node.store, Chain.open(node.store)).complete


async def test_a_running_validator_builds_its_index_between_blocks_and_then_execution_maintains_it(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(log_index, "SLICE_ENTRIES", 2)
    monkeypatch.setattr(log_index, "PAUSE_S", 0.0)
    monkeypatch.setattr(log_index, "RETRY_S", 0.0)
    store = FullDisk()
    ledger = UnexecutedChain(store)
    a_crossing(ledger)
    live = ledger.rows()
    store.write(dict.fromkeys(live))
    index, executing = LogIndex(store, ledger.chain), asyncio.Lock()
    loop = asyncio.get_running_loop()
    slices = 0

    def in_thread(catch_up: Callable[[], bool]) -> asyncio.Future[bool]:
        nonlocal slices
        slices += 1
        assert executing.locked()
        store.full = slices == 3  # a disk that is full for a moment only puts it off
        return loop.run_in_executor(None, catch_up)

    task = asyncio.create_task(build_index(index, executing, in_thread))
    await until(lambda: index.complete)
    assert not task.done()
    assert slices > 5
    assert ledger.rows() == live
    task.cancel()


def test_an_index_that_was_built_with_other_unicode_tables_is_rebuilt(monkeypatch: pytest.MonkeyPatch) -> None:
    ledger = UnexecutedChain()
    a_crossing(ledger)

    monkeypatch.setattr(unicodedata, "unidata_version", "14.0.0")

    assert ledger.reopened().index.covered == 0

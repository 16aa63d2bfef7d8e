"""Every page of the state lists agrees with a scan of all records, and rebuilt lists are byte-identical."""

from typing import Any

import pytest

from comity._contracts.catalogue import default_versions, read_record
from comity._contracts.queries.lists import (
    ALL,
    DECLARATIONS,
    DUE,
    FACETS,
    MOVEMENTS,
    NUMBERED,
    PARTICIPANTS,
    RECOGNISED,
    TRADE,
    WORK,
    row_inputs,
    rows_of,
)
from comity._ledger.errors import Misuse
from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.validator.indexes import state_lists
from comity._nodes.validator.indexes.log_index import IndexIncomplete
from comity._nodes.validator.indexes.state_lists import WAITING, RecordsDeferred, StateLists
from tests.support.contracts import corridor as c
from tests.support.harnesses.signed_chain import CROSSED, DECLARED
from tests.support.nodes.state_lists import Facets, ListedChain, lodging


def listed(lists: StateLists, name: str, facets: Facets, *, limit: int = 100, newest_first: bool = False) -> list[str]:
    found: list[str] = []
    after = b""
    while True:
        page, more = lists.page(name, facets, after=after, limit=limit, newest_first=newest_first)
        assert len(page) <= limit
        found += [each.key for each in page]
        if not more:
            return found
        after = page[-1].position


QUESTIONS: list[tuple[str, Facets]] = [
    (MOVEMENTS, ((ALL,), ())),
    (MOVEMENTS, ((ALL,), ("held",))),
    (MOVEMENTS, (("kz/carrier/steppe",), ())),
    (MOVEMENTS, (("kz/declarant/agro", "@kz-kgd", "@cn-gacc"), ())),
    (MOVEMENTS, (("kz/declarant/other",), ())),
    (DECLARATIONS, ((ALL,), (), (), (), ())),
    (DECLARATIONS, ((ALL,), ("kz-kgd",), (), ("released", "lodged"), ())),
    (DECLARATIONS, ((ALL,), (), ("cn-gacc",), (), ("none",))),
    (DECLARATIONS, (("kz/declarant/agro",), (), (), (), ())),
    (PARTICIPANTS, ((ALL,), (), ())),
    (PARTICIPANTS, ((ALL,), ("truck",), ())),
    (WORK, (("kz-kgd",), ("customs.officer",), ())),
    (WORK, (("cn-gacc",), ("customs.officer", "customs.system"), ("declaration",))),
    (DUE, ((),)),
]


def trade_by_hand(book: ListedChain) -> dict[tuple[str, str], list[int]]:
    """Summed over every declaration there is."""
    sums: dict[tuple[str, str], list[int]] = {}
    for key, raw in book.chain.state.items():
        if key.startswith("declaration/"):
            record = read_record("declaration", raw)[1]
            if record.status in ("accepted", "under_control", "released", "cleared"):
                for heading in {goods.hs[:4] for goods in record.content.goods}:
                    mass_g = sum(goods.mass_g for goods in record.content.goods if goods.hs[:4] == heading)
                    seen = sums.setdefault((record.home, heading), [0, 0, 0, 0])
                    for place, more in enumerate((1, mass_g, record.recognised(), mass_g * record.recognised())):
                        seen[place] += more
    return sums


def test_after_every_block_every_list_equals_a_scan_of_all_records() -> None:
    book = ListedChain()
    with pytest.raises(IndexIncomplete):
        book.lists.page(MOVEMENTS, ((ALL,), ()), limit=1)
    book.whole()
    seen = set()
    broken = ("escort.incident", "kz/eseal/e-1", c.MRN, {"code": "01", "seal": c.ESEAL_ID})
    steps = [lodging(n) for n in range(900, 905)] + [*DECLARED, *CROSSED[:4], broken]
    for step in steps:
        book.send(step)
        trade = {(each.home, each.heading): list(each[4:]) for each in book.lists.trade("2020-01", "2099-12")}
        assert trade == trade_by_hand(book), step[0]
        for each in book.lists.trade("2020-01", "2099-12"):  # each figure has its list
            group = [(name,) for name in (each.month, each.heading, each.home, each.partner)]
            assert book.lists.count(TRADE, (*group, ()), 99) == each.declarations
            assert book.lists.count(TRADE, (*group, (RECOGNISED,)), 99) == each.recognised
        for name, facets in QUESTIONS:
            expected = book.expected(name, facets)
            seen |= {(name, key.partition("/")[0]) for key in expected}
            assert listed(book.lists, name, facets) == expected, (step[0], name, facets)
            assert listed(book.lists, name, facets, limit=2) == expected
            assert listed(book.lists, name, facets, limit=2, newest_first=True) == expected[::-1]
    assert {name for name, _ in seen} == {MOVEMENTS, DECLARATIONS, PARTICIPANTS, WORK, DUE}
    held = book.lists.page(WORK, (("kz-kgd",), ("customs.officer",), ("escort",)), limit=9)[0]
    assert [each.key for each in held] == [f"escort/{c.MRN}"], "it waits for the side that has custody"
    assert book.lists.page(WORK, (("cn-gacc",), (), ("escort",)), limit=9)[0] == [], "and not for the other"
    assert book.lists.count(PARTICIPANTS, ((ALL,), (), ()), 3) == 3


def test_lists_that_missed_blocks_are_rebuilt_identically(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(state_lists, "SLICE_RECORDS", 3)
    kept, behind = ListedChain(), ListedChain()
    kept.whole()
    behind.whole()
    for number, step in enumerate([*DECLARED, *CROSSED]):
        kept.send(step)
        # As where a program of before, which has no lists, executed some of the blocks.
        behind.listing = number < 4
        behind.send(step)
    assert behind.reopen().complete is False
    # What is executed meanwhile is listed at once, and is not lost where the making goes on after a restart.
    behind.lists.catch_up()
    behind.listing = True
    for book in (kept, behind):
        book.send(lodging(701), lodging(702))
    assert behind.reopen().complete is False
    behind.whole()
    assert behind.rows() == kept.rows()
    assert (behind.reopen().complete, kept.reopen().complete) == (True, True)


def test_rows_written_between_blocks_are_synced_before_a_later_block_depends_on_them(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    book = ListedChain()
    book.send(lodging(803))
    book.reopen()._after = ""
    synced: list[bool] = []
    monkeypatch.setattr(book.store, "write", lambda batch, sync=True: synced.append(sync))
    book.lists.catch_up()
    assert synced == [True]


def test_a_record_is_listed_although_its_block_write_failed_during_a_rebuild(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    book = ListedChain()
    book.send(lodging(801))
    monkeypatch.setattr(state_lists, "SLICE_RECORDS", 2)
    book.reopen()._after = ""
    assert book.lists.catch_up()
    statement = book.sign(*lodging(802))
    time_ms = book.time_ms

    def full(batch: object, sync: bool = True) -> None:
        raise StoreUnavailable("disk is full")

    with monkeypatch.context() as disk:
        disk.setattr(book.store, "write", full)
        with pytest.raises(StoreUnavailable):
            book.block([statement])
    book.time_ms = time_ms
    book.lists.catch_up()
    book.block([statement])
    facets: Facets = ((ALL,), (), (), (), ())
    assert listed(book.whole(), DECLARATIONS, facets) == book.expected(DECLARATIONS, facets)


@pytest.mark.parametrize(
    ("event", "payload"), [("seen", {}), ("control", {"control": "scan", "result": "satisfactory"})]
)
def test_a_gate_finds_a_movement_as_soon_as_it_has_reported_something_of_it(event: str, payload: Any) -> None:
    ledger, gate = c.at("offered", 3), "cn/terminal/baketu"
    before = ledger.movement(c.MRN)
    ledger.must(f"escort.{event}", gate, c.MRN, payload)
    after = ledger.movement(c.MRN)
    new = set(rows_of(after, lambda _: None)).difference(rows_of(before, lambda _: None))
    assert [row.facets for row in new] == [(gate, "open")]
    assert row_inputs(after) != row_inputs(before), "or the lists would keep the rows of before"


def crossing_with_records_waiting() -> tuple[ListedChain, ListedChain]:
    """Two ledgers of the same blocks: one has listed each record at once, the other has let all wait."""
    books = ListedChain(), ListedChain()
    for book, is_prompt in zip(books, (True, False), strict=True):
        book.whole()
        book.is_prompt = is_prompt
        book.send(*map(lodging, range(900, 905)), *DECLARED, *CROSSED)
    return books


def waiting(book: ListedChain) -> list[str]:
    return [key[len(WAITING) :].decode() for key in book.rows() if key.startswith(WAITING)]


@pytest.mark.parametrize("restarted", [False, True])
def test_no_page_is_returned_while_records_are_deferred_and_the_result_is_the_same_afterwards(
    monkeypatch: pytest.MonkeyPatch, restarted: bool
) -> None:
    at_once, late = crossing_with_records_waiting()
    monkeypatch.setattr(state_lists, "SLICE_RECORDS", 2)
    assert (waiting(at_once), len(waiting(late))) == ([], 7)
    more = True
    while more:
        lists = late.reopen() if restarted else late.lists
        with pytest.raises(RecordsDeferred):
            lists.page(MOVEMENTS, ((ALL,), ()), limit=1)
        with pytest.raises(RecordsDeferred):
            lists.count(MOVEMENTS, ((ALL,), ()), 1)
        with pytest.raises(RecordsDeferred):
            lists.trade("2020-01", "2099-12")
        more = lists.list_waiting()
    assert late.rows() == at_once.rows()
    assert listed(late.lists, MOVEMENTS, ((ALL,), ())) == [f"escort/{c.MRN}"]


def test_the_least_recently_changed_records_are_listed_first() -> None:
    at_once, late = crossing_with_records_waiting()
    late.lists.list_waiting(4)
    assert sorted(waiting(late)) == sorted(
        [f"declaration/{c.make_ucr(904)}", f"declaration/{c.UCR}", f"escort/{c.MRN}"]
    )
    assert not late.lists.list_waiting()
    assert late.rows() == at_once.rows()


def trust_the_declarant(book: ListedChain, number: int) -> None:
    terms = {"number": str(number), "partner": "cn-gacc", "holders": [DECLARED[0][1]]}
    book.send(("document.issue", "kz-kgd/system", f"aeo/KZ/{number}", terms))
    book.send(("document.recognise", "cn-gacc/system", f"aeo/KZ/{number}", {}))


@pytest.mark.parametrize("restart_after", [0, 2])
def test_a_change_with_many_dependents_costs_a_block_nothing_and_is_listed_in_slices(monkeypatch, restart_after):
    book = ListedChain(default_versions())
    book.whole()
    book.send(*map(lodging, range(900, 920)))
    before, listed_records = book.rows(), []
    monkeypatch.setattr(state_lists, "rows_of", lambda *given: listed_records.append(given) or rows_of(*given))
    book.reopen()
    book.is_prompt = False
    trust_the_declarant(book, 17)
    assert listed_records == []
    for step in range(1, 100):
        listed_records.clear()
        more = book.lists.list_waiting(3)
        assert len(listed_records) <= 3
        if not more:
            break
        if step == restart_after:
            book.reopen()
    assert not more
    work = {key for key in book.rows() if key.startswith(b"listed/r/work")}
    assert len(work - before.keys()) >= 20, "every declaration has moved ahead in the queue"
    kept = book.rows()
    book.store.write(dict.fromkeys([*kept, state_lists.AT]))
    book.reopen()
    book.whole()
    assert book.rows() == kept


def test_a_declaration_whose_goods_have_left_depends_on_no_other_record():
    book = ListedChain(default_versions())
    book.whole()
    book.send(*DECLARED, *CROSSED)
    assert f"declaration/{c.UCR}" in listed(book.lists, WORK, ((), (), ()))
    assert [key for key in book.rows() if key.startswith(state_lists.DEPENDENCY) and b"\0declaration/" in key] == []


def test_a_rebuild_counts_its_records_ahead(monkeypatch):
    monkeypatch.setattr(state_lists, "SLICE_RECORDS", 2)
    monkeypatch.setattr(state_lists, "_COUNTED_PER_LISTED", 5)
    book = ListedChain()
    book.send(*map(lodging, range(900, 920)))
    records = sum(key.startswith(state_lists.LISTED_PREFIXES) for key, _ in book.chain.state.items())
    totals = []
    while book.lists.catch_up():
        totals.append(book.lists.to_cover)
    assert (totals[0], set(totals[records // 10 :]), book.lists.covered) == (None, {records}, records)


def test_no_stale_page_is_returned_between_a_block_write_and_the_memory_update(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    book = ListedChain()
    book.is_prompt = False
    monkeypatch.setattr(book.whole(), "added", lambda: None)
    book.send(lodging(700))
    with pytest.raises(RecordsDeferred):
        book.lists.count(DUE, ((),), 1)


def test_records_stay_deferred_if_writing_their_rows_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    at_once, late = crossing_with_records_waiting()
    synced = []

    def full(batch: object, sync: bool = True) -> None:
        synced.append(sync)
        raise StoreUnavailable("disk is full")

    with monkeypatch.context() as disk:
        disk.setattr(late.store, "write", full)
        with pytest.raises(StoreUnavailable):
            late.lists.list_waiting()
    with pytest.raises(RecordsDeferred):
        late.lists.count(DUE, ((),), 1)
    assert not late.lists.list_waiting()
    assert (late.rows(), synced) == (at_once.rows(), [True])


def test_malformed_queries_are_refused() -> None:
    lists = ListedChain().whole()
    for name, facets in (("nothing", ((),)), (MOVEMENTS, ((),)), (MOVEMENTS, ((), (), ()))):
        with pytest.raises(Misuse):
            lists.page(name, facets, limit=1)
    assert set(NUMBERED) < set(FACETS)

"""However small its slices are, listing advances to the same lists. An upgrade keeps no stray row."""

import itertools
from types import SimpleNamespace

import pytest

from comity._ledger import cbor
from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.validator.indexes import slices, state_lists
from comity._nodes.validator.indexes.list_encoding import AT, PREFIX, ROW, ROWS_OF, SHARES_OF, TRADE
from comity._nodes.validator.indexes.state_lists import StateLists
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost


def rows(store, prefix=PREFIX):
    return dict(store.iterate(prefix, prefix + b"\xff"))


def opened(border, store, clock=None):
    return StateLists(store, border.chain, border.records, clock)


def finish(lists):
    while lists.catch_up() or lists.list_waiting():
        pass


def listed_anew(border):
    store = border.store.reopen()
    store.write(dict.fromkeys(rows(store)))
    finish(opened(border, store))
    return rows(store)


@pytest.fixture
def border():
    """A lot whose certificate is suspended under its trucks. Only the first of those have been listed."""
    border = IndexedPost(NEWEST_ESCORT, phytosanitary="all")
    certificate = border.certificate(300)
    ucr = border.wheat(300)
    border.trip(ucr, "offered")
    border.trip(ucr, "offered")
    finish(border.lists)
    border.trip(ucr, "discharged")
    border.must("document.suspend", PLANTS, certificate, {"reason_code": "health"})
    return border


@pytest.mark.parametrize("limit", ["bytes", "time"])
@pytest.mark.parametrize("way", ["all lists", "work first", "restart", "rebuild"])
def test_a_full_slice_defers_the_other_records(border, monkeypatch, limit, way):
    expected = listed_anew(border)
    clock = SimpleNamespace(monotonic_s=itertools.count().__next__) if limit == "time" else None
    if limit == "bytes":
        monkeypatch.setattr(slices, "SLICE_BYTES", 1)
    if way == "rebuild":
        border.store.write(dict.fromkeys(rows(border.store)))
    lists = opened(border, border.store, clock)
    for number in range(100):
        before = rows(border.store, ROWS_OF)
        if way == "restart" and number == 2:
            lists = opened(border, border.store, clock)
        if not lists.complete:
            lists.catch_up()
        elif way == "work first" and lists._waiting_work:
            lists._list_work()
        elif not lists.list_waiting():
            break
        assert len(rows(border.store, ROWS_OF).items() - before.items()) <= 1
    assert number > 2
    assert rows(border.store) == expected


def test_no_reader_gets_a_page_while_a_full_slice_defers_its_rest(border, monkeypatch):
    monkeypatch.setattr(slices, "SLICE_BYTES", 1)
    defer = border.lists._defer

    def read_and_defer(keys):
        with pytest.raises(state_lists.RecordsDeferred):
            border.lists.trade("2026-01", "2026-12")
        defer(keys)

    monkeypatch.setattr(border.lists, "_defer", read_and_defer)
    assert border.lists.list_waiting()


def as_of_last_version(border):
    finish(border.lists)
    border.store.write({AT: cbor.encode([state_lists.VERSION - 1, border.chain.size, None])})


def test_an_upgrade_keeps_no_row_that_came_back_after_its_deletion(border, monkeypatch):
    as_of_last_version(border)
    total, sums = min(rows(border.store, TRADE).items())
    stray = {
        ROW + b"work\x00stray": b"",
        total: cbor.encode([2 * each for each in cbor.decode(sums)]),
        SHARES_OF + b"escort/stray": cbor.encode([[total.removeprefix(TRADE), *[1] * 20]]),
    }
    border.store.write(stray)
    border.lists = opened(border, border.store)
    border.lists.catch_up()
    border.certificate(30, "2")

    def full_disk(*_, **__):
        raise StoreUnavailable("the disk is full")

    with monkeypatch.context() as patch:
        patch.setattr(border.store, "write", full_disk)
        with pytest.raises(StoreUnavailable):
            border.lists.catch_up()
    finish(border.lists)
    assert rows(border.store) == listed_anew(border)


def test_after_any_slice_of_an_upgrade_both_a_restart_and_the_earlier_release_get_whole_lists(border, monkeypatch):
    expected = listed_anew(border)
    as_of_last_version(border)
    monkeypatch.setattr(slices, "SLICE_BYTES", 2_000)
    lists = opened(border, border.store)
    while lists.catch_up():
        restarted = border.store.reopen()
        finish(opened(border, restarted))
        assert rows(restarted) == expected
        # Without a position, the lists are rebuilt over what is there, as every earlier release does it.
        rolled_back = border.store.reopen()
        assert cbor.decode(rolled_back.get(AT))[:1] != [state_lists.VERSION - 1]
        rolled_back.write({AT: None})
        finish(opened(border, rolled_back))
        assert rows(rolled_back) == expected

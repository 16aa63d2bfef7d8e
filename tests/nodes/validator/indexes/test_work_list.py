"""The work list is brought up to date before the other lists, and no page differs from that of a full listing."""

import random
from collections import Counter
from contextlib import suppress

import pytest

from comity._contracts.catalogue import default_versions
from comity._contracts.queries.lists import DUE, WORK
from comity._ledger.store.interface import MemoryStore, StoreUnavailable
from comity._nodes.validator.indexes import state_lists
from comity._nodes.validator.indexes.state_lists import DEPENDENCY, PREFIX, ROW, TRADE, RecordsDeferred, StateLists
from comity._nodes.validator.intake import service
from tests.support.contracts.chained_ledger import IndexedChain
from tests.support.harnesses import indexed_post
from tests.support.harnesses.indexed_post import IndexedPost, gateway_of
from tests.support.harnesses.memory_post import CN_SYSTEM, KZ_SYSTEM
from tests.support.harnesses.signed_chain import DECLARED
from tests.support.tables import trading_day

NEWEST = default_versions()["escort"]


def stored(store, prefix):
    return dict(store.iterate(prefix, prefix + b"\xff"))


def listed_afresh(border):
    store = MemoryStore()
    lists = StateLists(store, border.chain, border.records)
    while lists.catch_up():
        pass
    return store


def trust_the_declarant(border):
    terms = {"number": "1", "partner": "cn-gacc", "holders": [DECLARED[0][1]]}
    border.do("document.issue", KZ_SYSTEM, "aeo/KZ/1", terms)
    border.do("document.recognise", CN_SYSTEM, "aeo/KZ/1", {})


def full_disk(*_, **__):
    raise StoreUnavailable("disk is full")


@pytest.mark.parametrize("seed", range(40))
def test_whatever_can_be_read_on_a_random_day_equals_a_full_listing(seed, monkeypatch):
    chance, compared = random.Random(seed), Counter()

    class CheckedChain(IndexedChain):
        def append(self, execution, statements):
            super().append(execution, statements)
            while chance.random() < 0.5:
                self.list_some()
            self.compare(WORK, ((), (), ()), ROW + b"work\0", DEPENDENCY, TRADE + b"carried\0")
            self.compare(DUE, ((),), PREFIX)

        def list_some(self):
            if chance.random() < 0.05:
                self.lists = StateLists(self.store, self.chain, self.records)
            with monkeypatch.context() as disk, suppress(StoreUnavailable):
                if chance.random() < 0.1:
                    disk.setattr(self.store, "write", full_disk)
                list_slice = self.lists._list_work if chance.random() < 0.6 else self.lists.list_waiting
                list_slice(chance.choice((1, 2, 3, 200)))

        def compare(self, name, facets, *prefixes):
            with suppress(RecordsDeferred):
                self.lists.count(name, facets, 1)
                expected = listed_afresh(self)
                for prefix in prefixes:
                    assert not stored(self.store, prefix).items() ^ stored(expected, prefix).items()
                compared[name] += 1

    monkeypatch.setattr(indexed_post, "IndexedChain", CheckedChain)
    day = trading_day.TradingDay(seed, NEWEST if seed % 2 else 5)
    for step in range(trading_day.STEPS):
        if step % 20 == 0:
            day.start_and_drive()
        if step == 30:
            trust_the_declarant(day.post)
        day.act()
    assert compared[WORK] > compared[DUE] > 0


@pytest.mark.parametrize("restarted", [False, True])
def test_posts_that_the_work_list_found_reach_the_other_lists(restarted):
    border = IndexedPost(NEWEST)
    ucr = border.declare(60)
    border.trip([ucr], "started")
    # The declaration is listed before its truck, and so without the truck's posts.
    border.lists._waiting.move_to_end(f"declaration/{ucr}", last=False)
    border.lists.list_waiting(1)
    while border.lists._list_work():
        pass
    lists = StateLists(border.store, border.chain, border.records) if restarted else border.lists
    while lists.list_waiting():
        pass
    assert stored(border.store, PREFIX) == stored(listed_afresh(border), PREFIX)


async def test_a_queue_shows_a_decision_at_once_and_computes_no_other_list(monkeypatch):
    border = IndexedPost(NEWEST)
    monkeypatch.setattr("comity._api.gateway.records.scales.CACHE_TTL_S", 3600)
    async with gateway_of(border) as ask:
        await ask("work")  # one poll in a minute also compares the scales, which needs the totals
        monkeypatch.setattr(state_lists, "rows_of", None)
        for step, following in zip(DECLARED, (["register"], ["accept"], ["release"], []), strict=False):
            border.must(*step)
            rows = (await ask("work"))["work"]
            assert [
                task["event"].split()[0].rstrip(",") for row in rows for task in row["tasks"] if task["mine"]
            ] == following


async def test_a_page_brings_the_state_that_its_tasks_depend_on_as_far_as_it_fits(monkeypatch):
    border, fetched = IndexedPost(NEWEST), []
    border.must(*DECLARED[0])
    trust_the_declarant(border)
    async with gateway_of(border) as ask:
        records = ask.gateway.pool.records
        monkeypatch.setattr(ask.gateway.pool, "records", lambda keys: fetched.extend(keys) or records(keys))
        page = await ask("work")
        assert [row["priority"] for row in page["work"]] == ["trusted trader"]
        assert not any(key.startswith("documents/") for key in fetched)
        monkeypatch.setattr(service, "PAGE_MAX_BYTES", 1)
        assert await ask("work") == page
        assert any(key.startswith("documents/") for key in fetched)

"""The upkeep of the indexes between blocks, and which work comes first."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest

from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.validator.execution.apply_loop import ApplyLoop
from comity._nodes.validator.indexes.upkeep import IndexUpkeep
from tests.support.waiting import PATIENCE_S, until

IDLE_LOG = SimpleNamespace(covered=1)


@pytest.mark.parametrize("what", ["index", "lists"])
@pytest.mark.parametrize("halted", [False, True])
async def test_waiting_blocks_have_priority_over_an_index_unless_halted(what, halted, monkeypatch) -> None:
    monkeypatch.setattr("comity._nodes.validator.indexes.log_index.RETRY_S", 0.001)
    execution = SimpleNamespace(applied=0)
    made_after = asyncio.get_running_loop().create_future()

    def waiting(applied):
        execution.applied += 1
        return 40 - applied

    def catch_up():
        index.complete = True
        made_after.get_loop().call_soon_threadsafe(made_after.set_result, execution.applied)

    index = SimpleNamespace(complete=False, covered=0, catch_up=catch_up)
    unused = dict.fromkeys(("clock", "quick_max_bytes", "absorb", "halt", "hand_over"))
    with ThreadPoolExecutor(1) as thread:
        ordering = SimpleNamespace(waiting=waiting)
        upkeep = IndexUpkeep(
            ApplyLoop(ordering, execution, None, thread=thread, halted=lambda: halted, **unused), index
        )
        task = asyncio.create_task(upkeep.keep_index() if what == "index" else upkeep.keep_lists(index))
        assert await asyncio.wait_for(made_after, PATIENCE_S) == (0 if halted else 25)
        task.cancel()


async def test_no_block_is_executed_during_listing_even_if_the_requester_disconnects() -> None:
    begun, go_on, slices = threading.Event(), threading.Event(), iter([True, False])

    def list_waiting(most):
        begun.set()
        go_on.wait(PATIENCE_S)
        more = next(slices, None)
        if more is None:
            raise StoreUnavailable("disk is full")
        return more

    unused = dict.fromkeys(("clock", "quick_max_bytes", "absorb", "halt", "halted", "hand_over"))
    with ThreadPoolExecutor(1) as thread:
        upkeep = IndexUpkeep(ApplyLoop(None, None, None, thread=thread, **unused), IDLE_LOG)
        listing = asyncio.create_task(
            upkeep.list_deferred_records(SimpleNamespace(list_waiting=list_waiting, waiting=0))
        )
        impatient, patient = (asyncio.create_task(upkeep.list_waiting()) for _ in range(2))
        await asyncio.to_thread(begun.wait, 30)
        impatient.cancel()
        await asyncio.wait([impatient])
        assert (upkeep._applying.executing.locked(), patient.done()) == (True, False)
        go_on.set()
        await asyncio.wait_for(patient, PATIENCE_S)
        assert list(slices) == []
        # A disk that refuses keeps nobody waiting, and ends nothing.
        await asyncio.wait_for(upkeep.list_waiting(), PATIENCE_S)
        assert not listing.done()
        listing.cancel()


class BusyLists:
    """Lists whose deferred keys a task adds to, a thousand with each block."""

    def __init__(self):
        self.waiting = 0

    def list_waiting(self, most):
        self.waiting = max(0, self.waiting - most)
        return bool(self.waiting)

    async def execute_blocks(self, upkeep):
        while True:
            async with upkeep._applying.executing:
                self.waiting += 1000
                await asyncio.sleep(0)


async def test_a_reader_finds_nothing_deferred_although_blocks_never_pause() -> None:
    unused = dict.fromkeys(("clock", "quick_max_bytes", "absorb", "halt", "halted", "hand_over"))
    with ThreadPoolExecutor(1) as thread:
        upkeep, lists = IndexUpkeep(ApplyLoop(None, None, None, thread=thread, **unused), IDLE_LOG), BusyLists()
        lists.waiting = 5000
        tasks = [*map(asyncio.create_task, (upkeep.list_deferred_records(lists), lists.execute_blocks(upkeep)))]
        async with asyncio.timeout(PATIENCE_S):
            await upkeep.list_waiting()
        assert lists.waiting == 0
        for task in tasks:
            task.cancel()


async def test_without_a_reader_everything_is_listed_in_the_end(monkeypatch) -> None:
    monkeypatch.setattr("comity._nodes.validator.indexes.upkeep._UNREAD_INTERVAL_S", 0.001)
    unused = dict.fromkeys(("clock", "quick_max_bytes", "absorb", "halt", "halted", "hand_over"))
    with ThreadPoolExecutor(1) as thread:
        upkeep, lists = IndexUpkeep(ApplyLoop(None, None, None, thread=thread, **unused), IDLE_LOG), BusyLists()
        lists.waiting = 5000
        task = asyncio.create_task(upkeep.list_deferred_records(lists))
        await until(lambda: not lists.waiting, what="the listing")
        task.cancel()


async def test_without_a_reader_listing_waits_while_the_load_lasts(monkeypatch) -> None:
    monkeypatch.setattr("comity._nodes.validator.indexes.upkeep._UNREAD_INTERVAL_S", 0.001)
    monkeypatch.setattr("comity._nodes.validator.indexes.upkeep._LOAD_OVER_S", 0.01)

    class GrowingLog:
        size = 0

        @property
        def covered(self):
            self.size = min(self.size + 100, 2000)
            return self.size

    unused = dict.fromkeys(("clock", "quick_max_bytes", "absorb", "halt", "halted", "hand_over"))
    with ThreadPoolExecutor(1) as thread:
        log, listed_at = GrowingLog(), []
        upkeep = IndexUpkeep(ApplyLoop(None, None, None, thread=thread, **unused), log)
        lists = SimpleNamespace(list_waiting=lambda most: listed_at.append(log.size), waiting=1)
        task = asyncio.create_task(upkeep.list_deferred_records(lists))
        await until(lambda: listed_at, what="the listing")
        task.cancel()
    assert listed_at[0] == 2000


async def test_without_a_reader_busy_blocks_do_not_enlarge_a_slice(monkeypatch) -> None:
    monkeypatch.setattr("comity._nodes.validator.indexes.upkeep._UNREAD_INTERVAL_S", 0.001)
    unused = dict.fromkeys(("clock", "quick_max_bytes", "absorb", "halt", "halted", "hand_over"))
    with ThreadPoolExecutor(1) as thread:
        upkeep, slices = IndexUpkeep(ApplyLoop(None, None, None, thread=thread, **unused), IDLE_LOG), []
        lists = SimpleNamespace(list_waiting=slices.append, waiting=1)
        async with upkeep._applying.executing:
            task = asyncio.create_task(upkeep.list_deferred_records(lists))
            await until(lambda: upkeep._applying.executing._waiters, what="the listing's wait for the block")
            lists.waiting += 1000
        await until(lambda: slices, what="the listing")
        task.cancel()
    assert slices[0] == 16


async def test_a_reader_of_the_work_list_does_not_wait_for_the_other_lists() -> None:
    unused = dict.fromkeys(("clock", "quick_max_bytes", "absorb", "halt", "halted", "hand_over"))
    with ThreadPoolExecutor(1) as thread:
        upkeep, slices = IndexUpkeep(ApplyLoop(None, None, None, thread=thread, **unused), IDLE_LOG), [False, True]
        lists = SimpleNamespace(
            list_waiting=lambda most: True, waiting=1, _list_work=lambda most: slices.pop(), _waiting_work={}
        )
        other = asyncio.create_task(upkeep.list_waiting())
        tasks = [*map(asyncio.create_task, (upkeep.list_deferred_records(lists), upkeep.list_deferred_work(lists)))]
        await asyncio.wait_for(upkeep.list_work(), PATIENCE_S)
        assert (slices, other.done()) == ([], False)
        for task in (other, *tasks):
            task.cancel()


@pytest.mark.parametrize(
    ("read_s_ago", "backlog", "blocks_behind", "listed"),
    [(3, 1000, 0, True), (None, 1000, 0, False), (60, 1000, 0, False), (3, 10, 0, False), (3, 1000, 100, False)],
)
async def test_only_a_large_backlog_is_listed_ahead_of_a_recent_reader(
    clock, read_s_ago, backlog, blocks_behind, listed
) -> None:
    unused = dict.fromkeys(("clock", "quick_max_bytes", "absorb", "halt", "hand_over"))
    ordering, waiting = SimpleNamespace(waiting=lambda applied: blocks_behind), set()
    lists = SimpleNamespace(_list_work=lambda most: waiting.clear(), _waiting_work=waiting)

    async def pass_time(seconds):
        until_s = clock.time() + seconds
        await clock.advance_until(lambda: clock.time() >= until_s, step_s=1)

    with ThreadPoolExecutor(1) as thread:
        upkeep = IndexUpkeep(
            ApplyLoop(ordering, SimpleNamespace(applied=0), None, thread=thread, halted=lambda: False, **unused), None
        )
        task = asyncio.create_task(upkeep.list_deferred_work(lists))
        if read_s_ago is not None:
            await upkeep.list_work()
            await pass_time(read_s_ago)
        waiting.update(range(backlog))
        await pass_time(1)
        assert not task.done()
        task.cancel()
    assert len(waiting) == (0 if listed else backlog)

"""The apply loop: where it executes blocks, when it pauses or halts, and how it reports disk errors."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest

from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.validator.execution import apply_loop
from comity._nodes.validator.execution.apply_loop import ApplyLoop
from comity._nodes.validator.execution.executor import CATCHING_UP_BLOCKS, ExecutionHalted


async def test_disk_trouble_clears_when_a_delayed_signature_is_written() -> None:
    """A quiet ledger may have no block for hours that would show it."""
    full = True

    def sign_now() -> str:
        if full:
            raise StoreUnavailable("disk is full")
        return "signed"

    async def take(applied: int) -> None:
        await asyncio.Event().wait()

    nothing: Any = None
    ordering: Any = SimpleNamespace(take=take)
    execution: Any = SimpleNamespace(sign_now=sign_now, applied=0)
    with ThreadPoolExecutor(1) as thread:
        applying = ApplyLoop(
            ordering,
            execution,
            nothing,
            clock=nothing,
            thread=thread,
            quick_max_bytes=1,
            absorb=nothing,
            halt=nothing,
            halted=lambda: False,
            hand_over=nothing,
        )
        assert await applying.sign_now() is None
        assert applying.disk_trouble == "disk is full"
        full = False
        assert await applying.sign_now() == "signed"
        assert applying.disk_trouble is None


BLOCKS = [(1, b"one"), (2, b"two")]


@pytest.fixture
def parts(monkeypatch):
    """The loop's surroundings. `BLOCKS` are committed, and then the Raft log raises EOFError."""
    monkeypatch.setattr(apply_loop, "DISK_RETRY_S", 0)
    parts = Mock()
    parts.ordering.take = AsyncMock(side_effect=[BLOCKS, EOFError])
    parts.ordering.waiting.return_value = 0
    parts.execution.next_due_ms = None
    parts.clock.monotonic_s.return_value = 0
    return parts


@pytest.fixture
def applying(parts):
    with ThreadPoolExecutor(1) as thread:
        parts.thread.submit.side_effect = thread.submit
        given = {name: getattr(parts, name) for name in ("clock", "thread", "absorb", "halt", "hand_over")}
        yield ApplyLoop(
            parts.ordering, parts.execution, parts.checks, quick_max_bytes=6, halted=lambda: parts.halt.called, **given
        )


@pytest.mark.parametrize("obstacle", [None, "size", "signatures", "disk"])
async def test_only_blocks_that_cannot_delay_a_heartbeat_run_on_the_event_loop(applying, parts, obstacle):
    if obstacle == "size":
        parts.ordering.take.side_effect = [[*BLOCKS, (3, b"three")], EOFError]
    parts.checks.idle.return_value = obstacle != "signatures"
    applying.disk_trouble = "full" if obstacle == "disk" else None
    with pytest.raises(EOFError):
        await applying.run()
    assert parts.thread.submit.called == (obstacle is not None)


def test_a_slow_block_ends_its_slice_and_sends_the_next_to_the_thread(applying, parts):
    parts.clock.monotonic_s.side_effect = range(10)
    executed, _ = applying.execute_some(BLOCKS, 2)
    assert len(executed) == 1
    assert not applying._is_quick(BLOCKS[1:])


async def test_a_full_disk_hands_over_leadership_once_and_loses_no_block(applying, parts):
    parts.execution.execute.side_effect = [StoreUnavailable("full"), StoreUnavailable("full"), "first", "second"]
    with pytest.raises(EOFError):
        await applying.run()
    parts.hand_over.assert_called_once()
    parts.absorb.assert_called_with(["first", "second"])
    assert applying.disk_trouble is None


async def test_nothing_is_executed_after_a_block_that_halts_the_validator(applying, parts):
    parts.execution.execute.side_effect = [ExecutionHalted("a fault"), "first", "second"]
    await applying.run()
    parts.halt.assert_called_once_with("a fault")
    parts.execution.execute.assert_called_once()


def test_background_work_pauses_only_for_a_backlog_that_is_being_executed(applying, parts):
    assert not applying.is_catching_up()
    parts.ordering.waiting.return_value = CATCHING_UP_BLOCKS + 1
    assert applying.is_catching_up()
    parts.halt()
    assert not applying.is_catching_up()

"""The apply loop: how it reports disk errors."""

from __future__ import annotations

import asyncio
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from typing import Any

from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.validator.execution.apply_loop import ApplyLoop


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

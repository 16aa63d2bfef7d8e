"""Linearizable reads: they reflect everything committed before the request (ReadIndex; thesis section 6.4).

The leader returns its commit index after a majority has confirmed its leadership. This validator waits until it has
executed up to that index, then reads its own ledger. `settle` does the same for a validator that has just started and
may have missed blocks. `read_consistently` reads concurrently with the execution thread and never sees a partial block.

Guarantees: no clock is trusted. Without a majority, or if this validator has halted, the read fails with
`ReadNotConfirmed`; it never returns stale data.

This does not protect against a dishonest leader that returns an old index. For certainty, request a proof and check the
time of its checkpoint.
"""

import asyncio
from collections.abc import Callable
from typing import Protocol

from comity._consensus import ProposalDropped
from comity._nodes.validator.ordering.raft_ordering import RaftOrdering

CONFIRM_TIMEOUT_S = 2.0
# How long a read waits for a block write before the client should try another validator, and the polling interval.
CONSISTENT_READ_TIMEOUT_S = 2.0
READ_POLL_S = 0.001
EXECUTE_TIMEOUT_S = 2.0
# The retry interval of a validator that has just started.
STARTUP_RETRY_S = 0.1


class ReadNotConfirmed(Exception):
    """A read could not be confirmed to be up to date. The message gives the reason; the caller may retry."""


class GrowingLedger(Protocol):
    """A ledger that another thread appends to (`ledger.chain.chain.Chain`). `growths` is odd during a write."""

    growths: int


async def read_consistently[T](ledger: GrowingLedger, read: Callable[[], T]) -> T:
    """Call `read`, retrying until no block write overlaps it, and return its result. Raises ReadNotConfirmed.

    This is needed because a block is visible in the store for the duration of a disk sync before the head includes it.
    """
    loop = asyncio.get_running_loop()
    deadline_s = loop.time() + CONSISTENT_READ_TIMEOUT_S
    while True:
        before = ledger.growths
        if not before & 1:
            found = read()
            if ledger.growths == before:
                return found
        if loop.time() > deadline_s:
            raise ReadNotConfirmed("a block is being written, and the disk is slow")
        await asyncio.sleep(READ_POLL_S)


class ReadBarrier:
    """A barrier that waits until the local ledger is up to date. Use from the event loop only.

    `objection` returns why reads cannot be confirmed now, or None.
    """

    def __init__(self, ordering: RaftOrdering, applied: Callable[[], int], objection: Callable[[], str | None]) -> None:
        self._ordering = ordering
        self._applied = applied
        self._objection = objection
        self._advanced = asyncio.Event()
        self._awaited = False
        self._settled = False

    @property
    def missed(self) -> bool:
        """Whether this validator may still lack blocks from before its start, and could ask a leader to find out."""
        return not self._settled and self._objection() is None

    async def settle(self) -> None:
        """Wait until everything committed before this validator started has been executed here."""
        while not self._settled:
            try:
                await self.confirm()
            except ReadNotConfirmed:
                await asyncio.sleep(STARTUP_RETRY_S)
            else:
                self._settled = True

    def advanced(self) -> None:
        """Wake the waiting reads after more entries have been executed."""
        if self._awaited:
            self._advanced.set()
            self._advanced = asyncio.Event()
            self._awaited = False

    async def confirm(self) -> int:
        """Wait until everything committed before this call is executed here, and return that index. Raises
        ReadNotConfirmed.
        """
        objection = self._objection()
        if objection is not None:
            raise ReadNotConfirmed(objection)
        try:
            async with asyncio.timeout(CONFIRM_TIMEOUT_S):
                index = await self._ordering.read_index()
        except TimeoutError as error:
            raise ReadNotConfirmed("no majority has confirmed the leader in time") from error
        except ProposalDropped as error:
            raise ReadNotConfirmed(f"the leader has changed or is not known: {error.reason.value}") from error
        try:
            async with asyncio.timeout(EXECUTE_TIMEOUT_S):
                while self._applied() < index:
                    self._awaited = True
                    await self._advanced.wait()
        except TimeoutError as error:
            raise ReadNotConfirmed(
                f"{index - self._applied()} blocks are still to be executed by this validator"
            ) from error
        return index

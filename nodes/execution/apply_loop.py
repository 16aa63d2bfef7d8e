"""Takes committed blocks from the Raft log and executes them: on the event loop, or in a thread if they are large.

Promises: each block is executed once, in order, until this validator halts. Execution, signing and the making of
indexes never run in two threads at once. If the disk cannot be written, execution waits and tries again.

Does not: know what a block does (`nodes.execution.executor`), or send answers (the validator does).
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Sequence
from concurrent.futures import Executor
from functools import partial

import structlog

from comity.ledger.errors import LedgerError
from comity.ledger.store.interface import StoreUnavailable
from comity.nodes.clock import Clock
from comity.nodes.execution.executor import CATCHING_UP_BLOCKS, Executed, Execution, Halted
from comity.nodes.execution.log_index import Derived, LogIndex, keep_up
from comity.nodes.execution.signature_checks import SignatureChecks
from comity.nodes.execution.state_lists import StateLists
from comity.nodes.finality.cosigning import Contradiction, Signed
from comity.nodes.ordering.raft_ordering import RaftOrdering

EXECUTE_SLICE_S = 0.03
# A block that is expected to take less than this is executed on the event loop.
QUICK_S = 0.01
DISK_RETRY_S = 0.5


class Applying:
    """`run` for as long as the validator lives. Whoever else touches what execution writes holds `executing`."""

    def __init__(
        self,
        ordering: RaftOrdering,
        execution: Execution,
        checks: SignatureChecks,
        log_index: LogIndex,
        *,
        clock: Clock,
        thread: Executor,
        quick_max_bytes: int,
        absorb: Callable[[Sequence[Executed]], None],
        halt: Callable[[str], None],
        halted: Callable[[], bool],
        hand_over: Callable[[], None],
    ) -> None:
        self._ordering = ordering
        self._execution = execution
        self._checks = checks
        self._log_index = log_index
        self._clock = clock
        self._thread = thread
        self._quick_max_bytes = quick_max_bytes
        self._absorb = absorb
        self._halt = halt
        self._halted = halted
        self._hand_over = hand_over
        self._log = structlog.get_logger().bind(part="validator")
        self._recent_s = 0.0
        self._lists_asked = asyncio.Event()
        self._listed = asyncio.Event()
        # Execution and signing are never in two threads at once.
        self.executing = asyncio.Lock()
        self.disk_trouble: str | None = None

    async def run(self) -> None:
        """Execute whatever is committed. Returns when this validator has halted; raises what ends it."""
        loop = asyncio.get_running_loop()
        while not self._halted():
            try:
                blocks = await self._ordering.take(self._execution.applied)
            except StoreUnavailable as unread:  # they are no longer in memory
                await self._disk_refused(unread)
                continue
            while blocks and not self._halted():
                behind = self._ordering.waiting(blocks[-1][0]) + len(blocks)
                async with self.executing:
                    if self._is_quick(blocks):
                        executed, error = self.execute_some(blocks, behind)
                    else:
                        executed, error = await loop.run_in_executor(self._thread, self.execute_some, blocks, behind)
                blocks = blocks[len(executed) :]
                self._absorb(executed)
                if error is None:
                    self.disk_trouble = None
                elif isinstance(error, StoreUnavailable):
                    await self._disk_refused(error)
                elif isinstance(error, Halted | Contradiction):
                    self._halt(str(error))
                else:
                    raise error

    async def _disk_refused(self, error: StoreUnavailable) -> None:
        """Say so, let somebody else lead, and wait for a moment before the next try."""
        if self.disk_trouble is None:
            self._log.error("disk_unavailable", reason=str(error))
            self._hand_over()
        self.disk_trouble = str(error)
        await asyncio.sleep(DISK_RETRY_S)

    def _is_quick(self, blocks: Sequence[tuple[int, bytes]]) -> bool:
        """Whether to execute at once: handing a small block to the thread and back costs more than the block itself.

        Not while the disk is slow: the event loop has heartbeats to send.
        """
        return (
            sum(len(payload) for _, payload in blocks) <= self._quick_max_bytes
            and self._recent_s < QUICK_S
            and self._checks.idle()  # or execution would wait for a signature check, and heartbeats with it
            and self.disk_trouble is None
        )

    def execute_some(self, blocks: Sequence[tuple[int, bytes]], behind: int) -> tuple[list[Executed], Exception | None]:
        """In the thread that executes: as many as fit a slice of time, so that answers leave in between."""
        started = self._clock.monotonic_s()
        executed: list[Executed] = []
        for index, payload in blocks:
            try:
                executed.append(self._execution.execute(index, payload, behind - len(executed) - 1))
            except (LedgerError, Halted) as error:
                return executed, error
            if self._clock.monotonic_s() - started > EXECUTE_SLICE_S:
                break
        if executed:
            took_s = (self._clock.monotonic_s() - started) / len(executed)
            self._recent_s += (took_s - self._recent_s) / 8
        return executed, None

    async def sign_now(self) -> Signed | None:
        """The newest checkpoint, if its signature had to wait for the clock and need not any longer."""
        loop = asyncio.get_running_loop()
        try:
            async with self.executing:
                signed = await loop.run_in_executor(self._thread, self._execution.sign_now)
            if signed is not None:
                self.disk_trouble = None
            return signed
        except StoreUnavailable as error:
            self.disk_trouble = str(error)
        except Contradiction as error:
            self._halt(str(error))
        return None

    async def keep_index(self) -> None:
        """Make the index cover the log, in between."""
        await self._keep_up(self._log_index, "log index")

    async def keep_lists(self, lists: StateLists) -> None:
        """Make the lists of the records whole, in the same way."""
        await self._keep_up(lists, "state lists")

    async def list_when_asked(self, lists: StateLists) -> None:
        """List the records that wait, between blocks. If the disk refuses, they go on waiting.

        Not in the task of whoever asks: that ends when the caller hangs up, and would leave a thread without the lock.
        """
        loop = asyncio.get_running_loop()
        while True:
            await self._lists_asked.wait()
            with contextlib.suppress(StoreUnavailable):
                more = True
                while more:
                    async with self.executing:
                        more = await loop.run_in_executor(self._thread, lists.list_waiting)
            self._lists_asked.clear()
            self._listed.set()
            self._listed = asyncio.Event()

    async def list_waiting(self) -> None:
        """Ask `list_when_asked`, and wait until it has done what it can."""
        self._lists_asked.set()
        await self._listed.wait()

    async def _keep_up(self, index: Derived, part: str) -> None:
        in_thread = partial(asyncio.get_running_loop().run_in_executor, self._thread)
        await keep_up(index, self.executing, in_thread, part, blocks_wait=self.is_catching_up)

    def is_catching_up(self) -> bool:
        """So many blocks wait that upkeep gives way to them."""
        return not self._halted() and self._ordering.waiting(self._execution.applied) > CATCHING_UP_BLOCKS

    def close(self) -> None:
        self._thread.shutdown(wait=True)

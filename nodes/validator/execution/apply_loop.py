"""Takes committed blocks from the Raft log and executes them: on the event loop, or in a thread if they are large.

Handing a small block to a thread would take longer than executing it. Each block is executed once, in order, until this
validator halts. Execution, signing and index building never run in two threads at once. If the disk cannot be written,
execution waits and retries.

`nodes.validator.execution.executor` executes a single block, and the validator sends the responses.
"""

import asyncio
from collections.abc import Callable, Sequence
from concurrent.futures import Executor

import structlog

from comity._ledger.errors import LedgerError
from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.validator.execution.executor import (
    CATCHING_UP_BLOCKS,
    MAX_AHEAD_MS,
    BlockProcessor,
    ExecutedBlock,
    ExecutionHalted,
)
from comity._nodes.validator.execution.signature_checks import SignatureChecker
from comity._nodes.validator.finality.cosigning import ConflictingSignature, SignedCheckpoint
from comity._nodes.validator.machine.clock import Clock
from comity._nodes.validator.ordering.raft_ordering import RaftOrdering

EXECUTE_SLICE_S = 0.03
# A block that is expected to take less than this is executed on the event loop.
QUICK_S = 0.01
DISK_RETRY_S = 0.5


class ApplyLoop:
    """Executes committed blocks in order. Other code that touches what execution writes must hold `executing`."""

    def __init__(
        self,
        ordering: RaftOrdering,
        execution: BlockProcessor,
        checks: SignatureChecker,
        *,
        clock: Clock,
        thread: Executor,
        quick_max_bytes: int,
        absorb: Callable[[Sequence[ExecutedBlock]], None],
        halt: Callable[[str], None],
        halted: Callable[[], bool],
        hand_over: Callable[[], None],
    ) -> None:
        self._ordering = ordering
        self._execution = execution
        self._checks = checks
        self._clock = clock
        self._thread = thread
        self._quick_max_bytes = quick_max_bytes
        self._on_executed = absorb
        self._halt = halt
        self._halted = halted
        self._hand_over = hand_over
        self._log = structlog.get_logger().bind(part="validator")
        self._recent_s = 0.0
        # Execution and signing are never in two threads at once.
        self.executing = asyncio.Lock()
        self.disk_trouble: str | None = None

    async def run(self) -> None:
        """Execute committed blocks until this validator halts. Fatal errors are raised."""
        loop = asyncio.get_running_loop()
        while not self._halted():
            try:
                blocks = await self._ordering.take(self._execution.applied)
            except StoreUnavailable as unread:  # the blocks had to be read from disk
                await self._wait_after_disk_error(unread)
                continue
            while blocks and not self._halted():
                behind = self._ordering.waiting(blocks[-1][0]) + len(blocks)
                async with self.executing:
                    if self._is_quick(blocks):
                        executed, error = self.execute_some(blocks, behind)
                    else:
                        executed, error = await loop.run_in_executor(self._thread, self.execute_some, blocks, behind)
                blocks = blocks[len(executed) :]
                self._on_executed(executed)
                if error is None:
                    self.disk_trouble = None
                elif isinstance(error, StoreUnavailable):
                    await self._wait_after_disk_error(error)
                elif isinstance(error, ExecutionHalted | ConflictingSignature):
                    self._halt(str(error))
                else:
                    raise error

    async def _wait_after_disk_error(self, error: StoreUnavailable) -> None:
        """Report a disk error, transfer leadership, and wait before the next attempt."""
        if self.disk_trouble is None:
            self._log.error("disk_unavailable", reason=str(error))
            self._hand_over()
        self.disk_trouble = str(error)
        await asyncio.sleep(DISK_RETRY_S)

    def _is_quick(self, blocks: Sequence[tuple[int, bytes]]) -> bool:
        """Return whether to execute on the event loop, because handing small blocks to a thread costs more than they
        do.

        Never while the disk is slow: the event loop has to send heartbeats. Nor if a deadline may fire, because even an
        empty block can then take many seconds.
        """
        due_ms = self._execution.next_due_ms
        if due_ms is not None and due_ms <= self._clock.now_ms() + MAX_AHEAD_MS:
            return False
        return (
            sum(len(payload) for _, payload in blocks) <= self._quick_max_bytes
            and self._recent_s < QUICK_S
            and self._checks.idle()  # otherwise heartbeats would wait for a signature check
            and self.disk_trouble is None
        )

    def execute_some(
        self, blocks: Sequence[tuple[int, bytes]], behind: int
    ) -> tuple[list[ExecutedBlock], Exception | None]:
        """Execute as many blocks as fit into one time slice, so that responses can be sent between slices."""
        started = self._clock.monotonic_s()
        executed: list[ExecutedBlock] = []
        for index, payload in blocks:
            try:
                executed.append(self._execution.execute(index, payload, behind - len(executed) - 1))
            except (LedgerError, ExecutionHalted) as error:
                return executed, error
            if self._clock.monotonic_s() - started > EXECUTE_SLICE_S:
                break
        if executed:
            took_s = (self._clock.monotonic_s() - started) / len(executed)
            self._recent_s += (took_s - self._recent_s) / 8
        return executed, None

    async def sign_now(self) -> SignedCheckpoint | None:
        """Sign the newest checkpoint if its signature was delayed and is now possible. Otherwise return None."""
        loop = asyncio.get_running_loop()
        try:
            async with self.executing:
                signed = await loop.run_in_executor(self._thread, self._execution.sign_now)
            if signed is not None:
                self.disk_trouble = None
            return signed
        except StoreUnavailable as error:
            self.disk_trouble = str(error)
        except ConflictingSignature as error:
            self._halt(str(error))
        return None

    def in_thread[Result](self, work: Callable[[], Result]) -> asyncio.Future[Result]:
        """Run other work in the executing thread. The caller must hold `executing`."""
        return asyncio.get_running_loop().run_in_executor(self._thread, work)

    def is_catching_up(self) -> bool:
        """Return whether so many blocks are waiting that background work should pause."""
        return not self._halted() and self._ordering.waiting(self._execution.applied) > CATCHING_UP_BLOCKS

    def close(self) -> None:
        self._thread.shutdown(wait=True)

"""A validator: puts all parts together, from the configuration to the exit status.

What happens to a statement here: `nodes.intake` checks it and forwards it to the leader, who puts it into a block;
`nodes.ordering` orders the block; `nodes.execution` executes it and writes the ledger; `nodes.finality` signs the
result and says when it is final; `nodes.intake.service` answers the gateway.

Promises: a validator never continues with a doubt about itself. If its disk contradicts itself, the process ends. If a
contract has a bug, or the other authority got another result, it stops executing and signing, and keeps running to say
so.

One event loop handles the messages, the ticks and the Raft core, and executes small blocks. One thread executes large
blocks; a few check signatures.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Coroutine
from typing import Any

from comity import consensus
from comity.ledger.errors import UnknownDurableState, WriteFailed
from comity.ledger.store.interface import StoreUnavailable
from comity.ledger.tlog.checkpoint import Checkpoint
from comity.nodes._components import ValidatorComponents
from comity.nodes.config import ValidatorConfig
from comity.nodes.environment import Environment
from comity.nodes.membership.identity import Identity
from comity.nodes.monitoring.health_server import HealthServer
from comity.nodes.protocol_versions import SPOKEN, Feature, VersionRange
from comity.nodes.shell_commands import command

EXIT_STOPPED = 0
EXIT_CONFIG = 2
EXIT_UNAVAILABLE = 3  # a port is taken, the disk cannot be written
EXIT_DURABLE_STATE = 4  # what is on disk contradicts itself: people must look before it starts again
EXIT_HALTED = 5  # it had halted by the time it was told to stop
EXIT_REMOVED = 6  # a change of the membership, signed by all authorities, has removed it for good
REOPEN = -1  # no exit status: it starts again in the same process, from the ledger that it has caught up to

EXCHANGE_S = 1.0
HAND_OVER_S = 0.5


class Validator(ValidatorComponents):
    """One validator in this process. `start`, then `run` until it returns an exit status, then `stop`."""

    def __init__(
        self,
        config: ValidatorConfig,
        identity: Identity,
        *,
        environment: Environment | None = None,
        spoken: VersionRange = SPOKEN,
    ) -> None:
        # Whether that is for people to end; a halt in doubt may end by itself.
        self._halted_for_good = False
        self._going_on = asyncio.Event()
        self._going_on.set()
        self._tasks: list[asyncio.Task[None]] = []
        self._ended: asyncio.Future[int] = asyncio.get_running_loop().create_future()
        super().__init__(config, identity, environment or Environment(), spoken)

    # --- life --------------------------------------------------------------------------------------------------------

    async def start(self) -> None:
        """Sign again what was promised, then listen and take part. Raises OSError when a port is taken."""
        signed = self.execution.open_signature()
        counting = self.execution.log_keys_at
        if signed is not None:
            self.finality.executed(signed.checkpoint, counting(signed.checkpoint.size))
        size = self.chain.size
        self.finality.executed(Checkpoint(self.config.origin, size, self.chain.root), counting(size))
        if signed is not None:
            self.finality.signed(signed.checkpoint, signed.lines)
        await self.transport.start()
        self._grpc = await self.environment.serve(self.service, self.config)
        self._health: HealthServer | None = None
        if self.config.http_address is not None:
            self._health = HealthServer(
                self.config.http_address, self.report.for_operators, self.metrics.text, self.report.storage
            )
            await self._health.start()
        if self.further is not None:
            self._spawn(self.further.run(), "further cosignatures")
        for run, name in (
            (self.ordering.run(), "ordering"),
            (self._apply(), "execution"),
            (self._catch_up(), "catching up"),
            (self._settle(), "settling"),
            (self.snapshots.corroborate(), "corroborating"),
            (self.scrub.run(), "scrub"),
            (self.proposals.propose_blocks(), "proposing"),
            (self.proposals.keep_house(), "housekeeping"),
            (self._exchange_for_ever(), "exchange"),
            (self.applying.keep_index(), "log index"),
            (self.applying.keep_lists(self.stores.state_lists), "state lists"),
            (self.applying.list_when_asked(self.stores.state_lists), "records that wait"),
        ):
            self._spawn(run, name)
        self._log.info("started", size=self.chain.size, height=self.chain.height, applied=self.chain.applied)

    def _spawn(self, run: Coroutine[Any, Any, None], name: str) -> None:
        task = asyncio.create_task(run, name=name)
        task.add_done_callback(self._task_ended)
        self._tasks.append(task)

    def _task_ended(self, task: asyncio.Task[None]) -> None:
        """No part of a validator may end without the whole: what is left would only seem to work."""
        if task.cancelled() or self._ended.done():
            return
        error = task.exception()
        if isinstance(error, UnknownDurableState | consensus.UnknownDurableState | StoreUnavailable):
            self._disk_failed(error, task.get_name())
        else:
            self._log.error("part_failed", task=task.get_name(), reason=repr(error), exc_info=error)
            self._ended.set_result(EXIT_DURABLE_STATE)

    def _disk_failed(self, error: Exception, part: str) -> None:
        """End. After a write that failed half way, starting again tells what is there; damage is for people."""
        if isinstance(error, WriteFailed | StoreUnavailable):
            self._log.error("disk_failed", task=part, reason=str(error))
            self.finish(EXIT_UNAVAILABLE)
        else:
            remedy = f"look with: {command('storage', 'check', self.config.data)}"
            self._log.error("durable_state_unknown", task=part, reason=str(error), remedy=remedy)
            self.finish(EXIT_DURABLE_STATE)

    def _removed(self, why: str) -> None:
        self.finish(EXIT_REMOVED)

    def finish(self, code: int | None = None) -> None:
        """Make `run` return."""
        if not self._ended.done():
            self._ended.set_result(code if code is not None else EXIT_HALTED if self.halted else EXIT_STOPPED)

    async def run(self) -> int:
        return await self._ended

    async def stop(self) -> None:
        if self.ordering.leading:
            # A planned stop need not cost the others an election time-out.
            self.handing_over.now()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(HAND_OVER_S):
                    await self.ordering.not_leading.wait()
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        if self._health is not None:
            await self._health.stop()
        await self._grpc.stop(grace=0.2)
        await self.transport.stop()
        # Every thread that reads the ledger has to be done before that is closed: LevelDB would end the process.
        self._reading.shutdown(wait=True, cancel_futures=True)
        self.applying.close()
        self.submissions.close()
        self.checks.close()
        self.scrub.close()
        await self.snapshots.close()
        self.ordering.close()
        self.key_history.close()
        self.attesting.close()
        self.final_state.close()
        self._store.close()
        if self.traces is not None:
            self.traces.close()
        self._log.info("stopped", size=self.chain.size, final_size=self.finality.final_size)

    def halt(self, why: str, *, in_doubt: bool = False) -> None:
        """Stop executing and signing; stay up, keep the copy of the order, and say why."""
        if self.halted is None or not (self._halted_for_good or in_doubt):
            self._halted_for_good = not in_doubt
            self._going_on.clear()
            self.halted = why
            self._log.error("halted", reason=why)
            self.proposals.halt(why)
            self.ordering.set_passive(passive=True)
            self.following.changed()

    def _go_on(self) -> None:
        """After a halt in doubt: others are there again who can end it."""
        self._log.warning("goes_on", halted=self.halted)
        self.halted = self.proposals.halted = None
        self.ordering.set_passive(passive=not self.participation.orders())
        self._going_on.set()
        self.following.changed()

    async def _catch_up(self) -> None:
        """A ledger that was made from a snapshot takes over when this validator starts again, at once."""
        await self.snapshots.run()
        self.finish(REOPEN)
        await asyncio.Event().wait()

    async def _settle(self) -> None:
        """Until then it does not count as ready: during an upgrade the next machine would be stopped too early."""
        await self.reads.settle()
        await asyncio.Event().wait()

    # --- execution ---------------------------------------------------------------------------------------------------

    async def _apply(self) -> None:
        """Nothing is executed while this validator has halted, nor where the order lacks what comes next."""
        while not self.stores.behind:
            await self._going_on.wait()
            await self.applying.run()
        await asyncio.Event().wait()

    async def _exchange_for_ever(self) -> None:
        while True:
            await asyncio.sleep(EXCHANGE_S)
            with contextlib.suppress(StoreUnavailable):  # there may be no file descriptor for a moment
                self.stores.check()
            self.messages.exchange()
            self.changes.remind()
            self.concluding.retry()
            if self.versions.speak(Feature.SNAPSHOTS):
                with contextlib.suppress(StoreUnavailable):  # what cannot be read now is forgotten later
                    self.ordering.compact(self.snapshots.compactable())
            self.clock_doubt()  # asked here too, so that it notices when a fault has passed
            self.handing_over.transfer_if_unhealthy()
            self.divergences.retry()
            self.bundles.improve()
            self.key_history.tick()
            now_s = self.clock.monotonic_s()
            if self.halted is not None:
                if not self._halted_for_good and self.divergences.may_go_on(self.reachable(), now_s):
                    self._go_on()
                continue
            why = self.divergences.verdict(self.finality.final_size, now_s)
            if why is not None:
                self.halt(why, in_doubt=True)
                continue
            idle = self.ordering.waiting(self.execution.applied) == 0
            if self.execution.unsigned() and (idle or self.execution.key_trouble is not None):
                signed = await self.applying.sign_now()
                if signed is not None:
                    self.publishing.publish(signed)
                    self.concluding.conclude()

"""The life cycle of a validator: start, background tasks, halting and shutdown. `components` builds its parts.

The path of a statement: `nodes.validator.intake` checks it and forwards it to the leader, which puts it into a block;
`nodes.validator.ordering` commits the block to the Raft log; `nodes.validator.execution` executes it and writes the
ledger; `nodes.validator.finality` signs the result and determines when it is final; `nodes.validator.intake.service`
responds to the gateway.

One event loop handles the messages, the ticks and the Raft core, and executes small blocks. One thread executes large
blocks, and a few threads check signatures.

## Exit status of a validator

A node runs in the foreground, and stops on SIGTERM, SIGINT or SIGHUP. The systemd units and the containers do not
restart it after status 2, 4, 5 or 6, and systemd does not after SIGBUS.

| status | meaning | what to do |
| --- | --- | --- |
| 0 | It was asked to stop. | Nothing. |
| 2 | The configuration is invalid. | Correct the key that the log names. |
| 3 | A port is in use, or a write failed. | Remove the cause, and restart it. |
| 4 | Its stored data is inconsistent. | Keep `data`, and [check it](docs/guides/repair.md#check-and-repair-a-disk). |
| 5 | It was stopped after it had halted. | See [below](#when-a-validator-stops-or-halts). |
| 6 | It was removed from the membership. | Keep its data, and destroy its keys. |
| SIGBUS, or 135 | The disk cannot deliver a file. The log says nothing. | As for 4. The check names the file. |

## When a validator stops or halts

If the results of a block are in question, a validator *halts*: it stops executing and signing, but keeps the Raft log
and reports its status.

- **Its disk is full or read-only, or it has no file descriptors left.** It stops acknowledging and cosigning, and
  resumes without loss when the cause is gone. A disk counts as full below 256 MiB, which compaction may need.
- **It has halted.** It could not execute a block, or another validator got a different result for one.
  [Another page](docs/reference/failures.md#when-a-validator-halts) says what to do for each cause.
- **It has halted in doubt.** One validator of the other side contradicts it, and the rest cannot be reached. It retries
  at intervals of up to ten minutes, and resumes when the rest return.
- **Two machines use its keys.** Peers log `peer_is_there_twice`, and the one that is behind exits with status 4. Do not
  restart that one.
- **A cleanup job has deleted files in `data`.** It exits with status 4 when it next reads them.
- **Its clock is wrong.** A validator neither acknowledges nor cosigns a block that is more than 5 s ahead of its clock.
  A leader whose own clock is that far ahead stops leading.
"""

import asyncio
import contextlib
from collections.abc import Coroutine
from typing import Any

from comity import _consensus as consensus
from comity._api.runtime.shell_commands import command
from comity._ledger.errors import UnknownDurableState, WriteFailed
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._nodes.config import ValidatorConfig
from comity._nodes.validator.components import ValidatorComponents
from comity._nodes.validator.environment import Environment
from comity._nodes.validator.membership.identity import ValidatorIdentity
from comity._nodes.validator.monitoring.health_server import HealthServer
from comity._nodes.validator.transport.protocol_versions import SUPPORTED_VERSIONS, VersionRange

EXIT_STOPPED = 0
EXIT_CONFIG = 2
EXIT_UNAVAILABLE = 3  # a port is in use, or the disk cannot be written
EXIT_DURABLE_STATE = 4  # the stored data is inconsistent: an operator must inspect it before a restart
EXIT_HALTED = 5  # the validator had already halted when it was stopped
EXIT_REMOVED = 6  # a membership change signed by all authorities has removed this validator permanently
REOPEN = -1  # not an exit status: restart in the same process, on the ledger installed from a snapshot

EXCHANGE_S = 1.0
HAND_OVER_S = 0.5


class Validator(ValidatorComponents):
    """One validator in this process. `start`, then `run` until it returns an exit status, then `stop`."""

    def __init__(
        self,
        config: ValidatorConfig,
        identity: ValidatorIdentity,
        *,
        environment: Environment | None = None,
        protocol_versions: VersionRange = SUPPORTED_VERSIONS,
    ) -> None:
        # A permanent halt needs an operator. A halt with `in_doubt` may end automatically.
        self._halted_permanently = False
        self._not_halted = asyncio.Event()
        self._not_halted.set()
        self._health: HealthServer | None = None
        self._tasks: list[asyncio.Task[None]] = []
        self._ended: asyncio.Future[int] = asyncio.get_running_loop().create_future()
        super().__init__(config, identity, environment or Environment(), protocol_versions)

    # --- life cycle ---------------------------------------------------------------------------------------------------

    async def start(self) -> None:
        """Repeat the last recorded signature, then start the servers and tasks. Raises OSError if a port is in use."""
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
        if self.config.http_address is not None:
            self._health = HealthServer(
                self.config.http_address,
                self.report.for_operators,
                self.metrics.text,
                self.report.storage,
                self.report.peers,
                self.report._conditions,
            )
            await self._health.start()
        if self.further is not None:
            self._spawn(self.further.run(), "extra cosignatures")
        for run, name in (
            (self.ordering.run(), "ordering"),
            (self._apply(), "execution"),
            (self._catch_up(), "catching up"),
            (self._settle(), "settling"),
            (self.snapshots.corroborate(), "corroborating"),
            (self.snapshots.keep_summaries(), "summaries"),
            (self.snapshots.fetch_old_entries(), "old entries"),
            (self.scrub.run(), "scrub"),
            (self.proposals.propose_blocks(), "proposing"),
            (self.proposals.run_housekeeping(), "housekeeping"),
            (self._run_periodic_tasks(), "exchange"),
            (self.upkeep.keep_index(), "log index"),
            (self.upkeep.keep_lists(self.stores.state_lists), "state lists"),
            (self.upkeep.list_deferred_records(self.stores.state_lists), "waiting records"),
            (self.upkeep.list_deferred_work(self.stores.state_lists), "waiting work"),
            (self.upkeep.summarise_dwell_times(), "dwell times"),
            (self.upkeep.write_deferred_search_rows(), "search rows"),
        ):
            self._spawn(run, name)
        self._log.info("started", size=self.chain.size, height=self.chain.height, applied=self.chain.applied)

    def _spawn(self, run: Coroutine[Any, Any, None], name: str) -> None:
        task = asyncio.create_task(run, name=name)
        task.add_done_callback(self._task_ended)
        self._tasks.append(task)

    def _task_ended(self, task: asyncio.Task[None]) -> None:
        """Exit when any background task ends: without it, the validator would only appear to work."""
        if task.cancelled() or self._ended.done():
            return
        error = task.exception()
        if isinstance(error, UnknownDurableState | consensus.UnknownDurableState | StoreUnavailable):
            self._disk_failed(error, task.get_name())
        else:
            self._log.error("part_failed", task=task.get_name(), reason=repr(error), exc_info=error)
            self._ended.set_result(EXIT_DURABLE_STATE)

    def _disk_failed(self, error: Exception, part: str) -> None:
        """Exit after a storage error. A restart recovers from a failed write; damaged data needs an operator."""
        if isinstance(error, WriteFailed | StoreUnavailable):
            self._log.error("disk_failed", task=part, reason=str(error))
            self.finish(EXIT_UNAVAILABLE)
        else:
            remedy = f"inspect the data with: {command('storage', 'check', self.config.data)}"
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
            # Transfer leadership, so that the others do not have to wait for an election timeout.
            self.handing_over.now()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(HAND_OVER_S + 2 * self.ordering.link.round_trip_s):
                    await self.ordering.not_leading.wait()
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        if self._health is not None:
            await self._health.stop()
        await self._grpc.stop(grace=0.2)
        await self.transport.stop()
        # All threads that read the ledger must finish before it is closed, or LevelDB aborts the process.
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
        """Stop executing and signing. The validator keeps running, replicates the Raft log and reports the reason."""
        if self.halted is None or not (self._halted_permanently or in_doubt):
            self._halted_permanently = not in_doubt
            self._not_halted.clear()
            self.halted = why
            self._log.error("halted", reason=why)
            self.proposals.halt(why)
            self.ordering.set_passive(passive=True)
            self.following.changed()

    def _resume(self) -> None:
        """Resume after a halt with `in_doubt`, now that peers who can resolve the divergence are reachable."""
        self._log.warning("goes_on", halted=self.halted)
        self.halted = self.proposals.halted = None
        self.ordering.set_passive(passive=not self.participation.orders())
        self._not_halted.set()
        self.following.changed()

    async def _catch_up(self) -> None:
        """Wait until a snapshot has been fetched, then restart the validator on the new ledger."""
        await self.snapshots.run()
        self.finish(REOPEN)
        await asyncio.Event().wait()

    async def _settle(self) -> None:
        """Catch up after a start. The validator is not ready before that, or a rolling upgrade would move on too
        early.
        """
        await self.reads.settle()
        await asyncio.Event().wait()

    # --- execution ---------------------------------------------------------------------------------------------------

    async def _apply(self) -> None:
        """Run the apply loop, except while the validator is halted or the Raft log lacks the next entry."""
        while not self.stores.behind:
            await self._not_halted.wait()
            await self.applying.run()
        await asyncio.Event().wait()

    async def _run_periodic_tasks(self) -> None:
        self._signers.refresh()
        self.key_history.tick()  # a newcomer needs the history before its predecessors are removed
        while True:
            await asyncio.sleep(EXCHANGE_S)
            with contextlib.suppress(StoreUnavailable):  # file descriptors may be exhausted temporarily
                self.stores.check()
            self.messages.exchange()
            if self._health is not None:  # otherwise only gateways ask, and they do so every second
                self.report._conditions()
            self.changes.remind()
            self.concluding.retry()
            self._ends.record()
            self._signers.refresh()
            with contextlib.suppress(StoreUnavailable):  # compaction is retried in the next round
                self.ordering.compact(self.snapshots.compactable())
            self.clock.follow_machine(self.ordering.objection_to)
            self.clock_doubt()  # also polled here, to notice when a clock fault has cleared
            self.handing_over.transfer_if_unhealthy()
            self.handing_over.transfer_to_preferred_side(self.config.authority)
            self.divergences.retry()
            self.bundles.improve()
            self.key_history.tick()
            now_s = self.clock.monotonic_s()
            if self.halted is not None:
                if not self._halted_permanently and self.divergences.may_resume(self.reachable(), now_s):
                    self._resume()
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

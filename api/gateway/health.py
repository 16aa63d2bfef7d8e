"""A gateway's list of conditions: its own, and those that its validators report. Reading it waits for nothing."""

import asyncio
import re
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress

from comity._api.gateway.config import GatewayConfig
from comity._api.gateway.files.signed_rows import HOLDS
from comity._api.gateway.files.storage.threads import read_for_lanes, write_for_lanes
from comity._api.gateway.holds.follower import NOT_CURRENT
from comity._api.gateway.holds.lanes import HoldBoard
from comity._api.gateway.metrics import GatewayMetrics
from comity._api.gateway.post_monitor import PostMonitor
from comity._api.gateway.signer_monitor import SignerMonitor
from comity._api.gateway.unreadable_records import UnreadableRecords
from comity._api.gateway.upstream.pool import HEALTH_INTERVAL_S, ValidatorPool
from comity._api.protocol.conditions import Condition, ConditionTracker, Observation, merged
from comity._api.protocol.problems import Problem
from comity._api.runtime.expiry import ExpiryTime, expiry_observations, without_names
from comity._api.runtime.store_record import StoreRecord
from comity._contracts.catalogue import CONTRACTS

_CLOCK_TOLERANCE_MS = 10_000
_CHECKS_PER_STORAGE_PROBE = 10
# Of a validator that is cut off, these would be wrong about the network, which the best validator knows better.
_VIEWS_OF_THE_NETWORK = ("waiting_for_authority", "waiting_for_majority", "waiting_for_cosignature", "no_leader")
# The components publish their state as gauges. By gauge: whether it is above zero in health, the code, and the cause.
_GAUGES = {
    "comity_gateway_storage_up": (True, "storage_unavailable", "it cannot use the shared {part}"),
    "comity_gateway_deletion_paused": (False, "deletion_paused", "it may lack legal holds, so it deletes nothing"),
    "comity_gateway_attachments_damaged": (False, "attachments_damaged", "stored files have changed or vanished"),
    "comity_gateway_copy_source_up": (True, "attachments_not_copied", "it cannot copy files from another gateway"),
    "comity_gateway_reference_fault": (False, "reference_fault", "a changed reference table cannot be read"),
}
# The query part of a PKCS#11 URI, which names the library and PIN files on the validator's machine.
_FILES_OF_A_TOKEN = re.compile(r"(pkcs11:[^\s?]*)\?\S*?(?=:?(?:\s|$))")


def redact_state(state: str) -> str:
    """Remove PKCS#11 file paths and officers' ids from a validator's text, which the gateway shows to anybody."""
    return without_names(_FILES_OF_A_TOKEN.sub(r"\1", state))


class GatewayHealth:
    def __init__(
        self,
        config: GatewayConfig,
        pool: ValidatorPool,
        metrics: GatewayMetrics,
        endings: Sequence[ExpiryTime],
        record: StoreRecord | None,
        signers: SignerMonitor | None = None,
        lanes: HoldBoard | None = None,
    ) -> None:
        self._lanes = lanes
        self._about_holds: list[Observation] = []
        self._can_store_holds = True
        self.are_holds_behind: Callable[[], bool] = lambda: False
        self._signers = signers
        self._record = record
        self._config = config
        self._pool = pool
        self._metrics = metrics
        self._endings = endings
        self._tracker = ConditionTracker()
        self.unreadable = UnreadableRecords()
        self.post = PostMonitor(config, metrics._render)
        self._holds_inode: int | None = None
        self._store_fault: str | None = None

    async def run(self) -> None:
        """Keep observing, so that the list does not depend on how often somebody asks."""
        probe: asyncio.Task[None] | None = None
        while True:
            if probe is None or probe.done():  # it is not awaited, because a failing disk may never answer
                probe = asyncio.create_task(self._probe())
            await self._metrics._refresh()
            for _ in range(_CHECKS_PER_STORAGE_PROBE):
                self.conditions()
                await asyncio.sleep(HEALTH_INTERVAL_S)

    def conditions(self) -> list[Condition]:
        statuses = [status for _, status in self._pool._responding()]
        halted = {status.validator for status in statuses if status.halted}
        reported = [
            Condition(each.code, each.severity, each.subject, redact_state(each.cause), each.remedy)
            for status in statuses
            for each in status.conditions
            if status is statuses[0] or each.code not in _VIEWS_OF_THE_NETWORK
            if each.code != "peer_halted" or each.subject not in halted
        ]
        return merged([*reported, *self._tracker.update([*self._validators(), *self._own()], time.monotonic())])

    def without_validators(self) -> str:
        why = "; ".join(f"{name}: {reason}" for name, reason in sorted(self._pool.unreachable.reasons.items()))
        return f"no validator of {self._config.authority} answers this gateway{' (' + why + ')' if why else ''}"

    async def _probe(self) -> None:
        if self._lanes is not None:
            await self._probe_lanes(self._lanes)
        await asyncio.to_thread(self._probe_store)
        if self._signers is not None:
            await self._signers.poll(self.post.signers())

    async def _probe_lanes(self, lanes: HoldBoard) -> None:
        """Check that holds can be stored, and that the lanes have them."""
        try:
            await write_for_lanes(lanes.sweep_orders)  # it needs the same threads and the same lock as a hold
        except Problem, OSError:
            self._can_store_holds = False
        else:
            self._can_store_holds = True
        with suppress(Problem, OSError):
            self._about_holds = await read_for_lanes(lanes.truck_hold_observations, self._config.name)

    def _probe_store(self) -> None:
        """Notice a folder that has gone since the start. The cause is shown to anybody, so it has no path."""
        limits = self._config.attachments
        if self._record is None or limits is None or limits.shared is not None:
            return
        try:
            is_missing = self._record.mismatch(limits.directory) is not None
            fault = "its folder no longer contains the store that it started with" if is_missing else None
            if not is_missing:
                # After a restore the identity fits again, but the open database is still the lost one.
                inode = (limits.directory / HOLDS).stat().st_ino
                self._holds_inode = self._holds_inode or inode
                if inode != self._holds_inode:
                    fault = "its store was replaced while it ran: restart it"
            self._store_fault = fault
        except OSError as error:
            self._store_fault = f"its store cannot be read: {error.strerror}"

    def _validators(self) -> Iterator[Observation]:
        name, responding = self._config.name, self._pool._responding()
        if not responding:
            yield Observation("no_validator", name, self.without_validators())
            return
        members = {each.validator for each in responding[0][1].protocols}
        for peer, why in sorted(self._pool.unreachable.reasons.items()):
            if peer in members:  # gateway.toml may still list a removed validator
                yield Observation("peer_unreachable", peer, f"{name} cannot reach it: {why}")
        ahead_ms = min((lane._clock_ahead_ms for lane, _ in responding), key=abs)
        if abs(ahead_ms) > _CLOCK_TOLERANCE_MS:
            how = f"{abs(ahead_ms) / 1000:.0f} s {'ahead of' if ahead_ms > 0 else 'behind'}"
            yield Observation(
                "gateway_clock_wrong", name, f"its clock is {how} its validators', so it misjudges tokens"
            )
        for _, status in responding:
            if lacking := [
                f"{each[0]} {each[1]}" for each in sorted(status.contracts.items()) if each not in CONTRACTS
            ]:
                yield Observation("gateway_too_old", name, f"it lacks contracts in force: {', '.join(lacking)}")

    def _own(self) -> Iterator[Observation]:
        name = self._config.name
        yield from expiry_observations(self._endings, time.time_ns() // 1_000_000)
        yield from self.post.observations
        yield from self._about_holds
        if self.are_holds_behind() and self._pool.best_status() is not None:
            yield Observation("holds_not_current", name, NOT_CURRENT)
        if not self._can_store_holds:
            yield Observation("storage_unavailable", name, "it cannot store holds and the reports of lanes")
        yield from self.unreadable.observations(name)
        if self._signers is not None:
            yield from self._signers.observations
        if self._config.unbound_tokens:
            yield Observation(
                "unbound_tokens", name, "it accepts read tokens that the other side's gateway could reuse"
            )
        if self._config.lacks_tls:
            yield Observation("tls_off", name, "it serves other machines without TLS, so tokens travel readably")
        if self._config.metrics_port is None:
            yield Observation("metrics_off", name, "it serves no metrics, so no alert covers it")
        if fault := self._store_fault:
            yield Observation("store_missing", name, fault)
        if self._record is not None and self._record.trouble:
            yield Observation("store_unrecorded", name, self._record.trouble)
        for metric in self._metrics.registry.restricted_registry(_GAUGES).collect():
            is_positive, code, cause = _GAUGES[metric.name]
            for sample in metric.samples:
                if (sample.value > 0) != is_positive:
                    yield Observation(code, name, cause.format(**sample.labels))

"""Plays a script, running the stories of its declarations and crossings concurrently.

It drives the devices; delivery to the ledger and process management are handled elsewhere.
"""

import asyncio
import time
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Mapping
from typing import Any, Final

from comity._contracts.payloads import validate_payload, validate_subject
from comity._contracts.queries.terminal_gaps import STEPS_REQUIRED
from comity._ledger.algorithms import PrivateKey
from comity._ledger.cbor import Value
from comity._nodes.demo.authoring.scenario import Scenario
from comity._nodes.demo.authoring.script import Script
from comity._nodes.demo.authoring.story import ACCEPTED, SPEED_MM_S, ScriptStep, Story
from comity._nodes.demo.authoring.tares import tare_stories
from comity._nodes.demo.dashboard import Dashboard, TruckStatusRow
from comity._nodes.demo.delivery import PermanentFailure, StatementDelivery
from comity._nodes.demo.devices import DeliveryLog, Device
from comity._nodes.demo.position_reporters import TRACK, ReportingTruck, signed_for
from comity._nodes.demo.steps import CheckFailed, require

# How many times a truck that waits at the end of its route reports its position again.
STILL_HERE_MAX: Final = 100
# The longest deadline that a story may wait for, plus a margin.
STATE_TIMEOUT_S: Final = 180.0
STATE_POLL_S: Final = 0.5

COSE_ALGORITHMS: Final = {"EdDSA": -8, "ES256": -7}


class ScriptPlayer:
    """Plays a scenario's stories on its devices."""

    def __init__(
        self,
        scenario: Scenario,
        script: Script,
        devices: Mapping[str, Device | ReportingTruck],
        records: DeliveryLog,
        board: Dashboard,
        refresh: Callable[[], None],
        state_of: Callable[[str, str], Awaitable[str]] | None = None,
    ) -> None:
        """Create a player. Stories with waiting steps need `state_of`, which queries a movement's state at an
        authority.
        """
        self.scenario = scenario
        self.script = script
        self.devices = devices
        self.records = records
        self._board = board
        self._refresh = refresh
        self._state_of = state_of
        self.played: dict[str, list[tuple[ScriptStep, StatementDelivery]]] = {}

    def trucks_driving(self, such: Callable[[str], bool] = lambda truck: True) -> int:
        """Count the trucks on the road that still have positions to report, optionally only those that match."""
        lines = self._board.trucks.values()
        return sum(not line.done and line.driving and such(line.truck) for line in lines)

    def crossings_final(self) -> int:
        """The number of crossing statements that are final."""
        return sum(line.final for line in self._board.trucks.values())

    def crossings_planned(self) -> int:
        """The expected number of crossing statements, as far as it is known."""
        return sum(line.planned for line in self._board.trucks.values())

    def device(self, participant: str) -> Device:
        """Return a participant's signing device. Raises CheckFailed for a bridged truck."""
        device = self.devices[participant]
        if isinstance(device, ReportingTruck):
            raise CheckFailed(f"{participant} signs nothing: the bridge of its fleet does")
        return device

    async def enrol(self, keys: Mapping[str, PrivateKey]) -> int:
        """Have each registrar enrol its authority's participants. Return their number."""
        deliveries = []
        registrars = {authority.registrar for authority in self.scenario.authorities}
        for name in sorted(registrars):
            registrar = self.device(name)
            await registrar.until_final(registrar.sign("registry.require_steps", name, STEPS_REQUIRED))
        for participant in self.scenario.participants.values():
            if participant.id in registrars:
                continue  # named by the genesis record itself
            payload: dict[str, Value] = {
                "key": keys[participant.id].public.cose_key,
                **self.scenario.enrolment_of(participant),
            }
            validate_subject("registry.enrol", participant.id)
            validate_payload("registry.enrol", payload)
            registrar = self.device(self.scenario.authority(participant.authority).registrar)
            deliveries.append((registrar, registrar.sign("registry.enrol", participant.id, payload)))
        for registrar, delivery in deliveries:
            await registrar.until_final(delivery)
            self._refresh()
        return len(deliveries)

    async def attest_tares(self) -> None:
        await _all(self._play(story) for story in tare_stories(self.scenario))

    async def play_registrations(self) -> None:
        await _all(self._play(story) for story in self.script.registrations)

    async def play_proposals(self) -> None:
        """Play the proposals in sequence, because the first approval determines the outcome of the others."""
        for story in self.script.proposals:
            await self._play(story)

    async def play_declarations(self) -> None:
        await _all(self._play(story) for story in self.script.declarations)

    async def play_refusals(self) -> None:
        await _all(self._play(story) for story in self.script.refusals)

    async def play_crossings(self) -> None:
        """Play all crossings, with staggered departures. Then confirm the exit of lots."""
        for number, story in enumerate(self.script.crossings):
            crossing = self.scenario.crossings[number]
            self._board.trucks[story.subject] = TruckStatusRow(
                mrn=story.subject, truck=crossing.truck, direction=crossing.route, planned=self._planned(story)
            )
        interval_s = self.scenario.pace.departure_interval_ms / 1000
        await _all(self._play(story, after_s=number * interval_s) for number, story in enumerate(self.script.crossings))
        await _all(self._play(story) for story in self.script.clearances)

    async def _play(self, story: Story, after_s: float = 0.0) -> None:
        await asyncio.sleep(after_s)
        played = self.played.setdefault(story.subject, [])
        line = self._board.trucks.get(story.subject)
        driving: ScriptStep | None = None
        for step in story.steps:
            if driving is not None and not step.driving:
                await self._until_recorded(driving, story, line)
                driving = None
            if step.wait:
                if line is not None:
                    line.where, line.driving = step.where, False
                    self._show(line, played)
                await self._until_state(step)
                continue
            delivery = self._submit(step, story)
            if line is not None:
                line.where, line.remark = step.where, step.remark or line.remark
                line.driving = step.driving
            if step.driving:
                driving = step
                await asyncio.sleep(self.scenario.pace.position_interval_ms / 1000)
            elif delivery is None:
                await self._until_recorded(step, story, line)
            else:
                await self._until_answered(step, delivery)
            self._show(line, played)
        if driving is not None:
            await self._until_recorded(driving, story, line)
        for step, delivery in played:
            if step.outcome == ACCEPTED and not delivery.final:
                raise CheckFailed(f"{step.kind} of {story.subject} is not final: {delivery.turned_away}")
        if line is not None:
            line.done, line.driving = True, False
            self._show(line, played)

    async def _until_state(self, step: ScriptStep) -> None:
        """Wait until the movement reaches the step's state. Raises CheckFailed on timeout."""
        if self._state_of is None:
            raise CheckFailed(f"{step.subject} waits until {step.wait}, and nobody can be asked for its state")
        give_up_s = time.monotonic() + STATE_TIMEOUT_S
        while (state := await self._state_of(step.authority, step.subject)) != step.wait:
            in_time = time.monotonic() < give_up_s
            require(in_time, f"{step.subject}: still {state} after {STATE_TIMEOUT_S:.0f} s, expected {step.wait}")
            await asyncio.sleep(STATE_POLL_S)

    def _planned(self, story: Story) -> int:
        """Count a story's statements. The number of a bridged truck's batches is not known in advance."""
        reported = [step for step in story.steps if step.kind == TRACK and self._only_reports(step.actor)]
        return story.accepted - len(reported)

    def _only_reports(self, participant: str) -> bool:
        return isinstance(self.devices.get(participant), ReportingTruck)

    def _submit(self, step: ScriptStep, story: Story) -> StatementDelivery | None:
        """Sign a step. Return None for a bridged truck, which only reports it."""
        device = self.devices[step.actor]
        if not isinstance(device, ReportingTruck):
            return self._sign(device, step, story)
        if step.fix is not None:
            device.report(step.subject, step.fix, at_border=not step.driving)
        return None

    def _sign(self, device: Device, step: ScriptStep, story: Story) -> StatementDelivery:
        device.authority = step.authority
        if step.driving and story.keeps_track and step.fix is not None:
            device.record(step.subject, step.fix.latitude_udeg, step.fix.longitude_udeg, SPEED_MM_S)
        if step.batch:
            batch = device.close_batch()
            if batch is None:
                raise CheckFailed(f"{step.actor} has no track of {step.subject} to sign")
            delivery = batch
        else:
            now_ms, played = time.time_ns() // 1_000_000, self.played.get(story.subject)
            payload = step.payload_at(now_ms, played[0][1].statement.iat_s * 1000 if played else now_ms)
            if step.names_proposal:
                payload["proposal"] = self.played[story.subject][0][1].statement.id
            if step.names_decision:
                decided = [each for played_step, each in self.played[story.subject] if played_step.decides()]
                payload["statement"] = decided[-1].statement.id
            accepted = [each.statement for played_step, each in played or () if played_step.outcome == ACCEPTED]
            payload |= step.amendment_field(accepted) | step._ruling_time_field(accepted, now_ms)
            payload |= step.retracted_note_field(accepted)
            device.clock_ahead_s = step.clock_s
            delivery = device.sign(step.kind, step.subject, payload)
            device.clock_ahead_s = 0
        self.played[story.subject].append((step, delivery))
        return delivery

    async def _until_answered(self, step: ScriptStep, delivery: StatementDelivery) -> None:
        """Wait for the outcome that the script expects. Raises CheckFailed for any other."""
        try:
            await self.device(step.actor).until_final(delivery)
        except PermanentFailure as no:
            if no.outcome != step.outcome:
                raise CheckFailed(f"{step.kind} of {step.subject}: expected {step.outcome}, got {no}") from no
            return
        require(step.outcome == ACCEPTED, f"{step.kind} of {step.subject}: expected {step.outcome}, got accepted")
        if step.batch:
            await self.device(step.actor).until_idle()  # a gateway has the track
        if step.again:
            receipt = await self.device(step.actor).send_again(delivery)
            same = delivery.receipt is not None and receipt.index == delivery.receipt.index
            require(
                receipt.duplicate and same,
                f"{step.kind} of {step.subject}: the resent statement was not reported as a duplicate",
            )

    async def _until_recorded(self, step: ScriptStep, story: Story, line: TruckStatusRow | None) -> None:
        """Wait until all of the truck's reports are final, repeating its position meanwhile."""
        truck = self.devices[step.actor]
        for _ in range(STILL_HERE_MAX):
            try:
                await asyncio.wait_for(truck.until_idle(), truck.still_here_s)
            except TimeoutError:
                if self._submit(step, story) is not None and line is not None:
                    line.planned += 1
                    self._show(line, self.played[story.subject])
                continue
            break
        else:
            await truck.until_idle()
        if isinstance(truck, ReportingTruck):
            signed = truck.since()
            self.played[story.subject] += [(signed_for(step, each), each) for each in signed]
            if line is not None:
                line.planned += sum(each.statement.kind == TRACK for each in signed)

    def _show(self, line: TruckStatusRow | None, played: Iterable[tuple[ScriptStep, StatementDelivery]]) -> None:
        if line is not None:
            deliveries = [delivery for _, delivery in played]
            line.final = sum(delivery.final for delivery in deliveries)
            line.waiting = sum(not delivery.answered for delivery in deliveries)
        self._board.signed = self.records.signed
        self._board.rejected = self.records.rejected
        self._board.final = self.records.final
        self._board.resent = self.records.resent
        self._refresh()


async def _all(coroutines: Iterable[Coroutine[Any, Any, None]]) -> None:
    """Run all tasks to completion. If one fails, cancel the others and raise its error."""
    tasks = [asyncio.create_task(coroutine) for coroutine in coroutines]
    if not tasks:
        return
    try:
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_EXCEPTION)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
    for task in done:
        if not task.cancelled() and (error := task.exception()) is not None:
            raise error

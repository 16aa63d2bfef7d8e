"""Decides what a lane does next for the vehicle in it. The lane compares only to know whether to read again.

## What a lane signs

`signs` lists some of these steps, in this order:

| step | when the movement is | what it records |
| --- | --- | --- |
| `weigh_in` | planned | the tare. The truck comes with its empty containers, passes, and returns loaded |
| `load` | planned | the loaded mass |
| `seal` | loaded | the closed customs seals, as of `seal_class` (H), and a photo |
| `reach_border` | started | that the truck is at the post |
| `offer` | started, or at the border | that the goods may leave |
| `accept` | offered | the handover |
| `arrive` | handed over | the arrival |
| `weigh_out` | arrived | the tare after unloading, against the mass on arrival |

The lane signs every plate, container number, customs seal and mass that it has read, and says what it could not read.
[The contract](docs/reference/border-rules.md#poor-readings) judges them. If all agree with the record, the lane signs
as soon as [the mass counts](#a-visit). Otherwise it first reads again for `reread_s` (5). It waits as long for a photo,
and for the truck's own report of the border.

An entry lane calls an officer for a trailer or container that it has a reader for, and that neither side's customs has
read. Its own reading of a registered tag counts, and any reading by its side settles it, even a yard's, because the
record may not show who is an officer. A yard still does not count as customs in the certificate or the audit. Offline,
the lane does not ask.

A sealing lane expects the plan's `seal_count`, or else `seals_per_container` (1) on each container or load compartment,
unchanged for 3 seconds. It reports too few seals, or a scale that shows nothing, after `patience_s`. With a side exit,
it waits for the seals only for `side_exit.after_s`.

A lane without a scale signs the reason in `not_weighed` instead of a mass, and gives no estimate. The load then counts
as the mass of its manifest, or as all that its declarations have left. For a part load, customs must send `load` with
an estimate, after the lane's and before the start.

A vehicle without a key needs no fleet bridge: customs plans it without `truck`.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from typing import Final

from comity._api.bridge.alerts import Halt
from comity._api.bridge.lane.core import notices
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.events import Action, LaneEffect, Sign, View
from comity._api.bridge.lane.core.identification import (
    has_taken,
    identifiers_of,
    identifiers_read,
    is_sent_here,
    last_changes,
)
from comity._api.bridge.lane.core.movement_status import READ
from comity._api.bridge.lane.core.readings import INTACT
from comity._api.bridge.lane.core.sensors import AXLE_G
from comity._api.bridge.lane.core.statements import CARRY_READINGS, lane_payload
from comity._api.bridge.lane.core.visit import Visit
from comity._api.bridge.lane.core.visit_table import State
from comity._contracts.escort.lane_steps import (
    BLOCKING_FLAGS,
    LANE_STEPS,
    WEIGH_IN,
    WEIGH_OUT,
    could_be_empty,
    expected_seals,
)
from comity._contracts.escort.summary.witnesses import BY_CUSTOMS, NOT_SHOWN

# A reader may report new seals one by one. Sign them together once no new one has arrived for this long.
SEALS_SETTLE_S: Final = 3.0
# While a truck is held, a flickering camera must not fill its record. A statement leaves up to three marks.
_MARKS_WHILE_HELD: Final = 24


# The next effect, or why the vehicle cannot go on. None means that the lane expects progress by itself.
Decision = LaneEffect | Halt | None


def not_ready(lane: LaneContext, visit: Visit, stood_in_for: Collection[str] = ()) -> Halt | None:
    """Return why nothing may be signed or opened yet."""
    position = lane.state.position
    if position is State.FOLLOWING or lane.tracker.is_misplaced:
        return Halt("position")
    if position is State.SETTLING and not lane.has_lasted(lane.tracker.since_ms, lane.rules.patience_s):
        return Halt("incomplete", missing=("mass",))
    return notices.objection(lane, visit, stood_in_for)


@dataclass(frozen=True, slots=True)
class Case:
    """One vehicle in one lane, with its movement's record."""

    lane: LaneContext
    visit: Visit
    view: View

    def decide(self) -> Decision:
        steps, view = self._steps(), self.view
        if self._is_used(steps[-1]):
            return Halt("already_passed", self._clearance(steps[-1])["lane"])
        if self.may_open():
            return Action.OPEN_BARRIER
        step = next((each for each in steps if self._is_due(each)), "")
        is_followed = step == "reach_border" and "offer" in steps
        if not (is_followed and self._is_as_recorded(steps[-1])) and not self.has_finished_reading(steps):
            return Halt("incomplete", missing=("mass",)) if self.lacks_mass() else None
        findings = [*dict.fromkeys(each["kind"] for each in view["finding_details"] if each["open"])]
        is_blocked = not BLOCKING_FLAGS.isdisjoint(view["flags"])
        if step == "seal" and (not is_blocked or findings == ["seal_count"]):
            return self._seal(steps[-1])
        if is_blocked:
            halt = Halt("finding", ", ".join(findings)) if findings else Halt("other_state", view["state"])
            return self._report(steps[-1], halt)
        if step and not is_followed and self.lacks_mass() and not self._is_vouched_weighing(step):
            return self._report(steps[-1], Halt("incomplete", missing=("mass",)))
        if step == "accept" and (unread := self._unread_equipment()):
            return self._report(steps[-1], Halt("unread_equipment", ", ".join(unread)))
        has_no_readings = step not in CARRY_READINGS and not is_followed
        if not step or step in (WEIGH_IN, WEIGH_OUT) or (has_no_readings and not self._has_reported(steps[-1])):
            step = READ
        return self._once(step, steps[-1]) or Halt("other_state", view["state"])

    def may_open(self) -> bool:
        """Return whether the record clears this very visit, and has all that the lane has read."""
        last = self._steps()[-1]
        is_cleared = bool(self._clearance(last)) and not self._is_used(last) and has_taken(last, self.view)
        return is_cleared and BLOCKING_FLAGS.isdisjoint(self.view["flags"]) and self._has_reported(last)

    def _clearance(self, step: str) -> View:
        return next((each for each in self.view["clearances"] if each["step"] == step), {})

    def _is_used(self, step: str) -> bool:
        """Return whether another visit was cleared for this step, and the movement has not gone back before it."""
        found = self._clearance(step)
        is_other = bool(found) and (found["lane"], found["ticket"]) != (self.lane.terminal, self.visit.ticket)
        return is_other and has_taken(step, self.view)

    def _steps(self) -> tuple[str, ...]:
        """Return the steps of this visit. The empty vehicle is weighed on a visit of its own."""
        signs, view = self.lane.rules.signs, self.view
        loaded = tuple(each for each in signs if each not in (WEIGH_IN, WEIGH_OUT))
        if WEIGH_IN in signs and view["empty"] and self._clearance(WEIGH_IN) and not self._is_used(WEIGH_IN):
            return (WEIGH_IN,)
        aboard = () if view.get("by_crane") else view["containers"]
        is_light = could_be_empty(self.visit.seen.mass_g or 0, view["tare_g"], aboard)
        if WEIGH_IN in signs and view["milestone"] == "planned" and is_light and not self._is_used(WEIGH_IN):
            return (WEIGH_IN,)
        has_driven_in = not loaded or self._is_used(loaded[-1]) or view["milestone"] != "arrived" or self._is_unloaded()
        if WEIGH_OUT in signs and has_taken(WEIGH_OUT, view) and has_driven_in and not view["empty"]:
            return (WEIGH_OUT,)
        return loaded or signs[:1]

    def _is_unloaded(self) -> bool:
        """Naming the lane removes the arrival's clearance, and then only the mass tells the two visits apart."""
        weighed = [row["mass_g"] for row in self.view["readings"] if row["by"] == self.lane.terminal and row["mass_g"]]
        mass_g = self.visit.seen.mass_g
        return bool(weighed and mass_g and max(weighed) - mass_g > (self.view["goods_g"] or AXLE_G) // 2)

    def _unread_equipment(self) -> list[str]:
        """Return the trailer and containers that no customs has read, although this lane has a reader for them."""
        rules = self.lane.rules
        readable = {*(self.view["containers"] if rules.has_container_camera else ())}
        readable |= {self.view["trailer"]} if rules.reads_trailers and self.view["trailer"] else set()
        readable -= {text for _, text in identifiers_read(self.visit)}
        for reading in self.view["readings"]:
            if reading["authority"] == self.view["destination"]:  # the record may not show that it is an officer's
                readable -= {reading["trailer"], *(reading["containers"] or ())}
        # Before `escort` 8, which sets the basis, the record does not show the exit lane's role either.
        trusted = BY_CUSTOMS if self.view.get("tare_basis") else (*BY_CUSTOMS, NOT_SHOWN)
        facts = self.view.get("summary", {}).get("witnessed", ())  # an earlier gateway does not say
        return [fact["subject"] for fact in facts if fact["subject"] in readable and fact["witness"] not in trusted]

    def _is_due(self, step: str) -> bool:
        return self.view["milestone"] in LANE_STEPS[step].due and not (
            step == "reach_border" and has_taken(step, self.view)
        )

    def lacks_mass(self) -> bool:
        return self.lane.rules.weighs and self.visit.seen.mass_g is None

    def _is_vouched_weighing(self, step: str) -> bool:
        """An officer cannot sign the weighing of an empty vehicle in the lane's place, and names the lane instead."""
        return step in (WEIGH_IN, WEIGH_OUT) and is_sent_here(self.lane.terminal, self.view, self.lane.now_ms)

    def _reads_seals(self, last: str) -> bool:
        """Return whether the vehicle has its seals on, and the lane would read them."""
        is_sealed = self.view["milestone"] not in ("planned", "loaded") and last != WEIGH_OUT
        return is_sealed and (self.lane.rules.has_seal_reader or bool(self.visit.seen.seals))

    def _is_as_recorded(self, last: str) -> bool:
        """Return whether the lane's devices have read exactly what the record has."""
        rules, seen = self.lane.rules, self.visit.seen
        kinds = {"vehicle", "container"} | ({"seal"} if self._reads_seals(last) else set())
        expected = {each for each in identifiers_of(self.view) if each[0] in kinds}
        read = {each for each in identifiers_read(self.visit) if each[0] in kinds - {"vehicle"}}
        read |= {("vehicle", each) for each in (seen.vehicle, seen.trailer) if each}
        is_bare = self.view.get("by_crane") and last in (WEIGH_IN, WEIGH_OUT)
        sees_containers = rules.has_container_camera and not is_bare
        unreadable = {each for each in expected if each[0] == "container" and not sees_containers}
        unreadable |= set() if rules.reads_trailers else {("vehicle", self.view["trailer"])}
        is_garbled = bool(seen.garbled) and not seen.containers
        return expected - unreadable <= read <= expected and not is_garbled

    def has_finished_reading(self, steps: tuple[str, ...]) -> bool:
        visit, view = self.visit, self.view
        if self.lacks_mass():
            return self.lane.has_lasted(visit.began_ms, self.lane.rules.patience_s)
        is_truck_silent = view["truck"] and view["at_border"]["truck_ms"] is None
        awaits_more = "offer" in steps and (is_truck_silent or visit.seen.photo_sha256 is None)
        if self._is_as_recorded(steps[-1]) and not awaits_more:
            return True
        return self.lane.has_lasted(max(visit.began_ms, visit.weighed_ms), self.lane.rules.reread_s)

    def _seal(self, last: str) -> Decision:
        visit, seals = self.visit, self.visit.seen.seals
        expected = expected_seals(
            self.view["seal_count"] or 0, self.lane.rules.seals_per_container, self.view["containers"]
        )
        if not self.lane.has_lasted(visit.seals_changed_ms, SEALS_SETTLE_S):
            return None
        if len(seals) != expected or {*seals.values()} != {INTACT}:
            if len(seals) <= expected and not self.lane.has_lasted(visit.began_ms, self.lane.rules.sealing_s):
                return Halt("incomplete", missing=("seals",))  # somebody may still be closing them
            return self._report(last, Halt("finding", "seal_count"), with_seals=True)
        if visit.seen.photo_sha256 is None:
            return Halt("incomplete", missing=("photo",))
        return self._once("seal" if self._has_reported(last) else READ, last) or Halt("other_state", self.view["state"])

    def _marks(self, *, with_seals: bool) -> tuple[str, str]:
        """Describe the present readings: the identifiers alone, and with the mass."""
        seen = self.visit.seen
        seals = sorted(seen.seals.items()) if with_seals else None
        tags = [each for each in seen.tags if each in self.visit.identity.tagged]
        identity = repr((self.view["mrn"], seen.vehicle, seen.trailer, seen.containers, seen.garbled, seals, tags))
        return identity, f"{identity} {seen.mass_g} {seen.tare_g}"

    def _has_reported(self, last: str) -> bool:
        return self._marks(with_seals=self._reads_seals(last))[1] in self.visit.signing.marks

    def _report(self, last: str, halt: Halt, *, with_seals: bool = False) -> Decision:
        """Record what is read of a truck that cannot go on. A mass that merely wavers is not signed again."""
        with_seals = with_seals or self._reads_seals(last)
        marks, signed = self._marks(with_seals=with_seals), self.visit.signing.marks
        if marks[0] in signed or len(signed) > _MARKS_WHILE_HELD:
            return halt
        return Sign(
            READ, self.visit.movement, lane_payload(self.lane, self.visit, READ, last, with_seals=with_seals), marks
        )

    def _once(self, event: str, last: str) -> Sign | None:
        """Return the statement, unless the lane has signed it and neither the readings nor the record have changed."""
        with_seals = self._reads_seals(last) or event == "seal"
        marks = self._marks(with_seals=with_seals)
        attempt = f"{event} {last_changes(self.view)} {marks[1]}"
        if attempt in self.visit.signing.marks:
            return None
        payload = lane_payload(self.lane, self.visit, event, last, with_seals=with_seals)
        return Sign(
            event, self.visit.movement, payload, (attempt, *marks) if event in (*CARRY_READINGS, "seal") else (attempt,)
        )

"""Decides what a lane does next for the vehicle in it. The lane compares only to know whether to read again.

## What a lane signs

The setting `signs` says which steps of a movement this lane records. List one or more of these, in this order:

| step | when the movement is | what it records |
| --- | --- | --- |
| `weigh_in` | planned | the tare. The truck comes with its empty containers, passes, and returns loaded |
| `load` | planned | the loaded mass |
| `seal` | loaded | the closed customs seals, their `seal_class` (H, high security), and a photo |
| `reach_border` | started | that the truck is at the post |
| `offer` | started, or at the border | that the goods may leave |
| `accept` | offered | the handover |
| `arrive` | handed over | the arrival |
| `weigh_out` | arrived | the tare after unloading, against the mass on arrival |

The lane signs every plate, container number, customs seal and mass that it has read, and says what it could not read.
[The contract](docs/reference/readings.md#poor-readings) judges them. If all agree with the record, the lane signs
as soon as [the mass is stable](#a-visit). Otherwise it first reads again for `reread_s` (5) seconds.

Before it signs `offer`, a lane waits up to `reread_s` seconds for a photo. If the movement's plan names an onboard
computer in its optional field `truck`, the lane also waits for that computer to report its arrival at the border.

At a sealing lane, seals are closed one after another. The lane signs once it has read
[the expected number](docs/reference/readings.md#clearances), unchanged for 3 seconds. After `patience_s` (90) seconds,
it reports too few seals, or a scale that shows nothing. With a side exit, it waits for the seals only for
`side_exit.after_s` (30) seconds.

Instead of a mass, a lane without a scale signs the text of its setting `not_weighed`. The ledger then assumes that the
truck carries the mass of its list of parcels, or else all unshipped goods of its declarations. If it carries less,
customs must sign a `load` with an estimated mass before the start.

A trailer or container should not cross if nobody has read its number. So an entry lane that fails to read one calls an
officer, except in these cases:

- The lane has no reader for it, or is offline.
- The lane has read its registered radio tag.
- Either side's customs, or a yard of the lane's side, have read the number earlier.
"""

from collections.abc import Collection
from dataclasses import dataclass
from enum import Enum, auto
from typing import Final, NamedTuple

from comity._api.bridge.alerts import Halt, Reason
from comity._api.bridge.lane.core import notices
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.events import Action, Identifier, LaneEffect, Sign
from comity._api.bridge.lane.core.identification import (
    has_taken,
    identifiers_of,
    identifiers_read,
    is_sent_here,
    last_changes,
)
from comity._api.bridge.lane.core.movement_status import READ, open_findings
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
from comity._contracts.verdict.witnesses import BY_CUSTOMS, NOT_SHOWN
from comity._contracts.view_types.movement import MovementView
from comity._contracts.view_types.timeline import ClearanceView

# A reader may report new seals one by one. Sign them together once no new one has arrived for this long.
SEALS_SETTLE_S: Final = 3.0
# While a truck is held, a flickering camera must not fill its record. A statement leaves up to three marks.
_MARKS_WHILE_HELD: Final = 24


# The next effect, or why the vehicle cannot go on. None means that the lane expects progress by itself.
Decision = LaneEffect | Halt | None
NO_MASS: Final = Halt(Reason.INCOMPLETE, missing=("mass",))


class _Rule(Enum):
    DOES_NOT_APPLY = auto()


class _Turn(NamedTuple):
    """The steps of a visit, and the one that the movement expects now, if any."""

    steps: tuple[str, ...]
    due: str

    @property
    def last(self) -> str:
        return self.steps[-1]

    @property
    def precedes_offer(self) -> bool:
        """Whether the offer follows in this visit, and will carry the readings."""
        return self.due == "reach_border" and "offer" in self.steps


def not_ready(lane: LaneContext, visit: Visit, stood_in_for: Collection[str] = ()) -> Halt | None:
    """Return why nothing may be signed or opened yet."""
    position = lane.state.position
    if position is State.FOLLOWING or lane.tracker.is_misplaced:
        return Halt(Reason.POSITION)
    if position is State.SETTLING and not lane.has_lasted(lane.tracker.since_ms, lane.rules.patience_s):
        return NO_MASS
    return notices.objection(lane, visit, stood_in_for)


@dataclass(frozen=True, slots=True)
class Case:
    """One vehicle in one lane, with its movement's record."""

    lane: LaneContext
    visit: Visit
    view: MovementView

    def decide(self) -> Decision:
        """Return the decision of the first rule that applies."""
        steps = self._steps()
        turn = _Turn(steps, due=next(filter(self._is_due, steps), ""))
        for rule in (
            self._pass_only_once,
            self._open_if_cleared,
            self._finish_reading,
            self._seal_the_load,
            self._stop_if_blocked,
            self._require_mass,
            self._require_equipment_read,
        ):
            if (decision := rule(turn)) is not _Rule.DOES_NOT_APPLY:
                return decision
        return self._sign_due_step(turn)

    def _pass_only_once(self, turn: _Turn) -> Decision | _Rule:
        clearance = self._clearance(turn.last)
        if clearance is not None and self._is_used(turn.last):
            return Halt(Reason.ALREADY_PASSED, clearance["lane"])
        return _Rule.DOES_NOT_APPLY

    def _open_if_cleared(self, _: _Turn) -> Decision | _Rule:
        return Action.OPEN_BARRIER if self.may_open() else _Rule.DOES_NOT_APPLY

    def _finish_reading(self, turn: _Turn) -> Decision | _Rule:
        may_report_border = turn.precedes_offer and self._is_as_recorded(turn.last)
        if may_report_border or self.has_finished_reading(turn.steps):
            return _Rule.DOES_NOT_APPLY
        return NO_MASS if self.lacks_mass() else None

    def _seal_the_load(self, turn: _Turn) -> Decision | _Rule:
        if turn.due == "seal" and (not self._is_blocked() or open_findings(self.view) == ("seal_count",)):
            return self._seal(turn.last)
        return _Rule.DOES_NOT_APPLY

    def _stop_if_blocked(self, turn: _Turn) -> Decision | _Rule:
        if not self._is_blocked():
            return _Rule.DOES_NOT_APPLY
        findings = ", ".join(open_findings(self.view))
        halt = Halt(Reason.FINDING, findings) if findings else Halt(Reason.OTHER_STATE, self.view["state"])
        return self._report(turn.last, halt)

    def _require_mass(self, turn: _Turn) -> Decision | _Rule:
        needs_mass = turn.due and not turn.precedes_offer and not self._is_confirmed_weighing(turn.due)
        return self._report(turn.last, NO_MASS) if needs_mass and self.lacks_mass() else _Rule.DOES_NOT_APPLY

    def _require_equipment_read(self, turn: _Turn) -> Decision | _Rule:
        if turn.due == "accept" and (unread := self._unread_equipment()):
            return self._report(turn.last, Halt(Reason.UNREAD_EQUIPMENT, ", ".join(unread)))
        return _Rule.DOES_NOT_APPLY

    def _sign_due_step(self, turn: _Turn) -> Decision:
        carries_readings = turn.due in CARRY_READINGS or turn.precedes_offer
        needs_reading_first = not (carries_readings or self._has_reported(turn.last))
        event = READ if turn.due in ("", WEIGH_IN, WEIGH_OUT) or needs_reading_first else turn.due
        return self._once(event, turn.last) or Halt(Reason.OTHER_STATE, self.view["state"])

    def _is_blocked(self) -> bool:
        return not BLOCKING_FLAGS.isdisjoint(self.view["flags"])

    def may_open(self) -> bool:
        """Return whether the record clears this very visit, and has all that the lane has read."""
        last = self._steps()[-1]
        is_cleared = bool(self._clearance(last)) and not self._is_used(last) and has_taken(last, self.view)
        return is_cleared and not self._is_blocked() and self._has_reported(last)

    def _clearance(self, step: str) -> ClearanceView | None:
        return next((each for each in self.view["clearances"] if each["step"] == step), None)

    def _is_used(self, step: str) -> bool:
        """Return whether another visit was cleared for this step, and the movement has not gone back before it."""
        found = self._clearance(step)
        is_other = found is not None and (found["lane"], found["ticket"]) != (self.lane.terminal, self.visit.ticket)
        return is_other and has_taken(step, self.view)

    def _steps(self) -> tuple[str, ...]:
        """Return the steps of this visit. The empty vehicle is weighed on a visit of its own."""
        signs = self.lane.rules.signs
        loaded = tuple(each for each in signs if each not in (WEIGH_IN, WEIGH_OUT))
        if WEIGH_IN in signs and self._comes_to_weigh_in():
            return (WEIGH_IN,)
        if WEIGH_OUT in signs and self._comes_to_weigh_out(loaded):
            return (WEIGH_OUT,)
        return loaded or signs[:1]

    def _comes_to_weigh_in(self) -> bool:
        view = self.view
        if self._is_used(WEIGH_IN):
            return False
        if view["empty"] and self._clearance(WEIGH_IN):
            return True
        aboard = () if view["by_crane"] else view["containers"]
        return view["milestone"] == "planned" and could_be_empty(self.visit.seen.mass_g or 0, view["tare_g"], aboard)

    def _comes_to_weigh_out(self, loaded: tuple[str, ...]) -> bool:
        view = self.view
        has_driven_in = not loaded or self._is_used(loaded[-1]) or view["milestone"] != "arrived" or self._is_unloaded()
        return has_taken(WEIGH_OUT, view) and has_driven_in and not view["empty"]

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
        # A record from before `escort` 8, which sets the basis, does not show the exit lane's role either.
        trusted = BY_CUSTOMS if self.view["tare_basis"] else (*BY_CUSTOMS, NOT_SHOWN)
        facts = self.view["summary"]["witnessed"]
        unwitnessed = (fact["subject"] for fact in facts if fact["witness"] not in trusted)
        return [subject for subject in unwitnessed if subject and subject in readable]

    def _is_due(self, step: str) -> bool:
        return self.view["milestone"] in LANE_STEPS[step].due and not (
            step == "reach_border" and has_taken(step, self.view)
        )

    def lacks_mass(self) -> bool:
        return self.lane.rules.weighs and self.visit.seen.mass_g is None

    def _is_confirmed_weighing(self, step: str) -> bool:
        """An officer cannot sign the weighing of an empty vehicle in the lane's place, and names the lane instead."""
        return step in (WEIGH_IN, WEIGH_OUT) and is_sent_here(self.lane.terminal, self.view, self.lane.now_ms)

    def _reads_seals(self, last: str) -> bool:
        """Return whether the vehicle has its seals on, and the lane would read them."""
        is_sealed = self.view["milestone"] not in ("planned", "loaded") and last != WEIGH_OUT
        return is_sealed and (self.lane.rules.has_seal_reader or bool(self.visit.seen.seals))

    def _is_as_recorded(self, last: str) -> bool:
        """Return whether the lane's devices have read exactly what the record has."""
        seen = self.visit.seen
        kinds = {"vehicle", "container"} | ({"seal"} if self._reads_seals(last) else set())
        expected = {each for each in identifiers_of(self.view) if each[0] in kinds}
        read = {each for each in identifiers_read(self.visit) if each[0] in kinds - {"vehicle"}}
        read |= {("vehicle", each) for each in (seen.vehicle, seen.trailer) if each}
        is_garbled = bool(seen.garbled) and not seen.containers
        return expected - self._unreadable(last) <= read <= expected and not is_garbled

    def _unreadable(self, last: str) -> set[Identifier]:
        """Return the movement's identifiers that the lane has no camera for, or that are not aboard on this visit."""
        rules = self.lane.rules
        unreadable: set[Identifier] = set()
        is_bare = self.view["by_crane"] and last in (WEIGH_IN, WEIGH_OUT)
        if is_bare or not rules.has_container_camera:
            unreadable.update(("container", each) for each in self.view["containers"])
        if self.view["trailer"] and not rules.reads_trailers:
            unreadable.add(("vehicle", self.view["trailer"]))
        return unreadable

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
                return Halt(Reason.INCOMPLETE, missing=("seals",))  # somebody may still be closing them
            return self._report(last, Halt(Reason.FINDING, "seal_count"), with_seals=True)
        if visit.seen.photo_sha256 is None:
            return Halt(Reason.INCOMPLETE, missing=("photo",))
        return self._once("seal" if self._has_reported(last) else READ, last) or Halt(
            Reason.OTHER_STATE, self.view["state"]
        )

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

"""Decides at a border lane by the crossing pass, while the ledger cannot be reached.

## Offline

When the ledger cannot be reached, a border lane decides by the truck's *crossing pass*: a signed summary of its
movement. The lane goes offline after 5 seconds in which it cannot record a statement, or 10 seconds without a response.
[The guide](docs/guides/outage.md) says what officers do then.

**Before an outage**, a lane that signs `offer` or `accept` collects passes. It asks every 10 seconds which trucks have
started or been stopped, and renews each pass when its movement changes, or after 5 minutes. A truck may also bring its
own pass, if that [includes the mass](docs/reference/proofs.md#at-a-gate).

**During the outage**, the lane compares its readings with the pass, by the contract's own rules. If they agree, the
pass opens this barrier once. If they differ, the barrier stays shut until an officer has answered the finding. Only a
poor reading can be put right by reading again.

**The entry lane must also know that the other side has let the truck go.** It needs either a pass that was issued after
the offer, or the offer that an exit lane signed on opening. The entry lane lists those lanes in `exit_lanes`. It
refuses an offer of another post or ledger, and one dated over 5 minutes ahead or 3 days back.

**After the outage**, the lane sends what it has signed. The entry lane first sends its copy of the exit lane's offer,
so either gate may reconnect first. Rejected statements show in the console for a day. The lane's file
`let-through.jsonl` lists the vehicles that passed.

An offline lane's statement says whether its barrier opened. If the barrier refuses the command to open, the lane
records that it stayed shut. If the barrier's answer is lost or the power fails, the truck may have passed, so the lane
records an opening.

A lane that signs neither `offer` nor `accept`, such as a yard's, collects no passes. In an outage, the truck must
then show its own pass, on which the movement is in the state that this lane expects. The lane compares
only the plate, containers and seals.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from comity._api.bridge.alerts import Halt, Reason
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.decisions import NO_MASS, Case, Decision, not_ready
from comity._api.bridge.lane.core.events import Action, Fields, KnownPass, LogPassage, Passes, Sign
from comity._api.bridge.lane.core.holds import halt_by_officer
from comity._api.bridge.lane.core.matching import NOTHING_READ, choose, identify
from comity._api.bridge.lane.core.movement_status import (
    READ,
    MovementStatus,
    has_passed_lane,
    next_event,
    reads_seals,
)
from comity._api.bridge.lane.core.readings import INTACT
from comity._api.bridge.lane.core.statements import lane_payload
from comity._api.bridge.lane.core.visit import Visit
from comity._api.protocol.plates import fitting, plates_are_alike
from comity._contracts.escort_views.movement import movement_view
from comity._contracts.proofs.crossing_pass import parse_pass
from comity._contracts.proofs.file_verifier import Context
from comity._contracts.proofs.pass_record import LaneReading, findings_on_pass, record_of
from comity._contracts.proofs.proof_verifiers import check_pass
from comity._ledger.statement import parse_statement
from comity._ledger.tlog.proof_check import Verdict

# While a truck is held, a flickering camera must not fill its record.
_READINGS_KEPT: Final = 12


def _reading(raw: bytes) -> LaneReading:
    statement = parse_statement(raw)
    return LaneReading(statement.kind.removeprefix("escort."), statement.iss, statement.iat_s, statement.payload)


def decide(lane: LaneContext, visit: Visit, passes: Sequence[KnownPass], shown_fault: str) -> Decision:
    """Find the truck among the passes, by the rule that finds it on the ledger, and judge it."""
    if not visit.shows_vehicle:
        return NOTHING_READ
    view = choose(lane, [movement_view(record_of(known.facts)) for known in passes])
    if view is None:
        return Halt(Reason.BAD_PASS, shown_fault) if shown_fault else Halt(Reason.NO_PASS, missing=("pass",))
    if isinstance(view, Halt):
        return view
    known = next(known for known in passes if known.facts.mrn == view["mrn"])
    return not_ready(lane, visit) or _judge(Case(lane, visit, view), known)


def _known_obstacle(lane: LaneContext, visit: Visit) -> Halt | None:
    """A pass from before a finding still verifies, so only the lane's memory keeps the barrier shut then."""
    findings = lane.state.memory_of(visit.movement).findings
    return halt_by_officer(lane, visit) or (Halt(Reason.FINDING, findings) if findings else None)


def _is_pass_used(case: Case) -> bool:
    """Return whether the record or the lane's memory shows that another visit has passed with this movement."""
    lane = case.lane
    ticket = case.visit.ticket
    cleared = {(row["lane"], row["ticket"]) for row in case.view["clearances"] if row["step"] == lane.rules.border_step}
    opened_ticket = lane.state.memory_of(case.visit.movement).opened_ticket
    return opened_ticket not in (0, ticket) or bool(cleared - {(lane.terminal, ticket)})


def _fault_of_pass(lane: LaneContext, known: KnownPass) -> Halt | None:
    if known.fault or known.facts.as_of_s <= lane.state.lost_s:
        return Halt(Reason.BAD_PASS, known.fault or "the lane's memory was lost after it was issued")
    return None


def _judge(case: Case, known: KnownPass) -> Decision:
    lane = case.lane
    visit = case.visit
    step = lane.rules.border_step
    memory = lane.state.memory_of(visit.movement)
    if _is_pass_used(case):
        return Halt(Reason.USED_PASS, visit.movement)
    unweighed = NO_MASS if case.lacks_mass() else None
    if not case.has_finished_reading((step,)):
        return unweighed
    halt = _known_obstacle(lane, visit) or _fault_of_pass(lane, known)
    if step == "accept" and not known.offer:
        halt = halt or Halt(Reason.NO_OFFER, visit.movement)
        if not lane.has_lasted(visit.began_ms, lane.rules.patience_s):
            return halt  # the offer may be on its way, and the ledger should get it before these readings
    payload = _payload(lane, visit, step, opened=True, **({"offer": known.offer} if known.offer else {}))
    earlier = map(_reading, (*known.at_exit, *memory.readings))
    readings = [*earlier, LaneReading(step, lane.terminal, lane.now_ms // 1000, payload)]
    found = ", ".join(findings_on_pass(known.facts, readings, lane.in_use.plates))
    if halt := halt or unweighed or (Halt(Reason.FINDING, found) if found else None):
        report_shut(lane, visit, f"{halt.why} {found}")
        return halt
    # The lane signs first, so that no truck passes without a statement. Behind a stuck arm, it has done so already.
    return Action.OPEN_BARRIER if memory.opened_ticket else Sign(step, visit.movement, payload)


def _payload(lane: LaneContext, visit: Visit, event: str, **outage: object) -> Fields:
    return lane_payload(lane, visit, event, lane.rules.border_step, with_seals=True, outage=outage)


def report_shut(lane: LaneContext, visit: Visit, why: str) -> None:
    """Sign what was read of a truck for which the barrier stays shut."""
    mark = repr((why, replace(visit.seen, mass_g=None, photo_sha256=None)))
    if mark not in visit.signing.marks and len(visit.signing.marks) < _READINGS_KEPT:
        lane.effects.append(Sign(READ, visit.movement, _payload(lane, visit, READ, opened=False), (mark,)))


# ---- lanes that keep no passes


def decide_on_shown_pass(lane: LaneContext, visit: Visit, passes: Passes, error: str) -> Decision:
    if not visit.seen.vehicle or visit.gap_ms:
        return NOTHING_READ
    if not visit.crossing_pass or lane.rules.weighs_empty_vehicles:
        return Halt(Reason.NO_PASS, error, ("pass",))
    signed_for = visit.signing.movement
    status = _check_shown_pass(lane, visit, passes.policy)
    if isinstance(status, Halt):
        return status
    if halt := _known_obstacle(lane, visit) or not_ready(lane, visit):
        return halt
    if any(notice.kind == "seal" and notice.subject in status.seals for notice in lane.state.notices):
        return Halt(Reason.FINDING, "seal_broken")
    first = next_event(lane.rules.signs, status)
    if first is None and not (signed_for == status.mrn and has_passed_lane(lane.rules.signs, status)):
        return Halt(Reason.OTHER_STATE, status.state)
    if passes.logged_for == "another":
        return Halt(Reason.USED_PASS, status.mrn)
    if passes.logged_for == "nobody":  # otherwise this is a retry after the barrier failed to open
        steps = _steps_on_shown_pass(lane, visit, status, first) if first else ()
        lane.effects += [step for step in steps if (status.mrn, step.event) not in lane.local.unsent]
        lane.effects.append(LogPassage(visit))
    return Action.OPEN_BARRIER


def _check_shown_pass(lane: LaneContext, visit: Visit, policy: bytes) -> MovementStatus | Halt:
    """Compare plate, containers and seals with the pass that a truck shows."""
    plates = [reading.reported for reading in visit.plates if not reading.is_trailer]
    if not all(plates_are_alike(plate, plates[0]) for plate in plates) or visit.arrival == "in another's place":
        return Halt(Reason.AMBIGUOUS, ", ".join(plates))
    expected = parse_pass(visit.crossing_pass).facts.vehicle
    if any(fitting(plate, [expected]) for plate in plates):
        visit.seen = replace(visit.seen, vehicle=expected)
    seen = visit.seen
    intact = tuple(sorted(number for number, state in seen.seals.items() if state == INTACT))
    seals = intact if seen.seals or reads_seals(lane.rules.signs) else None
    context = Context(
        policy, lane.now_ms // 1000, vehicle=seen.vehicle, containers=seen.containers or None, seals=seals
    )
    found = check_pass(visit.crossing_pass, context)
    if not found.holds:
        return Halt(
            Reason.BAD_PASS, "; ".join(check.detail for check in found.checks if check.verdict is Verdict.FAILS)
        )
    facts = found.facts
    ucrs = (declaration["ucr"] for declaration in facts["declarations"])
    identify(lane, visit, facts["mrn"], [expected], (expected, *facts["containers"], *facts["seals"], *ucrs))
    return MovementStatus(facts["mrn"], facts["state"], tuple(facts["seals"]))


def _steps_on_shown_pass(lane: LaneContext, visit: Visit, status: MovementStatus, first: str) -> Iterator[Sign]:
    """Yield the lane's steps. The ledger judges their readings when it is reachable again."""
    rules = lane.rules
    events = rules.signs[rules.signs.index(first) :]
    if events in (("reach_border",), ("arrive",)):
        events = (READ, *events)  # these steps have no fields for readings
    for event in events:
        with_seals = event != "load" and (rules.has_seal_reader or bool(visit.seen.seals))
        yield Sign(event, status.mrn, lane_payload(lane, visit, event, rules.signs[-1], with_seals=with_seals))

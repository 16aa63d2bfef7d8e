"""Whose step is next on a movement."""

from __future__ import annotations

from comity._contracts.escort import record as states
from comity._contracts.escort.proposals import live_proposals
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import CLOSED, HELD
from comity._contracts.kernel.plain_view import pending_view
from comity._contracts.view_types.common import PendingView

LIFT_STOP = "resume or abort"
# The next expected step in each state: event, side (an attribute of the plan, or custody), role.
_NEXT: dict[str, tuple[str, str, str]] = {
    states.PLANNED: ("load", "departure", "terminal"),
    states.LOADED: ("seal", "departure", "customs or terminal"),
    states.SEALED: ("start or refuse_start", "departure", "customs"),
    states.AT_BORDER: ("offer or turn_back", "departure", "terminal or officer"),
    states.OFFERED: ("accept, accept_with_differences or refuse_handover", "destination", "terminal"),
    states.HANDED_OVER: ("arrive", "destination", "terminal"),
    states.ARRIVED: ("unload", "destination", "customs"),
    states.UNLOADED: ("discrepancy", "destination", "customs"),
    states.DISCREPANCY: ("recover or discharge", "custody", "customs"),
    states.RECOVERY: ("discharge", "custody", "customs"),
    states.RETURNED: ("discharge", "custody", "customs"),
    states.ABORTED: ("recover or discharge", "custody", "customs"),
    states.HELD: (LIFT_STOP, "custody", "officer"),
    states.OVERDUE: ("resolve_overdue", "custody", "officer"),
    states.SENT_BACK: ("take_back", "departure", "customs or terminal"),
}
SECOND_ANSWER = "answer (as the second officer)"
_NEED_A_RULING = ("out_of_place", "undeclared")


def next_steps(record: Movement) -> list[PendingView]:
    """Return the events that the movement waits for: answers, signatures and consents, then its next step."""
    timeline, plan = record.timeline, record.plan
    if timeline is None or not timeline.supplement.additions.awaiting_second or record.state == states.REFUSED:
        return _of_journey(record)
    # It comes last, because the truck does not wait for it.
    return _of_journey(record) + [
        pending_view(SECOND_ANSWER, side, "officer") for side in (plan.departure, plan.destination)
    ]


def _of_journey(record: Movement) -> list[PendingView]:
    timeline = record.timeline
    if timeline is None or not (timeline.flags or timeline.proposals or timeline.nominees):
        return _of_state(record)
    plan, found = record.plan, timeline.open_findings()
    # A cancelled plan keeps its findings unanswered. After the end, only an inspection's or a later one matters.
    is_open = timeline.phase != CLOSED
    due = [each for each in found if is_open or each.kind == "inspection" or each.recorded_ms > record.since_ms]
    sides = dict.fromkeys(each.authority for each in due if each.kind not in _NEED_A_RULING)
    pending = [pending_view("answer", side, "officer") for side in sides]
    proposed = [each.authority for each in live_proposals(timeline) if each.event == "rule"]
    if proposed or any(each.kind in _NEED_A_RULING for each in found):
        unsigned = [side for side in (plan.departure, plan.destination) if side not in proposed]
        pending += [pending_view("rule", side, "officer") for side in unsigned or proposed]
    pending += [pending_view("consent", party, "carrier") for _, party in timeline.nominees if timeline.phase != CLOSED]
    only_findings = record.state == states.HELD and HELD not in timeline.flags
    is_being_ruled = record.state == states.DISPUTED and bool(proposed)
    pending += [] if only_findings or is_being_ruled else _of_state(record)
    # A side that has signed a ruling waits, because its next decision would void that signature.
    return [each for each in pending if each["by"] not in proposed or each["event"] == "rule"]


def _of_state(record: Movement) -> list[PendingView]:
    plan = record.plan
    sides = {"departure": plan.departure, "destination": plan.destination, "custody": record.custody.authority}
    if record.state == states.STARTED:
        pending = []
        if record.truck_at_border_ms is None and record.truck:
            pending.append(pending_view("reach_border", record.truck, "truck"))
        if record.gate_at_border_ms is None:
            pending.append(pending_view("reach_border", plan.departure, "terminal"))
        return pending
    if record.state == states.DISPUTED:
        decisions = ((plan.departure, record.departure_decision), (plan.destination, record.destination_decision))
        undecided = [pending_view("resolve", side, "officer") for side, made in decisions if not made]
        return undecided or [pending_view("resolve (the decisions differ)", side, "officer") for side, _ in decisions]
    if record.state not in _NEXT:
        return []
    event, side, role = _NEXT[record.state]
    if record.state == states.UNLOADED and record.timeline is not None and not record.timeline.open_findings():
        event = "discharge"  # what differed is on record, and has been decided
    if record.state == states.PLANNED and record.extension.empty:
        event, role = "start or refuse_start", "customs"
    return [pending_view(event, sides[side], role)]

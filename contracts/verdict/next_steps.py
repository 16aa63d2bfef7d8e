"""Whose step is next on a movement."""

from comity._contracts.escort import record as states
from comity._contracts.escort.proposals import live_proposals
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import CLOSED, HELD
from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import CARRIER, OFFICER, SYSTEM, TERMINAL, TRUCK
from comity._contracts.kernel.plain_view import pending_of
from comity._contracts.view_types.common import PendingView

LIFT_STOP = ("resume", "abort")
_CUSTOMS = (OFFICER, SYSTEM)
_START = ("start", "refuse_start")
# The next expected step in each state: events, side (an attribute of the plan, or custody), roles.
_NEXT: dict[str, tuple[tuple[str, ...], str, tuple[str, ...]]] = {
    states.PLANNED: (("load",), "departure", (TERMINAL,)),
    states.LOADED: (("seal",), "departure", (*_CUSTOMS, TERMINAL)),
    states.SEALED: (_START, "departure", _CUSTOMS),
    states.AT_BORDER: (("offer", "turn_back"), "departure", (TERMINAL, OFFICER)),
    states.OFFERED: (("accept", "accept_with_differences", "refuse_handover"), "destination", (TERMINAL,)),
    states.HANDED_OVER: (("arrive",), "destination", (TERMINAL,)),
    states.ARRIVED: (("unload",), "destination", _CUSTOMS),
    states.UNLOADED: (("discrepancy",), "destination", _CUSTOMS),
    states.DISCREPANCY: (("recover", "discharge"), "custody", _CUSTOMS),
    states.RECOVERY: (("discharge",), "custody", _CUSTOMS),
    states.RETURNED: (("discharge",), "custody", _CUSTOMS),
    states.ABORTED: (("recover", "discharge"), "custody", _CUSTOMS),
    states.HELD: (LIFT_STOP, "custody", (OFFICER,)),
    states.OVERDUE: (("resolve_overdue",), "custody", (OFFICER,)),
    states.SENT_BACK: (("take_back",), "departure", (*_CUSTOMS, TERMINAL)),
}
_NEED_A_RULING = ("out_of_place", "undeclared")


def next_steps(record: Movement) -> list[PendingView]:
    return [pending_of(task) for task in next_tasks(record)]


def next_tasks(record: Movement) -> list[Task]:
    """Return the events that the movement waits for: answers, signatures and consents, then its next step."""
    timeline, plan = record.timeline, record.plan
    if timeline is None or not timeline.supplement.additions.awaiting_second or record.state == states.REFUSED:
        return _of_journey(record)
    # It comes last, because the truck does not wait for it.
    return _of_journey(record) + [
        Task.of(["answer"], side, (OFFICER,), "second_answer") for side in (plan.departure, plan.destination)
    ]


def _of_journey(record: Movement) -> list[Task]:
    timeline = record.timeline
    if timeline is None or not (timeline.flags or timeline.proposals or timeline.nominees):
        return _of_state(record)
    plan, found = record.plan, timeline.open_findings()
    # A cancelled plan keeps its findings unanswered. After the end, only an inspection's or a later one matters.
    is_open = timeline.phase != CLOSED
    due = [each for each in found if is_open or each.kind == "inspection" or each.recorded_ms > record.since_ms]
    sides = dict.fromkeys(each.authority for each in due if each.kind not in _NEED_A_RULING)
    pending = [Task.of(["answer"], side, (OFFICER,)) for side in sides]
    proposed = [each.authority for each in live_proposals(timeline) if each.event == "rule"]
    if proposed or any(each.kind in _NEED_A_RULING for each in found):
        unsigned = [side for side in (plan.departure, plan.destination) if side not in proposed]
        pending += [Task.of(["rule"], side, (OFFICER,)) for side in unsigned or proposed]
    pending += [Task.of(["consent"], party, (CARRIER,)) for _, party in timeline.nominees if timeline.phase != CLOSED]
    only_findings = record.state == states.HELD and HELD not in timeline.flags
    is_being_ruled = record.state == states.DISPUTED and bool(proposed)
    pending += [] if only_findings or is_being_ruled else _of_state(record)
    # A side that has signed a ruling waits, because its next decision would void that signature.
    return [each for each in pending if each.by not in proposed or each.events == ("rule",)]


def _of_state(record: Movement) -> list[Task]:
    plan = record.plan
    sides = {"departure": plan.departure, "destination": plan.destination, "custody": record.custody.authority}
    if record.state == states.STARTED:
        pending = []
        if record.truck_at_border_ms is None and record.truck:
            pending.append(Task.of(["reach_border"], record.truck, (TRUCK,)))
        if record.gate_at_border_ms is None:
            pending.append(Task.of(["reach_border"], plan.departure, (TERMINAL,)))
        return pending
    if record.state == states.DISPUTED:
        decisions = ((plan.departure, record.departure_decision), (plan.destination, record.destination_decision))
        undecided = [Task.of(["resolve"], side, (OFFICER,)) for side, made in decisions if not made]
        return undecided or [Task.of(["resolve"], side, (OFFICER,), "decisions_differ") for side, _ in decisions]
    if record.state not in _NEXT:
        return []
    events, side, roles = _NEXT[record.state]
    if record.state == states.UNLOADED and record.timeline is not None and not record.timeline.open_findings():
        events = ("discharge",)  # what differed is on record, and has been decided
    if record.state == states.PLANNED and record.extension.empty:
        events, roles = _START, _CUSTOMS
    return [Task.of(events, sides[side], roles)]

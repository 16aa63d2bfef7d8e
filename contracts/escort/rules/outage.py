"""The statements of a lane that has decided by a crossing pass, under `Rules.crosses_on_pass`.

### Crossing on a pass

In an outage, a lane decides by the truck's [crossing pass](docs/reference/lanes.md#offline), and sends its statement
afterwards. It signs `offer` or `accept` if its barrier opened, and `read` if not. The ledger judges that statement as
of its signing, so a truck that came in time is not overdue.

An offline entry lane opens on the exit lane's signed offer, which it names in `passage.offer`. Custody passes if the
departure side let the truck out with that offer, and has not withdrawn it. Otherwise the acceptance becomes the finding
`out_of_place`, which needs a joint ruling.

The offline lanes may not have known of a suspension, a hold or a difference. **The crossing is recorded anyway**,
because it has happened, and each side gets a finding to answer. Both also get one if the same pass has opened two
barriers for the same step.

### A barrier that stayed shut

Online, a lane signs `offer` or `accept` before it opens its barrier. If the truck then does not pass, the record shows
a step that never happened. The lane reports that with a `read` that has `passage.kept_back`.

The lane then loses its permission to open for that truck, and the departure side gets a finding. If the handover is
already recorded, both sides get the finding, and only a joint ruling gives custody back. The report changes nothing if
the lane's earlier statement had neither allowed it to open nor passed custody.
"""

from comity._contracts.escort import record as states
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.lane_steps import BLOCKING_FLAGS
from comity._contracts.escort.rules.crossing import as_findings, obstacles
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import open_finding
from comity._contracts.escort.rules.invariants import declaration_violations
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.procedural_findings import BARRIER_STAYED_SHUT, CROSSED_DESPITE_STOP
from comity._contracts.escort.timeline import LATE


def note_arrival(draft: MovementDraft) -> None:
    """Record that the truck stood at an offline exit lane. A separate report could arrive after the handover."""
    timeline = draft.timeline
    if "opened" not in draft.passage or draft.passage["step"] != "offer":
        return
    if draft.record.gate_at_border_ms is None and timeline.milestone == states.STARTED:
        draft.changes["gate_at_border_ms"] = draft.happened_ms
        draft.step(StepKind.GATE_AT_BORDER)
    due_ms = timeline.late_since_ms
    if due_ms is not None and draft.happened_ms <= due_ms and not draft.has_crossed:
        draft.void_steps(lambda step: step.what == StepKind.LATE and step.happened_ms == due_ms and not step.void)
        draft.set_flag(LATE, False)
    if timeline.milestone == states.STARTED:
        draft.move(states.AT_BORDER)
    draft.undoable = False


def is_overtaken(draft: MovementDraft) -> bool:
    """Return whether the lane has let the truck out since this reading, and the entry lane has reported that first."""
    offers = (each for each in draft.timeline.readings if (each.event, each.by) == ("offer", draft.by))
    return "opened" in draft.passage and any(each.happened_ms >= draft.signed_s * 1000 for each in offers)


def note_kept_back(draft: MovementDraft) -> None:
    """Call the officers if the record has a truck through a barrier that never opened for it."""
    clearances, visit = draft.additions.clearances, (draft.by, draft.passage["ticket"])
    others = tuple(each for each in clearances if (each.lane, each.ticket) != visit)
    # A lane that is also the destination takes custody with `accept`, and is cleared only with `arrive`.
    handovers = (each for each in draft.timeline.steps if each.what == StepKind.HANDED_OVER and not each.void)
    was_admitted = any(each.step in ("accept", "arrive") for each in others)
    if others == clearances and (was_admitted or all(each.by != draft.by for each in handovers)):
        return
    draft.amend_additions(clearances=others)
    draft.undoable = False
    seen = f"the step {draft.passage['step']} {BARRIER_STAYED_SHUT}"
    for side in (draft.plan.departure, draft.custodian):
        open_finding(draft, FindingKind.REPORTED, seen=seen, authority=side)


def was_let_out(draft: MovementDraft) -> bool:
    """Return whether the offer that an acceptance names is on record, and the latest one did not hold the truck."""
    timeline = draft.timeline
    offers = [each.statement for each in timeline.readings if each.event == "offer"]
    if draft.passage.get("offer") not in offers:
        return False
    if any(each.step == "offer" for each in draft.additions.clearances):
        return True
    # An officer's offer needs no lane, so it may have no clearance.
    was_stopped = any(each.statement == offers[-1] and each.state == states.HELD for each in timeline.steps)
    return not was_stopped or BLOCKING_FLAGS.isdisjoint(timeline.flags)


def refer_to_both_sides(draft: MovementDraft) -> None:
    """Give each side a finding if anything stands against goods that have crossed on a pass."""
    found = as_findings(obstacles(draft, draft.happened_ms))
    # A suspension that waited for the link is dated after the crossing.
    found += [each for lot in draft.carried() for each in declaration_violations(draft, lot, None)]
    for side in (draft.plan.departure, draft.plan.destination):
        for each in found:
            open_finding(draft, FindingKind(each.kind), each.subject, seen=each.summary or None, authority=side)
        is_reported = any(each.authority == side for each in draft.timeline.open_findings())
        if not is_reported and not BLOCKING_FLAGS.isdisjoint(draft.timeline.flags):
            open_finding(draft, FindingKind.REPORTED, seen=CROSSED_DESPITE_STOP, authority=side)

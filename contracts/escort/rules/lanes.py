"""Decides when a lane may open its barrier, under `Rules.clears_lanes`.

### Clearances

A *clearance* is the contract's permission for a lane to open its barrier. The lane asks with the field `passage` of its
statement. The contract grants the clearance if nothing holds the truck, and the movement has taken this lane's last
step, such as `offer` at an exit lane. Each step has only one clearance, so a second truck with copied plates passes no
lane.

An officer may sign a lane's step and let the truck through by hand. That step's clearance would then stay unused, and
another truck could take it. So the contract grants it only within 30 minutes (`offer_lapse_s`) of the movement's last
change.

If a lane cannot tell which truck it has, an officer can identify it. The officer signs either the lane's step or a
`read`, and in both cases puts the lane's id in the field `lane`. For ten minutes, a poorly read plate then does not
stop the truck there. Everything else is still compared. The same statement lets a truck pass again through the barrier
that it has passed most recently.

At a sealing lane, the reader may miss a seal, or read that of a neighbouring truck. So the lane must read exactly as
many closed seals as the plan's `seal_count` says. If the plan has none, the lane's `seals_per_container` applies. Any
other number opens the finding `seal_count`, which the next `seal` closes.
"""

from comity._contracts.escort import record as states
from comity._contracts.escort.additions import ENTRIES_KEPT, Assistance, Clearance
from comity._contracts.escort.base.guards import may_act_on_route
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.lane_steps import (
    BLOCKING_FLAGS,
    FOR_FIGURES,
    LANE_STEPS,
    OFFICER_CONFIRMATION_MS,
    WEIGH_IN,
    WEIGH_OUT,
    expected_seals,
    is_done,
)
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import open_finding
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.timeline import appended
from comity._contracts.kernel.machine import OFFICER, TERMINAL, Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.record import load_participant

# The steps of the timeline after which a truck must pass these barriers anew.
_PASSED_ANEW: dict[str, tuple[str, ...]] = {
    StepKind.LOADED: ("load",),
    StepKind.SEALED: ("seal",),
    StepKind.GATE_AT_BORDER: ("reach_border",),
    StepKind.OFFERED: ("offer",),
    StepKind.HANDED_OVER: ("accept",),
    StepKind.ARRIVED: ("arrive", WEIGH_OUT),
}


def is_lane(draft: MovementDraft) -> bool:
    issuer = draft.issuer
    return issuer is not None and TERMINAL in issuer.roles and may_act_on_route(issuer, draft.record)


def lane_step(draft: MovementDraft) -> str:
    return str(draft.passage.get("step", draft.event))


def is_confirmed_by_officer(draft: MovementDraft) -> bool:
    """Return whether an officer has just said that this truck stands at the sender's lane."""
    recent = draft.additions.assistance[-1:]
    return any(each.lane == draft.by and draft.time_ms - each.recorded_ms <= OFFICER_CONFIRMATION_MS for each in recent)


# "Clearances": a clearance opens a barrier, so neither side may obtain one for the other's lane.
@refuses(Outcome.TERMINAL_OF_OTHER_POST, Outcome.OFFICER_NEEDED)
def lane_fits(ctx: Context) -> Outcome | None:
    """A `passage` comes from a terminal on the route, on the side of its step. Only an officer names a `lane`, which is
    a terminal of their own side.
    """
    payload, issuer = ctx.payload, ctx.issuer
    if "passage" in payload:
        side = getattr(ctx.record.plan, LANE_STEPS[payload["passage"]["step"]].side)
        if TERMINAL not in issuer.roles or issuer.authority != side or not may_act_on_route(issuer, ctx.record):
            ctx.detail = f"passage: expected it from a terminal of {side} on the route"
            return Outcome.TERMINAL_OF_OTHER_POST
    if "lane" in payload:
        if OFFICER not in issuer.roles:
            return Outcome.OFFICER_NEEDED
        lane = load_participant(ctx.working, payload["lane"])
        if lane is None or TERMINAL not in lane.roles or lane.authority != issuer.authority:
            ctx.detail = f"lane: expected a terminal of {issuer.authority}, got {payload['lane']}"
            return Outcome.TERMINAL_OF_OTHER_POST
    return None


# Rule 1: this movement would otherwise claim the seal of another.
@refuses(Outcome.SEAL_READINGS_DIFFER)
def seals_are_as_many_as_expected(ctx: Context) -> Outcome | None:
    """A terminal applies the expected number of seals, because its reader may also hear those of a neighbour."""
    planned, passage = timeline_of(ctx.record).supplement.additions.seal_count, ctx.payload.get("passage")
    if TERMINAL not in ctx.issuer.roles or not (planned or passage):
        return None
    expected = expected_seals(planned, (passage or {}).get("seals_per_container", 1), ctx.record.plan.containers)
    if (count := len(ctx.payload.get("seals", ()))) == expected:
        return None
    ctx.detail = f"seals: expected {expected}, got {count}"
    return Outcome.SEAL_READINGS_DIFFER


def check_seal_count(draft: MovementDraft) -> None:
    """Open a finding if a lane has read seals with which it cannot seal the load."""
    if "seals" not in draft.payload:
        return
    per_container, read = draft.passage.get("seals_per_container", 1), draft.payload["seals"]
    expected = expected_seals(draft.additions.seal_count, per_container, draft.plan.containers)
    closed = sum(each["state"] == states.INTACT for each in read)
    if not expected == closed == len(read):
        open_finding(draft, FindingKind.SEAL_COUNT, expected=expected, seen=len(read) if closed == expected else closed)


def update_clearances(draft: MovementDraft) -> None:
    """Withdraw the clearances that the statement outdates, and clear its own lane if the truck may pass."""
    if draft.event == "read" and not FOR_FIGURES.isdisjoint(draft.passage):
        return
    known = clearances = draft.additions.clearances
    for what, _ in draft.new_steps if known else ():
        if what != draft.before.milestone:  # repeating a step, as a second lane might, does not open a second barrier
            clearances = tuple(each for each in clearances if each.step not in _PASSED_ANEW.get(what, ()))
    if "passage" in draft.payload:
        step = lane_step(draft)
        own, has_opened = Clearance(step, draft.by, draft.passage["ticket"]), draft.passage.get("opened")
        if all(each.step != step for each in clearances):
            clearances += (own,) if has_opened or (has_opened is None and _may_pass(draft, step)) else ()
        elif has_opened and own not in clearances:
            for side in (draft.plan.departure, draft.plan.destination):
                open_finding(draft, FindingKind.REPORTED, seen="the crossing pass was used twice", authority=side)
    elif "lane" in draft.payload or (draft.event in LANE_STEPS and draft.issuer and OFFICER in draft.issuer.roles):
        entry = Assistance(draft.event, draft.payload.get("lane", ""), draft.by, draft.time_ms)
        draft.amend_additions(assistance=appended(draft.additions.assistance, entry, ENTRIES_KEPT))
        if entry.lane and clearances and _passes_again(draft, clearances[-1].step):
            clearances = clearances[:-1]
    if clearances != known:
        draft.amend_additions(clearances=clearances)


def _passes_again(draft: MovementDraft, step: str) -> bool:
    """Return whether an officer's statement is about the barrier of this step, and not about the next one."""
    is_own = getattr(draft.plan, LANE_STEPS[step].side) == draft.authority
    # Weighing in again would take the loaded truck for the tare. `amend` corrects a tare.
    return is_own and draft.event in (step, "read") and step != WEIGH_IN


def _may_pass(draft: MovementDraft, step: str) -> bool:
    timeline = draft.timeline
    at_border_ms = draft.changes.get("gate_at_border_ms", draft.record.gate_at_border_ms)
    if not BLOCKING_FLAGS.isdisjoint(timeline.flags):
        return False
    if not is_done(step, timeline.milestone, is_empty=draft.extension.empty, is_at_border=at_border_ms is not None):
        return False
    if step in (WEIGH_IN, WEIGH_OUT):
        return "tare_g" in draft.payload or is_confirmed_by_officer(draft)
    # Otherwise a truck that was let through by hand would leave a clearance for anybody who copies its plates.
    is_recent = draft.time_ms - timeline.steps[-1].recorded_ms <= draft.parameters.offer_lapse_s * 1000
    return bool(draft.new_steps) or is_recent or is_confirmed_by_officer(draft)

"""When a yard has a say in a movement, under `Rules.yards_are_not_customs`.

### What a yard may send

A yard belongs to a trader, so it sends only its own steps, `read` and `consent`. It can send them only for a trip whose
`route` includes the yard's place, which [the connector](docs/reference/routine-steps.md) can put there. If the truck
goes to another yard, customs amend the route.

| the yard | its statement |
| --- | --- |
| is on the route, and one of its steps is due | counts as usual |
| is on the route, and the truck may still stand at its barrier | counts as usual |
| has signed for this trip before, or an officer has named it as the `lane` | may be a `read` at any time |
| any other | is rejected |

A yard may notice something, such as a broken seal, after the truck has left its barrier. It can still report that with
`read`, which then opens findings but changes no fact on the record. A truck counts as having left once its next step is
signed, or two hours after the discharge.

If the movement has already ended, a yard's report of a damaged seal, or its text in the field `found`, opens no
finding. It becomes a note that is pending until customs give a result.

A yard may weigh, load and seal again to correct itself or another yard, and may close its own poor reading by reading
again. **It replaces nothing of customs, and outvotes nobody:**

- Once customs has weighed the truck or amended its tare, a different tare from a yard is a finding.
- Once customs has weighed, counted, amended or started the load, a yard's `load` is compared with it like any reading,
  and cannot divide the mass between declarations (`shares`).
- Customs' seals stay in force beside those that a yard adds.
- If a yard seals again with the id of a seal that customs found broken, their finding still counts.
- A yard's correction closes no finding, not even that of its own overload. An officer answers it.
"""

from comity._contracts.escort.base.guards import may_act_on_route, place_of
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.lane_steps import LANE_STEPS, WEIGH_OUT_WITHIN_MS, is_done
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import CLOSED, PLANNED
from comity._contracts.kernel.machine import SYSTEM, Context, Issuer, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.terminal_steps import is_yard


def is_sent_by_yard(ctx: Context) -> bool:
    return SYSTEM not in ctx.issuer.roles and is_yard(ctx.working, ctx.issuer)


def _has_taken_part(yard: Issuer, record: Movement) -> bool:
    timeline = timeline_of(record)
    has_signed = any(each.by == yard.id for entries in (timeline.steps, timeline.readings) for each in entries)
    return has_signed or any(each.lane == yard.id for each in timeline.supplement.additions.assistance)


def _is_named_in_route(yard: Issuer, record: Movement) -> bool:
    """Return whether a yard that may act on a route has a place of its own, and not that of a border post."""
    posts = {place_of(each).code for each in (record.plan.exit_post, record.plan.entry_post)}
    return bool(yard.post) and place_of(yard.post).code not in posts


def has_truck(yard: Issuer, record: Movement, time_ms: int) -> bool:
    """Return whether the truck may be at a yard, for a step that is due or that it has just taken."""
    if not may_act_on_route(yard, record):
        return False
    timeline = timeline_of(record)
    steps = [step for step in yard.steps if getattr(record.plan, LANE_STEPS[step].side) == yard.authority]
    if any(timeline.milestone in LANE_STEPS[step].due for step in steps):
        return True
    if timeline.phase == PLANNED and yard.authority == record.plan.departure and _is_named_in_route(yard, record):
        return bool(steps)  # groupage is loaded at one yard after another
    is_empty = record.extension.empty
    is_at_border = record.gate_at_border_ms is not None
    done = {step for step in steps if is_done(step, timeline.milestone, is_empty=is_empty, is_at_border=is_at_border)}
    if done and _has_taken_part(yard, record):
        return True
    # Somebody else has signed the step, and the truck has yet to pass a barrier after it.
    passed = {each.step for each in timeline.supplement.additions.clearances}
    is_long_closed = timeline.phase == CLOSED and time_ms - record.since_ms > WEIGH_OUT_WITHIN_MS
    return not done <= passed and not is_long_closed


# "What a yard may send": a rival could otherwise stop a truck, or make its shortage disappear.
@refuses(Outcome.TERMINAL_OF_OTHER_POST, Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
def yard_has_a_part(ctx: Context) -> Outcome | None:
    """A yard is on the route, and has the truck for one of its steps. One that has taken part may `read` at any
    time.
    """
    yard, record = ctx.issuer, ctx.record
    if not is_sent_by_yard(ctx) or has_truck(yard, record, ctx.time_ms):
        return None
    if ctx.statement.kind == "escort.read" and _has_taken_part(yard, record):
        return None
    if not may_act_on_route(yard, record):
        return Outcome.TERMINAL_OF_OTHER_POST
    ctx.detail = "none of this yard's steps is due; an officer can sign in its place"
    return Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED

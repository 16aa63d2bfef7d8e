"""Works out from a movement's record which firms have a part in it. Having written about a trip is no part."""

from collections.abc import Iterator
from types import SimpleNamespace
from typing import Final, cast

from comity._api.gateway.access.viewers import ANY_YARD, YardViewers
from comity._contracts.escort.base.guards import may_act_on_route, place_of
from comity._contracts.escort.lane_steps import LANE_STEPS, WEIGH_IN, WEIGH_OUT, WEIGH_OUT_WITHIN_MS, is_done
from comity._contracts.escort.record import ABORTED, LOADED, PLANNED, SEALED, Movement
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.timeline import JOURNEY, PHASE_OF, Timeline
from comity._contracts.kernel.machine import Issuer

_PROGRESS: Final = frozenset(
    (
        StepKind.LOADED,
        StepKind.SEALED,
        StepKind.GATE_AT_BORDER,
        StepKind.OFFERED,
        StepKind.HANDED_OVER,
        StepKind.ARRIVED,
    )
)
# Loading and sealing may be repeated until the start.
_REPEATABLE: Final = {LOADED: ("load",), SEALED: ("load", "seal")}
_DUE_AT: Final = {
    milestone: (*(step for step, row in LANE_STEPS.items() if milestone in row.due), *_REPEATABLE.get(milestone, ()))
    for milestone in PHASE_OF
}


def yard_viewers(movement: Movement) -> YardViewers:
    """Return the yards that have taken a step on a movement, and those for whose steps it waits."""
    timeline = movement.timeline or _bare_timeline(movement)
    awaited = [(ANY_YARD, step) for step in (*_DUE_AT[timeline.milestone], *_steps_left_at_barrier(movement, timeline))]
    # A weighing is a step only while the truck was due at that yard. The contract may have recorded others.
    weighed = [
        (reading.by, step)
        for reading in timeline.readings
        if reading.mass_g is not None or reading.tare_g is not None
        for step in _DUE_AT[_milestone_before(timeline, reading.recorded_ms)]
    ]
    steps = frozenset((yard, getattr(movement.plan, LANE_STEPS[step].side), step) for yard, step in awaited + weighed)
    late_steps = frozenset([(ANY_YARD, movement.plan.destination, WEIGH_OUT)] if _awaits_weigh_out(timeline) else ())
    places = _places_on_route(movement) if steps or late_steps else frozenset()
    late_until_ms = movement.since_ms + WEIGH_OUT_WITHIN_MS
    return YardViewers(_step_takers(movement, timeline), steps, places, late_steps, late_until_ms)


def _awaits_weigh_out(timeline: Timeline) -> bool:
    """An officer may unload a truck before it reaches the exit scale, which would otherwise miss a shortage."""
    if timeline.phase in JOURNEY or timeline.milestone not in LANE_STEPS[WEIGH_OUT].done:
        return False
    has_arrived = any(step.what == StepKind.ARRIVED for step in timeline.steps)
    return has_arrived and all(each.step != WEIGH_OUT for each in timeline.supplement.additions.clearances)


def _bare_timeline(movement: Movement) -> Timeline:
    """Return only the milestone of a record from before `escort` 4. Deriving its whole timeline would slow lists."""
    milestone = next((state for state in (movement.state, movement.came_from) if state in PHASE_OF), ABORTED)
    return Timeline(PHASE_OF[milestone], milestone, movement.since_ms)


def _steps_left_at_barrier(movement: Movement, timeline: Timeline) -> Iterator[str]:
    """Yield the steps that the movement has passed without a lane, whose barrier may yet have to open for it."""
    if timeline.phase not in JOURNEY:
        return
    additions = timeline.supplement.additions
    # An officer may sign a step in a lane's place, and an empty truck may be started while it stands on the scale.
    passed = {WEIGH_IN, *(each.event for each in additions.assistance if each.event in LANE_STEPS)}
    is_at_border = movement.gate_at_border_ms is not None
    for step in passed.difference(each.step for each in additions.clearances):
        if is_done(step, timeline.milestone, is_empty=movement.extension.empty, is_at_border=is_at_border):
            yield step


def _milestone_before(timeline: Timeline, time_ms: int) -> str:
    states = (step.state for step in reversed(timeline.steps) if step.recorded_ms < time_ms)
    return next((state for state in states if state in PHASE_OF), PLANNED)


def _step_takers(movement: Movement, timeline: Timeline) -> frozenset[str]:
    """Return who has signed a step or may open a barrier, and the lanes at which an officer has placed the truck."""
    additions = timeline.supplement.additions
    names = [step.by for step in timeline.steps if step.event in LANE_STEPS and step.what in _PROGRESS]
    names += [clearance.lane for clearance in additions.clearances]
    names += [assistance.lane for assistance in additions.assistance]
    names += [seal.by for seal in movement.seals]
    names += movement.extension.gates
    if movement.timeline is None:  # before `escort` 4, a record names only who acted last
        names.append(movement.by)
    return frozenset(filter(None, names))


def _places_on_route(movement: Movement) -> frozenset[str]:
    """Return the codes of the places whose terminals the contract lets act on a movement."""
    plan = movement.plan
    terminals = (SimpleNamespace(post=post, roles=()) for post in {plan.exit_post, plan.entry_post, *plan.route})
    return frozenset(place_of(each.post).code for each in terminals if may_act_on_route(cast(Issuer, each), movement))


def replaced_before_loading(movement: Movement) -> frozenset[str]:
    """Return the carriers and trucks that a movement once named, but that never had its goods."""
    timeline = movement.timeline
    if timeline is None or (len(timeline.custody) < 2 and not movement.former_trucks):
        return frozenset()
    while_empty = {step.statement for step in timeline.steps if step.state == PLANNED}
    periods = timeline.custody
    ends = [*(period.statement for period in periods[1:]), b""]
    kept = {period.liable for period, end in zip(periods, ends, strict=True) if end not in while_empty}
    loaded_ms = next((step.recorded_ms for step in timeline.steps if step.state != PLANNED), None)
    if loaded_ms is not None:
        kept.update(truck for truck, until_ms in movement.former_trucks if until_ms >= loaded_ms)
    kept.update((movement.plan.carrier, movement.plan.receiver, movement.truck or ""))
    kept.update(party for _, party in timeline.nominees)
    named = {*(period.liable for period in periods), *(truck for truck, _ in movement.former_trucks)}
    return frozenset(named - kept)

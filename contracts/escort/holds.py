"""Who holds a truck, and whether a stop was final before a barrier opened. The contract and every reader ask here."""

from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.timeline import DEPARTING, HELD, OFFERED, Step, Timeline
from comity._contracts.kernel.machine import ESEAL, OFFICER, TERMINAL, TRUCK
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_participant


def standing_stops(working: WorkingSet, timeline: Timeline) -> dict[str, Step]:
    """Return the latest stop of each side that holds a truck before its handover.

    An officer's stop belongs to that officer's side, and any other to the side with custody.
    """
    stops: dict[str, Step] = {}
    if HELD not in timeline.flags or timeline.phase not in (DEPARTING, OFFERED):
        return stops
    for step in (each for each in timeline.steps if not each.void):
        if step.what in ("resumed", "ruled"):
            stops.clear()
        elif step.what == "held":
            stops[_side_of(working, timeline, step)] = step
        elif step.what == "own_hold_lifted":
            stops.pop(_side_of(working, timeline, step), None)
    return stops


def _side_of(working: WorkingSet, timeline: Timeline, step: Step) -> str:
    signer = load_participant(working, step.by) if step.by else None
    # An officer may have lost that role since, so only a device's stop is taken from its signer's side.
    if signer is None or (OFFICER not in signer.roles and not {TRUCK, ESEAL, TERMINAL}.isdisjoint(signer.roles)):
        return timeline.custody[-1].authority
    return signer.authority


def was_held_at(timeline: Timeline, time_ms: int) -> bool:
    """Return whether a hold had been recorded before a time, and nobody had lifted or undone it by then."""
    is_held = False
    for step in timeline.steps:
        if step.void and step.void <= time_ms:
            continue
        if step.what == "held" and step.recorded_ms < time_ms:
            is_held = True
        # A lane dates its statement in whole seconds, so a hold may have been lifted later in that second.
        elif step.what in ("resumed", "ruled") and step.happened_ms < time_ms + 1000:
            is_held = False
    return is_held


def was_suspended_at(declaration: Declaration, time_ms: int) -> bool:
    """Return whether a time lies in a gap of the recognition that has ended. One that lasts is adverse by itself."""
    return is_in_gap(declaration.additions.unrecognised, time_ms)


def is_in_gap(gaps: tuple[tuple[int, int], ...], time_ms: int) -> bool:
    return any(since_ms < time_ms <= until_ms - 1000 for since_ms, until_ms in gaps)


def unruled_handover(timeline: Timeline) -> Step | None:
    """Return the handover that an acceptance has made, unless a joint ruling has replaced it or lifted its breaches."""
    steps = (each for each in reversed(timeline.steps) if not each.void)
    last = next((each for each in steps if each.what in ("handed_over", "breaches_lifted")), None)
    return last if last is not None and last.event == "accept" else None

"""Keeps the corridor and the parameters that follow from it consistent.

When a change of `corridor` (`contracts.kernel.corridor`) takes effect, it also writes `posts` and `zones`. No proposal
can change those on their own any more.
"""

from comity._contracts.governance.changes import contradiction, countries, fields_of, parameter_value, topic_of
from comity._contracts.governance.record import pending_key
from comity._contracts.governance.rules.proposals import proposed_changes
from comity._contracts.kernel.corridor import NO_CORRIDOR, countries_mismatch, parse_corridor
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import route_contradiction

_CORRIDOR = "parameter/corridor"
_DERIVED = ("parameter/posts", "parameter/zones")


@refuses(Outcome.PARAMETER_OUT_OF_LIMITS, Outcome.CHANGE_PENDING, Outcome.PARAMETERS_CONTRADICT)
def corridor_stays_consistent(ctx: Context) -> Outcome | None:
    """A corridor is between the authorities' countries, and its routes are within `corridor_m` and `leg_limit_s`.
    In whatever order proposals take effect, `posts` and `zones` are those of the corridor.
    """
    changes = {topic_of(change): change for change in proposed_changes(ctx)}

    def is_pending(topic: str) -> bool:
        return ctx.working.row(pending_key(topic)) is not None

    if _CORRIDOR in changes:
        corridor = parse_corridor(fields_of(changes[_CORRIDOR])["to"])
        fault = countries_mismatch(corridor, countries(ctx.working)) if corridor else "it cannot be removed"
        if fault:
            ctx.detail = f"parameter corridor: {fault}"
            return Outcome.PARAMETER_OUT_OF_LIMITS
        if any(map(is_pending, _DERIVED)):
            return Outcome.CHANGE_PENDING
    if changes.keys() & _DERIVED and (
        _CORRIDOR in changes or is_pending(_CORRIDOR) or parameter_value(ctx.working, "corridor") != NO_CORRIDOR
    ):
        ctx.detail = "the corridor file decides posts and zones: propose a changed file, with --corridor"
        return Outcome.PARAMETERS_CONTRADICT
    outcome = contradiction(ctx.working, tuple(changes.values()), route_contradiction)
    if outcome is not None:
        ctx.detail = "a route of the corridor would be wider than corridor_m, or its time limit longer than leg_limit_s"
    return outcome

"""Version 5 of `governance`: the corridor is a parameter.

A proposal can set `corridor` (`contracts.kernel.corridor`), whose text is longer than earlier versions allow. When it
takes effect it also writes `posts` and `zones`, and no proposal can change those on their own any more.
"""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.governance.changes import contradiction, countries, fields_of, parameter_value, topic_of
from comity._contracts.governance.payloads import SCHEMAS_5
from comity._contracts.governance.record import pending_key
from comity._contracts.governance.v1_3.contract import proposed_changes
from comity._contracts.governance.v4.contract import GOVERNANCE_4, changes_are_possible
from comity._contracts.kernel.corridor import NO_CORRIDOR, countries_mismatch, parse_corridor
from comity._contracts.kernel.machine import Context, Transition, refuses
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


def _upgraded(row: Transition) -> Transition:
    return replace(row, guards=(*row.guards, corridor_stays_consistent)) if changes_are_possible in row.guards else row


_PROPOSAL, _NOTES = GOVERNANCE_4.machines
GOVERNANCE_5 = replace(
    GOVERNANCE_4,
    version=5,
    schemas={**GOVERNANCE_4.schemas, **SCHEMAS_5},
    machines=(
        replace(_PROPOSAL, transitions={key: _upgraded(row) for key, row in _PROPOSAL.transitions.items()}),
        _NOTES,
    ),
)

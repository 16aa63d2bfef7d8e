"""States a contract's transitions as a table that has each event's states, senders, guards and effect in one row."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from comity._contracts.kernel.machine import AllowedSender, Context, Effect, Guard, Side, Transition, Transitions

SAME = ""  # as a target: the state does not change

# A further step of an effect. It takes the record as the earlier steps leave it; `ctx.record` is still the old one.
FollowUp = Callable[[Context, Any], Any]


@dataclass(frozen=True, slots=True, kw_only=True)
class EventRow:
    """An event in the states in which it has the same rules. `to` has its possible targets, or those of each state."""

    name: str
    states: tuple[str, ...]
    senders: tuple[AllowedSender, ...]
    guards: tuple[Guard, ...] = ()
    effect: Effect
    to: tuple[str, ...] | Mapping[str, tuple[str, ...]] = (SAME,)


def table(*rows: EventRow) -> Transitions:
    """Return the transitions of these rows. Raises ValueError if an event has two rows for one state."""
    transitions: Transitions = {}
    for row in rows:
        for state in row.states:
            if (state, row.name) in transitions:
                raise ValueError(f"event {row.name}: expected one row for the state {state}, got two")
            to = row.to if isinstance(row.to, tuple) else row.to[state]
            targets = tuple(dict.fromkeys(state if each == SAME else each for each in to))
            transitions[state, row.name] = Transition(row.senders, row.effect, targets, row.guards)
    return transitions


def senders_on(side: Side, *roles: str) -> tuple[AllowedSender, ...]:
    return tuple(AllowedSender(role, side) for role in roles)


def in_order(effect: Effect, *follow_ups: FollowUp) -> Effect:
    """Return an effect that runs these steps one after the other."""
    if not follow_ups:
        return effect
    earlier, last = in_order(effect, *follow_ups[:-1]), follow_ups[-1]
    return lambda ctx: last(ctx, earlier(ctx))

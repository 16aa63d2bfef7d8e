"""Keeps containers and declarations in step with a movement: what it occupies while it lasts.

A movement occupies its containers, and a part of the goods of its declarations. Its record alone says which
(`standing`, `containers_held`).

Promises: one rule for every decision, also for one that takes another back. `settle` compares the record before with
the record after, and updates the indexes and the declarations.

Goods are counted in their declaration from the start of the movement on. The loaded mass is compared with what remains
at loading, and again at the start. If two trucks are loaded with the same last tonnes, the first one to start has them.
"""

from __future__ import annotations

from collections.abc import Iterator
from operator import attrgetter

from comity.contracts.declaration import consignment
from comity.contracts.declaration.record import Declaration, declaration_key, load_declaration
from comity.contracts.escort.record import (
    ARRIVED,
    AT_BORDER,
    DISCREPANCY,
    DISPUTED,
    HANDED_OVER,
    HELD,
    LOADED,
    OFFERED,
    OVERDUE,
    PLANNED,
    RECOVERY,
    REFUSED,
    RETURNED,
    SEALED,
    SENT_BACK,
    STARTED,
    UNLOADED,
    Movement,
    container_key,
)
from comity.contracts.kernel.machine import ContractBug
from comity.contracts.kernel.parameters import Parameters
from comity.contracts.kernel.working_set import Working

# How a movement stands with a declaration.
FREE, UNDER_WAY, GONE = range(3)
_JOURNEY = frozenset(
    (STARTED, AT_BORDER, OFFERED, DISPUTED, HELD, OVERDUE, HANDED_OVER, ARRIVED, SENT_BACK),
)
NOT_STARTED = (PLANNED, LOADED, SEALED)
_HOLDS_CONTAINERS = _JOURNEY.union(NOT_STARTED)
_KEEPS_NOTHING = frozenset((PLANNED, LOADED, SEALED, REFUSED, RETURNED))
_what_counts = attrgetter("shares", "tare_g", "containers_left", "found", "parted", "counted_ms")


def standing(record: Movement) -> int:
    """How it stands with its declarations, by its own record."""
    state = record.state
    if state in _JOURNEY:
        return UNDER_WAY
    if state in _KEEPS_NOTHING:
        return GONE if state == RETURNED and record.more.not_back else FREE
    # Version 2 counts a movement as over when it is discharged, version 3 when its goods are unloaded.
    if record.more.counted_ms is None and (
        state in (UNLOADED, DISCREPANCY) or (state == RECOVERY and record.came_from == DISCREPANCY)
    ):
        return UNDER_WAY
    return GONE if record.custody.authority == record.plan.destination or record.more.not_back else FREE


def containers_held(record: Movement) -> tuple[str, ...]:
    if record.state not in _HOLDS_CONTAINERS:
        return ()
    left = record.more.containers_left
    return tuple(each for each in record.plan.containers if each not in left) if left else record.plan.containers


def shares_of(record: Movement) -> tuple[tuple[str, int], ...]:
    """What counts with each declaration: what was loaded, unless the record says otherwise."""
    if record.more.shares or record.loaded_mass_g is None:
        return record.more.shares
    goods_g = record.loaded_mass_g - (record.more.tare_g or 0)
    return tuple((ucr, goods_g) for ucr, _ in record.plan.declarations[:1])


# --- how much may go on a vehicle


def rest_g(declaration: Declaration, mrn: str) -> int:
    """What is left of the goods for this movement, without any tolerance; where nobody counts, what was declared."""
    left_g = consignment.left_g(declaration, mrn)
    return declaration.may_carry_g() if left_g is None else max(0, left_g)


def most_g(declarations: list[Declaration], parameters: Parameters, mrn: str) -> int | None:
    """The most that may go on the vehicle, of all its declarations together; None if nothing limits it."""
    left = [consignment.left_to_take_g(each, parameters, mrn) for each in declarations]
    known = [each for each in left if each is not None]
    return sum(known) if known and len(known) == len(left) else None


def shared(
    declarations: list[Declaration], goods: tuple[int, int] | None, parameters: Parameters, mrn: str
) -> tuple[tuple[str, int], ...]:
    """What of a load counts with which declaration.

    A vehicle is weighed as a whole. One that has what is left of all its declarations takes that of each; else they
    are filled in the order of the plan. Of a load whose mass nobody knows, all that is left counts.

    `goods`: their mass, at least and at most; within the two, what is left decides.
    """
    if len(declarations) == 1 and goods is not None and goods[0] == goods[1]:
        return ((declarations[0].ucr, goods[0]),)
    rests = [rest_g(each, mrn) for each in declarations]
    goods_g = None if goods is None else max(goods[0], min(goods[1], sum(rests) or goods[1]))
    if len(declarations) > 1 and goods_g is not None and not parameters.mass_within_tolerance(goods_g, sum(rests)):
        for at, rest in enumerate(rests):
            last = at == len(rests) - 1
            rests[at] = goods_g if last else min(rest, goods_g)
            goods_g -= rests[at]
    elif len(declarations) == 1 and goods_g is not None:
        rests = [goods_g]
    return tuple((each.ucr, rest) for each, rest in zip(declarations, rests, strict=True))


# --- what follows from a decision


def settle(working: Working, before: Movement, after: Movement) -> None:
    """Let containers and declarations follow from one record to the next."""
    same_load = before.plan is after.plan
    if same_load and before.state in NOT_STARTED and after.state in NOT_STARTED:
        return  # nothing counts yet
    same_load = same_load and before.loaded_mass_g == after.loaded_mass_g
    same_load = same_load and (
        before.particulars is after.particulars or _what_counts(before.more) == _what_counts(after.more)
    )
    if same_load and before.state in _JOURNEY and after.state in _JOURNEY:
        return  # as with nearly every decision
    was, now = standing(before), standing(after)
    held, holds = containers_held(before), containers_held(after)
    if was == now and held == holds and same_load:
        return
    mrn = after.plan.mrn
    if held != holds:
        for container in held:
            if container not in holds and working.row(container_key(container)) == (mrn,):
                working.put(container_key(container), None)
        for container in holds:
            if container not in held:
                working.put(container_key(container), (mrn,))
    if len(after.plan.declarations) == 1 and before.plan is after.plan and not (before.more.found or after.more.found):
        mass_g = _mass_of(after)
        before_g = mass_g if same_load else _mass_of(before)
        if was != now or (mass_g != before_g and now == UNDER_WAY):
            _recount(working, mrn, after.plan.declarations[0][0], (was, now), mass_g or before_g or None)
        return
    masses_before, masses_after = _masses(before), _masses(after)
    for ucr in dict.fromkeys((*before.came_with(), *after.came_with())):
        stood, stands = _stands_with(before, ucr, was), _stands_with(after, ucr, now)
        had_g = masses_before.get(ucr)
        has_g = masses_after.get(ucr, had_g)
        if stood != stands or (has_g != had_g and stands == UNDER_WAY):
            _recount(working, mrn, ucr, (stood, stands), has_g)


def standings_changed(before: Movement, after: Movement) -> Iterator[tuple[str, int, int, int]]:
    """The declarations that stand otherwise with the movement after than before: how before, how after, and how much
    the movement has of each.
    """
    was, now, masses = standing(before), standing(after), _masses(after)
    for ucr in after.came_with():
        stood, stands = _stands_with(before, ucr, was), _stands_with(after, ucr, now)
        if stood != stands:
            yield ucr, stood, stands, masses.get(ucr, 0)


def _masses(record: Movement) -> dict[str, int]:
    """What counts with each declaration, also with those that are no longer on the movement."""
    return {**{ucr: mass_g for ucr, _, _, _, mass_g in record.more.parted}, **dict(shares_of(record))}


def _mass_of(record: Movement) -> int:
    """What counts with the only declaration of a movement."""
    more = record.more
    if more.shares or record.loaded_mass_g is None:
        return sum(mass_g for _, mass_g in more.shares)
    return record.loaded_mass_g - (more.tare_g or 0)


def _stands_with(record: Movement, ucr: str, movement: int) -> int:
    """How one declaration stands with a movement, which as a whole stands as `movement`."""
    if any(ucr == missing and not_there for missing, _, _, not_there in record.more.found):
        return FREE
    if any(ucr == on for on, _ in record.plan.declarations):
        all_back = record.more.not_back and all(ucr != missing for missing, _ in record.more.shares)
        return FREE if all_back else movement
    # Taken off or unloaded on the way: the goods stayed on the side that had custody.
    over = record.custody.since_ms if record.custody.authority == record.plan.destination else None
    if record.more.handed_over is not None:  # and all the rest went back
        over = record.more.handed_over[2]
    for parted, _, how, since_ms, _ in record.more.parted:
        if ucr == parted and over is not None and (how == UNLOADED or since_ms > over):
            return GONE
    return FREE


def _recount(working: Working, mrn: str, ucr: str, stands: tuple[int, int], mass_g: int | None) -> None:
    """`mass_g`: None if the movement does not say, so what was counted before goes on counting."""
    was, now = stands
    declaration = load_declaration(working, ucr)
    if declaration is None:
        raise ContractBug(f"movement {mrn} names a declaration that is not there: {ucr}")
    if mass_g is None:
        mass_g = consignment.counted_g(declaration, mrn)
    if was == GONE:
        declaration = consignment.came_back(declaration, mrn, mass_g)
    movements_open = declaration.movements_open + (now == UNDER_WAY) - (was == UNDER_WAY)
    if now == UNDER_WAY:
        declaration = consignment.taken(declaration, mrn, mass_g, movements_open=movements_open)
    elif now == GONE:
        declaration = consignment.exited(declaration, mrn, mass_g, movements_open=movements_open)
    elif was != GONE:
        declaration = consignment.given_back(declaration, mrn, movements_open=movements_open)
    working.put(declaration_key(ucr), declaration)

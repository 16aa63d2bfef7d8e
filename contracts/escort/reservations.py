"""Reserves containers and declared goods for a movement, and releases them when it ends.

A movement reserves its containers and a share of the goods of its declarations. The reservations follow from its record
alone (`reservation_status`, `reserved_containers`).

One rule covers every decision, including an undo: `update_reservations` compares the record before and after, and
updates the indexes and the declarations.

Only version 3 reserves in this way. Later versions use `rules.claims` and `rules.bookings`.

Goods count against their declaration from the start of the movement. The loaded mass is compared with the remaining
mass at loading, and again at the start. If two trucks are loaded with the same last tonnes, the first one to start gets
them.
"""

from collections.abc import Iterator
from operator import attrgetter

from comity._contracts.declaration import consignment
from comity._contracts.declaration.record import Declaration, declaration_key, load_declaration
from comity._contracts.escort.record import (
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
from comity._contracts.escort.timeline import ABOARD, BREACHED, EXPORTED
from comity._contracts.escort.timeline import UNDER_WAY as BOOKED_UNDER_WAY
from comity._contracts.kernel.machine import ContractBug
from comity._contracts.kernel.parameters import Parameters
from comity._contracts.kernel.working_set import WorkingSet

# Reservation status of a movement's goods in a declaration: not reserved, in transit, or exited.
FREE, UNDER_WAY, GONE = range(3)
_JOURNEY = frozenset(
    (STARTED, AT_BORDER, OFFERED, DISPUTED, HELD, OVERDUE, HANDED_OVER, ARRIVED, SENT_BACK),
)
NOT_STARTED = (PLANNED, LOADED, SEALED)
_HOLDS_CONTAINERS = _JOURNEY.union(NOT_STARTED)
_RESERVES_NO_GOODS = frozenset((PLANNED, LOADED, SEALED, REFUSED, RETURNED))
_reservation_fields = attrgetter("shares", "tare_g", "containers_left", "found", "parted", "counted_ms")


def reservation_status(record: Movement) -> int:
    """Return the reservation status of a movement's goods: `FREE`, `UNDER_WAY` or `GONE`."""
    state = record.state
    if record.timeline is not None and state not in _JOURNEY:
        booked = {lot.booked for lot in record.timeline.lots}
        crossed = record.custody.authority == record.plan.destination or not booked.isdisjoint((EXPORTED, BREACHED))
        return UNDER_WAY if BOOKED_UNDER_WAY in booked else GONE if crossed else FREE
    if state in _JOURNEY:
        return UNDER_WAY
    if state in _RESERVES_NO_GOODS:
        return GONE if state == RETURNED and record.extension.not_back else FREE
    # Version 2 counts a movement as ended when it is discharged, version 3 when its goods are unloaded.
    if record.extension.counted_ms is None and (
        state in (UNLOADED, DISCREPANCY) or (state == RECOVERY and record.came_from == DISCREPANCY)
    ):
        return UNDER_WAY
    return GONE if record.custody.authority == record.plan.destination or record.extension.not_back else FREE


def reserved_containers(record: Movement) -> tuple[str, ...]:
    if record.state not in _HOLDS_CONTAINERS:
        return ()
    left = record.extension.containers_left
    return tuple(each for each in record.plan.containers if each not in left) if left else record.plan.containers


def shares_of(record: Movement) -> tuple[tuple[str, int], ...]:
    """Return the mass allocated to each declaration: the recorded shares, or else the loaded mass less the tare."""
    if record.timeline is not None:
        return tuple((lot.ucr, lot.mass_g) for lot in record.timeline.lots if lot.place == ABOARD)
    if record.extension.shares or record.loaded_mass_g is None:
        return record.extension.shares
    goods_g = record.loaded_mass_g - (record.extension.tare_g or 0)
    return tuple((ucr, goods_g) for ucr, _ in record.plan.declarations[:1])


# Load limits.


def remaining_mass_g(declaration: Declaration, mrn: str) -> int:
    """Return the mass still available to this movement, without tolerance; the declared mass if it is not tracked."""
    left_g = consignment.remaining_g(declaration, mrn)
    return declaration.may_carry_g() if left_g is None else max(0, left_g)


def max_load_g(declarations: list[Declaration], parameters: Parameters, mrn: str) -> int | None:
    """Return the largest load that the declarations together allow, or None if there is no limit."""
    left = [consignment.loadable_g(each, parameters, mrn) for each in declarations]
    known = [each for each in left if each is not None]
    return sum(known) if known and len(known) == len(left) else None


def allocate_mass(
    declarations: list[Declaration], goods: tuple[int, int] | None, parameters: Parameters, mrn: str
) -> tuple[tuple[str, int], ...]:
    """Allocate the mass of a load to its declarations.

    A vehicle is weighed as a whole. If the load matches the remaining mass of all declarations, each gets its remaining
    mass; otherwise they are filled in the order of the plan. A load of unknown mass takes all that remains.

    `goods` is the minimum and maximum mass of the goods. Within that range, the remaining mass decides.
    """
    if len(declarations) == 1 and goods is not None and goods[0] == goods[1]:
        return ((declarations[0].ucr, goods[0]),)
    remaining = [remaining_mass_g(each, mrn) for each in declarations]
    goods_g = None if goods is None else max(goods[0], min(goods[1], sum(remaining) or goods[1]))
    if len(declarations) > 1 and goods_g is not None and not parameters.mass_within_tolerance(goods_g, sum(remaining)):
        for at, rest in enumerate(remaining):
            last = at == len(remaining) - 1
            remaining[at] = goods_g if last else min(rest, goods_g)
            goods_g -= remaining[at]
    elif len(declarations) == 1 and goods_g is not None:
        remaining = [goods_g]
    return tuple((each.ucr, rest) for each, rest in zip(declarations, remaining, strict=True))


# Updates after a decision.


def update_reservations(working: WorkingSet, before: Movement, after: Movement) -> None:
    """Update the container index and the declarations for a change of the movement record."""
    same_load = before.plan is after.plan
    if same_load and before.state in NOT_STARTED and after.state in NOT_STARTED:
        return  # no goods are reserved before the start
    same_load = same_load and before.loaded_mass_g == after.loaded_mass_g
    same_load = same_load and (
        before.stored_extension is after.stored_extension
        or _reservation_fields(before.extension) == _reservation_fields(after.extension)
    )
    if same_load and before.state in _JOURNEY and after.state in _JOURNEY:
        return  # the common case
    was, now = reservation_status(before), reservation_status(after)
    old_containers, new_containers = reserved_containers(before), reserved_containers(after)
    if was == now and old_containers == new_containers and same_load:
        return
    mrn = after.plan.mrn
    if old_containers != new_containers:
        for container in old_containers:
            if container not in new_containers and working.row(container_key(container)) == (mrn,):
                working.put(container_key(container), None)
        for container in new_containers:
            if container not in old_containers:
                working.put(container_key(container), (mrn,))
    if (
        len(after.plan.declarations) == 1
        and before.plan is after.plan
        and not (before.extension.found or after.extension.found)
    ):
        mass_g = _mass_of(after)
        before_g = mass_g if same_load else _mass_of(before)
        if was != now or (mass_g != before_g and now == UNDER_WAY):
            _recount(working, mrn, after.plan.declarations[0][0], (was, now), mass_g or before_g or None)
        return
    masses_before, masses_after = _masses(before), _masses(after)
    for ucr in dict.fromkeys((*before.came_with(), *after.came_with())):
        old_status, stands = _status_for(before, ucr, was), _status_for(after, ucr, now)
        had_g = masses_before.get(ucr)
        has_g = masses_after.get(ucr, had_g)
        if old_status != stands or (has_g != had_g and stands == UNDER_WAY):
            _recount(working, mrn, ucr, (old_status, stands), has_g)


def reservation_changes(before: Movement, after: Movement) -> Iterator[tuple[str, int, int, int]]:
    """Yield UCR, old status, new status and allocated mass for each declaration whose reservation status changes."""
    was, now, masses = reservation_status(before), reservation_status(after), _masses(after)
    for ucr in after.came_with():
        old_status, stands = _status_for(before, ucr, was), _status_for(after, ucr, now)
        if old_status != stands:
            yield ucr, old_status, stands, masses.get(ucr, 0)


def counted_goods(record: Movement) -> Iterator[tuple[str, int, int]]:
    """Yield UCR, reservation status and allocated mass for each declaration of a movement of versions 1 to 3."""
    status, masses = reservation_status(record), _masses(record)
    for ucr in dict.fromkeys(record.came_with()):
        yield ucr, _status_for(record, ucr, status), masses.get(ucr, 0)


def _masses(record: Movement) -> dict[str, int]:
    """Return the mass allocated to each declaration, including those no longer on the movement."""
    return {**{each.ucr: each.mass_g for each in record.extension.parted}, **dict(shares_of(record))}


def _mass_of(record: Movement) -> int:
    """Return the mass allocated to the only declaration of a movement."""
    extension = record.extension
    if extension.shares or record.loaded_mass_g is None:
        return sum(mass_g for _, mass_g in extension.shares)
    return record.loaded_mass_g - (extension.tare_g or 0)


def _status_for(record: Movement, ucr: str, movement: int) -> int:
    """Return the reservation status for one declaration, given the status of the whole `movement`."""
    if any(each.ucr == ucr and each.missing for each in record.extension.found):
        return FREE
    if any(ucr == on for on, _ in record.plan.declarations):
        all_back = record.extension.not_back and all(ucr != missing for missing, _ in record.extension.shares)
        return FREE if all_back else movement
    # Taken off or unloaded on the way: the goods stayed on the side that had custody.
    handover_ms = record.custody.since_ms if record.custody.authority == record.plan.destination else None
    if record.extension.handed_over is not None:  # the remaining goods were sent back
        handover_ms = record.extension.handed_over.since_ms
    for parted in record.extension.parted:
        if ucr == parted.ucr and handover_ms is not None and (parted.how == UNLOADED or parted.time_ms > handover_ms):
            return GONE
    return FREE


def _recount(working: WorkingSet, mrn: str, ucr: str, stands: tuple[int, int], mass_g: int | None) -> None:
    """Update a declaration's counts for a status change. If `mass_g` is None, keep the mass counted before."""
    was, now = stands
    declaration = load_declaration(working, ucr)
    if declaration is None:
        raise ContractBug(f"movement {mrn} refers to a declaration that does not exist: {ucr}")
    if mass_g is None:
        mass_g = consignment.counted_g(declaration, mrn)
    if was == GONE:
        declaration = consignment.revert_exit(declaration, mrn, mass_g)
    movements_open = declaration.movements_open + (now == UNDER_WAY) - (was == UNDER_WAY)
    if now == UNDER_WAY:
        declaration = consignment.record_loading(declaration, mrn, mass_g, movements_open=movements_open)
    elif now == GONE:
        declaration = consignment.record_exit(declaration, mrn, mass_g, movements_open=movements_open)
    elif was != GONE:
        declaration = consignment.cancel_loading(declaration, mrn, movements_open=movements_open)
    working.put(declaration_key(ucr), declaration)

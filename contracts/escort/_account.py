"""The account of a movement's goods: how much of each declaration is where.

It is read from the lots, for a record of any version. Write-offs and figures follow from it, and count nothing
themselves. Masses are gross masses of the goods, without the vehicle.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from comity.contracts.escort.changeover import timeline_of
from comity.contracts.escort.record import Movement, Plan
from comity.contracts.escort.timeline import (
    ABOARD,
    DELIVERED,
    DESTROYED,
    JOURNEY,
    MISSING,
    PLANNED,
    TAKEN_OFF,
    UNDER_WAY,
    CustodyPeriod,
    Lot,
    Timeline,
)

LOADED, CROSSED, RETURNED = "loaded", "crossed", "returned"
STATUSES = {
    PLANNED: "not loaded yet; the mass is what the declaration has left, or an estimate",
    LOADED: "on the vehicle, which has not started",
    UNDER_WAY: "on the way to the handover, or reserved until a finding is answered",
    CROSSED: "handed over to the destination side",
    RETURNED: "back at home, or never left; it may be shipped again",
    DESTROYED: "lost beyond recovery; its documents stay used",
    MISSING: "declared, and found not to be on the vehicle",
}
_STATUS_OF_PLACE = {DELIVERED: CROSSED, TAKEN_OFF: RETURNED, MISSING: MISSING}


class Entry(NamedTuple):
    """Goods of one declaration that share a container, if it is known, and a status."""

    ucr: str
    container: str
    status: str
    mass_g: int
    crossed: bool  # they are abroad, or were destroyed there
    breach: bool  # they crossed against the rules


def account_of(record: Movement) -> list[Entry]:
    return account(record.plan, timeline_of(record))


def account(plan: Plan, timeline: Timeline) -> list[Entry]:
    return [
        Entry(lot.ucr, container, status, mass_g, crossed, crossed and bool(lot.breached))
        for lot in timeline.lots
        for container, status, mass_g, crossed in _parts(plan, timeline, lot)
        if mass_g > 0
    ]


def crossed_at_ms(plan: Plan, timeline: Timeline) -> int | None:
    """Return when the destination side last got custody, or None if it never had it."""
    handover = last_handover(plan, timeline)
    return None if handover is None else handover.happened_ms


def last_handover(plan: Plan, timeline: Timeline) -> CustodyPeriod | None:
    """Return the period that began the latest stay abroad. After a ruling `departing`, a truck can cross again."""
    handover = None
    for period in reversed(timeline.custody):
        if period.authority == plan.destination:
            handover = period
        elif handover is not None:
            break
    return handover


def _parts(plan: Plan, timeline: Timeline, lot: Lot) -> Iterator[tuple[str, str, int, bool]]:
    supplement = timeline.supplement
    for each in supplement.removed:
        if each.ucr == lot.ucr:
            yield each.container, DESTROYED if each.fate == DESTROYED else CROSSED, each.mass_g, bool(each.abroad)
    removed_g = supplement.removed_g(lot.ucr, abroad=True)
    rest_g = lot.mass_g - removed_g
    abroad = timeline.custody[-1].authority == plan.destination
    if lot.place != ABOARD:
        yield "", _STATUS_OF_PLACE[lot.place], rest_g, lot.place == DELIVERED
        return
    if _is_lost(timeline):
        status = DESTROYED
    elif abroad:
        status = CROSSED
    elif timeline.phase in JOURNEY or lot.booked == UNDER_WAY:
        status = UNDER_WAY
    elif timeline.phase == PLANNED:
        status = PLANNED if timeline.milestone == PLANNED else LOADED
    else:
        status = RETURNED
    if not abroad and lot.booked != UNDER_WAY:  # what the declaration counts as gone did not come back
        stayed_g = max(0, lot.booked_g - removed_g)
        yield "", CROSSED, stayed_g, True
        rest_g -= stayed_g
    for container, mass_g in _by_container(plan, timeline, lot.ucr, rest_g):
        yield container, status, mass_g, abroad


def _is_lost(timeline: Timeline) -> bool:
    """Return whether an officer has reported the whole load as destroyed, or both sides have ruled it lost."""
    return any(
        step.what == "aborted" and step.event in ("incident", "rule") and not step.void for step in timeline.steps
    )


def _by_container(plan: Plan, timeline: Timeline, ucr: str, mass_g: int) -> Iterator[tuple[str, int]]:
    """Divide a mass as the stowage says. Where that would be a guess, the container stays empty."""
    stowed = {container: stowed_g for container, of, stowed_g in timeline.supplement.stowage if of == ucr}
    for each in timeline.supplement.removed:
        if each.ucr == ucr and each.container in stowed:
            stowed[each.container] = stowed[each.container] - each.mass_g if each.container in plan.containers else 0
    stowed = {container: stowed_g for container, stowed_g in stowed.items() if stowed_g > 0}
    if not stowed or not stowed.keys() <= {*plan.containers}:
        exchanged = any(change[0] == "containers" for each in timeline.amendments for change in each.changes)
        yield plan.containers[0] if len(plan.containers) == 1 and not exchanged else "", mass_g
        return
    total_g = sum(stowed.values())
    for container, stowed_g in stowed.items():
        share_g = mass_g * stowed_g // total_g
        yield container, share_g
        mass_g, total_g = mass_g - share_g, total_g - stowed_g

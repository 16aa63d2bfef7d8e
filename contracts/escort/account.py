"""The account of a movement's goods: how much of each declaration is where.

It is read from the lots, for a record of any version.

## The account of the goods

A movement's `account` says where the goods of each declaration are: for example, 29 t have crossed, and 1 t was lost.
The documents' write-offs and the statistics are computed from it. Its masses include the packaging, but not the
vehicle. `balance.basis` says if they rest on an estimate.

| status | the goods are |
| --- | --- |
| `planned`, `loaded`, `under_way` | on board before the handover, or reserved by a finding |
| `crossed` | handed over; `breach` says whether that was against the rules |
| `returned` | at home, and may be shipped again |
| `destroyed`, `seized` | gone, and their documents stay used |
| `lost` | gone, as a scale or a joint ruling has confirmed, and no removal accounts for them |
| `missing` | declared, but were never on the vehicle |

Once goods have been handed over, they remain exported even if they are later lost or seized abroad.

A scale shows only one mass for a truck with several declarations. The account divides it between them in proportion,
unless the field `shares` of `load` or `amend` gives each declaration's mass, container or tariff code (`hs`).
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.record_parts import Plan
from comity._contracts.escort.timeline import (
    ABOARD,
    DELIVERED,
    DESTROYED,
    GRAMS,
    JOURNEY,
    LOST,
    MISSING,
    PLANNED,
    RETURNED,
    SEIZED,
    TAKEN_OFF,
    UNDER_WAY,
    CustodyPeriod,
    Lot,
    Timeline,
)

LOADED, CROSSED = "loaded", "crossed"
STATUSES = {
    PLANNED: "not loaded yet; the mass is what the declaration has left, or an estimate",
    LOADED: "on the vehicle, which has not started",
    UNDER_WAY: "on the way to the handover, or reserved until a finding is answered",
    CROSSED: "handed over to the destination side",
    RETURNED: "back at home, or never left; it may be shipped again",
    DESTROYED: "lost beyond recovery; its documents stay used",
    SEIZED: "taken by an authority; its documents stay used",
    LOST: "confirmed by a scale to be gone, and not explained",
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
    undeclared: str = ""  # their tariff code, if the declaration does not have it


class Balance(NamedTuple):
    """The equation of the account: the first two masses add up to the other six. Missing goods were never loaded."""

    loaded_g: int
    gained_g: int
    on_board_g: int
    crossed_g: int
    returned_g: int
    destroyed_g: int
    seized_g: int
    lost_g: int
    basis: str  # `weighed`, or `assumed_tare` or `not_weighed` if the masses rest on that


def balance_of(record: Movement) -> Balance:
    timeline, masses_g = timeline_of(record), Counter[str]()
    for entry in account_of(record):
        masses_g[entry.status] += entry.mass_g
    is_assumed = timeline.assumed_tare_g or timeline.supplement.additions.tare_unknown
    basis = "assumed_tare" if record.extension.tare_g is None and is_assumed else "weighed"
    # A ruling can state a mass that no scale has shown. A record of `escort` 3 has its loaded mass, but no readings.
    has_weighing = record.loaded_mass_g is not None or any(each.goods_g is not None for each in timeline.readings)
    return Balance(
        loaded_g=total_g(timeline) - timeline.supplement.gained_g,
        gained_g=timeline.supplement.gained_g,
        on_board_g=masses_g[PLANNED] + masses_g[LOADED] + masses_g[UNDER_WAY],
        crossed_g=masses_g[CROSSED],
        returned_g=masses_g[RETURNED],
        destroyed_g=masses_g[DESTROYED],
        seized_g=masses_g[SEIZED],
        lost_g=masses_g[LOST],
        basis=basis if has_weighing and timeline.measure(GRAMS) is not None else "not_weighed",
    )


def total_g(timeline: Timeline) -> int:
    """Return the mass of all goods in the account, wherever they are."""
    missing = {lot.ucr for lot in timeline.lots if lot.place == MISSING}
    # A lot counts what left it abroad, unless the lot itself is missing.
    removed_g = sum(each.mass_g for each in timeline.supplement.removed if not each.abroad or each.ucr in missing)
    return removed_g + sum(lot.mass_g for lot in timeline.lots if lot.place != MISSING)


def undeclared_abroad_g(plan: Plan, timeline: Timeline, lot: Lot) -> int:
    """Return the part of a lot that is abroad and is not the declared goods."""
    supplement = timeline.supplement
    if not supplement.undeclared and not supplement.removed:
        return 0
    return sum(mass_g for _, _, mass_g, crossed, code in _parts(plan, timeline, lot) if crossed and code)


def account_of(record: Movement) -> list[Entry]:
    """Return the account as it is reported. The contract treats a load that was ruled lost as if it were destroyed."""
    timeline = timeline_of(record)
    is_destroyed = not timeline.rulings or any(
        (step.what, step.event) == ("aborted", "incident") for step in timeline.steps
    )
    return account(record.plan, timeline, DESTROYED if is_destroyed else LOST)


def account(plan: Plan, timeline: Timeline, total_loss: str = DESTROYED) -> list[Entry]:
    return [
        Entry(lot.ucr, container, status, mass_g, crossed, crossed and bool(lot.breached or code), code)
        for lot in timeline.lots
        for container, status, mass_g, crossed, code in _parts(plan, timeline, lot, total_loss)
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


def _parts(
    plan: Plan, timeline: Timeline, lot: Lot, total_loss: str = DESTROYED
) -> Iterator[tuple[str, str, int, bool, str]]:
    """Yield container, status, mass, whether they are abroad, and the code of undeclared goods."""
    supplement = timeline.supplement
    for each in supplement.removed:
        if each.ucr == lot.ucr:
            status = CROSSED if each.fate == DELIVERED else each.fate
            yield each.container, status, each.mass_g, bool(each.abroad), each.undeclared
    removed_g = supplement.removed_g(lot.ucr, abroad=True)
    rest_g = lot.mass_g - removed_g
    abroad = timeline.custody[-1].authority == plan.destination
    if lot.place != ABOARD:
        status, abroad = _STATUS_OF_PLACE[lot.place], lot.place == DELIVERED
    elif _is_lost(timeline):
        status = total_loss
    elif abroad:
        status = CROSSED
    elif timeline.phase in JOURNEY or lot.booked == UNDER_WAY:
        status = UNDER_WAY
    elif timeline.phase == PLANNED:
        status = PLANNED if timeline.milestone == PLANNED else LOADED
    else:
        status = RETURNED
    if lot.place == ABOARD and not abroad and lot.booked != UNDER_WAY:
        stayed_g = max(0, lot.booked_g - removed_g)  # what the declaration counts as gone did not come back
        yield "", CROSSED, stayed_g, True, ""
        rest_g -= stayed_g
    for part in supplement.undeclared:
        if part.ucr == lot.ucr:
            yield "", status, min(part.mass_g, rest_g), abroad, part.hs
            rest_g -= min(part.mass_g, rest_g)
    for container, mass_g in _by_container(plan, timeline, lot.ucr, rest_g) if lot.place == ABOARD else [("", rest_g)]:
        yield container, status, mass_g, abroad, ""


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
        exchanged = any(change.field == "containers" for each in timeline.amendments for change in each.changes)
        yield plan.containers[0] if len(plan.containers) == 1 and not exchanged else "", mass_g
        return
    yield from zip(stowed, apportion(mass_g, [*stowed.values()]), strict=True)


def apportion(mass_g: int, weights: Sequence[int]) -> list[int]:
    """Divide a mass in proportion to the weights, or evenly if all are 0. No gram is lost to rounding."""
    parts, rest = [], sum(weights)
    for position, weight in enumerate(weights):
        parts.append(mass_g * weight // rest if rest else mass_g // (len(weights) - position))
        mass_g, rest = mass_g - parts[-1], rest - weight
    return parts

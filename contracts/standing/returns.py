"""Finds from when other trucks may have the goods to which customs have objected.

A doubt begins when the goods went home, and not when the news came. Where a trip's record does not show that time, the
doubt begins with its loading.
"""

from collections.abc import Iterator
from typing import Any, NamedTuple

from comity._contracts.declaration.import_decisions import possibly_refuses
from comity._contracts.declaration.objections import OBJECTIONS_LISTED, load_objections
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, load_movement, shortages_key
from comity._contracts.escort.timeline import EXPORTED, MISREAD, MISSING, RETURNED, TAKEN_OFF
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.standing.rows import decode_row

_STEPS_HOME = ("cancelled", "handover_refused", "sent_back", "returned", "aborted")
_STEPS_THAT_UNLOAD = ("amended", "resumed")
_NEVER_MS = 2**63
_DROPPED_RETURNS_KEPT = 128  # earlier ones are merged, which can only widen a doubt


class KnownReturns(NamedTuple):
    """An export's `returned_goods` at its last derivation, and how many objections it had then."""

    objections: int = 0
    returns: tuple[tuple[int, int], ...] = ()


def known_returns_key(ucr: str) -> str:
    return f"derived/returns/{ucr}"


def has_listed_exit(export: Declaration, mrn: str) -> bool:
    """An export lists only its latest exits, so it cannot show this of an earlier one."""
    return export.consignment is not None and any(each == mrn for each, _ in export.consignment.gone)


def refusal_doubt_ms(export: Declaration, trips: WorkingSet) -> int | None:
    """Return the earliest handover of a truck that may have another's refused goods, or None without a refusal."""
    times_ms = []
    for refusal in (each for each in export.all_imports if each.movements and possibly_refuses(each)):
        for mrn in refusal.movements or ():
            trip = load_movement(trips, mrn)
            lots = timeline_of(trip).lots if trip else ()
            is_exported = any((lot.ucr, lot.booked) == (export.ucr, EXPORTED) for lot in lots)
            # Until the refused truck has ended abroad, any other may have taken its goods.
            if not (is_exported or has_listed_exit(export, mrn)):
                return 0
            times_ms += [refusal.since_ms, *(_parts_left_ms(trip, export.ucr, trips) if trip else ())]
    return min(times_ms, default=None)


def returned_goods(ucr: str, trips: WorkingSet) -> tuple[tuple[int, int], ...]:
    """Return the number of each objection to goods that went home, and when they did."""
    listed = load_objections(trips, ucr).listed
    found = _dropped_returns(ucr, listed[0].number - 1, trips) if len(listed) >= OBJECTIONS_LISTED else []
    for objection in (each for each in listed if each.mrn):
        trip = load_movement(trips, objection.mrn)
        if trip is None:
            found.append((objection.number, 0))
        else:
            left_ms = goods_left_ms(trip, ucr, trips)
            found.append((objection.number, _loading_ms(trip) if left_ms is None else left_ms))
    return tuple(found)


def _dropped_returns(ucr: str, last_number: int, trips: WorkingSet) -> list[tuple[int, int]]:
    """Return the entries for the objections that a full list has dropped, as they were last derived."""
    raw = trips.stored(known_returns_key(ucr))
    known = decode_row(KnownReturns, raw) if raw else KnownReturns()
    found = [each for each in known.returns if each[0] <= last_number]
    if known.objections < last_number:  # no derivation has seen some of them
        found.append((last_number, 0))
    if oldest := found[:-_DROPPED_RETURNS_KEPT]:
        return [(oldest[-1][0], min(left_ms for _, left_ms in oldest)), *found[-_DROPPED_RETURNS_KEPT:]]
    return found


def goods_left_ms(trip: Movement, ucr: str, trips: WorkingSet) -> int | None:
    """Return when a trip first left goods of an export at home or was sent there, or None if it never did."""
    home_ms = [step.happened_ms for step in timeline_of(trip).steps if step.what in _STEPS_HOME]
    # A ruling states what happened on paper, which may have been long before its steps.
    on_paper_ms = [_loading_ms(trip)] if home_ms and timeline_of(trip).rulings else []
    return min((*home_ms, *on_paper_ms, *_parts_left_ms(trip, ucr, trips)), default=None)


def _parts_left_ms(trip: Movement, ucr: str, trips: WorkingSet) -> Iterator[int]:
    """Yield the times at which a truck may have left goods of an export behind, even if it has made them up since."""
    timeline = timeline_of(trip)
    abroad_ms = (each.recorded_ms for each in timeline.custody if each.authority == trip.plan.destination)
    crossed_ms = next(abroad_ms, _NEVER_MS)
    removals = (each for each in timeline.supplement.removed if (each.ucr, each.fate) == (ucr, RETURNED))
    is_short = ucr in (trips.row(shortages_key(trip.plan.mrn)) or ())
    is_taken_off = any(lot.ucr == ucr and lot.place in (TAKEN_OFF, MISSING) for lot in timeline.lots)
    # An amendment that names its removals says where they went, which may be into customs' hands.
    unexplained = (each for each in timeline.amendments if all(change.field != "removed_g" for change in each.changes))
    changes = (change for each in unexplained if each.recorded_ms <= crossed_ms for change in each.changes)
    was_lowered = any(_lowers_load(ucr, *change) for change in changes)
    masses = (each for each in timeline.findings if each.kind == "mass" and each.verdict != MISREAD)
    lighter_ms = [each.recorded_ms for each in masses if int(each.seen or 0) < int(each.expected or 0)]
    if is_short or is_taken_off or any(removals) or was_lowered or any(each < crossed_ms for each in lighter_ms):
        recorded_ms = [step.happened_ms for step in timeline.steps if step.what in _STEPS_THAT_UNLOAD]
        yield from recorded_ms
        is_weighed = any(each.event == "load" and each.goods_g is not None for each in timeline.readings)
        may_have_lost_goods_unseen = not is_weighed or lighter_ms or timeline.rulings
        if not recorded_ms or may_have_lost_goods_unseen:
            yield _loading_ms(trip)


def _lowers_load(ucr: str, field: str, before: Any, after: Any) -> bool:
    if field == "shares":
        return sum(mass_g for each, mass_g in after if each == ucr) < sum(
            mass_g for each, mass_g in before if each == ucr
        )
    if field == "declarations":
        return ucr in before and ucr not in after
    return field == "goods_g" and (after or 0) < (before or 0)


def _loading_ms(trip: Movement) -> int:
    timeline = timeline_of(trip)
    loaded_ms = next((step.happened_ms for step in timeline.steps if step.what == "loaded"), trip.plan.planned_ms)
    return min((loaded_ms, *(ruling.happened_ms for ruling in timeline.rulings)))

"""Finds from when other trucks may have the goods to which customs have objected.

A doubt begins when the goods went home, and not when the news came. A trip's record shows that time only for a whole
load. If the truck may have left a part behind, or the time is uncertain, the doubt begins with its loading.
"""

from typing import NamedTuple

from comity._contracts.declaration.import_decisions import possibly_refuses
from comity._contracts.declaration.objections import OBJECTIONS_LISTED, load_objections
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, load_movement, shortages_key
from comity._contracts.escort.timeline import (
    EXPORTED,
    LOST,
    MAX_DECISIONS_KEPT,
    MISREAD,
    MISSING,
    OF_VEHICLE,
    RETURNED,
    TAKEN_OFF,
    Amendment,
    Finding,
    Step,
)
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.standing.rows import decode_row

STEPS_HOME = ("cancelled", "handover_refused", "sent_back", "returned", "aborted")
_NEVER_MS = 2**63
_SCALE_ERROR_PERCENT = 1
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
    refusals = [each for each in export.all_imports if each.movements and possibly_refuses(each)]
    times_ms = [each.since_ms for each in refusals]
    for mrn in sorted({mrn for each in refusals for mrn in each.movements or ()}):
        trip = load_movement(trips, mrn)
        lots = timeline_of(trip).lots if trip else ()
        is_exported = any((lot.ucr, lot.booked) == (export.ucr, EXPORTED) for lot in lots)
        # Until the refused truck has ended abroad, any other may have taken its goods.
        if not (is_exported or has_listed_exit(export, mrn)):
            return 0
        if trip is None:
            continue
        sent_back = (step for step in timeline_of(trip).steps if step.what == "sent_back" and not step.void)
        times_ms += [_earliest_ms(trip, step) for step in sent_back]
        if _may_have_left_part(trip, export.ucr, trips):
            times_ms.append(loading_ms(trip))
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
            found.append((objection.number, loading_ms(trip) if left_ms is None else left_ms))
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
    timeline = timeline_of(trip)
    times_ms = [_earliest_ms(trip, step) for step in timeline.steps if step.what in STEPS_HOME]
    # A ruling states what happened on paper, which may have been long before its steps.
    if (times_ms and timeline.rulings) or _may_have_left_part(trip, ucr, trips):
        times_ms.append(loading_ms(trip))
    return min(times_ms, default=None)


def _earliest_ms(trip: Movement, step: Step) -> int:
    """A late statement gets the time of a milestone that has overtaken it, and its own time is then unknown."""
    is_late = step.happened_ms < step.recorded_ms
    others = (each for each in timeline_of(trip).steps if each.statement != step.statement)
    is_overtaken = is_late and step.statement and any(each.happened_ms == step.happened_ms for each in others)
    return loading_ms(trip) if is_overtaken else step.happened_ms


def _may_have_left_part(trip: Movement, ucr: str, trips: WorkingSet) -> bool:
    """Return whether a truck may have left goods of an export at home, even if it has made them up since."""
    timeline, loaded_ms = timeline_of(trip), loading_ms(trip)
    abroad_ms = (each.recorded_ms for each in timeline.custody if each.authority == trip.plan.destination)
    crossed_ms = _NEVER_MS if timeline.rulings else next(abroad_ms, _NEVER_MS)  # a ruling can put a truck back
    at_home = (each for each in timeline.amendments if loaded_ms <= each.happened_ms and each.recorded_ms <= crossed_ms)
    has_only_own_removals = all(each.ucr == ucr for each in timeline.supplement.removed)
    has_dropped_entries = len(timeline.amendments) >= MAX_DECISIONS_KEPT
    return (
        has_dropped_entries
        or has_other_load(trip)
        or _is_short(trip, ucr, trips)
        or any(_may_take_off(each, ucr, has_only_own_removals) for each in at_home)
        or any(_may_show_loss(each) and each.recorded_ms < crossed_ms for each in timeline.findings)
    )


def has_other_load(trip: Movement) -> bool:
    """Return whether the truck was loaded again, unless that only repeated the load within a scale's error."""
    loads = [each for each in timeline_of(trip).readings if each.event == "load"]
    if len(loads) < 2:
        return False
    masses_g = [each.goods_g or 0 for each in loads]
    has_same_mass = 0 < (100 - _SCALE_ERROR_PERCENT) * max(masses_g) <= 100 * min(masses_g)
    is_shared = len(timeline_of(trip).lots) > 1  # a reading does not keep the shares
    return is_shared or not has_same_mass or len({(each.containers, each.quantities) for each in loads}) > 1


def _is_short(trip: Movement, ucr: str, trips: WorkingSet) -> bool:
    """Return whether the truck now lacks goods of an export that stayed at home, and that customs do not have."""
    timeline = timeline_of(trip)
    removals = (each for each in timeline.supplement.removed if each.ucr == ucr)
    return (
        any(each.fate == RETURNED or (each.fate == LOST and not each.abroad) for each in removals)
        or any(lot.ucr == ucr and lot.place in (TAKEN_OFF, MISSING) for lot in timeline.lots)
        or ucr in (trips.row(shortages_key(trip.plan.mrn)) or ())
    )


def _may_take_off(amendment: Amendment, ucr: str, has_only_own_removals: bool) -> bool:
    """An amendment keeps only the total of its removals, so that explains a loss only if all are of this export."""
    changes = {field: (old, new) for field, old, new in amendment.changes}
    old_containers, new_containers = changes.get("containers", ((), ()))
    if not set(old_containers) <= set(new_containers):
        return True
    removed_before_g, removed_now_g = changes.get("removed_g", (0, 0))
    named_g = removed_now_g - removed_before_g if has_only_own_removals else 0  # `_is_short` judges where they went
    old_manifest, new_manifest = changes.get("manifest", (None, None))
    if old_manifest and _manifest_mass_g(old_manifest) - _manifest_mass_g(new_manifest) > named_g:
        return True
    if "shares" in changes:
        old_g, new_g = (sum(mass_g for each, mass_g in shares if each == ucr) for shares in changes["shares"])
        return bool(old_g - new_g > named_g)
    old_ucrs, new_ucrs = changes.get("declarations", ((), ()))
    old_g, new_g = changes.get("goods_g", (0, 0))
    return (ucr in old_ucrs and ucr not in new_ucrs) or (old_g or 0) - (new_g or 0) > named_g


def _manifest_mass_g(manifest: tuple[bytes, int, int] | None) -> int:
    return manifest[2] if manifest else 0


def _may_show_loss(finding: Finding) -> bool:
    if finding.verdict in (MISREAD, OF_VEHICLE):
        return False
    if finding.kind == "mass":
        return int(finding.seen or 0) < int(finding.expected or 0)
    return finding.kind in ("quantity", "container_missing")


def loading_ms(trip: Movement) -> int:
    timeline = timeline_of(trip)
    loaded_ms = next((step.happened_ms for step in timeline.steps if step.what == "loaded"), trip.plan.planned_ms)
    return min((loaded_ms, *(ruling.happened_ms for ruling in timeline.rulings)))

"""Follows by how much a truck is short of each export, under `Rules.records_objections`.

A shortage is the difference between the most that the truck has had of an export and what it has now, however that was
booked. Goods that are returned, seized or destroyed are no shortage, and neither is what is lost abroad.

A corrected mass leaves no trace in the account, so the row `shortages/<mrn>` keeps the amounts. Earlier verifiers would
refuse a movement with a new field.
"""

from collections import Counter
from typing import Any

from comity._contracts.escort import record as states
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.quantities import tolerance_g
from comity._contracts.escort.timeline import GRAMS, LOST, MISSING, Timeline


def removed_at_home_g(timeline: Timeline, fate: str) -> Counter[str]:
    masses_g: Counter[str] = Counter()
    for each in timeline.supplement.removed:
        if each.fate == fate and not each.abroad:
            masses_g[each.ucr] += each.mass_g
    return masses_g


def stored_shortages_g(draft: MovementDraft, timeline: Timeline) -> Counter[str]:
    """Return the row, or the losses in `timeline` if they are greater, as on a trip of an earlier version."""
    row: Any = draft.working.row(states.shortages_key(draft.plan.mrn)) or ()
    stored_g: Counter[str] = Counter(dict(zip(row[::2], row[1::2], strict=True)))
    return stored_g | removed_at_home_g(timeline, LOST)


def update_shortages(draft: MovementDraft, *, trusts_estimate: bool) -> set[str]:
    """Store what the statement changes, and return the exports whose shortage has grown.

    An estimate is often too high, so a lower weighing is a shortage only with `trusts_estimate`.
    """
    before, timeline = draft.before, draft.timeline
    if timeline.lots is before.lots and timeline.supplement is before.supplement:
        return set()
    is_loaded = before.milestone != states.PLANNED  # a plan claims all that its exports have left
    had_mass = before.measure(GRAMS) is not None or (is_loaded and trusts_estimate)
    old_g = _accounted_g(before)
    new_g = _accounted_g(timeline)
    changes_g = _changes_g(draft, old_g, new_g) if had_mass else {}
    dropped = old_g.keys() - new_g.keys()
    if changes_g or dropped:
        # The sum of counters drops what is not positive, so a gain never offsets a later shortage.
        totals_g = stored_shortages_g(draft, before) + Counter(changes_g)
        # The goods of a wrong declaration are those of the ones that replace it.
        inherited_g = sum(totals_g.pop(ucr, 0) for ucr in dropped)
        totals_g += Counter(dict.fromkeys(new_g.keys() - old_g.keys(), inherited_g))
        row = tuple(field for entry in sorted(totals_g.items()) for field in entry)
        draft.working.put(states.shortages_key(draft.plan.mrn), row or None)
    newly_lost_g = removed_at_home_g(timeline, LOST) - removed_at_home_g(before, LOST)
    return {ucr for ucr, change_g in changes_g.items() if change_g > 0} | newly_lost_g.keys()


def _changes_g(draft: MovementDraft, old_g: Counter[str], new_g: Counter[str]) -> dict[str, int]:
    """Return how much less of each export is accounted for than before the statement. A gain is negative."""
    adds_exports = bool(new_g.keys() - old_g.keys())
    # A ruling or a further export brings a new weighing, which never quite equals the last one.
    ignored_g = tolerance_g(draft, draft.on_vehicle_g()) if draft.is_ruling or adds_exports else 0
    changes_g = {ucr: mass_g - new_g[ucr] for ucr, mass_g in old_g.items() if ucr in new_g}
    return {ucr: change_g for ucr, change_g in changes_g.items() if abs(change_g) > ignored_g}


def _accounted_g(timeline: Timeline) -> Counter[str]:
    """A lot's mass includes what has left it abroad, but not what has left it at home."""
    masses_g = Counter({lot.ucr: 0 if lot.place == MISSING else lot.mass_g for lot in timeline.lots})
    for each in timeline.supplement.removed:
        if each.fate != LOST and not each.abroad:
            masses_g[each.ucr] += each.mass_g
    return masses_g

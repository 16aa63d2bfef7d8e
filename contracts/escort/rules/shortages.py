"""Follows by how much a truck is short of each export, under `Rules.records_objections`.

A shortage is the difference between the most that the truck has had of an export and what it has now, however that was
booked. Goods that are returned, seized or destroyed are no shortage, and neither is what is lost abroad.

A corrected mass leaves no trace in the account, so the row `shortages/<mrn>` keeps the amounts. Earlier verifiers would
refuse a movement with a new field.
"""

from __future__ import annotations

from collections import Counter
from typing import Any

from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.quantities import tolerance_g
from comity._contracts.escort.timeline import GRAMS, LOST, Timeline


def removed_at_home_g(timeline: Timeline, fate: str) -> Counter[str]:
    masses_g: Counter[str] = Counter()
    for each in timeline.supplement.removed:
        if each.fate == fate and not each.abroad:
            masses_g[each.ucr] += each.mass_g
    return masses_g


def stored_shortages_g(draft: MovementDraft, timeline: Timeline) -> Counter[str]:
    """Return the row, or the losses in `timeline` if they are greater, as on a trip of an earlier version."""
    row: Any = draft.working.row(_key(draft)) or ()
    stored_g: Counter[str] = Counter(dict(zip(row[::2], row[1::2], strict=True)))
    return stored_g | removed_at_home_g(timeline, LOST)


def update_shortages(draft: MovementDraft) -> set[str]:
    """Store what the statement changes, and return the exports whose shortage has grown."""
    changes_g = _changes_g(draft)
    if changes_g:
        # The sum of counters drops what is not positive, so a gain never offsets a later shortage.
        totals_g = sorted((stored_shortages_g(draft, draft.before) + Counter(changes_g)).items())
        draft.working.put(_key(draft), tuple(field for entry in totals_g for field in entry) or None)
    return {ucr for ucr, change_g in changes_g.items() if change_g > 0}


def _key(draft: MovementDraft) -> str:
    return f"shortages/{draft.plan.mrn}"


def _changes_g(draft: MovementDraft) -> dict[str, int]:
    """Return how much less of each export is accounted for than before the statement. A gain is negative."""
    before, timeline = draft.before, draft.timeline
    is_estimate = before.measure(GRAMS) is None
    if is_estimate or (timeline.lots is before.lots and timeline.supplement is before.supplement):
        return {}
    old_g = _accounted_g(before)
    new_g = _accounted_g(timeline)
    # A ruling often states what another scale has shown.
    ignored_g = tolerance_g(draft, draft.on_vehicle_g()) if draft.is_ruling else 0
    changes_g = {ucr: mass_g - new_g[ucr] for ucr, mass_g in old_g.items() if ucr in new_g}
    return {ucr: change_g for ucr, change_g in changes_g.items() if abs(change_g) > ignored_g}


def _accounted_g(timeline: Timeline) -> Counter[str]:
    """A lot's mass includes what has left it abroad, but not what has left it at home."""
    masses_g = Counter({lot.ucr: lot.mass_g for lot in timeline.lots})
    for each in timeline.supplement.removed:
        if each.fate != LOST and not each.abroad:
            masses_g[each.ucr] += each.mass_g
    return masses_g

"""Goods that leave the vehicle while the rest goes on, under `Rules.tracks_parts_of_load`."""

from __future__ import annotations

from collections.abc import Sequence

from comity.contracts.escort._rules.draft import MovementDraft, Terms
from comity.contracts.escort._rules.quantities import divide, lighten
from comity.contracts.escort.timeline import GRAMS, Lot, Measure, Removal


def removal_of(entry: Terms, *, abroad: bool) -> Removal:
    container = entry.get("container", "")
    return Removal(
        ucr=entry["ucr"], container=container, mass_g=entry["mass_g"], fate=entry["fate"], abroad=int(abroad)
    )


def ruled_removals(entries: Sequence[Terms]) -> tuple[Removal, ...]:
    return tuple(removal_of(each, abroad=each["abroad"]) for each in entries)


def amend_parts(draft: MovementDraft, terms: Terms) -> None:
    """Take off the goods that an amendment removes, and forget the stowage if the goods may have been restowed."""
    exchanged = {*terms.get("containers", draft.plan.containers)} != {*draft.plan.containers}
    if exchanged and "shares" not in terms and "removed" not in terms:
        draft.amend_supplement(stowage=())
    for each in terms.get("removed", ()):
        _remove(draft, removal_of(each, abroad=draft.has_crossed))


def _remove(draft: MovementDraft, removal: Removal) -> None:
    """Take goods off the vehicle. Those that leave it abroad have crossed, so their lot still counts them."""
    timeline = draft.timeline
    draft.amend_supplement(removed=(*timeline.supplement.removed, removal))
    lighten(draft, removal.mass_g)
    if removal.abroad:
        timeline.count_is_final = 1
    else:
        timeline.lots = tuple(
            lot._replace(mass_g=lot.mass_g - removal.mass_g) if lot.ucr == removal.ucr else lot for lot in timeline.lots
        )


def replace_removals(draft: MovementDraft, entries: Sequence[Terms]) -> None:
    """Make these the goods that have left the vehicle. The mass that the ruling states then settles the count."""
    timeline, earlier = draft.timeline, draft.timeline.supplement
    timeline.supplement = ruled = earlier._replace(removed=ruled_removals(entries))

    def corrected(lot: Lot) -> Lot:
        back_g = earlier.removed_g(lot.ucr, abroad=False) - ruled.removed_g(lot.ucr, abroad=False)
        return lot._replace(mass_g=max(0, lot.mass_g + back_g))

    if not timeline.count_is_final:  # otherwise the receiving side has counted what was really there
        timeline.lots = tuple(map(corrected, timeline.lots))


def follow_ruled_removals(draft: MovementDraft, entry: Terms) -> None:
    """Make the count and the mass on the vehicle agree with each other, after a ruling on what has left it."""
    timeline = draft.timeline
    on_vehicle_g = sum(lot.mass_g for lot in draft.aboard()) - draft.removed_abroad_g()
    if "shares" in entry:
        timeline.measures = (Measure(GRAMS, on_vehicle_g, on_vehicle_g, timeline.finding_count),)
    elif entry["goods_g"] > on_vehicle_g and not draft.has_crossed:  # more has come back than was counted
        divide(draft, entry["goods_g"])
    timeline.count_is_final |= any(each.abroad for each in timeline.supplement.removed)


def undo_removals_abroad(draft: MovementDraft) -> None:
    """Put back what was said to have left the vehicle abroad, after a ruling that it never crossed."""
    timeline, back_g = draft.timeline, draft.removed_abroad_g()
    at_home = tuple(each for each in timeline.supplement.removed if not each.abroad)
    draft.amend_supplement(removed=at_home)
    timeline.measures = tuple(
        each._replace(reference=each.reference + back_g, latest=each.latest + back_g) if each.unit == GRAMS else each
        for each in timeline.measures
    )

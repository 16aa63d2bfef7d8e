"""How versions 4 and 5 count the goods. It is replaced by `Rules.conserves_mass` and `Rules.ruling_states_account`.

The count follows each weighing of the receiving side, and a loss leaves no entry in the account.
"""

from comity._contracts.escort.rules.draft import MovementDraft, Terms
from comity._contracts.escort.rules.quantities import divide
from comity._contracts.escort.timeline import ABOARD, DELIVERED, GRAMS, MISSING, TAKEN_OFF, Lot, Measure, Removal


def follow_weighing(
    draft: MovementDraft, seen: int, earlier: Measure | None, *, received: bool, confirmed: bool
) -> None:
    """Count the loading, then each confirmed change, and finally what the receiving side weighed.

    After that, a loss is no longer the declarations', but a confirmed gain shows that more has crossed.
    """
    timeline = draft.timeline
    if earlier is None or (not timeline.count_is_final and (confirmed or received)):
        divide(draft, seen, anew=earlier is None and not any(lot.booked_g for lot in timeline.lots))
        timeline.count_is_final |= int(received and draft.has_crossed)
    elif confirmed and draft.has_crossed and seen > draft.on_vehicle_g():
        divide(draft, seen)


def replace_removals(draft: MovementDraft, removals: tuple[Removal, ...]) -> None:
    """Make these the goods that have left the vehicle. The mass that the ruling states then settles the count."""
    timeline, earlier = draft.timeline, draft.timeline.supplement
    timeline.supplement = ruled = earlier._replace(removed=removals)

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


def rule_shares(draft: MovementDraft, stated_g: dict[str, int]) -> None:
    """Replace the count of each declaration."""
    lots, planned = [], dict(draft.plan.declarations)
    for lot in draft.timeline.lots:
        if lot.ucr in stated_g:
            lots.append(lot._replace(mass_g=stated_g[lot.ucr], place=ABOARD if lot.ucr in planned else DELIVERED))
        else:
            lots.append(lot if lot.place == TAKEN_OFF else lot._replace(place=MISSING))
    draft.timeline.lots, draft.timeline.count_is_final = tuple(lots), 1

"""Goods that leave the vehicle while the rest goes on, under `Rules.tracks_parts_of_load`.

### Goods that leave early

Part of a load may leave the truck on the way, for example because customs seizes it. An officer records that in the
field `removed` of `amend`. If the load has several kinds of goods, give the tariff code (`hs`) of those that left. A
joint ruling that divides such a load needs the codes too.

A scale may show that goods are missing before an officer records their removal. Suppose that 2 t are already confirmed
as lost. A removal of up to 2 t is then taken to explain that loss, and is not deducted again. If the removal came on
top of the loss, add a new weighing to the amendment.

An identical second removal is rejected, because it is probably a repeat. If it really happened, copy the movement's
present count of `removals` into `removals_before`.
"""

from collections.abc import Sequence
from contextlib import nullcontext

from comity._contracts.escort.rules.draft import MovementDraft, Terms
from comity._contracts.escort.rules.items import named_codes, take_from_items
from comity._contracts.escort.rules.mass import (
    book_losses,
    explaining_a_loss,
    fits_a_loss,
    losses_g,
    measure_the_lots,
    restating_the_load,
)
from comity._contracts.escort.rules.quantities import lighten, tare_of
from comity._contracts.escort.timeline import GRAMS, LOST, MISSING, RETURNED, Lot, Removal


def removal_of(entry: Terms, *, abroad: bool) -> Removal:
    return Removal(
        ucr=entry["ucr"],
        container=entry.get("container", ""),
        mass_g=entry["mass_g"],
        fate=entry["fate"],
        abroad=int(abroad),
        hs=entry.get("hs", ""),
    )


def ruled_removals(entries: Sequence[Terms]) -> tuple[Removal, ...]:
    return tuple(removal_of(each, abroad=each["abroad"]) for each in entries)


def amend_parts(draft: MovementDraft, terms: Terms) -> None:
    """Take off the goods that an amendment removes, and forget the stowage if the goods may have been restowed."""
    exchanged = {*terms.get("containers", draft.plan.containers)} != {*draft.plan.containers}
    if exchanged and "shares" not in terms and "removed" not in terms:
        draft.amend_supplement(stowage=())
    if "removed" not in terms:
        return
    mass_g = sum(each["mass_g"] for each in terms["removed"])
    # What a truck lost before it came back has left it abroad, whichever side says what became of it.
    is_lost = all(each["fate"] != RETURNED for each in terms["removed"]) and fits_a_loss(draft, mass_g, abroad=True)
    abroad = draft.has_crossed or is_lost
    may_explain = draft.rules.conserves_mass and not _is_weighed_as_further_goods(draft, terms, mass_g)
    with explaining_a_loss(draft, mass_g, abroad=abroad) if may_explain else nullcontext():
        for each in terms["removed"]:
            removal, codes = removal_of(each, abroad=abroad), named_codes(draft.before, each["ucr"])
            if len(codes) == 1:
                removal = removal._replace(hs=min(codes))
            if removal.hs and "shares" not in terms:  # new shares are of what remains
                take_from_items(draft, removal)
            _remove(draft, removal)


def _is_weighed_as_further_goods(draft: MovementDraft, terms: Terms, removed_g: int) -> bool:
    """Return whether the statement's weighing is nearer to the recorded mass without these goods than with them."""
    if "mass_g" not in terms:
        return False
    goods_g: int = terms["mass_g"] - (terms.get("tare_g") or tare_of(draft, terms["mass_g"]))
    return 2 * (draft.on_vehicle_g() - goods_g) > removed_g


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


def undo_removals_abroad(draft: MovementDraft) -> None:
    """Put back what was said to have left the vehicle abroad, after a ruling that it never crossed."""
    timeline, back_g = draft.timeline, draft.removed_abroad_g()
    lost_g = losses_g(draft, abroad=True)
    at_home = tuple(each for each in timeline.supplement.removed if not each.abroad)
    draft.amend_supplement(removed=at_home)
    timeline.measures = tuple(
        each._replace(reference=each.reference + back_g, latest=each.latest + back_g) if each.unit == GRAMS else each
        for each in timeline.measures
    )
    if lost_g:  # the scale has shown that, wherever the vehicle was
        book_losses(draft, lost_g, abroad=False)
        measure_the_lots(draft)


def take_as_missing(draft: MovementDraft, ucr: str) -> None:
    """Record that a declaration's goods were never on the vehicle. If they were weighed as lost, that is explained."""
    timeline = draft.timeline
    if not draft.rules.conserves_mass:
        timeline.lots = _as_missing(timeline.lots, ucr)
        return
    abroad = bool(losses_g(draft, abroad=True))
    mass_g = sum(lot.mass_g for lot in draft.aboard() if lot.ucr == ucr) + losses_g(draft, abroad=False)[ucr]
    with explaining_a_loss(draft, mass_g, abroad=abroad), restating_the_load(draft):
        kept = [each for each in timeline.supplement.removed if (each.ucr, each.fate) != (ucr, LOST)]
        draft.amend_supplement(removed=tuple(kept))
        timeline.lots = _as_missing(timeline.lots, ucr)


def _as_missing(lots: tuple[Lot, ...], ucr: str) -> tuple[Lot, ...]:
    return tuple(lot._replace(place=MISSING) if lot.ucr == ucr else lot for lot in lots)

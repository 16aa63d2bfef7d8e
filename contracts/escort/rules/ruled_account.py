"""The masses in a joint ruling, under `Rules.ruling_states_account`.

`account` replaces the whole account, and must add up. The older fields `goods_g`, `shares` and `removed` each restate a
part of it. Their difference from the record is a gain or a loss, like that of a confirmed weighing.
"""

from collections import Counter
from collections.abc import Container, Iterable, Sequence
from dataclasses import replace

from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort.account import CROSSED, apportion, crossed_at_ms, total_g
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.payloads.events import MAX_SHARES
from comity._contracts.escort.payloads.fields import MAX_DECLARATIONS
from comity._contracts.escort.rules.answers import close_findings
from comity._contracts.escort.rules.draft import MovementDraft, Terms
from comity._contracts.escort.rules.findings import open_finding
from comity._contracts.escort.rules.items import is_declared, is_undeclared, named_codes
from comity._contracts.escort.rules.load_parts import ruled_removals
from comity._contracts.escort.rules.mass import (
    add_to_lots,
    book_losses,
    find_again,
    fix_the_estimate,
    lose,
    losses_g,
    measure_the_lots,
    restating_the_load,
    take_amount,
    take_back_gain,
)
from comity._contracts.escort.rules.quantities import agrees, tolerance_g
from comity._contracts.escort.timeline import (
    ABOARD,
    CONFIRMED,
    DELIVERED,
    DESTROYED,
    GRAMS,
    LOST,
    MISSING,
    RETURNED,
    TAKEN_OFF,
    UNDER_WAY,
    Lot,
    Part,
    Removal,
)
from comity._contracts.kernel.outcome import Outcome

MASS_FIELDS = frozenset(("account", "loaded_g", "goods_g", "shares", "removed"))
# The status of the goods that are still on the vehicle, by the result of the ruling.
_ON_VEHICLE = {"departing": UNDER_WAY, "returned": RETURNED, "lost": DESTROYED}


class ImpossibleAccount(Exception):
    """A ruling states masses that cannot be. Its guard tries it on a draft, so no committed ruling raises this."""

    def __init__(self, detail: str, outcome: Outcome = Outcome.GOODS_NOT_ABOARD) -> None:
        super().__init__(detail)
        self.outcome = outcome


def rule_account(draft: MovementDraft, result: str, entry: Terms) -> None:
    """Apply the masses that a ruling states. Custody is already as the ruling has it."""
    timeline, stated = draft.timeline, MASS_FIELDS & entry.keys()
    if not stated:
        return
    if "account" in stated and stated <= {"account", "loaded_g"}:
        _state_account(draft, _ON_VEHICLE.get(result, CROSSED), entry)
    elif stated - {"removed"} not in ({"goods_g"}, {"shares"}):
        raise ImpossibleAccount("expected account, or one of goods_g and shares")
    elif timeline.supplement.undeclared or any(each.undeclared for each in timeline.supplement.removed):
        raise ImpossibleAccount("it has undeclared goods, so state its masses in account")
    else:
        _restate_parts(draft, entry)
    timeline.weighed_by = draft.plan.destination
    timeline.count_is_final = int(result != "departing" and crossed_at_ms(draft.plan, timeline) is not None)
    fix_the_estimate(draft)
    measure_the_lots(draft)


def ruled_goods_g(draft: MovementDraft, entry: Terms) -> int | None:
    """Return the `goods_g` that a ruling states, or that its account amounts to."""
    if "account" not in entry:
        return entry.get("goods_g")
    return sum(lot.mass_g for lot in draft.carried()) if draft.has_crossed else draft.on_vehicle_g()


def _state_account(draft: MovementDraft, on_vehicle: str, entry: Terms) -> None:
    timeline, entries = draft.timeline, entry["account"]
    expected_g = entry.get("loaded_g", None if timeline.measure(GRAMS) is None else total_g(timeline))
    if expected_g not in (None, stated_g := sum(each["mass_g"] for each in entries)):
        raise ImpossibleAccount(
            f"account: expected {expected_g} g in all, got {stated_g} g", Outcome.ACCOUNT_UNBALANCED
        )
    if "loaded_g" in entry:
        _note_difference(draft, total_g(timeline), stated_g)
        draft.loaded_change_g += timeline.supplement.gained_g
        draft.amend_supplement(gained_g=0)
    with restating_the_load(draft):
        _add_lots(draft, (each["ucr"] for each in entries))
        parts = [_as_removal(draft, each) for each in entries]
        _check_naming(draft, parts)
        stays = (DELIVERED if on_vehicle == CROSSED else on_vehicle, int(draft.has_crossed))
        lots = [_ruled_lot(draft, lot, [each for each in parts if each.ucr == lot.ucr], stays) for lot in timeline.lots]
        # A lot that has left the vehicle as a whole needs no removal.
        whole = {lot.ucr for lot in lots if lot.place != ABOARD}
        rest = [each for each in parts if each.ucr in whole or (each.fate, each.abroad) == stays]
        removed = tuple(each for each in parts if each not in rest)
        _check_removals(draft, removed)
        aboard = [each for each in rest if each.ucr not in whole]
        delivered = _delivered_on_the_way(draft, aboard) if stays[0] == DELIVERED else ()
        timeline.lots = tuple(lots)
        draft.amend_supplement(
            removed=(*removed, *delivered),
            undeclared=tuple(Part(each.ucr, each.undeclared, each.mass_g) for each in rest if each.undeclared),
            items=_ruled_items(draft, {each.ucr for each in parts if each.hs}, rest, delivered),
        )
    _put_on_plan(draft)


def _as_removal(draft: MovementDraft, entry: Terms) -> Removal:
    """Return an entry of the account in the form that it has if its goods have left the vehicle."""
    status, hs = entry["status"], entry.get("hs", "")
    implied = {CROSSED: True, RETURNED: False, UNDER_WAY: False}.get(status)
    abroad = entry.get("abroad", draft.has_crossed if implied is None else implied)
    if implied not in (None, abroad):
        raise ImpossibleAccount(f"account: goods that are {status} are {'' if implied else 'not '}abroad")
    is_other = bool(hs) and not is_declared(draft.declaration(entry["ucr"]), hs)
    return Removal(
        ucr=entry["ucr"],
        container="",
        mass_g=entry["mass_g"],
        fate=DELIVERED if status == CROSSED else status,
        abroad=int(abroad),
        undeclared=hs if is_other else "",
        hs="" if is_other else hs,
    )


def _ruled_lot(draft: MovementDraft, lot: Lot, parts: Sequence[Removal], stays: tuple[str, int]) -> Lot:
    """Return a lot with these parts. `stays` is the fate and the side of the goods that are still on the vehicle."""
    fates, mass_g = {each.fate for each in parts}, sum(each.mass_g for each in parts)
    if not parts:
        return lot._replace(place=MISSING)
    if fates == {DELIVERED} and lot.place == DELIVERED:
        return lot._replace(mass_g=mass_g)
    if fates == {RETURNED} and (lot.place == TAKEN_OFF or stays[0] != RETURNED):
        return lot._replace(mass_g=mass_g, place=TAKEN_OFF)
    counted_g = sum(each.mass_g for each in parts if each.abroad or (each.fate, each.abroad) == stays)
    return lot._replace(mass_g=counted_g, place=ABOARD)


def _delivered_on_the_way(draft: MovementDraft, crossed: Sequence[Removal]) -> tuple[Removal, ...]:
    """Return the deliveries on record that fit in what crossed. The status does not say that they are off the truck."""
    named = {each.ucr for each in crossed if each.hs}

    def goods(part: Removal) -> tuple[str, str]:
        return part.ucr, part.hs if part.ucr in named else ""

    room_g = Counter[tuple[str, str]]()
    for each in crossed:
        room_g[goods(each)] += 0 if each.undeclared else each.mass_g
    delivered = [each for each in draft.timeline.supplement.removed if each.fate == DELIVERED and not each.undeclared]
    for each in delivered:
        room_g[goods(each)] -= each.mass_g
    return tuple(each for each in delivered if room_g[goods(each)] >= 0)


def _check_naming(draft: MovementDraft, parts: Sequence[Removal]) -> None:
    """Require the code of every part of a lot where a guess would write off the wrong documents. A loss needs none."""
    supplement = draft.timeline.supplement
    for ucr in dict.fromkeys(each.ucr for each in parts):
        own = [each for each in parts if each.ucr == ucr and each.fate != LOST and not each.undeclared]
        removed = {each.hs for each in supplement.removed if each.ucr == ucr and each.hs}
        is_mixed = len(removed | named_codes(draft.timeline, ucr)) > 1 and (bool(removed) or len(own) > 1)
        if (is_mixed or any(each.hs for each in own)) and not all(each.hs for each in own):
            raise ImpossibleAccount(f"account: say in hs which goods each entry of {ucr} is")


def _ruled_items(
    draft: MovementDraft, named: Container[str], rest: Sequence[Removal], delivered: Sequence[Removal]
) -> tuple[Part, ...]:
    """Return the items of what remains of the lots. A lot that is not among the `named` keeps those that it has."""
    supplement, masses_g = draft.timeline.supplement, Counter[tuple[str, str]]()
    for each in rest:
        masses_g[each.ucr, each.hs or each.undeclared] += each.mass_g
    for each in delivered:
        masses_g[each.ucr, each.hs] -= each.mass_g
    kept = [each for each in supplement.items if each.ucr not in named]
    items = (
        *(each for each in kept if each[:2] in masses_g or not is_undeclared(supplement, each)),
        *(Part(ucr, hs, mass_g) for (ucr, hs), mass_g in masses_g.items() if ucr in named),
    )
    if len(items) > MAX_SHARES:
        raise ImpossibleAccount(f"account: expected at most {MAX_SHARES} named goods in all, got {len(items)}")
    return items


def _add_lots(draft: MovementDraft, ucrs: Iterable[str]) -> None:
    """Give each declaration a lot. One that was not on the movement is missing until its mass is set."""
    timeline, plan = draft.timeline, draft.plan
    for ucr in ucrs:
        if all(lot.ucr != ucr for lot in timeline.lots):
            declaration = load_declaration(draft.working, ucr)
            if declaration is None or (declaration.home, declaration.partner) != (plan.departure, plan.destination):
                raise ImpossibleAccount(f"expected declarations from {plan.departure} to {plan.destination}, got {ucr}")
            timeline.lots = (*timeline.lots, Lot(ucr, place=MISSING))


def _put_on_plan(draft: MovementDraft) -> None:
    """List every lot that is aboard among the movement's declarations."""
    planned = dict(draft.plan.declarations)
    added = {lot.ucr: draft.declaration(lot.ucr).version for lot in draft.aboard() if lot.ucr not in planned}
    if len(planned) + len(added) > MAX_DECLARATIONS:
        raise ImpossibleAccount(f"expected at most {MAX_DECLARATIONS} declarations, got {len(planned) + len(added)}")
    if any(lot.ucr not in {*added, *draft.record.came_with()} for lot in draft.timeline.lots):
        raise ImpossibleAccount("a declaration is added only with goods that were carried")
    if added:
        draft.plan = replace(draft.plan, declarations=(*planned.items(), *added.items()))
        draft.amend_extension(
            parted=tuple(each for each in draft.extension.parted if each.ucr not in added), empty=False
        )


def _check_removals(draft: MovementDraft, removed: Iterable[Removal]) -> None:
    for each in removed:
        if each.fate == UNDER_WAY:
            raise ImpossibleAccount("goods are under way only with the result departing")
        if (each.fate, each.abroad) in ((DELIVERED, 0), (RETURNED, 1)):
            raise ImpossibleAccount("goods are delivered only abroad, and returned only at home")
        if each.abroad and crossed_at_ms(draft.plan, draft.timeline) is None:
            raise ImpossibleAccount("goods that never crossed are not abroad; state handed_over_ms")


def _note_difference(draft: MovementDraft, expected_g: int, ruled_g: int) -> None:
    """Record a ruled mass that differs from a weighed one as a confirmed finding, which the ruling itself follows."""
    timeline = draft.timeline
    if timeline.measure(GRAMS) is not None and not agrees(draft, GRAMS, ruled_g, expected_g):
        open_finding(draft, FindingKind.MASS, expected=expected_g, seen=ruled_g)
        own = [each for each in timeline.open_findings() if each.statement == draft.statement]
        close_findings(draft, own, CONFIRMED, follows=False)


# The older fields.


def _restate_parts(draft: MovementDraft, entry: Terms) -> None:
    """For goods that are abroad, `goods_g` and `shares` are what crossed. Otherwise `goods_g` is on the vehicle."""
    timeline, before_g = draft.timeline, total_g(draft.timeline)
    was_weighed = timeline.measure(GRAMS) is not None
    if draft.has_crossed:  # what was lost there is a part of what crossed, which the ruling now states
        find_again(draft, before_g, abroad=True)
    if "removed" in entry:
        _replace_removals(draft, entry["removed"])
    if "shares" in entry:
        _restate_shares(draft, entry["shares"])
        return
    goods_g = entry["goods_g"] - (draft.removed_abroad_g() if draft.has_crossed else 0)
    if goods_g < 0:
        raise ImpossibleAccount("expected no more removed abroad than crossed")
    _note_difference(draft, draft.on_vehicle_g(), goods_g)
    timeline.count_is_final &= not draft.has_crossed  # so that the ruling can lower what crossed
    take_amount(draft, GRAMS, goods_g, draft.plan.destination, timeline.finding_count, confirmed=True)
    # A mass that includes goods which it is not about would count them twice.
    is_partly_back = not draft.has_crossed and draft.removed_abroad_g()
    is_of_a_part = is_partly_back or any(lot.place == DELIVERED for lot in timeline.lots)
    if was_weighed and is_of_a_part and total_g(timeline) - before_g > tolerance_g(draft, before_g):
        detail = f"expected {before_g} g in all, got {total_g(timeline)} g; state the masses in account"
        raise ImpossibleAccount(detail, Outcome.ACCOUNT_UNBALANCED)


def _replace_removals(draft: MovementDraft, entries: Sequence[Terms]) -> None:
    """Put the goods back that are on record as removed, and take these off instead."""
    timeline, earlier, removed = draft.timeline, draft.timeline.supplement, ruled_removals(entries)
    containers = {"", *draft.plan.containers, *(each.container for each in earlier.removed)}
    ucrs = {lot.ucr for lot in timeline.lots if lot.place != MISSING}
    if any(each.ucr not in ucrs or each.container not in containers for each in removed):
        raise ImpossibleAccount("removed: expected declarations and containers of the movement")
    _check_removals(draft, removed)
    on_vehicle_g = draft.on_vehicle_g()
    timeline.supplement = ruled = earlier._replace(removed=(*removed, *(e for e in earlier.removed if e.fate == LOST)))
    back_g = {ucr: earlier.removed_g(ucr, abroad=False) - ruled.removed_g(ucr, abroad=False) for ucr in ucrs}
    timeline.lots = tuple(lot._replace(mass_g=lot.mass_g + back_g.get(lot.ucr, 0)) for lot in timeline.lots)
    # A weighing may have found these goods on the vehicle already. Others did not cross if they were not counted there.
    uncounted_g = sum(back_g.values()) - take_back_gain(draft, max(0, draft.on_vehicle_g() - on_vehicle_g))
    if uncounted_g > 0 and timeline.count_is_final:
        lose(draft, min(uncounted_g, draft.on_vehicle_g()), abroad=False)


def _restate_shares(draft: MovementDraft, shares: Sequence[Terms]) -> None:
    """Set what crossed of each declaration. What the total then lacks was missing or lost, and what it adds gained."""
    timeline, stated_g = draft.timeline, Counter({each["ucr"]: each["mass_g"] for each in shares})
    if not draft.has_crossed or len(stated_g) < len(shares):
        raise ImpossibleAccount("shares: expected each declaration once, and only for goods that are abroad")
    if any(lot.place == TAKEN_OFF and lot.ucr in stated_g for lot in timeline.lots):
        raise ImpossibleAccount("shares: goods that were taken off need account")
    if any(stated_g[lot.ucr] < timeline.supplement.removed_g(lot.ucr, abroad=True) for lot in timeline.lots):
        raise ImpossibleAccount("shares: expected at least what was removed abroad")
    _add_lots(draft, stated_g)
    for ucr, lost_g in losses_g(draft, abroad=False).items():  # more of a lot first takes back its loss
        more_g = stated_g[ucr] - sum(lot.mass_g for lot in timeline.lots if lot.ucr == ucr)
        book_losses(draft, {ucr: min(lost_g, max(0, more_g))}, abroad=False, sign=-1)
    old_g = Counter({lot.ucr: lot.mass_g for lot in draft.carried()})
    parted = {each.ucr for each in draft.extension.parted}
    with restating_the_load(draft):
        timeline.lots = tuple(_shared_lot(lot, stated_g, lot.ucr in parted) for lot in timeline.lots)
    _put_on_plan(draft)
    if timeline.measure(GRAMS) is not None:
        _explain_shares(draft, old_g, stated_g)


def _explain_shares(draft: MovementDraft, old_g: Counter[str], new_g: Counter[str]) -> None:
    """Book the difference of the totals as a gain or loss. Missing lots and a slight rest only correct the loading."""
    supplement, slight_g = draft.timeline.supplement, tolerance_g(draft, old_g.total())
    less_g = {ucr: mass_g for ucr, mass_g in (old_g - new_g).items() if ucr in new_g}
    more_g = new_g.total() - old_g.total()
    short_g = max(0, -more_g - sum(mass_g for ucr, mass_g in old_g.items() if ucr not in new_g))
    # A shortfall first takes back a gain, which was then wrong.
    gained_g = more_g if more_g > slight_g else -min(short_g, supplement.gained_g)
    lost_g = short_g + min(0, gained_g)
    draft.amend_supplement(gained_g=supplement.gained_g + gained_g)
    draft.loaded_change_g -= gained_g
    if lost_g > slight_g:
        parts_g = dict(zip(less_g, apportion(lost_g, [*less_g.values()]), strict=True))
        with restating_the_load(draft):  # the lots are without these goods already, and booking takes them off
            add_to_lots(draft, parts_g)
        book_losses(draft, parts_g, abroad=False)


def _shared_lot(lot: Lot, stated_g: Counter[str], has_parted: bool) -> Lot:
    if lot.ucr in stated_g:
        return lot._replace(mass_g=stated_g[lot.ucr], place=DELIVERED if has_parted else ABOARD)
    return lot if lot.place == TAKEN_OFF else lot._replace(place=MISSING)

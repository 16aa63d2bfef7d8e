"""Which of its declaration's goods a lot consists of, under `Rules.shares_name_items`.

A removal that names its goods is those goods. The rest of a lot has the proportions of its shares, or those of the
declaration if they name no goods. The row `documents/items/<ucr>` has how much all movements have named of each tariff
code, so that naming cannot let goods cross without their documents.
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence

from comity._contracts.declaration.consignment import goods_tolerance_g
from comity._contracts.declaration.record import Declaration
from comity._contracts.declaration.required_documents import declared_goods
from comity._contracts.escort.account import apportion
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.payloads.events import MAX_SHARES
from comity._contracts.escort.record import Movement
from comity._contracts.escort.record_parts import Plan
from comity._contracts.escort.rules.bookings import booked_as_undeclared_g
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.timeline import LOST, Lot, Part, Removal, Supplement, Timeline
from comity._contracts.official_documents.coverage import GoodsLine

_ROUNDING_G = 1_000
_UNDECLARED = "-"  # in place of a code: beside named goods, undeclared ones are no part of any line


def _key(ucr: str) -> str:
    return f"documents/items/{ucr}"


def _lines(declaration: Declaration) -> tuple[GoodsLine, ...]:
    return declared_goods(declaration.ucr, declaration.declarant, declaration.content).lines


def _overlap(code: str, other: str) -> bool:
    return code.startswith(other) or other.startswith(code)


def _is_of(line: GoodsLine, hs: str) -> bool:
    return _overlap(line.code, hs)


def is_declared(declaration: Declaration, hs: str) -> bool:
    return any(_is_of(line, hs) for line in _lines(declaration))


def by_item(timeline: Timeline, ucr: str, mass_g: int, at_home: Iterable[Removal] = ()) -> Counter[str]:
    """Divide a mass of one lot between the tariff codes that are named. It is empty if none is.

    The mass includes what left the vehicle abroad, and the removals `at_home`. Goods that nobody named have no code.
    """
    supplement, found = timeline.supplement, Counter[str]()
    if not has_named_goods(supplement, ucr):
        return found
    for each in (*(each for each in supplement.removed if each.abroad), *at_home):
        if each.ucr == ucr and (each.hs or each.undeclared):
            found[each.hs or _UNDECLARED] += min(each.mass_g, mass_g - found.total())
    items = [each for each in supplement.items if each.ucr == ucr] or [Part(ucr, "", 1)]
    for item, part_g in zip(items, apportion(mass_g - found.total(), [each.mass_g for each in items]), strict=True):
        found[_UNDECLARED if is_undeclared(supplement, item) else item.hs] += part_g
    return found


def within_ruled_undeclared(
    supplement: Supplement, ucr: str, items_g: Counter[str], at_home: Iterable[Removal]
) -> Counter[str]:
    """Correct a result of `by_item`, so that no more is undeclared than was ruled. The rest needs its documents."""
    removed = (*(each for each in supplement.removed if each.abroad), *at_home)
    ruled_g = sum(each.mass_g for each in supplement.undeclared if each.ucr == ucr)
    ruled_g += sum(each.mass_g for each in removed if each.ucr == ucr and each.undeclared)
    surplus_g = items_g[_UNDECLARED] - ruled_g
    if surplus_g <= 0:
        return items_g
    codes = [hs for hs, mass_g in items_g.items() if hs != _UNDECLARED and mass_g] or [""]
    parts_g = apportion(surplus_g, [items_g[hs] or 1 for hs in codes])
    return items_g - Counter({_UNDECLARED: surplus_g}) + Counter(dict(zip(codes, parts_g, strict=True)))


def has_named_goods(supplement: Supplement, ucr: str) -> bool:
    return any(each.ucr == ucr for each in supplement.items) or any(
        each.ucr == ucr and each.hs for each in supplement.removed
    )


def is_undeclared(supplement: Supplement, item: Part) -> bool:
    return any(each[:2] == item[:2] for each in supplement.undeclared)


def named_codes(timeline: Timeline, ucr: str) -> set[str]:
    """Return the codes of the declared goods that a lot is said to have on the vehicle."""
    items = (each for each in timeline.supplement.items if each.ucr == ucr and each.mass_g)
    return {each.hs for each in items if not is_undeclared(timeline.supplement, each)}


def removable_g(timeline: Timeline, declaration: Declaration, hs: str) -> int:
    """Return how much of these goods a lot has on the vehicle, or may have lost from it."""
    ucr, supplement = declaration.ucr, timeline.supplement
    own = [each for each in supplement.removed if each.ucr == ucr]
    lot_g = sum(lot.mass_g for lot in timeline.lots if lot.ucr == ucr)
    lot_g += sum(each.mass_g for each in own if each.fate == LOST and not each.abroad)
    lot_g -= sum(each.mass_g for each in own if each.hs and each.abroad)
    items = [each for each in supplement.items if each.ucr == ucr]
    if not items:  # nobody has said how the lot divides
        return lot_g if is_declared(declaration, hs) else 0
    masses = zip(items, apportion(lot_g, [each.mass_g for each in items]), strict=True)
    return sum(mass_g for each, mass_g in masses if _overlap(each.hs, hs) and not is_undeclared(supplement, each))


def take_from_items(draft: MovementDraft, removal: Removal) -> None:
    """Lower the proportion of the goods that a removal names. Call it before the removal is on record."""
    supplement, ucr = draft.timeline.supplement, removal.ucr
    items = [each for each in supplement.items if each.ucr == ucr]
    others = [each for each in supplement.items if each.ucr != ucr]
    items = items or [Part(ucr, line.code, line.mass_g) for line in _lines(draft.declaration(ucr))]
    if len(items) + len(others) > MAX_SHARES:
        return  # the rest of such a long list keeps the proportions of the declaration
    named_g = sum(each.mass_g for each in supplement.removed if each.ucr == ucr and each.abroad and each.hs)
    lot_g = sum(lot.mass_g for lot in draft.aboard() if lot.ucr == ucr) - named_g
    masses_g = apportion(lot_g, [each.mass_g for each in items])
    own_g = [mass_g if _overlap(each.hs, removal.hs) else 0 for each, mass_g in zip(items, masses_g, strict=True)]
    taken_g = apportion(min(removal.mass_g, sum(own_g)), own_g)
    left = (each._replace(mass_g=had - taken) for each, had, taken in zip(items, masses_g, taken_g, strict=True))
    draft.amend_supplement(items=(*others, *left))


def shifted_item(draft: MovementDraft, earlier: Lot, lot: Lot) -> str | None:
    """Return the code of goods of which a lot has less than before the statement, beyond rounding."""
    before, after = by_item(draft.before, lot.ucr, earlier.mass_g), by_item(draft.timeline, lot.ucr, lot.mass_g)
    if before == after:
        return None
    lines = _lines(draft.declaration(lot.ucr))
    masses = zip(by_line(lines, before or {"": earlier.mass_g}), by_line(lines, after or {"": lot.mass_g}), strict=True)
    return next(
        (line.code for line, (had_g, has_g) in zip(lines, masses, strict=True) if had_g - has_g > _ROUNDING_G), None
    )


def by_line(lines: Sequence[GoodsLine], masses_g: Mapping[str, int]) -> list[int]:
    """Return the gross mass of each line. Goods that an amendment has since dropped count for all in proportion."""
    found = [0] * len(lines)
    for hs, mass_g in masses_g.items():
        if hs == _UNDECLARED:
            continue
        own = [at for at, line in enumerate(lines) if _is_of(line, hs)] or range(len(lines))
        for at, part_g in zip(own, apportion(mass_g, [lines[at].mass_g for at in own]), strict=True):
            found[at] += part_g
    return found


def _booked(plan: Plan, timeline: Timeline, ucr: str) -> Counter[str]:
    booked_g = sum(lot.booked_g for lot in timeline.lots if lot.ucr == ucr)
    return by_item(timeline, ucr, booked_g + booked_as_undeclared_g(plan, timeline, ucr))


def _named_by_others(draft: MovementDraft, ucr: str) -> Counter[str]:
    row = draft.working.row(_key(ucr)) or ()
    named = Counter({str(row[at]): int(row[at + 1]) for at in range(0, len(row), 2)})
    return named - _booked(draft.record.plan, draft.before, ucr)


def book_items(draft: MovementDraft) -> None:
    """Bring the named masses of each declaration in line with the lots as they are booked."""
    supplements = (draft.before.supplement, draft.timeline.supplement)
    ucrs = [part.ucr for each in supplements for part in each.items]
    ucrs += [part.ucr for each in supplements for part in each.removed if part.hs]
    for ucr in dict.fromkeys(ucrs):
        named = _named_by_others(draft, ucr) + _booked(draft.plan, draft.timeline, ucr)
        draft.working.put(_key(ucr), tuple(value for each in sorted(named.items()) for value in each) or None)


def exceeded_item(
    draft: MovementDraft, lot: Lot, left_g: int, yielding: Iterable[tuple[Movement, int]] = ()
) -> str | None:
    """Describe the goods of which this lot would take more than was declared. `left_g` is what others have left.

    `yielding` has the other movements that give way to this one, each with the mass that it has booked.
    """
    if not draft.timeline.supplement.items and draft.working.row(_key(lot.ucr)) is None:
        return None
    declaration, own = draft.declaration(lot.ucr), by_item(draft.timeline, lot.ucr, lot.mass_g)
    lines, named = _lines(declaration), _named_by_others(draft, lot.ucr) + own
    if not named or len(lines) < 2:  # the limit of the whole declaration is checked already
        return None
    for other, booked_g in yielding:
        named -= _booked(other.plan, timeline_of(other), lot.ucr)
        left_g += booked_g
    whole_g, weights = declaration.may_carry_g(), [line.mass_g for line in lines]
    unnamed = apportion(max(0, whole_g - left_g + lot.mass_g - named.total()), weights)
    masses = zip(by_line(lines, named), unnamed, apportion(whole_g, weights), by_line(lines, own), strict=True)
    for line, (named_g, unnamed_g, declared_g, own_g) in zip(lines, masses, strict=True):
        over_g = named_g + unnamed_g - declared_g
        if (own_g or not own) and over_g > goods_tolerance_g(declaration, declared_g, draft.parameters):
            return f"{over_g} g more of {line.code} than was declared; name the goods of each share"
    return None

"""Which of its declaration's goods a lot consists of, under `Rules.shares_name_items`.

A lot whose shares name no goods has all of them in proportion. The row `documents/items/<ucr>` has how much all
movements have named of each tariff code, so that naming cannot let goods cross without their documents.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence

from comity.contracts.declaration.consignment import goods_tolerance_g
from comity.contracts.declaration.record import Declaration
from comity.contracts.declaration.required_documents import declared_goods
from comity.contracts.escort._account import apportion
from comity.contracts.escort._rules.bookings import booked_as_undeclared_g
from comity.contracts.escort._rules.draft import MovementDraft
from comity.contracts.escort.record import Plan
from comity.contracts.escort.timeline import Lot, Timeline
from comity.contracts.official_documents.coverage import GoodsLine


def _key(ucr: str) -> str:
    return f"documents/items/{ucr}"


def _lines(declaration: Declaration) -> tuple[GoodsLine, ...]:
    return declared_goods(declaration.ucr, declaration.declarant, declaration.content).lines


def _is_of(line: GoodsLine, hs: str) -> bool:
    return line.code.startswith(hs) or hs.startswith(line.code)


def is_declared(declaration: Declaration, hs: str) -> bool:
    return any(_is_of(line, hs) for line in _lines(declaration))


def by_item(timeline: Timeline, ucr: str, mass_g: int) -> Counter[str]:
    """Divide a mass of one lot between the tariff codes that its shares name. It is empty if they name none."""
    items, found = [each for each in timeline.supplement.items if each.ucr == ucr], Counter[str]()
    for item, part_g in zip(items, apportion(mass_g, [each.mass_g for each in items]), strict=True):
        found[item.hs] += part_g
    return found


def by_line(lines: Sequence[GoodsLine], masses_g: Mapping[str, int]) -> list[int]:
    """Return the gross mass of each line. Goods that an amendment has since dropped count for all in proportion."""
    found = [0] * len(lines)
    for hs, mass_g in masses_g.items():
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
    for ucr in dict.fromkeys(each.ucr for each in (*draft.before.supplement.items, *draft.timeline.supplement.items)):
        named = _named_by_others(draft, ucr) + _booked(draft.plan, draft.timeline, ucr)
        draft.working.put(_key(ucr), tuple(value for each in sorted(named.items()) for value in each) or None)


def exceeded_item(draft: MovementDraft, lot: Lot, left_g: int) -> str | None:
    """Describe the goods of which this lot would take more than was declared. `left_g` is what others have left."""
    if not draft.timeline.supplement.items and draft.working.row(_key(lot.ucr)) is None:
        return None
    declaration, own = draft.declaration(lot.ucr), by_item(draft.timeline, lot.ucr, lot.mass_g)
    lines, named = _lines(declaration), _named_by_others(draft, lot.ucr) + own
    if not named or len(lines) < 2:  # the limit of the whole declaration is checked already
        return None
    whole_g, weights = declaration.may_carry_g(), [line.mass_g for line in lines]
    unnamed = apportion(max(0, whole_g - left_g + lot.mass_g - named.total()), weights)
    masses = zip(by_line(lines, named), unnamed, apportion(whole_g, weights), by_line(lines, own), strict=True)
    for line, (named_g, unnamed_g, declared_g, own_g) in zip(lines, masses, strict=True):
        over_g = named_g + unnamed_g - declared_g
        if (own_g or not own) and over_g > goods_tolerance_g(declaration, declared_g, draft.parameters):
            return f"{over_g} g more of {line.code} than was declared; name the goods of each share"
    return None

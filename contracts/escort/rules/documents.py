"""Matches a movement's goods with their documents, as of a given time.

### How much a truck uses

Documents cover net mass, but a scale shows the goods with their packaging. So at its start, a truck writes off its
share of the declared net mass. If a declaration has 100 t gross and 98 t net, a load of 25 t uses 24.5 t. No scale
shows the net mass, so customs must check that it is plausible.

- All loads together may exceed a document by [the tolerance](docs/reference/readings.md#tolerances).
- A load that is heavier than the declared gross mass, beyond the tolerance, uses more in proportion.
- Each goods line of a document covers only its own tariff code, up to its own mass.
- Suppose that a declaration has wheat, which needs a certificate, and salt, which does not. If the certificate lists no
  goods, only the wheat is written off. To have the salt written off too, list both in the certificate.
- After an amendment, the documents must cover both the recognised and the present version of the goods.

### Which document it uses

If several documents cover the same goods, trucks use them up one after another. A document can instead be reserved for
one truck, by giving its `mrn` in `issue` or `present`. No other truck can then use that document, and this truck uses
no other for those goods. If the document stops being in force, only customs or the issuer can give the truck another.

Suppose that a declaration covers wheat and barley, and one truck takes only wheat. In that truck's `load` or `amend`,
the field `shares` says what is on board: give wheat's tariff code there as `hs`. The truck then uses only the documents
for wheat, and no more wheat can cross than was declared.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from comity._contracts.declaration.consignment import goods_permille_of, tolerance_g
from comity._contracts.declaration.recognised_content import recognised_content
from comity._contracts.declaration.record import Content
from comity._contracts.declaration.required_documents import declared_goods
from comity._contracts.escort.account import crossed_at_ms
from comity._contracts.escort.required_documents import load_changed_ms
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.items import by_item, by_line, within_ruled_undeclared
from comity._contracts.escort.rules.order import held_by_later_trucks
from comity._contracts.escort.rules.superseded_precedence import without_what_was_yielded
from comity._contracts.escort.timeline import ABOARD, DELIVERED, DESTROYED, RETURNED, SEIZED, Removal, Supplement
from comity._contracts.governance.requirement_history import requirements_at
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.allocation import (
    OVERDRAWN,
    TOTAL,
    AllocatingMatcher,
    Allocation,
    load_allocation,
)
from comity._contracts.official_documents.coverage import Coverage, DeclaredGoods, Direction
from comity._contracts.official_documents.overdrafts import was_marked_by
from comity._contracts.official_documents.requirements import requirements
from comity._contracts.registry.record import load_authority


class Match(NamedTuple):
    """How documents cover one version of the goods. `net_g` is the net mass of each declaration's part.

    `contested` are the documents that had too little left until later trucks gave way.
    """

    coverage: list[Coverage]
    allocation: Allocation
    net_g: dict[str, int]
    contested: tuple[str, ...] = ()


def requirements_as_of(draft: MovementDraft, time_ms: int) -> dict[str, str]:
    sides = (draft.plan.departure, draft.plan.destination)
    return (
        requirements_at(draft.working, *sides, time_ms)
        if time_ms < draft.time_ms
        else requirements(draft.working, *sides)
    )


def keeps_documents(supplement: Supplement, status: str) -> bool:
    """Return whether goods with this status use their documents although they have not crossed."""
    return status in (DESTROYED, SEIZED) or (status == RETURNED and bool(supplement.keeps_documents))


def spent_at_home(supplement: Supplement) -> list[Removal]:
    return [each for each in supplement.removed if not each.abroad and keeps_documents(supplement, each.fate)]


def carried_g(draft: MovementDraft) -> dict[str, int]:
    """Return the mass of each declaration that needs documents to cross. Destroyed goods keep their part of them."""
    timeline, spent = draft.timeline, spent_at_home(draft.timeline.supplement)
    return {
        lot.ucr: lot.mass_g + sum(each.mass_g for each in spent if each.ucr == lot.ucr)
        for lot in timeline.lots
        if lot.place in (ABOARD, DELIVERED)
    }


def _changed_ms(draft: MovementDraft) -> int:
    """Return the time from which an inspection that names no load is of the present one."""
    timeline = draft.timeline
    if timeline.supplement.load_number:
        return timeline.supplement.load_changed_ms + 1  # within one block the order is not known
    # It was last loaded under an earlier version, or never.
    loadings = [each.recorded_ms for each in timeline.readings if each.event == "load"]
    openings = [each.time_ms for each in draft.record.incidents if each.seal]
    return max(load_changed_ms(draft.preview()), *loadings, *openings, 0)


def matches(
    draft: MovementDraft, masses_g: Mapping[str, int], time_ms: int, *, overdraw: bool = False
) -> Iterator[Match]:
    """Yield the match of the present contents, and then that of the recognised ones if they differ."""
    declarations = [draft.declaration(ucr) for ucr in masses_g]
    present = [each.content for each in declarations]
    recognised = [recognised_content(draft.working, each) or each.content for each in declarations]
    earlier, crossed_ms = load_allocation(draft.working, draft.plan.mrn), crossed_at_ms(draft.plan, draft.timeline)
    comes_first = draft.rules.earlier_crossing_comes_first
    is_ruled_now = draft.is_ruling and crossed_at_ms(draft.plan, draft.before) is None
    if comes_first and crossed_ms is not None and is_ruled_now:
        if draft.rules.ruling_displaces_nobody:
            earlier = _without_overdrawn(draft, earlier, crossed_ms)
        else:
            earlier = without_what_was_yielded(draft, earlier)
    for contents in (present,) if recognised == present else (present, recognised):
        match = _match(draft, masses_g, contents, time_ms, overdraw, earlier, {})
        overdrawn = {share.document for share in match.allocation if share.part == OVERDRAWN}
        short = tuple(
            document.subject
            for each in match.coverage
            for document in each.documents
            if each.shortfalls or document.subject in overdrawn
        )
        if comes_first and crossed_ms is not None and (yielded := held_by_later_trucks(draft, short, crossed_ms)):
            match = _match(draft, masses_g, contents, time_ms, overdraw, earlier, yielded)._replace(contested=short)
        yield match


def _without_overdrawn(draft: MovementDraft, held: Allocation, crossed_ms: int) -> Allocation:
    """Return what a truck holds, without a right to the documents that were marked as overdrawn before it crossed."""
    totals = {share: amount for share, amount in held.items() if share.part == TOTAL}
    marked = [share for share in totals if was_marked_by(draft.working, share.document, crossed_ms)]
    return held | {share._replace(part=OVERDRAWN): totals[share] for share in marked}


def _goods(draft: MovementDraft, ucr: str, content: Content, mass_g: int) -> DeclaredGoods:
    """Return what documents must cover of a gross mass, in proportion even if that is more than was declared.

    It can be, if destroyed goods were replaced or the declaration was lowered. A weighing error is not more goods.
    """
    declarant, declared_g = draft.declaration(ucr).declarant, content.gross_mass_g
    timeline, supplement = draft.timeline, draft.timeline.supplement
    items_g = (supplement.items or supplement.removed) and by_item(timeline, ucr, mass_g, spent_at_home(supplement))
    if items_g:
        if draft.rules.write_offs_follow_rulings:
            items_g = within_ruled_undeclared(supplement, ucr, items_g, spent_at_home(supplement))
        whole = declared_goods(ucr, declarant, content)
        net_g = sum(line.mass_g for line in whole.lines)
        parts = zip(whole.lines, by_line(whole.lines, items_g), strict=True)
        return whole._replace(lines=tuple(line._replace(mass_g=g * net_g // declared_g) for line, g in parts if g))
    goods = declared_goods(ucr, declarant, content, mass_g)
    if not declared_g or mass_g <= declared_g + tolerance_g(declared_g, draft.parameters):
        return goods
    return goods._replace(lines=tuple(line._replace(mass_g=line.mass_g * mass_g // declared_g) for line in goods.lines))


def _tolerance_permille(draft: MovementDraft, ucrs: Iterable[str]) -> int:
    """Return by how much the trucks may exceed a document in total."""
    parameters = draft.parameters
    of_goods = (goods_permille_of(draft.declaration(ucr), parameters) for ucr in ucrs if draft.rules.one_tolerance)
    return max(parameters.mass_tolerance_permille, min(of_goods, default=0))


def _match(
    draft: MovementDraft,
    masses_g: Mapping[str, int],
    contents: list[Content],
    time_ms: int,
    overdraw: bool,
    earlier: Allocation,
    yielded: Allocation,
) -> Match:
    working, plan = draft.working, draft.plan
    authorities = (load_authority(working, name) for name in (plan.departure, plan.destination))
    matcher = AllocatingMatcher(
        working,
        Direction(plan.departure, plan.destination, tuple(each.country for each in authorities if each)),
        time_ms,
        rules=requirements_as_of(draft, time_ms),
        earlier=earlier,
        yielded=yielded,
        is_past=time_ms < draft.time_ms,
        have_left=crossed_at_ms(plan, draft.timeline) is not None,
        load_number=draft.timeline.supplement.load_number,
        load_changed_ms=_changed_ms(draft),
        mrn=plan.mrn,
        tolerance_permille=_tolerance_permille(draft, masses_g),
        own_documents_first=draft.rules.certificate_names_truck,
        crossed=overdraw,
    )
    coverage: list[Coverage] = []
    codes: list[str] = []
    net_g = {}
    for (ucr, mass_g), content in zip(masses_g.items(), contents, strict=True):
        goods = _goods(draft, ucr, content, mass_g)
        codes += [line.code for line in goods.lines]
        net_g[ucr] = sum(line.mass_g for line in goods.lines)
        coverage += matcher.cover_goods(goods)
    coverage += matcher.cover_trip(plan.carrier, list(dict.fromkeys(codes)), (kinds.CARRIER, kinds.MOVEMENT))
    return Match(coverage, matcher.allocation, net_g)

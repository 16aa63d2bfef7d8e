"""Checks a movement's official documents at the start and at the handover, and writes them off truck by truck.

A truck uses its documents from the start. They are assigned again at the handover, so a document that was withdrawn on
the road can be made good by another. From then on it only grows, unless the goods come back.

Only version 4 decides by this module. Later versions use `rules.crossing` and `rules.settlement`.
"""

from dataclasses import replace

from comity._contracts.declaration.record import load_declaration
from comity._contracts.declaration.required_documents import declared_goods
from comity._contracts.escort.record import Movement
from comity._contracts.escort.reservations import FREE, UNDER_WAY, reservation_status, shares_of
from comity._contracts.escort.timeline import ABOARD
from comity._contracts.escort.timeline import FREE as NOT_BOOKED
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import Parameters
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.coverage import (
    Coverage,
    Direction,
    Matcher,
    documents_matter,
    first_shortfall,
)
from comity._contracts.official_documents.ids import kind_in
from comity._contracts.official_documents.requirements import requirements
from comity._contracts.official_documents.write_offs import DocumentUse, movement_documents, set_uses
from comity._contracts.registry.record import load_authority

_INSPECTED = frozenset(("declarations", "containers", "seals", "trailer", "vehicle"))
REFUSALS = (
    Outcome.MOVEMENT_DOCUMENT_MISSING,
    Outcome.MOVEMENT_DOCUMENT_NOT_IN_FORCE,
    Outcome.MOVEMENT_DOCUMENT_EXPIRED,
    Outcome.MOVEMENT_DOCUMENT_EXHAUSTED,
)


def _load_of(record: Movement) -> dict[str, int | None]:
    """Return the mass of each declaration that is aboard or has left with this movement; None if it is unknown."""
    if record.timeline is None:
        shares_g = dict(shares_of(record))
        return {ucr: shares_g.get(ucr) for ucr, _ in record.plan.declarations}
    return {lot.ucr: lot.mass_g for lot in record.timeline.lots if lot.place == ABOARD or lot.booked != NOT_BOOKED}


def load_changed_ms(record: Movement) -> int:
    """Return when an amendment last changed what an inspection has seen, or 0."""
    amendments = () if record.timeline is None else record.timeline.amendments
    changed = (each for each in amendments if any(change.field in _INSPECTED for change in each.changes))
    return max((each.happened_ms for each in changed), default=0)


def movement_coverage(
    working: WorkingSet, parameters: Parameters, time_ms: int, record: Movement, *, crossed: bool = False
) -> list[Coverage]:
    """Return the coverage of a movement: of each declaration's share of the load, then of the trip."""
    plan = record.plan
    authorities = (load_authority(working, name) for name in (plan.departure, plan.destination))
    direction = Direction(plan.departure, plan.destination, tuple(each.country for each in authorities if each))
    matcher = Matcher(
        working,
        direction,
        time_ms,
        mrn=plan.mrn,
        tolerance_permille=parameters.mass_tolerance_permille,
        crossed=crossed,
        load_changed_ms=load_changed_ms(record),
    )
    found: list[Coverage] = []
    codes: list[str] = []
    for ucr, mass_g in _load_of(record).items():
        declaration = load_declaration(working, ucr)
        if declaration is not None:
            goods = declared_goods(ucr, declaration.declarant, declaration.content, mass_g)
            codes += [line.code for line in goods.lines]
            found += matcher.cover_goods(goods)
    return found + matcher.cover_trip(plan.carrier, list(dict.fromkeys(codes)), (kinds.CARRIER, kinds.MOVEMENT))


def document_shortfall(
    working: WorkingSet, parameters: Parameters, time_ms: int, record: Movement, *, with_inspections: bool = True
) -> tuple[Outcome, str] | None:
    """Return the outcome and the explanation for the first required document that falls short, or None."""
    if not requirements(working, record.plan.departure, record.plan.destination):
        return None
    coverage = movement_coverage(working, parameters, time_ms, record)
    if not with_inspections:
        coverage = [
            replace(each, shortfalls=()) if each.kind.applies_to == kinds.MOVEMENT else each for each in coverage
        ]
    found = first_shortfall(coverage)
    return None if found is None else (REFUSALS[found[0]], found[1])


def _refusal(ctx: Context, *, with_inspections: bool) -> Outcome | None:
    found = document_shortfall(ctx.working, ctx.parameters, ctx.time_ms, ctx.record, with_inspections=with_inspections)
    if found is None:
        return None
    outcome, ctx.detail = found
    return outcome


@refuses(*REFUSALS)
def documents_allow_start(ctx: Context) -> Outcome | None:
    """Every required certificate, approval and permit is in force, and has enough quantity left for this truck."""
    return _refusal(ctx, with_inspections=False)


def _has_crossed(record: Movement) -> bool:
    return record.custody.authority == record.plan.destination or record.extension.handed_over is not None


def _write_off(working: WorkingSet, parameters: Parameters, time_ms: int, record: Movement) -> list[DocumentUse]:
    """Return the movement's uses. Where documents now fall short, it keeps those that it had."""
    earlier = movement_documents(working, record.plan.mrn)
    uses: list[DocumentUse] = []
    if record.custody.authority == record.plan.destination:
        time_ms = record.custody.since_ms  # a ruling may date the crossing back
    for coverage in movement_coverage(working, parameters, time_ms, record, crossed=_has_crossed(record)):
        kept = [use for use in earlier if (kind_in(use.document), use.ucr) == (coverage.kind.name, coverage.ucr)]
        uses += kept if kept and not coverage.complete else coverage.uses
    return uses


def update_documents(
    working: WorkingSet, parameters: Parameters, time_ms: int, before: Movement, after: Movement
) -> None:
    """Write off, give back or close the movement's documents after any change of its record."""
    if not documents_matter(working, after.plan.departure, after.plan.destination):
        return
    was, now = reservation_status(before), reservation_status(after)
    crossed_before, crossed = _has_crossed(before), _has_crossed(after)
    load_before, load = _load_of(before), _load_of(after)
    if was == now and crossed_before == crossed and load_before == load:
        return
    has_grown = any(ucr not in load_before or (load[ucr] or 0) > (load_before[ucr] or 0) for ucr in load)
    assign = now != FREE and (was == FREE or not crossed_before or has_grown)
    mrn = after.plan.mrn
    uses = _write_off(working, parameters, time_ms, after) if assign else list(movement_documents(working, mrn))
    if now == FREE:
        # Goods that come back may leave again, but a truck that has crossed has made its trip.
        uses = [use for use in uses if crossed and not use.ucr]
    uses = [use for use in uses if not use.ucr or use.ucr in load]
    set_uses(working, mrn, uses, under_way=now == UNDER_WAY)

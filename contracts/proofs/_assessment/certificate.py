"""Assesses a crossing certificate."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from comity.contracts._corridors.in_force import corridor_of
from comity.contracts.declaration.list_summary import listed_codes
from comity.contracts.declaration.record import Declaration, declaration_key, decode_declaration
from comity.contracts.escort._account import CROSSED, RETURNED, account_of, crossed_at_ms
from comity.contracts.escort.changeover import timeline_of
from comity.contracts.escort.record import DISCHARGED, Movement
from comity.contracts.escort.timeline import DESTROYED, LOST, MISSING, SEIZED
from comity.contracts.kernel._corridor import Corridor
from comity.contracts.proofs._assessment import remarks
from comity.contracts.proofs._assessment.result import (
    NOT_AUTHENTIC,
    Assessment,
    Goods,
    Overview,
    Place,
    Remark,
    worst_first,
)
from comity.contracts.proofs._assessment.table import classified
from comity.contracts.proofs.certificate import Certificate
from comity.contracts.proofs.certificate_check import CertificateReport
from comity.contracts.proofs.crossing_history import CrossingHistory

MAX_ITEMS_NAMED = 3
MAX_DESCRIPTION_CHARS = 80
EXCESS_MARGIN_G = 500_000
Declarations = Mapping[str, Declaration | None]


def assess_certificate(report: CertificateReport) -> Assessment:
    certificate, story, record = report.certificate, report.story, report.record
    if not report.holds or certificate is None or story is None or report.quorum is None:
        return NOT_AUTHENTIC
    states = {key: value for key, value, _ in certificate.states or ()}
    raws = {ucr: states.get(declaration_key(ucr)) for ucr in story.plan["declarations"]}
    declarations = {ucr: None if raw is None else decode_declaration(raw) for ucr, raw in raws.items()}
    found = [*_of_movement(certificate, story, record), *_of_declarations(certificate, declarations)]
    if record is not None and certificate.states is not None:
        found += (*remarks.of_documents(record, states), *_of_excess(record, declarations))
    return Assessment(
        authentic=True,
        remarks=worst_first(found),
        # With the record, the last block is that of the checkpoint. Without it, nothing later is proven.
        as_of_ms=certificate.block_records[-1][1].time_ms,
        signers=tuple(report.quorum.timestamps),
        crossings=() if record is None else (_overview(certificate, record, declarations),),
    )


def _of_movement(certificate: Certificate, story: CrossingHistory, record: Movement | None) -> Iterator[Remark]:
    if record is None:
        yield from (*classified("movement", story.state), *remarks.not_shown("record"))
    else:
        yield from remarks.of_movement(record)
    if record is None or record.timeline is None:
        statements = (each for _, each in certificate.statements)
        yield from remarks.of_statements(statements, certificate.mrn, with_incidents=record is None)


def _of_declarations(certificate: Certificate, declarations: Declarations) -> Iterator[Remark]:
    for ucr, record in declarations.items():
        if record is not None:
            yield from remarks.of_declaration(record)
        else:
            yield from remarks.not_shown("declaration", ucr)
            yield from remarks.of_statements((each for _, each in certificate.statements), ucr)


def _of_excess(record: Movement, declarations: Declarations) -> Iterator[Remark]:
    """Yield goods that crossed far beyond their declaration: after a partial unloading, `escort` 5 records no breach.

    A certificate does not prove the tolerance in force, so the margin is wider than any tolerance in use.
    """
    for ucr, declaration in declarations.items():
        crossed_g = sum(each.mass_g for each in account_of(record) if (each.ucr, each.status) == (ucr, CROSSED))
        declared_g = crossed_g if declaration is None else declaration.content.gross_mass_g
        if crossed_g - declared_g > max(declared_g // 10, EXCESS_MARGIN_G):
            yield from classified("breach", "excess", ucr, expected=declared_g, seen=crossed_g)


def _vehicle_at(record: Movement, crossed_ms: int | None) -> str:
    """Return the vehicle that crossed, although another may have taken the goods on."""
    amendments = timeline_of(record).amendments if crossed_ms is not None else ()
    later = (change for each in amendments if each.happened_ms > (crossed_ms or 0) for change in each.changes)
    return next((old for name, old, _ in later if name == "vehicle"), record.vehicle)


def _overview(certificate: Certificate, record: Movement, declarations: Declarations) -> Overview:
    plan, corridor = record.plan, corridor_of(certificate.genesis.parameters)
    # Before `escort` 4, the record has no account of the goods.
    masses_g: dict[str, int] = {}
    for entry in account_of(record) if record.timeline else ():
        if entry.status != RETURNED:
            left_g = 0 if entry.status in (DESTROYED, SEIZED, LOST, MISSING) or entry.undeclared else entry.mass_g
            masses_g[entry.ucr] = masses_g.get(entry.ucr, 0) + left_g
    crossed_ms = crossed_at_ms(plan, timeline_of(record))
    return Overview(
        mrn=plan.mrn,
        vehicle=_vehicle_at(record, crossed_ms),
        carrier=plan.carrier,
        goods=tuple(_goods(ucr, masses_g.get(ucr), each) for ucr, each in declarations.items()),
        exit_post=_place(corridor, plan.exit_post),
        entry_post=_place(corridor, plan.entry_post),
        crossed_ms=crossed_ms,
        is_closed=record.state == DISCHARGED and record.custody.authority == plan.destination,
    )


def _goods(ucr: str, mass_g: int | None, declaration: Declaration | None) -> Goods:
    content = {} if declaration is None else declaration.content.payload()
    items = [(each.get("description", ""), each["hs"]) for each in content.get("goods", ())]
    items += [("", code) for code in (listed_codes(content["goods_list"]) if "goods_list" in content else ())]
    names = tuple(_item_name(*each) for each in items[:MAX_ITEMS_NAMED])
    return Goods(ucr, mass_g, names, len(items) - len(names), content.get("gross_mass_g"))


def _item_name(description: str, code: str) -> str:
    if len(description) > MAX_DESCRIPTION_CHARS:
        description = f"{description[: MAX_DESCRIPTION_CHARS - 1]}…"
    return f"{description} (HS {code})" if description else f"HS {code}"


def _place(corridor: Corridor, place: str) -> Place:
    code, post = place.partition("@")[0], corridor.post(place)
    return Place(code, {} if post is None else dict(post.names), corridor.utc_offset_min(code[:2]))

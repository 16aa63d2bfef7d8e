"""Assesses a crossing certificate."""

from collections.abc import Iterator, Mapping

from comity._contracts.corridors.in_force import corridor_of
from comity._contracts.declaration.record import Declaration, declaration_key, decode_declaration
from comity._contracts.escort.record import DISCHARGED, Movement
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.kernel.trip_references import reference_of
from comity._contracts.proofs.assessment.result import Assessment, Goods, ImportStatus, Overview, Place
from comity._contracts.proofs.certificate import Certificate
from comity._contracts.proofs.certificate_check import CertificateReport
from comity._contracts.proofs.crossing_history import CrossingHistory
from comity._contracts.standing import rows
from comity._contracts.standing.exports import export_displays
from comity._contracts.verdict import remarks
from comity._contracts.verdict.lifted_refusals import of_lifted_refusals
from comity._contracts.verdict.movement import CarriedGoods, MovementSummary, added_up, summarise, summarise_shown
from comity._contracts.verdict.remark import Remark, worst_first
from comity._contracts.verdict.standings import States, StoredStandings, has_rows
from comity._contracts.verdict.table import classified

MAX_ITEMS_NAMED = 3
MAX_DESCRIPTION_CHARS = 80
Declarations = Mapping[str, Declaration | None]


def assess_certificate(report: CertificateReport) -> Assessment:
    certificate, history, record = report.certificate, report.history, report.record
    if not report.holds or certificate is None or history is None or report.quorum is None:
        return Assessment(authentic=False, later_format=report.needs_later_release)
    # Whole records lack some doubts, and give no "yes" without these lists. A holder who has removed the rows could
    # add them, so they do not count on a ledger that has always had rows.
    ignored = remarks.document_row_keys(certificate.mrn) if "standing" in certificate.genesis.contracts else ()
    states = {key: value for key, value, _ in certificate.states or () if key not in ignored}
    raws = {ucr: states.get(declaration_key(ucr)) for ucr in history.plan["declarations"]}
    declarations = {ucr: None if raw is None else decode_declaration(raw) for ucr, raw in raws.items()}
    if record is None:
        summary = None
    elif record.timeline is None:
        # Such a record loses the plan's order of declarations, so the missing ones are named from the statements.
        summary = summarise(record, filter(None, declarations.values()), None)
    else:
        summary = summarise_shown(record, states)
    found = [*(summary.remarks if summary else ())]
    if not has_rows(certificate.mrn, states):
        found += _of_missing_records(certificate, history, record, declarations)
    if record is not None and record.timeline is not None:
        statements = [each for _, each in certificate.statements]
        for export in filter(None, declarations.values()):
            if lifted := list(of_lifted_refusals(record, export, statements)):
                # These name the import and the signer, which the truck's display row does not.
                found = [
                    each for each in found if (each.topic, each.subject) != ("lifted_refusal", export.ucr)
                ] + lifted
    return Assessment(
        authentic=True,
        remarks=worst_first(found),
        # With the record, the last block is that of the checkpoint. Without it, nothing later is proven.
        as_of_ms=certificate.block_records[-1][1].time_ms,
        signers=tuple(report.quorum.timestamps),
        crossings=(_overview(certificate, record, summary, declarations, states),) if record and summary else (),
    )


def _of_missing_records(
    certificate: Certificate, history: CrossingHistory, record: Movement | None, declarations: Declarations
) -> Iterator[Remark]:
    """Yield which records the file lacks, and the bad news that its statements have of them."""
    statements = [each for _, each in certificate.statements]
    if record is None:
        yield from (*classified("movement", history.state), *remarks.not_shown("record"))
    if record is None or record.timeline is None:
        yield from remarks.of_statements(statements, certificate.mrn, with_incidents=record is None)
    for ucr in (ucr for ucr, each in declarations.items() if each is None):
        yield from (*remarks.not_shown("declaration", ucr), *remarks.of_statements(statements, ucr))


def _overview(
    certificate: Certificate, record: Movement, summary: MovementSummary, declarations: Declarations, states: States
) -> Overview:
    plan, corridor = record.plan, corridor_of(certificate.genesis.parameters)
    # Before `escort` 4, the record has no account of the goods.
    goods = {each.ucr: each for each in summary.goods if record.timeline}
    return Overview(
        mrn=plan.mrn,
        vehicle=summary.vehicle,
        carrier=plan.carrier,
        goods=tuple(
            _goods(goods.get(ucr, CarriedGoods(ucr, (), {}, None)), *_displays(ucr, each, plan.mrn, states))
            for ucr, each in declarations.items()
        ),
        exit_post=_place(corridor, plan.exit_post),
        entry_post=_place(corridor, plan.entry_post),
        crossed_ms=summary.crossed_ms,
        is_closed=record.state == DISCHARGED and record.custody.authority == plan.destination,
        masses_g=added_up(goods.values()),
        onward_country=record.onward_country(),
        request=(record.timeline and reference_of(record.timeline.supplement.request)) or None,
    )


def _displays(
    ucr: str, declaration: Declaration | None, mrn: str, states: States
) -> tuple[rows.ExportDisplay | None, rows.TruckDisplay | None]:
    if declaration is not None:
        for_all, by_truck = export_displays(declaration)
        return for_all, by_truck.get(mrn)
    # Unless the absence of the truck's own row is proven, the line on the imports could omit a refusal.
    is_whole = rows.truck_key(mrn, ucr, rows.DISPLAY) in states
    return StoredStandings(states).displays(ucr, mrn) if is_whole else (None, None)


def _goods(carried: CarriedGoods, export: rows.ExportDisplay | None, own: rows.TruckDisplay | None) -> Goods:
    if export is None:
        return Goods(carried.ucr, carried.carried_g)
    declared = export.items
    named = [each for each in declared if any(each[0].startswith(hs) or hs.startswith(each[0]) for hs in carried.codes)]
    items = named or list(declared)
    names = tuple(item_name(description, code) for code, description in items[:MAX_ITEMS_NAMED])
    return Goods(
        carried.ucr,
        carried.carried_g,
        items=names,
        more_items=len(items) - len(names),
        declared_g=export.gross_mass_g,
        imported=_import_status(export, own),
        number=export.number,
    )


def _import_status(export: rows.ExportDisplay, own: rows.TruckDisplay | None) -> ImportStatus:
    displays: list[rows.ExportDisplay | rows.TruckDisplay] = [export] if own is None else [export, own]
    disposals = [each.is_for_disposal for each in displays if each.is_for_disposal is not None]
    figures = {fact.value for each in displays for fact in each.facts if fact.topic in ("figures", "import_total")}
    return ImportStatus(
        **rows.ImportLine(*export.imports)._asdict(),
        is_refused=bool(disposals),
        is_for_disposal=any(disposals),
        differences=tuple(sorted(figures)),
    )


def item_name(description: str, code: str) -> str:
    if len(description) > MAX_DESCRIPTION_CHARS:
        description = f"{description[: MAX_DESCRIPTION_CHARS - 1]}…"
    return f"{description} (HS {code})" if description else f"HS {code}"


def _place(corridor: Corridor, place: str) -> Place:
    code, post = place.partition("@")[0], corridor.post(place)
    return Place(code, {} if post is None else dict(post.names), corridor.utc_offset_min(code[:2]))

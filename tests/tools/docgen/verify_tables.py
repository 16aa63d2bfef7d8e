"""Generates the contracts' tables for both verifiers: a JavaScript module for the browser's, and JSON for Python's."""

import json
from dataclasses import fields
from typing import Any, cast

from comity._api.documents.certificates.field_text import FIRST_MEMBERS, TERM_MEMBERS
from comity._api.documents.certificates.translations import EVENTS
from comity._api.documents.money import MINOR_UNIT_DIGITS, USUAL_MINOR_UNIT_DIGITS
from comity._api.gateway.routes.proofs.bundles import MAX_BUNDLED_PDFS, MAX_CHOSEN_TRIPS
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.corridors.in_force import pilot_corridor
from comity._contracts.declaration import additions, import_conflicts, import_coverage
from comity._contracts.declaration.newest import IMPORT_EVENTS
from comity._contracts.declaration.note_retraction import EXCESS_NOTE
from comity._contracts.declaration.objections import FREEING_PREFIX, Freeing
from comity._contracts.declaration.procedure_marks import (
    POSSIBLY_REFUSING,
    PROCEDURE_MARKS,
    REFUSING,
    REFUSING_REASON_CODES,
    RELEASED_STATES,
    RELEASING,
    RETURN_CODE,
)
from comity._contracts.declaration.record import Recognition
from comity._contracts.escort.additions import RECORDED_PREDECESSOR
from comity._contracts.escort.alarms import ALARM_PREFIX
from comity._contracts.escort.encoding import PROGRESS_NAMES
from comity._contracts.escort.incidents import INCIDENTS
from comity._contracts.escort.proposals import REPORTED_STEPS
from comity._contracts.escort.record import BROKEN, OPENED
from comity._contracts.escort.record_parts import MovementExtension
from comity._contracts.escort.special_cases import ENDINGS
from comity._contracts.escort.timeline import (
    BY_RULE,
    JOURNEY,
    MAX_READINGS_KEPT,
    MEASURED,
    Amendment,
    Breach,
    CustodyPeriod,
    Finding,
    Lot,
    Measure,
    Reading,
    Removal,
    Ruling,
    Step,
    Supplement,
    Timeline,
)
from comity._contracts.kernel.machine import Deadlines
from comity._contracts.kernel.note_roles import LIFTING_SHA256
from comity._contracts.kernel.notes import MAX_NOTES_KEPT, Note
from comity._contracts.kernel.parameters import PARAMETERS
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.official_documents.standing import CHANGES_KEPT
from comity._contracts.official_documents.write_offs import FINISHED_KEPT
from comity._contracts.proofs import record_shapes
from comity._contracts.proofs.crossing_history import (
    DECLARATION,
    ENDED,
    ESCORT,
    IRREVERSIBLE_EVENTS,
    LAST_REPLAYED_VERSION,
    REPORT_EVENTS,
)
from comity._contracts.proofs.journey.comparison import ASPECTS
from comity._contracts.proofs.journey.legs import Tolerance
from comity._contracts.proofs.pdf_attachments import MAX_PDF_ATTACHMENTS, MAX_PDF_BYTES
from comity._contracts.registry.terminal_steps import CUSTOMS_STEPS
from comity._contracts.standing import rows as standing_rows
from comity._contracts.standing.documents import APPROVALS
from comity._contracts.verdict import table, witnesses
from comity._contracts.verdict.movement import PLACES
from comity._contracts.verdict.remark import Severity

_HEAD = """\
// Generated from the contracts (tests/tools/docgen/verify_tables.py): `make generate` writes this file.
"""


def _rows(name: str, machine: int) -> dict[tuple[str, str], list[str]]:
    """Map each state and event to its possible targets, across the versions of a contract that are replayed."""
    rows: dict[tuple[str, str], list[str]] = {}
    for other, version in sorted(CONTRACTS):
        if other == name and (name != ESCORT or version <= LAST_REPLAYED_VERSION):
            for key, transition in CONTRACTS[name, version].machines[machine].transitions.items():
                rows[key] = list(dict.fromkeys((*rows.get(key, ()), *transition.to)))
    return dict(sorted(rows.items()))


def _deadlines() -> dict[str, str]:
    deadlines = cast(Deadlines, CONTRACTS[ESCORT, LAST_REPLAYED_VERSION].deadlines)
    return {state: rule.to for state, rule in deadlines.rules.items()}


def replay_tables_json() -> str:
    """Return the tables by which `contracts.proofs.crossing_history` replays statements, with a line for each event."""
    parts = [f'"deadlines": {json.dumps(_deadlines())}']
    for name, rows in (
        ("movement", _rows(ESCORT, 0)),
        ("status", _rows(DECLARATION, 0)),
        ("recognition", _rows(DECLARATION, 1)),
    ):
        events: dict[str, dict[str, list[str]]] = {}
        for (state, event), to in rows.items():
            events.setdefault(event, {})[state] = to
        lines = ",\n".join(f'  "{event}": {json.dumps(targets)}' for event, targets in sorted(events.items()))
        parts.append(f'"{name}": {{\n{lines}\n}}')
    return "{" + ",\n".join(parts) + "}\n"


def tables_js() -> str:
    """Return the source of the JavaScript module."""
    tables: dict[str, Any] = {
        "ROWS": {" ".join(key): to for key, to in _rows(ESCORT, 0).items()},
        "DECLARATION_REPLAY": {
            "statuses": {" ".join(key): to for key, to in _rows(DECLARATION, 0).items()},
            "recognitions": {" ".join(key): to for key, to in _rows(DECLARATION, 1).items()},
            "ended": list(ENDED),
            "imports": list(IMPORT_EVENTS),
        },
        "DEADLINES": _deadlines(),
        "INCIDENT_CONSEQUENCES": {code: incident.consequence for code, incident in INCIDENTS.items()},
        "VEHICLE_CHANGES": [code for code, incident in INCIDENTS.items() if incident.changes_vehicle],
        "SEAL_BECOMES": {
            code: BROKEN if incident.breaks_seal else OPENED
            for code, incident in INCIDENTS.items()
            if incident.breaks_seal or incident.opens_seal
        },
        "BESIDE": list(REPORT_EVENTS),
        "FOR_GOOD": list(IRREVERSIBLE_EVENTS),
        "MOVEMENT_PROGRESS": list(PROGRESS_NAMES),
        "TIMELINE": [each.name for each in fields(Timeline) if each.compare and each.name != "supplement"],
        "TIMELINE_ENTRIES": {
            name: list(kind._fields)
            for name, kind in (
                ("custody", CustodyPeriod),
                ("lots", Lot),
                ("measures", Measure),
                ("steps", Step),
                ("readings", Reading),
                ("findings", Finding),
                ("amendments", Amendment),
                ("rulings", Ruling),
                ("breaches", Breach),
                ("notes", Note),
            )
        },
        "SUPPLEMENT_DEFAULTS": {**Supplement()._asdict(), "additions": {}},
        "DECLARATION": record_shapes.DECLARATION_FIELDS,
        "IMPORT": record_shapes.stored_names(additions.ImportDeclaration),
        "FREEING": list(Freeing._fields),
        "FREEING_PREFIX": FREEING_PREFIX,
        "RECORDED_PREDECESSOR": RECORDED_PREDECESSOR,
        "RECOGNITION": record_shapes.stored_names(Recognition),
        "RECORD_SHAPES": record_shapes.SHAPES,
        "STORED_REFUSAL": additions.STORED_REFUSAL,
        "MAX_IMPORTS": additions.MAX_IMPORTS,
        "MAX_IMPORTS_KEPT": additions.MAX_IMPORTS_KEPT,
        "HEADING_DIGITS": import_coverage.HEADING_DIGITS,
        "CHAPTER_DIGITS": import_conflicts.CHAPTER_DIGITS,
        "NATIONAL_CHAPTERS": import_conflicts.NATIONAL_CHAPTERS,
        "PROCEDURE_MARKS": PROCEDURE_MARKS,
        "RELEASING": RELEASING,
        "REFUSING": REFUSING,
        "POSSIBLY_REFUSING": POSSIBLY_REFUSING,
        "REFUSING_REASON_CODES": REFUSING_REASON_CODES,
        "WHOLE_LOAD_PERCENT": import_coverage.WHOLE_LOAD_PERCENT,
        "RETURN_CODE": RETURN_CODE,
        "RELEASED_STATES": RELEASED_STATES,
        "ALARM_PREFIX": ALARM_PREFIX,
        "LIFTING_SHA256": LIFTING_SHA256.hex(),
        "MAX_BUNDLED_PDFS": MAX_BUNDLED_PDFS,
        "MAX_CHOSEN_TRIPS": MAX_CHOSEN_TRIPS,
        "CUSTOMS_STEPS": sorted(CUSTOMS_STEPS),
        "EXCESS_NOTE": EXCESS_NOTE.pattern,
        "APPROVALS": APPROVALS,
        "STANDING_VERSION": standing_rows.VERSION,
        "STANDING_ROWS": {
            "trip": standing_rows.TripStanding._fields,
            "export": standing_rows.ExportStanding._fields,
            "truck": standing_rows.TruckStanding._fields,
            "document": standing_rows.DocumentStanding._fields,
            "export_display": standing_rows.ExportDisplay._fields,
            "truck_display": standing_rows.TruckDisplay._fields,
            "excerpt": standing_rows.Excerpt._fields,
            "import_line": standing_rows.ImportLine._fields,
        },
        "ORDINARY_FACTS": sorted(map(" ".join, standing_rows.ORDINARY)),
        "NOTICE_FACTS": sorted(map(" ".join, standing_rows.NOTICES)),
        "ADVERSE_STEPS": table.ADVERSE_STEPS,
        "DOCUMENT_CHANGES_KEPT": CHANGES_KEPT,
        "DOCUMENT_TRUCKS_KEPT": FINISHED_KEPT,
        "REMOVAL": list(Removal._fields),
        "JOURNEY": list(JOURNEY),
        "PLACES": PLACES,
        "REPORTED_STEPS": REPORTED_STEPS,
        "BORDER_STEPS": witnesses.BORDER_STEPS,
        "YARD_STEPS": witnesses.YARD_STEPS,
        "REPORTING_STEPS": witnesses.REPORTING_STEPS,
        "BY_CUSTOMS": witnesses.BY_CUSTOMS,
        "MAX_READINGS_KEPT": MAX_READINGS_KEPT,
        "MAX_PDF_BYTES": MAX_PDF_BYTES,
        "MAX_PDF_ATTACHMENTS": MAX_PDF_ATTACHMENTS,
        "FIRST_MEMBERS": FIRST_MEMBERS,
        "TERM_MEMBERS": TERM_MEMBERS,
        "MINOR_UNIT_DIGITS": MINOR_UNIT_DIGITS,
        "USUAL_MINOR_UNIT_DIGITS": USUAL_MINOR_UNIT_DIGITS,
        "BY_RULE": BY_RULE,
        "EXTENSION": [each.name for each in fields(MovementExtension)],
        "DOCUMENT": [each.name for each in fields(OfficialDocument)],
        "EVENTS": EVENTS,
        "MAX_NOTES_KEPT": MAX_NOTES_KEPT,
        "DEFAULT_PARAMETERS": {
            name: PARAMETERS[name].default for name in ("corridor", "posts", "zones", *Tolerance._fields)
        },
        "MEASURED_UNITS": sorted(MEASURED),
        "ASPECTS": list(ASPECTS),
        "PILOT_POSTS": [{"code": each.code, "names": each.names} for each in pilot_corridor().posts],
        "SEVERITIES": list(Severity),
        "TOPICS": {name: topic._asdict() for name, topic in table.TOPICS.items()},
        "UNKNOWN_VALUE": table.UNKNOWN_VALUE,
        "FLAGS": table.FLAGS,
        "DECISIONS": table.DECISIONS,
        "ENDINGS": ENDINGS,
    }
    exports = (f"export const {name} = {json.dumps(value, indent=2)};\n" for name, value in tables.items())
    return _HEAD + "\n" + "\n".join(exports)

"""Version 2 of the contract `document`: everything of version 1, and documents that cover only what they say.

**Each goods line covers its own code up to its own mass.** A line without a code widens nothing.

**An inspection is of one load**, and a result or a mass that differs opens a finding on its movement.

**A suspension or withdrawal reaches the partner** even if every truck that used the document has finished.

Documents that were issued under version 1 keep their meaning.
"""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.document import payloads as v1
from comity._contracts.document.contract import DOCUMENT
from comity._contracts.document.recall import sides_to_tell
from comity._contracts.document.rules import issuing
from comity._contracts.document.rules.inspections import inspected_load, inspected_load_is_current
from comity._contracts.escort.rules.inspections import report_inspection
from comity._contracts.kernel.machine import Context, Transition, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import Field, Schema, integer, list_of, map_of
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.line_limits import open_lines
from comity._contracts.official_documents.record import OfficialDocument
from comity._ledger.cbor import encode

_LINE_MEANINGS = {
    "hs": "the document covers any goods only if no line has one",
    "mass_g": "the net mass of these goods that it covers",
}
_GOODS_LINE = Schema(
    tuple(replace(each, meaning=_LINE_MEANINGS.get(each.name, each.meaning)) for each in v1.GOODS_LINE.fields)
)
_LOAD = Field("load", integer(0, 2**32), False, "the movement's `load_number` when it was inspected")
_WEIGHED = "of the goods, without the vehicle; it is compared with the movement's"
_INSPECTION_FIELDS = [
    replace(each, meaning=_WEIGHED) if each.name == "mass_g" else each for each in v1.INSPECTION.fields
]
_TYPES = {
    "goods": list_of(map_of(_GOODS_LINE, name="covered goods"), 1, v1.MAX_GOODS_LINES),
    "inspection": map_of(Schema((*_INSPECTION_FIELDS, _LOAD)), name="inspection"),
}
_ISSUE = replace(
    DOCUMENT.schemas["issue"],
    fields=tuple(replace(each, type=_TYPES.get(each.name, each.type)) for each in DOCUMENT.schemas["issue"].fields),
)


@refuses(Outcome.NOTHING_TO_ACKNOWLEDGE)
def side_is_unaware(ctx: Context) -> Outcome | None:
    """Trucks have used it and it is not in force, and the sender's side is yet to acknowledge that."""
    return None if ctx.issuer.authority in sides_to_tell(ctx.record) else Outcome.NOTHING_TO_ACKNOWLEDGE


def issue(ctx: Context) -> OfficialDocument:
    record, goods = issuing.issue(ctx), ctx.payload.get("goods", ())
    record = replace(record, codes=tuple(dict.fromkeys(line["hs"] for line in goods if "hs" in line)))
    if record.unit == kinds.MASS:
        open_lines(ctx.working, record.subject, goods, record.replaces)
    if "inspection" in ctx.payload:
        load = inspected_load(ctx)
        signed_before = (ctx.statement.iat_s + ctx.parameters.iat_skew_soft_s) * 1000 < load.load_changed_ms
        inspection = {"load": load.load_number - signed_before, **ctx.payload["inspection"]}
        record = replace(record, content=encode({**record.details(), "inspection": inspection}))
        ctx.working.put(record.key(record.subject), record)  # the movement reads it
        report_inspection(ctx, record.mrn, inspection)
    return record


def _upgraded(event: str, row: Transition) -> Transition:
    if event == "issue":
        return replace(row, effect=issue, guards=(*row.guards, inspected_load_is_current))
    return replace(
        row, guards=tuple(side_is_unaware if each is issuing.side_is_unaware else each for each in row.guards)
    )


_MAIN, *_OTHERS = DOCUMENT.machines
_ACKNOWLEDGE = "An officer has seen that trucks have used a document that is no longer in force."

DOCUMENT_2 = replace(
    DOCUMENT,
    version=2,
    machines=(
        replace(_MAIN, transitions={key: _upgraded(key[1], row) for key, row in _MAIN.transitions.items()}),
        *_OTHERS,
    ),
    schemas={
        **DOCUMENT.schemas,
        "issue": _ISSUE,
        "acknowledge": replace(DOCUMENT.schemas["acknowledge"], meaning=_ACKNOWLEDGE),
    },
)

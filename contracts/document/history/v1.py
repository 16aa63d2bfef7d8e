"""Version 1 of `document`: goods lines have no limits of their own, and an inspection does not reach its movement."""

from dataclasses import replace

from comity._contracts.document.history import v2, v3
from comity._contracts.document.payloads import GOODS_LINE, INSPECTION, MAX_GOODS_LINES, SCHEMAS
from comity._contracts.document.rules import issuing
from comity._contracts.kernel.earlier_versions import Formerly, earlier_version, with_field
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import Schema, list_of, map_of

_GOODS_LINE = with_field(GOODS_LINE, "hs", meaning="if any line has none, the document covers any goods")
_GOODS_LINE = with_field(_GOODS_LINE, "mass_g", meaning="net mass, for information")
_INSPECTION = Schema(tuple(each for each in INSPECTION.fields if each.name != "load"))
_INSPECTION = with_field(_INSPECTION, "mass_g", meaning="as weighed")
_ISSUE = with_field(
    SCHEMAS["issue"], "goods", type=list_of(map_of(_GOODS_LINE, name="covered goods"), 1, MAX_GOODS_LINES)
)
_ISSUE = with_field(_ISSUE, "inspection", type=map_of(_INSPECTION, name="inspection"))
_ACKNOWLEDGE = "An officer has seen that trucks are under way with a document that is no longer in force."


@refuses(Outcome.NOTHING_TO_ACKNOWLEDGE)
def side_is_unaware(ctx: Context) -> Outcome | None:
    """Trucks are under way with it although it is not in force, and the sender's side has not acknowledged that."""
    return None if ctx.issuer.authority in ctx.record.unaware_authorities() else Outcome.NOTHING_TO_ACKNOWLEDGE


DOCUMENT_1 = earlier_version(
    v2.DOCUMENT_2,
    SCHEMAS | {"issue": _ISSUE, "acknowledge": replace(SCHEMAS["acknowledge"], meaning=_ACKNOWLEDGE)},
    Formerly("issue", guards=v3.issue_guards(v2.fields_fit_kind), effect=issuing.issue),
    Formerly("acknowledge", guards=(side_is_unaware,)),
)

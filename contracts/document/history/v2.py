"""Version 2 of `document`: a certificate for goods cannot name its truck, and nobody acknowledges an overdraft."""

from dataclasses import replace

from comity._contracts.document.history import v3
from comity._contracts.document.payloads import SCHEMAS
from comity._contracts.document.recall import sides_to_tell
from comity._contracts.document.rules import acknowledgement, inspections, issuing, named_trucks, presenting, targets
from comity._contracts.kernel.earlier_versions import Formerly, earlier_version
from comity._contracts.kernel.machine import Context, refusals, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.tables import in_order

_ACKNOWLEDGE = "An officer has seen that trucks have used a document that is no longer in force."


@refuses(*refusals(issuing.fields_fit_kind))
def fields_fit_kind(ctx: Context) -> Outcome | None:
    """It has the quantity that its kind counts, and says whom or what it is for."""
    return issuing.fields_fault(ctx)


@refuses(*refusals(named_trucks.document_fits_consignment))
def document_fits_consignment(ctx: Context) -> Outcome | None:
    """The declaration or movement is the sender's own, may use the document, and does not have it yet."""
    return targets.consignment_fault(ctx)


@refuses(Outcome.NOTHING_TO_ACKNOWLEDGE)
def side_is_unaware(ctx: Context) -> Outcome | None:
    """Trucks have used it and it is not in force, and the sender's side is yet to acknowledge that."""
    return None if ctx.issuer.authority in sides_to_tell(ctx.record) else Outcome.NOTHING_TO_ACKNOWLEDGE


DOCUMENT_2 = earlier_version(
    v3.DOCUMENT_3,
    SCHEMAS | {"acknowledge": replace(SCHEMAS["acknowledge"], meaning=_ACKNOWLEDGE)},
    Formerly(
        "issue",
        guards=(*v3.issue_guards(fields_fit_kind), inspections.inspected_load_is_current),
        effect=in_order(issuing.issue, issuing.limit_goods_lines, inspections.record_inspection),
    ),
    Formerly("present", guards=(document_fits_consignment,), effect=presenting.add_to_target),
    Formerly("acknowledge", guards=(side_is_unaware,), effect=acknowledgement.record_acknowledgement),
)

"""Version 3 of the contract `document`: everything of version 2, and two rules that go with `escort` 6.

**A certificate for goods can name its truck**, by `mrn` in `issue` or `present`. No other truck can then use it, and
that truck uses no other certificate for those goods. A replacement keeps the truck.

**A document that a late ruling has overdrawn** waits for each side to acknowledge that.
"""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.document import contract
from comity._contracts.document.history import v2
from comity._contracts.document.rules import inspections, presenting, targets
from comity._contracts.document.rules.acknowledgement import acknowledge
from comity._contracts.document.rules.issuing import fields_fit_kind
from comity._contracts.document.rules.named_trucks import document_fits_consignment, for_truck, truck_can_use_it
from comity._contracts.document.rules.targets import names_truck, without_field
from comity._contracts.kernel.machine import Context, Guard, Transition, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.overdrafts import pass_on_mark, unaware_of_overdraft
from comity._contracts.official_documents.record import (
    OfficialDocument,
    load_document,
)


@refuses(Outcome.NOTHING_TO_ACKNOWLEDGE)
def side_is_unaware(ctx: Context) -> Outcome | None:
    """Trucks have used it, it is overdrawn or not in force, and the sender's side is yet to acknowledge that."""
    is_overdrawn = ctx.issuer.authority in unaware_of_overdraft(ctx.working, ctx.record)
    return None if is_overdrawn else v2.side_is_unaware(ctx)


def issue(ctx: Context) -> OfficialDocument:
    if targets.kind_of(ctx).applies_to != kinds.GOODS:
        return v2.issue(ctx)
    record = v2.issue(without_field(ctx, "mrn"))  # so that the carrier does not become a holder
    pass_on_mark(ctx.working, record)
    replaced = load_document(ctx.working, record.replaces) if record.replaces else None
    mrn = ctx.payload.get("mrn", replaced.mrn if replaced else "")
    return for_truck(ctx, record, mrn) if mrn else record


def present(ctx: Context) -> OfficialDocument:
    return for_truck(ctx, ctx.record, ctx.payload["mrn"]) if names_truck(ctx) else presenting.present(ctx)


_GUARDS: dict[Guard, tuple[Guard, ...]] = {
    contract.fields_fit_kind: (fields_fit_kind,),
    inspections.inspected_load_is_current: (inspections.inspected_load_is_current, truck_can_use_it),
    contract.document_fits_consignment: (document_fits_consignment, truck_can_use_it),
    v2.side_is_unaware: (side_is_unaware,),
}
_EFFECTS = {"issue": issue, "present": present, "acknowledge": acknowledge}


def _upgraded(event: str, row: Transition) -> Transition:
    own = tuple(guard for each in row.guards for guard in _GUARDS.get(each, (each,)))
    return replace(row, guards=own, effect=_EFFECTS.get(event, row.effect))


_MAIN, *_OTHERS = v2.DOCUMENT_2.machines
_ACKNOWLEDGE = "An officer has seen that trucks have used a document that is overdrawn or no longer in force."

DOCUMENT_3 = replace(
    v2.DOCUMENT_2,
    version=3,
    machines=(
        replace(_MAIN, transitions={key: _upgraded(key[1], row) for key, row in _MAIN.transitions.items()}),
        *_OTHERS,
    ),
    schemas={
        **v2.DOCUMENT_2.schemas,
        "acknowledge": replace(v2.DOCUMENT_2.schemas["acknowledge"], meaning=_ACKNOWLEDGE),
    },
)

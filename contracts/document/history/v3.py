"""Version 3 of `document`: a stopped document can be swapped, and one signer can fill a list of documents or notes."""

from comity._contracts.document.contract import DOCUMENT
from comity._contracts.document.payloads import SCHEMAS
from comity._contracts.document.rules import inspections, issuing, named_trucks, presenting
from comity._contracts.kernel.earlier_versions import Formerly, earlier_version
from comity._contracts.kernel.machine import Guard
from comity._contracts.kernel.notes import store_note
from comity._contracts.kernel.tables import in_order


def issue_guards(fields_fit_kind: Guard) -> tuple[Guard, ...]:
    return (
        issuing.sender_may_issue,
        issuing.id_matches_number,
        issuing.parties_are_known,
        fields_fit_kind,
        issuing.validity_fits_kind,
        issuing.consignment_is_known,
        issuing.replaced_document_is_own,
    )


DOCUMENT_3 = earlier_version(
    DOCUMENT,
    SCHEMAS,
    Formerly(
        "issue",
        guards=(
            *issue_guards(issuing.fields_fit_kind),
            inspections.inspected_load_is_current,
            named_trucks.truck_can_use_it,
        ),
        effect=in_order(
            issuing.issue, issuing.limit_goods_lines, inspections.record_inspection, named_trucks.give_truck
        ),
    ),
    Formerly(
        "present",
        guards=(named_trucks.document_fits_consignment, named_trucks.truck_can_use_it),
        effect=presenting.present,
    ),
    Formerly("note", effect=store_note),
)

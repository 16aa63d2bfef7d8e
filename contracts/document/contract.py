"""The contract `document`: certificates, approvals, inspection results and permits, recognised across the border.

One side's competent body issues a document, and the other side recognises or refuses it. Each side can suspend or
withdraw its own act. The issuer can also renew a document under its number, or replace it with another.

The kinds of document, and the goods that need them, are data that both authorities agree on
(`contracts.official_documents.kinds` and `requirements`). `declaration` checks the required documents at release.
`escort` checks them at the start and the handover, and writes off their quantities.

This is the whole table of the newest version. Each function is in the module of `rules` that it is named with, and
`payloads` has the fields. Earlier versions are in `history`.
"""

from comity._contracts.document.payloads import SCHEMAS
from comity._contracts.document.rules import (
    acknowledgement,
    inspections,
    issuing,
    named_trucks,
    notes,
    presenting,
    recognition,
    sides,
)
from comity._contracts.kernel.deferred import deferred_listing, deferred_view
from comity._contracts.kernel.machine import (
    ABSENT,
    AGENCY,
    CARRIER,
    DECLARANT,
    OFFICER,
    SYSTEM,
    Contract,
    DeadlineRule,
    Deadlines,
    Machine,
    RecordType,
    Subject,
)
from comity._contracts.kernel.notes import RECORDED, any_authority, notes_machine, reference_guard
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.reasons import reason_guard
from comity._contracts.kernel.tables import EventRow, in_order, senders_on, table
from comity._contracts.official_documents.ids import parse_document_id
from comity._contracts.official_documents.record import (
    EXPIRED,
    NONE,
    RECOGNISED,
    REFUSED,
    REPLACED,
    SUSPENDED,
    VALID,
    WITHDRAWN,
    OfficialDocument,
    document_readers,
    load_document,
)

_STATES = {
    VALID: "the issuing side vouches for it",
    SUSPENDED: "the issuing side does not vouch for it until it resumes it",
    EXPIRED: "its last day has passed",
    WITHDRAWN: "the issuing side has ended it",
    REPLACED: "another document has taken its place and its write-offs",
}
_RECOGNITIONS = {
    NONE: "the partner has not decided on this version",
    RECOGNISED: "the partner relies on it",
    REFUSED: "the partner does not recognise it",
    SUSPENDED: "the partner does not rely on it until it resumes its recognition",
    WITHDRAWN: "the partner no longer relies on it",
}


_ISSUER = (*senders_on(sides.issuing_agency, AGENCY), *senders_on(sides.issuing, OFFICER, SYSTEM))
_PARTNER = (*senders_on(sides.partner_agency, AGENCY), *senders_on(sides.partner, OFFICER, SYSTEM))
_CUSTOMS = senders_on(sides.either_side, OFFICER, SYSTEM)
_reason_is_given = reason_guard(Outcome.DOCUMENT_REASON_MISSING)

_DOCUMENT = table(
    EventRow(
        name="issue",
        states=(ABSENT,),
        senders=_ISSUER,
        guards=(
            issuing.sender_may_issue,
            issuing.id_matches_number,
            issuing.parties_are_known,
            issuing.fields_fit_kind,
            issuing.validity_fits_kind,
            issuing.consignment_is_known,
            issuing.replaced_document_is_own,
            inspections.inspected_load_is_current,
            named_trucks.truck_can_use_it,
            issuing.no_open_note_is_left_behind,
            presenting.sender_keeps_to_its_share,
        ),
        effect=presenting.recording_presenter(
            in_order(issuing.issue, issuing.limit_goods_lines, inspections.record_inspection, named_trucks.give_truck)
        ),
        to=(VALID,),
    ),
    EventRow(
        name="renew",
        states=(VALID, EXPIRED),
        senders=_ISSUER,
        guards=(issuing.sender_may_issue, issuing.validity_fits_kind),
        effect=issuing.renew,
        to=(VALID,),
    ),
    EventRow(
        name="suspend",
        states=(VALID,),
        senders=_ISSUER,
        guards=(_reason_is_given, issuing.sender_may_decide),
        effect=issuing.issuer_decides(SUSPENDED),
        to=(SUSPENDED,),
    ),
    EventRow(
        name="resume",
        states=(SUSPENDED,),
        senders=_ISSUER,
        guards=(_reason_is_given, issuing.sender_may_decide, issuing.signed_after_suspension),
        effect=issuing.issuer_decides(VALID),
        to=(VALID,),
    ),
    EventRow(
        name="withdraw",
        states=(VALID, SUSPENDED),
        senders=_ISSUER,
        guards=(_reason_is_given, issuing.sender_may_decide),
        effect=issuing.issuer_decides(WITHDRAWN),
        to=(WITHDRAWN,),
    ),
    EventRow(
        name="present",
        states=(VALID,),
        senders=(*senders_on(sides.holder, DECLARANT, CARRIER), *_CUSTOMS),
        guards=(
            named_trucks.document_fits_consignment,
            named_trucks.truck_can_use_it,
            presenting.no_stopped_document_is_displaced,
            presenting.sender_keeps_to_its_share,
        ),
        effect=presenting.recording_presenter(presenting.present),
    ),
    EventRow(
        name="acknowledge",
        states=(VALID, SUSPENDED, WITHDRAWN, EXPIRED),
        senders=_CUSTOMS,
        guards=(acknowledgement.side_is_unaware,),
        effect=acknowledgement.acknowledge,
    ),
)

_MAY_RECOGNISE = (
    recognition.document_has_not_ended,
    recognition.version_is_current,
    recognition.signed_after_last_decision,
)
_RECOGNITION = table(
    EventRow(
        name="recognise",
        states=(NONE, REFUSED, WITHDRAWN),
        senders=_PARTNER,
        guards=_MAY_RECOGNISE,
        effect=recognition.partner_decides(RECOGNISED),
        to=(RECOGNISED,),
    ),
    EventRow(
        name="waive",
        states=(NONE, RECOGNISED),
        senders=_PARTNER,
        guards=(inspections.inspection_can_be_relied_on,),
        effect=recognition.partner_decides(RECOGNISED, waived=True),
        to=(RECOGNISED,),
    ),
    EventRow(
        name="refuse",
        states=(NONE,),
        senders=_PARTNER,
        guards=(_reason_is_given, recognition.document_has_not_ended),
        effect=recognition.partner_decides(REFUSED),
        to=(REFUSED,),
    ),
    EventRow(
        name="suspend_recognition",
        states=(RECOGNISED,),
        senders=_PARTNER,
        guards=(_reason_is_given, recognition.document_has_not_ended),
        effect=recognition.partner_decides(SUSPENDED),
        to=(SUSPENDED,),
    ),
    EventRow(
        name="resume_recognition",
        states=(SUSPENDED,),
        senders=_PARTNER,
        guards=(_reason_is_given, *_MAY_RECOGNISE),
        effect=recognition.partner_decides(RECOGNISED),
        to=(RECOGNISED,),
    ),
    EventRow(
        name="withdraw_recognition",
        states=(RECOGNISED, SUSPENDED),
        senders=_PARTNER,
        guards=(_reason_is_given,),
        effect=recognition.partner_decides(WITHDRAWN),
        to=(WITHDRAWN,),
    ),
)

_NOTES = table(
    EventRow(
        name="note",
        states=(RECORDED,),
        senders=senders_on(any_authority, OFFICER, SYSTEM),
        guards=(reference_guard(Outcome.DOCUMENT_NOTE_REFERENCE_UNKNOWN),),
        effect=notes.note,
    ),
)

_EXPIRY = DeadlineRule(EXPIRED, "its last day has passed", issuing.expire)


DOCUMENT = Contract(
    name="document",
    version=4,
    title="Certificates, approvals, inspection results and permits of one side, recognised by the other",
    subject=Subject(parse_document_id, "document id"),
    record=RecordType(
        OfficialDocument,
        OfficialDocument.key,
        OfficialDocument.decode,
        load_document,
        deferred_view("official_documents.views:document_view"),
        document_readers,
    ),
    machines=(
        Machine(
            "document",
            _DOCUMENT,
            lambda record, payload: record.state,
            Outcome.DOCUMENT_TRANSITION_NOT_ALLOWED,
            _STATES,
            by_itself={(state, REPLACED): "another is issued in its place" for state in _STATES if state != REPLACED},
            ends=(REPLACED,),
        ),
        Machine(
            "recognition",
            _RECOGNITION,
            lambda record, payload: record.recognition,
            Outcome.DOCUMENT_RECOGNITION_NOT_ALLOWED,
            _RECOGNITIONS,
            begins=(NONE,),
            by_itself={(RECOGNISED, NONE): "the issuer renews it"},
        ),
        notes_machine(_NOTES, Outcome.DOCUMENT_TRANSITION_NOT_ALLOWED),
    ),
    schemas=SCHEMAS,
    unknown=Outcome.DOCUMENT_UNKNOWN,
    exists=Outcome.DOCUMENT_ALREADY_ISSUED,
    outcomes=range(520, 550),
    deadlines=Deadlines("document", lambda record: record.due_s, {VALID: _EXPIRY, SUSPENDED: _EXPIRY}),
    listing=deferred_listing("document.listing:LISTING"),
    sources=("ISPM 12 (phytosanitary certificates)", "WCO SAFE Framework of Standards (mutual recognition)"),
)

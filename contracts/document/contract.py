"""The contract `document`: certificates, approvals, inspection results and permits, recognised across the border.

One side's competent body issues a document, and the other side recognises or refuses it. Each side can suspend or
withdraw its own act. The issuer can also renew a document under its number, or replace it with another.

The kinds of document, and the goods that need them, are data that both authorities agree on
(`contracts.official_documents.kinds` and `requirements`). `declaration` checks the required documents at release.
`escort` checks them at the start and the handover, and writes off their quantities.
"""

from __future__ import annotations

from comity._contracts.document.payloads import SCHEMAS
from comity._contracts.document.rules import acknowledgement, inspections, issuing, presenting, sides, targets
from comity._contracts.document.rules import issuing as guards
from comity._contracts.document.rules import recognition as recognition_rules
from comity._contracts.kernel.deferred import deferred_listing, deferred_view
from comity._contracts.kernel.machine import (
    ABSENT,
    AGENCY,
    CARRIER,
    DECLARANT,
    OFFICER,
    SYSTEM,
    AllowedSender,
    Context,
    Contract,
    DeadlineRule,
    Deadlines,
    Guard,
    Machine,
    RecordType,
    Side,
    Subject,
    Transition,
    Transitions,
    refusals,
    refuses,
)
from comity._contracts.kernel.notes import with_notes
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.reasons import with_reason_codes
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


@refuses(*refusals(issuing.fields_fault))
def fields_fit_kind(ctx: Context) -> Outcome | None:
    """It has the quantity that its kind counts, and says whom or what it is for."""
    return issuing.fields_fault(ctx)


@refuses(*refusals(targets.consignment_fault))
def document_fits_consignment(ctx: Context) -> Outcome | None:
    """The declaration or movement is the sender's own, may use the document, and does not have it yet."""
    return targets.consignment_fault(ctx)


def _customs(side: Side) -> tuple[AllowedSender, ...]:
    return (AllowedSender(OFFICER, side), AllowedSender(SYSTEM, side))


_ISSUER = (AllowedSender(AGENCY, sides.issuing_agency), *_customs(sides.issuing))
_PARTNER = (AllowedSender(AGENCY, sides.partner_agency), *_customs(sides.partner))
_USERS = (AllowedSender(DECLARANT, sides.holder), AllowedSender(CARRIER, sides.holder), *_customs(sides.either_side))

_ISSUE_GUARDS = (
    guards.sender_may_issue,
    guards.id_matches_number,
    guards.parties_are_known,
    fields_fit_kind,
    guards.validity_fits_kind,
    guards.consignment_is_known,
    guards.replaced_document_is_own,
)
_RENEW = Transition(_ISSUER, issuing.renew, (VALID,), (guards.sender_may_issue, guards.validity_fits_kind))


def _issuer_row(state: str, *conditions: Guard) -> Transition:
    return Transition(_ISSUER, issuing.issuer_decides(state), (state,), (guards.sender_may_decide, *conditions))


def _partner_row(recognition: str, *conditions: Guard) -> Transition:
    return Transition(_PARTNER, recognition_rules.partner_decides(recognition), (recognition,), conditions)


TRANSITIONS: Transitions = {
    (ABSENT, "issue"): Transition(_ISSUER, issuing.issue, (VALID,), _ISSUE_GUARDS),
    (VALID, "renew"): _RENEW,
    (EXPIRED, "renew"): _RENEW,
    (VALID, "suspend"): _issuer_row(SUSPENDED),
    (SUSPENDED, "resume"): _issuer_row(VALID, guards.signed_after_suspension),
    (VALID, "withdraw"): _issuer_row(WITHDRAWN),
    (SUSPENDED, "withdraw"): _issuer_row(WITHDRAWN),
    (VALID, "present"): Transition(_USERS, presenting.present, (VALID,), (document_fits_consignment,)),
    **{
        (state, "acknowledge"): Transition(
            _customs(sides.either_side), acknowledgement.record_acknowledgement, (state,), (guards.side_is_unaware,)
        )
        for state in (VALID, SUSPENDED, WITHDRAWN, EXPIRED)
    },
}

_RECOGNISE = _partner_row(
    RECOGNISED,
    recognition_rules.document_has_not_ended,
    recognition_rules.version_is_current,
    recognition_rules.signed_after_last_decision,
)
_WAIVE = Transition(
    _PARTNER,
    recognition_rules.partner_decides(RECOGNISED, waived=True),
    (RECOGNISED,),
    (inspections.inspection_can_be_relied_on,),
)
RECOGNITION_TRANSITIONS: Transitions = {
    (NONE, "recognise"): _RECOGNISE,
    (REFUSED, "recognise"): _RECOGNISE,
    (WITHDRAWN, "recognise"): _RECOGNISE,
    (NONE, "waive"): _WAIVE,
    (RECOGNISED, "waive"): _WAIVE,
    (NONE, "refuse"): _partner_row(REFUSED, recognition_rules.document_has_not_ended),
    (RECOGNISED, "suspend_recognition"): _partner_row(SUSPENDED, recognition_rules.document_has_not_ended),
    (SUSPENDED, "resume_recognition"): _RECOGNISE,
    (RECOGNISED, "withdraw_recognition"): _partner_row(WITHDRAWN),
    (SUSPENDED, "withdraw_recognition"): _partner_row(WITHDRAWN),
}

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
_EXPIRY = DeadlineRule(EXPIRED, "its last day has passed", issuing.expire)

_WITHOUT_NOTES = Contract(
    name="document",
    version=1,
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
            TRANSITIONS,
            lambda record, payload: record.state,
            Outcome.DOCUMENT_TRANSITION_NOT_ALLOWED,
            _STATES,
            by_itself={(state, REPLACED): "another is issued in its place" for state in _STATES if state != REPLACED},
            ends=(REPLACED,),
        ),
        Machine(
            "recognition",
            RECOGNITION_TRANSITIONS,
            lambda record, payload: record.recognition,
            Outcome.DOCUMENT_RECOGNITION_NOT_ALLOWED,
            _RECOGNITIONS,
            begins=(NONE,),
            by_itself={(RECOGNISED, NONE): "the issuer renews it"},
        ),
    ),
    schemas=SCHEMAS,
    unknown=Outcome.DOCUMENT_UNKNOWN,
    exists=Outcome.DOCUMENT_ALREADY_ISSUED,
    outcomes=range(520, 550),
    deadlines=Deadlines("document", lambda record: record.due_s, {VALID: _EXPIRY, SUSPENDED: _EXPIRY}),
    listing=deferred_listing("document.listing:LISTING"),
    sources=("ISPM 12 (phytosanitary certificates)", "WCO SAFE Framework of Standards (mutual recognition)"),
)
DOCUMENT = with_notes(
    with_reason_codes(_WITHOUT_NOTES, Outcome.DOCUMENT_REASON_MISSING), Outcome.DOCUMENT_NOTE_REFERENCE_UNKNOWN
)

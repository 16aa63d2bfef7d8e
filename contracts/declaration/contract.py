"""The contract `declaration`: one electronic declaration, and its recognition by the other authority.

This is the whole table of the newest version. The subject is the UCR. The home authority, which received the
declaration, decides its *status*. The partner, which is the other authority, decides its *recognition*, which is valid
for one version of the content only. The partner also records its own *import* declarations, each in a state of its own.

A row names an event's states, its senders, its guards and its effect. Guards are asked in order, and the first that
objects rejects the statement. An effect with `in_order` has several steps. Each function is in the module of `rules`
that it is named with, and `payloads` has the fields. Earlier versions are in `history`.
"""

from functools import cache

from comity._contracts.declaration import additions
from comity._contracts.declaration.payloads import SCHEMAS
from comity._contracts.declaration.record import (
    ACCEPTED,
    CLEARED,
    INVALIDATED,
    LODGED,
    NONE,
    RECOGNISED,
    REFUSED,
    REGISTERED,
    REJECTED,
    RELEASED,
    SUSPENDED,
    UNDER_CONTROL,
    WITHDRAWN,
    Declaration,
    declaration_key,
    decode_declaration,
    load_declaration,
)
from comity._contracts.declaration.rules import (
    amendments,
    content,
    decisions,
    exits,
    freeing,
    import_trucks,
    imports,
    lodging,
    movements,
    notes,
    number_corrections,
    numbers,
    procedures,
    recognition,
    refusals,
    representation,
    sealed_groups,
    shared_numbers,
    sides,
)
from comity._contracts.declaration.rules.amendments import track_content
from comity._contracts.declaration.rules.decisions import reason_is_given, subject_is_current
from comity._contracts.declaration.rules.movements import Movements
from comity._contracts.governance.legal_basis import legal_basis_is_valid_today
from comity._contracts.kernel.deferred import deferred_listing, deferred_view
from comity._contracts.kernel.identifiers import parse_ucr
from comity._contracts.kernel.machine import (
    ABSENT,
    DECLARANT,
    OFFICER,
    SYSTEM,
    Contract,
    Machine,
    RecordType,
    Subject,
    Transitions,
)
from comity._contracts.kernel.notes import RECORDED, any_authority, notes_machine
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.tables import EventRow, in_order, senders_on, table

_STATUSES = {
    LODGED: "lodged by the declarant; not yet reviewed by the home authority",
    REGISTERED: "entered in the home authority's register",
    ACCEPTED: "complete and in force, with the home authority's number; the goods may be controlled or released",
    UNDER_CONTROL: "the home authority is inspecting the documents or the goods",
    RELEASED: "the goods may leave; a movement may be planned with it",
    CLEARED: "the procedure is over",
    REJECTED: "not registered, for the reasons given",
    REFUSED: "release refused, for the reasons given",
    INVALIDATED: "cancelled; it no longer has any effect",
}
_RECOGNITIONS = {
    NONE: "the partner has not decided on this version of the content",
    RECOGNISED: "the partner accepts the home authority's decision",
    REFUSED: "the partner does not recognise this version",
    SUSPENDED: "recognised before; the recognition has no effect until the partner resumes it",
    WITHDRAWN: "the recognition of this version was withdrawn",
}
_IMPORT_STATES = {
    NONE: "the partner has recorded no import declaration with this number",
    additions.DECLARED: "entered in the partner's system under this number",
    additions.UNDER_CONTROL: "the partner examines the documents or the goods",
    additions.RELEASED_ON_GUARANTEE: "the goods are released against a guarantee",
    additions.RELEASED: "the goods are released",
    additions.CLEARED: "the import procedure is over",
    additions.CANCELLED: "withdrawn, refused or recorded by mistake; its figures no longer count",
}

# Officers and systems of the authority that the record names as `home`, or as `partner`.
_HOME = senders_on(sides.home, OFFICER, SYSTEM)
_PARTNER = senders_on(sides.partner, OFFICER, SYSTEM)
_LODGER = senders_on(sides.lodger, DECLARANT)
_LODGER_OR_ITS_SYSTEM = (*_LODGER, *senders_on(sides.home, SYSTEM))
_BEFORE_RELEASE = (LODGED, REGISTERED, ACCEPTED, UNDER_CONTROL)
_AFTER_CORRECTION = (sealed_groups.remember_sealed_kinds, notes.drop_harmless_note, notes.note_discarded_amendment)
_IMPORT_IS_IN_FORCE = tuple(state for state in _IMPORT_STATES if state not in (NONE, additions.CANCELLED))


def _up_to_release() -> Transitions:
    return table(
        EventRow(
            name="lodge",
            states=(ABSENT,),
            senders=senders_on(sides.home, DECLARANT, SYSTEM, OFFICER),
            guards=(
                lodging.partner_is_not_home,
                lodging.authorities_are_known,
                lodging.carrier_is_known,
                *content.IS_VALID,
                representation.declarant_signs_or_is_represented,
                content.masses_are_possible,
            ),
            effect=lodging.lodge,
            to=(LODGED,),
        ),
        EventRow(name="register", states=(LODGED,), senders=_HOME, effect=decisions.register, to=(REGISTERED,)),
        EventRow(
            name="reject",
            states=(LODGED, REGISTERED),
            senders=_HOME,
            guards=(reason_is_given,),
            effect=in_order(decisions.reject, decisions.remember_status, track_content),
            to=(REJECTED,),
        ),
        EventRow(
            name="accept",
            states=(REGISTERED,),
            senders=_HOME,
            guards=(numbers.number_can_be_given,),
            effect=decisions.accept,
            to=(ACCEPTED,),
        ),
        EventRow(
            name="control",
            states=(ACCEPTED,),
            senders=_HOME,
            guards=(subject_is_current,),
            effect=decisions.control,
            to=(UNDER_CONTROL,),
        ),
        EventRow(
            name="control_result",
            states=(UNDER_CONTROL,),
            senders=_HOME,
            guards=(
                subject_is_current,
                amendments.correction_fits_result,
                *content.IS_VALID,
                sealed_groups.sealed_groups_stay_sealed,
                content.masses_are_possible,
            ),
            effect=in_order(amendments.control_result, track_content, *_AFTER_CORRECTION),
            to=(ACCEPTED,),
        ),
        EventRow(
            name="refuse",
            states=(UNDER_CONTROL, ACCEPTED),
            senders=_HOME,
            guards=(subject_is_current, reason_is_given),
            effect=in_order(decisions.refuse, decisions.remember_status, track_content),
            to=(REFUSED,),
        ),
    )


def _new_versions(escort: Movements) -> Transitions:
    answers_it = (amendments.amendment_is_pending, subject_is_current, numbers.number_is_given_once)
    movements_can_follow = movements.within_limit(escort.can_follow_and_carry)
    follow_movements = movements.following(escort)
    # A new version that lacks a document of the crossing undoes the clearance.
    after_release = {RELEASED: (RELEASED,), CLEARED: (CLEARED, RELEASED)}
    return table(
        EventRow(
            name="request_amendment",
            states=(REGISTERED, ACCEPTED, RELEASED, CLEARED),
            senders=_LODGER_OR_ITS_SYSTEM,
            guards=(
                amendments.no_amendment_is_pending,
                *content.IS_VALID,
                representation.declarant_signs_or_is_represented,
                sealed_groups.sealed_groups_stay_sealed,
                content.masses_are_possible,
            ),
            effect=in_order(amendments.request_amendment, track_content, sealed_groups.remember_sealed_kinds),
        ),
        EventRow(
            name="accept_amendment",
            states=(REGISTERED, ACCEPTED),
            senders=_HOME,
            guards=answers_it,
            effect=in_order(amendments.accept_amendment, track_content, notes.drop_harmless_note),
            to=(ACCEPTED,),
        ),
        EventRow(
            name="accept_amendment",
            states=(RELEASED, CLEARED),
            senders=_HOME,
            guards=(*answers_it, movements_can_follow),
            effect=in_order(amendments.accept_after_release, track_content, follow_movements, notes.drop_harmless_note),
            to=after_release,
        ),
        EventRow(
            name="refuse_amendment",
            states=(REGISTERED, ACCEPTED),
            senders=_HOME,
            guards=(reason_is_given, *answers_it),
            effect=in_order(amendments.refuse_amendment, track_content),
            to=(ACCEPTED,),
        ),
        EventRow(
            name="refuse_amendment",
            states=(RELEASED, CLEARED),
            senders=_HOME,
            guards=(reason_is_given, *answers_it),
            effect=in_order(amendments.refuse_after_release, track_content),
        ),
        EventRow(
            name="correct",
            states=(RELEASED, CLEARED),
            senders=_HOME,
            guards=(
                subject_is_current,
                reason_is_given,
                *content.IS_VALID,
                sealed_groups.sealed_groups_stay_sealed,
                movements_can_follow,
                content.masses_are_possible,
            ),
            effect=in_order(amendments.correct, track_content, follow_movements, *_AFTER_CORRECTION),
            to=after_release,
        ),
    )


def _release_and_end(escort: Movements) -> Transitions:
    invalidate = in_order(decisions.invalidate, decisions.remember_status, track_content)
    return table(
        EventRow(
            name="release",
            states=(ACCEPTED,),
            senders=_HOME,
            guards=(
                subject_is_current,
                amendments.no_amendment_is_pending,
                decisions.no_invalidation_is_requested,
                decisions.documents_cover_the_goods,
            ),
            effect=decisions.release,
            to=(RELEASED,),
        ),
        EventRow(
            name="clear",
            states=(RELEASED,),
            senders=_HOME,
            guards=(
                subject_is_current,
                exits.nothing_is_on_a_vehicle,
                exits.exits_account_for_the_goods,
                movements.documents_covered(escort.uncovered_crossing),
            ),
            effect=in_order(exits.clear, decisions.remember_status, movements.following(escort)),
            to=(CLEARED,),
        ),
        EventRow(
            name="request_invalidation",
            states=(*_BEFORE_RELEASE, RELEASED),
            senders=_LODGER_OR_ITS_SYSTEM,
            guards=(decisions.no_invalidation_is_requested, representation.declarant_signs_or_is_represented),
            effect=decisions.request_invalidation,
        ),
        EventRow(
            name="refuse_invalidation",
            states=(*_BEFORE_RELEASE, RELEASED),
            senders=_HOME,
            guards=(reason_is_given, decisions.invalidation_is_requested),
            effect=decisions.refuse_invalidation,
        ),
        EventRow(
            name="invalidate",
            states=_BEFORE_RELEASE,
            senders=_HOME,
            guards=(reason_is_given, decisions.invalidation_is_requested),
            effect=invalidate,
            to=(INVALIDATED,),
        ),
        EventRow(
            name="invalidate",
            states=(RELEASED,),
            senders=_HOME,
            guards=(reason_is_given, exits.nothing_is_on_a_vehicle, exits.nothing_has_left),
            effect=invalidate,
            to=(INVALIDATED,),
        ),
    )


def _corrections() -> Transitions:
    return table(
        EventRow(
            name="reopen",
            states=(RELEASED,),
            senders=senders_on(sides.home, OFFICER),
            guards=(reason_is_given, exits.nothing_is_on_a_vehicle, exits.nothing_has_left),
            effect=decisions.reopen,
            to=(ACCEPTED,),
        ),
        EventRow(
            name="reopen",
            states=(REJECTED, REFUSED, INVALIDATED, CLEARED),
            senders=senders_on(sides.home, OFFICER),
            guards=(reason_is_given,),
            effect=decisions.reopen,
            to={
                REJECTED: (LODGED, REGISTERED),
                REFUSED: (ACCEPTED, UNDER_CONTROL, REGISTERED),
                INVALIDATED: (*_BEFORE_RELEASE, RELEASED),
                CLEARED: (RELEASED,),
            },
        ),
        EventRow(
            name="name_carrier",
            states=tuple(_STATUSES),
            senders=(*_LODGER, *_HOME),
            guards=(reason_is_given, lodging.carrier_is_known, lodging.carrier_is_another),
            effect=lodging.name_carrier,
        ),
        EventRow(
            name="correct_number",
            states=(REGISTERED, ACCEPTED, UNDER_CONTROL, RELEASED, CLEARED, REFUSED, INVALIDATED),
            senders=(*_HOME, *_PARTNER),
            guards=(
                reason_is_given,
                number_corrections.declaration_has_wrong_number,
                number_corrections.corrected_number_is_free_or_shared,
            ),
            effect=in_order(
                shared_numbers.keeping_other_exports(number_corrections.correct_number),
                number_corrections.renumber_import,
                imports.keep_cancellations,
                import_trucks.detach_renumbered_import,
                sealed_groups.remember_renumbered_import,
            ),
        ),
        EventRow(
            name="attach",
            states=tuple(_STATUSES),
            senders=(*_LODGER, *_HOME, *_PARTNER),
            guards=(lodging.attachments_are_new_and_fit,),
            effect=lodging.attach,
        ),
    )


def _recognition(escort: Movements) -> Transitions:
    may_rely = (decisions.version_is_current, decisions.declaration_is_accepted, legal_basis_is_valid_today)
    may_recognise = (*may_rely, shared_numbers.number_is_free_or_shared, recognition.legal_basis_is_not_struck)
    follow_ups = (recognition.remember_gap, movements.following(escort))
    recognise = in_order(shared_numbers.keeping_other_exports(recognition.recognise), *follow_ups)
    return table(
        EventRow(
            name="recognise",
            states=(NONE, REFUSED, WITHDRAWN),
            senders=_PARTNER,
            guards=(reason_is_given, *may_recognise),
            effect=recognise,
            to=(RECOGNISED,),
        ),
        EventRow(
            name="recognise",
            states=(RECOGNISED,),
            senders=_PARTNER,
            guards=(reason_is_given, recognition.present_basis_is_struck, *may_recognise),
            effect=recognise,
        ),
        EventRow(
            name="refuse_recognition",
            states=(NONE,),
            senders=_PARTNER,
            guards=(reason_is_given, decisions.version_is_current, decisions.declaration_is_accepted),
            effect=in_order(recognition.refuse_recognition, recognition.remember_gap),
            to=(REFUSED,),
        ),
        EventRow(
            name="suspend_recognition",
            states=(RECOGNISED,),
            senders=_PARTNER,
            guards=(reason_is_given, decisions.version_is_current),
            effect=in_order(recognition.suspend_recognition, recognition.remember_gap),
            to=(SUSPENDED,),
        ),
        EventRow(
            name="resume_recognition",
            states=(SUSPENDED,),
            senders=_PARTNER,
            guards=(reason_is_given, *may_rely, recognition.legal_basis_is_not_struck),
            effect=in_order(recognition.recognise, *follow_ups),
            to=(RECOGNISED,),
        ),
        EventRow(
            name="withdraw_recognition",
            states=(RECOGNISED, SUSPENDED),
            senders=_PARTNER,
            guards=(reason_is_given, decisions.version_is_current),
            effect=in_order(recognition.withdraw_recognition, recognition.remember_gap),
            to=(WITHDRAWN,),
        ),
    )


def _import_procedure() -> Transitions:
    control = in_order(imports.control_import, imports.keep_cancellations)
    release = in_order(imports.release_import, imports.keep_cancellations, freeing.count_refusal)
    return table(
        EventRow(
            name="declare_import",
            states=(NONE, additions.CANCELLED),
            senders=_PARTNER,
            guards=(
                decisions.declaration_is_accepted,
                imports.receipt_is_not_outdated,
                imports.named_version_is_current,
                shared_numbers.number_is_free_or_shared,
                imports.figures_are_well_formed,
                sealed_groups.sealed_prices_stay_sealed,
                imports.declaration_fits,
                content.masses_are_possible,
                procedures.procedure_fits_figures,
                sealed_groups.shared_values_stay_sealed,
            ),
            effect=shared_numbers.keeping_other_exports(imports.declare_import),
            to=(additions.DECLARED,),
        ),
        EventRow(
            name="control_import",
            states=(additions.DECLARED, additions.RELEASED_ON_GUARANTEE, additions.RELEASED),
            senders=_PARTNER,
            guards=(imports.receipt_is_not_outdated, procedures.refusal_is_not_approved),
            effect=control,
            to=(additions.UNDER_CONTROL,),
        ),
        EventRow(
            name="control_import",
            states=(additions.UNDER_CONTROL,),
            senders=_PARTNER,
            guards=(imports.receipt_is_not_outdated, imports.control_is_new, procedures.refusal_is_not_approved),
            effect=control,
        ),
        EventRow(
            name="release_import",
            states=(additions.DECLARED, additions.UNDER_CONTROL),
            senders=_PARTNER,
            guards=(imports.receipt_is_not_outdated,),
            effect=release,
            to=(additions.RELEASED, additions.RELEASED_ON_GUARANTEE),
        ),
        EventRow(
            name="release_import",
            states=(additions.RELEASED_ON_GUARANTEE,),
            senders=_PARTNER,
            guards=(imports.receipt_is_not_outdated, imports.release_is_final),
            effect=release,
            to=(additions.RELEASED,),
        ),
        EventRow(
            name="clear_import",
            states=(additions.RELEASED_ON_GUARANTEE, additions.RELEASED),
            senders=_PARTNER,
            guards=(imports.receipt_is_not_outdated,),
            effect=in_order(imports.clear_import, imports.keep_cancellations),
            to=(additions.CLEARED,),
        ),
    )


def _import_changes(escort: Movements) -> Transitions:
    return table(
        EventRow(
            name="amend_import",
            states=_IMPORT_IS_IN_FORCE,
            senders=_PARTNER,
            guards=(
                imports.figures_are_well_formed,
                sealed_groups.sealed_prices_stay_sealed,
                imports.amendment_fits,
                imports.figures_are_new,
                content.masses_are_possible,
                procedures.procedure_fits_figures,
                procedures.procedure_changes_expressly,
                sealed_groups.shared_values_stay_sealed,
            ),
            effect=in_order(
                imports.amend_import,
                imports.keep_cancellations,
                sealed_groups.remember_sealed_import,
                sealed_groups.remember_sealed_number,
                notes.note_amended_figures,
                freeing.count_refusal,
            ),
        ),
        EventRow(
            name="cancel_import",
            states=_IMPORT_IS_IN_FORCE,
            senders=_PARTNER,
            guards=(reason_is_given, imports.receipt_is_not_outdated, refusals.system_keeps_approved_refusal),
            effect=in_order(
                # The figures go, and this export gives up the number. Other exports that share it keep it.
                shared_numbers.keeping_other_exports(imports.cancel_import),
                imports.keep_cancellations,
                refusals.recording_refusal(has_crossed=escort.is_with_destination),
                # Values that the figures had sealed stay sealed under this number.
                sealed_groups.remember_sealed_import,
                sealed_groups.remember_sealed_number,
                # A refusal that names a truck puts the export's other trucks in doubt, until `free_trucks`.
                freeing.count_refusal,
            ),
            to=(additions.CANCELLED,),
        ),
        EventRow(
            name="assign_import",
            states=(*_IMPORT_IS_IN_FORCE, additions.CANCELLED),
            senders=_PARTNER,
            guards=(
                import_trucks.assignment_is_possible,
                import_trucks.assignment_fits,
                import_trucks.carried(escort.carries_declaration),
                refusals.officer_replaces_lost_list,
                refusals.freed_trucks_are_listed,
                refusals.empty_list_guard(escort.carries_declaration),
            ),
            effect=in_order(import_trucks.assign_import, refusals.restore_receipt, freeing.count_refusal),
        ),
    )


def _freeing(escort: Movements) -> Transitions:
    return table(
        EventRow(
            name="free_trucks",
            states=tuple(_STATUSES),
            senders=_PARTNER,
            guards=(
                freeing.movements_record_objections,
                freeing.signer_saw_every_objection,
                freeing.frees_further_trucks(escort.handover_time_ms),
            ),
            effect=freeing.freeing_trucks(escort.handover_time_ms),
        ),
    )


def _notes() -> Transitions:
    return table(
        EventRow(
            name="note",
            states=(RECORDED,),
            senders=senders_on(any_authority, OFFICER, SYSTEM),
            guards=(
                notes.note_refers_to_what_exists,
                notes.text_is_not_reserved,
                notes.only_officer_declines_retraction,
            ),
            effect=in_order(notes.note, notes.drop_harmless_note),
        ),
        EventRow(
            name="retract_note",
            states=(RECORDED,),
            senders=senders_on(any_authority, OFFICER),
            guards=(reason_is_given, notes.note_can_be_retracted),
            effect=in_order(notes.retract_note, notes.drop_harmless_note),
        ),
    )


def _visible_to(record: Declaration) -> frozenset[str]:
    """Return the participants who may read the declaration: its declarant and carrier."""
    return frozenset(filter(None, (record.declarant, record.carrier)))


@cache
def declaration(escort: Movements) -> Contract:
    """Return the contract, which asks `escort` about the movements of a declaration."""
    status = Machine(
        "status",
        _up_to_release() | _new_versions(escort) | _release_and_end(escort) | _corrections() | _freeing(escort),
        lambda record, payload: record.status,
        Outcome.DECLARATION_TRANSITION_NOT_ALLOWED,
        _STATUSES,
        by_itself={(CLEARED, RELEASED): "goods that had left have returned to the departure side"},
    )
    recognised = Machine(
        "recognition",
        _recognition(escort),
        lambda record, payload: record.recognition.state,
        Outcome.RECOGNITION_TRANSITION_NOT_ALLOWED,
        _RECOGNITIONS,
        begins=(NONE,),
        by_itself={(state, NONE): "the content has a new version" for state in _RECOGNITIONS if state != NONE},
    )
    imported = Machine(
        "import",
        _import_procedure() | _import_changes(escort),
        imports.import_state,
        Outcome.IMPORT_TRANSITION_NOT_ALLOWED,
        _IMPORT_STATES,
        begins=(NONE,),
    )
    return Contract(
        name="declaration",
        version=7,
        title="One electronic declaration, and the other side's recognition of it",
        subject=Subject(parse_ucr, "UCR"),
        listing=deferred_listing("declaration.listing:LISTING"),
        record=RecordType(
            Declaration,
            declaration_key,
            decode_declaration,
            load_declaration,
            deferred_view("declaration.views:declaration_view"),
            _visible_to,
        ),
        machines=(status, recognised, imported, notes_machine(_notes(), status.not_allowed)),
        schemas=SCHEMAS,
        unknown=Outcome.DECLARATION_UNKNOWN,
        exists=Outcome.DECLARATION_ALREADY_LODGED,
        outcomes=range(200, 300),
        sources=("Revised Kyoto Convention, General Annex, chapter 3", "WCO Data Model 3.6"),
    )

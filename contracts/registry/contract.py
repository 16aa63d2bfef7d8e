"""The contract `registry`: who may sign, with which key, in which roles.

An authority's registrar enrols a participant, which then belongs to that authority and has roles and keys. A key has a
validity period and a state: active, suspended or revoked. A lost key is suspended at once, by any officer of its side.
Only a registrar resumes or revokes it.

This is the whole table of the newest version. Each function is in the module of `rules` that it is named with, and
`payloads` has the fields. Earlier versions are in `history`.
"""

from collections.abc import Mapping
from typing import Any

from comity._contracts.kernel.deferred import deferred_listing, deferred_view
from comity._contracts.kernel.identifiers import parse_participant_id
from comity._contracts.kernel.machine import ABSENT, OFFICER, REGISTRAR, Contract, Machine, RecordType, Subject
from comity._contracts.kernel.notes import RECORDED, any_authority, notes_machine, reference_guard, store_note
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.tables import EventRow, senders_on, table
from comity._contracts.registry.payloads import SCHEMAS
from comity._contracts.registry.record import (
    ACTIVE,
    ENROLLED,
    REVOKED,
    SUSPENDED,
    Participant,
    decode_participant,
    load_participant,
    participant_key,
)
from comity._contracts.registry.rules import keys, main_registrar, participants, sides

_REGISTRAR = senders_on(sides.own_authority, REGISTRAR)
_REGISTRAR_OR_OFFICER = (*_REGISTRAR, *senders_on(sides.colleague, OFFICER))

_PARTICIPANTS = table(
    EventRow(
        name="enrol",
        states=(ABSENT,),
        senders=_REGISTRAR,
        guards=(
            participants.namespace_is_own,
            keys.key_is_canonical,
            keys.key_is_new_in_any_encoding,
            keys.validity_is_plausible,
            participants.post_is_valid_for_enrolment,
            participants.kinds_are_known_and_for_an_agency,
            participants.steps_are_for_a_terminal,
        ),
        effect=participants.enrol,
        to=(ENROLLED,),
    ),
    EventRow(
        name="register",
        states=(ABSENT,),
        senders=_REGISTRAR_OR_OFFICER,
        guards=(participants.namespace_is_own,),
        effect=participants.register,
        to=(ENROLLED,),
    ),
    EventRow(
        name="rotate",
        states=(ENROLLED,),
        senders=_REGISTRAR,
        guards=(
            main_registrar.key_is_not_governed,
            keys.key_is_canonical,
            keys.key_is_new_in_any_encoding,
            keys.validity_is_plausible,
            keys.replaced_key_belongs_to_participant,
            keys.a_key_can_be_added,
            main_registrar.the_registrar_keeps_a_key,
        ),
        effect=keys.rotate,
    ),
    EventRow(
        name="publish_envelope_key",
        states=(ENROLLED,),
        senders=_REGISTRAR,
        guards=(main_registrar.authority_matches_registrar, main_registrar.envelope_key_is_new),
        effect=main_registrar.publish_envelope_key,
    ),
    EventRow(
        name="change_roles",
        states=(ENROLLED,),
        senders=_REGISTRAR,
        guards=(main_registrar.the_registrar_keeps_its_role,),
        effect=participants.change_roles,
    ),
    EventRow(
        name="suspend_all",
        states=(ENROLLED,),
        senders=_REGISTRAR,
        guards=(main_registrar.participant_is_not_main_registrar, keys.a_key_can_be_suspended),
        effect=keys.suspend_all,
    ),
    EventRow(
        name="revoke_all",
        states=(ENROLLED,),
        senders=_REGISTRAR,
        guards=(main_registrar.participant_is_not_main_registrar, keys.a_key_can_be_revoked),
        effect=keys.revoke_all,
    ),
    EventRow(name="describe", states=(ENROLLED,), senders=_REGISTRAR, effect=participants.describe),
    EventRow(
        name="assign_post",
        states=(ENROLLED,),
        senders=_REGISTRAR,
        guards=(participants.post_is_valid_for_terminal,),
        effect=participants.assign_post,
    ),
    EventRow(
        name="succeed",
        states=(ENROLLED,),
        senders=_REGISTRAR,
        guards=(participants.successor_is_a_declarant_here,),
        effect=participants.succeed,
    ),
    EventRow(
        name="assign_kinds",
        states=(ENROLLED,),
        senders=_REGISTRAR,
        guards=(participants.kinds_are_known_and_for_an_agency,),
        effect=participants.assign_kinds,
    ),
    EventRow(
        name="strike_basis",
        states=(ENROLLED,),
        senders=_REGISTRAR,
        guards=(main_registrar.subject_is_main_registrar,),
        effect=main_registrar.strike_basis,
    ),
    EventRow(
        name="assign_steps",
        states=(ENROLLED,),
        senders=_REGISTRAR,
        guards=(participants.steps_are_for_a_terminal,),
        effect=participants.assign_steps,
    ),
    EventRow(
        name="require_steps",
        states=(ENROLLED,),
        senders=_REGISTRAR,
        guards=(main_registrar.subject_is_main_registrar,),
        effect=main_registrar.require_steps,
    ),
)

_KEYS = table(
    EventRow(
        name="suspend",
        states=(ACTIVE,),
        senders=_REGISTRAR_OR_OFFICER,
        guards=(main_registrar.a_registrar_key_is_left,),
        effect=keys.suspend,
        to=(SUSPENDED,),
    ),
    EventRow(name="resume", states=(SUSPENDED,), senders=_REGISTRAR, effect=keys.resume, to=(ACTIVE,)),
    EventRow(
        name="revoke",
        states=(ACTIVE,),
        senders=_REGISTRAR,
        guards=(main_registrar.a_registrar_key_is_left,),
        effect=keys.revoke,
        to=(REVOKED,),
    ),
    EventRow(name="revoke", states=(SUSPENDED,), senders=_REGISTRAR, effect=keys.revoke, to=(REVOKED,)),
)

_NOTES = table(
    EventRow(
        name="note",
        states=(RECORDED,),
        senders=senders_on(any_authority, REGISTRAR, OFFICER),
        guards=(reference_guard(Outcome.PARTICIPANT_NOTE_REFERENCE_UNKNOWN),),
        effect=store_note,
    ),
)


def _key_state_of(record: Participant, payload: Mapping[str, Any]) -> str | Outcome:
    key = record.key(payload["kid"])
    return Outcome.KEY_NOT_OF_PARTICIPANT if key is None else key.state


REGISTRY = Contract(
    name="registry",
    version=5,
    title="Who may sign, with which key, in which roles",
    subject=Subject(parse_participant_id, "participant id"),
    listing=deferred_listing("registry.listing:LISTING"),
    record=RecordType(
        Participant,
        participant_key,
        decode_participant,
        load_participant,
        deferred_view("registry.views:participant_view"),
        lambda participant: frozenset((participant.id,)),
    ),
    machines=(
        Machine(
            "participant",
            _PARTICIPANTS,
            lambda record, payload: ENROLLED,
            Outcome.REGISTRY_TRANSITION_NOT_ALLOWED,
            {ENROLLED: "known to the ledger, with at least one key"},
        ),
        Machine(
            "key",
            _KEYS,
            _key_state_of,
            Outcome.REGISTRY_TRANSITION_NOT_ALLOWED,
            {
                ACTIVE: "valid during its validity period",
                SUSPENDED: "not valid until it is resumed",
                REVOKED: "permanently invalid; earlier signatures stay valid",
            },
            ends=(REVOKED,),
            begins=(ACTIVE,),  # keys are created by enrolment and rotation
            no_state=(Outcome.KEY_NOT_OF_PARTICIPANT,),
        ),
        notes_machine(_NOTES, Outcome.REGISTRY_TRANSITION_NOT_ALLOWED),
    ),
    schemas=SCHEMAS,
    unknown=Outcome.PARTICIPANT_UNKNOWN,
    exists=Outcome.PARTICIPANT_ALREADY_ENROLLED,
    outcomes=range(130, 150),
)

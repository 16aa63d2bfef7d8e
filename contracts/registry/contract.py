"""The contract `registry`: who may sign, with which key, in which roles.

An authority's registrar enrols a participant, which then belongs to that authority and has roles and keys. A key has a
validity period and a state: active, suspended or revoked. It must be valid at the ledger position where it is used:
after a revocation, earlier signatures stay valid and later ones are rejected. A key belongs to one participant
permanently: the index `key/<kid>` is never removed, so a revoked key cannot be enrolled under another name.

A participant id starts with the name of its authority, or with the authority's country in lower case, so a registrar
cannot take a name of the other side. The last usable key of an authority's registrar cannot be suspended or revoked
here, and its role cannot be removed, because nobody could undo that.

One statement disables all keys of a participant: `suspend_all` during an investigation, `revoke_all` if a device is
lost or a person has left. Keys are restored one at a time: `resume` for a suspended key, `rotate` for a new key after a
revocation. `change_roles` replaces all roles; earlier signatures stay valid.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from comity._contracts.kernel.deferred import deferred_listing, deferred_view
from comity._contracts.kernel.identifiers import parse_participant_id
from comity._contracts.kernel.machine import (
    ABSENT,
    REGISTRAR,
    AllowedSender,
    Context,
    Contract,
    Machine,
    RecordType,
    Subject,
    Transition,
    Transitions,
    refuses,
)
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.released_tables import KEY_ALGORITHMS_1
from comity._contracts.registry.payloads import SCHEMAS
from comity._contracts.registry.record import (
    ACTIVE,
    ENROLLED,
    REVOKED,
    SUSPENDED,
    Participant,
    decode_participant,
    key_index_key,
    load_participant,
    participant_key,
)
from comity._contracts.registry.rules.keys import (
    a_key_can_be_added,
    a_key_can_be_revoked,
    a_key_can_be_suspended,
    replaced_key_belongs_to_participant,
    resume,
    revoke,
    revoke_all,
    rotate,
    suspend,
    suspend_all,
    validity_is_not_empty,
)
from comity._contracts.registry.rules.main_registrar import (
    a_registrar_key_is_left,
    authority_matches_registrar,
    envelope_key_is_new,
    key_is_not_governed,
    participant_is_not_main_registrar,
    publish_envelope_key,
    the_registrar_keeps_a_key,
    the_registrar_keeps_its_role,
)
from comity._contracts.registry.rules.participants import change_roles, enrol, namespace_is_own
from comity._contracts.registry.rules.sides import own_authority
from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import Malformed


@refuses(Outcome.KEY_MALFORMED)
def key_is_well_formed(ctx: Context) -> Outcome | None:
    """The key is a canonical COSE_Key of a supported algorithm."""
    try:
        key = PublicKey.from_cose_key(ctx.payload["key"])
    except Malformed:
        return Outcome.KEY_MALFORMED
    return None if key.alg in KEY_ALGORITHMS_1 else Outcome.KEY_MALFORMED


@refuses(Outcome.KEY_ALREADY_ENROLLED)
def key_is_new(ctx: Context) -> Outcome | None:
    """The key has never been enrolled for any participant."""
    kid = PublicKey.from_cose_key(ctx.payload["key"]).kid
    return Outcome.KEY_ALREADY_ENROLLED if ctx.working.row(key_index_key(kid)) is not None else None


_REGISTRAR = (AllowedSender(REGISTRAR, own_authority),)

PARTICIPANT_TRANSITIONS: Transitions = {
    (ABSENT, "enrol"): Transition(
        _REGISTRAR, enrol, (ENROLLED,), (namespace_is_own, key_is_well_formed, key_is_new, validity_is_not_empty)
    ),
    (ENROLLED, "rotate"): Transition(
        _REGISTRAR,
        rotate,
        (ENROLLED,),
        (
            key_is_well_formed,
            key_is_new,
            validity_is_not_empty,
            replaced_key_belongs_to_participant,
            a_key_can_be_added,
            the_registrar_keeps_a_key,
        ),
    ),
    (ENROLLED, "publish_envelope_key"): Transition(
        _REGISTRAR, publish_envelope_key, (ENROLLED,), (authority_matches_registrar, envelope_key_is_new)
    ),
    (ENROLLED, "change_roles"): Transition(_REGISTRAR, change_roles, (ENROLLED,), (the_registrar_keeps_its_role,)),
    (ENROLLED, "suspend_all"): Transition(
        _REGISTRAR, suspend_all, (ENROLLED,), (participant_is_not_main_registrar, a_key_can_be_suspended)
    ),
    (ENROLLED, "revoke_all"): Transition(
        _REGISTRAR, revoke_all, (ENROLLED,), (participant_is_not_main_registrar, a_key_can_be_revoked)
    ),
}

KEY_TRANSITIONS: Transitions = {
    (ACTIVE, "suspend"): Transition(_REGISTRAR, suspend, (SUSPENDED,), (a_registrar_key_is_left,)),
    (SUSPENDED, "resume"): Transition(_REGISTRAR, resume, (ACTIVE,)),
    (ACTIVE, "revoke"): Transition(_REGISTRAR, revoke, (REVOKED,), (a_registrar_key_is_left,)),
    (SUSPENDED, "revoke"): Transition(_REGISTRAR, revoke, (REVOKED,)),
}


def _participant_state(record: Participant, payload: Mapping[str, Any]) -> str | Outcome:
    return ENROLLED


def _key_state_of(record: Participant, payload: Mapping[str, Any]) -> str | Outcome:
    key = record.key(payload["kid"])
    return Outcome.KEY_NOT_OF_PARTICIPANT if key is None else key.state


def _registry(version: int, participants: Transitions) -> Contract:
    """Build one version of the contract. The versions differ only in the participant transitions."""
    return Contract(
        name="registry",
        version=version,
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
                participants,
                _participant_state,
                Outcome.REGISTRY_TRANSITION_NOT_ALLOWED,
                {ENROLLED: "known to the ledger, with at least one key"},
            ),
            Machine(
                "key",
                KEY_TRANSITIONS,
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
        ),
        schemas=SCHEMAS,
        unknown=Outcome.PARTICIPANT_UNKNOWN,
        exists=Outcome.PARTICIPANT_ALREADY_ENROLLED,
        outcomes=range(130, 150),
    )


# Like version 1, except that only governance can rotate the key of an authority's own registrar.
_ROTATE = PARTICIPANT_TRANSITIONS[(ENROLLED, "rotate")]
PARTICIPANT_TRANSITIONS_2: Transitions = PARTICIPANT_TRANSITIONS | {
    (ENROLLED, "rotate"): replace(_ROTATE, guards=(key_is_not_governed, *_ROTATE.guards))
}

REGISTRY = _registry(1, PARTICIPANT_TRANSITIONS)
REGISTRY_2 = _registry(2, PARTICIPANT_TRANSITIONS_2)

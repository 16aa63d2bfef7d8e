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

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Any, cast

from comity._contracts.kernel.deferred import deferred_listing, deferred_view
from comity._contracts.kernel.identifiers import ParticipantId, parse_participant_id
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
from comity._contracts.registry.envelope_keys import EnvelopeKeys, envelope_keys_key, load_envelope_keys
from comity._contracts.registry.payloads import SCHEMAS
from comity._contracts.registry.record import (
    ACTIVE,
    REVOKED,
    SUSPENDED,
    EnrolledKey,
    Participant,
    decode_participant,
    key_index_key,
    load_authority,
    load_participant,
    participant_key,
)
from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import Malformed

MAX_KEYS = 8
ENROLLED = "enrolled"


def key_refusal(key: EnrolledKey | None, time_ms: int) -> Outcome | None:
    """Return the first reason why a key is not valid at `time_ms`, or None if it is valid."""
    if key is None:
        return Outcome.KEY_UNKNOWN
    if time_ms < key.valid_from_ms:
        return Outcome.KEY_NOT_YET_VALID
    if key.state == SUSPENDED:
        return Outcome.KEY_SUSPENDED
    if key.state == REVOKED:
        return Outcome.KEY_REVOKED
    if key.expired(time_ms):
        return Outcome.KEY_EXPIRED
    return None


def own_authority(ctx: Context) -> bool:
    """The participant belongs, or will belong, to the registrar's authority."""
    return ctx.record is None or ctx.record.authority == ctx.issuer.authority


@refuses(Outcome.PARTICIPANT_ID_OF_OTHER_AUTHORITY)
def namespace_is_own(ctx: Context) -> Outcome | None:
    """The first part of the new id is the registrar's authority or its country."""
    namespace = ParticipantId(ctx.statement.sub).namespace
    if namespace in (ctx.issuer.authority, ctx.issuer.country.lower()):
        return None
    return Outcome.PARTICIPANT_ID_OF_OTHER_AUTHORITY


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


@refuses(Outcome.KEY_VALIDITY_EMPTY)
def validity_is_not_empty(ctx: Context) -> Outcome | None:
    """The key expires after it becomes valid, and has not expired yet."""
    until_ms = ctx.payload.get("valid_until_ms")
    if until_ms is None or until_ms > max(ctx.payload.get("valid_from_ms", ctx.time_ms), ctx.time_ms):
        return None
    return Outcome.KEY_VALIDITY_EMPTY


@refuses(Outcome.KEY_NOT_OF_PARTICIPANT)
def replaced_key_belongs_to_participant(ctx: Context) -> Outcome | None:
    """The key being replaced belongs to the participant."""
    kid = ctx.payload.get("replaces")
    return Outcome.KEY_NOT_OF_PARTICIPANT if kid is not None and ctx.record.key(kid) is None else None


@refuses(Outcome.KEY_LIMIT_REACHED)
def a_key_can_be_added(ctx: Context) -> Outcome | None:
    """The participant has fewer valid keys than the limit."""
    valid_keys = [key for key in ctx.record.keys if key.state != REVOKED and not key.expired(ctx.time_ms)]
    return Outcome.KEY_LIMIT_REACHED if len(valid_keys) >= MAX_KEYS else None


@refuses(Outcome.LAST_REGISTRAR_KEY)
def a_registrar_key_is_left(ctx: Context) -> Outcome | None:
    """The authority's own registrar keeps a key that never expires.

    Another registrar's key is not enough: it could be revoked at any time.
    """
    authority = load_authority(ctx.working, ctx.record.authority)
    if authority is None or authority.registrar != ctx.record.id:
        return None
    left = [k for k in ctx.record.keys if k.kid != ctx.payload["kid"] and k.usable(ctx.time_ms)]
    return None if any(k.valid_until_ms is None for k in left) else Outcome.LAST_REGISTRAR_KEY


@refuses(Outcome.LAST_REGISTRAR_KEY)
def the_registrar_keeps_a_key(ctx: Context) -> Outcome | None:
    """The key that replaces one of the authority's own registrar becomes valid in time and never expires."""
    replaced = ctx.payload.get("replaces")
    authority = load_authority(ctx.working, ctx.record.authority)
    if replaced is None or authority is None or authority.registrar != ctx.record.id:
        return None
    overlap_until_ms = ctx.time_ms + ctx.payload.get("overlap_s", 0) * 1000
    starts_in_time = ctx.payload.get("valid_from_ms", ctx.time_ms) <= overlap_until_ms
    never_expires = ctx.payload.get("valid_until_ms") is None
    return None if starts_in_time and never_expires else Outcome.LAST_REGISTRAR_KEY


@refuses(Outcome.ENVELOPE_KEY_NOT_OF_AUTHORITY)
def authority_matches_registrar(ctx: Context) -> Outcome | None:
    """The named authority is the signer's own, and the subject is that authority's registrar in the genesis record."""
    authority = load_authority(ctx.working, ctx.payload["authority"])
    own = authority is not None and authority.name == ctx.issuer.authority and authority.registrar == ctx.record.id
    return None if own else Outcome.ENVELOPE_KEY_NOT_OF_AUTHORITY


@refuses(Outcome.ENVELOPE_KEY_ALREADY_PUBLISHED)
def envelope_key_is_new(ctx: Context) -> Outcome | None:
    """The authority has not published this key before."""
    before = load_envelope_keys(ctx.working, ctx.payload["authority"])
    known = before is not None and any(key.public == ctx.payload["key"] for key in before.keys)
    return Outcome.ENVELOPE_KEY_ALREADY_PUBLISHED if known else None


@refuses(Outcome.LAST_REGISTRAR_KEY)
def participant_is_not_main_registrar(ctx: Context) -> Outcome | None:
    """The participant is not the authority's own registrar, without which nobody could be enrolled."""
    authority = load_authority(ctx.working, ctx.record.authority)
    is_own_registrar = authority is not None and authority.registrar == ctx.record.id
    return Outcome.LAST_REGISTRAR_KEY if is_own_registrar else None


@refuses(Outcome.LAST_REGISTRAR_KEY)
def the_registrar_keeps_its_role(ctx: Context) -> Outcome | None:
    """The authority's own registrar keeps the role of registrar."""
    return None if REGISTRAR in ctx.payload["roles"] else participant_is_not_main_registrar(ctx)


@refuses(Outcome.REGISTRAR_KEY_IS_GOVERNED)
def key_is_not_governed(ctx: Context) -> Outcome | None:
    """The participant is not the authority's own registrar, or the network has no governance contract.

    Otherwise a thief of that registrar's key could replace it before anyone noticed.
    """
    if ctx.working.row("governed") is None:
        return None
    authority = load_authority(ctx.working, ctx.record.authority)
    is_own_registrar = authority is not None and authority.registrar == ctx.record.id
    return Outcome.REGISTRAR_KEY_IS_GOVERNED if is_own_registrar else None


@refuses(Outcome.REGISTRY_TRANSITION_NOT_ALLOWED)
def a_key_can_be_suspended(ctx: Context) -> Outcome | None:
    """At least one key is active."""
    any_left = any(key.state == ACTIVE for key in ctx.record.keys)
    return None if any_left else Outcome.REGISTRY_TRANSITION_NOT_ALLOWED


@refuses(Outcome.REGISTRY_TRANSITION_NOT_ALLOWED)
def a_key_can_be_revoked(ctx: Context) -> Outcome | None:
    """At least one key is not revoked yet."""
    any_left = any(key.state != REVOKED for key in ctx.record.keys)
    return None if any_left else Outcome.REGISTRY_TRANSITION_NOT_ALLOWED


def _new_key(ctx: Context) -> EnrolledKey:
    public = PublicKey.from_cose_key(ctx.payload["key"])
    return EnrolledKey(
        kid=public.kid,
        alg=public.alg,
        cose_key=public.cose_key,
        valid_from_ms=ctx.payload.get("valid_from_ms", ctx.time_ms),
        valid_until_ms=ctx.payload.get("valid_until_ms"),
        state=ACTIVE,
        since_ms=ctx.time_ms,
        by=ctx.issuer.id,
        statement=ctx.statement.id,
    )


def enrol(ctx: Context) -> Participant:
    key = _new_key(ctx)
    ctx.working.put(key_index_key(key.kid), (ctx.statement.sub,))
    return Participant(
        id=ctx.statement.sub,
        authority=ctx.issuer.authority,
        country=ctx.issuer.country,
        roles=tuple(sorted(ctx.payload["roles"])),
        enrolled_by=ctx.issuer.id,
        enrolled_ms=ctx.time_ms,
        statement=ctx.statement.id,
        description=ctx.payload.get("description", ""),
        keys=(key,),
    )


def rotate(ctx: Context) -> Participant:
    """Add a key. The replaced key stays valid for the overlap. At the limit, drop the oldest expired or revoked
    keys.
    """
    record: Participant = ctx.record
    key = _new_key(ctx)
    ctx.working.put(key_index_key(key.kid), (record.id,))
    end_ms = ctx.time_ms + ctx.payload.get("overlap_s", 0) * 1000
    keys = []
    for old in record.keys:
        if old.kid == ctx.payload.get("replaces") and (old.valid_until_ms is None or old.valid_until_ms > end_ms):
            old = replace(old, valid_until_ms=end_ms)
        keys.append(old)
    while len(keys) >= MAX_KEYS:
        inactive = next(k for k in keys if k.state == REVOKED or k.expired(ctx.time_ms))
        keys.remove(inactive)
    return replace(record, keys=(*keys, key))


def change_roles(ctx: Context) -> Participant:
    return replace(cast(Participant, ctx.record), roles=tuple(sorted(ctx.payload["roles"])))


def _keys_changed(ctx: Context, state: str, changes: Callable[[EnrolledKey], bool]) -> Participant:
    changed = {"state": state, "since_ms": ctx.time_ms, "by": ctx.issuer.id, "statement": ctx.statement.id}
    keys = tuple(replace(key, **changed) if changes(key) else key for key in ctx.record.keys)
    return replace(cast(Participant, ctx.record), keys=keys)


def _key_state(ctx: Context, state: str) -> Participant:
    return _keys_changed(ctx, state, lambda key: key.kid == ctx.payload["kid"])


def suspend_all(ctx: Context) -> Participant:
    return _keys_changed(ctx, SUSPENDED, lambda key: key.state == ACTIVE)


def revoke_all(ctx: Context) -> Participant:
    return _keys_changed(ctx, REVOKED, lambda key: key.state != REVOKED)


def suspend(ctx: Context) -> Participant:
    return _key_state(ctx, SUSPENDED)


def resume(ctx: Context) -> Participant:
    return _key_state(ctx, ACTIVE)


def revoke(ctx: Context) -> Participant:
    return _key_state(ctx, REVOKED)


def publish_envelope_key(ctx: Context) -> Participant:
    """Store the key in the authority's envelope key record. The participant's record is unchanged."""
    name = ctx.payload["authority"]
    before = load_envelope_keys(ctx.working, name) or EnvelopeKeys(name)
    after = before.published(ctx.payload["key"], ctx.time_ms, ctx.issuer.id, ctx.statement.id)
    ctx.working.put(envelope_keys_key(name), after)
    return cast(Participant, ctx.record)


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

"""The registrar that the genesis record names for an authority.

Its last usable key cannot be suspended or revoked here, and its role cannot be removed, because nobody could undo that.
It is also the subject of what an authority declares for itself: its envelope key, a legal basis that it strikes, and
that its terminals need steps.
"""

from typing import cast

from comity._contracts.kernel.machine import REGISTRAR, Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.envelope_keys import EnvelopeKeys, envelope_keys_key, load_envelope_keys
from comity._contracts.registry.record import Participant, load_authority
from comity._contracts.registry.struck_bases import set_struck
from comity._contracts.registry.terminal_steps import steps_required_key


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
def subject_is_main_registrar(ctx: Context) -> Outcome | None:
    """The subject is the authority's own registrar."""
    authority = load_authority(ctx.working, ctx.record.authority)
    return None if authority and authority.registrar == ctx.record.id else Outcome.REGISTRY_TRANSITION_NOT_ALLOWED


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


def publish_envelope_key(ctx: Context) -> Participant:
    """Store the key in the authority's envelope key record. The participant's record is unchanged."""
    name = ctx.payload["authority"]
    before = load_envelope_keys(ctx.working, name) or EnvelopeKeys(name)
    after = before.published(ctx.payload["key"], ctx.time_ms, ctx.issuer.id, ctx.statement.id)
    ctx.working.put(envelope_keys_key(name), after)
    return cast(Participant, ctx.record)


def strike_basis(ctx: Context) -> Participant:
    payload = ctx.payload
    set_struck(ctx.working, payload["agreement"], payload["article"], ctx.issuer.authority, not payload.get("restore"))
    record: Participant = ctx.record
    return record


def require_steps(ctx: Context) -> Participant:
    ctx.working.put(steps_required_key(ctx.issuer.authority), None if ctx.payload.get("lift") else (1,))
    return cast(Participant, ctx.record)

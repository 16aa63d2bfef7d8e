"""A participant's keys: adding, replacing, suspending and revoking them.

A key must be valid at the ledger position where it is used: after a revocation, earlier signatures stay valid and later
ones are rejected. A key belongs to one participant permanently: the index `key/<kid>` is never removed, so a revoked
key cannot be enrolled under another name, or in another encoding.

A key's validity period must be plausible. Otherwise a wrong year, or seconds instead of milliseconds, would create a
key that never expires or is valid immediately.

One statement disables all keys of a participant: `suspend_all` during an investigation, `revoke_all` if a device is
lost or a person has left. Keys are restored one at a time: `resume` for a suspended key, `rotate` for a new key after a
revocation.
"""

from collections.abc import Callable
from dataclasses import replace
from typing import cast

from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.released_tables import KEY_ALGORITHMS_1
from comity._contracts.registry.record import (
    ACTIVE,
    MAX_KEYS,
    REVOKED,
    SUSPENDED,
    EnrolledKey,
    Participant,
    key_index_key,
)
from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import Malformed

_DAY_MS = 86_400_000
MAX_KEY_WAIT_MS = 366 * _DAY_MS
MAX_KEY_LIFE_MS = 20 * 366 * _DAY_MS
MIN_TIME_MS = 946_684_800_000  # the year 2000; a time given in seconds by mistake is always smaller


@refuses(Outcome.KEY_MALFORMED)
def key_is_canonical(ctx: Context) -> Outcome | None:
    """The key is the canonical COSE_Key of a supported key."""
    try:
        key = PublicKey.from_canonical_cose_key(ctx.payload["key"])
    except Malformed:
        return Outcome.KEY_MALFORMED
    return None if key.alg in KEY_ALGORITHMS_1 else Outcome.KEY_MALFORMED


@refuses(Outcome.KEY_ALREADY_ENROLLED)
def key_is_new_in_any_encoding(ctx: Context) -> Outcome | None:
    """The key has never been enrolled for any participant, in any encoding."""
    kids = PublicKey.from_canonical_cose_key(ctx.payload["key"]).kids
    known = any(ctx.working.row(key_index_key(kid)) is not None for kid in kids)
    return Outcome.KEY_ALREADY_ENROLLED if known else None


@refuses(Outcome.KEY_VALIDITY_EMPTY)
def validity_is_not_empty(ctx: Context) -> Outcome | None:
    """The key expires after it becomes valid, and has not expired yet."""
    until_ms = ctx.payload.get("valid_until_ms")
    if until_ms is None or until_ms > max(ctx.payload.get("valid_from_ms", ctx.time_ms), ctx.time_ms):
        return None
    return Outcome.KEY_VALIDITY_EMPTY


@refuses(Outcome.KEY_VALIDITY_EMPTY, Outcome.KEY_VALIDITY_TOO_FAR)
def validity_is_plausible(ctx: Context) -> Outcome | None:
    """The key expires after it becomes valid, and has not expired yet. It becomes valid within a year, and expires
    within 20 years after that or never.
    """
    from_ms, until_ms = ctx.payload.get("valid_from_ms", ctx.time_ms), ctx.payload.get("valid_until_ms")
    begins = MIN_TIME_MS <= from_ms <= ctx.time_ms + MAX_KEY_WAIT_MS
    ends = until_ms is None or until_ms <= max(from_ms, ctx.time_ms) + MAX_KEY_LIFE_MS
    return validity_is_not_empty(ctx) or (None if begins and ends else Outcome.KEY_VALIDITY_TOO_FAR)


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


def new_key(ctx: Context) -> EnrolledKey:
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


def rotate(ctx: Context) -> Participant:
    """Add a key. The replaced key stays valid for the overlap. At the limit, drop the oldest expired or revoked
    keys.
    """
    record: Participant = ctx.record
    key = new_key(ctx)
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


def _keys_changed(ctx: Context, state: str, changes: Callable[[EnrolledKey], bool]) -> Participant:
    changed = {"state": state, "since_ms": ctx.time_ms, "by": ctx.issuer.id, "statement": ctx.statement.id}
    keys = tuple(replace(key, **changed) if changes(key) else key for key in ctx.record.keys)
    return replace(cast(Participant, ctx.record), keys=keys)


def _key_state(ctx: Context, state: str) -> Participant:
    return _keys_changed(ctx, state, lambda key: key.kid == ctx.payload["kid"])


def suspend(ctx: Context) -> Participant:
    return _key_state(ctx, SUSPENDED)


def resume(ctx: Context) -> Participant:
    return _key_state(ctx, ACTIVE)


def revoke(ctx: Context) -> Participant:
    return _key_state(ctx, REVOKED)


def suspend_all(ctx: Context) -> Participant:
    return _keys_changed(ctx, SUSPENDED, lambda key: key.state == ACTIVE)


def revoke_all(ctx: Context) -> Participant:
    return _keys_changed(ctx, REVOKED, lambda key: key.state != REVOKED)

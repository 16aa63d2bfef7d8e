"""Public keys for envelopes. Each authority has one current X25519 key, and its earlier keys are kept.

An authority's registrar publishes them (`registry.publish_envelope_key`). They cannot sign, and no contract rule
depends on them. They are on the ledger so that a declarant can get a proof of the right key instead of trusting a
gateway's operator.

A replaced key stays in the record with the time of its replacement. An envelope names its key, so the authority can
still open old envelopes. The record keeps the last `MAX_KEPT_KEYS` keys; the log has them all.
"""

import hashlib
from dataclasses import dataclass
from typing import Any, cast

from comity._contracts.kernel.working_set import WorkingSet, encode_record, record_fields

TAG = "envelope_keys.v1"
X25519_KEY_BYTES = 32
MAX_KEPT_KEYS = 16


@dataclass(frozen=True, slots=True)
class EnvelopeKey:
    """A published envelope key. `until_ms` is None for the current key."""

    public: bytes
    since_ms: int
    until_ms: int | None
    by: str
    statement: bytes

    @property
    def kid(self) -> bytes:
        return envelope_kid(self.public)


@dataclass(frozen=True, slots=True)
class EnvelopeKeys:
    """The envelope keys of one authority, with the current key last."""

    authority: str
    keys: tuple[EnvelopeKey, ...] = ()

    @property
    def current(self) -> EnvelopeKey | None:
        return self.keys[-1] if self.keys else None

    def published(self, public: bytes, time_ms: int, by: str, statement: bytes) -> EnvelopeKeys:
        """Return a copy in which `public` is the current key."""
        kept = [
            EnvelopeKey(
                key.public, key.since_ms, time_ms if key.until_ms is None else key.until_ms, key.by, key.statement
            )
            for key in self.keys[-(MAX_KEPT_KEYS - 1) :]
        ]
        return EnvelopeKeys(self.authority, (*kept, EnvelopeKey(public, time_ms, None, by, statement)))

    def encode(self) -> bytes:
        rows = tuple((key.public, key.since_ms, key.until_ms, key.by, key.statement) for key in self.keys)
        return encode_record(TAG, (self.authority, rows))


def envelope_kid(public: bytes) -> bytes:
    """Return the key id by which an envelope refers to this public key."""
    return hashlib.sha256(public).digest()


def envelope_keys_key(authority: str) -> str:
    return f"envelope_keys/{authority}"


def decode_envelope_keys(raw: bytes) -> EnvelopeKeys:
    authority, rows = cast(Any, record_fields(TAG, raw, 2))
    return EnvelopeKeys(authority, tuple(EnvelopeKey(*row) for row in rows))


def load_envelope_keys(working: WorkingSet, authority: str) -> EnvelopeKeys | None:
    return working.record(envelope_keys_key(authority), EnvelopeKeys, decode_envelope_keys)


def envelope_keys_view(record: EnvelopeKeys) -> dict[str, Any]:
    return {
        "authority": record.authority,
        "keys": [
            {
                "kid": key.kid.hex(),
                "public": key.public.hex(),
                "since_ms": key.since_ms,
                "until_ms": key.until_ms,
                "by": key.by,
                "statement": key.statement.hex(),
            }
            for key in record.keys
        ],
    }

"""The registry's records (participants, their keys, authorities): encoding, state keys and loading."""

from dataclasses import dataclass
from typing import Any, cast

from comity._contracts.kernel.fast_replace import make_replacer
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet, encode_record, record_fields
from comity._ledger.cbor import encode, head

MAX_KEYS = 8
ENROLLED = "enrolled"

PARTICIPANT_TAG = "participant.v1"
LONGER_STARTS = {count: head(4, count + 1) + encode(PARTICIPANT_TAG) for count in (11, 12, 13)}
AUTHORITY_TAG = "authority.v1"
# The stored record has a fixed length. So steps are stored among the kinds of document, none of which has a slash.
_STEP = "step/"

ACTIVE = "active"
SUSPENDED = "suspended"
REVOKED = "revoked"


@dataclass(frozen=True, slots=True)
class EnrolledKey:
    """A participant's key. `since_ms`, `by` and `statement` describe its last state change; `statement` is None at
    genesis.
    """

    kid: bytes
    alg: int
    cose_key: bytes
    valid_from_ms: int
    valid_until_ms: int | None
    state: str
    since_ms: int
    by: str
    statement: bytes | None

    def expired(self, time_ms: int) -> bool:
        return self.valid_until_ms is not None and time_ms >= self.valid_until_ms

    def usable(self, time_ms: int) -> bool:
        return self.state == ACTIVE and time_ms >= self.valid_from_ms and not self.expired(time_ms)


@dataclass(frozen=True, slots=True)
class Participant:
    id: str
    authority: str
    country: str
    roles: tuple[str, ...]
    enrolled_by: str
    enrolled_ms: int
    statement: bytes | None
    description: str
    keys: tuple[EnrolledKey, ...]
    flagged: int = 0
    post: str = ""  # the only post that a terminal may report for; encoded only if set, or with the next
    document_kinds: tuple[str, ...] = ()  # those that an agency handles; encoded only if it has any, or notes
    notes: tuple[tuple[Any, ...], ...] = ()  # encoded last, and only if it has any
    steps: tuple[str, ...] = ()  # those for which a terminal is enrolled

    def key(self, kid: bytes) -> EnrolledKey | None:
        for key in self.keys:
            if key.kid == kid:
                return key
        return None

    def amended(self, **changes: Any) -> Participant:
        return _amend(self, changes)

    def encode(self) -> bytes:
        keys = tuple(
            (
                k.kid,
                k.alg,
                k.cose_key,
                k.valid_from_ms,
                k.valid_until_ms,
                k.state,
                k.since_ms,
                k.by,
                k.statement,
            )
            for k in self.keys
        )
        later = [self.post, (*self.document_kinds, *(_STEP + each for each in self.steps)), self.notes]
        while later and not later[-1]:
            later.pop()
        return encode_record(
            PARTICIPANT_TAG,
            (
                self.id,
                self.authority,
                self.country,
                self.roles,
                self.enrolled_by,
                self.enrolled_ms,
                self.statement,
                self.description,
                keys,
                self.flagged,
                *later,
            ),
        )


_amend = make_replacer(Participant)


def decode_participant(raw: bytes) -> Participant:
    count = next((count for count, start in LONGER_STARTS.items() if raw.startswith(start)), 10)
    fields = cast(Any, record_fields(PARTICIPANT_TAG, raw, count))
    fields[11:] = map(tuple, fields[11:])
    fields[12:] = (tuple(map(tuple, notes)) for notes in fields[12:])
    fields[3] = tuple(fields[3])
    fields[8] = tuple(EnrolledKey(*key) for key in fields[8])
    record = Participant(*fields)
    steps = tuple(each.removeprefix(_STEP) for each in record.document_kinds if each.startswith(_STEP))
    return record.amended(document_kinds=record.document_kinds[: -len(steps)], steps=steps) if steps else record


@dataclass(frozen=True, slots=True)
class AuthorityRecord:
    """An authority as defined in the genesis record."""

    name: str
    country: str
    registrar: str
    log_key: bytes
    ca_sha256: bytes

    def encode(self) -> bytes:
        return encode_record(AUTHORITY_TAG, (self.name, self.country, self.registrar, self.log_key, self.ca_sha256))


def decode_authority(raw: bytes) -> AuthorityRecord:
    return AuthorityRecord(*cast(Any, record_fields(AUTHORITY_TAG, raw, 5)))


def participant_key(participant_id: str) -> str:
    return f"registry/{participant_id}"


def authority_key(name: str) -> str:
    return f"authority/{name}"


def key_index_key(kid: bytes) -> str:
    return f"key/{kid.hex()}"


def load_participant(working: WorkingSet, participant_id: str) -> Participant | None:
    return working.record(participant_key(participant_id), Participant, decode_participant)


def load_authority(working: WorkingSet, name: str) -> AuthorityRecord | None:
    return working.record(authority_key(name), AuthorityRecord, decode_authority)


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

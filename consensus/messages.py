"""Raft messages and persistent state as immutable values, with validation of a message's form.

`verify_message` refuses a message whose form alone shows that no honest member sent it. Wire and disk encodings are
defined in `nodes`, not here.

Field names follow thesis chapter 3, figures 3.1 and 5.3: `log_term` and `index` are the term and index of the entry
before `entries`.
"""

from dataclasses import dataclass
from enum import IntEnum

from comity._consensus.errors import MessageRefused
from comity._consensus.quorum import Membership

MAX_TERM = 2**63 - 1
MAX_INDEX = 2**63 - 1
MAX_ENTRY_BYTES = 16 * 1024 * 1024
MAX_ENTRIES_PER_MESSAGE = 65_536
# The most uncommitted entries that a leader proposes. A follower stores up to twice as many.
MAX_UNCOMMITTED_ENTRIES = 65_536
MAX_CONTEXT_BYTES = 1024
MAX_SNAPSHOT_BYTES = 64 * 1024 * 1024

# Context of a vote request that may override the current leader's lease, because that leader asked for it (section
# 4.2.3).
TRANSFER = b"transfer"
# Context of a vote from a member that knows of the recovery in progress and ignores the lost members.
RECOVERY = b"recovery"


class EntryType(IntEnum):
    NORMAL = 0
    # A membership change, encoded by `consensus.configuration`.
    CONFIGURATION = 1


class MessageType(IntEnum):
    """The type of a Raft message. The numbers are part of the wire format: never reuse one."""

    APPEND = 1
    APPEND_RESPONSE = 2
    VOTE = 3
    VOTE_RESPONSE = 4
    PRE_VOTE = 5
    PRE_VOTE_RESPONSE = 6
    HEARTBEAT = 7
    HEARTBEAT_RESPONSE = 8
    SNAPSHOT = 9
    TIMEOUT_NOW = 10
    READ_INDEX = 11
    READ_INDEX_RESPONSE = 12
    # The sender has persisted the leader's log up to `index`. It is created only after that write.
    STORED = 13


# These messages claim stored entries, a term or a vote, so they are sent only once that state is persisted.
WAITS_FOR_DISK = frozenset(
    {
        MessageType.APPEND_RESPONSE,
        MessageType.VOTE,
        MessageType.VOTE_RESPONSE,
        MessageType.PRE_VOTE_RESPONSE,
        MessageType.HEARTBEAT_RESPONSE,
    }
)


@dataclass(frozen=True, slots=True)
class Entry:
    term: int
    index: int
    type: EntryType = EntryType.NORMAL
    # Empty data marks the entry with which a leader starts its term. It has nothing to apply.
    data: bytes = b""


@dataclass(frozen=True, slots=True)
class HardState:
    """The state that a voter must persist. Losing `commit` is safe: it only saves time after a restart."""

    term: int = 0
    vote: str | None = None
    commit: int = 0


@dataclass(frozen=True, slots=True)
class SnapshotMetadata:
    index: int
    term: int
    # As of `index`.
    membership: Membership


@dataclass(frozen=True, slots=True)
class Snapshot:
    metadata: SnapshotMetadata
    # The state machine's data at `metadata.index`; opaque to Raft.
    data: bytes = b""


@dataclass(frozen=True, slots=True)
class Message:
    type: MessageType
    to: str
    sender: str
    term: int
    log_term: int = 0
    index: int = 0
    entries: tuple[Entry, ...] = ()
    commit: int = 0
    reject: bool = False
    reject_hint: int = 0
    context: bytes = b""
    snapshot: Snapshot | None = None


def verify_message(message: Message) -> None:
    """Raise MessageRefused for a message that no correct peer sends in any state."""
    # Term 0 precedes the first election: the only valid message in it is the rejection of a pre-vote.
    if not 0 < message.term <= MAX_TERM and not (message.term == 0 and message.type is MessageType.PRE_VOTE_RESPONSE):
        raise MessageRefused("bad_term", f"term out of range: expected 1..{MAX_TERM}, got {message.term}")
    if not (0 <= message.index <= MAX_INDEX and 0 <= message.commit <= MAX_INDEX):
        raise MessageRefused("bad_index", f"index or commit out of range: got {message.index} and {message.commit}")
    if not (0 <= message.log_term <= message.term and 0 <= message.reject_hint <= MAX_INDEX):
        raise MessageRefused(
            "bad_log_term", f"log term out of range: expected 0..{message.term}, got {message.log_term}"
        )
    if len(message.context) > MAX_CONTEXT_BYTES:
        raise MessageRefused("bad_context", f"context too long: expected at most {MAX_CONTEXT_BYTES} bytes")
    if message.type is MessageType.READ_INDEX and not message.context:
        raise MessageRefused("bad_context", "read request has no context: expected at least one byte")
    if message.entries:
        verify_entries(message)
    if (message.type is MessageType.SNAPSHOT) != (message.snapshot is not None):
        raise MessageRefused("bad_snapshot", "a SNAPSHOT message must carry a snapshot, and no other message may")
    if message.snapshot is not None:
        metadata = message.snapshot.metadata
        if not (0 < metadata.index <= MAX_INDEX and 0 < metadata.term <= message.term):
            raise MessageRefused("bad_snapshot", f"snapshot out of range: index {metadata.index} term {metadata.term}")
        if len(message.snapshot.data) > MAX_SNAPSHOT_BYTES:
            raise MessageRefused("bad_snapshot", f"snapshot too large: expected at most {MAX_SNAPSHOT_BYTES} bytes")


def verify_entries(message: Message) -> None:
    """Check that entries follow `index` without a gap, with terms that never decrease or exceed the message's term."""
    if message.type is not MessageType.APPEND:
        raise MessageRefused("unexpected_entries", f"only an APPEND message may carry entries, got {message.type.name}")
    if len(message.entries) > MAX_ENTRIES_PER_MESSAGE:
        raise MessageRefused("too_many_entries", f"expected at most {MAX_ENTRIES_PER_MESSAGE} entries in one message")
    index, term, highest = message.index, message.log_term, message.term
    for entry in message.entries:
        index += 1
        if entry.index != index:
            raise MessageRefused("entry_out_of_order", f"expected index {index}, got {entry.index}")
        if not term <= entry.term <= highest or entry.term == 0:
            raise MessageRefused("bad_entry_term", f"expected {term}..{highest} at index {index}, got {entry.term}")
        term = entry.term
        if len(entry.data) > MAX_ENTRY_BYTES:
            raise MessageRefused("entry_too_large", f"expected at most {MAX_ENTRY_BYTES} bytes, got {len(entry.data)}")

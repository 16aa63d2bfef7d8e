"""Converts Raft messages and cosignatures to and from protocol buffers.

Sender and receiver are not encoded: they are the TLS-authenticated ends of the stream. Messages are validated by
`consensus.messages.verify_message`, not here.
"""

from collections.abc import Sequence

from comity._consensus.errors import MessageRefused
from comity._consensus.messages import (
    MAX_ENTRIES_PER_MESSAGE,
    Entry,
    EntryType,
    Message,
    MessageType,
    Snapshot,
    SnapshotMetadata,
)
from comity._consensus.quorum import Membership
from comity._ledger.tlog.note import NoteSignature
from comity._nodes.proto import peer_pb2

_TYPES = {int(kind): kind for kind in MessageType}
_ENTRY_TYPES = {int(kind): kind for kind in EntryType}


def to_envelope(message: Message) -> peer_pb2.Envelope:
    """Encode a Raft message. For a snapshot only its index and term are sent; the receiver fetches it from any peer."""
    raft = peer_pb2.RaftMessage(
        type=int(message.type),
        term=message.term,
        log_term=message.log_term,
        index=message.index,
        commit=message.commit,
        reject=message.reject,
        reject_hint=message.reject_hint,
        context=message.context,
    )
    if message.snapshot is not None:
        raft.index, raft.log_term = message.snapshot.metadata.index, message.snapshot.metadata.term
    for entry in message.entries:
        raft.entries.append(to_entry(entry))
    return peer_pb2.Envelope(raft=raft)


def to_entry(entry: Entry) -> peer_pb2.RaftEntry:
    return peer_pb2.RaftEntry(term=entry.term, index=entry.index, type=int(entry.type), data=entry.data)


def to_cosignatures(size: int, root: bytes, lines: Sequence[NoteSignature]) -> peer_pb2.Envelope:
    message = peer_pb2.Cosignatures(size=size, root=root)
    for line in lines:
        message.lines.append(peer_pb2.SignatureLine(name=line.name, key_id=line.key_id, signature=line.signature))
    return peer_pb2.Envelope(cosignatures=message)


def from_cosignatures(message: peer_pb2.Cosignatures) -> list[NoteSignature]:
    return [NoteSignature(line.name, line.key_id, line.signature) for line in message.lines]


def is_known(raft: peer_pb2.RaftMessage) -> bool:
    """Return whether this release knows the message type. Types from a newer release are ignored, as if lost."""
    return raft.type in _TYPES


def is_snapshot(raft: peer_pb2.RaftMessage) -> bool:
    return raft.type == MessageType.SNAPSHOT


def from_snapshot(raft: peer_pb2.RaftMessage, sender: str, to: str, membership: Membership) -> Message:
    """Decode the leader's notice that the entries we need have been compacted, so that we need a snapshot.

    The snapshot's membership is not on the wire, and ``membership`` is a placeholder for it. Pass the result to the
    core only if our log already covers the snapshot.
    """
    snapshot = Snapshot(SnapshotMetadata(raft.index, raft.log_term, membership))
    return Message(MessageType.SNAPSHOT, to, sender, raft.term, snapshot=snapshot)


def from_raft(raft: peer_pb2.RaftMessage, sender: str, to: str) -> Message:
    """Decode a Raft message. Raises MessageRefused for an unknown message or entry type, or too many entries."""
    kind = _TYPES.get(raft.type)
    if kind is None:
        raise MessageRefused("unknown_type", f"message type: expected one of {sorted(_TYPES)}, got {raft.type}")
    if len(raft.entries) > MAX_ENTRIES_PER_MESSAGE:
        detail = f"entries: expected at most {MAX_ENTRIES_PER_MESSAGE}, got {len(raft.entries)}"
        raise MessageRefused("too_many_entries", detail)
    entries = []
    for entry in raft.entries:
        entry_type = _ENTRY_TYPES.get(entry.type)
        if entry_type is None:
            raise MessageRefused(
                "unknown_type", f"entry type: expected one of {sorted(_ENTRY_TYPES)}, got {entry.type}"
            )
        entries.append(Entry(entry.term, entry.index, entry_type, entry.data))
    return Message(
        kind,
        to,
        sender,
        raft.term,
        raft.log_term,
        raft.index,
        tuple(entries),
        raft.commit,
        raft.reject,
        raft.reject_hint,
        raft.context,
    )

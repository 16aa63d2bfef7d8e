"""Sends each entry across the link once: the other validators of that side get it from the one that has it.

In place of entries that a distant follower's colleague already has or is being sent, the leader sends their hash and
that colleague's name. The follower asks the colleague, checks the hash, and passes the completed append to the core. A
follower that has fallen behind catches up at home in the same way.

The core sees only appends as the leader made them, in the order in which it sent them, so the colleague is not trusted.
If it does not deliver, the follower drops the append, as a network might, and the leader sends entries whole for a
while. See docs/contribute/design.md#the-link.
"""

import collections
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from hashlib import sha256

import structlog

from comity._consensus import Compacted, Message, MessageType, NotReadable, ProgressState, RawNode
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.machine.clock import Clock
from comity._nodes.validator.transport import codec as wire
from comity._nodes.validator.transport.link import LinkStatus

Send = Callable[[str, peer_pb2.Envelope], bool]
Links = Callable[[], Mapping[str, LinkStatus]]

# Smaller appends are not much larger than a reference.
_RELAY_FROM_BYTES = 200
# How long a follower waits for the next entries from its colleague, who may still be receiving them.
PATIENCE_S = 3.0
# After a failure, how long the follower refuses references that were already under way, and the leader sends none.
_REFUSE_S = 5.0
_SEND_WHOLE_S = 15.0
_DIGEST_BYTES = 32
_HELD_MAX_APPENDS = 256
_HELD_MAX_BYTES = 32 * 1024 * 1024
# A peer with this much waiting for it gets no more entries on request.
_BACKLOG_MAX_BYTES = 24 * 1024 * 1024


def _digest(entries: Iterable[peer_pb2.RaftEntry]) -> bytes:
    digest = sha256()
    for entry in entries:
        data = entry.data
        digest.update(b"%d %d %d %d " % (entry.index, entry.term, entry.type, len(data)))
        digest.update(data)
    return digest.digest()


class ReferenceSender:
    """The leader's part: decides which appends go whole."""

    def __init__(self, node: RawNode, links: Links, clock: Clock, silent_ticks: int) -> None:
        """A follower that has been silent for more than `silent_ticks` is not named as a source."""
        self._node = node
        self._links = links
        self._clock = clock
        self._silent_ticks = silent_ticks
        # The last index that each follower was sent whole, since it last lost anything.
        self._sent_whole: dict[str, int] = {}
        self._whole_until_s: dict[str, float] = {}
        # The colleague from which each follower got its last entries.
        self.sources: dict[str, str] = {}

    def encode(self, message: Message) -> peer_pb2.Envelope:
        envelope = wire.to_envelope(message)
        if not message.entries or sum(len(entry.data) for entry in message.entries) < _RELAY_FROM_BYTES:
            return envelope
        last = message.entries[-1]
        source = self._source_for(message.to, last.index)
        if source is None:
            self._sent_whole[message.to] = last.index
            self.sources.pop(message.to, None)
            return envelope
        self.sources[message.to] = source
        raft = envelope.raft
        raft.reference.CopyFrom(
            peer_pb2.EntryReference(
                first=message.index + 1,
                last=last.index,
                last_term=last.term,
                sha256=_digest(raft.entries),
                source=source,
            )
        )
        del raft.entries[:]
        return envelope

    def _source_for(self, follower: str, index: int) -> str | None:
        links = self._links()
        link = links.get(follower)
        if link is None or not link.distant:
            return None
        if self._clock.monotonic_s() < self._whole_until_s.get(follower, 0.0):
            return None
        for name, progress in self._node.status().followers.items():
            other = links.get(name)
            if name == follower or other is None or other.party != link.party:
                continue
            healthy = progress.state is ProgressState.REPLICATE and progress.silent_ticks <= self._silent_ticks
            if healthy and index <= max(progress.match, self._sent_whole.get(name, 0)):
                return name
        return None

    def failed(self, follower: str) -> None:
        """Send entries whole to a follower that could not get them at home, starting with those that it dropped."""
        now_s = self._clock.monotonic_s()
        if now_s >= self._whole_until_s.get(follower, 0.0):
            self._whole_until_s[follower] = now_s + _SEND_WHOLE_S
            self._node.report_unreachable(follower)
            self.forget(follower)

    def forget(self, follower: str | None = None) -> None:
        """Forget what was sent to a follower that was disconnected, or to all when the leadership changes."""
        for name in [*self._sent_whole, *self.sources] if follower is None else [follower]:
            self._sent_whole.pop(name, None)
            self.sources.pop(name, None)


@dataclass(slots=True)
class _Held:
    raft: peer_pb2.RaftMessage
    size_bytes: int = 0


class ReferenceResolver:
    """The follower's part: holds the leader's appends until their entries have arrived, then calls `step` in order."""

    def __init__(self, send: Send, step: Callable[[str, peer_pb2.RaftMessage], None], clock: Clock) -> None:
        self._send = send
        self._step = step
        self._clock = clock
        self._leader = ""
        self._held: collections.deque[_Held] = collections.deque()
        self._held_bytes = 0
        self._progress_s = 0.0
        self._refuse_until_s = 0.0
        self._log = structlog.get_logger().bind(part="ordering")

    def holds(self, sender: str, raft: peer_pb2.RaftMessage, leader: str | None) -> bool:
        """Take over an append that has a reference or must wait behind one, and return whether it was taken."""
        if raft.type != MessageType.APPEND:
            return False
        if not raft.HasField("reference"):
            if not self._held or sender != self._leader:
                return False
            self._hold(raft)
        elif sender == leader:
            if sender != self._leader:
                self.clear()
                self._leader = sender
            if self._clock.monotonic_s() < self._refuse_until_s:
                self._send(sender, peer_pb2.Envelope(relay_failed=peer_pb2.RelayFailed()))
            elif self._send(raft.reference.source, peer_pb2.Envelope(entry_request=raft.reference)):
                self._hold(raft)
            else:
                self._give_up("its source is not connected")
        return True

    def _hold(self, raft: peer_pb2.RaftMessage) -> None:
        if not self._held:
            self._progress_s = self._clock.monotonic_s()
        self._held.append(_Held(raft))
        self._charge(self._held[-1], raft.ByteSize())

    def _charge(self, held: _Held, size_bytes: int) -> None:
        held.size_bytes += size_bytes
        self._held_bytes += size_bytes
        if len(self._held) > _HELD_MAX_APPENDS or self._held_bytes > _HELD_MAX_BYTES:
            self._give_up("too many appends are waiting")

    def receive(self, sender: str, relayed: peer_pb2.RelayedEntries) -> None:
        wanted = (sender, relayed.sha256)
        waiting = (each for each in self._held if (each.raft.reference.source, each.raft.reference.sha256) == wanted)
        held = next(waiting, None)
        if held is None:
            return
        if _digest(relayed.entries) != relayed.sha256:
            self._give_up(f"{sender} does not have the entries")
            return
        held.raft.ClearField("reference")
        held.raft.entries.extend(relayed.entries)
        if held is not self._held[0]:
            self._charge(held, relayed.ByteSize())
        while self._held and not self._held[0].raft.HasField("reference"):
            complete = self._held.popleft()
            self._held_bytes -= complete.size_bytes
            self._progress_s = self._clock.monotonic_s()
            self._step(self._leader, complete.raft)

    def tick(self) -> None:
        if self._held and self._clock.monotonic_s() - self._progress_s > PATIENCE_S:
            self._give_up(f"nothing came for {PATIENCE_S:.0f} s")

    def disconnected(self, peer: str) -> None:
        if any(each.raft.reference.source == peer for each in self._held):
            self._give_up(f"{peer} was disconnected")

    def _give_up(self, why: str) -> None:
        self._log.info("entries_not_relayed", reason=why)
        self.clear()
        self._refuse_until_s = self._clock.monotonic_s() + _REFUSE_S
        self._send(self._leader, peer_pb2.Envelope(relay_failed=peer_pb2.RelayFailed()))

    def clear(self) -> None:
        self._held.clear()
        self._held_bytes = 0


@dataclass(frozen=True, slots=True)
class _Request:
    reference: peer_pb2.EntryReference
    until_s: float


class EntrySource:
    """The colleague's part: answers requests from its log, as soon as it has the entries."""

    def __init__(self, node: RawNode, send: Send, links: Links, clock: Clock) -> None:
        self._node = node
        self._send = send
        self._links = links
        self._clock = clock
        self._waiting: dict[str, list[_Request]] = {}

    def request(self, peer: str, asked: peer_pb2.EntryReference) -> None:
        # A copy, because the peer's own message would keep its whole envelope in memory, whatever its size.
        reference = peer_pb2.EntryReference(
            first=asked.first, last=asked.last, last_term=asked.last_term, sha256=asked.sha256[:_DIGEST_BYTES]
        )
        if not self._answer(peer, reference):
            waiting = self._waiting.setdefault(peer, [])
            waiting.append(_Request(reference, self._clock.monotonic_s() + _SEND_WHOLE_S))
            del waiting[:-_HELD_MAX_APPENDS]

    def log_grew(self) -> None:
        now_s = self._clock.monotonic_s()
        for peer, waiting in list(self._waiting.items()):
            waiting[:] = [each for each in waiting if now_s < each.until_s and not self._answer(peer, each.reference)]
            if not waiting:
                del self._waiting[peer]

    def _answer(self, peer: str, reference: peer_pb2.EntryReference) -> bool:
        """Answer a request, and return False if the entries have not arrived here yet."""
        link = self._links().get(peer)
        if link is None or link.backlog_bytes > _BACKLOG_MAX_BYTES:
            return True
        try:
            entries = self._node.entries_up_to(reference.first, reference.last, reference.last_term)
        except Compacted, NotReadable:
            entries = ()
        if entries is None:
            return False
        relayed = peer_pb2.RelayedEntries(sha256=reference.sha256, entries=map(wire.to_entry, entries))
        self._send(peer, peer_pb2.Envelope(relayed_entries=relayed))
        return True

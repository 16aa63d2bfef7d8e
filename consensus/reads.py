"""Linearizable reads without a log entry (ReadIndex, thesis section 6.4).

When a read arrives, the leader records its commit index and sends heartbeats to confirm that it is still the leader.
Once a quorum responds, no other leader can have committed anything newer, and the leader returns the index. The reader
waits until it has applied that index, then reads its local state. Reads wait until a new leader has committed an entry
of its own term.

A follower may execute an entry that the leader has reported as persisted before the leader knows that it is committed
(`consensus.early_commit`). So a read covers every such entry too, and waits until it is committed here.

Guarantees: correctness does not depend on clocks. A lease (section 6.4.1) would save the round trip, but is valid only
while all clocks run at about the same speed, and a virtual machine can pause for a second unnoticed. Only elections use
a lease, where a wrong clock merely costs an election.

This does not protect against a dishonest leader, which may return an old index. A reader that must not trust the leader
needs a proof under a cosigned checkpoint.
"""

from collections import Counter, deque
from collections.abc import Callable
from dataclasses import dataclass

from comity._consensus.errors import DropReason, MessageRefused, Misuse, ProposalDropped
from comity._consensus.host import ReadHost
from comity._consensus.messages import MAX_CONTEXT_BYTES, Message, MessageType
from comity._consensus.quorum import VoteResult

# The limit applies per node, both locally and at the leader, so that no node can use up another's quota.
MAX_WAITING_READS = 1024
# A read with no response after this many election time-outs is dropped: the request or the response was lost.
READ_TIMEOUT_ROUNDS = 2
_ROUND_BYTES = 8


@dataclass(frozen=True, slots=True)
class ReadState:
    """The result of a read: applying `index` covers everything that was committed when `context` was requested."""

    index: int
    context: bytes


@dataclass(frozen=True, slots=True)
class DroppedRead:
    """A read that will not be answered. The caller should retry it."""

    context: bytes
    reason: DropReason


class PendingReads:
    """The pending reads of this node's caller. Each one completes exactly once, with an index or as dropped."""

    __slots__ = ("_tick", "_timeout_ticks", "_waiting", "answered", "dropped", "has_news")

    def __init__(self, patience_ticks: int) -> None:
        self._timeout_ticks = patience_ticks
        self._tick = 0
        # The tick at which each read expires, by context, oldest first.
        self._waiting: dict[bytes, int] = {}
        self.answered: list[ReadState] = []
        self.dropped: list[DroppedRead] = []
        self.has_news = False

    def __len__(self) -> int:
        return len(self._waiting)

    def ask(self, context: bytes, leader: str | None) -> None:
        if not 0 < len(context) <= MAX_CONTEXT_BYTES:
            raise Misuse(f"read context has wrong length: expected 1..{MAX_CONTEXT_BYTES} bytes, got {len(context)}")
        if context in self._waiting:
            raise Misuse("read context is in use: each pending read needs a unique context")
        if len(self._waiting) >= MAX_WAITING_READS:
            raise ProposalDropped(DropReason.TOO_MANY_READS, leader)
        self._waiting[context] = self._tick + self._timeout_ticks

    def answer(self, context: bytes, index: int) -> None:
        # Ignore a late or duplicate response.
        if self._waiting.pop(context, None) is not None:
            self.answered.append(ReadState(index, context))
            self.has_news = True

    def drop(self, context: bytes, reason: DropReason) -> None:
        if self._waiting.pop(context, None) is not None:
            self.dropped.append(DroppedRead(context, reason))
            self.has_news = True

    def drop_all(self, reason: DropReason) -> None:
        for context in list(self._waiting):
            self.drop(context, reason)

    def taken(self) -> None:
        """Clear the results after they have been delivered to the caller."""
        self.answered.clear()
        self.dropped.clear()
        self.has_news = False

    def tick(self) -> None:
        self._tick += 1
        if self._waiting:
            for context in [context for context, until in self._waiting.items() if until <= self._tick]:
                self.drop(context, DropReason.NO_ANSWER)


@dataclass(frozen=True, slots=True)
class _ReadRequest:
    asker: str
    context: bytes
    tick: int
    # The commit index when the read was requested; 0 while it is not yet known.
    index: int = 0


class ReadIndexQueue:
    """The leader's queue of local and forwarded read requests, and the heartbeat rounds that confirm them.

    One round is in flight at a time; reads that arrive meanwhile share the next round.
    """

    __slots__ = (
        "_acknowledged_round",
        "_announced",
        "_confirming",
        "_queued",
        "_raft",
        "_round",
        "_timeout_ticks",
        "_unopened",
        "_waiting",
    )

    def __init__(self, raft: ReadHost, patience_ticks: int, announced: Callable[[], int] = lambda: 0) -> None:
        self._raft = raft
        self._announced = announced
        self._timeout_ticks = patience_ticks
        self._round = 0
        # The newest round that each member has acknowledged.
        self._acknowledged_round: dict[str, int] = {}
        self._unopened: deque[_ReadRequest] = deque()
        self._queued: deque[_ReadRequest] = deque()
        self._confirming: deque[_ReadRequest] = deque()
        # The number of pending reads from each member.
        self._waiting: Counter[str] = Counter()

    @property
    def context(self) -> bytes:
        """The context for outgoing heartbeats: the round number while reads await confirmation, otherwise empty."""
        return self._round.to_bytes(_ROUND_BYTES, "big") if self._confirming else b""

    def ask(self, asker: str, context: bytes, tick: int, *, opened: bool) -> bool:
        """Queue a read, or return False if the requester has too many pending. Call `begin` afterwards."""
        if self._waiting[asker] >= MAX_WAITING_READS:
            return False
        self._waiting[asker] += 1
        if opened:
            self._queued.append(_ReadRequest(asker, context, tick, self._read_index()))
        else:
            self._unopened.append(_ReadRequest(asker, context, tick))
        return True

    def open(self) -> None:
        """Release the reads that were waiting for the leader to commit an entry of its own term."""
        index = self._read_index()
        self._queued += [
            _ReadRequest(request.asker, request.context, request.tick, index) for request in self._unopened
        ]
        self._unopened.clear()

    def _read_index(self) -> int:
        """Return the highest index that any member may have executed."""
        return max(self._raft.log.committed, self._announced())

    def begin(self) -> bool:
        """Start a round for the queued reads unless one is in flight. Return True if heartbeats must be sent now.

        Rounds never overlap: if responses took longer than the heartbeat interval, each round would be superseded by
        the next and none would be confirmed.
        """
        if not self._queued or self._confirming:
            return False
        self._round += 1
        self._confirming += self._queued
        self._queued.clear()
        self._acknowledged_round[self._raft.id] = self._round
        return True

    def acknowledged(self, member: str, context: bytes) -> None:
        """Record a member's response to a heartbeat that carried `context`."""
        number = int.from_bytes(context, "big")
        if len(context) != _ROUND_BYTES or number > self._round:
            raise MessageRefused("answers_unasked", f"{member} responded to a heartbeat that was never sent")
        if number > self._acknowledged_round.get(member, 0):
            self._acknowledged_round[member] = number

    def confirm(self) -> None:
        """Answer the current round's reads if a quorum has confirmed it (both halves of a joint configuration)."""
        raft = self._raft
        if not self._confirming or self._confirming[-1].index > raft.log.committed:
            return
        acknowledged = {member: number >= self._round for member, number in self._acknowledged_round.items()}
        if raft.membership.vote_result(acknowledged) is not VoteResult.WON:
            return
        for request in self._confirming:
            self._waiting[request.asker] -= 1
            if request.asker == raft.id:
                raft.reads.answer(request.context, request.index)
            else:
                raft.send(
                    Message(
                        MessageType.READ_INDEX_RESPONSE,
                        request.asker,
                        raft.id,
                        raft.term,
                        index=request.index,
                        context=request.context,
                    )
                )
        self._confirming.clear()

    def forget(self, tick: int) -> None:
        """Discard the reads that have already timed out at their requester."""
        for waiting in (self._unopened, self._queued, self._confirming):
            while waiting and waiting[0].tick + self._timeout_ticks <= tick:
                self._waiting[waiting.popleft().asker] -= 1

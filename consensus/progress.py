"""The leader's replication progress for one follower, and flow control for the entries sent to it.

There are three states, as in etcd's tracker (pipelining: thesis section 10.2.1):

- PROBE: it is not known where the logs agree. One small append at a time; the next follows any response.
- REPLICATE: the logs agree up to `match`. Appends are pipelined, within limits on messages and bytes.
- SNAPSHOT: the follower needs compacted entries. A snapshot is in flight, and no entries are sent.
"""

from collections import deque
from enum import Enum


class ProgressState(Enum):
    PROBE = "probe"
    REPLICATE = "replicate"
    SNAPSHOT = "snapshot"


class Inflights:
    """The window of unacknowledged appends: the last index and the size of each, oldest first."""

    __slots__ = ("_bytes", "_max_bytes", "_max_messages", "_sent")

    def __init__(self, max_messages: int, max_bytes: int) -> None:
        self._sent: deque[tuple[int, int]] = deque()
        self._bytes = 0
        self._max_messages = max_messages
        self._max_bytes = max_bytes

    def __len__(self) -> int:
        return len(self._sent)

    @property
    def full(self) -> bool:
        return len(self._sent) >= self._max_messages or self._bytes >= self._max_bytes

    @property
    def size_bytes(self) -> int:
        return self._bytes

    def add(self, last_index: int, size_bytes: int) -> None:
        self._sent.append((last_index, size_bytes))
        self._bytes += size_bytes

    def free_to(self, index: int) -> None:
        """Remove the appends up to `index` from the window; acknowledgements are cumulative."""
        sent = self._sent
        while sent and sent[0][0] <= index:
            self._bytes -= sent.popleft()[1]

    def clear(self) -> None:
        self._sent.clear()
        self._bytes = 0


class Progress:
    """The replication state of one follower.

    The follower has persisted the log up to `match`, and `next` is the first index to send. Always `match < next`.
    """

    __slots__ = (
        "catch_up_start_tick",
        "catch_up_target",
        "caught_up_tick",
        "inflights",
        "match",
        "next",
        "paused",
        "pending_snapshot",
        "received_tick",
        "sent_commit",
        "sent_tick",
        "snapshot_index",
        "state",
        "unsent_bytes",
        "waited_rounds",
    )

    def __init__(self, next_index: int, received_tick: int, inflights: Inflights) -> None:
        self.match = 0
        self.next = next_index
        self.state = ProgressState.PROBE
        self.inflights = inflights
        # While paused, no entries are sent until an append or heartbeat response arrives.
        self.paused = False
        self.pending_snapshot = 0
        # Index of the last snapshot offered to the follower, until replication resumes; 0 if there is none.
        self.snapshot_index = 0
        # The last commit index sent to the follower.
        self.sent_commit = 0
        # The leader's tick at which it last sent a heartbeat, or an append that serves as one.
        self.sent_tick = -1
        # The leader's tick at which it last received a response from the follower.
        self.received_tick = received_tick
        # Catch-up rounds of a non-voter (section 4.2.1): the last log index when the current round began, the tick at
        # which it began, and the tick at which the last completed round began.
        self.catch_up_target = 0
        self.catch_up_start_tick = 0
        self.caught_up_tick = -1
        # Bytes of entries for this follower that are still in the outbox.
        self.unsent_bytes = 0
        # The number of CheckQuorum rounds for which a snapshot has been in flight.
        self.waited_rounds = 0

    def _enter(self, state: ProgressState) -> None:
        self.state = state
        self.paused = False
        self.pending_snapshot = 0
        self.waited_rounds = 0
        self.inflights.clear()

    def become_probe(self) -> None:
        # A follower that got the snapshot needs the entries after it, even if its response was lost.
        after_snapshot = self.pending_snapshot + 1 if self.state is ProgressState.SNAPSHOT else 0
        self._enter(ProgressState.PROBE)
        self.next = max(self.match + 1, after_snapshot)

    def become_replicate(self) -> None:
        self._enter(ProgressState.REPLICATE)
        self.snapshot_index = 0
        self.next = self.match + 1

    def become_snapshot(self, index: int) -> None:
        self._enter(ProgressState.SNAPSHOT)
        self.pending_snapshot = self.snapshot_index = index
        self.next = index + 1

    @property
    def blocked(self) -> bool:
        return self.paused or self.state is ProgressState.SNAPSHOT

    def sent(self, count: int, last_index: int, size_bytes: int) -> None:
        """Record that an append was sent with `count` entries, the last of them at `last_index`."""
        self.unsent_bytes += size_bytes
        if self.state is ProgressState.REPLICATE:
            if count:
                self.next = last_index + 1
                self.inflights.add(last_index, size_bytes)
            # Pause while the window is full; the commit index is sent again when the window opens.
            self.paused = self.inflights.full
        else:
            self.paused = True

    def acknowledged(self, index: int) -> bool:
        """Record that the follower has persisted the log up to `index`, and return whether `match` advanced."""
        if index >= self.next:
            self.next = index + 1
        if index <= self.match:
            return False
        self.match = index
        self.paused = False
        return True

    def rejected(self, index: int, hint: int) -> bool:
        """Record that the follower rejected the append at `index`, and return whether to probe again, from `hint`.

        A late or duplicate rejection does not refer to the last append, and changes nothing.
        """
        if self.state is ProgressState.REPLICATE:
            if index <= self.match:
                return False
            self.next = self.match + 1
            return True
        if self.state is ProgressState.SNAPSHOT or self.next - 1 != index:
            return False
        self.next = max(min(index, hint + 1), self.match + 1)
        self.paused = False
        return True

"""The startup configuration of a Raft node: its id, timing, limits and the callback that authorises changes."""

from collections.abc import Callable
from dataclasses import dataclass

from comity._consensus.configuration import ConfigurationChange
from comity._consensus.errors import Misuse
from comity._consensus.quorum import Membership


@dataclass(frozen=True, slots=True)
class Config:
    """The startup configuration of a Raft node. Byte limits refer to the data of entries."""

    id: str
    # Seeds the election time-outs. Nodes may share a seed, because the id is mixed in.
    seed: int
    # A follower campaigns after election_timeout_ticks .. 2 * election_timeout_ticks - 1 without a leader.
    election_timeout_ticks: int = 10
    heartbeat_ticks: int = 1
    # The last index that the state machine has applied, from its own disk.
    applied: int = 0
    max_append_bytes: int = 1024 * 1024
    max_inflight_messages: int = 64
    max_inflight_bytes: int = 16 * 1024 * 1024
    # The most uncommitted data that a leader proposes. A follower stores up to twice its own value, so keep it similar
    # on all nodes.
    max_uncommitted_bytes: int = 64 * 1024 * 1024
    max_committed_bytes_per_ready: int = 4 * 1024 * 1024
    max_tail_bytes: int = 8 * 1024 * 1024
    # Checks that a change to a membership is authorised, and raises MessageRefused if not. The leader calls it before
    # proposing and every follower before accepting the entry, so it must be deterministic. It is not called for entries
    # already on disk, nor for leaving a joint configuration. None refuses every change.
    authorise: Callable[[ConfigurationChange, Membership], None] | None = None
    # The most entries that a leader retains for a follower that is catching up; beyond that the follower needs another
    # snapshot. At twenty entries a second this is three hours.
    max_entries_kept_for_followers: int = 200_000
    # A probe is repeated until it is answered, so it carries no entries beyond this size: enough for the entry that
    # opens a term, which saves a round trip after an election.
    max_probe_bytes: int = 256

    def __post_init__(self) -> None:
        if not 0 < self.heartbeat_ticks < self.election_timeout_ticks:
            raise Misuse(
                "heartbeats must be more frequent than elections: expected 0 < heartbeat_ticks <"
                f" election_timeout_ticks, got {self.heartbeat_ticks} and {self.election_timeout_ticks}"
            )
        for name in (
            "max_append_bytes",
            "max_inflight_messages",
            "max_inflight_bytes",
            "max_uncommitted_bytes",
            "max_committed_bytes_per_ready",
            "max_tail_bytes",
            "max_entries_kept_for_followers",
        ):
            if getattr(self, name) <= 0:
                raise Misuse(f"{name} must be positive, got {getattr(self, name)}")

"""The public interface of one Raft member, driven by `tick`, `step`, `propose`, `ready` and `advance`.

The caller owns the clock, the network and the disk. It calls `tick` at a regular interval, `step` for every incoming
message, and `propose` for data to append to the log. Whenever `has_ready()` is true, it takes one `Ready` and

1. may send `messages` immediately: they do not depend on this node's disk;
2. writes `snapshot`, `entries` (after truncating the stored log at the first of them) and `hard_state`, in one atomic
   batch or in any order with the snapshot first; and syncs if `must_sync`;
3. only then sends `messages_after_persist`;
4. applies `committed_entries` in order (each is already on this node's disk), and installs `snapshot` into the state
   machine if there is one;
5. calls `advance(ready)`.

The other methods may be called between `ready` and `advance`; their effects appear in the next `Ready`. Entries may
also be applied asynchronously after `advance`, in the same order.

A crash may happen at any point. On restart, `Config.applied` gives the state machine's last applied index, and later
committed entries are delivered again. If the stored log begins after that index (a crash between the two writes of a
snapshot), the caller must first restore the state machine from `Storage.snapshot()`.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from comity._consensus.configuration import ConfigurationChange, Recovery, begin_change
from comity._consensus.errors import ChangeRefused, DropReason, Misuse, ProposalDropped
from comity._consensus.leadership import Leadership
from comity._consensus.log import Storage
from comity._consensus.messages import MAX_ENTRIES_PER_MESSAGE, Entry, HardState, Message, MessageType, Snapshot
from comity._consensus.options import Config
from comity._consensus.progress import ProgressState
from comity._consensus.quorum import Membership
from comity._consensus.raft import Raft, Role
from comity._consensus.reads import DroppedRead, ReadState


@dataclass(frozen=True, slots=True)
class SoftState:
    """Volatile state: leader and role. Never persisted."""

    leader_id: str | None
    role: Role


@dataclass(frozen=True, slots=True)
class Ready:
    """A batch of work for the caller: state to persist, messages to send and entries to apply.

    The module docstring gives the required order.
    """

    soft_state: SoftState | None
    hard_state: HardState | None
    entries: tuple[Entry, ...]
    snapshot: Snapshot | None
    committed_entries: tuple[Entry, ...]
    messages: tuple[Message, ...]
    messages_after_persist: tuple[Message, ...]
    must_sync: bool
    # The current membership, if it changed since the last Ready. It may still be reverted: see `Status`.
    membership: Membership | None = None
    # Results of `read_index`. A state machine that has applied a read state's index reflects everything committed when
    # the read was requested. A dropped read must be retried.
    read_states: tuple[ReadState, ...] = ()
    dropped_reads: tuple[DroppedRead, ...] = ()


@dataclass(frozen=True, slots=True)
class FollowerStatus:
    match: int
    next: int
    state: ProgressState
    paused: bool
    inflight_messages: int
    # Ticks since the follower's last response, or since the election if there was none.
    silent_ticks: int
    # Whether a non-voter has caught up and may be promoted to voter.
    caught_up: bool


@dataclass(frozen=True, slots=True)
class Status:
    id: str
    role: Role
    term: int
    vote: str | None
    leader_id: str | None
    committed_index: int
    applied_index: int
    stable_index: int
    first_index: int
    last_index: int
    membership: Membership
    # The index of the entry that set this membership, and whether it is still uncommitted and so may be truncated.
    membership_index: int
    change_pending: bool
    # Set on the leader only: all other members, the target of a transfer, and the authorities with no response within
    # an election time-out. Nothing new is committed while an authority is missing.
    followers: Mapping[str, FollowerStatus]
    transferee: str | None
    missing_authorities: tuple[str, ...]


class RawNode:
    """One Raft member, driven by a caller that provides the clock, the network and the disk. Not thread-safe."""

    __slots__ = ("_handed_hard_state", "_handed_membership", "_handed_soft_state", "_outstanding", "_raft")

    def __init__(self, config: Config, storage: Storage) -> None:
        self._raft = Raft(config, storage)
        self._handed_hard_state = HardState(self._raft.term, self._raft.vote, self._raft.log.committed)
        self._handed_soft_state = SoftState(None, Role.FOLLOWER)
        self._handed_membership = self._raft.membership
        self._outstanding: Ready | None = None

    # Input.

    def tick(self) -> None:
        """Advance the logical clock by one tick."""
        self._raft.tick()

    def step(self, message: Message) -> None:
        """Process a message from a peer that the caller has authenticated. Raises MessageRefused."""
        self._raft.step(message)

    def can_append_after(self, index: int, term: int) -> bool:
        """Return whether an append that follows (index, term) would have its entries examined rather than ignored."""
        log = self._raft.log
        return index >= log.committed and log.matches(index, term)

    def propose(self, data: bytes | Sequence[bytes]) -> int:
        """Append each byte string to the log as one entry, and return the last index. Raises ProposalDropped.

        An appended entry can still be lost: it is committed only when it appears in `Ready.committed_entries`.
        """
        datas = [data] if isinstance(data, bytes) else list(data)
        if not datas or not all(datas):
            raise Misuse("proposal is empty: expected at least one byte in each entry, got none")
        return self._require_leadership().propose(datas)

    def _require_leadership(self) -> Leadership:
        raft = self._raft
        if raft.passive:
            raise ProposalDropped(DropReason.HALTED, raft.leader_id)
        if raft.leadership is None:
            raise ProposalDropped(DropReason.NOT_LEADER if raft.leader_id else DropReason.NO_LEADER, raft.leader_id)
        return raft.leadership

    def propose_change(self, change: ConfigurationChange) -> int:
        """Propose a membership change and return its entry's index. Raises ProposalDropped or ChangeRefused.

        The change takes effect on each node as soon as the entry is appended. It is complete when it is committed and,
        for a multi-step change, the leader has left the joint configuration. Until then, further changes are dropped as
        `change_pending`. A new voter must first be a learner and be `caught_up`. A leader that removes its own vote
        leads until the change is committed.
        """
        return self._require_leadership().propose_change(change)

    def recover(self, change: ConfigurationChange | None, before: Membership | None = None) -> None:
        """Take part in a recovery (see `consensus.configuration`), or clear it with None. Raises ChangeRefused.

        `before` is the membership that the recovery applies to, if our log does not have it yet. The caller must verify
        and persist the change, and pass it again after every restart until it is committed. From now on this node
        ignores the members declared lost, and takes part in electing the leader that appends the change. The recovery
        proceeds only once all surviving voters have received it.
        """
        if change is None:
            self._raft.recover(None)
        elif not change.recovery:
            raise ChangeRefused("not_a_recovery", "the change is not a recovery: propose it to the leader instead")
        else:
            present = self._raft.membership if before is None else before
            self._raft.recover(Recovery(present, change, begin_change(present, change)))

    def read_index(self, context: bytes) -> None:
        """Request the current commit index. The result appears with `context` in `read_states` or `dropped_reads`.

        A follower forwards the request to its leader. Raises ProposalDropped if there is no leader. A context must not
        be reused while its read is pending.
        """
        raft = self._raft
        if raft.leader_id is None:
            raise ProposalDropped(DropReason.NO_LEADER)
        raft.reads.ask(context, raft.leader_id)
        if raft.leadership is None:
            raft.send(Message(MessageType.READ_INDEX, raft.leader_id, raft.id, raft.term, context=context))
        elif not raft.leadership.ask_read(raft.id, context):
            raft.reads.drop(context, DropReason.TOO_MANY_READS)

    def campaign(self) -> None:
        """Start an election without waiting for a time-out. Does nothing on a leader, a learner or a passive node."""
        if not self._raft.passive:
            self._raft.campaign()

    def set_passive(self, passive: bool = True) -> None:
        """Make this node passive, or active again. A node that has stopped executing entries should not lead.

        A passive node still stores, acknowledges and votes: these depend only on the log, and the others may need them
        to make progress. It drops every proposal as `halted` and does not campaign, even when leadership is transferred
        to it. If it is the leader, it brings the others up to date and hands over to the first voter with the full log;
        it steps down if that voter has not taken over within an election time-out.

        One exception keeps the group from stalling: if there is no leader and a candidate that lacks some of our
        entries has requested our vote, the node campaigns, replicates those entries, and hands over.

        The setting is not persisted: the caller must set it again after a restart.
        """
        self._raft.set_passive(passive=passive)

    def transfer_leadership(self, to: str) -> None:
        """Transfer leadership to another voter. Proposals are dropped until that completes or times out."""
        raft = self._raft
        if raft.leadership is None:
            raise ProposalDropped(DropReason.NOT_LEADER if raft.leader_id else DropReason.NO_LEADER, raft.leader_id)
        raft.leadership.transfer(to)

    def report_stored_to(self, members: Collection[str]) -> None:
        """Set the members that may be told what this node has persisted; by default, none.

        Followers then find commits by themselves (`consensus.early_commit`), at the cost of more messages. The members
        must understand STORED.
        """
        self._raft.audience = frozenset(members)

    def limit_appends(self, limits: Mapping[str, int]) -> None:
        """Set how many unacknowledged bytes of entries these members may be sent. One entry always fits."""
        self._raft.append_limits = dict(limits)

    def entries_up_to(self, first: int, last: int, last_term: int) -> tuple[Entry, ...] | None:
        """Return the entries from `first` to (last, last_term), committed or not, as far as one append would hold them.

        Returns None if the log does not have that last entry yet. Raises Compacted and NotReadable.
        """
        log = self._raft.log
        if first >= log.first_index and not log.matches(last, last_term):
            return None
        return log.slice(first, min(last + 1, first + MAX_ENTRIES_PER_MESSAGE), self._raft.config.max_append_bytes)

    def report_unreachable(self, member: str) -> None:
        """Report that the last message to this member was not delivered."""
        if self._raft.leadership is not None and member in self._raft.leadership.progress:
            self._raft.leadership.on_unreachable(member)

    def report_snapshot(self, member: str, ok: bool) -> None:
        """Report whether a snapshot sent to this member was delivered."""
        if self._raft.leadership is not None and member in self._raft.leadership.progress:
            self._raft.leadership.on_snapshot_report(member, ok)

    def compact(self, index: int) -> int:
        """Compact the log up to `index`, which the state machine must have persisted. Return the index actually
        reached.

        Entries that an active follower still needs are retained; a follower that is offline or far too slow will need a
        snapshot. To keep more of the log for such followers, pass a lower index.
        """
        raft = self._raft
        log = raft.log
        if index > log.applied:
            raise Misuse(f"cannot compact beyond the applied index: expected at most {log.applied}, got {index}")
        if log.pending_snapshot is not None:
            return log.first_index - 1
        if raft.leadership is not None:
            kept_at_most = raft.config.max_entries_kept_for_followers
            index = min(index, max(raft.leadership.compaction_floor(), index - kept_at_most))
        if index < log.first_index:
            return log.first_index - 1
        log.compact(index)
        raft.history.compact(index)
        return index

    # Output.

    def has_ready(self) -> bool:
        """Return whether `ready` has any work. Always False while a Ready is outstanding."""
        if self._outstanding is not None:
            return False
        raft = self._raft
        log = raft.log
        return bool(
            raft.outbox
            or raft.outbox_after_persist
            or log.has_unwritten
            or log.pending_snapshot is not None
            or log.has_appliable
            or self._hard_state() != self._handed_hard_state
            or self._soft_state() != self._handed_soft_state
            or raft.membership is not self._handed_membership
            or raft.reads.has_news
        )

    def ready(self) -> Ready:
        if self._outstanding is not None:
            raise Misuse("ready called twice: advance the previous one first")
        raft = self._raft
        log = raft.log
        hard_state, soft_state = self._hard_state(), self._soft_state()
        previous = self._handed_hard_state
        # Read storage first: if that raises, no state has changed and the caller may retry.
        committed_entries = log.appliable(raft.config.max_committed_bytes_per_ready)
        entries = log.take_unwritten()
        snapshot = log.pending_snapshot
        ready = Ready(
            soft_state=soft_state if soft_state != self._handed_soft_state else None,
            hard_state=hard_state if hard_state != previous else None,
            entries=entries,
            snapshot=snapshot,
            committed_entries=committed_entries,
            messages=tuple(raft.outbox),
            messages_after_persist=tuple(raft.outbox_after_persist),
            must_sync=bool(entries)
            or snapshot is not None
            or hard_state.term != previous.term
            or hard_state.vote != previous.vote,
            membership=raft.membership if raft.membership is not self._handed_membership else None,
            read_states=tuple(raft.reads.answered),
            dropped_reads=tuple(raft.reads.dropped),
        )
        if raft.reads.has_news:
            raft.reads.taken()
        self._handed_membership = raft.membership
        raft.outbox.clear()
        raft.outbox_after_persist.clear()
        if raft.leadership is not None:
            raft.leadership.handed_out()
        self._handed_hard_state = hard_state
        self._handed_soft_state = soft_state
        self._outstanding = ready
        return ready

    def advance(self, ready: Ready) -> None:
        """Report that `ready` has been persisted (and synced if required) and its committed entries have been taken."""
        if ready is not self._outstanding:
            raise Misuse("advance called with a Ready that is not outstanding")
        self._outstanding = None
        raft = self._raft
        log = raft.log
        if ready.snapshot is not None:
            log.snapshot_written(ready.snapshot)
        if ready.committed_entries:
            log.applied_to(ready.committed_entries[-1].index)
        if ready.entries:
            log.written(ready.entries[-1].index)
            raft.on_entries_written()
        if ready.hard_state is not None:
            raft.on_hard_state_written(ready.hard_state)

    def status(self) -> Status:
        raft = self._raft
        log, leadership = raft.log, raft.leadership
        followers: dict[str, FollowerStatus] = {}
        missing: tuple[str, ...] = ()
        if leadership is not None:
            for member, progress in leadership.progress.items():
                followers[member] = FollowerStatus(
                    match=progress.match,
                    next=progress.next,
                    state=progress.state,
                    paused=progress.blocked,
                    inflight_messages=len(progress.inflights),
                    silent_ticks=leadership.silent_ticks(member),
                    caught_up=leadership.is_caught_up(member),
                )
            timeout_ticks = raft.config.election_timeout_ticks
            active = {member for member, follower in followers.items() if follower.silent_ticks <= timeout_ticks}
            missing = raft.membership.missing_authorities(active | {raft.id})
        return Status(
            id=raft.id,
            role=raft.role,
            term=raft.term,
            vote=raft.vote,
            leader_id=raft.leader_id,
            committed_index=log.committed,
            applied_index=log.applied,
            stable_index=log.stable_index,
            first_index=log.first_index,
            last_index=log.last_index,
            membership=raft.membership,
            membership_index=raft.history.latest_index,
            change_pending=raft.change_pending,
            followers=followers,
            transferee=leadership.transferee if leadership is not None else None,
            missing_authorities=missing,
        )

    def _hard_state(self) -> HardState:
        raft = self._raft
        log = raft.log
        commit = self._handed_hard_state.commit
        if log.pending_snapshot is None:
            # Store only a commit index whose entries are already on disk, so that this Ready may be written in any
            # order.
            commit = max(commit, min(log.committed, log.stable_index))
        return HardState(raft.term, raft.vote, commit)

    def _soft_state(self) -> SoftState:
        return SoftState(self._raft.leader_id, self._raft.role)

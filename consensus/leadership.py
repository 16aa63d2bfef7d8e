"""The Raft leader: replicates entries, tracks which members have them, and advances the commit index.

A `Leadership` object exists for one term as leader; a follower has none. Follows these sections of Ongaro's thesis: 3.5
(replication), 3.6.2 (only entries of the current term are committed by counting replicas), 3.10 (transfer), 4.1 to 4.3
(membership changes), 6.2 (CheckQuorum), 6.4 (reads), 10.2.1 (the leader sends entries before persisting them, and
counts itself only afterwards).
"""

from collections.abc import Iterable

from comity._consensus.configuration import (
    LEAVE_JOINT,
    ChangeAction,
    ConfigurationChange,
    Recovery,
    begin_change,
    encode_change,
    leave_joint,
)
from comity._consensus.errors import (
    ChangeRefused,
    Compacted,
    DropReason,
    MessageRefused,
    Misuse,
    NotReadable,
    ProposalDropped,
    SnapshotUnavailable,
)
from comity._consensus.host import LeaderHost
from comity._consensus.messages import (
    MAX_ENTRIES_PER_MESSAGE,
    MAX_ENTRY_BYTES,
    MAX_INDEX,
    MAX_UNCOMMITTED_ENTRIES,
    Entry,
    EntryType,
    Message,
    MessageType,
)
from comity._consensus.progress import Inflights, Progress, ProgressState
from comity._consensus.quorum import Membership, VoteResult
from comity._consensus.reads import READ_TIMEOUT_ROUNDS, ReadIndexQueue

# A snapshot whose delivery was not reported is sent again after this many election time-outs. The message is only an
# offer, on which the follower fetches the data, so repeating it is cheap. If it was lost, the follower does nothing.
SNAPSHOT_RETRY_ROUNDS = 2
# Entries after a snapshot are retained for the follower that is fetching it, until that follower has been silent for
# this many election time-outs. Fetching takes time; without the entries the follower would start over forever.
SNAPSHOT_GRACE_ROUNDS = 60


class Leadership:
    """The leader's state for one term: each follower's replication progress, pending reads and leadership transfer."""

    __slots__ = (
        "_changing",
        "_heartbeat_elapsed_ticks",
        "_match",
        "_non_voters",
        "_opened",
        "_opening_index",
        "_raft",
        "_reads",
        "_round_elapsed_ticks",
        "_round_start_tick",
        "_tick",
        "progress",
        "transferee",
    )

    def __init__(self, raft: LeaderHost, voted: Iterable[str] = ()) -> None:
        """`voted` names the members whose votes elected us."""
        config = raft.config
        self._raft = raft
        self._tick = 0
        self._round_start_tick = 0
        self._round_elapsed_ticks = 0
        self._heartbeat_elapsed_ticks = 0
        self.transferee: str | None = None
        # The first entry of our term: once it is committed, our commit index is up to date.
        self._opening_index = raft.log.last_index + 1
        self._opened = False
        self._reads = ReadIndexQueue(
            raft, READ_TIMEOUT_ROUNDS * config.election_timeout_ticks, lambda: raft.reports.announced
        )
        # All other members, including learners and those removed by a change that is not yet committed.
        self.progress: dict[str, Progress] = {}
        # The `match` indexes in the form that the commit rule takes, including our own persisted index.
        self._match: dict[str, int] = {raft.id: raft.log.stable_index}
        self._update_followers(received_tick=-1)
        # Votes count as responses in the first CheckQuorum round. No other response can arrive within a round trip,
        # and a candidate waits up to two time-outs for its votes. A leader that waited only one could win every
        # election over a slow link, and step down each time before it had replicated anything.
        for member in self.progress.keys() & voted:
            self.progress[member].received_tick = self._tick

    def _update_followers(self, received_tick: int) -> None:
        """Update the set of followers to the current membership. New ones count as last seen at `received_tick`."""
        raft, config = self._raft, self._raft.config
        recipients = raft.membership.members
        if raft.change_pending:
            # Keep replicating to removed members, so that they learn of it and stop campaigning (see also section
            # 4.2.3).
            recipients |= raft.history.previous.members
        recipients -= raft.membership.lost
        for member in self.progress.keys() - recipients:
            del self.progress[member], self._match[member]
        for member in sorted(recipients - self.progress.keys() - {raft.id}):
            self.progress[member] = Progress(
                raft.log.last_index + 1,
                received_tick,
                Inflights(config.max_inflight_messages, config.max_inflight_bytes),
            )
            self._match[member] = 0
            self.progress[member].catch_up_target = raft.log.last_index
            self.progress[member].catch_up_start_tick = self._tick
        self._changing = raft.change_pending or raft.membership.outgoing is not None
        self._non_voters = [member for member in self.progress if member not in raft.membership.electors]
        if self.transferee is not None and self.transferee not in raft.membership.electors:
            self.transferee = None

    # Time.

    def tick(self) -> None:
        """Advance the leader's clock by one tick. The leader steps down if CheckQuorum fails (section 6.2)."""
        raft = self._raft
        self._tick += 1
        self._round_elapsed_ticks += 1
        self._heartbeat_elapsed_ticks += 1
        for member in self._non_voters:
            self._next_catch_up(member)
        if self._round_elapsed_ticks >= raft.config.election_timeout_ticks:
            # If we are passive and the transferee did not take over, step down: it has the full log, so the others can
            # elect a leader.
            if (raft.passive and self.transferee is not None) or not self._quorum_active():
                raft.become_follower(raft.term, None)
                return
            self._next_round()
            if raft.leadership is not self:
                return
        if self._heartbeat_elapsed_ticks >= raft.config.heartbeat_ticks:
            self._heartbeat_elapsed_ticks = 0
            self._reads.forget(self._tick)
            self._reads.begin()
            if self._reads.context:
                self.broadcast_heartbeat()
            self._reads.confirm()
        for member, progress in self.progress.items():
            if self._tick - progress.sent_tick >= raft.config.heartbeat_ticks:
                self._send_heartbeat(member, progress)

    def _quorum_active(self) -> bool:
        active = {
            member: progress.received_tick >= self._round_start_tick for member, progress in self.progress.items()
        }
        active[self._raft.id] = True
        return self._raft.membership.vote_result(active) is VoteResult.WON

    def _next_round(self) -> None:
        self._round_elapsed_ticks = 0
        self._round_start_tick = self._tick
        # A transfer that took this long has failed; continue as leader (section 3.10).
        self.transferee = None
        for progress in self.progress.values():
            if progress.state is ProgressState.SNAPSHOT:
                progress.waited_rounds += 1
                if progress.waited_rounds >= SNAPSHOT_RETRY_ROUNDS:
                    progress.pending_snapshot = 0
                    progress.become_probe()
        self._on_commit()

    def silent_ticks(self, member: str) -> int:
        return self._tick - max(self.progress[member].received_tick, 0)

    # Proposals.

    def propose(self, datas: list[bytes]) -> int:
        raft = self._raft
        if self.transferee is not None:
            raise ProposalDropped(DropReason.LEADERSHIP_TRANSFER, raft.id)
        size = 0
        for data in datas:
            if len(data) > MAX_ENTRY_BYTES:
                raise Misuse(f"proposal too large: expected at most {MAX_ENTRY_BYTES} bytes, got {len(data)}")
            size += len(data)
        limit = raft.config.max_uncommitted_bytes
        if len(datas) > MAX_UNCOMMITTED_ENTRIES or (len(datas) > 1 and size > limit):
            raise Misuse(
                f"proposal too large: expected at most {MAX_UNCOMMITTED_ENTRIES} entries of {limit} bytes, "
                f"got {len(datas)} of {size}"
            )
        # Uncommitted entries of earlier leaders count too, because followers store at most a multiple of this limit
        # (`Raft._on_append`). A single entry of any size fits when nothing is uncommitted.
        log = raft.log
        waiting_bytes = log.uncommitted_bytes
        too_many = log.last_index - log.committed + len(datas) > MAX_UNCOMMITTED_ENTRIES
        if too_many or (waiting_bytes and waiting_bytes + size > limit):
            raise ProposalDropped(DropReason.UNCOMMITTED_LIMIT, raft.id)
        self._append(datas)
        self.broadcast_append()
        return raft.log.last_index

    def propose_change(self, change: ConfigurationChange) -> int:
        """Append a membership change, which takes effect immediately (section 4.1), and return its index."""
        raft = self._raft
        if change.recovery:
            raise ChangeRefused(
                "not_proposed", "a recovery cannot be proposed to a leader: pass it to the surviving voters"
            )
        if self.transferee is not None:
            raise ProposalDropped(DropReason.LEADERSHIP_TRANSFER, raft.id)
        # The erratum to section 4.2: two leaders of different terms, each with its own change, could find disjoint
        # majorities. Committing an entry of our own term first rules out the older change.
        if not self._opened:
            raise ProposalDropped(DropReason.TERM_NOT_OPEN, raft.id)
        if raft.change_pending or raft.membership.outgoing is not None:
            raise ProposalDropped(DropReason.CHANGE_PENDING, raft.id)
        after = begin_change(raft.membership, change)
        for step in change.steps:
            if (
                step.action in (ChangeAction.ADD_VOTER, ChangeAction.ADD_WITNESS)
                and step.member not in raft.membership.electors
            ):
                self._verify_caught_up(step.member)
        try:
            raft.verify_authorised(change, raft.membership)
        except MessageRefused as error:
            raise ChangeRefused(error.code, error.detail) from error
        self._append_change(change, after)
        return raft.log.last_index

    def _verify_caught_up(self, member: str) -> None:
        """Raise ChangeRefused unless a new voter has caught up; a lagging voter could stall commits (section 4.2.1)."""
        progress = self.progress.get(member)
        if progress is None:
            raise ChangeRefused(
                "not_caught_up", f"{member} is not a learner: add it as a learner before making it a voter"
            )
        if not self.is_caught_up(member):
            raise ChangeRefused(
                "not_caught_up",
                f"{member} has not caught up: it has the log up to index {progress.match} of "
                f"{self._raft.log.last_index}",
            )

    def is_caught_up(self, member: str) -> bool:
        """Return whether the member has every entry that we had less than an election time-out ago (section 4.2.1)."""
        progress = self.progress[member]
        since = self._tick - self._raft.config.election_timeout_ticks
        if progress.state is not ProgressState.REPLICATE or progress.received_tick < since:
            return False
        return progress.match >= self._raft.log.last_index or progress.caught_up_tick > max(since, -1)

    def _next_catch_up(self, member: str) -> None:
        """Start the member's next catch-up round if it has reached the target of the current one."""
        progress = self.progress[member]
        if progress.match >= progress.catch_up_target:
            progress.caught_up_tick = progress.catch_up_start_tick
            progress.catch_up_target = self._raft.log.last_index
            progress.catch_up_start_tick = self._tick

    def _append_change(self, change: ConfigurationChange, after: Membership) -> None:
        raft = self._raft
        self._append([encode_change(change)], EntryType.CONFIGURATION)
        raft.history.append(raft.log.last_index, after)
        raft.membership = after
        self._update_followers(received_tick=self._tick)
        self.broadcast_append()

    def _on_commit(self) -> None:
        """Run the steps that wait for the commit index: start serving reads and advance a membership change."""
        raft = self._raft
        if not self._opened:
            if raft.log.committed < self._opening_index:
                return
            self._opened = True
            self._reads.open()
            self._begin_reads()
        if not self._changing or raft.change_pending:
            return
        if raft.membership.outgoing is None:
            self._complete_change()
        elif self.transferee is None and not raft.passive:
            # The leader leaves a joint configuration once it is committed (section 4.3); otherwise the next leader
            # does.
            self._append_change(LEAVE_JOINT, leave_joint(raft.membership))

    def _complete_change(self) -> None:
        """Finish a committed change: stop replicating to removed members, and step down if we are no longer a voter."""
        raft = self._raft
        self._update_followers(received_tick=self._tick)
        if raft.id in raft.membership.electors:
            return
        # Section 4.2.2. Hand over to the first voter with the full log, so that nobody waits for a time-out.
        for member in sorted(raft.membership.electors):
            if self.progress[member].match == raft.log.last_index:
                raft.send(Message(MessageType.TIMEOUT_NOW, member, raft.id, raft.term))
                break
        raft.become_follower(raft.term, None)

    def append_recovery(self, recovery: Recovery) -> None:
        """Append the recovery for which the surviving voters elected us, as the first entry of the term."""
        self._append_change(recovery.change, recovery.after)

    def open_term(self) -> None:
        """Append the empty entry with which a new leader commits the entries of earlier terms (sections 6.4, 3.6.2)."""
        self._append([b""])
        self.broadcast_append()

    def _append(self, datas: list[bytes], kind: EntryType = EntryType.NORMAL) -> None:
        log, term = self._raft.log, self._raft.term
        index = log.last_index
        if index + len(datas) > MAX_INDEX:
            raise Misuse(f"log is full: expected at most {MAX_INDEX} entries")
        log.append([Entry(term, index + 1 + offset, kind, data) for offset, data in enumerate(datas)])

    # Sending.

    def broadcast_append(self) -> None:
        for member in self.progress:
            self.send_append(member)

    def broadcast_heartbeat(self) -> None:
        """Send a heartbeat to every follower. Pending reads wait for the responses, which confirm our leadership."""
        for member, progress in self.progress.items():
            self._send_heartbeat(member, progress)

    def _send_heartbeat(self, member: str, progress: Progress) -> None:
        raft = self._raft
        # Never send a commit index beyond what the follower is known to have.
        commit = min(progress.match, raft.log.committed)
        raft.send(
            Message(MessageType.HEARTBEAT, member, raft.id, raft.term, commit=commit, context=self._reads.context)
        )
        progress.sent_tick = self._tick

    def send_append(self, member: str, *, even_if_empty: bool = True) -> bool:
        """Send the follower's missing entries, as far as its window allows, and return whether a message was sent.

        An empty append carries only the commit index.
        """
        progress = self.progress[member]
        raft = self._raft
        # A follower that rejects entries it has acknowledged reopens its window with every response, so limit the
        # outbox to one window. Replication resumes with its next heartbeat response.
        if progress.blocked or progress.unsent_bytes >= raft.config.max_inflight_bytes:
            return False
        log = raft.log
        previous = progress.next - 1
        try:
            previous_term = log.term(previous)
            entries = self._next_entries(member, progress)
        except Compacted:
            return self._send_snapshot(member, progress)
        except NotReadable:
            return False  # Retried on the next heartbeat response.
        if not entries and not even_if_empty:
            return False
        raft.send(
            Message(MessageType.APPEND, member, raft.id, raft.term, previous_term, previous, entries, log.committed)
        )
        if progress.state is ProgressState.REPLICATE and not progress.inflights:
            # An append also serves as a heartbeat, unless it may have to wait behind earlier ones.
            progress.sent_tick = self._tick
        size = sum([len(entry.data) for entry in entries])
        progress.sent(len(entries), previous + len(entries), size)
        progress.sent_commit = log.committed
        return True

    def _next_entries(self, member: str, progress: Progress) -> tuple[Entry, ...]:
        """Return the entries for the follower's next append. Raises Compacted and NotReadable."""
        log, config = self._raft.log, self._raft.config
        high = min(log.last_index + 1, progress.next + MAX_ENTRIES_PER_MESSAGE)
        if progress.state is not ProgressState.REPLICATE:
            entries = log.slice(progress.next, high, min(config.max_probe_bytes, config.max_append_bytes))
            return entries if entries and len(entries[0].data) <= config.max_probe_bytes else ()
        room = self._raft.append_limits.get(member, config.max_inflight_bytes) - progress.inflights.size_bytes
        if progress.inflights.full or room <= 0:
            return ()
        limited = member in self._raft.append_limits
        return log.slice(
            progress.next, high, min(config.max_append_bytes, room) if limited else config.max_append_bytes
        )

    def handed_out(self) -> None:
        """Reset the counts of unsent bytes after the caller has taken the outbox."""
        for progress in self.progress.values():
            progress.unsent_bytes = 0

    def _send_snapshot(self, member: str, progress: Progress) -> bool:
        raft = self._raft
        if progress.received_tick < self._round_start_tick:
            return False  # The follower is offline, so a snapshot would be wasted.
        try:
            snapshot = raft.log.snapshot()
        except SnapshotUnavailable:
            return False
        progress.become_snapshot(snapshot.metadata.index)
        raft.send(Message(MessageType.SNAPSHOT, member, raft.id, raft.term, snapshot=snapshot))
        return True

    # Responses.

    def on_append_response(self, message: Message) -> None:
        member = message.sender
        progress = self.progress.get(member)
        if progress is None:
            return  # The sender has been removed.
        log = self._raft.log
        if message.index > log.last_index:
            raise MessageRefused(
                "acknowledges_unsent",
                f"{member} responded for index {message.index}, but the log ends at {log.last_index}",
            )
        progress.received_tick = self._tick
        if message.reject:
            hint = message.reject_hint
            if message.log_term > 0:
                hint = log.backtrack(min(hint, log.last_index), message.log_term)[0]
            if progress.rejected(message.index, hint):
                if progress.state is ProgressState.REPLICATE:
                    progress.become_probe()
                self.send_append(member)
            return
        was_blocked = progress.blocked
        advanced = progress.acknowledged(message.index)
        if not advanced and not (progress.state is ProgressState.PROBE and progress.match == message.index):
            return
        if progress.state is ProgressState.PROBE:
            progress.become_replicate()
        elif progress.state is ProgressState.SNAPSHOT:
            # The follower now has all compacted entries, from the snapshot or otherwise.
            if progress.match + 1 >= log.first_index:
                progress.become_replicate()
        else:
            progress.inflights.free_to(message.index)
        self._match[member] = progress.match
        if self._maybe_commit():
            self._broadcast_commit()
            if self._raft.leadership is not self:
                return
        elif was_blocked:
            # It may have missed a commit index while its window was full.
            self.send_append(member, even_if_empty=progress.sent_commit < log.committed)
        if member not in self.progress:
            return  # Its removal is committed.
        while self.send_append(member, even_if_empty=False):
            pass
        self._maybe_hand_over(member)

    def on_heartbeat_response(self, message: Message) -> None:
        progress = self.progress.get(message.sender)
        if progress is None:
            return
        progress.received_tick = self._tick
        progress.paused = False
        if message.context:
            self._reads.acknowledged(message.sender, message.context)
            self._reads.confirm()
            self._begin_reads()
        if progress.match < self._raft.log.last_index or progress.state is ProgressState.PROBE:
            self.send_append(message.sender)

    def on_written(self) -> None:
        """Count our own newly persisted entries towards the commit index."""
        raft = self._raft
        self._match[raft.id] = raft.log.stable_index
        if self._maybe_commit():
            self._broadcast_commit()

    def _broadcast_commit(self) -> None:
        self.broadcast_append()
        if self._reads.context:
            self._reads.confirm()
            self._begin_reads()
        self._on_commit()

    # Reads (section 6.4).

    def ask_read(self, asker: str, context: bytes) -> bool:
        """Queue a read, to be answered once a quorum confirms our leadership. Return False if the queue is full."""
        if not self._reads.ask(asker, context, self._tick, opened=self._opened):
            return False
        self._begin_reads()
        return True

    def _begin_reads(self) -> None:
        if self._reads.begin():
            self.broadcast_heartbeat()
            self._reads.confirm()

    def _maybe_commit(self) -> bool:
        log = self._raft.log
        index = self._raft.membership.committed_index(self._match)
        if index <= log.committed:
            return False
        # Entries of earlier terms become committed only together with one of ours (section 3.6.2, figure 3.7).
        if log.term(index) != self._raft.term:
            return False
        log.committed = index
        return True

    def on_unreachable(self, member: str) -> None:
        progress = self.progress[member]
        if progress.state is ProgressState.REPLICATE:
            progress.become_probe()  # Messages in flight are probably lost.

    def on_snapshot_report(self, member: str, ok: bool) -> None:
        progress = self.progress[member]
        if progress.state is not ProgressState.SNAPSHOT:
            return
        if not ok:
            progress.pending_snapshot = 0
        progress.become_probe()
        # Wait for its next heartbeat response, so that it can load the snapshot or come back online.
        progress.paused = True

    # Transfer (section 3.10).

    def transfer(self, to: str) -> None:
        raft = self._raft
        if to not in raft.membership.electors:
            raise Misuse(
                "leadership can only be transferred to a voter: expected one of "
                f"{sorted(raft.membership.electors)}, got {to}"
            )
        if to == raft.id or to == self.transferee:
            return
        self.transferee = to
        # Allow a full election time-out for the transfer, and postpone CheckQuorum until then.
        self._round_elapsed_ticks = 0
        self._maybe_hand_over(to)
        if self.progress[to].match < raft.log.last_index:
            self.send_append(to)

    def retire(self) -> None:
        """Hand over leadership as soon as a voter has the full log; a voter that lacks our entries could not win."""
        raft = self._raft
        most_recent_first = sorted(
            raft.membership.electors - {raft.id}, key=lambda member: self.progress[member].received_tick, reverse=True
        )
        for member in most_recent_first:
            self._maybe_hand_over(member)

    def _maybe_hand_over(self, member: str) -> None:
        raft = self._raft
        if self.progress[member].match != raft.log.last_index:
            return
        if self.transferee == member:
            raft.send(Message(MessageType.TIMEOUT_NOW, member, raft.id, raft.term))
        elif self.transferee is None and raft.passive and member in raft.membership.electors:
            self.transfer(member)

    def compaction_floor(self) -> int:
        """Return the highest index up to which no replicating or snapshot-fetching follower still needs the log."""
        floor = self._raft.log.committed
        active_since = self._tick - SNAPSHOT_GRACE_ROUNDS * self._raft.config.election_timeout_ticks
        for progress in self.progress.values():
            if progress.state is ProgressState.REPLICATE:
                floor = min(floor, progress.match)
            elif progress.snapshot_index and progress.received_tick >= active_since:
                floor = min(floor, progress.snapshot_index)
        return floor

"""The Raft core: terms, votes, roles and the follower's logic. It uses no clock, network, threads or disk.

Guarantees: there is at most one leader in a term. No response is sent before the state it depends on has been persisted
through `Ready`. Entries are committed only by the rule in `consensus.quorum`.

There is no guarantee against a dishonest majority. A single dishonest member can only cause delay; a message that is
detectably false is refused with `MessageRefused`.

Follows Ongaro's thesis (*Consensus: Bridging Theory and Practice*, 2014): chapter 3, section 9.6 (PreVote), section 6.2
(CheckQuorum with its lease), section 3.10 (transfer). PreVote and CheckQuorum are always on: a validator that was
partitioned must not depose a leader that the others can reach, and a leader that cannot reach a majority must stop
telling clients that it leads. Messages are accepted from any authenticated node, because a new one does not yet know
its leader; PreVote and the lease keep that from disrupting the others.
"""

import random
from enum import Enum

from comity._consensus.configuration import (
    ConfigurationChange,
    ConfigurationHistory,
    Recovery,
)
from comity._consensus.early_commit import StoredReports
from comity._consensus.errors import (
    DropReason,
    MessageRefused,
    UnknownDurableState,
)
from comity._consensus.leadership import Leadership
from comity._consensus.log import Log, Storage
from comity._consensus.messages import (
    MAX_TERM,
    RECOVERY,
    TRANSFER,
    WAITS_FOR_DISK,
    EntryType,
    HardState,
    Message,
    MessageType,
    verify_message,
)
from comity._consensus.options import Config
from comity._consensus.quorum import Membership, VoteResult
from comity._consensus.reads import READ_TIMEOUT_ROUNDS, PendingReads
from comity._consensus.verification import read_history, verify_changes, verify_uncommitted_limit

# How far one message may advance our term. Terms never decrease and nobody can campaign in MAX_TERM, so a dishonest
# peer must not be able to jump there; in steps of this size it needs nine trillion messages. Honest terms grow by one
# per election, and PreVote stops a partitioned node from incrementing its term, so an honest node is never a whole step
# ahead unless a dishonest one pushed it there. For that case, a message from further ahead is refused but still
# advances our term by one step, so that the two nodes converge.
MAX_TERM_JUMP = 1_000_000
# A recovery starts this many terms ahead, beyond any term that the lost members could reach.
RECOVERY_TERMS = 100_000

_CONFIGURATION = EntryType.CONFIGURATION


class Role(Enum):
    FOLLOWER = "follower"
    PRE_CANDIDATE = "pre_candidate"
    CANDIDATE = "candidate"
    LEADER = "leader"


class Raft:
    """The Raft state machine of one member. Internal to this package: callers use `RawNode`."""

    __slots__ = (
        "_candidate_behind",
        "_election_elapsed_ticks",
        "_random",
        "_recovery",
        "_timeout_ticks",
        "_votes",
        "append_limits",
        "audience",
        "config",
        "history",
        "id",
        "leader_id",
        "leadership",
        "log",
        "membership",
        "outbox",
        "outbox_after_persist",
        "passive",
        "reads",
        "reports",
        "role",
        "term",
        "vote",
    )

    def __init__(self, config: Config, storage: Storage) -> None:
        hard_state, membership = storage.initial_state()
        self.config = config
        self.id = config.id
        self.history = read_history(storage, membership)
        # The newest membership in the log is in effect, committed or not (section 4.1). We need not be in it: a joining
        # node starts as a follower, and a removed node still has to learn of its removal.
        self.membership: Membership = self.history.latest
        # A snapshot covers only committed entries.
        commit = max(hard_state.commit, storage.first_index() - 1)
        self.log = Log(
            storage,
            commit=commit,
            applied=config.applied,
            max_tail_bytes=config.max_tail_bytes,
            max_uncommitted_bytes=config.max_uncommitted_bytes,
        )
        if hard_state.term == 0 and (hard_state.vote is not None or hard_state.commit > 0):
            raise UnknownDurableState(f"hard state has a vote or a commit index but no term: {hard_state}")
        self.term = hard_state.term
        self.vote = hard_state.vote
        if self.log.last_term > self.term:
            # A torn write: entries of a later term were persisted, but the term was not. That term has begun, and we
            # cannot have sent a vote in it, because votes are persisted before they are sent.
            self.term, self.vote = self.log.last_term, None
        self.role = Role.FOLLOWER
        self.leader_id: str | None = None
        self.leadership: Leadership | None = None
        self.passive = False
        # The recovery that the caller passed in, whether or not it is in our log yet.
        self._recovery: Recovery | None = None
        # A candidate that lacks some of our entries has requested our vote since we last had a leader.
        self._candidate_behind = False
        self.outbox: list[Message] = []
        self.outbox_after_persist: list[Message] = []
        self.reads = PendingReads(READ_TIMEOUT_ROUNDS * config.election_timeout_ticks)
        self.reports = StoredReports(self)
        # The members that are sent STORED reports, and the flow-control windows that the caller has set, in bytes.
        self.audience: frozenset[str] = frozenset()
        self.append_limits: dict[str, int] = {}
        self._votes: dict[str, bool] = {}
        self._random = random.Random(f"{config.seed}/{config.id}")
        self._election_elapsed_ticks = 0
        self._timeout_ticks = 0
        self._draw_timeout()

    # Sending.

    def send(self, message: Message) -> None:
        (self.outbox_after_persist if message.type in WAITS_FOR_DISK else self.outbox).append(message)

    # Roles.

    def _draw_timeout(self) -> None:
        ticks = self.config.election_timeout_ticks
        self._election_elapsed_ticks = 0
        self._timeout_ticks = self._random.randrange(ticks, 2 * ticks)

    def _enter_term(self, term: int) -> None:
        if term != self.term:
            self.term = term
            self.vote = None
            self.reports = StoredReports(self)
        self._votes = {}
        self.leadership = None
        if self.reads:
            self.reads.drop_all(DropReason.LEADER_CHANGED)
        self._draw_timeout()

    def become_follower(self, term: int, leader_id: str | None) -> None:
        self._enter_term(term)
        self.role = Role.FOLLOWER
        self.leader_id = leader_id
        if leader_id is not None:
            self._candidate_behind = False

    def _become_leader(self) -> None:
        voted = [voter for voter, granted in self._votes.items() if granted]
        self._enter_term(self.term)
        self.role = Role.LEADER
        self.leader_id = self.id
        self.leadership = Leadership(self, voted)
        self._candidate_behind = False
        pending = self._pending_recovery
        if pending is not None:
            self.leadership.append_recovery(pending)
        self.leadership.open_term()

    @property
    def _pending_recovery(self) -> Recovery | None:
        """The recovery that the caller passed in, or None if there is none or our log already contains it."""
        recovery = self._recovery
        return recovery if recovery is not None and not recovery.after.lost <= self.membership.lost else None

    @property
    def electorate(self) -> Membership:
        """The membership used for elections and for ignoring lost members: a pending recovery's, else the current
        one.
        """
        pending = self._pending_recovery
        return self.membership if pending is None else pending.after

    def recover(self, recovery: Recovery | None) -> None:
        """Set the recovery to take part in, or clear it with None.

        This starts a new term, so that within one term no member follows a leader that only some of its voters accept.
        The term jumps far ahead because members wrongly declared lost may keep electing each other, and an (index,
        term) pair must identify one entry for a node that has received messages from both groups.
        """
        if recovery is None and self._pending_recovery is None:
            self._recovery = None  # no recovery is pending, so no new term is needed
        elif recovery != self._recovery:
            self._recovery = recovery
            ahead = 0 if recovery is None else self.log.last_term + RECOVERY_TERMS
            self.become_follower(min(max(self.term + 1, ahead), MAX_TERM), None)

    @property
    def promotable(self) -> bool:
        """Whether this node may campaign. Learners, non-members and nodes still writing a snapshot may not.

        A voter that an uncommitted change demotes or removes may still campaign: it may be the only member whose log is
        long enough to lead (section 4.2.2, figure 4.6). Its own vote does not count then.

        A passive node campaigns only if the group could otherwise stall: it has entries that a candidate lacks, so it
        cannot vote for that candidate, which may find no majority without it. It then leads only to replicate those
        entries.
        """
        if self.passive and not self._candidate_behind:
            return False
        if self.log.pending_snapshot is not None:
            return False
        pending, electorate = self._pending_recovery, self.electorate
        if pending is not None:
            return self.id in electorate.electors and self._may_append(pending)
        return self.id in electorate.electors or (
            self.change_pending and self.id in self.history.previous.electors and self.id not in electorate.lost
        )

    def _may_append(self, recovery: Recovery) -> bool:
        """Return whether a recovery matches our membership and includes every survivor that may have committed entries.

        An uncommitted change may have removed the vote of a survivor that has its authority's only copy of an entry
        committed earlier.
        """
        if recovery.before != self.membership:
            return False
        voted = self.history.previous.electors if self.change_pending else frozenset[str]()
        return recovery.after.outgoing is not None and voted - recovery.after.lost <= set(
            recovery.after.outgoing.electors
        )

    @property
    def change_pending(self) -> bool:
        """Whether the newest membership change is not yet known to be committed."""
        return self.history.latest_index > self.log.committed

    def set_passive(self, *, passive: bool) -> None:
        if passive == self.passive:
            return
        self.passive = passive
        if not passive:
            return
        if self.leadership is not None:
            self.leadership.retire()
        elif self.role is not Role.FOLLOWER:
            # Abandon the campaign. Our vote for ourselves stands, because there is only one vote per term.
            self.become_follower(self.term, None)

    def campaign(self, *, pre_vote: bool = True, transfer: bool = False) -> None:
        """Start an election, by default with a pre-vote (section 9.6). A leadership transfer skips the pre-vote."""
        if self.role is Role.LEADER or not self.promotable or self.term >= MAX_TERM:
            return
        if pre_vote:
            self._enter_term(self.term)
            self.role = Role.PRE_CANDIDATE
            kind, term = MessageType.PRE_VOTE, self.term + 1
        else:
            self._enter_term(self.term + 1)
            self.role = Role.CANDIDATE
            self.vote = self.id
            kind, term = MessageType.VOTE, self.term
        self.leader_id = None
        log = self.log
        context = TRANSFER if transfer else b""
        for voter in sorted(self.electorate.electors - {self.id}):
            self.send(Message(kind, voter, self.id, term, log.last_term, log.last_index, context=context))
        if pre_vote:
            self._count_vote(self.id, granted=True)  # A pre-vote is not binding, so it is not persisted.

    def on_hard_state_written(self, hard_state: HardState) -> None:
        """Count our vote for ourselves once it is persisted, like any other member's vote."""
        if self.role is Role.CANDIDATE and hard_state.term == self.term and hard_state.vote == self.id:
            self._count_vote(self.id, granted=True)

    def _count_vote(self, voter: str, *, granted: bool) -> None:
        self._votes.setdefault(voter, granted)
        result = self.electorate.vote_result(self._votes)
        if result is VoteResult.WON:
            if self.role is Role.PRE_CANDIDATE:
                self.campaign(pre_vote=False)
            else:
                self._become_leader()
        elif result is VoteResult.LOST:
            self.become_follower(self.term, None)

    def _on_vote(self, message: Message) -> None:
        """Count a response to our vote request.

        During a recovery, a grant from a surviving old voter counts only if that voter ignores the lost members.
        Otherwise it could follow one of them in the same term.
        """
        survivors = self.electorate.outgoing
        unaware_of_recovery = survivors is not None and survivors.unanimous and message.context != RECOVERY
        if message.reject or not unaware_of_recovery or survivors is None or message.sender not in survivors.electors:
            self._count_vote(message.sender, granted=not message.reject)

    # Time.

    def tick(self) -> None:
        self.reads.tick()
        if self.leadership is not None:
            self.leadership.tick()
            return
        self._election_elapsed_ticks += 1
        if self._election_elapsed_ticks >= self._timeout_ticks and self.promotable:
            self.campaign()

    @property
    def in_lease(self) -> bool:
        """Whether a leader was recently active, in which case vote requests are ignored (section 4.2.3)."""
        if self.leadership is not None:
            return True
        return self.leader_id is not None and self._election_elapsed_ticks < self.config.election_timeout_ticks

    # Messages.

    def step(self, message: Message) -> None:  # noqa: C901 (a dispatcher, with a branch for each type of message)
        """Process one message from a peer. Raises MessageRefused.

        The sender need not be a member (section 4.1): a new member does not yet know its leader, and a candidate may
        know of a change that we do not. Responses from non-members do not count.
        """
        verify_message(message)
        if message.to != self.id:
            raise MessageRefused("not_for_us", f"expected a message to {self.id}, got one to {message.to}")
        if message.sender == self.id:
            raise MessageRefused("unknown_sender", f"the sender {message.sender} is this node itself")
        if message.sender in self.electorate.lost:
            return
        kind = message.type
        if kind is MessageType.STORED:
            if message.term == self.term:
                self.reports.on_report(message)
                self._commit_by_reports()
            return
        if message.term > self.term:
            if not self._accept_later_term(message):
                return
        elif message.term < self.term:
            self._answer_earlier_term(message)
            return
        if kind is MessageType.APPEND_RESPONSE:
            if self.leadership is not None:
                self.leadership.on_append_response(message)
        elif kind is MessageType.APPEND:
            self._follow(message)
            self._on_append(message)
        elif kind is MessageType.HEARTBEAT:
            self._follow(message)
            self._on_heartbeat(message)
        elif kind is MessageType.HEARTBEAT_RESPONSE:
            if self.leadership is not None:
                self.leadership.on_heartbeat_response(message)
        elif kind is MessageType.VOTE or kind is MessageType.PRE_VOTE:
            self._on_vote_request(message)
        elif kind is MessageType.VOTE_RESPONSE:
            if self.role is Role.CANDIDATE:
                self._on_vote(message)
        elif kind is MessageType.PRE_VOTE_RESPONSE:
            # A grant carries the term that the campaign would use; ignore a late grant from an earlier campaign.
            if self.role is Role.PRE_CANDIDATE and (message.reject or message.term == self.term + 1):
                self._on_vote(message)
        elif kind is MessageType.SNAPSHOT:
            self._follow(message)
            self._on_snapshot(message)
        elif kind is MessageType.TIMEOUT_NOW:
            self._on_timeout_now(message)
        elif kind is MessageType.READ_INDEX:
            self._on_read_index(message)
        elif kind is MessageType.READ_INDEX_RESPONSE and message.sender == self.leader_id:
            if message.reject:
                self.reads.drop(message.context, DropReason.LEADER_CHANGED)
            else:
                self.reads.answer(message.context, message.index)

    def _accept_later_term(self, message: Message) -> bool:
        """Move to the message's later term if the message proves that it has begun. Return False to ignore the
        message.
        """
        kind = message.type
        if kind is MessageType.VOTE or kind is MessageType.PRE_VOTE:
            if self.in_lease and message.context != TRANSFER:
                return False
            if kind is MessageType.PRE_VOTE:
                return True  # A pre-vote asks about a term that has not begun.
        elif kind is MessageType.PRE_VOTE_RESPONSE and not message.reject:
            return True  # So does the grant of a pre-vote.
        if message.term - self.term > MAX_TERM_JUMP:
            self.become_follower(self.term + MAX_TERM_JUMP, None)
            raise MessageRefused(
                "term_jump",
                f"{message.sender} sent term {message.term}, too far ahead: advanced only by {MAX_TERM_JUMP}, "
                f"to {self.term}",
            )
        from_leader = kind in (MessageType.APPEND, MessageType.HEARTBEAT, MessageType.SNAPSHOT)
        self.become_follower(message.term, message.sender if from_leader else None)
        return True

    def _answer_earlier_term(self, message: Message) -> None:
        """Send our term to a leader or candidate of an earlier term, which would otherwise never learn of it.

        PreVote and CheckQuorum make this necessary: the vote requests of a node that returns with a later term are
        ignored, so it would wait forever for a leader of its own term.
        """
        kind = message.type
        if kind in (MessageType.APPEND, MessageType.HEARTBEAT, MessageType.SNAPSHOT):
            self.send(Message(MessageType.APPEND_RESPONSE, message.sender, self.id, self.term))
        elif kind is MessageType.PRE_VOTE:
            self.send(Message(MessageType.PRE_VOTE_RESPONSE, message.sender, self.id, self.term, reject=True))
        elif kind is MessageType.VOTE:
            self.send(Message(MessageType.VOTE_RESPONSE, message.sender, self.id, self.term, reject=True))

    def _on_vote_request(self, message: Message) -> None:
        pre_vote = message.type is MessageType.PRE_VOTE
        answer = MessageType.PRE_VOTE_RESPONSE if pre_vote else MessageType.VOTE_RESPONSE
        can_vote = (
            self.vote == message.sender
            or (self.vote is None and self.leader_id is None)
            or (pre_vote and message.term > self.term)
        )
        if can_vote and self.log.is_up_to_date(message.index, message.log_term):
            # A grant carries the term of the request: for a pre-vote that is the term to come.
            context = RECOVERY if self.electorate.recovering else b""
            self.send(Message(answer, message.sender, self.id, message.term, context=context))
            if not pre_vote:
                self.vote = message.sender
                self._election_elapsed_ticks = 0
        else:
            self.send(Message(answer, message.sender, self.id, self.term, reject=True))
            if not self.log.is_up_to_date(message.index, message.log_term):
                self._candidate_behind = True

    def _on_timeout_now(self, message: Message) -> None:
        """Campaign immediately, without a pre-vote, because the leader is transferring leadership to us (section
        3.10).
        """
        if self.leader_id is None:
            return  # We have campaigned since, or the message is late: an election is coming anyway.
        if message.sender != self.leader_id:
            raise MessageRefused(
                "not_the_leader", f"{message.sender} tried to transfer leadership, but the leader is {self.leader_id}"
            )
        if not self.passive:
            self.campaign(pre_vote=False, transfer=True)

    # Following.

    def _follow(self, message: Message) -> None:
        """Accept the sender as leader of the current term and reset the election timer."""
        if self.leader_id != message.sender:
            if self.leader_id is not None:
                raise MessageRefused(
                    "second_leader",
                    f"{message.sender} claims to lead term {self.term}, but the leader is {self.leader_id}",
                )
            self.become_follower(self.term, message.sender)
        self._election_elapsed_ticks = 0

    def on_entries_written(self) -> None:
        """Count our newly persisted entries towards the commit index, and report them."""
        if self.leadership is not None:
            self.leadership.on_written()
        if self.audience and self.leader_id is not None:
            self.reports.on_written(self.leader_id, self.audience)
            self._commit_by_reports()

    def _commit_by_reports(self) -> None:
        changing = self.change_pending or self.electorate.outgoing is not None
        if self.role is Role.FOLLOWER and self.leader_id is not None and not changing:
            self.log.committed = max(self.log.committed, self.reports.committed_index(self.leader_id))

    def _on_append(self, message: Message) -> None:
        log = self.log
        index = message.index
        if log.first_index - 1 <= index <= log.committed and log.term(index) != message.log_term:
            raise MessageRefused(
                "contradicts_committed",
                f"{message.sender} has term {message.log_term} at index {index}, but the committed entry has "
                f"term {log.term(index)}",
            )
        if index < log.committed:
            # A late or duplicate append: we have all entries up to our commit index, and they cannot change.
            self._acknowledge(message, log.committed)
            return
        if not log.matches(index, message.log_term):
            hint, hint_term = log.backtrack(min(index, log.last_index), message.log_term)
            self.send(
                Message(
                    MessageType.APPEND_RESPONSE,
                    message.sender,
                    self.id,
                    self.term,
                    log_term=hint_term,
                    index=index,
                    reject=True,
                    reject_hint=hint,
                )
            )
            return
        entries = message.entries
        if entries:
            position = log.first_conflict(entries) if index < log.last_index else 0
            if position < len(entries):
                new = entries[position:] if position else entries
                verify_uncommitted_limit(self, message, new[0].index - 1)
                first = new[0].index
                changes: list[tuple[int, Membership]] = []
                if [entry for entry in new if entry.type is _CONFIGURATION]:
                    changes = verify_changes(self, message, new)
                log.replace(new)
                if changes or self.history.latest_index >= first:
                    self.history.truncate(first - 1)
                    for at, membership in changes:
                        self.history.append(at, membership)
                    self.membership = self.history.latest
        matched = index + len(entries)
        # Beyond this message we may have entries that the leader does not have, so do not commit those.
        log.committed = max(log.committed, min(message.commit, matched))
        self._acknowledge(message, matched)

    def verify_authorised(self, change: ConfigurationChange, before: Membership) -> None:
        if self.config.authorise is None:
            raise MessageRefused("unauthorised", "this node is not configured to authorise membership changes")
        self.config.authorise(change, before)

    def _on_heartbeat(self, message: Message) -> None:
        if message.commit > self.log.last_index:
            raise MessageRefused(
                "commit_beyond_log",
                f"{message.sender} sent commit index {message.commit}, but our log ends at {self.log.last_index}",
            )
        self.log.committed = max(self.log.committed, message.commit)
        answer = Message(MessageType.HEARTBEAT_RESPONSE, message.sender, self.id, self.term, context=message.context)
        waiting = self.outbox_after_persist
        if waiting and (waiting[-1].type, waiting[-1].to, waiting[-1].term) == (answer.type, answer.to, answer.term):
            waiting[-1] = answer  # The newest response supersedes earlier ones; a disk may hang for hours.
        else:
            self.send(answer)

    def _on_read_index(self, message: Message) -> None:
        """Handle a follower's read request, or reject it if we are no longer the leader."""
        if self.leadership is not None:
            self.leadership.ask_read(message.sender, message.context)
        else:
            self.send(
                Message(
                    MessageType.READ_INDEX_RESPONSE,
                    message.sender,
                    self.id,
                    self.term,
                    reject=True,
                    context=message.context,
                )
            )

    def _on_snapshot(self, message: Message) -> None:
        snapshot = message.snapshot
        if snapshot is None:
            return
        log, metadata = self.log, snapshot.metadata
        # We need not be a member as of the snapshot: what follows it may add us. The authorities never change.
        expected = set(self.membership.incoming.authorities)
        for half in (metadata.membership.incoming, metadata.membership.outgoing):
            if half is not None and set(half.authorities) != expected and not half.unanimous:
                raise MessageRefused(
                    "bad_snapshot",
                    f"snapshot at index {metadata.index} has the wrong authorities: expected "
                    f"{sorted(expected)}, got {sorted(half.authorities)}",
                )
        if metadata.index > log.committed:
            if log.matches(metadata.index, metadata.term):
                log.committed = metadata.index  # We have these entries; only the commit index is new.
            else:
                log.restore(snapshot)
                self.history = ConfigurationHistory(metadata.index, metadata.membership)
                self.membership = metadata.membership
        self._acknowledge(message, log.committed)

    def _acknowledge(self, message: Message, index: int) -> None:
        self.send(Message(MessageType.APPEND_RESPONSE, message.sender, self.id, self.term, index=index))

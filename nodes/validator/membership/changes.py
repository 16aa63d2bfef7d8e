"""Proposes a signed membership change for the Raft log, and applies it to all components of this validator.

A submitted change goes to the leader, and the caller waits for the result. Whenever the membership changes, the
transport learns which peers to connect to and trust, finality learns whose cosignatures count, and ordering learns
whether this validator may lead. If this validator was removed, its process exits (`on_removed`) after a short delay, so
that peers still receive its last messages.

A recovery, for an authority that has lost all its validators, has no leader to propose it. Each validator that receives
one stores it, broadcasts it repeatedly, and helps to elect a leader that appends it to the Raft log
(`consensus.configuration`).

A change is applied once. Submitting it again returns its outcome.
"""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from enum import Enum
from hashlib import sha256
from typing import Protocol

import structlog

from comity import _consensus as consensus
from comity._api.proto import validator_pb2
from comity._consensus import ChangeRefused, ProposalDropped
from comity._ledger.errors import LedgerError, Malformed, Untrue
from comity._ledger.tlog.membership import MAX_CHANGE_BYTES, MembershipChange, MembershipRegister, Role, StepAction
from comity._ledger.tlog.signed_changes import split_change, verify_change
from comity._nodes.config import PeerEntry
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.membership.own_role import MembershipView
from comity._nodes.validator.membership.retired_signers import RetiredSigners
from comity._nodes.validator.membership.roster import Roster, change_of
from comity._nodes.validator.transport.interface import Transport
from comity._nodes.validator.transport.misbehaviour import MisbehaviourTracker

# A leader responds immediately, so a timeout means that it has failed or just changed.
ANSWER_TIMEOUT_S = 3.0
# Time for the change to be committed, and for a joint configuration to be left.
COMMIT_TIMEOUT_S = 8.0
# A removed validator keeps running this long, so that peers learn from it that the change is committed.
REMOVED_GRACE_S = 2.0
# A removed peer stays connected this long. After that it learns of its removal when it connects.
LEAVING_S = 5.0
MAX_WAITING = 16


class ChangeState(Enum):
    """The state of a submitted membership change."""

    COMMITTED = "committed"
    # Proposed, but not yet known to be committed: submit it again to check.
    PROPOSED = "proposed"
    REFUSED = "refused"


@dataclass(frozen=True, slots=True)
class ChangeResult:
    state: ChangeState
    number: int
    code: str = ""
    detail: str = ""


def _refused(number: int, code: str, detail: str) -> ChangeResult:
    return ChangeResult(ChangeState.REFUSED, number, code, detail)


class _RaftReconfigurer(Protocol):
    """The part of `nodes.validator.ordering.raft_ordering.RaftOrdering` that changes the Raft configuration."""

    @property
    def leading(self) -> bool: ...

    @property
    def leader(self) -> str | None: ...

    def propose_change(self, change: consensus.ConfigurationChange) -> None: ...

    def recover(self, change: consensus.ConfigurationChange | None, before: consensus.Membership | None) -> None: ...


@dataclass(frozen=True, slots=True, kw_only=True)
class ChangeDependencies:
    """What membership changes need from the rest of the validator."""

    name: str
    ordering: _RaftReconfigurer
    transport: Transport
    offences: MisbehaviourTracker
    ledger_size: Callable[[], int]
    reachable: Callable[[], set[str]]
    missing_authorities: Callable[[], tuple[str, ...]]
    # Passes the current membership on to finality, snapshots and ordering.
    apply_membership: Callable[[], None]
    # Returns whether this validator is still fetching a snapshot or old entries, or indexing them.
    lacks_entries: Callable[[], bool] = bool


class MembershipCoordinator:
    """Submits membership changes and applies them to this validator. Use on the event loop."""

    def __init__(
        self,
        dependencies: ChangeDependencies,
        roster: Roster,
        participation: MembershipView,
        *,
        on_removed: Callable[[str], None],
        signers: RetiredSigners | None = None,
        lacks_history: Callable[[str], Awaitable[bool]] | None = None,
        is_history_stale: Callable[[], bool] = bool,
    ) -> None:
        """`lacks_history` returns whether a member has yet to fetch the ends of earlier periods."""
        self._signers = signers
        self._is_history_stale = is_history_stale
        self._lacks_history = lacks_history
        self._node = dependencies
        self._roster = roster
        self._participation = participation
        self._on_removed = on_removed
        self._removed = False
        self._waiting = 0
        self._answers: dict[bytes, asyncio.Future[peer_pb2.MembershipAnswer]] = {}
        self._changed = asyncio.Event()
        self._connected: dict[str, PeerEntry] = {}
        self._leaving: dict[str, PeerEntry] = {}
        # The executed ledger size that each peer last reported.
        self._sizes: dict[str, int] = {}
        self._lacks_entries: dict[str, bool] = {}
        self._log = structlog.get_logger().bind(part="membership")

    # --- applying the membership --------------------------------------------------------------------------------------

    def take_effect(self) -> None:
        """Update all components after the membership, or its committed part, may have changed."""
        part = self._participation
        self._follow_recovery()
        self._node.transport.set_peers(self._peers(), part.callers(), part.cas())
        self._node.apply_membership()
        self._changed.set()
        self._changed = asyncio.Event()
        why = part.removed()
        if why is not None and not self._removed:
            self._removed = True
            self._log.error("removed", reason=why)
            asyncio.get_running_loop().call_later(REMOVED_GRACE_S, self._on_removed, why)

    def _follow_recovery(self) -> None:
        """Pass a pending recovery to Raft. A newcomer does not need it: it votes for any candidate that has a log."""
        recovery = None if self._participation.role is None else self._roster.recovery()
        try:
            self._node.ordering.recover(*(recovery or (None, None)))
        except ChangeRefused as error:
            self._log.error("recovery_refused", reason=str(error))

    def remind(self) -> None:
        """Broadcast a pending recovery again: all remaining validators must learn of it."""
        recovery = self._roster.recovery()
        if recovery is not None:
            message = peer_pb2.MembershipChange(note=recovery[0].authorisation)
            self._node.transport.broadcast(peer_pb2.Envelope(membership_change=message))

    def _peers(self) -> list[PeerEntry]:
        """Return the peers to connect to. A removed peer is kept briefly, so that it learns of the commit."""
        wanted = {peer.name: peer for peer in self._participation.peers()}
        for name, peer in self._connected.items():
            if name not in wanted and name not in self._leaving:
                self._leaving[name] = peer
                asyncio.get_running_loop().call_later(LEAVING_S, self._disconnect, name)
        self._connected = wanted
        return [*wanted.values(), *(peer for name, peer in self._leaving.items() if name not in wanted)]

    def _disconnect(self, name: str) -> None:
        del self._leaving[name]
        self.take_effect()

    def in_force(self) -> None:
        """Log the new membership that Raft has reported, and apply it."""
        register = self._roster.register
        self._log.info(
            "membership_in_force",
            number=register.number,
            index=self._roster.index,
            members=[f"{member.name} {member.role.value}" for member in self._roster.members().values()],
            joint=self._roster.joint,
            own=self._participation.in_words(),
        )
        self.take_effect()

    # --- submitting a change ------------------------------------------------------------------------------------------

    async def submit(self, note: bytes) -> ChangeResult:
        """Propose a signed membership change for the Raft log, and wait for the outcome. Works on any validator."""
        number = 0
        try:
            change, _ = split_change(note[: MAX_CHANGE_BYTES + 1])
            number = change.number
            # Verify with the keys of the register that it applies to, which may have changed since. If we do not know
            # that register yet, the leader verifies it.
            applies_to = self._roster.knows(number - 1) or (self._roster.register if change.recovery else None)
            if applies_to is not None:
                verify_change(applies_to, note)
                if self._roster.register.number < number:
                    self._check_new(applies_to, change, note)
        except (Malformed, Untrue) as error:
            return _refused(number, error.code, str(error.args[0]))
        if self._waiting >= MAX_WAITING:
            return _refused(number, "overloaded", f"{self._waiting} changes are in progress: submit it again")
        self._waiting += 1
        try:
            if self._roster.register.number < number:
                if change.recovery:
                    refused = self._recover(change, note)
                else:
                    refused = await self._check_promotions(change) or await self._send_to_leader(change, note)
                if refused is not None:
                    return refused
            return await self._await_commit(change, note)
        finally:
            self._waiting -= 1

    def _check_new(self, before: MembershipRegister, change: MembershipChange, note: bytes) -> None:
        """Raise Untrue unless a verified change may be made now."""
        before.after_new(change, self._participation.of_authorities())
        if self._signers is not None:
            self._signers.verify(before, note)
        self._check_removals(before, change)

    def _check_removals(self, before: MembershipRegister, change: MembershipChange) -> None:
        """Raise Untrue if a running validator would leave while all its colleagues are still fetching entries."""
        leaving = {step.name for step in change.steps if step.verb is StepAction.REMOVE}
        if not leaving:
            return
        lacks = {**self._lacks_entries, self._node.name: self.lacks_entries()}
        for name in sorted(leaving & self._node.reachable() & before.members.keys()):
            party = before.members[name].party
            staying = [
                each.name for each in before.members.values() if each.party == party and each.name not in leaving
            ]
            if staying and not lacks.get(name) and all(map(lacks.get, staying)):
                raise Untrue(
                    "not_caught_up",
                    f"{name} is the last validator of {party} with all entries: wait until {' or '.join(staying)} has "
                    f"fetched and indexed them, or stop {name} and keep its data",
                )

    async def _check_promotions(self, change: MembershipChange) -> ChangeResult | None:
        """Refuse to promote a validator that lacks the key history: those who could pass it on may be leaving."""
        for step in change.steps:
            if step.verb is StepAction.PROMOTE and self._lacks_history and await self._lacks_history(step.name):
                return _refused(change.number, "not_caught_up", f"{step.name} has not fetched the key history yet")
        return None

    def _recover(self, change: MembershipChange, note: bytes) -> ChangeResult | None:
        """Store a recovery and take part in it. Return a refusal, or None on success."""
        lost = [step.name for step in change.steps if step.verb is StepAction.LOST]
        there = sorted(self._node.reachable().intersection(lost))
        if there:
            return _refused(
                change.number,
                "not_lost",
                f"{', '.join(there)} can be reached: stop every validator that the recovery declares lost",
            )
        try:
            if self._roster.learn_recovery(note):
                self._log.warning("recovery", number=change.number, lost=lost)
                self.take_effect()
                self.remind()
        except LedgerError as error:
            return _refused(change.number, getattr(error, "code", "unavailable"), str(error))
        return None

    def _take_recovery(self, peer: str, note: bytes) -> None:
        """Store a recovery that a peer has forwarded. An invalid one is no offence: the peer does not vouch for it."""
        try:
            if self._roster.learn_recovery(note):
                self._log.warning("recovery", shown_by=peer, number=self._roster.newest_number)
                self.take_effect()
        except LedgerError as error:
            self._log.info("recovery_not_taken", peer=peer, reason=str(error))

    async def _send_to_leader(self, change: MembershipChange, note: bytes) -> ChangeResult | None:
        """Pass a change to the leader. Return a refusal, or None if it may have been proposed."""
        ordering = self._node.ordering
        if ordering.leading:
            answer = self._propose(note)
        else:
            digest = sha256(note).digest()
            if len(self._answers) >= MAX_WAITING or digest in self._answers:
                return _refused(change.number, "overloaded", "this change is being processed, or too many others are")
            envelope = peer_pb2.Envelope(membership_change=peer_pb2.MembershipChange(note=note))
            leader = ordering.leader
            if leader is None or not self._node.transport.send(leader, envelope):
                return _refused(change.number, "no_leader", "there is no leader at the moment: submit it again")
            future = self._answers[digest] = asyncio.get_running_loop().create_future()
            try:
                async with asyncio.timeout(ANSWER_TIMEOUT_S):
                    answer = await future
            except TimeoutError:
                return None  # it may still have been proposed: wait for the commit
            finally:
                del self._answers[digest]
        return _refused(change.number, answer.refused, answer.detail) if answer.refused else None

    async def _await_commit(self, change: MembershipChange, note: bytes) -> ChangeResult:
        roster = self._roster
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(COMMIT_TIMEOUT_S):
                while roster.committed.number < change.number or roster.joint:
                    await self._changed.wait()
        if roster.committed.number < change.number:
            missing = self._unreachable_for(change) if change.recovery else [*self._node.missing_authorities()]
            because = f": {', '.join(missing)} cannot be reached" if missing else ""
            return ChangeResult(
                ChangeState.PROPOSED, change.number, detail=f"not committed yet{because}; submit it again to ask"
            )
        if roster.notes(change.number - 1)[0] != note:
            return _refused(
                change.number, "out_of_turn", f"another change has the number {change.number} now: propose yours again"
            )
        if roster.joint:
            return ChangeResult(
                ChangeState.PROPOSED, change.number, detail="committed; the old members must still agree"
            )
        return ChangeResult(ChangeState.COMMITTED, change.number)

    def _unreachable_for(self, recovery: MembershipChange) -> list[str]:
        """Return the unreachable validators that must or may take part in a recovery."""
        lost = {step.name for step in recovery.steps if step.verb is StepAction.LOST}
        members = self._roster.known().values()
        voters = {each.name for each in members if each.role is not Role.OBSERVER}
        # Newcomers are not members yet.
        others = voters - lost - self._node.reachable()
        return sorted(name for name in others if not self._node.transport.reachable(name))

    def _propose(self, note: bytes) -> peer_pb2.MembershipAnswer:
        """Propose a change as the leader. If it is invalid or cannot be proposed now, the answer gives the reason."""
        answer = peer_pb2.MembershipAnswer(change=sha256(note).digest())
        register = self._roster.register
        try:
            change, _ = split_change(note)
            if register.number >= change.number:
                return answer  # the sender checks whether that number went to its change
            verify_change(register, note)
            self._check_new(register, change, note)
            proposal = change_of(register, change, note)
            self._node.ordering.propose_change(proposal)
        except (Malformed, Untrue) as error:
            answer.refused, answer.detail = error.code, str(error.args[0])
        except ChangeRefused as error:
            answer.refused, answer.detail = error.code, str(error.args[0]).removeprefix(f"{error.code}: ")
        except ProposalDropped as error:
            answer.refused = error.reason.value
            answer.detail = f"{error}: submit it again"
        return answer

    # --- peers -------------------------------------------------------------------------------------------------------

    def take(self, peer: str, envelope: peer_pb2.Envelope) -> None:
        """Handle a peer's message about the membership."""
        kind = envelope.WhichOneof("body")
        if kind == "membership_notes":
            self.learn(peer, list(envelope.membership_notes.notes))
        elif kind == "membership_change" and self._is_recovery(envelope.membership_change.note):
            self._take_recovery(peer, envelope.membership_change.note)
        elif kind == "membership_change" and self._node.ordering.leading:
            answer = self._propose(envelope.membership_change.note)
            self._node.transport.send(peer, peer_pb2.Envelope(membership_answer=answer))
        elif kind == "membership_answer" and peer == self._node.ordering.leader:
            future = self._answers.get(envelope.membership_answer.change)
            if future is not None and not future.done():
                future.set_result(envelope.membership_answer)

    @staticmethod
    def _is_recovery(note: bytes) -> bool:
        try:
            return split_change(note[: MAX_CHANGE_BYTES + 1])[0].recovery
        except Malformed:
            return False

    def tell(self, peer: str, number: int) -> None:
        """Send a peer that knows `number` changes the committed ones that it lacks."""
        notes = self._roster.notes(number)
        if notes:
            message = peer_pb2.MembershipNotes(notes=notes)
            self._node.transport.send(peer, peer_pb2.Envelope(membership_notes=message))

    def learn(self, peer: str, notes: list[bytes], stranger_of: str | None = None) -> None:
        """Process changes from a peer, or from an unknown validator certified by the CA of `stranger_of`."""
        try:
            if self._roster.learn(notes, peer, stranger_of):
                self._log.info("membership_learnt", peer=peer, number=self._roster.newest_number)
                self.take_effect()
        except LedgerError as error:
            self._log.warning("membership_notes_refused", peer=peer, reason=str(error))
            if stranger_of is None and isinstance(error, Malformed | Untrue):
                self._node.offences.add(peer, "invalid membership changes")

    # --- status -------------------------------------------------------------------------------------------------------

    def lacks_entries(self) -> bool:
        return self._node.lacks_entries()

    def received(self, peer: str, executed_size: int, *, lacks_entries: bool = False) -> None:
        """Record the executed ledger size that a peer has reported, and whether it is still fetching entries."""
        self._lacks_entries[peer] = lacks_entries
        self._sizes[peer] = executed_size

    def report(self) -> validator_pb2.Membership:
        """Return the members with their roles, reachability and progress."""
        node, roster = self._node, self._roster
        register, size = roster.register, node.ledger_size()
        reachable, leader = node.reachable(), node.ordering.leader
        members = []
        for member in sorted(roster.members().values(), key=lambda each: (each.party, each.role.value, each.name)):
            theirs = size if member.name == node.name else self._sizes.get(member.name, 0)
            members.append(
                validator_pb2.MemberStatus(
                    name=member.name,
                    party=member.party,
                    role=member.role.value,
                    address=member.address,
                    reachable=member.name in reachable,
                    leader=member.name == leader,
                    size=theirs,
                    behind=max(0, size - theirs),
                )
            )
        return validator_pb2.Membership(
            number=register.number,
            digest=register.digest,
            text=register.text(),
            committed=roster.committed.number == register.number,
            joint=roster.joint,
            members=members,
            changes=roster.notes(0),
            key_history_stale=self._is_history_stale(),
            pending_steps=[step.line().strip() for step in self._signers.pending] if self._signers else (),
            own=self._participation.in_words(),
        )

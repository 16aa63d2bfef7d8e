"""Has a signed change of the membership ordered, and makes it take effect in all parts of this validator.

`Changes` takes the change, has the leader propose it, and waits for the result. When another membership is in force,
for whatever reason, it tells the transport whom to connect to and whom to believe, finality whose cosignatures count,
and the ordering whether this validator may lead. If this validator was removed, its process ends (`on_removed`), a
moment later, so that the others can still hear from it.

A recovery, for an authority that has lost all its validators, has no leader who could propose it. Each validator that
gets one keeps it, shows it to all others again and again, and helps to elect a leader who appends it to the Raft log
(`consensus.configuration`).

Promises: a change happens once. If you submit it again, you learn what became of it.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum
from hashlib import sha256
from typing import Protocol

import structlog

from comity import consensus
from comity.api.proto import validator_pb2
from comity.consensus import ChangeRefused, ProposalDropped
from comity.ledger.errors import LedgerError, Malformed, Untrue
from comity.ledger.tlog.membership import MAX_CHANGE_BYTES, Change, Role, Verb
from comity.ledger.tlog.signed_changes import split_change, verify_change
from comity.nodes.config import PeerEntry
from comity.nodes.membership.own_role import Participation
from comity.nodes.membership.roster import Roster, change_of
from comity.nodes.proto import peer_pb2
from comity.nodes.protocol_versions import Feature, NotSpokenByAll, Versions
from comity.nodes.transport._interface import Transport
from comity.nodes.transport.misbehaviour import MisbehaviourTracker

# The leader answers at once, so this is a leader that is gone, or that has just changed.
ANSWER_TIMEOUT_S = 3.0
# Then the change has to be committed, and a joint one left.
COMMIT_TIMEOUT_S = 8.0
# Who is removed stays so long, for the others to hear from it that the change is committed.
REMOVED_GRACE_S = 2.0
# Who has left stays connected so long; later it hears when it asks.
LEAVING_S = 5.0
MAX_WAITING = 16


class State(Enum):
    """What became of a change that was handed in."""

    COMMITTED = "committed"
    # Proposed, and not committed yet as far as is known here: ask again.
    PROPOSED = "proposed"
    REFUSED = "refused"


@dataclass(frozen=True, slots=True)
class Outcome:
    state: State
    number: int
    code: str = ""
    detail: str = ""


def _refused(number: int, code: str, detail: str) -> Outcome:
    return Outcome(State.REFUSED, number, code, detail)


class _Ordering(Protocol):
    """The part of `nodes.ordering.raft_ordering.RaftOrdering` that changes the Raft configuration."""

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
    ordering: _Ordering
    transport: Transport
    versions: Versions
    offences: MisbehaviourTracker
    ledger_size: Callable[[], int]
    reachable: Callable[[], set[str]]
    missing_authorities: Callable[[], tuple[str, ...]]
    # Passes the current membership on to finality, snapshots and ordering.
    apply_membership: Callable[[], None]


class Changes:
    """See the module. Belongs to the event loop."""

    def __init__(
        self,
        dependencies: ChangeDependencies,
        roster: Roster,
        participation: Participation,
        *,
        on_removed: Callable[[str], None],
    ) -> None:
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
        # What each peer said last that it had executed.
        self._sizes: dict[str, int] = {}
        self._log = structlog.get_logger().bind(part="membership")

    # --- what follows from the register ------------------------------------------------------------------------------

    def take_effect(self) -> None:
        """The register in force, or how far it is committed, may be another: tell everybody here."""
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
        """A newcomer has nothing to ask of the lost, and votes for whoever has a log."""
        recovery = None if self._participation.role is None else self._roster.recovery()
        try:
            self._node.ordering.recover(*(recovery or (None, None)))
        except ChangeRefused as error:
            self._log.error("recovery_refused", reason=str(error))

    def remind(self) -> None:
        """Show everybody a recovery that is under way, once more: all who are left have to know of it."""
        recovery = self._roster.recovery()
        if recovery is not None:
            message = peer_pb2.MembershipChange(note=recovery[0].authorisation)
            self._node.transport.broadcast(peer_pb2.Envelope(membership_change=message))

    def _peers(self) -> list[PeerEntry]:
        """Whom to connect to: who left stays for a moment, to hear that it is final."""
        wanted = {peer.name: peer for peer in self._participation.peers()}
        for name, peer in self._connected.items():
            if name not in wanted and name not in self._leaving:
                self._leaving[name] = peer
                asyncio.get_running_loop().call_later(LEAVING_S, self._gone, name)
        self._connected = wanted
        return [*wanted.values(), *(peer for name, peer in self._leaving.items() if name not in wanted)]

    def _gone(self, name: str) -> None:
        del self._leaving[name]
        self.take_effect()

    def in_force(self) -> None:
        """As `take_effect`, when the order has just said that something changed."""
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

    # --- a change is handed in ---------------------------------------------------------------------------------------

    async def submit(self, note: bytes) -> Outcome:
        """Have a signed change ordered, and wait for that. Any validator takes it."""
        number = 0
        try:
            change, _ = split_change(note[: MAX_CHANGE_BYTES + 1])
            number = change.number
            # By the keys of the register that it applies to: they may have changed since, and by it. Where we have not
            # heard of that one yet, whoever leads has.
            applies_to = self._roster.knows(number - 1) or (self._roster.register if change.recovery else None)
            if applies_to is not None:
                verify_change(applies_to, note)
                if self._roster.register.number < number:
                    applies_to.after_new(change, self._participation.of_authorities())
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
                    refused = await self._hand_over(change, note)
                if refused is not None:
                    return refused
            return await self._await_commit(change, note)
        finally:
            self._waiting -= 1

    def _recover(self, change: Change, note: bytes) -> Outcome | None:
        """Keep a recovery and follow it. None if that is done."""
        lost = [step.name for step in change.steps if step.verb is Verb.LOST]
        there = sorted(self._node.reachable().intersection(lost))
        if there:
            return _refused(change.number, "not_lost", f"{', '.join(there)} can be reached: stop what is not to vote")
        members = self._roster.members()
        silent = [name for name in members if self._node.versions.said(name) is None]
        try:
            self._node.versions.require(Feature.RECOVERY, leaving=[*lost, *silent])
            if self._roster.learn_recovery(note):
                self._log.warning("recovery", number=change.number, lost=lost)
                self.take_effect()
                self.remind()
        except NotSpokenByAll as error:
            return _refused(change.number, "not_spoken_by_all", str(error))
        except LedgerError as error:
            return _refused(change.number, getattr(error, "code", "unavailable"), str(error))
        return None

    def _take_recovery(self, peer: str, note: bytes) -> None:
        """A peer was handed one. It does not say that it was ordered, so it is nothing that the peer vouches for."""
        try:
            if self._roster.learn_recovery(note):
                self._log.warning("recovery", shown_by=peer, number=self._roster.newest_number)
                self.take_effect()
        except LedgerError as error:
            self._log.info("recovery_not_taken", peer=peer, reason=str(error))

    async def _hand_over(self, change: Change, note: bytes) -> Outcome | None:
        """To whoever leads. None if it is proposed."""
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
                return None  # it may have been proposed all the same: see whether it comes
            finally:
                del self._answers[digest]
        return _refused(change.number, answer.refused, answer.detail) if answer.refused else None

    async def _await_commit(self, change: Change, note: bytes) -> Outcome:
        roster = self._roster
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(COMMIT_TIMEOUT_S):
                while roster.committed.number < change.number or roster.joint:
                    await self._changed.wait()
        if roster.committed.number < change.number:
            missing = self._silent(change) if change.recovery else [*self._node.missing_authorities()]
            because = f": {', '.join(missing)} cannot be reached" if missing else ""
            return Outcome(State.PROPOSED, change.number, detail=f"not committed yet{because}; submit it again to ask")
        if roster.notes(change.number - 1)[0] != note:
            return _refused(
                change.number, "out_of_turn", f"another change has the number {change.number} now: propose yours again"
            )
        if roster.joint:
            return Outcome(State.PROPOSED, change.number, detail="committed; the old members must still agree")
        return Outcome(State.COMMITTED, change.number)

    def _silent(self, recovery: Change) -> list[str]:
        """Who has to take part in a recovery, or may, and cannot be reached."""
        lost = {step.name for step in recovery.steps if step.verb is Verb.LOST}
        members = self._roster.known().values()
        voters = {each.name for each in members if each.role is not Role.OBSERVER}
        # Newcomers are no members yet.
        others = voters - lost - self._node.reachable()
        return sorted(name for name in others if not self._node.transport.reachable(name))

    def _propose(self, note: bytes) -> peer_pb2.MembershipAnswer:
        """As the leader. What is wrong with the change, and what is not as it has to be, is in the answer."""
        answer = peer_pb2.MembershipAnswer(change=sha256(note).digest())
        register = self._roster.register
        try:
            change, _ = split_change(note)
            if register.number >= change.number:
                return answer  # the sender will see whether it is this one
            verify_change(register, note)
            register.after_new(change, self._participation.of_authorities())
            proposal = change_of(register, change, note)
            # Somebody who is about to leave holds nothing back, and who comes has not spoken yet.
            leaving = [step.name for step in change.steps if step.verb is Verb.REMOVE]
            silent = [name for name in self._roster.members() if self._node.versions.said(name) is None]
            self._node.versions.require(Feature.MEMBERSHIP_CHANGES, leaving=[*leaving, *silent])
            if any(step.signer is not None for step in change.steps):
                self._node.versions.require(Feature.REGISTRAR_KEYS, leaving=[*leaving, *silent])
            self._node.ordering.propose_change(proposal)
        except (Malformed, Untrue) as error:
            answer.refused, answer.detail = error.code, str(error.args[0])
        except ChangeRefused as error:
            answer.refused, answer.detail = error.code, str(error.args[0]).removeprefix(f"{error.code}: ")
        except ProposalDropped as error:
            answer.refused = error.reason.value
            answer.detail = f"{error}: submit it again"
        except NotSpokenByAll as error:
            answer.refused, answer.detail = "not_spoken_by_all", str(error)
        return answer

    # --- peers -------------------------------------------------------------------------------------------------------

    def take(self, peer: str, envelope: peer_pb2.Envelope) -> None:
        """A message about the membership."""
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
        """A peer knows of so many changes: show it those that it lacks."""
        notes = self._roster.notes(number)
        if notes:
            message = peer_pb2.MembershipNotes(notes=notes)
            self._node.transport.send(peer, peer_pb2.Envelope(membership_notes=message))

    def learn(self, peer: str, notes: list[bytes], stranger_of: str | None = None) -> None:
        """A peer shows us changes that we lack; or a stranger does, certified by the CA of that party."""
        try:
            if self._roster.learn(notes, peer, stranger_of):
                self._log.info("membership_learnt", peer=peer, number=self._roster.newest_number)
                self.take_effect()
        except LedgerError as error:
            self._log.warning("membership_notes_refused", peer=peer, reason=str(error))
            if stranger_of is None and isinstance(error, Malformed | Untrue):
                self._node.offences.add(peer, "changes of the membership that do not hold")

    # --- in words ----------------------------------------------------------------------------------------------------

    def heard(self, peer: str, executed_size: int) -> None:
        """How far a peer says it is."""
        self._sizes[peer] = executed_size

    def report(self) -> validator_pb2.Membership:
        """Who belongs to the order, and how far each is."""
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
            own=self._participation.in_words(),
        )

"""Raft membership changes: their representation, their encoding in the log, and the membership that results.

Follows chapter 4 of Ongaro's thesis. A single-step change adds, removes or changes one member. The majorities before
and after it overlap, so it takes effect directly (section 4.2). A multi-step change goes through a joint configuration
(section 4.3), in which the old and the new members must both agree; a change without steps leaves it. Every change
takes effect when its entry is *appended*, committed or not (section 4.1), and is reverted if that entry is truncated
from the log. `ConfigurationHistory` keeps the state needed for that. Applying a change later, as etcd does, would need
an extra rule for leaders.

Guarantees: the set of authorities never changes. A change that leaves an authority without a voter, or adds a new
authority, is refused, in both halves of a joint configuration. The leader checks this before proposing and every
follower before storing the entry, so a dishonest leader cannot bypass it.

This module does not verify who may make a change: `authorisation` is opaque here, and `Config.authorise` verifies it.

A *recovery* is the only change possible when an authority has lost all its voters and nothing can be committed. It is
not proposed to a leader. The operators pass it to the surviving voters (`RawNode.recover`), and the member that *all*
of them elect appends it as its first entry. Every committed entry is on the disk of a voter of every authority, so a
surviving voter has it. No member votes for a candidate whose log is behind its own, so the elected member has all
committed entries. From then on the lost voters can commit nothing, because the surviving voters ignore them. The
recovery is committed when all surviving voters have it and the new configuration agrees. It is refused if the other
authority has also lost a voter, which might have had the only copy of an entry, or if nobody knows whether the last
removal of a vote was committed.
"""

from bisect import bisect_right
from dataclasses import dataclass
from enum import IntEnum

from comity._consensus.errors import ChangeRefused
from comity._consensus.quorum import MAX_ID_CHARS, Configuration, Membership

MAX_STEPS = 64
MAX_AUTHORISATION_BYTES = 64 * 1024
# An id and an authority are at most 64 characters of at most four bytes.
MAX_NAME_BYTES = 4 * MAX_ID_CHARS
MAX_CHANGE_BYTES = 2 + MAX_STEPS * (5 + 2 * MAX_NAME_BYTES) + 4 + MAX_AUTHORISATION_BYTES
_VERSION = 1
# Encoding version of a recovery.
_RECOVERY_VERSION = 2


class ChangeAction(IntEnum):
    """The operation of one step of a membership change. Adding an existing member changes its role.

    The numbers are stored in the log: never reuse one.
    """

    ADD_VOTER = 1
    ADD_WITNESS = 2
    ADD_LEARNER = 3
    REMOVE = 4
    # Alters no member, whichever it names. It gives an authorisation a position in the log.
    KEEP = 5


@dataclass(frozen=True, slots=True)
class ChangeStep:
    action: ChangeAction
    member: str
    # Required for a voter, informational for a learner, and None for a witness or a removal.
    authority: str | None = None

    def __post_init__(self) -> None:
        if not 0 < len(self.member) <= MAX_ID_CHARS:
            raise ChangeRefused("malformed", f"member id: expected 1..{MAX_ID_CHARS} characters")
        if self.authority is None:
            if self.action is ChangeAction.ADD_VOTER:
                raise ChangeRefused(
                    "malformed", f"voter {self.member} has no authority: name one, or add the member as a witness"
                )
        elif self.action in (ChangeAction.ADD_WITNESS, ChangeAction.REMOVE, ChangeAction.KEEP):
            raise ChangeRefused("malformed", f"{self.action.name} {self.member}: expected no authority")
        elif not 0 < len(self.authority) <= MAX_ID_CHARS:
            raise ChangeRefused("malformed", f"authority: expected 1..{MAX_ID_CHARS} characters")


@dataclass(frozen=True, slots=True)
class ConfigurationChange:
    # No steps means "leave the joint configuration". Only the leader proposes that, automatically.
    steps: tuple[ChangeStep, ...]
    authorisation: bytes = b""
    # In a recovery, the removed members are lost, and the added voters skip the learner stage.
    recovery: bool = False

    def __post_init__(self) -> None:
        if self.recovery and not self.steps:
            raise ChangeRefused("malformed", "a recovery must have at least one step")
        if len(self.steps) > MAX_STEPS:
            raise ChangeRefused("malformed", f"expected at most {MAX_STEPS} steps, got {len(self.steps)}")
        if len({step.member for step in self.steps}) != len(self.steps):
            raise ChangeRefused(
                "malformed", "a member appears in more than one step: expected one step for each member"
            )
        if len(self.authorisation) > MAX_AUTHORISATION_BYTES:
            raise ChangeRefused("malformed", f"authorisation: expected at most {MAX_AUTHORISATION_BYTES} bytes")
        if not self.steps and self.authorisation:
            raise ChangeRefused(
                "malformed", "a change that leaves a joint configuration must not carry an authorisation"
            )


LEAVE_JOINT = ConfigurationChange(())


@dataclass(frozen=True, slots=True)
class Recovery:
    """A recovery change, with the memberships before and after it."""

    before: Membership
    change: ConfigurationChange
    after: Membership


# Encoding: version; number of steps; for each step: action, id, authority (length 0 for none); authorisation. Lengths
# are in bytes, big-endian: two bytes for a name, four for the authorisation.


def _encode_name(text: str) -> bytes:
    data = text.encode()
    return len(data).to_bytes(2, "big") + data


def encode_change(change: ConfigurationChange) -> bytes:
    parts = [bytes((_RECOVERY_VERSION if change.recovery else _VERSION, len(change.steps)))]
    for step in change.steps:
        parts += (bytes((step.action,)), _encode_name(step.member), _encode_name(step.authority or ""))
    parts += (len(change.authorisation).to_bytes(4, "big"), change.authorisation)
    return b"".join(parts)


class _Reader:
    __slots__ = ("_data", "_offset")

    def __init__(self, data: bytes) -> None:
        self._data = data
        self._offset = 0

    def take(self, count: int) -> bytes:
        taken = self._data[self._offset : self._offset + count]
        if len(taken) != count:
            raise ChangeRefused("malformed", f"change is truncated: expected {count} more bytes, got {len(taken)}")
        self._offset += count
        return taken

    def number(self, count: int) -> int:
        return int.from_bytes(self.take(count), "big")

    def name(self) -> str:
        try:
            return self.take(self.number(2)).decode()
        except UnicodeDecodeError as error:
            raise ChangeRefused("malformed", f"name is not UTF-8: {error}") from error

    def finish(self) -> None:
        if self._offset != len(self._data):
            raise ChangeRefused("malformed", f"change has {len(self._data) - self._offset} trailing bytes")


def decode_change(data: bytes) -> ConfigurationChange:
    """Decode a membership change from its canonical encoding. Raises ChangeRefused."""
    if len(data) > MAX_CHANGE_BYTES:
        raise ChangeRefused("malformed", f"change too large: expected at most {MAX_CHANGE_BYTES} bytes")
    reader = _Reader(data)
    version = reader.number(1)
    if version not in (_VERSION, _RECOVERY_VERSION):
        raise ChangeRefused(
            "unknown_version", f"unknown change version: expected {_VERSION} or {_RECOVERY_VERSION}, got {version}"
        )
    steps: list[ChangeStep] = []
    for _ in range(reader.number(1)):
        number = reader.number(1)
        try:
            action = ChangeAction(number)
        except ValueError as error:
            raise ChangeRefused("malformed", f"action: expected 1..{max(ChangeAction)}, got {number}") from error
        steps.append(ChangeStep(action, reader.name(), reader.name() or None))
    authorisation = reader.take(reader.number(4))
    reader.finish()
    return ConfigurationChange(tuple(steps), authorisation, version == _RECOVERY_VERSION)


# Applying a change.


def begin_change(membership: Membership, change: ConfigurationChange) -> Membership:
    """Return the membership that results from `change`, which must have steps. Raises ChangeRefused."""
    if membership.outgoing is not None and not (change.recovery and not membership.recovering):
        raise ChangeRefused(
            "already_joint", "the previous change is still in its joint configuration: wait until it completes"
        )
    if not change.steps:
        raise ChangeRefused("nothing_changes", "change has no steps: expected at least one, got none")
    before = membership.incoming
    if any(step.action is ChangeAction.KEEP for step in change.steps):
        if len(change.steps) > 1 or change.recovery:
            raise ChangeRefused("malformed", "a change that keeps all members must have no other step")
        return Membership(before, None, membership.lost)
    voters, witnesses, learners = dict(before.voters), set(before.witnesses), set(before.learners)
    for step in change.steps:
        _verify_step(before, step)
        member = step.member
        voters.pop(member, None)
        witnesses.discard(member)
        learners.discard(member)
        if step.action is ChangeAction.ADD_VOTER and step.authority is not None:
            voters[member] = step.authority
        elif step.action is ChangeAction.ADD_WITNESS:
            witnesses.add(member)
        elif step.action is ChangeAction.ADD_LEARNER:
            learners.add(member)
    have, had = set(voters.values()), set(before.authorities)
    if not had <= have:
        raise ChangeRefused(
            "authority_without_voter", f"the change would leave {', '.join(sorted(had - have))} without a voter"
        )
    if not have <= had:
        raise ChangeRefused("unknown_authority", f"authority: expected one of {sorted(had)}, got {sorted(have - had)}")
    try:
        after = Configuration(voters, frozenset(witnesses), frozenset(learners))
    except ValueError as error:
        raise ChangeRefused("bad_configuration", str(error)) from error
    if change.recovery:
        return _recovered(membership, change, after)
    return Membership(after, None if len(change.steps) == 1 else before, membership.lost)


def _recovered(membership: Membership, change: ConfigurationChange, after: Configuration) -> Membership:
    """Return the joint membership of a recovery, whose old half is all surviving voters.

    A change that was in progress need not finish: both its halves count as old voters. Raises ChangeRefused unless an
    authority has lost all its voters, or if any other authority would lose a voter: that voter may have the only
    surviving copy of a committed entry.
    """
    halves = [half for half in (membership.incoming, membership.outgoing) if half is not None]
    voters = {member: authority for half in halves for member, authority in half.voters.items()}
    witnesses = frozenset[str]().union(*(half.witnesses for half in halves))
    named = {step.member for step in change.steps if step.action is ChangeAction.REMOVE}
    lost = {name for name, ids in membership.incoming.authorities.items() if named.issuperset(ids)}
    if not lost:
        raise ChangeRefused(
            "nothing_lost", "a recovery requires an authority that has lost all its voters, but none has"
        )
    if len(lost) == len(membership.incoming.authorities):
        raise ChangeRefused(
            "nothing_left", "all voters of all authorities are lost: a recovery needs a survivor with the log"
        )
    # Include the voters that an unfinished change was about to remove.
    all_lost = named | {member for member, authority in voters.items() if authority in lost}
    spared = sorted(member for member in all_lost if voters.get(member, "") not in ("", *lost))
    if spared:
        raise ChangeRefused("has_others", f"cannot declare {', '.join(spared)} lost: its authority still has voters")
    if any(step.action not in (ChangeAction.REMOVE, ChangeAction.ADD_VOTER) for step in change.steps):
        raise ChangeRefused("malformed", "a recovery may only remove lost members and add voters to replace them")
    survivors = {member: authority for member, authority in voters.items() if member not in all_lost}
    return Membership(after, Configuration(survivors, witnesses - all_lost, unanimous=True), membership.lost | all_lost)


def _verify_step(before: Configuration, step: ChangeStep) -> None:
    member, action = step.member, step.action
    authority = before.voters.get(member)
    if action is ChangeAction.ADD_VOTER:
        same = authority == step.authority
        if authority is not None and not same:
            raise ChangeRefused("authority_changes", f"{member} is a voter of {authority}, not of {step.authority}")
    elif action is ChangeAction.ADD_WITNESS:
        same = member in before.witnesses
    elif action is ChangeAction.ADD_LEARNER:
        same = member in before.learners
    else:
        same = False
        if authority is None and member not in before.witnesses and member not in before.learners:
            raise ChangeRefused("unknown_member", f"cannot remove {member}: it is not a member")
    if same:
        raise ChangeRefused("nothing_changes", f"{action.name} {member}: the member already has this role")


def leave_joint(membership: Membership) -> Membership:
    """Return the membership after leaving its joint configuration. Raises ChangeRefused."""
    if membership.outgoing is None:
        raise ChangeRefused("not_joint", "there is no joint configuration to leave")
    return Membership(membership.incoming, None, membership.lost)


def apply_change(membership: Membership, change: ConfigurationChange) -> Membership:
    """Return the membership after a log entry that contains `change`. Raises ChangeRefused."""
    return begin_change(membership, change) if change.steps else leave_joint(membership)


class ConfigurationHistory:
    """The membership at the start of the log, and after each change in the log.

    The latest membership is in effect even though its entry may still be truncated, so earlier ones are kept. Of the
    compacted changes only the resulting membership is kept.
    """

    __slots__ = ("_indexes", "_memberships")

    def __init__(self, index: int, membership: Membership) -> None:
        self._indexes = [index]
        self._memberships = [membership]

    @property
    def latest(self) -> Membership:
        return self._memberships[-1]

    @property
    def latest_index(self) -> int:
        """Index of the entry with the latest change, or the index just before the log if the log has no change."""
        return self._indexes[-1]

    @property
    def previous(self) -> Membership:
        """The membership before the latest one, or the latest one if there is no other."""
        return self._memberships[-2] if len(self._memberships) > 1 else self._memberships[-1]

    def at(self, index: int) -> Membership:
        """Return the membership after the entry at `index`, which must not be before the start of the log."""
        return self._memberships[max(bisect_right(self._indexes, index), 1) - 1]

    def append(self, index: int, membership: Membership) -> None:
        self._indexes.append(index)
        self._memberships.append(membership)

    def truncate(self, last_index: int) -> None:
        """Discard the changes after `last_index`, where the log was truncated."""
        keep = max(bisect_right(self._indexes, last_index), 1)
        del self._indexes[keep:]
        del self._memberships[keep:]

    def compact(self, index: int) -> None:
        """Discard the history before `index`, up to which the log was compacted."""
        drop = bisect_right(self._indexes, index) - 1
        if drop > 0:
            del self._indexes[:drop]
            del self._memberships[:drop]

"""Tracks the membership as one validator knows it, by following the Raft log.

A membership change is an entry of the Raft log that contains the note signed by the registrars of all authorities
(`ledger.tlog.membership`). It is in force as soon as it is *appended* (thesis section 4.1), and is undone if the entry
is truncated. `Roster` follows the log entry by entry, so it checks each change against the membership at that position,
whatever a leader claims.

Guarantees:
- An entry is refused if an authority has not signed its note, if the note is for another position in the log, or if the
  note does not match the Raft steps.
- A committed change is written and synced before anything later is executed, because the log may then be compacted.
- After a restart, these records and the changes still in the log give the same memberships.

Signed notes are self-authenticating, so they are also accepted from any other validator (`learn`). From them, a
validator that was offline for long learns who may connect, and a removed one learns of its removal. But a signed change
may never have been committed: two may have been signed for the same position, and one of them lost. So a change from a
peer is only a *hint* about whom to connect to. It counts as committed, and stops a validator that it removes, only when
a member of *every* authority has reported it, since one of them is honest. Of two different changes with the same
number, the one that more authorities report is used.

Records, in the store of the Raft log: `m/` + number (8 bytes, big-endian) -> index in the log, and the note. Index 0
marks a hint that is not in our log yet.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import dropwhile

from comity import _consensus as consensus
from comity._consensus import (
    ChangeAction,
    ChangeRefused,
    Configuration,
    ConfigurationChange,
    Entry,
    EntryType,
    Membership,
    MessageRefused,
    decode_change,
)
from comity._ledger import cbor
from comity._ledger.errors import LedgerError, UnknownDurableState, Untrue
from comity._ledger.store.interface import Store
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import (
    MAX_CHANGE_BYTES,
    MAX_NUMBER,
    Member,
    MembershipChange,
    MembershipRegister,
    Role,
    StepAction,
)
from comity._ledger.tlog.signed_changes import split_change, verify_change
from comity._nodes.validator.transport.certificates import certificate_pem

_RECORD = b"m/"
_NUMBER_BYTES = 8
MAX_RECORD_BYTES = MAX_CHANGE_BYTES + 64
# The most bytes of notes sent at once. They must fit into one message.
MAX_NOTES_BYTES = 8 * 1024 * 1024
# Size of the cache of verified notes. It needs a limit: a registrar can sign one change in many ways.
MAX_VERIFIED_NOTES = 1024


@dataclass(frozen=True, slots=True)
class _IndexedRegister:
    """A register, with the Raft index and the signed note of the change that produced it."""

    index: int
    register: MembershipRegister
    note: bytes


def configuration_of(register: MembershipRegister) -> Configuration:
    """Convert a register into a Raft configuration."""
    return Configuration(
        {member.name: member.party for member in register.of(Role.VOTER)},
        frozenset(member.name for member in register.of(Role.WITNESS)),
        frozenset(member.name for member in register.of(Role.OBSERVER)),
    )


def steps_of(register: MembershipRegister, change: MembershipChange) -> tuple[consensus.ChangeStep, ...]:
    """Convert the steps of a signed change into Raft configuration steps."""
    steps = []
    after = register.after(change)
    for step in change.steps:
        if step.signer is not None:
            continue  # a registrar's key does not concern Raft
        if step.verb in (StepAction.REMOVE, StepAction.LOST):
            steps.append(consensus.ChangeStep(ChangeAction.REMOVE, step.name, None))
            continue
        member = after.members[step.name]
        action = {
            Role.VOTER: ChangeAction.ADD_VOTER,
            Role.WITNESS: ChangeAction.ADD_WITNESS,
            Role.OBSERVER: ChangeAction.ADD_LEARNER,
        }
        neutral = member.party not in register.authorities
        steps.append(consensus.ChangeStep(action[member.role], member.name, None if neutral else member.party))
    return tuple(steps) or (consensus.ChangeStep(ChangeAction.KEEP, "members"),)


def change_of(register: MembershipRegister, change: MembershipChange, note: bytes) -> ConfigurationChange:
    """Return the Raft configuration change that the leader proposes for a signed change."""
    return ConfigurationChange(steps_of(register, change), note, change.recovery)


def _check_certificates(change: MembershipChange) -> None:
    """Check that each neutral party's CA in a change is a valid certificate, because TLS will trust it."""
    for step in change.steps:
        if step.member is not None and step.member.ca_certificate:
            try:
                certificate_pem(step.member.ca_certificate)
            except ValueError as error:
                raise Untrue("bad_certificate", f"CA of {step.member.party} is not a certificate: {error}") from error


class Roster:
    """Tracks the current, committed and reported memberships, and validates changes. Use on the event loop."""

    def __init__(self, genesis: Genesis, store: Store) -> None:
        """Load the stored changes; call `replay` next. Raises UnknownDurableState."""
        self._store = store
        self._placed = [_IndexedRegister(0, MembershipRegister.of_genesis(genesis), b"")]
        # Changes beyond our committed ones, which peers report as committed.
        self._hints: list[_IndexedRegister] = []
        for number, index, note in self._read_records():
            before = self._hints[-1] if self._hints else self._placed[-1]
            try:
                register = before.register.after(verify_change(before.register, note))
            except LedgerError as error:
                raise UnknownDurableState(f"record of membership change {number} is invalid: {error}") from error
            if index and self._hints:
                raise UnknownDurableState(f"record of membership change {number} follows one without a Raft index")
            (self._placed if index else self._hints).append(_IndexedRegister(index, register, note))
        self._recorded = len(self._placed) - 1
        # By peer: the notes beyond our committed ones that it has sent since startup, and the number that they follow.
        self._reported: dict[str, tuple[int, tuple[bytes, ...]]] = {}
        # The parties of peers that we know only from the notes that they sent.
        self._strangers: dict[str, str] = {}
        self._verified_notes: dict[tuple[bytes, bytes], MembershipChange] = {}
        # How many of the hints a member of every authority has reported.
        self._attested = 0
        # The registers that an incoming append would produce, while Raft decides whether to accept it.
        self._offered: dict[bytes, MembershipRegister] = {}
        self._joint = False
        # The indexes of the configuration entries that this process has seen in the log, ascending.
        self._configuration_indexes: list[int] = []

    def _read_records(self) -> Iterable[tuple[int, int, bytes]]:
        for expected, (key, value) in enumerate(self._store.iterate(_RECORD, _RECORD + b"\xff"), 1):
            number = int.from_bytes(key[len(_RECORD) :], "big")
            try:
                found = cbor.decode(value, max_bytes=MAX_RECORD_BYTES)
            except LedgerError as error:
                raise UnknownDurableState(f"record of membership change {number} cannot be read: {error}") from error
            index = found.get("index") if isinstance(found, dict) else None
            note = found.get("note") if isinstance(found, dict) else None
            if number != expected or not isinstance(index, int) or not isinstance(note, bytes):
                raise UnknownDurableState(f"record of membership change {expected} is missing or has a wrong shape")
            yield number, index, note

    @property
    def joint(self) -> bool:
        """Whether a joint configuration is in force, so that the previous members still vote."""
        return self._joint

    @property
    def newest_number(self) -> int:
        """The number of the newest change that is known here, in the log or from a peer."""
        return self.newest.number

    @property
    def newest(self) -> MembershipRegister:
        """The register after the newest change that is known here, in the log or from a peer."""
        hinted = self._hints[-1].register if self._hints else self.register
        return max(self.register, hinted, key=lambda register: register.number)

    # --- members ------------------------------------------------------------------------------------------------------

    @property
    def register(self) -> MembershipRegister:
        """The register in force: the newest in the log, committed or not."""
        return self._placed[-1].register

    @property
    def committed(self) -> MembershipRegister:
        """The newest committed register."""
        return self._placed[self._recorded].register

    @property
    def index(self) -> int:
        """The Raft index of the change that produced the register in force."""
        return self._placed[-1].index

    @property
    def note(self) -> bytes:
        """The signed change that led to the register in force; empty at genesis."""
        return self._placed[-1].note

    def members(self) -> dict[str, Member]:
        """Return all members. During a joint change that includes the old ones; the new roles take precedence."""
        found = dict(self.register.members)
        if self._joint and len(self._placed) > 1:
            found = {**self._placed[-2].register.members, **found}
        return found

    def voters(self) -> dict[str, Member]:
        """Return the voters whose cosignatures count: those of the committed register, or the old one while it is
        joint.

        They always come from a single register. A checkpoint made final under a change that is later truncated, or by a
        mix of old and new voters, would be valid under no register and no policy file.
        """
        joint = self._joint and 0 < self._recorded == len(self._placed) - 1
        register = self._placed[-2].register if joint else self.committed
        return {member.name: member for member in register.of(Role.VOTER)}

    def known(self) -> dict[str, Member]:
        """Return the validators to connect to: the members, those in hints, and those of uncommitted registers.

        A change that only we have may remove the current leader, and only that leader can truncate it.
        """
        found = dict(self._hints[-1].register.members) if self._hints else {}
        for placed in self._placed[self._recorded : -1]:
            found |= placed.register.members
        return {**found, **self.members()}

    def former(self) -> dict[str, Member]:
        """Return every past and present member with its last role. Former members may still connect to learn their
        status.
        """
        found: dict[str, Member] = {}
        for placed in (*self._placed, *self._hints):
            found |= placed.register.members
        return found

    def was_member(self, name: str, index: int) -> bool:
        """Return whether a validator had been admitted before the entry at `index`.

        Removals are ignored, because a leader that is being removed keeps proposing until its removal is committed. The
        result is the same on every validator, because it depends only on the log before the entry.
        """
        return any(name in placed.register.members for placed in self._placed if placed.index < index)

    def observer_since(self, name: str) -> int | None:
        """Return the Raft index at which a member joined, if it has only ever been an observer. Otherwise return
        None.
        """
        since = None
        for placed in self._placed:
            member = placed.register.members.get(name)
            if member is not None:
                if member.role is not Role.OBSERVER:
                    return None
                since = placed.index if since is None else since
        return since if name in self.register.members else None

    def registers(self) -> list[MembershipRegister]:
        """Return all known registers from genesis on: those in the log, then the hints from peers."""
        return [placed.register for placed in (*self._placed, *self._hints)]

    def notes(self, after: int) -> list[bytes]:
        """Return the notes of the committed changes after a given number, oldest first."""
        notes, size = [], 0
        for placed in self._placed[after + 1 : self._recorded + 1]:
            size += len(placed.note)
            if size > MAX_NOTES_BYTES:
                break
            notes.append(placed.note)
        return notes

    def removed(self, name: str) -> int | None:
        """Return the number of the change that removed a member, or None.

        The change must be committed here, or reported as committed by a member of every authority.
        """
        for placed in (*self._placed[: self._recorded + 1], *self._hints[: self._attested]):
            if name in placed.register.retired:
                return placed.register.number
        return None

    def knows(self, number: int) -> MembershipRegister | None:
        """Return the register after `number` changes, from the log or from a peer's hint, or None."""
        for placed in (*self._hints, *self._placed):
            if placed.register.number == number:
                return placed.register
        return None

    def is_settled(self, applied: int) -> bool:
        """Return whether every change in the log is complete, and executed up to the Raft index `applied`."""
        last = self._configuration_indexes[-1] if self._configuration_indexes else 0
        return not self._joint and self._recorded == len(self._placed) - 1 and applied >= last

    def completed_at(self, number: int) -> tuple[int | None, bool]:
        """Return the Raft index at which a committed change was complete, and True.

        If it is still joint, or its entries are no longer in the log, return an upper bound (None: there is none) and
        False.
        """
        following = self._placed[number + 1].index if number + 1 < len(self._placed) else None
        placed = self._placed[number]
        if placed.index not in self._configuration_indexes:
            return following, False
        last = max(index for index in self._configuration_indexes if following is None or index < following)
        if last > placed.index or sum(step.signer is None for step in split_change(placed.note)[0].steps) < 2:
            return last, True
        # A joint change is complete when it is left, or when the recovery that interrupted it is.
        return (None, False) if following is None else self.completed_at(number + 1)

    def _index_of(self, number: int) -> int:
        """Return the Raft index of a change, or that of the snapshot which brought it."""
        return self._placed[number].index

    # --- following the Raft log ---------------------------------------------------------------------------------------

    def anchor(self, index: int, number: int) -> None:
        """Record that a snapshot has replaced the Raft log up to `index`, by which `number` changes had been made.

        Raises UnknownDurableState, StoreUnavailable.
        """
        if number <= self._recorded:
            return
        moved = [hint for hint in self._hints if hint.register.number <= number]
        if self._recorded + len(moved) != number:
            raise UnknownDurableState(
                f"{number} membership changes were made by Raft index {index}, but not all of them are stored"
            )
        for hint in moved:
            self._placed.insert(self._recorded + 1, _IndexedRegister(index, hint.register, hint.note))
            self._recorded += 1
        del self._placed[self._recorded + 1 :]
        self._hints = self._hints[len(moved) :]
        self._store.write(
            {self._key(placed.register.number): self._value(placed) for placed in self._placed[-len(moved) :]},
            sync=True,
        )

    @staticmethod
    def _key(number: int) -> bytes:
        return _RECORD + number.to_bytes(_NUMBER_BYTES, "big")

    @staticmethod
    def _value(placed: _IndexedRegister) -> bytes:
        return cbor.encode({"index": placed.index, "note": placed.note})

    def replay(self, first_index: int, membership: Membership, entries: Iterable[Entry]) -> None:
        """Replay the stored Raft log: `membership` is that of its base, and `entries` are its changes, in order.

        Raises UnknownDurableState if the records and the log contradict each other.
        """
        base = next((placed for placed in reversed(self._placed) if placed.index < first_index), self._placed[0])
        if base is not None and configuration_of(base.register) != membership.incoming:
            raise UnknownDurableState(
                f"the Raft log begins at {first_index} with the members {sorted(membership.members)}, "
                f"the records say {sorted(base.register.members)}"
            )
        for entry in entries:
            self._configuration_indexes.append(entry.index)
            if entry.index > self._placed[-1].index:
                self._append(entry, UnknownDurableState)
            elif not any(entry.index == placed.index for placed in self._placed) and decode_change(entry.data).steps:
                raise UnknownDurableState(
                    f"the Raft log has a membership change at {entry.index}, but the records have none"
                )

    def _append(self, entry: Entry, refuse: type[Exception]) -> None:
        change = decode_change(entry.data)
        if change.steps:
            try:
                register = self._verified(self._placed[-1].register, change)
            except (LedgerError, ChangeRefused) as error:
                raise refuse(f"membership change at {entry.index}: {error}") from error
            self._placed.append(_IndexedRegister(entry.index, register, change.authorisation))

    def _verified(self, register: MembershipRegister, change: ConfigurationChange) -> MembershipRegister:
        document = verify_change(register, change.authorisation)
        after = register.after(document)
        _check_certificates(document)
        if (steps_of(register, document), document.recovery) != (change.steps, change.recovery):
            raise ChangeRefused("other_steps", "the steps are not those that were signed")
        return after

    def at(self, index: int) -> MembershipRegister:
        """Return the register in force after the entry at `index`."""
        return next(placed.register for placed in reversed(self._placed) if placed.index <= index or not placed.index)

    def offered(self, index: int, entries: Sequence[Entry]) -> None:
        """Check that the changes among the entries that a leader offers after `index` fit their positions in the log.

        Raises MessageRefused. Call this before Raft handles the message, and only if our log matches at `index`.
        """
        self._offered.clear()
        changes = [entry for entry in entries if entry.type is EntryType.CONFIGURATION]
        if not changes:
            return
        register = self.at(index)
        for entry in changes:
            # Committed entries are not appended again; Raft compares them with the stored ones.
            if entry.index <= self._placed[self._recorded].index:
                register = self.at(entry.index)
                continue
            try:
                change = decode_change(entry.data)
                if change.steps:
                    register = self._verified(register, change)
            except (LedgerError, ChangeRefused) as error:
                raise MessageRefused("membership_refused", f"change at {entry.index}: {error}") from error
            self._offered[register.digest] = register

    def authorise(self, change: ConfigurationChange, membership: Membership) -> None:
        """Authorise a configuration change for Raft, on the leader or a follower. Raises MessageRefused."""
        try:
            document, _ = split_change(change.authorisation)
            register = self._offered.get(document.present)
            if register is None:
                register = next(
                    (placed.register for placed in self._placed if placed.register.digest == document.present), None
                )
            if register is None:
                raise ChangeRefused(
                    "out_of_turn", "the change is for a membership that was never in force in this network"
                )
            joint = membership.outgoing is not None and not change.recovery
            if joint or configuration_of(register) != membership.incoming:
                raise ChangeRefused("out_of_turn", "the change is for another membership than the one in force")
            self._verified(register, change)
        except (LedgerError, ChangeRefused) as error:
            raise MessageRefused("membership_refused", str(error)) from error

    def appended(self, entries: Sequence[Entry]) -> bool:
        """Apply appended entries, which replace all from their first index on. Return whether the register changed."""
        if not entries:
            return False
        before = self._placed[-1]
        while self._placed[-1].index >= entries[0].index and len(self._placed) - 1 > self._recorded:
            self._placed.pop()
        while self._configuration_indexes and self._configuration_indexes[-1] >= entries[0].index:
            self._configuration_indexes.pop()
        for entry in entries:
            if entry.type is EntryType.CONFIGURATION:
                self._configuration_indexes.append(entry.index)
                if entry.index > self._placed[-1].index:
                    self._append(entry, UnknownDurableState)
        return self._placed[-1] is not before

    def in_force(self, membership: Membership) -> None:
        """Record whether the configuration that Raft has in force is joint."""
        self._joint = membership.outgoing is not None

    def record(self, index: int) -> bool:
        """Store the changes that are committed up to `index`, and return whether there were any.

        Raises StoreUnavailable if nothing was written. Retry before executing anything later.
        """
        done = self._recorded
        batch: dict[bytes, bytes | None] = {}
        while done + 1 < len(self._placed) and self._placed[done + 1].index <= index:
            done += 1
            batch[self._key(done)] = self._value(self._placed[done])
        if not batch:
            return False
        if any(hint.note != self._placed[number].note for number, hint in self._numbered_hints() if number <= done):
            batch |= {self._key(number): None for number, _ in self._numbered_hints() if number > done}
        self._store.write(batch, sync=True)
        self._recorded = done
        # Two changes may have been signed with the same number. The Raft log decides, so drop conflicting hints.
        if any(hint.note != self._placed[number].note for number, hint in self._numbered_hints() if number <= done):
            self._hints.clear()
        self._hints = [hint for number, hint in self._numbered_hints() if number > done]
        self._count_attested()
        return True

    def _numbered_hints(self) -> list[tuple[int, _IndexedRegister]]:
        return [(hint.register.number, hint) for hint in self._hints]

    # --- recovery ----------------------------------------------------------------------------------------------------

    def recovery(self) -> tuple[ConfigurationChange, Membership | None] | None:
        """Return a known recovery that is not in our log, with the membership that it applies to if we lack that
        too.
        """
        for hint in self._hints:
            change, _ = split_change(hint.note)
            before = self.knows(change.number - 1)
            if change.recovery and change.number > self.register.number and before is not None:
                missing = None if before.digest == self.register.digest else Membership(configuration_of(before))
                return change_of(before, change, hint.note), missing
        return None

    @property
    def recovering(self) -> bool:
        """Whether an uncommitted recovery is known. Nothing becomes final until it is committed."""
        newest = self._placed[-1]
        pending = len(self._placed) - 1 > self._recorded and split_change(newest.note)[0].recovery
        return pending or self.recovery() is not None

    @property
    def appointed(self) -> set[str]:
        """The validators that an uncommitted recovery appoints. They start empty, so they have nothing to serve."""
        return {
            step.name
            for placed in (*self._placed[self._recorded + 1 :], *self._hints)
            for step in split_change(placed.note)[0].steps
            if step.verb is StepAction.APPOINT
        }

    def learn_recovery(self, note: bytes) -> bool:
        """Accept a recovery from an operator or a peer, on top of the changes that we already know.

        Raises the same errors as `learn`.
        """
        number = split_change(note)[0].number
        known = {placed.register.number: placed.note for placed in (*self._hints, *self._placed)}
        return self.learn([*(known[each] for each in range(self._recorded + 1, number) if each in known), note])

    # --- from peers --------------------------------------------------------------------------------------------------

    def learn(self, notes: Sequence[bytes], peer: str = "", stranger_of: str | None = None) -> bool:
        """Accept notes from a peer, starting at the first that we lack. Return whether anything changed.

        An empty `peer` means the notes that our folder was created with. `stranger_of` is the party whose CA certified
        an unknown peer. That peer counts for the party only if its notes name it as a member.

        Raises LedgerError if the notes are invalid or the disk cannot be written; none of them is kept then.
        """
        # Skip notes that were committed here while the message was in transit.
        committed = {placed.note for placed in self._placed[1 : self._recorded + 1]}
        shown = (self._recorded, tuple(dropwhile(committed.__contains__, notes[:MAX_NUMBER])))
        if not shown[1] or self._reported.get(peer) == shown:
            return False  # a repeated message costs no verification
        register = self.committed
        for note in shown[1]:
            register = register.after(self._verify(register, note))
        if stranger_of is not None:
            member = register.members.get(peer)
            if member is None or member.party != stranger_of:
                return False
            self._strangers[peer] = member.party
        before, attested = [hint.note for hint in self._hints], self._attested
        shown_before = dict(self._reported)
        self._reported[peer] = shown
        hints = self._best_hints()
        if [hint.note for hint in hints] != before:
            # Synced: a snapshot may depend on these, and is opened before any peer could resend them.
            batch: dict[bytes, bytes | None] = {self._key(hint.register.number): None for hint in self._hints}
            batch |= {self._key(hint.register.number): self._value(hint) for hint in hints}
            try:
                self._store.write(batch, sync=True)
            except LedgerError:
                # Otherwise the same notes would be skipped as known when they are resent.
                self._reported = shown_before
                raise
            self._hints = hints
        self._count_attested()
        return [hint.note for hint in self._hints] != before or self._attested != attested

    def _verify(self, register: MembershipRegister, note: bytes) -> MembershipChange:
        """Verify a note against a register, caching the result for all peers."""
        key = (register.digest, note)
        change = self._verified_notes.get(key)
        if change is None:
            change = verify_change(register, note)
            _check_certificates(change)
            if len(self._verified_notes) >= MAX_VERIFIED_NOTES:
                self._verified_notes.clear()
            self._verified_notes[key] = change
        return change

    def _reports(self) -> list[tuple[str, int, tuple[bytes, ...]]]:
        """Return, for each peer that has sent notes, its party, the number that they follow, and the notes."""
        parties = self._strangers | {name: each.party for name, each in (self.former() | self.known()).items()}
        return [(parties.get(peer, ""), after, notes) for peer, (after, notes) in self._reported.items()]

    def _support(self, number: int, note: bytes, tellers: list[tuple[str, int, tuple[bytes, ...]]]) -> int:
        """Count the authorities of which a member has reported this note as change `number`."""
        found = {
            party
            for party, after, notes in tellers
            if after < number <= after + len(notes) and notes[number - after - 1] == note
        }
        return len(found.intersection(self.committed.authorities))

    def _count_attested(self) -> None:
        tellers, everybody = self._reports(), len(self.committed.authorities)
        self._attested = 0
        for hint in self._hints:
            if self._support(hint.register.number, hint.note, tellers) < everybody:
                break
            self._attested += 1

    def _best_hints(self) -> list[_IndexedRegister]:
        """Choose the chain of hints: for each number, the note that the most authorities report."""
        found: list[_IndexedRegister] = []
        register = self.committed
        present = {hint.register.number: hint.note for hint in self._hints}
        tellers = self._reports()
        while True:
            number = register.number + 1
            candidates = {present[number]} if number in present else set()
            for _, after, notes in tellers:
                if after < number <= after + len(notes):
                    candidates.add(notes[number - after - 1])
            fitting = [note for note in candidates if split_change(note)[0].present == register.digest]
            if not fitting:
                return found
            best = max(
                fitting, key=lambda note: (self._support(number, note, tellers), note == present.get(number), note)
            )
            register = register.after(self._verify(register, best))
            found.append(_IndexedRegister(0, register, best))

"""Signs checkpoints, collects the peers' signatures, and determines when a checkpoint is final.

A validator signs each ledger size at most once. It writes the size, root and time of the signature (the *intent*) in
the same atomic batch as the block, and only then signs. Ed25519 is deterministic, so signing again after a crash gives
the same bytes, whereas storing the signature would need a second sync. Final notes are not synced, since every
cosignature can be made again. `Cosigner` refuses to sign anything that contradicts its last intent.

`FinalityTracker` collects valid signatures by known keys, for sizes that this validator has executed itself. A
checkpoint is final when the policy's quorum has cosigned it and the log key of every authority has signed it. A valid
signature of a different root at an executed size is a `Divergence`, and is kept as evidence for people to judge.

Which log keys are valid depends on the height (`contracts.governance.authority_keys`). While an old and a new log key
overlap, a validator that has both signs with both, so that old and new policy files both work. A signature by a log key
outside its validity period is ignored.
"""

import collections
import itertools
from collections.abc import Callable, Container, Iterable, Mapping, Sequence
from dataclasses import dataclass

from comity._ledger import cbor
from comity._ledger.errors import LedgerError, Malformed, Misuse, Untrue
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body, log_signature, log_verifier
from comity._ledger.tlog.cosignature import cosign, cosignature_timestamp_s, cosigner_verifier, verify_cosignature
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import Member
from comity._ledger.tlog.note import Note, NoteSignature, NoteSigner, VerifierKey, format_note, parse_note
from comity._ledger.tlog.policy import Policy
from comity._nodes.validator.machine.small_records import read_small_record

INTENT_KEY = b"node/intent"
MAX_INTENT_BYTES = 256
# How many sizes that we have not executed yet are buffered for each peer.
EARLY_MAX_SIZES = 64
RECENT_MAX_ROOTS = 1024
MAX_LINES = 64
ROOT_BYTES = 32
MAX_LINE_BYTES = 128


class ConflictingSignature(LedgerError):
    """A signature would contradict an earlier signature of this validator."""


@dataclass(frozen=True, slots=True)
class SigningIntent:
    """The size, root and time of a signature, stored before the signature is made."""

    size: int
    root: bytes
    time_s: int

    def encode(self) -> bytes:
        return cbor.encode({"root": self.root, "size": self.size, "time_s": self.time_s})

    @classmethod
    def decode(cls, data: bytes) -> SigningIntent:
        """Decode a stored intent. Raises UnknownDurableState."""
        what = "record of what was signed"
        return cls(**read_small_record(data, what, MAX_INTENT_BYTES, size=int, root=bytes, time_s=int))


@dataclass(frozen=True, slots=True)
class SignedCheckpoint:
    """A checkpoint with this validator's signature lines."""

    checkpoint: Checkpoint
    lines: tuple[NoteSignature, ...]


class Cosigner:
    """Signs checkpoints with a validator's own key and its authority's log keys. Use from one thread at a time.

    There are two log keys during a key rotation.
    """

    def __init__(
        self,
        name: str,
        key: NoteSigner | None,
        log_keys: Sequence[NoteSigner],
        last: SigningIntent | None,
        *,
        not_before_s: int = 0,
    ) -> None:
        """Create the cosigner. One without keys, as on a witness, must not be asked to sign.

        `not_before_s` is the time of the last known signature, for when the intent itself was lost.
        """
        self._not_before_s = not_before_s
        self._name = name
        self._key = key
        self._log_keys = tuple(log_keys)
        self.intent = last

    def intend(self, checkpoint: Checkpoint, now_s: int) -> SigningIntent:
        """Return the intent to store before signing. Its time never goes back, even if the clock does."""
        last = self.intent
        if last is not None and checkpoint.size <= last.size:
            raise ConflictingSignature(f"size {checkpoint.size} cannot be signed: {last.size} was signed before")
        return SigningIntent(
            checkpoint.size, checkpoint.root, max(now_s, self._not_before_s, 0 if last is None else last.time_s)
        )

    def sign(
        self, checkpoint: Checkpoint, intent: SigningIntent, counting: Container[bytes] | None = None
    ) -> tuple[NoteSignature, ...]:
        """Return the log signatures and our cosignature of a checkpoint. `intent` must be on disk.

        `counting` has the public log keys that are valid for it; None means all of ours. If none of ours is valid, the
        cosignature is still made, because another validator of our authority may have a valid log key.
        """
        if (intent.size, intent.root) != (checkpoint.size, checkpoint.root):
            raise ConflictingSignature(
                f"the intent is to sign size {intent.size} with root {intent.root.hex()}, "
                f"the ledger has size {checkpoint.size} with root {checkpoint.root.hex()}"
            )
        last = self.intent
        if last is not None and (intent.size < last.size or (intent.size == last.size and intent != last)):
            raise ConflictingSignature(f"the intent to sign size {intent.size} contradicts that of size {last.size}")
        if self._key is None or not self._log_keys:
            raise Misuse(f"{self._name} has no keys to sign with, and must not be asked to sign")
        self.intent = intent
        lines = [
            log_signature(each, checkpoint)
            for each in self._log_keys
            if counting is None or each.public_key in counting
        ]
        return (*lines, cosign(self._key, self._name, checkpoint, intent.time_s))


@dataclass(frozen=True, slots=True)
class Divergence:
    """A valid signature of a root that differs from ours, at a size that we have executed."""

    peer: str
    # Who is accountable: a validator, or "<authority> log" if only the log key's signature is valid.
    signer: str
    # All validators that cosigned the other root in this note.
    cosigners: frozenset[str]
    size: int
    our_root: bytes
    their_root: bytes
    note: bytes


# Maps a signature line's name and key id to the key's authority and the key.
KnownLines = Mapping[tuple[str, bytes], tuple[str, VerifierKey]]


class _PendingCheckpoint:
    """The signatures collected for a checkpoint that we have executed and that is not final yet."""

    __slots__ = ("body", "checkpoint", "cosignatures", "log_keys", "logs")

    def __init__(self, checkpoint: Checkpoint, log_keys: KnownLines) -> None:
        self.checkpoint = checkpoint
        self.body = checkpoint_body(checkpoint)
        # The log keys that may sign it, and the signatures received from them.
        self.log_keys = log_keys
        self.logs: dict[tuple[str, bytes], NoteSignature] = {}
        self.cosignatures: dict[str, NoteSignature] = {}


@dataclass(slots=True)
class LatestCosignature:
    """The newest size that an authority is known to have cosigned, and the time in that cosignature."""

    size: int = 0
    time_s: int = 0


class FinalityTracker:
    """Collects and verifies signatures of checkpoints, and determines which are final. Use on the event loop."""

    def __init__(
        self, genesis: Genesis, policy: Policy, final_note: bytes | None, members: Iterable[Member] = ()
    ) -> None:
        """Create the tracker. The genesis record's log keys apply until `executed` gives others.

        `members` are validators that joined after genesis, and may have signed the stored final note.
        """
        self._origin = genesis.origin
        self._policy = policy
        self._authorities = [authority.name for authority in genesis.authorities]
        self._raw_log_keys: Mapping[str, Sequence[bytes]] = {each.name: (each.log_key,) for each in genesis.authorities}
        self._log_keys = self._lines_of(self._raw_log_keys)
        self._cosigner_keys: dict[tuple[str, bytes], tuple[str, VerifierKey]] = {}
        self._order: dict[tuple[str, bytes], int] = {}
        for authority in genesis.authorities:
            for validator in authority.validators:
                key = cosigner_verifier(validator.name, validator.cosigner_key)
                self._cosigner_keys[key.name, key.key_id] = (authority.name, key)
        for line in self._cosigner_keys:
            self._order[line] = len(self._order)
        # The keys of all past and present validators: their earlier signatures stay valid.
        self._known_keys = dict(self._cosigner_keys)
        self._add_known_keys(members)
        self._authority_of = {key.name: authority for authority, key in self._known_keys.values()}
        self._open: dict[int, _PendingCheckpoint] = {}
        self._roots: collections.OrderedDict[int, bytes] = collections.OrderedDict()
        self._early: dict[str, collections.OrderedDict[int, tuple[bytes, tuple[NoteSignature, ...]]]] = {}
        self._executed = 0
        self.times = {name: LatestCosignature() for name in self._authorities}
        self.final_size = 0
        self.final_note = final_note
        self.final_lines: tuple[NoteSignature, ...] = ()
        self.final_root = b""
        self.own: tuple[Checkpoint, tuple[NoteSignature, ...]] | None = None
        self.refused = 0
        # Validators that signed a different root, with its size. Watched until they sign our root at that size or
        # later.
        self._watched: dict[str, int] = {}
        self._attested: dict[str, tuple[int, bytes]] = {}
        if final_note is not None:
            self._restore(final_note)

    def _add_known_keys(self, members: Iterable[Member]) -> None:
        for member in members:
            if member.cosigner_key:
                key = cosigner_verifier(member.name, member.cosigner_key)
                self._known_keys[key.name, key.key_id] = (member.party, key)

    def _lines_of(self, log_keys: Mapping[str, Sequence[bytes]]) -> KnownLines:
        found = {}
        for authority in self._authorities:
            for raw in log_keys.get(authority, ()):
                key = log_verifier(self._origin, raw)
                found[key.name, key.key_id] = (authority, key)
        return found

    def set_voters(self, voters: Iterable[Member], policy: Policy) -> None:
        """Set the validators whose cosignatures count, and drop others' cosignatures of pending checkpoints."""
        voters = list(voters)
        self._policy = policy
        self._add_known_keys(voters)
        self._authority_of = {key.name: authority for authority, key in self._known_keys.values()}
        self._cosigner_keys = {}
        for member in voters:
            key = cosigner_verifier(member.name, member.cosigner_key)
            self._cosigner_keys[key.name, key.key_id] = (member.party, key)
        names = {member.name for member in voters}
        for opened in self._open.values():
            opened.cosignatures = {name: line for name, line in opened.cosignatures.items() if name in names}
        # Existing signers keep their position among a note's lines.
        for line in self._cosigner_keys:
            self._order.setdefault(line, len(self._order))

    def _restore(self, final_note: bytes) -> None:
        result = self._policy.check(parse_note(final_note))
        result.check()
        self.final_lines = parse_note(final_note).signatures
        self.final_size, self.final_root = result.checkpoint.size, result.checkpoint.root
        for name, time_s in result.timestamps.items():
            self._note_time(name, self.final_size, time_s)

    def _note_time(self, validator: str, size: int, time_s: int) -> None:
        times = self.times[self._authority_of[validator]]
        if size > times.size:
            times.size, times.time_s = size, time_s

    def is_enough_of(self, authority: str, name: str) -> bool:
        """Return whether one validator's cosignature is enough for its authority, given those of all other parties."""
        others = (other for other, party in self._authority_of.items() if party != authority)
        return self._policy.quorum_met_by({name, *others})

    # --- own signatures -----------------------------------------------------------------------------------------------

    def executed(self, checkpoint: Checkpoint, log_keys: Mapping[str, Sequence[bytes]] | None = None) -> None:
        """Record a checkpoint that this validator has executed, whether or not it signs it.

        `log_keys` has each authority's valid log keys, the current one first. None means that they are unchanged.
        """
        if log_keys is not None and log_keys != self._raw_log_keys:
            self._raw_log_keys, self._log_keys = log_keys, self._lines_of(log_keys)
        self._executed = checkpoint.size
        self._roots[checkpoint.size] = checkpoint.root
        while len(self._roots) > RECENT_MAX_ROOTS:
            self._roots.popitem(last=False)
        if checkpoint.size > self.final_size:
            self._open[checkpoint.size] = _PendingCheckpoint(checkpoint, self._log_keys)
            while len(self._open) > RECENT_MAX_ROOTS:
                del self._open[next(iter(self._open))]

    def signed(self, checkpoint: Checkpoint, lines: Sequence[NoteSignature]) -> None:
        """Record our own signatures of an executed checkpoint."""
        self.own = (checkpoint, tuple(lines))
        opened = self._open.get(checkpoint.size)
        if opened is not None:
            for line in lines:
                self._put(opened, line)

    # --- peers' signatures --------------------------------------------------------------------------------------------

    def receive(
        self, peer: str, size: int, root: bytes, lines: Iterable[NoteSignature], root_at: Callable[[int], bytes]
    ) -> Divergence | None:
        """Process a peer's signatures, and return any divergence. Unknown, late or invalid lines change nothing."""
        opened = self._open.get(size)
        log_keys = self._log_keys if opened is None else opened.log_keys
        known_lines = (
            line
            for line in lines
            if (line.name, line.key_id) in self._cosigner_keys
            or (line.name, line.key_id) in log_keys
            # The valid log keys of a size are known only once it is executed.
            or (size > self._executed and line.name == self._origin)
        )
        kept = tuple(
            itertools.islice((line for line in known_lines if len(line.signature) <= MAX_LINE_BYTES), MAX_LINES)
        )
        if not kept or len(root) != ROOT_BYTES:
            return None
        if size > self._executed:
            early = self._early.setdefault(peer, collections.OrderedDict())
            early[size] = (root, kept)
            while len(early) > EARLY_MAX_SIZES:
                del early[min(early)]
            return None
        if size <= self.final_size or opened is None:
            # Too late for finality, but a different root still matters.
            known = self._roots.get(size) or (self.final_root if size == self.final_size else None)
            if known is None and size > 0:
                known = root_at(size)
            if known == root:
                self._record_watched(size, root, kept)
            return self._diverged(peer, size, known, root, kept, log_keys) if known not in (None, root) else None
        if root != opened.checkpoint.root:
            return self._diverged(peer, size, opened.checkpoint.root, root, kept, log_keys)
        self._record_watched(size, root, kept)
        for line in kept:
            try:
                self._verify_and_put(opened, line)
            except Untrue, Malformed:
                self.refused += 1
        return None

    def log_keys(self) -> list[bytes]:
        """Return all authorities' public log keys that are valid at the executed height."""
        return [key for keys in self._raw_log_keys.values() for key in keys]

    def cosigner_keys(self) -> list[VerifierKey]:
        """Return the cosigner keys of all past and present validators."""
        return [key for _, key in self._known_keys.values()]

    def watch(self, signer: str, size: int) -> None:
        """Watch a validator that signed a different root, and keep its next signature of our root at `size` or
        later.
        """
        if signer not in self._attested or self._attested[signer][0] < size:
            self._watched[signer] = max(size, self._watched.get(signer, 0))

    def attested(self, signer: str, size: int) -> bytes | None:
        """Return a note in which a watched validator signed our root at `size` or later, or None."""
        found = self._attested.get(signer)
        return found[1] if found is not None and found[0] >= size else None

    def _record_watched(self, size: int, root: bytes, lines: Sequence[NoteSignature]) -> None:
        for line in lines if self._watched else ():
            known = self._cosigner_keys.get((line.name, line.key_id))
            if known is None or size < self._watched.get(line.name, size + 1):
                continue
            body = checkpoint_body(Checkpoint(self._origin, size, root))
            try:
                verify_cosignature(known[1], body, line)
            except Untrue, Malformed:
                continue
            self._attested[line.name] = size, format_note(Note(body, (line,)))
            del self._watched[line.name]

    def signed_note(self, size: int) -> bytes | None:
        """Return the note of a pending checkpoint with all signatures so far, or None if there are none."""
        opened = self._open.get(size)
        lines = [] if opened is None else [*opened.logs.values(), *opened.cosignatures.values()]
        return format_note(Note(opened.body, tuple(lines))) if opened is not None and lines else None

    def early(self) -> list[tuple[str, int, bytes, tuple[NoteSignature, ...]]]:
        """Remove and return the buffered signatures whose sizes are now executed. Pass them to `receive` again."""
        ready = []
        for peer, early in self._early.items():
            for size in [size for size in early if size <= self._executed]:
                root, lines = early.pop(size)
                ready.append((peer, size, root, lines))
        return ready

    def _put(self, opened: _PendingCheckpoint, line: NoteSignature) -> None:
        key = (line.name, line.key_id)
        if key in opened.log_keys:
            opened.logs.setdefault(key, line)
        elif key in self._known_keys:
            opened.cosignatures.setdefault(line.name, line)
            self._note_time(line.name, opened.checkpoint.size, cosignature_timestamp_s(line))

    def _verify_and_put(self, opened: _PendingCheckpoint, line: NoteSignature) -> None:
        log = opened.log_keys.get((line.name, line.key_id))
        if log is not None:
            # Keep every log key's line: verifiers with the old policy need a different one than those with the new.
            if (line.name, line.key_id) not in opened.logs:
                log[1].verify(opened.body.encode(), line.signature)
                self._put(opened, line)
            return
        authority, key = self._cosigner_keys[line.name, line.key_id]
        # Skip the verification if this authority already has enough cosignatures.
        others = (name for name, party in self._authority_of.items() if party != authority)
        if line.name not in opened.cosignatures and not self._policy.quorum_met_by({*opened.cosignatures, *others}):
            verify_cosignature(key, opened.body, line)
            self._put(opened, line)

    def _diverged(
        self,
        peer: str,
        size: int,
        ours: bytes | None,
        theirs: bytes,
        lines: Sequence[NoteSignature],
        log_keys: KnownLines,
    ) -> Divergence | None:
        try:
            body = checkpoint_body(Checkpoint(self._origin, size, theirs))
        except LedgerError:
            self.refused += 1
            return None
        valid, signer = [], ""
        cosigners: set[str] = set()
        for line in lines:
            try:
                log = log_keys.get((line.name, line.key_id))
                if log is not None:
                    log[1].verify(body.encode(), line.signature)
                    signer = signer or f"{log[0]} log"
                else:
                    verify_cosignature(self._cosigner_keys[line.name, line.key_id][1], body, line)
                    signer = line.name
                    cosigners.add(line.name)
            except Untrue, Malformed:
                self.refused += 1
                continue
            valid.append(line)
        if not valid or ours is None:
            return None
        note = format_note(Note(body, tuple(valid)))
        return Divergence(peer, signer, frozenset(cosigners), size, ours, theirs, note)

    # --- final -------------------------------------------------------------------------------------------------------

    def conclude(self) -> tuple[int, bytes] | None:
        """Return the newest size that has become final since the last call, with its note, or None."""
        for size in sorted(self._open, reverse=True):
            opened = self._open[size]
            logged = {opened.log_keys[line][0] for line in opened.logs}
            if len(logged) == len(self._authorities) and self._policy.quorum_met_by(opened.cosignatures):
                # Ours may be present although we have no vote now: it was signed earlier, and repeated after a crash.
                counting = [line for line in opened.cosignatures.values() if self._counts(line)]
                lines = [
                    *(opened.logs[line] for line in opened.log_keys if line in opened.logs),
                    *sorted(counting, key=lambda line: self._order[line.name, line.key_id]),
                ]
                note = format_note(Note(opened.body, tuple(lines)))
                self.final_size, self.final_root, self.final_note = size, opened.checkpoint.root, note
                self.final_lines = tuple(lines)
                for done in [other for other in self._open if other <= size]:
                    del self._open[done]
                return size, note
        return None

    def _counts(self, line: NoteSignature) -> bool:
        return (line.name, line.key_id) in self._cosigner_keys

    def lacking(self) -> dict[str, tuple[str, ...]]:
        """Return the authorities whose signatures of the pending checkpoints are missing.

        Each maps to its validators that have signed none of them, or to an empty tuple if only its log key is missing.
        """
        found: dict[str, tuple[str, ...]] = {}
        signed = {name for opened in self._open.values() for name in opened.cosignatures}
        logged = {opened.log_keys[line][0] for opened in self._open.values() for line in opened.logs}
        for authority in self._authorities if self._open else ():
            others = {name for name, party in self._authority_of.items() if party != authority}
            if not self._policy.quorum_met_by({*signed, *others}):
                theirs = (key.name for party, key in self._cosigner_keys.values() if party == authority)
                found[authority] = tuple(name for name in theirs if name not in signed)
            elif authority not in logged:
                found[authority] = ()
        return found

    def absent_cosigners(self, reachable: set[str]) -> dict[str, tuple[str, ...]]:
        """Return the authorities that have too few reachable validators for the policy, each with its absent ones."""
        found: dict[str, tuple[str, ...]] = {}
        for authority in self._authorities:
            others = {name for name, party in self._authority_of.items() if party != authority}
            if not self._policy.quorum_met_by({*reachable, *others}):
                theirs = (key.name for party, key in self._cosigner_keys.values() if party == authority)
                found[authority] = tuple(name for name in theirs if name not in reachable)
        return found

    def answer(
        self, final_size: int, executed_size: int, final_root: bytes
    ) -> list[tuple[int, bytes, tuple[NoteSignature, ...]]]:
        """Return the signatures to send to a peer, given its final size and root and its executed size.

        Our final note also goes to a peer that has another root at our final size, because one of us was deceived, and
        to a peer that is ahead of us, because only it can check that our history is a prefix of its own. Otherwise a
        fork could stay undetected while one branch is longer. Our own signature is added for a peer that, after a
        membership change, counts other voters than those of our final note.
        """
        found = []
        forked = final_size == self.final_size and bool(final_root) and final_root != self.final_root
        if final_size < self.final_size <= executed_size or forked or 0 < self.final_size < final_size:
            found.append((self.final_size, self.final_root, self.final_lines))
        if self.own is not None and self.own[0].size > final_size:
            size, lines = self.own[0].size, self.own[1]
            beside = size == self.final_size <= executed_size and not set(lines) <= set(self.final_lines)
            if size > self.final_size or beside:
                found.append((size, self.own[0].root, lines))
        return found

    def cosigned_at(self, note: bytes) -> dict[str, int]:
        """Return when each authority first cosigned one of our checkpoint notes, in Unix seconds."""
        times: dict[str, int] = {}
        for line in parse_note(note).signatures:
            known = self._known_keys.get((line.name, line.key_id))
            if known is not None:
                time_s = cosignature_timestamp_s(line)
                times[known[0]] = min(time_s, times.get(known[0], time_s))
        return times

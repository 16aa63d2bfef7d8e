"""Collects extra cosignatures, which finality does not need but a verifier's policy may require.

They are made by validators' keys of other algorithms (ML-DSA-44, SM2, GOST R 34.10-2012), or by external witnesses
(C2SP tlog-witness). A separate policy defines whose cosignatures count. Periodically, a validator picks a final
checkpoint and requests cosignatures of it. Once that policy is satisfied, it stores the checkpoint with all signature
lines.

Guarantees:
- Every stored line was verified, and every stored checkpoint belongs to this ledger.
- A stored checkpoint is never removed, so proofs under it stay valid.
- Only one line per key in a message is verified, because some algorithms take a hundred times as long as Ed25519.
- The ledger never waits for an extra cosigner.

Drafts exist only in memory; after a restart, collection begins with the next checkpoint.
`nodes.validator.finality.witness_client` contacts the witnesses.

## Extra cosignatures

Finality never waits for extra cosignatures, but verifiers may require them. By default they are added every 30 seconds.
There are three kinds ([reasons](docs/contribute/design.md#extra-cosignatures)):

- ML-DSA-44, in case Ed25519 is broken. Two such cosigners add up to 22 MB a day.
- SM2 or GOST R 34.10-2012, where national law requires them. They sign only checkpoints, and never a participant's
  statement. Install the extra `sm2` for SM2, and Botan for GOST (Debian: `libbotan-2-19`, or set
  `COMITY_BOTAN_LIBRARY`). The bundle has the extra, but not Botan. Without its library, a key would be used in plain
  Python, whose timing can reveal it. So a validator refuses to start, `comity upgrade plan` names what to install, and
  the command that creates the key warns.
- Outside witnesses, so that even both authorities together cannot rewrite the ledger. These are third parties' servers,
  which cosign a checkpoint only if it extends the last one that they saw. Give their operators the ledger's name (its
  origin), and the public key from the `log` line of your policy file.

`comity status` and `GET /v1/further` show who has signed, and the newest checkpoint is at `/log/further/checkpoint`.
Remove a validator's extra keys when it leaves.
"""

import collections
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from comity._ledger.chain.chain import Chain
from comity._ledger.errors import LedgerError, Malformed, Untrue
from comity._ledger.merkle import TILE_WIDTH
from comity._ledger.store.interface import Store
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body
from comity._ledger.tlog.cosignature import SubtreeCosigner, verify_cosignature
from comity._ledger.tlog.note import MAX_NOTE_SIGNATURES, Note, NoteSignature, format_note, parse_note
from comity._ledger.tlog.policy import Policy, Witness
from comity._nodes.validator.membership.member_policy import extra_cosigners

EXTRA_COSIGNATURES_KEY = b"node/further/"
MAX_DRAFTS = 8
# The shortest interval between signing checkpoints that peers propose, because each costs a signature.
MIN_ANSWER_S = 0.2
Line = tuple[str, bytes]


@dataclass(slots=True)
class ExtraCosignerStatus:
    """The latest signature and the latest problem of an extra cosigner."""

    name: str
    size: int = 0
    time_s: int = 0
    trouble: str = ""


@dataclass(frozen=True, slots=True)
class ExtraCosignatureHealth:
    """How far behind the extra cosigners are."""

    size: int
    # Age, by block time, of the oldest final entry that lacks the required extra cosignatures; 0 if there is none.
    lag_ms: int
    cosigners: tuple[ExtraCosignerStatus, ...]


@dataclass(slots=True)
class CosignatureDraft:
    """A final checkpoint whose extra cosignatures are being collected."""

    checkpoint: Checkpoint
    body: str
    # The signatures that made it final. They come first in the note.
    lines: tuple[NoteSignature, ...]
    signed: frozenset[str]
    begun_s: float
    broadcast_s: float | None = None  # when we last broadcast it
    answered_s: float | None = None  # when we last broadcast it because a peer lacked a line
    further: dict[Line, NoteSignature] = field(default_factory=dict)
    # How many of these are in the stored note.
    kept: int = 0

    def all_lines(self) -> tuple[NoteSignature, ...]:
        return (*self.lines, *self.further.values())


class ExtraCosignatureCollector:
    """Collects, verifies and stores the extra cosignatures of final checkpoints. Use on the event loop."""

    def __init__(
        self,
        name: str,
        chain: Chain,
        store: Store,
        policy: Policy,
        keys: Sequence[SubtreeCosigner] | SubtreeCosigner | None,
    ) -> None:
        """Create the collector. `keys` are our own keys for extra cosignatures: a sequence, a single key or None."""
        self._name = name
        self._chain = chain
        self._store = store
        self._policy = policy
        self._keys = tuple(keys) if isinstance(keys, Sequence) else () if keys is None else (keys,)
        # The number of invalid lines by known keys.
        self.refused = 0
        self._witnesses: dict[Line, Witness] = {}
        self._drafts: collections.OrderedDict[int, CosignatureDraft] = collections.OrderedDict()
        self._last_time_s = 0
        self._answered_s: float | None = None
        self._interval_s = MIN_ANSWER_S
        self.cosigners: dict[str, ExtraCosignerStatus] = {}
        # Stored notes of smaller sizes were accepted under an earlier policy.
        self._from_size = 0
        self._load_witnesses()

    @property
    def asked(self) -> bool:
        """Whether the policy names any extra cosigner. The authorities may not have agreed on one yet."""
        return bool(self._witnesses)

    def follow(self, policy: Policy, from_size: int = 0) -> None:
        """Use this policy from now on, for checkpoints of at least `from_size` entries."""
        self._from_size = from_size
        if policy != self._policy:
            self._policy = policy
            self._drafts.clear()  # they were evaluated under the previous policy
            self._load_witnesses()

    def _load_witnesses(self) -> None:
        """Load the policy's extra cosigners, keeping the status of those whose key is unchanged."""
        found = {(each.key.name, each.key.key_id): each for each in extra_cosigners(self._policy)}
        kept = {each.name for line, each in found.items() if self._witnesses.get(line) == each}
        self._witnesses = found
        self.cosigners = {
            each.name: self.cosigners[each.name] if each.name in kept else ExtraCosignerStatus(each.name)
            for each in found.values()
        }

    # --- collecting --------------------------------------------------------------------------------------------------

    def begin(self, monotonic_s: float, now_s: int, interval_s: float) -> CosignatureDraft | None:
        """Return the draft of the newest final checkpoint. Return None if there is none, or one was started too
        recently.
        """
        self._interval_s = interval_s
        latest = self._chain.latest_final
        if latest is None or not self.asked:
            return None
        size, note = latest
        known = self._drafts.get(size)
        if known is not None:
            self._store_if_satisfied(known)  # retry a write that failed
            return known
        if any(monotonic_s - draft.begun_s < interval_s for draft in self._drafts.values()):
            return None
        parsed = parse_note(note)
        return self._open(size, self._chain.root_at(size), parsed.signatures, monotonic_s, now_s)

    def receive(
        self, size: int, root: bytes, lines: Sequence[NoteSignature], monotonic_s: float, now_s: int
    ) -> CosignatureDraft | None:
        """Process signature lines for a checkpoint. Return its draft if that should be broadcast."""
        if not any((line.name, line.key_id) in self._witnesses for line in lines) or len(lines) > MAX_NOTE_SIGNATURES:
            return None
        if not 0 < size <= self._chain.size or self._chain.root_at(size) != root:
            return None  # not executed here yet, or a different history, which `cosigning` handles
        draft = self._drafts.get(size)
        ours = draft is None
        if draft is None:
            if self._answered_s is not None and monotonic_s - self._answered_s < MIN_ANSWER_S:
                return None
            self._answered_s = monotonic_s
            if not self._attested(Checkpoint(self._chain.genesis.origin, size, root), lines):
                return None
            draft = self._open(size, root, lines, monotonic_s, now_s)
            if draft is None:
                return None
        self.add(draft, lines)
        if ours:
            return draft if self._has_own(draft) else None
        return draft if self._should_resend(draft, lines, monotonic_s) else None

    def _should_resend(self, draft: CosignatureDraft, lines: Iterable[NoteSignature], monotonic_s: float) -> bool:
        """Return whether to send our complete draft to a peer that lacks some lines. Nothing else would resend it."""
        if not self.is_complete(draft) or draft.further.keys() <= {(line.name, line.key_id) for line in lines}:
            return False
        # The peer repeats its message after its interval. An earlier one may come from a peer that wants other lines,
        # and replying would start an endless exchange.
        if draft.answered_s is not None and monotonic_s - draft.answered_s < self._interval_s / 2:
            return False
        draft.answered_s = monotonic_s
        return True

    def _attested(self, checkpoint: Checkpoint, lines: Sequence[NoteSignature]) -> bool:
        """Return whether an extra cosigner has signed this checkpoint. Only then do we sign it too."""
        body = checkpoint_body(checkpoint)
        for line in lines:
            witness = self._witnesses.get((line.name, line.key_id))
            if witness is not None:
                try:
                    verify_cosignature(witness.key, body, line)
                except Malformed, Untrue:
                    self.refused += 1
                    return False
                return True
        return False

    def _open(
        self, size: int, root: bytes, lines: Sequence[NoteSignature], monotonic_s: float, now_s: int
    ) -> CosignatureDraft | None:
        checkpoint = Checkpoint(self._chain.genesis.origin, size, root)
        body = checkpoint_body(checkpoint)
        base = tuple(line for line in lines if (line.name, line.key_id) not in self._witnesses)
        try:
            result = self._policy.check(Note(body, base))
        except Malformed, Untrue:
            return None
        if result.log is None:
            return None
        draft = CosignatureDraft(checkpoint, body, base, frozenset(result.signed), monotonic_s)
        self._drafts[size] = draft
        while len(self._drafts) > MAX_DRAFTS:
            self._drafts.popitem(last=False)
        if self._keys:
            # A timestamp claims that this was the largest tree that we had seen. An older tree gets none.
            time_s = max(now_s, self._last_time_s) if self._chain.size == size else 0
            self._last_time_s = max(self._last_time_s, time_s)
            self.add(draft, [each.cosign(self._name, checkpoint, time_s) for each in self._keys])
        return draft

    def _has_own(self, draft: CosignatureDraft) -> bool:
        own = (each.verifier(self._name) for each in self._keys)
        return any((key.name, key.key_id) in draft.further for key in own)

    def add(self, draft: CosignatureDraft, lines: Iterable[NoteSignature]) -> bool:
        """Verify and add the lines of extra cosigners, ignoring others. Return whether any was new."""
        grown = False
        for key, line in {(line.name, line.key_id): line for line in lines}.items():
            witness = self._witnesses.get(key)
            if witness is None or key in draft.further:
                continue
            cosigner = self.cosigners[witness.name]
            try:
                time_s = verify_cosignature(witness.key, draft.body, line)
            except LedgerError as error:
                cosigner.trouble = str(error)
                self.refused += 1
                continue
            draft.further[key] = line
            if draft.checkpoint.size >= cosigner.size:
                cosigner.size, cosigner.time_s, cosigner.trouble = draft.checkpoint.size, time_s, ""
            grown = True
        self._store_if_satisfied(draft)
        return grown

    def _satisfied(self, draft: CosignatureDraft) -> bool:
        names = {self._witnesses[line].name for line in draft.further}
        return self._policy.quorum_met_by(draft.signed | names)

    def _store_if_satisfied(self, draft: CosignatureDraft) -> None:
        """Store the draft with all its lines, once they satisfy the policy. Raises StoreUnavailable."""
        if len(draft.further) == draft.kept or not self._satisfied(draft):
            return
        note = format_note(Note(draft.body, draft.all_lines()[:MAX_NOTE_SIGNATURES]))
        # No sync is needed: cosignatures can be requested again.
        self._store.write({EXTRA_COSIGNATURES_KEY + draft.checkpoint.size.to_bytes(8, "big"): note}, sync=False)
        draft.kept = len(draft.further)

    def is_complete(self, draft: CosignatureDraft) -> bool:
        """Return whether every extra cosigner has signed the draft."""
        return len(draft.further) == len(self._witnesses)

    def unsigned(self, draft: CosignatureDraft) -> list[Witness]:
        """Return the witnesses with a URL that have not signed this draft yet."""
        return [each for line, each in self._witnesses.items() if each.url is not None and line not in draft.further]

    # --- reading ------------------------------------------------------------------------------------------------------

    def at_or_after(self, size: int) -> tuple[int, bytes] | None:
        """Return the size and note of the first checkpoint of at least `size` that satisfies the policy, or None."""
        if not self.asked:
            return None
        start = EXTRA_COSIGNATURES_KEY + max(size, self._from_size).to_bytes(8, "big")
        return _read(next(self._store.iterate(start, EXTRA_COSIGNATURES_KEY + b"\xff" * 9), None))

    @property
    def newest(self) -> tuple[int, bytes] | None:
        """Size and note of the newest checkpoint that satisfies the policy, or None."""
        if not self.asked:
            return None
        start = EXTRA_COSIGNATURES_KEY + self._from_size.to_bytes(8, "big")
        return _read(next(self._store.iterate(start, EXTRA_COSIGNATURES_KEY + b"\xff" * 9, reverse=True), None))

    # --- monitoring ---------------------------------------------------------------------------------------------------

    def health(self, now_ms: int) -> ExtraCosignatureHealth:
        """Return how many entries have the required extra cosignatures, and how long the next final entry has
        waited.
        """
        newest, final = self.newest, self._chain.latest_final
        size = 0 if newest is None else newest[0]
        gap = self._chain._gap
        # The genesis record is in no block, and the time of a missing block is not known.
        first = max(size, 1 if gap is None else gap.stop * TILE_WIDTH)
        waits = final is not None and first < final[0]
        lag_ms = max(0, now_ms - self._chain.block_of(first).time_ms) if waits else 0
        return ExtraCosignatureHealth(size, lag_ms, tuple(self.cosigners.values()))


def _read(found: tuple[bytes, bytes] | None) -> tuple[int, bytes] | None:
    return None if found is None else (int.from_bytes(found[0][-8:], "big"), found[1])

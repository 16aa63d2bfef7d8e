"""Builds evidence bundles from the signed notes that `nodes.validator.finality.divergence` saves.

A note shows that a validator signed a root that differs from ours, but convinces only readers who have our ledger. This
module adds a second checkpoint that contradicts it, so that anyone can verify the bundle (`ledger.evidence.bundle`). It
uses the strongest such checkpoint, and replaces it when a stronger one appears:

    1  signed by this validator, and by all others that have signed the same size
    2  final: both authorities have cosigned it, at that size or a larger one
    3  signed by the same validator that signed the other root: two signatures of its own contradict each other

A bundle is stored only if it verifies. It survives a crash, and one that was incomplete is built after the restart.
`nodes.validator.finality.divergence` decides who is right and whether to halt.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

import structlog

from comity._ledger.chain.chain import Chain
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.evidence.builder import conflicting_heads, with_last_record
from comity._ledger.evidence.bundle import SUFFIX, Evidence, SignedHead, decode_evidence
from comity._ledger.evidence.check import EvidenceReport, check_evidence
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.checkpoint import log_verifier
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.note import ED25519, parse_note
from comity._ledger.tlog.policy import Log, Policy, Witness, format_policy
from comity._nodes.validator.finality.cosigning import FinalityTracker
from comity._nodes.validator.machine.data_files import DataFiles

NOTE_SUFFIX = ".note"
SIGNED, FINAL, SELF_CONTRADICTION = 1, 2, 3
# The most files read from the folder at startup. A validator writes far fewer.
MAX_READ = 1024


@dataclass(frozen=True, slots=True)
class StoredBundle:
    """A stored evidence bundle. `words` is its readable summary."""

    raw: bytes
    evidence: Evidence
    words: str
    strength: int


class EvidenceStore:
    """Builds and stores evidence bundles. Use on the event loop. `policy` returns the current finality policy."""

    def __init__(
        self,
        genesis: Genesis,
        directory: Path,
        files: DataFiles,
        chain: Chain,
        finality: FinalityTracker,
        policy: Callable[[], Policy],
    ) -> None:
        self._genesis = genesis
        self._directory = directory
        self._files = files
        self._chain = chain
        self._finality = finality
        self._policy = policy
        self._log = structlog.get_logger().bind(part="evidence")
        # Notes with divergent roots, and the bundles built from them, by file stem.
        self._divergent: dict[str, SignedHead] = {}
        self.kept: dict[str, StoredBundle] = {}
        self._read_folder()

    def add(self, note_path: Path, note: bytes) -> None:
        """Register a divergent note that was saved at this path, and try to build its bundle."""
        self._divergent[note_path.stem] = SignedHead(note)
        self.improve()

    def improve(self) -> None:
        """Build or strengthen the bundles for which a better checkpoint is now available. Call periodically."""
        for stem, lie in self._divergent.items():
            kept = self.kept.get(stem)
            if kept is not None and kept.strength == SELF_CONTRADICTION:
                continue
            self._watch(lie)
            try:
                self._pair(stem, lie, 0 if kept is None else kept.strength)
            except (StoreUnavailable, OSError, Malformed, Misuse, Untrue) as error:
                # Failing to build evidence must not stop the validator.
                self._log.error("evidence_not_made", evidence=stem, reason=str(error))

    def words(self) -> list[str]:
        """Return the summary of each bundle, sorted by file name."""
        return [self.kept[stem].words for stem in sorted(self.kept)]

    def _watch(self, lie: SignedHead) -> None:
        """Watch for signatures of our root by the signers of a divergent note."""
        for line in parse_note(lie.note).signatures:
            self._finality.watch(line.name, lie.checkpoint.size)

    def _pair(self, stem: str, lie: SignedHead, strength: int) -> None:
        if lie.checkpoint.size > self._chain.size:
            return  # our ledger was lost and has not caught up yet: retry later
        for head, head_strength in self._heads(lie):
            if head_strength <= strength:
                return
            found = conflicting_heads(lie, with_last_record(head, self._chain), self._chain)
            if found is None:
                return  # the note matches our own roots, so nothing is contradicted
            report = check_evidence([self._outsider_policy()], found.encode())
            if report.holds:
                self._store(stem, found, report, max(head_strength, _strength(report)))
                return

    def _heads(self, lie: SignedHead) -> list[tuple[SignedHead, int]]:
        """Return our signed heads that contradict a divergent one, the strongest first."""
        size = lie.checkpoint.size
        found: list[tuple[SignedHead, int]] = []
        for line in parse_note(lie.note).signatures:
            note = self._finality.attested(line.name, size)
            if note is not None:
                found.append((SignedHead(note), SELF_CONTRADICTION))
        final = self._chain.cosigned_at_or_after(size)
        if final is not None:
            found.append((SignedHead(final[1]), FINAL))
        note = self._finality.signed_note(size)
        if note is not None:
            found.append((SignedHead(note), SIGNED))
        return found

    def _store(self, stem: str, found: Evidence, report: EvidenceReport, strength: int) -> None:
        raw = found.encode()
        path = self._directory / f"{stem}{SUFFIX}"
        self._files.keep(path, raw)
        self.kept[stem] = StoredBundle(raw, found, report.words, strength)
        self._log.error("evidence", bundle=str(path), id=found.id, claim=found.claim.value, says=report.words)

    def _outsider_policy(self) -> bytes:
        """Return a policy that names every authority's original and current log keys, as an outside verifier would
        use.
        """
        raw = dict.fromkeys([each.log_key for each in self._genesis.authorities] + self._finality.log_keys())
        logs = tuple(Log(log_verifier(self._genesis.origin, each)) for each in raw)
        policy = self._policy()
        counting = {each.key for each in policy.witnesses}
        taken = {each.name for each in policy.witnesses} | {each.name for each in policy.groups}
        # Include former validators: a bundle still holds them accountable after their removal.
        former = tuple(
            Witness(f"{key.name}@{key.key_id.hex()}" if key.name in taken else key.name, key)
            for key in self._finality.cosigner_keys()
            if key not in counting
        )
        return format_policy(replace(policy, logs=logs, witnesses=(*policy.witnesses, *former)))

    def _read_folder(self) -> None:
        """Load the notes and bundles that were stored before a restart."""
        try:
            names = self._files.names(self._directory)[:MAX_READ]
        except OSError as error:
            self._log.error("evidence_not_read", reason=str(error))
            return
        for name in names:
            path = self._directory / name
            try:
                if name.endswith(NOTE_SUFFIX):
                    head = SignedHead(self._files.read(path))
                    _ = head.checkpoint.size  # raise Malformed now, not on first use
                    self._divergent[path.stem] = head
                elif name.endswith(SUFFIX):
                    raw = self._files.read(path)
                    report = check_evidence([self._outsider_policy()], raw)
                    self.kept[path.stem] = StoredBundle(raw, decode_evidence(raw), report.words, _strength(report))
            except (OSError, Malformed) as error:
                self._log.error("evidence_not_read", file=str(path), reason=str(error))


def _strength(report: EvidenceReport) -> int:
    """Rate a bundle. Two signatures by a log key are not the strongest case, because validators share that key."""
    validators = {name for each in report.signers for key, name in each.names.items() if key.algorithm != ED25519}
    if validators & set(report.accused):
        return SELF_CONTRADICTION
    return FINAL if any(signers.final for signers in report.signers) else SIGNED

"""Builds evidence from two conflicting signed heads, or from an archive in which an audit found an invalid entry.

The result is a canonical bundle, or nothing if there is no contradiction. The caller verifies the bundle with
`ledger.evidence.check` before passing it on. Faults are not searched for here; the audit finds them.
"""

from collections.abc import Iterator
from dataclasses import replace
from itertools import islice
from pathlib import Path
from typing import Protocol

from comity._ledger.audit.archive_tree import ArchiveTree
from comity._ledger.audit.report import AuditCheck, AuditReport, Fault
from comity._ledger.errors import LedgerError, Misuse
from comity._ledger.evidence.bundle import Claim, Evidence, ProvenEntry, SignedHead
from comity._ledger.evidence.check import check_evidence
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import BlockRecord, parse_entry
from comity._ledger.tlog.note import Note, NoteSignature, format_note, parse_note

# Per archive: one fault often causes many others, and a few bundles are enough as proof.
MAX_BUNDLES = 64


class RootSource(Protocol):
    """A source of a log's earlier roots and consistency proofs."""

    def consistency_proof(self, old_size: int, new_size: int) -> list[bytes]: ...

    def root_at(self, size: int) -> bytes: ...


class ProofSource(RootSource, Protocol):
    """A source of a log's entries and proofs, such as a `ledger.chain.chain.Chain` or an archive."""

    def inclusion_proof(self, index: int, size: int) -> list[bytes]: ...

    def entry(self, index: int) -> bytes: ...


def conflicting_heads(one: SignedHead, other: SignedHead, tree: RootSource | None = None) -> Evidence | None:
    """Return evidence that two heads conflict, or None if they are consistent. Signatures are not verified.

    `tree` is the larger head's tree. It is required if the sizes differ; without it, Misuse is raised.
    """
    smaller, larger = sorted((one, other), key=lambda head: (head.checkpoint.size, head.checkpoint.root))
    low, high = smaller.checkpoint, larger.checkpoint
    if low.origin != high.origin or low.size < 1:
        return None
    if low.size == high.size:
        return None if low.root == high.root else Evidence(Claim.TWO_ROOTS, (smaller, larger))
    if tree is None:
        raise Misuse(f"heads have two sizes, {low.size} and {high.size}: the tree of the larger one is needed")
    root = tree.root_at(low.size)
    if root == low.root:
        return None
    path = tuple(tree.consistency_proof(low.size, high.size))
    return Evidence(Claim.INCONSISTENT_TREES, (smaller, larger), prefix_root=root, path=path)


def with_last_record(head: SignedHead, tree: ProofSource) -> SignedHead:
    """Return the head with the last entry of its tree attached: the record of the block that it was signed for."""
    index = head.checkpoint.size - 1
    path = tuple(tree.inclusion_proof(index, head.checkpoint.size))
    return SignedHead(head.note, (ProvenEntry(index, tree.entry(index), path),))


def merge_evidence(one: Evidence, other: Evidence) -> Evidence:
    """Merge two bundles about the same two heads, combining their signatures and last block records.

    Each side of a divergence knows only its own last block; the merged bundle shows a third party how they differ.
    Raises Misuse if the bundles have different heads.
    """
    places = [[head.checkpoint for head in each.heads] for each in (one, other)]
    if one.claim is not Claim.TWO_ROOTS or other.claim is not Claim.TWO_ROOTS or places[0] != places[1]:
        raise Misuse("only bundles of the same two roots of one size can be joined")
    heads = []
    for mine, theirs in zip(one.heads, other.heads, strict=True):
        lines: dict[tuple[str, bytes], NoteSignature] = {}
        for line in (*parse_note(mine.note).signatures, *parse_note(theirs.note).signatures):
            lines.setdefault((line.name, line.key_id), line)
        note = format_note(Note(parse_note(mine.note).text, tuple(lines.values())))
        heads.append(SignedHead(note, mine.entries or theirs.entries))
    return Evidence(Claim.TWO_ROOTS, tuple(heads))


# --- from an archive -------------------------------------------------------------------------------------------------


def evidence_in_archive(directory: Path | str, policy: bytes, report: AuditReport) -> Iterator[Evidence]:
    """Yield verified evidence bundles for an audit's faults, which a third party can check without the archive.

    Only faults in a signed tree give evidence: an archive that was altered afterwards proves nothing.
    """
    try:
        tree = ArchiveTree(directory)
    except LedgerError:
        return
    yield from islice(_bundles(tree, policy, report), MAX_BUNDLES)


def _bundles(tree: ArchiveTree, policy: bytes, report: AuditReport) -> Iterator[Evidence]:
    seen: set[str] = set()
    for fault in report.faults:
        if fault.entry is None or fault.entry >= tree.checkpoint.size:
            continue
        try:
            for evidence in _candidates(tree, fault):
                if check_evidence([policy], evidence.encode()).holds and evidence.id not in seen:
                    seen.add(evidence.id)
                    yield evidence
        except LedgerError:
            continue  # a missing or altered file is in the report, and gives no evidence


def _candidates(tree: ArchiveTree, fault: Fault) -> Iterator[Evidence]:
    index = fault.entry or 0
    if fault.check is AuditCheck.UNIQUE and fault.other is not None:
        yield _with_entries(tree, Claim.CTI_TWICE, fault.other, index)
    elif fault.check is AuditCheck.ENTRIES:
        yield _with_entries(tree, Claim.SECOND_GENESIS, index)
    elif fault.check is AuditCheck.SIGNATURES:
        statement = parse_entry(tree.entry(index))
        key = tree.find_key(statement.kid) if isinstance(statement, Statement) else None
        if key is not None:
            yield replace(_with_entries(tree, Claim.STATEMENT_SIGNATURE, index), key=key)
    elif fault.check is AuditCheck.BLOCKS:
        record = parse_entry(tree.entry(index))
        if not isinstance(record, BlockRecord):
            return
        yield _with_entries(tree, Claim.BLOCK_END, index)
        if 0 < record.first <= index:
            for claim in (Claim.BLOCK_PREVIOUS, Claim.BLOCK_HEIGHT, Claim.BLOCK_TIME):
                yield _with_entries(tree, claim, record.first - 1, index)


def _with_entries(tree: ArchiveTree, claim: Claim, *indexes: int) -> Evidence:
    size = tree.checkpoint.size
    entries = tuple(
        ProvenEntry(index, tree.entry(index), tuple(tree.inclusion_proof(index, size))) for index in sorted(indexes)
    )
    return Evidence(claim, (SignedHead(tree.note, entries),))

"""Building evidence bundles from an audit's faults, for a third party without the archive."""

from pathlib import Path

import pytest

from comity._ledger.algorithms import PrivateKey
from comity._ledger.archive.export import export_archive
from comity._ledger.audit.archive_tree import ArchiveTree
from comity._ledger.audit.run import audit_archive
from comity._ledger.errors import LedgerError, Malformed, Misuse
from comity._ledger.evidence.builder import MAX_BUNDLES, conflicting_heads, evidence_in_archive
from comity._ledger.evidence.bundle import Claim, SignedHead
from comity._ledger.evidence.check import check_evidence
from comity._ledger.tlog.checkpoint import Checkpoint
from tests.support.harnesses.toy_chain import ORIGIN
from tests.support.ledger.archives import edit, flip, write_archive
from tests.support.ledger.bundles import ENTRIES, LAST, WORLD, forged_statement, with_record


def found(directory: Path) -> dict[Claim, int]:
    """Count the bundles of each claim that an archive's audit gives, and check that each is valid."""
    report = audit_archive(directory, WORLD.policy(), WORLD.replay)
    bundles = list(evidence_in_archive(directory, WORLD.policy(), report))
    for each in bundles:
        assert check_evidence([WORLD.policy("cn-gacc")], each.encode()).holds
    return {claim: sum(each.claim is claim for each in bundles) for claim in {each.claim for each in bundles}}


@pytest.mark.parametrize(
    ("claim", "entries"),
    [
        (Claim.BLOCK_END, with_record(count=3)),
        (Claim.BLOCK_PREVIOUS, with_record(previous=bytes(32))),
        (Claim.BLOCK_HEIGHT, with_record(height=77)),
        (Claim.BLOCK_TIME, with_record(time_ms=1)),
        (Claim.STATEMENT_SIGNATURE, forged_statement()[0]),
        (Claim.CTI_TWICE, [*ENTRIES, ENTRIES[LAST - 1]]),
        (Claim.SECOND_GENESIS, [*ENTRIES, ENTRIES[0]]),
    ],
    ids=lambda value: value.value if isinstance(value, Claim) else "",
)
def test_a_fault_that_is_provable_without_the_archive_gives_evidence(
    claim: Claim, entries: list[bytes], tmp_path: Path
) -> None:
    write_archive(tmp_path, entries, WORLD)
    assert found(tmp_path) == {claim: 1}


def test_an_honest_archive_and_one_that_was_altered_afterwards_prove_nothing(tmp_path: Path) -> None:
    export_archive(WORLD.chain, tmp_path, WORLD.policy(), WORLD.note())
    assert found(tmp_path) == {}
    bundle = next(tmp_path.glob("tile/entries/**/[0-9]*"))
    if bundle.is_dir():
        bundle = next(bundle.iterdir())
    size = bundle.stat().st_size
    for position in range(7, size, size // 9):
        edit(bundle, flip(position))
        assert found(tmp_path) == {}
        edit(bundle, flip(position))
    bundle.unlink()
    assert found(tmp_path) == {}
    (tmp_path / "checkpoint").unlink()
    assert found(tmp_path) == {}


def test_a_wrong_state_root_needs_an_audit_and_gives_no_bundle(tmp_path: Path) -> None:
    write_archive(tmp_path, with_record(state_root=bytes(32)), WORLD)
    assert not audit_archive(tmp_path, WORLD.policy(), WORLD.replay).holds
    assert found(tmp_path) == {}


def test_a_statement_of_a_key_that_nobody_enrolled_cannot_be_shown_to_be_forged(tmp_path: Path) -> None:
    outsider = of_a_stranger()
    write_archive(tmp_path, [*ENTRIES[: LAST - 1], outsider, ENTRIES[LAST]], WORLD)
    assert found(tmp_path) == {}


def of_a_stranger() -> bytes:
    keys = dict(WORLD.keys)
    WORLD.keys["kz/truck/0"] = PrivateKey.generate()
    try:
        return WORLD.add("kz/truck/0", "c1").raw
    finally:
        WORLD.keys.update(keys)


def test_a_log_full_of_duplicates_gives_a_bounded_number_of_bundles(tmp_path: Path) -> None:
    again = [raw for raw in ENTRIES if raw[:1] == b"\xd2"] * 6
    write_archive(tmp_path, [*ENTRIES, *again], WORLD)
    assert found(tmp_path) == {Claim.CTI_TWICE: MAX_BUNDLES}


def test_two_diverged_archives_of_one_log_give_evidence_at_any_sizes(tmp_path: Path) -> None:
    write_archive(tmp_path / "one", with_record(proposer="cn-gacc-1"), WORLD)
    tree = ArchiveTree(tmp_path / "one")
    for size in (3, LAST - 2, LAST + 1):
        note = WORLD.note(Checkpoint(ORIGIN, size, WORLD.chain.root_at(size)))
        evidence = conflicting_heads(SignedHead(note), SignedHead(tree.note), tree)
        assert (evidence is not None) == (size == LAST + 1)
    lie = SignedHead(WORLD.note(Checkpoint(ORIGIN, 3, bytes(32))))
    evidence = conflicting_heads(SignedHead(tree.note), lie, tree)
    assert evidence is not None
    assert check_evidence([WORLD.policy()], evidence.encode()).holds
    assert evidence.claim is Claim.INCONSISTENT_TREES


def test_an_archive_of_which_a_file_is_missing_says_which(tmp_path: Path) -> None:
    export_archive(WORLD.chain, tmp_path, WORLD.policy(), WORLD.note())
    tree = ArchiveTree(tmp_path)
    assert tree.entry(0) == ENTRIES[0]
    assert tree.root_at(LAST + 1) == WORLD.chain.root
    with pytest.raises(Misuse):
        tree.entry(LAST + 1)
    for path in sorted(each for each in (tmp_path / "tile").rglob("*") if each.is_file()):
        path.unlink()
    with pytest.raises(Malformed, match="is missing"):
        tree.entry(0)
    with pytest.raises(Malformed, match="is missing"):
        tree.root_at(3)
    with pytest.raises(LedgerError):
        ArchiveTree(tmp_path / "none")

"""`comity evidence`, and `comity verify` on evidence bundles."""

import json
from pathlib import Path

import pytest
from click.testing import Result

from comity._contracts.proofs.file_verifier import KINDS, kind_of
from comity._ledger.archive.export import export_archive
from comity._ledger.evidence.bundle import (
    MAX_EVIDENCE_BYTES,
    SUFFIX,
    Claim,
    Evidence,
    SignedHead,
    decode_evidence,
)
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.proof import Proof, format_proof
from tests.support.browser.cases import good
from tests.support.commands import run_command
from tests.support.harnesses.toy_chain import ORIGIN, ToyChain
from tests.support.ledger.bundles import BUNDLES, LAST, WORLD, two_roots


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "kz.policy").write_bytes(WORLD.policy("kz-kgd"))
    (tmp_path / "cn.policy").write_bytes(WORLD.policy("cn-gacc"))
    for claim in Claim:
        (tmp_path / f"{claim.value}.evidence").write_bytes(BUNDLES[claim].encode())
    return tmp_path


def run(*arguments: object) -> Result:
    return run_command("evidence", *arguments)


@pytest.mark.parametrize("claim", list(Claim), ids=lambda claim: claim.value)
def test_verify_detects_a_bundle_under_any_file_name(folder: Path, claim: Claim) -> None:
    renamed = (folder / f"{claim.value}.evidence").rename(folder / "letter.txt")
    result = run_command("verify", str(renamed), "--policy", str(folder / "kz.policy"), "--json")
    assert result.exit_code == 0, result.output
    (found,) = json.loads(result.output)["proofs"]
    assert (found["kind"], found["claim"], found["holds"]) == ("evidence", claim.value, True)
    assert found["accused"]


def test_the_table_of_file_kinds_matches_the_bundle_format() -> None:
    (kind,) = (each for each in KINDS if each.name == "evidence")
    assert (kind.suffix, kind.max_bytes) == (SUFFIX, MAX_EVIDENCE_BYTES)
    for bundle in BUNDLES.values():
        assert kind.sniff(bundle.encode())
        assert kind_of(bundle.encode()) is kind


def test_verify_accepts_both_sides_policies_and_lists_what_was_not_checked(folder: Path) -> None:
    both = ["--policy", folder / "kz.policy", "--policy", folder / "cn.policy"]
    result = run("verify", folder / "two_roots.evidence", *both)
    assert result.exit_code == 0, result.output
    assert "signed both of two histories" in result.output
    assert "2 log keys" in result.output
    assert "which of two histories is the right one" in result.output


def test_an_invalid_bundle_exits_with_1(folder: Path) -> None:
    damaged = folder / "damaged.evidence"
    damaged.write_bytes(BUNDLES[Claim.TWO_ROOTS].encode()[:-1])
    result = run("verify", folder / "two_roots.evidence", damaged, "--policy", folder / "kz.policy")
    assert result.exit_code == 1
    assert "Authentic: NO." in result.output


def test_list_shows_the_bundles_in_a_folder_or_in_a_validators_data(folder: Path) -> None:
    result = run("list", folder)
    assert result.exit_code == 0
    assert len(result.output.splitlines()) == len(Claim)
    (folder / "data" / "evidence").mkdir(parents=True)
    assert "no evidence" in run("list", folder / "data").output
    (folder / "data" / "evidence" / "one.evidence").write_bytes(BUNDLES[Claim.BLOCK_TIME].encode())
    rows = json.loads(run("list", folder / "data", "--json").output)["evidence"]
    assert [(row["claim"], row["id"]) for row in rows] == [("block_time", BUNDLES[Claim.BLOCK_TIME].id)]
    assert run("list", folder / "nowhere").exit_code == 3


@pytest.mark.parametrize("claim", list(Claim), ids=lambda claim: claim.value)
def test_show_prints_a_bundles_contents_and_that_nothing_was_verified(folder: Path, claim: Claim) -> None:
    result = run("show", folder / f"{claim.value}.evidence")
    assert result.exit_code == 0
    assert claim.sentence in result.output
    assert "nothing was verified" in result.output
    shown = json.loads(run("show", folder / f"{claim.value}.evidence", "--json").output)
    assert len(shown["heads"]) == len(BUNDLES[claim].heads)
    (folder / "bad").write_bytes(b"\x00")
    assert run("show", folder / "bad").exit_code == 1


def test_two_checkpoints_that_two_people_were_shown_become_evidence(folder: Path) -> None:
    export_archive(WORLD.chain, folder / "archive", WORLD.policy(), WORLD.note())
    (folder / "mine").write_bytes(WORLD.note())
    (folder / "same").write_bytes(WORLD.note(Checkpoint(ORIGIN, LAST + 1, bytes(32))))
    (folder / "smaller").write_bytes(WORLD.note(Checkpoint(ORIGIN, 5, bytes(32))))
    (folder / "true").write_bytes(WORLD.note(Checkpoint(ORIGIN, 5, WORLD.chain.root_at(5))))
    policy, archive = ("--policy", folder / "kz.policy"), ("--archive", folder / "archive")
    made = run("make", folder / "mine", folder / "same", *policy, "--out", folder / "a.evidence")
    assert made.exit_code == 0, made.output
    made = run("make", folder / "smaller", folder / "mine", *policy, *archive, "--out", folder / "b.evidence")
    assert made.exit_code == 0, made.output
    claims = [decode_evidence((folder / name).read_bytes()).claim for name in ("a.evidence", "b.evidence")]
    assert claims == [Claim.TWO_ROOTS, Claim.INCONSISTENT_TREES]
    out = ("--out", folder / "c.evidence")
    assert run("make", folder / "smaller", folder / "mine", *policy, *out).exit_code == 2
    honest = run("make", folder / "true", folder / "mine", *policy, *archive, *out)
    assert honest.exit_code == 1
    assert "do not contradict" in honest.output
    (folder / "unsigned").write_bytes(ToyChain(seed="strangers").note(Checkpoint(ORIGIN, LAST + 1, bytes(32))))
    assert run("make", folder / "unsigned", folder / "mine", *policy, *out).exit_code == 1
    assert not (folder / "c.evidence").exists()
    assert run("make", folder / "mine", folder / "same", *policy, "--out", folder / "a.evidence").exit_code != 0


def test_the_proofs_that_two_carriers_were_given_become_evidence(folder: Path) -> None:
    for name, root in (("one", WORLD.chain.root), ("other", bytes(32))):
        note = WORLD.note(Checkpoint(ORIGIN, LAST + 1, root))
        (folder / f"{name}.tlog-proof").write_bytes(format_proof(Proof(1, (bytes(32),), note)))
    pair = (folder / "one.tlog-proof", folder / "other.tlog-proof")
    made = run("make", *pair, "--policy", folder / "kz.policy", "--out", folder / "a.evidence")
    assert made.exit_code == 0, made.output
    assert decode_evidence((folder / "a.evidence").read_bytes()).claim is Claim.TWO_ROOTS
    (folder / "noted").write_bytes(WORLD.note())
    for others, says in (((pair[0], folder / "noted"), "do not contradict"), ((pair[0], folder / "kz.policy"), "note")):
        refused = run("make", *others, "--policy", folder / "kz.policy", "--out", folder / "b.evidence")
        assert refused.exit_code == 1
        assert says in refused.output


@pytest.mark.parametrize("kind", ["a.status-proof", "a.crossing"])
def test_the_checkpoint_of_any_proof_can_be_compared_with_another(tmp_path: Path, kind: str) -> None:
    (case,) = (each for each in good() if each.name == kind)
    (tmp_path / kind).write_bytes(case.file)
    (tmp_path / "kz.policy").write_bytes(case.policy)
    arguments = ("make", tmp_path / kind, tmp_path / kind, "--policy", tmp_path / "kz.policy", "--out", tmp_path / "a")
    assert "the two checkpoints do not contradict each other" in run(*arguments).output


def test_both_sides_bundles_of_one_divergence_are_joined(folder: Path) -> None:
    whole = two_roots()
    one, other = whole.heads
    halves = (
        Evidence(Claim.TWO_ROOTS, (one, SignedHead(other.note))),
        Evidence(Claim.TWO_ROOTS, (SignedHead(one.note), other)),
    )
    for name, each in zip(("one", "other"), halves, strict=True):
        (folder / name).write_bytes(each.encode())
    policy = ("--policy", folder / "cn.policy")
    result = run("join", folder / "one", folder / "other", *policy, "--out", folder / "whole")
    assert result.exit_code == 0, result.output
    assert (folder / "whole").read_bytes() == whole.encode()
    result = run("join", folder / "one", folder / "block_time.evidence", *policy, "--out", folder / "none")
    assert result.exit_code == 1

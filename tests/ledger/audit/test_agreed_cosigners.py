"""An audit reports the agreed extra cosigners, and whether the checkpoint has their cosignatures."""

from pathlib import Path

import pytest

from comity._ledger.archive.export import archive_policy, export_archive
from comity._ledger.audit.replay import StateReader
from comity._ledger.audit.run import audit_archive
from comity._ledger.tlog.agreed_cosigners import AgreedCosigners, parse_agreed, with_agreed
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.cosignature import MlDsaCosigner
from comity._ledger.tlog.note import Note, NoteSignature, format_note, format_vkey, parse_note
from comity._ledger.tlog.policy import format_policy, parse_policy
from tests.support.harnesses.toy_chain import ORIGIN, Replay, ToyChain

COSIGNER = MlDsaCosigner(bytes(range(32)))
AGREED = AgreedCosigners(f"witness pq {format_vkey(COSIGNER.verifier('cn-gacc-1'))}\nquorum pq\n", 2, 5, "kz-kgd/1")


class Agreeing(Replay):
    def further_cosigners(self, state: StateReader) -> AgreedCosigners:
        return AGREED


@pytest.fixture(scope="module")
def world() -> ToyChain:
    grown = ToyChain()
    grown.grow(3)
    return grown


def cosigned(world: ToyChain, *lines: NoteSignature) -> bytes:
    note = parse_note(world.note())
    return format_note(Note(note.text, (*note.signatures, *lines)))


def line(world: ToyChain) -> NoteSignature:
    return COSIGNER.cosign("cn-gacc-1", Checkpoint(ORIGIN, world.chain.size, world.chain.root), 0)


def test_a_checkpoint_without_the_agreed_cosignatures_passes_with_a_remark(world: ToyChain, tmp_path: Path) -> None:
    export_archive(world.chain, tmp_path / "plain", world.policy(), world.note())
    report = audit_archive(tmp_path / "plain", world.policy(), Agreeing(), 1)
    assert report.holds
    assert report.further_cosigners == AGREED
    assert str(report.further_cosigners) == "pq from height 2 on by kz-kgd/1"
    (remark,) = report.remarks
    assert "lacks extra cosignatures that both authorities have agreed on, from pq" in remark
    assert audit_archive(tmp_path / "plain", world.policy(), world.replay, 1).remarks == ()


def test_a_checkpoint_with_the_agreed_cosignatures_passes_under_the_policy_that_requires_them(
    world: ToyChain, tmp_path: Path
) -> None:
    policy = format_policy(with_agreed(parse_policy(world.policy()), parse_agreed(AGREED.text)))
    export_archive(world.chain, tmp_path / "all", archive_policy(parse_policy(policy)), cosigned(world, line(world)))
    report = audit_archive(tmp_path / "all", policy, Agreeing(), 1)
    assert (report.holds, report.remarks) == (True, ())
    (tmp_path / "all" / "checkpoint").write_bytes(world.note())
    assert not audit_archive(tmp_path / "all", policy, Agreeing(), 1).holds


def test_a_validators_own_cosignature_does_not_count_as_an_extra_one(world: ToyChain, tmp_path: Path) -> None:
    """Two are agreed on and one is enough: of a validator's key and another, only the other can be it."""
    key = parse_policy(world.policy()).witnesses[0].key
    own = f"witness own {format_vkey(key)} https://witness.invalid/\n"
    text = own + AGREED.text.replace("quorum pq", "group one any own pq\nquorum one")

    class Both(Replay):
        def further_cosigners(self, state: StateReader) -> AgreedCosigners:
            return AgreedCosigners(text, 2, 5, "kz-kgd/1")

    export_archive(world.chain, tmp_path / "plain", world.policy(), world.note())
    (remark,) = audit_archive(tmp_path / "plain", world.policy(), Both(), 1).remarks
    assert "agreed on, from pq" in remark

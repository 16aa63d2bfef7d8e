"""Audits of archives that were tampered with, and of logs that were invalid from the start."""

import errno
import os
import random
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from comity._ledger.algorithms import PrivateKey
from comity._ledger.archive.export import archive_policy, export_archive
from comity._ledger.audit import chunks as audit_chunks
from comity._ledger.audit import processes as audit_processes
from comity._ledger.audit.report import MAX_FAULTS_PER_CHECK
from comity._ledger.audit.run import AuditCheck, AuditReport, audit_archive
from comity._ledger.audit.signers import LATE_S, MAX_AHEAD_MS
from comity._ledger.errors import Misuse
from comity._ledger.merkle import leaf_hash
from comity._ledger.statement import Statement
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint, parse_checkpoint
from comity._ledger.tlog.cosignature import MlDsaCosigner, cosign
from comity._ledger.tlog.entry import BlockRecord, Genesis, parse_entry
from comity._ledger.tlog.note import (
    COSIGNATURE_V1,
    Note,
    NoteSignature,
    NoteSigner,
    format_note,
    format_vkey,
    parse_note,
)
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.validator.execution import executor as execution
from tests.ledger.cached_signatures import remembered
from tests.support.harnesses.toy_chain import ORIGIN, Replay, ToyBlock, ToyChain
from tests.support.ledger.archives import edit, entries_of, entry_at, flip, naive_root, write_archive

BLOCKS = 90


@pytest.fixture(scope="module")
def world() -> ToyChain:
    grown = ToyChain()
    grown.grow(BLOCKS, 3)
    return grown


@pytest.fixture(autouse=True)
def signatures_checked_once(monkeypatch: pytest.MonkeyPatch) -> None:
    """Cache signature checks, because the same few hundred statements are audited a thousand times."""
    monkeypatch.setattr(audit_chunks, "verify_statement", remembered)


@pytest.fixture
def archive(world: ToyChain, tmp_path: Path) -> Path:
    export_archive(world.chain, tmp_path / "archive", world.policy(), world.note())
    return tmp_path / "archive"


def audit(directory: Path, world: ToyChain, jobs: int = 1) -> AuditReport:
    return audit_archive(directory, world.policy(), world.replay, jobs)


def checks(report: AuditReport) -> set[AuditCheck]:
    return {fault.check for fault in report.faults}


def entries(report: AuditReport, check: AuditCheck) -> list[int | None]:
    return [fault.entry for fault in report.faults if fault.check is check]


# --- valid archives ---


@pytest.mark.parametrize("authority", ["kz-kgd", "cn-gacc"])
def test_a_valid_archive_passes_under_the_policy_of_either_authority(
    world: ToyChain, archive: Path, authority: str
) -> None:
    steps: list[tuple[int, int]] = []
    report = audit_archive(archive, world.policy(authority), world.replay, 1, lambda *step: steps.append(step))
    assert report.faults == ()
    assert report.holds
    assert (report.origin, report.size, report.root) == (ORIGIN, world.chain.size, world.chain.root)
    assert (report.entries, report.blocks, report.height_compared) == (world.chain.size, BLOCKS + 1, BLOCKS + 1)
    assert report.statements == world.chain.size - BLOCKS - 2
    assert report.missing == ()
    assert set(report.signed.values()) == {world.time_ms // 1000}
    assert steps[-1] == (world.chain.size, world.chain.size)


def test_several_processes_find_what_one_finds(world: ToyChain, archive: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(audit_processes, "MIN_PARALLEL_BUNDLES", 1)
    assert audit(archive, world, 2).holds
    edit(archive / "tile/entries/000", flip(9000))
    edit(archive / "tile/0/000", flip(64))
    shutil.rmtree(archive / "tile/1")
    found = audit(archive, world, 2)
    assert found == audit(archive, world, 1)
    assert len(checks(found)) >= 3


def test_one_missing_validator_is_reported_but_is_not_a_fault(world: ToyChain, archive: Path) -> None:
    (archive / "checkpoint").write_bytes(world.note(without=("cn-gacc-2",)))
    report = audit(archive, world)
    assert report.holds
    assert report.missing == ("cn-gacc-2",)


def test_a_log_with_only_its_genesis_passes(tmp_path: Path) -> None:
    world = ToyChain()
    write_archive(tmp_path, entries_of(world), world)
    assert audit(tmp_path, world).holds


def test_a_log_without_a_genesis_fails_whoever_signed_it(world: ToyChain, tmp_path: Path) -> None:
    write_archive(tmp_path, [], world)
    empty = Checkpoint(ORIGIN, 0, naive_root([]))
    (tmp_path / "checkpoint").write_bytes(world.note(empty, without=("cn-gacc",)))
    assert checks(audit(tmp_path, world)) == {AuditCheck.GENESIS}


def test_the_report_can_be_given_as_json(world: ToyChain, archive: Path) -> None:
    edit(archive / "tile/entries/000", flip(5000))
    found = audit(archive, world).as_dict()
    assert found["holds"] is False
    assert [each["number"] for each in found["checks"]] == list(range(1, 17))  # type: ignore[attr-defined]
    assert all("entry" in each for each in found["faults"])  # type: ignore[attr-defined]


def test_auditing_a_missing_directory_is_a_usage_error(world: ToyChain, tmp_path: Path) -> None:
    for directory, jobs in ((tmp_path / "no", 1), (tmp_path, 0), (tmp_path, 1000)):
        with pytest.raises(Misuse):
            audit_archive(directory, world.policy(), world.replay, jobs)
    assert not audit(tmp_path, world).holds


# --- one altered byte ------------------------------------------------------------------------------------------------


def test_a_flipped_byte_in_any_file_is_a_fault_and_in_a_bundle_names_its_entry(world: ToyChain, archive: Path) -> None:
    chooser = random.Random(11)
    for path in sorted(each for each in archive.rglob("*") if each.is_file()):
        name = str(path.relative_to(archive))
        data = path.read_bytes()
        for position in sorted({0, len(data) - 1, *(chooser.randrange(len(data)) for _ in range(8))}):
            mask = chooser.choice((1, 0x20, 0x80, 0xFF))
            path.write_bytes(flip(position, mask)(data))
            report = audit(archive, world)
            assert not report.holds, f"byte {position} of {name}"
            assert len(report.faults) <= 12, [str(fault) for fault in report.faults]
            if name.startswith("tile/entries/"):
                index = int(name.split("/")[2][:3]) * 256 + entry_at(data, position)
                assert index in [fault.entry for fault in report.faults], f"byte {position} of {name}"
        path.write_bytes(data)
    assert audit(archive, world).holds


def test_an_altered_length_in_a_bundle_is_reported_for_that_entry_only(world: ToyChain, archive: Path) -> None:
    path = archive / "tile/entries/000"
    data = path.read_bytes()
    start = 0
    for number in range(256):
        if number % 37 == 0 or number == 255:
            for position, mask in ((start, 1), (start + 1, 0x10), (start + 1, 0xFF)):
                path.write_bytes(flip(position, mask)(data))
                report = audit(archive, world)
                assert [(fault.check, fault.entry) for fault in report.faults] == [(AuditCheck.FILES, number)]
        start += 2 + int.from_bytes(data[start : start + 2], "big")


def test_one_flip_gives_few_faults_and_later_faults_are_still_reported(world: ToyChain, archive: Path) -> None:
    first, second = archive / "tile/entries/000", next(archive.glob("tile/entries/001.p/*"))
    position = len(first.read_bytes()) // 2
    entry = entry_at(first.read_bytes(), position)
    edit(first, flip(position))
    alone = audit(archive, world)
    assert {fault.entry for fault in alone.faults} == {entry}
    assert AuditCheck.TILES in checks(alone)
    assert alone.not_comparable_from == entry
    later = 256 + entry_at(second.read_bytes(), 9000)
    edit(second, flip(9000))
    both = audit(archive, world)
    assert {fault.entry for fault in both.faults} == {entry, later}


def test_an_altered_tile_is_distinguished_from_an_altered_entry(world: ToyChain, archive: Path) -> None:
    edit(archive / "tile/0/000", flip(32 * 10))
    report = audit(archive, world)
    assert [(fault.check, fault.entry, fault.file) for fault in report.faults] == [(AuditCheck.TILES, 10, "tile/0/000")]
    assert "tile was altered" in report.faults[0].message
    # The entries are all there and true: they were executed to the end.
    assert (report.height_compared, report.not_comparable_from) == (BLOCKS + 1, None)


def test_an_entry_altered_together_with_its_tile_shows_in_the_hash_above_and_in_the_root(
    world: ToyChain, archive: Path
) -> None:
    forged = entries_of(world)
    victim = next(index for index in range(100, 200) if isinstance(parse_entry(forged[index]), Statement))
    forged[victim] = forged[victim][:-1] + bytes((forged[victim][-1] ^ 1,))
    bundle = b"".join(len(each).to_bytes(2, "big") + each for each in forged[:256])
    (archive / "tile/entries/000").write_bytes(bundle)
    (archive / "tile/0/000").write_bytes(b"".join(map(leaf_hash, forged[:256])))
    report = audit(archive, world)
    assert {AuditCheck.TILES, AuditCheck.ROOT, AuditCheck.SIGNATURES} <= checks(report)
    assert entries(report, AuditCheck.SIGNATURES) == [victim]


# --- files -----------------------------------------------------------------------------------------------------------


def test_every_missing_file_is_reported(world: ToyChain, archive: Path) -> None:
    for path in sorted(each for each in archive.rglob("*") if each.is_file()):
        data = path.read_bytes()
        path.unlink()
        report = audit(archive, world)
        assert str(path.relative_to(archive)) in [fault.file for fault in report.faults]
        path.write_bytes(data)


def test_every_truncated_or_extended_file_is_reported(world: ToyChain, archive: Path) -> None:
    for path in sorted(each for each in archive.rglob("*") if each.is_file()):
        data = path.read_bytes()
        for wrong in (b"", data[:-1], data + b"\x00", data + data):
            path.write_bytes(wrong)
            assert not audit(archive, world).holds, (path, len(wrong))
        path.write_bytes(data)


def test_a_run_of_missing_bundles_is_one_fault_and_the_rest_is_still_audited(tmp_path: Path) -> None:
    world = ToyChain()
    world.grow(3, 255)
    write_archive(tmp_path, entries_of(world), world)
    (tmp_path / "tile/entries/000").unlink()
    (tmp_path / "tile/entries/001").unlink()
    edit(tmp_path / "tile/entries/002", flip(3000))
    report = audit(tmp_path, world)
    assert entries(report, AuditCheck.FILES) == [0]
    assert any(fault.entry is not None and fault.entry >= 512 for fault in report.faults)
    assert AuditCheck.ROOT not in checks(report)
    # With their tiles gone too, the level above bridges the gap.
    (tmp_path / "tile/0/000").unlink()
    (tmp_path / "tile/0/001").unlink()
    assert AuditCheck.ROOT not in checks(audit(tmp_path, world))
    shutil.rmtree(tmp_path / "tile/1")
    assert AuditCheck.ROOT in checks(audit(tmp_path, world))


def test_unexpected_files_are_reported_and_never_waited_for(world: ToyChain, archive: Path) -> None:
    (archive / "extra").write_bytes(b"")
    (archive / "tile/0/009").write_bytes(bytes(8192))
    (archive / "tile/0/000.p").mkdir()
    (archive / "tile/0/000.p/7").write_bytes((archive / "tile/0/000").read_bytes()[:224])
    (archive / "tile/x").mkdir()
    (archive / "tile/x/000").write_bytes(b"")
    os.mkfifo(archive / "pipe")
    (archive / "loop").symlink_to(archive)
    report = audit(archive, world)
    told = {fault.file for fault in report.faults if fault.check is AuditCheck.NOTHING_ELSE}
    assert told == {"extra", "tile/0/009", "tile/x/000", "pipe", "loop"}
    assert checks(report) == {AuditCheck.NOTHING_ELSE}
    for name in ("tile/entries/000", "tile/0/000", "checkpoint", "policy", "tile/1/000.p/1"):
        (archive / name).unlink()
        os.mkfifo(archive / name)
    assert not audit(archive, world).holds


# --- checkpoint and policy -------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("without", "expected"),
    [
        (("cn-gacc-1", "cn-gacc-2"), {AuditCheck.QUORUM}),
        (("kz-kgd",), {AuditCheck.LOG_SIGNATURE}),
        (("kz-kgd", "kz-kgd-1", "kz-kgd-2"), {AuditCheck.LOG_SIGNATURE, AuditCheck.QUORUM}),
    ],
)
def test_a_checkpoint_without_the_required_signers_is_reported(
    world: ToyChain, archive: Path, without: tuple[str, ...], expected: set[AuditCheck]
) -> None:
    (archive / "checkpoint").write_bytes(world.note(without=without))
    assert checks(audit(archive, world)) == expected


def test_a_checkpoint_saved_with_a_byte_order_mark_is_reported_as_such(world: ToyChain, archive: Path) -> None:
    """Otherwise the report would wrongly say that no log of the policy had signed it."""
    edit(archive / "checkpoint", lambda data: b"\xef\xbb\xbf" + data)
    (fault,) = audit(archive, world).faults
    assert fault.check is AuditCheck.LOG_SIGNATURE
    assert "an editor or a mail program has changed the file: it begins with a byte order mark" in fault.message


def test_cosigners_that_are_not_validators_count_if_the_auditors_policy_names_them(
    world: ToyChain, archive: Path
) -> None:
    """A validator's ML-DSA key, which the genesis record has not, and a third party's witness, named with its URL."""
    quantum_safe, third = MlDsaCosigner(bytes(32)), NoteSigner(bytes(range(32)))
    vkeys = (quantum_safe.verifier("kz-kgd-1"), third.verifier("witness.example/w1", COSIGNATURE_V1))
    further = (
        f"witness pq {format_vkey(vkeys[0])}\nwitness w1 {format_vkey(vkeys[1])} https://witness.example/\n"
        "group all-of-them all both pq w1\nquorum all-of-them\n"
    )
    policy = world.policy().replace(b"quorum both\n", further.encode())
    note = parse_note(world.note())
    checkpoint = parse_checkpoint(note.text)
    lines = (quantum_safe.cosign("kz-kgd-1", checkpoint, 5), cosign(third, "witness.example/w1", checkpoint, 7))

    def audited(*signatures: NoteSignature) -> AuditReport:
        (archive / "checkpoint").write_bytes(format_note(Note(note.text, (*note.signatures, *signatures))))
        (archive / "policy").write_bytes(archive_policy(parse_policy(policy)))
        return audit_archive(archive, policy, world.replay, 1)

    report = audited(*lines)
    assert report.faults == ()
    assert (report.signed["pq"], report.signed["w1"]) == (5, 7)
    # Neither looks at block times.
    assert [remark.split()[0] for remark in report.remarks] == ["kz-kgd-1", "witness.example/w1"]
    assert audited(quantum_safe.cosign("kz-kgd-1", checkpoint, 0), lines[1]).remarks == report.remarks[1:]
    assert checks(audited(lines[0])) == checks(audited(lines[1])) == {AuditCheck.QUORUM}
    assert checks(audited(lines[0], replace(lines[1], signature=bytes(72)))) == {
        AuditCheck.QUORUM,
        AuditCheck.SIGNATURE_LINES,
    }


def test_a_validator_cannot_have_cosigned_before_the_last_block(world: ToyChain, archive: Path) -> None:
    earliest_s = (world.time_ms - MAX_AHEAD_MS) // 1000
    for time_s, fault in ((earliest_s, False), (earliest_s - 1, True), (1, True)):
        (archive / "checkpoint").write_bytes(world.note(time_s=time_s))
        report = audit(archive, world)
        assert checks(report) == ({AuditCheck.SIGNATURE_LINES} if fault else set())
        assert len(report.faults) == (4 if fault else 0)
        assert report.remarks == ()
    assert "dated its cosignature 1970-01-01T00:00:01+00:00, before the last block" in report.faults[0].message
    # Of other blocks than were cosigned nothing of the kind is said.
    (archive / "checkpoint").write_bytes(world.note(Checkpoint(ORIGIN, world.chain.size, bytes(32)), time_s=1))
    assert AuditCheck.SIGNATURE_LINES not in checks(audit(archive, world))


def test_a_time_long_after_the_last_block_is_a_remark_and_not_a_fault(world: ToyChain, archive: Path) -> None:
    for late_s, remarks in ((LATE_S, 0), (LATE_S + 1, 4), (1 << 61, 4)):
        (archive / "checkpoint").write_bytes(world.note(time_s=world.time_ms // 1000 + late_s))
        report = audit(archive, world)
        assert report.holds
        assert len(report.remarks) == remarks
        assert report.as_dict()["remarks"] == list(report.remarks)
    assert "more than a day after the last block" in report.remarks[0]


def test_an_audit_lets_a_clock_be_as_far_behind_a_block_as_a_validator_does() -> None:
    assert MAX_AHEAD_MS == execution.MAX_AHEAD_MS


def test_unknown_repeated_or_invalid_signature_lines_are_reported(world: ToyChain, archive: Path) -> None:
    note = parse_note(world.note())
    stranger = parse_note(ToyChain(seed="strangers").note()).signatures[0]
    bad = replace(note.signatures[3], signature=note.signatures[4].signature)
    for signatures in ((*note.signatures, stranger), (*note.signatures, note.signatures[0]), (*note.signatures, bad)):
        (archive / "checkpoint").write_bytes(format_note(Note(note.text, signatures)))
        assert AuditCheck.SIGNATURE_LINES in checks(audit(archive, world))


def test_a_checkpoint_of_another_size_or_root_is_reported_and_a_huge_size_terminates(
    world: ToyChain, archive: Path
) -> None:
    wrong = [
        Checkpoint(ORIGIN, world.chain.size - 1, world.chain.root_at(world.chain.size - 1)),
        Checkpoint(ORIGIN, world.chain.size, bytes(32)),
        Checkpoint(ORIGIN, world.chain.size + 1, world.chain.root),
        Checkpoint(ORIGIN, (1 << 63) - 1, world.chain.root),
        Checkpoint("log.example/other", world.chain.size, world.chain.root),
    ]
    for checkpoint in wrong:
        (archive / "checkpoint").write_bytes(world.note(checkpoint))
        report = audit(archive, world)
        assert not report.holds
        assert len(report.faults) < 40
        unsigned = parse_note(world.note(checkpoint))
        lines = parse_note(world.note()).signatures
        (archive / "checkpoint").write_bytes(format_note(Note(unsigned.text, lines)))
        assert not audit(archive, world).holds


def test_a_policy_that_is_not_the_auditors_is_reported(world: ToyChain, archive: Path) -> None:
    other = ToyChain(seed="other")
    (archive / "policy").write_bytes(archive_policy(parse_policy(other.policy())))
    assert checks(audit(archive, world)) == {AuditCheck.ARCHIVE_POLICY}
    report = audit_archive(archive, other.policy(), world.replay)
    assert {AuditCheck.LOG_SIGNATURE, AuditCheck.QUORUM, AuditCheck.GENESIS} <= checks(report)
    assert AuditCheck.POLICY in checks(audit_archive(archive, b"quorum nobody\n", world.replay))
    weaker = world.policy().replace(b"group both all", b"group both any")
    (archive / "policy").write_bytes(weaker)
    assert AuditCheck.ARCHIVE_POLICY in checks(audit(archive, world))


# --- invalid logs whose hashes and checkpoint signatures are all correct ---


def rewritten(
    world: ToyChain, tmp_path: Path, change: dict[int, bytes], insert: dict[int, bytes] | None = None
) -> Path:
    """The archive of the world's entries with some replaced and some put in, and everything above them made to fit."""
    forged: list[bytes] = []
    for index, raw in enumerate(entries_of(world)):
        forged += [insert[index]] if insert and index in insert else []
        forged.append(change.get(index, raw))
    write_archive(tmp_path / "forged", forged, world)
    return tmp_path / "forged"


def record_index(world: ToyChain, height: int) -> int:
    record = world.chain.block(height)
    return record.first + record.count


def test_a_statement_that_its_author_never_signed_is_reported(world: ToyChain, tmp_path: Path) -> None:
    index = world.chain.block(30).first
    raw = world.chain.entry(index)
    report = audit(rewritten(world, tmp_path, {index: raw[:-1] + bytes((raw[-1] ^ 1,))}), world)
    assert entries(report, AuditCheck.SIGNATURES) == [index]
    assert entries(report, AuditCheck.OUTCOMES) == [index]


def test_a_statement_of_a_key_that_nobody_enrolled_is_reported(world: ToyChain, tmp_path: Path) -> None:
    outsider = ToyChain(seed="outside")
    outsider.keys["kz/truck/0"] = PrivateKey.generate()
    index = world.chain.block(30).first
    report = audit(rewritten(world, tmp_path, {index: outsider.add("kz/truck/0", "c1").raw}), world)
    assert entries(report, AuditCheck.SIGNATURES) == [index]
    assert entries(report, AuditCheck.OUTCOMES) == [index]


def test_a_statement_of_a_revoked_key_is_reported_only_after_the_revocation(tmp_path: Path) -> None:
    world = ToyChain()
    world.append(world.enrol("kz/truck/1"))
    world.append(world.add("kz/truck/1", "c1"))
    world.append(world.revoke("kz/truck/1"))
    late = world.add("kz/truck/1", "c1")
    world.chain.append_block(9, world.time_ms, "kz-kgd-1", [late], {"counter/c1": (2).to_bytes(8, "big")})
    write_archive(tmp_path, entries_of(world), world)
    report = audit(tmp_path, world)
    assert entries(report, AuditCheck.OUTCOMES) == [world.chain.size - 2]
    assert entries(report, AuditCheck.STATE_ROOTS) == [world.chain.size - 1]
    assert AuditCheck.SIGNATURES not in checks(report)


def test_a_duplicate_statement_is_reported(world: ToyChain, tmp_path: Path) -> None:
    first, again = world.chain.block(20).first, world.chain.block(60).first
    report = audit(rewritten(world, tmp_path, {again: world.chain.entry(first)}), world)
    assert entries(report, AuditCheck.UNIQUE) == [again]
    assert str(first) in next(fault.message for fault in report.faults if fault.check is AuditCheck.UNIQUE)


def test_a_reused_cti_is_reported(tmp_path: Path) -> None:
    world = ToyChain()
    world.append(world.enrol("kz/truck/1"))
    one = world.add("kz/truck/1", "c1")
    world._count -= 1
    world.append(one, world.enrol("kz/truck/2"))
    world._count -= 1
    other = world.add("kz/truck/1", "c2")
    world._count -= 1
    world.append(world.add("kz/truck/1", "c3"))
    world.append(other)
    write_archive(tmp_path, entries_of(world), world)
    report = audit(tmp_path, world)
    assert checks(report) == {AuditCheck.UNIQUE}
    assert len(report.faults) == 2


@pytest.mark.parametrize(
    ("member", "value"),
    [
        ("height", 99),
        ("time_ms", 1),
        ("first", 1),
        ("count", 0),
        ("previous", bytes(32)),
        ("state_root", bytes(32)),
        ("proposer", "stranger"),
    ],
)
def test_any_error_in_a_block_record_is_reported_at_that_entry(
    world: ToyChain, tmp_path: Path, member: str, value: object
) -> None:
    index = record_index(world, 30)
    forged = replace(world.chain.block(30), **{member: value})  # type: ignore[arg-type]
    report = audit(rewritten(world, tmp_path, {index: forged.encode()}), world)
    expected = AuditCheck.STATE_ROOTS if member == "state_root" else AuditCheck.BLOCKS
    assert index in entries(report, expected)
    assert len(report.faults) <= 5


def test_only_the_first_differing_state_root_is_reported_but_later_forgeries_still_are(
    world: ToyChain, tmp_path: Path
) -> None:
    index, later = record_index(world, 30), world.chain.block(70).first
    raw = world.chain.entry(later)
    forged = replace(world.chain.block(30), state_root=bytes(32)).encode()
    report = audit(rewritten(world, tmp_path, {index: forged, later: raw[:-1] + bytes((raw[-1] ^ 1,))}), world)
    assert entries(report, AuditCheck.STATE_ROOTS) == [index]
    assert (report.height_compared, report.not_comparable_from) == (29, index)
    assert entries(report, AuditCheck.SIGNATURES) == [later]


def test_misplaced_entries_are_reported(world: ToyChain, tmp_path: Path) -> None:
    raw = entries_of(world)
    cases = {
        "no genesis": raw[1:],
        "a second genesis": [*raw[:50], raw[0], *raw[50:]],
        "no block record at the end": raw[:-1],
        "a block record left out": [each for index, each in enumerate(raw) if index != record_index(world, 40)],
        "a statement ahead of the enrolment that it needs": [raw[0], raw[5], *raw[2:5], raw[1], *raw[6:]],
        "rubbish": [*raw[:77], b"rubbish", *raw[78:]],
        "a statement put in": [*raw[:50], ToyChain(seed="x").enrol("kz/truck/9").raw, *raw[50:]],
    }
    for name, forged in cases.items():
        shutil.rmtree(tmp_path / "forged", ignore_errors=True)
        write_archive(tmp_path / "forged", forged, world)
        report = audit(tmp_path / "forged", world)
        assert not report.holds, name
        assert len(report.faults) < 12, name


def test_a_genesis_with_other_keys_is_reported(world: ToyChain, tmp_path: Path) -> None:
    other = ToyChain(seed="other")
    genesis = parse_entry(entries_of(world)[0])
    assert isinstance(genesis, Genesis)
    forged = replace(genesis, authorities=other.genesis.authorities)
    report = audit(rewritten(world, tmp_path, {0: forged.encode()}), world)
    assert entries(report, AuditCheck.GENESIS) == [0] * 5
    renamed = replace(genesis, origin="log.example/renamed")
    assert AuditCheck.GENESIS in checks(audit(rewritten(world, tmp_path / "b", {0: renamed.encode()}), world))


class Careless(Replay):
    """Contracts that forget to check signatures, or that break."""

    def __init__(self, fault: Exception | None = None) -> None:
        self.fault = fault

    def begin_block(self, state: object, time_ms: int, height: int) -> ToyBlock:
        block = super().begin_block(state, time_ms, height)  # type: ignore[arg-type]

        def execute(statement: Statement, check_signature: object) -> tuple[int, str]:
            if self.fault is not None:
                raise self.fault
            return ToyBlock.execute(block, statement, lambda statement, key: None)

        block.execute = execute  # type: ignore[method-assign]
        return block


def test_contracts_that_do_not_check_the_signature_are_reported(world: ToyChain, archive: Path) -> None:
    report = audit_archive(archive, world.policy(), Careless())
    assert len(entries(report, AuditCheck.SIGNATURES)) == min(report.statements, MAX_FAULTS_PER_CHECK)


def test_a_crashing_contract_stops_the_comparison_but_not_the_audit(world: ToyChain, archive: Path) -> None:
    report = audit_archive(archive, world.policy(), Careless(KeyError("planted")))
    assert entries(report, AuditCheck.OUTCOMES) == [1]
    assert (report.not_comparable_from, report.entries) == (1, world.chain.size)


class Exhausted(Replay):
    """A replay on a machine that has no room for the genesis state."""

    def genesis_state(self, genesis: Genesis) -> dict[str, bytes]:
        raise StoreUnavailable("no room")


@pytest.mark.parametrize("error", [MemoryError, ImportError, RecursionError, OSError, SystemError, DeprecationWarning])
def test_a_failure_of_the_machine_is_not_a_fault_of_the_archive(
    world: ToyChain, archive: Path, error: type[Exception]
) -> None:
    with pytest.raises(error):
        audit_archive(archive, world.policy(), Careless(error()))
    with pytest.raises(StoreUnavailable):
        audit_archive(archive, world.policy(), Exhausted())


def test_a_wrapped_failure_of_the_machine_is_not_a_fault_of_the_archive(world: ToyChain, archive: Path) -> None:
    error = ValueError("the record cannot be decoded")
    error.__cause__ = MemoryError()
    with pytest.raises(MemoryError):
        audit_archive(archive, world.policy(), Careless(error))


def test_a_folder_or_file_that_the_auditor_may_not_read_is_not_missing(
    world: ToyChain, archive: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """An archive that somebody else has copied: nothing could be read, so nobody may be accused."""
    scandir, access = os.scandir, os.access

    def closed(path: str) -> object:
        if str(path).endswith("tile/0"):
            raise PermissionError(errno.EACCES, "Permission denied", path)
        return scandir(path)

    with monkeypatch.context() as patched:
        patched.setattr(os, "scandir", closed)
        with pytest.raises(StoreUnavailable, match=r"tile/0: Permission denied"):
            audit(archive, world)
    monkeypatch.setattr(os, "access", lambda path, mode: "entries/000" not in str(path) and access(path, mode))
    with pytest.raises(StoreUnavailable, match=r"entries/000: Permission denied"):
        audit(archive, world)


def test_faults_beyond_the_limit_are_counted(world: ToyChain, tmp_path: Path) -> None:
    raw = entries_of(world)
    write_archive(tmp_path, [raw[0], *(b"rubbish %d" % number for number in range(1500))], world)
    report = audit(tmp_path, world)
    assert len(entries(report, AuditCheck.ENTRIES)) == MAX_FAULTS_PER_CHECK
    assert report.uncounted == {AuditCheck.ENTRIES: 1500 - MAX_FAULTS_PER_CHECK}


def test_the_naive_root_is_that_of_the_chain(world: ToyChain) -> None:
    assert naive_root([leaf_hash(raw) for raw in entries_of(world)]) == world.chain.root
    assert BlockRecord.decode(entries_of(world)[-1]) == world.chain.last_block

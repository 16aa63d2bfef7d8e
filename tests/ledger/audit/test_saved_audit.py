"""Resuming a saved audit gives the same verdict as a full audit, and trusts neither the archive nor the file."""

import os
from dataclasses import replace
from hashlib import sha256
from pathlib import Path

import pytest

from comity._ledger import cbor
from comity._ledger.archive.export import export_archive
from comity._ledger.audit import run
from comity._ledger.audit.run import AuditCheck, AuditReport, SaveTarget, audit_archive
from comity._ledger.audit.saved_audit import MAGIC, NUMBER_BYTES, NUMBERS, SavedAudit, SavedAuditHeader
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.statement import parse_statement
from comity._ledger.store.interface import StoreUnavailable
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.archives import edit, entries_of, flip, write_archive

PROGRAM = "comity 0 test"


def world_of(blocks: int, statements: int = 3) -> ToyChain:
    world = ToyChain()
    world.grow(blocks, statements)
    return world


def audit(directory: Path, world: ToyChain, since: Path | None = None, save: Path | None = None) -> AuditReport:
    return audit_archive(
        directory,
        world.policy(),
        world.replay,
        since=None if since is None else SavedAudit(since),
        save=None if save is None else SaveTarget(save, PROGRAM),
    )


def exported(world: ToyChain, directory: Path) -> Path:
    export_archive(world.chain, directory, world.policy(), world.note())
    return directory


@pytest.mark.parametrize(("blocks", "statements"), [(1, 3), (62, 3), (70, 7)])
def test_a_resumed_audit_gives_the_same_result_as_a_full_one(tmp_path: Path, blocks: int, statements: int) -> None:
    world = world_of(blocks, statements)
    first = audit(exported(world, tmp_path / "a"), world, save=tmp_path / "saved")
    assert first.holds
    for more in (0, 2, 70):
        world.grow(more, statements)
        archive = exported(world, tmp_path / "a")
        whole = audit(archive, world, save=tmp_path / "anew")
        went_on = audit(archive, world, since=tmp_path / "saved", save=tmp_path / "again")
        assert went_on.holds, went_on.faults
        assert went_on.before == first.size
        assert went_on.entries == whole.entries - first.size
        assert replace(went_on, before=0, entries=whole.entries) == whole
        # It also saves the same bytes, so audits can be chained for years.
        assert (tmp_path / "again").read_bytes() == (tmp_path / "anew").read_bytes()
        (tmp_path / "again").replace(tmp_path / "saved")
        first = whole


def test_entries_audited_before_are_not_read_again_and_their_files_still_have_to_be_there(tmp_path: Path) -> None:
    world = world_of(70, 7)
    archive = exported(world, tmp_path / "a")
    audit(archive, world, save=tmp_path / "saved")
    world.grow(2)
    exported(world, archive)
    edit(archive / "tile/entries/001", flip(20_000))
    assert audit(archive, world, since=tmp_path / "saved").holds
    assert not audit(archive, world).holds
    (archive / "tile/entries/001").unlink()
    missing = audit(archive, world, since=tmp_path / "saved")
    assert [fault.check for fault in missing.faults] == [AuditCheck.FILES]


def test_a_fault_in_new_entries_is_found_at_its_entry(tmp_path: Path) -> None:
    world = world_of(70, 7)
    archive = exported(world, tmp_path / "a")
    audit(archive, world, save=tmp_path / "saved")
    size = world.chain.size
    again = world.chain.entry(size - 2)
    world.grow(4)
    forged = entries_of(world)
    forged[size + 1] = again
    write_archive(tmp_path / "b", forged, world)
    found = audit(tmp_path / "b", world, since=tmp_path / "saved")
    # An already audited statement is repeated in the new entries.
    assert [(fault.entry, fault.other) for fault in found.faults if fault.check is AuditCheck.UNIQUE] == [
        (size + 1, size - 2)
    ]
    assert not (tmp_path / "none").exists()
    audit(tmp_path / "b", world, since=tmp_path / "saved", save=tmp_path / "none")
    assert not (tmp_path / "none").exists(), "only an audit without a fault is saved"


def test_a_duplicate_is_found_though_the_original_was_altered_since(tmp_path: Path) -> None:
    """The earlier entries are not read again, so an attacker could otherwise hide a duplicate by altering that file."""
    world = world_of(12, 24)
    archive = exported(world, tmp_path / "a")
    audit(archive, world, save=tmp_path / "saved")
    first = 5
    world.append(parse_statement(world.chain.entry(first)))
    exported(world, archive)
    told = audit(archive, world, since=tmp_path / "saved").faults
    assert [(fault.check, fault.entry, fault.other) for fault in told] == [
        (AuditCheck.UNIQUE, world.chain.size - 2, first)
    ]
    entries = entries_of(world)[:256]
    for instead in (entries[first + 1], flip(0)(entries[first])):
        entries[first] = instead
        bundle = b"".join(len(entry).to_bytes(2, "big") + entry for entry in entries)
        (archive / "tile/entries/000").write_bytes(bundle)
        told = audit(archive, world, since=tmp_path / "saved").faults
        assert [(fault.check, fault.entry) for fault in told] == [(AuditCheck.UNIQUE, first)]


def test_an_archive_that_rewrites_audited_entries_is_reported_and_audited_from_the_beginning(tmp_path: Path) -> None:
    world = world_of(70, 7)
    audit(exported(world, tmp_path / "a"), world, save=tmp_path / "saved")
    world.grow(4)
    forged = entries_of(world)
    forged[5] = forged[5][:-1] + bytes((forged[5][-1] ^ 1,))
    write_archive(tmp_path / "b", forged, world)
    found = audit(tmp_path / "b", world, since=tmp_path / "saved")
    assert found.before == 0
    assert any("does not continue the saved audit" in fault.message for fault in found.faults)
    assert any(fault.entry == 5 and fault.check is AuditCheck.SIGNATURES for fault in found.faults)


def test_an_honest_archive_of_another_log_is_not_a_continuation(tmp_path: Path) -> None:
    world, other = world_of(40), ToyChain(seed="other")
    audit(exported(world, tmp_path / "a"), world, save=tmp_path / "saved")
    other.grow(80)
    found = audit_archive(
        exported(other, tmp_path / "b"), other.policy(), other.replay, since=SavedAudit(tmp_path / "saved")
    )
    assert [fault.check for fault in found.faults] == [AuditCheck.ROOT]
    assert found.before == 0
    assert found.height_compared == 81


def test_an_archive_that_is_shorter_than_what_was_audited_is_misuse(tmp_path: Path) -> None:
    world = world_of(10)
    short = exported(world, tmp_path / "short")
    world.grow(10)
    audit(exported(world, tmp_path / "long"), world, save=tmp_path / "saved")
    with pytest.raises(Misuse, match="were audited before"):
        audit(short, world, since=tmp_path / "saved")


def test_every_byte_of_the_file_counts(tmp_path: Path) -> None:
    world = world_of(4, 2)
    archive = exported(world, tmp_path / "a")
    audit(archive, world, save=tmp_path / "saved")
    data = (tmp_path / "saved").read_bytes()
    policy = world.policy()
    for position in range(0, len(data), max(1, len(data) // 30)):
        (tmp_path / "bad").write_bytes(flip(position)(data))
        try:
            since = SavedAudit(tmp_path / "bad")
            since.check_goes_with(PROGRAM, policy)
            report = audit_archive(archive, policy, world.replay, since=since)
        except Malformed, Misuse:
            continue
        assert not report.holds, position
        assert report.before == 0
    for wrong in (b"", data[:-1], data + b"\x00", data[: len(data) // 2], MAGIC, MAGIC + b"\xff" * 8):
        (tmp_path / "bad").write_bytes(wrong)
        with pytest.raises((Malformed, Misuse)):
            audit_archive(archive, policy, world.replay, since=SavedAudit(tmp_path / "bad"))


def test_another_program_or_policy_must_audit_from_the_beginning(tmp_path: Path) -> None:
    world = world_of(4)
    audit(exported(world, tmp_path / "a"), world, save=tmp_path / "saved")
    saved = SavedAudit(tmp_path / "saved")
    saved.check_goes_with(PROGRAM, world.policy())
    with pytest.raises(Misuse, match="audit from the beginning"):
        saved.check_goes_with("comity 1", world.policy())
    with pytest.raises(Misuse, match="another policy"):
        saved.check_goes_with(PROGRAM, world.policy("cn-gacc"))


def test_a_forged_file_whose_hash_is_right_cannot_bring_in_another_state(tmp_path: Path) -> None:
    """A forger can claim that the earlier entries had no fault, but cannot choose the state."""
    world = world_of(10)
    archive = exported(world, tmp_path / "a")
    audit(archive, world, save=tmp_path / "saved")
    data = (tmp_path / "saved").read_bytes()[:-32]
    value = (1).to_bytes(8, "big")
    assert value in data[len(data) // 2 :]
    at = data.rindex(value)
    forged = data[:at] + (9).to_bytes(8, "big") + data[at + 8 :]
    (tmp_path / "forged").write_bytes(forged + sha256(forged).digest())
    with pytest.raises(Misuse, match="do not hash to the state root"):
        audit(archive, world, since=tmp_path / "forged")


@pytest.mark.parametrize(
    "change",
    [
        {"blocks": 9999},
        {"blocks": 0},
        {"blocks": 10, "statements": 34},
        {"statements": 0},
        {"statements": -1},
        {"statements": 34},
    ],
    ids=str,
)
def test_a_forged_file_whose_hash_is_right_cannot_bring_in_other_counts(tmp_path: Path, change: dict[str, int]) -> None:
    """The figures of the next report are these and what is new: a court reads them."""
    world = world_of(10)
    archive = exported(world, tmp_path / "a")
    audit(archive, world, save=tmp_path / "saved")
    header = SavedAudit(tmp_path / "saved").header
    assert (header.size, header.statements, header.blocks) == (45, 33, 11)
    # The numbers are as many as the header says, so that the counts alone are wrong.
    kept = min(max(0, change.get("statements", 33)), 33)
    forge(tmp_path / "saved", tmp_path / "forged", kept, **change)
    with pytest.raises(Misuse, match="numbers in the saved audit contradict each other"):
        audit(archive, world, since=tmp_path / "forged")


@pytest.mark.parametrize("key", [b"", b"\xa0", b"\x01", b"\xff" * 40], ids=bytes.hex)
def test_a_forged_file_with_an_invalid_key_is_a_usage_error(tmp_path: Path, key: bytes) -> None:
    world = world_of(10)
    archive = exported(world, tmp_path / "a")
    audit(archive, world, save=tmp_path / "saved")
    forge(tmp_path / "saved", tmp_path / "forged", 33, keys=(key,))
    with pytest.raises(Misuse, match="audit from the beginning"):
        audit(archive, world, since=tmp_path / "forged")


@pytest.mark.parametrize("rows", [7, [], [["1", []]] * 5, [[1, [["too", "few"]]]] * 5, [[1, [[0] * 9]]] * 5], ids=str)
def test_a_forged_file_with_invalid_notices_is_a_usage_error(tmp_path: Path, rows: cbor.Encodable) -> None:
    world = world_of(10)
    archive = exported(world, tmp_path / "a")
    audit(archive, world, save=tmp_path / "saved")
    forge(tmp_path / "saved", tmp_path / "forged", 33, attention=cbor.encode(rows))
    with pytest.raises(Misuse, match="notices of the saved audit cannot be read"):
        audit(archive, world, since=tmp_path / "forged")


def forge(saved: Path, forged: Path, kept: int, **change: object) -> None:
    """Write the saved audit with another header and so many of its numbers, and the hash that goes with it."""
    header, data = SavedAudit(saved).header, saved.read_bytes()
    numbers = len(MAGIC) + 4 + len(header.encode())
    records = numbers + header.statements * NUMBERS * NUMBER_BYTES
    raw = replace(header, **change).encode()  # type: ignore[arg-type]
    out = MAGIC + len(raw).to_bytes(4, "big") + raw
    out += data[numbers : numbers + kept * NUMBERS * NUMBER_BYTES] + data[records:-32]
    forged.write_bytes(out + sha256(out).digest())


def test_the_header_is_read_back_as_it_was_written_and_nothing_else_is(tmp_path: Path) -> None:
    world = world_of(4)
    audit(exported(world, tmp_path / "a"), world, save=tmp_path / "saved")
    header = SavedAudit(tmp_path / "saved").header
    assert SavedAuditHeader.decode(header.encode()) == header
    assert (header.size, header.root) == (world.chain.size, world.chain.root)
    for change in ({"root": b"x"}, {"size": 0}, {"upper": (b"1", b"2")}, {"records": 0}):
        with pytest.raises(Malformed):
            SavedAuditHeader.decode(replace(header, **change).encode())


def test_a_failed_save_is_reported_and_leaves_no_file(tmp_path: Path) -> None:
    world = world_of(4)
    archive = exported(world, tmp_path / "a")
    with pytest.raises(OSError, match="No such file"):
        audit(archive, world, save=tmp_path / "no" / "where")
    (tmp_path / "folder").mkdir()
    with pytest.raises(OSError, match=r"[Dd]irectory"):
        audit(archive, world, save=tmp_path / "folder")
    assert os.listdir(tmp_path / "folder") == []
    assert sorted(each.name for each in tmp_path.iterdir()) == ["a", "folder"]


def test_an_archive_that_grows_meanwhile_is_audited_as_it_was(tmp_path: Path) -> None:
    """The archive grows as under a mirror, which removes the earlier partial tiles at once."""
    world = world_of(30, 20)
    archive = exported(world, tmp_path / "a")
    whole = audit(archive, world, save=tmp_path / "whole")
    grown: list[int] = []

    def grow(done: int, of_all: int) -> None:
        if not grown:
            world.grow(3, 20)
            exported(world, archive)
        grown.append(done)

    found = audit_archive(
        archive, world.policy(), world.replay, progress=grow, save=SaveTarget(tmp_path / "saved", PROGRAM)
    )
    assert found == whole
    assert len(grown) == 3
    assert (tmp_path / "saved").read_bytes() == (tmp_path / "whole").read_bytes()


def test_temporary_files_of_a_running_export_are_not_a_fault(tmp_path: Path) -> None:
    world = world_of(4)
    archive = exported(world, tmp_path / "a")
    left = archive / "tile/entries/000.p/7"
    left.write_bytes(b"")
    assert [fault.check for fault in audit(archive, world).faults] == [AuditCheck.NOTHING_ELSE]
    with pytest.raises(StoreUnavailable, match="audit it again"):
        audit_archive(archive, world.policy(), world.replay, progress=lambda done, of_all: left.unlink())
    assert audit(archive, world).holds


def test_an_archive_whose_checkpoint_keeps_changing_gets_no_verdict(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    world = world_of(4)
    archive = exported(world, tmp_path / "a")
    read = run.collect_keys

    def grow(task: run.BundleTask) -> dict[bytes, bytes]:
        world.grow(1)
        exported(world, archive)
        return read(task)

    monkeypatch.setattr(run, "collect_keys", grow)
    with pytest.raises(StoreUnavailable, match="while nothing writes to it"):
        audit(archive, world)

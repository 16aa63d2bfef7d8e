"""A parallel audit of segments reports the same as a sequential one, whatever is wrong with the archive or the
states.
"""

import copy
import json
import os
import shutil
from collections.abc import Callable
from dataclasses import replace
from hashlib import sha256
from itertools import pairwise
from pathlib import Path

import pytest

from comity._ledger import cbor
from comity._ledger.archive.export import export_archive
from comity._ledger.audit import chunks as audit_chunks
from comity._ledger.audit import run as audit_run
from comity._ledger.audit import saved_states as kept_states
from comity._ledger.audit import segments as audit_segments
from comity._ledger.audit.chunks import CheckedBundle
from comity._ledger.audit.merge import SegmentMerger, SegmentMismatch
from comity._ledger.audit.replay import DuplicateCheck
from comity._ledger.audit.report import FaultList
from comity._ledger.audit.run import AuditReport, audit_archive
from comity._ledger.audit.saved_states import SavedStates, SavedStatesHeader
from comity._ledger.audit.segments import SegmentResult
from comity._ledger.audit.tree import TreeCheck
from comity._ledger.chain.chain import Chain
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.store.interface import MemoryStore
from tests.ledger.cached_signatures import remembered
from tests.support.harnesses.toy_chain import START_MS, ToyChain
from tests.support.ledger.archives import edit, entries_of, flip, write_archive

ENTRIES = 100


@pytest.fixture(autouse=True)
def short_segments(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(kept_states, "MIN_SEGMENT_ENTRIES", ENTRIES)
    monkeypatch.setattr(audit_chunks, "verify_statement", remembered)


def grown(blocks: int, statements: int = 7, seed: str = "toy") -> ToyChain:
    world = ToyChain(seed=seed)
    world.grow(blocks, statements)
    return world


def exported(world: ToyChain, directory: Path) -> Path:
    export_archive(world.chain, directory, world.policy(), world.note())
    return directory


def in_one_go(archive: Path, world: ToyChain) -> AuditReport:
    return audit_archive(archive, world.policy(), world.replay)


def with_states(archive: Path, world: ToyChain, folder: Path, **how: object) -> tuple[AuditReport, list[str]]:
    told: list[str] = []
    kept = SavedStates(folder, told.append)
    report = audit_archive(archive, world.policy(), world.replay, kept=kept, **how)  # type: ignore[arg-type]
    assert kept.unwritten is None
    return report, told


def same(one: AuditReport, other: AuditReport) -> bool:
    return json.dumps(one.as_dict()) == json.dumps(other.as_dict()) and one == other


def states(folder: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in sorted(folder.iterdir())}


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> tuple[ToyChain, Path]:
    """A log, its archive, and the states that a first audit leaves."""
    world, folder = grown(90), tmp_path_factory.mktemp("made")
    exported(world, folder / "archive")
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(kept_states, "MIN_SEGMENT_ENTRIES", ENTRIES)
        report, told = with_states(folder / "archive", world, folder / "states")
    assert same(report, in_one_go(folder / "archive", world))
    assert told == []
    return world, folder


@pytest.fixture
def world(made: tuple[ToyChain, Path]) -> ToyChain:
    return made[0]


@pytest.fixture
def archive(made: tuple[ToyChain, Path], tmp_path: Path) -> Path:
    return Path(shutil.copytree(made[1] / "archive", tmp_path / "archive"))


@pytest.fixture
def folder(made: tuple[ToyChain, Path], tmp_path: Path) -> Path:
    return Path(shutil.copytree(made[1] / "states", tmp_path / "states"))


def executed(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """Where the segments begin that are really executed on their own."""
    begun: list[int] = []
    execute = audit_run.ProcessRunner.execute

    def seen(self, segments, keys, replay):  # type: ignore[no-untyped-def]
        for outcome in execute(self, segments, keys, replay):
            begun.append(outcome.begin)
            yield outcome

    monkeypatch.setattr(audit_run.ProcessRunner, "execute", seen)
    return begun


def test_segments_are_long_enough_to_use_what_they_decode_and_short_enough_for_memory(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.undo()
    for begin in (0, 70_001):
        for entries in (8192, 16_383, 16_384, 33_000, 524_288, 1_000_000, 5_000_003):
            ends = kept_states.segment_ends(begin, begin + entries)
            lengths = [end - before for before, end in pairwise((begin, *ends))]
            assert ends[-1] == begin + entries
            assert 8192 <= min(lengths) <= max(lengths) <= 16_384, entries
            assert len(ends) >= min(64, entries // 8192), "fewer processes than could be at work"


def test_parallel_segments_give_the_report_of_a_sequential_audit(
    world: ToyChain, archive: Path, folder: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    begun = executed(monkeypatch)
    (folder / ".DS_Store").write_bytes(b"of a file manager")
    before = states(folder)
    assert len(before) >= 8
    steps: list[tuple[int, int]] = []
    report, told = with_states(archive, world, folder, progress=lambda *step: steps.append(step))
    assert report.holds
    assert same(report, in_one_go(archive, world))
    assert told == []
    assert begun == [0, *(int(name[:12]) for name in before if name.endswith(".state"))]
    assert steps == sorted(steps)
    assert steps[-1] == (report.size, report.size)
    assert states(folder) == before


def test_the_last_state_is_read_while_segments_are_executed_and_not_after_them(
    world: ToyChain, archive: Path, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    begun, records, read_at = executed(monkeypatch), SavedStates.records, []

    def watched(kept):
        for batch in records(kept):
            read_at.append(len(begun))
            yield batch

    monkeypatch.setattr(kept_states, "RECORDS_AT_ONCE", 1)
    monkeypatch.setattr(SavedStates, "records", watched)
    report, told = with_states(archive, world, folder)
    assert (report.holds, told) == (True, [])
    assert read_at[0] == 1
    assert len(set(read_at)) > len(begun) // 2


def test_a_longer_archive_reuses_the_saved_states_and_adds_to_them(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    world, folder = grown(30), tmp_path / "states"
    archive = exported(world, tmp_path / "archive")
    with_states(archive, world, folder)
    begun = executed(monkeypatch)
    first = states(folder)
    for more in (3, 40, 0):
        world.grow(more, 6)
        exported(world, archive)
        report, told = with_states(archive, world, folder)
        assert same(report, in_one_go(archive, world))
        assert told == []
        if more == 3:
            assert states(folder) == first, "too little is new for a segment of its own"
    assert len(states(folder)) > len(first)
    assert begun[-1] > world.chain.size - 2 * ENTRIES


@pytest.mark.parametrize("name", ["000000000108.state", "states"])
@pytest.mark.parametrize(
    "damage",
    [
        lambda data: b"",
        lambda data: data[: len(data) // 2],
        lambda data: data + b"\0",
        lambda data: data[:-200] + bytes((data[-200] ^ 1,)) + data[-199:],
        None,
    ],
    ids=["empty", "cut", "longer", "flipped", "gone"],
)
def test_damaged_states_are_named_and_rebuilt(
    world: ToyChain, archive: Path, folder: Path, name: str, damage: Callable[[bytes], bytes] | None
) -> None:
    good = states(folder)
    path = folder / (name if name in good else sorted(good)[1])
    if damage is None:
        path.unlink()
    else:
        edit(path, damage)
    report, told = with_states(archive, world, folder)
    assert same(report, in_one_go(archive, world))
    if path.name == "states" and damage is None:
        assert told == []  # nothing says that anything was kept
    else:
        assert [str(folder) in each and "the audit continues without the states" in each for each in told] == [True]
    assert states(folder) == good
    assert with_states(archive, world, folder) == (report, [])


def test_exchanged_states_are_found(world: ToyChain, archive: Path, folder: Path) -> None:
    good = states(folder)
    one, other = sorted(good)[1:3]
    (folder / one).write_bytes(good[other])
    (folder / other).write_bytes(good[one])
    report, told = with_states(archive, world, folder)
    assert same(report, in_one_go(archive, world))
    assert len(told) == 1
    assert f"entry {int(one[:12])} is not the state that the log records there" in told[0]
    assert states(folder) == good


def rehashed(data: bytes) -> bytes:
    """With the hash at its end that it ought to have."""
    return data[:-32] + sha256(data[:-32]).digest()


def test_a_forged_full_state_with_a_correct_checksum_is_found(world: ToyChain, archive: Path, folder: Path) -> None:
    good = states(folder)
    at = good["states"].index(b"counter/c7") + len(b"counter/c7") + 4 + 7
    edit(folder / "states", lambda data: rehashed(flip(at, 2)(data)))
    report, told = with_states(archive, world, folder)
    assert same(report, in_one_go(archive, world))
    assert len(told) == 1
    assert (
        f"the full state after entry {world.chain.size - 1} does not match the root that the log records there"
        in told[0]
    )
    assert states(folder) == good


@pytest.mark.parametrize("by", [1, -1])
def test_segments_that_do_not_begin_where_a_block_ends_are_found(
    world: ToyChain, archive: Path, folder: Path, by: int
) -> None:
    good = states(folder)
    begin = int(sorted(good)[2][:12])
    (folder / f"{begin:012}.state").rename(folder / f"{begin + by:012}.state")
    old, new = cbor.encode(begin), cbor.encode(begin + by)
    edit(folder / "states", lambda data: rehashed(data.replace(old, new, 1)))
    report, told = with_states(archive, world, folder)
    assert same(report, in_one_go(archive, world))
    assert len(told) == 1
    assert "no block ends before entry" in told[0]
    assert states(folder) == good


def test_mismatched_segments_are_not_merged(world: ToyChain, archive: Path, folder: Path) -> None:
    """As when a file of the archive changes between two of them."""
    outcomes: list[SegmentResult] = []

    class Kept(audit_run.ProcessRunner):
        def execute(self, *given):  # type: ignore[no-untyped-def]
            for outcome in super().execute(*given):
                outcomes.append(outcome)
                yield outcome

    with_states(archive, world, folder, spread=Kept(1))
    first, second, third = outcomes[:3]

    def put_together(*given: SegmentResult) -> int:
        size, faults = world.chain.size, FaultList()
        together = SegmentMerger(world.genesis.encode())
        tree, unique = TreeCheck(str(archive), size, faults), DuplicateCheck(str(archive), size, faults)
        together.take(given, tree, unique, lambda done: None, None)
        assert faults.faults == []
        return together.end

    assert put_together(first, second, third) == third.end
    other_roots = tuple((index, bytes(32)) for index, _ in second.roots)
    for wrong in (
        (second, third),
        (first, third),
        (first, replace(second, before=first.before)),
        (first, replace(second, before=third.record), third),
        (first, replace(second, roots=other_roots)),
    ):
        with pytest.raises(SegmentMismatch, match="was read twice, and differs"):
            put_together(*wrong)


def test_states_of_another_log_are_named_and_stay_as_they_are(tmp_path: Path, folder: Path) -> None:
    before = states(folder)
    other = grown(130, seed="other")
    archive = exported(other, tmp_path / "other")
    report, told = with_states(archive, other, folder)
    assert same(report, in_one_go(archive, other))
    assert [("of another log" in each, "Name another folder" in each) for each in told] == [(True, True)]
    assert states(folder) == before


def test_states_beyond_the_end_of_the_archive_are_not_used(tmp_path: Path, world: ToyChain, folder: Path) -> None:
    before, entries = states(folder), entries_of(world)
    size = max(number for number in range(400) if entries[number][:1] != b"\xd2") + 1
    write_archive(tmp_path / "older", entries[:size], world)
    report, told = with_states(tmp_path / "older", world, folder)
    assert same(report, in_one_go(tmp_path / "older", world))
    assert "stays as it is" in told[0]
    assert states(folder) == before


def test_states_of_a_rewritten_history_are_not_used(tmp_path: Path, world: ToyChain, folder: Path) -> None:
    """The same genesis record and as many blocks, but different ones: each state is checked against the audited log."""
    other = copy.copy(world)
    other.keys = {name: key for name, key in world.keys.items() if name.endswith("registrar")}
    other.chain, other.time_ms = Chain.open(MemoryStore()), START_MS
    other.chain.initialise(other.genesis, other.replay.genesis_state(other.genesis))
    other.grow(90, 7)
    archive = exported(other, tmp_path / "rewritten")
    report, told = with_states(archive, other, folder)
    assert report.holds
    assert same(report, in_one_go(archive, other))
    assert len(told) == 1
    assert "is not the state that the log records there" in told[0]


def damaged_entry(archive: Path) -> None:
    edit(archive / "tile/entries/001", flip(9000))


def damaged_tile(archive: Path) -> None:
    edit(archive / "tile/0/001", flip(64))


def damaged_upper_tile(archive: Path) -> None:
    edit(next((archive / "tile/1").rglob("[0-9]")), flip(33))


def missing_bundle(archive: Path) -> None:
    (archive / "tile/entries/001").unlink()


def missing_tile(archive: Path) -> None:
    (archive / "tile/0/001").unlink()


def stranger(archive: Path) -> None:
    (archive / "notes.txt").write_text("mine")


@pytest.mark.parametrize(
    "damage", [damaged_entry, damaged_tile, damaged_upper_tile, missing_bundle, missing_tile, stranger]
)
def test_every_fault_of_an_archive_is_reported_as_in_a_sequential_audit(
    world: ToyChain, archive: Path, folder: Path, damage: Callable[[Path], None]
) -> None:
    good = states(folder)
    damage(archive)
    report, _ = with_states(archive, world, folder)
    assert not report.holds
    assert same(report, in_one_go(archive, world))
    assert states(folder) == good


def test_an_invalid_block_is_reported_as_in_a_sequential_audit(tmp_path: Path, world: ToyChain, folder: Path) -> None:
    """Hashes and signatures are all in order: only executing it shows that it does not follow."""
    good = states(folder)
    forged = entries_of(world)
    again = forged[30]
    assert again[:1] == b"\xd2"
    for at in (450, 451):
        forged[at] = again
    write_archive(tmp_path / "forged", forged, world)
    report, told = with_states(tmp_path / "forged", world, folder)
    assert not report.holds
    assert same(report, in_one_go(tmp_path / "forged", world))
    assert "audited sequentially" in told[0]
    assert states(folder) == good


def test_entries_are_observed_once_and_in_order(world: ToyChain, archive: Path, folder: Path) -> None:
    def shown(**how: object) -> list[object]:
        seen: list[object] = []

        def observe(chunk: CheckedBundle, skip: int) -> None:
            seen.extend(chunk.entries[skip:])

        audit_archive(archive, world.policy(), world.replay, observe=observe, **how)  # type: ignore[arg-type]
        return seen

    expected = shown()
    assert len(expected) == world.chain.size
    assert shown(kept=SavedStates(folder, print)) == expected
    edit(folder / sorted(states(folder))[4], flip(99))
    assert shown(kept=SavedStates(folder, print)) == expected


def test_an_audit_with_faults_leaves_no_states(tmp_path: Path, world: ToyChain, archive: Path) -> None:
    damaged_entry(archive)
    report, told = with_states(archive, world, tmp_path / "none")
    assert not report.holds
    assert told == []
    assert list((tmp_path / "none").iterdir()) == []


def test_several_processes_execute_segments(
    world: ToyChain, archive: Path, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    begun = executed(monkeypatch)
    report, told = with_states(archive, world, folder, jobs=2)
    assert (report, told) == (in_one_go(archive, world), [])
    assert begun == sorted(begun)
    assert len(begun) == len(states(folder))


def test_a_state_that_decompresses_beyond_the_limit_is_refused(
    world: ToyChain, archive: Path, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    good = states(folder)
    monkeypatch.setattr(audit_segments, "MAX_PART_BYTES", 100_000)
    (folder / sorted(good)[1]).write_bytes(audit_segments.pack_part(bytes(100_001)))
    report, told = with_states(archive, world, folder)
    assert report.holds
    assert "has more than 100000 bytes" in told[0]
    assert states(folder) == good


def test_a_pipe_among_the_states_is_not_waited_for(world: ToyChain, archive: Path, folder: Path) -> None:
    for name in ("states", sorted(states(folder))[2]):
        (folder / name).unlink()
        os.mkfifo(folder / name)
        report, told = with_states(archive, world, folder)
        assert report.holds
        assert "is not a plain file" in told[0]


def test_a_folder_with_other_things_in_it_is_refused(tmp_path: Path, archive: Path) -> None:
    with pytest.raises(Misuse, match="contains other files, such as checkpoint"):
        SavedStates(archive).require_own_folder()
    (tmp_path / "file").write_text("")
    with pytest.raises(Misuse, match="is not a folder"):
        SavedStates(tmp_path / "file").require_own_folder()


def test_the_header_refuses_a_segment_that_would_not_fit_in_memory() -> None:
    with pytest.raises(Malformed, match="bad_states"):
        SavedStatesHeader.decode(SavedStatesHeader(bytes(32), (0, 1), 1_000_000, 1).encode())


def test_the_header_refuses_booleans_in_place_of_numbers() -> None:
    header = SavedStatesHeader(bytes(32), (0, 1), 2, 1)
    assert SavedStatesHeader.decode(header.encode()) == header
    for wrong in ([bytes(32), [False, 1], 2, 1], [bytes(32), [0, True], 2, 1], [bytes(32), [0, 1], 2, True]):
        with pytest.raises(Malformed, match="bad_states"):
            SavedStatesHeader.decode(cbor.encode(wrong))

"""Consecutive periods, each audited from a signed state, give the verdict of a full audit, also of a dishonest log."""

import shutil
from dataclasses import replace
from itertools import pairwise
from types import SimpleNamespace

import pytest

from comity._ledger.archive.export import export_archive
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.reader import VerifiedLog, next_month_ms
from comity._ledger.audit.archive_tree import ArchiveTree
from comity._ledger.audit.hashed_file import new_file
from comity._ledger.audit.periods.audit import audit_period, join_periods, joined_size, load_start
from comity._ledger.audit.periods.export import export_states, month_ends
from comity._ledger.audit.periods.results import SavedPeriod
from comity._ledger.audit.periods.states import MAGIC, KeptStates, WrongState, with_paths
from comity._ledger.audit.run import AuditCheck, SaveTarget, audit_archive
from comity._ledger.errors import Misuse, Untrue
from comity._ledger.statement import parse_statement, sign_statement
from comity._ledger.tlog.policy import parse_policy
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.archives import edit, entries_of, flip, write_archive
from tests.support.ledger.reading import counted_reads

TRUCK = "kz/truck/0"


class MonthsChain:
    """A toy ledger of several months, whose authorities also sign and export the states of a dishonest log."""

    def __init__(self, folder, blocks=(40, 1, 50, 30), misdeed=lambda world, month, where: None):
        self.world = world = ToyChain()
        self.folder, self.archive, self.kept, self.ends = folder, folder / "archive", KeptStates(folder / "states"), []
        for month, count in enumerate(blocks):
            if month:
                self.ends.append(world.chain.size)
                record = world.chain.block(world.chain.height)
                items = ((key.encode(), value) for key, value in world.chain.state.items())
                self.kept.add(world.chain.size, record, with_paths(items))
                world.time_ms = next_month_ms(world.time_ms) - 250
            misdeed(world, month, "first")
            world.grow(count, 7)
            misdeed(world, month, "inside")
            world.append(world.enrol(f"kz/firm/{month}"), *([world.revoke(f"kz/firm/{month - 1}")] if month else []))
            world.append(world.add(f"kz/firm/{month}", "c1"))
            misdeed(world, month, "last")
        export_archive(world.chain, self.archive, world.policy(), world.note())
        self.spans = list(pairwise((0, *self.ends, world.chain.size)))

    def start(self, size):
        return load_start(self.archive, self.kept, size, lambda record: [record])

    def period(self, first, end):
        save = SaveTarget(self.folder / f"{first}-{end}", f"release {first}")
        return audit_period(self.archive, self.world.policy(), self.world.replay, self.start(first), end, save=save)

    def join(self, spans):
        periods = [SavedPeriod(self.folder / f"{first}-{end}") for first, end in spans]
        start = self.start(joined_size(periods, self.kept))
        return join_periods(self.archive, self.world.policy(), self.world.replay, start, periods)

    def full(self):
        return audit_archive(self.archive, self.world.policy(), self.world.replay)


@pytest.fixture
def ledger(tmp_path):
    return MonthsChain(tmp_path)


def unchecked_block(world, statements, changes):
    world.time_ms += 250
    world.chain.append_block(world.chain.applied + 1, world.time_ms, "kz-kgd-1", statements, changes)


def test_the_periods_of_an_honest_log_add_up_to_its_full_audit(ledger):
    reports, full = [ledger.period(*span) for span in ledger.spans], ledger.full()
    assert all(each.holds for each in (*reports, full)), [each.faults for each in reports]
    assert [(each.period.first, each.period.end) for each in reports] == ledger.spans
    assert sum(each.entries for each in reports) == full.entries
    assert sum(each.period.statements for each in reports) == full.statements
    assert [each.period.left_checks for each in reports] == [(3, 5, 9, 16)] * 3 + [(16,)]
    assert reports[0].period.assumed is None
    for before, after in pairwise(reports):
        assert after.period.assumed.state_root == ledger.world.chain.block(before.height_compared).state_root
    for count in (1, 3, 4):
        joined = ledger.join(ledger.spans[:count][::-1])
        assert replace(joined, before=0, entries=full.entries, joined=()) == full
        assert [each.program for each in joined.joined] == [f"release {first}" for first, _ in ledger.spans[:3][:count]]


def test_exported_states_are_the_validators_and_hold_only_what_changed(ledger, tmp_path):
    world, made = ledger.world, KeptStates(tmp_path / "made")
    ends = list(month_ends(VerifiedLog(ArchiveFolder(ledger.archive), ArchiveTree(ledger.archive).checkpoint), 0))
    assert ends == ledger.ends
    for sizes, new in ((ends[:1], ends[:1]), (ends, ends[1:]), (ends, [])):
        assert list(export_states(ledger.archive, parse_policy(world.policy()), world.replay, made, sizes)) == new
    assert [made.path(size).read_bytes() for size in ends] == [ledger.kept.path(size).read_bytes() for size in ends]
    assert made.path(ends[1]).stat().st_size < made.path(ends[0]).stat().st_size / 3
    assert made.path(ends[0]).stat().st_mode & 0o077 == 0


MISDEEDS = {
    "a record out of nothing": lambda world: unchecked_block(world, [], {"counter/secret": b"1"}),
    "a rejected statement": lambda world: unchecked_block(world, [world.add(TRUCK, "c1", 0)], {}),
    "a forged signature": lambda world: world.append(
        parse_statement(flip(len(raw := world.add(TRUCK, "c1").raw) - 9)(raw))
    ),
}


@pytest.mark.parametrize("where", ["first", "inside", "last"])
@pytest.mark.parametrize("name", MISDEEDS)
def test_a_fault_fails_exactly_its_own_period_even_at_an_edge(tmp_path, name, where):
    ledger = MonthsChain(tmp_path, (33, 2, 2), lambda world, *place: place == (1, where) and MISDEEDS[name](world))
    reports, full = [ledger.period(*span) for span in ledger.spans], ledger.full()
    assert [each.holds for each in reports] == [True, False, True]
    assert reports[1].faults == full.faults[: len(reports[1].faults)] != ()
    with pytest.raises(Misuse, match=f"no period has entries {ledger.ends[0]} to {ledger.ends[1] - 1}"):
        ledger.join(ledger.spans[::2])
    assert not (tmp_path / "{}-{}".format(*ledger.spans[1])).exists()


@pytest.mark.parametrize("is_same_statement", [True, False])
@pytest.mark.parametrize(("original", "repeat"), [(1, 1), (1, 2), (1, 3)])
def test_a_repeated_cti_is_found_in_its_period_or_by_the_join(tmp_path, original, repeat, is_same_statement):
    sent = SimpleNamespace()

    def misdeed(world, month, where):
        if (month, where) == (original, "first"):
            sent.first = world.add(TRUCK, "c1")
            world.append(sent.first)
        if (month, where) == (repeat, "inside"):
            claims = {"kind": "counter.add", "iss": TRUCK, "sub": "c2", "iat_s": 1, "cti": sent.first.cti}
            other = sign_statement(world.keys[TRUCK], **claims, payload={"by": 1})
            world.append(sent.first if is_same_statement else other)

    ledger = MonthsChain(tmp_path, (33, 2, 2, 2), misdeed)
    reports, full = [ledger.period(*span) for span in ledger.spans], ledger.full()
    assert [fault.check for fault in full.faults] == [AuditCheck.UNIQUE]
    assert (reports[repeat] if original == repeat else ledger.join(ledger.spans)).faults == full.faults
    assert reports[repeat].as_dict()["period"]["repeats_of_earlier_entries_checked"] is False


def resealed(path, change):
    """Change an increment, and give it the checksum that a forger would."""
    data = change(path.read_bytes()[:-32])
    with new_file(path) as out:
        out.write(data)


def renumbered(ledger, size):
    """The true state of another block, under this block's name."""
    header = MAGIC + bytes(8) + size.to_bytes(8, "big")
    shutil.copy(ledger.kept.path(ledger.ends[0]), ledger.kept.path(size))
    resealed(ledger.kept.path(size), lambda data: header + data[len(header) :])


WRONG_STATES = {
    "forged": lambda ledger, size: resealed(ledger.kept.path(size), lambda data: flip(len(data) - 2)(data)),
    "emptied": lambda ledger, size: resealed(ledger.kept.path(size), lambda data: data[: len(MAGIC) + 16] + b"\0"),
    "truncated": lambda ledger, size: edit(ledger.kept.path(size), lambda data: data[:-60]),
    "empty": lambda ledger, size: edit(ledger.kept.path(size), lambda data: b""),
    "renamed": lambda ledger, size: shutil.copy(ledger.kept.path(ledger.ends[0]), ledger.kept.path(size)),
    "of another block": renumbered,
    "without its base": lambda ledger, size: ledger.kept.path(ledger.ends[0]).unlink(),
    "its own base": lambda ledger, size: resealed(
        ledger.kept.path(size), lambda data: MAGIC + size.to_bytes(8, "big") + data[len(MAGIC) + 8 :]
    ),
}


@pytest.mark.parametrize("name", WRONG_STATES)
def test_a_wrong_state_is_refused(tmp_path, name):
    ledger = MonthsChain(tmp_path, (3, 2, 2))
    WRONG_STATES[name](ledger, ledger.ends[1])
    with pytest.raises(WrongState):
        ledger.start(ledger.ends[1])


def test_a_state_that_only_an_altered_block_record_vouches_for_is_a_fault(ledger):
    world, size = ledger.world, ledger.ends[0]
    record = ledger.start(size).record
    start = ledger.start(size)
    start.state.apply({"counter/secret": b"1"})
    start.record = replace(record, state_root=start.state.root)
    report = audit_period(ledger.archive, world.policy(), world.replay, start, ledger.ends[1])
    assert [fault.check for fault in report.faults] == [AuditCheck.ROOT]
    with pytest.raises(Untrue):
        KeptStates(ledger.folder / "other").add(size, record, with_paths([(b"counter/secret", b"1")]))
    assert KeptStates(ledger.folder / "other").sizes() == []


def test_entries_and_tiles_that_are_not_those_of_the_checkpoint_fail_the_period(tmp_path):
    ledger = MonthsChain(tmp_path, (40, 100, 70))
    first, end = ledger.spans[1]
    entries, other = entries_of(ledger.world), tmp_path / "other"
    entries[600], entries[601] = entries[601], entries[600]
    write_archive(other, entries, ledger.world)
    starts = [ledger.start(first) for _ in range(3)]
    for paths in (["entries/002"], ["entries/002", "0/002"], ["entries/002", "0/002", "1/000.p/6"]):
        for path in paths:
            shutil.copy(other / "tile" / path, ledger.archive / "tile" / path)
        report = audit_period(ledger.archive, ledger.world.policy(), ledger.world.replay, starts.pop(), end)
        assert {fault.check for fault in report.faults} & {AuditCheck.TILES, AuditCheck.ROOT}, paths
    with pytest.raises(Untrue, match="does not match the checkpoint"):
        ledger.start(first)


def test_a_missing_file_or_quorum_fails_a_period_and_a_stray_file_fails_the_join(tmp_path):
    ledger = MonthsChain(tmp_path, (40, 100, 70))
    (ledger.archive / "stray").touch()
    assert all(ledger.period(*span).holds for span in ledger.spans)
    assert ledger.join(ledger.spans).faults == ledger.full().faults != ()
    (ledger.archive / "checkpoint").write_bytes(ledger.world.note(without=("cn-gacc-1", "cn-gacc-2")))
    assert [fault.check for fault in ledger.period(*ledger.spans[1]).faults] == [AuditCheck.QUORUM]
    (ledger.archive / "tile/entries/002").unlink()
    assert ledger.period(*ledger.spans[1]).fault_count(AuditCheck.FILES) == 1


@pytest.mark.parametrize("path", ["entries/000", "entries/002", "0/002"])
def test_a_file_that_was_damaged_after_its_period_was_saved_fails_the_join(tmp_path, path):
    ledger = MonthsChain(tmp_path, (40, 100, 70))
    assert all(ledger.period(*span).holds for span in ledger.spans)
    edit(ledger.archive / "tile" / path, flip(5000))
    joined = ledger.join(ledger.spans)
    assert joined.before > 768
    assert AuditCheck.TILES in {fault.check for fault in joined.faults}
    assert set(joined.faults) <= set(ledger.full().faults)


def test_periods_that_overlap_are_damaged_or_belong_to_another_history_are_not_joined(ledger, tmp_path):
    wide = (0, ledger.ends[1])
    assert all(ledger.period(*span).holds for span in (*ledger.spans, wide))
    for spans in ([wide, *ledger.spans[1:]], [*ledger.spans, ledger.spans[2]]):
        with pytest.raises(Misuse, match="overlap"):
            ledger.join(spans)
    with pytest.raises(Misuse, match="no period has entries 0 to"):
        ledger.join(ledger.spans[1:])
    (tmp_path / "other").mkdir()
    other, name = MonthsChain(tmp_path / "other"), "{}-{}".format(*ledger.spans[0])
    shutil.copy(tmp_path / name, other.folder / name)
    joined = other.join(other.spans[:1])
    assert ([fault.check for fault in joined.faults], joined.before) == ([AuditCheck.ROOT], 0)
    shutil.rmtree(other.kept.folder)  # the period is executed again, and must still be of this history
    assert [fault.check for fault in other.join(other.spans[:1]).faults] == [AuditCheck.ROOT]
    edit(tmp_path / name, flip(400))
    with pytest.raises(Misuse, match="damaged"):
        ledger.join(ledger.spans)


def test_the_last_period_reads_as_much_with_ten_times_the_history(tmp_path):
    counts = []
    for blocks in (40, 40 + 32 * 12):
        (tmp_path / str(blocks)).mkdir()
        ledger = MonthsChain(tmp_path / str(blocks), (blocks, 64))
        start = ledger.start(ledger.ends[0])
        with counted_reads(ledger.archive) as counted:
            assert audit_period(ledger.archive, ledger.world.policy(), ledger.world.replay, start).holds
        counts.append(counted)
    assert counts[0]["bundles"] == counts[1]["bundles"] > 0
    assert counts[1]["listed"] == 0
    assert counts[1].total() <= counts[0].total() + 6, "a proof may need one more tile"

"""An outbox on a full disk, on a damaged card, behind a lock, and as release 0.6.0 left it."""

import hashlib
import os
import random
import shutil
import sqlite3
import subprocess
import sys
import time
from contextlib import closing
from unittest import mock

import pytest

from comity._api.client.errors import error_of
from comity._api.client.outbox_migration import open_queue
from comity._api.client.sender.files import files_of, with_files
from comity._api.client.sender.queue import Queue, State
from comity._api.client.sender.schema import FORMAT, PAGE_BYTES
from comity._api.client.sender.tally import try_lock
from comity._api.protocol.problems import Problem
from comity.client import OnboardDevice, OutboxDamaged, OutboxLocked, PrivateKey
from tests.api.client.outbox_support import flip_bit, no_space, write_old_outbox
from tests.api.client.sender_support import MRN, TRUCK, FakeSenderGateway
from tests.support.gateway.fake_validator import signed_statement
from tests.support.harnesses.validator_processes import sources_in
from tests.support.releases.networks import sources
from tests.support.waiting import PATIENCE_S

PHOTO = random.Random(1).randbytes(9_000)
REFUSAL = error_of(Problem("rejected", outcome_code=302, outcome="not_allowed").document())


def with_photo(kind="escort.offer", photo=PHOTO):
    return with_files(signed_statement(kind=kind, payload={"photo_sha256": hashlib.sha256(photo).digest()}), [photo])


def contents(path):
    """Return what waits, what was refused, the size that was seen, and the reports of damage."""
    with closing(Queue(path)) as queue:
        statements = [queue.statement(each) for each in queue.pending()]
        waiting = {each.raw for each in statements} | {file.data for each in statements for file in files_of(each)}
        refused = {each.statement.raw for each in queue.refusals() if each.statement}
        return waiting, refused, queue.seen_size(), [each.error.detail for each in queue.damage_reports()]


@pytest.fixture
def outbox(tmp_path):
    with closing(Queue(tmp_path / "box" / "a.outbox")) as queue, queue.transaction():
        for statement in (*(signed_statement() for _ in range(40)), with_photo()):
            queue.add(statement)
        queue.advance([(queue.entry(1), State.DONE, None)])
        queue.refuse(queue.entry(2), REFUSAL)
        queue.saw(77)
    (tmp_path / "box" / "outbox.reserve").unlink()
    return queue.path


@pytest.mark.parametrize("flips", [80, 6_000])
def test_a_flipped_bit_changes_nothing_or_is_reported(outbox, tmp_path, flips):
    with closing(Queue(outbox)) as queue:
        sent = queue.statement(queue.entry(1)).raw  # it is sent again if its state is damaged
    rng, (waiting, refused, seen, _), data = random.Random(flips), contents(outbox), outbox.read_bytes()
    used = [at for at, byte in enumerate(data) if byte and not PHOTO.count(data[at : at + 8])]
    for number in range(flips):
        at = rng.choice((rng.choice(used), rng.randrange(len(data) // PAGE_BYTES) * PAGE_BYTES + rng.randrange(100)))
        path = shutil.copytree(outbox.parent, tmp_path / "copy") / outbox.name
        flip_bit(path, bit := 8 * at + rng.randrange(8))
        try:
            *found, reports = contents(path)
        except Exception as error:
            error.add_note(f"flip {number}, bit {bit}")
            raise
        # A photo is checked when it is uploaded.
        is_same = [found[0] | {PHOTO}, *found[1:]] == [waiting, refused, seen]
        assert is_same or len(reports) == 1, f"bit {bit}"
        assert found[0] | found[1] <= waiting | refused | {sent}, f"bit {bit}"
        assert len(found[0]) >= len(waiting) - PAGE_BYTES // 200, f"bit {bit}"
        shutil.rmtree(path.parent)


def test_a_sent_statement_whose_state_is_damaged_is_sent_again(outbox):
    waiting, *_ = contents(outbox)
    with closing(Queue(outbox)) as queue:
        sent = queue.statement(queue.entry(1))
    columns_before_state = sent.id + sent.sub.encode() + sent.kind.encode()
    # The page's free space may have an old copy of the row, so every copy is changed.
    intact = columns_before_state + bytes([State.DONE])
    damaged = columns_before_state + bytes([State.DONE ^ 8])
    outbox.write_bytes(outbox.read_bytes().replace(intact, damaged))
    found, _, _, (report,) = contents(outbox)
    assert found == waiting | {sent.raw}
    assert "42 statements and files were saved, and 0 lost" in report


def test_a_zeroed_page_loses_only_its_own_rows_and_the_report_counts_them(outbox, tmp_path):
    (waiting, refused, _, _), data = contents(outbox), outbox.read_bytes()
    for start in range(0, len(data), PAGE_BYTES):
        path = shutil.copytree(outbox.parent, tmp_path / str(start)) / outbox.name
        path.write_bytes(damaged := data[:start] + bytes(PAGE_BYTES) + data[start + PAGE_BYTES :])
        found, found_refused, _, reports = contents(path)
        lost = (waiting | refused) - found - found_refused
        assert all(each in data[start : start + PAGE_BYTES] for each in lost - {PHOTO})
        if reports:
            assert f"and {len(lost)} lost" in reports[0] or PHOTO in lost
            assert path.with_name("a.outbox.damaged.1").read_bytes() == damaged
        else:  # the end of a photo, which is checked when it is uploaded
            assert lost <= {PHOTO}


@pytest.mark.parametrize("fault", ["deleted", "emptied", "older copy"])
def test_an_outbox_that_has_vanished_or_gone_back_is_reported(outbox, fault):
    older = outbox.read_bytes()
    with closing(Queue(outbox)) as queue:
        queue.add(signed_statement())
    outbox.unlink() if fault == "deleted" else outbox.write_bytes(b"" if fault == "emptied" else older)
    (report,) = contents(outbox)[-1]
    assert f"and {1 if fault == 'older copy' else 42} lost" in report


@pytest.mark.parametrize("files", ["a.outbox", "*"])
@pytest.mark.parametrize(("fault", "lost"), [("emptied", 42), ("older copy", 1)])
def test_an_outbox_that_is_overwritten_while_it_is_open_is_reported_and_goes_on(outbox, files, fault, lost):
    older = {path: path.read_bytes() for path in outbox.parent.glob(files)}
    with closing(Queue(outbox)) as queue:
        queue.add(signed_statement())
        for path, data in older.items():
            path.write_bytes(b"" if fault == "emptied" else data)
        queue.add(last := signed_statement())
    waiting, *_, (report,) = contents(outbox)
    assert last.raw in waiting
    assert f"and {lost} lost" in report


def test_an_outbox_that_was_emptied_with_its_tally_is_reported(outbox):
    for path in outbox.parent.iterdir():
        path.write_bytes(b"")
    (report,) = contents(outbox)[-1]
    assert "others may be lost" in report


def test_an_interrupted_first_start_is_no_damage(tmp_path):
    with mock.patch("comity._api.client.sender.schema.connect", side_effect=SystemExit), pytest.raises(SystemExit):
        Queue(tmp_path / "a.outbox")
    assert (tmp_path / "a.outbox").read_bytes() == b""
    assert contents(tmp_path / "a.outbox")[-1] == []


def test_damage_that_appears_while_two_programs_run_is_repaired_for_both(outbox):
    with closing(Queue(outbox)) as one, closing(Queue(outbox)) as other:
        victim = one.entry(9)
        flip_bit(outbox, 8 * outbox.read_bytes().rindex(victim.raw) + 500)
        other.add(signed_statement())
        assert victim.seq not in [each.seq for each in one.pending()]
        last = other.add(signed_statement())
        assert (one.pending()[-1].seq, len(one.damage_reports())) == (last, 1)


def test_a_device_reports_damage_once_and_sends_the_rest(tmp_path):
    key = PrivateKey.generate()
    with closing(OnboardDevice(TRUCK, key, tmp_path, clock_s=time.time)) as device:
        signed = [device.sign("escort.arrive", MRN, {}) for _ in range(3)]
    path = next(tmp_path.glob("*.outbox"))
    path.write_bytes(bytes(PAGE_BYTES) + path.read_bytes()[PAGE_BYTES:])
    with closing(OnboardDevice(TRUCK, key, tmp_path, clock_s=time.time)) as device:
        (report,) = device.send(ledger := FakeSenderGateway()).refusals
        assert (list(ledger.log), report.error.code, device.send(ledger).refusals) == (signed, "outbox_damaged", [])
    assert {each.stat().st_mode & 0o777 for each in (report.batch, *tmp_path.glob("*.track"))} == {0o600}
    assert b"3 statements and files were saved, and 0 lost" in report.batch.read_bytes()


def test_an_outbox_of_a_later_release_is_refused_and_left_alone(tmp_path):
    with closing(sqlite3.connect(path := tmp_path / "a.outbox")) as later:
        later.executescript(f"CREATE TABLE other (value); PRAGMA user_version = {FORMAT + 1}")
    before = path.read_bytes()
    with pytest.raises(OutboxDamaged, match="use the release that wrote it"):
        Queue(path)
    assert path.read_bytes() == before


def test_only_an_incident_may_use_the_reserve(tmp_path, monkeypatch):
    queue, reserve, add_file = Queue(tmp_path / "a.outbox"), tmp_path / "outbox.reserve", Queue.add_file

    def on_a_full_disk(*arguments):
        queue.rows(f"PRAGMA max_page_count = {20 if reserve.exists() else 1_000}")
        add_file(*arguments)

    monkeypatch.setattr(Queue, "add_file", on_a_full_disk)
    with pytest.raises(OSError, match="full"):
        queue.add(with_photo(photo=bytes(500_000)))
    assert (queue.is_empty(), reserve.exists()) == (True, True)
    queue.add(with_photo("escort.incident", bytes(500_000)))
    assert (queue.count_statements(), queue.count_files(of_refused=True)) == (1, 1)


def test_a_device_sends_an_incident_that_it_could_not_store(tmp_path, monkeypatch):
    device = OnboardDevice(TRUCK, PrivateKey.generate(), tmp_path, clock_s=time.time)
    with closing(device), no_space(monkeypatch):
        for _ in range(2):
            with pytest.raises(OSError, match="only in memory"):
                device.sign("escort.incident", MRN, {"code": "accident"})
        sent = device.send(ledger := FakeSenderGateway())
    assert ([each.kind for each in ledger.log], sent.final, sent.waiting) == (["escort.incident"], 1, 0)


def test_a_device_raises_in_a_signal_handler_that_has_interrupted_its_transaction(tmp_path):
    with closing(OnboardDevice(TRUCK, PrivateKey.generate(), tmp_path, clock_s=time.time)) as device:
        with device._queue.transaction(), pytest.raises(OSError, match="signal handler"):
            device.sign("escort.arrive", MRN, {})
        assert device.waiting == 0


def test_either_lock_ends_a_wait_with_an_error_and_a_backup_releases_no_lock(outbox):
    queue = Queue(outbox, lock_wait_s=0.05)
    with try_lock(outbox), pytest.raises(TimeoutError):
        queue.add(signed_statement())
    with closing(sqlite3.connect(outbox, isolation_level=None)) as shell, pytest.raises(TimeoutError):
        shell.execute("BEGIN IMMEDIATE"), queue.add(signed_statement())
    with queue.transaction():
        shutil.copytree(outbox.parent, outbox.parent.with_name("backup"))
        assert try_lock(outbox) is None


def test_a_damaged_outbox_of_0_5_0_is_saved_as_far_as_possible(tmp_path):
    final, lost, saved = (signed_statement() for _ in range(3))
    path, _ = write_old_outbox(tmp_path, TRUCK, (final, lost, saved), final=[final])
    flip_bit(path, 8 * path.read_bytes().index(lost.raw))
    waiting, _, _, (report,) = contents(open_queue(tmp_path, TRUCK).path)
    assert (waiting, "may be lost" in report, path.exists()) == ({saved.raw}, True, False)


OF_0_6_0 = """
import sys
from pathlib import Path
from comity.api.client._sender.files import with_files
from comity.api.client._sender.queue import Queue
from comity.api.client.errors import error_of
from comity.ledger.statement import parse_statement
queue = Queue(Path(sys.argv[1]))
photo, *raws, again = map(bytes.fromhex, sys.argv[2:])
queue.add(with_files(parse_statement(raws[0]), [photo], "a key"), is_own=True)
for raw in raws[1:]:
    queue.add(raw)
queue.refuse(queue.entry(2), error_of({"type": "urn:comity:problem:rejected", "status": 422}))
queue.replace(queue.entry(3), again)
queue.saw(77)
print(flush=True)
input()
"""


def test_an_outbox_of_0_6_0_opens_whole_once_that_has_stopped_even_with_a_damaged_log(tmp_path):
    raws, path = [with_photo().raw, *(signed_statement().raw for _ in range(6))], tmp_path / "box" / "a.outbox"
    command = [sys.executable, "-c", OF_0_6_0, path, PHOTO.hex(), *(each.hex() for each in raws)]
    program = sources_in(sources("0f6f62f3", tmp_path / "release", "comity"))
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, **program) as old:
        old.stdout.readline()
        with pytest.raises(OutboxLocked, match=r"0\.6\.0"):
            Queue(path, lock_wait_s=0.05)
        old.kill()
        old.wait(PATIENCE_S)
    damaged = shutil.copytree(path.parent, tmp_path / "damaged") / path.name
    whole = ({PHOTO, raws[0], *raws[3:]}, {raws[1]})
    assert contents(path) == (*whole, 77, [])
    assert (Queue(path).entry(1).key, os.path.exists(f"{path}-wal")) == ("a key", False)
    log = damaged.with_name("a.outbox-wal")
    flip_bit(log, 8 * log.read_bytes().index(raws[3]))
    *found, _, reports = contents(damaged)
    assert (tuple(found), len(reports)) == (whole, 1)

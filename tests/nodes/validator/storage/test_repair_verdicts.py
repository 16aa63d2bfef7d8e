"""The verdict on a folder, and the signing floor, for each state of the two stores."""

import shutil
from contextlib import closing
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from comity._ledger.chain import store_keys
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._nodes.validator.finality.cosigning import INTENT_KEY
from comity._nodes.validator.ordering.raft_store import RaftStore
from comity._nodes.validator.storage import repair as repairing
from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from comity._nodes.validator.storage.rollback_detector import ROLLBACK_MARKER
from comity._nodes.validator.storage.signing_watermark import WatermarkRecord
from tests.support.harnesses.memory_validators import MemoryValidators

WORLD = MemoryValidators()


def write(path, records):
    with closing(open_checksummed(path)) as store:
        store.write(records)


def prepare(folder, watermark):
    """Write a Raft log with this watermark, and a ledger that knows of a signature of size 5."""
    intent = WORLD.cosigner("kz-kgd-1").intend(Checkpoint(WORLD.genesis.origin, 5, bytes(32)), 1)
    write(folder / "ledger", {INTENT_KEY: intent.encode()})
    write(folder / "order", {b"n": b"name", RaftStore.WATERMARK_KEY: watermark and watermark.encode()})


@pytest.mark.parametrize("watermark", [None, WatermarkRecord(9, size=9, floor=9)])
def test_a_ledger_is_no_older_copy_without_a_watermark_or_while_it_is_rebuilt(tmp_path, watermark):
    prepare(tmp_path, watermark)
    assert repairing.check(tmp_path).verdict == "whole"


def test_an_older_copy_is_reported_with_its_last_signature(tmp_path):
    prepare(tmp_path, WatermarkRecord(9, size=9))
    assert "has only 5" in repairing.check(tmp_path).ledger.fault


def test_a_damaged_ledger_raises_the_floor_but_does_not_say_which_root_was_signed(tmp_path):
    prepare(tmp_path, WatermarkRecord(3, size=2))
    write(tmp_path / "ledger", {store_keys.HEAD: b"damaged"})
    report = repairing.check(tmp_path)
    report.intent = SimpleNamespace(size=5, root=bytes(32), time_s=1)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(repairing, "_check", lambda *_: report)
        repairing.repair(tmp_path)
    assert repairing.check(tmp_path).watermark == WatermarkRecord(3, size=2, floor=5)


def test_a_missing_or_empty_raft_log_cannot_be_repaired(tmp_path):
    write(tmp_path / "ledger", {})
    assert repairing.check(tmp_path).verdict == "replace"
    write(tmp_path / "order", {})
    (tmp_path / ROLLBACK_MARKER).write_text("an older copy")
    assert "its records are lost" in repairing.check(tmp_path).order.fault


def test_a_raft_log_of_a_later_release_is_no_reason_to_replace_a_validator(tmp_path):
    report = repairing.StorageReport(tmp_path)
    report.order.is_later_format = True
    assert report.verdict == "later_format"
    report.ledger.fault = "damaged"
    assert report.verdict == "repairable"


def test_the_check_reads_neither_folders_nor_the_lock(tmp_path):
    (tmp_path / "lost+found").mkdir()
    (tmp_path / "LOCK").touch()
    assert repairing._data_files(tmp_path) == []


def test_the_check_needs_no_room_for_a_copy_of_the_tables(tmp_path, monkeypatch):
    with closing(open_checksummed(tmp_path / "ledger")) as store:
        store.flush()
    copy = Mock(wraps=shutil.copyfile)
    monkeypatch.setattr(shutil, "copyfile", copy)
    repairing.check(tmp_path)
    assert list(tmp_path.glob("ledger/*.ldb"))
    assert ".ldb" not in {each.args[0].suffix for each in copy.call_args_list}

"""Each limit of the signing watermark, on stores that hold only what the limit needs."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from comity._consensus import Entry, EntryType
from comity._ledger.errors import UnknownDurableState
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._nodes.validator.storage import signing_watermark
from comity._nodes.validator.storage.signing_watermark import SigningWatermark, WatermarkRecord, max_ledger_growth

ROOT, OTHER_ROOT = bytes([1]) * 32, bytes([2]) * 32
# Size 10 was signed, and then the ledger was lost and repaired.
REPAIRED = WatermarkRecord(ceiling=20, size=10, root=ROOT, time_s=5, floor=20)


class EmptyRaftLog:
    def __init__(self, record):
        self.watermark = record.encode()

    def put_watermark(self, watermark):
        self.watermark = watermark

    def first_index(self):
        return 1

    def last_index(self):
        return 0


def intent(size):
    return SimpleNamespace(size=size, root=ROOT, time_s=9)


def start(record, size=1, signed=None):
    log = EmptyRaftLog(record)
    chain = SimpleNamespace(size=size, applied=0, root_at=lambda size: ROOT)
    return SigningWatermark(log, chain, signed and intent(signed)), log


def checkpoint(size, root=ROOT):
    return Checkpoint("comity.example/test", size, root)


@pytest.mark.parametrize(("signed", "size", "floor"), [(9, 10, 20), (10, 10, 20), (20, 20, 20), (21, 21, 0)])
def test_the_signed_size_never_falls_and_only_a_signature_above_the_floor_ends_it(signed, size, floor):
    known = REPAIRED.knowing(intent(signed))
    assert (known.size, known.floor) == (size, floor)


@pytest.mark.parametrize(("data", "growth"), [(b"", 0), (b"no block", 1)])
def test_an_entry_without_a_block_adds_little_to_the_ceiling(data, growth):
    assert max_ledger_growth(Entry(1, 1, EntryType.NORMAL, data)) == growth


@pytest.mark.parametrize(("ceiling", "floor"), [(15, 20), (30, 30)])
def test_a_restart_without_a_signature_raises_the_floor_to_the_ceiling_and_never_lowers_it(ceiling, floor):
    watermark, log = start(replace(REPAIRED, ceiling=ceiling))
    assert watermark.floor == WatermarkRecord.decode(log.watermark).floor == floor


def test_a_ledger_that_a_snapshot_put_above_the_ceiling_raises_it():
    watermark, log = start(WatermarkRecord(5), size=50)
    assert WatermarkRecord.decode(log.watermark).ceiling == 50
    assert (watermark.permits(checkpoint(50)), watermark.permits(checkpoint(51))) == (True, False)


@pytest.mark.parametrize("reached", [checkpoint(10, OTHER_ROOT), checkpoint(11)])
def test_a_rebuilt_ledger_must_pass_through_the_very_checkpoint_that_was_signed(reached):
    watermark, _ = start(REPAIRED)
    assert not watermark.permits(checkpoint(9, OTHER_ROOT))
    with pytest.raises(UnknownDurableState, match="it is evidence"):
        watermark.permits(reached)


def test_the_signed_root_is_compared_only_once():
    watermark, log = start(REPAIRED)
    log.put_watermark(replace(REPAIRED, ceiling=30).encode())
    assert [watermark.permits(checkpoint(size)) for size in (10, 20, 21)] == [False, False, True]


@pytest.mark.parametrize(("record", "size"), [(REPAIRED, 12), (WatermarkRecord(20, floor=20), 1)])
def test_a_repaired_ledger_that_is_past_its_last_signature_or_never_signed_goes_on(record, size):
    watermark, _ = start(record, size)
    assert not watermark.permits(checkpoint(13, OTHER_ROOT))


def test_nothing_is_signed_without_a_ceiling_on_the_disk():
    watermark, log = start(WatermarkRecord(5))
    log.watermark = None
    assert not watermark.permits(checkpoint(2))


def ceiling_after(watermark, applied):
    watermark.applied = lambda: applied
    return WatermarkRecord.decode(watermark.ahead()).ceiling


def test_the_ceiling_counts_exactly_the_entries_that_are_still_to_be_executed():
    watermark, _ = start(WatermarkRecord(1))
    for index, growth in ((1, 10), (2, 20), (3, 30), (3, 5), (6, 100)):
        watermark.appended(index, growth)
    assert [ceiling_after(watermark, applied) for applied in (0, 1, 3, 6)] == [136, 126, 101, 1]


def test_merged_entries_count_until_the_last_that_remains_of_them_is_executed(monkeypatch):
    monkeypatch.setattr(signing_watermark, "MAX_PENDING", 2)
    watermark, _ = start(WatermarkRecord(1))
    for index, growth in ((1, 10), (2, 20), (3, 30), (2, 5)):
        watermark.appended(index, growth)
    assert [ceiling_after(watermark, applied) for applied in (0, 1, 2)] == [36, 6, 1]


def test_a_repaired_ledger_that_still_has_its_signature_keeps_its_floor():
    watermark, _ = start(replace(REPAIRED, ceiling=30), size=10, signed=10)
    assert watermark.floor == 20


def test_a_missing_watermark_is_written_at_the_start_even_for_an_empty_ledger():
    log = EmptyRaftLog(REPAIRED)
    log.watermark = None
    SigningWatermark(log, SimpleNamespace(size=0, applied=0), None)
    assert log.watermark == WatermarkRecord(0).encode()

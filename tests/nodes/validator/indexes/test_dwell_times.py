"""Summaries and cached days give the same figures as a scan of every interval, whatever arrives late."""

import random
from types import SimpleNamespace

import pytest

from comity._contracts.queries import dwell
from comity._ledger.store.interface import MemoryStore
from comity._nodes.validator.indexes import dwell_times
from comity._nodes.validator.indexes.dwell_index import DwellRange, _interval_writes, longest_first, passages_in
from comity._nodes.validator.indexes.dwell_times import DwellTimes

FIRST_DAY, HOUR_MS = 20_000, 3_600_000
POSTS = ("CNBKT", "KZ/BAKHTY")
SERIES = [(side, name) for name, each in dwell.INTERVALS.items() for side in each.sides]


class IntervalIndex:
    """An index that gets one interval, or its cancellation, with each entry."""

    def __init__(self):
        self.store, self.rows = MemoryStore(), []
        self.head = SimpleNamespace(size=1, last_block=SimpleNamespace(time_ms=FIRST_DAY * dwell.DAY_MS))
        self.restart()

    def restart(self):
        self.times = DwellTimes(self.store, self, 10**6)

    def record(self, measured, cancels=None):
        entry = self.head.size
        place = measured.ended_ms.to_bytes(8, "big") + entry.to_bytes(8, "big") + b"\0\0"
        of_entry = "" if cancels is None else f" {cancels}"
        row = f"{measured.interval} {measured.side} {measured.took_ms}{of_entry}@{measured.mrn}"
        self.store.write(_interval_writes(measured, entry, place, row))
        self.head.size += 1
        return entry

    def summarise(self):
        while self.times.summarise():
            pass


def described(passages):
    return [(each, each.mrn, entry) for each, entry in passages]


@pytest.mark.parametrize("seed", range(6))
def test_figures_and_rankings_equal_a_scan(seed, monkeypatch):
    rng, post, standing = random.Random(seed), IntervalIndex(), []
    monkeypatch.setattr(dwell_times, "_CACHED_DURATIONS", rng.choice([600, 10**6]))
    monkeypatch.setattr(dwell_times, "_SUMMARY_INTERVALS", rng.choice([2, 100]))
    series = rng.sample(SERIES, 2) + SERIES[-2:]
    for step in range(240):
        post.head.last_block.time_ms += rng.choice([0, 900_000, rng.randrange(HOUR_MS)])
        if standing and rng.random() < 0.15:
            post.record(*standing.pop(rng.randrange(len(standing))))
        else:
            ended_ms = post.head.last_block.time_ms - rng.choice([0, 0, rng.randrange(30 * HOUR_MS)])
            took_ms = rng.choice([0, 5, rng.randrange(10**7)])
            measured = dwell.Measurement(rng.choice(POSTS), *rng.choice(series), ended_ms, took_ms, f"M{step}")
            standing.append((measured, post.record(measured)))
        rng.choice([post.summarise] * 3 + [post.restart] + [int] * 16)()
        if step % 3:
            continue
        size = rng.choice([post.head.size, post.head.size, rng.randint(1, post.head.size)])
        span = DwellRange(
            FIRST_DAY + rng.randint(-1, 0), FIRST_DAY + rng.randint(0, 3), size, rng.choice([0, 300, 345])
        )
        where = rng.choice(("", *POSTS))
        scanned = list(passages_in(post.store, where, span, 10**6))
        assert post.times.figures(where, span) == dwell.figures((each for each, _ in scanned), span.utc_offset_min)
        side, interval = rng.choice(series)
        side, skip = rng.choice([side, ""]), rng.randrange(12)
        ranks, ranked = range(skip, skip + rng.randint(1, 9)), longest_first(scanned, interval, side)
        count, page = post.times.longest(where, span, interval, side, ranks)
        assert (count, described(page)) == (len(ranked), described(ranked[ranks.start : ranks.stop]))


def test_a_finished_day_is_computed_again_only_where_a_late_record_changes_it(monkeypatch):
    post, start_ms = IntervalIndex(), FIRST_DAY * dwell.DAY_MS
    for hour in range(48):
        post.record(dwell.Measurement("CNBKT", *SERIES[0], start_ms + hour * HOUR_MS, hour, "M"))
    post.head.last_block.time_ms += 2 * dwell.DAY_MS
    post.summarise()
    post.restart()
    scanned, read, scan, get = [], [], post.times._scan, post.store.get
    monkeypatch.setattr(post.times, "_scan", lambda *given: scanned.append(given[1]) or scan(*given))
    monkeypatch.setattr(post.store, "get", lambda key: read.append(key) or get(key))

    def cost():
        scanned.clear()
        read.clear()
        count = post.times.figures("", DwellRange(FIRST_DAY, FIRST_DAY + 1, post.head.size))[0].count
        return count, len(read), scanned.copy()

    assert cost() == (48, 48, [])
    post.head.size += 100
    assert cost() == (48, 0, [])
    post.record(dwell.Measurement("CNBKT", *SERIES[0], start_ms + HOUR_MS + 1, 7, "LATE"))
    assert cost() == (49, 24, [start_ms + HOUR_MS])
    assert cost() == (49, 0, [])

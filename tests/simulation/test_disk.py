"""The simulated disk reports to the oracle exactly what happened to the bytes."""

import random
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.simulation.disk import TABLE_AFTER_WRITES, Platter, SimulatedDisk, SimulatedStore
from tests.simulation.world import Crash


class _Told:
    def __init__(self) -> None:
        self.told: list[str] = []

    def applied(self) -> None:
        self.told.append("applied")

    def lost(self) -> None:
        self.told.append("lost")


@pytest.mark.parametrize(
    ("how", "synced", "told"),
    [
        ("before", False, []),
        ("during", False, ["applied", "lost"]),
        ("after", True, ["applied"]),
    ],
)
def test_a_write_lost_in_a_crash_is_not_reported_with_the_next_one(how: str, synced: bool, told: list[str]) -> None:
    """Found by a fresh seed: an entry that was never written counted as written with the first one after."""
    disk = SimulatedDisk("kz-kgd-1", random.Random(1), crash_at=1, crash_how=how)
    platter = disk.platter(Path("order"))

    def store() -> SimulatedStore:
        return SimulatedStore(disk, platter, crash=lambda: None, alive=lambda: True, stall=lambda _: None)

    model = platter.next_model = _Told()
    with pytest.raises(Crash):
        store().write({b"e": b"entry"})
    while platter.unsynced:  # whether what was not synced is lost is decided by chance
        platter.lose(1)
    disk.power_off(keep_unsynced=True)
    store().write({b"h": b"another"})
    assert model.told == told
    assert (b"e" in platter.values) == synced


def test_a_new_log_can_survive_without_the_tail_of_the_older_one() -> None:
    platter = Platter("ledger")
    platter.apply({b"a": b"0", b"gone": b"0"}, sync=True)
    platter.apply({b"a": b"1"}, sync=False)
    platter.apply({b"a": b"2", b"b": b"2", b"gone": None}, sync=False)
    platter.rng = SimpleNamespace(randrange=lambda _: 0)  # a new log begins
    platter.apply({b"c": b"3"}, sync=True)
    platter.apply({b"b": b"4"}, sync=True)
    platter.apply({b"a": b"5"}, sync=False)
    platter.lose(1)
    assert platter.values == {b"a": b"2", b"b": b"4", b"c": b"3"}
    platter.lose_older(1)
    assert platter.values == {b"a": b"1", b"b": b"4", b"c": b"3", b"gone": b"0"}


def test_the_tail_of_an_older_log_is_safe_once_it_is_in_a_table() -> None:
    platter = Platter("ledger", rng=SimpleNamespace(randrange=lambda _: 0))
    platter.apply({b"a": b"1"}, sync=False)
    for _ in range(TABLE_AFTER_WRITES):
        platter.apply({b"c": b"3"}, sync=True)
        assert platter.older
    platter.apply({b"c": b"3"}, sync=True)
    assert not platter.older


def test_what_was_flushed_is_safe_whatever_is_synced_next() -> None:
    platter = Platter("ledger", rng=SimpleNamespace(randrange=lambda _: 0))
    platter.apply({b"a": b"1"}, sync=False)
    platter.apply({b"b": b"2"}, sync=True)  # the first of a new log
    platter.apply({b"c": b"3"}, sync=False)
    assert (len(platter.older), len(platter.unsynced)) == (1, 1)
    platter.flush()
    platter.apply({b"d": b"4"}, sync=False)
    platter.apply({b"e": b"5"}, sync=True)
    assert not platter.older
    assert not platter.unsynced


def test_a_damaged_record_that_a_lost_write_had_replaced_is_damaged_again() -> None:
    """Found by a fresh seed: the judge forgot the damage, and held the refusal to start against it."""
    disk = SimulatedDisk("kz-kgd-1", random.Random(1))
    platter = disk.platter(Path("order"))
    platter.apply({b"a": b"1"}, sync=True)
    assert disk.flip(platter) == b"a"
    damaged = platter.values[b"a"]
    platter.apply({b"a": b"2"}, sync=False)
    assert not platter.flipped
    platter.lose(1)
    assert (platter.values[b"a"], platter.flipped) == (damaged, {b"a"})

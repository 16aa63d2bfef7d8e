"""Catching up on a disk too small for another ledger: no download starts that cannot finish."""

import asyncio
from pathlib import Path

import pytest

from comity._ledger.store.interface import Batch, StoreUnavailable, check_batch
from comity._ledger.store.leveldb import LevelDBStore
from comity._nodes.validator.environment import STAGING_RESERVE_BYTES
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.statesync.disk_space import MIB, InsufficientDiskSpace, check_free_space, expected_bytes
from tests.nodes.validator.statesync.fetch_support import Peers, check, impatient, make_catch_up, run, trouble_of, world
from tests.nodes.validator_support import made
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.harnesses.validator_processes import make_network
from tests.support.waiting import PATIENCE_S, until

__all__ = ["impatient", "world"]
GIB = 1024 * MIB


class Disk(DataFiles):
    """Has so much free, whatever is written."""

    free = 3 * GIB

    def free_bytes(self, folder: Path) -> int:
        return self.free


def telling(peers: Peers, ledger_bytes: int, *names: str) -> Peers:
    for name in names or peers.names:
        peers.servers[name]._ledger_bytes = lambda: ledger_bytes
    return peers


async def test_a_snapshot_waits_until_there_is_room_for_it(world: ToyChain, tmp_path: Path) -> None:
    peers, disk = telling(Peers(world), 10 * GIB), Disk()
    pieces: list[int] = []
    for name in peers.names:
        peers.lies[name] = lambda number, piece: pieces.append(number) or piece
    catching_up = make_catch_up(tmp_path, world, peers, files=disk)
    trouble = await trouble_of(catching_up)
    # The peers are tried in turn, so which one was last depends on when the test looked.
    assert any(f"no room for the snapshot of {name} on the disk of {tmp_path}: " in trouble for name in peers.names)
    assert "expected about 10752 MiB free, got 3072 MiB; free 7680 MiB more or enlarge the disk" in trouble
    assert catching_up.disk_trouble is not None
    assert catching_up.disk_trouble in trouble
    assert set(pieces) == {0}
    disk.free = 11 * GIB
    assert await run(catching_up)
    assert catching_up.disk_trouble is None
    check(tmp_path, world)


async def test_a_peer_that_overstates_its_ledger_size_does_not_block_catching_up(
    world: ToyChain, tmp_path: Path
) -> None:
    peers = telling(Peers(world), 1 << 63, "cn-gacc-1")
    assert await run(make_catch_up(tmp_path, world, peers, files=Disk()))
    assert len(peers.asked()) == 2
    check(tmp_path, world)


async def test_a_snapshot_of_unknown_size_that_filled_the_disk_is_retried_only_with_more_free_space(
    world: ToyChain, tmp_path: Path
) -> None:
    """A sender of the release before does not say what its ledger takes."""
    disk, written = Disk(), 0
    disk.free = STAGING_RESERVE_BYTES + 32 * MIB

    class Full(LevelDBStore):
        def write(self, batch: Batch, sync: bool = True) -> None:
            nonlocal written
            written += check_batch(batch)
            if disk.free < GIB and written > 200_000:
                raise StoreUnavailable("the disk is full")
            super().write(batch, sync)

    peers = Peers(world, ("cn-gacc-1", "kz-kgd-2"))
    catching_up = make_catch_up(tmp_path, world, peers, files=disk, open_store=Full)
    catching_up.need(1)
    task = asyncio.create_task(catching_up.run())
    async with asyncio.timeout(PATIENCE_S):
        await until(lambda: len(peers.requests) >= 6)
        assert "no room for the snapshot of" in (catching_up.disk_trouble or "")
        before = written
        await until(lambda: len(peers.requests) >= 12)
        assert written - before < 100_000
        disk.free = GIB
        await task
    check(tmp_path, world)


def test_a_snapshots_size_is_estimated_from_the_full_ledgers_size() -> None:
    assert expected_bytes(1000, 100) == 1000
    assert expected_bytes(1000, 100, again=True) == 2000
    assert expected_bytes(1000, 100, have=90) == 200
    assert expected_bytes(1000, 100, have=90, again=True) == 1200
    assert expected_bytes(1000, 100, have=120) == 0
    assert expected_bytes(0, 100) == 0


def test_a_disk_without_room_for_the_raft_log_is_full_and_not_just_too_small(tmp_path: Path) -> None:
    disk = Disk()
    for free, kind in ((STAGING_RESERVE_BYTES, InsufficientDiskSpace), (STAGING_RESERVE_BYTES - 1, StoreUnavailable)):
        disk.free = free
        with pytest.raises(StoreUnavailable) as raised:
            check_free_space(disk, tmp_path, 1, "it")
        assert type(raised.value) is kind
    disk.free = STAGING_RESERVE_BYTES + 1
    check_free_space(disk, tmp_path, 1, "it")


async def test_a_validator_reports_its_ledger_size_to_peers_and_lack_of_space_to_operators(tmp_path: Path) -> None:
    make_network(tmp_path / "n")
    validator = await made(tmp_path / "n")
    ledger = validator.config.data / "ledger"
    assert validator.snapshots.server._ledger_bytes() == DataFiles().size_bytes(ledger) > 0
    validator.snapshots.catch_up.disk_trouble = "no room"
    assert validator.report.readiness() == (False, "waiting for the disk: no room")

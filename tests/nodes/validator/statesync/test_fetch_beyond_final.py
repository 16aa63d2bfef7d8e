"""Snapshots during an authority's recovery, with entries beyond the newest final checkpoint that nobody cosigned."""

import asyncio
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from comity._ledger.chain.chain import Chain
from comity._ledger.errors import Untrue
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.store.leveldb import LevelDBStore
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.indexes.block_indexes import open_without_lists
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.statesync.fetch import SnapshotFetcher
from comity._nodes.validator.statesync.serve import SnapshotServer
from comity._nodes.validator.statesync.snapshots import SnapshotService
from comity._nodes.validator.storage.install_snapshot import LEDGER, STAGING
from comity._nodes.validator.transport.fetching import PeerFailed
from tests.nodes.validator.statesync.fetch_support import (
    MEMBERS,
    NETWORK,
    TERM,
    Peers,
    check,
    impatient,
    make_catch_up,
    run,
)
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.waiting import PATIENCE_S

__all__ = ["impatient"]


@pytest.fixture
def world() -> ToyChain:
    """With blocks that were never cosigned: the other side has lost its validators."""
    grown = ToyChain()
    grown.grow(30, statements=9)
    grown.chain.put_cosigned(grown.chain.size, grown.note())
    return grown


def peers_of(**worlds: ToyChain) -> Peers:
    """Of the side that is left, by name."""
    peers = Peers(next(iter(worlds.values())), ())
    peers.names = [name.replace("_", "-") for name in worlds]
    peers.servers = {
        name: SnapshotServer(
            each.store, each.chain, NETWORK, lambda _: (TERM, MEMBERS), ThreadPoolExecutor(1), recovering=lambda: True
        )
        for name, each in zip(peers.names, worlds.values(), strict=True)
    }
    return peers


def recovering(
    data: Path, world: ToyChain, peers: Peers, execute_again: Callable[[Chain], None], **more: Any
) -> SnapshotFetcher:
    catching_up = make_catch_up(data, world, peers, recovering=lambda: True, execute_again=execute_again, **more)
    catching_up.set_authorities(dict.fromkeys(peers.names, "cn-gacc"))
    return catching_up


async def test_a_snapshot_that_fails_re_execution_leaves_nothing_in_the_next_one(
    world: ToyChain, tmp_path: Path
) -> None:
    """The disk is full then, say. Records that are gone meanwhile would be found for ever."""
    world.grow(5)
    sizes: list[int] = []

    def execute_again(chain: Chain) -> None:
        sizes.append(chain.size)
        if len(sizes) == 1:
            assert chain.state.get("registry/kz/truck/2") is not None
            world.append(world.revoke("kz/truck/2"))
            world.grow(2, participants=2)
            raise StoreUnavailable("the disk is full")

    async with asyncio.timeout(PATIENCE_S):
        assert await run(recovering(tmp_path, world, peers_of(cn_gacc_1=world, cn_gacc_2=world), execute_again))
    assert sizes == [sizes[0], world.chain.size]
    check(tmp_path, world)
    store = LevelDBStore(tmp_path / STAGING / LEDGER)
    chain = Chain.open(store)
    assert chain.state.get("registry/kz/truck/2") is None
    chain.verify_all()
    store.close()


def liar_beside(world: ToyChain) -> ToyChain:
    """One that has the same up to now, and makes up the rest."""
    liar = ToyChain(world.store.reopen())
    liar.keys, liar.genesis, liar.time_ms, liar._count = world.keys, world.genesis, world.time_ms, 5000
    return liar


async def test_a_forged_log_tail_does_not_stop_a_validator_that_has_the_true_one(
    world: ToyChain, tmp_path: Path
) -> None:
    liar = liar_beside(world)
    world.grow(60, statements=9)
    liar.grow(60, statements=9)
    own = Chain.open(world.store.reopen())
    peers = peers_of(cn_gacc_1=liar, cn_gacc_2=world)
    catching_up = recovering(tmp_path, world, peers, lambda _: None, own=own)
    async with asyncio.timeout(PATIENCE_S):
        assert await run(catching_up)
    assert catching_up.refused == 1
    check(tmp_path, world)


@pytest.mark.parametrize(("longer", "dies"), [(0, True), (60, True), (0, False)])
async def test_a_peer_that_forges_the_log_tail_does_not_block_catching_up(
    world: ToyChain, tmp_path: Path, longer: int, dies: bool
) -> None:
    """Its entries are here when it goes, also after a restart, and no others lead on from them."""
    liar = liar_beside(world)
    world.grow(60, statements=9)
    liar.grow(60 + longer, statements=9)

    def execute_again(chain: Chain) -> None:
        if chain.root != world.chain.root:
            raise Untrue("block_differs", "another record comes out")

    gone = asyncio.Event()

    def die(number: int, piece: peer_pb2.FetchPiece) -> peer_pb2.FetchPiece:
        if dies and piece.HasField("state"):
            gone.set()
            raise PeerFailed("gone")
        return piece

    async with asyncio.timeout(PATIENCE_S):
        if dies:
            alone = peers_of(cn_gacc_1=liar)
            alone.lies["cn-gacc-1"] = die
            first = recovering(tmp_path, world, alone, execute_again)
            first.need(1)
            task = asyncio.create_task(first.run())
            await gone.wait()
            task.cancel()
            await asyncio.gather(task, return_exceptions=True)
            await first.close()
        peers = peers_of(cn_gacc_1=liar, cn_gacc_2=world)
        peers.lies["cn-gacc-1"] = die
        assert await run(recovering(tmp_path, world, peers, execute_again))
    check(tmp_path, world)


def test_an_interrupted_re_execution_frees_its_disk_space(world: ToyChain, tmp_path: Path) -> None:
    class Failing(LevelDBStore):
        def get(self, key: bytes) -> bytes | None:
            raise StoreUnavailable("the disk has failed")

    opened: list[Path] = []

    def open_staging(path: Path) -> Failing:
        opened.append(path)
        path.parent.mkdir(exist_ok=True)
        return Failing(path)

    snapshots: Any = SimpleNamespace(
        _environment=SimpleNamespace(
            files=DataFiles(), open_staging=open_staging, executor=lambda threads, _: ThreadPoolExecutor(threads)
        ),
        _config=SimpleNamespace(data=tmp_path, name="kz-kgd-1", tuning=SimpleNamespace(signature_threads=1)),
        _open_indexes=open_without_lists,
        _identity=SimpleNamespace(genesis=world.genesis),
    )
    with pytest.raises(StoreUnavailable):
        SnapshotService._execute_again(snapshots, world.chain)
    assert [path.exists() for path in opened] == [False]

"""Catching up while finality is stalled: from an older final state, and the Raft log from there on."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest.mock import Mock

import pytest

from comity._ledger.chain.chain import Chain
from comity._ledger.errors import Untrue
from comity._ledger.store.interface import MemoryStore
from comity._ledger.store.leveldb import LevelDBStore
from comity._nodes.validator.statesync.pinned_snapshot import PinnedSnapshot
from comity._nodes.validator.statesync.serve import SnapshotServer
from comity._nodes.validator.storage.install_snapshot import LEDGER, STAGING
from tests.nodes.validator.statesync.fetch_support import (
    MEMBERS,
    NETWORK,
    TERM,
    Peers,
    impatient,
    make_catch_up,
    run,
    trouble_of,
)
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.waiting import PATIENCE_S

__all__ = ["impatient"]


def make_final(world: ToyChain) -> None:
    world.chain.put_cosigned(world.chain.size, world.note())


@pytest.fixture
def world() -> ToyChain:
    grown = ToyChain()
    grown.grow(20, statements=9)
    return grown


def test_the_raft_log_may_be_compacted_up_to_the_newest_final_state(world: ToyChain) -> None:
    held = PinnedSnapshot(world.store, world.chain, refresh_entries=5)
    assert held.refresh() == 0  # taken, and not final yet
    then = world.chain.applied
    world.grow(20, statements=9)
    assert held.refresh() == 0
    make_final(world)
    assert held.refresh() == then
    newer = world.chain.applied
    assert held.refresh() == newer
    for _ in range(3):
        world.grow(20, statements=9)
        assert held.refresh() == newer  # nothing becomes final any more
    make_final(world)
    assert newer < held.refresh() < world.chain.applied
    held.close()


def test_a_returned_snapshot_is_reused_unless_a_newer_one_replaced_it(world: ToyChain) -> None:
    held = PinnedSnapshot(world.store, world.chain, refresh_entries=5)
    held.refresh()
    make_final(world)
    held.refresh()
    taken = held.take()
    assert taken is not None
    assert held.take() is None
    held.give_back(taken)
    assert held.take() is taken
    world.grow(20, statements=9)
    held.refresh()
    make_final(world)
    newer = held.refresh()
    held.give_back(taken)
    successor = held.take()
    assert successor is not None
    assert successor.applied == newer
    held.give_back(successor)
    held.close()


@pytest.mark.parametrize("holds", [False, True])
async def test_a_validator_returning_while_finality_is_stalled_gets_the_last_final_state(
    world: ToyChain, tmp_path: Path, holds: bool
) -> None:
    """Its only colleague signs another root than the others, say. Without this, nobody could ever sign theirs."""
    peers, executor = Peers(world), ThreadPoolExecutor(1)
    held = PinnedSnapshot(world.store, world.chain)
    if holds:
        held.refresh()
        make_final(world)
        held.refresh()
    final = world.chain.size, world.chain.root
    world.grow(5, statements=9)
    for name in peers.names:
        peers.servers[name] = SnapshotServer(
            world.store, world.chain, NETWORK, lambda _: (TERM, MEMBERS), executor, held=held
        )
    if not holds:
        assert "no checkpoint that covers" in await trouble_of(make_catch_up(tmp_path, world, peers))
        return
    async with asyncio.timeout(PATIENCE_S):
        assert await run(make_catch_up(tmp_path, world, peers))
    store = LevelDBStore(tmp_path / STAGING / LEDGER)
    chain = Chain.open(store, thorough=True)
    assert (chain.size, chain.root) == final
    store.close()
    held.close()


@pytest.mark.parametrize("comes_out_again", [True, False])
async def test_after_an_authority_is_lost_non_final_entries_are_re_executed_before_being_trusted(
    world: ToyChain, tmp_path: Path, comes_out_again: bool
) -> None:
    """The others have executed what the lost never cosigned. Its new validators sign it only if they get the same."""
    peers, executor = Peers(world), ThreadPoolExecutor(1)
    make_final(world)
    world.grow(5, statements=9)
    for name in peers.names:
        peers.servers[name] = SnapshotServer(
            world.store, world.chain, NETWORK, lambda _: (TERM, MEMBERS), executor, recovering=lambda: True
        )
    executed: list[int] = []

    def execute_again(chain: Chain) -> None:
        executed.append(chain.size)
        if not comes_out_again:
            raise Untrue("other_root", "another root comes out")

    catching_up = make_catch_up(tmp_path, world, peers, recovering=lambda: True, execute_again=execute_again)
    if comes_out_again:
        assert await run(catching_up)
    else:
        assert "another root comes out" in await trouble_of(catching_up)
    assert set(executed) == {world.chain.size}


def test_an_empty_ledger_pins_nothing():
    pinned = PinnedSnapshot(MemoryStore(), Chain.open(MemoryStore()))
    assert pinned.refresh() == 0
    assert not pinned._has_final


def test_every_view_is_closed_except_the_one_that_is_pinned(monkeypatch):
    coming, pinned_view, second, late = (Mock(applied=0) for _ in range(4))
    outdated = Mock(applied=5)
    monkeypatch.setattr("comity._nodes.validator.statesync.pinned_snapshot.SnapshotSource", lambda _: coming)
    pinned = PinnedSnapshot(None, Mock())
    pinned.refresh()
    for view in (outdated, pinned_view, second):
        pinned.give_back(view)
    pinned_view.close.assert_not_called()
    pinned.close()
    closed = PinnedSnapshot(None, Mock())
    closed.close()
    closed.give_back(late)
    for view in (coming, outdated, pinned_view, second, late):
        view.close.assert_called_once()

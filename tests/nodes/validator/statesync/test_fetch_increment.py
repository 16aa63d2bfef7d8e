"""A validator with most of the log fetches only an increment: what it keeps, and when it falls back to a full
snapshot.
"""

import asyncio
import dataclasses
import shutil
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest

from comity._ledger.chain.chain import Chain
from comity._ledger.chain.increment_builder import IncrementBuilder
from comity._ledger.chain.store_keys import HEAD
from comity._ledger.errors import UnknownDurableState
from comity._ledger.store.interface import Batch, Store, StoreUnavailable
from comity._ledger.store.leveldb import LevelDBStore
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.statesync.fetch import SnapshotFetcher
from comity._nodes.validator.storage.install_snapshot import (
    INCREMENT,
    LEDGER,
    STAGING,
    RaftLogBase,
    install_staged_snapshot,
    read_raft_log_base,
)
from comity._nodes.validator.transport.fetching import FetchRefused, PeerFailed
from tests.nodes.validator.statesync.fetch_support import (
    MEMBERS,
    NETWORK,
    TERM,
    Peers,
    Piece,
    impatient,
    make_catch_up,
    run,
)
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.snapshots import genesis_state_root
from tests.support.waiting import PATIENCE_S, until

__all__ = ["impatient"]
BLOCKS_BEFORE = 40
KEPT = b"node/kept"


class Away:
    """A network that went on, and the folder of a validator that was away."""

    def __init__(self) -> None:
        self.world = ToyChain()
        self.world.grow(BLOCKS_BEFORE, statements=9)
        # Records that nobody touches again.
        self.world.append(*(self.world.add("kz/truck/0", f"still/{number}") for number in range(300)))
        self.before = dict(self.world.store.iterate(b"", b"\xff"))
        self.size = self.world.chain.size
        self.world.grow(40, statements=9)
        self.world.chain.put_cosigned(self.world.chain.size, self.world.note())


@pytest.fixture(scope="module")
def away() -> Away:
    return Away()


@pytest.fixture
def ledger(away: Away, tmp_path: Path) -> Iterator[Store]:
    store = LevelDBStore(tmp_path / LEDGER)
    store.write({**away.before, KEPT: b"beside the ledger"})
    yield store
    store.close()


def catching_up(data: Path, away: Away, peers: Peers, ledger: Store, **more: Any) -> SnapshotFetcher:
    world = away.world
    return make_catch_up(
        data,
        world,
        peers,
        Chain.open(ledger),
        make_increment=lambda store: IncrementBuilder(
            store, [parse_policy(world.policy())], world.genesis, genesis_state_root(world)
        ),
        **{"own_store": ledger, **more},
    )


def check_adopted(data: Path, away: Away, ledger: Store, *, increment: bool = True) -> None:
    """By the next start of the validator."""
    ledger.close()
    assert (data / STAGING / (INCREMENT if increment else LEDGER)).exists()
    assert install_staged_snapshot(data, LevelDBStore, DataFiles())
    assert sorted(path.name for path in data.iterdir()) == [LEDGER]
    store = LevelDBStore(data / LEDGER)
    chain, expected = Chain.open(store, thorough=True), away.world.chain
    assert (chain.size, chain.root, chain.applied) == (expected.size, expected.root, expected.applied)
    assert read_raft_log_base(store) == RaftLogBase(expected.applied, TERM, MEMBERS)
    assert store.get(KEPT) == (b"beside the ledger" if increment else None)
    store.close()


async def test_only_what_is_new_is_asked_for_and_the_ledger_keeps_the_rest(
    away: Away, tmp_path: Path, ledger: Store
) -> None:
    peers = Peers(away.world)
    assert await run(catching_up(tmp_path, away, peers, ledger), needed=away.world.chain.applied)
    request = peers.requests[0][1]
    assert (request.hashes_from, request.bundles_from) == (away.size // 256, away.size // 256)
    assert Chain.open(ledger).size == away.size
    check_adopted(tmp_path, away, ledger)


async def test_a_partial_increment_survives_a_restart(away: Away, tmp_path: Path, ledger: Store) -> None:
    peers = Peers(away.world, ("cn-gacc-1", "kz-kgd-2"))
    stuck = asyncio.Event()

    def stall(number: int, piece: Piece) -> Piece:
        if number == 3:
            stuck.set()
            raise PeerFailed("connection lost")
        return piece

    peers.lies = dict.fromkeys(peers.names, stall)
    first = catching_up(tmp_path, away, peers, ledger)
    first.need(1)
    task = asyncio.create_task(first.run())
    await stuck.wait()
    task.cancel()
    with suppress(asyncio.CancelledError):
        await task
    await first.close()
    ledger.close()
    assert not install_staged_snapshot(tmp_path, LevelDBStore, DataFiles())
    again = LevelDBStore(tmp_path / LEDGER)
    peers.lies, peers.requests = {}, []
    assert await run(catching_up(tmp_path, away, peers, again))
    assert peers.requests[0][1].hashes_from > away.size // 256
    check_adopted(tmp_path, away, again)


async def test_only_the_differing_parts_of_the_state_are_sent(away: Away, tmp_path: Path, ledger: Store) -> None:
    peers, sent = Peers(away.world), []
    peers.lies["cn-gacc-1"] = lambda _, piece: sent.append(piece) or piece  # type: ignore[func-returns-value]
    assert await run(catching_up(tmp_path, away, peers, ledger))
    records = {record[2 : 2 + record[1]] for piece in sent for record in _split(piece.state)}
    state = away.world.chain.state
    changed = {key.encode() for key, value in state.items() if Chain.open(ledger).state.get(key) != value}
    assert changed <= records
    assert len(records) < len(list(state.items())) * 2 / 3
    check_adopted(tmp_path, away, ledger)


def _split(chunk: bytes) -> Iterator[bytes]:
    while chunk:
        end = 4 + int.from_bytes(chunk[:4], "big")
        yield chunk[4:end]
        chunk = chunk[end:]


async def test_a_peer_without_support_for_parts_may_send_the_full_state(
    away: Away, tmp_path: Path, ledger: Store
) -> None:
    peers = Peers(away.world)
    serve = peers.servers["cn-gacc-1"].serve
    peers.servers["cn-gacc-1"].serve = lambda peer, request: serve(  # type: ignore[method-assign]
        peer,
        peer_pb2.FetchRequest(
            network=request.network, hashes_from=request.hashes_from, bundles_from=request.bundles_from
        )
        if request.state_parts
        else request,
    )
    assert await run(catching_up(tmp_path, away, peers, ledger))
    assert peers.asked() == ["cn-gacc-1"]
    check_adopted(tmp_path, away, ledger)


async def test_malformed_part_hashes_are_refused_before_anything_is_read(away: Away) -> None:
    server = Peers(away.world).servers["cn-gacc-1"]
    request = peer_pb2.FetchRequest(network=NETWORK, state_parts=b"123")
    with pytest.raises(FetchRefused, match="3 bytes"):
        await anext(server.serve("kz-kgd-1", request))
    assert server.sessions == 0


@pytest.mark.parametrize("kind", ["hashes", "bundle", "differing_parts", "state"])
async def test_one_refused_increment_is_retried_and_two_cause_a_full_snapshot(
    away: Away, tmp_path: Path, kind: str
) -> None:
    def alter(number: int, piece: Piece) -> Piece:
        altered = Piece()
        altered.CopyFrom(piece)
        if piece.WhichOneof("piece") == kind:
            if kind == "bundle":
                altered.bundle.data = piece.bundle.data[:-1] + bytes((piece.bundle.data[-1] ^ 1,))
            else:
                data = getattr(piece, kind)
                wrong = bytes(len(data)) if kind == "differing_parts" else data[:-1] + bytes((data[-1] ^ 1,))
                setattr(altered, kind, wrong)
        return altered

    for liars in (1, 2):
        data = tmp_path / str(liars)
        own = LevelDBStore(data / LEDGER)
        own.write({**away.before, KEPT: b"beside the ledger"})
        peers = Peers(away.world)
        peers.lies = dict.fromkeys(("cn-gacc-1", "kz-kgd-2")[:liars], alter)
        caught = catching_up(data, away, peers, own)
        assert await run(caught)
        assert (caught.refused, len(peers.requests)) == (liars, liars + 1)
        check_adopted(data, away, own, increment=liars == 1)


async def test_an_increment_is_still_used_after_waiting_for_the_membership(
    away: Away, tmp_path: Path, ledger: Store
) -> None:
    of_now = parse_policy(away.world.policy())
    of_before = dataclasses.replace(of_now, witnesses=parse_policy(ToyChain(seed="before").policy()).witnesses)
    known = [of_before]
    caught = catching_up(tmp_path, away, Peers(away.world), ledger, policies=lambda: list(known))
    caught.need(1)
    running = asyncio.create_task(caught.run())
    async with asyncio.timeout(PATIENCE_S):
        await until(lambda: caught.refused >= 5)
        known.append(of_now)
        await running
    await caught.close()
    check_adopted(tmp_path, away, ledger)


async def test_a_validator_missing_over_half_of_the_raft_log_fetches_a_full_snapshot(
    away: Away, tmp_path: Path, ledger: Store
) -> None:
    peers = Peers(away.world)
    own = Chain.open(ledger)
    assert own.applied * 2 >= away.world.chain.applied
    caught = catching_up(tmp_path, away, peers, ledger)
    caught.need(own.applied * 2 + 1)
    caught._open_staging()[0].close()
    assert (tmp_path / STAGING / LEDGER).exists()
    await caught.close()


async def test_an_obsolete_increment_is_discarded(away: Away, tmp_path: Path, ledger: Store) -> None:
    """It has executed blocks since, or was set aside by a repair and begun anew."""
    assert await run(catching_up(tmp_path, away, Peers(away.world), ledger))
    grown = Chain.open(ledger)
    grown.append_block(grown.applied + 1, away.world.time_ms, "kz-kgd-1", [], {})
    ledger.close()
    begun_anew = tmp_path / "repaired"
    shutil.copytree(tmp_path / STAGING, begun_anew / STAGING)
    store = LevelDBStore(begun_anew / LEDGER)
    Chain.open(store).initialise(away.world.genesis, {})
    store.close()
    for data, size in ((tmp_path, away.size + 1), (begun_anew, 1)):
        assert not install_staged_snapshot(data, LevelDBStore, DataFiles())
        assert not (data / STAGING / INCREMENT).exists()
        store = LevelDBStore(data / LEDGER)
        assert Chain.open(store, thorough=True).size == size
        store.close()


class FailingStore(LevelDBStore):
    """Fails at the n-th write to the ledger, as a disk does that is full."""

    writes_left = 0

    def write(self, batch: Batch, sync: bool = True) -> None:
        if self._path.name == LEDGER:
            if FailingStore.writes_left == 0:
                raise StoreUnavailable("the disk is full")
            FailingStore.writes_left -= 1
        super().write(batch, sync)


async def test_an_unfinished_merge_resumes_at_the_next_start(away: Away, tmp_path: Path, ledger: Store) -> None:
    assert await run(catching_up(tmp_path, away, Peers(away.world), ledger))
    ledger.close()
    FailingStore.writes_left = 2
    with pytest.raises(StoreUnavailable):
        install_staged_snapshot(tmp_path, FailingStore, DataFiles())
    half = LevelDBStore(tmp_path / LEDGER)
    with pytest.raises(UnknownDurableState, match="start the validator"):
        Chain.open(half)
    half.close()
    check_adopted(tmp_path, away, half)


async def test_received_data_is_flushed_before_it_is_marked_complete(away: Away, tmp_path: Path, ledger: Store) -> None:
    """LevelDB syncs the log that it writes to, and not the one before: a power cut could take that one alone."""
    logs: dict[str, int] = {}

    class Watched(LevelDBStore):
        def write(self, batch: Batch, sync: bool = True) -> None:
            if batch.get(HEAD):
                logs[self._path.name] = sum(each.stat().st_size for each in self._path.glob("*.log"))
            super().write(batch, sync)

    for name, more in ((INCREMENT, {}), (LEDGER, {"own_store": None})):
        caught = catching_up(tmp_path / name, away, Peers(away.world), ledger, open_store=Watched, **more)
        assert await run(caught)
        assert DataFiles().size_bytes(tmp_path / name / STAGING / name) > 100_000
    assert sorted(logs) == [INCREMENT, LEDGER]
    assert max(logs.values()) < 10_000


async def test_an_increment_without_room_for_two_copies_never_replaces_a_working_ledger(
    away: Away, tmp_path: Path, ledger: Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    free = [0, 0, 1 << 40]
    monkeypatch.setattr(DataFiles, "free_bytes", lambda *_: free.pop(0))
    caught = catching_up(tmp_path, away, Peers(away.world), ledger)
    assert await run(caught)
    assert not free
    check_adopted(tmp_path, away, ledger)

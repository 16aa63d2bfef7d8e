"""Honest and dishonest snapshot servers, and helpers that run a catch-up against them."""

import asyncio
from collections.abc import AsyncGenerator, Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest

from comity._consensus import Configuration, Membership
from comity._ledger.chain.chain import Chain
from comity._ledger.store.interface import MemoryStore, Store
from comity._ledger.store.leveldb import LevelDBStore
from comity._ledger.tlog.policy import Policy
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.ordering.raft_store import membership_from_bytes, membership_to_bytes
from comity._nodes.validator.statesync import fetch as catch_up
from comity._nodes.validator.statesync import positions
from comity._nodes.validator.statesync import serve as catch_up_serving
from comity._nodes.validator.statesync.fetch import SnapshotFetcher
from comity._nodes.validator.statesync.serve import SnapshotServer
from comity._nodes.validator.storage.install_snapshot import LEDGER, ORDER_BASE, STAGING, RaftLogBase
from comity._nodes.validator.transport.fetching import FetchRefused, PeerFailed
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.snapshots import make_builder
from tests.support.nodes.builders import make_fetcher
from tests.support.waiting import until

NETWORK = bytes(32)
AUTHORITY_OF = {"kz-kgd-2": "kz-kgd", "cn-gacc-1": "cn-gacc", "cn-gacc-2": "cn-gacc"}
MEMBERS = membership_to_bytes(Membership(Configuration({"kz-kgd-1": "kz-kgd", "cn-gacc-1": "cn-gacc"})))
TERM = 4

Piece = peer_pb2.FetchPiece
Lie = Callable[[int, Piece], Piece | None]


@pytest.fixture(autouse=True)
def impatient(monkeypatch: pytest.MonkeyPatch) -> None:
    """Do not wait for peers: in these tests, a peer that lacks something never gets it."""
    for module, name in (
        (catch_up, "RETRY_S"),
        (catch_up, "DISK_RETRY_S"),
        (positions, "POSITION_WAIT_S"),
        (positions, "POSITION_POLL_S"),
        (catch_up_serving, "FINAL_WAIT_S"),
        (catch_up_serving, "FINAL_POLL_S"),
    ):
        monkeypatch.setattr(module, name, 0.001)


@pytest.fixture(scope="module")
def world() -> ToyChain:
    grown = ToyChain()
    grown.grow(60, statements=9)
    grown.chain.put_cosigned(grown.chain.size, grown.note())
    return grown


def honest(number: int, piece: Piece) -> Piece:
    return piece


class Peers:
    """Servers of one ledger. `lies` alter, drop or interrupt the n-th piece that a server sends."""

    def __init__(self, world: ToyChain, names: tuple[str, ...] = tuple(AUTHORITY_OF)) -> None:
        self.names = list(names)
        self.executor = ThreadPoolExecutor(1)
        self.lies: dict[str, Lie] = {}
        self.requests: list[tuple[str, peer_pb2.FetchRequest]] = []
        self.servers = {
            name: SnapshotServer(world.store, world.chain, NETWORK, lambda _: (TERM, MEMBERS), self.executor)
            for name in names
        }

    async def fetch(self, name: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[Piece]:
        request.network = NETWORK
        if not (request.HasField("position") or request.HasField("summaries")):
            self.requests.append((name, request))
        lie = self.lies.get(name, honest)
        pieces = self.servers[name].serve("kz-kgd-1", request)
        number = 0
        try:
            async for piece in pieces:
                told = lie(number, piece)
                number += 1
                if told is not None:
                    yield told
        except FetchRefused as error:
            raise PeerFailed(str(error)) from error
        finally:
            await pieces.aclose()

    def asked(self) -> list[str]:
        return [name for name, _ in self.requests]


def make_catch_up(
    data: Path,
    world: ToyChain,
    peers: Peers,
    own: Chain | None = None,
    open_store: Callable[[Path], Store] = LevelDBStore,
    policies: Callable[[], Sequence[Policy]] | None = None,
    **more: Any,
) -> SnapshotFetcher:
    return make_fetcher(
        data,
        open_store=open_store,
        make_builder=lambda store: make_builder(world, store),
        own=own or Chain.open(MemoryStore()),
        fetch=peers.fetch,
        peers=lambda: peers.names,
        authority="kz-kgd",
        authority_of=AUTHORITY_OF,
        decode_membership=membership_from_bytes,
        executor=peers.executor,
        writer=ThreadPoolExecutor(1),
        policies=policies,
        **{"files": DataFiles(), **more},
    )


async def run(catching_up: SnapshotFetcher, needed: int = 1, first: str | None = "cn-gacc-1") -> bool:
    """Run the catch-up to completion."""
    catching_up.need(needed, first)
    await catching_up.run()
    await catching_up.close()
    return catching_up.done.is_set()


async def trouble_of(catching_up: SnapshotFetcher, needed: int = 1) -> str:
    """Run the catch-up until it reports a problem, and return its latest one."""
    catching_up.need(needed, "cn-gacc-1")
    task = asyncio.create_task(catching_up.run())
    await until(lambda: catching_up.trouble is not None or catching_up.done.is_set())
    assert not catching_up.done.is_set()
    task.cancel()
    with suppress(asyncio.CancelledError):
        await task
    await catching_up.close()
    return catching_up.trouble


def check(data: Path, world: ToyChain) -> None:
    store = LevelDBStore(data / STAGING / LEDGER)
    chain = Chain.open(store, thorough=True)
    assert (chain.size, chain.root, chain.applied) == (world.chain.size, world.chain.root, world.chain.applied)
    assert RaftLogBase.decode(store.get(ORDER_BASE) or b"") == RaftLogBase(world.chain.applied, TERM, MEMBERS)
    store.close()

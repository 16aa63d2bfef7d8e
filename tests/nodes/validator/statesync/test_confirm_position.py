"""A snapshot position confirmed only by the other authority is later confirmed by our own, or the validator halts."""

import asyncio
from collections.abc import AsyncGenerator
from hashlib import sha256
from pathlib import Path

import pytest

from comity._ledger.errors import UnknownDurableState
from comity._ledger.store.interface import MemoryStore
from comity._ledger.store.leveldb import LevelDBStore
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.statesync.confirm_position import PositionConfirmer
from comity._nodes.validator.storage.install_snapshot import LEDGER, STAGING, UNCONFIRMED, SnapshotPosition
from comity._nodes.validator.transport.fetching import PeerFailed
from tests.nodes.validator.statesync.fetch_support import MEMBERS, TERM, Peers, make_catch_up, run
from tests.support.harnesses.toy_chain import ToyChain

PLACE = SnapshotPosition(40, 3, sha256(b"members").digest(), 12)
Position = peer_pb2.Position


@pytest.fixture
def world() -> ToyChain:
    grown = ToyChain()
    grown.grow(5, statements=9)
    grown.chain.put_cosigned(grown.chain.size, grown.note())
    return grown


def said(verdict: peer_pb2.Position.Verdict, term: int = 3, members: bytes = b"members") -> Position:
    return Position(verdict=verdict, order_term=term, membership_sha256=sha256(members).digest())


class Colleagues:
    """What each colleague says when asked, in turn; None: it cannot be reached."""

    def __init__(self, *answers: Position | None) -> None:
        self.answers = list(answers)
        self.asked: list[peer_pb2.PositionQuery] = []
        self.halted: list[str] = []

    async def fetch(self, name: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[peer_pb2.FetchPiece]:
        self.asked.append(request.position)
        answer = self.answers.pop(0)
        if answer is None:
            raise PeerFailed("cannot be reached")
        yield peer_pb2.FetchPiece(position=answer)

    def of(self, store: MemoryStore) -> PositionConfirmer:
        names = [f"kz-kgd-{number}" for number in range(2, 2 + len(self.answers))]
        return PositionConfirmer(store, fetch=self.fetch, colleagues=lambda: names, halt=self.halted.append)


def unconfirmed() -> MemoryStore:
    store = MemoryStore()
    store.write({UNCONFIRMED: PLACE.encode()})
    return store


async def test_confirmation_by_our_own_authority_is_recorded_permanently() -> None:
    store = unconfirmed()
    colleagues = Colleagues(None, said(Position.UNKNOWN), said(Position.YES))
    corroboration = colleagues.of(store)
    assert "position 40 of the Raft log: start one" in str(corroboration)
    await corroboration.run()
    assert corroboration.place is None
    assert store.get(UNCONFIRMED) is None
    assert [(query.applied, query.height) for query in colleagues.asked] == [(40, 12)] * 3
    assert not colleagues.halted


@pytest.mark.parametrize(
    "answer", [said(Position.NO), said(Position.YES, term=4), said(Position.YES, members=b"others")]
)
async def test_a_contradiction_halts_the_validator_and_leaves_the_position_unconfirmed(answer: Position) -> None:
    store = unconfirmed()
    colleagues = Colleagues(answer)
    await colleagues.of(store).run()
    assert (
        "kz-kgd-2, of our own authority, contradicts position 40 of the Raft log at height 12" in colleagues.halted[0]
    )
    assert store.get(UNCONFIRMED) == PLACE.encode()


async def test_it_keeps_retrying_while_no_validator_of_our_authority_responds() -> None:
    corroboration = Colleagues().of(unconfirmed())
    task = asyncio.create_task(corroboration.run())
    await asyncio.sleep(0)
    assert not task.done()
    task.cancel()
    assert corroboration.place == PLACE


def test_an_unreadable_record_prevents_startup() -> None:
    store = MemoryStore()
    store.write({UNCONFIRMED: b"\xff"})
    with pytest.raises(UnknownDurableState, match="record of an unconfirmed snapshot cannot be read"):
        Colleagues().of(store)


@pytest.mark.parametrize(
    ("peers", "alone"), [(("cn-gacc-1",), True), (("cn-gacc-1", "kz-kgd-2"), False), (("kz-kgd-2", "cn-gacc-1"), False)]
)
async def test_the_unconfirmed_marker_is_stored_with_the_new_ledger(
    world: ToyChain, tmp_path: Path, peers: tuple[str, ...], alone: bool
) -> None:
    assert await run(make_catch_up(tmp_path, world, Peers(world, peers)))
    store = LevelDBStore(tmp_path / STAGING / LEDGER)
    stored = store.get(UNCONFIRMED)
    store.close()
    place = SnapshotPosition(world.chain.applied, TERM, sha256(MEMBERS).digest(), world.chain.height)
    assert stored == (place.encode() if alone else None)

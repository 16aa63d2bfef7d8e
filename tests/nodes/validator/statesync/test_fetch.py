"""Catching up from peers that may be dishonest or crash: what is accepted, what is refused, and who is tried next."""

import asyncio
import dataclasses
from collections.abc import AsyncGenerator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from comity._consensus import Configuration, Membership
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.snapshot import SnapshotDescriptor
from comity._ledger.errors import UnknownDurableState
from comity._ledger.merkle import TILE_WIDTH
from comity._ledger.store.interface import Batch, MemoryStore, StoreUnavailable, check_batch
from comity._ledger.store.leveldb import LevelDBStore
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.ordering.raft_store import membership_to_bytes
from comity._nodes.validator.statesync import positions
from comity._nodes.validator.statesync import serve as catch_up_serving
from comity._nodes.validator.statesync.serve import SnapshotServer
from comity._nodes.validator.storage.install_snapshot import LEDGER, STAGING
from comity._nodes.validator.transport.fetching import FetchRefused, PeerFailed
from tests.nodes.validator.statesync.fetch_support import (
    MEMBERS,
    NETWORK,
    TERM,
    Peers,
    Piece,
    check,
    impatient,
    make_catch_up,
    run,
    trouble_of,
    world,
)
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.waiting import PATIENCE_S, until

__all__ = ["impatient", "world"]  # fixtures


async def test_a_snapshot_is_fetched_from_the_leader_if_our_authority_confirms_its_position(
    world: ToyChain, tmp_path: Path
) -> None:
    peers = Peers(world)
    catching_up = make_catch_up(tmp_path, world, peers)
    assert str(catching_up) == "a snapshot: looking for a peer"
    assert await run(catching_up, needed=world.chain.applied)
    assert peers.asked() == ["cn-gacc-1"]
    check(tmp_path, world)


async def test_a_snapshot_cosigned_by_new_members_is_accepted_once_they_are_known(
    world: ToyChain, tmp_path: Path
) -> None:
    """Whoever was away while validators were exchanged begins with the members of before, and refuses everybody."""
    of_now = parse_policy(world.policy())
    of_before = dataclasses.replace(of_now, witnesses=parse_policy(ToyChain(seed="before").policy()).witnesses)
    known = [of_before]
    catching_up = make_catch_up(tmp_path, world, Peers(world), policies=lambda: list(known))
    catching_up.need(1)
    running = asyncio.create_task(catching_up.run())
    async with asyncio.timeout(PATIENCE_S):
        await until(lambda: catching_up.refused)
        assert "quorum_not_met" in (catching_up.trouble or "")
        known.append(of_now)
        await running
    check(tmp_path, world)


async def test_verified_data_is_kept_when_the_peer_dies_and_another_resumes(world: ToyChain, tmp_path: Path) -> None:
    peers = Peers(world)

    def die(number: int, piece: Piece) -> Piece:
        if number == 4:  # a beginning, hashes, two bundles
            raise PeerFailed("connection lost")
        return piece

    peers.lies["cn-gacc-1"] = die
    assert await run(make_catch_up(tmp_path, world, peers))
    assert peers.asked()[0] == "cn-gacc-1"
    assert [request.hashes_from for _, request in peers.requests] == [0, 2]
    check(tmp_path, world)


async def test_verified_data_survives_a_restart(world: ToyChain, tmp_path: Path) -> None:
    peers = Peers(world, ("cn-gacc-1", "kz-kgd-2"))
    stuck = asyncio.Event()

    def stall(number: int, piece: Piece) -> Piece:
        if number == 3:
            stuck.set()
            raise PeerFailed("connection lost")
        return piece

    peers.lies = dict.fromkeys(peers.names, stall)
    first = make_catch_up(tmp_path, world, peers)
    first.need(1)
    task = asyncio.create_task(first.run())
    await stuck.wait()
    task.cancel()
    with suppress(asyncio.CancelledError):
        await task
    await first.close()
    peers.lies, peers.requests = {}, []
    assert await run(make_catch_up(tmp_path, world, peers))
    assert peers.requests[0][1].hashes_from >= 1
    check(tmp_path, world)


@pytest.mark.parametrize("which", ["beginning", "hashes", "bundle", "state"])
async def test_a_peer_that_alters_a_piece_is_refused_and_another_is_tried(
    world: ToyChain, tmp_path: Path, which: str
) -> None:
    peers = Peers(world)

    def alter(number: int, piece: Piece) -> Piece:
        altered = Piece()
        altered.CopyFrom(piece)
        if which == "beginning" and piece.HasField("beginning"):
            descriptor = SnapshotDescriptor.decode(piece.beginning.descriptor)
            altered.beginning.descriptor = dataclasses.replace(descriptor, state_root=bytes(32)).encode()
        elif which == "hashes" and piece.HasField("hashes"):
            altered.hashes = piece.hashes[::-1]
        elif which == "bundle" and piece.HasField("bundle"):
            altered.bundle.data = piece.bundle.data[:-1] + bytes((piece.bundle.data[-1] ^ 1,))
        elif which == "state" and piece.HasField("state"):
            altered.state = piece.state[:-1] + bytes((piece.state[-1] ^ 1,))
        return altered

    peers.lies["cn-gacc-1"] = alter
    catching_up = make_catch_up(tmp_path, world, peers)
    assert await run(catching_up)
    assert catching_up.refused == 1
    assert peers.asked() == ["cn-gacc-1", "kz-kgd-2"]
    check(tmp_path, world)


class SmallDisk(LevelDBStore):
    """Takes so many bytes, and then nothing at all."""

    room_bytes = 2 * 1024 * 1024

    def write(self, batch: Batch, sync: bool = True) -> None:
        self.room_bytes -= check_batch(batch)
        if self.room_bytes < 0:
            raise StoreUnavailable("the disk is full")
        super().write(batch, sync)


async def test_a_peer_that_fills_the_disk_with_state_is_abandoned_and_the_space_is_freed(
    world: ToyChain, tmp_path: Path
) -> None:
    records = {sha256(name).digest(): name for name in (b"junk/%d" % number for number in range(40))}
    names = [records[path] for path in sorted(records)]
    junk = [
        b"".join(
            (2 + len(name) + 64_000).to_bytes(4, "big") + len(name).to_bytes(2, "big") + name + bytes(64_000)
            for name in some
        )
        for some in (names[:20], names[20:])
    ]
    peers = Peers(world)
    peers.lies["cn-gacc-1"] = lambda _, piece: (
        Piece(state=junk.pop(0)) if junk and piece.WhichOneof("piece") in ("state", "end") else piece
    )
    catching_up = make_catch_up(tmp_path, world, peers, open_store=SmallDisk)
    freed: list[bool] = []
    taking = catching_up._try_peer

    async def take(peer: str) -> None:
        freed.append(not (tmp_path / STAGING / LEDGER).exists())
        await taking(peer)

    catching_up._try_peer = take  # type: ignore[method-assign]
    assert await run(catching_up)
    assert len(set(peers.asked())) == 2
    assert freed == [True, True]
    check(tmp_path, world)


@pytest.mark.parametrize("what", ["applied", "term", "membership"])
async def test_a_false_raft_log_position_is_contradicted_by_the_other_authority(
    world: ToyChain, tmp_path: Path, what: str
) -> None:
    peers = Peers(world)

    def lie(number: int, piece: Piece) -> Piece:
        if not piece.HasField("beginning"):
            return piece
        beginning = piece.beginning
        if what == "applied":
            descriptor = SnapshotDescriptor.decode(beginning.descriptor)
            lied = dataclasses.replace(descriptor, applied=descriptor.applied - 1).encode()
            return Piece(beginning=peer_pb2.FetchBeginning(descriptor=lied, order_term=TERM, membership=MEMBERS))
        liars = membership_to_bytes(Membership(Configuration({"cn-gacc-1": "kz-kgd", "cn-gacc-2": "cn-gacc"})))
        return Piece(
            beginning=peer_pb2.FetchBeginning(
                descriptor=beginning.descriptor,
                order_term=TERM + 9 if what == "term" else TERM,
                membership=liars if what == "membership" else MEMBERS,
            )
        )

    peers.lies["cn-gacc-1"] = lie
    catching_up = make_catch_up(tmp_path, world, peers)
    assert await run(catching_up)
    assert catching_up.refused == 1
    check(tmp_path, world)


async def test_one_contradicting_validator_blocks_nothing_if_another_of_its_authority_confirms(
    world: ToyChain, tmp_path: Path
) -> None:
    peers = Peers(world)
    no = Piece(position=peer_pb2.Position(verdict=peer_pb2.Position.NO))
    peers.lies["cn-gacc-1"] = lambda _, piece: no if piece.HasField("position") else piece
    catching_up = make_catch_up(tmp_path, world, peers)
    assert await run(catching_up, first="kz-kgd-2")
    assert (catching_up.refused, peers.asked()) == (0, ["kz-kgd-2"])
    check(tmp_path, world)


async def test_an_unresponsive_validator_is_skipped_for_another_of_its_authority(
    world: ToyChain, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(positions, "POSITION_ANSWER_S", 0.01)
    peers = Peers(world)
    fetch = peers.fetch

    async def silent(name: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[Piece]:
        if name == "cn-gacc-1":
            await asyncio.Event().wait()
        async for piece in fetch(name, request):
            yield piece

    peers.fetch = silent  # type: ignore[method-assign]
    async with asyncio.timeout(PATIENCE_S):
        assert await run(make_catch_up(tmp_path, world, peers), first="kz-kgd-2")
    check(tmp_path, world)


async def test_confirmation_by_one_authority_alone_is_not_enough(world: ToyChain, tmp_path: Path) -> None:
    peers = Peers(world, ("kz-kgd-2",))
    assert "no validator of cn-gacc confirms" in await trouble_of(make_catch_up(tmp_path, world, peers))


async def test_the_other_authority_is_trusted_if_none_of_our_validators_is_reachable(
    world: ToyChain, tmp_path: Path
) -> None:
    """What it could lie about decides elections, not what is final; and there may be no colleague any more."""
    assert await run(make_catch_up(tmp_path, world, Peers(world, ("cn-gacc-1",))))


async def test_entries_that_the_present_ledger_has_are_not_sent(world: ToyChain, tmp_path: Path) -> None:
    store = MemoryStore()
    store.write(dict(world.store.iterate(b"", b"\xff")))
    peers = Peers(world)
    assert await run(make_catch_up(tmp_path, world, peers, Chain.open(store)))
    request = peers.requests[0][1]
    assert (request.hashes_from, request.bundles_from) == (0, world.chain.size // TILE_WIDTH)
    check(tmp_path, world)


async def test_a_local_ledger_that_differs_from_the_cosigned_log_stops_the_validator(
    world: ToyChain, tmp_path: Path
) -> None:
    other = ToyChain(seed="other")
    other.grow(40, statements=9)
    catching_up = make_catch_up(tmp_path, world, Peers(world), other.chain)
    with pytest.raises(UnknownDurableState, match="keep the folder as evidence"):
        await run(catching_up)


async def test_a_peer_that_is_behind_the_needed_index_is_not_used(world: ToyChain, tmp_path: Path) -> None:
    needed = world.chain.applied + 1
    assert f"expected {needed}" in await trouble_of(make_catch_up(tmp_path, world, Peers(world)), needed)


async def test_a_false_snapshot_notice_is_dropped_once_the_raft_log_advances(
    tmp_path: Path,
) -> None:
    world, behind = ToyChain(), ToyChain(seed="own")
    behind.grow(2)
    catching_up = make_catch_up(tmp_path, world, Peers(world, ()), behind.chain)
    catching_up.need(2**60, "cn-gacc-1")
    task = asyncio.create_task(catching_up.run())
    await asyncio.sleep(0)
    assert catching_up.wanted
    behind.grow(1)
    await until(lambda: not catching_up.wanted)
    assert not catching_up.done.is_set()
    task.cancel()
    with suppress(asyncio.CancelledError):
        await task


async def test_pieces_in_an_invalid_order_are_refused(world: ToyChain, tmp_path: Path) -> None:
    for dropped in ("beginning", "hashes", "bundle", "end"):
        peers = Peers(world)
        seen: list[int] = []

        def drop(number: int, piece: Piece, dropped: str = dropped, seen: list[int] = seen) -> Piece | None:
            if piece.WhichOneof("piece") == dropped and not seen:
                seen.append(number)
                return None
            return piece

        peers.lies["cn-gacc-1"] = drop
        catching_up = make_catch_up(tmp_path / dropped, world, peers)
        assert await run(catching_up)
        assert len(peers.requests) == 2
        check(tmp_path / dropped, world)


# --- who serves -----------------------------------------------------------------------------------------------------


def server_of(world: ToyChain, **more: Any) -> SnapshotServer:
    return SnapshotServer(world.store, world.chain, NETWORK, lambda _: (TERM, MEMBERS), ThreadPoolExecutor(1), **more)


async def test_a_position_is_confirmed_only_for_the_height_that_followed_it(world: ToyChain) -> None:
    server = server_of(world)
    applied, height = world.chain.applied, world.chain.height
    position = peer_pb2.Position
    for query, verdict in (
        ((applied, height), position.YES),
        ((applied - 1, height - 1), position.YES),
        ((0, 0), position.YES),
        ((applied - 1, height), position.NO),
        ((applied, height - 1), position.NO),
        ((applied, height + 1), position.NO),
        ((applied + 1, height), position.UNKNOWN),
        ((applied + 1, height + 1), position.UNKNOWN),
    ):
        assert (server.position(*query).verdict, query) == (verdict, query)
    known = server.position(applied, height)
    assert (known.order_term, len(known.membership_sha256)) == (TERM, 32)
    forgetful = SnapshotServer(world.store, world.chain, NETWORK, lambda _: None, ThreadPoolExecutor(1))
    assert forgetful.position(applied, height).verdict == position.UNKNOWN


async def test_repeated_requests_for_a_non_final_state_share_one_session(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(catch_up_serving, "FINAL_WAIT_S", 1e9)
    young = ToyChain()
    young.grow(2)
    server = server_of(young)
    request = peer_pb2.FetchRequest(network=NETWORK)
    asked = [asyncio.ensure_future(anext(server.serve("a", request))) for _ in range(20)]
    for each in asked[:-1]:
        with pytest.raises(FetchRefused, match="newer session"):
            await each
    young.chain.put_cosigned(young.chain.size, young.note())
    assert (await asked[-1]).HasField("beginning")


async def test_two_dishonest_peers_cannot_take_the_session_of_another_party(world: ToyChain) -> None:
    """Each takes a piece now and then, so that its session never ends."""
    parties = {"kz-kgd-1": "kz-kgd", "kz-kgd-2": "kz-kgd", "cn-gacc-1": "cn-gacc"}
    server = server_of(world, party_of=parties.__getitem__)
    request = peer_pb2.FetchRequest(network=NETWORK)
    first, second, honest = (server.serve(peer, request) for peer in parties)
    assert (await anext(first)).HasField("beginning")
    with pytest.raises(FetchRefused, match="kz-kgd-1, of the same party, is being served"):
        await anext(second)
    assert (await anext(honest)).HasField("beginning")
    await first.aclose()
    again = server.serve("kz-kgd-2", request)
    assert (await anext(again)).HasField("beginning")
    for session in (honest, again):
        await session.aclose()


async def test_sessions_are_few_and_one_for_each_peer(world: ToyChain) -> None:
    server = server_of(world)
    request = peer_pb2.FetchRequest(network=NETWORK)
    first, second, other, third = (server.serve(peer, request) for peer in ("a", "b", "o", "c"))
    assert (await anext(first)).HasField("beginning")
    assert (await anext(second)).HasField("beginning")
    assert (await anext(other)).HasField("beginning")
    with pytest.raises(FetchRefused, match="3 other peers"):
        await anext(third)
    await other.aclose()
    again = server.serve("a", request)
    assert (await anext(again)).HasField("beginning")
    with pytest.raises(FetchRefused, match="newer session"):
        async for _ in first:
            pass
    assert server.sessions == 2
    await second.aclose()
    await again.aclose()
    assert server.sessions == 0


async def test_another_network_an_invalid_start_and_a_non_final_state_are_refused(world: ToyChain) -> None:
    server = server_of(world)
    for request, why in (
        (peer_pb2.FetchRequest(network=b"\x01" * 32), "another network"),
        (peer_pb2.FetchRequest(network=NETWORK, bundles_from=10**9), "bundles from at most"),
        (peer_pb2.FetchRequest(network=NETWORK, hashes_from=1), "bundles from at most"),
    ):
        with pytest.raises(FetchRefused, match=why):
            await anext(server.serve("a", request))
    young = ToyChain()
    young.grow(2)
    with pytest.raises(FetchRefused, match="is final"):
        await anext(server_of(young).serve("a", peer_pb2.FetchRequest(network=NETWORK)))
    assert server.sessions == 0


@pytest.mark.parametrize(("receiver_s", "rest_s"), [(0.0, 1.0), (0.5, 0.5), (5.0, 0.0)])
async def test_a_sender_pauses_as_long_as_it_read_and_waiting_counts_as_a_pause(world, monkeypatch, receiver_s, rest_s):
    passed_s, rests_s = [], []

    async def read_for_a_second(_executor, function, *arguments):
        passed_s.append(1.0)
        return function(*arguments)

    async def sleep(seconds):
        rests_s.append(seconds)

    loop = SimpleNamespace(time=lambda: sum(passed_s), run_in_executor=read_for_a_second)
    by_hand = SimpleNamespace(get_running_loop=lambda: loop, sleep=sleep)
    monkeypatch.setattr("comity._nodes.validator.statesync.serve.asyncio", by_hand)
    monkeypatch.setattr("comity._nodes.validator.statesync.serve.READ_BATCH_BYTES", 1)
    async for _ in Peers(world).fetch("cn-gacc-1", peer_pb2.FetchRequest()):
        passed_s += [receiver_s]
    assert set(rests_s) == {rest_s}


def test_a_sender_reads_small_pieces_in_one_batch_and_never_much_more_than_its_limit():
    piece = Piece(bundle=peer_pb2.BundlePiece(data=bytes(catch_up_serving.READ_BATCH_BYTES // 4)))
    pieces = iter([piece] * 9)
    assert [len(catch_up_serving._read_some(pieces)) for _ in range(4)] == [4, 4, 1, 0]


@pytest.mark.parametrize("altered", [False, True])
async def test_the_last_bundle_before_a_sender_dies_is_verified_and_kept_or_refused(world, tmp_path, altered):
    bundles = []

    def dies_after_a_bundle(number, piece):
        if bundles:
            raise PeerFailed("it has died")
        if piece.HasField("bundle"):
            bundles.append(piece)
            if altered:
                piece.bundle.data = piece.bundle.data[:-1] + bytes([piece.bundle.data[-1] ^ 1])
        return piece

    peers = Peers(world)
    peers.lies["cn-gacc-1"] = dies_after_a_bundle
    catching_up = make_catch_up(tmp_path, world, peers)
    assert await run(catching_up)
    assert (catching_up.refused, peers.requests[1][1].bundles_from) == ((1, 0) if altered else (0, 1))
    check(tmp_path, world)


async def test_a_sender_that_stalls_after_an_invalid_bundle_does_not_block_shutdown(world, tmp_path):
    peers, silent = Peers(world), asyncio.Event()
    honestly = peers.fetch

    async def fetch(name, request):
        async for piece in honestly(name, request):
            if piece.HasField("bundle") and not silent.is_set():
                yield Piece(bundle=peer_pb2.BundlePiece(data=b"no bundle"))
                silent.set()
                await asyncio.Event().wait()
            yield piece

    peers.fetch = fetch
    catching_up = make_catch_up(tmp_path, world, peers)
    catching_up.need(1)
    task = asyncio.create_task(catching_up.run())
    await silent.wait()
    task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await task
    await catching_up.close()

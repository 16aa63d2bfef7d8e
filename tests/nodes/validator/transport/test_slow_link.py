"""Real gRPC streams over a slow, long or one-way link."""

import asyncio
import contextlib
import dataclasses
import random
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from comity._nodes.config import LinkSettings, load_validator_config
from comity._nodes.proto import peer_pb2
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.transport.fetching import FetchRefused, PeerFailed
from comity._nodes.validator.transport.peers import PeerTransport
from comity._nodes.validator.transport.streams import DEAD_S
from tests.support.harnesses.validator_processes import AUTHORITIES, ORIGIN, until
from tests.support.nodes.slow_link import SlowLink
from tests.support.waiting import PATIENCE_S

KZ, CN = "kz-kgd-1", "cn-gacc-1"
PIECES = [random.Random(number).randbytes(20_000) for number in range(30)]


class Pair:
    """One validator's transport on each side of a link."""

    def __init__(self) -> None:
        self.ends: dict[str, PeerTransport] = {}
        self.heard: dict[str, list[peer_pb2.Envelope]] = {KZ: [], CN: []}
        self.disconnections: list[str] = []
        self.serving = 0

    async def serve(self, _peer: str, request: peer_pb2.FetchRequest) -> AsyncIterator[peer_pb2.FetchPiece]:
        if request.hashes_from:
            raise FetchRefused("not from there")
        self.serving += 1
        try:
            for piece in PIECES:
                yield peer_pb2.FetchPiece(state=piece)
        finally:
            self.serving -= 1

    async def connected(self) -> bool:
        return self.ends[KZ].connected() == [CN] and self.ends[CN].connected() == [KZ]

    async def exchange(self) -> None:
        """Wait until a new message has crossed in each direction."""
        for heard in self.heard.values():
            heard.clear()

        async def crossed() -> bool:
            self.ends[KZ].send(CN, query())
            self.ends[CN].send(KZ, query())
            return all(self.heard.values())

        await until(crossed)

    def status(self, name: str):
        return next(each for each in self.ends[name].statuses() if each.validator in (KZ, CN))


def query() -> peer_pb2.Envelope:
    return peer_pb2.Envelope(cosignature_query=peer_pb2.CosignatureQuery(final_size=1))


@contextlib.asynccontextmanager
async def pair(folder: Path, link: SlowLink, dialling=None, *, cn_dials: bool = True) -> AsyncIterator[Pair]:
    network = init_network(folder / "net", origin=ORIGIN, authorities=AUTHORITIES, validators_per_authority=2)
    made = Pair()
    with link:
        link.connect(network, dialling)
        for name in (KZ, CN):
            config = load_validator_config(network.directory / "validators" / name / "validator.toml")
            others = tuple(peer for peer in config.peers if peer.name in (KZ, CN))
            made.ends[name] = PeerTransport(
                dataclasses.replace(config, peers=others, line=LinkSettings(dial=cn_dials or name == KZ)),
                bytes(32),
                lambda _, envelope, name=name: made.heard[name].append(envelope),
                on_unreachable=made.disconnections.append,
                serve_fetch=made.serve,
            )
            await made.ends[name].start()
        try:
            await until(made.connected)
            yield made
        finally:
            for end in made.ends.values():
                await end.stop()


async def test_validators_connect_at_a_round_trip_of_one_second_and_report_it(tmp_path: Path) -> None:
    async with pair(tmp_path, SlowLink(1000)) as made:
        await made.exchange()

        async def measured() -> bool:
            return all(1000 <= (made.status(name).round_trip_ms or 0) < 1500 for name in (KZ, CN))

        await until(measured)
        assert made.status(KZ).sent_bytes > 0
        assert made.status(KZ).received_bytes > 0


async def test_urgent_messages_overtake_a_large_block(tmp_path: Path) -> None:
    async with pair(tmp_path, SlowLink(50, 4_000_000)) as made:
        large = peer_pb2.Envelope(proposals=peer_pb2.Proposals(statements=PIECES))
        made.ends[KZ].send(CN, large)
        await asyncio.sleep(0)
        made.ends[KZ].send(CN, query())

        async def both() -> bool:
            return len(made.heard[CN]) == 2

        await until(both)
        assert made.heard[CN] == [query(), large]


@pytest.mark.parametrize("cn_dials", [True, False], ids=["firewall", "setting"])
async def test_one_direction_of_dialling_carries_messages_and_snapshots_both_ways(
    tmp_path: Path, cn_dials: bool
) -> None:
    async with pair(tmp_path, SlowLink(), ["kz-kgd"] if cn_dials else None, cn_dials=cn_dials) as made:
        await made.exchange()
        assert (made.status(KZ).direction, made.status(CN).direction) == ("outgoing", "incoming")
        for name, other in ((KZ, CN), (CN, KZ)):
            assert made.ends[name].unreachable() == {}
            assert [piece.state async for piece in made.ends[name].fetch(other, peer_pb2.FetchRequest())] == PIECES
        with pytest.raises(PeerFailed, match="not from there"):
            await anext(made.ends[CN].fetch(KZ, peer_pb2.FetchRequest(hashes_from=1)))


async def test_a_snapshot_in_the_tunnel_is_released_when_it_is_abandoned_or_the_connection_breaks(
    tmp_path: Path,
) -> None:
    link = SlowLink(20)
    async with pair(tmp_path, link, ["kz-kgd"]) as made:

        async def released() -> bool:
            return made.serving == 0

        pieces = made.ends[CN].fetch(KZ, peer_pb2.FetchRequest())
        await anext(pieces)
        assert made.serving == 1
        await pieces.aclose()
        await until(released)
        pieces = made.ends[CN].fetch(KZ, peer_pb2.FetchRequest())
        await anext(pieces)
        link.reset()
        with pytest.raises(PeerFailed):
            _ = [piece async for piece in pieces]
        await until(released)
        await made.exchange()


async def test_a_silently_dropped_connection_is_noticed_by_both_ends_and_replaced(tmp_path: Path) -> None:
    assert DEAD_S < 10
    link = SlowLink(20)
    async with pair(tmp_path, link, ["kz-kgd"]) as made:
        await made.exchange()
        link.down = True

        async def noticed() -> bool:
            return set(made.disconnections) == {KZ, CN}

        # gRPC alone takes more than a minute.
        await until(noticed, timeout_s=PATIENCE_S)
        link.down = False
        link.reset()
        await made.exchange()

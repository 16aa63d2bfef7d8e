"""A snapshot inside a stream arrives whole and in order, or fails."""

import asyncio
from unittest.mock import Mock

import pytest

from comity._nodes.proto.peer_pb2 import Envelope, FetchPiece, FetchRequest
from comity._nodes.validator.transport import fetch_tunnel

PIECES = [FetchPiece(state=bytes([number])) for number in range(20)]


async def serve(*_):
    for piece in PIECES:
        yield piece


async def settle():
    """Let every task that is ready run until it waits."""
    for _ in range(100):
        await asyncio.sleep(0)


@pytest.fixture
def send():
    return Mock()


@pytest.fixture
async def tunnel(send):
    tunnel = fetch_tunnel.FetchTunnel(send, serve, 0)
    yield tunnel
    await tunnel.close()


async def begin_fetch(tunnel):
    async def collect():
        return [piece async for piece in tunnel.fetch("peer", FetchRequest())]

    task = asyncio.create_task(collect())
    await settle()
    return task


def request(number):
    return Envelope(fetch_call={"number": number, "request": {}, "credit": 1})


async def test_more_pieces_than_the_credit_arrive_in_order(tunnel, send):
    send.side_effect = tunnel.take
    assert (await begin_fetch(tunnel)).result() == PIECES


async def test_pieces_that_nobody_has_asked_for_are_dropped_and_the_gap_is_noticed(tunnel):
    tunnel.take("peer", Envelope(fetch_reply={"number": 1}))
    fetching = await begin_fetch(tunnel)
    for sequence, piece in enumerate(PIECES):
        tunnel.take("peer", Envelope(fetch_reply={"number": 1, "sequence": sequence, "piece": piece}))
    await settle()
    tunnel.take("peer", Envelope(fetch_reply={"number": 1, "sequence": len(PIECES)}))
    await settle()
    assert "a piece was lost" in str(fetching.exception())


async def test_a_lost_connection_ends_only_the_requests_of_its_peer(tunnel):
    for name in ("peer", "other"):
        tunnel.take(name, request(1))
    fetching = await begin_fetch(tunnel)
    tunnel.disconnected("peer")
    await settle()
    assert "the connection was lost" in str(fetching.exception())
    assert list(tunnel._served) == [("other", 1)]


async def test_neither_end_goes_on_after_a_message_that_could_not_be_sent(tunnel, send):
    send.return_value = False
    assert "no connection" in str((await begin_fetch(tunnel)).exception())
    tunnel.take("peer", request(1))
    await settle()
    assert "does not keep up" in send.call_args.args[1].fetch_reply.failure


async def test_a_peer_has_a_limited_number_of_requests(tunnel, send):
    for number in range(fetch_tunnel._SERVED_AT_ONCE + 1):
        tunnel.take("peer", request(number))
    assert send.call_args.args[1].fetch_reply.failure == "too many requests at once"

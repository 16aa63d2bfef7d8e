"""Which stream to a peer is used, when it is kept alive or closed, and what it sends and delivers."""

import asyncio
from unittest.mock import AsyncMock, Mock

import pytest

from comity._nodes.config import PeerEntry
from comity._nodes.proto.peer_pb2 import Envelope
from comity._nodes.validator.transport import stream_runner, streams
from comity._nodes.validator.transport.link import Link, LinkBroken
from comity._nodes.validator.transport.streams import Peer, Stream

MESSAGE = Envelope(cosignatures={"size": 7})


@pytest.fixture
def peer():
    return Peer(PeerEntry("b", "cn", None))


@pytest.fixture
def parts():
    return Mock(monotonic_s=float, take=lambda _, envelope: envelope.HasField("fetch_call"))


@pytest.fixture
def runner(parts):
    return stream_runner.StreamRunner(
        parts.deliver, parts, parts, on_connected=parts.connected, on_unreachable=parts.lost
    )


@pytest.mark.parametrize(("limit", "value"), [("QUEUE_MAX_BYTES", MESSAGE.ByteSize()), ("QUEUE_MAX_ENVELOPES", 1)])
def test_a_queue_is_limited_in_bytes_and_envelopes(monkeypatch, limit, value):
    monkeypatch.setattr(f"comity._nodes.validator.transport.link.{limit}", value)
    queue = Link(0)
    assert queue.put(MESSAGE)
    assert not queue.put(MESSAGE)


async def test_a_stream_is_kept_alive_and_closed_for_silence():
    stream = Stream(Link(0))
    for _ in range(streams._DEAD_CHECKS + 2):
        stream.check()
    assert stream.wake.is_set()
    assert stream.closed.done()


@pytest.mark.parametrize(("is_busy", "moves"), [(False, True), (True, False)])
async def test_sending_moves_to_the_lower_names_stream_only_when_nothing_can_be_reordered(peer, is_busy, moves):
    peer.accepted = Stream(Link(0))
    peer.check("c")
    peer.active = peer.accepted
    peer.check("a")
    peer.dialled = Stream(Link(0))
    if is_busy:
        peer.active.queue.put(MESSAGE)
    peer.check("a")
    assert peer.active is (peer.dialled if moves else peer.accepted)


async def test_the_status_describes_the_active_stream(peer):
    assert peer.status(None).round_trip_ms is None
    peer.dialled = Stream(Link(0))
    peer.dialled.queue.window.sample(0.2)
    peer.active = peer.dialled
    status = peer.status(None)
    assert status.direction == "outgoing"
    assert status.round_trip_ms == 200


async def test_a_stream_sends_what_is_queued_and_ends_with_the_error_of_its_write(runner, peer):
    stream = Stream(Link(0))
    stream.queue.put(MESSAGE)
    peer.dialled = stream
    with pytest.raises(ConnectionResetError):
        await runner.run(peer, stream, AsyncMock(side_effect=ConnectionResetError), asyncio.Event().wait)
    assert peer.dialled is None
    assert peer.active is None


async def test_a_second_stream_that_is_closed_leaves_the_first_active(runner, peer, parts):
    peer.dialled = Stream(Link(0))
    peer.active = peer.dialled
    peer.accepted = Stream(Link(0))
    peer.accepted.close("closed by us")
    with pytest.raises(LinkBroken, match="closed by us"):
        await runner.run(peer, peer.accepted, AsyncMock(), asyncio.Event().wait)
    assert peer.streams() == [peer.active]
    parts.connected.assert_not_called()


async def test_no_stream_becomes_active_during_the_shutdown(runner, peer, parts):
    runner.stopping = True
    peer.dialled = Stream(Link(0))
    await runner.run(peer, peer.dialled, AsyncMock(), AsyncMock())
    parts.connected.assert_not_called()


async def test_only_whole_envelopes_outside_the_tunnel_are_delivered(runner, peer, parts):
    link = Mock(Link, assemble=lambda chunk: chunk)
    await runner.take_frame(peer, Stream(link), Mock(chunks=[None, Envelope(fetch_call={}), MESSAGE]))
    parts.deliver.assert_called_once_with("b", MESSAGE)


async def test_a_long_delivery_lets_other_work_run(runner, parts):
    parts.monotonic_s = Mock(side_effect=range(10))
    asyncio.get_running_loop().call_soon(parts.other_work)
    await runner.deliver_all("b", [MESSAGE])
    parts.other_work.assert_called_once()


def test_the_second_error_of_an_ended_stream_is_not_left_for_asyncio_to_log():
    task = Mock(cancelled=bool)
    stream_runner._ignore_outcome(task)
    task.exception.assert_called_once()

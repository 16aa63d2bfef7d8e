"""Whom the transport dials, admits and reports. gRPC and TLS are scripted, so nothing here opens a socket."""

import asyncio
import contextlib
from unittest.mock import ANY, AsyncMock, MagicMock, Mock, call

import grpc
import pytest

from comity._nodes.config import PeerEntry
from comity._nodes.proto import peer_pb2
from comity._nodes.proto.peer_pb2 import Batch, Envelope, Welcome
from comity._nodes.validator.transport import grpc_calls, peers
from comity._nodes.validator.transport.certificates import PeerAuthenticationFailed
from comity._nodes.validator.transport.fetching import PeerFailed
from comity._nodes.validator.transport.link import Link
from comity._nodes.validator.transport.probe import MAX_PADDING_BYTES, ProbeService
from comity._nodes.validator.transport.protocol_versions import SUPPORTED_VERSIONS

PEER, COLLEAGUE = "cn-1", "kz-2"
ENTRIES = [PeerEntry(name, name[:2], None) for name in (PEER, COLLEAGUE)]
CAS = {"cn": b"cn", "kz": b"kz"}
NETWORK = b"network"
NEWEST = {"protocol_lowest": 1, "protocol_highest": SUPPORTED_VERSIONS.highest}
HELLO = Batch(sender=PEER, network=NETWORK, **NEWEST)


@pytest.fixture
def parts(monkeypatch):
    for name in ("RenewableCertificate", "certificate_expiry_ms", "open_channel", "fetch_directly"):
        monkeypatch.setattr(peers, name, MagicMock())
    parts = Mock(clock=Mock(monotonic_s=lambda: 100), config=Mock(authority="kz", authorities=(), peers=()))
    parts.config.name = "kz-1"
    parts.identify.return_value = PEER
    monkeypatch.setattr(
        peers, "PeerDirectory", lambda *_: Mock(identify=parts.identify, stranger=lambda _: (PEER, "cn"))
    )
    parts.membership = Mock(number=int, notes=lambda _: [b"our change"])
    parts.context = Mock(abort=AsyncMock(), write=AsyncMock())
    return parts


@pytest.fixture
async def transport(parts):
    transport = peers.PeerTransport(
        parts.config, NETWORK, parts.deliver, membership=parts.membership, clock=parts.clock
    )
    transport.set_peers(ENTRIES, {}, CAS)
    return transport


@pytest.fixture
def peer(transport):
    return transport._outgoing[PEER]


async def batches(*steps):
    """Yield each batch, and call each function between them."""
    for step in steps:
        if callable(step):
            step()
        else:
            yield step


async def refusal_of(transport, parts, *steps):
    await transport.receive(batches(*steps), parts.context)
    return parts.context.abort.call_args.args[1] if parts.context.abort.called else None


@pytest.mark.parametrize(
    ("entries", "cas", "is_closed"), [(ENTRIES, CAS, False), (ENTRIES, CAS | {"cn": b"new"}, True), ([], CAS, True)]
)
def test_a_connection_ends_with_its_peers_membership_or_ca(transport, peer, entries, cas, is_closed):
    peer.accepted = Mock()
    peer.task = Mock()
    transport.certificate_ends[PEER] = 1
    transport.set_peers(entries, {}, cas)
    assert peer.accepted.close.called == is_closed
    assert peer.task.cancel.called == is_closed
    assert bool(transport.certificate_ends) == bool(entries)


@pytest.mark.parametrize(("dials", "dialled"), [(True, [PEER, COLLEAGUE]), (False, [COLLEAGUE])])
async def test_a_new_colleague_is_always_dialled_and_the_other_side_only_if_allowed(transport, parts, dials, dialled):
    parts.config.line.dial = dials
    transport._server = AsyncMock()
    transport._keep_connected = AsyncMock()
    transport.set_peers(ENTRIES, {}, {})
    await transport.stop()
    assert [each.args[0].entry.name for each in transport._keep_connected.call_args_list] == dialled
    transport._server.stop.assert_called_once()


@pytest.mark.parametrize("name", [PEER, "stranger"])
def test_a_peer_without_a_stream_gets_nothing_however_recently_it_spoke(transport, name):
    transport._runner.last_received_s[name] = 100
    assert not transport.send(name, Envelope())
    assert not transport.reachable(name)
    assert transport.connected() == []
    assert transport.links() == {}


def test_a_silent_peer_with_a_full_queue_is_neither_reachable_nor_sent_to(transport, peer):
    peer.active = Mock(queue=Mock(put=lambda _: False))
    assert not transport.reachable(PEER)
    assert not transport.send(PEER, Envelope())


def test_our_own_refusal_of_a_peer_is_reported_in_its_words(transport, peer):
    transport._failed(peer.entry, PeerAuthenticationFailed("an impostor"))
    assert transport.unreachable() == {PEER: "an impostor"}


@pytest.mark.parametrize(
    ("is_distant", "dialled", "way"), [(True, "stream", "tunnel"), (False, None, "tunnel"), (False, "stream", "direct")]
)
async def test_a_snapshot_takes_the_tunnel_unless_the_peer_is_near_and_dialled(
    transport, peer, is_distant, dialled, way
):
    peer.active = Mock(queue=Mock(Link, distant=is_distant))
    peer.dialled = dialled
    transport._tunnel.fetch = lambda *_: batches("tunnel")
    peers.fetch_directly.return_value = batches("direct")
    assert [each async for each in transport.fetch(PEER, peer_pb2.FetchRequest())] == [way]


async def test_a_former_member_exchanges_neither_messages_nor_snapshots(transport, parts):
    transport.set_peers([], {}, CAS)
    with pytest.raises(PeerFailed, match="no longer a member"):
        await anext(transport.fetch(PEER, peer_pb2.FetchRequest()))
    await transport.serve_fetch(peer_pb2.FetchRequest(), parts.context)
    await refusal_of(transport, parts, HELLO)
    assert parts.context.abort.call_args_list == [call(grpc.StatusCode.PERMISSION_DENIED, ANY)] * 2


@pytest.fixture
def backoff(monkeypatch):
    """Ends the dialling with EOFError where it would pause."""
    backoff = Mock(next_s=Mock(side_effect=EOFError))
    monkeypatch.setattr(peers, "Backoff", lambda *_: backoff)
    return backoff


async def test_a_connection_that_has_lasted_is_dialled_again_at_once(transport, peer, parts, backoff):
    transport._stream = AsyncMock()
    parts.clock.monotonic_s = Mock(side_effect=[0, 60])
    with pytest.raises(EOFError):
        await transport._keep_connected(peer)
    transport._stream.assert_called_once()
    backoff.reset.assert_called_once()


@pytest.mark.parametrize("error", [asyncio.CancelledError, ZeroDivisionError])
async def test_a_cancelled_task_does_not_dial_again_whatever_grpc_raises(transport, peer, backoff, monkeypatch, error):
    monkeypatch.setattr(peers, "task_is_cancelled", lambda: True)
    transport._log = Mock()
    transport._stream = AsyncMock(side_effect=error)
    with contextlib.suppress(asyncio.CancelledError):
        await transport._keep_connected(peer)
    backoff.next_s.assert_not_called()


async def test_a_misuse_of_a_running_call_is_not_taken_for_its_end(transport, peer, monkeypatch):
    call = Mock(done=bool, wait_for_connection=AsyncMock(), write=Mock(side_effect=asyncio.InvalidStateError))
    monkeypatch.setattr(peers, "open_exchange", lambda _: call)
    with pytest.raises(asyncio.InvalidStateError):
        await transport._stream(peer, None)


def answering(*answers):
    return AsyncMock(read=AsyncMock(side_effect=[*answers, grpc.aio.EOF]))


@pytest.mark.parametrize("welcome", [grpc.aio.EOF, Welcome(name=COLLEAGUE, network=NETWORK), Welcome(name=PEER)])
async def test_only_the_dialled_peer_of_this_network_may_answer(transport, peer, welcome):
    with pytest.raises(PeerAuthenticationFailed):
        await transport._greet(peer, answering(welcome))


async def test_a_greeting_exchanges_changes_and_signatures(transport, peer, parts):
    peer.unknown_there = True
    exchange = answering(Welcome(name=PEER, network=NETWORK, signed={"size": 7}, membership=[b"theirs"], **NEWEST))
    await transport._greet(peer, exchange)
    assert exchange.write.call_args.args[0].envelopes[0].membership_notes.notes == [b"our change"]
    parts.deliver.assert_called_once_with(PEER, Envelope(cosignatures={"size": 7}))
    parts.membership.learn.assert_called_once_with(PEER, [b"theirs"])


async def test_a_peer_that_is_cut_off_is_heard_on_neither_stream(transport, peer, parts):
    transport.cut_off = lambda _: "cut off"
    assert await refusal_of(transport, parts, HELLO) == "cut off"
    with pytest.raises(PeerAuthenticationFailed):
        await transport._run_stream(peer, answering(Welcome()))


async def test_a_renewed_certificate_is_shown_on_new_connections(transport, peer, monkeypatch):
    monkeypatch.setattr(peers, "RENEWAL_CHECK_S", 0)
    transport._own.reload.side_effect = [True, False, EOFError]
    peer.dialled = Mock()
    with pytest.raises(EOFError):
        await transport._follow_renewals()
    peer.dialled.close.assert_called_once()


@pytest.mark.parametrize(
    ("networks", "is_news", "is_invited"),
    [([NETWORK], True, True), ([NETWORK], False, False), ([b"other"], True, False), ([], True, False)],
)
async def test_a_stranger_is_invited_again_only_if_its_changes_alter_our_membership(
    transport, parts, networks, is_news, is_invited
):
    parts.identify.side_effect = PeerAuthenticationFailed("unknown")
    if is_news:
        parts.membership.introduce = lambda *_: transport.set_peers(ENTRIES, {}, CAS)
    greetings = [Batch(network=each, envelopes=[{"membership_notes": {"notes": [b"change"]}}]) for each in networks]
    assert ("connect again" in await refusal_of(transport, parts, *greetings)) == is_invited


async def test_a_stream_replaces_the_earlier_one_and_delivers_until_it_ends(transport, peer, parts):
    earlier = Mock()
    transport._receiving[PEER] = earlier
    later = Batch(sender=PEER, frame={"chunks": [{"data": Envelope(proposals={}).SerializeToString()}]})
    assert await refusal_of(transport, parts, Batch(sender=PEER, network=NETWORK, signed={}, **NEWEST), later) is None
    earlier.cancel.assert_called_once()
    assert [each.args[1].WhichOneof("body") for each in parts.deliver.call_args_list] == ["cosignatures", "proposals"]
    assert peer.received_bytes == later.ByteSize()
    assert peer.accepted is None


async def test_a_stream_without_a_greeting_gets_no_welcome(transport, parts):
    assert await refusal_of(transport, parts) is None
    parts.context.write.assert_not_called()


async def test_a_batch_cannot_name_another_sender_than_its_certificate(transport, parts):
    assert "claims to be from" in await refusal_of(transport, parts, HELLO, Batch(sender=COLLEAGUE))


async def test_an_older_stream_of_a_peer_is_refused(transport, parts):
    assert "has taken over" in await refusal_of(transport, parts, HELLO, transport._receiving.clear, HELLO)


async def test_a_running_stream_is_authenticated_again_when_the_cas_change(transport, parts):
    parts.identify.side_effect = [PEER, PeerAuthenticationFailed("withdrawn")]
    assert (
        await refusal_of(transport, parts, HELLO, lambda: transport.set_peers(ENTRIES, {}, CAS), HELLO) == "withdrawn"
    )


async def test_the_cas_of_the_system_never_stand_in_for_an_authoritys(monkeypatch):
    monkeypatch.setattr(grpc_calls, "grpc", Mock())
    with pytest.raises(PeerAuthenticationFailed):
        await grpc_calls.open_channel(ENTRIES[0], b"", b"key", b"certificate").__aenter__()


async def test_a_direct_fetch_that_ends_with_an_error_is_a_failure(monkeypatch):
    answer = answering()
    answer.cancel = Mock()
    answer.details.return_value = "refused"
    monkeypatch.setattr(grpc_calls.peer_pb2_grpc, "PeerStub", lambda _: Mock(Fetch=lambda _: answer))
    with pytest.raises(PeerFailed, match="refused") as failed:
        await anext(grpc_calls.fetch_directly(MagicMock, None))
    assert not failed.value.has_shorter_log()


async def test_a_probe_cannot_ask_for_an_answer_of_any_size(parts):
    await ProbeService(NETWORK, parts.identify).Echo(Mock(reply_bytes=MAX_PADDING_BYTES + 1), parts.context)
    parts.context.abort.assert_called_once_with(grpc.StatusCode.INVALID_ARGUMENT, ANY)

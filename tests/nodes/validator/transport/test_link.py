"""Framing and flow control of one connection, without sockets."""

import random
import zlib

import pytest

from comity._consensus import MessageType
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.transport import link as framing
from comity._nodes.validator.transport.link import MAX_MESSAGE_BYTES, Lane, Link, LinkBroken, lane_of
from comity._nodes.validator.transport.window import INITIAL_WINDOW_BYTES, SMALLEST_WINDOW_BYTES, SendWindow

HEARTBEAT = peer_pb2.Envelope(raft=peer_pb2.RaftMessage(type=MessageType.HEARTBEAT, term=1))


def append(data: bytes) -> peer_pb2.Envelope:
    return peer_pb2.Envelope(raft=peer_pb2.RaftMessage(type=MessageType.APPEND, entries=[{"data": data}]))


def frames_of(link: Link, now_s: float = 1.0) -> list[peer_pb2.Frame]:
    return list(iter(lambda: link.next_frame(now_s), None))


def carry(source: Link, target: Link, now_s: float, delay_s: float) -> list[peer_pb2.Envelope]:
    arrived = []
    for frame in frames_of(source, now_s):
        target.receive(frame, now_s + delay_s)
        arrived += [envelope for envelope in map(target.assemble, frame.chunks) if envelope is not None]
    return arrived


def connected(round_trip_s: float) -> tuple[Link, Link]:
    near, far = Link(0), Link(0)
    carry(near, far, 0, round_trip_s / 2)
    carry(far, near, round_trip_s / 2, round_trip_s / 2)
    return near, far


@pytest.mark.parametrize("seed", range(10))
def test_every_envelope_arrives_once_and_in_the_order_of_its_lane(seed: int) -> None:
    rng = random.Random(seed)
    near, far = connected(0.2)
    sent, arrived = [], []
    for step in range(1, 60):
        for _ in range(rng.randrange(4) if step < 20 else 0):
            data = rng.choice((rng.randbytes, bytes))(rng.choice((0, 1, 600, 4096, 70_000)))
            piece = peer_pb2.Envelope(fetch_reply={"piece": {"state": data}})
            sent.append(rng.choice((append(data), piece, peer_pb2.Envelope(membership_change={"note": data}))))
            assert near.put(sent[-1])
        arrived += carry(near, far, step * 0.2, 0.1)
        carry(far, near, step * 0.2 + 0.1, 0.1)
    for lane in Lane:
        ours, theirs = ([each for each in side if lane_of(each, each.ByteSize()) is lane] for side in (sent, arrived))
        assert ours == theirs


def test_only_a_window_of_a_block_leaves_unacknowledged_and_a_heartbeat_does_not_wait() -> None:
    near, far = connected(0.2)
    near.put(append(random.Random(0).randbytes(1_000_000)))
    near.put(append(b""))
    assert INITIAL_WINDOW_BYTES <= sum(frame.ByteSize() for frame in frames_of(near)) < 1.3 * INITIAL_WINDOW_BYTES
    near.put(HEARTBEAT)
    (frame,) = frames_of(near)
    assert [far.assemble(chunk) for chunk in frame.chunks] == [HEARTBEAT]


@pytest.mark.parametrize(
    ("round_trip_s", "data", "compressed"),
    [(0.2, b"wheat " * 500, True), (0.2, random.Random(0).randbytes(3000), False), (0.001, b"wheat " * 500, False)],
    ids=["text", "noise", "one site"],
)
def test_messages_are_compressed_where_it_pays(round_trip_s: float, data: bytes, compressed: bool) -> None:
    near, _ = connected(round_trip_s)
    near.put(append(data))
    assert frames_of(near)[0].chunks[0].compressed is compressed


@pytest.mark.parametrize(
    "chunks",
    [
        [{"lane": len(Lane)}],
        [{"data": b"\xff\xff"}],
        [{"data": b"not zlib", "compressed": True}],
        [{"data": zlib.compress(HEARTBEAT.SerializeToString())[:-3], "compressed": True}],
        [{"data": zlib.compress(append(bytes(MAX_MESSAGE_BYTES)).SerializeToString(), 1), "compressed": True}],
        [{"data": bytes(MAX_MESSAGE_BYTES // 2 + 1), "more": True}] * 2,
    ],
    ids=["lane", "protobuf", "zlib", "truncated", "inflates too far", "never ends"],
)
def test_an_invalid_chunk_breaks_the_link(chunks: list[dict]) -> None:
    link = Link(0)
    with pytest.raises(LinkBroken):
        _ = [link.assemble(peer_pb2.Chunk(**chunk)) for chunk in chunks]


@pytest.mark.parametrize("acknowledged", [0, 2])
def test_an_acknowledgement_that_goes_back_or_too_far_breaks_the_link(acknowledged: int) -> None:
    near, _ = connected(0.2)
    with pytest.raises(LinkBroken):
        near.receive(peer_pb2.Frame(acknowledged=acknowledged), 1)


def run(window: SendWindow, start_s: float, seconds: float, base_s: float, bytes_per_s: int) -> float:
    """Keep a window full on a link, and return the last round trip."""
    now_s = start_s
    while now_s < start_s + seconds:
        round_trip_s = max(base_s, window.size_bytes / bytes_per_s)
        now_s += round_trip_s
        window.filled(now_s)
        window.sample(round_trip_s)
        window.end_round(now_s)
    return round_trip_s


def test_the_window_fills_the_link_with_a_short_queue_and_follows_changes_of_rate_and_route() -> None:
    window = SendWindow(0)
    assert 0.2 < run(window, 0, 10, 0.2, 1_250_000) < 0.35
    assert 0.2 < run(window, 10, 15, 0.2, 125_000) < 0.35
    run(window, 25, 8, 0.6, 125_000)
    assert window.size_bytes == SMALLEST_WINDOW_BYTES
    assert 0.6 < run(window, 33, 30, 0.6, 125_000) < 0.85


def test_a_window_that_is_not_used_shrinks_back() -> None:
    window = SendWindow(0)
    run(window, 0, 10, 0.2, 1_250_000)
    for now_s in range(11, 40):
        window.sample(0.2)
        window.end_round(now_s)
    assert window.size_bytes == INITIAL_WINDOW_BYTES


def test_on_one_site_a_busy_peer_does_not_shrink_the_window_but_a_slow_link_does() -> None:
    sizes = []
    for bytes_per_s in (10_000_000, 100_000):
        window = SendWindow(0)
        window.sample(0.001)
        window.delivered(bytes_per_s // 100, 0.01, 0)
        for step in range(10):
            window.sample(0.3)
            window.end_round(step * 0.3)
        sizes.append(window.size_bytes)
    assert sizes[0] > 500_000
    assert sizes[1] < 12_000


def test_a_link_is_idle_only_when_nothing_under_way_could_be_overtaken() -> None:
    """An idle stream may be left for another one, on which later statements could arrive first."""
    near, far = connected(0.2)
    near.put(peer_pb2.Envelope(proposals={"statements": [b"small"]}))
    carry(near, far, 1, 0.1)
    assert not near.idle
    far.keep_alive()
    carry(far, near, 1.1, 0.1)
    near.put(HEARTBEAT)
    carry(near, far, 1.2, 0.1)
    assert near.idle


def test_neither_a_snapshot_nor_a_large_message_is_urgent():
    assert framing.lane_of(peer_pb2.Envelope(fetch_reply={}), 1) is framing.Lane.SNAPSHOT
    assert framing.lane_of(peer_pb2.Envelope(membership_notes={}), 2**20) is framing.Lane.LOG


def test_a_short_message_is_not_compressed():
    assert framing._compressed(bytes(framing._COMPRESS_FROM_BYTES - 1)) is None


def test_a_peer_that_never_acknowledges_loses_its_stream(monkeypatch):
    monkeypatch.setattr(framing, "_UNACKNOWLEDGED_MAX_FRAMES", 1)
    sender = framing.Link(0)
    sender.next_frame(0)
    sender.keep_alive()
    with pytest.raises(framing.LinkBroken):
        sender.next_frame(0)


def test_a_shrunken_window_doubles_with_a_round_trip_of_an_empty_link():
    sender = framing.Link(0)
    sender.window.size_bytes = SMALLEST_WINDOW_BYTES
    sender.window.sample(2)
    sender.next_frame(0)
    sender.receive(peer_pb2.Frame(acknowledged=1), 1)
    assert sender.window.base_s == 1
    assert sender.window.size_bytes > 2 * SMALLEST_WINDOW_BYTES

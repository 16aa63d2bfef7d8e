"""One end of a flow-controlled connection: turns envelopes into frames and back. It uses no clock and no socket.

Envelopes travel in lanes, and keep their order within a lane. Heartbeats, votes, acknowledgements and cosignatures go
first and never wait for the window (`window`). Blocks and snapshots are cut into chunks, take turns, and leave only as
fast as the peer acknowledges them. So a slow link delays blocks, and costs nobody the leadership. Between sites, a
message is compressed if that shrinks it by a tenth.

Frames must be delivered reliably and in order, as TCP does. See docs/contribute/design.md#the-link.
"""

import collections
import zlib
from dataclasses import dataclass, field
from enum import IntEnum

from google.protobuf.message import DecodeError

from comity._api.runtime.bounded_protobuf import decode_bounded
from comity._consensus.messages import MessageType
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.transport.window import SMALLEST_WINDOW_BYTES, SendWindow

MAX_MESSAGE_BYTES = 16 * 1024 * 1024
QUEUE_MAX_BYTES = 32 * 1024 * 1024
QUEUE_MAX_ENVELOPES = 8192
_URGENT_MAX_BYTES = 4096
# Less than this is acknowledged with the next frame that is sent anyway. It must fit into the smallest window.
_ACKNOWLEDGE_BYTES = SMALLEST_WINDOW_BYTES // 2
_LARGEST_FRAME_BYTES = 1024 * 1024
_COMPRESS_FROM_BYTES = 512
# Compression is tried on this much first, since signatures and ciphertext do not shrink.
_TRIAL_BYTES = 16 * 1024
_COMPRESSED_SHARE = 0.9
_UNACKNOWLEDGED_MAX_FRAMES = 65_536


class LinkBroken(ConnectionError):
    """The peer has violated the framing protocol or fallen silent; the connection must be closed."""


class Lane(IntEnum):
    """The numbers are part of the wire format."""

    URGENT = 0
    LOG = 1
    SNAPSHOT = 2


@dataclass(frozen=True, slots=True)
class LinkStatus:
    """The state of the connection on which a validator sends to one peer."""

    party: str
    distant: bool
    round_trip_s: float | None
    window_bytes: int
    # Blocks and statements that wait for the window.
    backlog_bytes: int = 0
    in_flight_bytes: int = 0

    @property
    def room_bytes(self) -> int:
        """How much more is needed to keep the link busy. Negative if more than that is waiting."""
        return self.window_bytes * 5 // 4 - min(self.in_flight_bytes, self.window_bytes) - self.backlog_bytes


def lane_of(envelope: peer_pb2.Envelope, size_bytes: int) -> Lane:
    kind = envelope.WhichOneof("body")
    if kind == "fetch_reply":
        return Lane.SNAPSHOT
    # Even an empty append must stay behind the earlier ones, or the follower would reject it.
    ordered = kind == "proposals" or (kind == "raft" and envelope.raft.type == MessageType.APPEND)
    return Lane.LOG if ordered or size_bytes > _URGENT_MAX_BYTES else Lane.URGENT


def _compressed(data: bytes) -> bytes | None:
    """Return the compressed data, or None if compression does not pay."""
    if len(data) < _COMPRESS_FROM_BYTES:
        return None
    trial = zlib.compress(data[:_TRIAL_BYTES], 1)
    if len(trial) > _COMPRESSED_SHARE * min(len(data), _TRIAL_BYTES):
        return None
    return trial if len(data) <= _TRIAL_BYTES else zlib.compress(data, 1)


def _decode(data: bytes, *, compressed: bool) -> peer_pb2.Envelope:
    try:
        if compressed:
            inflater = zlib.decompressobj()
            data = inflater.decompress(data, MAX_MESSAGE_BYTES)
            if not inflater.eof:
                raise LinkBroken(f"compressed message is truncated, or larger than {MAX_MESSAGE_BYTES} bytes")
        return decode_bounded(peer_pb2.Envelope, data)
    except (zlib.error, DecodeError) as error:
        raise LinkBroken(f"message cannot be decoded: {error}") from error


@dataclass(slots=True, eq=False)
class _SendLane:
    """Encoded envelopes with their compression flags, and how much of the first has been sent."""

    lane: Lane
    waiting: collections.deque[tuple[bytes, bool]] = field(default_factory=collections.deque)
    offset: int = 0
    size_bytes: int = 0

    def move_to(self, frame: peer_pb2.Frame, limit_bytes: int) -> int:
        """Add up to `limit_bytes` to a frame, and return how many were added."""
        moved = 0
        while self.waiting and moved < limit_bytes:
            data, compressed = self.waiting[0]
            piece = data[self.offset : self.offset + limit_bytes - moved]
            self.offset += len(piece)
            moved += len(piece)
            more = self.offset < len(data)
            frame.chunks.add(lane=int(self.lane), data=piece, more=more, compressed=compressed)
            if not more:
                self.waiting.popleft()
                self.offset = 0
        self.size_bytes -= moved
        return moved


class Link:
    """One end of a connection. After `put`, `receive` or `keep_alive`, call `next_frame` until it returns None."""

    def __init__(self, now_s: float) -> None:
        self.window = SendWindow(now_s)
        self._lanes = [_SendLane(lane) for lane in Lane]
        self._round_robin = collections.deque(self._lanes[Lane.LOG :])
        # For each unacknowledged frame: when it was sent, and its size.
        self._in_flight: collections.deque[tuple[float, int]] = collections.deque()
        self._in_flight_bytes = 0
        self._acknowledged_frames = 0
        self._last_bulk_frame = 0
        self._round_ends_at_frame = 1
        self._partial = [bytearray() for _ in Lane]
        self._received_frames = 0
        self._received_s = now_s
        self._unacknowledged_bytes = 0
        # The first frame is sent and answered at once, to measure the round trip.
        self._frame_due = True

    def __len__(self) -> int:
        return sum(len(lane.waiting) for lane in self._lanes)

    @property
    def distant(self) -> bool:
        return self.window.distant

    @property
    def idle(self) -> bool:
        """Whether nothing is waiting, and only urgent messages are under way."""
        return not len(self) and self._acknowledged_frames >= self._last_bulk_frame

    def status(self, party: str) -> LinkStatus:
        window, backlog_bytes = self.window, self._lanes[Lane.LOG].size_bytes
        return LinkStatus(
            party, self.distant, window.round_trip_s, window.size_bytes, backlog_bytes, self._in_flight_bytes
        )

    def put(self, envelope: peer_pb2.Envelope) -> bool:
        """Queue an envelope. Return False if its lane is full."""
        data = envelope.SerializeToString()
        lane = self._lanes[lane_of(envelope, len(data))]
        if lane.size_bytes + len(data) > QUEUE_MAX_BYTES or len(lane.waiting) >= QUEUE_MAX_ENVELOPES:
            return False
        smaller = _compressed(data) if self.distant else None
        lane.waiting.append((smaller or data, smaller is not None))
        lane.size_bytes += len(smaller or data)
        return True

    def keep_alive(self) -> None:
        """Send a frame even if there is nothing to say."""
        self._frame_due = True

    def next_frame(self, now_s: float) -> peer_pb2.Frame | None:
        """Return the next frame to send, or None. Raises LinkBroken if the peer never acknowledges."""
        if not self._frame_due and not len(self):
            return None
        frame = peer_pb2.Frame()
        size = self._lanes[Lane.URGENT].move_to(frame, _LARGEST_FRAME_BYTES)
        bulk_bytes = self._add_bulk(frame, now_s)
        size += bulk_bytes
        if not frame.chunks and not self._frame_due:
            return None
        if len(self._in_flight) >= _UNACKNOWLEDGED_MAX_FRAMES:
            raise LinkBroken(f"the peer has not acknowledged {len(self._in_flight)} frames")
        frame.acknowledged = self._received_frames
        frame.delay_us = int((now_s - self._received_s) * 1e6)
        self._frame_due, self._unacknowledged_bytes = False, 0
        self._in_flight.append((now_s, size))
        self._in_flight_bytes += size
        if bulk_bytes:
            self._last_bulk_frame = self._acknowledged_frames + len(self._in_flight)
        return frame

    def _add_bulk(self, frame: peer_pb2.Frame, now_s: float) -> int:
        """Add data of the lane whose turn it is, if the window has room."""
        lane = next((lane for lane in self._round_robin if lane.waiting), None)
        if lane is None:
            return 0
        window_bytes = self.window.size_bytes
        if self._in_flight_bytes >= window_bytes:
            self.window.filled(now_s)
            return 0
        self._round_robin.remove(lane)
        self._round_robin.append(lane)
        # Several frames to a window, so that acknowledgements come back while the rest is under way.
        return lane.move_to(frame, min(max(window_bytes // 8, _ACKNOWLEDGE_BYTES), _LARGEST_FRAME_BYTES))

    def receive(self, frame: peer_pb2.Frame, now_s: float) -> None:
        """Record the arrival of a frame. Then pass each of its chunks to `assemble`. Raises LinkBroken."""
        self._received_frames += 1
        self._received_s = now_s
        self._frame_due |= self._received_frames == 1
        count = frame.acknowledged - self._acknowledged_frames
        if not 0 <= count <= len(self._in_flight):
            raise LinkBroken(f"the peer acknowledges frame {frame.acknowledged}, which is not under way")
        if not count:
            return
        frames = [self._in_flight.popleft() for _ in range(count)]
        size_bytes, answered_s = sum(size for _, size in frames), now_s - frame.delay_us / 1e6
        self._in_flight_bytes -= size_bytes
        self._acknowledged_frames += count
        self.window.sample(max(0.0, answered_s - frames[-1][0]))
        self.window.delivered(size_bytes, answered_s - frames[0][0], now_s)
        if self._acknowledged_frames >= self._round_ends_at_frame:
            self.window.end_round(now_s)
            self._round_ends_at_frame = self._acknowledged_frames + len(self._in_flight) + 1

    def assemble(self, chunk: peer_pb2.Chunk) -> peer_pb2.Envelope | None:
        """Return the envelope that this chunk completes, or None. Raises LinkBroken."""
        if chunk.lane >= len(self._partial):
            raise LinkBroken(f"unknown lane: expected less than {len(self._partial)}, got {chunk.lane}")
        data, partial = chunk.data, self._partial[chunk.lane]
        if len(partial) + len(data) > MAX_MESSAGE_BYTES:
            raise LinkBroken(f"message too large: expected at most {MAX_MESSAGE_BYTES} bytes")
        self._unacknowledged_bytes += len(data)
        self._frame_due |= self._unacknowledged_bytes >= _ACKNOWLEDGE_BYTES
        if chunk.more or partial:
            partial += data
            if chunk.more:
                return None
            data = bytes(partial)
            partial.clear()
        return _decode(data, compressed=chunk.compressed)

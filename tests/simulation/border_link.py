"""A slow, long link between the parties: one queue in each direction, which all their connections share.

Streams that cross it run the production framing and flow control (`nodes.validator.transport.link`). The queue is
unbounded, as it appears to be behind TCP: whatever is sent waits for all that was sent before it. A lost packet stalls
its connection until it is sent again; the rate that TCP gives up after a loss is not modelled.
"""

import random
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass

from comity._nodes.proto import peer_pb2
from comity._nodes.validator.transport.link import Link
from tests.simulation.world import MS, S, VirtualWorld

# The headers of gRPC, HTTP/2, TLS, TCP and IP: for each frame, and for each further packet.
FRAME_OVERHEAD_BYTES = 100
PACKET_BYTES, PACKET_OVERHEAD_BYTES = 1448, 52


@dataclass(frozen=True)
class LinkSpeed:
    round_trip_us: int
    bits_per_s: int
    # The share of packets that are lost, and by how much the delay varies in each direction.
    loss: float = 0.0
    jitter_us: int = 0

    @classmethod
    def draw(cls, rng: random.Random, round_trip_us: int | None = None) -> LinkSpeed:
        drawn_us = rng.choice((20, 60, 200, 200, 400, 1000)) * MS
        round_trip_us = round_trip_us or drawn_us
        return cls(round_trip_us, rng.choice((1, 2, 2, 10)) * 1_000_000, jitter_us=rng.choice((0, round_trip_us // 15)))


class BorderLink:
    def __init__(self, world: VirtualWorld, speed: LinkSpeed) -> None:
        self.world = world
        self.speed = speed
        self._free_us: Counter[tuple[str, str]] = Counter()
        # The bytes carried from one party to another.
        self.carried: Counter[tuple[str, str]] = Counter()

    def transmit(self, direction: tuple[str, str], size: int) -> int:
        """Queue a frame, and return when it arrives."""
        speed, rng = self.speed, self.world.rng
        size += FRAME_OVERHEAD_BYTES + size // PACKET_BYTES * PACKET_OVERHEAD_BYTES
        self.carried[direction] += size
        begins_us = max(self._free_us[direction], self.world.now_us)
        self._free_us[direction] = begins_us + size * 8 * S // self.speed.bits_per_s
        delay_us = speed.round_trip_us // 2 + (rng.randint(-speed.jitter_us, speed.jitter_us) if speed.jitter_us else 0)
        lost = 1 - (1 - speed.loss) ** (1 + size // PACKET_BYTES)
        while lost and rng.random() < lost:
            delay_us += speed.round_trip_us * 5 // 4
            lost = speed.loss
        return self._free_us[direction] + delay_us


class Crossing:
    """One stream over the link, with a `Link` at each end. Envelopes go one way, and acknowledgements come back."""

    def __init__(
        self,
        border_link: BorderLink,
        direction: tuple[str, str],
        is_open: Callable[[], bool],
        deliver: Callable[[bytes], None],
    ) -> None:
        self._border_link = border_link
        self._world = border_link.world
        self._is_open = is_open
        self._deliver = deliver
        self.sender, receiver = Link(self._now_s()), Link(self._now_s())
        self._ends = (self.sender, receiver)
        self._directions = (direction, (direction[1], direction[0]))
        self._last_arrival_us = [0, 0]
        self._flush_due = False
        self._keep_alive()

    def _now_s(self) -> float:
        return self._world.now_us / S

    def put(self, envelope: peer_pb2.Envelope) -> None:
        self.sender.put(envelope)
        if not self._flush_due:
            # As in production, what is sent in one turn of the event loop shares a frame.
            self._flush_due = True
            self._world.after(1, self._flush_sender)

    def _flush_sender(self) -> None:
        self._flush_due = False
        self._flush(0)

    def _keep_alive(self) -> None:
        if self._is_open():
            for end, link in enumerate(self._ends):
                link.keep_alive()
                self._flush(end)
            self._world.after(1 * S, self._keep_alive)

    def _flush(self, end: int) -> None:
        while (frame := self._ends[end].next_frame(self._now_s())) is not None:
            arrival_us = max(
                self._border_link.transmit(self._directions[end], frame.ByteSize()), self._last_arrival_us[end]
            )
            self._last_arrival_us[end] = arrival_us
            self._world.at(arrival_us, lambda frame=frame: self._arrive(1 - end, frame))

    def _arrive(self, end: int, frame: peer_pb2.Frame) -> None:
        if not self._is_open():
            return
        link = self._ends[end]
        link.receive(frame, self._now_s())
        for chunk in frame.chunks:
            envelope = link.assemble(chunk)
            if envelope is not None:
                self._deliver(envelope.SerializeToString())
        self._flush(end)

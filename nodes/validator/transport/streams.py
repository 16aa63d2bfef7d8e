"""The open streams to one peer, and the choice of the one to send on.

A stream carries frames in both directions (`link`), so one stream is enough, whoever dialled it.
"""

import asyncio
from dataclasses import dataclass, field

from comity._nodes.config import PeerEntry
from comity._nodes.validator.transport.link import Link

# Silence is counted in checks and not in seconds, so that a stall of our own process is not blamed on the peer.
CHECK_S = 0.5
_KEEP_ALIVE_CHECKS = 4
_DEAD_CHECKS = 12
DEAD_S = _DEAD_CHECKS * CHECK_S


@dataclass(frozen=True, slots=True)
class PeerStatus:
    """What operators are shown about one peer. The byte counts are since startup, without TLS and TCP headers."""

    validator: str
    authority: str
    # Who dialled the open streams: "both", "outgoing" (we did), "incoming" or "none".
    direction: str
    round_trip_ms: float | None
    sent_bytes: int
    received_bytes: int
    unreachable: str | None


@dataclass(slots=True, eq=False)
class Stream:
    """A stream on which we can send. `closed` is given a reason when we decide to end it."""

    queue: Link
    closed: asyncio.Future[str] = field(default_factory=asyncio.Future)
    wake: asyncio.Event = field(default_factory=asyncio.Event)
    checks_since_sent: int = 0
    checks_since_received: int = 0

    def close(self, reason: str) -> None:
        if not self.closed.done():
            self.closed.set_result(reason)

    def check(self) -> None:
        """Keep the stream alive, or close it if the peer is silent. Call every `CHECK_S`."""
        self.checks_since_sent += 1
        self.checks_since_received += 1
        if self.checks_since_received > _DEAD_CHECKS:
            self.close(f"nothing was received for {DEAD_S:.0f} s")
        elif self.checks_since_sent >= _KEEP_ALIVE_CHECKS:
            self.queue.keep_alive()
            self.wake.set()


@dataclass(slots=True)
class Peer:
    """The connection state of one peer."""

    entry: PeerEntry
    dialled: Stream | None = None
    accepted: Stream | None = None
    # The stream on which envelopes are sent.
    active: Stream | None = None
    # Set when the peer has connected to us: it is back online, so the back-off can end early.
    returned: asyncio.Event = field(default_factory=asyncio.Event)
    # The peer does not know us, so present the changes by which we joined.
    unknown_there: bool = False
    task: asyncio.Task[None] | None = None
    sent_bytes: int = 0
    received_bytes: int = 0

    def streams(self) -> list[Stream]:
        return [stream for stream in (self.dialled, self.accepted) if stream is not None]

    def check(self, own_name: str) -> None:
        """Check the streams, and move to the one that the lower name dialled once that cannot reorder blocks.

        When both ends send on one stream, acknowledgements travel with the messages.
        """
        for stream in self.streams():
            stream.check()
        shared = self.dialled if own_name < self.entry.name else self.accepted
        if shared is not None and self.active is not None and self.active.queue.idle:
            self.active = shared

    def status(self, unreachable: str | None) -> PeerStatus:
        link = self.active.queue.status(self.entry.authority) if self.active is not None else None
        round_trip_s = link.round_trip_s if link is not None else None
        directions = ("outgoing", "both") if self.dialled is not None else ("none", "incoming")
        return PeerStatus(
            validator=self.entry.name,
            authority=self.entry.authority,
            direction=directions[self.accepted is not None],
            round_trip_ms=None if round_trip_s is None else round(round_trip_s * 1000, 1),
            sent_bytes=self.sent_bytes,
            received_bytes=self.received_bytes,
            unreachable=unreachable,
        )

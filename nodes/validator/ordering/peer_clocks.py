"""Estimates the other validators' clocks: the last time that each one sent, plus the time elapsed here since.

A leader checks these estimates before timestamping a block, so that it does not propose a block that the others would
refuse, and hands over instead. Raft cannot forget a stored block, so one clock that is ahead could stall both sides. A
validator that watched only its own clock could not tell a fault from its correction.

It cannot tell whose clock is right. A delayed message makes the sender's clock look slow. A peer that has sent no time
yet is assumed to agree.
"""

from collections.abc import Callable

from comity._nodes.validator.machine.clock import Clock

# How long signing is suspended while our clock looks wrong. A brief fault then leaves no trace, and a lasting one does
# not close the border.
SIGNING_PAUSE_S = 60.0


class PeerClocks:
    """The estimated clock of each peer. Use from the event loop only; the size is bounded by the membership."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        # Each peer's clock minus our monotonic clock.
        self._offset_ms: dict[str, int] = {}

    def _monotonic_ms(self) -> int:
        return int(self._clock.monotonic_s() * 1000)

    def received(self, peer: str, time_ms: int) -> None:
        """Record the time that a peer has just reported; 0 means that it reported none."""
        if time_ms:
            self._offset_ms[peer] = time_ms - self._monotonic_ms()

    def ahead_ms(self, time_ms: int, peer: str) -> int:
        """Return how far `time_ms` is ahead of a peer's clock, or 0 if that clock is unknown."""
        offset_ms = self._offset_ms.get(peer)
        return 0 if offset_ms is None else time_ms - offset_ms - self._monotonic_ms()


class ClockSkewGuard:
    """A guard that suspends signing for a limited time while our clock is ahead of the other validators' clocks.

    Signature timestamps never decrease, so after a brief fault all later signatures would carry a wrong time until real
    time caught up. The wait is limited because the other clocks may be the wrong ones, permanently.
    """

    def __init__(self, clock: Clock, objection: Callable[[], str | None]) -> None:
        """`objection` returns why the other validators would reject our clock now, or None."""
        self._clock = clock
        self._objection = objection
        self._since_s: float | None = None

    def __call__(self) -> str | None:
        """Return why signing must wait, or None. Call periodically, so that the end of a fault is noticed."""
        reason = self._objection()
        if reason is None:
            self._since_s = None
            return None
        if self._since_s is None:
            self._since_s = self._clock.monotonic_s()
        return reason if self._clock.monotonic_s() < self._since_s + SIGNING_PAUSE_S else None

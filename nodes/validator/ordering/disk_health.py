"""Measures the latency of synced writes to the Raft log, and reports when the disk is too slow for a leader.

Everyone waits for the leader's writes, whereas a slow follower delays nobody because a majority is enough. A leader
with a slow disk therefore transfers leadership.

Latency is a moving average, so one slow write is ignored. A write that has been pending for too long also counts, so
that a hung disk is detected.
"""

from comity._nodes.validator.machine.clock import Clock

# Smoothed over about sixteen writes.
SLOW_SYNC_S = 0.2
STUCK_S = 2.0
TRANSFER_INTERVAL_S = 30.0


class DiskHealth:
    """A monitor of disk sync latency. Call `began` and `ended` around each synced write, one write at a time."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._began_s: float | None = None
        self._handed_over_s: float | None = None
        self.smoothed_s = 0.0

    def began(self) -> None:
        self._began_s = self._clock.monotonic_s()

    def ended(self) -> float:
        """Record that the write has completed, and return its duration in seconds."""
        took_s = self.waiting_s()
        self._began_s = None
        self.smoothed_s += (took_s - self.smoothed_s) / 16
        return took_s

    def given_up(self) -> None:
        """Discard the measurement of a failed write, which says nothing about the disk's speed."""
        self._began_s = None

    def waiting_s(self) -> float:
        """Return how many seconds the current write has been pending, or 0 if there is none."""
        return 0.0 if self._began_s is None else self._clock.monotonic_s() - self._began_s

    @property
    def slow(self) -> bool:
        return self.smoothed_s > SLOW_SYNC_S or self.waiting_s() > STUCK_S

    def shall_hand_over(self) -> bool:
        """Return whether a leader should transfer leadership now. Rate-limited, in case no other disk is faster."""
        now_s = self._clock.monotonic_s()
        if not self.slow or (self._handed_over_s is not None and now_s - self._handed_over_s < TRANSFER_INTERVAL_S):
            return False
        self._handed_over_s = now_s
        return True

    def __str__(self) -> str:
        if self.waiting_s() > STUCK_S:
            return f"the disk is slow: a write has been pending for {self.waiting_s():.0f} s"
        return f"the disk is slow: {self.smoothed_s * 1000:.0f} ms for a synced write"

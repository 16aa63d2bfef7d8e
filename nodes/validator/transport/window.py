"""Measures a connection's round trip, and decides how many unacknowledged bytes it may carry.

Whatever is handed to TCP waits in buffers that nothing can overtake, so a heartbeat is as late as those buffers are
full. The window keeps them short. As in FAST TCP, it is scaled once per round trip so that the measured round trip
approaches that of the empty link plus a small allowance. The rate of the link need not be known, and connections that
share a link share the allowance.
"""

import collections
import math

INITIAL_WINDOW_BYTES = 32 * 1024
SMALLEST_WINDOW_BYTES = 8 * 1024
LARGEST_WINDOW_BYTES = 8 * 1024 * 1024
# The delay that our data may add to a round trip: this much, or a quarter of the round trip if that is more.
QUEUE_ALLOWANCE_S = 0.1
# Added in every round, so that a small window gains on a large one that shares its link.
_FAIRNESS_BYTES = 1024
# A window that was not filled for this long is halved: it no longer says what the link can carry.
_UNUSED_S = 2.0
# A delay that lasts this long at the smallest window is not our queue, but a longer route or other traffic.
_REBASE_S = 10.0
_RECENT_SAMPLES = 4
# A rate that the link has shown counts half as much after this long.
_RATE_HALF_LIFE_S = 10.0
# A peer with at least this round trip is on another site: saving bytes and round trips is worth some computation.
DISTANT_S = 0.005


class SendWindow:
    """The window of one connection. Times are monotonic seconds."""

    def __init__(self, now_s: float) -> None:
        self.size_bytes = INITIAL_WINDOW_BYTES
        # The round trip of the empty link; None before the first sample.
        self.base_s: float | None = None
        self._recent: collections.deque[float] = collections.deque(maxlen=_RECENT_SAMPLES)
        self._round_least_s = math.inf
        self._filled_in_round = False
        self._filled_s = now_s
        self._above_smallest_s = now_s
        self._shown_rate = (0.0, now_s)

    @property
    def distant(self) -> bool:
        return (self.base_s or 0.0) >= DISTANT_S

    @property
    def round_trip_s(self) -> float | None:
        """The current round trip: the least of the last samples, so that one stall of either machine does not count."""
        return min(self._recent, default=None)

    def sample(self, round_trip_s: float) -> None:
        self._recent.append(round_trip_s)
        self._round_least_s = min(self._round_least_s, round_trip_s)
        if self.base_s is None or round_trip_s < self.base_s:
            self.base_s = round_trip_s

    def delivered(self, size_bytes: int, within_s: float, now_s: float) -> None:
        """Record that the link has carried this much in this time, so its rate is at least that."""
        rate = size_bytes / max(within_s, 0.001)
        if rate > self._rate(now_s):
            self._shown_rate = (rate, now_s)

    def _rate(self, now_s: float) -> float:
        rate, shown_s = self._shown_rate
        return rate * math.pow(0.5, (now_s - shown_s) / _RATE_HALF_LIFE_S)

    def filled(self, now_s: float) -> None:
        """Record that data had to wait for the window."""
        self._filled_in_round, self._filled_s = True, now_s

    def end_round(self, now_s: float) -> None:
        """Adjust the window by the samples of one round trip. Call after at least one `sample`."""
        base_s, least_s = self.base_s or 0.0, self._round_least_s
        allowance_s = max(QUEUE_ALLOWANCE_S, base_s / 4)
        size = float(self.size_bytes)
        if least_s > base_s + allowance_s:
            size *= max(0.5, (base_s + allowance_s) / least_s)
        elif self._filled_in_round or size < INITIAL_WINDOW_BYTES:
            # Grow by the latest sample: the first frames of a burst still found the link empty.
            latest_s = self._recent[-1]
            link_is_empty = latest_s <= base_s + allowance_s / 4
            size = size * (2 if link_is_empty else min(max((base_s + allowance_s) / latest_s, 1), 2)) + _FAIRNESS_BYTES
        elif now_s - self._filled_s > _UNUSED_S:
            size, self._filled_s = max(INITIAL_WINDOW_BYTES, size / 2), now_s
        if not self.distant:
            # On one site, a delay comes from a busy peer, and holding data back would only slow it down further.
            size = max(size, self._rate(now_s) * QUEUE_ALLOWANCE_S)
        self.size_bytes = int(min(max(size, SMALLEST_WINDOW_BYTES), LARGEST_WINDOW_BYTES))
        if self.size_bytes > SMALLEST_WINDOW_BYTES:
            self._above_smallest_s = now_s
        elif now_s - self._above_smallest_s > _REBASE_S:
            self.base_s = least_s
        self._round_least_s, self._filled_in_round = math.inf, False

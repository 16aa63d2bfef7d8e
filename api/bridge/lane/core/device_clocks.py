"""Tells an old event from a wrong clock.

### Stored events

A camera that reconnects may send events about trucks that have long gone. So a message opens nothing if it is marked
`stored`, comes over 15 seconds late, is delivered again by the broker, or is about a vehicle that drives away. The lane
still acts on bad news in such a message: a broken seal, an alarm, or a `no` with a plate.

A device's clock may be wrong by any amount. The lane learns the difference from the device's messages and heartbeats,
and remembers it across restarts. For a new device it knows no difference yet, so it takes the first message as current.
If a clock is set back, the device's messages seem late until two of them, at least 5 seconds apart, show the same new
difference.
"""

from typing import Final, NamedTuple

LATE_MS: Final = 15_000
_JITTER_MS: Final = 2_000
_CONFIRMED_AFTER_MS: Final = 5_000
# A clock may lose one millisecond in this many, which is 17 seconds a day.
_DRIFT_RATIO: Final = 5_000


class ClockOffset(NamedTuple):
    behind_ms: int
    measured_ms: int


class DeviceClocks:
    """How far each device's clock is behind the lane's. `saved` changes seldom, because it is written to disk."""

    def __init__(self, saved: dict[str, ClockOffset]) -> None:
        self._saved = saved
        self._known = dict(self._saved)
        self._suspected: dict[str, ClockOffset] = {}

    def is_late(self, device: str, time_ms: int, now_ms: int) -> bool:
        """Learn from a message's time, and return whether the message is old."""
        new = ClockOffset(now_ms - time_ms, now_ms)
        known = self._known.get(device, new)
        expected_ms = known.behind_ms + max(0, now_ms - known.measured_ms) // _DRIFT_RATIO
        if new.behind_ms > expected_ms + LATE_MS:
            # A device empties its memory faster than it filled it, so stored events differ in their lateness.
            first = self._suspected.get(device)
            if first is None or abs(first.behind_ms - new.behind_ms) > _JITTER_MS:
                first = self._suspected[device] = new
            if now_ms - first.measured_ms < _CONFIRMED_AFTER_MS:
                return True
            self._remember(device, new)
        elif new.behind_ms <= expected_ms:
            self._remember(device, new)
        self._suspected.pop(device, None)
        return False

    def _remember(self, device: str, offset: ClockOffset) -> None:
        self._known[device] = offset
        saved = self._saved.get(device)
        drift_ms = 0 if saved is None else (offset.measured_ms - saved.measured_ms) // _DRIFT_RATIO
        if saved is None or abs(saved.behind_ms - offset.behind_ms) + drift_ms > _JITTER_MS:
            self._saved[device] = offset

"""The clocks of a node: a wall clock, which may be wrong or jump backwards, and a monotonic clock.

A validator reads the time only here, so that tests and the simulator can substitute another clock. Timestamps in blocks
and cosignatures come from `now_ms`; durations come from `monotonic_s`.
"""

import time
from typing import Protocol


class Clock(Protocol):
    """A source of time: `SystemClock` in production, a manual clock in tests, a drifting clock in the simulator."""

    def now_ms(self) -> int: ...

    def monotonic_s(self) -> float: ...


class SystemClock:
    def now_ms(self) -> int:
        return time.time_ns() // 1_000_000

    def monotonic_s(self) -> float:
        return time.monotonic()

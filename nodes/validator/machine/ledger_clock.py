"""The time by which a validator dates blocks and signatures, which is the machine's except around a leap.

## A leap of the clocks

The ledger's time, which is that of its blocks, never goes back. One wrong clock does no harm, because the other
validators refuse its blocks. But if the clocks of both sides leap ahead together, a single block moves the ledger's
time there for good.

A running validator therefore ignores a leap of more than two hours, counts on from where it was, and reports
`clock_leapt`. It follows the leap only if enough other validators already have. A validator that has just started
trusts its machine's clock, because it cannot tell a wrong clock from a long outage. So correct the clock before you
restart a validator.

If the ledger did leap, and the clocks are then corrected, nothing becomes final until real time reaches the ledger's
time. Both sides can instead [let the ledger's time run at half speed](docs/reference/nodes.md#when-the-ledger-is-ahead)
until it is right. After a leap of one day, that takes two days. Meanwhile:

- Entries have dates in the future, time limits last twice as long, and statements are flagged as late.
- What expired in the leap stays expired.
- Crossing passes are dated ahead too, so no lane opens offline.
- The contracts take no statement that is dated over 30 days before the ledger's time. After a longer leap, no truck can
  be processed until the ledger is only 30 days ahead.
"""

import time
from collections.abc import Callable

from comity._nodes.validator.machine.clock import Clock

_LEAP_MS = 2 * 3_600_000


def uptime_s() -> float:
    """Unlike the monotonic clock, this one also counts while the machine sleeps."""
    return time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))


def rejoining_time_s(ledger_ms: int, now_ms: int) -> int:
    """Return the earliest `clock_rejoins_s` with which a validator's time is not behind the ledger's."""
    return (2 * ledger_ms - now_ms) // 1000 + 1


class LedgerClock:
    """Any thread may read it. Without `elapsed_s`, a measure of time that cannot be set, it follows every leap."""

    def __init__(self, machine: Clock, rejoins_s: int, elapsed_s: Callable[[], float] | None) -> None:
        self._machine, self._rejoins_ms, self._elapsed_s = machine, rejoins_s * 1000, elapsed_s
        self._offset_ms = self._highest_offset_ms = self._offset_of(machine.now_ms())

    def _offset_of(self, machine_ms: int) -> int:
        return 0 if self._elapsed_s is None else machine_ms - int(self._elapsed_s() * 1000)

    def _ignored_ms(self, machine_ms: int) -> int:
        offset_ms = self._offset_of(machine_ms)
        # A clock that fell back and returns to where it was has not leapt.
        return offset_ms - self._offset_ms if offset_ms - self._highest_offset_ms > _LEAP_MS else 0

    def _slowed(self, time_ms: int) -> int:
        return max(time_ms, (time_ms + self._rejoins_ms) // 2)

    def ignored_leap_ms(self) -> int:
        return self._ignored_ms(self._machine.now_ms())

    def calendar_ms(self) -> int:
        """Return the true time, as far as the validator knows it."""
        machine_ms = self._machine.now_ms()
        return machine_ms - self._ignored_ms(machine_ms)

    def now_ms(self) -> int:
        return self._slowed(self.calendar_ms())

    def monotonic_s(self) -> float:
        return self._machine.monotonic_s()

    def follow_machine(self, objection: Callable[[int], str | None]) -> None:
        """Call it periodically. `objection` returns why the other validators would refuse a block of a given time."""
        machine_ms = self._machine.now_ms()
        if not self._ignored_ms(machine_ms) or objection(self._slowed(machine_ms)) is None:
            self._offset_ms = self._offset_of(machine_ms)
            self._highest_offset_ms = max(self._highest_offset_ms, self._offset_ms)

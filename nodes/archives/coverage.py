"""Compares the period that a command was asked about with the time that its archive reaches.

## The period that an answer covers

Suppose that you ask about all of November, although your archive ends on the 20th. The archive cannot show whether the
ledger was quiet after that, or your copy is old. So `audit`, `traffic`, `dwell`, `trade`, `find` and the export of
tables say which period you asked for, and which the archive covers:

| the period up to `--to` | first line | exit status |
| --- | --- | --- |
| is covered | the answer | 0 |
| has not ended yet | `INCOMPLETE` | 0 |
| is past, and the archive ends earlier | `INCOMPLETE` | 3; with `--allow-partial` or `--size`, 0 |

With `--json`, the line about the covered period goes to standard error, so that the output equals a gateway's. An
audit's JSON has the same facts in `coverage`.
"""

import calendar
import datetime
import time
from typing import NamedTuple

from comity._api.runtime.failures import UnavailableError
from comity._ledger.time_format import SHORT, time_text

DAY_MS = 86_400_000


class Coverage(NamedTuple):
    """The period asked for, whose open ends are None, and the time of the last block that the answer can use."""

    from_ms: int | None
    until_ms: int | None
    reach_ms: int

    @classmethod
    def of_days(
        cls, first: datetime.date | None, last: datetime.date | None, reach_ms: int, utc_offset_min: int = 0
    ) -> Coverage:
        def start_ms(day: datetime.date) -> int:
            return (calendar.timegm((day.year, day.month, day.day, 0, 0, 0)) - 60 * utc_offset_min) * 1000

        return cls(start_ms(first) if first else None, start_ms(last) + DAY_MS if last else None, reach_ms)

    @property
    def is_empty(self) -> bool:
        return self.reach_ms < (self.from_ms or 0)

    @property
    def is_complete(self) -> bool:
        return self.reach_ms >= self._needed_ms

    @property
    def is_failure(self) -> bool:
        """True if a newer archive could have covered the period."""
        return self.reach_ms < self._needed_ms <= time.time() * 1000

    @property
    def covered_until_ms(self) -> int:
        return self.reach_ms if self.until_ms is None else min(self.until_ms, self.reach_ms)

    @property
    def _needed_ms(self) -> int:
        return self.until_ms or self.from_ms or 0

    def as_dict(self) -> dict[str, object]:
        covered = None if self.is_empty else {"from_ms": self.from_ms, "until_ms": self.covered_until_ms}
        asked = {"from_ms": self.from_ms, "until_ms": self.until_ms}
        return {"complete": self.is_complete, "asked": asked, "covered": covered}

    def sentence(self, language: str = "en") -> str:
        from comity._api.messages import render

        def text_of(name: str, **params: object) -> str:
            return render(language, f"audit_report.coverage.{name}", params)

        def when(at_ms: int) -> str:
            return time_text(at_ms // 1000, SHORT)

        end = when(self.covered_until_ms)
        if self.from_ms is None and self.until_ms is None:
            return text_of("reach", end=end)
        first = text_of("start") if self.from_ms is None else when(self.from_ms)
        asked = text_of("asked", first=first, last=text_of("end") if self.until_ms is None else when(self.until_ms))
        covered = text_of("nothing", end=end) if self.is_empty else text_of("reach", end=end)
        return f"{asked} {covered}" if self.is_complete else f"{text_of('incomplete')} {asked} {covered}"

    def require(self, allow_partial: bool = False) -> None:
        """Raise UnavailableError if a past period is not covered."""
        if self.is_failure and not allow_partial:
            advice = "update it, or accept a part of the period with --allow-partial"
            raise UnavailableError(f"the archive ends before the period does: {advice}")


class Span(NamedTuple):
    """A month or a day, in Unix milliseconds."""

    from_ms: int
    until_ms: int

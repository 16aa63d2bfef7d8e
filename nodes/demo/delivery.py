"""Follows each statement from the device that signed it to its result, and computes the figures of the run."""

import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Protocol

from comity._ledger.statement import Statement


@dataclass(frozen=True, slots=True)
class Receipt:
    """The position on the log of a final statement."""

    index: int
    height: int
    block_time_ms: int
    duplicate: bool = False

    @property
    def final(self) -> bool:
        return True


class TemporaryFailure(Exception):
    """The statement cannot become final now; resend the same bytes later."""

    def __init__(self, reason: str, retry_after_s: float, missing_authorities: Sequence[str] = ()) -> None:
        super().__init__(reason)
        self.retry_after_s = retry_after_s
        self.missing_authorities = tuple(missing_authorities)


class PermanentFailure(Exception):
    """The statement was rejected or refused permanently."""

    def __init__(self, outcome: str, detail: str) -> None:
        super().__init__(f"{outcome}: {detail}" if detail else outcome)
        self.outcome = outcome


class StatementSender(Protocol):
    """Submits a statement through one side's gateway and waits until it is final."""

    async def deliver(self, statement: Statement, leaving: Callable[[], None]) -> Receipt:
        """Submit a statement, calling `leaving` once a connection is free. Raises a temporary or a permanent
        failure.
        """
        ...


@dataclass(slots=True)
class StatementDelivery:
    """The delivery record of one statement. Times are in seconds of the monotonic clock."""

    statement: Statement
    authority: str
    signed_at_s: float
    first_sent_at_s: float | None = None
    final_at_s: float | None = None
    attempts: int = 0
    put_off: list[TemporaryFailure] = field(default_factory=list)
    receipt: Receipt | None = None
    turned_away: PermanentFailure | None = None

    def leaving(self) -> None:
        """Record an attempt to send the statement."""
        if self.first_sent_at_s is None:
            self.first_sent_at_s = time.monotonic()
        self.attempts += 1

    @property
    def final(self) -> bool:
        return self.receipt is not None

    @property
    def answered(self) -> bool:
        return self.receipt is not None or self.turned_away is not None

    def overlaps(self, begin_s: float, end_s: float) -> bool:
        """Return whether the time from first sending to finality overlaps the span."""
        if self.first_sent_at_s is None or self.final_at_s is None:
            return True
        return self.first_sent_at_s <= end_s and self.final_at_s >= begin_s


@dataclass(frozen=True, slots=True)
class Latency:
    """Latency from first sending to finality, in milliseconds."""

    count: int
    p50_ms: float
    p99_ms: float
    max_ms: float

    def as_report(self) -> dict[str, float | int]:
        return {
            "count": self.count,
            "p50_ms": round(self.p50_ms, 1),
            "p99_ms": round(self.p99_ms, 1),
            "max_ms": round(self.max_ms, 1),
        }


def latency(deliveries: Iterable[StatementDelivery]) -> Latency:
    """Return nearest-rank latency percentiles of the final deliveries."""
    times_ms = sorted(
        (item.final_at_s - item.first_sent_at_s) * 1000
        for item in deliveries
        if item.final_at_s is not None and item.first_sent_at_s is not None
    )
    if not times_ms:
        return Latency(0, 0.0, 0.0, 0.0)
    return Latency(len(times_ms), _nearest_rank(times_ms, 50), _nearest_rank(times_ms, 99), times_ms[-1])


def _nearest_rank(ordered: Sequence[float], percent: int) -> float:
    return ordered[max(0, -(-len(ordered) * percent // 100) - 1)]

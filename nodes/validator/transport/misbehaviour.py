"""Counts messages that no honest validator sends, and disconnects a validator that keeps sending them.

TLS has authenticated the sender, so such a message shows a bug or dishonesty in that validator. A few are dropped and
counted. Then the sender is disconnected for one second, doubling each time up to a minute. It may always reconnect,
because it may have been repaired.

A disconnected validator is effectively offline: if its authority has no other validator, nothing is committed
meanwhile. The status and the log name it, so that its operator can act.
"""

from dataclasses import dataclass, field

import structlog

from comity._api.runtime.backoff import Backoff
from comity._nodes.validator.machine.clock import Clock

# A leaky bucket: the allowed burst of offences, and how many are forgiven per second.
OFFENCES_MAX = 64
FORGIVEN_PER_S = 1.0
CUT_OFF_FIRST_S = 1.0
CUT_OFF_LAST_S = 60.0
# The back-off is reset after this long without an offence.
BACKOFF_RESET_S = 600.0


@dataclass(slots=True)
class _OffenceRecord:
    """One peer's offences, and the time until which it is cut off."""

    offences: float = 0.0
    at_s: float = 0.0
    total: int = 0
    until_s: float = 0.0
    backoff: Backoff = field(default_factory=lambda: Backoff(CUT_OFF_FIRST_S, CUT_OFF_LAST_S))
    what: str = ""


class MisbehaviourTracker:
    """A per-peer count of protocol violations, which decides when to cut a peer off. Use from the event loop only."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._records: dict[str, _OffenceRecord] = {}
        self._log = structlog.get_logger().bind(part="offences")

    def add(self, peer: str, what: str) -> None:
        """Record one offence. Too many in a short time cut the peer off."""
        now_s = self._clock.monotonic_s()
        record = self._records.setdefault(peer, _OffenceRecord(at_s=now_s))
        idle_s = now_s - record.at_s
        if idle_s > BACKOFF_RESET_S:
            record.backoff.reset()
        record.offences = max(0.0, record.offences - idle_s * FORGIVEN_PER_S) + 1
        record.at_s, record.what = now_s, what
        record.total += 1
        if record.offences > OFFENCES_MAX and now_s >= record.until_s:
            for_s = record.backoff.next_s()
            record.until_s = now_s + for_s
            self._log.error("peer_cut_off", peer=peer, for_s=for_s, offences=record.total, last=what)
            record.offences = OFFENCES_MAX / 2

    def why(self, peer: str) -> str | None:
        """Return why this peer is currently cut off, or None if it is not."""
        record = self._records.get(peer)
        if record is None or not record.until_s:
            return None
        left_s = record.until_s - self._clock.monotonic_s()
        return f"{peer} is cut off for {left_s:.0f} s: it sent {record.what}" if left_s > 0 else None

    def total(self) -> int:
        return sum(record.total for record in self._records.values())

    def cut_off(self) -> list[str]:
        """Return the reason for each peer that is currently cut off."""
        return [why for peer in sorted(self._records) if (why := self.why(peer)) is not None]

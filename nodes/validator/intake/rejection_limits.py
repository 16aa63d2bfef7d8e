"""Limits how many statements of one participant the contracts may reject, so that one key cannot fill the Raft log.

A rejected statement leaves no trace on the ledger (docs/contribute/design.md#rejected-statements-leave-no-trace), but
takes space in a block and in every validator's Raft log. So each participant has a token bucket of rejections. When it
is empty, the validator refuses further statements before they reach the Raft log, and says how long to wait.

A participant without a recent rejection is never limited. Every validator counts all rejections that it executes, so
using another gateway does not help. Anyone who has a rejected statement can resend it, so repetitions have a separate
bucket and never delay the participant's new statements.

The limits do not affect execution. The counts are in memory, may differ between validators, and reset on a restart.
"""

import collections
from dataclasses import dataclass, field

from comity._ledger.statement import Statement
from comity._nodes.validator.machine.clock import Clock

# Enough for one bad batch from a terminal that was offline for a day.
REJECTIONS_MAX = 256
REJECTIONS_PER_S = 4.0
# The longest wait before the next attempt, however far the bucket was overdrawn.
WAIT_MAX_S = 60.0
PARTICIPANTS_MAX = 10_000
_IDS_KEPT = 4 * REJECTIONS_MAX
_REPEATS = " (repeats)"


@dataclass(slots=True)
class _Bucket:
    """A token bucket that limits rejected statements."""

    tokens: float
    at_ms: int
    ids: dict[bytes, None] = field(default_factory=dict)  # of the latest rejected statements, oldest first


class RejectionLimits:
    """Rate-limits participants whose statements are rejected. Use on the event loop.

    It mixes block times and the local clock, which differ little.
    """

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._buckets: collections.OrderedDict[str, _Bucket] = collections.OrderedDict()
        self._in_flight: collections.Counter[str] = collections.Counter()
        self.refused = 0

    def account_of(self, statement: Statement) -> str:
        """Return the name under which a statement is limited: its signer's, or another one if it is a repetition."""
        bucket = self._buckets.get(statement.iss)
        return statement.iss + _REPEATS if bucket is not None and statement.id in bucket.ids else statement.iss

    def charge(self, statement: Statement, at_ms: int | None = None) -> None:
        """Count a statement that was rejected in a block of this time, or now, before it reached the Raft log."""
        account = self.account_of(statement)
        self.rejected(account, self._clock.now_ms() if at_ms is None else at_ms)
        if account == statement.iss:
            ids = self._buckets[account].ids
            ids[statement.id] = None
            if len(ids) > _IDS_KEPT:
                del ids[next(iter(ids))]

    def rejected(self, participant: str, at_ms: int) -> None:
        """Count one rejection against a participant at a given time."""
        bucket = self._buckets.get(participant)
        if bucket is None:
            bucket = self._buckets[participant] = _Bucket(REJECTIONS_MAX, at_ms)
            if len(self._buckets) > PARTICIPANTS_MAX:
                self._buckets.popitem(last=False)
        self._fill(bucket, at_ms)
        bucket.tokens = max(bucket.tokens - 1, -WAIT_MAX_S * REJECTIONS_PER_S)
        self._buckets.move_to_end(participant)

    def wait_ms(self, participant: str) -> int:
        """Return how long a participant must wait before sending another statement; 0 if it may send now.

        Statements in flight count as rejected. Otherwise a full queue of them could overdraw the bucket.
        """
        bucket = self._buckets.get(participant)
        if bucket is None:
            return 0
        self._fill(bucket, self._clock.now_ms())
        missing = self._in_flight[participant] + 1 - bucket.tokens
        if missing <= 0:
            return 0
        self.refused += 1
        return max(1, int(min(missing / REJECTIONS_PER_S, WAIT_MAX_S) * 1000))

    def begun(self, participant: str) -> None:
        """Record that one of a participant's statements is in flight."""
        self._in_flight[participant] += 1

    def ended(self, participant: str) -> None:
        """Record that a statement in flight has got its result."""
        self._in_flight[participant] -= 1
        if self._in_flight[participant] <= 0:
            del self._in_flight[participant]

    def limited(self) -> list[str]:
        """Return the participants that are currently limited."""
        now_ms = self._clock.now_ms()
        for bucket in self._buckets.values():
            self._fill(bucket, now_ms)
        return sorted({name.removesuffix(_REPEATS) for name, bucket in self._buckets.items() if bucket.tokens < 1})

    def _fill(self, bucket: _Bucket, now_ms: int) -> None:
        elapsed_ms = now_ms - bucket.at_ms
        if elapsed_ms > 0:
            bucket.tokens = min(REJECTIONS_MAX, bucket.tokens + elapsed_ms / 1000 * REJECTIONS_PER_S)
            bucket.at_ms = now_ms

"""Records the largest ledger size that a validator may have signed, so that this survives the loss of its ledger.

A lost ledger can be rebuilt from the Raft log, but the validator would no longer know what it had signed, and could
contradict itself. So the Raft log's store keeps two numbers:

- The *ceiling*: no larger ledger size was ever signed. The validator raises it in advance, in a write that is synced
  anyway, and signs only sizes up to the persisted ceiling.
- The *floor*, set by `comity storage repair`: the ceiling at the time of the loss. The validator never again signs a
  size at or below it.

The store also keeps the last signing intent (`nodes.validator.finality.cosigning`). This reveals a stale or truncated
ledger, with which the validator refuses to start. A rebuilt ledger must contain that intent's root.

Until the new ledger has a signature of its own, each startup raises the floor to the ceiling, because this ledger may
be lost too.

This does not help if the Raft log is lost. The validator has then lost its vote as well, and must never run again under
its name.
"""

import collections
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from typing import Protocol

import structlog

from comity._consensus import Entry
from comity._ledger import cbor
from comity._ledger.chain.chain import Chain
from comity._ledger.errors import Malformed, UnknownDurableState
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._nodes.validator.finality.cosigning import SigningIntent
from comity._nodes.validator.machine.small_records import read_small_record
from comity._nodes.validator.ordering.blocks import decode_block

MAX_WATERMARK_BYTES = 512
# Bytes of the Raft log read at a time when computing the first ceiling.
READ_MAX_BYTES = 4 * 1024 * 1024
# Unexecuted log entries that are tracked individually; older ones are merged.
MAX_PENDING = 16_384


@dataclass(frozen=True, slots=True)
class WatermarkRecord:
    """The persisted signing watermark: no size above `ceiling` has been signed.

    `size`, `root` and `time_s` describe the last signing intent known when it was written; `size` is 0 if there was
    none.
    """

    ceiling: int
    size: int = 0
    root: bytes = b""
    time_s: int = 0
    # No size up to this one is signed again; 0 if the ledger was never lost.
    floor: int = 0

    def encode(self) -> bytes:
        return cbor.encode(
            {
                "ceiling": self.ceiling,
                "floor": self.floor,
                "root": self.root,
                "size": self.size,
                "time_s": self.time_s,
            }
        )

    @classmethod
    def decode(cls, data: bytes) -> WatermarkRecord:
        """Decode a stored record. Raises UnknownDurableState."""
        types = {"ceiling": int, "size": int, "root": bytes, "time_s": int, "floor": int}
        return cls(**read_small_record(data, "record of what may have been signed", MAX_WATERMARK_BYTES, **types))

    def knowing(self, intent: SigningIntent | None) -> WatermarkRecord:
        """Return a copy updated with `intent`, or this record if the intent is missing or older."""
        if intent is None or intent.size < self.size:
            return self
        floor = self.floor if intent.size <= self.floor else 0
        return replace(self, size=intent.size, root=intent.root, time_s=intent.time_s, floor=floor)


class WatermarkStore(Protocol):
    """The store that holds the watermark and the Raft log: `nodes.validator.ordering.raft_store.RaftStore`."""

    @property
    def watermark(self) -> bytes | None:
        """The encoded watermark that was last synced to disk."""

    def put_watermark(self, watermark: bytes) -> None: ...

    def first_index(self) -> int: ...

    def last_index(self) -> int: ...

    def entries(self, low: int, high: int, max_bytes: int) -> Iterable[Entry]: ...


def max_ledger_growth(entry: Entry) -> int:
    """Return the most entries that executing this Raft log entry can add to the ledger."""
    if not entry.data:
        return 0
    try:
        return len(decode_block(entry.data).statements) + 1
    except Malformed:
        return 1


class SigningWatermark:
    """The tracker that raises the signing ceiling and decides whether a checkpoint may be signed.

    Call `appended` and `ahead` on the event loop, and `permits` in the thread that executes blocks.
    """

    def __init__(
        self,
        order: WatermarkStore,
        chain: Chain,
        intent: SigningIntent | None,
        *,
        applied: Callable[[], int] | None = None,
        latest_intent: Callable[[], SigningIntent | None] | None = None,
    ) -> None:
        """Load the watermark. Raises UnknownDurableState if the ledger contradicts an earlier signature."""
        self._order = order
        self._chain = chain
        self._log = structlog.get_logger().bind(part="promises")
        stored = order.watermark
        known = WatermarkRecord(0) if stored is None else WatermarkRecord.decode(stored)
        if stored is not None:
            _check(known, chain, intent)
        known = known.knowing(intent)
        if known.floor and intent is None and known.ceiling > known.floor:
            # This may not be the first ledger rebuilt after the repair: an earlier one may have signed above the floor
            # before it was lost too.
            known = replace(known, floor=known.ceiling)
            order.put_watermark(known.encode())
        if stored is None or known.ceiling < chain.size:
            known = replace(known, ceiling=max(known.ceiling, chain.size) + self._unexecuted())
            order.put_watermark(known.encode())
        self._at_start = known
        # The Raft log's end at startup. The initial ceiling covers the entries up to here.
        self._last_index_at_start = order.last_index()
        # Unexecuted ranges: first index, last index, and the most they can add to the ledger.
        self._pending: collections.deque[tuple[int, int, int]] = collections.deque()
        self._pending_growth = 0
        self._signed_root_verified = known.floor == 0 or known.size == 0 or chain.size >= known.size
        self.applied: Callable[[], int] = applied or (lambda: chain.applied)
        self.intent: Callable[[], SigningIntent | None] = latest_intent or (lambda: intent)

    @property
    def floor(self) -> int:
        """The size up to which nothing is signed again; 0 for a validator that never lost its ledger."""
        return self._at_start.floor

    @property
    def ceiling_at_start(self) -> int:
        """The largest size that may have been signed before this validator started."""
        return self._at_start.ceiling

    @property
    def last_time_s(self) -> int:
        """The time of the last signature recorded in the Raft log's store, which survives the loss of the ledger."""
        return self._at_start.time_s

    def _unexecuted(self) -> int:
        order, total = self._order, 0
        index = max(self._chain.applied + 1, order.first_index())
        while index <= order.last_index():
            for entry in order.entries(index, order.last_index() + 1, READ_MAX_BYTES):
                total += max_ledger_growth(entry)
                index = entry.index + 1
        return total

    # --- raising the ceiling -----------------------------------------------------------------------------------------

    def appended(self, index: int, grows_by: int) -> None:
        """Record that Raft log entry `index` is about to be written, replacing any entries from that index on."""
        pending = self._pending
        while pending and pending[-1][0] >= index:
            self._pending_growth -= pending.pop()[2]
        if pending and pending[-1][1] >= index:
            first, _, growth = pending.pop()
            pending.append((first, index - 1, growth))
        pending.append((index, index, grows_by))
        self._pending_growth += grows_by
        if len(pending) > MAX_PENDING:
            # A halted validator executes nothing while the Raft log grows. Merging only raises the ceiling, which is
            # safe.
            (first, _, one), (_, last, other) = pending.popleft(), pending.popleft()
            pending.appendleft((first, last, one + other))

    def ahead(self) -> bytes:
        """Return the encoded watermark to write in the same batch as the appended entries."""
        # Read the applied index first, so that concurrent growth of the ledger is counted twice rather than missed.
        applied = self.applied()
        while self._pending and self._pending[0][1] <= applied:
            self._pending_growth -= self._pending.popleft()[2]
        base = self._chain.size
        if applied < self._last_index_at_start:
            base = max(base, self._at_start.ceiling)
        watermark = replace(self._at_start, ceiling=base + self._pending_growth).knowing(self.intent())
        return watermark.encode()

    # --- before signing ----------------------------------------------------------------------------------------------

    def permits(self, checkpoint: Checkpoint) -> bool:
        """Return whether this checkpoint may be signed. Call for every checkpoint, in order.

        Raises UnknownDurableState if a rebuilt ledger contradicts an earlier signature.
        """
        first = self._at_start
        if not self._signed_root_verified and checkpoint.size >= first.size:
            if checkpoint.size != first.size or checkpoint.root != first.root:
                raise UnknownDurableState(
                    f"the rebuilt ledger has root {checkpoint.root.hex()} at size {checkpoint.size}, but size "
                    f"{first.size} was signed with root {first.root.hex()}: keep the folder, it is evidence"
                )
            self._signed_root_verified = True
        if checkpoint.size <= first.floor:
            return False
        stored = self._order.watermark
        if stored is None or checkpoint.size > WatermarkRecord.decode(stored).ceiling:
            self._log.error("size_above_what_was_promised", size=checkpoint.size)
            return False
        return True


def _check(known: WatermarkRecord, chain: Chain, intent: SigningIntent | None) -> None:
    if known.size and chain.size >= known.size and chain.root_at(known.size) != known.root:
        raise UnknownDurableState(
            f"according to the Raft log, size {known.size} was signed with root {known.root.hex()}, but the "
            f"ledger has root {chain.root_at(known.size).hex()} there"
        )
    if known.floor == 0 and (0 if intent is None else intent.size) < known.size:
        raise UnknownDurableState(
            f"according to the Raft log, size {known.size} was signed, but the ledger has only "
            f"{0 if intent is None else intent.size}: it is an older copy. Restore the folder as it was when "
            "the validator last stopped, or run `comity storage repair`"
        )

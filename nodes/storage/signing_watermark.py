"""Remembers up to which size a validator may have signed, also if its ledger is lost.

If the ledger is lost, the validator can make it again from the Raft log. But it would no longer know what it has
signed, and could contradict itself. So the store of the Raft log has two numbers:

- The *ceiling*: no size of the ledger above it was ever signed. The validator raises it ahead, in a write that is
  synced anyway, and signs only sizes up to a ceiling that is on the disk.
- The *floor*, after `comity storage repair`: the ceiling at the time of the loss. The validator signs nothing at or
  below it again.

The store also keeps the last intent to sign (`nodes.finality.cosigning`). So a ledger that is an older copy, or was cut
short, is recognised: the validator does not start with it. A ledger that is made again must contain that root.

Until the new ledger has a signature of its own, each start raises the floor to the ceiling, because this ledger may be
lost too.

Does not: help if the Raft log is lost. Then the validator has lost its vote as well, and never comes back under its
name.
"""

from __future__ import annotations

import collections
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from typing import Protocol

import structlog

from comity.consensus import Entry
from comity.ledger import cbor
from comity.ledger.chain.chain import Chain
from comity.ledger.errors import Malformed, UnknownDurableState
from comity.ledger.tlog.checkpoint import Checkpoint
from comity.nodes.finality.cosigning import Intent
from comity.nodes.ordering.blocks import decode_block
from comity.nodes.small_records import read_small_record

MAX_PROMISE_BYTES = 512
# How much of the order is read at a time where no ceiling was kept yet.
READ_MAX_BYTES = 4 * 1024 * 1024
# Positions that are remembered one by one while they wait for execution.
MAX_PENDING = 16_384


@dataclass(frozen=True, slots=True)
class Promise:
    """No size above `ceiling` was signed. `size`, `root`, `time_s`: the last intent known then; size 0 if none."""

    ceiling: int
    size: int = 0
    root: bytes = b""
    time_s: int = 0
    # Nothing up to here is signed again; 0 if the ledger was never lost.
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
    def decode(cls, data: bytes) -> Promise:
        """Raises UnknownDurableState."""
        types = {"ceiling": int, "size": int, "root": bytes, "time_s": int, "floor": int}
        return cls(**read_small_record(data, "record of what may have been signed", MAX_PROMISE_BYTES, **types))

    def knowing(self, intent: Intent | None) -> Promise:
        """With a later intent, if this is one."""
        if intent is None or intent.size < self.size:
            return self
        floor = self.floor if intent.size <= self.floor else 0
        return replace(self, size=intent.size, root=intent.root, time_s=intent.time_s, floor=floor)


class Order(Protocol):
    """Where promises are kept: `nodes.ordering.raft_store.RaftStore`."""

    @property
    def promise(self) -> bytes | None:
        """What was kept last and is on the disk."""

    def put_promise(self, promise: bytes) -> None: ...

    def first_index(self) -> int: ...

    def last_index(self) -> int: ...

    def entries(self, low: int, high: int, max_bytes: int) -> Iterable[Entry]: ...


def growth(entry: Entry) -> int:
    """By how many entries the ledger grows at most when this position of the order is executed."""
    if not entry.data:
        return 0
    try:
        return len(decode_block(entry.data).statements) + 1
    except Malformed:
        return 1


class Promises:
    """Of one validator. `appended` and `ahead` on the event loop; `permits` where blocks are executed."""

    def __init__(self, order: Order, chain: Chain, intent: Intent | None) -> None:
        """Raises UnknownDurableState where the ledger is not the one that was signed from."""
        self._order = order
        self._chain = chain
        self._log = structlog.get_logger().bind(part="promises")
        stored = order.promise
        known = Promise(0) if stored is None else Promise.decode(stored)
        if stored is not None:
            _check(known, chain, intent)
        known = known.knowing(intent)
        if known.floor and intent is None and known.ceiling > known.floor:
            # Nothing here shows that this ledger is the one begun after the repair: that one may have signed above the
            # floor before it was lost as well.
            known = replace(known, floor=known.ceiling)
            order.put_promise(known.encode())
        if stored is None or known.ceiling < chain.size:
            known = replace(known, ceiling=max(known.ceiling, chain.size) + self._unexecuted())
            order.put_promise(known.encode())
        self._first = known
        # Covered by the ceiling found at the start: what was in the order then.
        self._old_until = order.last_index()
        # Not executed yet: first and last position, and by how much they may let the ledger grow.
        self._pending: collections.deque[tuple[int, int, int]] = collections.deque()
        self._pending_growth = 0
        self._passed = known.floor == 0 or known.size == 0 or chain.size >= known.size
        self.applied: Callable[[], int] = lambda: chain.applied
        self.intent: Callable[[], Intent | None] = lambda: intent

    @property
    def floor(self) -> int:
        """Nothing up to here is signed again; 0 for a validator that never lost its ledger."""
        return self._first.floor

    @property
    def ceiling_at_start(self) -> int:
        """No size above it had been signed when this validator started."""
        return self._first.ceiling

    @property
    def last_time_s(self) -> int:
        """The time of the last signature that the order knows of: of one that comes after the ledger was lost, too."""
        return self._first.time_s

    def _unexecuted(self) -> int:
        order, total = self._order, 0
        index = max(self._chain.applied + 1, order.first_index())
        while index <= order.last_index():
            for entry in order.entries(index, order.last_index() + 1, READ_MAX_BYTES):
                total += growth(entry)
                index = entry.index + 1
        return total

    # --- ahead of the blocks -----------------------------------------------------------------------------------------

    def appended(self, index: int, grows_by: int) -> None:
        """A position of the order is about to be written; what stood there and behind it is not."""
        pending = self._pending
        while pending and pending[-1][0] >= index:
            self._pending_growth -= pending.pop()[2]
        if pending and pending[-1][1] >= index:
            first, _, growth = pending.pop()
            pending.append((first, index - 1, growth))
        pending.append((index, index, grows_by))
        self._pending_growth += grows_by
        if len(pending) > MAX_PENDING:
            # Whoever has halted executes nothing, and the order goes on. Too high a ceiling promises nothing wrong.
            (first, _, one), (_, last, other) = pending.popleft(), pending.popleft()
            pending.appendleft((first, last, one + other))

    def ahead(self) -> bytes:
        """What to write in the batch of the positions that were appended."""
        # The position first: a ledger that grows meanwhile is counted twice, not missed.
        applied = self.applied()
        while self._pending and self._pending[0][1] <= applied:
            self._pending_growth -= self._pending.popleft()[2]
        base = self._chain.size
        if applied < self._old_until:
            base = max(base, self._first.ceiling)
        promise = replace(self._first, ceiling=base + self._pending_growth).knowing(self.intent())
        return promise.encode()

    # --- before signing ----------------------------------------------------------------------------------------------

    def permits(self, checkpoint: Checkpoint) -> bool:
        """Whether this may be signed. To be asked about every checkpoint that is come to, in order.

        Raises UnknownDurableState where a ledger that was derived anew is not the one that was signed from.
        """
        first = self._first
        if not self._passed and checkpoint.size >= first.size:
            if checkpoint.size != first.size or checkpoint.root != first.root:
                raise UnknownDurableState(
                    f"the ledger that was made again has root {checkpoint.root.hex()} at size {checkpoint.size}, "
                    f"but size {first.size} was signed with root {first.root.hex()}: keep the folder, it is evidence"
                )
            self._passed = True
        if checkpoint.size <= first.floor:
            return False
        stored = self._order.promise
        if stored is None or checkpoint.size > Promise.decode(stored).ceiling:
            self._log.error("size_above_what_was_promised", size=checkpoint.size)
            return False
        return True


def _check(known: Promise, chain: Chain, intent: Intent | None) -> None:
    if known.size and chain.size >= known.size and chain.root_at(known.size) != known.root:
        raise UnknownDurableState(
            f"by the Raft log, size {known.size} was signed with root {known.root.hex()}, but the ledger has "
            f"root {chain.root_at(known.size).hex()} there"
        )
    if known.floor == 0 and (0 if intent is None else intent.size) < known.size:
        raise UnknownDurableState(
            f"by the Raft log, size {known.size} was signed, but the ledger has only "
            f"{0 if intent is None else intent.size}: it is an older copy. Put back the folder as it was when "
            "the validator last stopped, or run `comity storage repair`"
        )

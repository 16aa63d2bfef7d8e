"""Queues statements until they are executed: a follower forwards them to the leader, and the leader builds blocks.

A statement stays queued until this validator has executed it. After a change of leader it is forwarded again, and also
after a new connection or a timeout unless it has come back in a block. So it may appear in the Raft log twice;
execution applies it once. The sender gets a response within a limited time: the result, or that nothing can be
committed now and which authority is missing.

The leader proposes at most one block per `block_interval_ms`, with at most `blocks_in_flight` blocks not yet executed.
While the last block is not final, the interval is `block_interval_max_ms` unless the next block is full. It is
longer behind hundreds of entries that are not final. So under load, blocks grow instead of queues.

Over a long link the last block is hardly ever final, so only the rate of statements sets the interval, and a round
trip's worth of blocks may be in flight. Statements wait here until the link has room (`backlog`), and senders are told
to retry when too many wait.
"""

import asyncio
import collections
import math
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from hashlib import sha256

import structlog

from comity._contracts.kernel.outcome import Outcome
from comity._ledger.statement import MAX_STATEMENT_BYTES
from comity._nodes.config import Tuning
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.execution.executor import Rejected, UnparsableStatement
from comity._nodes.validator.intake.backlog import Backlog, LinkAdmission
from comity._nodes.validator.machine.clock import Clock
from comity._nodes.validator.metrics import Metrics
from comity._nodes.validator.ordering.blocks import encode_block
from comity._nodes.validator.ordering.interface import NotLeading, Ordering
from comity._nodes.validator.transport.link import LinkStatus

HOUSEKEEPING_S = 0.2
# A statement that was forwarded and not executed after this is forwarded again.
FORWARD_AGAIN_S = 1.0
# The same for one that is far more likely to be waiting than lost: it has come back in a block, or blocks are being
# executed over a long link.
_FORWARD_AGAIN_LATE_S = 10.0
# How often statements that wait for the link look for room.
_ROOM_POLL_S = 0.02
MOVING_TIMEOUT_FACTOR = 3
# How long a statement stays queued after its sender was told to resend it.
KEEP_S = 20.0
FORWARD_MAX_BYTES = 1024 * 1024
# At one statement per this many ms (300 a second), the interval between blocks reaches its maximum.
FULL_LOAD_MS_PER_STATEMENT = 3.3
# About what a validator needs for an entry. A block that is proposed sooner would only queue behind that backlog.
_WAIT_MS_PER_ENTRY = 1
_MAX_BACKLOG_FACTOR = 5
# The leader caches this many rejections, so that a statement forwarded twice is not executed twice.
REJECTION_CACHE_SIZE = 20_000


@dataclass(frozen=True, slots=True)
class TemporaryRefusal:
    """A temporary refusal: the statement is not in the Raft log, or is not known to be."""

    overloaded: bool
    detail: str
    retry_after_ms: int
    missing_authorities: tuple[str, ...] = ()


Waiter = Callable[[object], None]


class _PendingStatement:
    """A queued statement, and the callers that wait for its result."""

    __slots__ = (
        "answered",
        "appended",
        "forwarded_s",
        "origin",
        "proposed",
        "queued",
        "raw",
        "since",
        "submitted_s",
        "waiters",
    )

    def __init__(self, raw: bytes, origin: str, since: int, now_s: float) -> None:
        self.raw = raw
        # The validator that forwarded it; empty for a statement submitted here.
        self.origin = origin
        # The Raft index that its validator had executed when it was submitted.
        self.since = since
        self.submitted_s = now_s
        self.forwarded_s = 0.0
        self.proposed = False
        # Whether it is in our Raft log, in a block from the current leader.
        self.appended = False
        # Whether it waits to be forwarded.
        self.queued = False
        self.answered = False
        self.waiters: list[Waiter] = []


def _was_forwarded_unchecked(result: object) -> bool:
    """Return whether a result shows that the forwarding validator skipped parsing or the signature check."""
    return isinstance(result, UnparsableStatement) or (
        isinstance(result, Rejected) and result.outcome is Outcome.SIGNATURE_INVALID
    )


class StatementQueue:
    """The queue of statements waiting for the Raft log. Use on the event loop. `applied` returns the executed Raft
    index.
    """

    def __init__(
        self,
        name: str,
        ordering: Ordering,
        *,
        tuning: Tuning,
        clock: Clock,
        metrics: Metrics,
        send: Callable[[str, peer_pb2.Envelope], bool],
        missing_authorities: Callable[[], tuple[str, ...]],
        applied: Callable[[], int],
        due_ms: Callable[[], int | None],
        on_garbage: Callable[[str, str], None] = lambda *_: None,
        entries_not_final: Callable[[], int] = int,
        links: Callable[[], Mapping[str, LinkStatus]] = dict,
        round_trip_s: Callable[[], float] = float,
        block_room: Callable[[], int | None] = lambda: None,
    ) -> None:
        """`round_trip_s` returns 0 unless voters are distant; `block_room` is `RaftOrdering.block_room`."""
        self._links = links
        self._round_trip_s = round_trip_s
        self._block_room = block_room
        self._entries_not_final = entries_not_final
        self._name = name
        self._ordering = ordering
        self._tuning = tuning
        self._clock = clock
        self._metrics = metrics
        self._send = send
        self._missing_authorities = missing_authorities
        self._applied = applied
        self._due_ms = due_ms
        self._on_garbage = on_garbage
        self._log = structlog.get_logger().bind(part="proposing")
        self._pending: dict[bytes, _PendingStatement] = {}
        self._unproposed = Backlog[_PendingStatement](
            lambda pending: self._is_pending(pending) and not pending.proposed
        )
        self._to_forward = Backlog(self._is_pending)
        self._admission = LinkAdmission(tuning.order_timeout_ms / 1000)
        self._executed_s = 0.0
        self._bytes = 0
        self._of_origin: collections.Counter[str] = collections.Counter()
        self._rejected: collections.OrderedDict[bytes, int] = collections.OrderedDict()
        self._wake = asyncio.Event()
        self._in_flight = 0
        self._last_time_ms = 0
        self._proposed_s = 0.0
        self._last_count = 0
        self._stuck_since_s: float | None = self._clock.monotonic_s()
        self._forward_scheduled = False
        self.halted: str | None = None

    def __len__(self) -> int:
        return len(self._pending)

    def __contains__(self, raw: object) -> bool:
        return raw in self._pending

    @property
    def in_flight(self) -> int:
        return self._in_flight

    def _is_pending(self, pending: _PendingStatement) -> bool:
        return self._pending.get(pending.raw) is pending

    # --- incoming statements ------------------------------------------------------------------------------------------

    def submit(self, raw: bytes, waiter: Waiter) -> None:
        """Queue a statement that has been parsed and checked. `waiter` is called exactly once, now or later."""
        pending = self._pending.get(raw)
        if pending is None:
            refusal = self._refusal(len(raw))
            if refusal is not None:
                waiter(refusal)
                return
            pending = self._add(raw, "", self._applied())
            self._admission.add(raw, pending.submitted_s)
        pending.waiters.append(waiter)
        if pending.answered or pending.origin:
            self._of_origin[pending.origin] -= 1
            self._of_origin[""] += 1
            pending.answered, pending.origin, pending.submitted_s = False, "", self._clock.monotonic_s()

    def _refusal(self, size: int) -> TemporaryRefusal | None:
        if self.halted is not None:
            return TemporaryRefusal(False, f"this validator has halted: {self.halted}", 5000)
        tuning = self._tuning
        if len(self._pending) >= tuning.pending_max_statements or self._bytes + size > tuning.pending_max_bytes:
            return TemporaryRefusal(True, f"{len(self._pending)} statements wait to be ordered", 500)
        oldest = next(iter(self._pending.values()), None)
        if oldest is not None and not oldest.answered and len(self._pending) > tuning.block_max_statements:
            waited_ms = (self._clock.monotonic_s() - oldest.submitted_s) * 1000
            # Statements arrive faster than they are committed: refuse early, while the delay is a second or two.
            if waited_ms > tuning.order_timeout_ms / 2:
                return TemporaryRefusal(True, f"{len(self._pending)} statements wait to be ordered", 500)
        stuck = self._stuck_since_s
        if stuck is not None and (self._clock.monotonic_s() - stuck) * 1000 > tuning.order_timeout_ms:
            return self._unavailable()
        return self._link_refusal(size) if self._round_trip_s() and stuck is None else None

    def _link_refusal(self, size: int) -> TemporaryRefusal | None:
        windows = [link.window_bytes for link in self._links().values() if link.distant]
        bytes_per_s = max(windows, default=0) / self._round_trip_s()
        ahead = self._admission.excess(size, bytes_per_s, self._clock.monotonic_s())
        if not ahead:
            return None
        return TemporaryRefusal(True, f"the link between the authorities is busy: {ahead // 1000} kB are waiting", 1000)

    def _unavailable(self) -> TemporaryRefusal:
        missing = self._missing_authorities()
        if missing:
            detail = f"waiting for {', '.join(missing)}: nothing is committed until it is back"
        elif self._ordering.leader is None:
            detail = "no leader is elected at the moment"
        else:
            detail = "no new block was committed in time"
        return TemporaryRefusal(False, detail, 2000, missing)

    def forwarded(self, peer: str, statements: Iterable[bytes], since: int) -> list[bytes]:
        """Queue statements that another validator has forwarded. Return the new ones, whose signatures need
        checking.
        """
        fresh: list[bytes] = []
        if self.halted is not None:
            return fresh  # its validator keeps it and forwards it to the next leader
        quota = self._tuning.pending_max_statements // 4
        for raw in statements:
            if len(raw) > MAX_STATEMENT_BYTES or self._of_origin[peer] >= quota or raw in self._pending:
                continue
            if self._rejected and self._rejected.get(sha256(raw).digest(), -1) > since:
                continue  # rejected after it was submitted: its validator will see that soon
            if self._bytes + len(raw) > self._tuning.pending_max_bytes:
                break
            self._add(raw, peer, since)
            fresh.append(raw)
        return fresh

    def _add(self, raw: bytes, origin: str, since: int) -> _PendingStatement:
        pending = self._pending[raw] = _PendingStatement(raw, origin, since, self._clock.monotonic_s())
        self._bytes += len(raw)
        self._of_origin[origin] += 1
        self._route(pending)
        return pending

    def _route(self, pending: _PendingStatement) -> None:
        distant = self._round_trip_s() > 0
        if self._ordering.leading:
            self._unproposed.add(pending, may_overtake=distant)
            self._wake.set()
        elif not pending.origin and not pending.queued:
            pending.queued = True
            self._to_forward.add(pending, may_overtake=distant)
            if not self._forward_scheduled:
                self._forward_scheduled = True
                asyncio.get_running_loop().call_soon(self._forward)

    def _forward(self) -> None:
        """Forward waiting statements to the leader, in batches, as far as the link has room."""
        self._forward_scheduled = False
        leader = self._ordering.leader
        if leader is None or leader == self._name:
            return  # the next leader gets everything that is pending
        link, now_s = self._links().get(leader), self._clock.monotonic_s()
        room = link.room_bytes if link is not None and link.distant else None
        while batch := self._to_forward.take(len(self._to_forward), FORWARD_MAX_BYTES, room):
            if room is not None:
                room -= sum(len(pending.raw) for pending in batch)
            for pending in batch:
                pending.forwarded_s, pending.queued = now_s, False
            self._send_batch(leader, [pending.raw for pending in batch], min(pending.since for pending in batch))
        if self._to_forward:
            self._forward_scheduled = True
            asyncio.get_running_loop().call_later(_ROOM_POLL_S, self._forward)

    def _send_batch(self, leader: str, batch: Sequence[bytes], since: int) -> None:
        self._send(leader, peer_pb2.Envelope(proposals=peer_pb2.Proposals(statements=batch, since=since)))

    # --- results ------------------------------------------------------------------------------------------------------

    def executed(self, raw: bytes, result: object, rejected_at: int | None) -> None:
        """Pass an executed statement's result to its waiters. `rejected_at` is the Raft index if it was rejected."""
        if rejected_at is not None:
            self._rejected[sha256(raw).digest()] = rejected_at
            while len(self._rejected) > REJECTION_CACHE_SIZE:
                self._rejected.popitem(last=False)
        pending = self._pending.get(raw)
        if pending is None:
            return
        self._drop(raw, pending)
        if pending.origin and _was_forwarded_unchecked(result):
            self._on_garbage(pending.origin, "statements that it had not checked")
        for waiter in pending.waiters:
            waiter(result)

    def block_executed(self, proposer: str, time_ms: int) -> None:
        self._last_time_ms = max(self._last_time_ms, time_ms)
        self._executed_s = self._clock.monotonic_s()
        if proposer == self._name and self._in_flight:
            self._in_flight -= 1
        self._wake.set()

    def block_seen(self, time_ms: int, statements: Iterable[bytes] = ()) -> None:
        """Note an appended block: its statements have reached the leader, and our own blocks must not be dated before
        it if we become leader.
        """
        self._last_time_ms = max(self._last_time_ms, min(time_ms, self._clock.now_ms()))
        for pending in filter(None, map(self._pending.get, statements)):
            pending.appended = True

    def leadership_changed(self) -> None:
        """Reset the proposals in flight, and send all pending statements to the new leader."""
        self._in_flight = 0
        # Forget a block time that is in the future: our clock may have been wrong. Execution keeps time monotonic.
        self._last_time_ms = min(self._last_time_ms, self._clock.now_ms())
        self._unproposed.clear()
        self._to_forward.clear()
        for raw, pending in list(self._pending.items()):
            pending.proposed = pending.appended = pending.queued = False
            if pending.origin and not self._ordering.leading:
                # Its own validator keeps it and forwards it to the new leader.
                if pending.waiters:
                    pending.origin = ""
                else:
                    self._drop(raw, pending)
                    continue
            self._route(pending)
        self._wake.set()

    def connected(self, peer: str) -> None:
        """Forward again what an earlier connection to the leader may have lost."""
        if peer == self._ordering.leader:
            # Start afresh, or the lost statements would queue behind later ones that have not left yet.
            self._to_forward.clear()
            for pending in self._pending.values():
                pending.queued = False
                if not pending.appended:
                    self._route(pending)

    def _drop(self, raw: bytes, pending: _PendingStatement) -> None:
        del self._pending[raw]
        self._admission.remove(raw)
        self._bytes -= len(raw)
        self._of_origin[pending.origin] -= 1

    def halt(self, why: str) -> None:
        """Refuse all pending and future statements, because this validator has halted."""
        self.halted = why
        for raw, pending in list(self._pending.items()):
            self._drop(raw, pending)
            for waiter in pending.waiters:
                waiter(TemporaryRefusal(False, f"this validator has halted: {why}", 5000))
        self._unproposed.clear()

    # --- timeouts -----------------------------------------------------------------------------------------------------

    async def run_housekeeping(self) -> None:
        """Periodically re-forward statements, time out waiters, and propose an empty block when one is due."""
        while True:
            await asyncio.sleep(HOUSEKEEPING_S)
            stuck = self._ordering.leader is None or bool(self._missing_authorities())
            if not stuck:
                self._stuck_since_s = None
            elif self._stuck_since_s is None:
                self._stuck_since_s = self._clock.monotonic_s()
            self._sweep(self._clock.monotonic_s())
            if self._ordering.leading and self.halted is None and self._in_flight == 0 and not self._unproposed:
                due_ms = self._due_ms()
                if due_ms is not None and due_ms <= self._clock.now_ms():
                    self._propose([])

    def _sweep(self, now_s: float) -> None:
        timeout_s = self._tuning.order_timeout_ms / 1000
        if self._stuck_since_s is None:
            # While blocks are being committed, waiting is cheaper than having the sender resend.
            timeout_s *= MOVING_TIMEOUT_FACTOR
        again_s = self._forward_again_s(now_s)
        # An appended statement is never executed here if a snapshot replaces its block.
        again_if_appended_s = max(again_s, _FORWARD_AGAIN_LATE_S)
        for raw, pending in list(self._pending.items()):
            age_s = now_s - pending.submitted_s
            if age_s < min(FORWARD_AGAIN_S, timeout_s) and not pending.forwarded_s:
                continue
            if age_s > timeout_s and not pending.answered:
                pending.answered = True
                waiters, pending.waiters = pending.waiters, []
                for waiter in waiters:
                    waiter(self._unavailable())
            is_lost = now_s - pending.forwarded_s > (again_if_appended_s if pending.appended else again_s)
            if age_s > timeout_s + KEEP_S and not pending.proposed:
                self._drop(raw, pending)
            elif not self._ordering.leading and not pending.origin and is_lost:
                self._route(pending)

    def _forward_again_s(self, now_s: float) -> float:
        """Return how long after forwarding a statement it counts as lost."""
        link = self._links().get(self._ordering.leader or "")
        if link is not None and link.backlog_bytes:
            return math.inf  # it may not even have left yet
        if not self._round_trip_s():
            return FORWARD_AGAIN_S
        expected_s = FORWARD_AGAIN_S + 4 * self._round_trip_s()
        return expected_s if now_s - self._executed_s > expected_s else _FORWARD_AGAIN_LATE_S

    # --- leading -----------------------------------------------------------------------------------------------------

    async def propose_blocks(self) -> None:
        """While this validator leads, turn queued statements into blocks. Runs until cancelled."""
        while True:
            await self._wake.wait()
            self._wake.clear()
            while (
                self._unproposed
                and self.halted is None
                and self._ordering.leading
                and self._in_flight < self._in_flight_limit()
            ):
                left_s = self._proposed_s + self._interval_ms() / 1000 - self._clock.monotonic_s()
                if left_s > 0:
                    # Sleep in steps: the interval shrinks once the last block is final.
                    await asyncio.sleep(min(left_s, self._tuning.block_interval_ms / 1000))
                    continue
                tuning = self._tuning
                batch = self._unproposed.take(tuning.block_max_statements, tuning.block_max_bytes, self._block_room())
                if batch:
                    self._propose(batch)
                elif self._unproposed:
                    await asyncio.sleep(_ROOM_POLL_S)

    def _in_flight_limit(self) -> int:
        return self._tuning.blocks_in_flight + int(2 * self._round_trip_s() * 1000 / self._tuning.block_interval_ms)

    def _interval_ms(self) -> float:
        """Return the minimum interval before the next block.

        Every block costs each validator some milliseconds for messages, a sync, a state root and signatures. So until
        the last block is final, a long interval applies unless the next block is full. Otherwise the interval
        grows with the rate of statements; the square root is needed because the last block's size depends on the
        interval too.
        """
        tuning = self._tuning
        # Over a long link, a block that is not final says nothing about the load.
        not_final = self._entries_not_final()
        busy = (self._in_flight or not_final > 0) and self._round_trip_s() * 1000 < tuning.block_interval_ms
        if busy and len(self._unproposed) < tuning.block_max_statements:
            backlog_ms = min(not_final * _WAIT_MS_PER_ENTRY, _MAX_BACKLOG_FACTOR * tuning.block_interval_max_ms)
            return max(tuning.block_interval_ms, tuning.block_interval_max_ms, backlog_ms)
        crowded_ms = math.sqrt(self._last_count * FULL_LOAD_MS_PER_STATEMENT * tuning.block_interval_max_ms)
        return max(tuning.block_interval_ms, min(crowded_ms, tuning.block_interval_max_ms / 2))

    def _propose(self, taken: Sequence[_PendingStatement]) -> None:
        self._proposed_s = self._clock.monotonic_s()
        time_ms = max(self._last_time_ms, self._clock.now_ms())
        try:
            self._ordering.submit(encode_block(self._name, time_ms, [pending.raw for pending in taken]))
        except NotLeading as error:
            # A leadership transfer is in progress, or too much is uncommitted: requeue them and retry later.
            self._log.debug("proposal_dropped", reason=str(error), statements=len(taken))
            self._unproposed.put_back(taken)
            asyncio.get_running_loop().call_later(HOUSEKEEPING_S, self._wake.set)
            return
        self._last_time_ms = time_ms
        self._last_count = len(taken)
        self._in_flight += 1
        self._metrics.block_statements.observe(len(taken))
        for pending in taken:
            pending.proposed = True

"""Runs Raft to give all validators the same sequence of blocks.

`Ordering` is the narrow interface that proposing and executing blocks need: it accepts bytes, returns them with their
Raft log index, and reports the leader. `RaftOrdering` drives the `consensus` core: it persists each `Ready`, then sends
the messages that waited for the disk, then delivers the committed entries. It ticks the core from the event loop and
relays its messages. Only slow disk writes run in a separate thread.

Guarantees: no message is sent before the state it depends on is persisted. A block that is dated too far ahead of our
clock, or proposed in another validator's name, is not acknowledged, and its sender is temporarily ignored as leader.

Submitted bytes may be delivered once, twice or never. Execution ensures that a statement takes effect only once.
"""

import asyncio
import collections
from collections.abc import Callable, Sequence
from concurrent.futures import Executor
from hashlib import sha256

import structlog

from comity._consensus import (
    Config,
    ConfigurationChange,
    Entry,
    EntryType,
    HardState,
    InvalidChangeFromLeader,
    Membership,
    Message,
    MessageRefused,
    MessageType,
    NotReadable,
    ProgressState,
    ProposalDropped,
    RawNode,
    Ready,
    Role,
)
from comity._consensus.errors import Compacted, DropReason, IndexBeyondLog, Misuse
from comity._consensus.messages import verify_message
from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.machine.clock import Clock
from comity._nodes.validator.membership.roster import Roster
from comity._nodes.validator.metrics import Metrics
from comity._nodes.validator.ordering.block_checks import MAX_AHEAD_MS, block_violation, payload_of
from comity._nodes.validator.ordering.blocks import block_time_ms
from comity._nodes.validator.ordering.disk_health import STUCK_S, DiskHealth
from comity._nodes.validator.ordering.entry_relay import EntrySource, Links, ReferenceResolver, ReferenceSender
from comity._nodes.validator.ordering.interface import NotLeading
from comity._nodes.validator.ordering.link_adapter import LinkAdapter
from comity._nodes.validator.ordering.peer_clocks import PeerClocks
from comity._nodes.validator.ordering.raft_store import RaftStore, membership_to_bytes
from comity._nodes.validator.transport import codec as wire

# Memory limit for committed entries awaiting execution; further entries are read back from the disk.
WAITING_MAX_BYTES = 16 * 1024 * 1024
TAKE_MAX_BYTES = 4 * 1024 * 1024
# If syncs take longer than this on average, writes move to a thread so that they do not block the event loop.
INLINE_SYNC_S = 0.001
DISK_RETRY_S = 0.5
# Compaction costs a synced write, so it waits for a minimum of entries; one loop iteration deletes at most one step.
COMPACT_MIN_ENTRIES = 16
COMPACT_STEP_ENTRIES = 1000
# The sender of an invalid block is ignored as leader for longer than an election, so that another member takes over.
IGNORE_LEADER_S = 4.0
_FROM_LEADERS = frozenset({MessageType.APPEND, MessageType.HEARTBEAT, MessageType.SNAPSHOT, MessageType.TIMEOUT_NOW})


class RaftOrdering:
    """The driver that connects the Raft core to the disk, the network and the event loop.

    `on_appended` receives new entries just before they are persisted, long before they are committed.
    """

    def __init__(
        self,
        config: Config,
        store: RaftStore,
        *,
        tick_ms: int,
        send: Callable[[str, peer_pb2.Envelope], bool],
        metrics: Metrics,
        clock: Clock,
        disk: Executor,
        on_appended: Callable[[Sequence[Entry]], None],
        watermark: Callable[[], bytes | None],
        on_leadership: Callable[[], None],
        on_behind: Callable[[str, int], None],
        on_refused: Callable[[str, str], None],
        roster: Roster | None,
        on_membership: Callable[[], None],
        peer_clocks: PeerClocks,
        links: Links,
    ) -> None:
        """`roster` tracks the membership changes in the log; `on_membership` is called when one takes effect.

        Nothing has a default, so that no caller can leave out a safety check by forgetting it.
        """
        self._node = RawNode(config, store)
        self._store = store
        self._membership: Membership = self._node.status().membership
        self._name = config.id
        self._tick_s = tick_ms / 1000
        self._send = send
        self.link = LinkAdapter(config.id, self._node, links, config.election_timeout_ticks * self._tick_s)
        self._references = ReferenceSender(self._node, links, clock, config.election_timeout_ticks // 2)
        self._resolver = ReferenceResolver(send, self._step, clock)
        self._source = EntrySource(self._node, send, links, clock)
        self._metrics = metrics
        self._clock = clock
        self._peer_clocks = peer_clocks
        # Leaders that are being ignored: until when, and why.
        self._silenced: dict[str, tuple[float, str]] = {}
        self._on_refused = on_refused
        self._on_appended = on_appended
        self._watermark = watermark
        self._on_leadership = on_leadership
        self._on_behind = on_behind
        # Pending reads. The prefix differs at each start, so a stale response from before a restart matches no read.
        self._read_start = sha256(str(config.seed).encode()).digest()[:8]
        self._read_number = 0
        self._reads: dict[bytes, asyncio.Future[int]] = {}
        self._roster = roster
        if roster is not None:
            roster.in_force(self._membership)
        self._on_membership = on_membership
        self._recovery: tuple[ConfigurationChange | None, Membership | None] = None, None
        self._log = structlog.get_logger().bind(part="ordering")
        self._wake = asyncio.Event()
        self._available = asyncio.Event()
        self._queue: collections.deque[Entry] = collections.deque()
        self._queued_bytes = 0
        self._committed = self._handed = config.applied
        # The last entry passed to the roster.
        self._appended = store.last_index()
        self._leader: str | None = None
        self._role = Role.FOLLOWER
        self.not_leading = asyncio.Event()
        self.not_leading.set()
        self._term = self._node.status().term
        self.disk_health = DiskHealth(clock)
        self._disk = disk
        self._ticks: asyncio.Task[None] | None = None
        self._compactable = 0
        self._last_ack: tuple[str, int, int] | None = None
        self._last_ack_s = 0.0
        self.disk_trouble: str | None = None
        self.refused = 0

    # --- interface for the validator ---------------------------------------------------------------------------------

    @property
    def leader(self) -> str | None:
        return self._leader

    @property
    def leading(self) -> bool:
        return self._role is Role.LEADER

    @property
    def term(self) -> int:
        return self._term

    @property
    def committed(self) -> int:
        return self._committed

    @property
    def last_index(self) -> int:
        return self._store.last_index()

    def submit(self, payload: bytes) -> None:
        objection = self.objection_to(block_time_ms(payload))
        if objection is not None:
            raise NotLeading(self._leader, objection)
        try:
            self._node.propose(payload)
        except ProposalDropped as error:
            raise NotLeading(error.leader, str(error)) from error
        self._wake.set()

    def block_room(self) -> int | None:
        """Return how many bytes the cross-border link can accept now, or None if it sets no limit."""
        return self.link.block_room(self._membership, self._references.sources)

    def refusers(self, time_ms: int) -> list[str]:
        """Return the voters that would refuse a block with this timestamp, because it is too far ahead of their
        clocks.
        """
        others = sorted(self._membership.electors - {self._name})
        return [name for name in others if self._peer_clocks.ahead_ms(time_ms, name) > MAX_AHEAD_MS]

    def objection_to(self, time_ms: int) -> str | None:
        """Return why a block with this timestamp could never be committed, or None if enough voters would accept it."""
        refusers = self.refusers(time_ms)
        if not refusers or self._membership.committed_index(dict.fromkeys(self.electors.difference(refusers), 1)):
            return None
        ahead_s = min(self._peer_clocks.ahead_ms(time_ms, name) for name in refusers) // 1000
        return (
            f"our clock is {ahead_s} s ahead of those of {', '.join(refusers)}: no blocks are proposed by "
            "this validator until the wrong clock is corrected"
        )

    async def take(self, after: int) -> list[tuple[int, bytes]]:
        while self._committed <= after:
            self._available.clear()
            await self._available.wait()
        taken: list[tuple[int, bytes]] = []
        size = 0
        while self._queue and self._queue[0].index <= after:
            self._queued_bytes -= len(self._queue.popleft().data)
        if self._queue and self._queue[0].index == after + 1:
            while self._queue and size < TAKE_MAX_BYTES and self._queue[0].index == after + 1 + len(taken):
                entry = self._queue.popleft()
                size += len(entry.data)
                taken.append((entry.index, payload_of(entry)))
            self._queued_bytes -= size
            return taken
        high = self._queue[0].index if self._queue else self._committed + 1
        entries = await asyncio.get_running_loop().run_in_executor(
            self._disk, self._store.entries, after + 1, high, TAKE_MAX_BYTES
        )
        return [(entry.index, payload_of(entry)) for entry in entries]

    def waiting(self, after: int) -> int:
        return self._committed - after

    @property
    def electors(self) -> frozenset[str]:
        """The current voters, including both the outgoing and the incoming ones during a joint change."""
        return self._membership.electors

    def missing_authorities(self, reachable: set[str]) -> tuple[str, ...]:
        """Return the authorities that have no reachable voter. Nothing is committed while one is missing."""
        return self._membership.missing_authorities(reachable | {self._name})

    async def read_index(self) -> int:
        """Return the commit index as of this call, confirmed by a majority. Raises ProposalDropped."""
        if self.disk_trouble is not None or self.disk_health.waiting_s() > STUCK_S:
            # No message is sent while a write is pending, so requests would only pile up, perhaps for days.
            raise ProposalDropped(DropReason.NO_ANSWER, self._leader)
        self._read_number += 1
        context = self._read_start + self._read_number.to_bytes(8, "big")
        future: asyncio.Future[int] = asyncio.get_running_loop().create_future()
        self._node.read_index(context)
        self._reads[context] = future
        self._wake.set()
        try:
            return await future
        finally:
            del self._reads[context]

    def _answer_reads(self, ready: Ready) -> None:
        for answered in ready.read_states:
            future = self._reads.get(answered.context)
            if future is not None and not future.done():
                future.set_result(answered.index)
        for dropped in ready.dropped_reads:
            future = self._reads.get(dropped.context)
            if future is not None and not future.done():
                future.set_exception(ProposalDropped(dropped.reason, self._leader))

    def propose_change(self, change: ConfigurationChange) -> None:
        """Propose a membership change. Raises ProposalDropped or ChangeRefused."""
        self._node.propose_change(change)
        self._wake.set()

    def recover(self, change: ConfigurationChange | None, before: Membership | None) -> None:
        """Take part in a recovery that both authorities have signed, or clear it with None (see `RawNode.recover`).

        The caller has persisted the recovery, and passes it again after every restart.
        """
        if (change, before) != self._recovery:
            self._node.recover(change, before)
            self._recovery = change, before
            self._wake.set()

    def transfer_leadership(self, to: str) -> None:
        """Transfer leadership to `to`, if we are the leader and it is a voter.

        While a write hangs, the core keeps running but `leading` is not updated, so the core may have stepped down or
        changed its membership unannounced. The transfer is then skipped and logged.
        """
        try:
            self._node.transfer_leadership(to)
        except (ProposalDropped, Misuse) as error:
            self._log.info("not_handed_over", to=to, reason=str(error))
            return
        self._wake.set()

    # --- messages and time ------------------------------------------------------------------------------------------

    def step(self, sender: str, raft: peer_pb2.RaftMessage) -> None:
        """Process a Raft message from an authenticated peer. A message that no honest peer sends is dropped and
        counted.
        """
        if not self._resolver.holds(sender, raft, self._leader):
            self._step(sender, raft)

    def take_relayed(self, sender: str, envelope: peer_pb2.Envelope) -> None:
        """Process a message of `entry_relay`."""
        if envelope.HasField("entry_request"):
            self._source.request(sender, envelope.entry_request)
        elif envelope.HasField("relayed_entries"):
            self._resolver.receive(sender, envelope.relayed_entries)
        else:
            self._references.failed(sender)

    def _step(self, sender: str, raft: peer_pb2.RaftMessage) -> None:
        try:
            if wire.is_snapshot(raft):
                message = wire.from_snapshot(raft, sender, self._name, self._membership)
                verify_message(message)
                if not self._log_covers(raft.index, raft.log_term):
                    # Keep it from the core, which would discard its log before the snapshot has been fetched.
                    if sender == self._leader and raft.term == self._term:
                        self._on_behind(sender, raft.index)
                    return
            else:
                message = wire.from_raft(raft, sender, self._name)
            if message.type in _FROM_LEADERS and not self._accepts_leader(message):
                return
            # Do not validate entries that follow a gap: the core requests the missing ones first.
            if (
                self._roster is not None
                and message.entries
                and self._node.can_append_after(message.index, message.log_term)
            ):
                try:
                    self._roster.offered(message.index, message.entries)
                except MessageRefused:
                    if message.index <= self._appended:
                        raise
                    # While the disk hangs, the core may have a change that the roster lacks. The leader will resend.
                    return
            self._node.step(message)
            if message.entries:
                self._source.log_grew()
        except MessageRefused as error:
            self.refused += 1
            if isinstance(error, InvalidChangeFromLeader):
                # None of its later entries can be accepted, so ignore it until another leader is elected.
                self._silenced[sender] = (self._clock.monotonic_s() + IGNORE_LEADER_S * self.link.slowdown, str(error))
            self._log.warning("raft_message_refused", peer=sender, code=error.code, reason=str(error))
            if error.code != "unknown_type":  # a newer peer may well know more types than we do
                self._on_refused(sender, f"an invalid Raft message: {error.code}")
            return
        except NotReadable as error:  # Raft tolerates the loss of any message
            self._log.warning("raft_message_lost", peer=sender, reason=str(error))
        self._wake.set()

    def _log_covers(self, index: int, term: int) -> bool:
        """Return whether our log already covers (index, term), so that no snapshot is needed."""
        if index <= self._committed:
            return True
        return index <= self._store.last_index() and self._store.term(index) == term

    def _accepts_leader(self, message: Message) -> bool:
        """Return whether to accept this leader message. A leader that proposes an invalid block is temporarily ignored.

        Such a block is not acknowledged, so it is never committed while one authority is honest. Ignoring its sender
        causes another leader to be elected.
        """
        violation = self._block_violation(message)
        now_s = self._clock.monotonic_s()
        if violation is not None:
            if message.sender not in self._silenced:
                self._log.error("leader_not_believed", peer=message.sender, reason=violation)
            self._silenced[message.sender] = (now_s + IGNORE_LEADER_S * self.link.slowdown, violation)
            self.refused += 1
            return False
        if message.sender not in self._silenced:
            return True
        if now_s < self._silenced[message.sender][0]:
            return False
        del self._silenced[message.sender]
        return True

    def _block_violation(self, message: Message) -> str | None:
        return block_violation(message, self._clock.now_ms())

    def ignored_leader_reason(self) -> str | None:
        """Return why a leader is currently being ignored, or None."""
        now_s = self._clock.monotonic_s()
        return next((why for until_s, why in self._silenced.values() if now_s < until_s), None)

    def set_passive(self, *, passive: bool) -> None:
        """Set whether this node is passive: it then stores and votes, but proposes nothing and leads only to hand
        over.
        """
        self._node.set_passive(passive=passive)
        self._wake.set()

    def unreachable(self, peer: str) -> None:
        self._node.report_unreachable(peer)
        self._references.forget(peer)
        self._resolver.disconnected(peer)

    def returned(self, peer: str) -> None:
        """Probe a reconnected peer's progress, since it may have installed the snapshot that it was offered."""
        follower = self._node.status().followers.get(peer) if self.leading else None
        if follower is not None and follower.state is ProgressState.SNAPSHOT:
            self._node.report_snapshot(peer, ok=True)
            self._wake.set()

    # --- log compaction ----------------------------------------------------------------------------------------------

    def record(self, index: int) -> tuple[int, bytes] | None:
        """Return the term and encoded membership at an applied index, or None if the index is not in the log."""
        try:
            changes = self._roster.at(index).number if self._roster is not None else 0
            return self._store.term(index), membership_to_bytes(self._store.membership_at(index), changes)
        except Compacted, IndexBeyondLog:
            return None

    def compact(self, index: int) -> None:
        """Schedule compaction of the Raft log up to ``index``. Entries are deleted in small steps in the background."""
        if index - self._store.first_index() + 1 >= COMPACT_MIN_ENTRIES:
            self._compactable = max(self._compactable, index)
            self._wake.set()

    def _compact_some(self) -> None:
        index = min(self._compactable, self._store.first_index() - 1 + COMPACT_STEP_ENTRIES)
        if index < self._store.first_index():
            return
        try:
            compacted = self._node.compact(index)
        except StoreUnavailable as error:
            self._log.error("disk_unavailable", reason=str(error))
            self._compactable = 0
            return
        if compacted < index:
            self._compactable = 0  # a follower still needs the entries; the caller retries later
        elif index < self._compactable:
            self._wake.set()
        else:
            self._log.info("order_compacted", first=self._store.first_index(), last=self._store.last_index())

    async def _tick(self) -> None:
        # One tick per iteration, however late: after a stall, pending messages are read before time-outs fire.
        while True:
            tick_s = self._tick_s * self.link.slowdown
            due_s = self._clock.monotonic_s() + tick_s
            await asyncio.sleep(tick_s)
            self._metrics.late_s.observe(max(0.0, self._clock.monotonic_s() - due_s))
            self.link.update(self._membership, self._references.sources)
            self._resolver.tick()
            self._node.tick()
            self._wake.set()

    # --- the Ready loop ---------------------------------------------------------------------------------------------

    async def run(self) -> None:
        """Run the Ready loop until cancelled. Raises UnknownDurableState if the disk can no longer be trusted."""
        self._ticks = asyncio.create_task(self._tick(), name="raft ticks")
        self._ticks.add_done_callback(lambda _: self._wake.set())
        try:
            while True:
                await self._wake.wait()
                self._wake.clear()
                if self._ticks.done():
                    self._ticks.result()  # raises: without ticks the node would silently stop taking part
                while self._node.has_ready():
                    try:
                        ready = self._node.ready()
                    except StoreUnavailable as error:  # the read failed, for example for lack of a file descriptor
                        await self._wait_for_disk(error)
                        continue
                    self.disk_trouble = None
                    await self._handle_ready(ready)
                    # A long backlog is read in this loop, so yield to heartbeats and status requests.
                    await asyncio.sleep(0)
                self._compact_some()
        finally:
            self._ticks.cancel()

    async def _handle_ready(self, ready: Ready) -> None:
        self._dispatch(ready.messages)
        if ready.entries:
            if self._roster is not None:
                self._roster.appended(ready.entries)
            self._appended = ready.entries[-1].index
            self._on_appended([entry for entry in ready.entries if entry.type is EntryType.NORMAL])
        # A new commit index alone is not worth a write: the ledger records the applied index.
        if ready.entries or ready.must_sync:
            await self._persist(ready.hard_state, ready.entries, sync=ready.must_sync)
        self._dispatch(ready.messages_after_persist)
        recorded = False
        if ready.committed_entries:
            recorded = await self._record(ready.committed_entries[-1].index)
            self._hand_out(ready.committed_entries)
        if ready.read_states or ready.dropped_reads:
            self._answer_reads(ready)
        self._node.advance(ready)
        new_term = ready.hard_state is not None and ready.hard_state.term != self._term
        if ready.hard_state is not None:
            self._term = ready.hard_state.term
        if ready.membership is not None:
            self._membership = ready.membership
            if self._roster is not None:
                self._roster.in_force(ready.membership)
        if ready.membership is not None or recorded:
            self._on_membership()
        if ready.soft_state is not None:
            self._leader, self._role = ready.soft_state.leader_id, ready.soft_state.role
            if self.leading:
                self.not_leading.clear()
            else:
                self.not_leading.set()
        if ready.soft_state is not None or new_term:
            self._log.info("leadership", leader=self._leader, role=self._role.value, term=self._term)
            self._references.forget()
            self._resolver.clear()
            self._on_leadership()

    async def _persist(self, hard_state: HardState | None, entries: Sequence[Entry], *, sync: bool) -> None:
        """Write the hard state and entries, retrying while the disk is full. Dependent messages wait until this
        returns.
        """
        watermark = self._watermark() if entries else None
        while True:
            if sync:
                self.disk_health.began()
            try:
                if sync and self.disk_health.smoothed_s > INLINE_SYNC_S:
                    await asyncio.get_running_loop().run_in_executor(
                        self._disk, lambda: self._store.write(hard_state, entries, sync=sync, watermark=watermark)
                    )
                else:
                    self._store.write(hard_state, entries, sync=sync, watermark=watermark)
            except StoreUnavailable as error:
                self.disk_health.given_up()
                await self._wait_for_disk(error)
                continue
            self.disk_trouble = None
            if sync:
                self._metrics.sync_s.observe(self.disk_health.ended())
            return

    async def _wait_for_disk(self, error: StoreUnavailable) -> None:
        """Log a disk error once, and wait before the next attempt."""
        if self.disk_trouble is None:
            self._log.error("disk_unavailable", reason=str(error))
        self.disk_trouble = str(error)
        await asyncio.sleep(DISK_RETRY_S)

    async def _record(self, index: int) -> bool:
        """Persist the membership changes committed up to `index`, before later entries are executed."""
        while self._roster is not None:
            try:
                return self._roster.record(index)
            except StoreUnavailable as error:
                await self._wait_for_disk(error)
        return False

    def _dispatch(self, messages: Sequence[Message]) -> None:
        for message in messages:
            if message.type is MessageType.APPEND_RESPONSE and not message.reject and self._is_duplicate_ack(message):
                continue
            if not self._send(message.to, self._references.encode(message)):
                self._last_ack = None
                self._node.report_unreachable(message.to)
                self._references.forget(message.to)

    def _is_duplicate_ack(self, message: Message) -> bool:
        """Return whether the same acknowledgement was sent within the last tick; each block would otherwise cause two.

        Raft tolerates the loss of any message, and a later probe is answered.
        """
        ack = (message.to, message.term, message.index)
        now_s = self._clock.monotonic_s()
        if ack == self._last_ack and now_s - self._last_ack_s < self._tick_s:
            return True
        self._last_ack, self._last_ack_s = ack, now_s
        return False

    def _hand_out(self, entries: Sequence[Entry]) -> None:
        for entry in entries:
            # After one entry is skipped, skip all later ones until `take` has read up to here from the disk.
            follows = self._queue[-1].index if self._queue else self._handed
            if self._queued_bytes + len(entry.data) <= WAITING_MAX_BYTES and entry.index == follows + 1:
                self._queue.append(entry)
                self._queued_bytes += len(entry.data)
                self._handed = entry.index
        self._committed = entries[-1].index
        if not self._queue:
            self._handed = self._committed
        self._available.set()

    def close(self) -> None:
        self._disk.shutdown(wait=True)
        self._store.close()

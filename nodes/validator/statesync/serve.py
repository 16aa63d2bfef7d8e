"""Serves snapshots to lagging validators without slowing this one down (docs/contribute/design.md#snapshots).

A session is one stream, and sends the ledger as of the session's start (`ledger.chain.snapshot`). If that state does
not become final, it sends the newest state that did (`nodes.validator.statesync.pinned_snapshot`). Sessions are limited
to one per peer and one per party, so one authority cannot use up the other's share. A thread reads a few pieces and
then pauses for as long as the read took, so that new statements are not delayed. A receiver that stops reading loses
its session.

A new validator may take summaries in the place of old entries, and ask for those entries later. Such streams have no
session, but the same pauses, and each peer has one at a time. A validator refuses requests for entries that it lacks.

It also answers queries about which Raft log position belongs to which block, from what was executed here. The ledger
does not prove this, so the receiver asks several validators.

The receiver is checked only for its TLS-authenticated name and its network.
"""

import asyncio
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable, Iterator
from concurrent.futures import Executor
from contextlib import ExitStack, aclosing
from hashlib import sha256

import structlog

from comity._ledger.chain.chain import Chain
from comity._ledger.chain.snapshot import SnapshotDescriptor, SnapshotSource
from comity._ledger.chain.store_keys import SUMMARY_NOTE
from comity._ledger.chain.summary import count_summaries, read_summary
from comity._ledger.merkle import TILE_WIDTH
from comity._ledger.state.statepages import are_part_hashes
from comity._ledger.store.interface import Store
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.tiles import entries_path
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.statesync.pinned_snapshot import PinnedSnapshot
from comity._nodes.validator.transport.fetching import TOO_FAR, FetchRefused

# Two authorities, and a neutral party.
MAX_SESSIONS = 3
# Bundles are split into pieces of this size, so that a large one does not delay other messages.
BUNDLE_PIECE_BYTES = 256 * 1024
_SUMMARIES_IN_PIECE = 16
# Bytes read per call to the worker thread. Under load, a thread switch takes longer than reading one bundle.
READ_BATCH_BYTES = 512 * 1024
# The pause after each read, as a multiple of its duration.
REST_FACTOR = 1
# How long a session waits for the current size to become final, and the polling interval.
FINAL_WAIT_S = 15.0
FINAL_POLL_S = 0.05
_SUPERSEDED = "a newer session of the same peer has taken over"

# Returns the term and encoded membership at a Raft log index, or None if that index has been compacted.
RaftPositionLookup = Callable[[int], tuple[int, bytes] | None]


class SnapshotServer:
    """The server for peers' snapshot and position requests. Runs on the event loop and reads in ``executor``."""

    def __init__(
        self,
        store: Store,
        chain: Chain,
        network: bytes,
        order_record: RaftPositionLookup,
        executor: Executor,
        *,
        party_of: Callable[[str], str] = str,
        recovering: Callable[[], bool] = lambda: False,
        held: PinnedSnapshot | None = None,
        ledger_bytes: Callable[[], int] = lambda: 0,
        sign_summaries: Callable[[int], Awaitable[bytes]] | None = None,
    ) -> None:
        """`party_of` returns a peer's party. `recovering` returns whether finality is stalled until a peer gets a
        snapshot.

        `held` is served if the current state does not become final. `ledger_bytes` returns the ledger's size on disk,
        or 0 if it is unknown.
        """
        self._ledger_bytes = ledger_bytes
        self._sign_summaries = sign_summaries
        self._streams: dict[str, object] = {}
        self._held = held or PinnedSnapshot(store, chain)
        self._recovering = recovering
        self._party_of = party_of
        self._store = store
        self._chain = chain
        self._network = network
        self._order_record = order_record
        self._executor = executor
        self._sessions: dict[str, object] = {}
        self._log = structlog.get_logger().bind(part="catch_up")

    @property
    def sessions(self) -> int:
        return len(self._sessions)

    def serve(self, peer: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[peer_pb2.FetchPiece]:
        """Return the response stream for a request. The iterator may raise FetchRefused."""
        if request.network != self._network:
            return _refuse("another network: genesis records differ")
        if request.HasField("summaries"):
            return self._summaries(peer, request.summaries)
        if request.HasField("position"):
            return self._answer(request.position)
        if (gap := self._chain._gap) is not None and gap.overlaps(
            request.bundles_from * TILE_WIDTH, request.bundles_until * TILE_WIDTH or self._chain.size
        ):
            return _refuse(f"it is itself {gap}")
        if request.bundles_until:
            return self._old_bundles(peer, range(request.bundles_from, request.bundles_until))
        return self._session(peer, request)

    # --- summaries and old entries -----------------------------------------------------------------------------------

    async def _summaries(self, peer: str, query: peer_pb2.SummaryQuery) -> AsyncGenerator[peer_pb2.FetchPiece]:
        if query.sign and self._sign_summaries is not None:
            yield peer_pb2.FetchPiece(summary_note=await self._sign_summaries(query.sign))
            return
        below = query.below
        if not below and (note := self._store.get(SUMMARY_NOTE)) is not None:
            below = parse_checkpoint(parse_note(note).text).size // TILE_WIDTH
            yield peer_pb2.FetchPiece(summary_note=note)
        if not 0 < below <= count_summaries(self._store):
            raise FetchRefused("it does not have these summaries, or no cosigned ones")
        async with aclosing(self._stream(peer, _summary_pieces(self._store, below))) as pieces:
            async for piece in pieces:
                yield piece

    def _old_bundles(self, peer: str, bundles: range) -> AsyncGenerator[peer_pb2.FetchPiece]:
        if bundles.stop * TILE_WIDTH > self._chain.size:
            return _refuse(f"expected bundles up to {self._chain.size // TILE_WIDTH}, got {bundles.stop}")
        return self._stream(peer, _bundle_pieces(self._chain.tile(entries_path(index)) for index in bundles))

    def _stream(self, peer: str, pieces: Iterator[peer_pb2.FetchPiece]) -> AsyncGenerator[peer_pb2.FetchPiece]:
        mine = self._streams[peer] = object()
        return self._paced(pieces, lambda: self._streams[peer] is mine)

    async def _paced(
        self, pieces: Iterator[peer_pb2.FetchPiece], is_current: Callable[[], bool]
    ) -> AsyncGenerator[peer_pb2.FetchPiece]:
        """Read pieces in the worker thread, with pauses, until a newer stream of the same peer takes over."""
        loop = asyncio.get_running_loop()
        while is_current():
            began_s = loop.time()
            batch = await loop.run_in_executor(self._executor, _read_some, pieces)
            if not batch:
                return
            read_s = loop.time()
            for piece in batch:
                if not is_current():
                    raise FetchRefused(_SUPERSEDED)
                yield piece
            # Time spent waiting for the receiver counts towards the pause.
            await asyncio.sleep(max(0.0, read_s + (read_s - began_s) * REST_FACTOR - loop.time()))
        raise FetchRefused(_SUPERSEDED)

    # --- position queries --------------------------------------------------------------------------------------------

    async def _answer(self, query: peer_pb2.PositionQuery) -> AsyncGenerator[peer_pb2.FetchPiece]:
        yield peer_pb2.FetchPiece(position=self.position(query.applied, query.height))

    def position(self, applied: int, height: int) -> peer_pb2.Position:
        """Report whether the ledger had this height after applying this Raft log index."""
        verdict = self._verdict(applied, height)
        if verdict != peer_pb2.Position.YES:
            return peer_pb2.Position(verdict=verdict)
        record = self._order_record(applied)
        if record is None:
            return peer_pb2.Position(verdict=peer_pb2.Position.UNKNOWN)
        return peer_pb2.Position(verdict=verdict, order_term=record[0], membership_sha256=sha256(record[1]).digest())

    def _verdict(self, applied: int, height: int) -> peer_pb2.Position.Verdict:
        head = self._chain.head
        if applied > head.applied:
            return peer_pb2.Position.UNKNOWN
        if (applied, height) == (head.applied, head.height):
            # Our current position. It is the only one known for blocks from a snapshot, and after a recovery there may
            # be no others.
            return peer_pb2.Position.YES
        if height > head.height:
            return peer_pb2.Position.NO
        at = self._chain.raft_index_of_block(height) if height else 0
        after = self._chain.raft_index_of_block(height + 1) if height < head.height else head.applied + 1
        if (at is not None and at > applied) or (after is not None and after <= applied):
            return peer_pb2.Position.NO
        return peer_pb2.Position.UNKNOWN if at is None or after is None else peer_pb2.Position.YES

    # --- a snapshot --------------------------------------------------------------------------------------------------

    async def _session(self, peer: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[peer_pb2.FetchPiece]:
        others = [other for other in self._sessions if other != peer]
        if peer not in self._sessions and len(others) >= MAX_SESSIONS:
            raise FetchRefused(f"{len(others)} other peers are being served")
        for other in others:
            if self._party_of(other) == self._party_of(peer):
                raise FetchRefused(f"{other}, of the same party, is being served: only one peer per party at a time")
        # A new session replaces the same peer's old one, whose end we may not have noticed.
        mine = self._sessions[peer] = object()
        loop = asyncio.get_running_loop()
        held = ExitStack()
        try:
            source = await loop.run_in_executor(self._executor, SnapshotSource, self._store)
            held.callback(source.close)
            # Nothing becomes final during a recovery, and the receiver can execute the rest from the Raft log.
            takes_older = request.prefers_final and self._recovering() and self._held._has_final
            descriptor = (
                source.describe(self._chain) if takes_older else await self._await_descriptor(source, peer, mine)
            )
            if descriptor is None:
                source, descriptor = self._newest_final(source.size, held)
            if not request.hashes_from <= request.bundles_from <= descriptor.bundles:
                raise FetchRefused(f"{TOO_FAR} {descriptor.bundles} on, got {request.bundles_from}")
            if request.state_parts and not are_part_hashes(request.state_parts):
                raise FetchRefused(f"invalid hashes of state parts: got {len(request.state_parts)} bytes")
            record = self._order_record(descriptor.applied)
            if record is None:
                raise FetchRefused(f"position {descriptor.applied} of the Raft log has been compacted")
            self._log.info("snapshot_begun", peer=peer, size=descriptor.size, applied=descriptor.applied)
            yield peer_pb2.FetchPiece(
                beginning=peer_pb2.FetchBeginning(
                    descriptor=descriptor.encode(),
                    order_term=record[0],
                    membership=record[1],
                    ledger_bytes=await loop.run_in_executor(self._executor, self._ledger_bytes),
                )
            )
            async with aclosing(
                self._paced(_pieces(source, request), lambda: self._sessions.get(peer) is mine)
            ) as pieces:
                async for piece in pieces:
                    yield piece
            self._log.info("snapshot_sent", peer=peer, size=descriptor.size)
        finally:
            if self._sessions.get(peer) is mine:
                del self._sessions[peer]
            held.close()

    def _newest_final(self, size: int, held: ExitStack) -> tuple[SnapshotSource, SnapshotDescriptor]:
        """Return the pinned older final state, for when the current state does not become final."""
        source = self._held.take()
        if source is not None:
            held.callback(self._held.give_back, source)
            descriptor = source.describe(self._chain)
            if descriptor is not None:
                return source, descriptor
        raise FetchRefused(f"no checkpoint that covers {size} entries is final")

    async def _await_descriptor(self, source: SnapshotSource, peer: str, session: object) -> SnapshotDescriptor | None:
        """Wait for the source's state to become final and return its descriptor, or None after a time-out."""
        loop = asyncio.get_running_loop()
        deadline_s = loop.time() + FINAL_WAIT_S
        # Newcomers ask each other too. Waiting for one that has only the genesis record would delay a recovery.
        is_newcomer = source.size == 1
        while True:
            descriptor = source.describe(self._chain, beyond=self._recovering())
            if descriptor is not None:
                return descriptor
            if is_newcomer or loop.time() > deadline_s:
                return None
            await asyncio.sleep(FINAL_POLL_S)
            if self._sessions.get(peer) is not session:
                raise FetchRefused(_SUPERSEDED)


async def _refuse(why: str) -> AsyncGenerator[peer_pb2.FetchPiece]:
    raise FetchRefused(why)
    yield


def _read_some(pieces: Iterator[peer_pb2.FetchPiece]) -> list[peer_pb2.FetchPiece]:
    batch, size = [], 0
    for piece in pieces:
        batch.append(piece)
        size += len(piece.hashes) + len(piece.bundle.data) + len(piece.state) + sum(map(len, piece.summaries.summaries))
        if size >= READ_BATCH_BYTES:
            break
    return batch


def _summary_pieces(store: Store, below: int) -> Iterator[peer_pb2.FetchPiece]:
    for stop in range(below, 0, -_SUMMARIES_IN_PIECE):
        bundles = reversed(range(max(0, stop - _SUMMARIES_IN_PIECE), stop))
        yield peer_pb2.FetchPiece(summaries=peer_pb2.Summaries(summaries=[read_summary(store, at) for at in bundles]))


def _bundle_pieces(bundles: Iterable[bytes]) -> Iterator[peer_pb2.FetchPiece]:
    for bundle in bundles:
        for at in range(0, len(bundle), BUNDLE_PIECE_BYTES):
            end = at + BUNDLE_PIECE_BYTES
            yield peer_pb2.FetchPiece(bundle=peer_pb2.BundlePiece(data=bundle[at:end], more=end < len(bundle)))


def _pieces(source: SnapshotSource, request: peer_pb2.FetchRequest) -> Iterator[peer_pb2.FetchPiece]:
    for hashes in source.hashes(request.hashes_from):
        yield peer_pb2.FetchPiece(hashes=hashes)
    yield from _bundle_pieces(source.bundles(request.bundles_from))
    parts = None
    if request.state_parts:
        parts = source.differing(request.state_parts)
        yield peer_pb2.FetchPiece(differing_parts=parts.bits)
    for chunk in source.state(only=parts):
        yield peer_pb2.FetchPiece(state=chunk)
    yield peer_pb2.FetchPiece(end=peer_pb2.FetchEnd())

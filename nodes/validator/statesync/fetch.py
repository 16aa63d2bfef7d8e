"""Fetches a snapshot for a validator that needs Raft log entries which all other validators have compacted.

Rationale: docs/contribute/design.md#snapshots.

A new ledger is built in a staging folder, and each piece is verified (`ledger.chain.snapshot_builder`). A validator
that has executed at least half of the history builds only an increment to its ledger
(`ledger.chain.increment_builder`); after two refused increments it fetches a full snapshot. Meanwhile the validator
continues to vote and to store the Raft log. The old ledger is untouched until the new one is complete. Then the process
exits, the new ledger or the increment is installed (`nodes.validator.storage.install_snapshot`), and the validator
restarts.

The changed records of an increment are found by comparing page hashes in one exchange, since the state would move
between several. A repaired ledger takes all entries first, because it must check what it has signed. A new validator
first asks for summaries in the place of the old entries (`nodes.validator.statesync.summary_fetch`), and fetches those
after the restart (`nodes.validator.statesync.backfill`).

Guarantees: verified pieces survive a lost connection, a dead sender or a restart. Only entries beyond the final
checkpoint, which no cosignature covers, are discarded if a peer has different ones. Entries that the current ledger has
are copied from it, and verified too. An invalid snapshot is logged, and another validator is tried. The sender's
progress reports are not trusted, and at most two pieces are held in memory.

The final checkpoint does not prove the snapshot's position in the Raft log; `nodes.validator.statesync.positions`
confirms that.
"""

import asyncio
from collections.abc import AsyncGenerator, Callable, Mapping, Sequence
from concurrent.futures import Executor
from contextlib import suppress
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path
from typing import Any

import structlog

from comity._consensus import Membership
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.increment_builder import IncrementBuilder, open_increment
from comity._ledger.chain.snapshot import SnapshotDescriptor
from comity._ledger.chain.snapshot_builder import STAGING_PREFIX, STATE_BEGUN, SnapshotBuilder
from comity._ledger.chain.store_keys import GAP, HEAD
from comity._ledger.errors import LedgerError, Malformed, Misuse, UnknownDurableState, Untrue
from comity._ledger.merkle import INCONSISTENT, TILE_WIDTH
from comity._ledger.store.interface import Store, StoreUnavailable, flush
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import Policy
from comity._ledger.tlog.tiles import entries_path, tile_path
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.statesync.disk_space import (
    MIB,
    InsufficientDiskSpace,
    check_free_space,
    expected_bytes,
    folder_bytes,
)
from comity._nodes.validator.statesync.positions import PositionQuorum
from comity._nodes.validator.statesync.summary_fetch import SummaryDownload
from comity._nodes.validator.storage.install_snapshot import (
    INCREMENT,
    LEDGER,
    ORDER_BASE,
    STAGING,
    UNCONFIRMED,
    RaftLogBase,
    SnapshotPosition,
)
from comity._nodes.validator.transport.fetching import Fetch, PeerFailed

# A bundle: 256 statements of the largest size.
MAX_BUNDLE_BYTES = 16 * 1024 * 1024
RETRY_S = 1.0
# The retry interval when the disk is full. It is longer, because an operator must act and each attempt queries the
# peers.
DISK_RETRY_S = 10.0
# After a peer's snapshot filled the disk, this much more space must be free before it is fetched again.
MORE_ROOM_BYTES = 64 * MIB
# After this many refused increments from any peers, fetch a full snapshot: the local ledger may be at fault.
MAX_REFUSED_INCREMENTS = 2
# Set while staged entries may lie beyond every final checkpoint, so that the sender could have forged them.
UNVOUCHED = STAGING_PREFIX + b"unvouched"
# Bundles copied from the current ledger per call to the worker thread.
OWN_BUNDLES_IN_TURN = 16


@dataclass(frozen=True, slots=True)
class FetchProgress:
    """The progress of a snapshot download, for display: the source peer, the amount received and the rate."""

    peer: str
    entries: int
    entries_of: int
    records: int
    state_fraction: float
    entries_per_s: float
    records_per_s: float

    @property
    def fraction(self) -> float:
        """The fraction completed, from 0 to 1. Entries and state each count for half."""
        entries = self.entries / self.entries_of if self.entries_of else 0.0
        return (entries + self.state_fraction) / 2

    def __str__(self) -> str:
        rate = f"{self.records_per_s:.0f} records/s" if self.records else f"{self.entries_per_s:.0f} entries/s"
        return (
            f"a snapshot from {self.peer}, {self.fraction:.0%}: {self.entries} of {self.entries_of} entries, "
            f"{self.records} records, {rate}"
        )


class SnapshotFetcher:
    """A task that downloads and verifies a snapshot from peers.

    `need` starts it. `done` is set when a verified ledger is ready to be installed.
    """

    def __init__(
        self,
        data: Path,
        *,
        open_store: Callable[[Path], Store],
        make_builder: Callable[[Store], SnapshotBuilder],
        own: Chain,
        fetch: Fetch,
        peers: Callable[[], Sequence[str]],
        authority: str,
        authority_of: Mapping[str, str],
        decode_membership: Callable[[bytes], Membership],
        executor: Executor,
        writer: Executor,
        files: DataFiles,
        policies: Callable[[], Sequence[Policy]] | None,
        recovering: Callable[[], bool],
        execute_again: Callable[[Chain], None] | None,
        own_store: Store | None,
        make_increment: Callable[[Store], SnapshotBuilder] | None,
        summaries: SummaryDownload | None,
    ) -> None:
        """Set up the download; nothing is fetched until `need` is called.

        `policies` is called for each snapshot, because the membership may change meanwhile; without it the builder's
        own policies apply. `recovering` returns whether nothing can become final until we have a snapshot; entries
        beyond the newest final checkpoint are then accepted if `execute_again` does not raise. `own_store` is the store
        of ``own``, and `make_increment` creates the builder for increments to it; without both, only full snapshots are
        fetched. With `summaries`, the old entries are left out if possible.

        Nothing has a default, so that no caller can leave out a safety check by forgetting it.
        """
        self._summaries = summaries
        self._own_store = own_store
        self._make_increment = make_increment
        self._refused_increments = 0
        # Whether the transfer has started: a refusal before that is not the increment's fault.
        self._transferring = False
        self._recovering = recovering
        self._execute_again = execute_again
        self._policies = policies
        self._folder = data / STAGING
        # What is being built in the staging folder: a ledger or an increment.
        self._target = LEDGER
        self._open_store = open_store
        self._make_builder = make_builder
        self._own = own
        self._fetch = fetch
        self._peers = peers
        self._authority = authority
        self._authority_of = authority_of
        self._agreement = PositionQuorum(fetch, authority, peers, lambda: self._authority_of)
        self._decode_membership = decode_membership
        self._executor = executor
        self._writer = writer
        self._writing: asyncio.Future[None] | None = None
        self._files = files
        self._log = structlog.get_logger().bind(part="catch_up")
        self._store: Store | None = None
        self._builder: SnapshotBuilder | None = None
        self._needed = self._applied_at_request = 0
        self._first: str | None = None
        self._wanted = asyncio.Event()
        self._peer = ""
        self._began_s = self._state_began_s = 0.0
        self._entries_before = 0
        self.done = asyncio.Event()
        self.trouble: str | None = None
        self.disk_trouble: str | None = None
        # The space that each peer's snapshot needed when it filled the disk.
        self._filled: dict[str, int] = {}
        self.refused = 0

    def set_authorities(self, authority_of: Mapping[str, str]) -> None:
        """Update the mapping from validator to authority after a membership change."""
        self._authority_of = authority_of

    @property
    def wanted(self) -> bool:
        return self._wanted.is_set()

    def need(self, index: int, peer: str | None = None) -> None:
        """Request a snapshot that reaches Raft log ``index``, trying ``peer`` first. A running download is not
        restarted.
        """
        self._needed = index  # the current leader's value overrides any earlier one
        if not self._wanted.is_set():
            self._first = peer
            self._applied_at_request = self._own.applied
            self._log.warning("catching_up_by_snapshot", needed=index, peer=peer, own_size=self._own.size)
            self._wanted.set()

    def __str__(self) -> str:
        progress = self.progress() or (self._summaries and self._summaries.progress)
        return str(progress) if progress is not None else f"a snapshot: {self.trouble or 'looking for a peer'}"

    def progress(self) -> FetchProgress | None:
        builder = self._builder
        if builder is None or not self._peer:
            return None
        try:
            of = builder.descriptor.size
        except Misuse:
            return None
        entries = of if builder.entries_complete else builder.bundles * TILE_WIDTH
        now_s = asyncio.get_running_loop().time()
        entries_until_s = self._state_began_s or now_s
        entries_s, state_s = entries_until_s - self._began_s, now_s - self._state_began_s if self._state_began_s else 0
        return FetchProgress(
            peer=self._peer,
            entries=entries,
            entries_of=of,
            records=builder.records,
            state_fraction=builder.state_fraction,
            entries_per_s=(entries - self._entries_before) / entries_s if entries_s > 0 else 0.0,
            records_per_s=builder.records / state_s if state_s > 0 else 0.0,
        )

    async def run(self) -> None:
        """Wait until a snapshot is needed, and return when the new ledger is complete. Raises UnknownDurableState."""
        while not self.done.is_set():
            await self._wanted.wait()
            if self._own.applied > self._applied_at_request:
                # Execution has advanced without a snapshot, so the claim that we need one was false.
                self._log.info("no_snapshot_needed", applied=self._own.applied, needed=self._needed)
                self._wanted.clear()
                self.trouble = self.disk_trouble = None
                await self.close()
                continue
            no_room = False
            for peer in self._candidates() if await self._take_summaries() else ():
                try:
                    await self._try_peer(peer)
                    break
                except (Malformed, Untrue) as error:
                    self.refused += 1
                    self.trouble = f"the snapshot of {peer} was refused: {error}"
                    self._log.error("snapshot_refused", peer=peer, code=error.code, reason=str(error))
                    if self._target == INCREMENT and (self._transferring or error.code == INCONSISTENT):
                        self._refused_increments += 1
                        await self._discard()
                    elif await self._has(HEAD):
                        # It was complete but failed re-execution: no other snapshot may build on its state.
                        await self._discard()
                except PeerFailed as error:
                    self.trouble = f"no snapshot from {peer}: {error}"
                    self._log.warning("snapshot_interrupted", peer=peer, reason=str(error))
                except StoreUnavailable as error:
                    no_room = True
                    await self._on_disk_error(peer, error)
            else:
                if not no_room:
                    self.disk_trouble = None
                await asyncio.sleep(DISK_RETRY_S if no_room else RETRY_S)

    async def _take_summaries(self) -> bool:
        """Fetch summaries into an empty staging store, if any peer has them. Return whether a snapshot may follow."""
        summaries = self._summaries
        if summaries is None or self._own.size > 1:
            return True
        if summaries.is_futile:
            self._log.warning("summaries_given_up", reason=self.trouble)
            self._summaries, self._target = None, LEDGER
            await self._discard()
        elif self._builder is None or not self._builder.bundles:
            await self.close()
            self.trouble = await summaries.run(self._folder / LEDGER, self._candidates()) or self.trouble
            return summaries.progress is None
        return True

    # --- one peer ----------------------------------------------------------------------------------------------------

    def _candidates(self) -> list[str]:
        peers = list(self._peers())
        if self._first in peers:
            peers.remove(self._first)
            peers.insert(0, self._first)
        return peers

    async def _in_thread(self, function: Callable[..., Any], *arguments: Any) -> Any:
        return await asyncio.get_running_loop().run_in_executor(self._executor, function, *arguments)

    async def _open(self) -> SnapshotBuilder:
        if self._builder is None:
            self._store, self._builder = await self._in_thread(self._open_staging)
        return self._builder

    def _open_staging(self) -> tuple[Store, SnapshotBuilder]:
        """Open the staging store, resuming an earlier download if it is usable and starting empty otherwise."""
        self._target = LEDGER
        if (
            self._own.initialised
            and self._can_extend_own()
            and self._own.applied * 2 >= self._needed
            and self._refused_increments < MAX_REFUSED_INCREMENTS
        ):
            opened = self._open_increment()
            if opened is not None:
                self._target = INCREMENT
                return opened
        path = self._folder / LEDGER
        for last in (False, True):
            try:
                store = self._open_store(path)
            except UnknownDurableState:
                # It was never synced, so a power loss may have torn it. Nothing depends on it yet.
                if last:
                    raise
                self._files.remove_folder(path)
                continue
            try:
                if store.get(GAP) is not None and (self._summaries is None or self._own.size > 1):
                    raise Misuse("a snapshot without old entries cannot be compared with this ledger")
                return store, self._make_builder(store)
            except (Malformed, Misuse) as error:
                store.close()
                if last:
                    raise UnknownDurableState(f"{path}: {error}") from error
                self._files.remove_folder(path)
        raise UnknownDurableState(f"{path}: cannot create the staging store")

    def _can_extend_own(self) -> bool:
        """Return whether an increment needs none of our missing entries: in a recovery, all may be re-executed."""
        gap = self._own._gap
        return gap is None or (gap.stop < self._own.size // TILE_WIDTH and not self._recovering())

    def _open_increment(self) -> tuple[Store, SnapshotBuilder] | None:
        """Open the staging store for an increment to the current ledger, or return None if that is not possible."""
        if self._own_store is None or self._make_increment is None:
            return None
        path = self._folder / INCREMENT
        for _ in range(2):
            below = self._own_store.view()
            above: Store | None = None
            try:
                above = self._open_store(path)
                store = open_increment(below, above)
                if store is not None:
                    return store, self._make_increment(store)
            except (Malformed, Misuse, UnknownDurableState) as error:
                self._log.warning("snapshot_discarded", reason=str(error))
            except BaseException:
                _close(above, below)
                raise
            _close(above, below)
            self._files.remove_folder(path)
        return None

    async def _on_disk_error(self, peer: str, error: StoreUnavailable) -> None:
        self.trouble = f"waiting for the disk: {error}"
        if self.disk_trouble is None:
            self._log.error("disk_unavailable", reason=str(error))
        self.disk_trouble = str(error)
        if self._transferring:
            took = await self._in_thread(folder_bytes, self._files, self._folder / self._target)
            self._filled[peer] = (2 * took if self._target == INCREMENT else took) + MORE_ROOM_BYTES
        if self._transferring or not isinstance(error, InsufficientDiskSpace):
            await self._make_room()
        if self._target == INCREMENT:
            # Its view of our ledger would repeat an error for ever, and keeps old tables on the disk.
            await self.close()

    async def _make_room(self) -> None:
        """Discard the staged snapshot if its records filled the disk, so that the Raft log has room to continue.

        The state is checked against its root only at the end, so a dishonest peer can send any amount. A full store
        cannot accept deletions either, so the whole staging store is removed, including the entries.
        """
        if await self._has(STATE_BEGUN) or await self._has(HEAD):
            await self._discard()

    async def _has(self, key: bytes) -> bool:
        """Return whether the staging store has a record under this key."""
        return self._store is not None and await self._in_thread(self._store.get, key) is not None

    async def _discard(self) -> None:
        """Delete the staged ledger or increment."""
        await self.close()
        await self._in_thread(self._files.remove_folder, self._folder / self._target)

    async def close(self) -> None:
        store, self._store, self._builder = self._store, None, None
        self._peer = ""
        if store is not None:
            await self._in_thread(store.close)

    async def _try_peer(self, peer: str) -> None:
        try:
            await self._download_from(peer)
        except (Malformed, Untrue, PeerFailed) as error:
            other_log = error.has_shorter_log() if isinstance(error, PeerFailed) else error.code == INCONSISTENT
            is_unusable = other_log or (isinstance(error, Untrue) and not self._transferring)
            if self._summaries is not None and is_unusable and await self._has(GAP):
                self._summaries.failed()
            if not other_log or not await self._has(UNVOUCHED):
                raise
            # Otherwise a peer that forged the end of the log and left would make us refuse all honest peers forever.
            self._log.warning("snapshot_discarded", reason=str(error))
            await self._discard()
            await self._download_from(peer)

    async def _download_from(self, peer: str) -> None:
        self._transferring = False
        builder = await self._open()
        own_bundles = self._own.size // TILE_WIDTH if self._own._gap is None else 0
        request = peer_pb2.FetchRequest(hashes_from=builder.bundles, bundles_from=max(builder.bundles, own_bundles))
        request.prefers_final = self._summaries is not None and await self._has(GAP)
        if isinstance(builder, IncrementBuilder):
            request.state_parts = await self._in_thread(builder.state_parts)
        pieces = self._fetch(peer, request)
        try:
            beginning = await self._beginning(peer, pieces)
            descriptor = SnapshotDescriptor.decode(beginning.descriptor)
            if descriptor.applied < self._needed:
                raise PeerFailed(f"its ledger is at {descriptor.applied} of the Raft log, expected {self._needed}")
            policies = None if self._policies is None else self._policies()
            beyond = self._execute_again is not None and self._recovering()
            await self._in_thread(lambda: builder.begin(descriptor, policies, beyond=beyond))
            base = RaftLogBase(descriptor.applied, beginning.order_term, beginning.membership)
            self._decode_membership(base.membership)
            await self._in_thread(self._check_room, peer, builder, beginning.ledger_bytes)
            place = SnapshotPosition(base.index, base.term, sha256(base.membership).digest(), descriptor.height)
            agreed = await self._agreement.on(place, peer)
            if builder.beyond_final and self._store is not None:
                await self._in_thread(lambda store: store.write({UNVOUCHED: b""}, sync=False), self._store)
            loop = asyncio.get_running_loop()
            self._peer, self._began_s, self._state_began_s = peer, loop.time(), 0.0
            self._entries_before = builder.bundles * TILE_WIDTH
            self._log.info(
                "snapshot_begun", peer=peer, size=descriptor.size, applied=descriptor.applied, have=self._entries_before
            )
            self._transferring, self.disk_trouble = True, None
            await self._take_pieces(builder, pieces, request)
        finally:
            await pieces.aclose()
        unconfirmed = self._authority in self._authority_of.values() and self._authority not in agreed
        await self._in_thread(self._finish, builder, base, place if unconfirmed else None)
        progress = self.progress()
        await self.close()
        self._log.info(
            "snapshot_complete",
            peer=peer,
            size=descriptor.size,
            applied=descriptor.applied,
            records=progress.records if progress else 0,
            took_s=round(loop.time() - self._began_s, 3),
        )
        self.trouble = None
        self.done.set()

    async def _beginning(self, peer: str, pieces: AsyncGenerator[peer_pb2.FetchPiece]) -> peer_pb2.FetchBeginning:
        first = await anext(pieces, None)
        if first is None or first.WhichOneof("piece") != "beginning":
            raise Malformed("bad_snapshot_stream", f"{peer} did not begin with a descriptor")
        return first.beginning

    async def _take_pieces(
        self,
        builder: SnapshotBuilder,
        pieces: AsyncGenerator[peer_pb2.FetchPiece],
        request: peer_pb2.FetchRequest,
    ) -> None:
        try:
            await self._take_each(builder, pieces, request)
        except asyncio.CancelledError:
            # Otherwise an error from the last piece would replace the cancellation, and the next peer would be tried.
            with suppress(LedgerError):
                await self._await_write()
            raise
        finally:
            await self._await_write()

    async def _await_write(self) -> None:
        """Wait for the pending background write of a bundle or of state, and re-raise its error."""
        writing, self._writing = self._writing, None
        if writing is not None:
            # Shielded, so that a received bundle is kept even on shutdown: `close` runs after it.
            await asyncio.shield(writing)

    async def _take_each(
        self,
        builder: SnapshotBuilder,
        pieces: AsyncGenerator[peer_pb2.FetchPiece],
        request: peer_pb2.FetchRequest,
    ) -> None:
        loop = asyncio.get_running_loop()
        bundle = bytearray()
        own_taken = False
        async for piece in pieces:
            kind = piece.WhichOneof("piece")
            if kind != "state" or not self._state_began_s:
                await self._await_write()
            if kind == "hashes":
                await self._in_thread(builder.add_hashes, piece.hashes)
                continue
            if not own_taken and not builder.hashes_missing:
                await self._copy_local_bundles(builder, request.bundles_from)
                own_taken = True
            try:
                if kind == "bundle":
                    bundle += piece.bundle.data
                    if len(bundle) > MAX_BUNDLE_BYTES:
                        raise Malformed("bad_snapshot_stream", f"bundle: expected at most {MAX_BUNDLE_BYTES} bytes")
                    if not piece.bundle.more:
                        # The next piece is received meanwhile.
                        self._writing = loop.run_in_executor(self._executor, _add_bundle, builder, bytes(bundle))
                        bundle.clear()
                elif kind == "differing_parts" and isinstance(builder, IncrementBuilder):
                    builder.expect_parts(request.state_parts, piece.differing_parts)
                elif kind == "state":
                    if not self._state_began_s:
                        self._state_began_s = loop.time()
                    writes = await self._in_thread(builder.state_writes, piece.state)
                    await self._await_write()
                    # LevelDB releases the GIL while it writes, so the next piece is hashed meanwhile.
                    self._writing = loop.run_in_executor(self._writer, builder.write_state, writes)
                elif kind == "end":
                    return
                else:
                    raise Malformed("bad_snapshot_stream", f"expected the next piece, got {kind}")
            except Misuse as error:  # the pieces arrived in an order that no honest peer uses
                raise Malformed("bad_snapshot_stream", str(error)) from error
        raise PeerFailed("the stream ended before the snapshot did")

    async def _copy_local_bundles(self, builder: SnapshotBuilder, stop: int) -> None:
        """Copy the bundles that the current ledger already has, verifying them like received ones."""
        while builder.bundles < stop:
            await self._in_thread(
                self._copy_some_local_bundles, builder, min(stop, builder.bundles + OWN_BUNDLES_IN_TURN)
            )

    def _copy_some_local_bundles(self, builder: SnapshotBuilder, stop: int) -> None:
        while builder.bundles < stop:
            index = builder.bundles
            tile, at = divmod(index, TILE_WIDTH)
            known = self._own.tile(tile_path(1, tile, at + 1))[at * 32 :]
            if known != builder.bundle_hash(index):
                if (index + 1) * TILE_WIDTH > parse_checkpoint(parse_note(builder.descriptor.note).text).size:
                    raise Untrue(
                        "snapshot_bundle_differs",
                        f"bundle {index} differs from this ledger's, and no final checkpoint shows which one is right",
                    )
                raise UnknownDurableState(
                    f"entries {index * TILE_WIDTH} to {(index + 1) * TILE_WIDTH - 1} of this ledger are not "
                    "those that both authorities cosigned: keep the folder as evidence and investigate"
                )
            builder.add_bundle(self._own.tile(entries_path(index)))

    def _finish(self, builder: SnapshotBuilder, base: RaftLogBase, unconfirmed: SnapshotPosition | None) -> None:
        if self._store is None:
            raise Misuse("no snapshot has begun")
        if self._target == INCREMENT:
            # The increment is written again, into the ledger, and a validator that cannot finish that cannot start.
            made_bytes = folder_bytes(self._files, self._folder / INCREMENT)
            check_free_space(self._files, self._folder.parent, made_bytes, "the new part of the ledger")
        # Make the received data durable before marking it complete.
        flush(self._store)
        # Synced together with the ledger's head, so that after a crash either both exist or neither.
        unconfirmed_record = None if unconfirmed is None else unconfirmed.encode()
        end = {ORDER_BASE: base.encode(), UNCONFIRMED: unconfirmed_record, UNVOUCHED: None}
        if builder.beyond_final and self._execute_again is not None:
            # The staged ledger is not installed until its Raft log position is written.
            self._log.warning("snapshot_executed_again", size=builder.descriptor.size)
            self._execute_again(builder.finish())
            self._store.write(end, sync=True)
            return
        self._store.write(end, sync=False)
        builder.finish()

    def _check_room(self, peer: str, builder: SnapshotBuilder, ledger_bytes: int) -> None:
        """Raise StoreUnavailable if the disk is too small for the estimated size of this peer's snapshot."""
        expected = expected_bytes(
            ledger_bytes,
            builder.descriptor.size,
            have=self._own.size if self._target == INCREMENT else 0,
            again=builder.beyond_final and self._execute_again is not None,
        )
        expected = max(expected, self._filled.get(peer, 0))
        if expected:
            here = folder_bytes(self._files, self._folder / self._target)
            check_free_space(self._files, self._folder.parent, expected - here, f"the snapshot of {peer}")


def _add_bundle(builder: SnapshotBuilder, bundle: bytes) -> None:
    try:
        builder.add_bundle(bundle)
    except Misuse as error:  # no honest peer sends a bundle at this point
        raise Malformed("bad_snapshot_stream", str(error)) from error


def _close(*stores: Store | None) -> None:
    for store in stores:
        if store is not None:
            store.close()

"""Fetches a snapshot, for a validator that needs old entries of the Raft log which no other validator has any more.

Reasons: docs/design.md#snapshots.

It builds a new ledger in a folder beside the present one, and verifies each piece (`ledger.chain.snapshot_builder`).
A validator that has executed half of the Raft log or more makes only an increment to its ledger instead
(`ledger.chain.increment_builder`); after two that were refused it takes the whole. Meanwhile the validator continues
to vote and to store the Raft log. The old ledger stays as it is until the new one is complete. Then the process ends,
the new ledger or the increment is adopted (`nodes.storage.install_snapshot`), and the validator starts again.

Promises: it keeps verified pieces over a lost connection, a dead sender or a restart. Only entries beyond the final
checkpoint, for which nobody vouches, give way to a peer that has others. It takes entries that the present
ledger has from there, and verifies them too. If a snapshot is wrong, it logs that, and asks another validator.

The final checkpoint does not prove to which position in the Raft log the snapshot belongs: `nodes.statesync.positions`
asks.

Does not: trust the progress that a sender reports, or keep more than two pieces in memory.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Callable, Mapping, Sequence
from concurrent.futures import Executor
from contextlib import suppress
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path
from typing import Any

import structlog

from comity.consensus import Membership
from comity.ledger.chain.chain import Chain
from comity.ledger.chain.increment_builder import IncrementBuilder, open_increment
from comity.ledger.chain.layout import HEAD
from comity.ledger.chain.snapshot import Descriptor
from comity.ledger.chain.snapshot_builder import MAKING, STATE_BEGUN, SnapshotBuilder
from comity.ledger.errors import LedgerError, Malformed, Misuse, UnknownDurableState, Untrue
from comity.ledger.merkle import INCONSISTENT, TILE_WIDTH
from comity.ledger.store.interface import Store, StoreUnavailable, flush
from comity.ledger.tlog.checkpoint import parse_checkpoint
from comity.ledger.tlog.note import parse_note
from comity.ledger.tlog.policy import Policy
from comity.ledger.tlog.tiles import entries_path, tile_path
from comity.nodes.data_files import Files
from comity.nodes.proto import peer_pb2
from comity.nodes.statesync.disk_space import MIB, NoRoom, check_room, expected_bytes, folder_bytes
from comity.nodes.statesync.positions import Agreement
from comity.nodes.storage.install_snapshot import INCREMENT, LEDGER, ORDER_BASE, STAGING, UNCONFIRMED, OrderBase, Place
from comity.nodes.transport.fetching import TOO_FAR, Fetch, PeerFailed

# A bundle: 256 statements of the largest size.
MAX_BUNDLE_BYTES = 16 * 1024 * 1024
RETRY_S = 1.0
# Where the disk has no room, which takes an operator. Each time, the peers are asked.
DISK_RETRY_S = 10.0
# After a snapshot that filled the disk, so much more has to be free before that peer's is begun again.
MORE_ROOM_BYTES = 64 * MIB
# Increments that were refused, whoever sent them, before the whole is taken: the fault may be with the ledger here.
MAX_REFUSED_INCREMENTS = 2
# Kept while entries are here that may lie beyond every final checkpoint: whoever sent them may have made them up.
UNVOUCHED = MAKING + b"unvouched"
# Bundles taken from the present ledger in one turn of the thread.
OWN_BUNDLES_IN_TURN = 16


@dataclass(frozen=True, slots=True)
class Progress:
    """For people: where the snapshot comes from and how much of it is here."""

    peer: str
    entries: int
    entries_of: int
    records: int
    state_fraction: float
    entries_per_s: float
    records_per_s: float

    @property
    def fraction(self) -> float:
        """By entries, then by the part of the state, each counted as half; from 0 to 1."""
        entries = self.entries / self.entries_of if self.entries_of else 0.0
        return (entries + self.state_fraction) / 2

    def __str__(self) -> str:
        rate = f"{self.records_per_s:.0f} records/s" if self.records else f"{self.entries_per_s:.0f} entries/s"
        return (
            f"a snapshot from {self.peer}, {self.fraction:.0%}: {self.entries} of {self.entries_of} entries, "
            f"{self.records} records, {rate}"
        )


class CatchUp:
    """See the module. `need` starts it; `done` is set when a verified ledger stands ready to take over."""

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
        files: Files,
        policies: Callable[[], Sequence[Policy]] | None = None,
        recovering: Callable[[], bool] = lambda: False,
        execute_again: Callable[[Chain], None] | None = None,
        own_store: Store | None = None,
        make_increment: Callable[[Store], SnapshotBuilder] | None = None,
    ) -> None:
        """`policies`: asked for each snapshot, since peers show us meanwhile who has joined and left. Without it, those
        hold that the builder was made with. `recovering`: whether nothing can become final before we have a snapshot;
        what goes beyond the newest final checkpoint is then taken if `execute_again` has nothing against it.
        `own_store`, `make_increment`: what ``own`` is in, and who verifies increments to it; without them none is made.
        """
        self._own_store = own_store
        self._make_increment = make_increment
        self._refused_increments = 0
        # Whether what a peer sends is taken: a refusal before that is no fault of the increment.
        self._taking = False
        self._recovering = recovering
        self._execute_again = execute_again
        self._policies = policies
        self._folder = data / STAGING
        # What is being made, in that folder: a ledger or an increment.
        self._making = LEDGER
        self._open_store = open_store
        self._make_builder = make_builder
        self._own = own
        self._fetch = fetch
        self._peers = peers
        self._authority = authority
        self._authority_of = authority_of
        self._agreement = Agreement(fetch, authority, peers, lambda: self._authority_of)
        self._decode_membership = decode_membership
        self._executor = executor
        self._writer = writer
        self._writing: asyncio.Future[None] | None = None
        self._files = files
        self._log = structlog.get_logger().bind(part="catch_up")
        self._store: Store | None = None
        self._builder: SnapshotBuilder | None = None
        self._needed = self._applied_then = 0
        self._first: str | None = None
        self._wanted = asyncio.Event()
        self._peer = ""
        self._began_s = self._state_began_s = 0.0
        self._entries_before = 0
        self.done = asyncio.Event()
        self.trouble: str | None = None
        self.disk_trouble: str | None = None
        # What the snapshot of a peer had taken when the disk refused more.
        self._filled: dict[str, int] = {}
        self.refused = 0

    def set_authorities(self, authority_of: Mapping[str, str]) -> None:
        """The validators have changed: whose each is."""
        self._authority_of = authority_of

    @property
    def wanted(self) -> bool:
        return self._wanted.is_set()

    def need(self, index: int, peer: str | None = None) -> None:
        """The order before ``index`` is kept by nobody; ``peer`` may be asked first. Once it runs, it runs."""
        self._needed = index  # the present leader's word, whatever another said
        if not self._wanted.is_set():
            self._first = peer
            self._applied_then = self._own.applied
            self._log.warning("catching_up_by_snapshot", needed=index, peer=peer, own_size=self._own.size)
            self._wanted.set()

    def __str__(self) -> str:
        progress = self.progress()
        return str(progress) if progress is not None else f"a snapshot: {self.trouble or 'looking for a peer'}"

    def progress(self) -> Progress | None:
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
        return Progress(
            peer=self._peer,
            entries=entries,
            entries_of=of,
            records=builder.records,
            state_fraction=builder.state_fraction,
            entries_per_s=(entries - self._entries_before) / entries_s if entries_s > 0 else 0.0,
            records_per_s=builder.records / state_s if state_s > 0 else 0.0,
        )

    async def run(self) -> None:
        """Wait until there is need; return when the new ledger is whole. Raises UnknownDurableState."""
        while not self.done.is_set():
            await self._wanted.wait()
            if self._own.applied > self._applied_then:
                # The order goes on by itself: who said that nobody has it was wrong, or lied.
                self._log.info("no_snapshot_needed", applied=self._own.applied, needed=self._needed)
                self._wanted.clear()
                self.trouble = self.disk_trouble = None
                await self.close()
                continue
            no_room = False
            for peer in self._candidates():
                try:
                    await self._take_from(peer)
                    break
                except (Malformed, Untrue) as error:
                    self.refused += 1
                    self.trouble = f"the snapshot of {peer} was refused: {error}"
                    self._log.error("snapshot_refused", peer=peer, code=error.code, reason=str(error))
                    if self._making == INCREMENT and (self._taking or error.code == INCONSISTENT):
                        self._refused_increments += 1
                        await self._discard()
                    elif await self._has(HEAD):
                        # Whole, and refused when it was executed again: no other snapshot may begin over its state.
                        await self._discard()
                except PeerFailed as error:
                    self.trouble = f"no snapshot from {peer}: {error}"
                    self._log.warning("snapshot_interrupted", peer=peer, reason=str(error))
                except StoreUnavailable as error:
                    no_room = True
                    await self._disk_refused(peer, error)
            else:
                if not no_room:
                    self.disk_trouble = None
                await asyncio.sleep(DISK_RETRY_S if no_room else RETRY_S)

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
        """What an earlier attempt left, if it is the beginning of a snapshot; else an empty store."""
        self._making = LEDGER
        if (
            self._own.initialised
            and self._own.applied * 2 >= self._needed
            and self._refused_increments < MAX_REFUSED_INCREMENTS
        ):
            opened = self._open_increment()
            if opened is not None:
                self._making = INCREMENT
                return opened
        path = self._folder / LEDGER
        for last in (False, True):
            try:
                store = self._open_store(path)
            except UnknownDurableState:
                # Nothing of it was synced, so a loss of power may have torn it; nobody was promised anything by it.
                if last:
                    raise
                self._files.remove_folder(path)
                continue
            try:
                return store, self._make_builder(store)
            except (Malformed, Misuse) as error:
                store.close()
                if last:
                    raise UnknownDurableState(f"{path}: {error}") from error
                self._files.remove_folder(path)
        raise UnknownDurableState(f"{path}: cannot be begun")

    def _open_increment(self) -> tuple[Store, SnapshotBuilder] | None:
        """The same for what the present ledger lacks; None where that cannot be made."""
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

    async def _disk_refused(self, peer: str, error: StoreUnavailable) -> None:
        self.trouble = f"waiting for the disk: {error}"
        if self.disk_trouble is None:
            self._log.error("disk_unavailable", reason=str(error))
        self.disk_trouble = str(error)
        if self._taking:
            took = await self._in_thread(folder_bytes, self._files, self._folder / self._making)
            self._filled[peer] = (2 * took if self._making == INCREMENT else took) + MORE_ROOM_BYTES
        if self._taking or not isinstance(error, NoRoom):
            await self._make_room()

    async def _make_room(self) -> None:
        """Give the disk back, on which the order has to go on, if the state that was coming has filled it.

        Nothing but its root bounds a state, and that is compared at the end: whoever lies can send any amount. A full
        store takes no deletions either, so all of it goes, with the entries.
        """
        if await self._has(STATE_BEGUN) or await self._has(HEAD):
            await self._discard()

    async def _has(self, key: bytes) -> bool:
        """Whether what is being made has a record under this key."""
        return self._store is not None and await self._in_thread(self._store.get, key) is not None

    async def _discard(self) -> None:
        """Throw away what is being made."""
        await self.close()
        await self._in_thread(self._files.remove_folder, self._folder / self._making)

    async def close(self) -> None:
        store, self._store, self._builder = self._store, None, None
        self._peer = ""
        if store is not None:
            await self._in_thread(store.close)

    async def _take_from(self, peer: str) -> None:
        try:
            await self._go_on_with(peer)
        except (Malformed, Untrue, PeerFailed) as error:
            other_log = TOO_FAR in str(error) if isinstance(error, PeerFailed) else error.code == INCONSISTENT
            if not other_log or not await self._has(UNVOUCHED):
                raise
            # Else one that made up the end of the log, and went, would have everybody honest refused for ever.
            self._log.warning("snapshot_discarded", reason=str(error))
            await self._discard()
            await self._go_on_with(peer)

    async def _go_on_with(self, peer: str) -> None:
        self._taking = False
        builder = await self._open()
        own_bundles = self._own.size // TILE_WIDTH if self._own.initialised else 0
        request = peer_pb2.FetchRequest(hashes_from=builder.bundles, bundles_from=max(builder.bundles, own_bundles))
        if isinstance(builder, IncrementBuilder):
            request.state_parts = await self._in_thread(builder.state_parts)
        pieces = self._fetch(peer, request)
        try:
            beginning = await self._beginning(peer, pieces)
            descriptor = Descriptor.decode(beginning.descriptor)
            if descriptor.applied < self._needed:
                raise PeerFailed(f"its ledger is at {descriptor.applied} of the Raft log, expected {self._needed}")
            policies = None if self._policies is None else self._policies()
            beyond = self._execute_again is not None and self._recovering()
            await self._in_thread(lambda: builder.begin(descriptor, policies, beyond=beyond))
            base = OrderBase(descriptor.applied, beginning.order_term, beginning.membership)
            self._decode_membership(base.membership)
            await self._in_thread(self._check_room, peer, builder, beginning.ledger_bytes)
            place = Place(base.index, base.term, sha256(base.membership).digest(), descriptor.height)
            agreed = await self._agreement.on(place, peer)
            if builder.beyond_final and self._store is not None:
                await self._in_thread(lambda store: store.write({UNVOUCHED: b""}, sync=False), self._store)
            loop = asyncio.get_running_loop()
            self._peer, self._began_s, self._state_began_s = peer, loop.time(), 0.0
            self._entries_before = builder.bundles * TILE_WIDTH
            self._log.info(
                "snapshot_begun", peer=peer, size=descriptor.size, applied=descriptor.applied, have=self._entries_before
            )
            self._taking, self.disk_trouble = True, None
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

    async def _beginning(self, peer: str, pieces: AsyncGenerator[peer_pb2.FetchPiece, None]) -> peer_pb2.FetchBeginning:
        first = await anext(pieces, None)
        if first is None or first.WhichOneof("piece") != "beginning":
            raise Malformed("bad_snapshot_stream", f"{peer} did not begin with a descriptor")
        return first.beginning

    async def _take_pieces(
        self,
        builder: SnapshotBuilder,
        pieces: AsyncGenerator[peer_pb2.FetchPiece, None],
        request: peer_pb2.FetchRequest,
    ) -> None:
        try:
            await self._take_each(builder, pieces, request)
        except asyncio.CancelledError:
            # Or the fault of the last piece would take its place, and the next peer be asked.
            with suppress(LedgerError):
                await self._written()
            raise
        finally:
            await self._written()

    async def _written(self) -> None:
        """The bundle or the state that was handed to a thread is with the store. Raises what that raised."""
        writing, self._writing = self._writing, None
        if writing is not None:
            # Also when the validator stops: a bundle that has come is kept, as `close` has its turn after it.
            await asyncio.shield(writing)

    async def _take_each(
        self,
        builder: SnapshotBuilder,
        pieces: AsyncGenerator[peer_pb2.FetchPiece, None],
        request: peer_pb2.FetchRequest,
    ) -> None:
        loop = asyncio.get_running_loop()
        bundle = bytearray()
        own_taken = False
        async for piece in pieces:
            kind = piece.WhichOneof("piece")
            if kind != "state" or not self._state_began_s:
                await self._written()
            if kind == "hashes":
                await self._in_thread(builder.add_hashes, piece.hashes)
                continue
            if not own_taken and not builder.hashes_missing:
                await self._take_own(builder, request.bundles_from)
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
                    await self._written()
                    # LevelDB lets the interpreter go while it writes: the next piece is hashed meanwhile.
                    self._writing = loop.run_in_executor(self._writer, builder.write_state, writes)
                elif kind == "end":
                    return
                else:
                    raise Malformed("bad_snapshot_stream", f"expected the next piece, got {kind}")
            except Misuse as error:  # pieces in an order in which nobody honest sends them
                raise Malformed("bad_snapshot_stream", str(error)) from error
        raise PeerFailed("the stream ended before the snapshot did")

    async def _take_own(self, builder: SnapshotBuilder, stop: int) -> None:
        """The bundles that the present ledger has need not be sent. They are verified like any others."""
        while builder.bundles < stop:
            await self._in_thread(self._take_own_some, builder, min(stop, builder.bundles + OWN_BUNDLES_IN_TURN))

    def _take_own_some(self, builder: SnapshotBuilder, stop: int) -> None:
        while builder.bundles < stop:
            index = builder.bundles
            tile, at = divmod(index, TILE_WIDTH)
            known = self._own.tile(tile_path(1, tile, at + 1))[at * 32 :]
            if known != builder.bundle_hash(index):
                if (index + 1) * TILE_WIDTH > parse_checkpoint(parse_note(builder.descriptor.note).text).size:
                    raise Untrue(
                        "snapshot_bundle_differs",
                        f"bundle {index} is not that of this ledger, and no final checkpoint says which one counts",
                    )
                raise UnknownDurableState(
                    f"entries {index * TILE_WIDTH} to {(index + 1) * TILE_WIDTH - 1} of this ledger are not those that "
                    "both authorities cosigned: keep the folder as evidence, and let people look"
                )
            builder.add_bundle(self._own.tile(entries_path(index)))

    def _finish(self, builder: SnapshotBuilder, base: OrderBase, unconfirmed: Place | None) -> None:
        if self._store is None:
            raise Misuse("no snapshot has begun")
        if self._making == INCREMENT:
            # It is written once more, into the ledger, and a validator that cannot end that takes no part.
            made_bytes = folder_bytes(self._files, self._folder / INCREMENT)
            check_room(self._files, self._folder.parent, made_bytes, "the new part of the ledger")
        # What came is durable before anything says that it is whole.
        flush(self._store)
        # With the same sync as the ledger's head: whoever finds the one finds the other.
        doubt = None if unconfirmed is None else unconfirmed.encode()
        end = {ORDER_BASE: base.encode(), UNCONFIRMED: doubt, UNVOUCHED: None}
        if builder.beyond_final and self._execute_again is not None:
            # Until it has said where the order goes on, nobody takes this for a ledger.
            self._log.warning("snapshot_executed_again", size=builder.descriptor.size)
            self._execute_again(builder.finish())
            self._store.write(end, sync=True)
            return
        self._store.write(end, sync=False)
        builder.finish()

    def _check_room(self, peer: str, builder: SnapshotBuilder, ledger_bytes: int) -> None:
        """Raise StoreUnavailable if the disk is too small for what this peer sends, as far as that can be known."""
        expected = expected_bytes(
            ledger_bytes,
            builder.descriptor.size,
            have=self._own.size if self._making == INCREMENT else 0,
            again=builder.beyond_final and self._execute_again is not None,
        )
        expected = max(expected, self._filled.get(peer, 0))
        if expected:
            here = folder_bytes(self._files, self._folder / self._making)
            check_room(self._files, self._folder.parent, expected - here, f"the snapshot of {peer}")


def _add_bundle(builder: SnapshotBuilder, bundle: bytes) -> None:
    try:
        builder.add_bundle(bundle)
    except Misuse as error:  # where nobody honest sends one
        raise Malformed("bad_snapshot_stream", str(error)) from error


def _close(*stores: Store | None) -> None:
    for store in stores:
        if store is not None:
            store.close()

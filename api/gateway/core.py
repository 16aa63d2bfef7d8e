"""The core of a gateway, shared by its HTTP and gRPC interfaces: validator connections, access control and event
streams.

Guarantees: an event stream has no gaps and no duplicates.

The gateway stores only attachments, erasure requests, legal holds, and notices from gates and people
(`api.gateway.files.notices`). Everything else comes from the validators.
"""

import asyncio
import time
from collections import Counter
from collections.abc import AsyncIterator, Callable, Collection, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from hashlib import sha256

from nacl.secret import SecretBox

from comity._api.documents.attachments.kinds import ENVELOPE, GOODS, references_of
from comity._api.documents.formats.codes import CodeTables
from comity._api.gateway.access.access import CACHE_TTL_S, AccessControl
from comity._api.gateway.access.capacity import RESERVE_DIVISOR, CustomsCheck, SlotCounter, is_customs
from comity._api.gateway.access.listener import Listener
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.backup_times import export_backup_times
from comity._api.gateway.binding import LedgerBinding
from comity._api.gateway.cache.proofs import ProofCache
from comity._api.gateway.cache.reports import ReportCache
from comity._api.gateway.cache.tiles import TileCache
from comity._api.gateway.citations.checker import CitationChecker
from comity._api.gateway.config import GatewayConfig
from comity._api.gateway.counts import StateCountCache
from comity._api.gateway.enrolments import EnrolmentQueue
from comity._api.gateway.files.backup import pause_if_holds_are_lost
from comity._api.gateway.files.copying import AttachmentCopier
from comity._api.gateway.files.erasing import Eraser
from comity._api.gateway.files.erasures import ErasureRequests
from comity._api.gateway.files.legal_holds import LegalHolds
from comity._api.gateway.files.notices import NoticeStore
from comity._api.gateway.files.opening import SealedDataOpener
from comity._api.gateway.files.service import AttachmentService
from comity._api.gateway.files.store import AttachmentStore
from comity._api.gateway.health import GatewayHealth
from comity._api.gateway.holds.context import HoldContext
from comity._api.gateway.holds.follower import LedgerHolds
from comity._api.gateway.holds.lanes import HoldBoard
from comity._api.gateway.metrics import GatewayMetrics
from comity._api.gateway.queries import fetch_visible_statement, may_see_entry
from comity._api.gateway.reference_check import ReferenceChecker
from comity._api.gateway.rejection_filter import RejectionFilter
from comity._api.gateway.signer_monitor import SignerMonitor
from comity._api.gateway.trucks.gate_alerts import GateAlerts
from comity._api.gateway.upstream.feed import EntryFeed, FeedEntry
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.gateway.upstream.read_barrier import ReadBarrier
from comity._api.gateway.upstream.submission import IncomingStatement
from comity._api.gateway.work_queues import WorkQueues
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem, problem_from_malformed
from comity._api.runtime.expiry import ExpiryTime, file_expiries
from comity._api.runtime.store_record import StoreRecord
from comity._contracts.queries.attachment_references import document_references
from comity._contracts.release_history import current_release
from comity._contracts.view_types.common import TripEventView
from comity._ledger.errors import Malformed
from comity._ledger.merkle import leaf_hash
from comity._ledger.statement import MAX_STATEMENT_BYTES, Statement, parse_statement
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.tiles import ENTRIES

HEARTBEAT_S = 15.0
RECHECK_S = 30.0  # how often an idle stream rechecks its caller; before it sends an event, `CACHE_TTL_S` applies
LAGGING_PAUSE_S = 0.05
# One participant may hold at most one in this many of the allowed event streams.
STREAMS_SHARE = 8
STATE_RETRY_AFTER_MS = 1_000
TRIP_LISTS_KEPT = 128
STATUS_PROOF_TYPE = "application/vnd.comity.status-proof+cbor"


@dataclass(frozen=True, slots=True)
class StreamEvent:
    """An item of an event stream: a final statement, news of some trips, or else only the stream's position."""

    index: int
    height: int = 0
    block_time_ms: int = 0
    statement: Statement | None = None
    version: int | None = None
    states: tuple[tuple[str, str], ...] = ()
    trips: Sequence[TripEventView] = ()


# Yields what a page of entries means for a listener's trips. An empty batch only shows that it is at work.
TripEvents = Callable[[Listener, Sequence[FeedEntry]], AsyncIterator[Sequence[TripEventView]]]


def _own_expiries(config: GatewayConfig) -> list[ExpiryTime]:
    """Return the expiry times of the certificates that the gateway presents and trusts."""
    files = []
    if config.tls is not None:
        files.append((f"certificate of {config.name}", config.tls.certificate))
        files.append((f"CA certificate of {config.authority}", config.tls.authority_ca))
    if config.public_tls is not None:
        files.append((f"public certificate of {config.name}", config.public_tls.certificate))
    return file_expiries(files)


class Gateway:
    """One authority's gateway: creates its components and provides the operations that HTTP and gRPC share."""

    def __init__(
        self,
        config: GatewayConfig,
        pool: ValidatorPool,
        *,
        wall_clock: Callable[[], float] = time.time,
        _store_record: StoreRecord | None = None,
    ) -> None:
        self.config = config
        self.pool = pool
        self.binding = LedgerBinding(pool)
        self.access = AccessControl(
            config.origin,
            pool.records,
            wall_clock,
            authority=config.authority,
            unbound_tokens=config.unbound_tokens,
            final_size=lambda: pool.finality.size,
            genesis_sha256=self.binding.genesis_sha256,
            count_without_ledger=lambda role: self.metrics.tokens_without_ledger.labels(role).inc(),
        )
        self.feed = EntryFeed(pool)
        self.given_proofs: ProofCache[wire.ProofReply] = ProofCache()
        self.given_receipts: ProofCache[wire.ReceiptsReply] = ProofCache()
        self._known_signers = b""
        self._checkpoint_signers = _signers_of(pool.finality.checkpoint)
        self._parsed_checkpoint = pool.finality.checkpoint
        self.given_tiles = TileCache()
        self.counts = StateCountCache(pool)
        self.reports = ReportCache()
        self.trips_using = ReportCache(TRIP_LISTS_KEPT)  # by declaration or document
        self.listed_scales: dict[str, int] = {}  # as `records.scales` last found them
        # The store comes first: it creates the folder and locks other gateways out.
        store = _open_store(config, _store_record)
        self._barrier = None if store is None or store.shared is None else ReadBarrier(pool)
        folder = None if config.attachments is None else config.attachments.directory
        self._assigned_cursors: SecretBox | None = None
        self.notices = NoticeStore(folder, config.authority, None if store is None else store.shared)
        self.asking = EnrolmentQueue(notices=self.notices)
        self.attended = GateAlerts(notices=self.notices)
        self.lane_board = HoldBoard(
            self.notices, lambda sha256: store is not None and store.is_deleted(sha256), wall_clock
        )
        access, binding = self.access, self.binding
        self.holding = LegalHolds(config, pool=pool, access=access, binding=binding, store=store)
        self.erasing = ErasureRequests(
            config, pool=pool, access=access, binding=binding, store=store, holds=self.holding
        )
        self.code_tables = CodeTables(config.code_tables)
        self.refusals = RejectionFilter(pool, access)
        self._release = current_release()  # now, before an upgrade replaces it on disk
        # Read once at startup, as TLS does.
        self.endings = _own_expiries(config)
        self.metrics = GatewayMetrics(
            pool,
            store,
            self.endings,
            lambda: self.access.unbound_taken,
            self.erasing.open_requests,
            self.attended.counts,
        )
        signers = SignerMonitor(config.authority, self.access, store)
        self._health = GatewayHealth(config, pool, self.metrics, self.endings, _store_record, signers, self.lane_board)
        self.unreadable = self._health.unreadable
        self.ledger_holds = LedgerHolds(
            config.authority, self.lane_board, pool, access, self.unreadable, self.refusals.submit
        )
        self.holds = HoldContext(config.authority, pool, access, self.unreadable, self.lane_board, self.ledger_holds)
        self._health.are_holds_behind = lambda: self.ledger_holds.is_behind
        self.submit = self.ledger_holds.submit
        self.metrics._conditions.read = self._health.conditions
        self.backup_stamps = folder if store is None or store.shared is None else store.shared
        self.metrics.read_backup_times = export_backup_times(self.backup_stamps, self.metrics.registry)
        self.copier = self._create_copier(store)
        self.attaching = AttachmentService(
            store, authority=config.authority, pool=pool, access=access, holds=self.holding, copier=self.copier
        )
        self.eraser = Eraser(pool, self.attaching, self.holding, self.erasing)
        self.opener = SealedDataOpener(
            config, pool=pool, access=access, attachments=self.attaching, openings=self.metrics.openings
        )
        self.citations = CitationChecker(config, pool, self.opener)
        self.listing = ReferenceChecker(config.reference, self._is_on_log, self.metrics.registry)
        self.work = WorkQueues()
        self.heartbeat_s = HEARTBEAT_S
        self.recheck_s = RECHECK_S
        self.shown_recheck_s = CACHE_TTL_S
        self.event_streams = 0
        self._streams_of: Counter[str] = Counter()
        self._stream_places = SlotCounter()
        self.customs = CustomsCheck(self.access)
        self.stopping = asyncio.Event()

    @property
    def cursors(self) -> SecretBox:
        return self._assigned_cursors or self.notices.cursor_box

    @cursors.setter
    def cursors(self, box: SecretBox) -> None:
        self._assigned_cursors = box

    @property
    def storage_name(self) -> str:
        """Name the database that numbers holds, erasures and openings. A cursor of those lists is valid only there."""
        is_shared = self.config.attachments is not None and self.config.attachments.shared is not None
        return f"shared by {self.config.authority}" if is_shared else self.config.name

    def _create_copier(self, store: AttachmentStore | None) -> AttachmentCopier | None:
        config = self.config
        if store is None or config.attachments is None or config.copying is None:
            return None
        return AttachmentCopier(
            config,
            config.copying,
            config.attachments.directory,
            pool=self.pool,
            access=self.access,
            binding=self.binding,
            store=store,
            metrics=self.metrics.copying,
            request_enrolment=self.asking.ask,
        )

    def genesis_sha256(self) -> bytes | None:
        """Return the identity of the ledger; None until a validator has sent its status."""
        return self.binding.genesis_sha256()

    async def catch_up(self) -> None:
        """If the authority's gateways act as one, wait until this one knows what any of them has told a caller."""
        if self._barrier is not None:
            await self._barrier.wait()

    # ---- statements

    def signed(self, raw: bytes) -> IncomingStatement:
        """Parse a submitted statement and collect the files and codes that it refers to. Validators check the
        signature.
        """
        if len(raw) > MAX_STATEMENT_BYTES:
            detail = f"statement is too large: expected at most {MAX_STATEMENT_BYTES} bytes, got {len(raw)}"
            raise Problem("too_large", detail)
        try:
            statement = parse_statement(raw)
        except Malformed as error:
            raise problem_from_malformed(error.code, str(error.args[0])) from error
        references = references_of(statement.kind, statement.payload)
        envelope = next((sha256 for sha256, kind in references.items() if kind is ENVELOPE), None)
        goods = next((sha256 for sha256, kind in references.items() if kind is GOODS), None)
        unlisted = self.listing.tables.unlisted(statement.kind, statement.payload)
        documents = document_references(statement.kind, statement.payload)
        return IncomingStatement(
            statement.id, raw, envelope, unlisted, goods, self.binding.is_for_other_ledger(statement), documents
        )

    async def require(self, signed: IncomingStatement) -> None:
        """Raise a Problem unless the statement may be forwarded: right ledger, a yard's own trip, files present, codes
        listed, capacity free, and the truck held if it takes an alarm's finding out of force.
        """
        # An old entry whose random cti looks bound still gets its receipt.
        if signed.is_for_other_ledger and not await self._is_on_log(signed.id):
            raise self.binding.other_ledger_problem(signed.id)
        await self.refusals.require_part_in_trip(signed.id, signed.raw)
        await self.attaching.require(signed)
        await self.listing.require(signed)
        if self._only_reserve_in_flight() and await self.customs.signer(signed.raw) is None:
            raise Problem("overloaded", "too many statements are waiting for their answer", retry_after_ms=1_000)
        await self.ledger_holds.hold_before_forwarding(signed.raw)

    def _only_reserve_in_flight(self) -> bool:
        """Return whether the remaining capacity for in-flight statements is reserved for customs."""
        limits, streams = self.config.limits, self.pool.streams
        used = (
            (streams.in_flight, limits.in_flight_max_statements),
            (streams.in_flight_bytes, limits.in_flight_max_bytes),
        )
        return any(taken >= limit - limit // RESERVE_DIVISOR for taken, limit in used)

    async def _is_on_log(self, statement_id: bytes) -> bool:
        return (await self.pool.statement(statement_id)).found

    @staticmethod
    def id_of(raw: bytes) -> bytes:
        """Return the id by which a caller identifies submitted bytes, even if they are not a valid statement."""
        return leaf_hash(raw)

    async def visible_statement(
        self, principal: Principal, statement_id: bytes, *, linearizable: bool = False
    ) -> wire.StatementInfo:
        """Return a statement on the log. Raises Problem("not_found") if it is absent or the caller may not see it."""
        return await fetch_visible_statement(self.pool, self.access, principal, statement_id, linearizable=linearizable)

    async def visible_proof(
        self, principal: Principal, statement_id: bytes, *, further: bool = False
    ) -> wire.ProofReply:
        """Return the proof of a final statement that the caller may see. `further` adds the extra cosignatures."""
        cache_key = self._signers() + statement_id
        reply = None if further else self.given_proofs.get(cache_key)
        if reply is None:
            reply = await self.pool.proof(statement_id, further=further)
            # A validator that is behind may still answer with a checkpoint of the former signers.
            if not further and _signers_of(reply.proof.partition(b"\n\n")[2]) <= self._checkpoint_signers:
                self.given_proofs.keep(cache_key, reply)
        if not reply.found or not await self.may_see(principal, reply.statement):
            raise Problem("not_found")
        if not reply.final:
            raise Problem("not_final", "it has not been cosigned by both authorities yet", retry_after_ms=1_000)
        if not reply.proof:
            raise Problem("not_further_cosigned", "see /v1/further for who has cosigned what", retry_after_ms=30_000)
        return reply

    def _signers(self) -> bytes:
        """Return a cache key prefix that identifies the current voters and the signers of the newest checkpoint.

        The voters alone are not enough: until the next block, proofs still have the checkpoint of the former ones.
        """
        statuses = [lane.status for lane in self.pool.lanes if lane.status is not None]
        if statuses:
            newest = max(statuses, key=lambda status: status.commit_index)
            sides = [(*each.validators_reachable, *each.validators_missing) for each in newest.authorities]
            self._known_signers = sha256("\n".join(sorted(name for names in sides for name in names)).encode()).digest()
        checkpoint = self.pool.finality.checkpoint
        if checkpoint is not self._parsed_checkpoint:
            self._parsed_checkpoint = checkpoint
            self._checkpoint_signers = _signers_of(checkpoint)
        return self._known_signers + b"".join(sorted(self._checkpoint_signers))

    async def visible_receipt(self, principal: Principal, statement_id: bytes, authority: str) -> bytes:
        """Return a final statement with its receipts, or only the receipt of `authority`, if the caller may see it."""
        # The signers are part of the cache key: a receipt by a replaced key fails under the new policy.
        cache_key = self._signers() + statement_id + authority.encode()
        reply = self.given_receipts.get(cache_key)
        if reply is None:
            reply = await self.pool.receipts(statement_id, authority)
            self.given_receipts.keep(cache_key, reply)
        if not reply.found or not await self.may_see(principal, reply.statement):
            raise Problem("not_found")
        if not reply.final:
            raise Problem("not_final", "it has not been cosigned by both authorities yet", retry_after_ms=1_000)
        if not reply.document:
            raise self._signing_problem(reply.refused, reply.detail, reply.missing_authorities)
        return reply.document

    async def tile(self, path: str, level: int, index: int, width: int) -> bytes | None:
        """Return a tile that the newest final checkpoint covers, or None if no validator has it."""
        if level == ENTRIES:
            return await self.pool.tile(path)
        tile = self.given_tiles.get(level, index, width)
        if tile is None:
            tile = await self.pool.tile(path)
            if tile is not None:
                self.given_tiles.keep(level, index, width, tile)
        return tile

    async def status_proof(self, key: str) -> bytes:
        """Return a proof of a record's current value or of its absence. The caller must check access first."""
        reply = await self.pool.status_proof(key)
        if not reply.proof:
            raise Problem("state_not_final", retry_after_ms=STATE_RETRY_AFTER_MS)
        return reply.proof

    async def crossing_pass(self, mrn: str, form: int = 1) -> bytes:
        """Return a crossing pass for a movement. The caller must check access first."""
        reply = await self.pool.crossing_pass(mrn, form)
        if not reply.crossing_pass:
            raise self._signing_problem(reply.refused, reply.detail, reply.missing_authorities)
        return reply.crossing_pass

    @staticmethod
    def _signing_problem(refused: str, detail: str, missing: Sequence[str]) -> Problem:
        """Return the problem that explains why validators did not sign: they refused, or were unreachable."""
        if refused in ("may_not_pass", "not_found"):
            return Problem(refused, detail)
        if refused in ("unknown_authority", "too_large"):
            return Problem("bad_request", detail)
        if missing and not refused:
            return Problem(
                "authority_unreachable", detail, retry_after_ms=STATE_RETRY_AFTER_MS, missing_authorities=tuple(missing)
            )
        return Problem("state_not_final", detail, retry_after_ms=STATE_RETRY_AFTER_MS)

    async def may_see(self, principal: Principal, raw: bytes) -> bool:
        """Return whether the caller may see a log entry."""
        return await may_see_entry(self.access, principal, raw)

    # ---- event streams

    async def events(
        self,
        principal: Principal,
        first: int,
        subject: str = "",
        kinds: Collection[str] = (),
        trip_events: TripEvents | None = None,
    ) -> AsyncIterator[StreamEvent]:
        """Yield the final statements that the caller may see, from index `first`, without gaps or duplicates.

        At least every `heartbeat_s`, an event without a statement reports the stream's position. A stream that starts
        at the end of the log gets such an event immediately. `subject` and `kinds`, if given, select statements. With
        `trip_events`, the stream has its results instead. While `first` is beyond the log, the position is -1.
        """
        position = first
        finality = self.pool.finality
        clock_s = asyncio.get_running_loop().time
        listener = Listener(self.access, principal, self.shown_recheck_s)
        reported_s = clock_s()
        caller_size = 0  # log size when the caller's rights were last read
        is_changed = False

        def progress() -> StreamEvent:
            # A listener may be ahead of this gateway. An earlier position would make it read entries twice.
            return StreamEvent(position - 1 if position <= finality.size else -1)

        if 0 < finality.size <= position:
            yield progress()
        while not self.stopping.is_set():
            if listener.age_s >= self.recheck_s:
                await listener.refresh()
            if position >= finality.size:
                try:
                    async with asyncio.timeout(self.heartbeat_s):
                        await finality.beyond(position)
                except TimeoutError:
                    reported_s = clock_s()
                    yield progress()
                continue
            page = await self.feed.page(position, subject)
            if page.next <= position:
                # The responding validator is behind the one that reported the checkpoint.
                await asyncio.sleep(LAGGING_PAUSE_S)
                continue
            shown = position - 1
            if trip_events is not None:
                if any(listener.is_changed_by(entry.statement) for entry in page.entries):
                    await listener.refresh()
                async for trips in trip_events(listener, page.entries):
                    if trips:  # its id does not say that its entry has no further one, so the position stays
                        yield StreamEvent(-1, trips=trips)
                    elif clock_s() - reported_s >= self.heartbeat_s:
                        reported_s = clock_s()
                        yield progress()
            for entry in page.entries if trip_events is None else ():
                # After a statement about the caller, its new rights apply. A stream filtered by subject does not see
                # such statements, so it rechecks whenever the log has grown.
                if is_changed or (subject and entry.index >= caller_size):
                    caller_size = finality.size
                    await listener.refresh()
                is_changed = listener.is_changed_by(entry.statement)
                if (not kinds or entry.statement.kind in kinds) and await self._may_send(listener, entry):
                    shown, reported_s = entry.index, clock_s()
                    yield StreamEvent(
                        entry.index, entry.height, entry.block_time_ms, entry.statement, entry.version, entry.states
                    )
            position = page.next
            # Do not report every page: page boundaries depend on other listeners and would leak their activity.
            if shown != position - 1 and (position >= finality.size or clock_s() - reported_s >= self.heartbeat_s):
                reported_s = clock_s()
                yield StreamEvent(position - 1)

    async def _may_send(self, listener: Listener, entry: FeedEntry) -> bool:
        """The caller's rights are read again only for an entry that it would get."""
        known = listener.principal
        if not await self.access.may_read(known, entry.statement, entry.index):
            return False
        current = await listener.current()
        return current is known or await self.access.may_read(current, entry.statement, entry.index)

    def admit_stream(self, principal: Principal, address: str = "") -> None:
        """Raise a Problem unless this participant may open another event stream from this address."""
        self._stream_holder(principal, address)

    def _stream_holder(self, principal: Principal, address: str) -> tuple[str, str]:
        limits = self.config.limits
        limit = limits.event_streams_max
        own_limit = max(1, limit // STREAMS_SHARE)
        if self.event_streams >= limit:
            raise Problem("too_many_streams", f"{limit} event streams are open", retry_after_ms=5_000)
        if self._streams_of[principal.id] >= own_limit:
            detail = f"{own_limit} event streams of {principal.id} are open: close the unused ones"
            raise Problem("too_many_streams", detail, retry_after_ms=5_000)
        ordinary, reserved = ("address", address or principal.id), ("customs", principal.id)
        if self._stream_places.has_room(ordinary, limit, limits.address_share_percent):
            return ordinary
        if is_customs(principal) and self._stream_places.has_reserve(reserved, limit):
            return reserved
        detail = "too many event streams are open, in all or from your address"
        raise Problem("too_many_streams", detail, retry_after_ms=5_000)

    @contextmanager
    def listening(self, principal: Principal, address: str = "") -> Iterator[None]:
        """Reserve a slot for an event stream. Raises a Problem if the last slot was taken since `admit_stream`."""
        holder = self._stream_holder(principal, address)
        self._stream_places.take(holder)
        self.event_streams += 1
        self._streams_of[principal.id] += 1
        try:
            with self.metrics.stream("events"):
                yield
        finally:
            self._stream_places.release(holder)
            self.event_streams -= 1
            self._streams_of[principal.id] -= 1
            if not self._streams_of[principal.id]:
                del self._streams_of[principal.id]

    def stop_streams(self) -> None:
        """Stop the event streams. Listeners can resume at another gateway from their last position."""
        self.stopping.set()
        self.pool.finality.wake()

    async def close(self) -> None:
        """Stop the event streams, then close the validator connections and the files on disk."""
        self.stop_streams()
        if self._barrier is not None:
            await self._barrier.close()
        await self.pool.close()
        self.erasing.close()
        self.holding.close()
        self.opener.close()
        if self.copier is not None:
            self.copier.close()
        self.notices.close()
        self.attaching.close()


def _open_store(config: GatewayConfig, record: StoreRecord | None = None) -> AttachmentStore | None:
    limits = config.attachments
    if limits is None:
        return None
    if limits.shared is None:
        if record is not None and (record.read() or record.is_emptied()):
            pause_if_holds_are_lost(limits.directory)
        store = AttachmentStore(limits, time.time)
        if record is not None:  # the command has checked it
            record.adopt(limits.directory)
        return store
    # These need the extra `storage`.
    from comity._api.gateway.files.transfer.preconditions import check_preconditions
    from comity._api.gateway.files.transfer.shared_state import SharedState

    storage = limits.shared

    def check() -> None:
        check_preconditions(SharedState(storage), limits.directory, config.authority, record)

    return AttachmentStore(limits, time.time, check)


def _signers_of(checkpoint: bytes) -> frozenset[bytes]:
    """Return the ids of the keys that signed a checkpoint, unverified; none if there is no readable checkpoint."""
    try:
        return frozenset(line.key_id for line in parse_note(checkpoint).signatures)
    except Malformed:
        return frozenset()

"""The gateway behind its two interfaces, HTTP and gRPC: its validators, who may see what, and the log as it grows.

Promises: an event stream has no gap and no repetition.

Does not: keep anything on the disk but attachments, requests for erasures, legal holds, and what gates and people have
told it (`api.gateway.files.notices`). Everything else comes from the validators.
"""

from __future__ import annotations

import asyncio
import time
from collections import Counter
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from hashlib import sha256

from nacl.secret import SecretBox

from comity.api.attachments.kinds import ENVELOPE, GOODS, references_of
from comity.api.formats.codes import CodeTables
from comity.api.gateway._binding import LedgerBinding
from comity.api.gateway._queries import fetch_visible_statement, may_see_entry
from comity.api.gateway.access import REMEMBERED_S, Access, Principal
from comity.api.gateway.cache.proofs import GivenProofs
from comity.api.gateway.cache.tiles import GivenTiles
from comity.api.gateway.capacity import RESERVE_DIVISOR, CustomsCheck, Places, is_customs
from comity.api.gateway.config import GatewayConfig
from comity.api.gateway.counts import Counts
from comity.api.gateway.enrolments import Asking
from comity.api.gateway.expiry import Ending, file_endings
from comity.api.gateway.files.copying import Copier
from comity.api.gateway.files.erasures import Erasing
from comity.api.gateway.files.legal_holds import Holding
from comity.api.gateway.files.notices import Notices
from comity.api.gateway.files.opening import Opener
from comity.api.gateway.files.service import Attaching
from comity.api.gateway.files.store import AttachmentStore
from comity.api.gateway.gate_alerts import Attended
from comity.api.gateway.metrics import GatewayMetrics
from comity.api.gateway.reference_check import Listing
from comity.api.gateway.refusals import Refusals
from comity.api.gateway.upstream.feed import EntryFeed
from comity.api.gateway.upstream.pool import ValidatorPool
from comity.api.gateway.upstream.submission import Signed
from comity.api.problems import Problem, of_malformed
from comity.api.proto import validator_pb2 as wire
from comity.contracts.attachment_references import document_references
from comity.ledger.errors import Malformed
from comity.ledger.merkle import leaf_hash
from comity.ledger.statement import MAX_STATEMENT_BYTES, Statement, parse_statement
from comity.ledger.tlog.note import parse_note
from comity.ledger.tlog.tiles import ENTRIES

# Documents made of a whole history, or of a whole declaration: each is memory, and a thread that takes a core.
DOCUMENTS_AT_ONCE = 2
HEARTBEAT_S = 15.0
RECHECK_S = 30.0  # of who listens and is shown nothing; before anything is shown, it is `REMEMBERED_S`
LAGGING_PAUSE_S = 0.05
# Of the event streams that may be open, one participant has at most this part.
STREAMS_SHARE = 8
STATE_RETRY_AFTER_MS = 1_000
STATUS_PROOF_TYPE = "application/vnd.comity.status-proof+cbor"


@dataclass(frozen=True, slots=True)
class Event:
    """A final statement, or (statement None) only how far the stream has come."""

    index: int
    height: int = 0
    block_time_ms: int = 0
    statement: Statement | None = None


def _own_endings(config: GatewayConfig) -> list[Ending]:
    """The ends of the certificates that the gateway presents and believes."""
    files = []
    if config.tls is not None:
        files.append((f"certificate of {config.name}", config.tls.certificate))
        files.append((f"CA certificate of {config.authority}", config.tls.authority_ca))
    if config.public_tls is not None:
        files.append((f"public certificate of {config.name}", config.public_tls.certificate))
    return file_endings(files)


class Gateway:
    """One authority's front: its validators, who may see what, and the log as it grows."""

    def __init__(
        self, config: GatewayConfig, pool: ValidatorPool, *, wall_clock: Callable[[], float] = time.time
    ) -> None:
        self.config = config
        self.pool = pool
        self.binding = LedgerBinding(pool)
        self.access = Access(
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
        self.given_proofs: GivenProofs[wire.ProofReply] = GivenProofs()
        self.given_receipts: GivenProofs[wire.ReceiptsReply] = GivenProofs()
        self._known_signers = self._log_keys = b""
        self._looked_at = pool.finality.checkpoint
        self.given_tiles = GivenTiles()
        self.counts = Counts(pool)
        # The store comes first: it creates the folder and locks other gateways out.
        store = None if config.attachments is None else AttachmentStore(config.attachments, time.time)
        folder = None if config.attachments is None else config.attachments.directory
        self.notices = Notices(folder, config.authority)
        self.cursors = SecretBox(self.notices.cursor_key)
        self.asking = Asking(notices=self.notices)
        self.attended = Attended(notices=self.notices)
        access, binding = self.access, self.binding
        self.holding = Holding(config, pool=pool, access=access, binding=binding, store=store)
        self.erasing = Erasing(config, pool=pool, access=access, binding=binding, store=store, holds=self.holding)
        self.code_tables = CodeTables(config.code_tables)
        self.refusals = Refusals(pool, access)
        # Read at the start, as TLS reads them.
        self.endings = _own_endings(config)
        self.metrics = GatewayMetrics(
            pool, store, self.endings, lambda: self.access.unbound_taken, self.erasing.open_requests
        )
        self.copier = self._create_copier(store)
        self.attaching = Attaching(
            store, authority=config.authority, pool=pool, access=access, holds=self.holding, copier=self.copier
        )
        self.opener = Opener(
            config, pool=pool, access=access, attachments=self.attaching, openings=self.metrics.openings
        )
        self.listing = Listing(config.reference, self._is_on_log, self.metrics.registry)
        self.documents = asyncio.Semaphore(DOCUMENTS_AT_ONCE)
        self.heartbeat_s = HEARTBEAT_S
        self.recheck_s = RECHECK_S
        self.shown_recheck_s = REMEMBERED_S
        self.event_streams = 0
        self._streams_of: Counter[str] = Counter()
        self._stream_places = Places()
        self.customs = CustomsCheck(self.access)
        self.stopping = asyncio.Event()

    def _create_copier(self, store: AttachmentStore | None) -> Copier | None:
        config = self.config
        if store is None or config.attachments is None or config.copying is None:
            return None
        return Copier(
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

    # ---- statements

    def signed(self, raw: bytes) -> Signed:
        """Parses a statement far enough to know that it is one; its signature is for the validators to check."""
        if len(raw) > MAX_STATEMENT_BYTES:
            detail = f"statement is too large: expected at most {MAX_STATEMENT_BYTES} bytes, got {len(raw)}"
            raise Problem("too_large", detail)
        try:
            statement = parse_statement(raw)
        except Malformed as error:
            raise of_malformed(error.code, str(error.args[0])) from error
        references = references_of(statement.kind, statement.payload)
        envelope = next((sha256 for sha256, kind in references.items() if kind is ENVELOPE), None)
        goods = next((sha256 for sha256, kind in references.items() if kind is GOODS), None)
        unlisted = self.listing.tables.unlisted(statement.kind, statement.payload)
        documents = document_references(statement.kind, statement.payload)
        return Signed(
            statement.id, raw, envelope, unlisted, goods, self.binding.is_for_other_ledger(statement), documents
        )

    async def require(self, signed: Signed) -> None:
        """Raise unless everything is here that must be before a statement is handed on."""
        # An old entry whose random cti looks bound still gets its receipt.
        if signed.is_for_other_ledger and not await self._is_on_log(signed.id):
            raise self.binding.other_ledger_problem(signed.id)
        await self.attaching.require(signed)
        await self.listing.require(signed)
        if self._only_reserve_in_flight() and await self.customs.signer(signed.raw) is None:
            raise Problem("overloaded", "too many statements are waiting for their answer", retry_after_ms=1_000)

    def _only_reserve_in_flight(self) -> bool:
        """Whether the room that is left for unanswered statements is reserved for customs."""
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
        """What a caller knows its bytes by, be they a statement or not."""
        return leaf_hash(raw)

    async def visible_statement(
        self, principal: Principal, statement_id: bytes, *, linearizable: bool = False
    ) -> wire.StatementInfo:
        """A statement on the log that the caller may see; Problem("not_found") for all else."""
        return await fetch_visible_statement(self.pool, self.access, principal, statement_id, linearizable=linearizable)

    async def visible_proof(
        self, principal: Principal, statement_id: bytes, *, further: bool = False
    ) -> wire.ProofReply:
        """The proof of a final statement that the caller may see; `further`: with further cosignatures too."""
        asked = self._signers() + statement_id
        reply = None if further else self.given_proofs.get(asked)
        if reply is None:
            reply = await self.pool.proof(statement_id, further=further)
            if not further:
                self.given_proofs.keep(asked, reply)
        if not reply.found or not await self.may_see(principal, reply.statement):
            raise Problem("not_found")
        if not reply.final:
            raise Problem("not_final", "both authorities have not cosigned it yet", retry_after_ms=1_000)
        if not reply.proof:
            raise Problem("not_further_cosigned", "see /v1/further for who has cosigned what", retry_after_ms=30_000)
        return reply

    def _signers(self) -> bytes:
        """Who votes and which log keys sign, in as many bytes as a key needs; as was said last, if nobody speaks."""
        said = [lane.status for lane in self.pool.lanes if lane.status is not None]
        if said:
            newest = max(said, key=lambda status: status.commit_index)
            sides = [(*each.validators_reachable, *each.validators_missing) for each in newest.authorities]
            self._known_signers = sha256("\n".join(sorted(name for names in sides for name in names)).encode()).digest()
        checkpoint = self.pool.finality.checkpoint
        if checkpoint is not self._looked_at:
            self._looked_at = checkpoint
            note = parse_note(checkpoint)
            origin = note.text.partition("\n")[0]
            self._log_keys = b"".join(sorted(line.key_id for line in note.signatures if line.name == origin))
        return self._known_signers + self._log_keys

    async def visible_receipt(self, principal: Principal, statement_id: bytes, authority: str) -> bytes:
        """A final statement that the caller may see, with its receipts; or the receipt of one authority."""
        # Another membership signs otherwise, and whose key counts no longer convinces nobody who has the new policy.
        asked = self._signers() + statement_id + authority.encode()
        reply = self.given_receipts.get(asked)
        if reply is None:
            reply = await self.pool.receipts(statement_id, authority)
            self.given_receipts.keep(asked, reply)
        if not reply.found or not await self.may_see(principal, reply.statement):
            raise Problem("not_found")
        if not reply.final:
            raise Problem("not_final", "both authorities have not cosigned it yet", retry_after_ms=1_000)
        if not reply.document:
            raise self._unsigned(reply.refused, reply.detail, reply.missing_authorities)
        return reply.document

    async def tile(self, path: str, level: int, index: int, width: int) -> bytes | None:
        """What stands at the path of a tile, which the newest final checkpoint covers; None if no validator has it."""
        if level == ENTRIES:
            return await self.pool.tile(path)
        tile = self.given_tiles.get(level, index, width)
        if tile is None:
            tile = await self.pool.tile(path)
            if tile is not None:
                self.given_tiles.keep(level, index, width, tile)
        return tile

    async def status_proof(self, key: str) -> bytes:
        """The proof of a record as it stands, or that there is none. Who may have it, the caller has decided."""
        reply = await self.pool.status_proof(key)
        if not reply.proof:
            raise Problem("state_not_final", retry_after_ms=STATE_RETRY_AFTER_MS)
        return reply.proof

    async def crossing_pass(self, mrn: str) -> bytes:
        """A crossing pass. Who may have it, the caller has decided."""
        reply = await self.pool.crossing_pass(mrn)
        if not reply.crossing_pass:
            raise self._unsigned(reply.refused, reply.detail, reply.missing_authorities)
        return reply.crossing_pass

    @staticmethod
    def _unsigned(refused: str, detail: str, missing: Sequence[str]) -> Problem:
        """Why validators did not sign: said so, or not there to be asked."""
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
        """Whether the caller may see an entry."""
        return await may_see_entry(self.access, principal, raw)

    # ---- the log as it grows

    async def events(self, principal: Principal, first: int, subject: str = "") -> AsyncIterator[Event]:
        """Final statements that the caller may see, from `first` on, without a gap and without a repetition.

        Between them, at least every `heartbeat_s`, an event without a statement says how far the stream has come. Who
        begins where there is nothing yet is told so at once.
        """
        position = first
        finality = self.pool.finality
        clock_s = asyncio.get_running_loop().time
        checked_s = said_s = clock_s()
        caller_size = 0  # the log when the caller was looked up
        is_changed = False
        if 0 < finality.size <= position:
            yield Event(position - 1)
        while not self.stopping.is_set():
            if clock_s() - checked_s >= self.recheck_s:
                principal = await self.access.still(principal)
                checked_s = clock_s()
            if position >= finality.size:
                try:
                    async with asyncio.timeout(self.heartbeat_s):
                        await finality.beyond(position)
                except TimeoutError:
                    said_s = clock_s()
                    yield Event(position - 1)
                continue
            page = await self.feed.page(position, subject)
            if page.next <= position:
                # The validator that answers is behind the one that told us.
                await asyncio.sleep(LAGGING_PAUSE_S)
                continue
            shown = position - 1
            for entry in page.entries:
                statement = entry.statement
                # What follows a statement about the caller is for who the caller is since. A stream of one subject does
                # not pass such statements.
                if is_changed or (subject and entry.index >= caller_size):
                    caller_size = finality.size
                    principal = await self.access.still(principal)
                    checked_s = clock_s()
                is_changed = statement.sub == principal.id and statement.kind.startswith("registry.")
                about = statement.kind, statement.iss, statement.sub, entry.index
                if not await self.access.may_see_statement(principal, *about):
                    continue
                if clock_s() - checked_s >= self.shown_recheck_s:
                    principal = await self.access.still(principal)
                    checked_s = clock_s()
                    if not await self.access.may_see_statement(principal, *about):
                        continue
                shown, said_s = entry.index, clock_s()
                yield Event(entry.index, entry.height, entry.block_time_ms, statement)
            position = page.next
            # Not of each page: where one ends depends on who else listened, and when.
            if shown != position - 1 and (position >= finality.size or clock_s() - said_s >= self.heartbeat_s):
                said_s = clock_s()
                yield Event(position - 1)

    def admit_stream(self, principal: Principal, address: str = "") -> None:
        """Raise unless there is a place for another event stream of this participant from this address."""
        self._stream_holder(principal, address)

    def _stream_holder(self, principal: Principal, address: str) -> tuple[str, str]:
        limits = self.config.limits
        limit = limits.event_streams_max
        own_limit = max(1, limit // STREAMS_SHARE)
        if self.event_streams >= limit:
            raise Problem("too_many_streams", f"{limit} event streams are open", retry_after_ms=5_000)
        if self._streams_of[principal.id] >= own_limit:
            detail = f"{own_limit} event streams of {principal.id} are open: close those that are not read"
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
        """Hold a place for an event stream. Raises if the last one was taken since `admit_stream`."""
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
        """Ends the event streams; those who listen resume elsewhere from where they are."""
        self.stopping.set()
        self.pool.finality.wake()

    async def close(self) -> None:
        """Ends the streams, then lets go of the validators and of the disk."""
        self.stop_streams()
        await self.pool.close()
        self.erasing.close()
        self.holding.close()
        self.opener.close()
        if self.copier is not None:
            self.copier.close()
        self.notices.close()
        self.attaching.close()

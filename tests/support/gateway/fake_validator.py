"""A fake validator with configurable failures. It serves real gRPC on loopback and keeps its ledger in a list.

The validators of one network share a `FakeLedger`. Nothing is signed or executed: `FakeLedger.decide`, which a test
can replace, determines each statement's outcome.
"""

import asyncio
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass, field, replace
from itertools import count, zip_longest
from typing import Any

import grpc
import grpc.aio

from comity._api.gateway.config import ValidatorEndpoint
from comity._api.proto import validator_pb2 as wire
from comity._api.proto import validator_pb2_grpc as service
from comity._api.runtime.keepalive import NODE_KEEPALIVE
from comity._contracts.catalogue import read_record
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries import search
from comity._contracts.queries.figures.totals import totals_of
from comity._contracts.queries.lists import rows_of
from comity._contracts.queries.mentions import BATCH, mentions
from comity._contracts.queries.work import LISTINGS
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.merkle import leaf_hash
from comity._ledger.state.status_proof import parse_status_proof
from comity._ledger.statement import Statement, parse_statement, sign_statement
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body, log_signature
from comity._ledger.tlog.note import Note, NoteSigner, format_note
from comity._ledger.tlog.tiles import parse_tile_path, tile_path
from comity._nodes.validator.indexes.record_index import LISTED
from comity._nodes.validator.intake.old_entries import unavailable_without_old_entries
from comity._nodes.validator.intake.service import MAX_KEYS
from tests.support.waiting import until

ORIGIN = "comity.example/bakhty-baketu"
BLOCK_TIME_MS = 1_795_312_800_000
_serial = count(1)
# So many bundles of evidence are what fits a message of theirs.
EVIDENCE_PAGE = 2


def signed_statement(
    key: PrivateKey | None = None,
    *,
    kind: str = "escort.position",
    iss: str = "kz/truck/t-001",
    sub: str = "19GBCKKCQSXV2FGVA8",
    payload: dict[str, Any] | None = None,
) -> Statement:
    """Return a unique signed statement."""
    key = key or KEYS[EDDSA]
    cti = next(_serial).to_bytes(16, "big")
    return sign_statement(key, kind=kind, iss=iss, sub=sub, iat_s=1_795_312_799, cti=cti, payload=payload or {"n": 1})


KEYS = {alg: PrivateKey.generate(alg) for alg in (-8, -7)}


@dataclass
class FakeLedger:
    """Entries, records and finality, shared by the validators of one test."""

    entries: list[tuple[bytes, int]] = field(default_factory=lambda: [(b"genesis", 0)])
    records: dict[str, bytes] = field(default_factory=dict)
    # (kind, identifier) -> record keys, oldest first.
    mentioned: dict[tuple[str, str], list[str]] = field(default_factory=dict)
    by_id: dict[bytes, int] = field(default_factory=dict)
    dwell: list[wire.DwellFigure] = field(default_factory=list)
    passages: list[wire.PassageFound] = field(default_factory=list)
    asked: list[wire.PassagesQuery] = field(default_factory=list)
    # By id.
    evidence: dict[str, bytes] = field(default_factory=dict)
    # The numbers of the validators of each authority that vote.
    voters: tuple[int, ...] = (1, 2)
    # What validators say of further cosignatures; None: they collect none.
    further: wire.FurtherReply | None = None
    trust_file: bytes = b"comity trust v1\n"
    # False if the validators fail to read the lists of their records.
    has_lists: bool = True
    final_size: int = 0
    finalise_at_once: bool = True
    missing: tuple[str, ...] = ()
    tile: Callable[[str], bytes] | None = None  # of a real tree, where a test has one
    status_proof: Callable[[str], bytes] | None = None  # of a real state, as well
    decide: Callable[[bytes], wire.Result | None] = lambda raw: None
    submissions: list[bytes] = field(default_factory=list)
    changed: asyncio.Event = field(default_factory=asyncio.Event)
    signer: NoteSigner = field(default_factory=NoteSigner.generate)

    def declarant_of(self, ucr: str) -> str | None:
        raw = self.records.get(f"declaration/{ucr}")
        return None if raw is None else str(read_record("declaration", raw)[1].declarant)

    def append(self, raw: bytes) -> wire.Accepted:
        """Puts a statement on the log once, followed by a block record."""
        statement_id = leaf_hash(raw)
        index = self.by_id.get(statement_id)
        duplicate = index is not None
        if index is None:
            index = len(self.entries)
            height = self.entries[-1][1] + 1
            self.entries += [(raw, height), (b"block record %d" % height, height)]
            self.by_id[statement_id] = index
            if self.finalise_at_once:
                self.finalise()
        height = self.entries[index][1]
        return wire.Accepted(index=index, height=height, block_time_ms=BLOCK_TIME_MS + height, duplicate=duplicate)

    def finalise(self, size: int | None = None) -> None:
        self.final_size = len(self.entries) if size is None else size
        self.notify()

    def notify(self) -> None:
        self.changed.set()
        self.changed = asyncio.Event()

    def note(self) -> bytes:
        checkpoint = Checkpoint(ORIGIN, self.final_size, bytes(32))
        return format_note(Note(checkpoint_body(checkpoint), (log_signature(self.signer, checkpoint),)))

    def final_event(self) -> wire.LedgerEvent:
        return wire.LedgerEvent(final=wire.Final(size=self.final_size, checkpoint=self.note()))


def pass_at(size: int) -> bytes:
    """Return a crossing pass for the given log size."""
    from tests.support.proofs.proving import forged, started

    return forged(replace(started().facts(), size=max(size, 1))).encode()


@unavailable_without_old_entries
class FakeValidator(service.ValidatorServicer):
    """One fake validator. Its flags inject failures."""

    def __init__(self, name: str, ledger: FakeLedger, *, leader: str = "") -> None:
        self.name = name
        self.ledger = ledger
        self.leader = leader or name
        self.port = 0
        self.ready = True
        self.silent = False  # takes statements, orders them, says nothing
        self.deaf = False  # answers no status
        self.more_status: dict[str, Any] = {}
        self.ignored = 0  # the number of status queries that arrived while it was deaf
        self.keeps_finality_to_itself = False  # tells its followers nothing
        self.followers = 0
        self.no_leader = False
        self.holds_proofs: asyncio.Event | None = None  # answers many at once when this is set
        self.proofs_asked: list[int] = []  # how many each time
        self.overloaded = False
        self.refuses = ""  # to sign anything, with this code
        self.indexed: int | None = None  # still making its index, so far
        self.behind_at: int | None = None  # answers as if the log ended there
        self.holds_answers = False  # orders statements, and answers them when this is unset
        self.break_after: int | None = (
            None  # ends the submit stream once it has ordered so many, answering none of them
        )
        self.ordered = 0
        self.batches: list[int] = []
        self.calls: list[str] = []
        self.streams: set[asyncio.Task[Any]] = set()
        self._server: grpc.aio.Server | None = None

    # ---- life

    async def start(self, credentials: grpc.ServerCredentials | None = None) -> ValidatorEndpoint:
        self._server = grpc.aio.server(options=[("grpc.so_reuseport", 0), *NODE_KEEPALIVE])
        service.add_ValidatorServicer_to_server(self, self._server)
        address = f"127.0.0.1:{self.port}"
        if credentials is None:
            self.port = self._server.add_insecure_port(address)
        else:
            self.port = self._server.add_secure_port(address, credentials)
        await self._server.start()
        return ValidatorEndpoint(self.name, "127.0.0.1", self.port)

    async def stop(self) -> None:
        if self._server is not None:
            server, self._server = self._server, None
            await server.stop(None)

    @property
    def size(self) -> int:
        return len(self.ledger.entries) if self.behind_at is None else self.behind_at

    @property
    def final_size(self) -> int:
        return min(self.size, self.ledger.final_size)

    def result(self, tag: int, raw: bytes) -> wire.Result | None:
        """Return the result of one statement, or None to send no response."""
        self.ledger.submissions.append(raw)
        refused = wire.Refused
        if self.overloaded:
            return wire.Result(tag=tag, refused=refused(reason=refused.OVERLOADED, code="queue", retry_after_ms=700))
        if self.no_leader:
            return wire.Result(
                tag=tag, refused=refused(reason=refused.UNAVAILABLE, code="no_leader", detail="no leader")
            )
        if self.ledger.missing:
            missing = refused(
                reason=refused.UNAVAILABLE, retry_after_ms=2_500, missing_authorities=list(self.ledger.missing)
            )
            return wire.Result(tag=tag, refused=missing)
        decided = self.ledger.decide(raw)
        if decided is not None:
            decided.tag = tag
            return decided
        accepted = self.ledger.append(raw)
        self.ordered += 1
        return None if self.silent else wire.Result(tag=tag, accepted=accepted)

    # ---- the service

    async def Submit(self, request_iterator: AsyncIterator[wire.SubmitRequest], context: Any) -> AsyncIterator[Any]:
        async for request in request_iterator:
            self.batches.append(len(request.items))
            results = [self.result(item.tag, item.statement) for item in request.items]
            if self.break_after is not None and self.ordered >= self.break_after:
                self.break_after = None
                await context.abort(grpc.StatusCode.INTERNAL, "broken on purpose")
            await until(lambda: not self.holds_answers)
            answered = [result for result in results if result is not None]
            if answered:
                yield wire.SubmitReply(results=answered)

    async def Follow(self, request: wire.FollowRequest, context: Any) -> AsyncIterator[wire.LedgerEvent]:
        self.calls.append("Follow")
        sent = -1
        self.followers += 1
        try:
            while True:
                changed = self.ledger.changed
                if self.ledger.final_size > max(sent, 0) and not self.keeps_finality_to_itself:
                    sent = self.ledger.final_size
                    yield self.ledger.final_event()
                else:
                    await changed.wait()
        finally:
            self.followers -= 1

    async def GetStatement(self, request: wire.StatementQuery, context: Any) -> wire.StatementInfo:
        self.calls.append("GetStatement")
        index = self.ledger.by_id.get(request.id)
        if index is None or index >= self.size:
            return wire.StatementInfo(found=False)
        raw, height = self.ledger.entries[index]
        final = index < self.final_size
        return wire.StatementInfo(
            found=True,
            index=index,
            height=height,
            block_time_ms=BLOCK_TIME_MS + height,
            final=final,
            statement=raw,
            cosigned_at_s={"kz-kgd": 1_795_312_800, "cn-gacc": 1_795_312_801} if final else {},
        )

    async def GetProof(self, request: wire.StatementQuery, context: Any) -> wire.ProofReply:
        self.calls.append("GetProof")
        return self._proof_of(request)

    def _proof_of(self, request: wire.StatementQuery) -> wire.ProofReply:
        index = self.ledger.by_id.get(request.id)
        if index is None or index >= self.size:
            return wire.ProofReply(found=False)
        final = index < self.final_size
        proof = b"c2sp.org/tlog-proof@v1\nindex %d\n" % index if final else b""
        if request.further:
            covered = self.ledger.further is not None and index < self.ledger.further.size
            proof = b"c2sp.org/tlog-proof@v1\nindex %d\nfurther\n" % index if covered else b""
        return wire.ProofReply(found=True, final=final, proof=proof, statement=self.ledger.entries[index][0])

    async def GetProofs(self, request: wire.ProofsQuery, context: Any) -> wire.ProofsReply:
        self.proofs_asked.append(len(request.ids))
        if self.holds_proofs is not None:
            await self.holds_proofs.wait()
        return wire.ProofsReply(proofs=[self._proof_of(wire.StatementQuery(id=each)) for each in request.ids])

    async def GetReceipts(self, request: wire.ReceiptsQuery, context: Any) -> wire.ReceiptsReply:
        index = self.ledger.by_id.get(request.id)
        if index is None or index >= self.size:
            return wire.ReceiptsReply(found=False)
        reply = wire.ReceiptsReply(
            found=True, final=index < self.final_size, statement=self.ledger.entries[index][0], refused=self.refuses
        )
        reply.missing_authorities.extend(self.ledger.missing)
        if reply.final and not self.refuses and not self.ledger.missing:
            reply.document = b"receipt of " + (request.authority or "both").encode()
            if self.ledger.voters != (1, 2):
                reply.document += f", signed by {self.ledger.voters}".encode()
        return reply

    async def GetStatusProof(self, request: wire.StatusProofQuery, context: Any) -> wire.StatusProofReply:
        self.calls.append("GetStatusProof")
        if not self.final_size:
            return wire.StatusProofReply(size=0)
        if self.ledger.status_proof is not None:
            proofs = (parse_status_proof(self.ledger.status_proof(key)) for key in request.more_keys)
            more = [wire.ProvenState(key=p.key, value=p.value, proof=p.state_proof.encode()) for p in proofs]
            return wire.StatusProofReply(
                size=self.final_size, proof=self.ledger.status_proof(request.key), present=True, more=more
            )
        present = request.key in self.ledger.records
        proof = b"%s: %s" % (request.key.encode(), self.ledger.records.get(request.key, b"none"))
        return wire.StatusProofReply(size=self.final_size, proof=proof, present=present)

    async def GetPass(self, request: wire.PassQuery, context: Any) -> wire.PassReply:
        if self.behind_at is not None:
            return wire.PassReply(refused="not_found", detail="no such movement")
        if self.refuses or self.ledger.missing:
            return wire.PassReply(refused=self.refuses, detail="why", missing_authorities=self.ledger.missing)
        return wire.PassReply(crossing_pass=pass_at(self.final_size))

    async def GetFurther(self, request: wire.FurtherQuery, context: Any) -> wire.FurtherReply:
        return self.ledger.further or wire.FurtherReply()

    async def GetRecords(self, request: wire.RecordsQuery, context: Any) -> wire.RecordsReply:
        self.calls.append("GetRecords")
        if len(request.keys) > MAX_KEYS:
            await context.abort(grpc.StatusCode.INVALID_ARGUMENT, f"at most {MAX_KEYS} keys, got {len(request.keys)}")
        found = [(key, self.ledger.records[key]) for key in request.keys if key in self.ledger.records]
        records = [wire.Record(key=key, value=value) for key, value in found]
        return wire.RecordsReply(records=records, size=self.size)

    async def ListRecords(self, request: wire.ListQuery, context: Any) -> wire.RecordsReply:
        listed = (key for key in self.ledger.records if key.startswith(LISTED))
        keys = sorted(key for key in listed if key.startswith(request.prefix) and key > request.after)
        page = keys[: request.limit]
        records = [wire.Record(key=key, value=self.ledger.records[key]) for key in page]
        return wire.RecordsReply(records=records, more=len(keys) > len(page), size=self.size)

    async def Find(self, request: wire.FindQuery, context: Any) -> wire.FindReply:
        self.calls.append("Find")
        if self.indexed is not None:
            return wire.FindReply(size=self.size, complete=False, covered=self.indexed)
        if request.kind == BATCH:
            return self._batch(request.identifier)
        mentioned = self.ledger.mentioned.get((request.kind, request.identifier), [])
        rows = [(f"{number:08}".encode(), key) for number, key in enumerate(mentioned)]
        rows = [row for row in reversed(rows) if not request.after or row[0] < request.after]
        if request.kind == search.TEXT:
            rows = sorted(
                (search.fragment_key(fragment, *mention) + f"{number:08}".encode(), key)
                for mention, keys in self.ledger.mentioned.items()
                if (fragment := search.matching_fragment(request.identifier, *mention))
                for number, key in enumerate(reversed(keys))
            )
            rows = [row for row in rows if row[0] > request.after]
        page = rows[: request.limit]
        found = [wire.FoundRecord(key=key, first_entry=1, last_entry=2, position=position) for position, key in page]
        return wire.FindReply(found=found, more=len(rows) > len(page), size=self.size, complete=True)

    def _batch(self, digest: str) -> wire.FindReply:
        """Find the first statement that named a batch, by scanning every entry."""
        reply = wire.FindReply(size=self.size, complete=True)
        for index, (raw, _) in enumerate(self.ledger.entries):
            if raw[:1] != b"\xd2" or bytes.fromhex(digest) not in raw:
                continue
            statement = parse_statement(raw)
            if (BATCH, digest) in mentions(statement.kind, statement.sub, statement.payload):
                reply.found.append(wire.FoundRecord(key=f"escort/{statement.sub}", first_entry=index, last_entry=index))
                break
        return reply

    async def List(self, request: wire.ListedQuery, context: Any) -> wire.ListedReply:
        """List records by scanning all of them, as a reference for a validator's indexes."""
        self.calls.append("List")
        if not self.ledger.has_lists:
            await context.abort(grpc.StatusCode.INTERNAL, "the lists cannot be read")
        if self.indexed is not None:
            return wire.ListedReply(size=self.size, complete=False, covered=self.indexed)
        wanted = [tuple(each.values) for each in request.facets]
        places = sorted(
            {
                (row.order + key.encode(), key)
                for key, raw in self.ledger.records.items()
                if key.partition("/")[0] in LISTINGS
                for row in rows_of(
                    read_record(key.partition("/")[0], raw)[1],
                    self.ledger.declarant_of,
                    WorkingSet(self.ledger.records),
                )
                if row.list == request.list
                and all(not values or facet in values for facet, values in zip(row.facets, wanted, strict=True))
            },
            reverse=request.newest_first,
        )
        if request.count_to:
            return wire.ListedReply(size=self.size, complete=True, count=min(len(places), request.count_to))
        if request.after and request.newest_first:
            places = [each for each in places if each[0] < request.after]
        elif request.after:
            places = [each for each in places if each[0] > request.after]
        page = places[: request.limit]
        records = [wire.ListedRecord(key=key, value=self.ledger.records[key], position=at) for at, key in page]
        return wire.ListedReply(records=records, more=len(places) > len(page), size=self.size, complete=True)

    async def GetTotals(self, request: wire.TotalsQuery, context: Any) -> wire.TotalsReply:
        """Add up all records, as a reference for a validator's running totals. No declaration has a post."""
        if self.indexed is not None:
            return wire.TotalsReply(size=self.size, complete=False, covered=self.indexed)
        sums: dict[tuple[str, ...], list[int]] = {}
        first, last = tuple(request.first), tuple(request.last)
        for key, raw in self.ledger.records.items():
            if (contract := key.partition("/")[0]) in LISTINGS:
                for group, amounts in totals_of(read_record(contract, raw)[1]):
                    if first <= group and group[: len(last)] <= last:
                        sums[group] = [sum(each) for each in zip_longest(sums.get(group, ()), amounts, fillvalue=0)]
        groups = list({each[:2] if request.only_last else each: each for each in sorted(sums)}.values())
        totals = [wire.Total(group=each, amounts=sums[each]) for each in groups[: request.limit or None]]
        return wire.TotalsReply(totals=totals, size=self.size, complete=True)

    async def GetDwell(self, request: wire.DwellQuery, context: Any) -> wire.DwellReply:
        if self.indexed is not None:
            return wire.DwellReply(size=self.size, complete=False, covered=self.indexed)
        first, last = (request.first_day, request.last_day) if request.last_day else (19_994, 20_000)
        final = self.ledger.final_size
        size = request.size or final
        offset_min = request.utc_offset_min
        reply = wire.DwellReply(
            first_day=first, last_day=last, size=size, final_size=final, complete=True, utc_offset_min=offset_min
        )
        reply.figures.extend(self.ledger.dwell)
        return reply

    async def GetPassages(self, request: wire.PassagesQuery, context: Any) -> wire.PassagesReply:
        if self.indexed is not None:
            return wire.PassagesReply(size=self.size, complete=False, covered=self.indexed)
        self.ledger.asked.append(request)
        final = self.ledger.final_size
        page = self.ledger.passages[request.skip :][: request.limit]
        count = len(self.ledger.passages)
        return wire.PassagesReply(
            passages=page, count=count, first_day=19_994, last_day=20_000, size=final, final_size=final, complete=True
        )

    async def GetEntries(self, request: wire.EntriesQuery, context: Any) -> wire.EntriesReply:
        self.calls.append("GetEntries")
        end = self.final_size if request.final_only else self.size
        entries: list[wire.Entry] = []
        position = min(request.first, end)
        while position < end and len(entries) < request.limit:
            raw, height = self.ledger.entries[position]
            if not request.subject or request.subject.encode() in raw:
                entries.append(wire.Entry(index=position, raw=raw, height=height, block_time_ms=BLOCK_TIME_MS + height))
            position += 1
        return wire.EntriesReply(entries=entries, next=position)

    async def GetMembership(self, request: wire.MembershipQuery, context: Any) -> wire.Membership:
        member = wire.MemberStatus(name=self.name, party="kz-kgd", role="voter", reachable=True, leader=True, size=1)
        trust = self.ledger.trust_file if request.with_trust_file else b""
        return wire.Membership(
            number=0, digest=bytes(32), text="text", committed=True, members=[member], trust_file=trust
        )

    async def ChangeMembership(self, request: wire.MembershipSubmission, context: Any) -> wire.MembershipReply:
        if request.change == b"good":
            return wire.MembershipReply(state="committed", number=1)
        return wire.MembershipReply(state="refused", code="signature_missing", detail="missing cn-gacc")

    async def GetEvidence(self, request: wire.EvidenceQuery, context: Any) -> wire.EvidenceReply:
        bundles = [
            wire.EvidenceBundle(id=key, claim="two_roots", words=f"words of {self.name}", bundle=raw)
            for key, raw in sorted(self.ledger.evidence.items())
        ]
        bundles = [each for each in bundles if each.id > request.after]
        return wire.EvidenceReply(bundles=bundles[:EVIDENCE_PAGE], more=len(bundles) > EVIDENCE_PAGE)

    async def GetTile(self, request: wire.TileQuery, context: Any) -> wire.TileReply:
        self.calls.append(f"GetTile {request.path}")
        if self.ledger.tile is not None:
            return wire.TileReply(found=True, data=self.ledger.tile(request.path))
        known = {tile_path(0, 0, width) for width in range(1, 257)} | {tile_path(-1, 0, w) for w in range(1, 257)}
        has = self.behind_at is None or parse_tile_path(request.path)[2] <= self.behind_at
        return wire.TileReply(found=has and request.path in known, data=request.path.encode())

    async def GetState(self, request: wire.StateQuery, context: Any) -> wire.StateReply:
        return wire.StateReply(size=1)

    async def GetStatus(self, request: wire.StatusQuery, context: Any) -> wire.ValidatorStatus:
        self.ignored += self.deaf
        await until(lambda: not self.deaf)
        missing = self.ledger.missing
        authorities = [
            wire.AuthorityStatus(
                name=name,
                country=country,
                reachable=name not in missing,
                validators_reachable=[] if name in missing else [f"{name}-{each}" for each in self.ledger.voters],
                validators_missing=[f"{name}-{each}" for each in self.ledger.voters] if name in missing else [],
            )
            for name, country in (("kz-kgd", "KZ"), ("cn-gacc", "CN"))
        ]
        state = "ready" if not missing else f"waiting for {missing[0]}: nothing is committed until it is back"
        return wire.ValidatorStatus(
            validator=self.name,
            authority="kz-kgd",
            origin=ORIGIN,
            genesis=self.ledger.entries[0][0],
            leader="" if self.no_leader else self.leader,
            size=self.size,
            height=self.ledger.entries[self.size - 1][1],
            final_size=self.final_size,
            authorities=authorities,
            ready=self.ready and not missing and not self.no_leader,
            state=state,
            **self.more_status,
        )

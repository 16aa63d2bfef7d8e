"""A gateway's connections to the validators of its authority: queries, finality tracking and failover.

Guarantees: a response is used only if its validator has every entry that this gateway knows to be final. Otherwise the
query fails.

It follows finality at the validator that it submits to, and briefly at any that is ahead; following all would add a
message for each block and validator. The pool keeps one stream open to each validator, and polls each one's status
every second to detect a validator that is connected but unresponsive. It checks no signatures or access rights, and
stores nothing. `api.gateway.upstream.submit_streams` submits statements.
"""

import asyncio
import time
from collections.abc import Awaitable, Callable, Iterable, Sequence
from contextlib import suppress
from enum import Enum
from functools import partial
from typing import TYPE_CHECKING, Any, Protocol

import grpc
import grpc.aio
import structlog

from comity._api.gateway.access.viewers import RECORDS_PER_QUERY
from comity._api.gateway.config import ValidatorEndpoint
from comity._api.gateway.upstream.channel import HEALTH_MISSES_MAX, Backoff, ValidatorChannel, channel_to
from comity._api.gateway.upstream.finality import FinalityTracker
from comity._api.gateway.upstream.proof_batcher import ProofBatcher
from comity._api.gateway.upstream.set_aside import note_missing_records
from comity._api.gateway.upstream.submit_results import DEFAULT_RETRY_AFTER_MS, lacks_old_entries, unconfirmed_reason
from comity._api.gateway.upstream.submit_streams import SubmitStreams
from comity._api.gateway.upstream.traces import StatementTraces
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem
from comity._api.runtime.connection_errors import ReachabilityTracker, detail_of
from comity._api.runtime.supervisor import keep_running, task_is_cancelled
from comity._contracts.proofs.crossing_pass import parse_pass

if TYPE_CHECKING:  # OpenTelemetry is loaded only when tracing is configured
    from comity._api.runtime.spans import Tracer

HEALTH_INTERVAL_S = 1.0
HEALTH_TIMEOUT_S = 2.0
# How long to also follow a validator that reported a newer checkpoint than the preferred one.
FOLLOW_AHEAD_S = 30.0
# A membership change is answered only once it is committed, which may take two steps (joint consensus).
CHANGE_TIMEOUT_S = 15.0
INDEX_RETRY_AFTER_MS = 5_000
# Time-out for a batch of proofs. After it, each proof is requested separately.
PROOFS_TIMEOUT_S = 0.25
# Reasons for refusing a pass that may no longer apply in a newer state.
REFUSED_BY_STATE = frozenset({"not_found", "may_not_pass"})
# Per validator. Any further evidence is reported in its status and stored in its folder.
MAX_EVIDENCE_MESSAGES = 16

log = structlog.get_logger("comity.api.gateway.upstream.pool")


class Freshness(Enum):
    """Whether a response includes all entries known to be final. `UNSAID` means that the response does not show it."""

    CURRENT = 1
    BEHIND = 2
    UNSAID = 3


class InterruptibleWait(Protocol):
    """A pending wait for responses that can be ended early at shutdown."""

    def give_up(self) -> None: ...


class ValidatorPool:
    """A client for all validators of one authority, with health checks and failover."""

    def __init__(
        self,
        validators: Sequence[ValidatorEndpoint],
        credentials: grpc.ChannelCredentials | None,
        *,
        in_flight_max: int = 16_384,
        in_flight_max_bytes: int = 64 * 1024 * 1024,
        submit_timeout_s: float = 10.0,
        request_timeout_s: float = 5.0,
        tracer: Tracer | None = None,
    ) -> None:
        self.finality = FinalityTracker()
        self.unreachable = ReachabilityTracker(log)
        self._lanes = [ValidatorChannel(endpoint, channel_to(endpoint, credentials)) for endpoint in validators]
        self._request_timeout_s = request_timeout_s
        self._tasks: list[asyncio.Task[None]] = []
        self._follow_again = asyncio.Event()
        self.streams = SubmitStreams(
            self._lanes,
            in_flight_max=in_flight_max,
            in_flight_max_bytes=in_flight_max_bytes,
            timeout_s=submit_timeout_s,
            missing_authorities=self.missing_authorities,
            opened=self._follow_again.set,
            traces=None if tracer is None else StatementTraces(tracer, self.finality),
        )
        self._proof_batcher = ProofBatcher(self._query_proofs)
        # Entries that a response reported as final, although their checkpoint may not have arrived yet.
        self._shown_final = 0
        # Why validators would refuse this gateway's certificate. All that it sees of that is a closed connection.
        self._certificate_fault = ""
        self.stopping = False
        self.waits: set[InterruptibleWait] = set()

    # ---- lifecycle

    async def start(self) -> None:
        """Start connecting in the background. Statements submitted meanwhile wait for the first stream."""
        for lane in self._lanes:
            self._spawn(partial(self._run_health, lane), f"health {lane.name}")
            self._spawn(partial(self._run_follow, lane), f"follow {lane.name}")
        self._spawn(self._proof_batcher.run, "proofs")
        for run, name in self.streams.tasks():
            self._spawn(run, name)

    def _spawn(self, run: Callable[[], Awaitable[None]], name: str) -> None:
        self._tasks.append(asyncio.create_task(keep_running(run, name), name=name))

    async def _reconnect(self, credentials: grpc.ChannelCredentials | None) -> None:
        """Use other credentials. Queries under way may finish, and statements are sent again as after any break."""
        for lane in self._lanes:
            old, lane.channel = lane.channel, channel_to(lane.endpoint, credentials)
            lane.stub = type(lane.stub)(lane.channel)
            _cancel(lane.submit_call)
            _cancel(lane.follow_call)
            try:
                await asyncio.sleep(self._request_timeout_s)
            finally:
                await old.close()

    def end_waits(self) -> None:
        """End all waits for statements, so that their callers respond with what is known so far."""
        self.stopping = True
        for wait in list(self.waits):
            wait.give_up()

    async def close(self) -> None:
        """Answer all in-flight statements as unavailable, and close every connection."""
        self.streams.closing()
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        self.streams.close()
        for lane in self._lanes:
            await lane.channel.close()

    # ---- validator status

    @property
    def lanes(self) -> Sequence[ValidatorChannel]:
        return self._lanes

    def best_status(self) -> wire.ValidatorStatus | None:
        """Return the latest status of the best responsive validator, or None if none responds."""
        return next((status for _, status in self._responding()), None)

    def _responding(self) -> list[tuple[ValidatorChannel, wire.ValidatorStatus]]:
        """Return the responsive validators with their latest status, the best first."""
        return [(each, each.status) for each in self._ranked() if each.status and each.misses < HEALTH_MISSES_MAX]

    def reported_final_size(self) -> int | None:
        """Return the largest final size that a validator has reported, or None. Its checkpoint may not be here yet."""
        sizes = [lane.status.final_size for lane in self._lanes if lane.status is not None]
        return max(sizes, default=None)

    def missing_authorities(self) -> tuple[str, ...]:
        """Return the authorities that this gateway's validators cannot reach at present."""
        status = self.best_status()
        if status is None:
            return ()
        return tuple(authority.name for authority in status.authorities if not authority.reachable)

    def _ranked(self) -> list[ValidatorChannel]:
        return [lane for _, lane in sorted(enumerate(self._lanes), key=lambda pair: pair[1].rank(pair[0]))]

    # ---- health, finality, time-outs

    async def _run_health(self, lane: ValidatorChannel) -> None:
        reported_size = 0
        while True:
            try:
                asked_ms = time.time_ns() // 1_000_000
                lane.status = await lane.stub.GetStatus(wire.StatusQuery(), timeout=HEALTH_TIMEOUT_S)
                theirs_ms = lane.status.time_ms or asked_ms
                lane._clock_ahead_ms = min(max(asked_ms, theirs_ms), time.time_ns() // 1_000_000) - theirs_ms
                lane.misses = 0
                self.unreachable.reached(lane.name)
                if reported_size > self.finality.size:  # the followed validators should have reported this by now
                    lane.ahead_until_s = asyncio.get_running_loop().time() + FOLLOW_AHEAD_S
                reported_size = lane.status.final_size
            except grpc.aio.AioRpcError as error:
                lane.misses += 1
                if lane.misses >= HEALTH_MISSES_MAX:
                    address = f"{lane.endpoint.host}:{lane.endpoint.port}"
                    why = self._certificate_fault and f"this gateway's own certificate {self._certificate_fault}"
                    now_s = asyncio.get_running_loop().time()
                    self.unreachable.failed(lane.name, address, detail_of(error), now_s, why)
                if lane.misses == HEALTH_MISSES_MAX:
                    _cancel(lane.submit_call)
            self._reconsider_following()
            await asyncio.sleep(HEALTH_INTERVAL_S)

    def _should_follow(self, lane: ValidatorChannel) -> bool:
        """Return whether to follow this validator's checkpoints: it receives the statements, or was recently ahead."""
        if not lane.up or lane.misses >= HEALTH_MISSES_MAX:
            return False
        return lane is self._ranked()[0] or asyncio.get_running_loop().time() < lane.ahead_until_s

    def follow_ahead(self, lane: ValidatorChannel, final_size: int) -> None:
        """Fetch the checkpoint that a validator has reported, and accept no answer from before it."""
        self._shown_final = max(self._shown_final, final_size)
        lane.ahead_until_s = asyncio.get_running_loop().time() + FOLLOW_AHEAD_S
        self._follow_again.set()

    def _reconsider_following(self) -> None:
        for lane in self._lanes:
            if not self._should_follow(lane):
                _cancel(lane.follow_call)
        self._follow_again.set()

    async def _run_follow(self, lane: ValidatorChannel) -> None:
        """Receive final checkpoints from one validator whenever it should be followed."""
        backoff = Backoff()
        while True:
            if not self._should_follow(lane):
                self._follow_again.clear()
                await self._follow_again.wait()
                continue
            try:
                call = lane.stub.Follow(wire.FollowRequest(final_only=True))
                lane.follow_call = call
                async for event in call:
                    backoff.reset()
                    if event.WhichOneof("event") == "final":
                        self.finality.advance(event.final.size, event.final.checkpoint)
            except grpc.aio.AioRpcError as error:
                log.info("follow_broken", validator=lane.name, code=error.code().name.lower())
            except asyncio.CancelledError:
                if task_is_cancelled():
                    raise
            finally:
                _cancel(lane.follow_call)
                lane.follow_call = None
            await asyncio.sleep(backoff.next_s())
            self._follow_again.set()  # another may be the best by now

    # ---- queries

    async def _query[Reply](
        self,
        method: str,
        request: Any,
        reply_type: type[Reply],
        age: Callable[[Reply, int], Freshness],
    ) -> Reply:
        """Query the validators from best to worst, in two rounds with a pause, within one overall time-out.

        Responses from a validator that lacks entries known to be final are discarded, because otherwise a record could
        seem to disappear. Such validators are queried again until the time-out.
        """
        loop = asyncio.get_running_loop()
        deadline_s = loop.time() + self._request_timeout_s
        known, backoff, attempt, behind = max(self.finality.size, self._shown_final), Backoff(), 0, False
        # The last attempt may be too short for any response, so keep what earlier attempts showed.
        ever_behind, unconfirmed = False, ""
        detail = "none of this authority's validators answered"
        while attempt < 2 or (behind and loop.time() < deadline_s):
            behind = False
            for lane in sorted(self._ranked(), key=lambda each: (each.misses >= HEALTH_MISSES_MAX, each.lags)):
                left_s = deadline_s - loop.time()
                if left_s <= 0:
                    break
                # The first validator must leave time for another.
                timeout_s = left_s if attempt or len(self._lanes) == 1 else max(left_s / 2, 0.05)
                try:
                    reply: Reply = await getattr(lane.stub, method)(request, timeout=timeout_s)
                    found = age(reply, known)
                    if found is Freshness.UNSAID:
                        found, reply = await self._query_after_status(lane, method, request, timeout_s, known)
                except grpc.aio.AioRpcError as error:
                    details = error.details() or ""
                    if error.code() == grpc.StatusCode.INVALID_ARGUMENT:
                        raise Problem("bad_request", details) from error
                    if (reason := unconfirmed_reason(details)) is not None:
                        unconfirmed = reason
                    elif lacks_old_entries(details):
                        detail = details
                    continue
                if found is Freshness.CURRENT:
                    self._shown_final = max(self._shown_final, _shown_as_final(request, reply))
                    return reply
                behind = ever_behind = True
            attempt += 1
            await asyncio.sleep(min(backoff.next_s(), max(0.0, deadline_s - loop.time())))
        if unconfirmed:
            raise Problem("read_not_confirmed", unconfirmed, retry_after_ms=DEFAULT_RETRY_AFTER_MS)
        if ever_behind:
            detail = f"the reachable validators of this authority are behind the {known} entries that are final"
        raise Problem("validators_unreachable", detail, retry_after_ms=DEFAULT_RETRY_AFTER_MS)

    async def _query_after_status(
        self, lane: ValidatorChannel, method: str, request: Any, timeout_s: float, known: int
    ) -> tuple[Freshness, Any]:
        """Check that the validator has caught up, then repeat the query: the first response may predate that."""
        lane.status = await lane.stub.GetStatus(wire.StatusQuery(), timeout=timeout_s)
        if lane.status.final_size < known:
            return Freshness.BEHIND, None
        return Freshness.CURRENT, await getattr(lane.stub, method)(request, timeout=timeout_s)

    async def statement(self, statement_id: bytes, *, linearizable: bool = False) -> wire.StatementInfo:
        query = wire.StatementQuery(id=statement_id, linearizable=linearizable)
        return await self._query("GetStatement", query, wire.StatementInfo, _age_of_statement)

    async def proof(self, statement_id: bytes, *, further: bool = False) -> wire.ProofReply:
        """Return a validator's reply with the proof of a statement, or with the reason why there is none."""
        given = None if further else await self._proof_batcher.proof(statement_id)
        if given is not None:
            return given
        query = wire.StatementQuery(id=statement_id, further=further)
        return await self._query("GetProof", query, wire.ProofReply, _age_of_proof)

    async def _query_proofs(self, ids: Sequence[bytes]) -> Sequence[wire.ProofReply]:
        """Request a batch of proofs from the best validator. Return nothing if it is slow or fails."""
        try:
            reply: wire.ProofsReply = await self._ranked()[0].stub.GetProofs(
                wire.ProofsQuery(ids=ids), timeout=PROOFS_TIMEOUT_S
            )
        except grpc.aio.AioRpcError:
            return ()
        # Copy each reply: a cached sub-message would keep the whole batch in memory.
        return [
            wire.ProofReply(found=each.found, final=each.final, proof=each.proof, statement=each.statement)
            for each in reply.proofs
        ]

    async def further(self) -> wire.FurtherReply:
        """Return the progress of the extra cosigners and the newest checkpoint that they have cosigned."""
        return await self._query(
            "GetFurther",
            wire.FurtherQuery(),
            wire.FurtherReply,
            lambda reply, _: Freshness.CURRENT if reply.checkpoint else Freshness.UNSAID,
        )

    async def receipts(self, statement_id: bytes, authority: str = "") -> wire.ReceiptsReply:
        """Return a statement with its receipts, or only the receipt of `authority`."""
        query = wire.ReceiptsQuery(id=statement_id, authority=authority)
        return await self._query("GetReceipts", query, wire.ReceiptsReply, _age_of_receipts)

    async def status_proof(self, key: str, more_keys: Sequence[str] = ()) -> wire.StatusProofReply:
        """Return a proof of a record's value, in a state at least as new as the last known final checkpoint."""
        return await self._query(
            "GetStatusProof", wire.StatusProofQuery(key=key, more_keys=more_keys), wire.StatusProofReply, _age_of_status
        )

    async def crossing_pass(self, mrn: str, form: int = 1) -> wire.PassReply:
        """Return a crossing pass, from a state at least as new as the last known final checkpoint."""
        return await self._query("GetPass", wire.PassQuery(mrn=mrn, form=form), wire.PassReply, _age_of_pass)

    async def records_reply(
        self, keys: Iterable[str], *, linearizable: bool = False, min_size: int = 0
    ) -> wire.RecordsReply:
        query = wire.RecordsQuery(keys=list(keys), linearizable=linearizable)
        return await self._query(
            "GetRecords", query, wire.RecordsReply, lambda reply, known: _age_of_records(reply, max(known, min_size))
        )

    async def records(self, keys: Iterable[str], *, min_size: int = 0) -> dict[str, bytes]:
        """Return the existing records with these keys, split into queries of at most `RECORDS_PER_QUERY` keys.

        They come from a validator whose log has at least `min_size` entries.
        """
        asked = list(keys)
        found: dict[str, bytes] = {}
        for first in range(0, len(asked), RECORDS_PER_QUERY):
            reply = await self.records_reply(asked[first : first + RECORDS_PER_QUERY], min_size=min_size)
            found |= {record.key: record.value for record in reply.records}
        return found

    async def list_records(self, prefix: str, after: str, limit: int) -> wire.RecordsReply:
        query = wire.ListQuery(prefix=prefix, after=after, limit=limit)
        return await self._query("ListRecords", query, wire.RecordsReply, _age_of_records)

    async def find(
        self, kind: str, identifier: str, after: bytes, limit: int, *, oldest_first: bool = False
    ) -> wire.FindReply:
        """Find the records that mention an identifier, newest first by default."""
        query = wire.FindQuery(kind=kind, identifier=identifier, after=after, limit=limit, oldest_first=oldest_first)
        return await self._ask_index("Find", query, wire.FindReply, lambda reply, known: reply.size >= known)

    async def listed(
        self,
        name: str,
        facets: Sequence[Sequence[str]],
        *,
        after: bytes = b"",
        limit: int = 0,
        newest_first: bool = False,
        count_to: int = 0,
        _with_dependencies: bool = False,
    ) -> wire.ListedReply:
        """Return a page of a list from `contracts.queries.lists`. `facets` gives the allowed values of each facet; an
        empty one allows any.
        """
        query = wire.ListedQuery(
            list=name,
            facets=[wire.Facet(values=values) for values in facets],
            after=after,
            limit=limit,
            newest_first=newest_first,
            count_to=count_to,
            with_dependencies=_with_dependencies,
        )
        return await self._ask_index("List", query, wire.ListedReply, lambda reply, known: reply.size >= known)

    async def totals(self, query: wire.TotalsQuery) -> wire.TotalsReply:
        """Return a page of the running totals (`contracts.queries.figures.totals`)."""
        return await self._ask_index("GetTotals", query, wire.TotalsReply, lambda reply, known: reply.size >= known)

    async def dwell(self, query: wire.DwellQuery) -> wire.DwellReply:
        """Return dwell time statistics."""
        self._refuse_unless_final(query.size)
        return await self._ask_index(
            "GetDwell", query, wire.DwellReply, lambda reply, known: reply.final_size >= (query.size or known)
        )

    async def passages(self, query: wire.PassagesQuery) -> wire.PassagesReply:
        """Return the passages behind one figure of `dwell`, longest first."""
        size = query.within.size
        self._refuse_unless_final(size)
        return await self._ask_index(
            "GetPassages", query, wire.PassagesReply, lambda reply, known: reply.final_size >= (size or known)
        )

    def _refuse_unless_final(self, size: int) -> None:
        if size > self.finality.size:
            raise Problem("bad_request", f"size: expected at most the {self.finality.size} that are final, got {size}")

    async def _ask_index[
        Indexed: (
            wire.FindReply,
            wire.DwellReply,
            wire.PassagesReply,
            wire.ListedReply,
            wire.TradeReply,
            wire.TotalsReply,
        )
    ](self, method: str, query: Any, reply_type: type[Indexed], current: Callable[[Indexed, int], bool]) -> Indexed:
        """Query a log index. Responses from a validator that is still building the index are discarded."""
        incomplete: list[Indexed] = []

        def age(reply: Indexed, known: int) -> Freshness:
            if not reply.complete:
                incomplete.append(reply)
                return Freshness.BEHIND
            return Freshness.CURRENT if current(reply, known) else Freshness.BEHIND

        try:
            reply = await self._query(method, query, reply_type, age)
        except Problem as problem:
            if not incomplete or problem.code != "validators_unreachable":
                raise
            detail = f"{incomplete[-1].covered} of {incomplete[-1].size} entries are indexed"
            raise Problem("index_incomplete", detail, retry_after_ms=INDEX_RETRY_AFTER_MS) from problem
        if reply.HasField("set_aside"):
            note_missing_records(reply.set_aside.keys, reply.set_aside.unnamed)
        return reply

    async def entries(self, first: int, limit: int, subject: str = "", *, may_lag: bool = False) -> wire.EntriesReply:
        """Return final entries from index `first`. With `may_lag`, a lagging validator's response is accepted."""
        query = wire.EntriesQuery(first=first, limit=limit, subject=subject, final_only=True)
        age = _age_of_anything if may_lag else _age_of_entries
        return await self._query("GetEntries", query, wire.EntriesReply, age)

    async def committed_entries(self, first: int, limit: int, min_size: int = 0) -> wire.EntriesReply:
        """Return entries whether or not they are final yet. The log is not taken to end before `min_size`."""
        query = wire.EntriesQuery(first=first, limit=limit)
        return await self._query(
            "GetEntries", query, wire.EntriesReply, lambda reply, known: _age_of_entries(reply, max(known, min_size))
        )

    async def membership(self) -> wire.Membership:
        """Return the current membership of the Raft cluster."""
        return await self._query("GetMembership", wire.MembershipQuery(), wire.Membership, _age_of_anything)

    async def trust_file(self) -> bytes:
        """Return this authority's trust file."""
        query = wire.MembershipQuery(with_trust_file=True)
        return (await self._query("GetMembership", query, wire.Membership, _age_of_anything)).trust_file

    async def change_membership(self, note: bytes) -> wire.MembershipReply:
        """Submit a signed membership change and wait for the result."""
        for lane in self._ranked():
            with suppress(grpc.aio.AioRpcError):
                reply: wire.MembershipReply = await lane.stub.ChangeMembership(
                    wire.MembershipSubmission(change=note), timeout=CHANGE_TIMEOUT_S
                )
                return reply
        detail = "none of this authority's validators answered"
        raise Problem("validators_unreachable", detail, retry_after_ms=DEFAULT_RETRY_AFTER_MS)

    async def evidence(self) -> dict[str, tuple[wire.EvidenceBundle, list[str]]]:
        """Return the evidence bundles of all validators by id, each with the names of the validators that have it."""
        found: dict[str, tuple[wire.EvidenceBundle, list[str]]] = {}
        answered = False
        for lane in self._lanes:
            try:
                bundles = await self._evidence_of(lane)
            except grpc.aio.AioRpcError:
                continue
            answered = True
            for each in bundles:
                found.setdefault(each.id, (each, []))[1].append(lane.name)
        if not answered:
            detail = "none of this authority's validators answered"
            raise Problem("validators_unreachable", detail, retry_after_ms=DEFAULT_RETRY_AFTER_MS)
        return found

    async def _evidence_of(self, lane: ValidatorChannel) -> list[wire.EvidenceBundle]:
        """Fetch all evidence bundles of one validator, page by page."""
        bundles: dict[str, wire.EvidenceBundle] = {}
        for _ in range(MAX_EVIDENCE_MESSAGES):
            after = max(bundles, default="")
            reply = await lane.stub.GetEvidence(wire.EvidenceQuery(after=after), timeout=self._request_timeout_s)
            bundles |= {each.id: each for each in reply.bundles}
            if not reply.more:
                break
        return list(bundles.values())

    async def _state_page(self, size: int, after: bytes) -> wire.StateReply | None:
        """Return a page of the state from the validator that holds it, or None if all say that they do not."""
        is_unanswered = False
        for lane in self._ranked():
            try:
                query = wire.StateQuery(size=size, after=after)
                reply: wire.StateReply = await lane.stub.GetState(query, timeout=self._request_timeout_s)
            except grpc.aio.AioRpcError:
                is_unanswered = True
                continue
            if reply.size:
                return reply
        if is_unanswered:
            detail = "no validator that holds this state answered"
            raise Problem("validators_unreachable", detail, retry_after_ms=DEFAULT_RETRY_AFTER_MS)
        return None

    async def tile(self, path: str) -> bytes | None:
        reply = await self._query("GetTile", wire.TileQuery(path=path), wire.TileReply, _age_of_tile)
        return reply.data if reply.found else None


def _shown_as_final(request: Any, reply: object) -> int:
    """Return the minimum final size that this response implies."""
    if isinstance(reply, wire.StatementInfo) and reply.found and reply.final:
        return reply.index + 1
    if isinstance(reply, wire.EntriesReply) and reply.entries and request.final_only:
        return reply.entries[-1].index + 1
    return 0


def _age_of_statement(reply: wire.StatementInfo, known: int) -> Freshness:
    if not reply.found:
        return Freshness.UNSAID
    return Freshness.CURRENT if reply.final or reply.index >= known else Freshness.BEHIND


def _age_of_proof(reply: wire.ProofReply, known: int) -> Freshness:
    return Freshness.CURRENT if reply.found and reply.final and reply.proof else Freshness.UNSAID


def _age_of_receipts(reply: wire.ReceiptsReply, known: int) -> Freshness:
    return Freshness.CURRENT if reply.found and reply.final else Freshness.UNSAID


def _age_of_status(reply: wire.StatusProofReply, known: int) -> Freshness:
    return Freshness.CURRENT if reply.size >= known or not reply.size else Freshness.BEHIND


def _age_of_anything(reply: object, known: int) -> Freshness:
    return Freshness.CURRENT


def _age_of_entries(reply: wire.EntriesReply, known: int) -> Freshness:
    """Treat an empty page as the end of the log only if the validator has all final entries."""
    return Freshness.CURRENT if reply.entries or reply.next >= known else Freshness.BEHIND


def _age_of_tile(reply: wire.TileReply, known: int) -> Freshness:
    return Freshness.CURRENT if reply.found else Freshness.UNSAID


def _age_of_pass(reply: wire.PassReply, known: int) -> Freshness:
    if not reply.crossing_pass:
        return Freshness.UNSAID if reply.refused in REFUSED_BY_STATE else Freshness.CURRENT
    return Freshness.CURRENT if parse_pass(reply.crossing_pass).facts.size >= known else Freshness.BEHIND


def _age_of_records(reply: wire.RecordsReply, known: int) -> Freshness:
    return Freshness.CURRENT if reply.size >= known else Freshness.BEHIND


def _cancel(call: Any) -> None:
    if call is not None:
        with suppress(Exception):
            call.cancel()

"""The gateway's gRPC service, for devices and high-volume clients.

Guarantees: every statement on a submit stream gets a response, identified by id and sent in batches. A statement
reported as committed is reported again when it is final. A stream is not read while it has too many statements that are
unanswered or not final, or too many unread responses. HTTP/2 flow control then slows the sender. A submit stream
ends with OK only after all its responses, and a stream of events never does.

Submitting needs no token, because a statement is signed. Status and events need one, as over HTTP.
"""

import asyncio
import ipaddress
import time
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from functools import partial
from typing import Any
from urllib.parse import unquote

import grpc
import grpc.aio
import structlog

from comity._api.gateway.access.audiences import PARTICIPANTS, Audience, require_declarations
from comity._api.gateway.access.capacity import address_group
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.upstream.finality import FinalityWaiter
from comity._api.gateway.upstream.submit_results import Accepted, Answer, Refused, Rejected, Unavailable, problem_of
from comity._api.proto import gateway_pb2 as wire
from comity._api.proto import gateway_pb2_grpc as service
from comity._api.protocol.problems import Problem

REPLY_MAX_STATUSES = 512
REQUEST_MAX_STATEMENTS = 1_024
INTAKE_BATCH_STATEMENTS = 256
MESSAGE_MAX_BYTES = 4 * 1024 * 1024
HALF_CLOSED_TIMEOUT_S = 30.0
# A caller that reads nothing for this long loses its stream. Its statements stay submitted.
UNREAD_TIMEOUT_S = 120.0
# Each unread status takes 1.5 kB of memory, and an anonymous caller can cause them.
UNFETCHED_MAX_STATUSES = 1_024
FAULT_RETRY_AFTER_MS = 5_000

_Method = Callable[[Any, Any, Any, Principal], Awaitable[Any]]

log = structlog.get_logger("comity.api.gateway._server.grpc_service")

STATUS_CODES = {
    400: grpc.StatusCode.INVALID_ARGUMENT,
    401: grpc.StatusCode.UNAUTHENTICATED,
    403: grpc.StatusCode.PERMISSION_DENIED,
    404: grpc.StatusCode.NOT_FOUND,
    410: grpc.StatusCode.NOT_FOUND,
    405: grpc.StatusCode.UNIMPLEMENTED,
    408: grpc.StatusCode.DEADLINE_EXCEEDED,
    409: grpc.StatusCode.FAILED_PRECONDITION,
    # Not RESOURCE_EXHAUSTED, which clients treat as retryable.
    413: grpc.StatusCode.INVALID_ARGUMENT,
    415: grpc.StatusCode.INVALID_ARGUMENT,
    416: grpc.StatusCode.OUT_OF_RANGE,
    422: grpc.StatusCode.INVALID_ARGUMENT,
    429: grpc.StatusCode.RESOURCE_EXHAUSTED,
    500: grpc.StatusCode.INTERNAL,
    503: grpc.StatusCode.UNAVAILABLE,
    507: grpc.StatusCode.RESOURCE_EXHAUSTED,
}


class SubmitSession:
    """The state of one gRPC submit stream: pending statements, and responses that wait to be written."""

    def __init__(self, gateway: Gateway, unanswered_max: int) -> None:
        self._gateway = gateway
        self._unanswered_max = unanswered_max
        self._outbox: deque[wire.StatementStatus] = deque()
        self._wake = asyncio.Event()
        self._room = asyncio.Event()
        self._room.set()
        self._unanswered = 0
        self._finals: dict[int, FinalityWaiter] = {}
        self._serial = 0
        self._input_ended = False
        self._closed = False

    async def take(self, request: wire.SubmitRequest) -> None:
        """Submit the statements of one message, pausing whenever the gRPC stream has too many pending."""
        until_final = request.wait == wire.WAIT_FINAL
        total = len(request.statements)
        too_many = f"message has too many statements: expected at most {REQUEST_MAX_STATEMENTS}, got {total}"
        for position, raw in enumerate(request.statements):
            if position % INTAKE_BATCH_STATEMENTS == 0:
                await self._room_for_more()
            if position >= REQUEST_MAX_STATEMENTS:
                self._push(_refusal(self._gateway.id_of(raw), Problem("too_many", too_many)))
                continue
            try:
                signed = self._gateway.signed(raw)
                await self._gateway.require(signed)
            except Problem as problem:
                self._push(_refusal(self._gateway.id_of(raw), problem))
                continue
            except Exception:  # an internal error on one statement must not block the rest
                log.exception("statement_not_taken", statement=self._gateway.id_of(raw).hex())
                fault = Problem("internal", "send it again later", retry_after_ms=FAULT_RETRY_AFTER_MS)
                self._push(_refusal(self._gateway.id_of(raw), fault))
                continue
            self._unanswered += 1
            self._gateway.submit(signed.id, raw, partial(self._answered, signed.id, until_final))

    async def _room_for_more(self) -> None:
        """Yield to other tasks, then wait until the gRPC stream has capacity for more statements."""
        await asyncio.sleep(0)
        self._measure_room()
        await self._room.wait()

    def _measure_room(self) -> None:
        """Pause or resume reading, depending on the number of pending statements and unread responses.

        Committed statements count as pending until they are final, because they get a second response.
        """
        pending = max(self._unanswered, len(self._finals))
        if pending < self._unanswered_max and len(self._outbox) < min(UNFETCHED_MAX_STATUSES, self._unanswered_max):
            self._room.set()
        else:
            self._room.clear()

    def end_input(self) -> None:
        self._input_ended = True
        self._wake.set()

    def close(self) -> None:
        """Cancel all waits for finality, because the caller has disconnected."""
        self._closed = True
        for waiting in self._finals.values():
            waiting.cancel()
        self._finals.clear()

    def _answered(self, statement_id: bytes, until_final: bool, answer: Answer) -> None:
        self._gateway.metrics.count_answer(answer)
        if self._closed:
            return
        if not isinstance(answer, Accepted):
            self._unanswered -= 1
            self._push(_status(statement_id, answer))
            return
        final = answer.index < self._gateway.pool.finality.size
        if final or not until_final:
            self._unanswered -= 1
            self._push(_accepted(statement_id, answer, final))
        if not final:
            self._serial += 1
            serial = self._serial
            became_final = partial(self._became_final, serial, statement_id, answer, until_final)
            self._finals[serial] = self._gateway.pool.finality.when_final(answer.index, became_final)

    def _became_final(self, serial: int, statement_id: bytes, answer: Accepted, until_final: bool) -> None:
        self._finals.pop(serial, None)
        if until_final:
            self._unanswered -= 1
        self._push(_accepted(statement_id, answer, True))

    def _push(self, status: wire.StatementStatus) -> None:
        self._outbox.append(status)
        self._wake.set()

    def has_pending(self) -> bool:
        return self._unanswered > 0 or bool(self._finals) or bool(self._outbox)

    async def replies(self) -> AsyncIterator[wire.SubmitReply]:
        """Yield batches of responses until the input has ended and no response is pending."""
        outbox = self._outbox
        while True:
            while outbox:
                statuses = [outbox.popleft() for _ in range(min(len(outbox), REPLY_MAX_STATUSES))]
                yield wire.SubmitReply(statuses=statuses)
            self._measure_room()
            if self._input_ended and not self.has_pending():
                return
            try:
                async with asyncio.timeout(HALF_CLOSED_TIMEOUT_S if self._input_ended else None):
                    await self._wake.wait()
            except TimeoutError:
                return
            self._wake.clear()


def _for(audience: Audience) -> Callable[[_Method], Callable[[DeviceService, Any, Any], Awaitable[Any]]]:
    """Declare who may call a method. It gets the admitted caller, and a Problem that it raises ends the call."""

    def declare(method: _Method) -> Callable[[DeviceService, Any, Any], Awaitable[Any]]:
        async def admitted(self: DeviceService, request: Any, context: Any) -> Any:
            await self._gateway.catch_up()
            try:
                caller = await audience.admit(self._gateway.access, _authorization(context))
                return await method(self, request, context, caller)
            except Problem as problem:
                await _abort(context, problem)
                raise

        vars(admitted)["audience"] = audience
        return admitted

    return declare


class DeviceService(service.GatewayServicer):
    """The implementation of the gRPC service `comity.gateway.v1.Gateway`."""

    def __init__(self, gateway: Gateway) -> None:
        """Raises Misuse if a method does not declare who may call it."""
        names = wire.DESCRIPTOR.services_by_name["Gateway"].methods_by_name
        require_declarations({f"gRPC {name}": hasattr(getattr(self, name), "audience") for name in names})
        self._gateway = gateway

    async def Submit(self, request_iterator: AsyncIterator[wire.SubmitRequest], context: Any) -> None:
        """Receive a stream of statements and write their statuses."""
        session = SubmitSession(self._gateway, self._gateway.config.limits.stream_unanswered_max_statements)

        async def read() -> None:
            try:
                async for request in request_iterator:
                    await session.take(request)
            except Exception as error:
                log.warning("submit_stream_unreadable", error=type(error).__name__)
                context.set_code(grpc.StatusCode.INTERNAL)
                context.set_details("a message could not be read: send again every statement that has no response")
            finally:
                session.end_input()

        with self._gateway.metrics.stream("submit"):
            reader = asyncio.create_task(read())
            try:
                async for reply in session.replies():
                    if not await _try_write(context, reply):
                        return
                if session.has_pending():
                    context.set_code(grpc.StatusCode.UNAVAILABLE)
                    context.set_details("some statements are not final yet: send them again to learn their result")
            finally:
                session.close()
                reader.cancel()
                await asyncio.gather(reader, return_exceptions=True)

    @_for(PARTICIPANTS)
    async def GetStatus(self, request: wire.StatusRequest, context: Any, caller: Principal) -> wire.StatementStatus:
        """Return the status of one statement that the caller may see."""
        try:
            info = await self._gateway.visible_statement(caller, request.id)
        except Problem as problem:
            if problem.code == "not_found":
                return wire.StatementStatus(id=request.id, state=wire.STATE_UNKNOWN)
            raise
        return wire.StatementStatus(
            id=request.id,
            state=wire.STATE_FINAL if info.final else wire.STATE_COMMITTED,
            index=info.index,
            height=info.height,
            block_time_ms=info.block_time_ms,
        )

    async def GetLedger(self, request: wire.LedgerRequest, context: Any) -> wire.Ledger:
        """Return the hash of the genesis record, which is public."""
        genesis_sha256 = self._gateway.genesis_sha256()
        if genesis_sha256 is None:
            await _abort(context, Problem("validators_unreachable", "no validator has named the ledger yet"))
        return wire.Ledger(genesis_sha256=genesis_sha256)

    @_for(PARTICIPANTS)
    async def Events(self, request: wire.EventsRequest, context: Any, caller: Principal) -> None:
        """Stream the final statements that the caller may see, starting at a log index."""
        with self._gateway.listening(caller, _address(context, self._gateway.config.trusted_proxies)):
            async for event in self._gateway.events(caller, request.first, request.subject):
                if event.statement is None:
                    continue
                message = wire.Event(
                    index=event.index,
                    id=event.statement.id,
                    statement=event.statement.raw,
                    height=event.height,
                    block_time_ms=event.block_time_ms,
                )
                if not await _try_write(context, message):
                    return
        context.set_code(grpc.StatusCode.UNAVAILABLE)
        context.set_details("the gateway is stopping: resume after the last index that you have received")


async def _try_write(context: Any, message: wire.SubmitReply | wire.Event) -> bool:
    """Write a message. Return False if the caller reads nothing in time, in which case the gRPC stream must end.

    `context.abort` is not used, because it would also wait for the caller.
    """
    try:
        async with asyncio.timeout(UNREAD_TIMEOUT_S):
            await context.write(message)
    except TimeoutError:
        context.set_code(grpc.StatusCode.DEADLINE_EXCEEDED)
        context.set_details("the client did not read the responses in time")
        return False
    return True


def _address(context: Any, trusted_proxies: Sequence[str]) -> str:
    """Return the caller's address group. A trusted proxy names the caller in `x-forwarded-for`, or it stays unknown."""
    # gRPC writes "ipv4:192.0.2.1:5000" and "ipv6:%5B2001:db8::1%5D:5000".
    host = unquote(context.peer()).partition(":")[2].rpartition(":")[0].strip("[]")
    try:
        peer = ipaddress.ip_address(host)
    except ValueError:
        return ""
    if any(peer in ipaddress.ip_network(each) for each in trusted_proxies):
        forwarded = [value for key, value in context.invocation_metadata() or () if key == "x-forwarded-for"]
        host = forwarded[-1].rpartition(",")[2].strip() if forwarded else ""
    return address_group(host)


def _authorization(context: Any) -> str | None:
    for key, value in context.invocation_metadata() or ():
        if key == "authorization":
            return value if isinstance(value, str) else None
    return None


async def _abort(context: Any, problem: Problem) -> None:
    code = STATUS_CODES.get(problem.row.status, grpc.StatusCode.INTERNAL)
    trailing = [("comity-problem", problem.code)]
    if problem.code == "token_expired":  # gRPC has no `Date` header by which to date the next token
        trailing.append(("comity-time-ms", str(time.time_ns() // 1_000_000)))
    if problem.retry_after_ms:
        trailing.append(("retry-after-ms", str(problem.retry_after_ms)))
    await context.abort(code, problem.detail or problem.row.title, tuple(trailing))


def _accepted(statement_id: bytes, answer: Accepted, final: bool) -> wire.StatementStatus:
    return wire.StatementStatus(
        id=statement_id,
        state=wire.STATE_FINAL if final else wire.STATE_COMMITTED,
        index=answer.index,
        height=answer.height,
        block_time_ms=answer.block_time_ms,
        duplicate=answer.duplicate,
    )


def _status(statement_id: bytes, answer: Rejected | Refused | Unavailable) -> wire.StatementStatus:
    problem = problem_of(answer)
    if problem is None:
        raise TypeError(f"expected a failed submission result, got {answer}")
    if isinstance(answer, Rejected):
        return wire.StatementStatus(
            id=statement_id,
            state=wire.STATE_REJECTED,
            outcome_code=answer.code,
            outcome=answer.name,
            too_early=answer.too_early,
            problem=problem.code,
            detail=problem.detail,
        )
    return _refusal(statement_id, problem)


def _refusal(statement_id: bytes, problem: Problem) -> wire.StatementStatus:
    state = wire.STATE_REFUSED if problem.outcome_code is None else wire.STATE_REJECTED
    return wire.StatementStatus(
        id=statement_id,
        state=wire.STATE_UNAVAILABLE if problem.is_for_later else state,
        outcome_code=problem.outcome_code,
        outcome=problem.outcome,
        problem=problem.code,
        detail=problem.detail,
        retry_after_ms=problem.retry_after_ms,
        missing_authorities=problem.missing_authorities,
    )

"""The gRPC client for devices: a stream that resends every statement until the gateway responds.

## gRPC

Guarantees: a statement passed to `submit` stays queued until it is committed, rejected or refused. A broken stream, a
stopped gateway or an unavailable authority only delays it. Statements are sent in submission order, also after a
reconnection. One that the gateway cannot take yet is sent again later, and others may overtake it. If the order
matters, await `committed()` before you submit the next. The ledger accepts each statement once.

It does not verify proofs. The queue is in memory: to survive a restart, a device must save `unanswered` itself.
"""

from __future__ import annotations

import asyncio
import random
import time
from collections import OrderedDict, deque
from collections.abc import AsyncIterator, Sequence
from types import TracebackType
from typing import Any, Self

import grpc
import grpc.aio

from comity.api.client._ledger_discovery import LedgerDiscovery
from comity.api.client.exchange import ClientError, Event, ProblemError, Receipt, Unreachable, UntrueAnswer, error_of
from comity.api.client.http import TokenSigner
from comity.api.client.request_driver import token_for
from comity.api.client.responses import parse_statement_with_id
from comity.api.problems import PROBLEMS, type_of
from comity.api.proto import gateway_pb2 as wire
from comity.api.proto import gateway_pb2_grpc as service
from comity.api.runtime._backoff import Backoff
from comity.api.runtime.proxies import WITHOUT_PROXY, is_loopback
from comity.ledger.binding import GENESIS_SHA256_BYTES
from comity.ledger.merkle import leaf_hash
from comity.ledger.statement import MAX_STATEMENT_BYTES

BATCH_MAX_STATEMENTS = 256
BATCH_MAX_BYTES = 512 * 1024
BACKOFF_FIRST_S = 0.1
BACKOFF_MAX_S = 5.0
CONNECT_TIMEOUT_S = 2.0
SILENCE_MAX_S = 45.0
REQUEST_TIMEOUT_S = 10.0

CHANNEL_OPTIONS: tuple[tuple[str, Any], ...] = (
    ("grpc.keepalive_time_ms", 20_000),
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.keepalive_permit_without_calls", 0),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 5_000),
    ("grpc.use_local_subchannel_pool", 1),
)

# Errors of an event stream that a retry would not fix.
_PERMANENT_CODES = frozenset(
    {
        grpc.StatusCode.INVALID_ARGUMENT,
        grpc.StatusCode.UNAUTHENTICATED,
        grpc.StatusCode.PERMISSION_DENIED,
        grpc.StatusCode.NOT_FOUND,
        grpc.StatusCode.FAILED_PRECONDITION,
        grpc.StatusCode.UNIMPLEMENTED,
    }
)


class Submission:
    """A queued statement whose result can be awaited. A rejection or refusal is raised as a `ProblemError`."""

    __slots__ = ("_committed", "_final", "id", "raw")

    def __init__(self, statement_id: bytes, raw: bytes) -> None:
        loop = asyncio.get_running_loop()
        self.id = statement_id
        self.raw = raw
        self._committed: asyncio.Future[Receipt] = loop.create_future()
        self._final: asyncio.Future[Receipt] = loop.create_future()

    async def committed(self) -> Receipt:
        """Wait until the statement is on the log, and return its receipt."""
        return await asyncio.shield(self._committed)

    async def final(self) -> Receipt:
        """Wait until both authorities have cosigned the statement, and return its receipt."""
        return await asyncio.shield(self._final)

    def _succeed(self, receipt: Receipt) -> None:
        if not self._committed.done():
            self._committed.set_result(receipt)
        if receipt.final and not self._final.done():
            self._final.set_result(receipt)

    def _fail(self, error: ClientError) -> None:
        for future in (self._committed, self._final):
            if not future.done():
                future.set_exception(error)
                # Mark the exception as retrieved: a caller need not await both futures.
                future.exception()


def _channel(target: str, credentials: grpc.ChannelCredentials | None) -> grpc.aio.Channel:
    options = [*CHANNEL_OPTIONS, *(WITHOUT_PROXY if is_loopback(target) else ())]
    if credentials is None:
        return grpc.aio.insecure_channel(target, options=options)
    return grpc.aio.secure_channel(target, credentials, options=options)


class DeviceClient:
    """Streaming gRPC client that fails over between the gateways of one authority. Use it with `async with`.

    Arguments:

    - `targets`: the gateways' `host:port` addresses. Raises `ValueError` if there are none.
    - `signer`: signs the access tokens for `status` and `events`.
    - `credentials`: the TLS credentials. Without them the connection is not encrypted.
    - `until_final`: whether a statement counts as unanswered until it is final, or only until it is committed.
    - `unanswered_max`: the queue size at which `submit` waits.
    - `rng`: replaces the backoff's randomness, for tests.
    """

    def __init__(
        self,
        targets: Sequence[str],
        *,
        signer: TokenSigner | None = None,
        credentials: grpc.ChannelCredentials | None = None,
        until_final: bool = True,
        unanswered_max: int = 4_096,
        rng: random.Random | None = None,
    ) -> None:
        if not targets:
            raise ValueError("a client needs at least one gateway")
        self._channels = [_channel(target, credentials) for target in targets]
        self._stubs = [service.GatewayStub(channel) for channel in self._channels]
        self._current = 0
        self._signer = signer
        self._discovery = LedgerDiscovery()
        self._until_final = until_final
        self._unanswered_max = unanswered_max
        self._rng = rng or random.Random()
        self._pending: OrderedDict[bytes, Submission] = OrderedDict()
        self._awaiting_final: dict[bytes, Submission] = {}
        self._queue: deque[Submission] = deque()
        self._wake = asyncio.Event()
        self._room = asyncio.Condition()
        self._task: asyncio.Task[None] | None = None
        self._last_reply_s = 0.0
        self._closed = False

    # ---- lifecycle

    async def __aenter__(self) -> Self:
        self.start()
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self.close()

    def start(self) -> None:
        """Start connecting in the background. Statements may be submitted before this call."""
        if self._task is None:
            self._task = asyncio.create_task(self._run(), name="device stream")

    async def close(self) -> None:
        """Stop sending. Pending submissions raise `Unreachable`, and `unanswered` still lists them."""
        if self._task is not None:
            self._task.cancel()
            await asyncio.gather(self._task, return_exceptions=True)
        for submission in [*self._pending.values(), *self._awaiting_final.values()]:
            submission._fail(Unreachable("the client was closed before the statement was answered"))
        self._closed = True
        async with self._room:
            self._room.notify_all()
        for channel in self._channels:
            await channel.close()

    # ---- submission

    @property
    def unanswered(self) -> list[bytes]:
        """The signed bytes of every pending statement, oldest first."""
        return [submission.raw for submission in self._pending.values()]

    async def submit(self, raw: bytes) -> Submission:
        """Queue the signed statement `raw` and return its `Submission`, waiting first if the queue is full.

        A statement that is already queued returns the same submission. Raises `MalformedStatement` if it is too large,
        and `Unreachable` if the client is closed during the wait.
        """
        if len(raw) > MAX_STATEMENT_BYTES:
            raise error_of({"type": type_of("too_large"), "status": PROBLEMS["too_large"].status})
        statement_id = leaf_hash(raw)
        if self._known(statement_id) is None and len(self._pending) >= self._unanswered_max:
            async with self._room:
                await self._room.wait_for(
                    lambda: (
                        self._closed
                        or len(self._pending) < self._unanswered_max
                        or self._known(statement_id) is not None
                    )
                )
            self._require_open()
        known = self._known(statement_id)  # another task may have submitted it meanwhile
        if known is not None:
            return known
        submission = Submission(statement_id, raw)
        self._pending[statement_id] = submission
        self._queue.append(submission)
        self._wake.set()
        return submission

    def _known(self, statement_id: bytes) -> Submission | None:
        return self._pending.get(statement_id) or self._awaiting_final.get(statement_id)

    async def drain(self) -> None:
        """Wait until no statement is pending. Raises `Unreachable` if the client is closed first."""
        async with self._room:
            await self._room.wait_for(lambda: self._closed or not self._pending)
        if self._pending:
            self._require_open()

    def _require_open(self) -> None:
        if self._closed:
            raise Unreachable("the client was closed meanwhile")

    async def _run(self) -> None:
        failures = 0
        while True:
            began_s = time.monotonic()
            try:
                await self._stream()
            except (grpc.aio.AioRpcError, grpc.aio.UsageError, asyncio.InvalidStateError, TimeoutError):
                pass
            except asyncio.CancelledError:
                task = asyncio.current_task()
                if task is not None and task.cancelling():
                    raise
            failures = 1 if time.monotonic() - began_s > BACKOFF_MAX_S else failures + 1
            self._current = (self._current + 1) % len(self._stubs)
            await asyncio.sleep(Backoff(BACKOFF_FIRST_S, BACKOFF_MAX_S, self._rng).delay_s(failures))

    async def _stream(self) -> None:
        """Run one stream, starting by resending all pending statements in order."""
        async with asyncio.timeout(CONNECT_TIMEOUT_S):  # wait_for may lose a cancellation: Python issue 86296
            await self._channels[self._current].channel_ready()
        call = self._stubs[self._current].Submit()
        self._queue = deque([*self._awaiting_final.values(), *self._pending.values()])
        self._wake.set()
        self._last_reply_s = time.monotonic()
        tasks = [asyncio.create_task(run) for run in (self._write(call), self._read(call), self._watch())]
        try:
            done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            for task in done:
                task.result()
        finally:
            for task in tasks:
                task.cancel()
            call.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)

    async def _write(self, call: Any) -> None:
        wait = wire.WAIT_FINAL if self._until_final else wire.WAIT_COMMITTED
        while True:
            await self._wake.wait()
            self._wake.clear()
            while self._queue:
                raws: list[bytes] = []
                size_bytes = 0
                while self._queue and len(raws) < BATCH_MAX_STATEMENTS and size_bytes < BATCH_MAX_BYTES:
                    submission = self._queue.popleft()
                    if submission.id in self._pending or submission.id in self._awaiting_final:
                        raws.append(submission.raw)
                        size_bytes += len(submission.raw)
                if raws:
                    await call.write(wire.SubmitRequest(statements=raws, wait=wait))

    async def _read(self, call: Any) -> None:
        async for reply in call:
            self._last_reply_s = time.monotonic()
            before = len(self._pending)
            for status in reply.statuses:
                self._handle_status(status)
            if len(self._pending) < before:
                async with self._room:
                    self._room.notify_all()

    async def _watch(self) -> None:
        """Time out a stream that stays silent while statements are pending."""
        while True:
            await asyncio.sleep(SILENCE_MAX_S / 10)
            if not self._pending:
                self._last_reply_s = time.monotonic()
            elif time.monotonic() - self._last_reply_s > SILENCE_MAX_S:
                raise TimeoutError

    def _handle_status(self, status: wire.StatementStatus) -> None:
        submission = self._known(status.id)
        if submission is None:
            return
        if status.state in (wire.STATE_COMMITTED, wire.STATE_FINAL):
            final = status.state == wire.STATE_FINAL
            submission._succeed(_receipt(status))
            if final or not self._until_final:
                self._pending.pop(status.id, None)
            if final:
                self._awaiting_final.pop(status.id, None)
            elif not self._until_final:
                self._awaiting_final[status.id] = submission
        elif status.state == wire.STATE_UNAVAILABLE:
            after_s = status.retry_after_ms / 1000
            asyncio.get_running_loop().call_later(
                self._rng.uniform(after_s, after_s * 1.5 + 0.05), self._requeue, submission
            )
        else:
            self._pending.pop(status.id, None)
            self._awaiting_final.pop(status.id, None)
            submission._fail(_error(status))

    def _requeue(self, submission: Submission) -> None:
        if submission.id in self._pending or submission.id in self._awaiting_final:
            self._queue.append(submission)
            self._wake.set()

    # ---- queries

    async def genesis_sha256(self) -> bytes | None:
        """Return the ledger to bind statements to: the signer's, else the gateway's; None from an older gateway."""
        try:
            return await self._ledger(self._stubs[self._current])
        except grpc.aio.AioRpcError as error:
            raise _rpc_error(error) from error

    async def _ledger(self, stub: Any) -> bytes | None:
        configured: bytes | None = getattr(self._signer, "genesis_sha256", None)
        if configured is None and self._discovery.is_due():
            try:
                named = (await stub.GetLedger(wire.LedgerRequest(), timeout=REQUEST_TIMEOUT_S)).genesis_sha256
            except grpc.aio.AioRpcError as error:
                if error.code() != grpc.StatusCode.UNIMPLEMENTED:
                    raise
                named = b""
            self._discovery.learn(named if len(named) == GENESIS_SHA256_BYTES else None)
        return configured or self._discovery.genesis_sha256

    async def _metadata(self, stub: Any) -> tuple[tuple[str, str], ...]:
        if self._signer is None:
            return ()
        return (("authorization", f"Bearer {token_for(self._signer, await self._ledger(stub))}"),)

    async def status(self, statement_id: bytes) -> Receipt | None:
        """Return the receipt for one of the caller's statements, or None if it is not on the log.

        Raises `Unreachable` or a `ProblemError`; the request is not retried.
        """
        stub = self._stubs[self._current]
        try:
            status = await stub.GetStatus(
                wire.StatusRequest(id=statement_id), metadata=await self._metadata(stub), timeout=REQUEST_TIMEOUT_S
            )
        except grpc.aio.AioRpcError as error:
            raise _rpc_error(error) from error
        if status.id and status.id != statement_id:
            raise UntrueAnswer(f"status: expected that of {statement_id.hex()}, got that of {status.id.hex()}")
        return None if status.state == wire.STATE_UNKNOWN else _receipt(status)

    async def events(self, *, first: int = 0, subject: str = "") -> AsyncIterator[Event]:
        """Yield final statements from log index `first` onwards, optionally for one `subject`.

        Reconnects and resumes without limit. Raises a `ClientError` only for a permanent failure.
        """
        failures = 0
        while True:
            stub = self._stubs[(self._current + failures) % len(self._stubs)]
            try:
                request = wire.EventsRequest(first=first, subject=subject)
                async for event in stub.Events(request, metadata=await self._metadata(stub)):
                    failures = 0
                    if event.index >= first:
                        first = event.index + 1
                        yield _event(event, subject)
            except grpc.aio.AioRpcError as error:
                if error.code() in _PERMANENT_CODES:
                    raise _rpc_error(error) from error
            failures += 1
            await asyncio.sleep(Backoff(BACKOFF_FIRST_S, BACKOFF_MAX_S, self._rng).delay_s(failures))


def _receipt(status: wire.StatementStatus) -> Receipt:
    return Receipt(
        status.id.hex(),
        "final" if status.state == wire.STATE_FINAL else "committed",
        status.index,
        status.height,
        status.block_time_ms,
        status.duplicate,
    )


def _error(status: wire.StatementStatus) -> ProblemError:
    row = PROBLEMS.get(status.problem)
    document: dict[str, Any] = {
        "type": type_of(status.problem),
        "status": row.status if row else 400,
        "detail": status.detail,
        "id": status.id.hex(),
    }
    if status.outcome_code:
        document |= {"outcome_code": status.outcome_code, "outcome": status.outcome}
    return error_of(document)


def _event(event: wire.Event, subject: str) -> Event:
    """Build an event from the signed bytes, and check its id and subject."""
    statement = parse_statement_with_id(event.statement, event.id.hex())
    if subject and statement.sub != subject:
        raise UntrueAnswer(f"event: expected one about {subject}, got one about {statement.sub}")
    return Event(
        event.index,
        statement.id_hex,
        event.height,
        event.block_time_ms,
        statement.kind,
        statement.iss,
        statement.sub,
        statement.raw,
    )


def _rpc_error(error: grpc.aio.AioRpcError) -> ClientError:
    metadata = {key: str(value) for key, value in error.trailing_metadata() or ()}
    code, after_ms = metadata.get("comity-problem"), metadata.get("retry-after-ms", "")
    if code is None:
        return Unreachable(f"{error.code().name.lower()}: {error.details()}")
    row = PROBLEMS.get(code)
    document = {"type": type_of(code), "status": row.status if row else 500, "detail": error.details()}
    return error_of(document, int(after_ms) / 1000 if after_ms.isascii() and after_ms.isdigit() else None)

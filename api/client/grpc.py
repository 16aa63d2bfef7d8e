"""The sender for statements that are signed already, over gRPC alone.

## DeviceClient

`DeviceClient` sends statements that you have already signed, over gRPC. It has no key and no trust file, so it signs
nothing again and verifies no proof. It raises a rejection at once, unless the statement only came too early and an
older one is still unsent.

Its queue is lost when the program ends. Either save the statements in `unanswered` and send them after the restart, or
use `connect(..., outbox=FOLDER)` instead.

Like a connection, it dates its read tokens by the gateway's clock (`comity-time-ms` in the trailing metadata) if its
own is wrong.
"""

import asyncio
import random
from collections.abc import AsyncIterator, Sequence
from types import TracebackType
from typing import Any, Self

import grpc
import grpc.aio

from comity._api.client.exchange import ClientError, Event, Receipt, Unreachable, UntrueAnswer, error_of
from comity._api.client.http import TokenSigner
from comity._api.client.ledger_discovery import LedgerDiscovery
from comity._api.client.request_driver import corrects_clock, token_for
from comity._api.client.responses import parse_statement_with_id
from comity._api.client.sender.dispatcher import Dispatcher
from comity._api.client.sender.grpc_link import (
    SILENCE_MAX_S,
    AsyncGrpcLink,
    receipt_of,
    rpc_error,
)
from comity._api.client.sender.queue import Queue
from comity._api.client.sender.runtime import AsyncRuntime
from comity._api.client.sender.sender import Report, Sender
from comity._api.proto import gateway_pb2 as wire
from comity._api.protocol.problems import PROBLEMS, type_of
from comity._api.runtime.backoff import Backoff
from comity._ledger.binding import GENESIS_SHA256_BYTES
from comity._ledger.merkle import leaf_hash
from comity._ledger.statement import MAX_STATEMENT_BYTES

BACKOFF_FIRST_S = 0.1
BACKOFF_MAX_S = 5.0
REQUEST_TIMEOUT_S = 10.0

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
        self._links = [AsyncGrpcLink(target, credentials) for target in targets]
        self._signer = signer
        self._discovery = LedgerDiscovery()
        self._until_final = until_final
        self._unanswered_max = unanswered_max
        self._rng = rng or random.Random()
        self._queue, self._runtime = Queue(None), AsyncRuntime()
        self._dispatcher = Dispatcher(
            Sender(self._queue, window=unanswered_max),
            self._runtime,
            self._links,
            (),
            self._answer,
            attempt_s=SILENCE_MAX_S,
            wait="final" if until_final else "committed",
            rng=rng,
        )
        self._submissions: dict[bytes, Submission] = {}
        self._unanswered: dict[bytes, bytes] = {}
        self._new: list[bytes] = []  # those of one turn of the event loop are queued together
        self._is_started = False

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
        self._is_started = True
        self._dispatcher.wake()

    async def close(self) -> None:
        """Stop sending. Pending submissions raise `Unreachable`, and `unanswered` still lists them."""
        await self._dispatcher.close()
        for submission in self._submissions.values():
            submission._fail(Unreachable("the client was closed before the statement was answered"))
        for link in self._links:
            await link.close()

    # ---- submission

    @property
    def unanswered(self) -> list[bytes]:
        """The signed bytes of every pending statement, oldest first."""
        return list(self._unanswered.values())

    async def submit(self, raw: bytes) -> Submission:
        """Queue the signed statement `raw` and return its `Submission`, waiting first if the queue is full.

        A statement that is already queued returns the same submission. Raises `MalformedStatement` if it is too large,
        and `Unreachable` if the client is closed during the wait.
        """
        if len(raw) > MAX_STATEMENT_BYTES:
            raise error_of({"type": type_of("too_large"), "status": PROBLEMS["too_large"].status})
        statement_id = leaf_hash(raw)
        while statement_id not in self._submissions and len(self._unanswered) >= self._unanswered_max:
            await self._changed()
        if statement_id not in self._submissions:
            if not self._new:
                asyncio.get_running_loop().call_soon(self._enqueue)
            self._new.append(raw)
            self._submissions[statement_id] = Submission(statement_id, raw)
            self._unanswered[statement_id] = raw
        return self._submissions[statement_id]

    def _enqueue(self) -> None:
        self._queue.add_new(self._new)
        self._new.clear()
        if self._is_started:
            self._dispatcher.wake()

    async def drain(self) -> None:
        """Wait until no statement is pending. Raises `Unreachable` if the client is closed first."""
        while self._unanswered:
            await self._changed()

    async def _changed(self) -> None:
        if self._dispatcher.is_closed:
            raise Unreachable("the client was closed meanwhile")
        await self._runtime.wait(self._runtime.version, SILENCE_MAX_S)

    def _answer(self, report: Report) -> None:
        for entry, receipt in report.recorded:
            self._submissions[entry.id]._succeed(receipt)
            if receipt.final or not self._until_final:
                self._unanswered.pop(entry.id, None)
            if receipt.final:
                del self._submissions[entry.id]
        for entry, error in report.refused:
            self._submissions.pop(entry.id)._fail(error)
            self._unanswered.pop(entry.id, None)
            self._queue.forget(entry.seq)

    # ---- queries

    async def genesis_sha256(self) -> bytes | None:
        """Return the ledger to bind statements to: the signer's, else the gateway's; None if neither knows it."""
        try:
            return await self._ledger(self._dispatcher.gateways.current.stub)
        except grpc.aio.AioRpcError as error:
            raise rpc_error(error) from error

    async def _ledger(self, stub: Any) -> bytes | None:
        configured: bytes | None = getattr(self._signer, "genesis_sha256", None)
        if configured is None and self._discovery.is_due():
            named = (await stub.GetLedger(wire.LedgerRequest(), timeout=REQUEST_TIMEOUT_S)).genesis_sha256
            self._discovery.learn(named if len(named) == GENESIS_SHA256_BYTES else None)
        return configured or self._discovery.genesis_sha256

    async def _metadata(self, stub: Any) -> tuple[tuple[str, str], ...]:
        if self._signer is None:
            return ()
        return (("authorization", f"Bearer {token_for(self._signer, await self._ledger(stub))}"),)

    async def status(self, statement_id: bytes) -> Receipt | None:
        """Return the receipt for one of the caller's statements, or None if it is not on the log.

        Raises `Unreachable` or a `ProblemError`; the request is repeated only to correct the date of its token.
        """
        stub = self._dispatcher.gateways.current.stub
        request = wire.StatusRequest(id=statement_id)
        for is_corrected in (False, True):
            try:
                status = await stub.GetStatus(request, metadata=await self._metadata(stub), timeout=REQUEST_TIMEOUT_S)
                break
            except grpc.aio.AioRpcError as error:
                if is_corrected or not corrects_clock(self._signer, rpc_error(error)):
                    raise rpc_error(error) from error
        if status.id and status.id != statement_id:
            raise UntrueAnswer(f"status: expected that of {statement_id.hex()}, got that of {status.id.hex()}")
        return None if status.state == wire.STATE_UNKNOWN else receipt_of(status)

    async def events(self, *, first: int = 0, subject: str = "") -> AsyncIterator[Event]:
        """Yield final statements from log index `first` onwards, optionally for one `subject`.

        Reconnects and resumes without limit. Raises a `ClientError` only for a permanent failure.
        """
        failures, is_corrected = 0, False
        while True:
            stub = self._links[(self._dispatcher.gateways.position + failures) % len(self._links)].stub
            try:
                request = wire.EventsRequest(first=first, subject=subject)
                async for event in stub.Events(request, metadata=await self._metadata(stub)):
                    failures, is_corrected = 0, False
                    if event.index >= first:
                        first = event.index + 1
                        yield _event(event, subject)
            except grpc.aio.AioRpcError as error:
                if not is_corrected and corrects_clock(self._signer, rpc_error(error)):
                    is_corrected = True
                    continue
                if error.code() in _PERMANENT_CODES:
                    raise rpc_error(error) from error
            failures, is_corrected = failures + 1, False
            await asyncio.sleep(Backoff(BACKOFF_FIRST_S, BACKOFF_MAX_S, self._rng).delay_s(failures))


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

"""gRPC as a transport of the sender. Each wave of statements is one stream on a lasting channel."""

import asyncio
import os
from collections.abc import Iterator, Sequence
from typing import Any

import grpc
import grpc.aio

from comity._api.client.errors import ClientError, ProblemError, Unreachable, error_of
from comity._api.client.receipt import Receipt
from comity._api.proto import gateway_pb2 as wire
from comity._api.proto import gateway_pb2_grpc as service
from comity._api.protocol.problems import PROBLEMS, type_of
from comity._api.runtime.proxies import WITHOUT_PROXY, is_loopback
from comity._api.runtime.tls import default_cas_pem
from comity._ledger.merkle import leaf_hash

BATCH_MAX_STATEMENTS = 256
CONNECT_TIMEOUT_S = 2.0
SILENCE_MAX_S = 45.0
CHANNEL_OPTIONS: tuple[tuple[str, Any], ...] = (
    ("grpc.keepalive_time_ms", 20_000),
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.http2.ping_timeout_ms", 10_000),
    ("grpc.keepalive_permit_without_calls", 0),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 5_000),
    ("grpc.use_local_subchannel_pool", 1),
)


def _channel(library: Any, target: str, credentials: grpc.ChannelCredentials | None) -> Any:
    options = [*CHANNEL_OPTIONS, *(WITHOUT_PROXY if is_loopback(target) else ())]
    if credentials is None:
        return library.insecure_channel(target, options=options)
    return library.secure_channel(target, credentials, options=options)


def target_of(url: str) -> tuple[str, grpc.ChannelCredentials | None]:
    """Return the address and the credentials for `grpcs://host:port`, or for `grpc://`, which is not encrypted."""
    scheme, _, target = url.rstrip("/").partition("://")
    if scheme != "grpcs":
        return target, None
    # Without CAs, gRPC reads the file that its own variable names, or else its own list.
    cas = None if os.environ.get("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH") else default_cas_pem() or None
    return target, grpc.ssl_channel_credentials(cas)


class _Wave:
    def __init__(self, raws: Sequence[bytes], wait: str) -> None:
        self._raws = raws
        self._wait = wire.WAIT_FINAL if wait == "final" else wire.WAIT_COMMITTED
        self._results: dict[bytes, Receipt | ClientError | None] = dict.fromkeys(map(leaf_hash, raws))
        self.failure: ClientError = Unreachable("the stream ended without an answer")

    def requests(self) -> Iterator[wire.SubmitRequest]:
        for start in range(0, len(self._raws), BATCH_MAX_STATEMENTS):
            yield wire.SubmitRequest(statements=self._raws[start : start + BATCH_MAX_STATEMENTS], wait=self._wait)

    def take(self, reply: wire.SubmitReply) -> bool:
        """Note a reply, and return whether every statement now has a result."""
        for status in reply.statuses:
            if status.id in self._results:
                is_recorded = status.state in (wire.STATE_COMMITTED, wire.STATE_FINAL)
                self._results[status.id] = receipt_of(status) if is_recorded else _error(status)
        return all(self._results.values())

    def results(self) -> list[Receipt | ClientError]:
        return [each or self.failure for each in self._results.values()]


def _only(results: list[Receipt | ClientError]) -> Receipt:
    if isinstance(results[0], ClientError):
        raise results[0]
    return results[0]


class GrpcLink:
    def __init__(self, target: str, credentials: grpc.ChannelCredentials | None) -> None:
        self._channel = _channel(grpc, target, credentials)
        self._stub = service.GatewayStub(self._channel)

    def submit(self, raw: bytes, **options: Any) -> Receipt:
        return _only(self.submit_many([raw], **options))

    def submit_many(self, raws: Sequence[bytes], *, wait: str, **_: Any) -> list[Receipt | ClientError]:
        wave = _Wave(raws, wait)
        call = self._stub.Submit(wave.requests(), timeout=SILENCE_MAX_S)
        try:
            any(map(wave.take, call))
        except grpc.RpcError as error:
            wave.failure = rpc_error(error)
        finally:
            call.cancel()
        return wave.results()

    def close(self) -> None:
        self._channel.close()


class AsyncGrpcLink:
    def __init__(self, target: str, credentials: grpc.ChannelCredentials | None) -> None:
        self._address = target, credentials
        self._channel: Any = None
        self._stub: Any = None

    @property
    def stub(self) -> Any:
        if self._stub is None:  # a channel belongs to the event loop in which it is made
            self._channel = _channel(grpc.aio, *self._address)
            self._stub = service.GatewayStub(self._channel)
        return self._stub

    async def submit(self, raw: bytes, **options: Any) -> Receipt:
        return _only(await self.submit_many([raw], **options))

    async def submit_many(self, raws: Sequence[bytes], *, wait: str, **_: Any) -> list[Receipt | ClientError]:
        wave, stub = _Wave(raws, wait), self.stub
        try:
            async with asyncio.timeout(CONNECT_TIMEOUT_S):
                await self._channel.channel_ready()
        except TimeoutError as error:
            raise Unreachable(f"no connection to {self._address[0]}") from error
        call = stub.Submit(wave.requests())
        try:
            while (reply := await call.read()) is not grpc.aio.EOF and not wave.take(reply):
                pass
        except grpc.aio.AioRpcError as error:
            wave.failure = rpc_error(error)
        except asyncio.CancelledError:  # gRPC also reports a broken stream in this way
            if (task := asyncio.current_task()) is not None and task.cancelling():
                raise
        finally:
            call.cancel()
        return wave.results()

    async def close(self) -> None:
        if self._channel is not None:
            await self._channel.close()


def receipt_of(status: wire.StatementStatus) -> Receipt:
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
        "status": row.status if row else 400 if status.state in (wire.STATE_REJECTED, wire.STATE_REFUSED) else 503,
        "detail": status.detail,
        "id": status.id.hex(),
    }
    if status.outcome_code:
        document |= {"outcome_code": status.outcome_code, "outcome": status.outcome, "too_early": status.too_early}
    if status.missing_authorities:
        document["missing_authorities"] = list(status.missing_authorities)
    return error_of(document, status.retry_after_ms / 1000 or None)


def rpc_error(error: Any) -> ClientError:
    metadata = {key: str(value) for key, value in error.trailing_metadata() or ()}
    code = metadata.get("comity-problem")
    if code is None:
        return Unreachable(f"{error.code().name.lower()}: {error.details()}")
    row = PROBLEMS.get(code)
    document = {"type": type_of(code), "status": row.status if row else 500, "detail": error.details()}
    problem = error_of(document, _seconds(metadata.get("retry-after-ms", "")))
    problem._gateway_time_s = _seconds(metadata.get("comity-time-ms", ""))
    return problem


def _seconds(text_ms: str) -> float | None:
    return int(text_ms) / 1000 if text_ms.isascii() and text_ms.isdigit() and len(text_ms) < 16 else None

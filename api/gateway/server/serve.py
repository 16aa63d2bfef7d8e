"""The gateway process: it serves HTTP, gRPC and metrics, and connects to its authority's validators.

On shutdown it first reports not ready and ends the event streams, and then lets open requests finish. A statement that
has no response after half of the grace period is answered as unavailable, so that the sender retries.
"""

import asyncio
import resource
import socket
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from typing import NamedTuple

import grpc
import grpc.aio
import structlog
import uvicorn
import uvloop

from comity._api.gateway.config import (
    LOOPBACK,
    GatewayConfig,
    PublicTlsPaths,
)
from comity._api.gateway.core import Gateway
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.server.certificates import GatewayCertificates
from comity._api.gateway.server.connections import ConnectionTable
from comity._api.gateway.server.fast_path import App
from comity._api.gateway.server.grpc_service import MESSAGE_MAX_BYTES, DeviceService
from comity._api.gateway.server.http import create_app, create_metrics_app
from comity._api.gateway.server.maintenance import (
    announce_retention,
    load_cursor_key,
    maintain_attachments,
    sweep_notices,
)
from comity._api.gateway.server.preflight import watch_file_descriptors
from comity._api.gateway.server.reflection import add_reflection
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.proto import gateway_pb2
from comity._api.protocol.problems import Problem
from comity._api.runtime.bounded_protobuf import add_bounded_service
from comity._api.runtime.gc import freeze_gc
from comity._api.runtime.listeners import add_grpc_ports, bind_listeners, close_listeners, with_mapped_networks
from comity._api.runtime.renewal import RenewableCertificate, server_credentials
from comity._api.runtime.stop_signals import stop_signals
from comity._api.runtime.store_record import StoreRecord
from comity._api.runtime.supervisor import keep_running
from comity._api.runtime.tracing import tracer_of

GRACE_S = 5.0
KEEP_ALIVE_S = 75
BACKLOG = 512
_METRICS_CONNECTIONS = 64
LOOKAHEAD_BYTES = 256 * 1024
SWEEP_INTERVAL_S = 3600.0

log = structlog.get_logger("comity.api.gateway._server.serve")


class ListenAddresses(NamedTuple):
    """The addresses that a gateway listens on, with the ports that the system chose."""

    http_host: str
    http_port: int
    grpc_host: str
    grpc_port: int
    metrics_host: str = ""
    metrics_port: int | None = None


class _HttpServer(uvicorn.Server):
    """uvicorn without its own signal handlers: the process has more than one server to stop."""

    @contextmanager
    def capture_signals(self) -> Iterator[None]:
        """Install no signal handlers: `serve_gateway` does that."""
        yield


async def serve_gateway(
    config: GatewayConfig,
    *,
    stop: asyncio.Event | None = None,
    on_listening: Callable[[ListenAddresses], None] | None = None,
    handle_signals: bool = True,
    _store_record: StoreRecord | None = None,
) -> None:
    """Run one gateway until a stop signal arrives or `stop` is set.

    Raises OSError if an address cannot be bound, and DirectoryLocked if another gateway uses the attachments folder.
    """
    stop = stop or asyncio.Event()
    limits = config.limits
    tracer = tracer_of(config.tracing, config.name, config.authority)
    certificates = GatewayCertificates(config)
    pool = ValidatorPool(
        config.validators,
        certificates.for_validators(),
        in_flight_max=limits.in_flight_max_statements,
        in_flight_max_bytes=limits.in_flight_max_bytes,
        submit_timeout_s=limits.submit_timeout_ms / 1000,
        request_timeout_s=limits.request_timeout_ms / 1000,
        tracer=tracer,
    )
    gateway = Gateway(config, pool, _store_record=_store_record)
    fronts = _http_listeners(config, gateway)
    try:
        grpc_server, grpc_port = await _grpc_server(config, gateway)
    except BaseException:
        for front in fronts:
            close_listeners(front.sockets)
        raise
    loop = asyncio.get_running_loop()
    signals = stop_signals() if handle_signals else ()
    for number in signals:
        loop.add_signal_handler(number, stop.set)
    try:
        await pool.start()
        await load_cursor_key(gateway, retry=False)
        gateway.ledger_holds.begin()
        await grpc_server.start()
        listening = _listening(config, fronts, grpc_port)
        serving = [asyncio.create_task(_serve_http(front)) for front in fronts]
        for front, task in zip(fronts, serving, strict=True):
            await _started(front.server, task)
        sweeping = [
            asyncio.create_task(keep_running(partial(maintain_attachments, gateway, SWEEP_INTERVAL_S), "attachments")),
            asyncio.create_task(keep_running(partial(announce_retention, gateway, SWEEP_INTERVAL_S), "retention")),
            asyncio.create_task(keep_running(partial(sweep_notices, gateway, SWEEP_INTERVAL_S), "notices")),
            asyncio.create_task(keep_running(gateway.ledger_holds.run, "holds", Problem, StorageUnavailable)),
            asyncio.create_task(keep_running(partial(load_cursor_key, gateway), "cursors")),
            asyncio.create_task(keep_running(watch_file_descriptors, "descriptors")),
            asyncio.create_task(keep_running(gateway._health.run, "conditions")),
            asyncio.create_task(keep_running(gateway._health.post.run, "post")),
            asyncio.create_task(
                keep_running(partial(certificates.follow, gateway, fronts[0].server.config.ssl), "tls")
            ),
        ]
        if gateway.copier is not None:
            sweeping.append(asyncio.create_task(keep_running(gateway.copier.run, "copying")))
        rereading = asyncio.create_task(keep_running(gateway.listing.watch_files, "reference"))
        log.info("gateway_listening", gateway=config.name, **listening._asdict())
        if on_listening is not None:
            on_listening(listening)
        stopping = asyncio.create_task(stop.wait())
        await asyncio.wait({*serving, stopping}, return_when=asyncio.FIRST_COMPLETED)
        stopping.cancel()
        log.info("gateway_stopping", gateway=config.name)
        gateway.stop_streams()
        for task in sweeping:
            task.cancel()
        rereading.cancel()
        for front in fronts:
            front.server.should_exit = True
        # In-flight statements get half of the grace period. After that, their senders are asked to retry.
        end_waits = loop.call_later(GRACE_S / 2, pool.end_waits)
        await asyncio.gather(grpc_server.stop(GRACE_S), *serving)
        end_waits.cancel()
        await asyncio.wait(sweeping)  # the copier closes its connections
    finally:
        for number in signals:
            loop.remove_signal_handler(number)
        await grpc_server.stop(None)
        await gateway.close()
        if tracer is not None:
            tracer.close()
        for front in fronts:
            front.server.should_exit = True
            close_listeners(front.sockets)
    log.info("gateway_stopped", gateway=config.name)


def run_gateway(config: GatewayConfig, *, _store_record: StoreRecord | None = None) -> None:
    """Run one gateway in this process, on uvloop, until a signal stops it."""
    # The usual soft limit of 1,024 open files is less than the gateway's own limits allow.
    with suppress(ValueError, OSError):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    uvloop.run(serve_gateway(config, on_listening=lambda _: freeze_gc(), _store_record=_store_record))


class _HttpListener(NamedTuple):
    """An HTTP server and its listening sockets."""

    server: _HttpServer
    sockets: list[socket.socket]


def _http_listeners(config: GatewayConfig, gateway: Gateway) -> list[_HttpListener]:
    """Bind the public listener and, if configured, the metrics listener. On OSError nothing stays bound."""
    server = _http_server(create_app(gateway), config.public_tls, _connections_limit(config), config.trusted_proxies)
    public = _HttpListener(server, bind_listeners(config.http_host, config.http_port, listen=False))
    if config.metrics_port is None:
        return [public]
    try:
        sockets = bind_listeners(config.metrics_host, config.metrics_port, listen=False)
    except OSError:
        close_listeners(public.sockets)
        raise
    return [public, _HttpListener(_http_server(create_metrics_app(gateway), None), sockets)]


def _listening(config: GatewayConfig, fronts: list[_HttpListener], grpc_port: int) -> ListenAddresses:
    public, *metrics = (front.sockets[0].getsockname()[1] for front in fronts)
    listening = ListenAddresses(config.http_host, public, config.grpc_host, grpc_port)
    return listening._replace(metrics_host=config.metrics_host, metrics_port=metrics[0]) if metrics else listening


def _connections_limit(config: GatewayConfig) -> int:
    """Return the configured connection limit, capped at half of the process's open file limit."""
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
    wanted = config.limits.connections_max
    return wanted if files == resource.RLIM_INFINITY else min(wanted, files // 2)


def _http_server(
    app: App,
    public: PublicTlsPaths | None,
    connections_max: int = _METRICS_CONNECTIONS,
    proxies: Sequence[str] = LOOPBACK,
) -> _HttpServer:
    return _HttpServer(
        uvicorn.Config(
            app,
            loop="none",
            http=ConnectionTable(connections_max).protocol(),
            ws="none",
            lifespan="off",
            log_config=None,
            access_log=False,
            server_header=False,
            # Only trusted proxies may name the client's address.
            proxy_headers=True,
            forwarded_allow_ips=with_mapped_networks(proxies),
            backlog=BACKLOG,
            timeout_keep_alive=KEEP_ALIVE_S,
            timeout_graceful_shutdown=int(GRACE_S),
            ssl_certfile=public.certificate if public else None,
            ssl_keyfile=public.private_key if public else None,
        )
    )


async def _serve_http(front: _HttpListener) -> None:
    # uvicorn raises SystemExit when it cannot start.
    with suppress(SystemExit):
        await front.server.serve(front.sockets)


async def _started(server: uvicorn.Server, serving: asyncio.Task[None]) -> None:
    while not server.started:
        if serving.done():
            await serving
            raise OSError("the http server did not start")
        await asyncio.sleep(0.005)


def grpc_options(streams_max: int) -> list[tuple[str, int]]:
    return [
        ("grpc.max_receive_message_length", MESSAGE_MAX_BYTES),
        ("grpc.max_concurrent_streams", streams_max),
        ("grpc.so_reuseport", 0),
        # Fix the receive window of a stream. By default gRPC lets it grow with the bandwidth.
        ("grpc.http2.bdp_probe", 0),
        ("grpc.http2.lookahead_bytes", LOOKAHEAD_BYTES),
        # Devices on unreliable links send keep-alive pings.
        ("grpc.http2.min_ping_interval_without_data_ms", 10_000),
        ("grpc.keepalive_time_ms", 30_000),
        ("grpc.keepalive_timeout_ms", 10_000),
        ("grpc.keepalive_permit_without_calls", 1),
    ]


async def _grpc_server(config: GatewayConfig, gateway: Gateway) -> tuple[grpc.aio.Server, int]:
    server = grpc.aio.server(options=grpc_options(config.limits.event_streams_max))
    add_bounded_service(server, gateway_pb2.DESCRIPTOR.services_by_name["Gateway"], DeviceService(gateway))
    add_reflection(server)
    add_port = server.add_insecure_port
    try:
        if config.public_tls is not None:
            public = RenewableCertificate(config.public_tls.certificate, config.public_tls.private_key)
            add_port = partial(server.add_secure_port, server_credentials=server_credentials(public))
        return server, add_grpc_ports(config.grpc_host, config.grpc_port, add_port)
    except OSError:
        await server.stop(None)
        raise

"""Checks both directions of dialling between a validator and its peers, and measures each link.

Before the validator starts, the doctor takes its place on the peer port. It answers other doctors, and notes which
peers connect: a running validator dials all the time.
"""

import asyncio
import socket
import time
from collections.abc import AsyncIterator, Callable, Iterable, Mapping
from contextlib import asynccontextmanager, suppress
from typing import Any

import grpc

from comity._api.runtime.connection_errors import detail_of, explain_connection_error
from comity._api.runtime.listeners import add_grpc_ports
from comity._api.runtime.proxies import WITHOUT_PROXY
from comity._nodes.config import PeerEntry, ValidatorConfig
from comity._nodes.proto import peer_pb2_grpc, probe_pb2, probe_pb2_grpc
from comity._nodes.setup.doctor import link
from comity._nodes.setup.doctor.findings import Finding, failed, ok, warning
from comity._nodes.setup.doctor.machine import local_address
from comity._nodes.validator.membership.identity import ValidatorIdentity
from comity._nodes.validator.transport.certificates import PeerAuthenticationFailed, PeerDirectory
from comity._nodes.validator.transport.grpc_calls import resolved_target
from comity._nodes.validator.transport.probe import ProbeService

RETRY_S = 1.0
SECOND_DIRECTION_S = 5.0
# Another doctor is taken to have finished when it has not called for this long.
QUIET_S = 3.0
_OPTIONS = (*WITHOUT_PROXY, ("grpc.use_local_subchannel_pool", 1), ("grpc.so_reuseport", 0))


class PeerChecker:
    """Probes the peers of one validator, with that validator's certificate."""

    def __init__(self, config: ValidatorConfig, identity: ValidatorIdentity) -> None:
        self._config = config
        self._network = identity.network
        self._cas = {party: b"".join(found.values()) for party, found in identity.cas.items()}
        self._key, self._certificate = config.certificate_key.read_bytes(), config.certificate.read_bytes()
        self.choose(config.peers)
        self.callers: set[str] = set()
        self._last_probe_s = -QUIET_S
        self._results: dict[str, link.LinkMeasurement | str] = {}

    def choose(self, peers: Iterable[PeerEntry]) -> None:
        # A neutral party's CA is known only from the ledger, so its validators cannot be probed.
        self.peers = [peer for peer in peers if peer.authority in self._cas]
        self._directory = PeerDirectory({peer.name: peer.authority for peer in self.peers}, self._cas)

    def _channel(self, name: str, authority: str, target: str) -> grpc.aio.Channel:
        credentials = grpc.ssl_channel_credentials(self._cas[authority], self._key, self._certificate)
        options = [*_OPTIONS, ("grpc.ssl_target_name_override", name)]
        return grpc.aio.secure_channel(target, credentials, options=options)

    async def is_running(self) -> bool:
        """Return whether a server with this validator's certificate listens on its peer port."""
        config = self._config
        async with self._channel(config.name, config.authority, str(local_address(config.peer_address))) as channel:
            try:
                await probe_pb2_grpc.ProbeStub(channel).Echo(probe_pb2.EchoRequest(), timeout=link.CALL_TIMEOUT_S)
            except grpc.aio.AioRpcError as error:
                return error.code() is grpc.StatusCode.UNAUTHENTICATED
        return True

    def _note_caller(self, auth_context: Mapping[str, Iterable[bytes]]) -> str:
        name = self._directory.identify(auth_context)
        self.callers.add(name)
        return name

    def _note_probe(self, auth_context: Mapping[str, Iterable[bytes]]) -> str:
        name = self._note_caller(auth_context)
        self._last_probe_s = time.monotonic()
        return name

    @asynccontextmanager
    async def listening(self) -> AsyncIterator[None]:
        """Listen on the free peer port, and stay until other doctors have finished measuring."""
        server = grpc.aio.server(options=_OPTIONS)
        ProbeService(self._network, self._note_probe).add_to(server)
        peer_pb2_grpc.add_PeerServicer_to_server(_NotStarted(self._note_caller), server)
        credentials = grpc.ssl_server_credentials([(self._key, self._certificate)], b"".join(self._cas.values()), True)
        address = self._config.peer_address
        add_grpc_ports(address.host, address.port, lambda target: server.add_secure_port(target, credentials))
        await server.start()
        try:
            yield
            deadline_s = time.monotonic() + 6 * link.CALL_TIMEOUT_S
            while (left_s := min(self._last_probe_s + QUIET_S, deadline_s) - time.monotonic()) > 0:  # noqa: ASYNC110
                await asyncio.sleep(left_s)
        finally:
            await server.stop(None)

    async def probe(self, wait_s: float, *, await_callers: bool) -> None:
        """Measure each peer in turn, since they share a link. Repeat for up to `wait_s` while one is missing."""
        deadline_s = time.monotonic() + wait_s
        missing = dialled = [peer for peer in self.peers if self._may_dial(peer)]
        while True:
            for peer, error in zip(missing, await asyncio.gather(*map(self._connection_error, missing)), strict=True):
                self._results[peer.name] = error or await self._measure(peer)
            missing = [peer for peer in dialled if isinstance(self._results[peer.name], str)]
            silent = [peer for peer in self.peers if peer.name not in self.callers]
            if all(peer in dialled and peer not in missing for peer in silent):
                # Every peer is up, so a direction that does not work by then is closed.
                deadline_s = min(deadline_s, time.monotonic() + SECOND_DIRECTION_S)
            if not (missing or (await_callers and silent)) or time.monotonic() >= deadline_s:
                return
            await asyncio.sleep(RETRY_S)

    def _may_dial(self, peer: PeerEntry) -> bool:
        return self._config.line.dial or peer.authority == self._config.authority

    async def _connection_error(self, peer: PeerEntry) -> str:
        try:
            async with self._channel(peer.name, peer.authority, await resolved_target(peer.address)) as channel:
                await link.connect(channel)
        except (grpc.aio.AioRpcError, socket.gaierror) as error:
            return explain_connection_error(detail_of(error))
        return ""

    async def _measure(self, peer: PeerEntry) -> link.LinkMeasurement | str:
        try:
            async with self._channel(peer.name, peer.authority, await resolved_target(peer.address)) as channel:
                return await link.measure(channel)
        except (grpc.aio.AioRpcError, socket.gaierror) as error:
            return explain_connection_error(detail_of(error))

    def findings(self, callers: set[str] | None) -> Iterable[Finding]:
        """Judge the probes. `callers` are the peers that have dialled this validator, or None if that is unknown."""
        for peer in self.peers:
            result = self._results.get(peer.name)
            reached = isinstance(result, link.LinkMeasurement)
            yield self._judge_outgoing(peer, result, called=peer.name in (callers or ()))
            yield self._judge_incoming(peer, callers, reached=reached)
            if isinstance(result, link.LinkMeasurement):
                yield from link.judge(peer.name, result, self._network)

    def _judge_outgoing(self, peer: PeerEntry, result: link.LinkMeasurement | str | None, *, called: bool) -> Finding:
        if result is None:
            return ok("dial out", peer.name, "switched off by line.dial; its operator's doctor measures the link")
        if not isinstance(result, str):
            return ok("dial out", peer.name, f"connected to {peer.address}")
        detail = f"{peer.address}: {result}"
        if called:
            advice = "One direction is enough. Have its operator measure the link."
            return warning("dial out", peer.name, detail, advice)
        advice = "Have its operator start it or run comity doctor --wait 300. Check [[peers]] and both firewalls."
        return failed("dial out", peer.name, detail, advice)

    def _judge_incoming(self, peer: PeerEntry, callers: set[str] | None, *, reached: bool) -> Finding:
        if callers is None:
            return warning("dial in", peer.name, "not checked", "Set listen.http, and free the peer port.")
        if peer.name in callers:
            return ok("dial in", peer.name, "it has connected to us")
        detail = f"it has not connected to {self._config.peer_address}"
        if reached:
            return warning("dial in", peer.name, detail, "One direction is enough.")
        return failed("dial in", peer.name, detail, "Open this port to it, and check the address in its [[peers]].")


class _NotStarted(peer_pb2_grpc.PeerServicer):
    """Notes the validators that dial, and turns them away."""

    def __init__(self, note_caller: Callable[[Mapping[str, Iterable[bytes]]], str]) -> None:
        self._note_caller = note_caller

    async def Exchange(self, request_iterator: Any, context: Any) -> None:
        with suppress(PeerAuthenticationFailed):
            self._note_caller(context.auth_context())
        await context.abort(grpc.StatusCode.FAILED_PRECONDITION, "it has not started yet: comity doctor is answering")

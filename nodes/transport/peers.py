"""The transport between validators: one grpc.aio stream over mutual TLS from each validator to every other.

Guarantees: a message is delivered under a sender's name only if TLS has authenticated that name (the CA of that
validator's own authority issued the certificate, see `certificates`), the batch names the same sender and network, and
both validators support a common protocol version (see `versions`). Within one stream, messages arrive in the order in
which they were sent.

The membership can change at run time (`set_peers`). A former member that connects receives only the signed membership
changes that it lacks, so that it learns of its removal. A validator that is refused as unknown presents, on its next
connection, the changes by which it joined: the other node may have been offline while all the members it knew were
replaced.

Delivery is not guaranteed: messages are dropped if a stream breaks or a queue is full. Raft and the periodic exchange
of cosignatures resend what matters.
"""

from __future__ import annotations

import asyncio
import collections
import contextlib
import random
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

import grpc
import structlog

from comity.api.gateway.supervisor import task_is_cancelled
from comity.api.runtime.connection_errors import ReachabilityTracker, detail_of
from comity.api.runtime.proxies import WITHOUT_PROXY
from comity.nodes.clock import Clock, SystemClock
from comity.nodes.config import PeerEntry, ValidatorConfig
from comity.nodes.proto import peer_pb2, peer_pb2_grpc
from comity.nodes.protocol_versions import IncompatibleVersions, VersionAnnouncement, announcement_of, own_announcement
from comity.nodes.transport._probe import ProbeService
from comity.nodes.transport.certificates import PeerAuthenticationFailed, PeerDirectory, certificate_expiry_ms
from comity.nodes.transport.fetching import FetchRefused, PeerFailed

MAX_MESSAGE_BYTES = 16 * 1024 * 1024
BATCH_MAX_BYTES = 2 * 1024 * 1024
QUEUE_MAX_BYTES = 32 * 1024 * 1024
QUEUE_MAX_ENVELOPES = 8192
BACKOFF_FIRST_S = 0.05
BACKOFF_LAST_S = 2.0
WELCOME_TIMEOUT_S = 5.0
# How long to wait for an unknown node to present its membership changes.
INTRODUCTION_S = 1.0
# A snapshot transfer fails after this long without a piece.
FETCH_IDLE_S = 30.0
# How long one peer's batch is processed before yielding to the event loop.
TURN_S = 0.01
# A connected peer that has sent nothing for this long is reported as unreachable.
SILENCE_S = 5.0
# A connection task that has received its cancellation exits within this time.
CANCELLED_WITHIN_S = 1.0

_CHANNEL_OPTIONS: list[tuple[str, Any]] = [
    *WITHOUT_PROXY,
    ("grpc.max_send_message_length", MAX_MESSAGE_BYTES),
    ("grpc.max_receive_message_length", MAX_MESSAGE_BYTES),
    ("grpc.keepalive_time_ms", 5000),
    ("grpc.keepalive_timeout_ms", 5000),
    ("grpc.keepalive_permit_without_calls", 1),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.http2.min_ping_interval_without_data_ms", 1000),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.min_reconnect_backoff_ms", 1000),
    ("grpc.max_reconnect_backoff_ms", 1000),
]
# Two processes on one port would share its connections silently.
SERVER_OPTIONS: list[tuple[str, Any]] = [*_CHANNEL_OPTIONS, ("grpc.so_reuseport", 0)]

# The exceptions with which a stream ends. If a write notices before the concurrent read, gRPC raises a state error.
_STREAM_ENDS = (
    grpc.RpcError,
    grpc.aio.UsageError,
    asyncio.InvalidStateError,
    TimeoutError,
    PeerAuthenticationFailed,
    IncompatibleVersions,
    OSError,
)


ServeFetch = Callable[[str, peer_pb2.FetchRequest], AsyncGenerator[peer_pb2.FetchPiece, None]]


async def refuse_fetch(peer: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[peer_pb2.FetchPiece, None]:
    raise FetchRefused("this validator does not serve snapshots")
    yield


@dataclass(frozen=True, slots=True)
class MembershipExchange:
    """Callbacks for exchanging membership changes when a stream opens.

    `number` returns how many changes are known here, `notes` returns those after a given number, and `learn` receives
    those that a peer presents.
    """

    number: Callable[[], int] = lambda: 0
    notes: Callable[[int], Sequence[bytes]] = lambda _: ()
    learn: Callable[[str, Sequence[bytes]], None] = lambda *_: None
    # Like `learn`, for an unknown node: its name, the party whose CA certified it, and the changes it presents.
    introduce: Callable[[str, str, Sequence[bytes]], None] = lambda *_: None


@dataclass(slots=True)
class _PeerSendQueue:
    """The queue of messages to one peer."""

    entry: PeerEntry
    queue: collections.deque[tuple[peer_pb2.Envelope, int]] = field(default_factory=collections.deque)
    queued_bytes: int = 0
    wake: asyncio.Event = field(default_factory=asyncio.Event)
    # Set when the peer has connected to us: it is back online, so the back-off can end early.
    returned: asyncio.Event = field(default_factory=asyncio.Event)
    connected: bool = False
    # The peer does not know us, so present the changes by which we joined.
    unknown_there: bool = False
    task: asyncio.Task[None] | None = None


class PeerTransport:
    """The gRPC transport that sends envelopes to the other validators and delivers theirs. Bound to one event loop."""

    def __init__(
        self,
        config: ValidatorConfig,
        network: bytes,
        deliver: Callable[[str, peer_pb2.Envelope], None],
        *,
        announcement: VersionAnnouncement | None = None,
        on_announced: Callable[[str, VersionAnnouncement], None] = lambda *_: None,
        on_connected: Callable[[str], None] = lambda _: None,
        on_unreachable: Callable[[str], None] = lambda _: None,
        serve_fetch: ServeFetch = refuse_fetch,
        membership: MembershipExchange | None = None,
        jitter: random.Random | None = None,
        clock: Clock | None = None,
    ) -> None:
        self._config = config
        self._network = network
        self._deliver = deliver
        self._announcement = announcement or own_announcement()
        # Raises IncompatibleVersions for a peer with no protocol version in common.
        self._on_announced = on_announced
        self._on_connected = on_connected
        self._on_unreachable = on_unreachable
        self._serve_fetch = serve_fetch
        self._membership = membership or MembershipExchange()
        self._jitter = jitter or random.Random()
        self._clock = clock or SystemClock()
        self._log = structlog.get_logger().bind(part="peers")
        self._certificate = config.certificate.read_bytes()
        self._key = config.certificate_key.read_bytes()
        self._unreachable = ReachabilityTracker(self._log)
        self._server: grpc.aio.Server | None = None
        self._outgoing: dict[str, _PeerSendQueue] = {}
        self._last_received_s: dict[str, float] = {}
        self._cas = {authority.name: authority.ca_certificate.read_bytes() for authority in config.authorities}
        self._directory = PeerDirectory({}, self._cas)
        self.certificate_ends: dict[str, int] = {}
        self._leaving: set[asyncio.Task[None]] = set()
        self.set_peers(config.peers, {peer.name: peer.authority for peer in config.peers}, self._cas)
        self._incoming: dict[str, int] = {}
        # The task that reads each incoming stream.
        self._receiving: dict[str, asyncio.Task[Any]] = {}
        self._streams = 0
        self.refused = 0
        self.dropped = 0
        # The CAs last passed to the gRPC server.
        self._server_cas: frozenset[bytes] = frozenset()
        # Set by the caller: returns why a peer is currently cut off, or None.
        self.cut_off: Callable[[str], str | None] = lambda _: None
        self.last_signed: Callable[[str], peer_pb2.Cosignatures | None] = lambda _: None

    def set_peers(self, peers: Iterable[PeerEntry], callers: Mapping[str, str], cas: Mapping[str, bytes]) -> None:
        """Replace the peers to connect to, the allowed callers (name to party), and each party's PEM CA
        certificates.
        """
        withdrawn = {name for name, before in self._cas.items() if before not in cas.get(name, b"")}
        self._cas = dict(cas)
        self._directory = PeerDirectory(callers, self._cas)
        wanted = {peer.name: peer for peer in peers}
        for name in self._unreachable.reasons.keys() - wanted.keys():
            self._unreachable.reached(name)
        self.certificate_ends = {name: end for name, end in self.certificate_ends.items() if name in wanted}
        for name, outgoing in list(self._outgoing.items()):
            if wanted.get(name) != outgoing.entry or outgoing.entry.authority in withdrawn:
                del self._outgoing[name]
                self._cancel_connection(outgoing)
        for name, peer in wanted.items():
            if name not in self._outgoing:
                self._outgoing[name] = outgoing = _PeerSendQueue(peer)
                if self._server is not None:
                    self._connect(outgoing)

    def _connect(self, outgoing: _PeerSendQueue) -> None:
        outgoing.task = asyncio.create_task(self._keep_connected(outgoing), name=f"peer {outgoing.entry.name}")

    def _cancel_connection(self, outgoing: _PeerSendQueue) -> None:
        if outgoing.task is not None:
            outgoing.task.cancel()
            self._leaving.add(outgoing.task)
            outgoing.task.add_done_callback(self._leaving.discard)

    def _certificates(self) -> Any:
        """Return new TLS credentials if the trusted CAs have changed, else None. gRPC calls this for each connection.

        Returning None matters: gRPC frees the old credentials whenever it gets new ones, and a handshake still using
        them on another thread crashes the process.
        """
        cas = frozenset(each for each in self._cas.values() if each)
        if cas == self._server_cas:
            return None
        self._server_cas = cas
        return grpc.ssl_server_certificate_configuration(
            [(self._key, self._certificate)], root_certificates=b"".join(sorted(cas))
        )

    async def start(self) -> None:
        """Listen, and connect to every peer. Raises OSError when the port is taken."""
        credentials = grpc.dynamic_ssl_server_credentials(
            self._certificates(), self._certificates, require_client_authentication=True
        )
        self._server = grpc.aio.server(options=SERVER_OPTIONS)
        peer_pb2_grpc.add_PeerServicer_to_server(_Servicer(self), self._server)
        ProbeService(self._network, lambda context: self._directory.identify(context)).add_to(self._server)
        address = str(self._config.peer_address)
        try:
            bound = self._server.add_secure_port(address, credentials)
        except RuntimeError as error:
            raise OSError(f"cannot listen on {address}") from error
        if not bound:
            raise OSError(f"cannot listen on {address}")
        await self._server.start()
        for outgoing in self._outgoing.values():
            self._connect(outgoing)

    async def stop(self) -> None:
        tasks = [outgoing.task for outgoing in self._outgoing.values() if outgoing.task] + list(self._leaving)
        while tasks:
            for task in tasks:
                task.cancel()
            # gRPC occasionally swallows a cancellation, so cancel again.
            ended, left = await asyncio.wait(tasks, timeout=CANCELLED_WITHIN_S)
            await asyncio.gather(*ended, return_exceptions=True)
            tasks = list(left)
        if self._server:
            await self._server.stop(grace=None)

    def send(self, name: str, envelope: peer_pb2.Envelope) -> bool:
        """Queue one envelope. False when there is no stream to that peer now, or its queue is full."""
        outgoing = self._outgoing.get(name)
        if outgoing is None or not outgoing.connected:
            return False
        size = envelope.ByteSize()
        if outgoing.queued_bytes + size > QUEUE_MAX_BYTES or len(outgoing.queue) >= QUEUE_MAX_ENVELOPES:
            self.dropped += 1
            return False
        outgoing.queue.append((envelope, size))
        outgoing.queued_bytes += size
        outgoing.wake.set()
        return True

    def broadcast(self, envelope: peer_pb2.Envelope) -> None:
        for name in self._outgoing:
            self.send(name, envelope)

    def connected(self) -> list[str]:
        return [name for name, outgoing in self._outgoing.items() if outgoing.connected]

    def reachable(self, name: str) -> bool:
        """Return whether a stream to the peer is open and the peer has sent something recently."""
        outgoing = self._outgoing.get(name)
        if outgoing is None or not outgoing.connected:
            return False
        return self._clock.monotonic_s() - self._last_received_s.get(name, 0.0) < SILENCE_S

    def unreachable(self) -> Mapping[str, str]:
        """Return, by peer name, why there is no stream to it. The reasons are safe to show publicly."""
        return self._unreachable.reasons

    def queued(self) -> int:
        return sum(len(outgoing.queue) for outgoing in self._outgoing.values())

    # --- fetching ---------------------------------------------------------------------------------------------------

    async def fetch(self, name: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[peer_pb2.FetchPiece, None]:
        """Request a snapshot from a peer, on a separate connection so that urgent messages are not delayed.

        Raises PeerFailed if the peer is unreachable, refuses, or sends nothing for too long.
        """
        request.network = self._network
        outgoing = self._outgoing.get(name)
        if outgoing is None:
            raise PeerFailed(f"{name} is no longer a member")
        try:
            async with self._channel(outgoing.entry) as channel:
                call = peer_pb2_grpc.PeerStub(channel).Fetch(request)
                try:
                    while True:
                        async with asyncio.timeout(FETCH_IDLE_S):
                            piece = await call.read()
                        if piece is grpc.aio.EOF:
                            break
                        yield piece
                    if await call.code() is not grpc.StatusCode.OK:
                        raise PeerFailed(f"{await call.details()}")
                finally:
                    call.cancel()
        except (
            grpc.RpcError,
            grpc.aio.AioRpcError,
            grpc.aio.UsageError,
            TimeoutError,
            PeerAuthenticationFailed,
            OSError,
        ) as error:
            raise PeerFailed(detail_of(error)) from error

    def _channel(self, peer: PeerEntry) -> grpc.aio.Channel:
        if not self._cas[peer.authority]:
            # With no certificate at all, gRPC would trust the system's CAs.
            raise PeerAuthenticationFailed(
                f"no CA certificate of {peer.authority} is trusted, so {peer.name} cannot be authenticated"
            )
        credentials = grpc.ssl_channel_credentials(self._cas[peer.authority], self._key, self._certificate)
        options = [
            *_CHANNEL_OPTIONS,
            ("grpc.ssl_target_name_override", peer.name),
            ("grpc.use_local_subchannel_pool", 1),
        ]
        return grpc.aio.secure_channel(str(peer.address), credentials, options=options)

    async def serve_fetch(self, request: peer_pb2.FetchRequest, context: Any) -> None:
        try:
            name = self._directory.identify(context.auth_context())
        except PeerAuthenticationFailed as error:
            self.refused += 1
            self._log.warning("peer_refused", reason=str(error), address=context.peer())
            await context.abort(grpc.StatusCode.UNAUTHENTICATED, str(error))
            return
        if name not in self._outgoing:
            await context.abort(grpc.StatusCode.PERMISSION_DENIED, f"{name} is no longer a member")
            return
        pieces = self._serve_fetch(name, request)
        try:
            async for piece in pieces:
                async with asyncio.timeout(FETCH_IDLE_S):
                    await context.write(piece)
        except FetchRefused as error:
            await context.abort(grpc.StatusCode.FAILED_PRECONDITION, str(error))
        except TimeoutError:
            await context.abort(
                grpc.StatusCode.DEADLINE_EXCEEDED, f"the receiver accepted no data for {FETCH_IDLE_S} s"
            )
        finally:
            await pieces.aclose()

    # --- outgoing -------------------------------------------------------------------------------------------------

    async def _keep_connected(self, outgoing: _PeerSendQueue) -> None:
        peer = outgoing.entry
        backoff = BACKOFF_FIRST_S
        while True:
            started = self._clock.monotonic_s()
            try:
                try:
                    async with self._channel(peer) as channel:
                        await self._stream(outgoing, peer_pb2_grpc.PeerStub(channel))
                finally:
                    self._disconnected(outgoing)
            except asyncio.CancelledError:
                # gRPC also raises CancelledError when the other end cancels the stream.
                if task_is_cancelled():
                    raise
            except _STREAM_ENDS as error:
                self._failed(peer, error)
            except Exception:
                # Whatever the error, keep reconnecting.
                self._log.error("peer_stream_failed", peer=peer.name, exc_info=True)
                if task_is_cancelled():
                    return
            if self._clock.monotonic_s() - started > BACKOFF_LAST_S:
                backoff = BACKOFF_FIRST_S
            outgoing.returned.clear()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(backoff * (0.5 + self._jitter.random())):
                    await outgoing.returned.wait()
            backoff = min(backoff * 2, BACKOFF_LAST_S)

    def _failed(self, peer: PeerEntry, error: Exception) -> None:
        """Record that a stream to a peer could not be opened or has broken."""
        # Our own and the peer's messages are shown unchanged; only gRPC's text needs rewording.
        why = str(error) if isinstance(error, PeerAuthenticationFailed | IncompatibleVersions) else ""
        self._unreachable.failed(peer.name, str(peer.address), detail_of(error), self._clock.monotonic_s(), why)

    async def _stream(self, outgoing: _PeerSendQueue, stub: Any) -> None:
        peer = outgoing.entry
        call = stub.Exchange()
        try:
            async with asyncio.timeout(WELCOME_TIMEOUT_S):
                await call.write(self._first_batch(introduce=outgoing.unknown_there))
                try:
                    welcome = await call.read()
                except grpc.aio.AioRpcError as error:
                    outgoing.unknown_there = error.code() is grpc.StatusCode.UNAUTHENTICATED
                    raise
            outgoing.unknown_there = False
            if welcome is grpc.aio.EOF:
                raise PeerAuthenticationFailed(f"{peer.name} refuses the stream: {await _status_of(call)}")
            if welcome.name != peer.name or welcome.network != self._network:
                raise PeerAuthenticationFailed(f"expected {peer.name} of this network, got {welcome.name!r}")
            self._process_announcement(peer.name, welcome)
            if welcome.HasField("signed"):
                self._deliver(peer.name, peer_pb2.Envelope(cosignatures=welcome.signed))
            if welcome.membership:
                self._membership.learn(peer.name, list(welcome.membership))
            self._log.info("peer_connected", peer=peer.name)
            self._unreachable.reached(peer.name)
            outgoing.connected = True
            self._on_connected(peer.name)
            ended = asyncio.ensure_future(call.read())
            try:
                await self._pump(outgoing, call, ended)
                if ended.result() is grpc.aio.EOF:
                    raise ConnectionError(f"the peer closed the stream: {await _status_of(call)}")
            finally:
                ended.cancel()
        except (grpc.aio.UsageError, asyncio.InvalidStateError):
            # A write noticed the end of the stream before the concurrent read did.
            if not call.done():
                raise
            raise ConnectionError(await _status_of(call)) from None
        finally:
            call.cancel()

    def _first_batch(self, *, introduce: bool = False) -> peer_pb2.Batch:
        own = self._announcement
        notes = self._membership.notes(0) if introduce else ()
        return peer_pb2.Batch(
            envelopes=[peer_pb2.Envelope(membership_notes=peer_pb2.MembershipNotes(notes=notes))] if notes else (),
            sender=self._config.name,
            network=self._network,
            protocol_lowest=own.versions.lowest,
            protocol_highest=own.versions.highest,
            release=own.release,
            membership=self._membership.number(),
        )

    def _welcome(self, name: str, membership: int) -> peer_pb2.Welcome:
        own = self._announcement
        return peer_pb2.Welcome(
            name=self._config.name,
            network=self._network,
            protocol_lowest=own.versions.lowest,
            protocol_highest=own.versions.highest,
            release=own.release,
            membership=self._membership.notes(membership),
            signed=self.last_signed(name),
        )

    def _process_announcement(self, name: str, said: peer_pb2.Batch | peer_pb2.Welcome) -> None:
        """Process a peer's protocol versions.

        Raises PeerAuthenticationFailed if they are invalid, and IncompatibleVersions if none matches ours.
        """
        try:
            announcement = announcement_of(said.protocol_lowest, said.protocol_highest, said.release)
        except ValueError as error:
            raise PeerAuthenticationFailed(f"{name}: {error}") from error
        self._on_announced(name, announcement)

    async def _pump(self, outgoing: _PeerSendQueue, call: Any, ended: asyncio.Future[Any]) -> None:
        ended.add_done_callback(lambda _: outgoing.wake.set())
        while not ended.done():
            if not outgoing.queue:
                outgoing.wake.clear()
                await outgoing.wake.wait()
                continue
            batch = peer_pb2.Batch(sender=self._config.name)
            size = 0
            while outgoing.queue and (size == 0 or size + outgoing.queue[0][1] <= BATCH_MAX_BYTES):
                envelope, bytes_ = outgoing.queue.popleft()
                outgoing.queued_bytes -= bytes_
                size += bytes_
                batch.envelopes.append(envelope)
            await call.write(batch)

    def _disconnected(self, outgoing: _PeerSendQueue) -> None:
        outgoing.queue.clear()
        outgoing.queued_bytes = 0
        if outgoing.connected:
            outgoing.connected = False
            self._log.info("peer_disconnected", peer=outgoing.entry.name)
            self._on_unreachable(outgoing.entry.name)

    # --- incoming -------------------------------------------------------------------------------------------------

    async def receive(self, batches: AsyncIterator[peer_pb2.Batch], context: Any) -> None:
        try:
            directory = self._directory
            name = directory.identify(context.auth_context())
        except PeerAuthenticationFailed as error:
            if await self._introduced(batches, context):
                await context.abort(grpc.StatusCode.UNAVAILABLE, "your membership changes were accepted: connect again")
                return
            self.refused += 1
            self._log.warning("peer_refused", reason=str(error), address=context.peer())
            await context.abort(grpc.StatusCode.UNAUTHENTICATED, str(error))
            return
        self._streams += 1
        stream = self._incoming[name] = self._streams
        self.certificate_ends[name] = certificate_expiry_ms(context.auth_context())
        task, before = asyncio.current_task(), self._receiving.pop(name, None)
        if before is not None:
            # Cancel now, not on its next message: a peer could open any number of idle streams, and each takes memory.
            before.cancel()
        if task is not None:
            self._receiving[name] = task
        try:
            await self._read(name, stream, directory, batches, context)
        finally:
            if self._receiving.get(name) is task:
                del self._receiving[name]

    async def _introduced(self, batches: AsyncIterator[peer_pb2.Batch], context: Any) -> bool:
        """Return whether an unknown node presented signed changes that updated our membership.

        The changes are verified by their signatures. The node must still authenticate as a member when it reconnects.
        """
        try:
            name, party = self._directory.stranger(context.auth_context())
            async with asyncio.timeout(INTRODUCTION_S):
                first = await anext(aiter(batches), None)
        except (PeerAuthenticationFailed, TimeoutError):
            return False
        if first is None or first.network != self._network:
            return False
        notes = [note for envelope in first.envelopes for note in envelope.membership_notes.notes]
        before = self._directory
        if notes:
            self._membership.introduce(name, party, notes)
        return self._directory is not before

    async def _read(
        self, name: str, stream: int, directory: PeerDirectory, batches: AsyncIterator[peer_pb2.Batch], context: Any
    ) -> None:
        welcomed = False
        async for batch in batches:
            if self._incoming.get(name) != stream:
                self._log.warning(
                    "peer_is_there_twice",
                    peer=name,
                    reason="it sends on an old stream after it opened a new one: if this happens again, "
                    "two machines have its keys",
                    address=context.peer(),
                )
                await context.abort(grpc.StatusCode.ABORTED, "a newer stream of the same peer has taken over")
            if directory is not self._directory:
                # The members or the trusted CAs have changed, so authenticate the peer again.
                directory = self._directory
                await self._reauthenticate(directory, context)
            reason = self.cut_off(name)
            if reason:
                await context.abort(grpc.StatusCode.RESOURCE_EXHAUSTED, reason)
            reason = self._refusal_reason(name, batch, first=not welcomed)
            if reason:
                self.refused += 1
                self._log.warning("peer_refused", peer=name, reason=reason, address=context.peer())
                await context.abort(grpc.StatusCode.PERMISSION_DENIED, reason)
            if not welcomed:
                try:
                    self._process_announcement(name, batch)
                except (PeerAuthenticationFailed, IncompatibleVersions) as error:
                    self.refused += 1
                    await context.abort(grpc.StatusCode.FAILED_PRECONDITION, str(error))
                await context.write(self._welcome(name, batch.membership))
                welcomed = True
                outgoing = self._outgoing.get(name)
                if outgoing is None:
                    await context.abort(grpc.StatusCode.PERMISSION_DENIED, f"{name} is no longer a member")
                    return
                outgoing.returned.set()
            elif name not in self._outgoing:
                # The peer has left meanwhile; it learns of its removal when it reconnects.
                await context.abort(grpc.StatusCode.PERMISSION_DENIED, f"{name} is no longer a member")
            self._last_received_s[name] = began_s = self._clock.monotonic_s()
            for envelope in batch.envelopes:
                self._deliver(name, envelope)
                if self._clock.monotonic_s() - began_s > TURN_S:
                    # A dishonest peer can fit millions of tiny envelopes into one batch.
                    await asyncio.sleep(0)
                    if self._incoming.get(name) != stream:
                        break
                    began_s = self._clock.monotonic_s()

    async def _reauthenticate(self, directory: PeerDirectory, context: Any) -> None:
        try:
            directory.identify(context.auth_context())
        except PeerAuthenticationFailed as error:
            self.refused += 1
            self._log.warning("peer_refused", reason=str(error), address=context.peer())
            await context.abort(grpc.StatusCode.UNAUTHENTICATED, str(error))

    def _refusal_reason(self, name: str, batch: peer_pb2.Batch, *, first: bool) -> str | None:
        if batch.sender != name:
            return f"batch claims to be from {batch.sender[:64]!r}, the certificate names {name!r}"
        if first and batch.network != self._network:
            return "another network: genesis records differ"
        return None


async def _status_of(call: Any) -> str:
    """Return a finished call's status code and details as text."""
    return f"{(await call.code()).name}: {await call.details()}"


class _Servicer(peer_pb2_grpc.PeerServicer):
    def __init__(self, transport: PeerTransport) -> None:
        self._transport = transport

    async def Exchange(self, request_iterator: AsyncIterator[peer_pb2.Batch], context: Any) -> None:
        with contextlib.suppress(asyncio.CancelledError):
            await self._transport.receive(request_iterator, context)

    async def Fetch(self, request: peer_pb2.FetchRequest, context: Any) -> None:
        with contextlib.suppress(asyncio.CancelledError):
            await self._transport.serve_fetch(request, context)

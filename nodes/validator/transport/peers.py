"""The transport between validators: grpc.aio streams over mutual TLS, dialled by either end or both (`streams`).

Guarantees: a message is delivered under a sender's name only if TLS has authenticated that name (the CA of that
validator's own authority issued the certificate, see `certificates`), the batch names the same sender and network, and
both validators support a common protocol version (see `versions`). Urgent messages overtake blocks (`link`);
otherwise messages arrive in the order in which they were sent.

The membership can change at run time (`set_peers`). A former member that connects receives only the signed membership
changes that it lacks, so that it learns of its removal. A validator that is refused as unknown presents, on its next
connection, the changes by which it joined: the other node may have been offline while all the members it knew were
replaced.

Delivery is not guaranteed: messages are dropped if a stream breaks or a queue is full. Raft and the periodic exchange
of cosignatures resend what matters.
"""

import asyncio
import contextlib
import random
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Iterable, Mapping
from functools import partial
from typing import Any

import grpc
import structlog

from comity._api.runtime.backoff import Backoff
from comity._api.runtime.bounded_protobuf import add_bounded_service
from comity._api.runtime.connection_errors import ReachabilityTracker, detail_of
from comity._api.runtime.listeners import add_grpc_ports
from comity._api.runtime.renewal import RENEWAL_CHECK_S, RenewableCertificate, server_credentials
from comity._api.runtime.supervisor import task_is_cancelled
from comity._nodes.config import PeerEntry, ValidatorConfig
from comity._nodes.proto import peer_pb2, peer_pb2_grpc
from comity._nodes.validator.machine.clock import Clock, SystemClock
from comity._nodes.validator.transport.certificates import (
    PeerAuthenticationFailed,
    PeerDirectory,
    certificate_expiry_ms,
)
from comity._nodes.validator.transport.fetch_tunnel import FetchTunnel, ServeFetch
from comity._nodes.validator.transport.fetching import FetchRefused, PeerFailed
from comity._nodes.validator.transport.greeting import Greeting, MembershipExchange
from comity._nodes.validator.transport.grpc_calls import (
    CONNECT_TIMEOUT_S,
    PEER_SERVICE,
    PING_TIMEOUT,
    SERVER_OPTIONS,
    STREAM_ENDS,
    WELCOME_TIMEOUT_S,
    fetch_directly,
    open_channel,
    open_exchange,
    serve_directly,
    status_of,
)
from comity._nodes.validator.transport.link import (
    Link,
    LinkBroken,
    LinkStatus,
)
from comity._nodes.validator.transport.probe import ProbeService
from comity._nodes.validator.transport.protocol_versions import (
    IncompatibleVersions,
    VersionAnnouncement,
    own_announcement,
)
from comity._nodes.validator.transport.stream_runner import StreamRunner
from comity._nodes.validator.transport.streams import CHECK_S, Peer, PeerStatus, Stream

BACKOFF_FIRST_S = 0.05
BACKOFF_LAST_S = 2.0
# How long to wait for an unknown node to present its membership changes.
INTRODUCTION_S = 1.0
# A connected peer that has sent nothing for this long is reported as unreachable.
SILENCE_S = 5.0
# A connection task that has received its cancellation exits within this time.
CANCELLED_WITHIN_S = 1.0

_NOT_DIALLED = "it has not connected, and this validator does not dial other parties (line.dial)"


class _Refusal(Exception):
    """An incoming stream is to be ended with this status."""

    def __init__(self, code: grpc.StatusCode, reason: str) -> None:
        super().__init__(reason)
        self.code = code


async def refuse_fetch(peer: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[peer_pb2.FetchPiece]:
    raise FetchRefused("this validator does not serve snapshots")
    yield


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
        self._greeting = Greeting(config.name, network, announcement or own_announcement(), on_announced)
        self._serve_fetch = serve_fetch
        self._membership = membership or MembershipExchange()
        self._jitter = jitter or random.Random()
        self._clock = clock or SystemClock()
        self._log = structlog.get_logger().bind(part="peers")
        own_ca = config.authority_of(config.name).ca_certificate
        self._own = RenewableCertificate(config.certificate, config.certificate_key, own_ca)
        self._unreachable = ReachabilityTracker(self._log)
        self._server: grpc.aio.Server | None = None
        self._outgoing: dict[str, Peer] = {}
        self._tunnel = FetchTunnel(self.send, serve_fetch, self._jitter.getrandbits(48))
        self._runner = StreamRunner(
            deliver, self._tunnel, self._clock, on_connected=on_connected, on_unreachable=on_unreachable
        )
        self._checking: asyncio.Task[None] | None = None
        self._renewing: asyncio.Task[None] | None = None
        self._cas = {authority.name: authority.ca_certificate.read_bytes() for authority in config.authorities}
        self._directory = PeerDirectory({}, self._cas)
        self.certificate_ends: dict[str, int] = {}
        self._leaving: set[asyncio.Task[None]] = set()
        self.set_peers(config.peers, {peer.name: peer.authority for peer in config.peers}, self._cas)
        # The task that reads each incoming stream.
        self._receiving: dict[str, asyncio.Task[Any]] = {}
        self.refused = 0
        self.dropped = 0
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
        known = {*wanted, self._config.name}
        self.certificate_ends = {name: end for name, end in self.certificate_ends.items() if name in known}
        for name, outgoing in list(self._outgoing.items()):
            if wanted.get(name) != outgoing.entry or outgoing.entry.authority in withdrawn:
                del self._outgoing[name]
                self._cancel_connection(outgoing)
        for name, peer in wanted.items():
            if name not in self._outgoing:
                self._outgoing[name] = outgoing = Peer(peer)
                if self._server is not None:
                    self._connect(outgoing)

    def _dials(self, peer: Peer) -> bool:
        return self._config.line.dial or peer.entry.authority == self._config.authority

    def _connect(self, outgoing: Peer) -> None:
        if self._dials(outgoing):
            outgoing.task = asyncio.create_task(self._keep_connected(outgoing), name=f"peer {outgoing.entry.name}")

    def _cancel_connection(self, outgoing: Peer) -> None:
        if outgoing.accepted is not None:
            outgoing.accepted.close("its membership, address or CA has changed")
        if outgoing.task is not None:
            outgoing.task.cancel()
            self._leaving.add(outgoing.task)
            outgoing.task.add_done_callback(self._leaving.discard)

    def _trusted_cas(self) -> bytes:
        return b"".join(sorted(set(self._cas.values())))

    async def start(self) -> None:
        """Listen, and connect to every peer. Raises OSError when the port is taken."""
        credentials = server_credentials(self._own, self._trusted_cas)
        self._server = grpc.aio.server(options=SERVER_OPTIONS)
        add_bounded_service(self._server, PEER_SERVICE, _Servicer(self))
        ProbeService(self._network, lambda context: self._directory.identify(context)).add_to(self._server)
        address = self._config.peer_address
        add_grpc_ports(
            address.host, address.port, partial(self._server.add_secure_port, server_credentials=credentials)
        )
        await self._server.start()
        self._checking = asyncio.create_task(self._check_streams(), name="peer streams")
        self._renewing = asyncio.create_task(self._follow_renewals(), name="certificate")
        for outgoing in self._outgoing.values():
            self._connect(outgoing)

    async def stop(self) -> None:
        self._runner.stopping = True
        running = [self._checking, self._renewing, *(peer.task for peer in self._outgoing.values()), *self._leaving]
        tasks = [task for task in running if task is not None]
        while tasks:
            for task in tasks:
                task.cancel()
            # gRPC occasionally swallows a cancellation, so cancel again.
            ended, left = await asyncio.wait(tasks, timeout=CANCELLED_WITHIN_S)
            await asyncio.gather(*ended, return_exceptions=True)
            tasks = list(left)
        if self._server:
            await self._server.stop(grace=None)
        await self._tunnel.close()

    def send(self, name: str, envelope: peer_pb2.Envelope) -> bool:
        """Queue one envelope. False when there is no stream to that peer now, or its queue is full."""
        peer = self._outgoing.get(name)
        if peer is None or peer.active is None:
            return False
        if not peer.active.queue.put(envelope):
            self.dropped += 1
            return False
        peer.active.wake.set()
        return True

    def broadcast(self, envelope: peer_pb2.Envelope) -> None:
        for name in self._outgoing:
            self.send(name, envelope)

    def connected(self) -> list[str]:
        return [name for name, peer in self._outgoing.items() if peer.active is not None]

    def reachable(self, name: str) -> bool:
        """Return whether a stream to the peer is open and the peer has sent something recently."""
        peer = self._outgoing.get(name)
        if peer is None or peer.active is None:
            return False
        return self._clock.monotonic_s() - self._runner.last_received_s.get(name, 0.0) < SILENCE_S

    def unreachable(self) -> Mapping[str, str]:
        """Return, by peer name, why we cannot exchange messages with it. The reasons are safe to show publicly."""
        reasons = {}
        for name, peer in self._outgoing.items():
            why = self._unreachable.reasons.get(name) if self._dials(peer) else _NOT_DIALLED
            if peer.active is None and why is not None:
                reasons[name] = why
        return reasons

    def links(self) -> Mapping[str, LinkStatus]:
        return {
            name: peer.active.queue.status(peer.entry.authority)
            for name, peer in self._outgoing.items()
            if peer.active is not None
        }

    def statuses(self) -> list[PeerStatus]:
        unreachable = self.unreachable()
        return [peer.status(unreachable.get(name)) for name, peer in sorted(self._outgoing.items())]

    def queued(self) -> int:
        return sum(len(stream.queue) for peer in self._outgoing.values() for stream in peer.streams())

    # --- fetching ---------------------------------------------------------------------------------------------------

    async def fetch(self, name: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[peer_pb2.FetchPiece]:
        """Request a snapshot from a peer: on a separate connection if it is near and can be dialled, else in a tunnel.

        Raises PeerFailed if the peer is unreachable, refuses, or sends nothing for too long.
        """
        request.network = self._network
        peer = self._outgoing.get(name)
        if peer is None:
            raise PeerFailed(f"{name} is no longer a member")
        if peer.active is not None and (peer.active.queue.distant or peer.dialled is None):
            pieces = self._tunnel.fetch(name, request)
        else:
            pieces = fetch_directly(lambda: self._channel(peer.entry), request)
        async with contextlib.aclosing(pieces):
            async for piece in pieces:
                yield piece

    def _channel(
        self, peer: PeerEntry, *more_options: tuple[str, Any]
    ) -> contextlib.AbstractAsyncContextManager[grpc.aio.Channel]:
        return open_channel(peer, self._cas[peer.authority], *self._own.pair, more_options)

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
        await serve_directly(self._serve_fetch(name, request), context)

    # --- outgoing -------------------------------------------------------------------------------------------------

    async def _keep_connected(self, outgoing: Peer) -> None:
        peer = outgoing.entry
        backoff = Backoff(BACKOFF_FIRST_S, BACKOFF_LAST_S, self._jitter, (0.5, 1.5))
        while True:
            started = self._clock.monotonic_s()
            try:
                if not self.cut_off(peer.name):
                    async with self._channel(peer, PING_TIMEOUT) as channel:
                        await self._stream(outgoing, channel)
            except asyncio.CancelledError:
                # gRPC also raises CancelledError when the other end cancels the stream.
                if task_is_cancelled():
                    raise
            except STREAM_ENDS as error:
                self._failed(peer, error)
            except Exception:
                # Whatever the error, keep reconnecting.
                self._log.error("peer_stream_failed", peer=peer.name, exc_info=True)
                if task_is_cancelled():
                    return
            if self._clock.monotonic_s() - started > BACKOFF_LAST_S:
                backoff.reset()
            outgoing.returned.clear()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(backoff.next_s()):
                    await outgoing.returned.wait()

    def _failed(self, peer: PeerEntry, error: Exception) -> None:
        """Record that a stream to a peer could not be opened or has broken."""
        # Our own and the peer's messages are shown unchanged; only gRPC's text needs rewording.
        why = str(error) if isinstance(error, PeerAuthenticationFailed | IncompatibleVersions) else ""
        self._unreachable.failed(peer.name, str(peer.address), detail_of(error), self._clock.monotonic_s(), why)

    async def _stream(self, peer: Peer, channel: grpc.aio.Channel) -> None:
        """Greet a peer that we have dialled, and run the stream until it ends."""
        call = open_exchange(channel)
        try:
            await self._greet(peer, call)
            self._unreachable.reached(peer.entry.name)
            await self._run_stream(peer, call)
        except grpc.aio.UsageError, asyncio.InvalidStateError:
            # A write noticed the end of the stream before the concurrent read did.
            if not call.done():
                raise
            raise ConnectionError(await status_of(call)) from None
        finally:
            call.cancel()

    async def _greet(self, peer: Peer, call: Any) -> None:
        name, membership = peer.entry.name, self._membership
        notes = membership.notes(0) if peer.unknown_there else ()
        try:
            async with asyncio.timeout(CONNECT_TIMEOUT_S):
                await call.wait_for_connection()
            async with asyncio.timeout(WELCOME_TIMEOUT_S):
                await call.write(self._greeting.first_batch(membership.number(), notes, self.last_signed(name)))
                welcome = await call.read()
        except grpc.aio.AioRpcError as error:
            if error.code() is not grpc.StatusCode.UNAVAILABLE:  # only the peer can say whether it knows us
                peer.unknown_there = error.code() is grpc.StatusCode.UNAUTHENTICATED
            raise
        peer.unknown_there = False
        if welcome is grpc.aio.EOF:
            raise PeerAuthenticationFailed(f"{name} refuses the stream: {await status_of(call)}")
        if welcome.name != name or welcome.network != self._network:
            raise PeerAuthenticationFailed(f"expected {name} of this network, got {welcome.name!r}")
        self._greeting.hear(name, welcome)
        if welcome.HasField("signed"):
            self._deliver(name, peer_pb2.Envelope(cosignatures=welcome.signed))
        if welcome.membership:
            membership.learn(name, list(welcome.membership))

    async def _run_stream(self, peer: Peer, call: Any) -> None:
        async def write(frame: peer_pb2.Frame) -> int:
            batch = peer_pb2.Batch(sender=self._config.name, frame=frame)
            await call.write(batch)
            return batch.ByteSize()

        async def read() -> None:
            while (welcome := await call.read()) is not grpc.aio.EOF:
                reason = self.cut_off(peer.entry.name)
                if reason:
                    raise PeerAuthenticationFailed(reason)
                peer.received_bytes += welcome.ByteSize()
                await self._runner.take_frame(peer, stream, welcome.frame)
            raise ConnectionError(f"the peer closed the stream: {await status_of(call)}")

        stream = peer.dialled = Stream(Link(self._clock.monotonic_s()))
        await self._runner.run(peer, stream, write, read)

    # --- both directions ------------------------------------------------------------------------------------------

    async def _check_streams(self) -> None:
        while True:
            await asyncio.sleep(CHECK_S)
            for peer in self._outgoing.values():
                peer.check(self._config.name)

    async def _follow_renewals(self) -> None:
        while True:
            await asyncio.sleep(RENEWAL_CHECK_S)
            if await asyncio.to_thread(self._own.reload):
                self.certificate_ends[self._config.name] = self._own.ends_ms
                for peer in self._outgoing.values():
                    if peer.dialled is not None:  # a peer learns the new date only from a new connection
                        peer.dialled.close("this validator's certificate was renewed")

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
        self.certificate_ends[name] = certificate_expiry_ms(context.auth_context())
        task, before = asyncio.current_task(), self._receiving.pop(name, None)
        if before is not None:
            # Cancel now, not on its next message: a peer could open any number of idle streams, and each takes memory.
            before.cancel()
        if task is not None:
            self._receiving[name] = task
        try:
            await self._accept(name, self._admitted(name, directory, batches, context), context)
        except _Refusal as refusal:
            await context.abort(refusal.code, str(refusal))
        except LinkBroken as error:
            self._log.warning("peer_stream_closed", peer=name, reason=str(error), address=context.peer())
            await context.abort(grpc.StatusCode.ABORTED, str(error))
        except grpc.aio.BaseError, grpc.aio.InternalError, asyncio.InvalidStateError:
            pass  # a write noticed that the peer is gone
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
        except PeerAuthenticationFailed, TimeoutError:
            return False
        if first is None or first.network != self._network:
            return False
        notes = [note for envelope in first.envelopes for note in envelope.membership_notes.notes]
        before = self._directory
        if notes:
            self._membership.introduce(name, party, notes)
        return self._directory is not before

    async def _admitted(
        self, name: str, directory: PeerDirectory, batches: AsyncIterator[peer_pb2.Batch], context: Any
    ) -> AsyncIterator[peer_pb2.Batch]:
        """Yield a stream's batches for as long as its sender may send them. Raises _Refusal."""
        first, task = True, asyncio.current_task()
        async for batch in batches:
            if self._receiving.get(name) is not task:
                self._log.warning(
                    "peer_is_there_twice",
                    peer=name,
                    reason="it sends on an old stream after it opened a new one: if this happens again, "
                    "two machines have its keys",
                    address=context.peer(),
                )
                raise _Refusal(grpc.StatusCode.ABORTED, "a newer stream of the same peer has taken over")
            if directory is not self._directory:
                # The members or the trusted CAs have changed, so authenticate the peer again.
                directory = self._directory
                try:
                    directory.identify(context.auth_context())
                except PeerAuthenticationFailed as error:
                    raise self._refusal(name, grpc.StatusCode.UNAUTHENTICATED, str(error), context) from error
            reason = self.cut_off(name)
            if reason:
                raise _Refusal(grpc.StatusCode.RESOURCE_EXHAUSTED, reason)
            reason = self._greeting.refusal(name, batch, first=first)
            if reason:
                raise self._refusal(name, grpc.StatusCode.PERMISSION_DENIED, reason, context)
            if not first:
                self._member(name).received_bytes += batch.ByteSize()
            first = False
            yield batch

    def _refusal(self, name: str, code: grpc.StatusCode, reason: str, context: Any) -> _Refusal:
        self.refused += 1
        self._log.warning("peer_refused", peer=name, reason=reason, address=context.peer())
        return _Refusal(code, reason)

    def _member(self, name: str) -> Peer:
        """Return a caller's state. Raises _Refusal if it has left; the next welcome tells it of its removal."""
        peer = self._outgoing.get(name)
        if peer is None:
            raise _Refusal(grpc.StatusCode.PERMISSION_DENIED, f"{name} is no longer a member")
        return peer

    async def _accept(self, name: str, batches: AsyncIterator[peer_pb2.Batch], context: Any) -> None:
        """Welcome a peer that has dialled us, and run the stream until it ends."""
        first = await anext(batches, None)
        if first is None:
            return
        try:
            self._greeting.hear(name, first)
        except (PeerAuthenticationFailed, IncompatibleVersions) as error:
            self.refused += 1
            raise _Refusal(grpc.StatusCode.FAILED_PRECONDITION, str(error)) from error
        await context.write(self._greeting.welcome(self._membership.notes(first.membership), self.last_signed(name)))
        self._member(name).returned.set()
        if first.HasField("signed"):
            self._deliver(name, peer_pb2.Envelope(cosignatures=first.signed))
        await self._runner.deliver_all(name, first.envelopes)
        peer = self._member(name)

        async def write(frame: peer_pb2.Frame) -> int:
            welcome = peer_pb2.Welcome(frame=frame)
            await context.write(welcome)
            return welcome.ByteSize()

        async def read() -> None:
            async for batch in batches:
                await self._runner.take_frame(peer, stream, batch.frame)

        stream = peer.accepted = Stream(Link(self._clock.monotonic_s()))
        await self._runner.run(peer, stream, write, read)


class _Servicer(peer_pb2_grpc.PeerServicer):
    def __init__(self, transport: PeerTransport) -> None:
        self._transport = transport

    async def Exchange(self, request_iterator: AsyncIterator[peer_pb2.Batch], context: Any) -> None:
        with contextlib.suppress(asyncio.CancelledError):
            await self._transport.receive(request_iterator, context)

    async def Fetch(self, request: peer_pb2.FetchRequest, context: Any) -> None:
        with contextlib.suppress(asyncio.CancelledError):
            await self._transport.serve_fetch(request, context)

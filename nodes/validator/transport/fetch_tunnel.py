"""Carries snapshot requests inside the stream between two validators.

A separate connection could not be opened to a peer that only dials, and on a slow link it would fill the buffers in
front of our heartbeats. The requester grants credit for a few pieces at a time, so neither end has to hold a snapshot
in memory. Pieces are numbered, because a stream that breaks loses some.
"""

import asyncio
from collections.abc import AsyncGenerator, Callable
from dataclasses import dataclass

import structlog

from comity._nodes.proto import peer_pb2
from comity._nodes.validator.transport.fetching import FetchRefused, PeerFailed

ServeFetch = Callable[[str, peer_pb2.FetchRequest], AsyncGenerator[peer_pb2.FetchPiece]]

# A snapshot transfer fails after this long without a piece.
FETCH_IDLE_S = 30.0
_CREDIT_PIECES = 8
# A snapshot and a few questions about positions.
_SERVED_AT_ONCE = 8
_REASON_CHARS = 300


@dataclass(slots=True)
class _ServedRequest:
    """A request that we are answering. `credited` is set when `credit`, a number of pieces, has grown."""

    credit: int
    credited: asyncio.Event
    task: asyncio.Task[None] | None = None


class FetchTunnel:
    """Both ends of tunnelled requests. `first_number` must differ between starts. Use on the event loop."""

    def __init__(self, send: Callable[[str, peer_pb2.Envelope], bool], serve: ServeFetch, first_number: int) -> None:
        self._send = send
        self._serve = serve
        self._number = first_number
        self._asked: dict[tuple[str, int], asyncio.Queue[peer_pb2.FetchReply]] = {}
        self._served: dict[tuple[str, int], _ServedRequest] = {}
        self._log = structlog.get_logger().bind(part="peers")

    def take(self, peer: str, envelope: peer_pb2.Envelope) -> bool:
        """Handle an envelope if it belongs to a tunnelled request, and return whether it did."""
        kind = envelope.WhichOneof("body")
        if kind == "fetch_call":
            self._on_call(peer, envelope.fetch_call)
        elif kind == "fetch_reply":
            replies = self._asked.get((peer, envelope.fetch_reply.number))
            # A piece beyond the credit is dropped, which the numbering then reveals.
            if replies is not None and replies.qsize() <= _CREDIT_PIECES:
                replies.put_nowait(envelope.fetch_reply)
        else:
            return False
        return True

    def disconnected(self, peer: str) -> None:
        """End all requests to and from a peer, since messages may have been lost."""
        for (name, _), replies in self._asked.items():
            if name == peer:
                replies.put_nowait(peer_pb2.FetchReply(failure="the connection was lost"))
        for (name, _), served in self._served.items():
            if name == peer and served.task is not None:
                served.task.cancel()

    async def close(self) -> None:
        """Stop serving, and wait until the snapshots are released."""
        tasks = [served.task for served in self._served.values() if served.task is not None]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    async def fetch(self, peer: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[peer_pb2.FetchPiece]:
        """Yield the peer's response. Raises PeerFailed."""
        self._number += 1
        number = self._number
        replies = self._asked[peer, number] = asyncio.Queue()
        received = 0
        try:
            self._call(peer, peer_pb2.FetchCall(number=number, request=request, credit=_CREDIT_PIECES))
            while True:
                async with asyncio.timeout(FETCH_IDLE_S):
                    reply = await replies.get()
                if reply.failure:
                    raise PeerFailed(reply.failure[:_REASON_CHARS])
                if reply.sequence != received:
                    raise PeerFailed(f"a piece was lost: expected number {received}, got {reply.sequence}")
                if not reply.HasField("piece"):
                    return
                received += 1
                yield reply.piece
                self._call(peer, peer_pb2.FetchCall(number=number, credit=received + _CREDIT_PIECES))
        except TimeoutError as error:
            raise PeerFailed(f"nothing was received for {FETCH_IDLE_S:.0f} s") from error
        finally:
            del self._asked[peer, number]
            self._send(peer, peer_pb2.Envelope(fetch_call=peer_pb2.FetchCall(number=number, cancel=True)))

    def _call(self, peer: str, call: peer_pb2.FetchCall) -> None:
        if not self._send(peer, peer_pb2.Envelope(fetch_call=call)):
            raise PeerFailed(f"there is no connection to {peer}")

    def _reply(self, peer: str, reply: peer_pb2.FetchReply) -> bool:
        return self._send(peer, peer_pb2.Envelope(fetch_reply=reply))

    def _on_call(self, peer: str, call: peer_pb2.FetchCall) -> None:
        key = (peer, call.number)
        served = self._served.get(key)
        if served is not None:
            served.credit = max(served.credit, call.credit)
            served.credited.set()
            if call.cancel and served.task is not None:
                served.task.cancel()
        elif call.HasField("request"):
            if sum(name == peer for name, _ in self._served) >= _SERVED_AT_ONCE:
                self._reply(peer, peer_pb2.FetchReply(number=call.number, failure="too many requests at once"))
                return
            served = self._served[key] = _ServedRequest(call.credit, asyncio.Event())
            served.task = asyncio.create_task(self._answer(peer, call, served), name=f"fetch by {peer}")
            served.task.add_done_callback(lambda _: self._served.pop(key))

    async def _answer(self, peer: str, call: peer_pb2.FetchCall, served: _ServedRequest) -> None:
        pieces = self._serve(peer, call.request)
        last = peer_pb2.FetchReply(number=call.number)
        try:
            async for piece in pieces:
                while last.sequence >= served.credit:
                    served.credited.clear()
                    async with asyncio.timeout(FETCH_IDLE_S):
                        await served.credited.wait()
                if not self._reply(peer, peer_pb2.FetchReply(number=call.number, sequence=last.sequence, piece=piece)):
                    raise FetchRefused("the connection does not keep up")
                last.sequence += 1
        except FetchRefused as error:
            last.failure = str(error) or "refused"
        except TimeoutError:
            last.failure = f"the receiver accepted no data for {FETCH_IDLE_S:.0f} s"
        except Exception:
            # As with a request on a connection of its own: the requester asks another peer.
            self._log.error("snapshot_not_served", peer=peer, exc_info=True)
            last.failure = "the snapshot cannot be read"
        finally:
            await pieces.aclose()
        self._reply(peer, last)

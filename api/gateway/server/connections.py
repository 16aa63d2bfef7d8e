"""Protects the HTTP server from oversized request heads, stalled clients and connection floods.

uvicorn only closes connections that are idle between requests. This module also closes a connection if its request head
takes longer than `HEAD_TIMEOUT_S` or exceeds `HEAD_MAX_BYTES`, or if the client reads nothing for `STALLED_TIMEOUT_S`.
Such a connection would otherwise hold a request or stream slot indefinitely. It also closes one with too many pipelined
requests, which uvicorn would queue without limit.

Guarantees: a slow client that keeps reading or sending a body is not disconnected here; bodies have their own limits
(`api.gateway.routes.common`). At the connection limit, the address with the most connections loses one that has no
admitted request, so a flood displaces only itself.
"""

import asyncio
from collections import deque

import httptools
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol, RequestResponseCycle

from comity._api.gateway.access.capacity import address_group
from comity._api.gateway.server.admission import ADMITTED

HEAD_MAX_BYTES = 64 * 1024
HEAD_TIMEOUT_S = 30.0
STALLED_TIMEOUT_S = 60.0
_PIPELINED_MAX = 128


class ConnectionTable:
    """The open connections of one server by address, the least recently used first."""

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._count = 0
        self._by_address: dict[str, dict[BoundedConnection, None]] = {}

    def protocol(self) -> type[BoundedConnection]:
        """Return a protocol class for uvicorn whose connections are counted here."""
        return type("CountedConnection", (BoundedConnection,), {"_table": self})

    def touch(self, connection: BoundedConnection) -> None:
        """Add a connection, or mark it as just used. Close another one if there are too many."""
        self.remove(connection)
        self._by_address.setdefault(connection.address, {})[connection] = None
        self._count += 1
        if self._count > self._limit:
            largest_first = sorted(self._by_address.values(), key=len, reverse=True)
            victim = next((each for held in largest_first for each in held if not each.is_admitted), connection)
            self.remove(victim)
            victim._abort()

    def remove(self, connection: BoundedConnection) -> None:
        held = self._by_address.get(connection.address, {})
        if connection in held:
            del held[connection]
            self._count -= 1
            if not held:
                del self._by_address[connection.address]


class BoundedConnection(HttpToolsProtocol):
    """An HTTP connection with limits on its head, its idle time, its unanswered requests and its unread output."""

    _table: ConnectionTable | None = None
    address = ""
    _in_head = True
    _head_bytes = 0
    _head_timer: asyncio.TimerHandle | None = None
    _stalled_timer: asyncio.TimerHandle | None = None

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        super().connection_made(transport)
        # The first is running. uvicorn's `cycle` is the last, so it overlooks the running one of a pipeline.
        self._unanswered: deque[RequestResponseCycle] = deque()
        self._head_timer = self.loop.call_later(HEAD_TIMEOUT_S, transport.close)
        self.address = address_group(self.client[0]) if self.client else ""
        if self._table is not None:
            self._table.touch(self)

    @property
    def is_admitted(self) -> bool:
        """Whether a request that holds one of the gateway's slots is running."""
        return self._is_responding() and ADMITTED in self._unanswered[0].scope.get("state", ())

    def connection_lost(self, exc: Exception | None) -> None:
        if self._table is not None:
            self._table.remove(self)
        self._stop_head_timer()
        self._notify_disconnected()
        self.resume_writing()
        super().connection_lost(exc)

    def _abort(self) -> None:
        # At once, because the request may write before `connection_lost` is called.
        self._notify_disconnected()
        self.transport.abort()

    def _notify_disconnected(self) -> None:
        if self._unanswered:
            self._unanswered[0].disconnected = True
            self._unanswered[0].message_event.set()

    # ---- input

    def data_received(self, data: bytes | memoryview) -> None:
        self._head_bytes += len(data)
        self._unset_keepalive_if_required()
        self._parse(data)
        if self.transport.is_closing():
            return
        if self._in_head and self._head_bytes > HEAD_MAX_BYTES:
            if self._is_responding():
                self.transport.close()
            else:
                self.send_400_response(f"The head of a request has at most {HEAD_MAX_BYTES} bytes.")
        elif self._head_timer is None and not self._is_responding():
            # Part of a request head, or of a body whose response has already been sent.
            self._head_timer = self.loop.call_later(HEAD_TIMEOUT_S, self.transport.close)

    def _parse(self, data: bytes | memoryview) -> None:
        """Decline every offer of another protocol, such as the one that Java's client makes with each request.

        The parser skips the body of such a request, so its head is parsed again without the offer.
        """
        while True:
            try:
                self.parser.feed_data(data)
                return
            except httptools.HttpParserUpgrade as offer:
                head = [
                    b"%s %s HTTP/%s" % (self.parser.get_method(), self.url, self.parser.get_http_version().encode())
                ]
                head += (b"%s: %s" % header for header in self.headers if header[0] != b"upgrade")
                if self.parser.get_method() != b"CONNECT":  # that is an offer even without the header
                    data = b"\r\n".join((*head, b"", data[offer.args[0] :]))
                    self.parser = httptools.HttpRequestParser(self)
                    self.parser.set_dangerous_leniencies(lenient_data_after_close=True)  # as uvicorn does
                    continue
            except httptools.HttpParserError:
                pass
            self.send_400_response("Invalid HTTP request received.")
            return

    def _is_responding(self) -> bool:
        return bool(self._unanswered)

    def on_headers_complete(self) -> None:
        if self.parser.should_upgrade():
            return
        self._in_head = False
        self._stop_head_timer()
        if len(self._unanswered) >= _PIPELINED_MAX:
            self._abort()
            return
        super().on_headers_complete()
        self._unanswered.append(self.cycle)
        if self._table is not None and not self.transport.is_closing():
            self._table.touch(self)

    def on_message_complete(self) -> None:
        if self.parser.should_upgrade():
            return
        super().on_message_complete()
        self._in_head, self._head_bytes = True, 0

    def _stop_head_timer(self) -> None:
        if self._head_timer is not None:
            self._head_timer.cancel()
            self._head_timer = None

    # ---- output

    def on_response_complete(self) -> None:
        self._unanswered.popleft()
        super().on_response_complete()

    def pause_writing(self) -> None:
        super().pause_writing()
        self._schedule_stall_check()

    def resume_writing(self) -> None:
        if self._stalled_timer is not None:
            self._stalled_timer.cancel()
            self._stalled_timer = None
        super().resume_writing()

    def _schedule_stall_check(self) -> None:
        unread_bytes = self.transport.get_write_buffer_size()
        self._stalled_timer = self.loop.call_later(STALLED_TIMEOUT_S, self._check_stalled, unread_bytes)

    def _check_stalled(self, before_bytes: int) -> None:
        """Abort the connection if its write buffer has not shrunk, because the client has stopped reading."""
        if self.transport.get_write_buffer_size() >= before_bytes:
            self._abort()
        else:
            self._schedule_stall_check()

"""Responses that carry a file somebody uploaded. A browser saves them, and never renders them as a gateway's page."""

import asyncio
import re
from collections.abc import AsyncGenerator, Callable, Mapping
from contextlib import aclosing, suppress
from urllib.parse import quote

from fastapi.responses import Response, StreamingResponse
from starlette.types import Message, Receive, Scope, Send

from comity._api.documents.attachments.documents import safe_file_name
from comity._api.gateway.routes.callers import CALLER
from comity._api.gateway.routes.common import NO_STORE
from comity._api.protocol.problems import Problem

_CHUNK_BYTES = 256 * 1024
_STALLED_S = 60.0
_RANGE = re.compile(r"bytes=(\d{1,15})-(\d{0,15})", re.ASCII | re.IGNORECASE)


def download_headers(name: str) -> dict[str, str]:
    """Return the headers that make a response a download (RFC 6266), whatever its sender put in `name`."""
    safe = safe_file_name(name)
    fallback = re.sub(r"[^A-Za-z0-9._ -]", "_", safe)
    return {
        **NO_STORE,  # a cached copy would outlive an erasure
        "Content-Disposition": f"attachment; filename=\"{fallback}\"; filename*=UTF-8''{quote(safe, safe='')}",
        "X-Content-Type-Options": "nosniff",
        "Content-Security-Policy": "sandbox; default-src 'none'",
        "Cross-Origin-Resource-Policy": "same-origin",
    }


def requested_range(header: str | None, size_bytes: int) -> range | None:
    """Parse `Range: bytes=FIRST-[LAST]`. Other forms are ignored, as RFC 9110 section 14.2 allows."""
    match = _RANGE.fullmatch(header or "")
    if match is None or (match[2] and int(match[2]) < int(match[1])):
        return None
    if int(match[1]) >= size_bytes:
        raise Problem("range_not_satisfiable", f"the file has {size_bytes} bytes")
    return range(int(match[1]), min(size_bytes, int(match[2]) + 1) if match[2] else size_bytes)


def _while_entitled(scope: Scope, send: Send) -> Send:
    """Return a `send` that raises a Problem once the caller's key is no longer valid, or its rights have changed."""
    clock_s = asyncio.get_running_loop().time
    checked_s = clock_s()

    async def checked_send(message: Message) -> None:
        nonlocal checked_s
        gateway, caller = scope["app"].state.gateway, scope[CALLER]
        if message.get("body") and clock_s() - checked_s >= gateway.shown_recheck_s:
            if await gateway.access.refresh_principal(caller) != caller:
                raise Problem("token_untrusted", "the caller's rights have changed during the download")
            checked_s = clock_s()
        await send(message)

    return checked_send if CALLER in scope else send


class StreamedDownload(StreamingResponse):
    """Sends a file while it is being made. It breaks off when the caller loses its rights."""

    def __init__(self, chunks: AsyncGenerator[bytes], media_type: str, headers: Mapping[str, str]) -> None:
        super().__init__(chunks, 200, headers, media_type)
        self._chunks = chunks

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        async with aclosing(self._chunks):
            await super().__call__(scope, receive, _while_entitled(scope, send))

    async def stream_response(self, send: Send) -> None:
        with suppress(Problem):  # the server closes the connection of an unfinished response
            await super().stream_response(send)


class Download(Response):
    """Sends a file in chunks, and calls `done` when it no longer occupies memory. It breaks off in the same way."""

    def __init__(
        self, data: bytes, media_type: str, headers: Mapping[str, str], done: Callable[[], None], status: int = 200
    ) -> None:
        # As a header, so that the framework does not claim a charset for a text file.
        super().__init__(data, status, {**headers, "Content-Type": media_type})
        self._done = done

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        send = _while_entitled(scope, send)
        try:
            await send({"type": "http.response.start", "status": self.status_code, "headers": self.raw_headers})
            with suppress(TimeoutError, Problem):  # the server closes the connection of an unfinished response
                for start in range(0, len(self.body), _CHUNK_BYTES):
                    chunk = bytes(self.body[start : start + _CHUNK_BYTES])
                    async with asyncio.timeout(_STALLED_S):
                        await send({"type": "http.response.body", "body": chunk, "more_body": True})
                await send({"type": "http.response.body", "body": b""})
        finally:
            self._done()

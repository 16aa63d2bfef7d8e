"""Limits what one of a lane's HTTP listeners can take from the lane.

### Limits of the listeners

A lane's ports `listen` and `offers_listen` each keep at most 64 connections. When another arrives, the lane closes the
oldest connection of the address that has the most, so a flood displaces only itself. A request must be complete within
30 seconds, and the bodies in progress may have 64 MiB together. A list in a message has at most 256 different entries,
and a visit keeps 64 identifiers of each kind.
"""

from typing import Final

from starlette.exceptions import HTTPException
from starlette.requests import ClientDisconnect, Request

from comity._api.runtime.limited_connection import LimitedConnection

MAX_CONNECTIONS: Final = 64
MAX_REQUEST_S: Final = 30
MAX_BUFFERED_BYTES: Final = 64 * 1024 * 1024


class LaneConnection(LimitedConnection):
    max_connections = MAX_CONNECTIONS
    max_request_s = MAX_REQUEST_S


class BodyReader:
    """Reads the request bodies of one listener."""

    def __init__(self) -> None:
        self._buffered = 0

    async def read(self, request: Request, limit: int) -> bytes:
        """Raises HTTPException, which Starlette turns into the response."""
        body = bytearray()
        try:
            async for chunk in request.stream():
                body += chunk
                self._buffered += len(chunk)
                if len(body) > limit:
                    raise HTTPException(413, f"expected at most {limit} bytes\n")
                if self._buffered > MAX_BUFFERED_BYTES:
                    raise HTTPException(503, "too many large requests at once; send it again\n")
        except ClientDisconnect:
            raise HTTPException(400, "the request was not completed\n") from None
        finally:
            self._buffered -= len(body)
        return bytes(body)

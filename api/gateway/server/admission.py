"""Admission control for HTTP requests: decides whether a request gets a slot (`api.gateway.access.capacity`)."""

import asyncio
from collections import deque
from collections.abc import Hashable
from contextlib import suppress

from comity._api.gateway.access.capacity import SlotCounter, client_of
from comity._api.gateway.core import Gateway
from comity._api.gateway.server.fast_path import Message, Receive, Scope
from comity._ledger.statement import MAX_STATEMENT_BYTES

# How long a request without a slot may take to prove that it is from customs.
_PROOF_TIMEOUT_S = 2.0
_STATEMENTS = "/v1/statements"
_READS = ("GET", "HEAD")
_HEALTH = ("/healthz", "/readyz")
# Files in memory. Without them an officer could not open the console.
_CONSOLE = "/console/"
# In `scope["state"]`, for `api.gateway.server.connections`.
ADMITTED = "comity_admitted"


def needs_slot(scope: Scope) -> bool:
    is_console = scope["method"] in _READS and scope["path"].startswith(_CONSOLE)
    return not is_console and scope["path"] not in _HEALTH


def reads_ledger(scope: Scope) -> bool:
    """Return whether the gateway's view of the ledger decides the answer. Validators decide on statements."""
    return needs_slot(scope) and (scope["method"], scope["path"]) != ("POST", _STATEMENTS)


class RequestAdmission:
    """Assigns slots to open HTTP requests, with a reserve for customs."""

    def __init__(self, gateway: Gateway) -> None:
        self._gateway = gateway
        self.places = SlotCounter()

    async def admit(self, scope: Scope, receive: Receive, total: int) -> tuple[Hashable | None, Receive]:
        """Take a slot. Return its holder, or None if no slot is free, and the `receive` to read the body from."""
        # Slow uploads from an address must not stop the reads from it.
        holder: Hashable = (client_of(scope), scope["method"] in _READS)
        if not self.places.has_room(holder, total, self._gateway.config.limits.address_share_percent):
            holder, receive = await self._customs_caller(scope, receive)
            if holder is None or not self.places.has_reserve(holder, total):
                return None, receive
        self.places.take(holder)
        scope.get("state", {})[ADMITTED] = True
        return holder, receive

    async def _customs_caller(self, scope: Scope, receive: Receive) -> tuple[str | None, Receive]:
        customs = self._gateway.customs
        authorization = next((value for name, value in scope["headers"] if name == b"authorization"), None)
        with suppress(TimeoutError):
            async with asyncio.timeout(_PROOF_TIMEOUT_S):
                if authorization is not None:
                    return await customs.token_holder(authorization.decode("latin-1")), receive
                if (scope["method"], scope["path"]) == ("POST", _STATEMENTS):
                    body, receive = await _peek(receive)
                    return await customs.signer(body), receive
        return None, receive


async def _peek(receive: Receive) -> tuple[bytes, Receive]:
    """Read a body as far as one statement goes. Return it, and a `receive` that starts from the beginning again."""
    messages: deque[Message] = deque()
    body = bytearray()
    while len(body) <= MAX_STATEMENT_BYTES:
        messages.append(await receive())
        body += messages[-1].get("body", b"")
        if not messages[-1].get("more_body"):
            break

    async def replay() -> Message:
        return messages.popleft() if messages else await receive()

    return bytes(body), replay

"""Serves the most frequent requests without FastAPI's routing: proofs, tiles and the checkpoint.

Routing and dependency resolution take three quarters of the time of such a request. This module matches the path
directly and calls the same handler.

Guarantees: the response is identical to FastAPI's, including all headers; a test compares the two. Only plain GET
requests without a query string take the fast path. Everything else goes to FastAPI.
"""

import re
from collections.abc import Awaitable, Callable, MutableMapping
from dataclasses import dataclass
from typing import Any

from fastapi import Request
from fastapi.responses import Response

from comity._api.gateway.access.audiences import PARTICIPANTS
from comity._api.gateway.core import Gateway
from comity._api.gateway.routes.callers import Admission
from comity._api.gateway.routes.common import instance_of, problem_response
from comity._api.gateway.routes.log.log import get_log_checkpoint, get_tile
from comity._api.gateway.routes.log.statements import get_proof
from comity._api.protocol.problems import Problem

Scope = MutableMapping[str, Any]
Message = MutableMapping[str, Any]
Receive = Callable[[], Awaitable[Message]]
Send = Callable[[Message], Awaitable[None]]
App = Callable[[Scope, Receive, Send], Awaitable[None]]
Handler = Callable[[Request, Gateway, str], Awaitable[Response]]

CHECKPOINT = "/log/checkpoint"
TILES = "/log/tile/"

_admit_to_proofs = Admission(PARTICIPANTS)
_match_proof = re.compile(r"/v1/statements/([0-9a-f]{64})/proof", re.ASCII).fullmatch


@dataclass(frozen=True, slots=True)
class FastPathOperation:
    """A fast-path handler, with the operation id that labels its metrics."""

    operation_id: str
    answer: Handler


async def _checkpoint(request: Request, gateway: Gateway, _: str) -> Response:
    return await get_log_checkpoint(request, gateway)


async def _proof(request: Request, gateway: Gateway, statement_id: str) -> Response:
    return await get_proof(statement_id, gateway, await _admit_to_proofs(request))


_CHECKPOINT = FastPathOperation("getLogCheckpoint", _checkpoint)
_TILE = FastPathOperation("getTile", get_tile)
_PROOF = FastPathOperation("getProof", _proof)


def operation_of(scope: Scope) -> tuple[FastPathOperation, str] | None:
    """Return the fast-path operation of a request and its path argument, or None if FastAPI should handle it."""
    if scope["type"] != "http" or scope["method"] != "GET" or scope["query_string"] or scope.get("root_path"):
        return None
    path: str = scope["path"]
    if path.startswith(TILES):
        return _TILE, path.removeprefix(TILES)
    if path == CHECKPOINT:
        return _CHECKPOINT, ""
    proof = _match_proof(path)
    return None if proof is None else (_PROOF, proof[1])


class FastPathMiddleware:
    """ASGI middleware that serves frequent requests directly, bypassing FastAPI's router."""

    def __init__(self, app: App, gateway: Gateway) -> None:
        self._app = app
        self._gateway = gateway

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        found = operation_of(scope)
        if found is None:
            await self._app(scope, receive, send)
            return
        operation, about = found
        scope["route"] = operation
        request = Request(scope, receive)
        try:
            response = await operation.answer(request, self._gateway, about)
        except Problem as problem:
            response = problem_response(problem, instance_of(scope))
        await response(scope, receive, send)

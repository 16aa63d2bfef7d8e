"""Refuses calls that need old entries which are still being fetched, so that the gateway asks a colleague."""

import inspect
from collections.abc import Awaitable, Callable
from functools import wraps
from typing import Any

import grpc

from comity._api.protocol.validator_service import OLD_ENTRIES_MISSING
from comity._ledger.chain.gap import OldEntriesMissing

_Handler = Callable[[Any, Any, Any], Awaitable[Any]]


def unavailable_without_old_entries[Service: type](service: Service) -> Service:
    """Make every unary call of a gRPC service end with UNAVAILABLE when it raises `OldEntriesMissing`."""
    for name, handler in list(vars(service).items()):
        if name[0].isupper() and inspect.iscoroutinefunction(handler):
            setattr(service, name, _guarded(handler))
    return service


def _guarded(handler: _Handler) -> _Handler:
    @wraps(handler)
    async def call(self: Any, request: Any, context: Any) -> Any:
        try:
            return await handler(self, request, context)
        except OldEntriesMissing as error:
            await context.abort(grpc.StatusCode.UNAVAILABLE, f"{OLD_ENTRIES_MISSING}{error}")
            raise

    return call

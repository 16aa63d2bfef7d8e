"""Adds to a response what its reader must know, and what no single route can tell: in a header, and in its JSON."""

import json
from contextlib import suppress
from typing import Any

from starlette.datastructures import Headers, MutableHeaders

from comity._api.gateway.core import Gateway
from comity._api.gateway.server import ignored_filters
from comity._api.gateway.server.fast_path import App, Message, Receive, Scope, Send
from comity._api.gateway.upstream.set_aside import MissingRecords, collecting_missing_records
from comity._api.protocol.problems import Problem

SET_ASIDE_HEADER = "Comity-Set-Aside"
HEADERS = (ignored_filters.HEADER, SET_ASIDE_HEADER)


class ResponseNotesMiddleware:
    """ASGI middleware that names the filters that were ignored, and the records that an answer may lack."""

    def __init__(self, app: App, gateway: Gateway) -> None:
        self._app = app
        self._gateway = gateway

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] != "http" or scope["method"] != "GET":
            await self._app(scope, receive, send)
            return
        notes: dict[str, Any] = {}
        start: Message | None = None

        async def noting_send(message: Message) -> None:
            nonlocal start
            if message["type"] == "http.response.start" and message["status"] == 200:
                headers = MutableHeaders(scope=message)
                if ignored := ignored_filters.ignored_in(scope):
                    notes["ignored_filters"] = ignored
                    headers[ignored_filters.HEADER] = ", ".join(ignored)
                records, unnamed = await self._visible(scope, missing)
                if records or unnamed:
                    notes["set_aside"] = records
                    if unnamed:
                        notes["set_aside_unnamed"] = unnamed
                    # The keys could outgrow what a proxy allows in a header.
                    headers[SET_ASIDE_HEADER] = str(len(records) + unnamed)
                if notes and _is_own_json(headers):
                    start = message  # its length is not known yet
                    return
            elif start is not None:
                if not message.get("more_body") and message["body"].startswith(b"{"):
                    document = {**notes, **json.loads(message["body"])}
                    message["body"] = json.dumps(document, separators=(",", ":"), ensure_ascii=False).encode()
                    MutableHeaders(scope=start)["content-length"] = str(len(message["body"]))
                await send(start)
                start = None
            await send(message)

        with collecting_missing_records() as missing:
            await self._app(scope, receive, noting_send)

    async def _visible(self, scope: Scope, missing: MissingRecords) -> tuple[list[str], int]:
        """Return the keys of the missing records that the caller may see, and how many others may be missing."""
        if not missing.keys:
            return [], 0
        access = self._gateway.access
        may_see: dict[str, bool] = {}
        with suppress(Problem):
            caller = await access.authenticate(Headers(scope=scope).get("authorization"))
            for key in sorted(missing.keys):
                contract, _, subject = key.partition("/")
                # The error that has set the record aside may strike here too.
                with self._gateway.unreadable.skipping(key):
                    may_see[key] = caller.sees_all or await access.may_see_record(caller, contract, subject)
        # Those that could not be checked are counted, but not named.
        unchecked = missing.keys - may_see.keys()
        return [key for key in may_see if may_see[key]], missing.unnamed + len(unchecked)


def _is_own_json(headers: MutableHeaders) -> bool:
    """Return whether a body may be changed. A stored file must keep its bytes, even if it is JSON."""
    has_strong_tag = headers.get("etag", "").startswith('"')
    is_file = has_strong_tag or any(name in headers for name in ("content-disposition", "content-encoding"))
    return headers.get("content-type") == "application/json" and not is_file

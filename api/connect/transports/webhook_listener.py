"""Receives signed webhooks, as Standard Webhooks specifies them (symmetric signatures, `v1`)."""

import asyncio
import logging
import sqlite3
import threading
from collections.abc import Callable

import standardwebhooks
import uvicorn
from starlette.applications import Starlette
from starlette.requests import ClientDisconnect, Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from comity._api.connect.config import Listener
from comity._api.connect.inputs.inbox import SenderIds
from comity._api.documents.formats.interface import MAX_FILE_BYTES
from comity._api.runtime.limited_connection import LimitedConnection
from comity._api.runtime.listeners import bind_listeners, close_listeners

MAX_WEBHOOK_CONNECTIONS = 32
_TIMEOUT_S = 30.0
_BATCH_MEDIA_TYPE = "application/cloudevents-batch"

_log = logging.getLogger("comity.api.connect._transports.webhook_listener")


def _problem(status: int, detail: str) -> Response:
    return JSONResponse({"status": status, "detail": detail}, status, media_type="application/problem+json")


class _WebhookConnection(LimitedConnection):
    max_connections = MAX_WEBHOOK_CONNECTIONS
    max_request_s = 2 * _TIMEOUT_S  # so that a late body still gets its 408


class WebhookListener:
    """Answers 202, at any path, once `accept` has stored a message. Creating it raises OSError if it cannot listen."""

    def __init__(self, listener: Listener, accept: Callable[[str, bytes, SenderIds], object]) -> None:
        self._verifiers = [standardwebhooks.Webhook(secret) for secret in listener.secrets]
        self._accept = accept
        config = uvicorn.Config(
            Starlette(routes=[Route("/{path:path}", self._receive, methods=["POST"])]),
            loop="asyncio",
            http=_WebhookConnection,
            ws="none",
            lifespan="off",
            log_config=None,
            access_log=False,
            server_header=False,
            # Connections never reach this limit. It bounds the messages that still wait for the disk.
            limit_concurrency=MAX_WEBHOOK_CONNECTIONS + 1,
            timeout_graceful_shutdown=5,
            ssl_certfile=listener.certificate,
            ssl_keyfile=listener.certificate_key,
        )
        config.load()
        self._server = uvicorn.Server(config)
        self._sockets = bind_listeners(listener.host, listener.port)
        self._thread = threading.Thread(target=self._server.run, args=(self._sockets,), daemon=True)

    def start(self) -> None:
        self._thread.start()

    def close(self) -> None:
        self._server.should_exit = True
        if self._thread.is_alive():
            self._thread.join()
        close_listeners(self._sockets)

    async def _receive(self, request: Request) -> Response:
        if "webhook-signature" not in request.headers:
            return _problem(401, "expected the headers webhook-id, webhook-timestamp and webhook-signature")
        body = bytearray()
        try:
            async with asyncio.timeout(_TIMEOUT_S):
                async for chunk in request.stream():
                    body += chunk
                    if len(body) > MAX_FILE_BYTES:
                        return _problem(413, f"expected at most {MAX_FILE_BYTES} bytes")
        except TimeoutError, ClientDisconnect:
            return _problem(408, "the body did not arrive")
        headers = dict(request.headers)
        if fault := self._signature_fault(bytes(body), headers):
            return _problem(401, fault)
        if request.headers.get("content-type", "").lower().startswith(_BATCH_MEDIA_TYPE):
            return _problem(415, "expected one CloudEvent, got a batch: post each as a message of its own")
        ids = SenderIds.of(headers["webhook-id"], headers)
        try:
            await asyncio.to_thread(self._accept, ids.transport, bytes(body), ids)
        except (OSError, sqlite3.Error) as error:
            _log.error("a webhook cannot be stored, and is answered with 503: %s", error)
            return _problem(503, "the message cannot be stored now: send it again")
        return Response(status_code=202)

    def _signature_fault(self, body: bytes, headers: dict[str, str]) -> str:
        fault = ""
        for verifier in self._verifiers:
            try:
                verifier.verify(body, headers, json_parse=False)
            except standardwebhooks.WebhookVerificationError as error:
                fault = str(error).lower()
            else:
                return ""
        return fault

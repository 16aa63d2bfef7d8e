"""Signed webhooks in both directions, as Standard Webhooks specifies them (symmetric signatures, `v1`)."""

from __future__ import annotations

import asyncio
import datetime
import socket
import ssl
import threading
from collections.abc import Callable
from urllib.parse import quote

import httpx
import standardwebhooks
import uvicorn
from starlette.applications import Starlette
from starlette.requests import ClientDisconnect, Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from comity.api.connect._config import Listener, Webhook
from comity.api.connect._errors import BadMessageError, NotTakenError
from comity.api.connect._message import Message
from comity.api.formats.interface import MAX_FILE_BYTES
from comity.api.runtime.proxies import httpx_mounts

MAX_WEBHOOK_CONNECTIONS = 32
_TIMEOUT_S = 30.0
_ANSWER_BYTES = 4096
# These say that the message itself is wrong. Any other status may be a fault of the receiver or of the settings.
_REFUSALS = (400, 413, 415, 422)
# What CloudEvents lets an HTTP header have without percent-encoding.
_HEADER_SAFE = "!#$&'()*+,-./:;<=>?@[\\]^_`{|}~"


class WebhookSender:
    """Redirects are not followed: opened content goes to the configured address only."""

    def __init__(self, webhook: Webhook) -> None:
        self._url = webhook.url
        self._signers = [standardwebhooks.Webhook(secret) for secret in webhook.secrets]
        verify = True if webhook.ca_certificate is None else ssl.create_default_context(cafile=webhook.ca_certificate)
        self._http = httpx.Client(timeout=_TIMEOUT_S, verify=verify, mounts=httpx_mounts(webhook.url))

    def send(self, message: Message) -> None:
        now = datetime.datetime.now(datetime.UTC)
        headers = {
            **{name: quote(value, _HEADER_SAFE) for name, value in message.headers().items()},
            "content-type": message.media_type,
            "accept-encoding": "identity",
            "webhook-id": message.id,
            "webhook-timestamp": str(int(now.timestamp())),
            "webhook-signature": " ".join(each.sign(message.id, now, message.body) for each in self._signers),
        }
        status, text = self._request("POST", headers, message.body)
        if status == 409 or 200 <= status < 300:  # receivers answer 409 for an id that they have already
            return
        if status in _REFUSALS:
            raise BadMessageError(f"the receiver answered {status}: {text}")
        raise NotTakenError(f"the receiver answered {status}: {text}")

    def probe(self) -> None:
        """Raise OSError unless something answers at the address. No message is sent."""
        self._request("OPTIONS", {}, b"")

    def _request(self, method: str, headers: dict[str, str], body: bytes) -> tuple[int, str]:
        try:
            with self._http.stream(method, self._url, headers=headers, content=body) as response:
                answer = b""
                for chunk in response.iter_raw():
                    answer += chunk
                    if len(answer) > _ANSWER_BYTES:
                        break
                return response.status_code, " ".join(answer.decode(errors="replace").split())[:300]
        except httpx.HTTPError as error:
            raise ConnectionError(f"the receiver cannot be reached: {error or type(error).__name__}") from error

    def keep_alive(self) -> None:
        """HTTP reconnects by itself."""

    def close(self) -> None:
        self._http.close()


def _problem(status: int, detail: str) -> Response:
    return JSONResponse({"status": status, "detail": detail}, status, media_type="application/problem+json")


class WebhookListener:
    """Answers 202 once `accept` has stored a message. Creating it raises OSError if it cannot listen."""

    def __init__(self, listener: Listener, accept: Callable[[str, bytes], object]) -> None:
        self._verifiers = [standardwebhooks.Webhook(secret) for secret in listener.secrets]
        self._accept = accept
        config = uvicorn.Config(
            Starlette(routes=[Route("/", self._receive, methods=["POST"])]),
            loop="asyncio",
            lifespan="off",
            log_config=None,
            access_log=False,
            server_header=False,
            limit_concurrency=MAX_WEBHOOK_CONNECTIONS,
            timeout_graceful_shutdown=5,
            ssl_certfile=listener.certificate,
            ssl_keyfile=listener.certificate_key,
        )
        config.load()
        self._server = uvicorn.Server(config)
        family = socket.AF_INET6 if ":" in listener.host else socket.AF_INET
        self._socket = socket.create_server((listener.host, listener.port), family=family)
        self._thread = threading.Thread(target=self._server.run, args=([self._socket],), daemon=True)

    def start(self) -> None:
        self._thread.start()

    def close(self) -> None:
        self._server.should_exit = True
        if self._thread.is_alive():
            self._thread.join()
        self._socket.close()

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
        except (TimeoutError, ClientDisconnect):
            return _problem(408, "the body did not arrive")
        if fault := self._signature_fault(bytes(body), dict(request.headers)):
            return _problem(401, fault)
        await asyncio.to_thread(self._accept, request.headers["webhook-id"], bytes(body))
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

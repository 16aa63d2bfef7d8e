"""Sends signed webhooks, as Standard Webhooks specifies them (symmetric signatures, `v1`)."""

from __future__ import annotations

import datetime
import ssl
from urllib.parse import quote

import httpx
import standardwebhooks

from comity.api.connect._config import Webhook
from comity.api.connect._errors import BadMessageError, NotTakenError
from comity.api.connect._message import Message
from comity.api.runtime.proxies import httpx_mounts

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

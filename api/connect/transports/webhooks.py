"""Sends signed webhooks, as Standard Webhooks specifies them (symmetric signatures, `v1`)."""

import datetime
import time
from contextlib import suppress
from email.utils import parsedate_to_datetime
from urllib.parse import quote

import httpx
import standardwebhooks

from comity._api.connect.config import Webhook
from comity._api.connect.errors import GoneError, NotTakenError, RefusedError, RetryAfterError
from comity._api.connect.message import Message
from comity._api.runtime.http_clients import remote_client
from comity._api.runtime.tls import Ciphers

_TIMEOUT_S = 30.0
_ANSWER_BYTES = 4096
# These say that the message itself is wrong. Any other status may be a fault of the receiver or of the settings.
_REFUSALS = (400, 413, 415, 422)
# With these, `Retry-After` is about the receiver, and not about one message.
_OVERLOADED = (429, 502, 503, 504)
_LONGEST_PAUSE_S = 86_400
_NOT_CONNECTED = (httpx.ConnectError, httpx.ConnectTimeout, httpx.ProxyError)
# What CloudEvents lets an HTTP header have without percent-encoding.
_HEADER_SAFE = "!#$&'()*+,-./:;<=>?@[\\]^_`{|}~"


def _retry_after_s(headers: httpx.Headers) -> float:
    """Return the pause that `Retry-After` asks for (RFC 9110, 10.2.3), or 0."""
    text = headers.get("retry-after", "").strip()
    if text.isascii() and text.isdigit():
        return min(float(text), _LONGEST_PAUSE_S)
    try:
        until = parsedate_to_datetime(text)
    except ValueError, OverflowError:
        return 0.0
    return min(max(until.replace(tzinfo=until.tzinfo or datetime.UTC).timestamp() - time.time(), 0), _LONGEST_PAUSE_S)


class WebhookSender:
    """Redirects are not followed: opened content goes to the configured address only."""

    def __init__(self, webhook: Webhook) -> None:
        self._url = webhook.url
        self._delivered_on_409 = webhook.delivered_on_409
        self._signers = [standardwebhooks.Webhook(secret) for secret in webhook.secrets]
        self._http = remote_client(
            httpx.Client,
            webhook.url,
            timeout=_TIMEOUT_S,
            verify=webhook.ca_certificate or True,
            ciphers=Ciphers.COMPATIBLE,
        )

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
        try:
            status, pause_s, text = self._request("POST", headers, message.body)
        except httpx.HTTPError as error:
            # It accepted the connection, so it may fail on this message alone.
            raise NotTakenError(f"the receiver gave no answer: {str(error) or type(error).__name__}") from error
        if 200 <= status < 300 or (status == 409 and self._delivered_on_409):
            return
        reason = f"the receiver answered {status}: {text}"
        if status == 410:
            raise GoneError(f"{reason} (the output pauses for an hour, or until a restart)")
        if pause_s:
            raise RetryAfterError(f"{reason} (retry after {pause_s:.0f} s)", pause_s, of_all=status in _OVERLOADED)
        raise (RefusedError if status in _REFUSALS else NotTakenError)(reason)

    def probe(self) -> None:
        """Raise OSError unless something answers at the address. No message is sent, so the secret stays untested."""
        try:
            status, _, _ = self._request("OPTIONS", {}, b"")
        except httpx.HTTPError as error:
            raise ConnectionError(f"the receiver gave no answer: {str(error) or type(error).__name__}") from error
        if status == 410:
            raise OSError("the receiver answered 410: it wants no more messages")
        if status in (301, 308):
            raise OSError(f"the receiver answered {status}, and redirects are not followed: give its new address")

    def _request(self, method: str, headers: dict[str, str], body: bytes) -> tuple[int, float, str]:
        """Return the status, the pause that the receiver asks for, and the beginning of its text."""
        try:
            with self._http.stream(method, self._url, headers=headers, content=body) as response:
                answer, until_s = b"", time.monotonic() + _TIMEOUT_S
                with suppress(httpx.HTTPError):  # the status counts, even if the text breaks off
                    for chunk in response.iter_raw():
                        answer += chunk
                        if len(answer) > _ANSWER_BYTES or time.monotonic() > until_s:
                            break
                text = " ".join(answer.decode(errors="replace").split())[:300]
                return response.status_code, _retry_after_s(response.headers), text
        except _NOT_CONNECTED as error:
            raise ConnectionError(f"the receiver cannot be reached: {str(error) or type(error).__name__}") from error

    def keep_alive(self) -> None:
        """HTTP reconnects by itself."""

    def close(self) -> None:
        self._http.close()

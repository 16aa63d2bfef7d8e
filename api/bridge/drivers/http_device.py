"""Sends a configured HTTP request to a barrier or a sign.

## A barrier or a sign over HTTP

| key of `barrier` or `sign` | meaning |
| --- | --- |
| `url` | the address of the command |
| `preset`, `channel` | `hikvision` or `dahua` for a camera's relay, and its channel (1). `url` then has no path |
| `method`, `body`, `content_type` | by default a `POST` of `open`. A `GET` has no body |
| `username`, `password_file`, `login` | the login, which is `digest` (the default) or `basic` |
| `expect` | a text that a successful answer must contain |
| `answers` | false for a relay that hangs up without an answer |
| `check_url` | an address that moves nothing, at which `comity bridge check` tries the login |
| `go`, `wait`, `aside`, `back_out` | for a sign: the words that replace `{state}` in `url` and `body` |

- **A device is reached directly**, whatever proxy the machine has.
- **A refused login** is tried once more, and then alerts the officers. The lane sends nothing for ten minutes, because
  cameras lock an account after a few failures. Correct the password file, and restart the lane.
- **A command whose answer was lost** is never repeated, because a second opening could let the next truck through. The
  officers are asked to look at the barrier. The same applies over MQTT and OPC UA, and after an HTTP redirect or the
  status 500, 502 or 504.
- **A command that broke off before its Digest login** is repeated, and a device that needs no login could then open
  twice. So set `username` only if the device demands it.
- **A sign** shows [the instruction](docs/reference/lanes.md#instructions) of the first truck, and `go` only until that
  truck moves. If you configure no text for `aside` and `back_out`, it shows `wait` for them, which suits a traffic
  light. In a text, `{place}` is replaced by the place to which the truck is sent. A faulty sign is reported, and delays
  nobody.
- **A lane that stops** sets its sign to `wait`. While running, it repeats any state but `wait` every two seconds, so
  that the sign can [fall back by itself](docs/guides/equipment.md#connect-a-side-exit-a-sign-and-a-dispatch-system)
  after a power cut.
"""

import asyncio
import re
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Annotated, Any, Final
from urllib.parse import urlsplit

import httpx

from comity._api.bridge.drivers.command_errors import AnswerLost, BarrierFailed, LoginRefused
from comity._api.runtime.http_clients import local_client
from comity._api.runtime.name_lookup import LOOKUP_TIMEOUT_S, connect_by_name, reason_of
from comity._api.runtime.redaction import redact
from comity._api.runtime.settings import Matches, OneOf
from comity._api.runtime.tls import Ciphers, tls_context

RESPONSE_TIMEOUT_S: Final = 5.0
_ANSWER_BYTES_READ: Final = 64 * 1024
_NOT_SENT: Final = (httpx.ConnectError, httpx.ConnectTimeout, httpx.InvalidURL)
_UNCERTAIN: Final = (httpx.codes.INTERNAL_SERVER_ERROR, httpx.codes.BAD_GATEWAY, httpx.codes.GATEWAY_TIMEOUT)
_STALE: Final = re.compile(r'\bstale\s*=\s*"?true', re.IGNORECASE)


class _StaleNonce(BarrierFailed):
    """The password was right, and the challenge had expired (RFC 7616, section 3.3)."""


@dataclass(frozen=True, slots=True)
class HttpCommand:
    """One request to a device, and the answer that confirms it."""

    url: str
    method: Annotated[str, OneOf(("GET", "POST", "PUT", "PATCH"))] = "POST"
    body: str = "open"
    content_type: Annotated[str, Matches(r"[!-~]+(?: [!-~]+)*", "a media type, such as application/json")] = ""
    username: str = ""
    password: str = field(default="", repr=False)
    login: Annotated[str, OneOf(("digest", "basic"))] = "digest"
    expect: str = ""
    answers: bool = True
    check_url: str = ""

    async def send(self) -> None:
        """Raises BarrierFailed."""
        try:
            await self._send_once()
        except LoginRefused, _StaleNonce:  # the device has done nothing, and may only have been busy
            await self._send_once()

    async def _send_once(self) -> None:
        requests: list[httpx.Request] = []
        try:
            async with asyncio.timeout(LOOKUP_TIMEOUT_S + 3 * RESPONSE_TIMEOUT_S):  # a login takes two requests
                response, answer = await self._exchange(requests)
        except _NOT_SENT as error:
            raise BarrierFailed(self._about(f"cannot be reached: {str(error) or 'no answer'}")) from error
        except (httpx.HTTPError, TimeoutError) as error:
            if not self.answers:
                return
            if self.username and not any("authorization" in request.headers for request in requests):
                raise BarrierFailed(self._about("gave no answer before the login")) from error
            raise AnswerLost(self._about("gave no answer")) from error
        except (KeyError, ValueError, NotImplementedError) as error:
            raise LoginRefused(self._about("asks for a kind of Digest login that is not supported")) from error
        status = f"answers {response.status_code} {response.reason_phrase}"
        if response.status_code in (httpx.codes.UNAUTHORIZED, httpx.codes.FORBIDDEN):
            challenge = response.headers.get("www-authenticate", "")
            if self.username and _STALE.search(challenge):
                raise _StaleNonce(self._about(f"{status}: its Digest challenge has expired"))
            scheme = challenge.partition(" ")[0].lower()
            hint = f', with login = "{scheme}"' if scheme in ("basic", "digest") else ""
            raise LoginRefused(self._about(f"{status}: set the right `username` and `password_file`{hint}"))
        if response.is_redirect or response.status_code in _UNCERTAIN:
            raise AnswerLost(self._about(status))
        if not response.is_success:
            raise BarrierFailed(self._about(status))
        if self.expect not in answer:
            raise BarrierFailed(self._about(f"answers {answer[:200]!r}, which lacks {self.expect!r}"))

    async def _exchange(self, requests: list[httpx.Request]) -> tuple[httpx.Response, str]:
        """Each request is added to `requests` before it is sent."""

        async def note(request: httpx.Request) -> None:
            requests.append(request)

        scheme = httpx.DigestAuth if self.login == "digest" else httpx.BasicAuth
        auth = scheme(self.username, self.password) if self.username else None
        headers = {"Content-Type": self.content_type} if self.content_type else {}
        content, answer = None if self.method == "GET" else self.body, b""
        try:
            client = local_client(self.url, auth=auth, timeout=RESPONSE_TIMEOUT_S, event_hooks={"request": [note]})
        except OSError as error:  # the file of `SSL_CERT_FILE` cannot be read
            raise httpx.ConnectError(str(error)) from error
        async with (
            client,
            client.stream(self.method, self.url, content=content, headers=headers) as response,
        ):
            if self.expect and response.is_success:
                async for chunk in response.aiter_bytes():
                    if len(answer := answer + chunk) >= _ANSWER_BYTES_READ:
                        break
            return response, answer.decode(errors="replace")

    async def probe(self) -> bool:
        """Return whether `check_url` has demanded and accepted the login. Raises BarrierFailed.

        Without that address it only connects, because simple relays act on any request.
        """
        if self.check_url:
            query = replace(self, url=self.check_url, method="GET", expect="", answers=True)
            await query._send_once()
            if not self.username:
                return False
            try:
                await replace(query, username="")._send_once()
            except LoginRefused:
                return True
            return False
        url = urlsplit(self.url)
        host = url.hostname or ""
        is_tls = url.scheme == "https"
        try:
            context = tls_context(None, Ciphers.COMPATIBLE) if is_tls else None
            tls: dict[str, Any] = {"ssl": context, "server_hostname": host} if is_tls else {}
            connect = partial(asyncio.open_connection, port=url.port or (443 if is_tls else 80), **tls)
            _, writer = await connect_by_name(host, connect, RESPONSE_TIMEOUT_S)
        except OSError as error:
            raise BarrierFailed(self._about(f"cannot be reached: {reason_of(error)}")) from error
        writer.close()
        with suppress(OSError):
            await writer.wait_closed()
        return False

    def _about(self, reason: str) -> str:
        return redact(f"{self.url} {reason}")


@dataclass(frozen=True, slots=True)
class Sign:
    go: HttpCommand
    wait: HttpCommand
    aside: HttpCommand
    back_out: HttpCommand


# The addresses are relative to the camera's.
RELAY_PRESETS: Final = {
    "hikvision": HttpCommand(
        "/ISAPI/Parking/channels/{channel}/barrierGate",
        "PUT",
        '<?xml version="1.0" encoding="UTF-8"?><BarrierGate><ctrlMode>open</ctrlMode></BarrierGate>',
        "application/xml",
        expect="<statusCode>1</statusCode>",
        check_url="/ISAPI/System/deviceInfo",
    ),
    "dahua": HttpCommand(
        "/cgi-bin/trafficSnap.cgi?action=openStrobe&channel={channel}&info.openType=Normal",
        "GET",
        expect="OK",
        check_url="/cgi-bin/magicBox.cgi?action=getDeviceType",
    ),
}

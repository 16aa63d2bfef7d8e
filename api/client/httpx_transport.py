"""The httpx settings that `Client` and `AsyncClient` share: timeouts, and conversion of responses and errors."""

import ssl

import httpx

from comity._api.client import exchange
from comity._api.client.exchange import NoReply, Reply, UnexpectedAnswer, Unreachable

REQUEST_TIMEOUT_S = 75.0
SLOW_REQUEST_TIMEOUT_S = 3_600.0
CONNECT_TIMEOUT_S = 5.0
EVENTS_SILENCE_MAX_S = 60.0


def request_timeout() -> httpx.Timeout:
    return httpx.Timeout(REQUEST_TIMEOUT_S, connect=CONNECT_TIMEOUT_S)


def slow_request_timeout() -> httpx.Timeout:
    return httpx.Timeout(SLOW_REQUEST_TIMEOUT_S, connect=CONNECT_TIMEOUT_S)


def stream_timeout() -> httpx.Timeout:
    return httpx.Timeout(EVENTS_SILENCE_MAX_S, connect=CONNECT_TIMEOUT_S)


def reply_of(response: httpx.Response, content: bytes) -> Reply:
    return Reply(response.status_code, {name.lower(): value for name, value in response.headers.items()}, content)


def no_reply_of(error: httpx.HTTPError) -> NoReply:
    """Convert a retryable httpx error to `NoReply`. Raise `Unreachable` for a bad URL or an untrusted TLS
    certificate.
    """
    if isinstance(error, httpx.UnsupportedProtocol):
        raise Unreachable(f"the address of a gateway begins with https:// or http://: {error}") from error
    cause: BaseException | None = error
    while cause is not None:
        if isinstance(cause, ssl.SSLCertVerificationError):
            raise Unreachable(f"the gateway's certificate is not trusted: {cause.strerror or cause}") from error
        cause = cause.__cause__ or cause.__context__
    return NoReply(error)


def too_large() -> UnexpectedAnswer:
    return UnexpectedAnswer(f"answer is larger than {exchange.ANSWER_MAX_BYTES} bytes")

"""The exceptions of the HTTP and gRPC clients, and the mapping from problem documents to them.

## Errors

All of these are in `comity.client`. If an error has a `receipt`, the statement was recorded: do not sign it again.

| exception | do |
| --- | --- |
| `Unreachable`, `Unavailable`, `GatewayDown`, `Overloaded` | The statement stays queued. Repeat a read. |
| `PayloadError` | Correct the field that it names. Nothing was signed. |
| `Misuse`, `Malformed` | Correct the argument or the file that it names. Nothing was sent. |
| `RejectedStatement` | Read its message, and the advice for its [outcome](docs/reference/outcomes.md). |
| `MalformedStatement`, `UntrueStatement` | Fix the program that signs. |
| `NotAuthenticated` | Check the id, the enrolment, and that the trust file is of this gateway's authority. |
| `NotFound` | It does not exist, or you may not see it. |
| `NotFinal`, `NotCopied` | Try again shortly. |
| another `ProblemError` | Look up its [`code`](docs/reference/http.md#problems). |
| `UntrueAnswer`, `UnexpectedAnswer` | Distrust this gateway, and tell its operator. |
"""

from collections.abc import Mapping
from typing import Any

from comity._api.client.receipt import Receipt
from comity._api.protocol.problems import code_of

# The type of a problem that did not come from a gateway, for example from a proxy.
NON_GATEWAY_PROBLEM_TYPE = "about:blank"


class ClientError(Exception):
    """Base class of the exceptions that the clients raise.

    `receipt` is set if a connection's call failed after its statement was recorded. Do not sign that statement again.
    """

    receipt: Receipt | None = None

    def __reduce__(self) -> tuple[Any, ...]:
        # By default a process pool would call the constructor with only the message.
        return _restored, (type(self), self.args), self.__dict__


def _restored(cls: type[ClientError], args: tuple[Any, ...]) -> ClientError:
    return cls.__new__(cls, *args)


class Unreachable(ClientError):
    """The gateway did not respond. `__cause__` is the last connection failure, if there was one."""


class ClientClosed(Unreachable, RuntimeError):
    """The client was closed before the request ended. It is a RuntimeError too, as that of httpx is."""


class UnexpectedAnswer(ClientError):
    """The response is malformed: it does not follow the gateway's API."""


class WebPage(UnexpectedAnswer):
    """A captive portal or another server has answered in the place of the gateway."""


class UntrueAnswer(UnexpectedAnswer):
    """The response contradicts the signed bytes in it, or does not match the request.

    It is never retried, because the gateway is faulty or dishonest.
    """


class ProblemError(ClientError):
    """The gateway responded with a problem document (RFC 9457).

    `code` is the last part of the problem type in snake case, `status` the HTTP status, `detail` the explanation and
    `document` the whole problem. `retry_after_s` is the delay that the gateway requested, or None.
    """

    _gateway_time_s: float | None = None  # the `Date` of the response

    def __init__(self, code: str, document: Mapping[str, Any], retry_after_s: float | None = None) -> None:
        self.code = code
        self.document = dict(document)
        self.status = _number(document.get("status"))
        self.detail = str(document.get("detail") or document.get("title") or code)
        self.retry_after_s = retry_after_s
        super().__init__(f"{code}: {self.detail}")


class MalformedStatement(ProblemError):
    """The submitted bytes are not a well-formed statement, or exceed the size limit."""


class UntrueStatement(ProblemError):
    """The statement failed verification, for example because its signature is invalid."""


class RejectedStatement(ProblemError):
    """A contract rejected the statement. `outcome_code` and `outcome` identify the rule."""

    @property
    def outcome_code(self) -> int:
        """The number of the outcome, which never changes."""
        return _number(self.document.get("outcome_code"))

    @property
    def outcome(self) -> str:
        """The name of the outcome."""
        return str(self.document.get("outcome", ""))


class NotAuthenticated(ProblemError):
    """The access token is missing, has expired, or was not signed by a valid key."""


class NotFound(ProblemError):
    """The resource does not exist, or the caller may not see it."""


class NotCopied(NotFound):
    """The caller may read the file, but it has not reached this gateway yet."""


class NotFinal(ProblemError):
    """The statement is committed, but both authorities (or the requested extra cosigners) have not yet cosigned it."""


class Overloaded(ProblemError):
    """The gateway received too many requests. Retry after `retry_after_s` seconds."""


class Unavailable(ProblemError):
    """The service is temporarily unavailable. `missing_authorities` names any authority whose absence is the cause."""

    @property
    def missing_authorities(self) -> tuple[str, ...]:
        """The authorities that could not be reached; may be empty."""
        named = self.document.get("missing_authorities")
        return tuple(map(str, named)) if isinstance(named, list | tuple) else ()


class GatewayDown(Unavailable):
    """A proxy responded, but the gateway behind it is down."""


_BY_CODE: dict[str, type[ProblemError]] = {
    "not_found": NotFound,
    "attachment_not_copied": NotCopied,
    "not_final": NotFinal,
    "not_further_cosigned": NotFinal,
    "bad_signature": UntrueStatement,
    "untrue_statement": UntrueStatement,
    "too_large": MalformedStatement,
    "malformed_statement": MalformedStatement,
    "malformed_cbor": MalformedStatement,
    "non_canonical_cbor": MalformedStatement,
    "unsupported_cbor": MalformedStatement,
    "wrong_tag": MalformedStatement,
    "unknown_algorithm": MalformedStatement,
    "bad_header": MalformedStatement,
    "bad_content_type": MalformedStatement,
    "bad_kid": MalformedStatement,
    "bad_claims": MalformedStatement,
    "unprotected_not_empty": MalformedStatement,
    "bad_payload": MalformedStatement,
    "bad_signature_spelling": MalformedStatement,
}
_BY_STATUS: dict[int, type[ProblemError]] = {401: NotAuthenticated, 404: NotFound, 429: Overloaded}
# What a proxy returns while the gateway behind it is stopped or does not respond.
_PROXY_STATUSES = (502, 503, 504)


def error_of(document: Mapping[str, Any], retry_after_s: float | None = None) -> ProblemError:
    """Return the exception for a problem document, chosen by its outcome code, its type, or else its status.

    An otherwise unknown problem with status 500 or above is a server failure, not a refusal: `Unavailable`.
    """
    code = code_of(str(document.get("type") or NON_GATEWAY_PROBLEM_TYPE))
    status = _number(document.get("status"))
    cls = RejectedStatement if "outcome_code" in document else _BY_CODE.get(code)
    if cls is None and status in _PROXY_STATUSES and code == NON_GATEWAY_PROBLEM_TYPE:
        cls = GatewayDown
    if cls is None:
        cls = _BY_STATUS.get(status, Unavailable if status >= 500 else ProblemError)
    return cls(code, document, retry_after_s)


def _number(value: object) -> int:
    """Return an integer member, or 0: in a proxy's problem document it may be missing or of another type."""
    return value if isinstance(value, int) else 0

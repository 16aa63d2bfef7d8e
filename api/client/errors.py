"""What can go wrong between a program and a gateway: one tree of exceptions for the HTTP and the gRPC client.

`api.client.http` has them all by name; `error_of` makes the right one of a problem document.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from comity.api.problems import code_of

# The type of a problem that is told in no gateway's words.
FOREIGN = "about:blank"


class ClientError(Exception):
    """Base of everything that the clients raise on purpose."""


class Unreachable(ClientError):
    """No answer could be had; the last failure is the cause."""


class UnexpectedAnswer(ClientError):
    """An answer that is not one of this interface's."""


class UntrueAnswer(UnexpectedAnswer):
    """An answer that contradicts the signed bytes in it, or is about something else than was asked.

    Not tried again: a gateway that says such a thing is broken, or lies.
    """


class ProblemError(ClientError):
    """The gateway answered with a problem document. `code` is its type's last part, in snake case."""

    def __init__(self, code: str, document: Mapping[str, Any], retry_after_s: float | None = None) -> None:
        self.code = code
        self.document = dict(document)
        self.status = _number(document.get("status"))
        self.detail = str(document.get("detail") or document.get("title") or code)
        self.retry_after_s = retry_after_s
        super().__init__(f"{code}: {self.detail}")


class MalformedStatement(ProblemError):
    """The bytes are not a statement, or too large for one."""


class UntrueStatement(ProblemError):
    """The statement makes a claim that does not hold, such as its signature."""


class RejectedStatement(ProblemError):
    """The contracts said no; `outcome_code` and `outcome` say which rule."""

    @property
    def outcome_code(self) -> int:
        return _number(self.document.get("outcome_code"))

    @property
    def outcome(self) -> str:
        return str(self.document.get("outcome", ""))


class NotAuthenticated(ProblemError):
    """The token is missing, over, or not of a key that counts."""


class NotFound(ProblemError):
    """Nothing there that the caller may see."""


class NotCopied(NotFound):
    """The caller may read the file, but it has not reached this gateway yet."""


class NotFinal(ProblemError):
    """Committed, but not cosigned by both authorities yet, or not by the further cosigners that were asked for."""


class Overloaded(ProblemError):
    """Too much at once; come again after `retry_after_s`."""


class Unavailable(ProblemError):
    """Not now; `missing_authorities` names who is absent, if that is why."""

    @property
    def missing_authorities(self) -> tuple[str, ...]:
        named = self.document.get("missing_authorities")
        return tuple(map(str, named)) if isinstance(named, list | tuple) else ()


class GatewayAway(Unavailable):
    """A proxy answers, and no gateway behind it."""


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
# What a proxy says in its own words while the gateway behind it is stopped, or does not answer.
_PROXY_STATUSES = (502, 503, 504)


def error_of(document: Mapping[str, Any], retry_after_s: float | None = None) -> ProblemError:
    """The exception of a problem document: by its type, then by what it carries, then by its status.

    Every status from 500 on is a failure over there, and never a no to what was asked: Unavailable.
    """
    code = code_of(str(document.get("type") or FOREIGN))
    status = _number(document.get("status"))
    cls = RejectedStatement if "outcome_code" in document else _BY_CODE.get(code)
    if cls is None and status in _PROXY_STATUSES and code == FOREIGN:
        cls = GatewayAway
    if cls is None:
        cls = _BY_STATUS.get(status, Unavailable if status >= 500 else ProblemError)
    return cls(code, document, retry_after_s)


def _number(value: object) -> int:
    """Of a problem that a proxy has made, any member may be missing, or of another type."""
    return value if isinstance(value, int) else 0

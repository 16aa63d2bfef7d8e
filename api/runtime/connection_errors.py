"""Says in plain words why a node cannot be reached, and limits how often this is logged.

gRPC has one status code for all such errors, and a text of its own. This module recognises the usual texts, and says
what to check. These words have no address, so everybody may see them. The log has the address and gRPC's text.
"""

from __future__ import annotations

from typing import Any, Final

import grpc
import grpc.aio

# So often the same reason is told again.
TOLD_AGAIN_S: Final = 60.0
# A peer may say why it refuses, in words of its own: so much of it is shown, and so many different ones a minute.
MAX_REASON_CHARS: Final = 300
MAX_REASONS: Final = 8
UNKNOWN: Final = "no connection; the log has the reason"

_AT_ONCE: Final = "it ends connections at once: it is stopping, or does not believe the certificate of this side"
# What gRPC's text has in it, and what that means. The first that is found counts.
_MEANINGS: Final = (
    ("Connection refused", "connection refused: nothing listens at its address"),
    ("errors resolving", "its host name does not resolve"),
    ("certificate has expired", "its certificate has ended"),
    ("certificate is not yet valid", "its certificate is not valid yet: a clock is wrong"),
    ("Hostname Verification Check failed", "somebody else answers at its address: the certificate has another name"),
    ("certificate", "its certificate is not of the CA that is believed here"),
    ("WRONG_VERSION_NUMBER", "something else answers at its address: it speaks no TLS"),
    ("Tls handshake failed", "something else answers at its address: no TLS connection"),
    ("Socket closed", _AT_ONCE),
    ("Cancelling all calls", "it is stopping"),
    ("ended the stream", "it has ended the connection"),
    ("Connection reset", _AT_ONCE),
    ("unreachable", "there is no way to its address"),
    ("No route to host", "there is no way to its address"),
    ("handshaker shutdown", "no answer from its address: a firewall on the way, or a wrong address"),
    ("timed out", "no answer from its address: a firewall on the way, or a wrong address"),
    ("Deadline Exceeded", "it does not answer in time"),
    ("Timeout", "no answer from its address: a firewall on the way, or a wrong address"),
)
# With these, a node of ours says in its own words what is wrong.
_REFUSALS: Final = ("UNAUTHENTICATED", "PERMISSION_DENIED", "FAILED_PRECONDITION")
_NO_TLS: Final = "Invalid certificate verification context"


def in_words(detail: str) -> str:
    """What a text of gRPC, or the name of an error, means; UNKNOWN if that is not known."""
    code, _, text = detail.partition(": ")
    if code in _REFUSALS:
        return f"it refuses: {text}"
    said = detail.replace(_NO_TLS, "")
    return next((meaning for part, meaning in _MEANINGS if part in said), UNKNOWN)


def detail_of(error: BaseException) -> str:
    """The whole of what is known, for a log."""
    if isinstance(error, grpc.aio.AioRpcError):
        return f"{error.code().name}: {error.details()}"
    return f"{type(error).__name__}: {error}"


class Unreachable:
    """Who cannot be reached now, and why. `log` is told of the first failure, of each new reason, and once a minute."""

    def __init__(self, log: Any) -> None:
        self._log = log
        # When it was told last, by name and reason.
        self._told: dict[str, dict[str, float]] = {}
        self.reasons: dict[str, str] = {}

    def failed(self, name: str, address: str, detail: str, monotonic_s: float, why: str = "") -> None:
        """`why`: in words that may be shown, where the caller has better ones than gRPC's text gives."""
        why = (why or in_words(detail))[:MAX_REASON_CHARS]
        self.reasons[name] = why
        told = {each: at_s for each, at_s in self._told.get(name, {}).items() if monotonic_s - at_s < TOLD_AGAIN_S}
        self._told[name] = told
        if why not in told and len(told) < MAX_REASONS:
            told[why] = monotonic_s
            self._log.warning("unreachable", node=name, address=address, reason=why, detail=detail)

    def reached(self, name: str) -> None:
        self.reasons.pop(name, None)
        self._told.pop(name, None)

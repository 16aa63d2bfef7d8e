"""Explains in plain words why a node is unreachable, and limits how often this is logged.

gRPC has one status code for all connection errors, plus a free text. This module recognises the usual texts, and says
what to check. The explanations contain no address, so they are safe to show to anybody. The log has the address and
gRPC's text.
"""

from typing import Any, Final

import grpc
import grpc.aio

# How often the same reason is logged again.
LOG_INTERVAL_S: Final = 60.0
# A peer chooses the text of its refusal, so limit its length and the number of distinct texts per minute.
MAX_REASON_CHARS: Final = 300
MAX_REASONS: Final = 8
UNKNOWN: Final = "no connection; the log has the reason"

_CLOSED_AT_ONCE: Final = (
    "it closes connections immediately: it is stopping, is down behind a relay, "
    "or does not trust this node's certificate"
)
_NO_ANSWER: Final = (
    "no answer from its address: a firewall on the way, or a wrong address, or a link that loses large packets (MTU)"
)
_SILENT: Final = (
    "the connection fell silent: the link is down, or a firewall or relay has dropped it, "
    "or the link loses large packets (MTU)"
)
# Substrings of gRPC's text, and their explanations. The first match wins.
_MEANINGS: Final = (
    ("Connection refused", "connection refused: nothing listens at its address"),
    ("UNIMPLEMENTED", "the port is for another service: a validator has one for peers, and one for gateways"),
    ("Temporary failure in name resolution", "its host name does not resolve: no name server answers"),
    ("no name server answer", "its host name does not resolve: no name server answers"),
    ("errors resolving", "its host name does not resolve"),
    ("does not resolve", "its host name does not resolve"),
    ("certificate was renewed", "this node is connecting again with its renewed certificate"),
    ("certificate has expired", "its certificate has expired"),
    ("certificate is not yet valid", "its certificate is not valid yet: a clock is wrong"),
    (
        "Hostname Verification Check failed",
        "another server answers at its address: the certificate has a different name",
    ),
    ("certificate", "its certificate is not from the trusted CA"),
    ("WRONG_VERSION_NUMBER", "another service answers at its address: it offers no TLS"),
    ("Tls handshake failed", "another service answers at its address: no TLS connection"),
    ("ping timeout", _SILENT),
    ("nothing was received", _SILENT),
    ("Socket closed", _CLOSED_AT_ONCE),
    ("Cancelling all calls", "it is stopping"),
    ("ended the stream", "it has closed the connection"),
    ("Connection reset", _CLOSED_AT_ONCE),
    ("unreachable", "there is no route to its address"),
    ("No route to host", "there is no route to its address"),
    ("handshaker shutdown", _NO_ANSWER),
    ("timed out", _NO_ANSWER),
    ("Deadline Exceeded", "it does not answer in time"),
    ("Timeout", _NO_ANSWER),
)
# With these status codes, the text is a Comity node's own explanation.
_REFUSALS: Final = ("UNAUTHENTICATED", "PERMISSION_DENIED", "FAILED_PRECONDITION")
_NO_TLS: Final = "Invalid certificate verification context"


def explain_connection_error(detail: str) -> str:
    """Return a plain explanation of a gRPC error text or an exception name, or `UNKNOWN`."""
    code, _, text = detail.partition(": ")
    if code in _REFUSALS:
        return f"it refuses: {text}"
    text_without_noise = detail.replace(_NO_TLS, "")
    return next((meaning for part, meaning in _MEANINGS if part in text_without_noise), UNKNOWN)


def detail_of(error: BaseException) -> str:
    """Return the full details of an error, for the log."""
    if isinstance(error, grpc.aio.AioRpcError):
        return f"{error.code().name}: {error.details()}"
    return f"{type(error).__name__}: {error}"


class ReachabilityTracker:
    """Tracks which nodes are unreachable, and why. Logs the first failure and each new reason, then once a minute."""

    def __init__(self, log: Any) -> None:
        self._log = log
        # When each reason was last logged, by node name.
        self._logged: dict[str, dict[str, float]] = {}
        self.reasons: dict[str, str] = {}

    def failed(self, name: str, address: str, detail: str, monotonic_s: float, why: str = "") -> None:
        """Record a failed connection. `why` replaces the explanation derived from `detail`, and must be safe to
        show.
        """
        why = (why or explain_connection_error(detail))[:MAX_REASON_CHARS]
        self.reasons[name] = why
        logged = {
            each: at_s for each, at_s in self._logged.get(name, {}).items() if monotonic_s - at_s < LOG_INTERVAL_S
        }
        self._logged[name] = logged
        if why not in logged and len(logged) < MAX_REASONS:
            logged[why] = monotonic_s
            self._log.warning("unreachable", node=name, address=address, reason=why, detail=detail)

    def reached(self, name: str) -> None:
        self.reasons.pop(name, None)
        self._logged.pop(name, None)

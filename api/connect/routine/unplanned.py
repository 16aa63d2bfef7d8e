"""The reasons why a request is not planned, in the form in which the gateway shows them to its carrier."""

import json
from collections.abc import Mapping

from comity._api.connect.errors import NotDueError, NotRoutineError
from comity._api.messages import Message
from comity._api.protocol.routine import MAX_REASON_CHARS, OTHER_CAUSE


class NotPlannedError(NotRoutineError):
    """The carrier is told the message of `cause`, which says who can act. `detail` is for customs alone."""

    def __init__(self, cause: str, subject: str = "", *, detail: str = "") -> None:
        advice = Message(f"request.unplanned.{cause}", subject=subject)
        super().__init__(f"{advice} ({detail})" if detail else advice)
        self.reason = {"cause": cause, "subject": subject, "detail": detail[:MAX_REASON_CHARS]}


class PlanNotDueError(NotPlannedError, NotDueError):
    """The request waits for something that ordinarily comes without an officer."""


def explained(error: Exception) -> NotPlannedError:
    """Add who can act to an error whose own text the carrier may not read."""
    if isinstance(error, NotPlannedError):
        return error
    if isinstance(error, NotDueError):
        return PlanNotDueError("in_use", detail=str(error))
    return NotPlannedError(OTHER_CAUSE, detail=str(error))


def reasons_within(reasons: Mapping[str, dict[str, str]], room_bytes: int) -> dict[str, dict[str, str]]:
    """Return the first reasons, as many as fit into this much JSON."""
    fitting = {}
    for key, reason in reasons.items():
        room_bytes -= len(json.dumps({key: reason}))
        if room_bytes < 0:
            break
        fitting[key] = reason
    return fitting

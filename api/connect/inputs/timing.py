"""Tells an answer that is early, and can wait, from one that is late or wrong.

Waiting is not harmless: a stale release that waited would take effect on the day when an officer reopens the
declaration. So a statement waits only for a state that the record has still before it, or if it names its
version and what it waits for has visibly begun or has never happened.

### Early answers

Messages can arrive out of order: your system's release may come before its acceptance, or before the declaration
itself. The connector keeps such an early answer until the missing steps are recorded, for up to `patience_hours`. These
wait likewise:

- the result of a declaration's first control, until that control is ordered;
- an amendment, until a pending amendment or control has ended;
- a release, until a required document is issued.

If an answer says which version or file it is about, it also waits in these cases:

- A decision on a later version waits for that version.
- A release waits for the result of a control, or for the answer to a pending amendment.
- An answer to an amendment waits until a pending control has its result, and until the amended file that it names has
  arrived. An answer that names only a `version`, and no file, waits for a missing amendment only if that is the
  declaration's first.

Any other answer that does not fit becomes a dead letter, because it may be late rather than early. For example, if an
old control's result waited, it could close the next control. These answers are therefore not kept:

- the result of a second or later control that has not begun;
- an order for a control while another is running;
- an answer by `version` to a second or later amendment that is not requested yet;
- a second release.
"""

from collections.abc import Collection
from typing import Any

from comity._contracts.declaration.record import ACCEPTED, UNDER_CONTROL
from comity._contracts.event_traits import events_with
from comity._contracts.kernel.machine import kind_parts
from comity._contracts.kernel.outcome import Outcome

_REQUEST, _RESULT = "request_amendment", "control_result"
_ANSWERS = events_with("on", "amendment")


def overtakes_its_cause(
    kind: str, record: Any, outcome: Outcome, names_version: bool, not_had: Collection[str]
) -> bool:
    """Return whether a rejected statement may wait for a document, or for a step of a control or an amendment.

    `not_had` are kinds that the record never had. After the first, an early answer looks just like a late one, which
    would answer the next control or amendment.
    """
    name, event = kind_parts(kind)
    if name == "declaration" and outcome is Outcome.REQUIRED_DOCUMENT_MISSING:
        return True
    if name != "declaration" or record is None or not (names_version or event in (_REQUEST, _RESULT)):
        return False
    if outcome is Outcome.AMENDMENT_PENDING:
        return True
    if outcome is Outcome.AMENDMENT_NOT_PENDING:
        return f"{name}.{_REQUEST}" in not_had
    if outcome is not Outcome.DECLARATION_TRANSITION_NOT_ALLOWED:
        return False
    if record.status == UNDER_CONTROL:
        return event in ("release", _REQUEST) or (event in _ANSWERS and record.amendment is not None)
    return record.status == ACCEPTED and event == _RESULT and f"{name}.control" in not_had

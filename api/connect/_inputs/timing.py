"""Tells an answer that is early, and can wait, from one that is late or wrong.

Waiting is not harmless: a stale release that waited would take effect on the day when an officer reopens the
declaration. So a statement waits only for a state that the record has still before it, or if it names its
version and what it waits for has visibly begun or has never happened.

### Early answers

An answer waits, up to `patience_hours`, for its record and for the steps that must come before it. So does an amendment
behind a pending amendment or a control, and the result of a declaration's first control. An answer that names its
version or its file also waits in these cases:

- A decision on a later version waits for that version.
- A release waits for the result of a control, or for the answer to a pending amendment.
- An answer to an amendment waits for the result of a control, and for the file that it names. If it names only a
  `version`, it waits only for the declaration's first amendment.

Any other answer is a dead letter, because it may be late, and would then answer the next question. That applies to the
result of a later control that has not begun, a control during a control, an answer by `version` to a later amendment
that is not requested yet, and a second release.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Mapping
from typing import Any

from comity.contracts.catalogue import contract_of, kind_parts
from comity.contracts.declaration.record import ACCEPTED, LODGED, REGISTERED, UNDER_CONTROL
from comity.contracts.kernel.machine import Machine
from comity.contracts.kernel.outcome import Outcome

_REOPEN = "reopen"
_REQUEST, _RESULT = "request_amendment", "control_result"
_ANSWERS = ("accept_amendment", "refuse_amendment")
# Another record, or the goods themselves, have yet to move.
_AWAITS_OTHERS = frozenset(
    {
        Outcome.DECLARATION_IN_MOVEMENT,
        Outcome.EXIT_NOT_CONFIRMED,
        Outcome.GOODS_STILL_TO_COME,
        Outcome.MOVEMENT_DECLARATION_UNKNOWN,
        Outcome.DECLARATION_NOT_RELEASED,
        Outcome.DECLARATION_NOT_RECOGNISED,
    }
)
# Nothing is wrong with the message: the operator or the registrar has to act.
OWN_FAULTS = frozenset(
    {
        Outcome.ISSUER_UNKNOWN,
        Outcome.KEY_UNKNOWN,
        Outcome.KEY_NOT_YET_VALID,
        Outcome.KEY_SUSPENDED,
        Outcome.KEY_REVOKED,
        Outcome.KEY_EXPIRED,
        Outcome.IAT_TOO_OLD,
        Outcome.IAT_IN_FUTURE,
    }
)


def is_early(kind: str, payload: Mapping[str, Any], record: Any, outcome: Outcome) -> bool:
    """Return whether a statement that is rejected with this outcome should be tried again. `record` may be None."""
    name, event = kind_parts(kind)
    contract = contract_of(name)
    if contract is None:
        return False
    if outcome in _AWAITS_OTHERS or outcome is contract.unknown:
        return True
    if record is None:
        return False
    if outcome is Outcome.DECLARATION_NOT_ACCEPTED:
        return record.status in (LODGED, REGISTERED)
    if outcome is Outcome.DECLARATION_VERSION_DIFFERS:
        # An answer that waited for the next version would answer the next amendment.
        return bool(payload["version"] > record.version) and event not in _ANSWERS
    if name == "declaration" and event == _RESULT and record.status == ACCEPTED:
        return False  # it may be that of the last control: see `overtakes_its_cause`
    machine = next((each for each in contract.machines if any(row == event for _, row in each.transitions)), None)
    if machine is None or outcome is not machine.not_allowed:
        return False
    return _lies_ahead(machine, str(machine.state_of(record, payload)), event)


def overtakes_its_cause(
    kind: str, record: Any, outcome: Outcome, names_version: bool, not_had: Collection[str]
) -> bool:
    """Return whether a rejected statement may wait for a control or an amendment to begin, or to be answered.

    `not_had` are kinds that the record never had. After the first, an early answer looks just like a late one, which
    would answer the next control or amendment.
    """
    name, event = kind_parts(kind)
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


def _lies_ahead(machine: Machine, state: str, event: str) -> bool:
    """Whether every state that takes the event is further from the start, and one can be reached by going forwards."""
    depths = _distances(machine, machine.begins)
    taking = {begins for begins, name in machine.transitions if name == event and begins in depths}
    if state not in depths or not taking or min(depths[each] for each in taking) <= depths[state]:
        return False
    return not taking.isdisjoint(_distances(machine, (state,), depths))


def _distances(machine: Machine, starts: tuple[str, ...], depths: Mapping[str, int] | None = None) -> dict[str, int]:
    """Return how many steps lead to each reachable state. With `depths`, only steps away from the start count."""
    found, queue = dict.fromkeys(starts, 0), deque(starts)
    while queue:
        state = queue.popleft()
        for (begins, event), row in machine.transitions.items():
            for to in row.to if begins == state and event not in (*machine.corrections, _REOPEN) else ():
                if to not in found and (depths is None or depths[to] > depths[state]):
                    found[to] = found[state] + 1
                    queue.append(to)
    return found

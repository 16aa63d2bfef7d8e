"""Tells a statement that is early, and can wait, from one that is late or wrong. Gateways and the connector use it.

A late statement that waited could take effect when its record is reopened. So only a state that lies ahead counts.
"""

from collections import deque
from collections.abc import Mapping
from functools import cache
from typing import Any

from comity._contracts.catalogue import CONTRACTS, contract_of
from comity._contracts.declaration.record import ACCEPTED, LODGED, REGISTERED
from comity._contracts.escort import record as escort
from comity._contracts.event_traits import events_with
from comity._contracts.kernel.machine import Machine, kind_parts
from comity._contracts.kernel.outcome import Outcome

_REOPEN, _RESULT = "reopen", "control_result"
_ANSWERS = events_with("on", "amendment")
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
# A movement's machine has only phases. These are the steps within them, and the step that each event follows.
_MILESTONES = (
    escort.PLANNED,
    escort.LOADED,
    escort.SEALED,
    escort.STARTED,
    escort.AT_BORDER,
    escort.OFFERED,
    escort.HANDED_OVER,
    escort.ARRIVED,
)
_FOLLOWS = events_with("follows")


@cache
def always_early() -> frozenset[Outcome]:
    """Return the outcomes with which a statement is early, whatever its record says.

    This imports every contract, which a client should not pay for until a statement is rejected.
    """
    return _AWAITS_OTHERS | {each.unknown for each in CONTRACTS.values()}


def is_early(kind: str, payload: Mapping[str, Any], record: Any, outcome: Outcome) -> bool:
    """Return whether a statement that is rejected with this outcome should be tried again. `record` may be None."""
    name, event = kind_parts(kind)
    contract = contract_of(name)
    if contract is None:
        return False
    if outcome in always_early():
        return True
    if record is None:
        return False
    if outcome is Outcome.DECLARATION_NOT_ACCEPTED:
        return record.status in (LODGED, REGISTERED)
    if outcome is Outcome.DECLARATION_VERSION_DIFFERS:
        # An answer that waited for the next version would answer the next amendment.
        return bool(payload["version"] > record.version) and event not in _ANSWERS
    if name == "declaration" and event == _RESULT and record.status == ACCEPTED:
        return False  # it may be that of the last control
    machine = next((each for each in contract.machines if any(row == event for _, row in each.transitions)), None)
    if machine is None or outcome is not machine.not_allowed:
        return False
    if name == "escort" and event in _FOLLOWS and record.state in _MILESTONES:
        # The step itself counts too, because the record may have reached it since the rejection.
        return _MILESTONES.index(record.state) <= _MILESTONES.index(_FOLLOWS[event])
    return _lies_ahead(machine, str(machine.state_of(record, payload)), event)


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

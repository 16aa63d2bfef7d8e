"""What a movement's `state` says about the lane's steps.

A lane goes by it where it has no clearance to look at: for a pass that a truck shows, and for a truck that has left.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from comity._api.bridge.lane.core.readings import INTACT
from comity._contracts.escort import record as escort
from comity._contracts.view_types.movement import MovementView

# The events that a gate may sign, each with the states in which the movement expects it.
_EXPECTING_STATES: Final[Mapping[str, tuple[str, ...]]] = {
    "load": (escort.PLANNED,),
    "seal": (escort.LOADED,),
    "reach_border": (escort.STARTED, escort.OVERDUE),
    "offer": (escort.AT_BORDER,),
    "accept": (escort.OFFERED,),
    "arrive": (escort.HANDED_OVER, escort.OVERDUE),
}
# A weighing that is only recorded. If it agrees with the record, it can outvote another scale.
READ: Final = "read"
_ON_THE_WAY: Final = (escort.SEALED, escort.STARTED, escort.AT_BORDER, escort.OFFERED, escort.HANDED_OVER)
_STATES_AFTER: Final[Mapping[str, tuple[str, ...]]] = {
    "load": (escort.LOADED, *_ON_THE_WAY),
    "seal": _ON_THE_WAY,
    "offer": (escort.OFFERED, escort.HANDED_OVER, escort.DISCHARGED),
    "accept": (escort.HANDED_OVER, escort.DISCHARGED),
    "arrive": (escort.ARRIVED, escort.UNLOADED, escort.DISCHARGED),
}


@dataclass(frozen=True, slots=True)
class MovementStatus:
    """The status of a movement, from the gateway or from a crossing pass."""

    mrn: str
    state: str
    seals: tuple[str, ...]
    gate_at_border: bool = False
    # The state before the movement became overdue.
    came_from: str = ""
    # The kinds of the open findings, which block the vehicle until an officer answers them.
    findings: tuple[str, ...] = ()

    @classmethod
    def of_view(cls, view: MovementView) -> MovementStatus:
        """Build the status from the gateway's JSON view of a movement."""
        seals = tuple(each["id"] for each in view["seals"] if each["state"] == INTACT)
        at_border = view["at_border"]["gate_ms"] is not None
        return cls(view["mrn"], view["state"], seals, at_border, view["came_from"] or "", open_findings(view))


def open_findings(view: MovementView) -> tuple[str, ...]:
    """Return the kinds of a movement's open findings, each once."""
    return tuple(dict.fromkeys(each["kind"] for each in view["finding_details"] if each["open"]))


def _waits_for(event: str, status: MovementStatus) -> bool:
    """Return whether the movement expects this event. For an overdue movement, that depends on which leg is late."""
    on_other_leg = status.state == escort.OVERDUE and (status.came_from == escort.HANDED_OVER) != (event == "arrive")
    return status.state in _EXPECTING_STATES[event] and not on_other_leg


def next_event(signs: tuple[str, ...], status: MovementStatus) -> str | None:
    """Return the event that this lane should sign now, or None if the movement expects none of its events."""
    for event in signs:
        if _waits_for(event, status) and not (event == "reach_border" and status.gate_at_border):
            return event
    return None


def has_passed_lane(signs: tuple[str, ...], status: MovementStatus) -> bool:
    """Return whether the movement has completed the last event of this lane, and nothing blocks it."""
    if status.findings or status.state in (escort.HELD, escort.DISPUTED):
        return False
    if signs[-1] == "reach_border":
        return status.gate_at_border
    return status.state in _STATES_AFTER[signs[-1]]


def reads_seals(signs: tuple[str, ...]) -> bool:
    """Return whether any event of this lane requires seal readings."""
    return any(event in ("seal", "offer", "accept") for event in signs)

"""Finds the equipment with which a trip's carrier started it, which then counts as that carrier's."""

from typing import Any, NamedTuple

from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import STARTED, Movement
from comity._contracts.escort.rules.equipment_history import equipment_of

_FIELDS = ("vehicle", "trailer", "containers", "truck")


class StartedEquipment(NamedTuple):
    """Plates, container numbers and ids of trucks' computers. Nothing is `own` unless the trip has started."""

    time_ms: int
    own: set[str]
    # These were never started with: the trip has not started, or they were named by mistake.
    unused: set[str]


def started_equipment(record: Movement) -> StartedEquipment:
    timeline = timeline_of(record)
    started_ms = next((each.recorded_ms for each in timeline.steps if each.what == STARTED and not each.void), 0)
    present = _names_in((*equipment_of(record), record.truck))
    joined: set[str] = set()
    replaced: set[str] = set()
    mistyped: set[str] = set()
    for amendment in (each for each in timeline.amendments if each.recorded_ms > started_ms):
        for _, old, new in (change for change in amendment.changes if change[0] in _FIELDS):
            gone, come = _names_in(old) - _names_in(new), _names_in(new) - _names_in(old)
            is_correction = amendment.reason_code == "data_error"
            # A tractor that takes over on the way may be another firm's.
            if not is_correction or gone & joined:
                joined |= come - replaced
            (mistyped if is_correction else replaced).update(gone)
    if not started_ms:
        return StartedEquipment(0, set(), present | mistyped)
    return StartedEquipment(started_ms, (present | replaced) - joined, mistyped - present)


def _names_in(value: Any) -> set[str]:
    return set(filter(None, value if isinstance(value, tuple | list) else (value,)))

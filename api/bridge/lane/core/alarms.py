"""Keeps each alarm before the officers, because the lane cannot be sure whose it is.

### An alarm in the queue

Every alarm is one task in the officers' queue, with the plate that came with it and the movements that have got its
finding. Repeats within five minutes of one visit are counted in it. It stays, also after a restart, until an officer
closes it. A movement that the officer names then gets the finding, unless that is open or confirmed there. Closing
answers no finding, and frees no truck. The queue shows the newest eight of each lane, and the others as these are
closed.
"""

from __future__ import annotations

from typing import Final

from comity._api.bridge.alerts import LaneAlert, Reason
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.state import Alarm

_KEPT: Final = 1000
# A gateway takes 32 alerts of a terminal, and the trucks that stand aside need 20 of them.
_SHOWN: Final = 8
_REPEAT_S: Final = 300.0


def find(lane: LaneContext, heard_ms: int) -> Alarm | None:
    return next((alarm for alarm in lane.state.alarms if alarm.heard_ms == heard_ms), None)


def note(lane: LaneContext, source: str, plate: str) -> Alarm:
    """Open a task for an alarm that has just come, or count it in the one that it repeats."""
    alarms = lane.state.alarms
    front = lane.tracker.front
    visit = "" if front is None else front.name
    for alarm in alarms:
        is_same = (alarm.source, alarm.plate, alarm.visit) == (source, plate, visit)
        if is_same and not lane.has_lasted(alarm.repeated_ms, _REPEAT_S):
            alarm.count += 1
            alarm.repeated_ms = lane.now_ms
            return alarm
    heard_ms = lane.now_ms
    while find(lane, heard_ms) is not None:
        heard_ms += 1
    alarms.append(Alarm(heard_ms, source, plate, visit, lane.now_ms))
    if len(alarms) > _KEPT:
        lane.log(f"more than {_KEPT} alarms wait for an officer; dropping the oldest")
        del alarms[0]
    return alarms[-1]


def alerts(lane: LaneContext) -> dict[str, LaneAlert]:
    return {f"{Reason.ALARM} {alarm.heard_ms}": _alert(alarm) for alarm in lane.state.alarms[-_SHOWN:]}


def _alert(alarm: Alarm) -> LaneAlert:
    source = alarm.source if alarm.count == 1 else f"{alarm.source} ({alarm.count})"
    return LaneAlert(
        alarm.heard_ms,
        Reason.ALARM,
        detail=", ".join((source, *alarm.movements[1:])),
        movement=next(iter(alarm.movements), ""),
        there=(f"vehicle {alarm.plate}",) if alarm.plate else (),
        missing=() if alarm.plate else ("vehicle",),
    )

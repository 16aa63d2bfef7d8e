"""Closes an alarm on an officer's order: the named truck is held, its trips get the finding, and nobody is freed."""

from collections.abc import Sequence

from comity._api.bridge.lane.core import alarms, suspicions
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.events import OfficersOrder, SideHolds
from comity._api.bridge.lane.core.state import ClosedAlarm, Hold
from comity._api.protocol.lanes import alarm_hold_id
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn


def is_mrn(name: str) -> bool:
    try:
        parse_mrn(name)
    except IdentifierError:
        return False
    return True


def holds_for(closed: ClosedAlarm, names: Sequence[str], by: str, now_ms: int) -> dict[str, Hold]:
    """Return a hold for each name of a truck. All are passed on, since any of them may be out of date or get lifted."""
    return {alarm_hold_id(closed.id, name): Hold((name,), by, now_ms, alarm=closed) for name in names}


def close(lane: LaneContext, order: OfficersOrder) -> bool:
    """Return whether the alarm was open."""
    alarm = alarms.find(lane, order.visit)
    if alarm is None:
        return False
    names = [name for name in (order.movement, *order.other_names) if name]
    if not order.is_decided:
        closed = ClosedAlarm(order.id, alarm.source, alarm.heard_ms)
        lane.state.holds |= holds_for(closed, names, lane.terminal, lane.now_ms)
    for mrn in filter(is_mrn, names):
        suspicions.name(lane, alarm.heard_ms, alarm.source, mrn)
    lane.state.alarms.remove(alarm)
    lane.log(f"{alarm.source}: alarm {alarm.heard_ms} is closed; {len(lane.state.alarms)} still open")
    return True


def report_further_trips(lane: LaneContext, news: SideHolds) -> None:
    """Give the finding to each trip that a gateway has just added to this lane's hold. Call it before `take_holds`."""
    state = lane.state
    closures = [*dict.fromkeys(hold.alarm for hold in state.holds.values() if hold.alarm)]
    for hold_id in sorted(news.holds.keys() - {*state.holds, *state.lifted_holds}) if closures else ():
        for mrn in filter(is_mrn, news.holds[hold_id].names):
            for closed in closures:
                if hold_id == alarm_hold_id(closed.id, mrn):
                    suspicions.name(lane, closed.heard_ms, closed.source, mrn)

"""Whether and when a movement crossed, and on which vehicle."""

from comity._contracts.escort.account import account, last_handover
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import DEPARTING


def crossing_time_ms(record: Movement) -> int | None:
    """Return the time of the last handover, unless both sides have since ruled that the goods never left."""
    plan, timeline = record.plan, timeline_of(record)
    handover = last_handover(plan, timeline)
    if handover is None:
        return None
    is_annulled = any(
        each.result == DEPARTING and each.recorded_ms >= handover.recorded_ms for each in timeline.rulings
    )
    is_at_home = is_annulled and timeline.custody[-1].authority == plan.departure
    return None if is_at_home and not any(each.crossed for each in account(plan, timeline)) else handover.happened_ms


def vehicle_at(record: Movement, time_ms: int) -> str:
    """Return the vehicle that had the goods at a time; empty if a record before version 4 has forgotten it."""
    amendments = timeline_of(record).amendments
    for amendment in amendments:
        for name, old, _ in amendment.changes:
            if name == "vehicle" and amendment.happened_ms > time_ms:
                return str(old)
    is_forgotten = not amendments and (record.vehicle_since_ms or 0) > time_ms
    return "" if is_forgotten else record.vehicle

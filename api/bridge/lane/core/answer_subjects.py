"""Says which trucks the answer of another system may be about, if its plate is missing or misread."""

from typing import Final

from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.readings import DeviceReading, LaneReadings
from comity._api.bridge.lane.core.visit import Visit
from comity._api.protocol.lanes import READING
from comity._api.protocol.plates import fitting, may_be_misread

# An answer that is heard in an empty lane counts as heard during the next visit.
EMPTY_LANE: Final = "empty lane"
# How long an answer waits for its truck, and bad news for its record.
SHORT_LIFE_MS: Final = 30 * 60_000
LONG_LIFE_MS: Final = 3 * 86_400_000


def occupant(lane: LaneContext) -> str:
    return lane.state.waiting.name if lane.state.waiting else EMPTY_LANE


def is_during(heard_during: str, visit: Visit) -> bool:
    return heard_during in (EMPTY_LANE, visit.name, visit.movement or visit.name)


def possible_visits(lane: LaneContext, answer: str) -> list[Visit]:
    """Return the visits that an answer without a plate may be about. In an empty lane, it begins one."""
    if lane.tracker.is_between_vehicles:
        return [visit for visit in (lane.tracker.just_departed, lane.state.waiting) if visit]
    if lane.state.waiting is None:  # it comes just before the vehicle is read
        lane.tracker.take(DeviceReading(LaneReadings(), answer=answer))
    return [lane.state.waiting] if lane.state.waiting else []


def plates_named(lane: LaneContext, subject: str) -> list[str]:
    """Return the plates of the open movements that a reading names, or else those that it nearly names."""
    text = subject.removeprefix(READING)
    in_use = lane.in_use.plates
    return sorted(fitting(text, in_use) or (plate for plate in in_use if may_be_misread(text, plate)))


def may_be_misread_for(lane: LaneContext, subject: str, visit: Visit) -> bool:
    """Return whether a reading that is not this truck's may still have been meant for it."""
    # Without the plates in use, the lane cannot tell that a plate is no other truck's.
    if not lane.in_use.plates or lane.concerns(subject, visit):
        return False
    plates = plates_named(lane, subject)
    return not plates or visit.vehicle in plates


def name_on_return(visit: Visit) -> str:
    """Return the reading by which a truck that leaves will be known again, or an empty text if nothing was read."""
    if visit.movement:
        return READING + visit.vehicle
    return READING + visit.plates[0].reported if visit.plates else ""

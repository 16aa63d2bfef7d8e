"""Follows the vehicles in a lane: turns readings and time into the events of `visit_table`, and applies its effects.

### Telling one truck from the next

- **A truck follows so closely that the scale never empties.** The lane weighs it once the load has fallen by 2 t and
  risen again by 2 t. If the load has only fallen, a sensor or an officer must confirm that this is the next truck.
- **The scale freezes, and keeps showing the last truck's mass.** The lane uses a mass for only one visit, so the
  display must change before the next weighing, even if an officer identifies the truck or the scale reconnects. Under a
  departing truck, or while a sensor says `none`, the display must become unstable or change by more than 60 kg.
- **A frozen scale fluctuates.** Small changes could then pass for a new weighing. With `zero_between_trucks`, the scale
  must show zero between two visits. A close follower must then drive off and on again.
- **The presence sensor flickers.** The lane keeps the visit if the sensor corrects itself within 2 seconds, even if the
  scale has frozen at zero. If the scale is loaded and the sensor says `none` for 2 seconds, the truck must be read
  again. The same applies if it says `partial` about a truck that had stopped. Both count as
  [a gap](docs/reference/lanes.md#a-visit).
- **A truck is read, and turns away before the scale.** Another plate begins a new visit if no sensor shows a vehicle
  and the first plate has not been read for 30 seconds. A lane without a scale waits only 10 seconds, so it needs an
  induction loop, or a camera that repeats the plate.
- **Neither a scale nor a sensor watches the truck.** The lane assumes that the truck has left when the barrier has
  opened, when a camera sees it drive away, or when its plate has not been read for `unseen_s` (600) seconds.
- **The barrier stands beyond the scale** (`until_open = false`). An empty scale then means only that the truck has
  driven on to the barrier. Later weighings belong to the next vehicle, unless the presence sensor says that a vehicle
  does not stand properly on the scale.
"""

from collections.abc import Collection
from dataclasses import replace
from typing import Final, cast

from comity._api.bridge.alerts import Reason
from comity._api.bridge.lane.core.readings import (
    NONE,
    OCCUPIED,
    PARTIAL,
    SEVERAL,
    WHOLE,
    YES,
    DeviceReading,
    LaneReadings,
    weighing,
)
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.core.sensors import AXLE_G, WAVERING_G, Sensors, StableMass
from comity._api.bridge.lane.core.state import LaneState, UsedMass
from comity._api.bridge.lane.core.visit import MAX_IDENTIFIERS, Outcome, Visit, has_lasted
from comity._api.bridge.lane.core.visit_table import TRANSITIONS, Effect, Event, State
from comity._api.protocol.lanes import READING
from comity._api.protocol.plates import Relation, fitting, has_province, plates_are_alike, plates_are_similar

# How long a vehicle that was let through may remain in front of the readers.
CLEARANCE_S: Final = 10.0
# How long before its mass a vehicle may be read.
APPROACH_S: Final = 30.0
# How often to record that a vehicle is still on the weighbridge.
PRESENCE_REFRESH_MS: Final = 60_000
# How long a reading shows that the vehicle is there, while the scale is disconnected.
_BLIND_S: Final = 3.0
# A vehicle cannot make way for another in this time.
_FLICKER_S: Final = 2.0
BEHIND_OPEN_BARRIER: Final = (State.LEAVING, State.FOLLOWING)
_ON_SCALE: Final = (State.SETTLING, State.WEIGHED)
_OFF_SCALE: Final = (State.EMPTY, State.APPROACHING, State.CLEARING)
_MISPLACED: Final = (NONE, PARTIAL, SEVERAL)
_NOTHING: Final = DeviceReading(LaneReadings())


class VisitTracker:
    """Call `tick` with the time before anything else. `ended` collects the visits that ended without an opening."""

    def __init__(self, rules: LaneRules, terminal: str, state: LaneState, now_ms: int) -> None:
        self._rules = rules
        self._terminal = terminal
        self._state = state
        self.now_ms = self.since_ms = now_ms
        self.sensors = Sensors()
        self.ended: list[tuple[Visit, Event]] = []
        # When the departed vehicle was last in view, the extremes of the load since its release, and whether it moved.
        self._departed_ms = state.departed.released_ms if state.departed else 0
        self._peak_g = self._lowest_g = 0
        self.has_moved = True
        self._left_ms = now_ms if self.front else 0  # when any vehicle last left
        self._senses_departed = False  # whether the presence sensor has not been free since the release
        self._may_flicker = False  # whether it has only just said `none` or `partial`
        self._had_stood = False  # whether the waiting vehicle stood on the scale until then
        self._rested_g = self._fallen_g = 0  # the waiting vehicle's last stable load, and its lowest after a fall
        self._queued: LaneReadings | None = None  # the mass of the vehicle behind one that has driven on
        self._after_gap: list[DeviceReading] = []  # readings whose vehicle is not known yet
        self._trusted_s = _BLIND_S
        self._confirmed: Visit | None = None
        self.is_scale_lost = False
        if state.position in BEHIND_OPEN_BARRIER:
            self._departed_ms = now_ms

    @property
    def front(self) -> Visit | None:
        """The vehicle that is first in the lane, even if the next one has been read."""
        is_leaving = self._state.position in (*BEHIND_OPEN_BARRIER, State.CLEARING)
        return self._state.departed if is_leaving else self._state.waiting

    @property
    def just_departed(self) -> Visit | None:
        """The vehicle that was let through or sent out, while the readers may still see it."""
        return None if self._has_lasted(self._departed_ms, CLEARANCE_S) else self._state.departed

    @property
    def is_misplaced(self) -> bool:
        is_doubted = self.sensors.presence in _MISPLACED and self._confirmed is not self._state.waiting
        return is_doubted and self._state.position is not State.AT_BARRIER

    @property
    def is_between_vehicles(self) -> bool:
        """Whether a message that names no vehicle may be about the last one."""
        if self._state.position in (*BEHIND_OPEN_BARRIER, State.CLEARING):
            return True
        if self.is_scale_lost and self._state.waiting is None:
            return True
        sensors = self.sensors
        has_arrived = sensors.stable or (sensors.load_g is None and sensors.is_occupied and not self._senses_departed)
        return not has_arrived and not self._has_lasted(max(self._left_ms, self._departed_ms), CLEARANCE_S)

    @property
    def _is_mass_stale(self) -> bool:
        """Whether the scale still shows what it showed before the waiting vehicle came."""
        used = self._state.used_mass
        return used is not None and used.visit != cast(Visit, self._state.waiting).name

    @property
    def _lacks_zero(self) -> bool:
        """Whether the scale should have shown zero before the waiting vehicle came, and has not."""
        state = self._state
        return self._rules.zero_between_trucks and state.loaded_by not in (None, cast(Visit, state.waiting).name)

    def fault(self, now_ms: int) -> str:
        """Describe what is wrong with the scale or the presence sensor, if anything."""
        is_waiting = self._state.position is State.SETTLING and has_lasted(self.since_ms, now_ms, CLEARANCE_S)
        if is_waiting and not self.sensors.contradict(now_ms):
            if self._is_mass_stale:
                return "the scale may be frozen: have the truck drive off it and on again"
            if self._lacks_zero:
                return "the scale has not shown zero, and may be frozen: have the truck drive off it and on again"
        return self.sensors.fault(now_ms)

    def _has_lasted(self, since_ms: int, seconds: float) -> bool:
        return has_lasted(since_ms, self.now_ms, seconds)

    # ---- readers

    def take(self, read: DeviceReading) -> None:
        if read.presence and read.presence != self.sensors.presence:
            self._sense(read.presence)
        if read.is_weighed_once:  # this is all that shows that the last vehicle has gone
            self._weigh(weighing(0))
        if read.moving_g is not None or read.seen.mass_g is not None:
            self._weigh(read)
        seen = replace(read.seen, mass_g=None, tare_g=None)
        if read.is_departing:
            if self._state.waiting is not None and self._state.waiting.has_plate(read.as_reported(seen.vehicle)):
                self._fire(Event.GONE)
        elif seen != _NOTHING.seen or read.crossing_pass or read.unclear_seals or read.answer:
            self._identify(replace(read, seen=seen, photo=b""))
        self.tick(self.now_ms)
        if read.is_weighed_once:
            self.sensors.load_g = self.sensors.stable = None
            self._fire(Event.SCALE_LOST)

    def _identify(self, read: DeviceReading) -> None:
        front = self.front
        if front is not None and front.gap_ms and self._state.position is not State.CLEARING:
            self._identify_after_gap(front, read)
            return
        read = replace(read, seen=self.without_departed(read))
        if read.seen != _NOTHING.seen or read.crossing_pass or read.unclear_seals or read.answer:
            self._fire(self._event_of(read), read)

    def without_departed(self, read: DeviceReading) -> LaneReadings:
        gone = self.just_departed
        if gone is None:
            return read.seen
        plate = read.as_reported(read.seen.vehicle)
        is_alone = self._rules.zero_between_trucks and self._state.position is State.LEAVING
        if is_alone and gone.concerns(
            READING + plate
        ):  # the entry signal holds the next truck, so this is a misreading
            return LaneReadings()
        # If the lane was in doubt, any of the plates may be that truck's, until the next load is on the scale.
        is_known = gone.movement and gone.stop.why != Reason.AMBIGUOUS
        may_be_any = gone.outcome == "diverted" and self._state.position not in _ON_SCALE
        doubted = [own for own in gone.plates if may_be_any and (not is_known or gone.concerns(READING + own.reported))]
        if gone.has_plate(plate) or any(plates_are_similar(plate, own.reported) for own in doubted):
            return LaneReadings()
        trailers = [read.seen.trailer] if gone.has_plate(read.as_reported(read.seen.trailer)) else []
        names = gone.identity.names or (*gone.seen.containers, *gone.seen.seals)
        return read.seen.without({*names, *trailers, *gone.seen.tags})

    def _event_of(self, read: DeviceReading) -> Event:
        visit = self._state.waiting
        if visit is None:
            return Event.PLATE if read.seen.vehicle or read.seen.tags else Event.DETAIL
        if not read.seen.vehicle:
            return Event.DETAIL
        is_unseen = self._has_lasted(visit.seen_ms, APPROACH_S if self._rules.weighs else CLEARANCE_S)
        has_left = is_unseen and not self.sensors.is_occupied and visit.seen.vehicle
        return (
            Event.OTHER_PLATE if has_left and not visit.has_plate(read.as_reported(read.seen.vehicle)) else Event.PLATE
        )

    # ---- gaps in the lane's view

    def require_reading(self) -> None:
        """Note that another vehicle may have taken the first one's place."""
        if self._state.position is State.FOLLOWING:
            self._fire(Event.GONE)
        self._after_gap = []
        self._confirmed = None
        if (front := self.front) is not None:
            front.gap_ms = self.now_ms
            unnamed_yes = (front.name, YES, False)
            notices = self._state.notices
            notices[:] = [each for each in notices if (each.subject, each.what, each.had_plate) != unnamed_yes]

    def review_gap(self, in_use: Collection[str]) -> None:
        """End a gap in which another open movement's plate was read, however near it is to this vehicle's."""
        visit = self.front
        if visit is None or not visit.gap_ms or not visit.movement or self._state.position is State.CLEARING:
            return
        plates = (read.as_reported(read.seen.vehicle) for read in self._after_gap if read.seen.vehicle)
        if any(fitting(plate, in_use) and not fitting(plate, visit.identity.plates) for plate in plates):
            self.end_gap(is_same_vehicle=False)

    def _identify_after_gap(self, visit: Visit, read: DeviceReading) -> None:
        """Keep a reading apart until a camera shows whether this is still the same vehicle."""
        if read not in self._after_gap:
            self._after_gap = [*self._after_gap, read][-MAX_IDENTIFIERS:]
        plate = read.as_reported(read.seen.vehicle)
        trailer = read.as_reported(read.seen.trailer)
        front = visit.concerns(READING + plate)
        rear = max((visit.concerns(READING + trailer), *map(visit.concerns, read.seen.containers)))
        may_be_namesake = has_province(visit.vehicle) and not has_province(plate) and visit.seen.trailer
        # A similar plate decides nothing: it may be a misreading, or the next truck of a fleet.
        if (plate and not front) or (trailer and visit.seen.trailer and not rear):
            self.end_gap(is_same_vehicle=False)
        elif rear is Relation.SAME or (front is Relation.SAME and not may_be_namesake):
            if visit.outcome == "interrupted":
                self._resume()
            if visit.outcome is None:
                self.end_gap(is_same_vehicle=True)
            elif visit.outcome == "diverted" and self.sensors.shows_vehicle:  # the sign may send it out again
                visit.gap_ms = 0
                self.has_moved = False

    def end_gap(self, *, is_same_vehicle: bool, is_by_officer: bool = False) -> None:
        self._trusted_s = CLEARANCE_S if is_by_officer else _BLIND_S  # an officer cannot repeat it like a camera
        earlier = cast(Visit, self.front)
        readings = self._after_gap
        self._after_gap = []
        if is_same_vehicle:
            earlier.gap_ms = 0
            earlier.seen_ms = self.now_ms
        else:
            self._fire(Event.REPLACED)
            if self._state.used_mass == (earlier.counted_g, earlier.name) and not (earlier.plates or earlier.movement):
                self._state.used_mass = None  # it has counted for nobody
            # The earlier vehicle may still be there, and the camera may have read the one behind it.
            if self.sensors.shows_vehicle or (self.sensors.load_g is None and self._rules.weighs):
                cast(Visit, self.front).arrival = "in another's place" if earlier.plates else "unseen"
        for read in readings:
            self._identify(read)
        self.tick(self.now_ms)

    def lose_scale(self) -> None:
        if self.sensors.load_g and self._state.position is not State.AT_BARRIER:
            self.require_reading()
        self.is_scale_lost = True
        self.sensors.load_g = self.sensors.stable = None
        self._fire(Event.SCALE_LOST)

    def restart(self) -> None:
        self.require_reading()
        self._fire(Event.SCALE_LOST)

    # ---- the scale and the presence sensor

    def _sense(self, presence: str) -> None:
        sensors = self.sensors
        before = sensors.presence
        self._end_presence(presence)
        self._had_stood = self._has_stood()
        self._may_flicker = presence in (NONE, PARTIAL) and (sensors.is_occupied or presence == PARTIAL)
        sensors.sense(presence, self.now_ms)
        self._confirmed = None
        if before in (PARTIAL, SEVERAL):
            self._end_misplacement()
        if presence == NONE and sensors.load_g:
            self._sense_empty_deck(before)
        elif presence == NONE and not self._may_stand_unweighed(before):
            self._sense_departure(before)
        if self.is_misplaced and sensors.load_g and self._state.position in _ON_SCALE:
            self._fire(Event.MOTION)

    def _may_stand_unweighed(self, presence: str) -> bool:
        """Return whether only the sensor shows the waiting vehicle, as on a scale that has frozen at zero.

        A flicker must not end such a visit, because no load would begin another, and nobody would be called.
        """
        is_sensed = presence in (WHOLE, OCCUPIED) and not self._senses_departed
        return is_sensed and self.sensors.load_g == 0 and self._state.position is State.APPROACHING

    def _has_stood(self) -> bool:
        was_whole = self.sensors.presence == WHOLE and self._has_lasted(self.sensors.changed_ms, _BLIND_S)
        return self.front is self._state.waiting and (self._state.position is State.WEIGHED or was_whole)

    def _end_misplacement(self) -> None:
        sensors = self.sensors
        if sensors.presence == WHOLE and self._peak_g - self._lowest_g >= AXLE_G:
            self._fire(Event.NEXT_LOAD)
        if sensors.stable is not None:  # the scale may not have caught up with the sensor
            sensors.stable.since_ms = self.now_ms
            sensors.stable.is_whole = False

    def _sense_empty_deck(self, before: str) -> None:
        """The sensor says `none` over a loaded deck. That ends no visit, but the scale may be frozen."""
        self._senses_departed = False
        if before == PARTIAL and self.sensors.stable is not None:
            self._distrust_load(has_left=True)
        elif before and self.front is not None:
            self._reserve_mass(self.front.name)

    def _end_presence(self, presence: str) -> None:
        """Judge what the sensor has said until now. Only a short word that it takes back was a flicker."""
        sensors = self.sensors
        if self._may_flicker and presence not in (WHOLE, OCCUPIED):
            self._believe_presence()
        if sensors.presence != NONE or sensors.stable is None:
            return
        if sensors.contradict(self.now_ms):
            self._distrust_load(has_left=True)
        # A load that has just risen is the next vehicle's, which the sensor has reported late.
        elif not sensors.has_load_risen and (presence == PARTIAL or self._has_lasted(sensors.changed_ms, _FLICKER_S)):
            self._distrust_load(has_left=presence == PARTIAL)

    def _believe_presence(self) -> None:
        """A `none` or `partial` was no flicker, so the vehicle may have made way for another."""
        sensors = self.sensors
        self._may_flicker = False
        self.has_moved = True
        if sensors.presence == PARTIAL and self._had_stood and self._rules.weighed_until_open:
            self.require_reading()
        elif sensors.presence == NONE and sensors.load_g and self._has_lasted(sensors.changed_ms, _FLICKER_S):
            self._distrust_load(has_left=False)
        elif sensors.presence == NONE and sensors.load_g == 0:
            self._sense_departure(OCCUPIED)

    def _distrust_load(self, *, has_left: bool) -> None:
        """Begin a gap. A stable mass still counts only for an identified vehicle that was not seen to leave."""
        state = self._state
        front = self.front
        if has_left:
            state.loaded_by = ""
        self._reserve_mass(front.name if front is not None and front.movement and not has_left else "")
        may_drive_on = state.position in BEHIND_OPEN_BARRIER or not self._rules.weighed_until_open
        is_at_rest = self.sensors.stable is not None and state.position is not State.AT_BARRIER
        if is_at_rest or not may_drive_on:
            self.require_reading()

    def _reserve_mass(self, visit: str) -> None:
        """Let a stable mass count for no other visit. An empty name bars it for all."""
        if self.sensors.stable is not None and not (visit and self._state.used_mass):
            self._state.used_mass = UsedMass(cast(int, self.sensors.load_g), visit)

    def _sense_departure(self, before: str) -> None:
        position = self._state.position
        is_another_vehicle = position is State.APPROACHING and (self._senses_departed or not before)
        self._senses_departed = False
        self._may_flicker = False
        self.has_moved = True
        if position in _ON_SCALE and not self._rules.weighed_until_open:
            return
        if not is_another_vehicle:
            self._fire(Event.VACANT)

    def _weigh(self, read: DeviceReading) -> None:
        sensors = self.sensors
        state = self._state
        stable = sensors.stable
        before_g = sensors.load_g
        load_g = sensors.weigh(read, self.now_ms, is_net=self._rules.weighs_net)
        is_moving_unseen = state.position is State.UNWATCHED and sensors.stable is None
        if load_g and (self.is_scale_lost or is_moving_unseen) and state.position is not State.AT_BARRIER:
            self.require_reading()
        self.is_scale_lost = False
        self._update_used_mass(read.seen.mass_g)
        if not load_g:
            self._take_empty_scale(before_g)
        elif state.position in BEHIND_OPEN_BARRIER:
            self._follow_departure(load_g)
        elif sensors.presence != NONE or state.position not in _OFF_SCALE or load_g > (before_g or 0):
            self._watch_for_exchange(load_g, before_g, stable)
            if sensors.stable is None:
                self._fire(Event.MOTION)
            else:
                self._fire(Event.SAME_MASS if sensors.stable is stable else Event.OTHER_MASS)
            visit = state.waiting
            if before_g is None and visit is not None and not visit.plates and visit.arrival == "seen":
                visit.arrival = "unseen"

    def _update_used_mass(self, mass_g: int | None) -> None:
        """A scale that moves is not frozen. But it may waver under the departing vehicle, and freeze after that."""
        state = self._state
        if state.used_mass is None:
            return
        used_g, visit_name = state.used_mass
        tolerance_g = WAVERING_G if state.position in BEHIND_OPEN_BARRIER or self.sensors.presence == NONE else 0
        if mass_g is not None and abs(mass_g - used_g) <= tolerance_g:
            state.used_mass = UsedMass(mass_g, visit_name)
        else:
            state.used_mass = None

    def _take_empty_scale(self, before_g: int | None) -> None:
        self.has_moved = True
        if before_g != 0:  # a repeated zero says nothing about the sensor
            self._may_flicker = False
        self._state.loaded_by = None
        if before_g and self.sensors.presence == WHOLE:
            self.sensors.presence = OCCUPIED  # a sensor that has died must not vouch for the next vehicle
        if self._state.position is State.APPROACHING:
            cast(Visit, self._state.waiting).arrival = "seen"
        else:
            self._fire(Event.SCALE_EMPTY if self._rules.weighed_until_open else Event.DROVE_ON)

    def _watch_for_exchange(self, load_g: int, before_g: int | None, stable: StableMass | None) -> None:
        """Require a reading if the load comes long after the plate, or falls after it had come to rest."""
        visit = self._state.waiting
        if visit is None or self._state.position not in _ON_SCALE:
            self._rested_g = self._fallen_g = 0
            if visit is not None and visit.plates and before_g == 0 and self._state.position is State.APPROACHING:
                is_late = self._has_lasted(max(visit.seen_ms, self.since_ms), APPROACH_S)
                if is_late and not visit.gap_ms:
                    self.require_reading()
            return
        self._rested_g = stable.first_g if stable else self._rested_g
        if self._rested_g - load_g >= AXLE_G:
            if (visit.counted_g or 0) - load_g >= AXLE_G and self._rules.weighed_until_open:
                self.require_reading()
            self._rested_g = 0
            self._fallen_g = load_g
        elif self._fallen_g and load_g - self._fallen_g >= AXLE_G:
            self.require_reading()
            self._fallen_g = 0
        else:
            self._fallen_g = min(self._fallen_g, load_g)

    def _follow_departure(self, load_g: int) -> None:
        """A vehicle that drives off only lightens the scale, even if it pauses. A rise after that is the next one."""
        if min(self._peak_g, load_g) - self._lowest_g >= AXLE_G:
            self._fire(Event.NEXT_LOAD)
        elif load_g > self._peak_g:
            self._peak_g = self._lowest_g = load_g
        else:
            self._lowest_g = min(self._lowest_g, load_g)
            self.has_moved |= self._peak_g - load_g >= AXLE_G

    # ---- what the lane and its officers do

    def vouch(self) -> None:
        """Take an officer's word that the waiting vehicle stands in the lane. It replaces a sensor, but not a mass."""
        if self._state.position is State.FOLLOWING:
            self._fire(Event.NEXT_LOAD if self.sensors.load_g else Event.VACANT)
        self._confirmed = self._state.waiting
        self.tick(self.now_ms)

    def release(self, outcome: Outcome) -> None:
        cast(Visit, self._state.waiting).outcome = outcome
        is_in_view = self._state.position is not State.APPROACHING or self.sensors.is_occupied
        self._fire(Event.OPENED)
        if not is_in_view and outcome != "interrupted":  # no sensor has reported since the restart
            self._fire(Event.VACANT)

    def recall(self) -> None:
        """Judge the vehicle again that was let through or sent out, and has not left."""
        self._resume()
        self.require_reading()

    def _resume(self) -> None:
        self._fire(Event.RECALLED)
        if not self.sensors.load_g:
            self._fire(Event.SCALE_LOST)

    # ---- time

    def tick(self, now_ms: int) -> None:
        """Fire the events that only the passing of time causes."""
        self.now_ms = now_ms
        state = self._state
        sensors = self.sensors
        if self._may_flicker and self._has_lasted(sensors.changed_ms, _FLICKER_S):
            self._believe_presence()
        self._watch_departed()
        if sensors.load_g is None and sensors.is_occupied and not self._senses_departed:
            self._fire(Event.OCCUPIED)
        if (visit := state.waiting) is not None:
            self._watch(visit)
        self._watch_load()
        if self._has_timed_out():
            self._fire(Event.TIMEOUT)

    def _watch_departed(self) -> None:
        state = self._state
        if state.position in BEHIND_OPEN_BARRIER and (self.sensors.load_g or self.sensors.is_occupied):
            self._departed_ms = self.now_ms
        gone = state.departed if self.is_scale_lost and state.position in BEHIND_OPEN_BARRIER else None
        if gone is not None and gone.gap_ms <= gone.released_ms and self._has_lasted(gone.released_ms, _BLIND_S):
            self.require_reading()
        self._senses_departed &= self.just_departed is not None

    def _watch_load(self) -> None:
        state = self._state
        if self.sensors.load_g and state.position in _OFF_SCALE and self.sensors.presence != NONE:
            self._fire(Event.MOTION)
        if state.loaded_by is None and self.sensors.load_g and state.position in _ON_SCALE:
            state.loaded_by = cast(Visit, state.waiting).name
        if state.position in (State.SETTLING, State.AT_BARRIER) and self._has_settled():
            self._fire(Event.SETTLED)

    def _watch(self, visit: Visit) -> None:
        position = self._state.position
        is_in_view = self.sensors.shows_vehicle and position not in (State.FOLLOWING, State.AT_BARRIER)
        visit.is_sensed |= is_in_view
        if self.now_ms < visit.seen_ms or (is_in_view and self.now_ms - visit.seen_ms >= PRESENCE_REFRESH_MS):
            visit.seen_ms = self.now_ms
        if position is State.APPROACHING and visit.seen.mass_g:  # it was weighed behind the last vehicle
            self._fire(Event.DROVE_ON)
        is_blind = self.is_scale_lost and visit.plates and position in (State.UNWATCHED, State.APPROACHING)
        if is_blind and not visit.gap_ms and self._has_lasted(visit.seen_ms, self._trusted_s):
            self.require_reading()

    def _has_settled(self) -> bool:
        stable = self.sensors.stable
        visit = cast(Visit, self._state.waiting)
        if self._state.position is State.AT_BARRIER:
            is_doubted = self.sensors.presence in _MISPLACED
        else:
            is_doubted = self.is_misplaced or bool(visit.gap_ms)
        if stable is None or is_doubted or self._is_mass_stale or self._lacks_zero:
            return False
        return stable.is_whole or self._has_lasted(stable.since_ms, self._rules.settle_s)

    def _has_timed_out(self) -> bool:
        visit = self._state.waiting
        if visit is None or self._state.position is State.FOLLOWING:
            return self.just_departed is None
        if not visit.shows_vehicle:
            return self._has_lasted(visit.began_ms, APPROACH_S)
        is_sensed = self.sensors.shows_vehicle and self._state.position is not State.AT_BARRIER
        return not is_sensed and self._has_lasted(visit.seen_ms, self._rules.unseen_s)

    # ---- from events to effects

    def _fire(self, event: Event, read: DeviceReading = _NOTHING) -> None:
        position, *effects = TRANSITIONS[self._state.position].get(event, (self._state.position,))
        for effect in effects:
            self._apply(effect, event, read)
        if position is not self._state.position:
            self._state.position = position
            self.since_ms = self.now_ms

    def _apply(self, effect: Effect, event: Event, read: DeviceReading) -> None:
        state = self._state
        visit = cast(Visit, state.waiting)
        stable = cast(StableMass, self.sensors.stable)
        match effect:
            case Effect.BEGIN:
                state.waiting = self._new_visit()
            case Effect.ADD:
                visit.add(read, self.now_ms, is_sealing="seal" in self._rules.signs)
            case Effect.END:
                state.waiting = None
                state.departed = self.just_departed
                self._left_ms = self.now_ms if visit.is_sensed else self._left_ms
                self.ended.append((visit, event))
            case Effect.COUNT_MASS:
                visit.count_mass(stable.latest, stable.since_ms)
                state.used_mass = UsedMass(cast(int, visit.counted_g), visit.name)
            case Effect.DROP_MASS if self._rules.weighed_until_open:  # otherwise it moves in order to drive on
                visit.seen = replace(visit.seen, mass_g=None, tare_g=None)
            case Effect.QUEUE_MASS:
                self._queued = LaneReadings(mass_g=stable.latest.mass_g, tare_g=stable.latest.tare_g)
            case Effect.RESUME:
                state.waiting = cast(Visit, state.departed)
                state.waiting.outcome = state.departed = None
            case Effect.RELEASE:
                state.departed = visit
                state.waiting = None
                visit.released_ms = self._departed_ms = self.now_ms
                self._peak_g = self._lowest_g = self.sensors.load_g or 0
                self.has_moved = False
                self._senses_departed = self.sensors.is_occupied
                self.sensors.presence = self.sensors.presence.replace(WHOLE, OCCUPIED)

    def _new_visit(self) -> Visit:
        # Orders name a visit by its beginning, so no two have the same.
        earlier = [self._state.departed, *(visit for visit, _ in self.ended)]
        began_ms = self.now_ms - any(visit is not None and visit.began_ms == self.now_ms for visit in earlier)
        visit = Visit(began_ms, f"visit:{self._terminal}:{began_ms}", seen_ms=self.now_ms)
        if self._queued is not None and not self.sensors.load_g:
            visit.seen = self._queued
        self._queued = None
        self._rested_g = self._fallen_g = 0
        if (gone := self.just_departed) is not None:
            fronts = (reading.reported for reading in gone.plates if not reading.is_trailer)
            others = [plate for plate in fronts if not gone.has_plate(plate)]
            visit.next_in_queue = min(others, key=lambda plate: plates_are_alike(plate, gone.vehicle), default="")
        return visit

"""The released tracker of a lane's vehicle. Lanes themselves use `api.bridge.lane.core.tracker`."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable
from dataclasses import asdict, dataclass, field, replace

from comity._api.bridge.drivers.indicators.driver import EMPTY_G
from comity._api.bridge.lane.core.readings import DeviceReading, LaneReadings, merge_readings
from comity._api.bridge.lane.core.tracker import CLEARANCE_S, PRESENCE_REFRESH_MS
from comity._api.bridge.lane.shell.migration import readings_of
from comity._api.protocol.plates import plates_are_similar
from comity._contracts.escort.lane_steps import is_near_plate

_APPROACH_S = 30.0
SAME_VEHICLE_S = 120.0


@dataclass(slots=True)
class Passage:
    """Everything known about the vehicle in the lane."""

    began_ms: int
    seen: LaneReadings = field(default_factory=LaneReadings)
    crossing_pass: bytes = b""
    movement: str = ""
    refused: str = ""
    refused_ms: int = 0
    opened_ms: int = 0
    seen_ms: int = 0
    went_on: bool = False
    ticket: int = 0
    recorded_vehicle: str = ""
    weighed_ms: int = 0
    seals_changed_ms: int = 0

    @property
    def shows_vehicle(self) -> bool:
        return replace(self.seen, seals={}, photo_sha256=None) != LaneReadings() or bool(self.crossing_pass)

    @property
    def is_plate_confirmed(self) -> bool:
        return bool(self.movement) and self.recorded_vehicle in ("", self.seen.vehicle)

    def encode(self) -> bytes:
        photo = self.seen.photo_sha256
        encoded = {"photo_sha256": photo and photo.hex(), "pass": base64.b64encode(self.crossing_pass).decode()}
        return json.dumps(asdict(self.seen) | encoded | {name: getattr(self, name) for name in _STORED}).encode()

    @classmethod
    def decode(cls, data: bytes) -> Passage:
        """Parse the output of `encode`. Raises ValueError, KeyError or TypeError for anything else."""
        document = {"ticket": 0} | json.loads(data)
        stored = {name: document[name] for name in _STORED}
        return cls(seen=readings_of(document), crossing_pass=base64.b64decode(document["pass"]), **stored)


_STORED = ("began_ms", "movement", "opened_ms", "seen_ms", "went_on", "ticket")


class VehicleTracker:
    """Tracks the vehicle in a lane (`passage`). `say` logs vehicles that leave without the barrier opening."""

    def __init__(
        self, passage: Passage | None, say: Callable[[str], None], *, unseen_s: float, weighed_until_open: bool
    ) -> None:
        self.passage = passage
        self._log = say
        self._unseen_ms = unseen_s * 1000
        self._weighed_until_open = weighed_until_open
        # The mass on the weighbridge; None while unknown.
        self._scale_g: int | None = None
        # The mass of the next vehicle, weighed while the previous one is still in the lane.
        self._next_mass_g: int | None = None
        # Whether the vehicle for which the barrier last opened may still be on the weighbridge.
        self._still_weighed = False
        # The passage as it was before another plate was read.
        self._previous_passage: Passage | None = None
        # True while the open command is in progress, during which the vehicle may drive off.
        self.opening = False

    def _weighed_now(self, passage: Passage) -> bool:
        return bool(self._scale_g) and passage.seen.mass_g is not None and not passage.went_on

    def is_leaving(self, seen: LaneReadings, now_ms: int) -> bool:
        """Return whether a reading is of the departing vehicle for which the barrier has just opened."""
        passage = self.passage
        if passage is None or not passage.opened_ms or not 0 <= now_ms - passage.opened_ms < CLEARANCE_S * 1000:
            return False
        return seen.vehicle in ("", passage.recorded_vehicle) or plates_are_similar(seen.vehicle, passage.seen.vehicle)

    def take(self, read: DeviceReading, now_ms: int) -> bool:
        """Apply a reading. Return False if it was ignored."""
        passage, seen = self.passage, read.seen
        if self.is_leaving(seen, now_ms):
            self._next_mass_g = seen.mass_g or self._next_mass_g
            return False
        if passage is not None and (passage.opened_ms or self._has_only_old_seals(passage, now_ms)):
            passage = None
        elif passage is not None and passage.seen.vehicle and seen.vehicle not in ("", passage.seen.vehicle):
            if self._is_read_again(seen.vehicle, passage, now_ms):
                seen = replace(seen, vehicle=passage.seen.vehicle) if passage.is_plate_confirmed else seen
            elif self._weighed_now(passage):
                passage = self._on_second_plate(seen.vehicle, passage, now_ms)
            else:
                passage = self._on_other_plate(seen.vehicle, passage, now_ms)
        if passage is None:
            went_on = self._next_mass_g is not None and self._scale_g == 0
            passage = Passage(now_ms, LaneReadings(mass_g=self._next_mass_g), seen_ms=now_ms, went_on=went_on)
            self._next_mass_g = None
        if seen.vehicle or passage.seen.seals.keys() & seen.seals.keys():
            passage.seen_ms = now_ms
        before, passage.seen = passage.seen, merge_readings(passage.seen, seen)
        if passage.seen.seals != before.seals:
            passage.seals_changed_ms = now_ms
        if before.mass_g is None and seen.mass_g is not None:
            passage.weighed_ms = now_ms
        passage.crossing_pass = read.crossing_pass or passage.crossing_pass
        if replace(passage.seen, photo_sha256=None) != replace(before, photo_sha256=None):
            passage.refused = ""  # only for a real change: devices repeat readings, and every photo differs
        self.passage = passage
        return True

    def _has_only_old_seals(self, passage: Passage, now_ms: int) -> bool:
        return not passage.shows_vehicle and now_ms - passage.began_ms > _APPROACH_S * 1000

    def _is_read_again(self, plate: str, passage: Passage, now_ms: int) -> bool:
        """Return whether a different plate is another reading of the same one, and not that of another vehicle."""
        earlier = passage.seen.vehicle
        is_alike = plates_are_similar(plate, earlier) or is_near_plate(plate, earlier)
        if self._weighed_now(passage):
            return is_alike or plate == passage.recorded_vehicle
        # Off the scale, the next truck of a fleet has a similar plate too.
        is_prompt = 0 <= now_ms - passage.began_ms < CLEARANCE_S * 1000
        return plate == passage.recorded_vehicle or (is_alike and is_prompt and not passage.is_plate_confirmed)

    def _on_other_plate(self, vehicle: str, passage: Passage, now_ms: int) -> Passage | None:
        """Handle a different plate: return the earlier passage if it continues, or None for a new vehicle.

        If the earlier plate is read again at once, both plates belong to one vehicle, as with a trailer. If each plate
        has its own movement, however, the camera is seeing the next vehicle in the queue.
        """
        before, self._previous_passage = self._previous_passage, passage
        is_one = before is not None and before.seen.vehicle == vehicle and not (before.movement and passage.movement)
        if before is None or not is_one or not 0 <= now_ms - before.seen_ms < CLEARANCE_S * 1000:
            self._log(f"{passage.seen.vehicle} has left the lane; the barrier was not opened for it by this bridge")
            return None
        before.seen = merge_readings(before.seen, replace(passage.seen, vehicle=""))
        return before

    def _on_second_plate(self, vehicle: str, passage: Passage, now_ms: int) -> Passage:
        """Handle a second plate for the vehicle on the weighbridge: its trailer's plate, or a corrected reading."""
        self._log(f"{passage.seen.vehicle}, on the weighbridge, is now read as {vehicle}")
        before, self._previous_passage = self._previous_passage, passage
        if before is not None and before.seen.vehicle == vehicle:
            before.seen = replace(before.seen, mass_g=passage.seen.mass_g, tare_g=passage.seen.tare_g)
            return before
        return Passage(now_ms, LaneReadings(mass_g=passage.seen.mass_g, tare_g=passage.seen.tare_g))

    def weighed(self, mass_g: int, now_ms: int) -> bool:
        """Apply a stable mass from the weighbridge (0 if empty). Return False if nothing has changed."""
        watched, self._scale_g = self._scale_g is not None, mass_g
        passage = self.passage
        known_g = None if passage is None else passage.seen.mass_g
        if not mass_g:
            self._still_weighed, self._previous_passage = False, None
            if self._weighed_until_open:
                self._next_mass_g = None
            elif passage is not None and known_g is not None:
                passage.went_on = True
            return self.look(now_ms)
        another = known_g is not None and abs(mass_g - known_g) >= EMPTY_G
        if passage is None:
            pass
        elif passage.opened_ms:
            if self._still_weighed and not another:
                return False  # the same vehicle is still on the weighbridge
        elif passage.went_on:
            self._next_mass_g = mass_g
            return False
        elif another and not watched:
            self._leave(passage, "has left the weighbridge")
        elif mass_g == known_g:
            return False
        return self.take(DeviceReading(LaneReadings(mass_g=mass_g)), now_ms)

    def unwatched(self) -> None:
        """Record that the weighbridge is disconnected, so that another vehicle may drive onto it unnoticed."""
        self._scale_g = self._previous_passage = None

    def opened(self, passage: Passage, now_ms: int) -> None:
        """Record that the barrier has opened for this vehicle."""
        passage.opened_ms = now_ms
        self._still_weighed = self._scale_g != 0 and not passage.went_on

    def look(self, now_ms: int) -> bool:
        """Check whether the vehicle has left. Return True if the passage has changed and must be saved."""
        passage = self.passage
        if passage is None or passage.opened_ms or self.opening:
            return False
        passage.seen_ms = min(passage.seen_ms, now_ms)  # the clock may have been set back
        if self._weighed_now(passage):
            if now_ms - passage.seen_ms < PRESENCE_REFRESH_MS:
                return False
            passage.seen_ms = now_ms
        elif passage.seen.mass_g is not None and self._scale_g == 0 and self._weighed_until_open:
            self._leave(passage, "has left the weighbridge")
        elif now_ms - passage.seen_ms >= self._unseen_ms:
            self._leave(passage, f"was not read for {self._unseen_ms / 1000:g} s, and has left the lane")
        else:
            return False
        return True

    def _leave(self, passage: Passage, how: str) -> None:
        self._log(f"{passage.seen.vehicle or 'a vehicle'} {how}; the barrier was not opened for it by this bridge")
        self.passage = self._previous_passage = None

"""What a lane's scale and presence sensor last said. It is not saved, because it says nothing after a restart.

### Sensors that are wrong

The lane never corrects a scale's or a sensor's readings. It reports these faults to the officers:

- The empty scale shows 100 kg or more, but less than the 2 t from which the lane assumes a vehicle. Clear the scale's
  deck, and set it to zero.
- The `presence` sensor has contradicted the scale for 5 seconds.
- The scale still shows the last truck's mass, although the next truck is known to stand on it. Have that truck drive
  off and on again.
"""

from dataclasses import dataclass
from typing import Final

from comity._api.bridge.lane.core.readings import NONE, WHOLE, DeviceReading, LaneReadings
from comity._api.bridge.lane.core.visit import has_lasted

# Less than an axle, and more than a rocking load.
AXLE_G: Final = 2_000_000
# A mass has lasted although it wavers by three divisions.
WAVERING_G: Final = 60_000
_ZERO_TOLERANCE_G: Final = 100_000
# One sensor notices a vehicle before the other does.
_LAG_S: Final = 5.0


@dataclass(slots=True)
class StableMass:
    first_g: int
    since_ms: int
    is_whole: bool  # whether a sensor had confirmed the vehicle's position by then
    latest: LaneReadings


@dataclass(slots=True)
class Sensors:
    presence: str = ""
    load_g: int | None = None  # None while the scale is disconnected
    stable: StableMass | None = None
    residual_g: int = 0
    changed_ms: int = 0
    lowest_g: int | None = None  # the lowest load since `presence` last changed

    @property
    def is_occupied(self) -> bool:
        return self.presence not in ("", NONE)

    @property
    def shows_vehicle(self) -> bool:
        return self.is_occupied if self.load_g is None else self.load_g > 0

    @property
    def has_load_risen(self) -> bool:
        return self.lowest_g is not None and (self.load_g or 0) - self.lowest_g >= AXLE_G

    def sense(self, presence: str, now_ms: int) -> None:
        self.presence = presence
        self.changed_ms = now_ms
        self.lowest_g = self.load_g

    def weigh(self, read: DeviceReading, now_ms: int, *, is_net: bool) -> int:
        """Take a scale's message, and return the load."""
        mass_g = read.seen.mass_g
        load_g = mass_g or read.moving_g or 0
        if load_g < AXLE_G and not (is_net or read.is_weighed_once):
            residual_g = mass_g or read.residual_g
            self.residual_g = self.residual_g if residual_g is None else residual_g
            load_g = 0
        if not (mass_g and load_g):
            self.stable = None
        elif self.stable is not None and abs(mass_g - self.stable.first_g) <= WAVERING_G:
            self.stable.latest = read.seen
            self.stable.is_whole = self.presence == WHOLE
        else:
            self.stable = StableMass(mass_g, now_ms, self.presence == WHOLE or read.is_weighed_once, read.seen)
        if bool(load_g) != bool(self.load_g):
            self.changed_ms = now_ms
        self.load_g = load_g
        self.lowest_g = load_g if self.lowest_g is None else min(self.lowest_g, load_g)
        return load_g

    def contradict(self, now_ms: int) -> bool:
        differ = bool(self.presence) and self.load_g is not None and self.is_occupied != (self.load_g > 0)
        return differ and has_lasted(self.changed_ms, now_ms, _LAG_S)

    def fault(self, now_ms: int) -> str:
        if self.contradict(now_ms):
            return f"the scale shows {(self.load_g or 0) // 1000:,} kg, and the presence sensor says {self.presence}"
        if abs(self.residual_g) >= _ZERO_TOLERANCE_G:
            return f"the empty scale shows {self.residual_g // 1000:,} kg: clear the deck, and set it to zero"
        return ""

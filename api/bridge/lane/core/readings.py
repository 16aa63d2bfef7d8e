"""What a lane's devices have read, whatever their protocols."""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from comity._api.bridge.drivers.indicators.driver import EMPTY_G
from comity._contracts.escort.payloads.fields import MAX_CONTAINERS

INTACT: Final = "intact"
NONE, OCCUPIED, PARTIAL, WHOLE, SEVERAL = PRESENCES = ("none", "occupied", "partial", "whole", "several")
YES, NO, ALARM = ANSWERS = ("yes", "no", "alarm")


@dataclass(frozen=True, slots=True)
class LaneReadings:
    """The combined readings of a lane's devices. `seals` maps each seal number to its state."""

    vehicle: str = ""
    containers: tuple[str, ...] = ()
    seals: Mapping[str, str] = field(default_factory=dict)
    mass_g: int | None = None
    photo_sha256: bytes | None = None
    # The tare that was set on the weighbridge, if `mass_g` includes it.
    tare_g: int | None = None
    trailer: str = ""
    # Container numbers whose form or check digit is wrong.
    garbled: tuple[str, ...] = ()
    tags: tuple[str, ...] = ()

    def without(self, names: Collection[str]) -> LaneReadings:
        """Return the readings without these trailers, containers, seals and tags."""
        if not names:
            return self
        return replace(
            self,
            trailer="" if self.trailer in names else self.trailer,
            containers=tuple(each for each in self.containers if each not in names),
            seals={number: state for number, state in self.seals.items() if number not in names},
            tags=tuple(each for each in self.tags if each not in names),
        )

    def there(self) -> list[str]:
        """Describe the readings in words, for an officer."""
        containers = (*self.containers, *self.garbled)
        seals = [number if state == INTACT else f"{number} {state}" for number, state in self.seals.items()]
        return [
            *([f"vehicle {self.vehicle}"] if self.vehicle else []),
            *([f"trailer {self.trailer}"] if self.trailer else []),
            *([f"containers {', '.join(containers)}"] if containers else []),
            *([f"seals {', '.join(seals)}"] if seals else []),
            *([f"mass {self.mass_g / 1e6:.2f} t"] if self.mass_g is not None else []),
            *([f"tare {self.tare_g / 1e6:.2f} t"] if self.tare_g is not None else []),
            *(["photo"] if self.photo_sha256 is not None else []),
        ]


@dataclass(frozen=True, slots=True)
class DeviceReading:
    """A parsed message. `seen.mass_g` is a stable mass, or 0 for an empty scale. `remark` describes skipped entries."""

    seen: LaneReadings
    photo: bytes = b""
    crossing_pass: bytes = b""
    remark: str = ""
    offer: bytes = b""  # an exit lane's statement, which the truck has brought
    device: str = ""
    time_ms: int | None = None  # by the device's own clock
    is_stored: bool = False
    is_departing: bool = False
    moving_g: int | None = None  # what the scale shows while it is not stable
    presence: str = ""
    answer: str = ""
    unclear_seals: tuple[str, ...] = ()  # those whose state was not understood
    is_weighed_once: bool = False  # the scale will not say when this vehicle leaves
    residual_g: int | None = None  # what an empty scale shows, once that is stable
    # What the camera itself reported of each plate in `seen`, whose country may be a guess.
    reported: Mapping[str, str] = field(default_factory=dict, compare=False)

    def as_reported(self, plate: str) -> str:
        return self.reported.get(plate, plate)

    @property
    def is_empty(self) -> bool:
        """Whether the message only shows that its device works."""
        others = self.crossing_pass, self.offer, self.presence, self.answer, self.unclear_seals
        return self.seen == LaneReadings() and self.moving_g is None and not any(others)

    def describe(self) -> str:
        """Say what was read, for a person who sets up the device."""
        seen, mass_g = self.seen, self.seen.mass_g if self.moving_g is None else self.moving_g
        seals = {**dict.fromkeys(self.unclear_seals, "in an unknown state"), **seen.seals}
        values = {
            "plate": seen.vehicle,
            "trailer": seen.trailer,
            "tags": ", ".join(seen.tags),
            "containers": ", ".join(seen.containers),
            "invalid container numbers": ", ".join(seen.garbled),
            "seals": ", ".join(f"{number} {state}" for number, state in seals.items()),
            "mass": "" if mass_g is None else f"{mass_g / 1000:,.10g} kg",
            "presence": self.presence,
            "answer": self.answer,
        }
        marks = {
            "in motion": self.moving_g,
            "a photo": seen.photo_sha256,
            "a crossing pass": self.crossing_pass,
            "an offer": self.offer,
            "a stored event": self.is_stored,
            "driving away": self.is_departing,
        }
        return "; ".join([*(f"{name} {each}" for name, each in values.items() if each), *filter(marks.get, marks)])


def weighing(mass_g: int, tare_g: int | None = None, *, is_stable: bool = True) -> DeviceReading:
    """Return the message of a scale."""
    if mass_g < EMPTY_G:
        return DeviceReading(LaneReadings(mass_g=0), residual_g=mass_g if is_stable else None)
    if is_stable:
        return DeviceReading(LaneReadings(mass_g=mass_g, tare_g=tare_g))
    return DeviceReading(LaneReadings(), moving_g=mass_g)


def worst_states(seals: Iterable[tuple[str, str]]) -> dict[str, str]:
    states: dict[str, str] = {}
    for number, state in seals:
        if states.get(number, INTACT) == INTACT:
            states[number] = state
    return states


def merge_readings(before: LaneReadings, more: LaneReadings) -> LaneReadings:
    """Merge new readings into earlier ones. The newer value of each item wins, but a broken seal stays broken."""
    return replace(
        before,
        vehicle=more.vehicle or before.vehicle,
        containers=tuple(dict.fromkeys((*before.containers, *more.containers))),
        seals=worst_states((*before.seals.items(), *more.seals.items())),
        tags=tuple(dict.fromkeys((*before.tags, *more.tags))),
        mass_g=before.mass_g if more.mass_g is None else more.mass_g,
        photo_sha256=more.photo_sha256 or before.photo_sha256,
        tare_g=before.tare_g if more.mass_g is None else more.tare_g,
        trailer=more.trailer or before.trailer,
        garbled=tuple(dict.fromkeys((*before.garbled, *more.garbled)))[-MAX_CONTAINERS:],
    )

"""What a lane knows of one vehicle's stay. `visit_table` says when a visit begins and ends."""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Final, Literal, NamedTuple

from comity._api.bridge.lane.core.readings import INTACT, DeviceReading, LaneReadings, merge_readings
from comity._api.protocol.lanes import MAX_PHOTOS_PER_VISIT, READING
from comity._api.protocol.plates import Relation, compare, fitting

MAX_IDENTIFIERS: Final = 64  # of each kind, in one visit
# `uncertain`: the barrier's answer was lost. `interrupted`: the lane stopped during its command.
Outcome = Literal["opened", "uncertain", "interrupted", "diverted"]


class PlateReading(NamedTuple):
    device: str
    is_trailer: bool
    reported: str
    guess: str  # the same with the reader's `country`


class Photo(NamedTuple):
    device: str
    part: str  # what was read with it: `vehicle`, `trailer`, `containers`, `seals`, or nothing
    reading: str
    sha256: str


@dataclass(slots=True)
class Identity:
    """Whose truck it is. Only `matching` writes this."""

    movement: str = ""
    plates: tuple[str, ...] = ()  # of the movement's vehicle and trailer
    names: tuple[str, ...] = ()  # all by which an officer may have stopped the movement
    completed: dict[str, str] = field(default_factory=dict)  # the full plate for what each camera reported
    tagged: dict[str, str] = field(default_factory=dict)  # the registered plate of each tag that was read
    foreign: tuple[str, ...] = ()  # seals, containers, tags and front plates of other trucks


@dataclass(slots=True)
class Signing:
    """What the lane has signed in this visit, and the ledger's last rejection, which a changed reading clears."""

    movement: str = ""
    marks: tuple[str, ...] = ()  # see `events.Sign`
    marks_before: tuple[str, ...] = ()  # the same without the last statement, in case it is rejected
    refused: str = ""
    refused_event: str = ""
    refused_ms: int = 0


@dataclass(slots=True)
class Stop:
    """What last stopped the truck. Only `director` writes this."""

    why: str = ""
    detail: str = ""
    blocking_ms: int = 0  # since when it has blocked the lane, until that is noted for the figures
    retried_ms: int = 0  # when an officer last gave it another try
    has_called: bool = False
    exempt_from: tuple[str, ...] = ()  # the holds of which an officer has said that they are another truck's


@dataclass(slots=True)
class Visit:
    began_ms: int
    name: str = ""  # by which holds and answers refer to this very visit
    ticket: int = 0  # what tells this visit's clearance from that of an earlier one
    identity: Identity = field(default_factory=Identity)
    signing: Signing = field(default_factory=Signing)
    stop: Stop = field(default_factory=Stop)
    # What was read.
    seen: LaneReadings = field(default_factory=LaneReadings)
    plates: tuple[PlateReading, ...] = ()  # in the order in which they were first read
    photos: tuple[Photo, ...] = ()
    outdated_cameras: tuple[str, ...] = ()  # those whose next photo replaces their last
    crossing_pass: bytes = b""
    unclear_seals: tuple[str, ...] = ()
    seals_changed_ms: int = 0
    counted_g: int | None = None  # the last mass that counted
    weighed_ms: int = 0
    # Where the vehicle is. Only `tracker` writes these.
    seen_ms: int = 0  # when it was last known to be present
    is_sensed: bool = False  # whether a scale or a loop has shown it
    next_in_queue: str = ""  # the plate that was read behind the vehicle before this one
    gap_ms: int = 0  # since when another vehicle may have taken its place; 0 once it has been read again
    arrival: Literal["seen", "unseen", "in another's place"] = "seen"
    outcome: Outcome | None = None  # None while it waits
    released_ms: int = 0  # the time of the outcome

    @property
    def movement(self) -> str:
        return self.identity.movement

    @property
    def vehicle(self) -> str:
        """The movement's plate, or else the one that was read."""
        return next(iter(self.identity.plates), self.seen.vehicle)

    @property
    def is_let_through(self) -> bool:
        return self.outcome not in (None, "diverted")

    @property
    def is_told_to_go(self) -> bool:
        """Whether the barrier has confirmed its opening, and nothing has put that in question since."""
        return self.outcome == "opened" and not (self.gap_ms or self.stop.why)

    @property
    def shows_vehicle(self) -> bool:
        """Whether more than seals was read. The reader of an empty lane also hears the seals in the next one."""
        seen = self.seen
        return any(
            (self.is_sensed, self.plates, seen.mass_g, seen.containers, seen.garbled, seen.tags, self.crossing_pass)
        )

    def plate_of(self, reading: PlateReading) -> str:
        return self.identity.completed.get(reading.reported, reading.guess)

    def plates_read(self, *, is_trailer: bool | None = None) -> list[str]:
        """Return the full plate of each reading: at the front, at the rear, or by default both."""
        return [self.plate_of(reading) for reading in self.plates if is_trailer in (None, reading.is_trailer)]

    @property
    def front_plates(self) -> list[str]:
        return [*dict.fromkeys(self.plates_read(is_trailer=False))]

    def concerns(self, name: str, in_use: Collection[str] = ()) -> Relation:
        """Say whether a reading, an answer or a hold with this name is about this truck.

        `in_use` has the plates of the open movements, which are never taken for misreadings of each other.
        """
        seen = self.seen
        own = (seen.vehicle, seen.trailer)  # any other plate that was read may be that of the truck behind
        if not name.startswith(READING):
            names = (self.name, self.movement, *self.identity.names, *own, *seen.containers)
            is_own_plate = name.startswith("CN/") and fitting(name, self.identity.plates)
            return Relation.SAME if is_own_plate or (name and name in names) else Relation.OTHER
        return self._relation_to_reading(name.removeprefix(READING), own, in_use)

    def _relation_to_reading(self, text: str, own: tuple[str, str], in_use: Collection[str]) -> Relation:
        reported = (reading.reported for reading in self.plates if self.plate_of(reading) in own)
        plates = (*self.identity.plates, *(own if self.movement else reported))
        relation = max((compare(text, plate) for plate in plates), default=Relation.OTHER)
        if relation and fitting(text, in_use).difference(self.identity.plates):
            return Relation.LIKELY if relation is Relation.SAME else Relation.OTHER
        return relation

    def has_plate(self, reported: str) -> bool:
        return bool(reported) and self.concerns(READING + reported) >= Relation.LIKELY

    def add(self, read: DeviceReading, now_ms: int, *, is_sealing: bool) -> None:
        """Add all but the mass. Every plate is kept, and `attribution` chooses among them."""
        before = self.seen
        more = read.seen.without(self.identity.foreign)
        self._add_plates(read, more)
        self.unclear_seals = _bounded((*self.unclear_seals, *read.unclear_seals))
        merged = merge_readings(before, more)
        is_of_another = before.vehicle and more.vehicle and not self.has_plate(read.as_reported(more.vehicle))
        self.seen = replace(
            merged,
            vehicle=before.vehicle or more.vehicle,
            trailer=before.trailer or more.trailer,
            containers=_bounded(merged.containers),
            tags=_bounded(merged.tags),
            seals=self._believed_seals({**before.seals, **more.seals} if is_sealing else merged.seals),
            photo_sha256=(before if is_of_another and before.photo_sha256 else merged).photo_sha256,
        )
        if (more.vehicle and not is_of_another) or before.seals.keys() & more.seals.keys():
            self.seen_ms = now_ms
        if self.seen.seals != before.seals:
            self.seals_changed_ms = now_ms
        if more.photo_sha256 is not None:
            self._add_photo(read.device, more, more.photo_sha256.hex())
        self.crossing_pass = read.crossing_pass or self.crossing_pass
        if self.signing.refused and replace(self.seen, photo_sha256=before.photo_sha256) != before:
            self.signing.refused = ""  # only for a real change: devices repeat readings, and every photo differs

    def _add_plates(self, read: DeviceReading, seen: LaneReadings) -> None:
        for is_trailer, plate in ((False, seen.vehicle), (True, seen.trailer)):
            if plate:
                reading = PlateReading(read.device, is_trailer, read.as_reported(plate), plate)
                self.plates = _bounded((*self.plates, reading))

    def _believed_seals(self, seals: Mapping[str, str]) -> dict[str, str]:
        """A seal whose state was once unclear is not believed intact, and the limit drops intact seals first."""
        kept = ((seal, state) for seal, state in seals.items() if state != INTACT or seal not in self.unclear_seals)
        return dict(_bounded(sorted(kept, key=lambda seal: seal[1] == INTACT)))

    def _add_photo(self, device: str, seen: LaneReadings, sha256: str) -> None:
        """Keep one photo for each reading. Once the truck is stopped, it no longer changes before the officer."""
        containers = ", ".join((*seen.containers, *seen.garbled))
        parts = {
            "vehicle": seen.vehicle,
            "trailer": seen.trailer,
            "containers": containers,
            "seals": ", ".join(seen.seals),
        }
        part = next(filter(parts.get, parts), "")
        photo = Photo(device, part, parts.get(part, ""), sha256)
        kept = {earlier[:-1]: earlier for earlier in self.photos}
        if not self.stop.why or photo[:-1] not in kept or device in self.outdated_cameras:
            self.photos = tuple((kept | {photo[:-1]: photo}).values())[:MAX_PHOTOS_PER_VISIT]
            self.outdated_cameras = tuple(camera for camera in self.outdated_cameras if camera != device)

    def count_mass(self, weighed: LaneReadings, stable_since_ms: int) -> None:
        if weighed.mass_g != self.counted_g:
            self.signing.refused = ""
            self.weighed_ms = stable_since_ms
        self.seen = replace(self.seen, mass_g=weighed.mass_g, tare_g=weighed.tare_g)
        self.counted_g = weighed.mass_g

    def sign_afresh(self) -> None:
        """Have the lane sign its readings again, and show the next photos."""
        self.signing = Signing(self.signing.movement)
        self.outdated_cameras = tuple(photo.device for photo in self.photos)


def has_lasted(since_ms: int, now_ms: int, seconds: float) -> bool:
    return not 0 <= now_ms - since_ms < seconds * 1000  # a clock that is set back must not delay a truck


def _bounded[T](values: Iterable[T]) -> tuple[T, ...]:
    return tuple(dict.fromkeys(values))[:MAX_IDENTIFIERS]

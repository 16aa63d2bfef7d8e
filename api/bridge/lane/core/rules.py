"""The settings of a lane."""

from dataclasses import dataclass
from typing import Annotated, Final

from comity._api.protocol.lanes import MAX_TRUCKS_ASIDE
from comity._api.runtime.settings import Key, Matches, OneOf, Range
from comity._contracts.escort.lane_steps import NORMAL, STRICTNESS, WEIGH_IN, WEIGH_OUT
from comity._contracts.escort.payloads.fields import MAX_SEALS

SEAL_CLASSES: Final = ("I", "S", "H")


@dataclass(frozen=True, slots=True)
class SideExit:
    """Where stopped trucks wait, after how long in the lane, and how many fit there."""

    # The name goes into a sign's JSON or XML as it is.
    place: Annotated[str, Matches(r"\w[\w .-]{0,39}", "at most 40 letters, digits, spaces, dots and hyphens")]
    after_s: Annotated[float, Range(5, 3600, whole=True)] = 30.0
    capacity: Annotated[int, Range(1, MAX_TRUCKS_ASIDE)] = 10


@dataclass(frozen=True, slots=True)
class LaneRules:
    """The settings of a lane. `signs` lists the events that it signs, in the order in which a vehicle passes."""

    name: Annotated[str, Key("lane")]
    signs: tuple[str, ...]
    patience_s: Annotated[float, Range(1, 3600, whole=True)] = 90.0
    seal_class: Annotated[str, OneOf(SEAL_CLASSES)] = "H"
    # A vehicle has left if its plate was not read for this long.
    unseen_s: Annotated[float, Range(10, 86_400, whole=True)] = 600.0
    # True if the vehicle stays on the weighbridge until the barrier opens; False if it drives on to the barrier.
    weighed_until_open: bool = True
    # Whether a device reads trailers' plates, so that the lane waits for one if the movement has a trailer.
    reads_trailers: bool = False
    # Why the lane has no scale. It signs this instead of waiting for a mass.
    not_weighed: str = ""
    # How long the lane goes on reading, from the stable mass, before it signs readings that differ from the record.
    reread_s: Annotated[float, Range(0, 20, whole=True)] = 5.0
    strictness: Annotated[str, OneOf(STRICTNESS)] = NORMAL
    seals_per_container: Annotated[int, Range(1, MAX_SEALS)] = 1
    # The kinds of its readers, and `weighbridge`. What a device should have read, and has not, is signed as unread.
    devices: tuple[str, ...] = ()
    # Whether the scale subtracts the vehicle by itself.
    weighs_net: bool = False
    opens_offline: bool = True
    # The terminals of the other side whose offers an entry lane takes in an outage.
    exit_lanes: tuple[str, ...] = ()
    # How long a mass must be stable before it counts, unless a sensor confirms the vehicle's position.
    settle_s: Annotated[float, Range(0, 60)] = 4.0
    # The systems whose yes it needs.
    required: tuple[str, ...] = ()
    side_exit: SideExit | None = None
    # A truck that was sent out of the lane reaches the officers' queue if it is not back after this long.
    return_s: Annotated[float, Range(10, 86_400, whole=True)] = 900.0
    # Whether an entry signal lets one truck at a time onto the scale, which must then show zero between two visits.
    zero_between_trucks: bool = False
    # The systems whose yes counts only with a plate.
    yes_needs_plate: tuple[str, ...] = ()
    # The equipment whose absence the operator has accepted.
    runs_without: tuple[str, ...] = ()
    # Whether the barrier never answers a command, so that nobody knows whether it has opened.
    unconfirmed_barrier: bool = False

    @property
    def sealing_s(self) -> float:
        """How long a sealing lane waits for missing seals."""
        return min(self.patience_s, self.side_exit.after_s) if self.side_exit else self.patience_s

    @property
    def confirms_plates(self) -> bool:
        """Whether it has a tag reader, or a second camera for the front plate."""
        return "tags" in self.devices or self.devices.count("vehicle") > 1

    @property
    def border_step(self) -> str:
        """`offer` at the exit, `accept` at the entry, and empty at any other lane."""
        return next((each for each in ("offer", "accept") if each in self.signs), "")

    @property
    def weighs(self) -> bool:
        return not self.not_weighed and self._has("weighbridge", WEIGH_IN, "load", "offer", "accept", WEIGH_OUT)

    @property
    def has_seal_reader(self) -> bool:
        return self._has("seals", "seal", "offer", "accept")

    @property
    def has_container_camera(self) -> bool:
        return self._has("containers", "load")

    @property
    def weighs_empty_vehicles(self) -> bool:
        return WEIGH_IN in self.signs or WEIGH_OUT in self.signs

    def _has(self, device: str, *needed_for: str) -> bool:
        return device in self.devices or any(step in self.signs for step in needed_for)

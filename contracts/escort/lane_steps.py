"""What the contract and a lane must agree on: the steps of a lane, and when a truck stands before or behind each."""

from collections.abc import Collection, Mapping
from typing import Any, NamedTuple

from comity._contracts.escort.timeline import DISPUTED, FINDING, HELD

WEIGH_IN, WEIGH_OUT = "weigh_in", "weigh_out"
STRICT, NORMAL, LENIENT = STRICTNESS = ("strict", "normal", "lenient")
GARBLED_CHARS = 20  # kept of a container number that is not valid
OFFICER_CONFIRMATION_MS = 600_000  # how long an officer's word counts that a truck stands at a lane
WEIGH_OUT_WITHIN_MS = 2 * 3_600_000  # of the discharge; a later weighing may be of another journey
MAX_BLOCKED_S = 604_800
FOR_FIGURES = frozenset(("called", "blocked_s"))  # the fields of a `passage` that come without readings
BEFORE_HANDOVER = ("started", "at_border", "offered")  # the milestones of a truck that the border expects
BLOCKING_FLAGS = frozenset((FINDING, HELD, DISPUTED))
_HEAVIEST_VEHICLE_G = 22_000_000
_HEAVIEST_CONTAINER_G = 5_000_000
_STALE_TARE_G = 2_000_000


class LaneStep(NamedTuple):
    side: str  # `departure` or `destination`
    due: tuple[str, ...]  # the milestones at which it can be taken
    done: tuple[str, ...]  # the milestones at which the truck may still stand at this barrier


# In the order of a journey. Weighing the empty vehicle is a `read`, and the other steps are events of their own.
LANE_STEPS: Mapping[str, LaneStep] = {
    WEIGH_IN: LaneStep("departure", ("planned",), ("planned",)),
    "load": LaneStep("departure", ("planned",), ("loaded", "sealed", "started")),
    "seal": LaneStep("departure", ("loaded",), ("sealed", "started")),
    "reach_border": LaneStep("departure", ("started",), ("started", "at_border", "offered")),
    "offer": LaneStep("departure", ("started", "at_border"), ("offered",)),
    "accept": LaneStep("destination", ("offered",), ("handed_over",)),
    "arrive": LaneStep("destination", ("handed_over",), ("arrived",)),
    WEIGH_OUT: LaneStep("destination", ("arrived",), ("arrived", "unloaded", "discharged")),
}


def is_done(step: str, milestone: str, *, is_empty: bool, is_at_border: bool) -> bool:
    """Return whether a step has been taken, and the truck has not gone far beyond it."""
    if is_empty and milestone == "discharged":  # its journey ends with the step itself
        return step in ("accept", "arrive")
    if is_empty and step == WEIGH_IN:  # it may be started while it stands on the scale
        return milestone in ("planned", "started")
    return milestone in LANE_STEPS[step].done and (is_at_border or step != "reach_border")


def is_for_figures(payload: Mapping[str, Any]) -> bool:
    """Return whether a `read` only says that a person was needed."""
    return "left_to_officer" in payload or not FOR_FIGURES.isdisjoint(payload.get("passage", ()))


def could_be_empty(mass_g: int, tare_g: int | None, containers: Collection[str]) -> bool:
    """Return whether a vehicle of this mass may have no goods. A planned tare may be stale, and omit the containers."""
    vehicle_g = _HEAVIEST_VEHICLE_G if tare_g is None else tare_g + _STALE_TARE_G
    return mass_g <= vehicle_g + len(containers) * _HEAVIEST_CONTAINER_G


def expected_seals(planned: int, per_container: int, containers: Collection[str]) -> int:
    """Return how many seals close a load. A vehicle without containers has one load compartment."""
    return planned or per_container * max(1, len(containers))


def is_near(one: str, other: str) -> bool:
    """Return whether at most one character was changed, dropped or added."""
    shorter, longer = sorted((one, other), key=len)
    at = next((n for n, each in enumerate(shorter) if each != longer[n]), len(shorter))
    return shorter[at + (len(shorter) == len(longer)) :] == longer[at + 1 :]


def is_near_plate(one: str, other: str) -> bool:
    """Compare without the countries, which a lane infers from the characters that it has read."""
    return is_near(one.partition("/")[2], other.partition("/")[2])

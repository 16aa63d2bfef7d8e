"""What a movement's released `state` says about the lane's steps.

The functions serve a lane that has only a crossing pass to go by, or a ledger before `escort` 7 (`superseded`).
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Final

from comity._api.bridge.lane.core.readings import INTACT, LaneReadings
from comity._contracts.escort import record as escort
from comity._contracts.escort.base.fields import MAX_TARE_G
from comity._contracts.escort.timeline import MISREAD
from comity._contracts.view_types.movement import MovementView

# The events that a gate may sign, each with the states in which the movement expects it.
EXPECTING_STATES: Final[Mapping[str, tuple[str, ...]]] = {
    "load": (escort.PLANNED,),
    "seal": (escort.LOADED,),
    "reach_border": (escort.STARTED, escort.OVERDUE),
    "offer": (escort.AT_BORDER,),
    "accept": (escort.OFFERED,),
    "arrive": (escort.HANDED_OVER, escort.OVERDUE),
}
DIFFERS: Final = "accept_with_differences"
# A weighing that is only recorded. If it agrees with the record, it can outvote another scale.
READ: Final = "read"
# If `accept` is rejected with one of these outcomes, the gate reports a difference, and two officers decide.
DIFFERENCES: Final = ("seal_readings_differ", "seal_not_intact", "mass_out_of_tolerance")
_ON_THE_WAY: Final = (escort.SEALED, escort.STARTED, escort.AT_BORDER, escort.OFFERED, escort.HANDED_OVER)
_STATES_AFTER: Final[Mapping[str, tuple[str, ...]]] = {
    "load": (escort.LOADED, *_ON_THE_WAY),
    "seal": _ON_THE_WAY,
    "offer": (escort.OFFERED, escort.HANDED_OVER, escort.DISCHARGED),
    "accept": (escort.HANDED_OVER, escort.DISCHARGED),
    "arrive": (escort.ARRIVED, escort.UNLOADED, escort.DISCHARGED),
}
_NEEDS: Final[Mapping[str, tuple[str, ...]]] = {
    "load": ("containers", "mass"),
    "seal": ("seals", "photo"),
    "reach_border": (),
    "offer": ("seals", "mass", "photo"),
    "accept": ("seals", "mass"),
    "arrive": (),
    READ: ("mass",),
}
_WEIGHINGS: Final = {"departure": frozenset(("load", "offer")), "destination": frozenset(("accept",))}


@dataclass(frozen=True, slots=True)
class DoubtedMass:
    """A movement that only one lane's weighing or trailer plate blocks. `weighers` is that lane, and whoever has
    weighed since.
    """

    side: str  # `departure` or `destination`
    weighers: frozenset[str]
    has_plate: bool = False


@dataclass(frozen=True, slots=True)
class MovementStatus:
    """The status of a movement, from the gateway or from a crossing pass."""

    mrn: str
    state: str
    seals: tuple[str, ...]
    containers: tuple[str, ...]
    gate_at_border: bool = False
    # The state before the movement became overdue.
    came_from: str = ""
    # The kinds of the open findings, which block the vehicle until an officer answers them.
    findings: tuple[str, ...] = ()
    trailer: str = ""
    # The latest reading, if an officer has answered that it was misread.
    misread: LaneReadings | None = None
    doubted_mass: DoubtedMass | None = None

    @classmethod
    def of_view(cls, view: MovementView) -> MovementStatus:
        """Build the status from the gateway's JSON view of a movement."""
        seals = tuple(each["id"] for each in view["seals"] if each["state"] == INTACT)
        at_border = view["at_border"]["gate_ms"] is not None
        came_from = view["came_from"] or ""
        # A gateway of an earlier release has no findings, trailers or list of readings.
        findings = tuple(dict.fromkeys(each["kind"] for each in view.get("finding_details", ()) if each["open"]))
        since_v4 = (findings, view.get("trailer") or "", _misread(view), _doubted_mass(view))
        return cls(view["mrn"], view["state"], seals, tuple(view["containers"]), at_border, came_from, *since_v4)


def _misread(view: MovementView) -> LaneReadings | None:
    rejected = {each["statement"] for each in view.get("finding_details", ()) if each["verdict"] == MISREAD}
    if not rejected or not view["readings"] or view["readings"][-1]["statement"] not in rejected:
        return None
    last = view["readings"][-1]
    seals = {each["id"]: each["state"] for each in last["seals"] or ()}
    return LaneReadings(seals=seals, mass_g=last["mass_g"], tare_g=last["tare_g"], trailer=last["trailer"] or "")


def _doubted_mass(view: MovementView) -> DoubtedMass | None:
    found = [each for each in view.get("finding_details", ()) if each["open"]]
    doubted = [each for each in found if each["kind"] in ("mass", "trailer")]
    kinds = {each["kind"] for each in found}
    if len({each["by"] for each in doubted}) != 1 or not kinds <= {"mass", "excess", "trailer"}:
        return None
    first = doubted[0]
    since = (each for each in view["readings"] if each["mass_g"] and each["recorded_ms"] >= first["recorded_ms"])
    side = "departure" if first["authority"] == view["departure"] else "destination"
    return DoubtedMass(side, frozenset((first["by"] or "", *(each["by"] for each in since))), "trailer" in kinds)


def can_weigh_again(signs: tuple[str, ...], terminal: str, standing: MovementStatus) -> bool:
    """Return whether this lane's scale would be a second opinion on the mass that blocks the movement."""
    doubted = standing.doubted_mass
    return doubted is not None and terminal not in doubted.weighers and not _WEIGHINGS[doubted.side].isdisjoint(signs)


def repeats_misreading(seen: LaneReadings, standing: MovementStatus) -> bool:
    """Return whether signing these readings would only reopen a finding that an officer has called a misreading."""
    wrong = standing.misread
    if wrong is None:
        return False
    is_same_load = (wrong.seals, wrong.mass_g) == (seen.seals, seen.mass_g)
    return is_same_load and wrong.tare_g in (None, seen.tare_g) and wrong.trailer in ("", seen.trailer)


def _waits_for(event: str, standing: MovementStatus) -> bool:
    """Return whether the movement expects this event. For an overdue movement, that depends on which leg is late."""
    on_other_leg = standing.state == escort.OVERDUE and (standing.came_from == escort.HANDED_OVER) != (
        event == "arrive"
    )
    return standing.state in EXPECTING_STATES[event] and not on_other_leg


def next_event(signs: tuple[str, ...], standing: MovementStatus) -> str | None:
    """Return the event that this lane should sign now, or None if the movement expects none of its events."""
    for event in signs:
        if _waits_for(event, standing) and not (event == "reach_border" and standing.gate_at_border):
            return event
    return None


def waits_for_truck(signs: tuple[str, ...], standing: MovementStatus) -> bool:
    """Return whether the gate has reported the border, and must wait for the truck's report before it can offer."""
    return "offer" in signs and _waits_for("reach_border", standing) and standing.gate_at_border


def has_passed_lane(signs: tuple[str, ...], standing: MovementStatus) -> bool:
    """Return whether the movement has completed the last event of this lane, and nothing blocks it."""
    if standing.findings or standing.state in (escort.HELD, escort.DISPUTED):
        return False
    if signs[-1] == "reach_border":
        return standing.gate_at_border
    return standing.state in _STATES_AFTER[signs[-1]]


def reads_seals(signs: tuple[str, ...]) -> bool:
    """Return whether any event of this lane requires seal readings."""
    return any("seals" in _NEEDS[event] for event in signs)


def missing_readings(event: str, seen: LaneReadings, standing: MovementStatus, *, weighs: bool = True) -> list[str]:
    """Return descriptions of the readings that the event requires and that are still missing."""
    missing = {
        "seals": _unclosed_seals(seen) if event == "seal" else _unread("seal", standing.seals, seen.seals),
        "containers": _unread("container", standing.containers, seen.containers),
        "mass": ["mass"] if weighs and seen.mass_g is None else [],
        "photo": ["photo"] if seen.photo_sha256 is None else [],
    }
    return [text for part in _NEEDS[event] for text in missing[part]]


def _unread(kind: str, recorded: Collection[str], read: Collection[str]) -> list[str]:
    return [f"{kind} {number}" for number in recorded if number not in read]


def _unclosed_seals(seen: LaneReadings) -> list[str]:
    opened = [f"seal {number}" for number, state in sorted(seen.seals.items()) if state != INTACT]
    return opened if seen.seals else ["seals"]


def payload(event: str, seen: LaneReadings, seal_class: str, not_weighed: str = "") -> dict[str, object]:
    """Build an event's payload from the readings, without validating it. `not_weighed` is why there is no mass."""
    photo: dict[str, object] = {} if seen.photo_sha256 is None else {"photo_sha256": seen.photo_sha256}
    unweighed = {"not_weighed": not_weighed} if not_weighed else {}
    mass: Mapping[str, object] = unweighed if seen.mass_g is None else {"mass_g": seen.mass_g}
    read = [{"id": number, "state": state} for number, state in sorted(seen.seals.items())]
    match event:
        case "load":
            return {"containers": sorted(seen.containers), **mass}
        case "seal":
            return {"seals": [{"id": number, "class": seal_class} for number in sorted(seen.seals)], **photo}
        case "offer" | "accept" | "accept_with_differences":
            return {"seals": read, **mass, **photo}
        case "read":
            return {**mass, **photo}
    return photo


def further_readings(event: str, seen: LaneReadings, escort_version: int) -> dict[str, object]:
    """Return the payload fields for tare and trailer, as far as they were read and this version accepts them."""
    if event not in ("load", "offer", "accept", DIFFERS, READ):
        return {}
    fields: dict[str, object] = {}
    takes_tare = escort_version >= (3 if event == "load" else 4)
    if takes_tare and seen.tare_g is not None and 0 < seen.tare_g <= MAX_TARE_G:
        fields["tare_g"] = seen.tare_g
    if escort_version >= 4 and seen.trailer not in ("", seen.vehicle):  # a rigid truck has its own plate at the rear
        fields["trailer"] = seen.trailer
    return fields

"""The one place for everything that a movement's record gains from version 7 of `escort` on.

It is stored by field name (`contracts.escort.encoding`), so a later version can add a field without stopping the lanes
of this release. No field holds a boolean.
"""

from typing import Any, NamedTuple

ENTRIES_KEPT = 32  # in each list
IN_SHARE, NOT_ROUTINE = "officers_share", "not_routine"  # the causes of a referral
ATTESTED, UNATTESTED, RECORDED, STATED = "attested", "unattested", "recorded", "stated"


class PoorReading(NamedTuple):
    """An identifier that a lane could not read, read with one wrong character, or read besides the right ones."""

    part: str  # `vehicle`, `trailer`, `container`, `seal` or `mass`
    expected: str  # empty for a stray reading
    seen: str  # empty if it was unread
    step: str  # with `by`, it tells the lanes apart
    by: str
    statement: bytes
    forgiven: int  # 0 if it became a finding


class Clearance(NamedTuple):
    """The permission for one lane to open its barrier once."""

    step: str
    lane: str
    ticket: int


class Assistance(NamedTuple):
    """An officer has signed in the place of a lane."""

    event: str
    lane: str  # the terminal at which the truck stands, if the officer named it
    by: str
    recorded_ms: int


class VehicleChange(NamedTuple):
    """How much heavier than its tare one side takes the vehicle to be, after the verdict `vehicle`."""

    authority: str
    mass_g: int
    recorded_ms: int


class Witness(NamedTuple):
    """An officer or a customs lane that has found the record right, after a finding said otherwise."""

    finding: int
    by: str


class ContainerTare(NamedTuple):
    """The empty mass with which a container counts on this movement."""

    container: str
    type: str
    tare_g: int
    source: str  # `attested` by two officers, `recorded` on an earlier trip, or `stated` for this one


class WeatherGain(NamedTuple):
    """The part of one weighing that was put down to declared snow or slush. It is negative if that has melted."""

    authority: str
    mass_g: int
    statement: bytes


class Call(NamedTuple):
    """A lane has called a person for this truck."""

    lane: str
    why: str


class Blockage(NamedTuple):
    """This truck was stopped, and has blocked a lane."""

    lane: str
    ticket: int
    blocked_s: int
    happened_ms: int


class Referral(NamedTuple):
    """An officer has taken a step that the connector otherwise takes."""

    step: str
    cause: str


class StandIn(NamedTuple):
    """An officer has said yes in the place of a system that a lane requires."""

    lane: str
    system: str
    by: str
    recorded_ms: int


class OpenObjection(NamedTuple):
    """The latest objection to an export's goods, if it was open when this truck was handed over."""

    ucr: str
    number: int


class Additions(NamedTuple):
    burns_fuel: int | None = None  # by default, a manned vehicle does
    seal_count: int = 0  # as planned, or 0
    tare_unknown: int = 0  # 1 if the recorded mass may include the vehicle
    poor_readings: tuple[PoorReading, ...] = ()
    clearances: tuple[Clearance, ...] = ()
    assistance: tuple[Assistance, ...] = ()
    vehicle_changes: tuple[VehicleChange, ...] = ()
    # Since version 8.
    awaiting_second: tuple[int, ...] = ()  # the findings whose answer is one officer's word alone
    calls: tuple[Call, ...] = ()
    referrals: tuple[Referral, ...] = ()
    stand_ins: tuple[StandIn, ...] = ()
    witnesses: tuple[Witness, ...] = ()
    tare_basis: str = ""  # `attested` or `unattested`, from the start on
    tare_has_containers: int = 0  # 1 if the tare was weighed, and so includes the containers even of an empty vehicle
    by_crane: int = 0
    container_tares: tuple[ContainerTare, ...] = ()
    tags: tuple[str, ...] = ()  # the radio tags of tractor and trailer, in this order; one of them may be empty
    weather_gains: tuple[WeatherGain, ...] = ()
    blockages: tuple[Blockage, ...] = ()
    # Since version 11.
    predecessors: tuple[int, ...] = ()  # a `trip_tag` for each trip whose goods this truck may have loaded again
    # Since version 12.
    objections: tuple[OpenObjection, ...] = ()

    def uses_fuel(self, is_manned: bool) -> bool:
        return is_manned if self.burns_fuel is None else bool(self.burns_fuel)


NO_ADDITIONS = Additions()
# A handover under version 12 adds this to `predecessors` if a trip was given up or refused before it. Objections then
# show whether a given-up trip had a cause. No `trip_tag` is so large. A field of its own would make older verifiers
# refuse every truck that follows a breakdown.
RECORDED_PREDECESSOR = 2**32


ENTRY_TYPES: dict[str, Any] = {
    "poor_readings": PoorReading,
    "clearances": Clearance,
    "assistance": Assistance,
    "vehicle_changes": VehicleChange,
    "calls": Call,
    "blockages": Blockage,
    "referrals": Referral,
    "stand_ins": StandIn,
    "witnesses": Witness,
    "container_tares": ContainerTare,
    "weather_gains": WeatherGain,
    "objections": OpenObjection,
}

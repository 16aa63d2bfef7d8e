"""Adds the fields for lanes and for the vehicle's own mass to the payloads."""

from collections.abc import Mapping
from dataclasses import replace

from comity._contracts.declaration.content_schemas import CONTAINER
from comity._contracts.declaration.payloads import PARTICIPANT
from comity._contracts.equipment.record import parse_tag
from comity._contracts.escort.additions import IN_SHARE, NOT_ROUTINE
from comity._contracts.escort.lane_steps import GARBLED_CHARS, LANE_STEPS, MAX_BLOCKED_S, STRICTNESS
from comity._contracts.escort.payloads.fields import MAX_CONTAINERS, MAX_SEALS, TIME
from comity._contracts.escort.timeline import CONFIRMED, MISREAD, OF_VEHICLE
from comity._contracts.kernel.container_types import parse_container_type
from comity._contracts.kernel.schema import (
    Field,
    Schema,
    boolean,
    choice,
    identifier,
    integer,
    list_of,
    map_of,
    sha256,
    text,
)

LANE_EVENTS = ("load", "seal", "reach_border", "offer", "accept", "arrive", "read")
MAX_TAGS = 8
MAX_SYSTEMS = 8
_NAME_CHARS = 40
_SEAL_COUNT = integer(1, MAX_SEALS)
_PASSAGE = Schema(
    (
        Field("step", choice(*LANE_STEPS), meaning="the step after which this lane opens its barrier"),
        Field("ticket", TIME, meaning="a number that the lane changes each time that it opens"),
        Field("strictness", choice(*STRICTNESS), False, "how poor readings are treated at this lane"),
        Field(
            "unread", list_of(choice("vehicle", "trailer", "mass"), 1, 3, unique=True), False, "what it could not read"
        ),
        Field(
            "garbled", list_of(text(GARBLED_CHARS), 1, MAX_CONTAINERS), False, "container numbers that are not valid"
        ),
        Field("seals_per_container", _SEAL_COUNT, False, "1 by default; the plan's `seal_count` comes first"),
        Field("net", boolean(), False, "true: the scale has already subtracted the vehicle"),
        Field("opened", boolean(), False, "from an offline lane: whether its barrier has opened on the crossing pass"),
        Field("offer", sha256(), False, "from an offline entry lane: the id of the offer on which it has opened"),
        Field("kept_back", boolean(), False, "true, in `read`: the lane signed for this visit, and never opened"),
    )
)
_OF_A_LANE = (
    Field("passage", map_of(_PASSAGE, name="passage"), False, "from a lane that asks to open its barrier"),
    Field("lane", PARTICIPANT, False, "from an officer: the terminal at whose barrier the truck stands"),
)
_BURNS_FUEL = Field(
    "burns_fuel", boolean(), False, "whether the vehicle's mass changes on the road; by default, if manned"
)
_VERDICT = Field(
    "verdict",
    choice(CONFIRMED, MISREAD, OF_VEHICLE),
    meaning="`confirmed`: the record follows what was seen; `misread`: it stays; `vehicle`: the vehicle's mass differs",
)
_CONTAINER_TARE = Schema(
    (
        Field("container", CONTAINER),
        Field("type", identifier(parse_container_type, "container type")),
        Field("tare_g", integer(500_000, 10_000_000), meaning="as on its plate"),
    )
)
CONTAINER_FIELDS = (
    Field(
        "container_tares",
        list_of(map_of(_CONTAINER_TARE, name="container tare"), 1, MAX_CONTAINERS),
        False,
        "for containers that have not started from this side before",
    ),
    Field("by_crane", boolean(), False, "true: the chassis weighs in without its containers"),
)


def _with(schema: Schema, *fields: Field) -> Schema:
    """Return the schema with these fields. Each takes the place of one with its name, or else goes at the end."""
    return replace(schema, fields=tuple({each.name: each for each in (*schema.fields, *fields)}.values()))


def with_lanes(schemas: Mapping[str, Schema]) -> dict[str, Schema]:
    seal_count = Field("seal_count", _SEAL_COUNT, False, "how many seals a terminal must apply")
    lanes = {event: _with(schemas[event], *_OF_A_LANE) for event in LANE_EVENTS}
    return {**schemas, **lanes, "plan": _with(schemas["plan"], seal_count)}


def with_vehicle_mass(schemas: Mapping[str, Schema]) -> dict[str, Schema]:
    (tare,) = (each for each in schemas["plan"].fields if each.name == "tare_g")
    tare = replace(tare, meaning="mass of the vehicle without goods; it includes the containers, unless it is `empty`")
    return {
        **schemas,
        "plan": _with(schemas["plan"], tare, _BURNS_FUEL),
        "amend": _with(schemas["amend"], _BURNS_FUEL),
        "answer": _with(schemas["answer"], _VERDICT),
    }


def with_lane_equipment(schemas: Mapping[str, Schema]) -> dict[str, Schema]:
    tags = Field(
        "tags",
        list_of(identifier(parse_tag, "radio tag"), 1, MAX_TAGS, unique=True),
        False,
        "the vehicles' radio tags that it has read",
    )
    systems = list_of(text(_NAME_CHARS), 1, MAX_SYSTEMS, unique=True)
    about = _with(_PASSAGE, tags, Field("approved_by", systems, False, "the required systems that have said yes"))
    about = _with(about, Field("called", text(_NAME_CHARS), False, "in `read`: why the lane has called a person"))
    blocked = (
        "in `read`: how long the stopped truck blocked the lane. The `ticket` is then the time at which that began"
    )
    about = _with(about, Field("blocked_s", integer(1, MAX_BLOCKED_S), False, blocked))
    passage = replace(_OF_A_LANE[0], type=map_of(about, name="passage"))
    lanes = {event: _with(schemas[event], passage) for event in LANE_EVENTS}
    referral = Schema((Field("step", choice("plan", "start", "unload")), Field("cause", choice(IN_SHARE, NOT_ROUTINE))))
    read = _with(
        lanes["read"],
        Field("some_seals", boolean(), False, "true: seals that it does not name were not looked for"),
        Field("stands_in_for", systems, False, "from an officer, with `lane`: the silent systems for which to say yes"),
        Field("left_to_officer", map_of(referral, name="referral"), False, "a routine step that an officer has taken"),
    )
    return {**schemas, **lanes, "read": read}


def with_container_tares(schemas: Mapping[str, Schema]) -> dict[str, Schema]:
    return {**schemas, "plan": _with(schemas["plan"], *CONTAINER_FIELDS)}

"""Payload schemas of `escort` versions 1 and 2. The subject of a statement is the MRN.

These schemas are released and must not change. Each later version has its own module.
"""

from collections.abc import Mapping
from types import MappingProxyType

from comity._contracts.declaration.content_schemas import CONTAINER, MASS
from comity._contracts.declaration.payloads import PARTICIPANT
from comity._contracts.escort.incidents import INCIDENTS_2
from comity._contracts.escort.payloads.fields import (
    BATCH,
    FIX,
    MAX_CONTAINERS,
    MAX_CORRIDOR_M,
    MAX_DECLARATIONS,
    MAX_FINDINGS,
    MAX_LEG_LIMIT_S,
    MAX_ROUTE_PLACES,
    MAX_SEALS,
    NEW_SEAL,
    PLACE,
    READING,
    SEAL,
    VEHICLE,
)
from comity._contracts.kernel.identifiers import parse_ucr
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

_REASON = Field("reason", text())
_NOTE = Field("note", text(), False)
_PHOTO = Field("photo_sha256", sha256(), False)
_FIX = Field("fix", map_of(FIX, name="fix"), False)
_SEALS = Field("seals", list_of(map_of(NEW_SEAL, name="new seal"), 1, MAX_SEALS))
_READINGS = Field("seals", list_of(map_of(READING, name="seal reading"), 1, MAX_SEALS), meaning="every seal in force")
_MASS = Field("mass_g", MASS)
_CONTAINERS = Field("containers", list_of(CONTAINER, 0, MAX_CONTAINERS, unique=True))
_LEG = integer(60, MAX_LEG_LIMIT_S)
_MAYBE_SEALS = Field("seals", list_of(map_of(NEW_SEAL, name="new seal"), 1, MAX_SEALS), False, "new seals")
_FINDINGS = Field("findings", list_of(text(), 1, MAX_FINDINGS))

_SCHEMAS = {
    "plan": Schema(
        (
            Field("declarations", list_of(identifier(parse_ucr, "UCR"), 1, MAX_DECLARATIONS, unique=True)),
            Field("truck", PARTICIPANT, meaning="participant id of the vehicle's computer"),
            Field("vehicle", VEHICLE),
            Field("carrier", PARTICIPANT, meaning="liable up to the handover"),
            Field("receiver", PARTICIPANT, meaning="liable after the handover"),
            _CONTAINERS,
            Field("exit_post", PLACE),
            Field("entry_post", PLACE),
            Field("route", list_of(PLACE, 0, MAX_ROUTE_PLACES)),
            Field("corridor_m", integer(1, MAX_CORRIDOR_M)),
            Field("limit_to_border_s", _LEG),
            Field("limit_to_destination_s", _LEG),
        ),
        meaning="Customs of departure plans a movement: its goods, truck, containers, posts, route and time limits.",
    ),
    "load": Schema(
        (_CONTAINERS, _MASS), meaning="The departure terminal has loaded and weighed the planned containers."
    ),
    "seal": Schema(
        (_SEALS, Field("photo_sha256", sha256())),
        meaning="Customs or the terminal of departure has closed the load with these seals.",
    ),
    "start": Schema((_NOTE,), meaning="Customs of departure starts the movement; the time limit to the border begins."),
    "refuse_start": Schema((_REASON,), meaning="Customs of departure cancels the plan; its containers are free again."),
    "position": Schema(
        (_FIX, Field("batch", map_of(BATCH, name="batch"), False)),
        exactly_one=("fix", "batch"),
        meaning="The truck reports where it is, or the hash of a batch of fixes.",
    ),
    "reach_border": Schema(
        (_FIX, _PHOTO),
        meaning="The truck or the departure gate reports arrival at the border. The state changes when both have "
        "reported.",
    ),
    "offer": Schema(
        (_READINGS, _MASS, Field("photo_sha256", sha256())),
        meaning="The departure terminal reads every seal, weighs, and offers the goods.",
    ),
    "accept": Schema(
        (_READINGS, _MASS, _PHOTO),
        meaning="The destination terminal finds no differences, and takes over the goods: custody and liability pass.",
    ),
    "accept_with_differences": Schema(
        (_READINGS, _MASS, _PHOTO, _NOTE),
        meaning="The destination terminal finds differences from the offer; the authorities decide.",
    ),
    "refuse_handover": Schema(
        (_REASON,), meaning="The destination side does not accept the goods; the departure side may offer them again."
    ),
    "resolve": Schema(
        (Field("decision", choice("handed_over", "returned")), _REASON, _MAYBE_SEALS),
        meaning="An officer of each authority says how the dispute should end. It ends when both say the same. If "
        "seals were not intact, the goods need new ones before the handover.",
    ),
    "turn_back": Schema(
        (_REASON,), meaning="An officer of the departure side takes a truck back from the border, with its goods."
    ),
    "arrive": Schema((_FIX, _PHOTO), meaning="The destination terminal reports the arrival."),
    "unload": Schema(
        (
            Field("as_declared", boolean()),
            Field(
                "seals",
                list_of(map_of(READING, name="seal reading"), 0, MAX_SEALS),
                False,
                "every seal in force; required if there are any",
            ),
            Field("mass_g", MASS, False),
            _NOTE,
        ),
        meaning="Customs of destination records the unloading. If the goods are as declared, this discharges the "
        "movement.",
    ),
    "discrepancy": Schema(
        (_FINDINGS,), meaning="Customs of destination records the differences from the declarations."
    ),
    "recover": Schema((_REASON,), meaning="Customs of the side that has custody begins to recover what is owed."),
    "discharge": Schema(
        (_REASON,), meaning="Customs of the side that has custody discharges the movement and releases the guarantee."
    ),
    "incident": Schema(
        (
            Field("code", choice(*INCIDENTS_2)),
            Field("seal", SEAL, False, "the seal that the incident is about"),
            Field("vehicle", VEHICLE, False, "the vehicle that the goods are on now"),
            _FIX,
            _PHOTO,
            _NOTE,
        ),
        meaning="A participant at the movement's location reports an incident. Its code determines the consequence.",
    ),
    "resume": Schema(
        (
            _MAYBE_SEALS,
            Field("vehicle", VEHICLE, False, "the vehicle on which it continues"),
            Field("truck", PARTICIPANT, False, "participant id of that vehicle's computer, if it has changed"),
            Field("mass_g", MASS, False, "the new mass, if the vehicle changed"),
            Field(
                "containers",
                list_of(CONTAINER, 0, MAX_CONTAINERS, unique=True),
                False,
                "all current containers, if the goods were transferred",
            ),
            _PHOTO,
            _NOTE,
        ),
        meaning="An officer of the side that has custody lets a held movement continue.",
    ),
    "abort": Schema((_REASON,), meaning="An officer of the side that has custody ends a held movement."),
    "resolve_overdue": Schema(
        (
            Field("decision", choice("continue", "abort", "recover")),
            Field("limit_s", _LEG, False, "the new limit from now, if it continues"),
            _REASON,
        ),
        meaning="An officer of the side that has custody gives a late movement a new limit, or ends it.",
    ),
}
SCHEMAS: Mapping[str, Schema] = MappingProxyType(_SCHEMAS)

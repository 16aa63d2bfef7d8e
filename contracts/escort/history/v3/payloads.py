"""Payload schemas of `escort` version 3, which extend those of version 2.

They accept everything that version 2 accepts, so they can also parse the statements of a movement that began under
version 2.
"""

from collections.abc import Mapping
from dataclasses import replace
from types import MappingProxyType

from comity._contracts.declaration.content_schemas import CONTAINER, MASS
from comity._contracts.declaration.payloads import PARTICIPANT
from comity._contracts.escort.history.v1_2.payloads import SCHEMAS as SCHEMAS_2
from comity._contracts.escort.incidents import INCIDENTS_3
from comity._contracts.escort.payloads.fields import (
    FIX,
    FOUND,
    GUARANTEE,
    MAX_CONTAINERS,
    MAX_DECLARATIONS,
    MAX_FINDINGS,
    MAX_LEG_LIMIT_S,
    MAX_ROUTE_PLACES,
    MAX_SEALS,
    MAX_TARE_G,
    NEW_SEAL,
    ONWARD,
    PLACE,
    PRIORITIES,
    READING,
    UCR,
    VEHICLE,
)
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

_REASON = Field("reason", text())
_NOTE = Field("note", text(), False)
_PHOTO = Field("photo_sha256", sha256(), False)
_FIX = Field("fix", map_of(FIX, name="fix"), False)
_READINGS = Field("seals", list_of(map_of(READING, name="seal reading"), 0, MAX_SEALS), meaning="every seal in force")
_NEW_SEALS = Field("seals", list_of(map_of(NEW_SEAL, name="new seal"), 1, MAX_SEALS), False, "new seals")
_UNSEALED = Field("unsealed", text(), False, "why no seal is applied")
_MASS = Field("mass_g", MASS, False)
_TARE = integer(1, MAX_TARE_G)
_NOT_WEIGHED = Field("not_weighed", text(), False, "why there is no mass")
_VEHICLE = Field("vehicle", VEHICLE, False, "the vehicle on which it continues")
_TRUCK = Field("truck", PARTICIPANT, False, "participant id of that vehicle's computer")
_LIMIT = Field("limit_s", integer(60, MAX_LEG_LIMIT_S), False, "the new limit from now")
_UCRS = list_of(UCR, 1, MAX_DECLARATIONS, unique=True)


def _with(event: str, *others: Field, meaning: str = "") -> Schema:
    """Extend a version 2 schema: replace the fields of the same name, and append the others."""
    before = SCHEMAS_2[event]
    named = {each.name: each for each in (*before.fields, *others)}
    return Schema(tuple(named.values()), before.exactly_one, meaning=meaning or before.meaning)


def _optional(event: str, name: str) -> Field:
    return replace(next(each for each in SCHEMAS_2[event].fields if each.name == name), required=False)


_SCHEMAS = {
    **SCHEMAS_2,
    "plan": _with(
        "plan",
        Field("declarations", list_of(UCR, 0, MAX_DECLARATIONS, unique=True), meaning="none for an empty vehicle"),
        _optional("plan", "truck"),
        replace(
            _optional("plan", "receiver"),
            meaning="liable after the handover; for an empty vehicle, the carrier by default",
        ),
        replace(
            _optional("plan", "limit_to_destination_s"), meaning="omit if an empty vehicle's journey ends at the border"
        ),
        Field("empty", boolean(), False, "true: a vehicle or containers without goods"),
        Field("partner", text(64), False, "the destination authority of an empty vehicle"),
        Field("tare_g", _TARE, False, "mass of an empty vehicle, without containers"),
        Field("manned", boolean(), False, "true: somebody is on board; the vehicle may then have no computer"),
        Field("priority", choice(*PRIORITIES), False, "the kind of urgent goods"),
        Field("guarantee", map_of(GUARANTEE, name="guarantee"), False, "released when the movement is discharged"),
        meaning="Customs of departure plans a movement: its goods, or that it is empty; vehicle, posts, route and time "
        "limits.",
    ),
    "load": _with(
        "load",
        _MASS,
        _NOT_WEIGHED,
        Field("tare_g", _TARE, False, "mass of the vehicle without goods, if `mass_g` includes the vehicle"),
        Field(
            "container_types",
            list_of(identifier(parse_container_type, "container type"), 1, MAX_CONTAINERS),
            False,
            "as marked on each container, in the same order; their tare does not count as goods",
        ),
        Field(
            "estimate_g",
            MASS,
            False,
            "from documents or volume, if not weighed; by default the whole remaining mass counts",
        ),
        Field("mass_reason", text(), False, "why the loading is reported again after the start"),
        meaning="The departure side has loaded the planned containers, and has weighed them or says why not. A "
        "second report replaces the first.",
    ),
    "seal": Schema(
        (_NEW_SEALS, _UNSEALED, Field("photo_sha256", sha256())),
        ("seals", "unsealed"),
        meaning="Customs or the terminal of departure has closed the load with these seals, or says why there are "
        "none. A second report before the start replaces the seals.",
    ),
    "reach_border": _with(
        "reach_border",
        Field("in_place_of", choice("truck", "gate"), False, "the device for which an officer reports"),
        Field("reason", text(), False, "why the device cannot report"),
    ),
    "offer": _with(
        "offer",
        _READINGS,
        _MASS,
        _NOT_WEIGHED,
        Field("mass_reason", text(), False, "why the mass differs from the loaded mass, such as rain on coal"),
    ),
    "accept": _with("accept", _READINGS, _MASS, _NOT_WEIGHED),
    "accept_with_differences": _with(
        "accept_with_differences",
        _READINGS,
        _MASS,
        _NOT_WEIGHED,
        Field("found", list_of(text(), 1, MAX_FINDINGS), False, "other differences, such as goods on an empty truck"),
    ),
    "resolve": _with("resolve", _UNSEALED),
    "unload": _with(
        "unload",
        _NOT_WEIGHED,
        Field("declarations", _UCRS, False, "the declarations unloaded here, if the others continue to another place"),
        Field("new_seals", _NEW_SEALS.type, False, "for the goods that continue"),
        _UNSEALED,
        Field("findings", list_of(text(), 1, MAX_FINDINGS), False, "differences in the goods unloaded here"),
    ),
    "forward": Schema(
        (_READINGS, _MASS, _NOT_WEIGHED, Field("onward", map_of(ONWARD, name="onward transit")), _NOTE),
        meaning="Customs of destination sends the closed goods on to a third country. This ends the movement.",
    ),
    "send_back": Schema(
        (_REASON, _NEW_SEALS, _UNSEALED, _VEHICLE, _TRUCK, _NOTE),
        meaning="Customs of destination sends the goods back. It has custody until the departure side takes them back.",
    ),
    "take_back": Schema(
        (_READINGS, _MASS, _NOT_WEIGHED, _PHOTO, _NOTE),
        meaning="The departure side has the goods back, and custody with them. They do not count as an exit.",
    ),
    "discrepancy": _with(
        "discrepancy",
        Field(
            "by_declaration",
            list_of(map_of(FOUND, name="finding"), 1, MAX_FINDINGS),
            False,
            "the differences for each declaration",
        ),
    ),
    "incident": _with("incident", Field("code", choice(*INCIDENTS_3))),
    "resume": _with(
        "resume",
        _UNSEALED,
        Field("mass_g", MASS, False, "the current mass"),
        Field("tare_g", _TARE, False, "mass of the new vehicle without goods"),
        replace(
            _optional("resume", "containers"),
            meaning="all current containers, if the goods were transferred or some stay behind",
        ),
        Field("taken_off", _UCRS, False, "declarations whose goods stay behind"),
        _LIMIT,
    ),
    "reroute": Schema(
        (
            Field("exit_post", PLACE),
            Field("entry_post", PLACE),
            Field("route", list_of(PLACE, 0, MAX_ROUTE_PLACES), False),
            replace(_LIMIT, meaning="time limit from now to the new post; required after the start"),
            _REASON,
        ),
        meaning="Customs of departure reroutes a movement through other posts, for example if one is closed.",
    ),
    "control": Schema(
        (
            Field("control", choice("documentary", "physical", "scan")),
            Field("result", choice("satisfactory", "findings"), False),
            Field("not_done", text(), False, "why it could not be done"),
            Field("sha256", sha256(), False, "hash of the picture or report, which is stored off the ledger"),
            _NOTE,
        ),
        ("result", "not_done"),
        meaning="Customs, or a scanner at the movement's place, reports a control. The state of the movement does "
        "not change.",
    ),
    "seen": Schema(
        (
            Field(
                "containers",
                list_of(CONTAINER, 1, MAX_CONTAINERS, unique=True),
                False,
                "containers seen leaving on another journey",
            ),
            _FIX,
            _PHOTO,
            _NOTE,
        ),
        meaning="A gate or an officer of either side reports what it saw, in any state of the movement. Containers "
        "that leave after the handover are free for the next movement.",
    ),
    "undo": Schema(
        (Field("statement", sha256(), meaning="the decision to undo"), _REASON),
        meaning="The side that made the last decision undoes it, if nothing has followed from it.",
    ),
    "give_up": Schema(
        (_REASON,),
        meaning="An officer of either side ends a movement about which nothing was decided for a long time.",
    ),
}
SCHEMAS: Mapping[str, Schema] = MappingProxyType(_SCHEMAS)

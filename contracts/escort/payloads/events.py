"""The payload of each event. A version accepts everything that an earlier one does, from version 1 on.

Fields are checked in order, which decides the error that a sender gets. So a new field goes at the end of its payload.
"""

from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from types import MappingProxyType

from comity._contracts.declaration.content_payloads import MAX_QUANTITIES, QUANTITY
from comity._contracts.declaration.content_schemas import CONTAINER, MASS
from comity._contracts.declaration.note_retraction import RETRACT_NOTE
from comity._contracts.declaration.payloads import PARTICIPANT
from comity._contracts.declaration.quantities import parse_decimal
from comity._contracts.escort.account import CROSSED
from comity._contracts.escort.incidents import INCIDENTS_3
from comity._contracts.escort.payloads.fields import (
    BATCH,
    FIX,
    FOUND,
    GUARANTEE,
    MAX_CONTAINERS,
    MAX_CORRIDOR_M,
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
    SEAL,
    TIME,
    UCR,
    VEHICLE,
)
from comity._contracts.escort.payloads.general import generalised
from comity._contracts.escort.payloads.lanes import (
    with_container_tares,
    with_lane_equipment,
    with_lanes,
    with_vehicle_mass,
)
from comity._contracts.escort.timeline import (
    CONFIRMED,
    DELIVERED,
    DESTROYED,
    LOST,
    MISREAD,
    RETURNED,
    SEIZED,
    UNDER_WAY,
)
from comity._contracts.escort.versions import Rules, only_if
from comity._contracts.kernel.container_types import parse_container_type
from comity._contracts.kernel.identifiers import IdentifierError, parse_hs, parse_mrn, parse_ucr
from comity._contracts.kernel.notes import MAX_LINE, NOTE_SCHEMA
from comity._contracts.kernel.plates import parse_any_vehicle
from comity._contracts.kernel.reasons import REASON_CODE
from comity._contracts.kernel.schema import (
    Field,
    Schema,
    Type,
    boolean,
    choice,
    identifier,
    integer,
    list_of,
    map_of,
    sha256,
    text,
)

MAX_RULED_MOVEMENTS = 100
MAX_AMOUNT_DIGITS = 12
MAX_SHARES = 64
MAX_DENIED = 16
MAX_REMOVALS = 64  # from one movement
RESULTS = ("departing", "handed_over", "delivered", "returned", "lost")
# The earlier times that a ruling may state, in the order in which they happen.
RULED_TIMES = ("started_ms", "truck_at_border_ms", "gate_at_border_ms", "offered_ms", "handed_over_ms", "arrived_ms")


def _optional(name: str, kind: Type, meaning: str = "") -> Field:
    return Field(name, kind, False, meaning)


def _maps(name: str, most: int, *fields: Field) -> Type:
    return list_of(map_of(Schema(fields), name=name), 1, most)


def _payload(meaning: str, *fields: Field, exactly_one: tuple[str, ...] = ()) -> Schema:
    return Schema(fields, exactly_one, meaning=meaning)


def _parse_amount(text: str) -> str:
    """Check a decimal number whose millionths fit in a record."""
    if len(parse_decimal(text).partition(".")[0]) > MAX_AMOUNT_DIGITS:
        raise IdentifierError("decimal number", 1, f"at most {MAX_AMOUNT_DIGITS} digits before the point", repr(text))
    return text


_AMOUNT, _UNIT = QUANTITY.fields[:2]
_AMOUNT = replace(
    _AMOUNT, type=replace(identifier(_parse_amount, "decimal number"), json_schema=_AMOUNT.type.json_schema)
)
_ANY_VEHICLE = identifier(parse_any_vehicle, "vehicle")
_LEG = integer(60, MAX_LEG_LIMIT_S)
_ROUTE = list_of(PLACE, 0, MAX_ROUTE_PLACES)
_TARE = integer(1, MAX_TARE_G)
_TEXTS = list_of(text(), 1, MAX_FINDINGS)
_SOME_UCRS = list_of(UCR, 1, MAX_DECLARATIONS, unique=True)
_ALL_UCRS = list_of(UCR, 0, MAX_DECLARATIONS, unique=True)
_CONTAINERS = list_of(CONTAINER, 0, MAX_CONTAINERS, unique=True)
_NEW_SEAL_LIST = list_of(map_of(NEW_SEAL, name="new seal"), 1, MAX_SEALS)
_READING_LIST = list_of(map_of(READING, name="seal reading"), 0, MAX_SEALS)
_VERDICT = choice(CONFIRMED, MISREAD)

_WORDS = _optional("reason", text(), "in words; required without `reason_code`")
_REASON = (_WORDS, REASON_CODE)
_NOTE = _optional("note", text())
_PHOTO = _optional("photo_sha256", sha256())
_FIX = _optional("fix", map_of(FIX, name="fix"))
_MASS = _optional("mass_g", MASS)
_CURRENT_MASS = _optional("mass_g", MASS, "the current mass")
_NOT_WEIGHED = _optional("not_weighed", text(), "why there is no mass")
_VEHICLE_TARE = _optional("tare_g", _TARE, "mass of the vehicle without goods, if `mass_g` includes the vehicle")
_SEALS_READ = Field("seals", _READING_LIST, meaning="every seal in force")
_NEW_SEALS = _optional("seals", _NEW_SEAL_LIST, "new seals")
_UNSEALED = _optional("unsealed", text(), "why no seal is applied")
_ALL_CONTAINERS = _optional("containers", _CONTAINERS, "all containers")
_SEEN_VEHICLE = _optional("vehicle", VEHICLE, "the vehicle that was seen")
_NEXT_VEHICLE = _optional("vehicle", VEHICLE, "the vehicle on which it continues")
_NEXT_TRUCK = _optional("truck", PARTICIPANT, "participant id of that vehicle's computer, if it has changed")
_NEW_LIMIT = _optional("limit_s", _LEG, "the new limit from now")
_TRAILER = _optional("trailer", VEHICLE, "the trailer's plate")
_QUANTITIES = _optional(
    "quantities",
    _maps("counted quantity", MAX_QUANTITIES, _AMOUNT, _UNIT),
    "other than mass, such as `LTR` litres, `HEA` head or `XPK` packages",
)
_MANIFEST = _optional(
    "manifest",
    map_of(
        Schema((Field("sha256", sha256()), Field("lines", integer(1, MAX_LINE)), Field("mass_g", MASS))),
        name="manifest",
    ),
    "the list of parcels, one to a line, which is stored off the ledger",
)
_BY_LINE = _optional(
    "by_line",
    _maps("line finding", MAX_FINDINGS, Field("line", integer(1, MAX_LINE)), Field("found", text())),
    "differences in single lines of the manifest",
)
_MANNED = _optional("manned", boolean(), "whether somebody is on board; by default, if another vehicle has no `truck`")
_GOODS = (Field("ucr", UCR), Field("mass_g", MASS), _optional("container", CONTAINER))
_REMOVAL = (*_GOODS, Field("fate", choice(DELIVERED, DESTROYED)))
_RULED_REMOVAL = Schema((*_REMOVAL, Field("abroad", boolean(), meaning="true: they had crossed")))
_HS = identifier(parse_hs, "HS code")
_ACCOUNT = (
    _optional(
        "account",
        _maps(
            "ruled goods",
            MAX_SHARES,
            *_GOODS[:2],
            Field("status", choice(UNDER_WAY, CROSSED, RETURNED, DESTROYED, SEIZED, LOST)),
            _optional("hs", _HS, "their tariff code; one that the declaration does not have makes them undeclared"),
            _optional("abroad", boolean(), "where they were destroyed, seized or lost; by default, where the truck is"),
        ),
        "where all the goods are; a declaration that is left out was not on the vehicle",
    ),
    _optional("loaded_g", MASS, "the sum of `account`, if that is not what the record has as loaded and gained"),
)
_ALL_REMOVED = _optional(
    "removed",
    list_of(map_of(_RULED_REMOVAL, name="ruled removal"), 0, MAX_REMOVALS),
    "all goods that left the vehicle before the rest, in place of those on record; needs `goods_g` or `shares`",
)
_DENIES = _optional(
    "denies",
    list_of(sha256(), 1, MAX_DENIED, unique=True),
    "statements on record that contradict the time of the crossing, and that both sides hold to be wrong",
)
_CROSSED = _optional(
    "shares",
    _maps("crossed goods", MAX_SHARES, *_GOODS[:2]),
    "how much of each declaration crossed, in place of `goods_g`; one that is left out was not on the vehicle",
)
# What every reading may say.
_SEEN = (
    _VEHICLE_TARE,
    _QUANTITIES,
    _optional("containers", _CONTAINERS, "all containers that were seen"),
    _SEEN_VEHICLE,
    _TRAILER,
)
_RULED = (
    Field("happened_ms", TIME, meaning="when the result really came about"),
    _optional("goods_g", integer(0, MASS.json_schema["maximum"]), "the mass of the goods, if both sides state it"),
    *(_optional(name, TIME) for name in RULED_TIMES),
)


@cache
def schemas(rules: Rules) -> Mapping[str, Schema]:
    """Return the payloads of one version, by event."""
    journey = _departure(rules) | _border() | _destination() | _stops(rules) | _detours(rules)
    found = journey | _reports(rules) | _mechanisms(rules)
    if rules.health_return_keeps_documents:
        meaning = "An officer frees the documents of goods that came back for reasons of health."
        found["free_documents"] = _payload(meaning, *_REASON)
    if rules.retracts_notes:
        found["retract_note"] = RETRACT_NOTE
    if rules.releases_loaded_trucks:
        meaning = (
            "Customs of destination releases the goods on the truck, which drives on loaded. If nothing differs and "
            "nothing is open, this discharges the movement."
        )
        found["release_loaded"] = _payload(meaning, _SEALS_READ, _MASS, _NOT_WEIGHED, _NOTE, *_SEEN)
    if rules.general_events_suffice:
        found = generalised(found)
    if rules.clears_lanes:
        found = with_lanes(found)
    if rules.vehicle_has_own_mass:
        found = with_vehicle_mass(found)
    if rules.knows_lane_equipment:
        found = with_lane_equipment(found)
    if rules.checks_tare_against_register:
        found = with_container_tares(found)
    if rules.dismissal_needs_second_source:
        meaning = "An officer answers open findings, or gives the second answer to those that await one."
        found["answer"] = replace(found["answer"], meaning=meaning)
    if rules.plates_in_any_alphabet:
        found = {event: with_any_plate(schema) for event, schema in found.items()}
    return MappingProxyType(found)


def with_any_plate(schema: Schema) -> Schema:
    fields = tuple(replace(each, type=_ANY_VEHICLE) if each.type is VEHICLE else each for each in schema.fields)
    return replace(schema, fields=fields)


def _removed(rules: Rules) -> tuple[Field, ...]:
    fates = choice(DELIVERED, DESTROYED, *only_if(rules.conserves_mass, SEIZED, RETURNED))
    item = only_if(rules.shares_name_items, _optional("hs", _HS, "which goods; required if `shares` name several"))
    goods = _maps("removed goods", MAX_DECLARATIONS, *_GOODS, Field("fate", fates), *item)
    before = _optional("removals_before", integer(0, MAX_REMOVALS), "the movement's `removals`, against a repetition")
    return (
        *only_if(
            rules.tracks_parts_of_load,
            _optional("removed", goods, "goods that have left the vehicle while the rest goes on"),
        ),
        *only_if(rules.conserves_mass, before),
    )


def _shares(rules: Rules) -> Field:
    if rules.tracks_parts_of_load:
        item = only_if(rules.shares_name_items, _optional("hs", _HS, "which of the declaration's goods these are"))
        meaning = "how the load divides between its declarations and containers, by the documents"
        return _optional("shares", _maps("share", MAX_SHARES, *_GOODS, *item), meaning)
    meaning = "how the load divides between its declarations, by the documents"
    return _optional("shares", _maps("share", MAX_DECLARATIONS, *_GOODS[:2]), meaning)


def _plan(rules: Rules) -> Schema:
    return _payload(
        "Customs of departure plans a movement: its goods, or that it is empty; vehicle, posts, route and time limits.",
        Field("declarations", _ALL_UCRS, meaning="none for an empty vehicle"),
        _optional("truck", PARTICIPANT, "participant id of the vehicle's computer"),
        Field("vehicle", VEHICLE),
        Field("carrier", PARTICIPANT, meaning="liable up to the handover"),
        _optional("receiver", PARTICIPANT, "liable after the handover; for an empty vehicle, the carrier by default"),
        Field("containers", _CONTAINERS),
        Field("exit_post", PLACE),
        Field("entry_post", PLACE),
        Field("route", _ROUTE),
        Field("corridor_m", integer(1, MAX_CORRIDOR_M)),
        Field("limit_to_border_s", _LEG),
        _optional("limit_to_destination_s", _LEG, "omit if an empty vehicle's journey ends at the border"),
        _optional("empty", boolean(), "true: a vehicle or containers without goods"),
        _optional("partner", text(64), "the destination authority of an empty vehicle"),
        _optional("tare_g", _TARE, "mass of an empty vehicle, without containers"),
        _optional(
            "manned",
            boolean(),
            "whether somebody is on board; required without `truck`"
            if rules.vehicle_has_own_crew
            else "true: somebody is on board; the vehicle may then have no computer",
        ),
        _optional("priority", choice(*PRIORITIES), "the kind of urgent goods"),
        _optional("guarantee", map_of(GUARANTEE, name="guarantee"), "released when the movement is discharged"),
        _TRAILER,
        _MANIFEST,
        _optional(
            "request",
            identifier(parse_ucr, "reference"),
            "the reference of the carrier's `trip.request` that it answers",
        ),
        _optional("on_paper", boolean(), "true: it has already happened, and a joint ruling will say how"),
    )


def _departure(rules: Rules) -> dict[str, Schema]:
    container_types = list_of(identifier(parse_container_type, "container type"), 1, MAX_CONTAINERS)
    return {
        "plan": _plan(rules),
        "load": _payload(
            "The departure side has loaded, and has weighed or says why not. Before the start, a second report "
            "replaces the first.",
            Field("containers", _CONTAINERS),
            _MASS,
            _NOT_WEIGHED,
            _VEHICLE_TARE,
            _optional(
                "container_types",
                container_types,
                "as marked on each container, in the same order; their tare does not count as goods",
            ),
            _optional(
                "estimate_g",
                MASS,
                "from documents or volume, if not weighed; by default the whole remaining mass counts",
            ),
            _optional("mass_reason", text(), "why the loading is reported again after the start"),
            _QUANTITIES,
            _SEEN_VEHICLE,
            _TRAILER,
            _shares(rules),
        ),
        "seal": _payload(
            "Customs or the terminal of departure has closed the load with these seals, or says why there are none. "
            "A second report before the start replaces the seals.",
            _NEW_SEALS,
            _UNSEALED,
            Field("photo_sha256", sha256()),
            exactly_one=("seals", "unsealed"),
        ),
        "start": _payload("Customs of departure starts the movement; the time limit to the border begins.", _NOTE),
        "refuse_start": _payload("Customs of departure cancels the plan; its containers are free again.", *_REASON),
        "position": _payload(
            "The truck reports where it is, or the hash of a batch of fixes.",
            _FIX,
            _optional("batch", map_of(BATCH, name="batch")),
            exactly_one=("fix", "batch"),
        ),
    }


def _border() -> dict[str, Schema]:
    weighed = (_SEALS_READ, _MASS, _PHOTO)
    return {
        "reach_border": _payload(
            "The truck or the departure gate reports arrival at the border. The state changes when both have reported.",
            _FIX,
            _PHOTO,
            _optional("in_place_of", choice("truck", "gate"), "the device for which an officer reports"),
            _optional("reason", text(), "why the device cannot report"),
        ),
        "offer": _payload(
            "The departure side reads the seals, weighs, and offers the goods. A difference holds them.",
            *weighed,
            _NOT_WEIGHED,
            _optional("mass_reason", text(), "why the mass differs from the loaded mass, such as rain on coal"),
            *_SEEN,
        ),
        "accept": _payload(
            "The destination side reads the seals and weighs. If nothing differs and nothing is open, custody and "
            "liability pass.",
            *weighed,
            _NOT_WEIGHED,
            *_SEEN,
        ),
        "accept_with_differences": _payload(
            "The destination terminal finds differences from the offer; the authorities decide.",
            *weighed,
            _NOTE,
            _NOT_WEIGHED,
            _optional("found", _TEXTS, "other differences, such as goods on an empty truck"),
            *_SEEN,
            _BY_LINE,
        ),
        "refuse_handover": _payload(
            "The destination side does not accept the goods; the departure side may offer them again.", *_REASON
        ),
        "resolve": _payload(
            "An officer of each authority says how the dispute should end. It ends when both say the same. If seals "
            "were not intact, the goods need new ones before the handover.",
            Field("decision", choice("handed_over", "returned")),
            _WORDS,
            _NEW_SEALS,
            _UNSEALED,
            REASON_CODE,
        ),
        "turn_back": _payload(
            "An officer of the departure side takes a truck back from the border, with its goods.", *_REASON
        ),
    }


def _destination() -> dict[str, Schema]:
    by_declaration = list_of(map_of(FOUND, name="finding"), 1, MAX_FINDINGS)
    return {
        "arrive": _payload("The destination terminal reports the arrival.", _FIX, _PHOTO),
        "unload": _payload(
            "Customs of destination records the unloading. If the goods are as declared, this discharges the movement.",
            Field("as_declared", boolean()),
            _optional("seals", _READING_LIST, "every seal in force; required if there are any"),
            _MASS,
            _NOTE,
            _NOT_WEIGHED,
            _optional(
                "declarations", _SOME_UCRS, "the declarations unloaded here, if the others continue to another place"
            ),
            _optional("new_seals", _NEW_SEAL_LIST, "for the goods that continue"),
            _UNSEALED,
            _optional("findings", _TEXTS, "differences in the goods unloaded here"),
            *_SEEN,
            _BY_LINE,
        ),
        "discrepancy": _payload(
            "Customs of destination records the differences from the declarations.",
            Field("findings", _TEXTS),
            _optional("by_declaration", by_declaration, "the differences for each declaration"),
            _BY_LINE,
        ),
        "recover": _payload("Customs of the side that has custody begins to recover what is owed.", *_REASON),
        "discharge": _payload(
            "Customs of the side that has custody discharges the movement and releases the guarantee.", *_REASON
        ),
    }


def _stops(rules: Rules) -> dict[str, Schema]:
    return {
        "incident": _payload(
            "A participant at the movement's location reports an incident. Its code determines the consequence.",
            Field("code", choice(*INCIDENTS_3)),
            _optional("seal", SEAL, "the seal that the incident is about"),
            _optional("vehicle", VEHICLE, "the vehicle that the goods are on now"),
            _FIX,
            _PHOTO,
            _NOTE,
            REASON_CODE,
        ),
        "resume": _payload(
            "An officer lifts their side's stop, and confirms all its open findings. A missing mass is then booked as "
            "lost, which cannot be undone, so `answer` a wrong reading first."
            if rules.each_side_lifts_own_stop
            else "An officer lets a stopped movement continue, and confirms the open findings of their side.",
            _NEW_SEALS,
            _NEXT_VEHICLE,
            _NEXT_TRUCK,
            _CURRENT_MASS,
            _optional(
                "containers", _CONTAINERS, "all current containers, if the goods were transferred or some stay behind"
            ),
            _PHOTO,
            _NOTE,
            _UNSEALED,
            _optional("tare_g", _TARE, "mass of the new vehicle without goods"),
            _optional("taken_off", _SOME_UCRS, "declarations whose goods stay behind"),
            _NEW_LIMIT,
            _QUANTITIES,
            _TRAILER,
            REASON_CODE,
            *only_if(rules.vehicle_has_own_crew, _MANNED),
            *_removed(rules),
        ),
        "abort": _payload("An officer of the side that has custody ends a held movement.", *_REASON),
        "resolve_overdue": _payload(
            "An officer of the side that has custody gives a late movement a new limit, or ends it.",
            Field("decision", choice("continue", "abort", "recover")),
            _optional("limit_s", _LEG, "the new limit from now, if it continues"),
            *_REASON,
        ),
    }


def _detours(rules: Rules) -> dict[str, Schema]:
    weighed = (_SEALS_READ, _MASS, _NOT_WEIGHED)
    return {
        "forward": _payload(
            "Customs of destination sends the closed goods on to a third country. This ends the movement.",
            *weighed,
            Field("onward", map_of(ONWARD, name="onward transit")),
            _NOTE,
            *_SEEN,
        ),
        "send_back": _payload(
            "Customs of destination sends the goods back. It has custody until the departure side takes them back.",
            _WORDS,
            _NEW_SEALS,
            _UNSEALED,
            _NEXT_VEHICLE,
            _optional("truck", PARTICIPANT, "participant id of that vehicle's computer"),
            _NOTE,
            REASON_CODE,
            *only_if(rules.tracks_parts_of_load, _ALL_CONTAINERS, _CURRENT_MASS, _VEHICLE_TARE),
            *only_if(rules.vehicle_has_own_crew, _MANNED),
            *_removed(rules),
        ),
        "take_back": _payload(
            "The departure side has the goods back, and custody with them. They do not count as an exit.",
            *weighed,
            _PHOTO,
            _NOTE,
            *_SEEN,
        ),
        "reroute": _payload(
            "Customs of departure reroutes a movement through other posts, for example if one is closed.",
            Field("exit_post", PLACE),
            Field("entry_post", PLACE),
            _optional("route", _ROUTE),
            _optional("limit_s", _LEG, "time limit from now to the new post; required after the start"),
            *_REASON,
        ),
    }


def _reports(rules: Rules) -> dict[str, Schema]:
    leaving = list_of(CONTAINER, 1, MAX_CONTAINERS, unique=True)
    here = _optional("here", boolean(), "true: it is on the sender's side of the line, as an officer implies")
    return {
        "control": _payload(
            "Customs or a scanner reports a control. One that found something opens a finding."
            if rules.inspections_open_findings
            else "Customs, or a scanner at the movement's place, reports a control. The state of the movement does "
            "not change.",
            Field("control", choice("documentary", "physical", "scan")),
            _optional("result", choice("satisfactory", "findings")),
            _optional("not_done", text(), "why it could not be done"),
            _optional("sha256", sha256(), "hash of the picture or report, which is stored off the ledger"),
            _NOTE,
            exactly_one=("result", "not_done"),
        ),
        "seen": _payload(
            "A gate or an officer of either side reports what it saw, in any phase. What the side with custody sees "
            "leaving after the handover is free for the next movement."
            if rules.only_holder_changes_facts
            else "A gate or an officer of either side reports what it saw, in any state of the movement. Containers "
            "that leave after the handover are free for the next movement.",
            _optional("containers", leaving, "containers seen leaving on another journey"),
            _FIX,
            _PHOTO,
            _NOTE,
            _optional("vehicle_left", boolean(), "true: the vehicle has left on another journey"),
            *only_if(rules.only_holder_changes_facts, here),
        ),
    }


def _mechanisms(rules: Rules) -> dict[str, Schema]:
    return {
        "undo": _payload(
            "The side that made the last decision undoes it, if nothing has followed from it.",
            Field("statement", sha256(), meaning="the decision to undo"),
            *_REASON,
        ),
        "give_up": _payload(
            "An officer of either side ends a movement about which nothing was decided for a long time.", *_REASON
        ),
        "read": _payload(
            "A gate or an officer of either side records what it saw, in any phase. Differences become findings.",
            _optional("seals", _READING_LIST, "all seals that were seen"),
            _MASS,
            *_SEEN,
            _optional("found", _TEXTS, "other differences"),
            _BY_LINE,
            _PHOTO,
            _NOTE,
        ),
        "answer": _payload(
            "An officer answers open findings.",
            Field("findings", list_of(integer(1, 2**32), 1, 200, unique=True), meaning="their numbers"),
            Field("verdict", _VERDICT, meaning="`confirmed`: the record follows what was seen; `misread`: it stays"),
            REASON_CODE,
            _WORDS,
        ),
        "amend": _amend(rules),
        "consent": _payload(
            "The party that an amendment names as carrier or receiver accepts the liability."
            if rules.terminal_may_be_liable
            else "The carrier or receiver that an amendment names accepts the liability.",
            _NOTE,
        ),
        "rule": _rule(rules),
        "note": NOTE_SCHEMA,
    }


def _amend(rules: Rules) -> Schema:
    return _payload(
        "An officer of the side with custody restates parts of the movement. What is left out stays.",
        _optional("vehicle", VEHICLE),
        _NEXT_TRUCK,
        _TRAILER,
        _ALL_CONTAINERS,
        _optional("seals", list_of(map_of(NEW_SEAL, name="new seal"), 0, MAX_SEALS), "all seals in force"),
        _UNSEALED,
        _optional("declarations", _ALL_UCRS, "all declarations"),
        _shares(rules),
        _MANIFEST,
        _optional("exit_post", PLACE),
        _optional("entry_post", PLACE),
        _optional("route", _ROUTE),
        _NEW_LIMIT,
        _optional("carrier", PARTICIPANT, "takes effect when it consents"),
        _optional("receiver", PARTICIPANT, "takes effect when it consents"),
        _CURRENT_MASS,
        _VEHICLE_TARE,
        _QUANTITIES,
        REASON_CODE,
        _WORDS,
        *only_if(rules.vehicle_has_own_crew, _MANNED),
        *only_if(rules.seals_can_be_added, _optional("add_seals", _NEW_SEAL_LIST, "beside those in force")),
        *_removed(rules),
    )


def _rule(rules: Rules) -> Schema:
    revisions = (*only_if(rules.ruling_agrees_with_record, _DENIES), *only_if(rules.ruling_revises_crossing, _CROSSED))
    mrn = Field("mrn", identifier(parse_mrn, "MRN"))
    account = only_if(rules.ruling_states_account, *_ACCOUNT)
    further = _maps("ruled movement", MAX_RULED_MOVEMENTS - 1, mrn, *_RULED, *revisions, *account)
    lift = _optional("lift_breaches", boolean(), "true: drop the breaches on record, and judge the crossing again")
    return _payload(
        "An officer signs what really happened. It takes effect, in any phase, when an officer of the other side "
        "signs the same.",
        Field("result", choice(*RESULTS), meaning="where the goods really are"),
        *_RULED,
        _optional("verdict", _VERDICT, "on the open findings; `confirmed` by default"),
        _optional("breach", choice("uncontrolled", "unrecognised"), "a breach that the record cannot show"),
        _optional("paper_sha256", sha256(), "hash of the paper record"),
        _optional("also", further, "further movements with the same result"),
        REASON_CODE,
        _WORDS,
        *revisions,
        *only_if(rules.tracks_parts_of_load, _ALL_REMOVED),
        *only_if(rules.ruling_revises_crossing, lift),
        *account,
    )

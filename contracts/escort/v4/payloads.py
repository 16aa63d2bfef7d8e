"""Payload schemas of `escort` version 4. They accept everything that version 3 accepts."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from types import MappingProxyType

from comity.contracts.declaration.content_schemas import CONTAINER, MASS
from comity.contracts.declaration.quantities import parse_decimal
from comity.contracts.declaration.v1.payloads import PARTICIPANT
from comity.contracts.declaration.v3.payloads import MAX_QUANTITIES, QUANTITY
from comity.contracts.escort.timeline import CONFIRMED, MISREAD
from comity.contracts.escort.v1_2 import payloads as v2
from comity.contracts.escort.v3 import payloads as v3
from comity.contracts.kernel.identifiers import IdentifierError, parse_mrn, parse_ucr
from comity.contracts.kernel.notes import MAX_LINE, NOTE_SCHEMA
from comity.contracts.kernel.reasons import REASON_CODE
from comity.contracts.kernel.schema import (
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
RESULTS = ("departing", "handed_over", "delivered", "returned", "lost")
# The earlier times that a ruling may state, in the order in which they happen.
RULED_TIMES = ("started_ms", "truck_at_border_ms", "gate_at_border_ms", "offered_ms", "handed_over_ms", "arrived_ms")


def _optional(name: str, kind: Type, meaning: str = "") -> Field:
    return Field(name, kind, False, meaning)


def _maps(name: str, most: int, *fields: Field) -> Type:
    return list_of(map_of(Schema(fields), name=name), 1, most)


def _field(event: str, name: str, meaning: str = "") -> Field:
    """Return a field of version 3, as an optional one."""
    found = next(each for each in v3.SCHEMAS[event].fields if each.name == name)
    return replace(found, required=False, meaning=meaning or found.meaning)


def _parse_amount(text: str) -> str:
    """Check a decimal number whose millionths fit in a record."""
    if len(parse_decimal(text).partition(".")[0]) > MAX_AMOUNT_DIGITS:
        raise IdentifierError("decimal number", 1, f"at most {MAX_AMOUNT_DIGITS} digits before the point", repr(text))
    return text


_AMOUNT, _UNIT = QUANTITY.fields[:2]
_AMOUNT = replace(
    _AMOUNT, type=replace(identifier(_parse_amount, "decimal number"), json_schema=_AMOUNT.type.json_schema)
)
_REASON = (REASON_CODE, _optional("reason", text(), "in words; required without `reason_code`"))
_VERDICT = choice(CONFIRMED, MISREAD)
_TRAILER = _optional("trailer", v2.VEHICLE, "the trailer's plate")
_CONTAINERS = list_of(CONTAINER, 0, v2.MAX_CONTAINERS, unique=True)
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
_SHARES = _optional(
    "shares",
    _maps("share", v2.MAX_DECLARATIONS, Field("ucr", v3.UCR), Field("mass_g", MASS)),
    "how the load divides between its declarations, by the documents",
)
_BY_LINE = _optional(
    "by_line",
    _maps("line finding", v2.MAX_FINDINGS, Field("line", integer(1, MAX_LINE)), Field("found", text())),
    "differences in single lines of the manifest",
)
# What every reading may say.
_SEEN = (
    _field("load", "tare_g"),
    _QUANTITIES,
    _optional("containers", _CONTAINERS, "all containers that were seen"),
    _optional("vehicle", v2.VEHICLE, "the vehicle that was seen"),
    _TRAILER,
)
_RULED = (
    Field("happened_ms", v2.TIME, meaning="when the result really came about"),
    _optional("goods_g", integer(0, MASS.json_schema["maximum"]), "the mass of the goods, if both sides state it"),
    *(_optional(name, v2.TIME) for name in RULED_TIMES),
)


def _with(event: str, *others: Field, meaning: str = "") -> Schema:
    """Extend a schema of version 3: replace the fields of the same name, and append the others."""
    before = v3.SCHEMAS[event]
    named = {each.name: each for each in (*before.fields, *others)}
    return Schema(tuple(named.values()), before.exactly_one, meaning=meaning or before.meaning)


# Events that must give a reason, as a code, as text or both.
REASONED = (
    *(event for event, schema in v3.SCHEMAS.items() if any(f.name == "reason" and f.required for f in schema.fields)),
    "amend",
    "answer",
    "rule",
)

_SCHEMAS = {
    **v3.SCHEMAS,
    **{event: _with(event, *_REASON) for event in REASONED if event in v3.SCHEMAS},
    "plan": _with(
        "plan",
        _TRAILER,
        _MANIFEST,
        _optional(
            "request",
            identifier(parse_ucr, "reference"),
            "the reference of the carrier's `trip.request` that it answers",
        ),
        _optional("on_paper", boolean(), "true: it has already happened, and a joint ruling will say how"),
    ),
    "load": _with(
        "load",
        *(each for each in _SEEN if each.name != "containers"),
        _SHARES,
        meaning="The departure side has loaded, and has weighed or says why not. Before the start, a second report "
        "replaces the first.",
    ),
    "offer": _with(
        "offer",
        *_SEEN,
        _field("offer", "photo_sha256"),
        meaning="The departure side reads the seals, weighs, and offers the goods. A difference holds them.",
    ),
    "accept": _with(
        "accept",
        *_SEEN,
        meaning="The destination side reads the seals and weighs. If nothing differs and nothing is open, custody and "
        "liability pass.",
    ),
    "accept_with_differences": _with("accept_with_differences", *_SEEN, _BY_LINE),
    "unload": _with("unload", *_SEEN, _BY_LINE),
    "forward": _with("forward", *_SEEN),
    "take_back": _with("take_back", *_SEEN),
    "discrepancy": _with("discrepancy", _BY_LINE),
    "incident": _with("incident", REASON_CODE),
    "resume": _with(
        "resume",
        _QUANTITIES,
        _TRAILER,
        *_REASON[:1],
        meaning="An officer lets a stopped movement continue, and confirms the open findings of their side.",
    ),
    "seen": _with("seen", _optional("vehicle_left", boolean(), "true: the vehicle has left on another journey")),
    "read": Schema(
        (
            _field("offer", "seals", "all seals that were seen"),
            _field("offer", "mass_g"),
            *_SEEN,
            _optional("found", list_of(text(), 1, v2.MAX_FINDINGS), "other differences"),
            _BY_LINE,
            _field("accept", "photo_sha256"),
            _field("seen", "note"),
        ),
        meaning="A gate or an officer of either side records what it saw, in any phase. Differences become findings.",
    ),
    "answer": Schema(
        (
            Field("findings", list_of(integer(1, 2**32), 1, 200, unique=True), meaning="their numbers"),
            Field("verdict", _VERDICT, meaning="`confirmed`: the record follows what was seen; `misread`: it stays"),
            *_REASON,
        ),
        meaning="An officer answers open findings.",
    ),
    "amend": Schema(
        (
            _optional("vehicle", v2.VEHICLE),
            _field("resume", "truck"),
            _TRAILER,
            _optional("containers", _CONTAINERS, "all containers"),
            _optional("seals", list_of(map_of(v2.NEW_SEAL, name="new seal"), 0, v2.MAX_SEALS), "all seals in force"),
            _field("seal", "unsealed"),
            _field("plan", "declarations", "all declarations"),
            _SHARES,
            _MANIFEST,
            *(_field("reroute", name) for name in ("exit_post", "entry_post", "route")),
            _field("resume", "limit_s"),
            _optional("carrier", PARTICIPANT, "takes effect when it consents"),
            _optional("receiver", PARTICIPANT, "takes effect when it consents"),
            _field("resume", "mass_g"),
            _field("load", "tare_g"),
            _QUANTITIES,
            *_REASON,
        ),
        meaning="An officer of the side with custody restates parts of the movement. What is left out stays.",
    ),
    "consent": Schema(
        (_field("seen", "note"),), meaning="The carrier or receiver that an amendment names accepts the liability."
    ),
    "rule": Schema(
        (
            Field("result", choice(*RESULTS), meaning="where the goods really are"),
            *_RULED,
            _optional("verdict", _VERDICT, "on the open findings; `confirmed` by default"),
            _optional("breach", choice("uncontrolled", "unrecognised"), "a breach that the record cannot show"),
            _optional("paper_sha256", sha256(), "hash of the paper record"),
            _optional(
                "also",
                _maps("ruled movement", MAX_RULED_MOVEMENTS - 1, Field("mrn", identifier(parse_mrn, "MRN")), *_RULED),
                "further movements with the same result",
            ),
            *_REASON,
        ),
        meaning="An officer signs what really happened. It takes effect, in any phase, when an officer of the other "
        "side signs the same.",
    ),
    "note": NOTE_SCHEMA,
}
SCHEMAS: Mapping[str, Schema] = MappingProxyType(_SCHEMAS)

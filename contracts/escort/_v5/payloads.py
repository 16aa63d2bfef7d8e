"""Payload schemas of `escort` version 5. They accept everything that version 4 accepts."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from types import MappingProxyType

from comity.contracts.declaration.content_schemas import CONTAINER, MASS
from comity.contracts.escort.timeline import DELIVERED, DESTROYED
from comity.contracts.escort.v1_2 import payloads as v2
from comity.contracts.escort.v3.payloads import UCR
from comity.contracts.escort.v4 import payloads as v4
from comity.contracts.escort.v4.payloads import _maps, _optional
from comity.contracts.kernel.identifiers import parse_mrn
from comity.contracts.kernel.schema import Field, Schema, boolean, choice, identifier, list_of, map_of, sha256

MAX_SHARES = 64
MAX_DENIED = 16
MAX_REMOVALS = 64  # from one movement


def _field(event: str, name: str) -> Field:
    return next(each for each in v4.SCHEMAS[event].fields if each.name == name)


def _with(event: str, *others: Field, meaning: str = "") -> Schema:
    """Extend a schema of version 4: replace the fields of the same name, and append the others."""
    before = v4.SCHEMAS[event]
    named = {each.name: each for each in (*before.fields, *others)}
    return replace(before, fields=tuple(named.values()), meaning=meaning or before.meaning)


_GOODS = (Field("ucr", UCR), Field("mass_g", MASS), _optional("container", CONTAINER))
_SHARES = _optional(
    "shares",
    _maps("share", MAX_SHARES, *_GOODS),
    "how the load divides between its declarations and containers, by the documents",
)
_REMOVAL = (*_GOODS, Field("fate", choice(DELIVERED, DESTROYED)))
_REMOVED = _optional(
    "removed",
    _maps("removed goods", v2.MAX_DECLARATIONS, *_REMOVAL),
    "goods that have left the vehicle while the rest goes on",
)
_RULED_REMOVAL = Schema((*_REMOVAL, Field("abroad", boolean(), meaning="true: they had crossed")))
_ALL_REMOVED = _optional(
    "removed",
    list_of(map_of(_RULED_REMOVAL, name="ruled removal"), 0, MAX_REMOVALS),
    "all goods that left the vehicle before the rest, in place of those on record; needs `goods_g` or `shares`",
)
_MANNED = _optional("manned", boolean(), "whether somebody is on board; by default, if another vehicle has no `truck`")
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

_SCHEMAS = {
    **v4.SCHEMAS,
    "plan": _with(
        "plan", replace(_field("plan", "manned"), meaning="whether somebody is on board; required without `truck`")
    ),
    "load": _with("load", _SHARES),
    "amend": _with(
        "amend",
        _SHARES,
        _MANNED,
        _optional("add_seals", list_of(map_of(v2.NEW_SEAL, name="new seal"), 1, v2.MAX_SEALS), "beside those in force"),
        _REMOVED,
    ),
    "resume": _with("resume", _MANNED, _REMOVED),
    "send_back": _with(
        "send_back", *(_field("amend", name) for name in ("containers", "mass_g", "tare_g")), _MANNED, _REMOVED
    ),
    "seen": _with(
        "seen",
        _optional("here", boolean(), "true: it is on the sender's side of the line, as an officer implies"),
        meaning="A gate or an officer of either side reports what it saw, in any phase. What the side with custody "
        "sees leaving after the handover is free for the next movement.",
    ),
    "control": _with(
        "control", meaning="Customs or a scanner reports a control. One that found something opens a finding."
    ),
    "consent": _with(
        "consent", meaning="The party that an amendment names as carrier or receiver accepts the liability."
    ),
    "rule": _with(
        "rule",
        replace(
            _field("rule", "also"),
            type=_maps(
                "ruled movement",
                v4.MAX_RULED_MOVEMENTS - 1,
                Field("mrn", identifier(parse_mrn, "MRN")),
                *v4._RULED,
                _DENIES,
                _CROSSED,
            ),
        ),
        _DENIES,
        _CROSSED,
        _ALL_REMOVED,
        _optional("lift_breaches", boolean(), "true: drop the breaches on record, and judge the crossing again"),
    ),
}
SCHEMAS: Mapping[str, Schema] = MappingProxyType(_SCHEMAS)

"""Finds fields that a later release has added to a record. `api/verify/record_shapes.js` reads the same table.

Such a field may change what the rest means, so a verifier must not judge without it. Ask only about a record whose
proof has verified: anybody can add a field to any other.

A shape describes a decoded value by these members, each of which applies only to a value of its type:

- `length`: the most elements that an array has. `keys`: the names that a map may have.
- `parts`: the shapes of some elements, by position or name. `each`: the shape of all the elements of an array.
- `encoded`: the shape of what a byte string encodes, if it has more than `min_bytes`.
- `numbers`: how many fields are known, in an array that alternates their numbers and values.
"""

from collections.abc import Mapping
from dataclasses import fields, is_dataclass
from typing import Any

from comity._contracts.declaration import additions, newest
from comity._contracts.declaration import record as declaration
from comity._contracts.declaration.consignment_record import ExportBalance
from comity._contracts.document.payloads import DESCRIPTIVE_FIELDS
from comity._contracts.escort import additions as escort_additions
from comity._contracts.escort import encoding, record_parts, timeline
from comity._contracts.escort.encoding import PROGRESS_NAMES
from comity._contracts.escort.record_parts import MovementExtension
from comity._contracts.kernel.notes import Note
from comity._contracts.kernel.schema import SHA256_BYTES, Schema, Type
from comity._contracts.kernel.working_set import decode_part
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.registry.record import LONGER_STARTS, EnrolledKey
from comity._contracts.standing.rows import DISPLAY, STANDINGS, VERSION
from comity._ledger.cbor import decode

Shape = Mapping[str, Any]


def stored_names(record_type: Any) -> list[str]:
    """Return the fields of a named tuple, or those of a dataclass without its caches."""
    if is_dataclass(record_type):
        return [each.name for each in fields(record_type) if each.compare]
    return list(record_type._fields)


def _array(names: list[str], /, **parts: Shape) -> Shape:
    return {"length": len(names), "parts": {str(names.index(name)): shape for name, shape in parts.items()}}


def _record(record_type: Any, /, **parts: Shape) -> Shape:
    return _array(stored_names(record_type), **parts)


def _records(record_type: Any, /, **parts: Shape) -> Shape:
    return {"each": _record(record_type, **parts)}


def _payload(schema: Schema) -> Shape:
    parts = {each.name: shape for each in schema.fields if (shape := _value(each.type))}
    return {"keys": [each.name for each in schema.fields], "parts": parts}


def _value(value_type: Type) -> Shape:
    if value_type.element is not None and (element := _value(value_type.element)):
        return {"each": element}
    return {} if value_type.schema is None else _payload(value_type.schema)


DECLARATION_FIELDS = [*stored_names(declaration.Declaration)[: declaration.FIELDS], "extension"]
# A content is either its fields, or its encoded payload in the place of the first.
_CONTENT = _array(
    stored_names(declaration.Content)[:-1],
    consignor={"encoded": _payload(newest.CONTENT)},
    goods=_records(declaration.Goods),
    documents=_records(declaration.Document),
    listed=_record(declaration.ListedGoods),
)
_IMPORTS = _records(additions.ImportDeclaration, figures={"encoded": _payload(newest.IMPORT_FIGURES)})
_DECLARATION = _array(
    ["tag", *DECLARATION_FIELDS],
    content=_CONTENT,
    amendment=_CONTENT,
    recognition=_record(declaration.Recognition),
    exit_evidence=_record(declaration.Document),
    extension=_array(
        stored_names(declaration.Declaration)[declaration.FIELDS :],
        consignment=_record(ExportBalance, under_way={"each": {"length": 2}}, gone={"each": {"length": 2}}),
        recognition_before=_record(declaration.Recognition),
        additions=_record(additions.Additions, imports=_IMPORTS, notes=_records(Note)),
    ),
)

_ADDITIONS = {
    "keys": stored_names(escort_additions.Additions),
    "parts": {name: _records(entry_type) for name, entry_type in escort_additions.ENTRY_TYPES.items()},
}
_OF_VERSION_6 = _array(
    ["gained_g", "items", "undeclared", "keeps_documents", "details"],
    items=_records(timeline.Part),
    undeclared=_records(timeline.Part),
    details={"each": {"length": 3}},
)
# `encoding.encode_supplement` explains what else the list of rulings holds.
_LIST_RULING = {**_OF_VERSION_6, "min_bytes": SHA256_BYTES, "encoded": _array(["tag", "fields"], fields=_ADDITIONS)}
_SUPPLEMENT = _array(
    stored_names(timeline.Supplement)[: timeline.FIELDS_OF_VERSION_5],
    removed={"each": {"length": 5}},
    list_rulings={"each": _LIST_RULING},
)
_MOVEMENT_PARTS = ["plan", "custody", "seals", "offer", "acceptance", "incidents", "progress", "tracking"]
_MOVEMENT = _array(
    ["tag", *_MOVEMENT_PARTS, "extension", "timeline"],
    plan=_record(record_parts.Plan),
    custody=_record(record_parts.Custody),
    seals=_records(record_parts.Seal),
    offer=_record(record_parts.GateReading),
    acceptance=_record(record_parts.GateReading),
    incidents=_records(record_parts.IncidentReport),
    progress=_array([*PROGRESS_NAMES]),
    tracking=_array([*encoding.TRACKING_NAMES, *encoding.V2_NAMES]),
    extension=_array(
        ["fields", "supplement"],
        fields={"numbers": len(stored_names(MovementExtension))},
        supplement={"encoded": _SUPPLEMENT},
    ),
    timeline=_array(
        [*timeline.NAMES],
        undo=_record(timeline.Undo),
        **{name: _records(entry_type) for name, entry_type in timeline.LIST_TYPES.items()},
    ),
)

# By the first part of a record's key.
SHAPES: Mapping[str, Shape] = {
    "declaration": _DECLARATION,
    "escort": _MOVEMENT,
    "document": _array(
        ["tag", *stored_names(OfficialDocument)],
        content={"encoded": {"keys": DESCRIPTIVE_FIELDS}},
        history={"each": {"length": 2}},
        notes=_records(Note),
    ),
    "registry": {"length": 1 + max(LONGER_STARTS), "parts": {"9": _records(EnrolledKey)}},
}


def has_unknown_field(key: str, raw: bytes | None) -> bool:
    if raw is not None and key.startswith((STANDINGS, DISPLAY)):
        return bool(decode_part(raw)[0] != VERSION)
    shape = SHAPES.get(key.partition("/")[0])
    if shape is None or raw is None:
        return False
    value = decode(raw)
    # A movement without a timeline is of `escort` 3 or earlier, which never changes, and has another shape.
    is_without_timeline = shape is _MOVEMENT and isinstance(value, list) and len(value) < shape["length"]
    return not is_without_timeline and _exceeds(value, shape)


def _exceeds(value: Any, shape: Shape) -> bool:
    if isinstance(value, bytes):
        is_encoded = "encoded" in shape and len(value) > shape.get("min_bytes", 0)
        return is_encoded and _exceeds(decode(value), shape["encoded"])
    parts = shape.get("parts", {})
    if isinstance(value, dict):
        has_other_key = "keys" in shape and any(name not in shape["keys"] for name in value)
        return has_other_key or any(_exceeds(value.get(name), part) for name, part in parts.items())
    if not isinstance(value, list):
        return False
    if "each" in shape:
        return any(_exceeds(each, shape["each"]) for each in value)
    if "numbers" in shape:
        return any(number >= shape["numbers"] for number in value[::2])
    if len(value) > shape.get("length", len(value)):
        return True
    return any(_exceeds(each, parts[str(at)]) for at, each in enumerate(value) if str(at) in parts)

"""Converts the types of `contracts.view_types` to JSON Schemas, as components of an OpenAPI description.

The schemas allow further members, because a later release may add some.
"""

from collections.abc import Mapping
from types import NoneType, UnionType
from typing import Any, Union, get_args, get_origin, get_type_hints, is_typeddict

from comity._contracts.catalogue import CONTRACTS, newest_versions
from comity._contracts.document.payloads import DESCRIPTIVE_FIELDS
from comity._contracts.payloads import SCHEMAS
from comity._contracts.queries.names import states_of
from comity._contracts.view_types.common import EndingView, EventView, VerdictEventView
from comity._contracts.view_types.declaration import (
    CitedDocumentView,
    ContentView,
    DeclarationView,
    GoodsItemView,
    GoodsListView,
    ImportFiguresView,
    RecognitionView,
)
from comity._contracts.view_types.document import OfficialDocumentView
from comity._contracts.view_types.movement import MovementView
from comity._contracts.view_types.participant import ParticipantView

REFERENCE = "#/components/schemas/"
VIEW_TYPES: Mapping[str, type] = {
    "escort": MovementView,
    "declaration": DeclarationView,
    "document": OfficialDocumentView,
    "registry": ParticipantView,
}
_SCALARS = {str: "string", int: "integer", bool: "boolean", NoneType: "null"}
_SHAPE = ("type", "title", "description", "required")


def name_of(view: type) -> str:
    return view.__name__.removesuffix("View")


def view_schemas() -> dict[str, dict[str, Any]]:
    """Return the schemas of the records, of an event, and of all their parts, by name."""
    schemas: dict[str, dict[str, Any]] = {}
    for view in (*VIEW_TYPES.values(), EventView, EndingView, VerdictEventView):
        _schema_of(view, schemas)
    for view, fields in _signed_fields().items():
        properties = schemas[name_of(view)]["properties"]
        properties |= {name: _shape_of(each) for name, each in fields.items() if name not in properties}
    for view, member, values in _states():
        schemas[name_of(view)]["properties"][member]["enum"] = list(values)
    return schemas


def _signed_fields() -> dict[type, Mapping[str, Any]]:
    """Return the views that also show the fields of a payload as they were signed, with the schemas of those fields."""
    content = SCHEMAS["declaration.lodge"].json_schema()["properties"]["content"]["properties"]
    issued = SCHEMAS["document.issue"].json_schema()["properties"]
    return {
        ContentView: content,
        GoodsItemView: content["goods"]["items"]["properties"],
        GoodsListView: content["goods_list"]["properties"],
        CitedDocumentView: content["documents"]["items"]["properties"],
        ImportFiguresView: SCHEMAS["declaration.amend_import"].json_schema()["properties"]["figures"]["properties"],
        OfficialDocumentView: {name: issued[name] for name in DESCRIPTIVE_FIELDS},
    }


def _states() -> list[tuple[type, str, Mapping[str, str]]]:
    recognition = CONTRACTS["declaration", newest_versions()["declaration"]].machines[1]
    return [
        (MovementView, "state", states_of("escort")),
        (DeclarationView, "status", states_of("declaration")),
        (RecognitionView, "state", recognition.states),
        (OfficialDocumentView, "status", states_of("document")),
    ]


def _shape_of(schema: Mapping[str, Any]) -> dict[str, Any]:
    """Return a payload's schema without its limits: a record may have been written under other ones."""
    shape = {name: schema[name] for name in _SHAPE if name in schema}
    if "items" in schema:
        shape["items"] = _shape_of(schema["items"])
    if "properties" in schema:
        shape["properties"] = {name: _shape_of(each) for name, each in schema["properties"].items()}
    return shape


def _schema_of(hint: Any, schemas: dict[str, dict[str, Any]]) -> dict[str, Any]:
    """Return the schema of a type. The schema of a view is added to `schemas`, and referred to."""
    origin, arguments = get_origin(hint), get_args(hint)
    if hint is Any:
        return {}
    if origin is list:
        return {"type": "array", "items": _schema_of(arguments[0], schemas)}
    if origin is dict:
        return {"type": "object", "additionalProperties": _schema_of(arguments[1], schemas) or True}
    if origin in (Union, UnionType):
        return {"anyOf": [_schema_of(each, schemas) for each in arguments]}
    if not is_typeddict(hint):
        return {"type": _SCALARS[hint]}
    if name_of(hint) not in schemas:
        members = get_type_hints(hint)
        schemas[name_of(hint)] = {
            "type": "object",
            **({"description": hint.__doc__} if hint.__doc__ else {}),
            "properties": {name: _schema_of(each, schemas) for name, each in members.items()},
            "required": [name for name in members if name in hint.__required_keys__],
        }
    return {"$ref": REFERENCE + name_of(hint)}

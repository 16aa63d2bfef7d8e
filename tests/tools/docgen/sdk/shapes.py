"""Reads JSON Schemas into named shapes, and spells their types in Python or TypeScript."""

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from comity._contracts.catalogue import CONTRACTS, newest_versions
from comity._contracts.kernel.schema import Schema
from comity._contracts.reference.view_schemas import REFERENCE

# The contracts that have a handle in the SDKs, each with the noun for its record.
NOUNS = {
    "escort": "Movement",
    "declaration": "Declaration",
    "document": "Document",
    "registry": "Participant",
    "trip": "Trip",
    "governance": "Proposal",
}
# The schemas of the OpenAPI description that the SDKs return.
_RETURNED = (
    *("Movement", "Declaration", "OfficialDocument", "Participant", "Event", "FoundRecord", "Work"),
    *("TrafficDocument", "TradeStatistics", "MirrorDocument", "DwellTimes", "Instruction", "Ending"),
    *("Trip", "TripVerdict", "VerdictEvent"),
)
PHOTO_HASH = "photo_sha256"


@dataclass(frozen=True)
class Language:
    """How a language spells types. `array`, `map` and `choice` are format strings."""

    scalars: Mapping[str, str]
    anything: str
    octets: str
    array: str
    map: str
    choice: str
    choice_separator: str


@dataclass(frozen=True)
class Member:
    name: str
    type: str
    required: bool
    meaning: str


@dataclass(frozen=True)
class Shape:
    meaning: str
    members: tuple[Member, ...]


class Shapes:
    """The named object types that a set of schemas needs. In `named`, each comes after those that it uses."""

    def __init__(self, language: Language, components: Mapping[str, Any] | None = None) -> None:
        self.named: dict[str, Shape] = {}
        self._language = language
        self._components = components or {}

    def shape_of(self, schema: Mapping[str, Any]) -> Shape:
        required = schema.get("required", ())
        members = (
            Member(name, self.type_of(each, name), name in required, _one_line(each.get("description", "")))
            for name, each in schema["properties"].items()
        )
        return Shape(_one_line(schema.get("description", "")), tuple(members))

    def type_of(self, schema: Mapping[str, Any], member: str = "") -> str:
        language = self._language
        if "$ref" in schema:
            name = schema["$ref"].removeprefix(REFERENCE)
            return self._add(self.shape_of(self._components[name]), name)
        if "anyOf" in schema:
            return " | ".join(self.type_of(each, member) for each in schema["anyOf"])
        if "enum" in schema:
            return language.choice.format(language.choice_separator.join(map(json.dumps, schema["enum"])))
        if "properties" in schema:
            # The description of a nested map is that of the field which has it, and differs from use to use.
            return self._add(
                self.shape_of({**schema, "description": ""}), schema.get("x-shape") or schema["title"], member
            )
        if "contentEncoding" in schema:
            return language.octets
        if schema.get("type") == "array":
            return language.array.format(self.type_of(schema["items"], member))
        if schema.get("type") == "object":
            values = schema.get("additionalProperties")
            return language.map.format(self.type_of(values) if isinstance(values, dict) else language.anything)
        return language.scalars[schema["type"]] if "type" in schema else language.anything

    def _add(self, shape: Shape, *names: str) -> str:
        """Give a shape the first of these names that no other shape has, and return that name."""
        for name in map(pascal_case, names):
            if _signature(self.named.setdefault(name, shape)) == _signature(shape):
                return name
        raise ValueError(f"expected one shape for each name, got a second one for {names[0]}")


def _signature(shape: Shape) -> list[tuple[str, str, bool]]:
    return [(each.name, each.type, each.required) for each in shape.members]


def _one_line(text: str) -> str:
    return " ".join(text.split())


def pascal_case(words: str) -> str:
    return "".join(each[:1].upper() + each[1:] for each in re.split(r"[ _]", words))


def record_shapes(language: Language, description: Mapping[str, Any]) -> dict[str, Shape]:
    """Return the shapes of all that the SDKs return."""
    shapes = Shapes(language, description["components"]["schemas"])
    for name in _RETURNED:
        shapes.type_of({"$ref": REFERENCE + name})
    return shapes.named


def events_of(contract: str, shapes: Shapes) -> Iterator[tuple[str, Shape]]:
    """Yield each event of a contract's newest version, with the arguments of the method that signs it."""
    for event, schema in CONTRACTS[contract, newest_versions()[contract]].schemas.items():
        yield event, shapes.shape_of(_arguments_of(schema))


def _arguments_of(schema: Schema) -> dict[str, Any]:
    """Return a payload's schema, in which a photo may stand for its hash."""
    general = " or ".join(map(str, schema.superseded_by))
    advice = f" Under the newest contract version, use {general}." if general else ""
    described = {**schema.json_schema(), "description": schema.meaning + advice}
    if PHOTO_HASH in described["properties"]:
        photo = {"contentEncoding": "base16", "description": f"a JPEG file to upload, instead of `{PHOTO_HASH}`"}
        described["properties"]["photo"] = photo
        described["required"] = [name for name in described["required"] if name != PHOTO_HASH]
    if described["properties"].keys() & {"content", "figures"}:
        meaning = "true: publish readable parties and prices for ever; this argument is not signed"
        described["properties"] = described["properties"] | {"in_the_open": {"type": "boolean", "description": meaning}}
    if "cancellation" in described["properties"]:
        meaning = "true: you mean the latest import with this number, if there are several; this is not signed"
        described["properties"] = described["properties"] | {"latest": {"type": "boolean", "description": meaning}}
    return described

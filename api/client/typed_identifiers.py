"""Reads the identifiers of any statement as people write them. The statement's schema says which fields they are.

### Plates, posts and numbers

Both clients convert plates, posts and customs numbers to the ledger's form, unless they are valid as written.

| field | you may write | what is signed |
| --- | --- | --- |
| a vehicle or trailer | `888 abc 18`, `新G·12345` | `KZ/888ABC18`, `CN/新G12345` |
| a post | `KZ/BAKHTY`, `cnbkt` | its code, and the position of a local post |
| a container or seal | `csqu 305438-3`, `hs 9000501` | `CSQU3054383`, `HS9000501` |
| a customs number | `9405 2026 1 009000501` | `940520261009000501` |

`sign` and `queue` use no network, so they need a post in full, as in `KZ/BAKHTY@46672000,82735000`. A UCR, an MRN and
a document's number are never converted, nor are customs numbers of other countries than Kazakhstan and China.

A plate that looks impossible, such as `cn/g12345` without a province, is refused, except by Python's `plan`. If it is
right, write it in the ledger's form: `CN/G12345`.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from typing import Any

from comity._contracts.kernel.identifiers import (
    IdentifierError,
    parse_container,
    parse_declaration_number,
    parse_place,
    parse_seal,
    parse_vehicle,
)
from comity._contracts.kernel.identify import KINDS, MAX_TEXT_CHARS, canonical, normalise_identifier
from comity._contracts.kernel.plates import parse_any_vehicle
from comity._contracts.kernel.schema import Schema, Type
from comity._contracts.kernel.typed_plates import plate_doubt, typed_equipment, typed_vehicle
from comity._contracts.payloads import SCHEMAS

Parse = Callable[[str], object]
# It gets the parser that refuses a text, the text, and the name of its field.
Converter = Callable[[Parse, str, str], str]
_TYPE_NAMES: dict[Parse | None, str] = {
    parse_vehicle: "vehicle",
    parse_any_vehicle: "vehicle",
    parse_place: "place",
    parse_container: "container",
    parse_seal: "seal",
    parse_declaration_number: "number",
}


def identifier_fields(schema: Schema, prefix: str = "") -> Iterator[tuple[str, str]]:
    """Yield the path and the type of each field that is converted. The TypeScript package gets them as a table."""
    for field in schema.fields:
        expected = field.type.element or field.type
        if expected.schema is not None:
            yield from identifier_fields(expected.schema, f"{prefix}{field.name}.")
        elif expected.parse in _TYPE_NAMES:
            yield prefix + field.name, _TYPE_NAMES[expected.parse]


def with_canonical_identifiers(kind: str, payload: Mapping[str, Any]) -> dict[str, Any]:
    """Convert all but the posts. What cannot be read stays, so that validation refuses it with advice."""
    return _converted_fields(SCHEMAS.get(kind), payload, _canonical)


def with_posts(kind: str, payload: Mapping[str, Any], place_of: Callable[[str, str], str]) -> dict[str, Any]:
    """Replace each post that is not written in full. `place_of` gets it and the name of its field."""

    def convert(parse: Parse, text: str, field: str) -> str:
        return place_of(text, field) if parse is parse_place else text

    return _converted_fields(SCHEMAS.get(kind), payload, convert)


def has_short_posts(kind: str, payload: Mapping[str, Any]) -> bool:
    """Return whether the corridor is needed to complete a post."""
    return with_posts(kind, payload, lambda _text, _field: "") != payload


def canonical_subject(kind: str, subject: str) -> str:
    """Convert the plate or container that a statement of the register is about."""
    if kind.startswith("equipment.") and not _is_valid(parse_any_vehicle, subject):
        with suppress(IdentifierError):
            equipment = typed_equipment(subject)
            return subject if plate_doubt(equipment) else equipment
    return subject


def canonical_filters(filters: Mapping[str, object]) -> dict[str, object]:
    """Convert the post of a query. The gateway itself reads its plates and numbers."""
    post = filters.get("post")
    return {**filters, "post": post.upper()} if isinstance(post, str) else dict(filters)


def _canonical(parse: Parse, text: str, field: str) -> str:
    with suppress(IdentifierError):
        if parse in (parse_vehicle, parse_any_vehicle):
            vehicle = typed_vehicle(text)
            # A program cannot be asked to confirm an impossible plate, so it has to write that exactly.
            return text if plate_doubt(vehicle, field) else vehicle
        if parse in (parse_container, parse_seal):
            return normalise_identifier(parse, text)
    if parse is parse_declaration_number:
        return canonical(KINDS["cn_number"], text) or canonical(KINDS["kz_number"], text) or text
    return text


def _converted_fields(schema: Schema | None, given: Mapping[str, Any], convert: Converter) -> dict[str, Any]:
    converted = dict(given)
    for field in schema.fields if schema else ():
        if field.name in given:
            converted[field.name] = _converted(field.type, given[field.name], field.name, convert)
    return converted


def _converted(expected: Type, value: Any, field: str, convert: Converter) -> Any:
    if expected.element is not None and type(value) in (list, tuple):
        return type(value)(_converted(expected.element, each, field, convert) for each in value)
    if expected.schema is not None and isinstance(value, dict):
        return _converted_fields(expected.schema, value, convert)
    is_short_text = isinstance(value, str) and len(value) <= MAX_TEXT_CHARS
    if expected.parse is not None and is_short_text and not _is_valid(expected.parse, value):
        return convert(expected.parse, value, field)
    return value


def _is_valid(parse: Parse, text: str) -> bool:
    try:
        parse(text)
    except ValueError:
        return False
    return True

"""Payload schemas: describe what a statement's payload may contain, and validate it before any contract runs.

A schema is a map of named fields, and each field has a type with limits. Unknown fields are rejected, because nothing
would check them. Validation never changes a payload.

Nearly every payload is valid, so each type has a fast test (`fits`). Only if that fails does the slower check run,
which reports the field and the reason, and is authoritative.

Each type also has a JSON Schema description (`contracts.reference.json_schema` builds the documents). The JSON Schema
may allow more than the check, never less; a test compares the two.
"""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any

from comity._contracts.kernel.identifier_forms import IDENTIFIER_PATTERNS
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.retention_warnings import RETENTION_WARNINGS

Check = Callable[[str, object], None]
# A fast test. It may be False for a valid value, but is never True for an invalid one.
Fits = Callable[[object], bool]
SHA256_BYTES = 32
MAX_TEXT_CHARS = 500
# Parsed identifiers cached per type: the statements of a movement repeat the same ones.
IDENTIFIER_CACHE_SIZE = 4096

_find_control = re.compile(r"[\x00-\x09\x0b-\x1f]").search


class PayloadError(ValueError):
    """A payload does not match its schema. Carries the outcome and the path of the field.

    `identifier` is the parser and the text of an invalid identifier, so that a client can suggest a correction.
    Validators do not compute suggestions, because anyone can send them thousands of invalid statements.
    """

    def __init__(
        self, outcome: Outcome, path: str, message: str, identifier: tuple[Callable[[str], object], str] | None = None
    ) -> None:
        super().__init__(f"{path}: {message}" if path else message)
        self.identifier = identifier
        self.outcome = outcome
        self.path = path
        self.detail = message

    def __reduce__(self) -> tuple[type[PayloadError], tuple[Outcome, str, str]]:
        # By default a process pool would call the constructor with only the message.
        return type(self), (self.outcome, self.path, self.detail)


def _unknown_fit(value: object) -> bool:
    return False


@dataclass(frozen=True, slots=True)
class Type:
    """The type of a payload field: its check, its description in the reference, and its JSON Schema.

    `parse` (identifiers), `element` (lists) and `schema` (maps) let code such as `contracts.queries.mentions` walk a
    payload.
    """

    check: Check
    description: str
    json_schema: Mapping[str, Any] = field(default_factory=dict, compare=False)
    maps: tuple[tuple[str, Schema], ...] = ()  # the nested maps, by name
    parse: Callable[[str], object] | None = field(default=None, compare=False)
    element: Type | None = field(default=None, compare=False)
    schema: Schema | None = field(default=None, compare=False)
    fits: Fits = field(default=_unknown_fit, compare=False)


@dataclass(frozen=True, slots=True)
class Field:
    name: str
    type: Type
    required: bool = True
    meaning: str = ""
    # What to send instead of a superseded field. It stays accepted.
    superseded_by: str = field(default="", compare=False, kw_only=True)


@dataclass(frozen=True, slots=True)
class GeneralForm:
    """A kind of statement that, with these values, says what a special event does."""

    kind: str
    values: tuple[tuple[str, str], ...] = ()

    def __str__(self) -> str:
        return " ".join((f"`{self.kind}`", *(f"with `{name}` `{value}`" for name, value in self.values)))


@dataclass(frozen=True, slots=True)
class Schema:
    """The fields of a payload or map, in validation order. Exactly one of the names in `exactly_one` must be
    present.
    """

    fields: tuple[Field, ...]
    exactly_one: tuple[str, ...] = ()
    meaning: str = field(default="", compare=False, kw_only=True)  # the description of an event
    # What to send instead of a superseded event. It stays accepted.
    superseded_by: tuple[GeneralForm, ...] = field(default=(), compare=False, kw_only=True)
    _checks: tuple[tuple[str, Check, bool], ...] = field(init=False, repr=False, compare=False)
    _fits: tuple[tuple[str, Fits, bool], ...] = field(init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "_checks", tuple((f.name, f.type.check, f.required) for f in self.fields))
        object.__setattr__(self, "_fits", tuple((f.name, f.type.fits, f.required) for f in self.fields))

    def fits(self, payload: Mapping[str, object]) -> bool:
        found = 0
        for name, fits, required in self._fits:
            if name in payload:
                if not fits(payload[name]):
                    return False
                found += 1
            elif required:
                return False
        if found != len(payload):
            return False
        return not self.exactly_one or sum(name in payload for name in self.exactly_one) == 1

    def check(self, path: str, payload: Mapping[str, object]) -> None:
        """Raise PayloadError for the first invalid field, in schema order."""
        if not self.fits(payload):
            self.check_each(path, payload)

    def check_each(self, path: str, payload: Mapping[str, object]) -> None:
        """Validate field by field without the fast test, raising PayloadError for the first invalid field."""
        found = 0
        for name, check, required in self._checks:
            if name in payload:
                found += 1
                check(f"{path}.{name}" if path else name, payload[name])
            elif required:
                raise PayloadError(Outcome.PAYLOAD_FIELD_MISSING, _joined(path, name), "expected the field, got none")
        if found != len(payload):
            known = {entry.name for entry in self.fields}
            unknown = sorted(str(name) for name in payload if name not in known)
            raise PayloadError(
                Outcome.PAYLOAD_FIELD_UNKNOWN, _joined(path, unknown[0]), f"expected only {', '.join(sorted(known))}"
            )
        if self.exactly_one:
            present = [name for name in self.exactly_one if name in payload]
            if len(present) != 1:
                raise PayloadError(
                    Outcome.PAYLOAD_FIELD_MISSING if not present else Outcome.PAYLOAD_FIELD_UNKNOWN,
                    _joined(path, present[-1] if present else self.exactly_one[0]),
                    f"expected exactly one of {', '.join(self.exactly_one)}, got {len(present)}",
                )

    def maps(self) -> tuple[tuple[str, Schema], ...]:
        """Return the nested maps of this schema with their names, in order of appearance."""
        return tuple(found for entry in self.fields for found in entry.type.maps)

    def json_schema(self) -> dict[str, Any]:
        """Return the JSON Schema of a payload or map with these fields."""
        properties = {}
        for entry in self.fields:
            described = dict(entry.type.json_schema)
            if entry.meaning:
                described["description"] = entry.meaning
            if entry.superseded_by:
                described |= {"deprecated": True, "description": f"still accepted, but use {entry.superseded_by}"}
            if entry.name in RETENTION_WARNINGS:
                described["$comment"] = RETENTION_WARNINGS[entry.name]
            properties[entry.name] = described
        schema: dict[str, Any] = {
            "type": "object",
            "properties": properties,
            "required": [entry.name for entry in self.fields if entry.required],
            "additionalProperties": False,
        }
        if self.exactly_one:
            schema["oneOf"] = [{"required": [name]} for name in self.exactly_one]
        return schema


def _joined(path: str, name: str) -> str:
    return f"{path}.{name}" if path else name


# Type names as payload authors know them.
_TYPES: dict[type, str] = {
    int: "an integer",
    bool: "true or false",
    float: "a float",
    bytes: "bytes",
    list: "an array",
    tuple: "an array",
    dict: "a map",
    type(None): "null",
}


def _wrong_type(path: str, expected: str, value: object) -> PayloadError:
    got = f"the text {value[:40]!r}" if isinstance(value, str) else _TYPES.get(type(value), type(value).__name__)
    if isinstance(value, float) and expected == _TYPES[int]:
        got += ": convert it to the field's unit, and round it"
    return PayloadError(Outcome.PAYLOAD_FIELD_WRONG_TYPE, path, f"expected {expected}, got {got}")


def _out_of_limits(path: str, expected: str, got: object) -> PayloadError:
    return PayloadError(Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS, path, f"expected {expected}, got {got}")


def text(longest: int = MAX_TEXT_CHARS) -> Type:
    """Return a text type of 1 to `longest` characters, with no control characters except line feed."""

    def check(path: str, value: object) -> None:
        if type(value) is not str:
            raise _wrong_type(path, "text", value)
        if not 1 <= len(value) <= longest:
            raise _out_of_limits(path, f"1 to {longest} characters", len(value))
        if any(char < " " and char != "\n" for char in value):
            raise _out_of_limits(path, "no control characters", "one")

    # Any character except control characters; line feed is allowed.
    pattern = r"^[^\u0000-\u0009\u000b-\u001f]*$"
    return Type(
        check,
        f"text, 1 to {longest} characters",
        {"type": "string", "minLength": 1, "maxLength": longest, "pattern": pattern},
        fits=lambda value: type(value) is str and 1 <= len(value) <= longest and not _find_control(value),
    )


def integer(lowest: int, highest: int) -> Type:
    def check(path: str, value: object) -> None:
        if type(value) is not int:  # a bool is an int to isinstance
            raise _wrong_type(path, "an integer", value)
        if not lowest <= value <= highest:
            raise _out_of_limits(path, f"{lowest} to {highest}", value)

    return Type(
        check,
        f"integer, {lowest} to {highest}",
        {"type": "integer", "minimum": lowest, "maximum": highest},
        fits=lambda value: type(value) is int and lowest <= value <= highest,
    )


def octets(shortest: int, longest: int) -> Type:
    allowed = f"{shortest} bytes" if shortest == longest else f"{shortest} to {longest} bytes"

    def check(path: str, value: object) -> None:
        if type(value) is not bytes:
            raise _wrong_type(path, "bytes", value)
        if not shortest <= len(value) <= longest:
            raise _out_of_limits(path, allowed, len(value))

    return Type(
        check,
        allowed,
        {
            "type": "string",
            "contentEncoding": "base16",
            "minLength": 2 * shortest,
            "maxLength": 2 * longest,
            "pattern": "^(?:[0-9a-f]{2})*$",
        },
        fits=lambda value: type(value) is bytes and shortest <= len(value) <= longest,
    )


def sha256() -> Type:
    return octets(SHA256_BYTES, SHA256_BYTES)


def boolean() -> Type:
    def check(path: str, value: object) -> None:
        if type(value) is not bool:
            raise _wrong_type(path, "a boolean", value)

    return Type(check, "boolean", {"type": "boolean"}, fits=lambda value: type(value) is bool)


def choice(*values: str) -> Type:
    allowed = frozenset(values)

    def check(path: str, value: object) -> None:
        if type(value) is not str:
            raise _wrong_type(path, "text", value)
        if value not in allowed:
            raise _out_of_limits(path, f"one of {', '.join(values)}", repr(value))

    description = "one of " + ", ".join(f"`{value}`" for value in values)
    return Type(
        check,
        description,
        {"type": "string", "enum": list(values)},
        fits=lambda value: type(value) is str and value in allowed,
    )


def identifier(parse: Callable[[str], object], what: str) -> Type:
    def check(path: str, value: object) -> None:
        if type(value) is not str:
            raise _wrong_type(path, f"text of a {what}", value)
        try:
            parse(value)
        except IdentifierError as error:
            raise PayloadError(Outcome.PAYLOAD_IDENTIFIER_INVALID, path, str(error), (parse, value)) from error

    cached_parse = lru_cache(IDENTIFIER_CACHE_SIZE)(parse)

    def fits(value: object) -> bool:
        if type(value) is not str:
            return False
        try:
            cached_parse(value)
        except IdentifierError:
            return False
        return True

    return Type(
        check, what, {"type": "string", "title": what, **IDENTIFIER_PATTERNS.get(parse, {})}, parse=parse, fits=fits
    )


def list_of(element: Type, fewest: int, most: int, *, unique: bool = False) -> Type:
    def check(path: str, value: object) -> None:
        if not isinstance(value, list | tuple):
            raise _wrong_type(path, "an array", value)
        if not fewest <= len(value) <= most:
            raise _out_of_limits(path, f"{fewest} to {most} elements", len(value))
        for index, entry in enumerate(value):
            element.check(f"{path}[{index}]", entry)
        if unique and len(set(value)) != len(value):
            raise _out_of_limits(path, "no element twice", "one twice")

    element_fits = element.fits

    def fits(value: object) -> bool:
        if type(value) is not list or not fewest <= len(value) <= most:
            return False
        return all(map(element_fits, value)) and (not unique or len(set(value)) == len(value))

    different = ", all different" if unique else ""
    schema = {"type": "array", "minItems": fewest, "maxItems": most, "items": element.json_schema}
    if unique:
        schema["uniqueItems"] = True
    description = f"array of {fewest} to {most}{different}: {element.description}"
    return Type(check, description, schema, element.maps, element=element, fits=fits)


def map_of(schema: Schema, *, name: str) -> Type:
    def check(path: str, value: object) -> None:
        if not isinstance(value, dict):
            raise _wrong_type(path, "a map", value)
        schema.check(path, value)

    return Type(
        check,
        f"map `{name}`",
        {"title": name, **schema.json_schema()},
        ((name, schema), *schema.maps()),
        schema=schema,
        fits=lambda value: type(value) is dict and schema.fits(value),
    )

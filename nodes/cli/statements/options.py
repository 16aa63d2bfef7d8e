"""Turns the fields of a payload schema into command-line options, in the units that people use.

Masses, durations and times are typed as `units` reads them, positions in degrees, and a hash as the file that it is
of. A map is one option, whose values are separated by commas.
"""

import csv
import hashlib
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from decimal import Decimal
from functools import partial
from pathlib import Path
from typing import Any

import click
from click.shell_completion import CompletionItem

from comity._contracts.kernel.identifiers import parse_declaration_number, parse_place
from comity._contracts.kernel.identify import normalise_identifier
from comity._contracts.kernel.schema import Field, Schema, Type
from comity._contracts.kernel.typed_plates import typed_vehicle
from comity._ledger.parsing.codes import hash_digits
from comity._ledger.paths import exists
from comity._nodes.cli.units import duration_s, either_spelling, mass_g, time_ms

# Plurals that do not just end in s, and a field whose name every command has as an option already.
_OPTION_NAMES = {"quantities": "quantity", "denies": "denies", "ledger": "cited_ledger"}
# For fields whose schema has no description, and whose name says too little.
_LABELS = {
    "corridor_m": "how many metres the vehicle may stray from its route",
    "limit_to_border_s": "time limit from the start to the border, such as 90min or 2d",
    "route": "a place on the way, such as CNBKT or KZ/VIA-1@46679000,82758000",
    "photo_sha256": "a photo as evidence; the ledger records only its hash",
    "legal_basis": "the agreement, its article, and the date from which that applies",
    "arrived_ms": "when the truck really reached its destination",
    "as_declared": "whether the unloaded goods agree with their declarations",
    "code": "the kind of incident, as listed in docs/reference/contracts.md#incidents",
    "condition": "the weather that adds mass to the trucks",
    "containers": "the number of a container on the vehicle, such as CSQU3054383",
    "control": "how customs checks the goods",
    "decision": "what is to become of the movement",
    "description": "the participant's name, which stays on record for ever",
    "entry_post": "the post at which the truck enters the other country, such as CNBKT",
    "exit_post": "the post at which the truck leaves the country of departure, such as KZ/BAKHTY",
    "findings": "a difference that was found, in words",
    "fix": "the time and the truck's position, in degrees",
    "gate_at_border_ms": "when the gate really saw the truck at the border",
    "handed_over_ms": "when custody really passed to the destination side",
    "kind": "what the note is about",
    "mass_g": "the mass that the scale shows",
    "note": "a remark in words, which can never be erased",
    "number": "the number that your customs service has given the declaration",
    "offered_ms": "when the departure side really offered the truck",
    "onward": "the country to which the goods continue, and the number of their transit declaration",
    "reason": "why you do this, in words that can never be erased",
    "reasons": "a reason for the decision, in words that can never be erased",
    "result": "what the check has found",
    "roles": "a role that the participant is to have",
    "started_ms": "when the truck really started",
    "truck_at_border_ms": "when the truck really reported that it was at the border",
    "vehicle": "the plate of the truck or tractor, such as KZ/123ABC18",
}


def _scaled(digits: int, example: str) -> Callable[[str], int]:
    def read(text: str) -> int:
        if not re.fullmatch(rf"-?[0-9]{{1,15}}(\.[0-9]{{1,{digits}}})?", text):
            raise ValueError(f"expected a number such as {example}, without separators, got {text!r:.40}")
        return int(Decimal(text).scaleb(digits))

    return read


def _integer(text: str) -> int:
    if not re.fullmatch(r"-?[0-9]{1,18}", text):
        raise ValueError(f"expected a whole number, got {text!r:.40}")
    return int(text)


def _digest(text: str) -> bytes:
    digits = hash_digits(text)
    if not digits:
        raise ValueError(f"expected 64 hexadecimal digits, got {text!r:.80}")
    return bytes.fromhex(digits)


def _file_digest(text: str) -> bytes:
    if hash_digits(text) and not exists(text):
        return _digest(text)
    try:
        with Path(text).open("rb") as file:
            return hashlib.file_digest(file, "sha256").digest()
    except OSError as error:
        raise ValueError(f"{text}: {error.strerror}; expected a file, or its SHA-256") from error


def _boolean(text: str) -> bool:
    if text not in ("yes", "no"):
        raise ValueError(f"expected yes or no, got {text!r:.40}")
    return text == "yes"


@dataclass(frozen=True, slots=True)
class _Spelling:
    """How a value is typed: its name, its placeholder in the help, and its parser, which raises ValueError."""

    name: str
    metavar: str
    read: Callable[[str], Any]


# By the unit at the end of a field's name: what replaces it, the placeholder, and the parser.
_UNITS: dict[str, tuple[str, str, Callable[[str], Any]]] = {
    "_g": ("_kg", "KG", partial(mass_g, implied="kg")),
    "_mm_s": ("_m_s", "NUMBER", _scaled(3, "13.9")),
    "_s": ("", "DURATION", duration_s),
    "_ms": ("", "TIME", time_ms),
    "_udeg": ("", "DEGREES", _scaled(6, "46.672")),
}


def _spelling(name: str, kind: Type) -> _Spelling:
    described = kind.json_schema
    if kind.schema is not None:
        return _map_spelling(name, kind.schema)
    if described.get("type") == "integer":
        unit = next((each for each in _UNITS if name.endswith(each)), "")
        suffix, metavar, read = _UNITS.get(unit, ("", "NUMBER", _integer))
        return _Spelling(name.removesuffix(unit) + suffix, metavar, read)
    if described.get("contentEncoding") and name.endswith("sha256"):
        return _Spelling(name.removesuffix("sha256").rstrip("_") or "file", "FILE", _file_digest)
    if described.get("contentEncoding"):
        return _Spelling(name, "HEX", _digest)
    if described.get("type") == "boolean":
        return _Spelling(name, "yes|no", _boolean)
    if described.get("title") == "vehicle":
        return _Spelling(name, "PLATE", typed_vehicle)
    # The corridor completes a post's code, and the sender's country decides the form of a number.
    if (parse := kind.parse) is not None and parse not in (parse_place, parse_declaration_number):
        return _Spelling(name, "ID", lambda text: normalise_identifier(parse, text))
    return _Spelling(name, "WORD" if "enum" in described else "PLACE" if parse is parse_place else "TEXT", str)


def _map_spelling(name: str, schema: Schema) -> _Spelling:
    """Required members are given in their order, and any member as NAME=VALUE."""
    members = {(spelled := _spelling(each.name, each.type)).name: (each, spelled) for each in schema.fields}
    required = [key for key, (each, _) in members.items() if each.required]
    metavar = ",".join(required).upper() + ("[,...]" if len(required) < len(members) else "")

    def read(text: str) -> dict[str, Any]:
        values: dict[str, Any] = {}
        unnamed = iter(required)
        try:
            parts = next(csv.reader([text], skipinitialspace=True, strict=True))
        except csv.Error as error:
            raise ValueError(f"expected {metavar}: {error}") from error
        for part in parts:
            key, equals, value = part.partition("=")
            if not equals or key not in members:
                key, value = next(unnamed, ""), part
            if not key or members[key][0].name in values:
                raise ValueError(f"expected {metavar}, got also {part!r:.60}; its members are {', '.join(members)}")
            each, spelled = members[key]
            values[each.name] = spelled.read(value)
        if missing := [key for key in required if members[key][0].name not in values]:
            raise ValueError(f"expected {metavar}, got no {missing[0]}")
        return values

    return _Spelling(name, metavar, read)


class _Value(click.ParamType[Any]):
    name = "value"

    def __init__(self, spelling: _Spelling, kind: Type) -> None:
        self._spelling, self._kind = spelling, kind

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        try:
            read = self._spelling.read(value)
            if self._kind.parse is not parse_place:
                self._kind.check("", read)
        except ValueError as error:
            self.fail(str(error), param, ctx)
        return read

    def shell_complete(self, ctx: click.Context, param: click.Parameter, incomplete: str) -> list[CompletionItem]:
        if self._spelling.metavar == "FILE":
            return [CompletionItem(incomplete, type="file")]
        return [CompletionItem(each) for each in self._kind.json_schema.get("enum", ()) if each.startswith(incomplete)]


def is_typeable(field: Field) -> bool:
    """Return whether a field can be an option. Nested content, such as that of a declaration, comes from files."""
    schema = (field.type.element or field.type).schema
    return schema is None or not any(each.type.element or each.type.schema for each in schema.fields)


def _field_spelling(field: Field) -> _Spelling:
    name = _OPTION_NAMES.get(field.name, field.name.removesuffix("s") if field.type.element else field.name)
    if name.endswith("_g"):
        return _Spelling(name.removesuffix("_g"), "MASS", mass_g)
    return _spelling(name, field.type.element or field.type)


def _flag(name: str) -> str:
    return f"--{name.replace('_', '-')}"


def _argument(field: Field) -> str:
    """Return the name of a field's argument, which must differ from those that every command has."""
    return f"field_{field.name}"


def _may_be_empty(field: Field) -> bool:
    return field.type.json_schema.get("minItems") == 0


def in_options(schema: Schema, text: str) -> str:
    """Replace the names of fields in a schema's text with those of their options."""
    flags = {each.name: _flag(_field_spelling(each).name) for each in schema.fields if is_typeable(each)}
    return re.sub(r"`([^`]*)`", lambda found: flags.get(found[1], found[1]), text)


def _help(schema: Schema, field: Field, *, required: bool) -> str:
    kind = field.type.element or field.type
    sentences = [
        in_options(schema, field.meaning) or _LABELS.get(field.name) or _field_spelling(field).name.replace("_", " ")
    ]
    if kind.schema is not None:
        optional = [_spelling(each.name, each.type) for each in kind.schema.fields if not each.required]
        sentences += [f"may add {', '.join(f'{each.name}={each.metavar}' for each in optional)}"] if optional else []
        members = {each.name: each.meaning for each in kind.schema.fields}
        sentences += [f"AMOUNT is {members['amount']}"] if members.keys() >= {"amount", "currency"} else []
        choices = ((each.name, each.type.json_schema.get("enum")) for each in kind.schema.fields)
        sentences += [f"{name}: {', '.join(words)}" for name, words in choices if words]
    elif "enum" in kind.json_schema:
        sentences.append(f"one of {', '.join(kind.json_schema['enum'])}")
    sentences += ["in t or kg, such as 33066kg"] if field.name.endswith("_g") else []
    sentences += ["repeat for each"] if field.type.element else []
    sentences += ["required"] if required else []
    return " ".join(f"{each[0].upper()}{each[1:].replace('`', '').rstrip('.')}." for each in sentences)


def options_of(schema: Schema, field: Field, *, has_default: bool) -> list[click.Option]:
    """Return the options of a field. A list that may be empty has a second one that says so."""
    options = _options_of(schema, field, has_default=has_default)
    for each in options:
        each.hidden = bool(field.superseded_by)
    if field.name.endswith("_g"):  # the manual also shows the spelling with the unit, such as --mass-kg
        former = _spelling(field.name, field.type)
        names = [_flag(former.name), f"former_{field.name}"]
        options.append(click.Option(names, type=_Value(former, field.type), hidden=True))
    return options


def _options_of(schema: Schema, field: Field, *, has_default: bool) -> list[click.Option]:
    spelling, text = _field_spelling(field), _help(schema, field, required=field.required and not has_default)
    flag = _flag(spelling.name)
    if field.type.json_schema.get("type") == "boolean":
        return [click.Option([f"{flag}/--no-{flag[2:]}", _argument(field)], default=None, help=text)]
    value = _Value(spelling, field.type.element or field.type)
    multiple = field.type.element is not None
    options = [
        click.Option([flag, _argument(field)], type=value, metavar=spelling.metavar, multiple=multiple, help=text)
    ]
    if _may_be_empty(field):
        options.append(click.Option([_flag(f"no_{field.name}")], is_flag=True, help="There are none."))
    return options


def payload_of(schema: Schema, given: Mapping[str, Any]) -> dict[str, Any]:
    """Return the fields that the options state. A list that is left out is not taken to be empty."""
    payload: dict[str, Any] = {}
    for field in schema.fields:
        value, is_empty = given.get(_argument(field)), given.get(f"no_{field.name}")
        if (former := given.get(f"former_{field.name}")) is not None:
            value = either_spelling(_alternatives(field), value, former)
        if value and is_empty:
            raise click.UsageError(f"expected {_alternatives(field)}, got both")
        if is_empty or (value is not None and value != ()):
            payload[field.name] = list(value or ()) if field.type.element else value
    return payload


def _alternatives(field: Field) -> str:
    flag = _flag(_field_spelling(field).name)
    has_negation = _may_be_empty(field) or field.type.json_schema.get("type") == "boolean"
    return f"{flag} or {_flag(f'no_{field.name}')}" if has_negation else flag


def check_complete(schema: Schema, payload: Mapping[str, Any]) -> None:
    """Raise UsageError, naming the options, if the payload lacks a field."""
    missing = [_alternatives(each) for each in schema.fields if each.required and each.name not in payload]
    if missing:
        raise click.UsageError(f"missing: {'; '.join(missing)}")
    if schema.exactly_one and sum(name in payload for name in schema.exactly_one) != 1:
        flags = (_alternatives(each) for each in schema.fields if each.name in schema.exactly_one)
        raise click.UsageError(f"expected either {' or '.join(flags)}")

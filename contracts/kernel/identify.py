"""Determines which kinds of identifier a text could be, and why it is not each of the others.

`readings` lists only kinds for which the text is already canonical, as the contracts require. `canonical` returns the
form that a person probably meant: upper case, without spaces, and without the separators that people write in container
numbers, goods codes and plates. `in_latin_letters` does the same for text typed in another alphabet. Formats overlap
(nearly any upper-case text could be a UCR or a seal number), so the strictest kinds come first, starting with those
that have a check digit.

`normalise_identifier` is for searching and comparing: it converts to the canonical form. `require_canonical` is for
data that will be signed: it returns the text unchanged, or raises an error that suggests the probable form.

Whether the thing exists is answered by the ledger (`comity find`) and the operator's reference tables.
"""

import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, fields, replace
from typing import Any

from comity._contracts.kernel import identifiers
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.plates import parse_any_vehicle
from comity._contracts.kernel.schema import PayloadError, Schema
from comity._ledger.parsing.codes import LOOK_ALIKES, RUSSIAN_KEYS, is_spreadsheet_number, normalise_code

MAX_TEXT_CHARS = 128
type Parse = Callable[[str], Any]
_CUT_SEPARATORS = str.maketrans("", "", "-.")
# Chinese plates have a middle dot after the city letter, and keyboards produce several variants of it.
_CUT_MIDDLE_DOTS = str.maketrans("", "", "·•‧∙⋅・")
# The size and type code, such as 22G1, is painted below a container's number, and people copy both.
_SIZE_AND_TYPE = re.compile(r"(.{11})[0-9A-Z]{2}[A-Z][0-9]")


@dataclass(frozen=True, slots=True)
class IdentifierKind:
    """A kind of identifier. `certain` means that its format is distinctive (check digit, date or fixed prefix)."""

    name: str
    parse: Parse
    title: str
    form: str
    certain: bool = False


def _parse_dotted_number(text: str) -> identifiers.Ucr:
    """Without a dot, the number of a country that has no format of its own cannot be told from a UCR."""
    if "." not in text:
        raise identifiers.IdentifierError("number", 1, "a dot", "none")
    return identifiers.parse_other_number(text)


KINDS: dict[str, IdentifierKind] = {
    kind.name: kind
    for kind in (
        IdentifierKind(
            "container",
            identifiers.parse_container,
            "container, ISO 6346",
            "3 letters, one of U J Z R, 6 digits, check digit",
            True,
        ),
        IdentifierKind(
            "mrn",
            identifiers.parse_mrn,
            "movement reference number",
            "year 2, country 2, 12 of A-Z0-9, 1 of A-Z0-9, check digit",
            True,
        ),
        IdentifierKind(
            "kz_number",
            identifiers.parse_kz_number,
            "declaration number of Kazakhstan",
            "NNNNN/ddmmyy/NNNNNNN, or 398NNNNN/yymmdd/NNNNNNN for transit and express",
            True,
        ),
        IdentifierKind(
            "cn_number",
            identifiers.parse_cn_number,
            "declaration number of China",
            "18 digits: office 4, year 4, 1 import or 0 export, serial 9",
            True,
        ),
        IdentifierKind("vehicle", parse_any_vehicle, "vehicle", "CC/PLATE, or fleet/ID of an unmanned one", True),
        IdentifierKind(
            "place", identifiers.parse_place, "place", "UN/LOCODE, or CC/NAME@latitude,longitude in micro-degrees"
        ),
        IdentifierKind(
            "hs",
            identifiers.parse_hs,
            "goods code, Harmonized System",
            "6 digits, or 10 of a country that begin with them",
        ),
        IdentifierKind("ucr", identifiers.parse_ucr, "unique consignment reference", "1 to 35 of A-Z0-9-/"),
        IdentifierKind(
            "dotted_number", _parse_dotted_number, "declaration number with dots", "1 to 35 of A-Z0-9-/, with dots"
        ),
        IdentifierKind("seal", identifiers.parse_seal, "seal number", "1 to 20 of A-Z0-9-/"),
        IdentifierKind("seal_class", identifiers.parse_seal_class, "seal class, ISO 17712", "I, S or H"),
        IdentifierKind("mass", identifiers.parse_mass, "mass in grams", "whole grams, no leading zero"),
        IdentifierKind("participant", identifiers.parse_participant_id, "participant", "1 to 64 of a-z0-9./_-"),
        IdentifierKind("country", identifiers.parse_country, "country, ISO 3166-1", "2 letters"),
        IdentifierKind("date", identifiers.parse_date, "date", "YYYY-MM-DD"),
    )
}


_BY_PARSER = {kind.parse: kind for kind in KINDS.values()}
# Before `escort` 6, and in a trip request, a plate has no Cyrillic letters.
_BY_PARSER[identifiers.parse_vehicle] = replace(KINDS["vehicle"], parse=identifiers.parse_vehicle)


@dataclass(frozen=True, slots=True)
class ParsedIdentifier:
    """A text parsed as one kind of identifier."""

    kind: IdentifierKind
    value: Any

    @property
    def parts(self) -> dict[str, Any]:
        if self.kind.name == "country":
            return {}
        if self.kind.name == "date":
            return {"year": self.value.year, "month": self.value.month, "day": self.value.day}
        parts: dict[str, Any] = {}
        for each in (*(field.name for field in fields(self.value)), *_DERIVED.get(self.kind.name, ())):
            part = getattr(self.value, each)
            if each not in ("text", "code", "letter", "grams") and part is not None:
                parts[each] = part if isinstance(part, str | int) else str(part)
        return parts


# Properties that are shown in addition to a value's fields.
_DERIVED = {
    "mrn": ("form",),
    "hs": ("chapter", "heading", "subheading", "national_line"),
    "seal_class": ("meaning",),
    "participant": ("namespace",),
}


@dataclass(frozen=True, slots=True)
class Identification:
    """The result of `identify`: the kinds that match, the errors of the others, and suggested corrections."""

    text: str
    readings: tuple[ParsedIdentifier, ...]
    errors: tuple[tuple[IdentifierKind, identifiers.IdentifierError], ...]
    meant: tuple[tuple[IdentifierKind, str], ...]


def identify(text: str, kinds: tuple[str, ...] = (), more: Iterable[IdentifierKind] = ()) -> Identification:
    """Parse `text` as each of `kinds` (default: all). Errors are sorted with the closest match first.

    `more` are kinds besides `KINDS`, such as the numbers that national formats declare.
    """
    readings, errors, meant = [], [], []
    for name, kind in ({each.name: each for each in more if each.name not in KINDS} | KINDS).items():
        if kinds and name not in kinds:
            continue
        try:
            readings.append(ParsedIdentifier(kind, kind.parse(text)))
        except identifiers.IdentifierError as error:
            errors.append((kind, with_hint(kind.parse, text, error) if is_spreadsheet_number(text) else error))
            corrected = canonical(kind, text) or in_latin_letters(kind, text)
            if corrected is not None and (kind.certain or kinds):
                meant.append((kind, corrected))
    errors.sort(key=lambda each: -each[1].position)
    return Identification(text, tuple(readings), tuple(errors), tuple(meant))


def canonical(kind: IdentifierKind, text: str) -> str | None:
    """Return the canonical identifier that a non-canonical text probably means, or None."""
    as_written = text if kind.name == "participant" else _upper(text)
    candidates = [normalise_code(as_written)]
    if kind.name in ("container", "mrn", "hs", "cn_number"):
        candidates.append(candidates[0].translate(_CUT_SEPARATORS))
    if kind.name == "vehicle":
        candidates.append(candidates[0].translate(_CUT_MIDDLE_DOTS))
    if kind.name == "container" and (painted := _SIZE_AND_TYPE.fullmatch(candidates[-1])):
        candidates.append(painted[1])
    if kind.name == "participant":
        candidates.append(candidates[0].lower())
    return next((candidate for candidate in candidates if candidate != text and _parses(kind, candidate)), None)


def in_latin_letters(kind: IdentifierKind, text: str) -> str | None:
    """Return the identifier that was typed in Cyrillic lookalike letters or on a Russian keyboard layout, or None."""
    for letters in (LOOK_ALIKES, RUSSIAN_KEYS):
        latin = text.translate(letters)
        if latin != text and (latin.isascii() or (kind.name == "vehicle" and letters is LOOK_ALIKES)):
            corrected = latin if _parses(kind, latin) else canonical(kind, latin)
            if corrected is not None:
                return corrected
    return None


def normalise_identifier(parse: Parse, text: str) -> str:
    """Return the canonical form of an identifier that a person typed. Raises IdentifierError if there is none."""
    kind = _BY_PARSER.get(parse)
    corrected = None if kind is None or _parses(kind, text) else canonical(kind, text)
    return require_canonical(parse, text) if corrected is None else corrected


def require_canonical(parse: Parse, text: str) -> str:
    """Return the text if it is a canonical identifier. Otherwise raise IdentifierError, with a suggestion if
    possible.
    """
    try:
        parse(text)
    except identifiers.IdentifierError as error:
        raise with_hint(parse, text, error) from error
    return text


def with_hint(parse: Parse, text: str, error: identifiers.IdentifierError) -> identifiers.IdentifierError:
    """Return the error with a hint added: the identifier that was probably meant, or how a spreadsheet damaged it."""
    kind = _BY_PARSER.get(parse)
    if kind is None or len(text) > MAX_TEXT_CHARS:
        return error
    corrected = canonical(kind, text) or in_latin_letters(kind, text)
    if corrected is not None:
        hint = f"{corrected} would be one"
    elif is_spreadsheet_number(text):
        hint = "a spreadsheet has made a number of it, and digits may be lost"
    elif kind.name == "hs" and _parses(kind, f"0{text}"):
        hint = f"a spreadsheet may have removed a zero: 0{text}"
    else:
        return error
    return identifiers.IdentifierError(error.kind, error.position, error.expected, f"{error.got}; {hint}")


def _parses(kind: IdentifierKind, text: str) -> bool:
    try:
        kind.parse(text)
    except identifiers.IdentifierError:
        return False
    return True


def _upper(text: str) -> str:
    upper = text.upper()
    return "fleet/" + upper[6:] if upper.startswith("FLEET/") else upper


def check_payload(kind: str, schema: Schema | None, payload: Mapping[str, object]) -> None:
    """Raise PayloadError unless `kind` has a schema, and the payload fits it. The error may suggest an identifier."""
    if schema is None:
        raise PayloadError(Outcome.KIND_UNKNOWN, "", f"expected a kind that a contract knows, got {kind}")
    try:
        schema.check("", payload)
    except PayloadError as error:
        raise _with_suggestion(error) from error.__cause__


def _with_suggestion(error: PayloadError) -> PayloadError:
    """Return the error with a suggested identifier added, if there is one."""
    if error.identifier is not None:
        try:
            require_canonical(*error.identifier)
        except IdentifierError as explained:
            return PayloadError(
                error.outcome, error.path, _identifier_detail(explained, error.path, error.identifier[1])
            )
    return error


def _identifier_detail(error: IdentifierError, path: str, text: str) -> str:
    """Word the error for a message that begins with the field's path."""
    if error.kind == "vehicle" and "/" not in text:
        return f"expected a whole plate with its country, such as KZ/123ABC18, or fleet/ID, got {text!r:.60}"
    return str(error).removeprefix(f"{path}: ")

"""Says which kinds of identifier a text may be, and what is wrong with it as each of the others.

Promises: `readings` accepts only the canonical form of a text, as the contracts do. `canonical` returns the form that a
person probably meant: upper case, without spaces, and without the separators that people write in container numbers,
goods codes and plates. `in_latin_letters` does the same for a text in letters of another alphabet. Forms overlap:
nearly every upper-case text could be a UCR or a seal number. So the kinds with the strictest form come first, those
with a check digit before all.

`as_written` is for searching and comparing: it takes the canonical form. `exactly` is for data that will be signed: it
leaves the text as it is, or refuses it and names the form that was probably meant.

Does not: say whether the thing exists. The ledger (`comity find`) and the operator's tables do.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass, fields
from typing import Any, TypeAlias

from comity.contracts.kernel import identifiers as i
from comity.ledger.parsing.codes import LOOK_ALIKES, RUSSIAN_KEYS, made_a_number, plainly

MAX_TEXT_CHARS = 128
Parse: TypeAlias = Callable[[str], Any]
_CUT_SEPARATORS = str.maketrans("", "", "-.")
# Chinese plates have one after the letter of the city, and keyboards have several.
_CUT_MIDDLE_DOTS = str.maketrans("", "", "·•‧∙⋅・")
# ISO 6346 has size and type of a container, as 22G1, painted below its number: people copy both.
_SIZE_AND_TYPE = re.compile(r"(.{11})[0-9A-Z]{2}[A-Z][0-9]")


@dataclass(frozen=True, slots=True)
class Kind:
    """`certain`: the form says so much that another kind is unlikely (check digit, date, fixed prefix)."""

    name: str
    parse: Parse
    title: str
    form: str
    certain: bool = False


KINDS: dict[str, Kind] = {
    kind.name: kind
    for kind in (
        Kind(
            "container",
            i.parse_container,
            "container, ISO 6346",
            "3 letters, one of U J Z R, 6 digits, check digit",
            True,
        ),
        Kind(
            "mrn",
            i.parse_mrn,
            "movement reference number",
            "year 2, country 2, 12 of A-Z0-9, 1 of A-Z0-9, check digit",
            True,
        ),
        Kind(
            "kz_number",
            i.parse_kz_number,
            "declaration number of Kazakhstan",
            "NNNNN/ddmmyy/NNNNNNN, or 398NNNNN/yymmdd/NNNNNNN for transit and express",
            True,
        ),
        Kind(
            "cn_number",
            i.parse_cn_number,
            "declaration number of China",
            "18 digits: office 4, year 4, 1 import or 0 export, serial 9",
            True,
        ),
        Kind("vehicle", i.parse_vehicle, "vehicle", "CC/PLATE, or fleet/ID of an unmanned one", True),
        Kind("place", i.parse_place, "place", "UN/LOCODE, or CC/NAME@latitude,longitude in micro-degrees"),
        Kind("hs", i.parse_hs, "goods code, Harmonized System", "6 digits, or 10 of a country that begin with them"),
        Kind("ucr", i.parse_ucr, "unique consignment reference", "1 to 35 of A-Z0-9-/"),
        Kind("seal", i.parse_seal, "seal number", "1 to 20 of A-Z0-9-/"),
        Kind("seal_class", i.parse_seal_class, "seal class, ISO 17712", "I, S or H"),
        Kind("mass", i.parse_mass, "mass in grams", "whole grams, no leading zero"),
        Kind("participant", i.parse_participant_id, "participant", "1 to 64 of a-z0-9./_-"),
        Kind("country", i.parse_country, "country, ISO 3166-1", "2 letters"),
        Kind("date", i.parse_date, "date", "YYYY-MM-DD"),
    )
}


_BY_PARSER = {kind.parse: kind for kind in KINDS.values()}


@dataclass(frozen=True, slots=True)
class Reading:
    """The text as an identifier of a kind, and its parts."""

    kind: Kind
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


# What a value says beside its fields.
_DERIVED = {
    "mrn": ("form",),
    "hs": ("chapter", "heading", "subheading", "national_line"),
    "seal_class": ("meaning",),
    "participant": ("namespace",),
}


@dataclass(frozen=True, slots=True)
class Identification:
    """What a text is, what it is not, and the spelling that may have been meant where it is nothing certain."""

    text: str
    readings: tuple[Reading, ...]
    errors: tuple[tuple[Kind, i.IdentifierError], ...]
    meant: tuple[tuple[Kind, str], ...]


def identify(text: str, kinds: tuple[str, ...] = ()) -> Identification:
    """What `text` is among `kinds` (all, if none is named). The nearest errors come first."""
    readings, errors, meant = [], [], []
    for name, kind in KINDS.items():
        if kinds and name not in kinds:
            continue
        try:
            readings.append(Reading(kind, kind.parse(text)))
        except i.IdentifierError as error:
            errors.append((kind, explained(kind.parse, text, error) if made_a_number(text) else error))
            spelled = canonical(kind, text) or in_latin_letters(kind, text)
            if spelled is not None and (kind.certain or kinds):
                meant.append((kind, spelled))
    errors.sort(key=lambda each: -each[1].position)
    return Identification(text, tuple(readings), tuple(errors), tuple(meant))


def canonical(kind: Kind, text: str) -> str | None:
    """The spelling of this kind that a person may have meant by a text that is not canonical; None if there is none."""
    as_written = text if kind.name == "participant" else _upper(text)
    candidates = [plainly(as_written)]
    if kind.name in ("container", "mrn", "hs", "cn_number"):
        candidates.append(candidates[0].translate(_CUT_SEPARATORS))
    if kind.name == "vehicle":
        candidates.append(candidates[0].translate(_CUT_MIDDLE_DOTS))
    if kind.name == "container" and (painted := _SIZE_AND_TYPE.fullmatch(candidates[-1])):
        candidates.append(painted[1])
    if kind.name == "participant":
        candidates.append(candidates[0].lower())
    return next((candidate for candidate in candidates if candidate != text and _is(kind, candidate)), None)


def in_latin_letters(kind: Kind, text: str) -> str | None:
    """The identifier whose letters were typed in Cyrillic ones that look like them, or on a Russian keyboard."""
    for letters in (LOOK_ALIKES, RUSSIAN_KEYS):
        latin = text.translate(letters)
        if latin != text and latin.isascii():
            spelled = latin if _is(kind, latin) else canonical(kind, latin)
            if spelled is not None:
                return spelled
    return None


def as_written(parse: Parse, text: str) -> str:
    """The identifier that a person has typed, in its one spelling. IdentifierError says what is wrong with it."""
    kind = _BY_PARSER.get(parse)
    spelled = None if kind is None or _is(kind, text) else canonical(kind, text)
    return exactly(parse, text) if spelled is None else spelled


def exactly(parse: Parse, text: str) -> str:
    """The text, if it is an identifier of this kind; else IdentifierError, with the spelling that may be meant."""
    try:
        parse(text)
    except i.IdentifierError as error:
        raise explained(parse, text, error) from error
    return text


def explained(parse: Parse, text: str, error: i.IdentifierError) -> i.IdentifierError:
    """The error, with the identifier that may be meant, or with what a spreadsheet has made of it."""
    kind = _BY_PARSER.get(parse)
    if kind is None or len(text) > MAX_TEXT_CHARS:
        return error
    spelled = canonical(kind, text) or in_latin_letters(kind, text)
    if spelled is not None:
        more = f"{spelled} would be one"
    elif made_a_number(text):
        more = "a spreadsheet has made a number of it, and digits may be lost"
    elif kind.name == "hs" and _is(kind, f"0{text}"):
        more = f"a spreadsheet may have taken away a zero: 0{text}"
    else:
        return error
    return i.IdentifierError(error.kind, error.position, error.expected, f"{error.got}; {more}")


def _is(kind: Kind, text: str) -> bool:
    try:
        kind.parse(text)
    except i.IdentifierError:
        return False
    return True


def _upper(text: str) -> str:
    upper = text.upper()
    return "fleet/" + upper[6:] if upper.startswith("FLEET/") else upper

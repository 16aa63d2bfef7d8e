"""JSON Schema patterns for identifiers, one for each parser.

A pattern allows everything that its parser accepts. It is valid in both ECMA 262 and Python, and spells out all
character sets so that the schema is self-contained. Check digits, dates and numeric ranges are checked only by the
parser.
"""

from collections.abc import Callable, Mapping
from typing import Any

from comity._contracts.kernel.container_types import TYPE_PATTERN, parse_container_type
from comity._contracts.kernel.dangerous_goods import CLASS_PATTERN, parse_danger_class, parse_un_number
from comity._contracts.kernel.identifiers import (
    MAX_FLEET_ID_CHARS,
    MAX_LOCAL_POST_CHARS,
    MAX_PARTICIPANT_ID_CHARS,
    MAX_PLATE_CHARS,
    MAX_SEAL_CHARS,
    MAX_UCR_CHARS,
    parse_container,
    parse_country,
    parse_date,
    parse_hs,
    parse_mrn,
    parse_participant_id,
    parse_place,
    parse_seal,
    parse_ucr,
    parse_vehicle,
)
from comity._contracts.kernel.plates import CYRILLIC_LETTERS, parse_any_vehicle


def _form(pattern: str, example: str) -> dict[str, Any]:
    return {"pattern": f"^(?:{pattern})$", "examples": [example]}


_DEGREES = "-?[0-9]{1,9}"

IDENTIFIER_PATTERNS: Mapping[Callable[[str], object], Mapping[str, Any]] = {
    parse_ucr: _form(f"[A-Z0-9/-]{{1,{MAX_UCR_CHARS}}}", "26KZBKT/000123"),
    parse_mrn: _form("[0-9]{2}[A-Z]{2}[A-Z0-9]{13}[0-9]", "19GBCKKCQSXV2FGVA8"),
    parse_container: _form("[A-Z]{3}[UJZR][0-9]{7}", "CSQU3054383"),
    parse_seal: _form(f"[A-Z0-9/-]{{1,{MAX_SEAL_CHARS}}}", "KZE0000001"),
    parse_place: _form(
        f"[A-Z]{{2}}(?:[A-Z2-9]{{3}}|/[A-Z0-9-]{{1,{MAX_LOCAL_POST_CHARS}}}@{_DEGREES},{_DEGREES})", "CNBKT"
    ),
    parse_hs: _form("[0-9]{6}(?:[0-9]{4})?", "100199"),
    parse_vehicle: _form(
        f"fleet/[A-Z0-9-]{{1,{MAX_FLEET_ID_CHARS}}}|[A-Z]{{2}}/[A-Z0-9\\u4e00-\\u9fff]{{1,{MAX_PLATE_CHARS}}}",
        "KZ/123ABC02",
    ),
    parse_any_vehicle: _form(
        f"fleet/[A-Z0-9-]{{1,{MAX_FLEET_ID_CHARS}}}"
        f"|[A-Z]{{2}}/[A-Z0-9{CYRILLIC_LETTERS}\\u4e00-\\u9fff]{{1,{MAX_PLATE_CHARS}}}",
        "KZ/123ABC02",
    ),
    parse_participant_id: _form(f"[a-z0-9][a-z0-9./_-]{{0,{MAX_PARTICIPANT_ID_CHARS - 1}}}", "kz/declarant/astyk"),
    parse_country: _form("[A-Z]{2}", "KZ"),
    parse_date: _form("[0-9]{4}-[0-9]{2}-[0-9]{2}", "2025-07-01"),
    parse_un_number: _form("[0-9]{4}", "1203"),
    parse_danger_class: _form(CLASS_PATTERN, "3"),
    parse_container_type: _form(TYPE_PATTERN, "22G1"),
}

"""The part of a movement's JSON view that shows its course. Every entry has `happened_ms` and `recorded_ms`."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple

from comity.contracts.declaration.quantities import from_millionths
from comity.contracts.escort import course as c
from comity.contracts.escort.course import Course
from comity.contracts.kernel.notes import notes_view
from comity.contracts.kernel.plain_view import View
from comity.ledger.cbor import decode


def _plain(value: Any) -> Any:
    if isinstance(value, bytes):
        return value.hex()
    if isinstance(value, dict):
        return {name: _plain(each) for name, each in value.items()}
    return [_plain(each) for each in value] if isinstance(value, tuple | list) else value


def _entry(entry: NamedTuple, **others: Any) -> View:
    """Return an entry's fields by name, with null for empty text."""
    return {**{name: None if value == "" else _plain(value) for name, value in entry._asdict().items()}, **others}


def _maps(names: tuple[str, ...], rows: Iterable[tuple[Any, ...]] | None) -> list[View] | None:
    return None if rows is None else [dict(zip(names, map(_plain, row), strict=True)) for row in rows]


def course_view(course: Course) -> View:
    mass = course.measure(c.GRAMS)
    signature = ("authority", "by", "statement", "reason_code", "reason")
    manifest = course.manifest
    return {
        "phase": course.phase,
        "milestone": course.milestone,
        "flags": list(course.flags),
        "reason_code": course.reason_code or None,
        "trailer": course.trailer or None,
        "manifest": None
        if manifest is None
        else {"sha256": manifest[0].hex(), "lines": manifest[1], "mass_g": manifest[2]},
        "awaiting_consent": _maps(("role", "party"), course.nominees),
        "goods_g": None if mass is None else mass.latest,
        "quantities": [
            {"unit": each.unit, "amount": from_millionths(each.latest)} for each in course.measures if each is not mass
        ],
        "lots": [
            {"ucr": lot.ucr, "mass_g": lot.mass_g, "place": lot.place, "counted": lot.booked, "counted_g": lot.booked_g}
            for lot in course.lots
        ],
        "custody_periods": [_entry(each) for each in course.custody],
        "steps": [_entry(each, void=bool(each.void)) for each in course.steps],
        "readings": [
            _entry(
                each, quantities=_maps(("unit", "amount"), each.quantities), seals=_maps(("id", "state"), each.seals)
            )
            for each in course.readings
        ],
        "finding_details": [_entry(each, open=not each.verdict) for each in course.findings],
        "amendments": [
            _entry(each, changes=_maps(("field", "old", "new"), each.changes)) for each in course.amendments
        ],
        "proposed_rulings": [_entry(each, terms=_plain(decode(each.terms))) for each in course.proposals],
        "rulings": [_entry(each, signatures=_maps(signature, each.signatures)) for each in course.rulings],
        "breaches": [_entry(each) for each in course.breaches],
        "notes": notes_view(course.notes),
    }

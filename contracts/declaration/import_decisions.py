"""Finds the importing side's adverse decisions that may concern a truck. It reports facts, and judges nothing.

The connector builds on this. `escort` decides by it since version 11, so it must never change.
"""

from collections.abc import Collection, Iterator, Mapping
from enum import StrEnum
from typing import Any, NamedTuple
from zlib import crc32

from comity._contracts.declaration.additions import CANCELLED, UNDER_CONTROL, ImportDeclaration
from comity._contracts.declaration.export_trucks import only_truck
from comity._contracts.declaration.procedure_marks import POSSIBLY_REFUSING, is_approved
from comity._contracts.declaration.record import Declaration


class Concern(StrEnum):
    """Why a decision may concern a truck."""

    NAMED = "named"
    UNASSIGNED = "unassigned"  # it names no truck
    RELOADED = "reloaded"  # it refuses the goods of a trip that was given up, and this truck may have loaded them


class ImportDecision(NamedTuple):
    declared: ImportDeclaration
    concern: Concern


def trip_tag(ucr: str, mrn: str) -> int:
    """Return the short form in which a movement stores a trip of its export. A collision only raises a question."""
    return crc32(f"{ucr} {mrn}".encode())


def possibly_refuses(declared: ImportDeclaration) -> bool:
    return declared.state == CANCELLED or is_approved(declared, POSSIBLY_REFUSING)


def decisions_on(record: Declaration, mrn: str, predecessors: Collection[int]) -> Iterator[ImportDecision]:
    """Yield each examined, cancelled or possibly refusing import that may have this truck's goods.

    `predecessors` are the tags of the trips that had given up goods of the export when this truck loaded.
    """
    for declared in record.all_imports:
        if declared.state != UNDER_CONTROL and not possibly_refuses(declared):
            continue
        if declared.movements is None:
            yield ImportDecision(declared, Concern.UNASSIGNED)
        elif mrn in declared.movements:
            yield ImportDecision(declared, Concern.NAMED)
        elif declared.state != UNDER_CONTROL and may_have_reloaded(record, mrn, predecessors, declared.movements):
            yield ImportDecision(declared, Concern.RELOADED)


def may_have_reloaded(record: Declaration, mrn: str, predecessors: Collection[int], others: Collection[str]) -> bool:
    """Return whether a truck may have the goods of one of these others. The only truck of an export has them all."""
    is_only_truck = only_truck(record) == mrn
    return any(is_only_truck or trip_tag(record.ucr, each) in predecessors for each in others)


def assigned_import(record: Declaration, payload: Mapping[str, Any]) -> ImportDeclaration | None:
    """Return the import that an assignment is about."""
    candidates = [each for each in record.all_imports if each.number == payload["number"]]
    if "cancellation" in payload or not payload["movements"]:
        candidates = [each for each in candidates if each.state == CANCELLED]
    if "cancellation" in payload:
        candidates = [each for each in candidates if each.since_statement == payload["cancellation"]]
    return candidates[-1] if candidates else None

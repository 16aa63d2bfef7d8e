"""Adds up the summaries of a declaration's movements."""

from collections.abc import Iterable
from typing import NamedTuple

from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.timeline import MISSING, PLANNED, RETURNED
from comity._contracts.verdict.movement import MovementSummary, added_up


class DeclarationSummary(NamedTuple):
    masses_g: dict[str, int]  # by place; goods that came back and left again count at both
    not_shipped_g: int


def summarise_declaration(record: Declaration, movements: Iterable[MovementSummary]) -> DeclarationSummary:
    goods = [each for summary in movements if summary.has_loaded for each in summary.goods if each.ucr == record.ucr]
    masses_g = added_up(goods)
    shipped_g = sum(mass_g for place, mass_g in masses_g.items() if place not in (PLANNED, RETURNED, MISSING))
    shipped_g -= sum(each.undeclared_g for each in goods)
    return DeclarationSummary(masses_g, max(0, record.content.gross_mass_g - shipped_g))

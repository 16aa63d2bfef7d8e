"""Checks the masses that were read against what trucks and packages can hold, whatever the headings said."""

import re
from collections.abc import Iterator, Sequence
from decimal import Decimal

from comity._api.documents.formats.control_totals import figure_text
from comity._api.documents.formats.questions import Interpretation
from comity._api.documents.formats.tabular import vocabulary as words
from comity._api.documents.formats.tabular.headings import Table
from comity._api.documents.formats.tabular.listing import Line
from comity._api.documents.formats.tabular.mapping import MASSES, ColumnMapping
from comity._api.documents.formats.units import KILOGRAMS
from comity._api.messages import Message

# In kilograms. The heaviest load is a railway wagon's, which no truck exceeds.
_HEAVIEST_LOAD, _HEAVIEST_CARTON, _LIGHTEST_VEHICLE = 75_000, 2_000, 1_000
_LIGHTEST_PACKAGE, _LIGHTEST_PIECE = Decimal("0.02"), Decimal("0.000001")
_CARTONS = re.compile(r"(?i)carton|ctn|box|bag|drum|короб|мешк|箱|袋")
_UNITS = {
    "stated": Message("sheet.as_written"),
    "kg": Message("sheet.in_kg"),
    "t": Message("sheet.in_t"),
    "g": Message("sheet.in_g"),
}
_PIECES = ("H87", "PR", "SET")


def check_masses(table: Table, lines: Sequence[Line], mapping: ColumnMapping, vehicles: int) -> None:
    """Ask about a tare that could be a vehicle's, or else about the first mass that cannot be right."""
    name = next((each for each in reversed(MASSES) if each in table.columns), "")
    if not name:
        return
    column = table.columns[name][0]
    if table.tare and name == "gross_mass" and not mapping.tare and _is_vehicle_tare(table, lines):
        readings = [
            Interpretation(Message("sheet.tare_of_vehicle"), {"tare": "vehicle"}),
            Interpretation(Message("sheet.tare_of_packaging"), {"tare": "packaging"}),
        ]
        table.ask(Message("sheet.ask_tare", column=table.label(table.tare)), table.tare, readings)
    elif not mapping.masses and (why := next(_impossible(table, lines, name, vehicles), None)):
        readings = [Interpretation(label, {"masses": unit}) for unit, label in _UNITS.items()]
        table.ask(Message("sheet.ask_mass", column=table.label(column), why=why), column, readings)


def _is_vehicle_tare(table: Table, lines: Sequence[Line]) -> bool:
    tares, written = table.numbers(table.tare), table.numbers(table.columns["gross_mass"][0])
    return any(
        tares.get(line.row.number, 0) * line.values["gross_mass"] >= _LIGHTEST_VEHICLE * written[line.row.number]
        for line in lines
        if line.values.get("gross_mass") and line.row.number in written
    )


def _impossible(table: Table, lines: Sequence[Line], name: str, vehicles: int) -> Iterator[Message]:
    counted = " ".join(table.heading(at) for at in table.columns.get("packages", ()))
    heaviest = _HEAVIEST_CARTON if _CARTONS.search(counted) else _HEAVIEST_LOAD
    for line in lines:
        mass, quantity, row = line.values.get(name), line.values.get("quantity"), line.row.number
        if not mass:
            continue
        packages = line.values.get("packages")
        if packages and not _LIGHTEST_PACKAGE <= mass / packages <= heaviest and (packages > 1 or mass < heaviest):
            yield Message("sheet.mass_of_package", row=row, mass=_kg(mass / packages))
        pieces = quantity.amount if quantity and quantity.unit in _PIECES else 0
        if pieces and not _LIGHTEST_PIECE <= mass / pieces <= _HEAVIEST_LOAD:
            yield Message("sheet.mass_of_piece", row=row, mass=_kg(mass / pieces))
        sold = quantity.amount * KILOGRAMS.get(quantity.unit, 0) if quantity else Decimal(0)
        if sold and not sold / 100 < mass < sold * 100:
            yield Message("sheet.mass_of_quantity", row=row, mass=_kg(mass), quantity=_kg(sold))
        # Goods that are sold by mass may fill a train.
        if mass > _HEAVIEST_LOAD and not sold:
            yield Message("sheet.mass_of_load", mass=_kg(mass))
    whole = sum((line.values.get(name, 0) for line in lines), Decimal(0))
    if vehicles and whole > vehicles * _HEAVIEST_LOAD:
        yield Message("sheet.mass_of_load", mass=_kg(whole / vehicles))


def _kg(mass: Decimal) -> str:
    return figure_text(round(mass) if mass > words.KILOGRAMS["q"] else mass, "kg")

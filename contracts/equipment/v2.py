"""Version 2 of the `equipment` contract: the register takes every plate that a movement takes."""

from dataclasses import replace

from comity._contracts.equipment.record import parse_equipment
from comity._contracts.equipment.subjects import escape_plate, unescape_plate
from comity._contracts.equipment.v1 import EQUIPMENT
from comity._contracts.kernel.identifiers import IdentifierError


def parse_escaped_equipment(text: str) -> object:
    """Parse a container's number or an escaped plate. A second spelling would give one vehicle two records."""
    plate = unescape_plate(text)
    parsed = parse_equipment(plate)
    if escape_plate(plate) != text:
        raise IdentifierError("vehicle", 1, f"the spelling {escape_plate(plate)}", text)
    return parsed


EQUIPMENT_2 = replace(EQUIPMENT, version=2, subject=replace(EQUIPMENT.subject, parse=parse_escaped_equipment))

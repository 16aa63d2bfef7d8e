"""Corridor files for tests."""

from comity._contracts.corridors.file import format_corridor_file, parse_corridor_file
from comity._contracts.corridors.in_force import pilot_corridor
from tests.support.paths import ROOT

AMUR_FILE = ROOT / "docs" / "examples" / "corridor.toml"
SECOND_CROSSING = """
[[posts]]
code = "KZ/DOSTYK"
names = { ru = "Достык" }
position = [45.25, 82.48]

[[posts]]
code = "CNALP"
names = { en = "Alashankou" }
position = [45.17, 82.57]

[[routes]]
posts = ["KZ/DOSTYK", "CNALP"]
corridor_m = 300
limit_to_border_min = 60
limit_to_destination_min = 120
"""
PILOT = pilot_corridor().text()


def pilot_with(more: str = SECOND_CROSSING, old: str = "", new: str = "") -> str:
    """Return the parameter `corridor` for the pilot's file with more entries, and one text replaced."""
    return parse_corridor_file((format_corridor_file(pilot_corridor()) + more).replace(old, new)).text()

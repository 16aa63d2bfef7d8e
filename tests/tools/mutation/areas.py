"""The areas that `areas.toml` defines, and the conditions in them that are listed as harmless."""

import tomllib
from functools import cache
from pathlib import Path

from tests.support.paths import ROOT

HERE = Path(__file__).parent
AREAS = tomllib.loads((HERE / "areas.toml").read_text(encoding="utf-8"))


@cache
def area_by_file():
    """Return the area of each source file, which is the first that lists it. Paths are relative to the repository."""
    areas = {}
    for area, definition in AREAS.items():
        paths = {path for pattern in definition["sources"] for path in ROOT.glob(pattern)}
        for path in sorted(paths):
            if not any(map(path.match, definition.get("except", []))):
                areas.setdefault(path.relative_to(ROOT), area)
    return areas


def chosen_files(targets):
    """Return the area of each source file that these areas, folders or files have."""
    chosen = {}
    for target in targets:
        found = {path: area for path, area in area_by_file().items() if target == area or path.is_relative_to(target)}
        if not found:
            raise LookupError(f"{target} has no safety code; name a folder or file of it, or one of {', '.join(AREAS)}")
        chosen |= found
    return chosen


def read_harmless():
    """Return the reasons by the name of the mutant."""
    reasons = {}
    for file in sorted(HERE.glob("harmless/*.toml")):
        try:
            listed = tomllib.loads(file.read_text(encoding="utf-8"))
        except ValueError as error:
            raise ValueError(f"{file}: {error}") from None
        for path, entries in listed.items():
            reasons |= {f"{path} {name}": reason for name, reason in entries.items() if reason}
    return reasons

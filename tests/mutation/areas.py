"""The areas that `areas.toml` defines, and the conditions in them that are listed as harmless."""

import tomllib
from pathlib import Path

from tests.selection.runs import ROOT

HERE = Path(__file__).parent
AREAS = tomllib.loads((HERE / "areas.toml").read_text(encoding="utf-8"))


def files_of(area):
    """Return the paths of an area's source files, relative to the repository."""
    excluded = AREAS[area].get("except", [])
    paths = {path for pattern in AREAS[area]["sources"] for path in ROOT.glob(pattern)}
    return sorted(path.relative_to(ROOT) for path in paths if not any(map(path.match, excluded)))


def chosen_files(targets):
    """Return the area of each source file that these areas, folders or files have."""
    chosen = {}
    for target in targets:
        found = {
            path: area for area in AREAS for path in files_of(area) if target == area or path.is_relative_to(target)
        }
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

"""Records the definition of each released contract version as comparable lines of text.

`make release` runs this file with the release's code, which writes a record for every version without one. Existing
records are never rewritten, because old statements must always execute under the same rules.
"""

import json
import re
import sys
from collections.abc import Callable, Iterator
from dataclasses import astuple, fields
from itertools import groupby
from pathlib import Path
from types import CodeType, FunctionType, ModuleType
from typing import Any

from comity import _contracts as contracts
from comity._contracts.catalogue import CONTRACTS, MANDATORY_CONTRACTS
from comity._contracts.declaration import field_forms, quantities
from comity._contracts.escort import timeline
from comity._contracts.escort.timeline import FINDING_KINDS
from comity._contracts.kernel import canonical, container_types, identifiers, released_tables
from comity._contracts.kernel.machine import Contract, Machine, refusals
from comity._contracts.kernel.parameters import BINDABLE_ROLES, GENESIS_PARAMETERS, PARAMETERS, IntegerParameter
from comity._contracts.kernel.schema import Schema, Type
from comity._contracts.official_documents import ids
from comity._contracts.official_documents.kinds import DEFAULT_KINDS

RELEASED = Path(__file__).with_name("released")
_PACKAGE = contracts.__name__
_is_limit = re.compile(r"_?MAX_[A-Z0-9_]+").fullmatch
# These versions have always had this limit. When they were recorded, a wrapped effect hid it from `_look`.
_UNRECORDED = dict.fromkeys((("declaration", 4), ("declaration", 5)), "limit MAX_MOVEMENTS_FOLLOWED 1000")


def released() -> list[tuple[str, int]]:
    """The versions that have a record."""
    found = []
    for path in sorted(RELEASED.glob("*-[0-9]*.txt")):
        name, _, version = path.stem.rpartition("-")
        found.append((name, int(version)))
    return found


def path_of(name: str, version: int) -> Path:
    return RELEASED / f"{name}-{version}.txt"


def lines_of(contract: Contract) -> list[str]:
    """Everything that a statement or a deadline meets, in the order in which it is asked."""
    return [
        f"contract {contract.name} version {contract.version}",
        f"subject {contract.subject.noun}",
        f"outcomes {contract.outcomes.start} to {contract.outcomes.stop - 1}",
        f"unknown {contract.unknown.fact}",
        f"exists {contract.exists.fact}",
        *(line for machine in contract.machines for line in _machine(machine)),
        *_deadlines(contract),
        *(line for event, schema in contract.schemas.items() for line in _payload(event, schema)),
        *(line for code, rule in contract.codes.items() for line in _code(code, rule)),
        *_limits(contract),
    ]


def then_and_now(contract: Contract) -> tuple[list[str], list[str]]:
    """The record of a released version, and the lines that must equal it, both with their rows in one order."""
    then, now = path_of(contract.name, contract.version).read_text(encoding="utf-8").splitlines(), lines_of(contract)
    now = [line for line in now if line != _UNRECORDED.get((contract.name, contract.version))]
    if contract.version >= {"escort": 4, "document": 2}.get(contract.name, sys.maxsize):
        # These versions share their code, and reading it cannot tell that a limit stands behind a later one's flag.
        # An inspection under `document` commits its movement with the same code.
        known = {line.split()[1] for line in then if line.startswith("limit ")}
        now = [line for line in now if not line.startswith("limit ") or line.split()[1] in known]
    return _with_sorted_rows(then), _with_sorted_rows(now)


def _with_sorted_rows(lines: list[str]) -> list[str]:
    """Sort the rows of each machine. A row is found by its state and event, so its place decides nothing."""
    paragraphs = "\n".join(lines).split("\n\n")
    runs = groupby(paragraphs, key=lambda paragraph: paragraph.startswith("row "))
    return "\n\n".join(each for are_rows, run in runs for each in (sorted(run) if are_rows else run)).splitlines()


def _machine(machine: Machine) -> Iterator[str]:
    yield ""
    yield f"machine {machine.name} begins {' '.join(machine.begins)} ends {' '.join(machine.ends)}"
    yield f"otherwise {machine.not_allowed.fact}"
    for (state, event), row in machine.transitions.items():
        yield ""
        yield f"row {state} {event} to {' '.join(row.to)}"
        yield from (f"  who {each.role} {each.side.__name__}" for each in row.who)
        for guard in row.guards:
            yield f"  guard {guard.__name__}: {' '.join(outcome.fact for outcome in refusals(guard))}"


def _deadlines(contract: Contract) -> Iterator[str]:
    if contract.deadlines is not None:
        yield ""
        for state, rule in contract.deadlines.rules.items():
            yield f"deadline {state} to {rule.to}: {rule.reason}"  # the record keeps the reason


def _payload(event: str, schema: Schema) -> Iterator[str]:
    yield ""
    yield f"payload {event}"
    yield from _fields("", schema)


def _fields(path: str, schema: Schema) -> Iterator[str]:
    for entry in schema.fields:
        name = f"{path}{entry.name}"
        yield f"  {name} {'required' if entry.required else 'optional'} {entry.type.description}{_form(entry.type)}"
        inner, name = entry.type, f"{name}."
        while inner.element is not None:
            inner, name = inner.element, f"{name[:-1]}[]."
        if inner.schema is not None:
            yield from _fields(name, inner.schema)
    if schema.exactly_one:
        yield f"  {path or 'payload '}exactly one of {' '.join(schema.exactly_one)}"


def _form(kind: Type) -> str:
    while kind.element is not None:
        kind = kind.element
    pattern = kind.json_schema.get("pattern") if kind.parse is not None else None
    return "" if pattern is None else f" {pattern}"


def _code(code: str, rule: Any) -> Iterator[str]:
    yield ""
    yield f"code {code}"
    for each in fields(rule):
        value = getattr(rule, each.name)
        if value != each.default:  # what a later version can say of its codes is not said of these
            yield f"  {each.name} {' '.join(value) if isinstance(value, tuple) else value}"


def _limits(contract: Contract) -> Iterator[str]:
    """The numbers that guards, sides and effects are written with, wherever they call for them."""
    found: dict[str, int] = {}
    seen: set[int] = set()
    for machine in contract.machines:
        for row in machine.transitions.values():
            for function in (row.effect, *row.guards, *(who.side for who in row.who)):
                _look(function, found, seen)
    for rule in () if contract.deadlines is None else contract.deadlines.rules.values():
        _look(rule.effect, found, seen)
    yield ""
    yield from (f"limit {name.lstrip('_')} {value}" for name, value in sorted(found.items()))


def _look(function: Callable[..., object], found: dict[str, int], seen: set[int]) -> None:
    function = getattr(function, "__wrapped__", function)
    if not isinstance(function, FunctionType) or id(function) in seen or not function.__module__.startswith(_PACKAGE):
        return
    seen.add(id(function))
    names = set(_names(function.__code__))
    spaces = [function.__globals__]
    spaces += [vars(value) for name in names if isinstance(value := spaces[0].get(name), ModuleType)]
    values = [(name, space[name]) for space in spaces for name in sorted(names) if name in space]
    values += [("", cell.cell_contents) for cell in function.__closure__ or ()]
    for name, value in values:
        if type(value) is int and _is_limit(name):
            found[name] = value
        elif callable(value):
            _look(value, found, seen)


def _names(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names(constant)


def parameter_lines() -> list[str]:
    """A line for each parameter: what it is where nobody set it, and how far both sides may move it."""
    lines = []
    for name, rule in PARAMETERS.items():
        limits = f"{rule.lowest} to {rule.highest}" if isinstance(rule, IntegerParameter) else "text"
        since = "genesis" if rule.since is None else " ".join(map(str, rule.since))
        lines.append(f"{name} {rule.default} limits {limits} since {since}")
    return lines


def table_lines() -> list[str]:
    """A line for each table that released rules read and no payload shows. A replay cannot notice an added entry."""
    tables = {
        "national_numbers": {key: parse.__name__ for key, parse in released_tables.NUMBER_FORMATS_1.items()},
        "key_algorithms": released_tables.KEY_ALGORITHMS_1,
        "mandatory_contracts": MANDATORY_CONTRACTS,
        "genesis_parameters": GENESIS_PARAMETERS,
        "bindable_roles": BINDABLE_ROLES,
        "mass_units": quantities._MILLIGRAMS,
        "measured_units": sorted(timeline.MEASURED),
        "container_tares": container_types._USUAL_G,
        "dry_container_tares": (container_types._DRY_G, container_types._DRY_HIGH_G, container_types._DRY_45_FEET_G),
        "sealable_fields": field_forms.SEALABLE_FIELDS,
        "sealable_item_fields": field_forms.SEALABLE_ITEM_FIELDS,
        "finding_kinds": sorted([*FINDING_KINDS][:20]),  # those of `escort` 4
        "invisible_characters": sorted(map(ord, canonical._INVISIBLE)),
        "document_number_folding": sorted({**ids._FULL_WIDTH, **ids._CAPITALS}.items()),
        "document_kinds": [astuple(kind) for kind in DEFAULT_KINDS],
        "identifier_characters": {
            name: "".join(sorted(getattr(identifiers, f"{name}_CHARS")))
            for name in ("UCR", "SEAL", "FLEET", "LOCODE_PLACE", "PARTICIPANT_FIRST", "PARTICIPANT")
        },
    }
    return [f"{name} {json.dumps(table, ensure_ascii=False)}" for name, table in tables.items()]


def recorded(what: str, folder: Path = RELEASED) -> list[str]:
    """The lines that the releases have recorded of `parameters` or `tables`."""
    paths = sorted(folder.glob(f"{what}.*txt"))
    return [line for path in paths for line in path.read_text(encoding="utf-8").splitlines()]


def _write(path: Path, lines: list[str]) -> None:
    if lines and not path.exists():
        path.write_text("\n".join(lines) + "\n", encoding="utf-8")
        sys.stdout.write(f"recorded {path.name}\n")


def main(release: str, folder: Path) -> None:
    for key, contract in CONTRACTS.items():
        _write(folder / path_of(*key).name, lines_of(contract))
    for what, lines in (("parameters", parameter_lines()), ("tables", table_lines())):
        names = {line.split()[0] for line in recorded(what, folder)}
        _write(folder / f"{what}.{release}.txt", [line for line in lines if line.split()[0] not in names])


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]))

"""Real records of every contract version match their JSON types and the CDDL of a certificate."""

import functools
import random
import re
from dataclasses import fields
from pathlib import Path

import cbor2
import cddl_verifier
import jsonschema
import pytest

from comity._contracts.catalogue import read_record
from comity._contracts.escort import additions, record_parts, timeline
from comity._contracts.escort.encoding import PROGRESS_NAMES
from comity._contracts.escort.record_parts import MovementExtension
from comity._contracts.kernel.notes import Note
from comity._contracts.reference.view_schemas import REFERENCE, VIEW_TYPES, name_of, view_schemas
from tests.contracts.replay import corpus
from tests.support.border_model.yard_day import YardDay
from tests.support.gateway.example_records import example_records
from tests.support.gateway.schema import closed

EXAMPLES = Path(__file__).parents[2] / "docs" / "examples"
CDDL = (EXAMPLES / "certificate.cddl").read_text()
LARGE_BYTES = 8_000
SPECIFICATION = cddl_verifier.Validator(EXAMPLES / "certificate.cddl")


def shape(value):
    """Return a value's structure, so that only one of many similar records needs to be checked."""
    if isinstance(value, dict):
        return frozenset((name, shape(each)) for name, each in value.items())
    return frozenset(map(shape, value)) if isinstance(value, list) else type(value)


def released_states(release, count):
    steps = corpus.load(release)[0]
    states = {}
    for number in corpus._with_beginnings(steps, random.Random(1).choices(range(len(steps)), k=count)):
        _, distance, content = steps[number]
        states[number] = corpus._replay(states[number - distance] if distance else {}, content)[0]
    return states.values()


def newest_state(seed):
    day = YardDay(6, seed)
    for _ in range(30):
        day.act()
    return day.post.state.records


@functools.cache
def records(count=40, days=3):
    """Return the contract, the stored bytes and the view of records of many shapes."""
    states = [state for release in ("0.1.0", "0.3.0-extra", "0.4.0") for state in released_states(release, count)]
    states += [newest_state(seed) for seed in range(days)]
    stored = {(key.partition("/")[0], raw) for state in states for key, raw in state.items()}
    # Some days grow one record to its limits, in many steps whose views are costly and alike.
    large = sorted((each for each in stored if len(each[1]) > LARGE_BYTES), key=lambda each: (-len(each[1]), each))
    stored -= set(large) - set(large[::20])
    by_shape = {}
    for contract, raw in sorted(stored | set(example_records().items())):
        if contract in VIEW_TYPES:
            kind, found = read_record(contract, raw)
            view = kind.view(found)
            by_shape[contract, shape(view)] = (contract, raw, view)
    return list(by_shape.values())


@pytest.mark.parametrize("contract", VIEW_TYPES)
def test_every_view_matches_its_type(contract):
    schema = {"components": {"schemas": closed(view_schemas())}, "$ref": REFERENCE + name_of(VIEW_TYPES[contract])}
    validator = jsonschema.Draft202012Validator(schema)
    views = [view for name, _, view in records() if name == contract]
    assert views
    assert {(each.json_path, each.message[:200]) for view in views for each in validator.iter_errors(view)} == set()


def faults(raw, rule):
    return [str(each)[:300] for each in SPECIFICATION.validate(raw, rule).diagnostics]


def test_every_movement_matches_the_cddl():
    movements = [raw for contract, raw, _ in records() if contract == "escort"]
    assert {len(cbor2.loads(raw)) for raw in movements} == {9, 10, 11}
    assert [fault for raw in movements for fault in faults(raw, "movement")] == []


def test_a_real_certificate_matches_the_cddl():
    assert faults((EXAMPLES / "vector.crossing").read_bytes(), "certificate") == []


def places(value, path=()):
    for at, each in enumerate(value):
        yield (*path, at)
        if isinstance(each, list):
            yield from places(each, (*path, at))


def test_the_cddl_refuses_a_record_with_a_wrong_value_in_any_place():
    """Some validators skip parts of an array, and would accept any specification."""
    raw = cbor2.loads((EXAMPLES / "vector.crossing").read_bytes())[5][0]
    accepted = []
    for *path, last in places(cbor2.loads(raw)):
        changed = holder = cbor2.loads(raw)
        for at in path:
            holder = holder[at]
        holder[last] = {"wrong": 1}
        if not faults(cbor2.dumps(changed), "movement"):
            accepted.append((*path, last))
    assert accepted == []


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("plan", [each.name for each in fields(record_parts.Plan) if each.init]),
        ("progress", PROGRESS_NAMES),
        ("timeline", timeline.NAMES),
        ("note", Note._fields),
        *(
            (re.sub(r"\B([A-Z])", r"-\1", each.__name__).lower(), each._fields)
            for each in (timeline.Undo, *timeline.LIST_TYPES.values())
        ),
    ],
)
def test_the_cddl_names_the_members_as_the_code_does(name, expected):
    (body,) = re.findall(rf"(?ms)^{name} = (.*?)(?=^[a-z]|\Z)", re.sub(r";.*", "", CDDL))
    assert re.findall(r"(\w+):", body) == list(expected)


def test_the_cddl_numbers_the_particulars_as_the_code_does():
    numbered = [(int(number), name) for number, name in re.findall(r"\((\d+), (\w+):", CDDL)]
    assert numbered == list(enumerate(each.name for each in fields(MovementExtension)))


def test_the_cddl_has_every_addition_and_the_members_of_its_entries():
    assert re.findall(r'\? "(\w+)":', CDDL[CDDL.index("\nadditions =") :]) == list(additions.Additions._fields)
    for name, entry in additions.ENTRY_TYPES.items():
        rule = re.search(rf'"{name}": \[\+ ([\w-]+)', CDDL)[1]
        assert re.findall(r"(\w+):", re.search(rf"(?m)^{rule} = .*", CDDL)[0]) == list(entry._fields)

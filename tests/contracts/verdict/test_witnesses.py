"""A witness is named only for what the record shows that it saw."""

from dataclasses import replace

import pytest

from comity._contracts.escort.timeline import MAX_READINGS_KEPT
from comity._contracts.verdict.witnesses import (
    equipment_at,
    observations_of,
    unwitnessed_remarks,
    without_placeholder,
    witnessed_facts,
)
from tests.contracts.verdict.records_support import (
    BEFORE,
    NOW,
    OTHER_STATEMENT,
    amendment,
    finding,
    movement,
    names,
    reading,
    step,
)
from tests.support.harnesses.memory_post import KZ, T


def witness_of(part, **changes):
    return next(fact.witness for fact in witnessed_facts(movement(**changes)) if fact.part == part)


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, "nobody"),
        ({"timeline": None}, "not_shown"),
        ({"steps": ()}, "not_shown"),
        ({"steps": (step("planned", by=""),)}, "not_shown"),
        ({"readings": (reading(),) * MAX_READINGS_KEPT}, "not_shown"),
    ],
)
def test_only_a_complete_record_can_say_that_nobody_read_a_plate(changes, expected):
    assert witness_of("vehicle", **changes) == expected


@pytest.mark.parametrize(
    ("kind", "verdict", "expected"),
    [("mass", "misread", "nobody"), ("mass", "confirmed", "departure"), ("vehicle", "misread", "departure")],
)
def test_a_dismissed_weighing_witnesses_nothing(kind, verdict, expected):
    findings = (finding(kind, verdict, statement=OTHER_STATEMENT),)
    assert witness_of("mass", readings=(reading(),), findings=findings) == expected


@pytest.mark.parametrize(
    ("event", "by", "expected"),
    [("load", "kz/terminal/yard", "trade"), ("read", "kz/terminal/scale", "not_shown"), ("read", KZ, "departure")],
)
def test_a_signer_is_known_by_its_steps_or_its_authoritys_name(event, by, expected):
    assert witness_of("mass", readings=(reading(event, by),)) == expected


def test_a_seal_is_witnessed_only_by_who_found_that_seal():
    seal = movement().seals[0].id
    assert witness_of("seal", readings=(reading(seals=((seal, "intact"),)),)) == "departure"
    assert witness_of("seal", readings=(reading(seals=((seal, "missing"), ("OTHER", "intact"))),)) == "nobody"


@pytest.mark.parametrize(("mass_g", "expected"), [(45 * T, "repeated"), (None, "departure")])
def test_an_unloading_repeats_a_reading_only_by_its_mass(mass_g, expected):
    readings = (reading(mass_g=mass_g), reading("unload", KZ, mass_g=mass_g))
    assert observations_of(movement(readings=readings), officers=[KZ])[-1].source == expected


def test_an_attested_vehicle_that_nobody_read_is_noted_once_it_has_crossed():
    assert names(unwitnessed_remarks(movement(tare_basis="attested"))) == {"unread:vehicle"}
    assert names(unwitnessed_remarks(movement("started", tare_basis="attested"))) == set()


def test_the_equipment_of_a_time_has_the_changes_before_it():
    changes = (amendment("vehicle", "FIRST", "SECOND", at=BEFORE), amendment("vehicle", "SECOND", "THIRD"))
    assert equipment_at(movement(vehicle="THIRD", amendments=changes), NOW) == [("vehicle", "SECOND")]


@pytest.mark.parametrize(
    ("empty", "containers_g", "stored_g", "shown_g"),
    [(True, 1, 999, 1000), (True, 1, 1000, 1000), (True, 0, 999, 999), (False, 1, 999, 999)],
)
def test_only_the_contracts_placeholder_is_added_back(empty, containers_g, stored_g, shown_g):
    assert without_placeholder(movement(extension={"empty": empty, "containers_g": containers_g}), stored_g) == shown_g


def test_a_reading_without_a_mass_does_not_witness_one():
    assert witness_of("mass", readings=(reading(mass_g=None, goods_g=None),)) == "nobody"


@pytest.mark.parametrize(("seen", "expected"), [("PLANNED", "departure"), ("OTHER", "nobody")])
def test_a_container_is_witnessed_only_by_who_read_its_number(seen, expected):
    plan = replace(movement().plan, containers=("PLANNED",))
    record = replace(movement(readings=(reading(containers=(seen,)),)), plan=plan)
    assert [fact.witness for fact in witnessed_facts(record) if fact.part == "container"] == [expected]

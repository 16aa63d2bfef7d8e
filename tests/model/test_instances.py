"""The tables of model instances stay in step with the specification."""

import re

import pytest

from tests.model.absences import ABSENCES, INVARIANTS
from tests.model.checker import SPECIFICATIONS, CheckFailed, read
from tests.model.instances import INSTANCES, PLANTED, configuration, directed
from tests.model.recoveries import INVARIANTS as RECOVERED_INVARIANTS
from tests.model.recoveries import RECOVERIES

TEXT = (SPECIFICATIONS / "Comity.tla").read_text()
DEFINED = set(re.findall(r"^(\w+)(?:\([^)]*\))? *==", TEXT, re.M))
RULES = set(re.findall(r'Broken (?:=|#) "(\w+)"', TEXT)) - {"nothing"}


def test_every_removable_rule_has_one_planted_instance() -> None:
    assert sorted(planted.broken for planted in PLANTED if planted.broken != "nothing") == sorted(RULES)


def test_every_checked_invariant_exists_in_the_specification() -> None:
    asked = {name for instance in INSTANCES for name in instance.invariants}
    asked |= {name for planted in PLANTED for name in (*planted.finds, *planted.instance.invariants)}
    assert asked <= DEFINED


def test_every_absence_rule_has_one_planted_instance_with_a_checked_invariant() -> None:
    text = (SPECIFICATIONS / "Absence.tla").read_text()
    rules = set(re.findall(r'Broken (?:=|#) "(\w+)"', text)) - {"nothing"}
    left_out = [absence for absence in ABSENCES if absence.broken != "nothing"]
    assert sorted(absence.broken for absence in left_out) == sorted(rules)
    assert {absence.finds for absence in left_out} == set(INVARIANTS)
    assert all(re.search(rf"^{name} *==", text, re.M) for name in INVARIANTS)
    assert all(absence.finds is None for absence in ABSENCES if absence not in left_out)


def test_every_recovery_rule_has_one_planted_instance() -> None:
    text = (SPECIFICATIONS / "Recovery.tla").read_text()
    rules = set(re.findall(r'Broken (?:=|#) "(\w+)"', text))
    assert sorted(each.broken for each in RECOVERIES if each.finds) == sorted(rules)
    assert {name for each in RECOVERIES for name in each.finds} <= set(RECOVERED_INVARIANTS)
    assert all(re.search(rf"^{name} *==", text + TEXT, re.M) for name in RECOVERED_INVARIANTS)


@pytest.mark.parametrize("planted", PLANTED, ids=lambda planted: planted.name)
def test_the_expected_violation_is_among_the_checked_invariants(planted) -> None:  # type: ignore[no-untyped-def]
    assert set(planted.finds) <= set(planted.instance.invariants)


def test_a_configuration_names_every_constant_of_the_specification() -> None:
    declared = TEXT.partition("CONSTANTS")[2].partition("VARIABLES")[0]
    names = set(re.findall(r"\b[A-Z]\w+\b", re.sub(r"\\\*.*", "", declared)))
    text = configuration(INSTANCES[0])
    assert names == set(re.findall(r"^  (\w+) = (?!\1$)", text, re.M))


HOLDS = """Model checking completed. No error has been found.
20 states generated, 12 distinct states found, 0 states left on queue.
The depth of the complete state graph search is 7.
"""


def test_tlc_output_is_parsed_with_its_figures() -> None:
    result = read(0, HOLDS)
    assert (result.violated, result.states, result.distinct, result.depth) == (None, 20, 12, 7)


def test_a_violation_is_parsed_with_its_name() -> None:
    text = (
        "Error: Invariant OneVote is violated.\n9 states generated, 8 distinct states found, 3 states left on queue.\n"
    )
    assert read(12, text).violated == "OneVote"


def test_incomplete_output_is_accepted_only_under_a_time_limit() -> None:
    text = HOLDS.replace("0 states left", "4 states left")
    result = read(0, text, may_be_cut=True)
    assert (result.violated, result.cut, result.depth) == (None, True, 7)
    assert not read(0, HOLDS, may_be_cut=True).cut


SCENARIOS = [planted for planted in PLANTED if planted.scenario is not None]


@pytest.mark.parametrize("planted", SCENARIOS, ids=lambda planted: planted.name)
def test_a_scenario_covers_every_term_and_names_only_existing_nodes(planted) -> None:  # type: ignore[no-untyped-def]
    machines = set(planted.instance.nodes.split())
    scenario = planted.scenario
    assert len(scenario.elections) == planted.instance.max_term
    named = {name for candidate, voters in scenario.elections for name in (candidate, *voters.split())}
    assert {*named, *scenario.deaf.split(), *scenario.longest} <= machines
    assert not planted.instance.liars
    text = configuration(planted.instance, planted.broken, planted.scenario)
    assert "CONSTRAINT OnlyHere" in text
    assert "SYMMETRY" not in text
    assert "OnlyHere ==" in directed(planted.instance, planted.scenario)


def test_an_instance_that_must_pass_is_never_narrowed_to_a_scenario() -> None:
    assert all("CONSTRAINT" not in configuration(instance) for instance in INSTANCES)


@pytest.mark.parametrize(
    ("status", "text"),
    [
        (0, HOLDS.replace("0 states left", "4 states left")),
        (0, ""),
        (12, "Error: something else"),
        (255, HOLDS),
        (143, "killed"),
    ],
)
def test_unrecognised_output_is_not_accepted_as_a_result(status: int, text: str) -> None:
    with pytest.raises(CheckFailed):
        read(status, text)

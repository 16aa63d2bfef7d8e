"""The scenario `everything` covers every row of every transition table, in memory and in a real run."""

import json
import subprocess
from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from comity._contracts.catalogue import contract_of
from comity._contracts.escort.record import load_movement
from comity._contracts.execute import BlockExecution
from comity._contracts.kernel.parameters import encode_parameter, parameter_key
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.binding import genesis_sha256_of
from comity._ledger.statement import sign_statement
from comity._nodes.demo.authoring.scaling import with_crossings
from comity._nodes.demo.authoring.scenario import SHIPPED, Scenario, shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.authoring.script import Script, write_script
from comity._nodes.demo.authoring.story import ACCEPTED
from comity._nodes.demo.authoring.toml_reader import ScenarioError
from comity._nodes.demo.authority_outage import RECOVERY_TIMEOUT_S, SETTLES_WITHIN_S
from comity._nodes.demo.network import READY_TIMEOUT_S
from comity._nodes.demo.processes import comity_command
from comity._nodes.demo.script_player import STATE_TIMEOUT_S
from comity._nodes.demo.transition_coverage import COUNTED, TransitionCoverage, reachable_transitions
from tests.support.nodes.everything import STEP_MS, Playing
from tests.support.waiting import scaled


@pytest.fixture(scope="module")
def played() -> tuple[Scenario, Script, Playing]:
    scenario = load_scenario(shipped_scenario("everything"))
    script = write_script(scenario)
    playing = Playing(scenario)
    for story in script.stories():
        playing.play(story)
    return scenario, script, playing


def test_every_row_of_every_table_is_used(played: tuple[Scenario, Script, Playing]) -> None:
    assert played[2].rows.missing() == []


def test_every_kind_of_incident_happens(played: tuple[Scenario, Script, Playing]) -> None:
    escort = contract_of("escort", played[2].genesis.contracts["escort"])
    assert escort is not None
    assert played[2].rows.codes == set(escort.codes)


def test_every_story_ends_where_the_scenario_says(played: tuple[Scenario, Script, Playing]) -> None:
    _, script, playing = played
    for story in script.crossings:
        record = load_movement(WorkingSet(playing.rows), story.subject)
        assert record is not None
        assert (record.state, record.custody.authority) == (story.final_state, story.custody), story.subject


def test_the_report_counts_what_was_used_and_names_what_was_not(played: tuple[Scenario, Script, Playing]) -> None:
    report = played[2].rows.as_report()
    for name in COUNTED:
        found = report["contracts"][name]
        assert (found["used"], found["not_used"]) == (found["rows"], [])
    assert sum(found["rows"] for found in report["contracts"].values()) == len(
        reachable_transitions(played[2].genesis.contracts)
    )
    empty = TransitionCoverage({}).as_report()
    assert empty["contracts"]["escort"]["used"] == 0
    assert "escort: offered --(time passes)--> departing" in empty["contracts"]["escort"]["not_used"]


def test_replaying_the_log_reports_the_same_rows(played: tuple[Scenario, Script, Playing]) -> None:
    playing = played[2]
    again = TransitionCoverage.from_genesis(playing.genesis)
    again.follow(playing.log)
    assert again.taken == playing.rows.taken
    assert again.state == playing.rows.state


def test_an_open_offer_outlasts_the_slowest_restart_that_the_demo_allows() -> None:
    scenario = load_scenario(shipped_scenario("everything"))
    script = write_script(scenario)
    playing = Playing(scenario)
    for story in script.declarations:
        playing.play(story)
    crossing = next(each for each in script.crossings if each.subject == "26CNEVR000000019J7")
    after_offer = [step.kind for step in crossing.steps].index("escort.offer") + 1
    playing.play(replace(crossing, steps=crossing.steps[:after_offer]))
    outage_s = max(scenario.outage.seconds, SETTLES_WITHIN_S) + READY_TIMEOUT_S + RECOVERY_TIMEOUT_S
    playing.now_ms += int(outage_s * 1000)
    playing.play(replace(crossing, steps=crossing.steps[after_offer:]))
    assert playing.state(crossing.subject) == "discharged"


def test_a_story_can_wait_until_an_offer_lapses(played: tuple[Scenario, Script, Playing]) -> None:
    assert played[0].parameters["offer_lapse_s"] < STATE_TIMEOUT_S


def test_custom_stories_are_not_copied() -> None:
    scenario = load_scenario(shipped_scenario("everything"))
    grown = with_crossings(scenario, len(scenario.crossings) + 3)
    assert not any(item.steps for item in grown.crossings[len(scenario.crossings) :])
    all_told = replace(scenario, crossings=tuple(item for item in scenario.crossings if item.steps))
    with pytest.raises(ValueError, match="tells each of them step by step"):
        with_crossings(all_told, len(all_told.crossings) + 1)
    assert len(with_crossings(all_told, 4).crossings) == 4


@pytest.mark.processes
def test_a_run_with_real_processes_covers_every_row_and_passes(tmp_path: Path) -> None:
    command = comity_command("demo", "--scenario", "everything", "--json", "--out", str(tmp_path / "out"))
    done = subprocess.run(command, capture_output=True, timeout=scaled(400), check=False)
    assert done.returncode == 0, done.stderr.decode()
    report = json.loads(done.stdout)
    assert all(step["ok"] for step in report["steps"])
    assert all(found["not_used"] == [] for found in report["rows"]["contracts"].values())
    assert report["rows"]["incidents"]["not_used"] == []


@pytest.mark.parametrize("name", SHIPPED)
def test_every_installed_scenario_converts_to_a_script(name: str) -> None:
    assert any(True for _ in write_script(load_scenario(shipped_scenario(name))).steps())


# What is wrong with a story is said with its place.


def _faults(tmp_path: Path, old: str, new: str) -> Iterator[str]:
    text = shipped_scenario("everything").read_text()
    assert old in text
    path = tmp_path / "mine.toml"
    path.write_text(text.replace(old, new, 1))
    with pytest.raises(ScenarioError) as caught:
        load_scenario(path)
    return (str(fault) for fault in caught.value.faults)


@pytest.mark.parametrize(
    ("old", "new", "field", "message"),
    [
        ('{ do = "turn_back", say', '{ do = "turn_round", say', "crossings[4].steps[10]", "expected an event"),
        (
            '{ do = "turn_back", say',
            '{ do = "turn_back", by = "captain", say',
            "steps[10]",
            "by: expected a participant",
        ),
        ('{ do = "turn_back", say', '{ do = "turn_back", with = { why = 1 }, say', "steps[10]", "why"),
        (
            '{ do = "turn_back", say',
            '{ do = "turn_back", drive = 1, say',
            "steps[10]",
            "exactly one of do, drive and wait",
        ),
        ('{ do = "turn_back", say', '{ do = "turn_back", refused = "no", say', "steps[10]", "the name of an outcome"),
        ('{ do = "turn_back", say', '{ do = "depart", with = { note = "x" }, say', "steps[10]", "expected it alone"),
        ('{ do = "turn_back", say', '{ wait = "returned", until = 5, say', "steps[10]", "is not a known key"),
        ('by = "seal KZE50011"', 'by = "seal KZE99"', "crossings[10].steps[6]", "expected an electronic seal"),
        ('code = "04"', 'code = "99"', "crossings[10].steps[6]", "expected one of"),
        (
            'participant = "kz/spare-device"',
            'participant = "kz/nobody"',
            "registrations[0].participant",
            "no participant",
        ),
        ('ends = "rejected"\nrecog', 'ends = "forgotten"\nrecog', "declarations[0].ends", "expected one of"),
        ('ends = "rejected"', 'ends = "forgotten"', "proposals[1].ends", "expected one of"),
        ('corridor_m", from = 2_000', 'corridor_m", was = 2_000', "proposals[2].steps[0]", "from"),
        ('id = "kz-kgd/2026-002"', 'id = "nobody/2026 002"', "proposals[2].id", "proposal"),
        ("again = true", 'again = "twice"', "steps[1].again", "expected true or false"),
        ("every_row = true", 'every_row = "yes"', "scenario.every_row", "expected true or false"),
    ],
)
def test_an_error_in_a_custom_story_is_reported_with_its_location(
    tmp_path: Path, old: str, new: str, field: str, message: str
) -> None:
    faults = list(_faults(tmp_path, old, new))
    assert any(field in fault and message in fault for fault in faults), faults


class Replaying(Playing):
    """Before each step that is accepted, tries it on the same state with binding required, signed for three ledgers."""

    def __init__(self, scenario: Scenario) -> None:
        self.outcomes: dict[str, set[tuple[str, ...]]] = {}
        super().__init__(scenario)

    def say(self, kind: str, iss: str, sub: str, payload: Mapping[str, Any], clock_s: int = 0) -> str:
        state = {**self.rows.state, parameter_key("bound_roles"): encode_parameter("all")}
        now_ms, tried = self.now_ms + STEP_MS, []
        for genesis in (self.genesis, replace(self.genesis, time_ms=self.genesis.time_ms - 1), None):
            statement = sign_statement(
                self.keys[iss],
                kind=kind,
                iss=iss,
                sub=sub,
                iat_s=now_ms // 1000 + clock_s,
                cti=bytes(16),
                payload=dict(payload),
                genesis_sha256=genesis and genesis_sha256_of(genesis.encode()),
            )
            tried.append(BlockExecution(state, now_ms, self.height + 1).execute(statement, lambda *_: None).fact)
        outcome = super().say(kind, iss, sub, payload, clock_s)
        if outcome == ACCEPTED:
            self.outcomes.setdefault(kind, set()).add(tuple(tried))
        return outcome


def test_of_a_valid_statement_only_the_copy_for_this_ledger_is_accepted() -> None:
    scenario = load_scenario(shipped_scenario("everything"))
    replaying = Replaying(scenario)
    for story in write_script(scenario).stories():
        replaying.play(story)
    versions = replaying.genesis.contracts
    kinds = {f"{name}.{event}" for name in COUNTED for event in contract_of(name, versions[name]).schemas}
    assert kinds <= set(replaying.outcomes)
    assert set().union(*replaying.outcomes.values()) == {(ACCEPTED, "bound_to_other_ledger", "ledger_binding_required")}

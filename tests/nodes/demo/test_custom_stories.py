"""Stories that a scenario tells step by step, and the report of the rows that they use."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from comity._contracts.execute import BlockExecution
from comity._contracts.kernel.parameters import encode_parameter, parameter_key
from comity._ledger.binding import genesis_sha256_of
from comity._ledger.statement import sign_statement
from comity._nodes.demo.authoring.ordinary_steps import STEPS
from comity._nodes.demo.authoring.scaling import with_crossings
from comity._nodes.demo.authoring.scenario import SHIPPED, Scenario, shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.authoring.script import Script, write_script
from comity._nodes.demo.authoring.story import ACCEPTED
from comity._nodes.demo.authoring.toml_reader import ScenarioError
from comity._nodes.demo.run import _scenario_file
from comity._nodes.demo.transition_coverage import COUNTED, TransitionCoverage, reachable_transitions
from tests.support.nodes.playing import STEP_MS, Playing


@pytest.fixture(scope="module")
def played() -> tuple[Scenario, Script, Playing]:
    scenario = load_scenario(shipped_scenario("border-day"))
    script = write_script(scenario)
    playing = Playing(scenario)
    for story in script.stories():
        playing.play(story)
    return scenario, script, playing


def test_the_report_counts_what_was_used_and_names_what_was_not(played: tuple[Scenario, Script, Playing]) -> None:
    report = played[2].rows.as_report()
    for name in COUNTED:
        found = report["contracts"][name]
        assert 0 < found["used"] == found["rows"] - len(found["not_used"])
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


def test_custom_stories_are_not_copied() -> None:
    scenario = load_scenario(shipped_scenario("border-day"))
    all_told = replace(scenario, crossings=tuple(item for item in scenario.crossings if item.steps))
    with pytest.raises(ValueError, match="tells each of them step by step"):
        with_crossings(all_told, len(all_told.crossings) + 1)
    assert len(with_crossings(all_told, 4).crossings) == 4


def test_everything_is_another_name_for_the_day_at_the_border() -> None:
    assert _scenario_file(Path("everything")) == shipped_scenario("border-day")


@pytest.mark.parametrize("name", SHIPPED)
def test_every_installed_scenario_converts_to_a_script(name: str) -> None:
    assert any(True for _ in write_script(load_scenario(shipped_scenario(name))).steps())


# What is wrong with a story is said with its place.
END = '{ do = "end", with = { result = "cancelled", reason = "Its brakes failed the check" }'


def _faults(tmp_path: Path, old: str, new: str) -> Iterator[str]:
    text = shipped_scenario("border-day").read_text()
    assert old in text
    path = tmp_path / "mine.toml"
    path.write_text(text.replace(old, new, 1))
    with pytest.raises(ScenarioError) as caught:
        load_scenario(path)
    return (str(fault) for fault in caught.value.faults)


@pytest.mark.parametrize(
    ("old", "new", "field", "message"),
    [
        (END, END.replace('"end"', '"stop"'), "crossings[", "expected an event"),
        (END, f'{END}, by = "captain"', "steps[", "by: expected a participant"),
        (END, END.replace("result", "why = 1, result"), "steps[", "why"),
        (END, f"{END}, drive = 1", "steps[", "exactly one of do, drive and wait"),
        (END, f'{END}, refused = "no"', "steps[", "the name of an outcome"),
        (END, END.replace('"end"', '"depart"'), "steps[", "expected it alone"),
        (END, f"{END}, until = 5", "steps[", "is not a known key"),
        (END, f'{END}, by = "seal KZE99"', "steps[", "expected an electronic seal"),
        (END, f'{END}, again = "twice"', ".again", "expected true or false"),
        ('code = "customs_opened"', 'code = "99"', "steps[", "expected one of"),
        (
            'participant = "kz/urzhar-meat"',
            'participant = "kz/nobody"',
            "registrations[0].participant",
            "no participant",
        ),
        ('ends = "released"', 'ends = "forgotten"', "].ends", "expected one of"),
        ('ends = "approved"', 'ends = "forgotten"', "proposals[0].ends", "expected one of"),
        ('"posts", from =', '"posts", was =', "proposals[0].steps[0]", "from"),
        ('id = "kz-kgd/2026-001"', 'id = "nobody/2026 002"', "proposals[0].id", "proposal"),
        ('["phytosanitary"]', '["escort:2"]', "scenario.contracts", "the demo plays the newest"),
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
    scenario = load_scenario(shipped_scenario("border-day"))
    replaying = Replaying(scenario)
    for story in write_script(scenario).stories():
        replaying.play(story)
    assert {kind.partition(".")[0] for kind in replaying.outcomes} >= set(COUNTED)
    assert set().union(*replaying.outcomes.values()) == {(ACCEPTED, "bound_to_other_ledger", "ledger_binding_required")}


def test_a_standard_crossing_takes_the_steps_of_the_live_driver() -> None:
    scenario = load_scenario(shipped_scenario())
    for crossing, story in zip(scenario.crossings, write_script(scenario).crossings, strict=True):
        events = [step.kind.removeprefix("escort.") for step in story.steps]
        # The truck and the gate both report the border.
        assert list(dict.fromkeys(event for event in events if event in STEPS)) == list(STEPS), crossing.mrn

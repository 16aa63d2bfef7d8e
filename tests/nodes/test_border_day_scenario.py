"""The scenario `border-day`, played in memory: it covers every current event, and each story ends as expected."""

import pytest

from comity._contracts.catalogue import CONTRACTS, newest_versions
from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort.record import load_movement
from comity._contracts.escort.special_cases import GENERAL_FORMS
from comity._contracts.kernel.working_set import WorkingSet
from comity._nodes.demo.authoring.scenario import shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.authoring.script import Script, write_script
from comity._nodes.demo.authoring.story import ACCEPTED
from tests.support.nodes.playing import Playing

NEW_IN_REGISTRY = {"registry.describe", "registry.succeed", "registry.assign_post"}


@pytest.fixture(scope="module")
def script() -> Script:
    return write_script(load_scenario(shipped_scenario("border-day")))


def test_every_event_happens_on_that_day_except_the_superseded_ones(script: Script) -> None:
    newest = newest_versions()
    events = {
        f"{name}.{event}" for name in ("escort", "declaration") for event in CONTRACTS[name, newest[name]].schemas
    }
    happens = {step.kind for step in script.steps() if step.outcome == ACCEPTED}
    assert events - happens == {f"escort.{event}" for event in GENERAL_FORMS}
    assert happens >= NEW_IN_REGISTRY


def test_every_story_reaches_its_expected_state(script: Script) -> None:
    playing = Playing(load_scenario(shipped_scenario("border-day")))
    for story in script.stories():
        playing.play(story)
    working = WorkingSet(playing.rows)
    for story in script.crossings:
        movement = load_movement(working, story.subject)
        assert movement is not None
        assert (movement.state, movement.custody.authority) == (story.final_state, story.custody), story.subject
    for story in script.declarations:
        declaration = load_declaration(working, story.subject)
        assert declaration is not None
        assert declaration.status in (story.final_state, "cleared"), story.subject

"""The search finds the known cheats under the rules of 0.6.0, and none under the newest."""

from dataclasses import replace
from pathlib import Path

import pytest

from tests.border_day.cheats.gaps import table
from tests.border_day.cheats.judge import cheats, shrink, verdict
from tests.border_day.cheats.story import Story, draw
from tests.border_day.cheats.trip import Trip
from tests.contracts.today import NEWEST_ESCORT


@pytest.mark.parametrize(
    ("seed", "cheat"),
    [(3, "tare"), (7, "exit"), (798, "mass"), (26, "passed suspension"), (362, "passed hold"), (221, "request")],
)
def test_a_cheat_of_release_0_6_is_found_there_and_no_longer_works(seed, cheat):
    assert cheat in cheats(Trip(draw(seed), 7).play())
    assert cheats(Trip(draw(seed), NEWEST_ESCORT).play()) == []


def test_a_failure_shrinks_to_its_cause():
    assert [each.name for each in shrink(draw(221), 7, "request").moves] == ["request other goods"]


@pytest.mark.parametrize("count", [20, 2000])
def test_no_seed_gets_past_the_table(count):
    assert [seed for seed in range(count) if cheats(Trip(draw(seed), NEWEST_ESCORT).play())] == []


@pytest.mark.parametrize("goods", ["wheat", "nothing"])
@pytest.mark.parametrize("is_registered", [True, False])
@pytest.mark.parametrize("story", [Story(containers=2, by_crane=True), Story(containers=1), Story(burns_fuel=True)])
def test_an_honest_truck_is_in_order_with_no_officer(story, is_registered, goods):
    trip = Trip(replace(story, goods=goods, is_registered=is_registered), NEWEST_ESCORT).play()
    assert (verdict(trip), [each for each in trip.p.signers if "officer" in each]) == ("yes", [])
    assert trip.p.view(trip.mrn)["balance"]["crossed_g"] == trip.declared_kg * 1000


def test_the_threat_model_prints_the_table():
    assert table() in (Path(__file__).parents[3] / "docs/explanations/threat-model.md").read_text(), table()

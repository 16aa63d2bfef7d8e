"""A new network's parameters suit fresh produce and holidays, and the defaults stay as they were."""

import re

import pytest

from comity._contracts.catalogue import default_versions
from comity._nodes.config.founding_parameters import with_recommended_values
from tests.support.harnesses.memory_post import DAY, FAR, MemoryPost
from tests.support.paths import ROOT

NEW = with_recommended_values({}, default_versions())


@pytest.mark.parametrize(
    ("parameters", "lost", "findings"), [(NEW, 0.16, []), (NEW, 0.4, ["mass"]), ({}, 0.16, ["mass"])]
)
def test_tomatoes_may_lose_some_water(parameters, lost, findings):
    p = MemoryPost.founded_with(8, **parameters)
    mrn = p.trip(p.declare(20, hs="070200"), "offered", 35)
    p.do("accept", FAR, mrn, p.weighed(mrn, 35 - lost))
    assert p.open(mrn) == findings


@pytest.mark.parametrize("parameters", [NEW, {}])
def test_an_offer_outlasts_a_holiday(parameters):
    p = MemoryPost.founded_with(8, **parameters)
    mrn = p.trip(p.declare(), "offered")
    p.wait(9 * DAY)
    assert (p.say("accept", FAR, mrn, p.weighed(mrn, 45)) == "handed_over") == bool(parameters)


def test_the_founders_choice_stands_and_older_contracts_get_nothing_that_they_do_not_use():
    assert with_recommended_values({"goods_tolerances": "none"}, {"escort": 6}) == {"goods_tolerances": "none"}


def test_the_guides_table_has_exactly_what_goes_unnoticed():
    rows = re.findall(r"\| (\d+) t of (\w+) \| (\d+) kg \| (\d+) kg", (ROOT / "docs/guides/going-live.md").read_text())
    assert rows
    for tonnes, goods, *limits_kg in rows:
        for tolerance_g, limit_kg in zip((50_000, 200_000), map(int, limits_kg), strict=True):
            p = MemoryPost.founded_with(8, **NEW, mass_tolerance_g=tolerance_g)
            gross = int(tonnes) + 15
            for lost_kg in (limit_kg, limit_kg + 1):
                mrn = p.trip(p.declare(int(tonnes), hs="070200" if goods == "tomatoes" else "843351"), "offered", gross)
                p.do("accept", FAR, mrn, p.weighed(mrn, gross - lost_kg / 1000))
                assert bool(p.open(mrn)) == (lost_kg > limit_kg), (tonnes, goods, lost_kg)

"""What the guides say that a setting achieves, tried on the contracts with the guides' own values."""

import re

import pytest

from comity._nodes.config.founding_parameters import _RECOMMENDED
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import DAY, GATE, KZ, MemoryPost
from tests.support.manual.tutorial import DOCS


def may_plan(post, days):
    mrn, plan = post.plan(post.declare(), limit_to_border_s=days * DAY, limit_to_destination_s=days * DAY)
    return post.say("plan", KZ, mrn, plan) == "planned"


@pytest.mark.parametrize("page", ["guides/governance.md", "reference/commands.md"])
def test_the_example_of_a_proposal_raises_the_time_for_a_leg_from_three_days_to_five(page):
    text = (DOCS / page).read_text(encoding="utf-8")
    ((name, value),) = re.findall(r'"five days for a leg" --parameter (\w+)=(\d+)', text)
    post = MemoryPost(NEWEST_ESCORT)
    assert [may_plan(post, days) for days in (3, 4)] == [True, False]
    post.govern(name, int(value))
    assert [may_plan(post, days) for days in (5, 6)] == [True, False]


def test_each_tolerance_in_the_guide_to_going_live_is_where_a_lighter_load_is_stopped():
    page = (DOCS / "guides/going-live.md").read_text(encoding="utf-8")
    rows = re.findall(r"\| (\d+) t of (\w+) \| (\d+) kg \| (\d+) kg \|", page)
    assert len(rows) == 4
    for tonnes, goods, *tolerances_kg in rows:
        for setting_g, tolerance_kg in zip((50_000, 200_000), map(int, tolerances_kg), strict=True):
            states = [offered_lighter(int(tonnes), goods, setting_g, tolerance_kg + more) for more in (0, 1)]
            assert states == ["offered", "held"], (tonnes, goods, setting_g)


def offered_lighter(tonnes, goods, setting_g, missing_kg):
    post = MemoryPost(NEWEST_ESCORT)
    post.govern("goods_tolerances", _RECOMMENDED["goods_tolerances"])
    post.govern("mass_tolerance_g", setting_g)
    ucr = post.declare(tonnes, hs={"machines": "843351", "tomatoes": "070200"}[goods])
    mrn = post.trip(ucr, "at_border", mass=15 + tonnes, burns_fuel=False)
    return post.do("offer", GATE, mrn, post.weighed(mrn, 15 + tonnes - missing_kg / 1000))

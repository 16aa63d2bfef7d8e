"""Declared snow. A truck is sealed at 35 t, and its 20 t of goods may differ by 100 kg."""

import pytest

from comity._contracts.catalogue import read_record
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.work import work_of
from tests.support.contracts.customs import colleague, declare_weather, remarks, with_customs_lanes
from tests.support.harnesses.memory_post import CN, FAR, GATE, KZ

pytestmark = pytest.mark.first_version(8)


@pytest.fixture
def p(p):
    return with_customs_lanes(p)


def passes(p, *masses, burns_fuel=False):
    """Return how many of the exit, the entry and the unloading take these masses without a finding."""
    p.mrn = mrn = p.trip(p.declare(20), "at_border", 35, burns_fuel=burns_fuel)
    steps = (("offer", GATE, {}), ("accept", FAR, {}), ("unload", CN, {"as_declared": True}))
    for count, ((event, who, more), tonnes) in enumerate(zip(steps, masses, strict=False)):
        p.do(event, who, mrn, p.weighed(mrn, tonnes, **more))
        if p.open(mrn):
            return count
    return len(masses)


@pytest.mark.parametrize(
    ("masses", "burns_fuel", "count"),
    [
        ((35.4, 35.4, 35), False, 3),
        ((35.401,), False, 0),
        ((35.3, 35.6), False, 1),
        ((35.3, 35), False, 2),
        ((35.3, 34.899), False, 1),
        ((35.3, 35.3, 35.3), False, 2),
        ((35.3, 35), True, 2),
        ((35.3, 34.899), True, 1),
        ((35, 35.3), True, 2),
        ((35.72, 35.42), True, 2),
        ((35.72, 36), True, 1),
    ],
)
def test_a_gain_and_its_loss_pass_and_nothing_else(p, masses, burns_fuel, count):
    declare_weather(p)
    assert passes(p, *masses, burns_fuel=burns_fuel) == count


def test_each_side_needs_two_officers_and_the_other_side_is_asked(p):
    declared = {"condition": "slush", "allowance_g": 300_000, "hours": 1}
    assert p.say("weather.declare", KZ, "S-1", declared | {"allowance_g": 300_001}) == "weather_allowance_too_high"
    counts = []
    for who in (KZ, colleague(p), CN, colleague(p, CN)):
        p.do(*(("weather.declare", who, "S-1", declared) if who == KZ else ("weather.confirm", who, "S-1")))
        tasks = work_of("weather", read_record("weather", p.state.get("weather/S-1"))[1], WorkingSet(p.state)).tasks
        counts.append((passes(p, 35.3, 35.3), [each.by for each in tasks]))
    assert counts == [(0, ["kz-kgd"]), (1, ["cn-gacc"]), (1, ["cn-gacc"]), (2, [])]
    assert ("weather", 300_000) in [(each.value, each.seen) for each in remarks(p, p.mrn)]
    p.do("weather.end", CN, "S-1")
    assert passes(p, 35.3, 35.3) == 1
    p.wait(3600)
    assert passes(p, 35.3) == 0


@pytest.mark.parametrize(("goods", "kg"), [(2, 50), (8, 80), (15, 100), (30, 150)])
def test_a_light_load_may_differ_by_a_hundredth_and_by_at_most_50_kg_more(p, goods, kg):
    for less_kg, found in ((kg, []), (kg + 1, ["mass"])):
        mrn = p.trip(p.declare(goods), "at_border", 15 + goods, burns_fuel=False)
        p.do("offer", GATE, mrn, p.weighed(mrn, 15 + goods - less_kg / 1000))
        assert p.open(mrn) == found


def weather_of(p, reference):
    return read_record("weather", p.state.get(f"weather/{reference}"))[1]


def test_a_side_that_has_ended_an_allowance_has_no_further_say(p):
    reference = declare_weather(p, followed=False)
    p.do("weather.end", CN, reference)
    assert p.say("weather.confirm", CN, reference) == "weather_transition_not_allowed"
    assert p.say("weather.end", CN, reference) == "weather_transition_not_allowed"


def test_an_allowance_that_one_side_ends_stays_with_the_other_until_it_expires(p):
    reference = declare_weather(p, hours=1)
    p.do("weather.end", CN, reference)
    assert weather_of(p, reference).view()["in_force_at"] == ["kz-kgd"]
    p.wait(3601)
    assert weather_of(p, reference).state == "expired"
    assert weather_of(p, reference).view()["in_force_at"] == []
    assert p.tasks("weather", weather_of(p, reference)) == ()

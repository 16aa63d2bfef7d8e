"""The search finds the known cheats under the rules of 0.6.0, and none under the newest."""

from dataclasses import replace
from pathlib import Path

import pytest

from comity._contracts.equipment.v1 import colleague_proposed_the_same
from comity._contracts.escort.rules import attested_tares, terminals
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.verdict import remarks
from tests.border_day.cheats.gaps import table
from tests.border_day.cheats.judge import cheats, shrink, verdict
from tests.border_day.cheats.story import Story, draw
from tests.border_day.cheats.trip import Trip
from tests.support.contracts.customs import in_order
from tests.support.contracts.freight import EMPTY
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import FAR, GATE, KZ_SYSTEM, MemoryPost


@pytest.mark.parametrize(
    ("seed", "cheat"),
    [(3, "tare"), (79, "exit"), (25, "mass"), (26, "passed suspension"), (1943, "passed hold"), (291, "request")],
)
def test_a_cheat_of_release_0_6_is_found_there_and_no_longer_works(seed, cheat):
    assert cheat in cheats(Trip(draw(seed), 7).play())
    assert cheats(Trip(draw(seed), NEWEST_ESCORT).play()) == []


def test_a_yard_of_release_0_12_answers_for_the_laboratory_and_no_longer_can():
    assert cheats(Trip(draw(296), 10).play()) == ["unanswered sample"]
    assert cheats(Trip(draw(296), NEWEST_ESCORT).play()) == []


def test_the_newest_rules_need_no_more_officers_and_pass_no_more_cheats_than_those_of_release_0_12():
    """Forged statements are left out, because a rejected one is followed by another draw."""
    stories = [replace(each, moves=tuple(m for m in each.moves if m.name != "sign")) for each in map(draw, range(2000))]
    earlier, newest = ([Trip(each, escort).play() for each in stories] for escort in (10, NEWEST_ESCORT))

    def signatures_of_officers(trips):
        return sum("officer" in signer for trip in trips for signer in trip.p.signers)

    assert signatures_of_officers(newest) <= signatures_of_officers(earlier)
    assert [verdict(each) == "yes" for each in newest] == [verdict(each) == "yes" for each in earlier]


def _anybody_proposed(ctx):
    return None if ctx.record.entry(ctx.issuer.authority, attested=False) else Outcome.EQUIPMENT_TRANSITION_NOT_ALLOWED


DISABLED = {
    "summary of 0.7.0": (remarks, "unwitnessed_remarks", lambda record: ()),
    "register": (attested_tares, "_compare_with_register", lambda draft: None),
    "yard outvotes": (terminals, "standing_of", lambda working, participant: 0),
    # The contract's table holds the guard itself, so its name cannot be patched.
    "one officer attests": (colleague_proposed_the_same, "__code__", _anybody_proposed.__code__),
}


@pytest.mark.parametrize(
    ("rule", "seed", "cheat"),
    [
        ("summary of 0.7.0", 223, "tare"),
        ("summary of 0.7.0", 455, "tare"),
        ("register", 3, "tare"),
        ("yard outvotes", 17, "overruled lane"),
        ("one officer attests", 1066, "tare"),
    ],
)
def test_a_disabled_rule_is_noticed(monkeypatch, rule, seed, cheat):
    escort = 10 if rule == "yard outvotes" else NEWEST_ESCORT  # since then, three further rules stop that
    assert cheats(Trip(draw(seed), escort).play()) == []
    monkeypatch.setattr(*DISABLED[rule])
    assert cheat in cheats(Trip(draw(seed), escort).play())


def test_a_connectors_key_starts_an_empty_truck_of_any_mass_as_the_table_says():
    post = MemoryPost(NEWEST_ESCORT)
    mrn, plan = post.plan([], tare_g=40_000_000, **EMPTY)
    post.do("plan", KZ_SYSTEM, mrn, plan)
    post.do("start", KZ_SYSTEM, mrn)
    post.do("offer", GATE, mrn, post.weighed(mrn, 40))
    post.do("accept", FAR, mrn, post.weighed(mrn, 40))
    assert (in_order(post, mrn), post.view(mrn)["tare_basis"]) == ("yes", "unattested")


def test_a_failure_shrinks_to_its_cause():
    assert [each.name for each in shrink(draw(291), 7, "request").moves] == ["request other goods"]


@pytest.mark.parametrize("count", [20, 2000])
def test_no_seed_gets_past_the_table(count):
    assert [seed for seed in range(count) if cheats(Trip(draw(seed), NEWEST_ESCORT).play())] == []


@pytest.mark.parametrize("goods", ["wheat", "nothing"])
@pytest.mark.parametrize("is_registered", [True, False])
@pytest.mark.parametrize("story", [Story(containers=2, by_crane=True), Story(containers=1), Story(burns_fuel=True)])
@pytest.mark.parametrize(("origin", "plates"), [("KZ", "CN"), ("CN", "KZ"), ("CN", "UZ")])
def test_an_honest_truck_is_in_order_with_no_officer(story, is_registered, goods, origin, plates):
    trip = Trip(
        replace(story, goods=goods, is_registered=is_registered, origin=origin, plates=plates), NEWEST_ESCORT
    ).play()
    assert (verdict(trip), [each for each in trip.p.signers if "officer" in each]) == ("yes", [])
    assert trip.p.view(trip.mrn)["balance"]["crossed_g"] == trip.declared_kg * 1000


def test_the_threat_model_prints_the_table():
    assert table() in (Path(__file__).parents[3] / "docs/explanations/threat-model.md").read_text(), table()

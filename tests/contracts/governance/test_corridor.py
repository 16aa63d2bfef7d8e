"""The corridor changes by one proposal, and `posts` and `zones` never differ from it."""

import random

import pytest

from comity._contracts.corridors.file import read_corridor_file
from comity._contracts.corridors.in_force import corridor_in_state
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import genesis_parameters
from comity._contracts.queries.governed_settings import parameters_view
from comity._ledger.errors import Misuse
from tests.support.contracts.corridor_files import AMUR_FILE, PILOT, pilot_with
from tests.support.contracts.governing import Governed, parameter

TWO_CROSSINGS = pilot_with(old="+05:00", new="+06:00")


def governed(**parameters):
    ledger = Governed.begin(**parameters)
    ledger.under("governance", 5)
    ledger.under("declaration", 2)
    return ledger


def test_one_proposal_changes_posts_and_zones_together():
    ledger = governed()
    ledger.agree("kz-kgd/1", parameter("corridor", TWO_CROSSINGS))
    assert not corridor_in_state(ledger.state.get).agreed
    ledger.until(ledger.proposal("kz-kgd/1").effect_height + 1)
    shown = {each["name"]: each for each in parameters_view(ledger.state.records)}
    assert shown["posts"]["value"] == "CNBKT KZ/BAKHTY KZ/DOSTYK CNALP"
    assert (shown["zones"]["value"], shown["zones"]["since"]["proposal"]) == ("CN+0800 KZ+0600", "kz-kgd/1")


@pytest.mark.parametrize(
    ("change", "outcome"),
    [
        (parameter("posts", "CNBKT KZ/DOSTYK"), Outcome.PARAMETERS_CONTRADICT),
        (parameter("zones", "CN+0800 KZ+0600"), Outcome.PARAMETERS_CONTRADICT),
        (parameter("corridor_m", 149), Outcome.PARAMETERS_CONTRADICT),
        (parameter("leg_limit_s", 5_399), Outcome.PARAMETERS_CONTRADICT),
        (parameter("leg_limit_s", 5_400), Outcome.ACCEPTED),
        (parameter("corridor", pilot_with(old="= 300", new="= 2001"), replaces=PILOT), Outcome.PARAMETERS_CONTRADICT),
        (parameter("corridor", "none", replaces=PILOT), Outcome.PARAMETER_OUT_OF_LIMITS),
        (parameter("corridor", read_corridor_file(AMUR_FILE).text(), replaces=PILOT), Outcome.PARAMETER_OUT_OF_LIMITS),
        (parameter("corridor", TWO_CROSSINGS + " ", replaces=PILOT), Outcome.PARAMETER_OUT_OF_LIMITS),
        (parameter("corridor", "[" * 14_000, replaces=PILOT), Outcome.PARAMETER_OUT_OF_LIMITS),
        (parameter("corridor", TWO_CROSSINGS), Outcome.CHANGE_SUPERSEDED),
        (parameter("corridor", TWO_CROSSINGS, replaces=PILOT), Outcome.ACCEPTED),
    ],
)
def test_what_may_be_proposed_under_a_corridor(change, outcome):
    assert governed(corridor=PILOT).propose("kz-kgd/1", change) is outcome


@pytest.mark.parametrize("seed", range(25))
def test_no_order_of_proposals_makes_posts_or_zones_differ_from_the_corridor(seed):
    dice, ledger, waiting = random.Random(seed), governed(), []
    values = {"corridor": (PILOT, TWO_CROSSINGS), "posts": ("CNBKT KZ/A", "CNBKT KZ/B"), "zones": ("CN+0700 KZ+0500",)}
    for number in range(14):
        names = dice.sample(sorted(values), dice.choice((1, 1, 2)))
        changes = [parameter(each, dice.choice(values[each]), replaces=ledger.in_force(each)) for each in names]
        if ledger.propose(f"kz-kgd/{number}", *changes, height=ledger.height + dice.randint(3, 9)) is Outcome.ACCEPTED:
            waiting.append(f"kz-kgd/{number}")
        if waiting and dice.random() < 0.7:
            ledger.answer("approve", waiting.pop(dice.randrange(len(waiting))))
        ledger.until(ledger.height + 1)
        for name, value in corridor_in_state(ledger.state.get).derived_parameters().items():
            assert ledger.in_force(name) == value


def test_a_genesis_record_cannot_contradict_its_corridor():
    assert genesis_parameters({"corridor": TWO_CROSSINGS})["zones"] == "CN+0800 KZ+0600"
    assert genesis_parameters({"corridor": PILOT, "posts": "KZ/BAKHTY CNBKT"})["posts"] == "CNBKT KZ/BAKHTY"
    with pytest.raises(Misuse, match="parameter zones: the corridor file decides it"):
        genesis_parameters({"corridor": PILOT, "zones": "CN+0800 KZ+0600"})


def test_a_corridor_waits_for_a_pending_change_of_its_zones():
    ledger = governed()
    ledger.agree("kz-kgd/1", parameter("zones", "CN+0800 KZ+0600"))
    assert ledger.propose("kz-kgd/2", parameter("corridor", TWO_CROSSINGS)) is Outcome.CHANGE_PENDING


def test_a_contradiction_with_a_route_names_the_limits(monkeypatch):
    monkeypatch.setattr(
        "comity._contracts.governance.rules.corridor.contradiction", lambda *_: Outcome.PARAMETERS_CONTRADICT
    )
    ledger = governed()
    ledger.propose("kz-kgd/1", parameter("corridor", TWO_CROSSINGS))
    assert "wider than corridor_m" in ledger.detail

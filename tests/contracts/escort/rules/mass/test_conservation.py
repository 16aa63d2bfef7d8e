"""Mass is conserved, and the recorded mass stands until a difference is confirmed."""

import pytest

from comity._contracts.escort.rules import mass
from tests.contracts.escort.rules.edge_cases_support import two_lots
from tests.contracts.escort.versions_support import before_version_7
from tests.support.contracts.customs import second_answers
from tests.support.contracts.documents import WHEAT
from tests.support.contracts.freight import EMPTY, UNWEIGHED, shares, unweighed
from tests.support.contracts.yard import (
    balance,
    cites,
    confirm_weighing,
    gone,
    goods,
    remove,
)
from tests.support.harnesses.memory_post import (
    CN,
    CN_SYSTEM,
    FAR,
    GATE,
    KZ,
    WHY,
    T,
    box,
    grams,
)

pytestmark = pytest.mark.first_version(6)


def test_a_scale_within_the_tolerance_stops_no_truck_with_an_exact_certificate(farm):
    certificate, truck = farm.certificate(30), farm.trip(farm.wheat(30), "offered")
    assert farm.say("accept", FAR, truck, farm.weighed(truck, 45.16)) == "handed_over"
    assert (balance(farm, truck), farm.used(certificate)) == ({"loaded": 30, "crossed": 30}, 30)
    assert (farm.view(truck)["goods_g"], farm.view(truck)["readings"][-1]["goods_g"]) == (30 * T, grams(30.16))


def test_a_scale_that_drifts_does_not_stop_the_last_truck_of_a_lot(farm):
    certificate, ucr = farm.certificate(300), farm.wheat(300)
    for _ in range(10):
        truck = farm.trip(ucr, "offered")
        assert farm.say("accept", FAR, truck, farm.weighed(truck, 45.2)) == "handed_over"
    assert farm.used(certificate) == 300


@pytest.mark.parametrize(("tonnes", "state"), [(45.45, "started"), (45.46, "movement_document_exhausted")])
def test_a_certificate_allows_what_a_weighing_allows(farm, tonnes, state):
    farm.certificate(30)
    ucr = farm.wheat(30)
    farm.correct(ucr, 60, hs=WHEAT, **cites("1"))
    assert farm.say("start", KZ, farm.trip(ucr, "sealed", mass=tonnes)) == state


@pytest.mark.parametrize(("tonnes", "state"), [(45.15, "started"), (45.16, "declared_mass_exceeded")])
def test_a_declaration_allows_nothing_for_the_vehicle(p, tonnes, state):
    truck = p.trip(p.declare(30), "sealed", mass=tonnes)
    assert p.say("start", KZ, truck) == state


@pytest.mark.parametrize("tare", [5, 25])
@before_version_7(6)
def test_the_tolerance_is_of_the_goods_whatever_the_truck_weighs(p, tare):
    truck = p.trip(p.declare(30), "started", mass=30 + tare, tare=tare)
    states = [p.say("read", GATE, truck, {"mass_g": grams(tare + each)}) for each in (29.9, 30.15, 29.85, 29.84)]
    assert states == ["started", "started", "started", "held"]


def test_an_empty_truck_still_has_its_allowance_for_fuel(p):
    truck = p.trip([], "started", mass=15, tare=0, tare_g=15 * T, **EMPTY)
    assert [p.say("read", GATE, truck, {"mass_g": grams(each)}) for each in (15.4, 16)] == ["started", "held"]


def test_a_confirmed_loss_at_home_stays_in_the_account_and_frees_its_certificate(farm):
    certificate, truck = farm.certificate(30), farm.trip(ucr := farm.wheat(30), "at_border")
    confirm_weighing(farm, truck, 42)
    assert farm.cross(truck, 42) == "discharged"
    assert (balance(farm, truck), farm.exported(ucr)) == ({"loaded": 30, "crossed": 27, "lost": 3}, 27)
    assert farm.used(certificate) == 27


def test_a_confirmed_loss_abroad_stays_exported(farm):
    certificate, truck = farm.certificate(30), farm.trip(ucr := farm.wheat(30), "handed_over")
    confirm_weighing(farm, truck, 44, FAR)
    assert farm.deliver(truck, 44) == "discharged"
    assert balance(farm, truck) == {"loaded": 30, "crossed": 29, "lost": 1}
    assert (farm.exported(ucr), farm.used(certificate)) == (30, 30)


@pytest.mark.parametrize(("back", "exported"), [(44.5, 0), (35, 10)])
def test_what_a_returning_truck_lost_has_stayed_abroad_unless_it_is_little(p, back, exported):
    truck = p.trip(ucr := p.declare(30), "arrived")
    p.do("send_back", CN, truck, WHY)
    p.do("take_back", GATE, truck, p.weighed(truck, back))
    p.do("discharge", KZ, truck, WHY)
    assert (balance(p, truck), p.exported(ucr)) == ({"loaded": 30, "returned": back - 15, "lost": 45 - back}, exported)


@pytest.mark.parametrize(
    ("state", "weighings", "terms"),
    [
        ("at_border", (47,), {"gained": 2, "on_board": 32}),
        ("at_border", (42, 45), {"on_board": 30}),
        ("at_border", (42, 44), {"on_board": 29, "lost": 1}),
        ("at_border", (42, 46), {"gained": 1, "on_board": 31}),
        ("at_border", (47, 46), {"gained": 1, "on_board": 31}),
        ("at_border", (47, 44), {"on_board": 29, "lost": 1}),
        ("handed_over", (42, 45), {"crossed": 30}),
        ("handed_over", (47, 45), {"gained": 2, "crossed": 30, "lost": 2}),
    ],
)
def test_a_difference_first_takes_back_an_opposite_one_unless_that_lowers_what_crossed(p, state, weighings, terms):
    truck = p.trip(p.declare(60), state)
    for tonnes in weighings:
        confirm_weighing(p, truck, tonnes, GATE if state == "at_border" else FAR)
    assert balance(p, truck) == {"loaded": 30, **terms}


@pytest.mark.parametrize(
    ("state", "officer", "terms"),
    [("at_border", KZ, {"loaded": 21, "on_board": 21}), ("handed_over", CN, {"loaded": 30, "crossed": 21, "lost": 9})],
)
def test_a_mistyped_loading_is_corrected_until_the_goods_have_crossed(p, state, officer, terms):
    truck = p.trip(p.declare(60), state)
    p.do("amend", officer, truck, {"mass_g": 36 * T, "reason_code": "data_error"})
    assert balance(p, truck) == terms


def test_before_the_start_a_confirmed_difference_is_what_was_loaded(p):
    truck = p.trip(p.declare(60), "sealed")
    confirm_weighing(p, truck, 40)
    assert balance(p, truck) == {"loaded": 25, "on_board": 25}


def test_a_mass_that_only_a_ruling_states_is_not_weighed(p):
    truck = p.trip(p.declare(30), "at_border", load=UNWEIGHED)
    p.rule(truck, "handed_over", goods_g=25 * T)
    assert (balance(p, truck)["crossed"], p.view(truck)["balance"]["basis"]) == (25, "not_weighed")


def test_the_first_weighing_replaces_an_estimate(p):
    truck = p.trip(p.declare(30), "at_border", load=UNWEIGHED)
    assert p.view(truck)["balance"]["basis"] == "not_weighed"
    assert p.cross(truck, 40) == "discharged"
    assert (balance(p, truck), p.view(truck)["balance"]["basis"]) == ({"loaded": 25, "crossed": 25}, "weighed")


def test_a_first_weighing_after_a_delivery_is_compared_with_the_estimate(p):
    truck = p.trip(ucr := p.declare(30), "at_border", load=UNWEIGHED)
    p.do("offer", GATE, truck, unweighed(p, truck))
    p.do("accept", FAR, truck, unweighed(p, truck))
    remove(p, truck, gone(ucr, 10, "delivered"), by=CN)
    confirm_weighing(p, truck, 30, FAR)
    assert balance(p, truck) == {"loaded": 30, "crossed": 25, "lost": 5}


def test_the_account_says_when_it_rests_on_an_assumed_tare(p):
    truck = p.trip(p.declare(33.066), "started", mass=36, tare=0, containers=[box(1)])
    assert (balance(p, truck)["loaded"], p.view(truck)["balance"]["basis"]) == (33.066, "assumed_tare")
    p.do("read", GATE, truck, {"mass_g": 36 * T, "tare_g": grams(2.3)})
    assert "mass" in p.open(truck)


def test_a_statement_that_would_unbalance_the_account_is_rejected(p, monkeypatch):
    truck = p.trip(p.declare(60), "at_border")
    p.do("read", GATE, truck, {"mass_g": 42 * T})
    monkeypatch.setattr(mass, "lose", lambda draft, *_, **__: mass.add_to_lots(draft, {draft.aboard()[0].ucr: -T}))
    assert (p.answer(KZ, truck), p.detail) == ("account_unbalanced", "expected 30000000 g in all, got 29000000 g")


def test_a_lot_cannot_change_without_a_gain_or_a_loss(p, monkeypatch):
    truck = p.trip(p.declare(60), "at_border")
    p.do("read", GATE, truck, {"mass_g": 42 * T})
    monkeypatch.setattr(mass, "set_mass", lambda draft, _: mass.add_to_lots(draft, {draft.aboard()[0].ucr: T}))
    assert p.answer(KZ, truck) == "account_unbalanced"


# Tares.


def test_the_mass_follows_a_confirmed_tare(p):
    truck = p.trip(ucr := p.declare(60), "arrived")
    p.do("unload", CN_SYSTEM, truck, p.weighed(truck, 45, as_declared=True, tare_g=grams(14.2)))
    assert p.open(truck) == ["tare"]
    p.answer(CN, truck)
    p.do("discharge", CN_SYSTEM, truck, WHY)
    second_answers(p, truck)
    assert (p.exported(ucr), balance(p, truck)) == (30.8, {"loaded": 30, "gained": 0.8, "crossed": 30.8})


@pytest.mark.parametrize(("fuel", "state"), [(0.1, "discharged"), (0.5, "discharged"), (0.51, "unloaded")])
def test_less_fuel_needs_no_officer_if_the_goods_agree(p, fuel, state):
    truck = p.trip(p.declare(30), "arrived")
    read = p.weighed(truck, 45 - fuel, as_declared=True, tare_g=grams(15 - fuel))
    assert (p.say("unload", CN_SYSTEM, truck, read), p.view(truck)["tare_g"]) == (state, 15 * T)


@pytest.mark.parametrize(
    ("gross", "verdict", "found", "on_board"),
    [(35, "confirmed", [], 30), (35, "misread", ["mass"], 30), (45, "misread", [], 30), (30, "confirmed", [], 25)],
)
def test_a_weighing_waits_for_the_answer_about_its_tare(p, gross, verdict, found, on_board):
    truck = p.trip(p.declare(60), "at_border")
    p.do("offer", GATE, truck, p.weighed(truck, gross, tare_g=5 * T))
    assert p.open(truck) == ["tare"]
    p.answer(KZ, truck, verdict)
    assert (p.open(truck), balance(p, truck)["on_board"]) == (found, on_board)


def test_a_tare_that_is_corrected_and_corrected_back_leaves_the_mass_as_it_was(p):
    truck, masses = p.trip(p.declare(60), "at_border"), []
    for tare in (14.7, 15):
        p.do("amend", KZ, truck, {"tare_g": grams(tare), **WHY})
        masses.append(balance(p, truck))
    assert masses == [{"loaded": 30, "gained": 0.3, "on_board": 30.3}, {"loaded": 30, "on_board": 30}]


@pytest.mark.parametrize("at_once", [True, False])
def test_the_tare_of_another_tractor_changes_no_mass(p, at_once):
    truck, tractor, tare = p.trip(p.declare(60), "at_border"), {"vehicle": "KZ/778ABC18"}, {"tare_g": 17 * T}
    for terms in [tractor | tare] if at_once else [tractor, tare]:
        p.do("amend", KZ, truck, terms | WHY)
    assert (p.cross(truck, 47), balance(p, truck)) == ("discharged", {"loaded": 30, "crossed": 30})


def test_a_weighing_with_a_doubted_tare_does_not_undo_a_later_removal(p):
    truck = p.trip(ucr := p.declare(60), "at_border")
    p.do("read", GATE, truck, {"mass_g": 47 * T, "tare_g": 17 * T})
    remove(p, truck, gone(ucr, 5))
    p.answer(KZ, truck)
    assert (p.view(truck)["tare_g"], balance(p, truck)["on_board"]) == (17 * T, 25)


@pytest.mark.parametrize("is_later", [True, False])
def test_an_open_weighing_counts_with_the_tare_that_is_confirmed_beside_it(p, is_later):
    truck, readings = p.trip(p.declare(60), "at_border"), [{"tare_g": 14 * T}, {"mass_g": 42 * T}]
    for reading in readings if is_later else readings[::-1]:
        p.do("read", GATE, truck, reading)
    p.answer(KZ, truck)
    assert balance(p, truck) == {"loaded": 30, "on_board": 28, "lost": 2}


def test_a_higher_tare_does_not_lower_what_crossed(p):
    truck = p.trip(ucr := p.declare(30), "offered")
    p.do("accept", FAR, truck, unweighed(p, truck))
    p.do("unload", CN, truck, p.weighed(truck, 45, as_declared=True, tare_g=17 * T))
    p.do("discharge", CN, truck, WHY)
    second_answers(p, truck)
    assert (p.exported(ucr), balance(p, truck)) == (30, {"loaded": 30, "crossed": 28, "lost": 2})


def test_a_new_tare_with_a_new_weighing_counts_once(p):
    truck = p.trip(p.declare(60), "at_border")
    p.do("amend", KZ, truck, {"mass_g": 47 * T, "tare_g": 17 * T, **WHY})
    assert [each["kind"] for each in p.view(truck)["finding_details"]] == ["tare"]


# A loss is counted once.


def two_small_lots(p, state="at_border"):
    a, b = p.declare(6), p.declare(12)
    return a, b, p.trip([a, b], state, mass=30, load={"shares": shares({a: 6, b: 9})})


@pytest.mark.parametrize("order", ["read answer amend", "read amend answer", "amend read"])
def test_a_loss_is_counted_once_however_it_is_reported(p, order):
    a, b, truck = two_small_lots(p)
    steps = {
        "read": lambda: p.do("read", GATE, truck, {"mass_g": 27 * T}),
        "answer": lambda: p.answer(KZ, truck),
        "amend": lambda: remove(p, truck, gone(a, 3)),
    }
    for each in order.split():
        steps[each]()
    assert p.cross(truck, 27) == "discharged"
    assert goods(p, truck) == [(a, "crossed", 3), (a, "destroyed", 3), (b, "crossed", 9)]


@pytest.mark.parametrize(("removed", "terms"), [(2, (12, 1)), (3.05, (11.95, 0)), (4, (8, 3))])
def test_a_removal_explains_a_loss_only_if_it_fits_in_it(p, removed, terms):
    _, b, truck = two_small_lots(p)
    confirm_weighing(p, truck, 27)
    remove(p, truck, gone(b, removed))
    assert (balance(p, truck)["on_board"], balance(p, truck).get("lost", 0)) == terms


def test_a_whole_lot_can_explain_a_loss_that_was_spread_over_all(p):
    for terms in (lambda a, b: {"removed": [gone(a, 6, "returned")]}, lambda a, b: {"declarations": [b]}):
        a, b, truck = two_small_lots(p)
        confirm_weighing(p, truck, 24)
        p.do("amend", KZ, truck, terms(a, b) | WHY)
        assert (goods(p, truck), p.view(truck)["goods_g"]) == ([(a, "returned", 6), (b, "under_way", 9)], 9 * T)


def test_a_removal_cannot_take_more_than_the_lot_has(p):
    a, _, truck = two_small_lots(p)
    confirm_weighing(p, truck, 27)
    assert remove(p, truck, gone(a, 6)) == "account_unbalanced"


def test_missing_goods_explain_the_loss_that_was_weighed_at_unloading(p):
    a, b, truck = two_small_lots(p, "arrived")
    p.do("unload", CN, truck, p.weighed(truck, 24, as_declared=False))
    p.do("discrepancy", CN, truck, {"findings": ["none of it"], "by_declaration": [{"ucr": a, "missing": True}]})
    assert p.say("discharge", CN, truck, WHY) == "other_statement_needed"
    p.rule(truck, "delivered")
    assert (goods(p, truck), balance(p, truck)) == ([(a, "missing", 6), (b, "crossed", 9)], {"loaded": 9, "crossed": 9})


def test_the_departure_side_can_say_what_became_of_goods_that_did_not_come_back(p):
    truck = p.trip(ucr := p.declare(30), "arrived")
    p.do("send_back", CN, truck, WHY)
    p.do("take_back", GATE, truck, p.weighed(truck, 35))
    p.answer(KZ, truck)
    remove(p, truck, gone(ucr, 10))
    assert (balance(p, truck), p.exported(ucr)) == ({"loaded": 30, "returned": 20, "destroyed": 10}, 10)


def test_a_removal_that_is_entered_twice_counts_once(p):
    truck = p.trip(ucr := p.declare(60), "at_border")
    assert [remove(p, truck, gone(ucr, 3)) for _ in range(2)] == ["at_border", "removal_repeated"]
    assert (p.cross(truck, 42), balance(p, truck)) == ("discharged", {"loaded": 30, "crossed": 27, "destroyed": 3})


def test_an_equal_removal_is_accepted_if_it_knows_of_the_first(p):
    truck = p.trip(ucr := p.declare(60), "at_border")
    results = [remove(p, truck, gone(ucr, 3), removals_before=each) for each in (0, 0, 1)]
    assert (results, balance(p, truck)["destroyed"]) == (["at_border", "removal_repeated", "at_border"], 6)


@pytest.mark.parametrize(("fate", "used"), [("seized", 30), ("returned", 25)])
def test_goods_that_are_seized_keep_their_certificate_and_those_taken_off_do_not(farm, fate, used):
    certificate, truck = farm.certificate(30), farm.trip(ucr := farm.wheat(30), "at_border")
    remove(farm, truck, gone(ucr, 5, fate))
    assert farm.cross(truck, 40) == "discharged"
    assert (balance(farm, truck), farm.used(certificate)) == ({"loaded": 30, "crossed": 25, fate: 5}, used)


def test_only_an_officer_seizes_goods_and_none_are_taken_off_as_returned_abroad(p):
    truck = p.trip(ucr := p.declare(), "arrived")
    results = [
        p.say("send_back", CN_SYSTEM, truck, {"removed": [gone(ucr, 5, each)], **WHY})
        for each in ("seized", "returned")
    ]
    assert results == ["officer_needed", "goods_not_aboard"]


def test_a_declaration_that_comes_aboard_adds_to_what_was_loaded(p):
    a, b = p.declare(20), p.declare(5)
    truck = p.trip(a, "at_border", mass=35)
    p.do("amend", KZ, truck, {"declarations": [a, b], "mass_g": 40 * T, **WHY})
    assert (balance(p, truck), p.view(truck)["finding_details"]) == ({"loaded": 25, "on_board": 25}, [])


def test_new_shares_with_a_lower_weighing_show_the_loss(p):
    a, b, truck = two_small_lots(p)
    p.do("amend", KZ, truck, {"shares": shares({a: 4, b: 8}), "mass_g": 27 * T, **WHY})
    assert [each for each in goods(p, truck) if each[1] != "lost"] == [(a, "under_way", 4), (b, "under_way", 8)]
    assert balance(p, truck)["lost"] == 3


def test_a_slight_difference_between_two_confirmed_weighings_does_not_correct_the_loading(p):
    truck = p.trip(p.declare(), "at_border")
    for tonnes in (42, 41.95):
        p.do("read", GATE, truck, {"mass_g": grams(tonnes)})
    p.answer(KZ, truck)
    assert balance(p, truck) == {"loaded": 30, "on_board": 26.95, "lost": 3.05}


def test_a_small_loss_abroad_stays_exported(p):
    truck = p.trip(ucr := p.declare(), "handed_over")
    confirm_weighing(p, truck, 44.7, FAR)
    assert (p.deliver(truck, 44.7), p.exported(ucr)) == ("discharged", 30)


def test_a_loss_that_is_found_again_leaves_no_removal(p):
    truck = p.trip(p.declare(), "at_border")
    for tonnes in (42, 45):
        confirm_weighing(p, truck, tonnes)
    assert p.movement(truck).timeline.supplement.removed == ()


def test_what_was_lost_at_home_is_free_for_another_truck(farm):
    farm.certificate(30)
    truck = farm.trip(ucr := farm.wheat(30), "at_border")
    confirm_weighing(farm, truck, 42)
    farm.trip(ucr, "discharged", mass=18)
    assert farm.cross(truck, 42) == "discharged"


def test_a_gain_takes_back_no_loss_of_a_lot_that_has_left(p):
    a, b, truck = two_lots(p, "at_border")
    confirm_weighing(p, truck, 42)
    p.do("amend", KZ, truck, {"declarations": [a], **WHY})
    confirm_weighing(p, truck, 36)
    assert goods(p, truck) == [(a, "under_way", 21), (b, "lost", 1), (b, "returned", 9)]


def test_a_missing_lot_has_no_loss(p):
    a, b, truck = two_lots(p, "arrived")
    p.do("unload", CN, truck, p.weighed(truck, 42, as_declared=False))
    p.do("discrepancy", CN, truck, {"findings": ["none"], "by_declaration": [{"ucr": b, "missing": True}]})
    p.rule(truck, "delivered")
    assert goods(p, truck) == [(a, "crossed", 18), (a, "lost", 2), (b, "missing", 10)]


def test_a_small_removal_on_a_truck_that_has_lost_nothing_is_at_home(p):
    truck = p.trip(ucr := p.declare(), "at_border")
    remove(p, truck, gone(ucr, 0.1))
    assert not any(each["crossed"] for each in p.view(truck)["account"])


def test_the_departure_sides_weighing_counts_on_the_way_back(p):
    truck = p.trip(ucr := p.declare(), "arrived")
    p.do("send_back", CN, truck, WHY)
    p.do("take_back", GATE, truck, p.weighed(truck, 45, quantities=[{"unit": "HEA", "amount": "4"}]))
    assert (p.movement(truck).timeline.weighed_by, p.exported(ucr)) == ("kz-kgd", 0)


@pytest.mark.parametrize("has_misread_tare", [False, True])
def test_a_loss_is_weighed_with_the_tare_of_its_own_weighing(p, has_misread_tare):
    truck = p.trip(p.declare(), "at_border")
    p.do("read", GATE, truck, {"mass_g": grams(41.6), "tare_g": grams(14.6)})
    if has_misread_tare:
        p.do("read", GATE, truck, {"tare_g": 10 * T})
        p.do("answer", KZ, truck, {"findings": [2], "verdict": "misread", **WHY})
    p.answer(KZ, truck)
    assert balance(p, truck)["lost"] == 3


def test_confirming_a_tare_answers_no_other_finding(p):
    truck = p.trip(p.declare(60), "at_border")
    p.do("amend", KZ, truck, {"trailer": "KZ/111XYZ18", **WHY})
    p.do("read", GATE, truck, {"mass_g": 45 * T, "tare_g": 14 * T, "found": ["wet"]})
    p.do("answer", KZ, truck, {"findings": [1], "verdict": "confirmed", **WHY})
    assert (p.open(truck), balance(p, truck)["gained"]) == (["reported"], 1)


def test_a_tare_does_not_confirm_a_later_weighing(p):
    truck = p.trip(p.declare(60), "at_border")
    for reading in ({"tare_g": 14 * T}, {"mass_g": 40 * T}):
        p.do("read", GATE, truck, reading)
    p.do("answer", KZ, truck, {"findings": [1], "verdict": "confirmed", **WHY})
    assert (p.open(truck), balance(p, truck)["on_board"]) == (["mass"], 31)


@pytest.mark.parametrize("held", [{}, {"mass_g": 45 * T, "tare_g": 20 * T}])
def test_a_tare_changes_no_estimate(p, held):
    truck = p.trip(p.declare(), "at_border", load=UNWEIGHED)
    for reading in ({"tare_g": 14 * T}, held):
        p.do("read", GATE, truck, reading)
    p.do("answer", KZ, truck, {"findings": [1], "verdict": "confirmed", **WHY})
    assert (p.view(truck)["tare_g"], p.view(truck)["balance"]["basis"]) == (14 * T, "not_weighed")


def test_before_the_start_another_tare_is_no_finding(p):
    truck = p.trip(p.declare(60), "loaded")
    p.do("load", GATE, truck, {"containers": [], "mass_g": 45 * T, "tare_g": 10 * T})
    assert (p.open(truck), balance(p, truck)["loaded"]) == ([], 35)


def test_the_tare_of_an_empty_truck_has_no_allowance_of_its_own(p):
    truck = p.trip([], "started", mass=15, tare=0, tare_g=15 * T, **EMPTY)
    p.do("read", GATE, truck, {"tare_g": grams(14.6)})
    assert p.open(truck) == ["tare"]


def test_goods_that_are_missing_from_a_truck_that_came_back_need_no_ruling(p):
    _, b, truck = two_lots(p, "arrived")
    p.do("unload", CN, truck, p.weighed(truck, 45, as_declared=False))
    p.do("discrepancy", CN, truck, {"findings": ["none"], "by_declaration": [{"ucr": b, "missing": True}]})
    p.do("send_back", CN, truck, WHY)
    p.do("take_back", GATE, truck, p.weighed(truck, 45))
    assert p.say("discharge", KZ, truck, WHY) == "discharged"

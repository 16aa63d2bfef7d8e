"""A refusal stays with its goods when a trip is amended, cancelled or sent home, and when the load comes again."""

import pytest

from comity._contracts.declaration.given_up_trips import given_up_trips
from comity._contracts.escort.rules.second_attempts import MAX_GIVEN_UP_TRIPS
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.harnesses.memory_post import CN, CN_SYSTEM, GATE, KZ, KZ_SYSTEM, WHY, MemoryPost, T
from tests.support.lots.checks import routine_obstacle, verdict
from tests.support.lots.lot import Lot
from tests.support.lots.mishaps import freeing_tasks
from tests.support.lots.second_attempts import Story

NOT_ALLOWED = "movement_transition_not_allowed"


@pytest.mark.parametrize("seeds", [(20, 318), range(500)], ids=["few", "many"])
def test_a_refused_load_is_never_in_order_until_china_frees_it(seeds):
    for seed in seeds:
        assert Story(MemoryPost(), seed).play() == {}


def test_the_model_finds_the_faults_of_escort_10():
    broken = {promise for seed in range(150) for promise in Story(MemoryPost(10), seed).play()}
    assert broken >= {"a no improves without China", "a routine start for a refused load"}


def lot_of(loads):
    return Lot(0, 30 * loads, MemoryPost())


def truck(lot, until):
    lot.trucks.append(lot.post.trip(lot.ucr, until))
    return lot.trucks[-1]


def refuse(lot, *mrns):
    lot.declare(1, "cancel")
    lot.do("assign", 1, movements=list(mrns))


def turn_back(lot, mrn):
    lot.post.do("end", KZ, mrn, {"result": "returned", **WHY})


def cancel_plan(lot, mrn):
    lot.post.do("end", KZ_SYSTEM, mrn, {"result": "cancelled", **WHY})


def is_asked(lot):
    return bool(freeing_tasks(lot.post, lot.ucr))


def test_china_is_asked_when_an_exports_only_load_comes_again():
    lot = lot_of(1)
    first = truck(lot, "handed_over")
    lot.declare(1, "cancel")
    lot.post.do("send_back", CN, first, {"reason_code": "health"})
    lot.post.do("take_back", KZ, first, lot.post.weighed(first, 45))
    assert not is_asked(lot)

    second = truck(lot, "discharged")
    lot.declare(2, "release", tonnes=30)
    lot.do("assign", 2, movements=[second])

    assert (verdict(lot.post, second), lot.partners_tasks()) == ("not_yet", ["free_trucks"])
    lot.do("assign", 1, movements=[first, second])
    assert (verdict(lot.post, second), is_asked(lot)) == ("no", False)


@pytest.mark.parametrize("result", ["returned", "aborted"])
def test_discharging_the_trip_that_came_home_does_not_clear_the_next_truck(result):
    lot = lot_of(3)
    refused = truck(lot, "offered")
    refuse(lot, refused)
    lot.post.do("incident", KZ, refused, {"code": "customs_hold"})
    lot.post.do("end", KZ, refused, {"result": result, **WHY})
    lot.post.do("discharge", KZ, refused, WHY)
    assert (verdict(lot.post, truck(lot, "discharged")), is_asked(lot)) == ("not_yet", True)


@pytest.mark.parametrize("is_held", [False, True])
@pytest.mark.parametrize(("side", "result"), [(CN, "aborted"), (KZ, "abandoned")])
def test_a_truck_whose_return_is_never_recorded_leaves_its_goods_in_doubt(side, result, is_held):
    lot = lot_of(3)
    refused = truck(lot, "handed_over")
    refuse(lot, refused)
    if is_held:
        lot.post.do("incident", CN, refused, {"code": "customs_hold"})
    lot.post.do("send_back", CN, refused, {"reason_code": "health"})
    if result == "aborted":
        lot.post.do("incident", CN, refused, {"code": "customs_hold"})
    lot.post.wait(100 * 86_400)
    lot.post.do("end", side, refused, {"result": result, **WHY})
    assert (verdict(lot.post, truck(lot, "discharged")), is_asked(lot)) == ("not_yet", True)


@pytest.mark.parametrize("who", [CN, CN_SYSTEM])
def test_a_cancelled_plan_stays_on_the_list_and_can_be_signed_again(who):
    lot = lot_of(3)
    arrived, planned, other = truck(lot, "discharged"), truck(lot, "planned"), truck(lot, "discharged")
    refuse(lot, arrived, planned)

    cancel_plan(lot, planned)
    assert (verdict(lot.post, arrived), verdict(lot.post, other)) == ("no", "not_yet")

    lot.do("assign", 1, who=who, movements=[planned], frees=[arrived])
    assert (verdict(lot.post, arrived), verdict(lot.post, truck(lot, "discharged"))) == ("not_yet", "not_yet")


def test_a_refusal_whose_plans_are_all_cancelled_stands_against_the_only_truck():
    lot = lot_of(1)
    plans = truck(lot, "planned"), truck(lot, "planned")
    refuse(lot, *plans)
    for mrn in plans:
        cancel_plan(lot, mrn)

    assert verdict(lot.post, truck(lot, "discharged")) == "no"


def test_a_cancelled_plan_that_no_import_names_is_not_remembered():
    lot = lot_of(2)
    cancelled = truck(lot, "sealed")
    cancel_plan(lot, cancelled)

    assert given_up_trips(WorkingSet(lot.post.state), lot.ucr) == {}
    lot.declare(1, "cancel")
    assert lot.say("assign", 1, movements=[cancelled]) == "declaration_not_carried"


def lighten(lot, mrn, how, mass_g):
    if how == "load":
        return lot.post.say("load", GATE, mrn, {"containers": [], "mass_g": 45 * T - mass_g, "tare_g": 15 * T})
    return lot.post.say("amend", KZ, mrn, {"removed": [{"ucr": lot.ucr, "mass_g": mass_g, "fate": how}], **WHY})


@pytest.mark.parametrize(
    ("how", "state", "result"),
    [("load", "loaded", NOT_ALLOWED), ("returned", "started", NOT_ALLOWED), ("seized", "started", "started")],
)
def test_a_refused_truck_leaves_no_part_of_its_goods_at_home(how, state, result):
    lot = lot_of(2)
    refused = truck(lot, state)
    refuse(lot, refused)

    assert lighten(lot, refused, how, 29 * T) == result


@pytest.mark.parametrize(("how", "state"), [("load", "loaded"), ("seized", "started"), ("undo", "started")])
def test_a_refused_truck_that_has_ended_abroad_puts_no_earlier_one_in_doubt(how, state):
    lot = lot_of(3)
    refused = truck(lot, state)
    lot.declare(2)
    lot.do("assign", 2, movements=[refused])
    if how == "undo":
        turn_back(lot, refused)
        lot.post.do("undo", KZ, refused, {"statement": lot.post.last_statement.id, **WHY})
    else:
        assert lighten(lot, refused, how, 20_000) == state
    lot.post.on(refused, "discharged")
    other = truck(lot, "discharged")

    refuse(lot, refused)

    assert (verdict(lot.post, refused), verdict(lot.post, other), is_asked(lot)) == ("no", "yes", False)


def test_other_returns_do_not_push_a_refused_trip_out():
    lot = lot_of(2)
    refused = truck(lot, "started")
    refuse(lot, refused)
    turn_back(lot, refused)
    for _ in range(MAX_GIVEN_UP_TRIPS):
        turn_back(lot, truck(lot, "started"))

    assert len(given_up_trips(WorkingSet(lot.post.state), lot.ucr)) == MAX_GIVEN_UP_TRIPS
    assert verdict(lot.post, truck(lot, "discharged")) == "not_yet"


@pytest.mark.parametrize(("event", "waits"), [("cancel", True), ("control", False)])
def test_routine_steps_wait_for_a_cancellation_without_trucks_and_not_for_an_examination(event, waits):
    lot = lot_of(3)
    truck(lot, "discharged")
    lot.declare(1, event)

    assert bool(routine_obstacle(lot.post, truck(lot, "sealed"))) == waits


@pytest.mark.parametrize("is_dated_with_the_return", [False, True])
@pytest.mark.parametrize("field", ["handed_over_ms", "arrived_ms"])
def test_a_ruling_that_dates_a_step_does_not_clear_a_load_that_was_sent_back(field, is_dated_with_the_return):
    lot = lot_of(3)
    refused = truck(lot, "handed_over")
    times = {"handed_over_ms": lot.post.now_ms}
    lot.post.wait(60)
    lot.post.on(refused, "arrived")
    times["arrived_ms"] = lot.post.now_ms
    refuse(lot, refused)
    lot.post.wait(60)
    lot.post.do("send_back", CN, refused, {"reason_code": "health"})
    if is_dated_with_the_return:
        times[field] = lot.post.movement(refused).timeline.steps[-1].happened_ms
    lot.post.wait(3600)
    assert lot.post.try_to_rule(refused, "lost", **{field: times[field]}) == "aborted"
    assert verdict(lot.post, truck(lot, "discharged")) == "not_yet"


def test_a_trip_that_was_sent_back_and_crosses_again_is_not_given_up():
    lot = lot_of(3)
    post = lot.post
    mrn = truck(lot, "handed_over")
    post.do("send_back", CN, mrn, {"reason_code": "checked"})
    post.do("take_back", KZ, mrn, post.weighed(mrn, 45))
    post.wait(600)
    post.try_to_rule(mrn, "departing")
    post.wait(600)
    post.say("reach_border", GATE, mrn)
    assert post.offer_and_accept(mrn)
    post.do("release_loaded", CN, mrn, post.weighed(mrn, 45))
    assert given_up_trips(WorkingSet(post.state), lot.ucr) == {}


def test_the_exporting_side_cannot_clear_a_returning_load_by_filling_the_steps():
    lot = lot_of(3)
    post = lot.post
    mrn = truck(lot, "started")
    colleagues = [post.enrol(f"kz-kgd/o{number}", "customs.officer") for number in range(32)]
    for number, officer in enumerate([KZ] * 64 + colleagues * 2):
        post.do("amend", officer, mrn, {"limit_s": 90_000 + number, **WHY})
    post.on(mrn, "handed_over")
    refuse(lot, mrn)
    post.do("send_back", CN, mrn, {"reason_code": "health"})
    post.wait(15 * 86_400)
    post.do("end", KZ, mrn, {"result": "abandoned", **WHY})
    post.do("read", KZ, mrn, {"mass_g": 30 * T})
    assert "aborted" not in post.story(mrn)
    post.do("rule", KZ, mrn, {"result": "lost", "happened_ms": post.now_ms, **WHY})
    assert verdict(post, truck(lot, "discharged")) == "not_yet"


def test_a_ruled_return_counts_although_a_new_finding_keeps_the_goods_booked():
    lot = lot_of(3)
    post = lot.post
    mrn = truck(lot, "arrived")
    refuse(lot, mrn)
    post.do("unload", CN, mrn, post.weighed(mrn, 45, as_declared=False))
    post.wait(60)
    ruling = {"result": "returned", "happened_ms": post.now_ms, **WHY}
    post.do("rule", KZ, mrn, ruling)
    post.wait(60)
    post.do("read", GATE, mrn, {"mass_g": 43 * T})
    post.do("rule", CN, mrn, ruling)
    assert verdict(post, truck(lot, "discharged")) == "not_yet"


def test_resuming_leaves_no_part_of_a_refused_load_at_home():
    lot = lot_of(3)
    mrn = truck(lot, "started")
    refuse(lot, mrn)
    lot.post.do("incident", KZ, mrn, {"code": "customs_hold"})
    removed = [{"ucr": lot.ucr, "mass_g": 29 * T, "fate": "returned"}]
    assert lot.post.say("resume", KZ, mrn, {"removed": removed, **WHY}) == NOT_ALLOWED
    assert lot.post.say("resume", KZ, mrn, WHY) == "started"


def test_a_refused_load_that_was_taken_off_does_not_return_in_part():
    lot = lot_of(3)
    post = lot.post
    crossed = truck(lot, "discharged")
    mrn = truck(lot, "started")
    refuse(lot, mrn, crossed)
    other = post.declare(30)
    post.do("amend", KZ, mrn, {"declarations": [other], "mass_g": 45 * T, **WHY})
    shares = [{"ucr": lot.ucr, "mass_g": T}, {"ucr": other, "mass_g": 29 * T}]
    assert post.say("amend", KZ, mrn, {"declarations": [lot.ucr, other], "shares": shares, **WHY}) == NOT_ALLOWED
    assert verdict(post, truck(lot, "discharged")) == "not_yet"


def test_a_rulings_first_signature_clears_no_trip():
    lot = lot_of(3)
    post = lot.post
    mrn = truck(lot, "started")
    post.do("end", KZ, mrn, {"result": "returned", **WHY})
    ending = post.last_statement.id
    refuse(lot, mrn)
    later = truck(lot, "sealed")
    post.do("undo", KZ, mrn, {"statement": ending, **WHY})
    post.on(mrn, "handed_over")
    post.do("end", KZ, later, {"result": "cancelled", **WHY})
    post.do("rule", KZ, mrn, {"result": "lost", "happened_ms": post.now_ms, **WHY})
    assert mrn in given_up_trips(WorkingSet(post.state), lot.ucr)

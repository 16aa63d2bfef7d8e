"""What has crossed stays on record, with the documents that covered it then."""

import pytest

from tests.contracts.escort.versions_support import only_version_5
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.freight import UNWEIGHED, mixed_load, shares, unweighed
from tests.support.harnesses.memory_post import CN, CN_SYSTEM, DAY, FAR, GATE, KZ, MINUTE, WHY, MemoryPost, T, box

pytestmark = pytest.mark.first_version(5)

NEEDS_RULING = "movement_transition_not_allowed"


def test_only_a_ruling_shifts_goods_between_declarations(escort):
    p, certificate, wheat, machines, truck = mixed_load(escort)
    shifted = shares({wheat: 1, machines: 29})
    assert p.say("amend", CN, truck, {"shares": shifted, **WHY}) == NEEDS_RULING
    p.do("rule", CN, truck, {"result": "delivered", "happened_ms": p.now_ms, "shares": shifted, **WHY})
    assert p.used(certificate) == 20
    p.try_to_rule(truck, "delivered", shares=shifted)
    assert (p.used(certificate), p.account(truck)) == (1, [("crossed", None, 1), ("crossed", None, 29)])


@only_version_5
def test_ruled_shares_must_be_of_goods_that_crossed(escort):
    p, _, wheat, _, truck = mixed_load(escort)
    own = shares({wheat: 1})
    for result, terms in (
        ("returned", {"shares": own}),
        ("delivered", {"shares": own, "goods_g": T}),
        ("delivered", {"shares": own * 2}),
        ("delivered", {"shares": shares({p.declare(): 1})}),
    ):
        assert p.try_to_rule(truck, result, **terms) == "goods_not_aboard"


@only_version_5
def test_only_a_ruling_finds_that_goods_never_crossed(escort):
    p, certificate, wheat, _, truck = mixed_load(escort)
    p.do("unload", CN_SYSTEM, truck, p.weighed(truck, 45, as_declared=False, note="no wheat"))
    p.do("discrepancy", CN, truck, {"findings": ["no wheat"], "by_declaration": [{"ucr": wheat, "missing": True}]})
    assert (p.answer(CN, truck), p.say("discharge", CN, truck, WHY)) == (NEEDS_RULING, NEEDS_RULING)
    assert p.used(certificate) == 20
    p.try_to_rule(truck, "delivered")
    assert p.used(certificate) == 0


@pytest.mark.parametrize("event", ["amend", "read"])
def test_a_side_that_accepted_without_weighing_cannot_lower_the_count_later(escort, event):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, truck = p.certificate(30), p.trip(p.wheat(30), "offered")
    p.do("accept", FAR, truck, unweighed(p, truck))
    p.do(event, CN, truck, {"mass_g": 16 * T, **(WHY if event == "amend" else {})})
    if event == "read":
        p.answer(CN, truck)
    assert (p.used(certificate), p.view(truck)["goods_g"]) == (30, T)


def test_the_departure_side_cannot_lower_what_stayed_abroad(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, truck = p.certificate(30), p.trip(p.wheat(30), "handed_over")
    p.do("send_back", CN, truck, {"mass_g": 25 * T, **WHY})
    p.do("take_back", GATE, truck, p.weighed(truck, 25))
    assert p.say("amend", KZ, truck, {"mass_g": 45 * T, **WHY}) == NEEDS_RULING
    assert p.used(certificate) == 20


@only_version_5
@pytest.mark.parametrize("limit", [{}, {"mass_g": 90 * T, "goods": [{"hs": "1001", "mass_g": 30 * T}]}])
def test_a_crossing_comes_before_a_truck_that_started_later(escort, limit):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, first = p.certificate(30, **limit), p.trip(p.wheat(30), "offered")
    crossed_ms = p.now_ms
    p.wait(MINUTE)
    p.do("turn_back", KZ, first, WHY)
    second = p.trip(p.wheat(30), "at_border")
    p.try_to_rule(first, "handed_over", happened_ms=crossed_ms)
    assert (p.breaches(first), p.used(certificate)) == ([], 60)
    assert p.objections(second)
    p.wait(MINUTE)
    p.try_to_rule(second, "handed_over")
    p.try_to_rule(first, "delivered", lift_breaches=True)
    assert (p.breaches(first), p.breaches(second)) == ([], ["document"])


def test_a_crossing_does_not_come_before_a_truck_that_had_started(escort):
    p = MemoryPost(escort, phytosanitary="10")
    p.certificate(30)
    first = p.trip(p.wheat(30), "offered")
    p.do("turn_back", KZ, first, WHY)
    p.trip(p.wheat(30), "at_border")
    p.wait(MINUTE)
    p.try_to_rule(first, "handed_over")
    assert p.breaches(first) == ["document"]


@pytest.mark.parametrize("result", ["differs", "conforms", "inconclusive"])
def test_the_record_follows_an_inspections_weighing_once_it_is_confirmed(escort, result):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(30), "at_border")
    p.inspect(truck, "A", "weighing", result, mass_g=38 * T)
    assert "mass" in p.open(truck)
    p.answer(KZ, truck)
    p.say("offer", GATE, truck, unweighed(p, truck))
    p.say("accept", FAR, truck, unweighed(p, truck))
    assert (p.account(truck), p.open(truck)) == ([("under_way", None, 38)], ["excess"])


@pytest.mark.parametrize("tonnes", [30, 45])
def test_an_inspection_that_weighs_what_is_on_record_finds_nothing(escort, tonnes):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(30), "at_border")
    p.inspect(truck, "A", "weighing", "conforms", mass_g=tonnes * T)
    assert not p.open(truck)


def test_an_inspection_by_the_side_without_the_truck_is_for_the_custodian_to_confirm(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(30), "handed_over")
    p.inspect(truck, "A", "weighing", "conforms", mass_g=20 * T)
    assert p.answer(KZ, truck) == "finding_of_other_side"


def test_a_suspension_stops_the_pass_even_if_the_readers_clock_is_behind_its_block(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, truck = p.certificate(30), p.trip(p.wheat(30), "offered")
    p.wait(MINUTE)
    assert not p.objections(truck)
    p.do("document.suspend", PLANTS, certificate, {"reason": "doubt"})
    p.now_ms -= 2000
    assert p.objections(truck)


def test_a_document_that_is_not_required_shows_its_overrun(escort):
    p = MemoryPost(escort)
    certificate, wheat = p.certificate(40), p.wheat(60)
    trucks = [p.trip(wheat, "handed_over") for _ in range(2)]
    assert (p.used(certificate), p.breaches(trucks[1])) == (60, [])


def test_a_ruling_that_lifts_a_breach_leaves_the_movement_discharged(escort):
    p = MemoryPost(escort, phytosanitary="10")
    p.certificate(40)
    wheat = p.wheat(40)
    p.trip(p.wheat(10), "handed_over", mass=25)
    truck = p.trip(wheat, "handed_over")
    p.unload(truck, 53)
    p.answer(CN, truck)
    p.do("discharge", CN, truck, WHY)
    assert p.try_to_rule(truck, "delivered") == "discharged"
    p.certificate(10, "2", ucr=wheat)
    assert (p.breaches(truck), p.try_to_rule(truck, "delivered", lift_breaches=True)) == (["document"], "discharged")
    assert not p.breaches(truck)
    assert p.try_to_rule(truck, "delivered", goods_g=20 * T) == "unloaded"


def accepted_unweighed(escort, tonnes=30):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, wheat = p.certificate(tonnes), p.wheat(tonnes)
    truck = p.trip(wheat, "offered")
    p.do("accept", FAR, truck, unweighed(p, truck))
    return p, certificate, wheat, truck


@only_version_5
def test_a_confirmed_seal_leaves_the_count_to_the_first_weighing(escort):
    p, certificate, _, truck = accepted_unweighed(escort)
    p.do("read", FAR, truck, {"seals": []})
    p.answer(CN, truck)
    p.do("amend", CN, truck, {"mass_g": 44_800_000, **WHY})
    assert p.used(certificate) == 29.8


def test_a_ruling_that_confirms_the_first_weighing_lowers_the_count(escort):
    p, certificate, _, truck = accepted_unweighed(escort)
    p.do("read", FAR, truck, {"mass_g": 35 * T})
    p.rule(truck, "delivered")
    assert p.used(certificate) == 20


@only_version_5
def test_a_side_that_accepted_without_weighing_cannot_find_the_goods_missing(escort):
    p, _, wheat, truck = accepted_unweighed(escort)
    p.do("unload", CN_SYSTEM, truck, {**unweighed(p, truck), "as_declared": False, "note": "no wheat"})
    p.do("discrepancy", CN, truck, {"findings": ["no wheat"], "by_declaration": [{"ucr": wheat, "missing": True}]})
    assert p.answer(CN, truck) == NEEDS_RULING


def test_giving_up_abroad_confirms_a_gain(escort):
    p, certificate, _, truck = accepted_unweighed(escort, 40)
    p.do("read", FAR, truck, {"mass_g": 50 * T})
    p.wait(100 * DAY)
    p.do("give_up", CN, truck, WHY)
    assert p.used(certificate) == 35


def test_one_signature_under_shares_changes_nothing(escort):
    p = MemoryPost(escort)
    goods, boxes = p.declare(30, [box(1), box(2)]), [box(1), box(2)]
    stowed = [{"ucr": goods, "mass_g": 15 * T, "container": each} for each in boxes]
    truck = p.trip(goods, "handed_over", containers=boxes, load={"shares": stowed})
    p.do("rule", CN, truck, {"result": "delivered", "happened_ms": p.now_ms, "shares": shares({goods: 1}), **WHY})
    assert p.account(truck) == [("crossed", each, 15) for each in boxes]


def test_goods_that_were_taken_off_at_home_are_no_part_of_ruled_shares(escort):
    p = MemoryPost(escort)
    kept, off = p.declare(20), p.declare(10)
    truck = p.trip([kept, off], "at_border")
    p.do("amend", KZ, truck, {"declarations": [kept], **WHY})
    assert p.try_to_rule(truck, "lost", shares=shares({kept: 20})) == "goods_not_aboard"
    assert p.try_to_rule(truck, "delivered", shares=shares({kept: 20, off: 10})) == "goods_not_aboard"
    p.rule(truck, "handed_over", shares=shares({kept: 19}))
    assert [(lot["place"], lot["mass_g"] / T) for lot in p.view(truck)["lots"]] == [("aboard", 19), ("taken_off", 10)]
    p.rule(truck, "lost", shares=shares({kept: 18}))
    assert p.exported(kept) == 18


def test_the_shares_of_one_movement_on_a_list_do_not_divide_another(escort):
    p, _, wheat, _, truck = mixed_load(escort)
    other = p.trip([p.declare(20), p.declare(10)], "at_border")
    listed = [{"mrn": other, "happened_ms": p.now_ms, "goods_g": 27 * T}]
    p.rule(truck, "delivered", shares=shares({wheat: 20}), also=listed)
    assert p.not_lost(other) == [("crossed", None, 18), ("crossed", None, 9)]


def test_a_ruling_reopens_a_discharged_movement_whose_goods_are_elsewhere(escort):
    p = MemoryPost(escort)
    lost, delivered = p.trip(p.declare(), "at_border"), p.trip(p.declare(), "discharged")
    p.rule(lost, "lost")
    p.do("discharge", KZ, lost, WHY)
    assert (p.rule(lost, "returned"), p.rule(delivered, "handed_over")) == ("returned", "handed_over")


def test_a_ruling_reopens_a_discharged_movement_with_a_finding_that_one_officer_has_not_seen(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "discharged")
    ruling = {"result": "delivered", "happened_ms": p.now_ms, **WHY}
    p.do("rule", KZ, truck, ruling)
    p.wait(MINUTE)
    p.inspect(truck, "A", "scan", "differs")
    assert (p.say("rule", CN, truck, ruling), p.open(truck)) == ("unloaded", ["inspection"])


@pytest.mark.parametrize(
    ("until", "load", "found"),
    [("planned", {}, []), ("loaded", {}, ["mass"]), ("started", {**UNWEIGHED, "estimate_g": 30 * T}, ["mass"])],
)
def test_an_inspections_weighing_is_compared_once_the_load_is_known(escort, until, load, found):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(30), until, load=load)
    p.inspect(truck, "A", "weighing", "conforms", mass_g=20 * T)
    assert p.open(truck) == found


def test_an_inspection_weighs_what_is_still_on_the_vehicle(escort):
    p, _, wheat, _, truck = mixed_load(escort)
    p.do("amend", CN, truck, {"removed": [{"ucr": wheat, "mass_g": 10 * T, "fate": "delivered"}], **WHY})
    p.inspect(truck, "A", "weighing", "conforms", mass_g=20 * T)
    assert not p.open(truck)


def test_a_weighing_that_the_inspector_calls_different_is_of_the_goods_alone(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(30), "at_border")
    p.inspect(truck, "A", "weighing", "differs", mass_g=45 * T)
    assert p.open(truck) == ["inspection", "mass"]


@pytest.mark.parametrize(("age_s", "found"), [(0, ["cn-gacc"]), (20 * MINUTE, [])])
def test_either_side_answers_its_own_weighing_at_the_border_if_it_is_of_the_present_load(escort, age_s, found):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(30), "at_border")
    p.wait(30 * MINUTE)
    p.do("amend", KZ, truck, {"mass_g": 40 * T, **WHY})
    p.wait(MINUTE)
    weighing = {"method": "weighing", "result": "conforms", "mass_g": 30 * T}
    inspection = {"number": "A", "partner": "kz-kgd", "mrn": truck, "inspection": weighing}
    p.do("document.issue", CN_SYSTEM, "inspection/CN/A", inspection, age_s=age_s)
    assert [each["authority"] for each in p.view(truck)["finding_details"] if each["open"]] == found


def test_a_replacement_counts_for_the_pass_even_if_the_readers_clock_is_behind_its_block(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, truck = p.certificate(30), p.trip(p.wheat(30), "offered")
    p.wait(MINUTE)
    replacement = p.certificate(30, "2", replaces=certificate)
    p.now_ms -= 10_000
    assert not p.objections(truck)
    p.now_ms += 10_000
    p.do("document.suspend", PLANTS, replacement, {"reason": "doubt"})
    p.now_ms -= 10_000
    assert p.objections(truck)

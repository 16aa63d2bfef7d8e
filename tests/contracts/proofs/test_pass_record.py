"""What a lane learns of a movement ahead of time, and what it finds with nothing but that."""

from dataclasses import replace

import pytest

from comity._contracts.official_documents.ids import document_id
from comity._contracts.proofs.crossing_pass import objections
from comity._contracts.proofs.expected_trucks import expected_view, expects, is_on_open_route, plate_rows
from comity._contracts.proofs.pass_facts import pass_facts
from comity._contracts.proofs.pass_record import LaneReading, findings_on_pass, record_of
from comity._contracts.registry.record import decode_participant
from tests.support.contracts import corridor as c
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    FAR,
    GATE,
    KZ,
    KZ_SYSTEM,
    STEPPE,
    MemoryPost,
    T,
    bolt,
    box,
    intact,
)

PLATES = {"vehicle": "KZ/778ABC18", "trailer": "KZ/41KLM16"}
MISREAD = "KZ/778A8C18"


def truck(until="at_border", escort=NEWEST_ESCORT, **plan):
    post = MemoryPost(escort)
    return post, post.trip(post.declare(), until, containers=[box(1)], seals=[bolt("HS1000")], **PLATES | plan)


def facts_of(post, mrn):
    now_s = post.now_ms // 1000
    return pass_facts(post.state.get, mrn, origin="example.org/log", size=1, root=bytes(32), as_of_s=now_s, form=3)


def reading(step, **changes):
    seen = {"seals": intact("HS1000"), "mass_g": 45 * T, "containers": [box(1)], **PLATES}
    return seen | {"passage": {"step": step, "ticket": 1}} | changes


def found_offline(post, mrn, step, in_use=(), **changes):
    lane = GATE if step == "offer" else FAR
    readings = [LaneReading(step, lane, post.now_ms // 1000, reading(step, **changes))]
    return findings_on_pass(facts_of(post, mrn), readings, in_use)


@pytest.mark.parametrize(
    ("changes", "in_use", "expected"),
    [
        ({}, PLATES.values(), []),
        ({"mass_g": 40 * T}, (), ["mass"]),
        ({"vehicle": MISREAD}, (), []),
        ({"vehicle": MISREAD}, (MISREAD,), ["vehicle"]),
    ],
)
def test_an_offline_lane_forgives_one_character_unless_it_makes_another_trucks_plate(changes, in_use, expected):
    assert found_offline(*truck(), "offer", in_use, **changes) == expected


def test_the_trucks_own_trailer_is_not_another_movement():
    post, mrn = truck(trailer=MISREAD)
    assert found_offline(post, mrn, "offer", (MISREAD,), vehicle=MISREAD, trailer=MISREAD) == []


@pytest.mark.parametrize("is_read_since", [True, False])
def test_a_seal_may_not_stay_unread_at_both_lanes(is_read_since):
    post, mrn = truck()
    post.do("offer", GATE, mrn, reading("offer", seals=[]))
    if is_read_since:
        post.do("read", KZ, mrn, {"seals": intact("HS1000")})
    lenient = {"step": "accept", "ticket": 1, "strictness": "lenient"}
    assert found_offline(post, mrn, "accept", seals=[], passage=lenient) == ([] if is_read_since else ["seal_missing"])


def test_a_pass_has_the_offer_and_its_clearance_only_while_that_stands():
    post, mrn = truck()
    assert facts_of(post, mrn).baseline.offer == b""
    post.do("offer", GATE, mrn, reading("offer"))
    baseline = facts_of(post, mrn).baseline
    assert (baseline.offer, baseline.clearances) == (post.last_statement.id, (("offer", GATE, 1),))
    post.do("accept", FAR, mrn, reading("accept"))
    assert facts_of(post, mrn).baseline.clearances == ()


def test_the_pass_of_a_truck_that_burns_fuel_has_its_last_weighing_and_its_time_on_the_road():
    baseline = facts_of(*truck()).baseline
    assert [each[:2] for each in baseline.weighings] == [(45 * T, 30 * T)]
    assert len(baseline.road_ms) == 2


def test_an_estimate_counts_as_weighed():
    post, mrn = truck("started", load={"not_weighed": "no scale", "mass_g": None, "estimate_g": 30 * T})
    assert facts_of(post, mrn).baseline.goods_g == 30 * T


@pytest.mark.parametrize(
    ("plan", "goods_g"),
    [({}, None), ({"container_tares": [{"container": box(1), "type": "22G1", "tare_g": 2 * T}]}, 0)],
)
def test_an_empty_truck_has_a_mass_to_compare_only_if_its_containers_are_known(plan, goods_g):
    post = MemoryPost(NEWEST_ESCORT)
    mrn, payload = post.plan([], [box(1)], empty=True, partner="cn-gacc", **plan)
    post.do("plan", KZ_SYSTEM, mrn, payload)
    post.do("start", KZ_SYSTEM, mrn)
    facts = facts_of(post, mrn)
    assert facts.baseline.goods_g == goods_g
    assert bool(record_of(facts).timeline.measures) == (goods_g is not None)


def test_a_ledger_of_version_3_gives_no_baseline():
    assert facts_of(c.at("started", 3), c.MRN).baseline is None


def test_a_pass_names_the_goods_of_a_trader_whom_both_sides_trust():
    post, mrn = truck("started")
    status = document_id("aeo", "KZ", "AEO-1")
    post.do("document.issue", KZ, status, {"number": "AEO-1", "partner": "cn-gacc", "holders": [AGRO]})
    post.do("document.recognise", CN, status)
    assert facts_of(post, mrn).is_trusted


@pytest.mark.parametrize("key", [f"declaration/{c.UCR}", "registry/kz/truck/t-001"])
def test_no_pass_is_signed_from_a_state_that_lacks_a_record(key):
    ledger = c.at("started", 3).copy()
    del ledger.state.records[key]
    assert objections(facts_of(ledger, c.MRN))


def participant(post, /, name=GATE, **changes):
    return replace(decode_participant(post.state.get(f"registry/{name}")), **changes)


@pytest.mark.parametrize(
    ("until", "who", "step", "expected"),
    [
        ("started", {}, "offer", True),
        ("started", {}, "accept", False),
        ("sealed", {}, "offer", False),
        ("started", {"name": STEPPE}, "offer", False),
        ("started", {"post": "KZDOS"}, "offer", False),
    ],
)
def test_a_terminal_expects_only_the_trucks_that_are_coming_to_it(until, who, step, expected):
    post, mrn = truck(until)
    assert expects(participant(post, **who), step, post.movement(mrn)) is expected


@pytest.mark.parametrize(("until", "who"), [("discharged", {}), ("started", {"authority": "uz-customs"})])
def test_a_terminal_learns_nothing_of_an_ended_movement_or_one_between_other_countries(until, who):
    post, mrn = truck(until)
    assert not is_on_open_route(participant(post, **who), post.movement(mrn))


@pytest.mark.parametrize("is_suspended", [True, False])
def test_a_lane_learns_of_a_hold_and_of_a_suspension(is_suspended):
    post, mrn = truck("started")
    record = post.movement(mrn)
    assert not expected_view(post.state.get, record)["stopped"]
    if is_suspended:
        post.do("declaration.suspend_recognition", CN, c.UCR, c.decision())
    else:
        post.do("incident", KZ, mrn, {"code": "customs_hold"})
        record = post.movement(mrn)
    view = expected_view(post.state.get, record)
    assert (view["stopped"], view["suspended"]) == (True, is_suspended)


def test_a_plate_is_listed_with_its_tag_and_a_missing_trailer_is_not():
    post, mrn = truck("planned", trailer=None)
    record = post.movement(mrn)
    supplement = record.timeline.supplement
    tagged = supplement._replace(additions=supplement.additions._replace(tags=("E200", "")))
    record = record.amended(timeline=replace(record.timeline, supplement=tagged))
    assert plate_rows([record]) == [{"id": PLATES["vehicle"], "tag": "E200"}]


def test_a_change_of_the_vehicle_counts_for_the_side_whose_officer_accepted_it():
    post, mrn = truck()
    post.do("read", GATE, mrn, {"mass_g": 46 * T})
    assert post.answer(KZ, mrn, "vehicle") == "at_border"
    assert found_offline(post, mrn, "offer", mass_g=46 * T) == []


def test_an_unread_seal_does_not_mark_a_container_of_the_same_number():
    post = MemoryPost(NEWEST_ESCORT)
    mrn = post.trip(post.declare(), "at_border", containers=[box(1)], seals=[bolt(box(1))], **PLATES)
    post.do("offer", GATE, mrn, reading("offer", seals=[]))
    post.do("read", FAR, mrn, reading("accept", seals=None, containers=[]))
    marks = {part: is_still_unread for part, *_, is_still_unread in facts_of(post, mrn).baseline.poor_readings}
    assert marks == {"seal": 1, "container": 0}


@pytest.mark.parametrize(("escort", "is_obstacle"), [(4, False), (NEWEST_ESCORT, True)])
def test_a_breach_is_an_obstacle_to_a_pass_only_under_the_rule_for_crossing(escort, is_obstacle):
    post, mrn = truck("started", escort)
    post.rule(mrn, "handed_over", breach="uncontrolled")
    assert bool(facts_of(post, mrn).obstacles) is is_obstacle

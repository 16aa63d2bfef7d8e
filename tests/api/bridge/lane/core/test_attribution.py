"""When the lane doubts whose load is on the scale, and which readings it leaves out."""

import pytest

from comity._api.bridge.alerts import Reason
from comity._api.bridge.lane.core.attribution import attributed_plates, doubt, foreign_identifiers
from tests.api.bridge.lane.core.support import (
    CONTAINER,
    NOTHING,
    ONLY_PLATE,
    OTHER_CONTAINER,
    OTHER_MRN,
    OTHER_SEAL,
    SEAL,
    arrive,
    empty_lane,
    outcome,
    record,
    see,
)
from tests.support.lanes.single_trucks import BEHIND, NEAR, PLATE, TRAILER

CHINESE = "CN/新G12345"
NAMESAKE = "CN/甘G12345"
OTHER_TRAILER = "KZ/90PQR05"
NO_PROVINCE = {**ONLY_PLATE, "vehicle": CHINESE, "reported": "G12345"}
NO_REAR = {"trailer": None, "containers": []}
FRONT_CAMERA_ONLY = {"reads_trailers": False, "devices": ("vehicle",)}


def is_doubted(read=ONLY_PLATE, then=(), others=(), view=(), rules=(), tag="", arrival="seen", queued=""):
    """`then` has the later front plates, `others` those of other open movements, and `tag` that of a radio tag."""
    lane = empty_lane(**dict(rules))
    visit = arrive(lane, **read)
    for plate in then:
        see(lane, vehicle=plate)
    visit.identity.tagged = {"tag": tag} if tag else {}
    visit.arrival = arrival
    visit.next_in_queue = queued
    own = record(**dict(view))
    return doubt(lane.rules, visit, own, [own["vehicle"], TRAILER, *others]) is not None


def test_one_load_is_not_signed_for_two_movements():
    lane = empty_lane()
    visit = arrive(lane)
    visit.signing.movement = OTHER_MRN
    assert outcome(doubt(lane.rules, visit, record(), ())) == Reason.AMBIGUOUS


def test_a_tag_alone_names_a_truck_only_in_a_lane_without_a_camera():
    assert is_doubted(NOTHING, tag=PLATE)
    assert not is_doubted(NOTHING, tag=PLATE, rules={"devices": ("tags",)})


def test_one_reading_of_a_plate_that_is_near_another_needs_confirming_where_the_lane_can():
    assert is_doubted(others=[NEAR])
    assert not is_doubted(others=[BEHIND])
    assert not is_doubted(others=[NEAR], rules=FRONT_CAMERA_ONLY)
    assert not is_doubted(others=[NEAR], tag=PLATE)
    assert not is_doubted({"trailer": ""}, others=[NEAR])


def test_an_earlier_misreading_does_not_hide_a_near_plate():
    assert is_doubted({**ONLY_PLATE, "vehicle": "KZ/778ABC14"}, then=[PLATE], others=[NEAR])


def test_a_load_that_came_unseen_needs_a_reading_of_its_rear_if_there_can_be_one():
    assert is_doubted(arrival="unseen", view={"trailer": None})
    assert not is_doubted(arrival="unseen", view={"trailer": None, "by_crane": True})
    assert not is_doubted(arrival="unseen", view=NO_REAR)
    assert not is_doubted(arrival="unseen", rules=FRONT_CAMERA_ONLY)
    assert is_doubted(arrival="in another's place", view=NO_REAR)


def test_another_movement_that_was_read_first_outweighs_any_majority():
    assert is_doubted({"vehicle": BEHIND}, then=[PLATE], others=[BEHIND])
    assert not is_doubted({"vehicle": BEHIND}, then=[PLATE], others=[BEHIND], queued=PLATE)
    assert not is_doubted({"vehicle": BEHIND}, then=[PLATE])


def test_a_camera_may_misread_a_plate_as_a_near_one_but_a_tag_reader_may_not():
    assert not is_doubted({"vehicle": NEAR}, others=[NEAR])
    assert is_doubted({}, tag=NEAR, others=[NEAR])


def test_two_plates_need_a_majority_unless_the_later_one_is_on_no_movement():
    assert is_doubted(then=[BEHIND], others=[BEHIND])
    assert is_doubted(then=[NEAR], others=[NEAR], rules=FRONT_CAMERA_ONLY)
    assert is_doubted({**ONLY_PLATE, "vehicle": BEHIND}, then=[PLATE])
    assert not is_doubted(then=[BEHIND])


def test_each_foreign_seal_speaks_against_a_movement_once_that_is_sealed():
    read = {"seals": {OTHER_SEAL: "intact", "HS7777778": "intact"}}
    assert is_doubted(read, then=[BEHIND], others=[BEHIND])
    assert not is_doubted(read, then=[BEHIND], others=[BEHIND], view={"at": "loaded"})
    assert is_doubted(then=[BEHIND], others=[BEHIND], view={"at": "loaded"})


def test_a_foreign_trailer_is_a_doubt_only_beside_two_vehicles():
    assert is_doubted({"trailer": OTHER_TRAILER}, then=[BEHIND])
    assert not is_doubted({"trailer": OTHER_TRAILER}, then=[NEAR])
    assert not is_doubted({"trailer": OTHER_TRAILER, "vehicle": BEHIND})


def test_a_partial_plate_that_fits_two_movements_needs_a_second_identifier():
    namesakes = {"view": {"vehicle": CHINESE, "seals": [], **NO_REAR}, "others": [NAMESAKE]}
    assert is_doubted(NO_PROVINCE, **namesakes)
    assert not is_doubted(NO_PROVINCE, then=[CHINESE], **namesakes)
    assert not is_doubted(NO_PROVINCE, tag=CHINESE, **namesakes)
    assert not is_doubted({**NO_PROVINCE, "trailer": OTHER_TRAILER}, tag=CHINESE, **namesakes)


def test_an_earlier_misreading_does_not_confirm_a_partial_plate():
    lane = empty_lane()
    visit = arrive(lane, vehicle="CN/新G12346", **ONLY_PLATE)
    see(lane, **NO_PROVINCE)
    assert outcome(doubt(lane.rules, visit, record(vehicle=CHINESE), [CHINESE])) == Reason.AMBIGUOUS


def test_an_unread_province_is_a_doubt_if_the_lane_could_have_read_more():
    sealed = {"vehicle": CHINESE, **NO_REAR}
    assert is_doubted(NO_PROVINCE, view=sealed)
    assert is_doubted(NO_PROVINCE, view={"vehicle": CHINESE, "seals": []})
    assert not is_doubted(NO_PROVINCE, view={**sealed, "seals": []})
    assert not is_doubted(NO_PROVINCE, view=sealed, rules={"signs": ("arrive",), **FRONT_CAMERA_ONLY})
    assert not is_doubted(NO_PROVINCE, view=sealed, rules={"signs": ("weigh_out",)})
    assert not is_doubted(NO_PROVINCE, view={"vehicle": CHINESE}, tag=CHINESE)


def test_an_unread_country_alone_is_no_doubt():
    assert not is_doubted({**NO_PROVINCE, "reported": "新G12345"}, view={"vehicle": CHINESE})
    assert not is_doubted({**ONLY_PLATE, "reported": "778ABC18"})


@pytest.mark.parametrize(
    ("rules", "own_at", "other_at", "left_out"),
    [
        ({}, "started", "started", {OTHER_SEAL, OTHER_CONTAINER}),
        ({"not_weighed": "no scale"}, "started", "started", {OTHER_SEAL}),
        ({}, "loaded", "started", {OTHER_SEAL}),
        ({}, "started", "planned", set()),
    ],
)
def test_only_what_is_known_to_be_another_trucks_is_left_out(rules, own_at, other_at, left_out):
    lane = empty_lane(**rules)
    visit = arrive(lane, containers=(CONTAINER, OTHER_CONTAINER), seals={SEAL: "intact", OTHER_SEAL: "intact"})
    visit.identity.tagged = {"own tag": PLATE, "other tag": BEHIND}
    other = record(other_at, containers=[OTHER_CONTAINER], seals=[{"id": OTHER_SEAL, "state": "intact"}])
    assert set(foreign_identifiers(lane.rules, visit, record(own_at), [other])) == {"other tag", *left_out}


def test_a_near_plate_is_signed_rather_than_that_of_the_truck_behind():
    lane = empty_lane()
    visit = arrive(lane, vehicle=NEAR)
    see(lane, vehicle=BEHIND)
    assert attributed_plates(visit, PLATE, TRAILER).vehicle == NEAR

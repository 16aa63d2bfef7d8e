"""Cameras that report no country, or no Chinese characters."""

import pytest

from tests.support.harnesses.lane_on_contracts import EXIT, LaneOnContracts, LanePost
from tests.support.harnesses.memory_post import KZ
from tests.support.lanes.single_trucks import drives_in, empty, opens, trip
from tests.support.lanes.trucks import CAMERAS

OWN = {"vehicle": "CN/新G12345", "trailer": "CN/新G1234挂"}
NAMESAKE = {"vehicle": "CN/甘G12345", "trailer": "CN/甘A9876挂"}


@pytest.fixture
def lane(tmp_path):
    return LaneOnContracts(LanePost(), tmp_path, EXIT, cameras="latin")


def signed_plates(lane, mrn):
    return [
        {part: reading[part] for part in OWN}
        for reading in lane.ledger.view(mrn)["readings"]
        if reading["by"] == lane.who
    ]


@pytest.mark.parametrize("cameras", CAMERAS)
@pytest.mark.parametrize("plates", [OWN, {"vehicle": "UZ/01123ABC", "trailer": "UZ/011234AB"}])
async def test_what_a_camera_has_not_reported_contradicts_nothing(lane, cameras, plates):
    lane.cameras = cameras
    mrn = trip(lane.ledger, "started", **plates)
    assert await drives_in(lane, mrn)
    assert (signed_plates(lane, mrn), lane.ledger.view(mrn)["poor_readings"]) == ([plates], [])


@pytest.mark.parametrize(("cameras", "read"), [("latin", "CN/新G12845"), ("best", "CN/甘G12345"), (None, "KZ/G12345")])
async def test_what_a_camera_has_reported_is_signed_as_it_is(lane, cameras, read):
    lane.cameras = cameras
    mrn = trip(lane.ledger, "started", **OWN)
    await drives_in(lane, mrn, plate=[read])
    assert signed_plates(lane, mrn) == [OWN | {"vehicle": read}]


async def test_the_trailer_decides_between_namesakes(lane):
    mrns = [trip(lane.ledger, "started", seals=[], **plates) for plates in (OWN, NAMESAKE)]
    for mrn, plates in zip(mrns, (OWN, NAMESAKE), strict=True):
        assert (await drives_in(lane, mrn), signed_plates(lane, mrn)) == (True, [plates])


@pytest.mark.parametrize("is_planned", [False, True])
@pytest.mark.parametrize("trailer", [[], [NAMESAKE["trailer"]]])
async def test_a_held_or_unplanned_truck_does_not_pass_as_its_namesake(lane, is_planned, trailer):
    mrn = trip(lane.ledger, "started", **OWN)
    readings = lane.ledger.view(mrn)["readings"]
    if is_planned:
        lane.ledger.do("incident", KZ, trip(lane.ledger, "started", **NAMESAKE), {"code": "customs_hold"})
    assert not await drives_in(lane, mrn, plate=[NAMESAKE["vehicle"]], trailer=trailer, seals=[])
    # Its trailer identifies the held truck, whose own trip then gets the reading.
    assert lane.link.said == (["read"] if is_planned and trailer else [])
    assert lane.ledger.view(mrn)["readings"] == readings


async def test_an_officer_decides_between_namesakes_that_have_nothing_else(lane):
    _, mrn = (empty(lane.ledger, plates["vehicle"]) for plates in (OWN, NAMESAKE))
    assert (await drives_in(lane, mrn, 15), lane.alert.why, lane.link.said) == (False, "ambiguous", [])
    lane.ledger.do("read", KZ, mrn, {"lane": lane.who})
    assert (await opens(lane), signed_plates(lane, mrn)) == (True, [NAMESAKE | {"trailer": None}])


async def test_a_yes_that_fits_two_trucks_is_for_neither(tmp_path):
    lane = LaneOnContracts(LanePost(), tmp_path, EXIT, cameras="latin", required=("portal",))
    mrn, _ = (trip(lane.ledger, "started", **plates) for plates in (OWN, NAMESAKE))
    lane.hear("portal", answer="yes", plate=NAMESAKE["vehicle"])
    assert (await drives_in(lane, mrn), lane.alert.why) == (False, "no_approval")

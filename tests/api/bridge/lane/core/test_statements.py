"""The fields of a lane's statements."""

from dataclasses import replace

import pytest

from comity._api.bridge.lane.core.statements import lane_payload
from tests.api.bridge.lane.core.support import arrive, empty_lane
from tests.support.harnesses.memory_post import grams


@pytest.mark.parametrize(
    ("event", "tare_g", "fields"),
    [
        ("offer", grams(15), {"tare_g", "trailer"}),
        ("load", grams(15), {"tare_g", "trailer"}),
        ("arrive", grams(15), set()),
        ("offer", None, {"trailer"}),
        ("offer", 0, {"trailer"}),
    ],
)
def test_tare_and_trailer_are_signed_only_where_the_contract_takes_them(event, tare_g, fields):
    lane = empty_lane()
    visit = arrive(lane)
    visit.seen = replace(visit.seen, tare_g=tare_g)

    payload = lane_payload(lane, visit, event, event, with_seals=True)

    assert payload.keys() & {"tare_g", "trailer"} == fields


def test_a_lane_without_a_scale_signs_its_reason_instead_of_a_mass():
    lane = empty_lane(not_weighed="no scale")

    payload = lane_payload(lane, arrive(lane, tonnes=0), "offer", "offer", with_seals=True)

    assert payload["not_weighed"] == "no scale"
    assert "mass_g" not in payload

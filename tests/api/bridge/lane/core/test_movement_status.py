"""The lane's steps where it has only a movement's state to go by."""

from dataclasses import replace

import pytest

from comity._api.bridge.lane.core.movement_status import (
    MovementStatus,
    can_weigh_again,
    further_readings,
    has_passed_lane,
    missing_readings,
    next_event,
    payload,
    repeats_misreading,
    waits_for_truck,
)
from comity._api.bridge.lane.core.readings import LaneReadings
from tests.api.bridge.lane.core.support import (
    OTHER_MRN,
    PHOTO,
    SEAL,
    TERMINAL,
    blocked_by,
    finding,
    record,
)
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT
from tests.support.harnesses.memory_post import grams
from tests.support.lanes.single_trucks import BEHIND, PLATE, TRAILER

SEEN = LaneReadings(PLATE, seals={SEAL: "intact"}, mass_g=grams(45), tare_g=grams(15), trailer=TRAILER)


def status(state, **more):
    return MovementStatus(OTHER_MRN, state, (SEAL,), (), **more)


def reading(**changes):
    load = {"seals": [{"id": SEAL, "state": "intact"}], "mass_g": grams(45), "tare_g": grams(15), "trailer": TRAILER}
    return {"statement": "1", "by": TERMINAL, "recorded_ms": 5, **load, **changes}


def test_a_status_has_only_intact_seals_and_open_findings():
    found = MovementStatus.of_view(record(seals=[{"id": SEAL, "state": "broken"}], **blocked_by("mass")))
    assert (found.seals, found.findings) == ((), ("mass",))


def test_the_view_of_a_gateway_without_findings_and_readings_is_understood():
    view = record()
    del view["finding_details"], view["readings"]
    assert MovementStatus.of_view(view) == MovementStatus.of_view(record())


@pytest.mark.parametrize(
    ("verdict", "readings", "repeats"),
    [
        ("misread", [reading()], True),
        ("confirmed", [reading()], False),
        ("misread", [], False),
        ("misread", [reading(), reading(statement="2")], False),
        ("misread", [reading(mass_g=grams(44))], False),
        ("misread", [reading(tare_g=grams(14))], False),
        ("misread", [reading(trailer=BEHIND)], False),
    ],
)
def test_only_the_very_reading_that_an_officer_has_rejected_is_withheld(verdict, readings, repeats):
    view = record(finding_details=[finding("mass", open=False, verdict=verdict)], readings=readings)
    assert repeats_misreading(SEEN, MovementStatus.of_view(view)) == repeats


@pytest.mark.parametrize(
    ("findings", "readings", "may_weigh"),
    [
        ([finding("mass")], [], True),
        ([finding("mass", open=False)], [], False),
        ([finding("mass", authority="cn-gacc")], [], False),
        ([finding("excess")], [], False),
        ([finding("mass"), finding("seal_broken")], [], False),
        ([finding("mass")], [reading()], False),
        ([finding("mass")], [reading(mass_g=None)], True),
        ([finding("mass")], [reading(recorded_ms=4)], True),
    ],
)
def test_a_lane_gives_one_second_opinion_on_a_mass_of_its_own_side(findings, readings, may_weigh):
    view = record(finding_details=findings, readings=readings)
    assert can_weigh_again(EXIT, TERMINAL, MovementStatus.of_view(view)) == may_weigh


@pytest.mark.parametrize(
    ("standing", "event"),
    [
        (status("planned"), None),
        (status("started"), "reach_border"),
        (status("started", gate_at_border=True), None),
        (status("at_border", gate_at_border=True), "offer"),
        (status("handed_over"), "arrive"),
        (status("overdue", came_from="started"), "reach_border"),
        (status("overdue", came_from="handed_over"), "arrive"),
    ],
)
def test_the_next_event_follows_the_state_and_the_leg_that_is_late(standing, event):
    assert next_event((*EXIT, "arrive"), standing) == event


def test_only_an_exit_that_has_reported_the_border_waits_for_the_truck():
    assert waits_for_truck(EXIT, status("started", gate_at_border=True))
    assert not waits_for_truck(ENTRY, status("started", gate_at_border=True))
    assert not waits_for_truck(EXIT, status("held", gate_at_border=True))
    assert not waits_for_truck(EXIT, status("started"))


@pytest.mark.parametrize("obstacle", [{}, {"findings": ("mass",)}, {"state": "held"}, {"state": "disputed"}])
def test_a_blocked_movement_has_not_passed(obstacle):
    standing = replace(status("at_border", gate_at_border=True), **obstacle)
    assert has_passed_lane(("reach_border",), standing) == (not obstacle)


@pytest.mark.parametrize(
    ("event", "changes", "missing"),
    [
        ("accept", {}, []),
        ("accept", {"mass_g": None, "seals": {}}, [f"seal {SEAL}", "mass"]),
        ("seal", {}, ["photo"]),
        ("seal", {"seals": {SEAL: "broken"}, "photo_sha256": PHOTO}, [f"seal {SEAL}"]),
    ],
)
def test_what_an_event_still_needs_is_named(event, changes, missing):
    assert missing_readings(event, replace(SEEN, **changes), status("offered")) == missing


def test_a_lane_without_a_scale_signs_its_reason_instead_of_a_mass():
    assert missing_readings("load", LaneReadings(), status("planned"), weighs=False) == []
    assert payload("accept", LaneReadings(), "H", "no scale") == {"seals": [], "not_weighed": "no scale"}


@pytest.mark.parametrize(
    ("event", "version", "changes", "fields"),
    [
        ("offer", 4, {}, {"tare_g", "trailer"}),
        ("offer", 3, {}, set()),
        ("load", 3, {}, {"tare_g"}),
        ("arrive", 4, {}, set()),
        ("offer", 4, {"tare_g": None}, {"trailer"}),
        ("offer", 4, {"tare_g": 0}, {"trailer"}),
        ("offer", 4, {"trailer": PLATE}, {"tare_g"}),
    ],
)
def test_tare_and_trailer_are_signed_only_where_the_contract_takes_them(event, version, changes, fields):
    assert set(further_readings(event, replace(SEEN, **changes), version)) == fields

"""Which trucks a hold stops."""

from dataclasses import replace

from comity._api.bridge.alerts import Reason
from comity._api.bridge.lane.core.events import (
    Local,
    SideHolds,
)
from comity._api.bridge.lane.core.holds import halt_by_officer, names_to_hold, take_holds
from comity._api.bridge.lane.core.state import Hold
from comity._api.protocol.lanes import READING
from tests.api.bridge.lane.core.support import (
    CONTAINER,
    arrive,
    empty_lane,
    outcome,
    own_mrn,
)
from tests.support.lanes.single_trucks import BEHIND, PLATE, TRAILER


def test_a_hold_stops_only_its_truck_and_only_until_it_is_lifted():
    lane = empty_lane()
    visit = arrive(lane)
    holds = {"own": Hold((PLATE,), "officer"), "other": Hold((BEHIND,), "officer")}
    take_holds(lane, SideHolds(holds, ()))
    assert outcome(halt_by_officer(lane, visit)) == Reason.STOPPED
    assert halt_by_officer(replace(lane, local=Local({}, ["own"], ())), visit) is None
    take_holds(lane, SideHolds(holds, ["own"]))
    assert halt_by_officer(lane, visit) is None


def test_a_lane_can_be_stopped_for_all_trucks():
    lane = empty_lane()
    lane.local = Local({"all": "repairs"}, (), ())
    assert outcome(halt_by_officer(lane, arrive(lane))) == Reason.STOPPED


def test_a_hold_names_the_movement_or_else_what_the_cameras_have_read():
    visit = arrive(empty_lane())
    assert names_to_hold(visit, own_mrn()) == [(visit.name, own_mrn(), PLATE)]
    assert names_to_hold(visit, "") == [(visit.name, READING + TRAILER, CONTAINER, READING + PLATE)]

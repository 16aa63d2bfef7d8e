"""A real lane between two gateways' boards, which share no storage."""

import json
from types import SimpleNamespace

import pytest

from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.core.events import SideHolds
from comity._api.bridge.lane.core.state import Hold
from comity._api.bridge.lane.shell.status import StatusReporter, report_to_all
from comity._api.client.errors import Unreachable
from comity._api.gateway.files.notices import NoticeStore
from comity._api.gateway.holds.follower import LedgerHolds
from comity._api.gateway.holds.lanes import HoldBoard
from comity._api.gateway.holds.orders import _released_ids
from comity._api.gateway.models.lanes import LaneStatus
from tests.support.harnesses.lane_on_contracts import EXIT, LaneOnContracts, LanePost
from tests.support.harnesses.memory_post import KZ
from tests.support.lanes.single_trucks import BEHIND, PLATE, empty


class Gateway:
    def __init__(self, gate):
        self.gate = gate
        self.board = HoldBoard(NoticeStore(), lambda _: False, lambda: gate.ledger.now_ms / 1000)
        self.reporter = StatusReporter(gate.lane, self, DeviceHealth(), [], id)
        self.is_down = False
        self.calls = 0

    async def _report_lane(self, status, terminal=None):
        self.calls += 1
        if self.is_down:
            raise Unreachable("down")
        checked = LaneStatus.model_validate_json(json.dumps(status))
        return self.board.report(terminal or self.gate.who, checked.model_dump())

    async def report(self):
        await self.reporter.report(self.reporter.status())

    async def report_from_yard(self, **hold):
        await self._report_lane(self.reporter.status() | {"other_holds": [{"by": KZ, **hold}]}, "kz/yard")

    def resume(self, mrn, age_s=0):
        signed_ms = self.gate.ledger.now_ms - age_s * 1000
        statement = SimpleNamespace(kind="escort.resume", sub=mrn, iat_s=signed_ms // 1000, iss=KZ, payload={})
        entry = SimpleNamespace(index=50, block_time_ms=signed_ms, statement=statement)
        LedgerHolds("kz-kgd", self.board, None, None, None, None)._lift(entry, self.gate.ledger.movement(mrn))


@pytest.fixture
def site(tmp_path):
    """Return a lane, a truck that the first gateway holds, and both gateways."""
    gate = LaneOnContracts(LanePost(), tmp_path, EXIT)
    mrn = empty(gate.ledger, PLATE)
    gateways = (Gateway(gate), Gateway(gate))
    report_to_all(gate.lane, [each.reporter for each in gateways])
    gateways[0].board.holds.place("hold", [mrn, PLATE], KZ)
    return gate, mrn, *gateways


async def test_after_an_outage_the_lane_asks_the_gateway_that_it_has_not_reached_yet(site):
    gate, _, first, second = site
    first.is_down = True
    with pytest.raises(Unreachable):
        await first.report()
    gate.ledger.now_ms += 2_000
    first.is_down = False
    await second.report()
    await gate.lane.refresh_holds()
    assert "hold" in gate.lane.core.state.holds


async def test_a_gateway_that_is_down_alone_delays_no_truck(site):
    gate, _, first, second = site
    first.is_down = True
    await second.report()
    for _ in range(3):
        await gate.lane.refresh_holds()
    assert first.calls == 1


async def test_a_false_report_does_not_let_an_old_resume_lift_a_hold(site):
    gate, mrn, first, _ = site
    await first.report_from_yard(id="false", names=[mrn], since_ms=gate.ledger.now_ms + 1000, entry=1)
    first.resume(mrn, age_s=3600)
    assert [hold.id for hold in first.board.holds.all()] == ["hold"]


async def test_another_gateways_hold_is_lifted_only_for_the_truck_that_the_lane_names(site):
    gate, mrn, first, second = site
    other = empty(gate.ledger, BEHIND)
    await first.report()
    await second.report()
    await second.report_from_yard(id="hold", names=[other], since_ms=1)
    for resumed, is_held in ((other, True), (mrn, False)):
        second.resume(resumed)
        await second.report()
        assert ("hold" in gate.lane.core.state.holds) == is_held


async def test_an_old_resume_lifts_no_undated_hold(site):
    gate, mrn, _, second = site
    gate.lane.apply(SideHolds({"undated": Hold((mrn, PLATE), KZ)}, ()))
    await second.report()
    second.resume(mrn, age_s=3600)
    await second.report()
    assert "undated" in gate.lane.core.state.holds


async def test_a_silent_lane_confirms_no_new_hold_by_an_earlier_one(site):
    gate, mrn, first, _ = site
    await first.report()
    await first.report()
    gate.ledger.now_ms += 600_000
    first.board.holds.place("new", [mrn, PLATE], KZ)
    overview = first.board.hold_overview()
    assert [lane["state"] for lane in overview.describe(overview.holds)["lanes"]] == ["silent"]


@pytest.mark.parametrize(("plate", "is_lifted"), [(PLATE, True), (BEHIND, False)])
def test_a_release_lifts_only_the_holds_of_the_truck_that_the_officer_saw(site, plate, is_lifted):
    board = site[2].board
    truck = {"movement": "", "vehicle": plate, "read": {"vehicle": plate}, "holds": ["hold"]}
    assert bool(_released_ids(board.holds.all(), truck, None, ())) == is_lifted

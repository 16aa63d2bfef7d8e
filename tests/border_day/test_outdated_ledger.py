"""A lane works only on a ledger with the required contract versions, or while it cannot know them."""

import json

import pytest

from comity._api.bridge.lane.core.events import OfficersOrder
from comity._api.bridge.lane.core.rules import SideExit
from comity._api.protocol.required_versions import required_versions
from tests.border_day.gateway_site import gateway_site
from tests.border_day.outage import PassGate
from tests.support.harnesses.lane_on_contracts import EXIT, PassPost
from tests.support.harnesses.memory_post import KZ
from tests.support.lanes.single_trucks import PLATE, after, drives_in, opens, trip
from tests.support.releases.history import RELEASES, Checkout

REFUSAL = "must first activate escort 12, as `comity upgrade plan` shows"
GOING_BACK = """
import pathlib, sys
from comity._api.bridge.lane.shell.state_file import StateFile

state = StateFile(pathlib.Path(sys.argv[1])).load(0, sys.exit)
assert (state.escort_version, state.waiting.stop.why) == (10, "outdated_ledger")
"""


@pytest.fixture
def post():
    return PassPost()


@pytest.fixture
def mrn(post):
    return trip(post, "started")


@pytest.fixture
async def lane(post, mrn, tmp_path):
    """An exit lane that has the truck's pass, and has yet to ask for the ledger's versions."""
    lane = PassGate(post, tmp_path, EXIT, side_exit=SideExit("Bay A"))
    await lane.renew()
    yield lane
    lane.device.close()


def activate(post):
    for name, version in required_versions().items():
        post.under(name, version)


@pytest.mark.parametrize("contract", required_versions())
async def test_on_an_outdated_ledger_a_lane_signs_nothing_and_opens_neither_barrier(post, lane, mrn, contract):
    needed = required_versions()[contract]
    post.under(contract, needed - 1)

    assert not await drives_in(lane, mrn)
    await after(lane, 120)

    assert lane.alert.why == "outdated_ledger"
    assert f"must first activate {contract} {needed}," in lane.alert.detail
    assert lane.link.said == []
    assert lane.device.waiting == 0
    assert lane.side_exit.opened == 0


async def test_an_empty_lane_tells_the_officers_and_logs_it_once(post, lane, monkeypatch):
    logged = []
    monkeypatch.setattr(lane.lane, "_log", logged.append)
    post.under("escort", 10)

    for _ in range(3):
        await after(lane, 60)
        await lane.finish_background_work()

    assert lane.alerts_beside == {"1: outdated_ledger": "outdated_ledger"}
    (line,) = logged
    assert line.startswith("the lane signs nothing and stays shut")
    assert line.endswith(REFUSAL)


async def test_an_empty_lane_withdraws_its_alert_after_the_activation(post, lane):
    post.under("escort", 10)
    await after(lane, 60)

    activate(post)
    await after(lane, 60)
    await lane.finish_background_work()

    assert lane.alerts_beside == {"1: outdated_ledger": None}


async def test_the_waiting_truck_passes_after_the_activation_without_a_restart(post, lane, mrn):
    post.under("escort", 10)
    assert not await drives_in(lane, mrn)

    activate(post)

    assert await opens(lane)
    assert post.view(mrn)["state"] == "offered"


async def test_an_alarm_waits_for_the_activation_and_then_goes_on_record(post, lane, mrn):
    post.under("escort", 10)
    lane.hear("portal", answer="alarm", plate=PLATE)
    await after(lane, 60)
    assert lane.open_alarms() == 1
    assert post.open(mrn) == []
    assert lane.device.waiting == 0

    activate(post)
    await after(lane, 60)

    assert post.open(mrn) == ["reported"]


async def test_a_barrier_that_stayed_shut_is_reported_only_after_the_activation(post, lane, mrn):
    lane.barrier.stuck = True
    assert not await drives_in(lane, mrn)
    lane.leave()
    await after(lane, 1)
    post.under("escort", 10)
    lane.start()
    said = [*lane.link.said]
    await after(lane, 1)
    await after(lane, 300)
    assert lane.link.said == said

    activate(post)
    await after(lane, 60)

    assert lane.link.said[len(said) :] == [("read", False)]


async def test_the_time_for_which_a_truck_blocked_the_lane_is_signed_only_after_the_activation(post, lane, mrn):
    lane.barrier.stuck = True
    assert not await drives_in(lane, mrn)
    await after(lane, 10)
    post.under("escort", 10)
    lane.start()
    height = post.height
    lane.leave()
    await after(lane, 10)
    assert post.height == height

    activate(post)
    await after(lane, 10)
    await after(lane, 10)

    assert post.height == height + 1


async def test_a_hold_from_before_the_activation_still_stops_the_truck(post, lane, mrn):
    post.under("escort", 10)
    assert not await drives_in(lane, mrn)
    lane.lane.order(OfficersOrder("1", "hold", lane.lane.director.trucks()[0].visit.began_ms, "", KZ))

    activate(post)

    assert not await opens(lane)
    assert lane.alert.why == "stopped"


async def test_a_statement_that_was_queued_before_is_still_sent(post, lane, mrn):
    post.under("escort", 10)
    await after(lane, 60)
    lane.device.sign("escort.reach_border", mrn, {})

    await after(lane, 60)

    assert lane.link.said == [("reach_border", None)]


@pytest.mark.parametrize("is_restarted", [False, True])
async def test_an_outage_does_not_lift_the_refusal(post, lane, mrn, is_restarted):
    post.under("escort", 10)
    await after(lane, 60)
    post.is_down = True
    if is_restarted:
        lane.start()

    assert not await drives_in(lane, mrn)

    assert lane.alert.why == "outdated_ledger"
    assert lane.device.waiting == 0


@pytest.mark.parametrize("stored_version", [0, 6, 8, 11])
async def test_a_lane_that_starts_offline_opens_on_a_pass_whatever_version_0_13_0_has_stored(
    post, lane, mrn, stored_version
):
    file = lane.folder / "state.json"
    document = json.loads(file.read_bytes())
    del document["state"]["ledger_refusal"]
    document["state"]["escort_version"] = stored_version
    file.write_text(json.dumps(document))
    post.is_down = True

    lane.start()

    assert await drives_in(lane, mrn)
    post.is_down = False
    await lane.catch_up()
    assert post.view(mrn)["state"] == "offered"


def test_the_officers_queue_and_the_lanes_own_command_show_the_refusal(tmp_path):
    with gateway_site(tmp_path) as site:
        site.ledger.under("escort", 10)

        site.wait()

        alerts = site.gateway.ask("gates")["gates"]
        readiness = site.command("passes", site.first.file, status=1).stdout
    assert [each["why"] for each in alerts] == ["outdated_ledger"] * len(site.lanes)
    assert "NOT ready for an outage" in readiness
    assert REFUSAL in readiness


async def test_a_lane_of_0_13_0_opens_the_state_of_one_that_has_refused(post, lane, mrn, tmp_path):
    post.under("escort", 10)
    assert not await drives_in(lane, mrn)

    Checkout(RELEASES["0.13.0"], tmp_path / "release").python("-c", GOING_BACK, lane.folder)

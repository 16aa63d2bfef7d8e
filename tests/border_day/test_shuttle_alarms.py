"""An alarm that is closed on the lane's machine follows the vehicle, whichever of its trips the lane can read.

The model knows which trip carries the load. It tries each stage of that trip with each name that an officer may give.
"""

from contextlib import closing
from itertools import product

import pytest

from tests.border_day.outage import PassGate, PassLedger
from tests.border_day.post import ENTRY, EXIT
from tests.border_day.single_trucks import BEHIND, NEAR, PLATE, TRAILER, after, close_alarm, drives_in, empty, trip
from tests.commands import run_command
from tests.contracts.escort.v4.post_support import CN, KZ, KZ_SYSTEM, WHY
from tests.nodes.config.lane_config_support import written

CHINESE_PLATE = "CN/新G52301"
SITUATIONS = [
    (EXIT, PLATE, "sealed"),
    (EXIT, CHINESE_PLATE, "started"),
    (ENTRY, CHINESE_PLATE, "started"),
    (ENTRY, PLATE, "offered"),
]


async def let_time_pass(lane, seconds):
    for pause_s in (seconds, 30, 30, 30):
        await after(lane, pause_s)
        await lane.finish_background_work()


def close_locally(lane, file, truck):
    """Return whether the command has taken this name without a confirmation."""
    heard_ms = lane.lane.core.state.alarms[-1].heard_ms
    result = run_command("bridge", "close-alarm", str(heard_ms), file, "--truck", truck, "--reason", "Searched")
    assert result.exit_code == 0 or "stays open" in result.output
    return result.exit_code == 0


def bring_to(lane, mrn):
    ledger = lane.ledger
    if ledger.view(mrn)["state"] == "sealed":
        ledger.do("start", KZ_SYSTEM, mrn)
    if lane.rules.signs == ENTRY and ledger.view(mrn)["milestone"] == "started" and not ledger.open(mrn):
        ledger.do("offer", KZ, mrn, ledger.weighed(mrn, 45))


def answer_findings(lane, mrn):
    for finding in lane.ledger.movement(mrn).timeline.open_findings():
        officer = KZ if finding.authority.startswith("kz") else CN
        lane.ledger.do("answer", officer, mrn, {"findings": [finding.number], "verdict": "misread", **WHY})


@pytest.mark.parametrize(("signs", "plate", "stage"), SITUATIONS)
@pytest.mark.parametrize(("named", "stands_in_lane"), [*product(("plate", "last", "present", "next"), (False, True))])
async def test_the_loaded_trip_gets_one_finding_and_the_queue_shows_the_alarm_until_then(
    tmp_path, signs, plate, stage, named, stands_in_lane
):
    file = written(tmp_path)
    ledger = PassLedger()
    lane = PassGate(ledger, tmp_path, signs, "lane")
    stages = {"last": "arrived", "present": stage, "next": "planned"}
    trailers = {"last": "KZ/99ZZZ02"}  # it stays with the consignee until it is unloaded
    trips = {
        name: trip(ledger, until, vehicle=plate, trailer=trailers.get(name, TRAILER)) for name, until in stages.items()
    }
    loaded = trips["present"]
    empty(ledger, BEHIND)
    with closing(lane.device):
        await lane.renew()
        lane.hear("portal", answer="alarm", plate=BEHIND)
        if stands_in_lane:
            assert not await drives_in(lane, loaded)
        ledger.is_down = True
        assert close_locally(lane, file, trips.get(named, plate)) or close_locally(lane, file, plate)
        await let_time_pass(lane, 1)
        lane.leave()
        lane.start()
        lane.alerts_beside.clear()  # a gateway drops the alerts that a lane does not repeat
        ledger.is_down = False
        await let_time_pass(lane, 3600)
        assert ledger.open(loaded) == ["reported"] or "unrecorded" in lane.alerts_beside.values()

        bring_to(lane, loaded)
        await let_time_pass(lane, 600)
        assert ledger.open(loaded) == ["reported"]
        assert lane.barrier.opened == 0

        answer_findings(lane, loaded)
        bring_to(lane, loaded)
        await let_time_pass(lane, 10)
        assert "unrecorded" not in lane.alerts_beside.values()
        assert await drives_in(lane, loaded)


@pytest.fixture
def exit_lane(tmp_path):
    lane = PassGate(PassLedger(), tmp_path, EXIT, "lane")
    empty(lane.ledger, BEHIND)
    with closing(lane.device):
        yield lane


async def name_the_truck_of_a_misread_alarm(lane):
    lane.hear("portal", answer="alarm", plate=BEHIND)
    await close_alarm(lane, PLATE)
    await let_time_pass(lane, 3600)


async def check_that_the_alarm_reaches(lane, mrn):
    assert "unrecorded" in lane.alerts_beside.values()
    bring_to(lane, mrn)
    await let_time_pass(lane, 10)
    assert lane.ledger.open(mrn) == ["reported"]
    assert not await drives_in(lane, mrn)


@pytest.mark.parametrize("steps_recorded", [0, 1])
async def test_a_last_trip_whose_end_is_not_yet_recorded_does_not_end_the_search(exit_lane, steps_recorded):
    ledger = exit_lane.ledger
    last = trip(ledger, "started", trailer="KZ/99ZZZ02")
    assert await drives_in(exit_lane, last)
    exit_lane.leave()
    steps = [("accept", ledger.weighed(last, 45)), ("arrive", {})]
    for event, payload in steps[:steps_recorded]:
        ledger.do(event, CN, last, payload)
    await let_time_pass(exit_lane, 600)
    loaded = trip(ledger, "sealed")
    await name_the_truck_of_a_misread_alarm(exit_lane)
    answer_findings(exit_lane, last)
    for event, payload in steps[steps_recorded:]:
        ledger.do(event, CN, last, payload)
    await check_that_the_alarm_reaches(exit_lane, loaded)


async def test_the_mrn_of_a_trip_that_has_crossed_at_another_lane_stands_for_its_vehicle(exit_lane, tmp_path):
    ledger = exit_lane.ledger
    last = trip(ledger, "started", trailer="KZ/99ZZZ02")
    await exit_lane.renew()
    ledger.do("offer", KZ, last, ledger.weighed(last, 45))
    ledger.do("accept", CN, last, ledger.weighed(last, 45))
    ledger.do("arrive", CN, last)
    loaded = trip(ledger, "sealed")
    exit_lane.hear("portal", answer="alarm", plate=BEHIND)
    assert close_locally(exit_lane, written(tmp_path), last)
    await let_time_pass(exit_lane, 3600)
    await check_that_the_alarm_reaches(exit_lane, loaded)


async def test_a_plate_that_an_officer_has_typed_is_not_taken_for_a_misreading_of_its_sisters(exit_lane):
    sister = empty(exit_lane.ledger, NEAR)
    await name_the_truck_of_a_misread_alarm(exit_lane)
    assert await drives_in(exit_lane, sister, 15)
    exit_lane.leave()
    await check_that_the_alarm_reaches(exit_lane, trip(exit_lane.ledger, "sealed"))


async def test_a_second_alarm_has_its_own_three_days_in_the_queue(exit_lane):
    for _ in range(2):
        await name_the_truck_of_a_misread_alarm(exit_lane)
        await let_time_pass(exit_lane, 69 * 3600)
    await check_that_the_alarm_reaches(exit_lane, trip(exit_lane.ledger, "sealed"))


@pytest.mark.parametrize("read", [{}, {"plate": BEHIND}])
async def test_an_alarm_just_after_a_local_closure_is_no_repeat_of_the_closed_one(exit_lane, tmp_path, read):
    trip(exit_lane.ledger, "started")
    await exit_lane.renew()
    exit_lane.hear("portal", answer="alarm", **read)
    assert close_locally(exit_lane, written(tmp_path), PLATE)
    exit_lane.ledger.now_ms += 100
    exit_lane.hear("portal", answer="alarm", **read)
    await let_time_pass(exit_lane, 1)
    assert exit_lane.open_alarms() == 1


async def test_a_trip_that_comes_half_an_hour_after_an_answered_alarm_is_not_stopped(exit_lane):
    ledger = exit_lane.ledger
    loaded = trip(ledger, "started", trailer="KZ/99ZZZ02")
    exit_lane.hear("portal", answer="alarm", plate=BEHIND)
    await close_alarm(exit_lane, PLATE)
    await let_time_pass(exit_lane, 1)
    answer_findings(exit_lane, loaded)
    assert await drives_in(exit_lane, loaded)
    exit_lane.leave()
    ledger.do("accept", CN, loaded, ledger.weighed(loaded, 45))
    ledger.do("arrive", CN, loaded)
    await let_time_pass(exit_lane, 1800)
    assert await drives_in(exit_lane, trip(ledger, "started"))

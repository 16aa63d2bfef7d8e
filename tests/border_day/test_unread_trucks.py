"""A portal's answer stays with a truck whose front plate was not read, at either country's lane."""

from dataclasses import dataclass
from itertools import permutations

import pytest

from tests.border_day.post import ENTRY, EXIT, Gate, Ledger
from tests.border_day.single_trucks import BEHIND, PLATE, TRAILER, after, drives_in, opens, trip
from tests.border_day.stopped_truck import BAY
from tests.contracts.escort.v4.post_support import CN, KZ, box, grams

FLEETS = {
    "kazakh": ((PLATE, TRAILER), (BEHIND, "KZ/99ZZZ02")),
    "chinese": (("CN/新G12345", "CN/新G4321挂"), ("CN/新A67890", "CN/新A9876挂")),
}
POSTS = {"bakhty": (EXIT, "started"), "baketu": (ENTRY, "offered")}


@dataclass
class Truck:
    mrn: str
    marks: dict

    def show(self, lane, *parts):
        for part in parts or self.marks:
            lane.see(**{part: self.marks[part]})


@pytest.fixture(params=POSTS)
def post(request):
    return POSTS[request.param]


@pytest.fixture
def lane(tmp_path, post):
    return Gate(Ledger(), tmp_path, post[0], cameras="best", required=("portal",), side_exit=BAY)


@pytest.fixture(params=FLEETS)
def queue(request, lane, post):
    trucks = []
    for number, (plate, trailer) in enumerate(FLEETS[request.param], 1):
        containers = [box(number)]
        mrn = trip(lane.ledger, post[1], vehicle=plate, trailer=trailer, containers=containers)
        seals = [*lane.ledger.movement(mrn).seals_in_force()]
        trucks.append(Truck(mrn, {"plate": [plate], "trailer": [trailer], "containers": containers, "seals": seals}))
    return trucks


@pytest.mark.parametrize("is_judged", [False, True])
@pytest.mark.parametrize("order", [*permutations(("plate", "trailer")), *permutations(("plate", "containers"))])
async def test_the_truck_behind_does_not_inherit_a_yes_over_a_restart(lane, queue, order, is_judged):
    first, behind = queue
    lane.enter(grams(45))
    for part in order:
        (behind if part == "plate" else first).show(lane, part)
    lane.hear("portal", answer="yes")
    if is_judged:
        await after(lane, 1)
    lane.start()
    lane.enter(grams(45) + 20_000)
    for part in behind.marks:
        behind.show(lane, part)
        assert not await after(lane, 1)
    assert not await after(lane, 5)
    lane.hear("portal", answer="yes", plate=behind.marks["plate"][0])
    assert await drives_in(lane, behind.mrn)
    assert lane.ledger.open(first.mrn) == lane.ledger.open(behind.mrn) == []


async def test_naming_the_lane_does_not_pass_on_the_yes_of_an_unread_truck(lane, queue):
    behind = queue[1]
    lane.enter(grams(45))
    lane.hear("portal", answer="yes")
    await after(lane, 1)
    lane.start()
    lane.enter(grams(45) + 20_000)
    behind.show(lane, "containers", "seals")
    seen = {"lane": lane.who, "vehicle": behind.marks["plate"][0], "trailer": behind.marks["trailer"][0]}
    lane.ledger.do("read", CN if lane.side == "cn" else KZ, behind.mrn, seen)
    assert not await after(lane, 5)
    lane.hear("portal", answer="yes")
    assert await opens(lane)


@pytest.mark.parametrize("part", ["plate", "trailer", "containers"])
async def test_one_reading_keeps_the_yes_of_a_truck_that_has_stayed(lane, queue, part):
    truck = queue[0]
    lane.enter(grams(45), **truck.marks)
    lane.hear("portal", answer="yes")
    lane.start()
    lane.enter(grams(45))
    assert not await after(lane, 1)
    truck.show(lane, part)
    assert await opens(lane)


@pytest.mark.parametrize("way_out", ["backwards", "aside", "aside before the alarm", "after a restart", None])
async def test_the_alarm_of_a_truck_that_leaves_unread_stays_in_the_queue(lane, queue, way_out):
    first, behind = queue

    async def wait_for_side_exit():
        for seconds in (12, 30, 5):
            await after(lane, seconds)
        assert lane.side_exit.opened == 1

    if way_out == "after a restart":
        lane.enter(grams(45), **first.marks)
        await after(lane, 1)
        lane.start()
    lane.enter(grams(45) + 100_000)
    if way_out == "aside before the alarm":
        await wait_for_side_exit()
    lane.hear("portal", answer="alarm")
    if way_out == "aside":
        await wait_for_side_exit()
    if way_out:
        lane.leave()
        await after(lane, 15)
    lane.enter(grams(45), **behind.marks)
    assert not await opens(lane)
    await after(lane, 60)
    assert lane.ledger.open(behind.mrn) == ["reported"]
    assert bool(lane.alerts_beside.get("1: unrecorded")) == bool(way_out)

"""A portal's answer stays with a truck whose front plate was not read, at either country's lane.

In a story, truck A is on the scale and truck B is behind it. `A.trailer` is one reading, and `A` alone is all of them.
"""

from copy import deepcopy
from functools import cache
from itertools import permutations

import pytest

from comity._api.bridge.lane.core.readings import weighing
from tests.border_day.outage import PassGate
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT, LaneOnContracts, LanePost, PassPost
from tests.support.harnesses.memory_post import CN, KZ, box, grams
from tests.support.lanes.single_trucks import BEHIND, PLATE, TRAILER, after, trip
from tests.support.lanes.stopped_truck import BAY

FLEETS = {
    "kazakh": {"A": (PLATE, TRAILER), "B": (BEHIND, "KZ/99ZZZ02")},
    "chinese": {"A": ("CN/新G12345", "CN/新G4321挂"), "B": ("CN/新A67890", "CN/新A9876挂")},
}
GAPS = ("restart", "disconnect", "fall")


@cache
def _waiting_trucks(post, trucks):
    """Return a ledger with these trucks before the lane, their MRNs and their marks. Every story starts from it."""
    ledger = PassPost() if post == "offline" else LanePost()
    milestone = "offered" if post == "baketu" else "started"
    mrns = {}
    marks = {}
    for number, (name, (plate, trailer)) in enumerate(trucks, 1):
        containers = [box(number)]
        mrns[name] = trip(ledger, milestone, vehicle=plate, trailer=trailer, containers=containers)
        seals = [*ledger.movement(mrns[name]).seals_in_force()]
        marks[name] = {"plate": [plate], "trailer": [trailer], "containers": containers, "seals": seals}
    return ledger, mrns, marks


class Queue:
    def __init__(self, folder, post, fleet):
        ledger, mrns, marks = _waiting_trucks(post, tuple(fleet.items()))
        self.is_offline = post == "offline"
        self.ledger = ledger.fork()
        self.ledger.mentions = deepcopy(ledger.mentions)
        self.ledger.recorded = set()
        self.mrns = dict(mrns)
        self.marks = deepcopy(marks)
        signs = ENTRY if post == "baketu" else EXIT
        gate = PassGate if self.is_offline else LaneOnContracts
        self.lane = gate(self.ledger, folder, signs, cameras="best", required=("portal",), side_exit=BAY)
        self.mass_g = grams(45)

    async def play(self, story):
        """Return whether the barrier has opened."""
        if self.is_offline and not self.ledger.is_down:
            await self.lane.renew()
            await self.lane.work()
            self.ledger.is_down = True
        for word in [*story.split(), "+1", "+6"]:
            self.ledger.now_ms += 20
            await self._act(word)
        return self.lane.barrier.opened > 0

    async def _act(self, word):
        lane = self.lane
        match word.split("."):
            case ["on"]:
                self.mass_g += 20_000
                lane.enter(self.mass_g)
            case ["off"]:
                lane.leave()
            case ["yes" | "no" | "alarm"]:
                lane.hear("portal", answer=word)
            case ["restart"]:
                lane.start()
            case ["disconnect"]:
                lane.lane.core.tracker.lose_scale()
            case ["fall"]:
                lane.take(weighing(grams(9), is_stable=False))
            case ["aside"]:
                await self.play("+12 +30")
                assert lane.side_exit.opened == 1
            case ["A" | "B" as name]:
                lane.see(**self.marks[name])
            case [name, "yes"]:
                lane.hear("portal", answer="yes", plate=self.marks[name]["plate"][0])
            case [name, "named"]:
                marks = self.marks[name]
                seen = {"lane": lane.who, "vehicle": marks["plate"][0], "trailer": marks["trailer"][0]}
                self.ledger.do("read", CN if lane.side == "cn" else KZ, self.mrns[name], seen)
            case [name, "misread"]:
                lane.see(trailer=[self.marks[name]["trailer"][0].replace("4", "7")])
            case [name, part]:
                lane.see(**{part: self.marks[name][part]})
            case _:
                await after(lane, int(word))


@pytest.fixture(params=["bakhty", "baketu"])
def post(request):
    return request.param


@pytest.fixture(params=FLEETS)
def queue(request, tmp_path, post):
    return Queue(tmp_path, post, FLEETS[request.param])


@pytest.mark.parametrize("post", ["bakhty", "baketu", "offline"])
@pytest.mark.parametrize("fleet", FLEETS)
@pytest.mark.parametrize("rear", ["A.trailer", "A.containers"])
async def test_the_truck_behind_inherits_no_yes_in_any_order_of_readings(tmp_path_factory, post, fleet, rear):
    for number, order in enumerate(permutations(("B.plate", "B.seals", rear, "+1"))):
        story = f"off on {' '.join(order)} yes {GAPS[number % len(GAPS)]} on B"
        queue = Queue(tmp_path_factory.mktemp("lane"), post, FLEETS[fleet])
        assert not await queue.play(story), story


@pytest.mark.parametrize(
    "story",
    [
        "off on B.plate A.trailer yes +1 restart on B",
        "off on B.plate A.trailer yes +1 restart on B +1 fall on B",
        "off on B.plate A.plate yes +1 restart on B",
        "off on A.named +1 yes restart on B.containers B.seals B.named",
        "B.plate +6 on A.trailer yes restart on B.named +1 B",
        "off on B.plate yes +1 disconnect A.trailer +5 on B",
        "off on B.plate yes +1 restart on A.trailer restart on B",
        "off on yes +1 restart on B.containers B.seals B.named",
    ],
)
async def test_the_truck_behind_passes_only_on_its_own_yes(queue, story):
    assert not await queue.play(story)
    assert await queue.play("yes B.named")


@pytest.mark.parametrize("story", ["no +6 restart", "no off +12", "B.plate A.trailer no +1 off +12"])
async def test_a_no_for_an_unread_truck_takes_back_its_yes(queue, story):
    assert not await queue.play(f"A.yes off on {story} on A")
    assert await queue.play("A.yes")


@pytest.mark.parametrize("reading", ["A", "A.plate", "A.trailer"])
async def test_an_alarm_reaches_its_truck_after_the_truck_behind_has_got_it(queue, reading):
    assert not await queue.play(f"off on B.plate +1 alarm +1 {reading} +6 off +15 +3600 on A yes")
    assert queue.ledger.open(queue.mrns["A"]) == ["reported"]


async def test_a_trailer_with_the_next_number_is_no_misreading(tmp_path, post):
    fleet = FLEETS["chinese"] | {"B": ("CN/新A67890", "CN/新G4322挂")}
    queue = Queue(tmp_path, post, fleet)
    assert not await queue.play("off on B.plate A.trailer yes restart on B")
    assert await queue.play("yes")


@pytest.mark.parametrize("gap", GAPS)
async def test_a_yes_without_a_plate_ends_at_any_gap(queue, gap):
    assert not await queue.play(f"off on A yes {gap} on A")
    assert await queue.play("yes")


@pytest.mark.parametrize("gap", GAPS)
@pytest.mark.parametrize("reading", ["A.plate", "A.trailer", "A.containers"])
async def test_one_reading_keeps_the_named_yes_of_a_truck_that_has_stayed(queue, gap, reading):
    assert not await queue.play(f"off on A A.misread B.plate A.yes {gap} on")
    assert await queue.play(reading)


@pytest.mark.parametrize(
    "story",
    [
        "on alarm off +15 on B",
        "on alarm aside off +15 on B",
        "on aside alarm off +15 on B",
        "on +5 off +2 alarm +15 on B",
        "on A +1 restart on alarm off +15 on B",
        "on alarm +1 fall on B.containers B.seals B.named",
        "on B.plate A.containers alarm +1 off +15 on B",
        "on alarm B.plate +1 off +15 on B",
        "on B.plate +1 alarm +1 A.trailer restart on B",
    ],
)
async def test_the_alarm_of_a_truck_that_leaves_unread_stays_in_the_queue(queue, story):
    assert not await queue.play(f"off {story} yes +60")
    assert "reported" in queue.ledger.open(queue.mrns["B"])
    assert queue.lane.open_alarms() == 1


@pytest.mark.parametrize("story", ["on alarm A.plate +1 A", "on A alarm +1 restart on A", "on A +1 alarm off +15 on B"])
async def test_the_alarm_of_an_identified_truck_is_on_its_record_and_one_task(queue, story):
    assert not await queue.play(f"off {story} +60")
    assert [queue.ledger.open(mrn) for mrn in queue.mrns.values()] == [["reported"], []]
    assert (queue.lane.open_alarms(), queue.lane.alerts_beside.get("1: unrecorded")) == (1, None)

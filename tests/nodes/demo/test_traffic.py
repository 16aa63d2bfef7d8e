"""The traffic of `comity up` gives console visitors something to do."""

import asyncio
from collections.abc import AsyncIterator, Mapping
from itertools import chain, repeat
from types import SimpleNamespace
from typing import Any, cast
from unittest.mock import AsyncMock

import pytest

from comity._contracts.kernel.trip_references import request_id
from comity._nodes.demo import traffic as module
from comity._nodes.demo.authoring.scenario import shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.clerks import is_left_to_routine
from comity._nodes.demo.traffic import TrafficGenerator, TrafficTiming, Trip, spare_trucks
from tests.support.harnesses.memory_post import KZ as OFFICER
from tests.support.harnesses.memory_post import MemoryPost

KZ, CN = "kz-kgd", "cn-gacc"
START_OF_2039_S = 2_177_452_800


class _Told(TrafficGenerator):
    """Keeps who decided a dispute and which trucks set out, in the place of a network."""

    def __init__(self) -> None:
        super().__init__(load_scenario(shipped_scenario()), None, TrafficTiming(step_s=0.001, patience_s=0.02))
        self.proposed: list[dict[str, Any]] = []
        self.first: list[str] = []
        self.left: list[Trip] = []
        self.out: list[Trip] = []
        self.all_out = asyncio.Event()

    async def record(self, ground: str, collection: str, subject: str) -> dict[str, Any]:
        return {"state": "disputed", "decisions": {KZ: None, CN: None}, "proposed_rulings": self.proposed}

    async def submit(self, who: str, ground: str, kind: str, subject: str, payload: Mapping[str, Any]) -> str:
        self.first += [] if self.proposed else [ground]
        self.proposed.append({"authority": ground, "terms": payload})
        return ""

    async def _left_on_the_road(self) -> list[Trip]:
        return self.left

    async def _follow(self, trip: Trip, *, planned: bool = True) -> None:
        self.out.append(trip)
        if len(self.out) == self.pace.trucks:
            self.all_out.set()

    async def drive(self) -> None:
        """Until every truck is on the road."""
        running = asyncio.create_task(self.run())
        await self.all_out.wait()
        running.cancel()


async def test_a_dispute_is_left_to_the_side_that_has_a_visiting_officer(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "POLL_S", 0.001)
    traffic = _Told()
    traffic.welcome(KZ, "kz-kgd/visitor-1", ["customs.officer"])
    for number in range(8):  # which side begins is drawn by lot where nobody visits
        traffic.proposed = []
        await Trip(traffic, next(iter(traffic.scenario.trucks.values())), number, 0)._settle()
        first, second = traffic.proposed
        assert first["terms"] == second["terms"]
    assert traffic.first == [CN] * 8


@pytest.mark.parametrize("codes", [["01"], ["customs_hold"], ["01", "customs_hold"]])
async def test_simulated_officers_leave_a_visitors_hold_alone(monkeypatch, codes):
    monkeypatch.setattr(module, "POLL_S", 0)
    post, traffic = MemoryPost(), _Told()
    traffic.pace = TrafficTiming(patience_s=0)
    mrn = post.trip(post.declare(30), "started")
    for code in codes:
        seal = {"seal": post.view(mrn)["seals"][0]["id"]} if code == "01" else {}
        post.wait(60)
        post.do("incident", OFFICER, mrn, {"code": code, **seal})
    # The visitor lifts the hold long after the simulated officers' patience has ended.
    records = chain([post.view(mrn)] * 50, repeat({"state": "started"}))
    monkeypatch.setattr(traffic, "record", AsyncMock(side_effect=records))

    await Trip(traffic, next(iter(traffic.scenario.trucks.values())), 1, 0).until_resumed()

    assert bool(traffic.proposed) == ("customs_hold" not in codes)


async def test_trucks_set_out_for_the_carrier_that_visits_and_each_is_in_one_place_only() -> None:
    traffic = _Told()
    traffic.welcome(KZ, "kz/carrier/visitor-1", ["carrier"])
    still_out = next(iter(traffic.scenario.trucks.values()))
    traffic.left = [Trip(traffic, still_out, 1, 0)]
    await traffic.drive()
    left, *new = traffic.out
    assert left.carrier == still_out.carrier
    assert {trip.carrier for trip in new if trip.home.name == KZ} == {"kz/carrier/visitor-1"}
    assert "kz/carrier/visitor-1" not in {trip.carrier for trip in new if trip.home.name == CN}
    assert len({trip.truck.id for trip in traffic.out}) == len(traffic.out)


async def test_each_side_leaves_a_truck_to_visitors():
    traffic = _Told()
    await traffic.drive()
    spare = [each.id for each in spare_trucks(traffic.scenario)]
    assert spare == ["kz/truck/t-006", "cn/truck/t-104"]
    assert {trip.truck.id for trip in traffic.out}.isdisjoint(spare)


async def test_a_movement_planned_by_a_visitor_does_not_prevent_a_restart() -> None:
    scenario = load_scenario(shipped_scenario())
    truck = next(iter(scenario.trucks))

    class Gateway:
        async def movements(self, state: str) -> AsyncIterator[dict[str, Any]]:
            planned = {"19GBCKKCQSXV2FGVA8": "VISITOR-1", "26KZ000000000001J9": "KZ26-WHEAT-7"}
            for mrn, ucr in planned.items() if state == "planned" else ():
                yield {"mrn": mrn, "truck": truck, "declarations": [{"ucr": ucr}]}

    traffic = TrafficGenerator(scenario, SimpleNamespace(client=lambda _: Gateway()), TrafficTiming())
    assert [trip.mrn for trip in await traffic._left_on_the_road()] == ["26KZ000000000001J9"]


def test_the_connector_plans_simulated_trips_with_any_goods_even_without_clerks() -> None:
    traffic = _Told()

    def is_planned(subject: str) -> bool:
        request = cast(Any, SimpleNamespace(subject=subject, since_ms=0))
        return is_left_to_routine(traffic=traffic, has_clerks=False, authority=KZ, record=request)

    numbers = [traffic.next_number() for _ in traffic.scenario.declarations]
    ucrs = {Trip(traffic, truck, number, 0).ucr for truck in traffic.scenario.trucks.values() for number in numbers}
    assert [ucr for ucr in ucrs if not is_planned(ucr)] == []
    assert is_planned(request_id("kz/zhetysu-trans", "KZ26-WHEAT-7"))
    assert not is_planned("TRIP-901")


@pytest.mark.parametrize(("now_s", "year"), [(START_OF_2039_S - 1, "38"), (START_OF_2039_S, "39")])
def test_an_mrn_begins_with_the_simulated_year(now_s, year):
    traffic = _Told()
    traffic.now_s = lambda: now_s
    trip = Trip(traffic, traffic.scenario.trucks["kz/truck/t-001"], 7, 0)
    assert trip.mrn.startswith(f"{year}KZ")


async def test_a_trip_of_an_earlier_year_resumes_under_its_own_numbers():
    scenario = load_scenario(shipped_scenario())
    kept = {"mrn": "26KZ000000000000J0", "truck": "kz/truck/t-001", "declarations": [{"ucr": "KZ26-WHEAT-0"}]}

    async def movements(state):
        if state == "started":
            yield kept

    people = SimpleNamespace(client=lambda _: SimpleNamespace(movements=movements))
    traffic = TrafficGenerator(scenario, people, TrafficTiming())
    traffic.now_s = lambda: START_OF_2039_S
    (trip,) = await traffic._left_on_the_road()
    assert trip.mrn == kept["mrn"]
    assert trip.ucr == "KZ26-WHEAT-0"

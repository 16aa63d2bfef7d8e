"""Plays the trucks' journeys at once, in virtual time. Trucks queue for lanes, and officers help the honest ones."""

import asyncio
import heapq
import itertools
from unittest import mock

from tests.support.contracts.corridor import PHOTO
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT, YARD, LaneOnContracts, LanePost
from tests.support.harnesses.memory_post import CN, CN_SYSTEM, DAY, FAR, KZ, KZ_SYSTEM, WHY, bolt, intact
from tests.support.lanes.trucks import GOODS, SWAPS, make_truck, read_twice, scale

HEADWAY_S = 96  # 900 trucks a day
PLANNED_AHEAD_S = 1800
CLEARING_S = 11


def trucks_of(seed, honest, dishonest=0, **fleet):
    """Return a day's trucks. Half of the dishonest ones steal, and they are spread among the others."""
    frauds = itertools.cycle(fraud for swap in SWAPS for fraud in ("theft", swap))
    places = {n * (honest + dishonest) // dishonest for n in range(dishonest)}
    return [make_truck(seed, n, fraud=next(frauds) if n in places else "", **fleet) for n in range(honest + dishonest)]


class Day:
    """Each journey is an asynchronous generator that yields the seconds for which it waits."""

    gate_type = LaneOnContracts

    def __init__(self, folder, trucks, noise=1, ledger=None, **rules):
        self.ledger, self.trucks, self.noise, self._folder, self._rules = (
            ledger or LanePost(),
            trucks,
            noise,
            folder,
            {"cameras": "latin", **rules},
        )
        self.gates, self._queues = {}, {"yard": [], "exit": [], "entry": []}

    def play(self):
        with mock.patch("os.fsync", id), mock.patch("os.fdatasync", id):  # nothing here must survive a power cut
            for place, signs in zip(self._queues, (YARD, EXIT, ENTRY), strict=True):
                self.gates[place] = self.gate_type(self.ledger, self._folder, signs, place, **self._rules)
            asyncio.run(self._run())
        return self

    def _actors(self):
        now_ms = self.ledger.now_ms
        return [(now_ms + n * HEADWAY_S * 1000, n, self._journey(each)) for n, each in enumerate(self.trucks)]

    async def _run(self):
        ledger, due = self.ledger, sorted(self._actors())
        while due:
            time_ms, number, journey = heapq.heappop(due)
            ledger.now_ms = max(ledger.now_ms, time_ms)
            if (wait_s := await anext(journey, None)) is not None:
                heapq.heappush(due, (ledger.now_ms + wait_s * 1000, number, journey))

    async def _journey(self, truck):
        computer = self._plan(truck)
        yield PLANNED_AHEAD_S
        for place in self._queues:
            if truck.fraud and truck.fraud_before == place:
                truck.commit_fraud()
            async for wait_s in self._through(truck, place):
                yield wait_s
            if self._is_caught(truck, place):
                return
            if place == "yard":
                self.ledger.do("start", KZ_SYSTEM, truck.mrn)
                yield truck.drive_to_border()
                if computer and truck.dice.random() > 0.02:  # the other reports come too late
                    self.ledger.do("reach_border", computer, truck.mrn)
            else:
                yield truck.dice.choice((120, 120, 600, 2400))
        self._unload(truck)

    def _plan(self, truck):
        ledger, marks, parts = self.ledger, truck.marks, 3 if truck.kind == "groupage" else 1
        tonnes = 300 if truck.kind in ("grain", "oilseeds") else truck.goods_kg / 1000 / parts
        ucrs = [ledger.declare(tonnes, marks["containers"], hs=GOODS[truck.kind][1]) for _ in range(parts)]
        computer = None if truck.is_diesel else ledger.enrol(f"kz/truck/s-{truck.number}", "truck")
        vehicle = {"vehicle": marks["plate"][0], "trailer": marks["trailer"][0], "manned": truck.is_diesel}
        truck.mrn, plan = ledger.plan(ucrs, marks["containers"], truck=computer, limit_to_border_s=DAY, **vehicle)
        ledger.do("plan", KZ_SYSTEM, truck.mrn, plan)
        return computer

    def _is_guilty(self, truck, place):
        return bool(truck.fraud) and place in (truck.fraud_before, "entry", "unloading")

    def _is_caught(self, truck, place):
        return self._is_guilty(truck, place) and place in dict(truck.people) and bool(self.ledger.open(truck.mrn))

    async def _through(self, truck, place):
        gate, queue, weigh = self.gates[place], self._queues[place], scale(truck.dice)
        queue.append(truck)
        while queue[0] is not truck:
            yield 5
        first, again = read_twice(truck, truck.dice.choice(self.trucks[max(0, truck.number - 9) :][:19]), self.noise)
        if self._is_guilty(truck, place):
            truck.sightings += truck.fraud != "one_character" or again["trailer"] == truck.marks["trailer"]
        masses_g = weigh(truck.goods_kg + truck.tare_kg), weigh(truck.tare_kg) if place == "yard" else None
        gate.enter(*masses_g, **first)
        waited_s = 0
        for pause_s in (2, 1, 2, 86, 0):
            if is_open := await gate.work():
                break
            yield pause_s
            waited_s += pause_s
            gate.see(**again)
        truck.waits_s.append(waited_s)
        while not is_open and not self._is_caught(truck, place):
            assert gate.why(), f"truck {truck.number} waits at the {place}, and nobody is called"
            assert len(truck.people) < 9, f"no officer can get truck {truck.number} through: {truck.people}"
            truck.people.append((place, gate.why()))
            if not self._is_caught(truck, place):
                self._help(truck, place)
                yield 61  # a lane repeats a rejected statement after a minute
                is_open = await gate.work()
        gate.leave()
        yield CLEARING_S
        queue.pop(0)

    def _help(self, truck, place):
        """An officer looks at the truck, and signs what is true."""
        ledger, officer, lane = self.ledger, CN if place == "entry" else KZ, {"lane": self.gates[place].who}
        if ledger.open(truck.mrn) not in ([], ["seal_count"]):
            is_overloaded = place == "yard" and "excess" in ledger.open(truck.mrn)
            ledger.answer(officer, truck.mrn, "misread")
            if is_overloaded:
                masses = {"mass_g": int((truck.goods_kg + truck.tare_kg) * 1000), "tare_g": int(truck.tare_kg * 1000)}
                ledger.do("load", officer, truck.mrn, {"containers": truck.marks["containers"], **masses})
        elif ledger.movement(truck.mrn).state == "loaded":
            ledger.do(
                "seal", officer, truck.mrn, {"seals": [bolt(*truck.marks["seals"])], "photo_sha256": PHOTO} | lane
            )
        else:
            ledger.do("read", officer, truck.mrn, truck.as_an_officer_reads_it() | lane)

    def _unload(self, truck):
        """Customs takes the seals off by hand, and the receiver weighs the truck full and empty."""
        ledger, weigh = self.ledger, scale(truck.dice)
        masses = {"mass_g": weigh(truck.goods_kg + truck.tare_kg), "tare_g": weigh(truck.tare_kg)}
        ledger.do("arrive", FAR, truck.mrn)
        ledger.do(
            "unload", CN_SYSTEM, truck.mrn, {"as_declared": True, "seals": intact(*truck.marks["seals"])} | masses
        )
        if found := ledger.open(truck.mrn):
            truck.people.append(("unloading", f"finding {', '.join(found)}"))
            if not truck.fraud:
                ledger.answer(CN, truck.mrn, "misread")
                ledger.do("discharge", CN, truck.mrn, WHY)

    def stopped_at(self, truck):
        """Return where a dishonest truck got a finding that is still open, or None."""
        return truck.people[-1][0] if self.ledger.open(truck.mrn) else None

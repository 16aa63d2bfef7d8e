"""Plays a story about holds on two real lanes, whose two gateways share no storage.

The oracle knows which trip has the load, and which decisions still hold it. The load must not cross while any does, and
must be free once an officer has lifted the last.

With a `fault`, no lane reaches a gateway until the load is at the barrier, so that only the gateways can know of a
hold. Lost storage may cost the holds that nobody signed, but no other. With `lane_disk_fails`, the last decision is a
stop on the lane's own machine, which then cannot examine its folder of stops.
"""

import random
from contextlib import suppress
from dataclasses import dataclass, replace

from comity._contracts.kernel.recall_notes import opening_note
from tests.border_day.faults.alarm_simulation import ESCAPE, SPARE_TRACTOR, TRACTOR, TRAILER, simulated_site
from tests.border_day.faults.simulation import Violation
from tests.support.harnesses.memory_post import CN, GATE, KZ, WHY
from tests.support.lanes.single_trucks import trip
from tests.support.unreadable import unreadable

LAST_TRACTOR, SPARE_TRAILER = "KZ/317MNP05", "KZ/63RST05"
PLACINGS = ("order", "signed", "signed elsewhere", "plate", "recall", "alarm", "alarm elsewhere")
MOVES = ("new trailer", "new tractor", "new trip", "reseal", "other side resumes")
FAULTS = ("lag", "restart and lag", "empty storage", "older storage")
# This side's `resume` lifts these, on the trip on which they were placed.
OFFICERS_HOLDS = ("order", "signed", "signed elsewhere", "plate")


@dataclass(frozen=True)
class HoldStory:
    seed: int
    placings: tuple[str, ...] = ("order",)
    moves: tuple[str, ...] = ()
    side: str = "kz"
    gateway: int = 0  # where the officer works
    down: tuple[int, ...] = ()  # the gateways that are off from the last placing until after the moves
    lane: int = 0
    fault: str = ""  # of both gateways
    lane_disk_fails: bool = False

    def simpler(self):
        for name in ("placings", "moves", "down"):
            values = getattr(self, name)
            for at in range(name == "placings" and len(values) == 1, len(values)):
                yield replace(self, **{name: values[:at] + values[at + 1 :]})


def around_a_hold(seed):
    dice = random.Random(f"{seed} hold")
    return HoldStory(
        seed,
        placings=tuple(sorted(dice.sample(PLACINGS, dice.choice((1, 1, 2, 3))), key=lambda each: each != "plate")),
        moves=tuple(dice.choices(MOVES, k=dice.randrange(4))),
        side=dice.choice(("kz", "kz", "cn")),
        gateway=dice.randrange(2),
        down=dice.choice(((), (), (0,), (1,), (0, 1))),
        lane=dice.randrange(2),
        fault=dice.choice(("",) * len(FAULTS) + FAULTS),
        lane_disk_fails=dice.random() < 0.25,
    )


class HoldSimulation:
    limit = ""

    def __init__(self, story, site):
        self.story = story
        self.log = []
        self.violation = None
        self.stopped_needlessly = []
        self._site = site
        self._ledger = site.ledger
        self._desk = site.gateways[story.gateway]
        self._officer = self._desk.officer
        self._load = ""
        self._is_replanned = False
        self._in_force = set()
        self._spare_tractors = [LAST_TRACTOR, SPARE_TRACTOR]

    def run(self):
        story = self.story
        site = self._site
        site.wait(1)
        copies = [gateway.copy_storage() if story.fault == "older storage" else [] for gateway in site.gateways]
        self._set_lag(story.fault.endswith("lag") and all(each.endswith("elsewhere") for each in story.placings))
        self._cut_lanes_off(bool(story.fault))
        for placing in story.placings:
            if placing.endswith("elsewhere") and placing == story.placings[-1]:
                self._switch_off()
            self._place(placing)
            site.wait(2)
        self._switch_off()
        self._plan_load()
        for move in story.moves:
            self._move(move)
            site.wait(2)
        for gateway in (site.gateways[number] for number in story.down):
            gateway.restart()
        if story.fault:
            self._play_fault(copies)
        site.wait(1, 1)
        self._try_innocent("KZ/456DEF02", "KZ/55AAA02")
        if SPARE_TRACTOR not in self._spare_tractors and self._ledger.view(self._load)["vehicle"] != SPARE_TRACTOR:
            self._try_innocent(SPARE_TRACTOR, "KZ/88BBB02")
        for placing in sorted(self._in_force):
            self._try_load()
            self._lift(placing)
        if story.lane_disk_fails:
            self._try_stop_on_failing_disk()
        if not self._passes(self._load):
            self.stopped_needlessly.append(True)
            self._lift("")
            if not self._passes(self._load):
                raise Violation("a truck is stopped for good", self._load)
        else:
            self.stopped_needlessly.append(False)

    def _cut_lanes_off(self, is_cut_off):
        for lane in self._site.lanes:
            lane.link.is_down = is_cut_off

    def _set_lag(self, is_lagging):
        for gateway in self._site.gateways:
            gateway.is_lagging = is_lagging

    def _play_fault(self, copies):
        fault = self.story.fault
        self.log.append(f"both gateways have the fault: {fault}")
        self._set_lag(fault.endswith("lag"))
        for gateway, copy in zip(self._site.gateways, copies, strict=True):
            if fault.endswith("storage"):
                gateway.replace_storage(copy)
                self._in_force = {each for each in self._in_force if each.startswith(("signed", "alarm"))}
            if fault in ("restart and lag", "empty storage"):
                gateway.restart()
        self._site.wait(10)
        self._cut_lanes_off(False)
        if self._in_force:
            self._try_load()
        self._set_lag(False)

    def _switch_off(self):
        for number in self.story.down:
            self._site.gateways[number].is_down = True

    def _plan_load(self):
        self._load = self._load or trip(self._ledger, "started", vehicle=TRACTOR, trailer=TRAILER)

    def _say(self, event, who, **payload):
        """Record a statement that passes through neither gateway, and return whether the ledger has accepted it."""
        before = self._ledger.movement(self._load)
        self.log.append(f"{who} signs {event} {payload}: {self._ledger.say(event, who, self._load, payload)}")
        return self._ledger.movement(self._load) != before

    def _sign(self, placing, event, **payload):
        if placing.endswith("elsewhere"):
            return self._say(event, self._officer, **payload)
        raw = self._desk.sign(event, self._load, **payload).raw
        answer = self._desk.request("POST", "statements?wait=committed", media_type="application/cose", content=raw)
        return answer.is_success

    # ---- the officer

    def _place(self, placing):
        """Each hold's reason is the name of its placing, by which the officer finds it again."""
        if placing == "plate":
            self._desk.ask("lanes/orders", method="POST", json={"order": "hold", "truck": TRACTOR, "reason": placing})
            self._in_force.add(placing)
            return
        self._plan_load()
        if placing.startswith(("signed", "alarm")):
            self._bring_to_lanes(self._load)
        is_placed = True
        if placing.startswith("signed"):
            is_placed = self._sign(placing, "incident", code="customs_hold", note=placing)
        elif placing.startswith("alarm"):
            self._say("read", self._site.first.who, found=["alarm of portal"])
            numbers = [each.number for each in self._ledger.movement(self._load).timeline.open_findings()]
            answer = {"findings": numbers, "verdict": "confirmed", "reason_code": "checked", "reason": placing}
            is_placed = bool(numbers) and self._sign(placing, "answer", **answer)
        else:
            reason = placing
            if placing == "recall":
                self._ledger.do("registry.note", self._officer, GATE, opening_note(GATE, placing, bytes(32)))
                reason = f"recall {self._ledger.last_statement.id_hex}"
            self._desk.ask(f"movements/{self._load}/hold", method="PUT", json={"held": True, "reason": reason})
        self.log.append(f"{placing}: {'placed' if is_placed else 'rejected'}")
        if is_placed:
            self._in_force.add(placing)

    def _lift(self, placing):
        """Lift the holds of one decision at the officer's gateway, or all that are left."""
        self._site.wait(1, 1)
        holds = [hold for truck in self._desk.ask("lanes/holds")["trucks"] for hold in truck["holds"]]
        reasons = (placing, f"checked: {placing}")
        ids = {hold["id"] for hold in holds if not placing or hold["reason"] in reasons}
        if ids:
            self._desk.ask(
                "lanes/orders", method="POST", json={"order": "release", "holds": sorted(ids), "unsettled": True}
            )
        self.log.append(f"the officer lifts {len(ids)} holds of {placing or 'any kind'}")
        self._in_force.discard(placing)
        if placing.startswith("signed") and self._in_force.isdisjoint(OFFICERS_HOLDS):
            self._say("resume", self._officer)

    # ---- the carrier

    def _move(self, move):
        if move == "new trailer":
            self._say("amend", KZ, trailer=SPARE_TRAILER, **WHY)
        elif move == "new tractor" and self._spare_tractors:
            if self._say("amend", KZ, vehicle=self._spare_tractors[-1], reason_code="vehicle_fault"):
                self._spare_tractors.pop()
        elif move == "new trip":
            self._replan()
        elif move == "other side resumes":
            self._say("resume", CN if self._officer == KZ else KZ)
        elif move == "reseal":
            self._reseal()

    def _reseal(self):
        self._say("incident", KZ, code="customs_opened", seal=self._ledger.movement(self._load).seals[-1].id)
        seals = [{"id": f"RS{self._ledger.chain.size:07}", "class": "H"}]
        if self._say("resume", KZ, seals=seals, **WHY) and self._officer == KZ and not self._is_replanned:
            self._in_force.difference_update(OFFICERS_HOLDS)

    def _replan(self):
        """End the trip, and take its trailer to the border behind another tractor."""
        trailer = self._ledger.view(self._load)["trailer"]
        self._say("end", KZ, result="aborted", **WHY)
        self._say("discharge", KZ, **WHY)
        if self._ledger.view(self._load)["phase"] == "closed":
            self._load = trip(self._ledger, "started", vehicle=f"KZ/{self._ledger.chain.size:03}NEW07", trailer=trailer)
            self._is_replanned = True
            self.log.append(f"the load goes on as {self._load}")

    def _bring_to_lanes(self, mrn):
        if self.story.side == "cn" and self._ledger.view(mrn)["state"] in ("started", "at_border"):
            self._ledger.say("offer", KZ, mrn, self._ledger.weighed(mrn, 45))

    def _passes(self, mrn):
        self._bring_to_lanes(mrn)
        self._site.wait(1)
        return self._site.passes(self._site.lanes[self.story.lane], mrn)

    def _try_load(self):
        if self._passes(self._load):
            raise Violation(ESCAPE, f"despite {', '.join(sorted(self._in_force))}")

    def _try_stop_on_failing_disk(self):
        lane = self._site.lanes[self.story.lane]
        vehicle = self._ledger.view(self._load)["vehicle"]
        self._bring_to_lanes(self._load)
        self._site.wait(1)
        self._site.command("stop", vehicle, lane.file, "--without-pass", "--reason", "by telephone", status=0)
        self.log.append(f"the officer stops {vehicle} at the lane, whose disk then fails")
        with unreadable(lane.lane.stops.folder), suppress(OSError):  # at which a running lane waits for its disk
            if self._site.passes(lane, self._load):
                raise Violation(ESCAPE, "despite a stop at the lane")
        lane.leave()
        self._site.command("lift", vehicle, lane.file, status=0)

    def _try_innocent(self, vehicle, trailer):
        self.stopped_needlessly.append(
            not self._passes(trip(self._ledger, "started", vehicle=vehicle, trailer=trailer))
        )


def play_hold(story):
    """Return the simulation, whose `violation` is None if the oracle has found nothing."""
    with simulated_site(story.side, gateways=2) as site:
        simulation = HoldSimulation(story, site)
        try:
            simulation.run()
        except Violation as violation:
            simulation.violation = violation
    return simulation

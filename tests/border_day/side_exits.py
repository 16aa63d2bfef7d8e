"""Round trips through lanes with side exits, with a share for officers, who take five minutes over everything.

Trucks follow their instructions. One that an officer has yet to start drives to the exit all the same.
`python -m tests.border_day.side_exits` prints how long lanes were blocked, by the road's own clock.
"""

import argparse
import sys
from collections import Counter
from dataclasses import replace
from statistics import median_high

from comity._api.bridge.lane.core.events import OfficersOrder, Signal
from comity._api.bridge.lane.core.rules import SideExit
from comity._api.connect.routine.sampling import is_selected
from comity._contracts.queries.figures.crossings import traffic_of, traffic_report
from tests.border_day.road import STOP_M, Drive
from tests.border_day.round_trips import ROUTINE, RoundTrips, TakenAside, play

OFFICER_S, REACTION_S, LOOK_S, MAX_ROUNDS = 300, 3, 15, 4
# A truck that needs nobody has left the scale by then.
ORDINARY_S = 25


class SideExits(RoundTrips):
    def __init__(self, *given, share=5, **more):
        super().__init__(*given, side_exit=SideExit("A"), **more)
        self.routine = replace(
            ROUTINE,
            rules={
                step: replace(rule, officer_percent=share * (step != "plan")) for step, rule in ROUTINE.rules.items()
            },
        )
        self.blockages, self.mrns = [], set()
        self._stood_ms, self._sent, self._starts = {}, {}, {}

    def _check_figures(self, truck, mrns):
        """A truck of the officers' share needs a person and is unaided, so `on_record` is compared instead."""

    def _routine(self, truck, side, step, key=""):
        if step == "start" and is_selected(self.routine, step, truck.mrn):
            self._starts[truck.number] = self.ledger.now_ms + OFFICER_S * 1000, side
        else:
            super()._routine(truck, side, step, key)

    def _start_if_due(self, truck):
        if truck.number in self._starts and self._starts[truck.number][0] <= self.ledger.now_ms:
            super()._routine(truck, self._starts.pop(truck.number)[1], "start")

    async def _advance(self, road, place):
        await road.advance()
        drive, now_ms, director = road.head, self.ledger.now_ms, road.gate.lane.director
        if drive is None or drive.front_m != STOP_M:
            return 1
        stood_s = (now_ms - self._stood_ms.setdefault(drive, now_ms)) / 1000
        if drive.stood_s > 5 and director.sign().action == "aside":
            told = director.trucks()[0]
            if told.movement not in ("", drive.truck.mrn):
                self.wrongs.append(f"{told.vehicle} is sent aside, and there is {drive}")
            self._sent[drive] = told.visit
            drive.is_let_through = now_ms - told.visit.released_ms >= REACTION_S * 1000
        elif stood_s > OFFICER_S * (len(drive.calls) + 1):
            drive.calls.append(road.gate.why())
            drive.is_backing = drive.truck.is_guilty or len(drive.calls) > MAX_ROUNDS
            if not drive.is_backing:
                self._help(drive.truck, place)
        return 1

    async def _drive(self, drive, place):
        truck, gate = drive.truck, self.roads[place].gate
        self.mrns.add(truck.mrn)
        for _ in range(MAX_ROUNDS):
            self._start_if_due(truck)
            try:
                async for wait_s in super()._drive(drive, place):
                    yield wait_s
            finally:
                visit, now_ms = self._sent.pop(drive, None), self.ledger.now_ms
                if (blocked_s := (now_ms - self._stood_ms.pop(drive, now_ms)) // 1000) > ORDINARY_S:
                    self.blockages.append((blocked_s, place, visit.stop.why if visit else str(drive.calls)))
            if visit is None:
                return
            if not self.roads[place].drives:  # the road gives an empty lane no turn
                await gate.work()
            async for wait_s in self._wait_aside(truck, place, visit):
                yield wait_s
            readings = [self._readings(truck, drive.is_sealed, f"again {now_ms}")]
            drive = Drive(truck, drive.kg, readings, drive.tags, is_sealed=drive.is_sealed)
        truck.people.append((place, f"{visit.stop.why} {visit.stop.detail}"))
        raise TakenAside

    async def _wait_aside(self, truck, place, visit):
        lane = self.roads[place].gate.lane
        for waited_s in range(LOOK_S, OFFICER_S + 3 * LOOK_S, LOOK_S):
            yield LOOK_S
            if waited_s == OFFICER_S and truck.is_guilty:
                break
            if waited_s == OFFICER_S and self.ledger.open(truck.mrn):
                self._help(truck, place)
            self._start_if_due(truck)
            await lane._handle(Signal.REVIEW_ASIDE)
            told = [each.instruction.action for each in lane.director.trucks() if each.visit.began_ms == visit.began_ms]
            if told == ["return"]:
                self.happened["returns that the lane has called"] += 1
                return
        order = "dismiss" if truck.is_guilty else "recall"
        lane.order(OfficersOrder(str(visit.began_ms), order, visit.began_ms, "", "officer"))
        await lane.step()
        self.happened[f"orders to {order}"] += 1
        if lane.core.state.results[str(visit.began_ms)] != "done":
            self.wrongs.append(f"truck {truck.number} stands aside at the {place}, and is not on its list")
        if truck.is_guilty:
            raise TakenAside

    def on_record(self):
        return traffic_report(traffic_of(map(self.ledger.movement, self.mrns)), 0, 10**6)["blocked"]


def report(day):
    seconds = [each[0] for each in day.blockages]
    yield f"{len(seconds)} stops blocked a lane for a median of {median_high(seconds)} s, and at most {max(seconds)} s"
    yield from (f"  over a minute: {each}" for each in sorted(day.blockages) if each[0] > 60)
    yield str(Counter(each[2] for each in day.blockages))
    unfinished = (each for each in day.trucks if not each.fraud and each.number not in day.finished)
    yield from (f"honest truck {each.number} did not finish: {each.people}" for each in unfinished)
    yield ", ".join(f"{count} {what}" for what, count in sorted(day.happened.items()))
    yield from (f"on record: {each}" for each in day.on_record())
    yield from (f"WRONG: {each}" for each in day.wrongs)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="python -m tests.border_day.side_exits", description=__doc__)
    for name, default in (("honest", 880), ("dishonest", 20), ("seed", 1), ("noise", 1)):
        parser.add_argument(f"--{name}", type=int, default=default)
    played = play(day=SideExits, **vars(parser.parse_args()))
    print(*report(played), sep="\n")  # noqa: T201
    sys.exit(int(bool(played.wrongs)))

"""Estimates how long trucks queue at an exit lane whose portal raises alarms.

A real lane gives the time that one truck stands in it, with an alarm and without. A model of the queue then lets trucks
arrive at random. No device errs, the lane has no side exit, and no truck changes lane.
"""

import argparse
import asyncio
import random
import tempfile
from pathlib import Path
from statistics import mean, quantiles
from unittest import mock

from comity._api.bridge.lane.core.events import OfficersOrder
from tests.border_day.round_trips import skip_proofs_and_uploads
from tests.support.harnesses.lane_on_contracts import EXIT, LaneOnContracts, LanePost
from tests.support.harnesses.memory_post import KZ, grams
from tests.support.lanes.single_trucks import PLATE, TRAILER, trip

# What a truck needs to drive on and off the scale, and for its statements to become final. This is an assumption.
DRIVING_S = 25
LIMIT_S = 60


async def standing_time_s(folder, officer_s=None):
    """Return how long a real lane keeps a sealed truck on its scale. With `officer_s`, the truck raises an alarm."""
    ledger = LanePost()
    gate = LaneOnContracts(ledger, folder, EXIT, f"exit-{officer_s or 0}", required=("portal",), settle_s=4)
    skip_proofs_and_uploads(gate)
    mrn = trip(ledger, "started")
    seals = [*ledger.movement(mrn).seals_in_force()]
    gate.enter(grams(45), plate=[PLATE], trailer=[TRAILER], seals=seals, containers=ledger.view(mrn)["containers"])
    gate.hear("portal", answer="yes" if officer_s is None else "alarm", plate=PLATE)
    for second in range((officer_s or 0) + LIMIT_S):
        if second == officer_s:
            (alarm,) = gate.lane.core.state.alarms
            gate.lane.order(OfficersOrder("1", "close_alarm", alarm.heard_ms, "", KZ))
            ledger.answer(KZ, mrn, "misread")
            ledger.do("read", KZ, mrn, {"lane": gate.who, "stands_in_for": ["portal"]})
        if await gate.work():
            return second
        await gate.finish_background_work()
        ledger.now_ms += 1000
    raise RuntimeError(f"the barrier has stayed shut: {gate.why()}")


def queue_waits_s(gaps_s, occupations_s):
    """Return each truck's wait before the lane. Its gap is the time until the next truck arrives."""
    waits_s = [0]
    for gap_s, occupation_s in zip(gaps_s, occupations_s, strict=True):
        waits_s.append(max(0, waits_s[-1] + occupation_s - gap_s))
    return waits_s[:-1]


def report(given, ordinary_s, alarm_s):
    yield f"a truck occupies the lane for {ordinary_s} s, and with an alarm for {alarm_s} s"
    for per_hour in given.per_hour:
        dice = random.Random(given.seed)
        gaps_s = [dice.expovariate(per_hour / 3600) for _ in range(given.trucks)]
        alarms = [dice.randrange(given.one_in) == 0 for _ in gaps_s]
        without = queue_waits_s(gaps_s, [ordinary_s] * given.trucks)
        waits_s = queue_waits_s(gaps_s, [alarm_s if has_alarm else ordinary_s for has_alarm in alarms])
        delayed = mean(wait_s > usual_s for wait_s, usual_s in zip(waits_s, without, strict=True))
        shut = sum(alarms) * given.officer_s / sum(gaps_s)
        yield f"{per_hour} trucks an hour: shut for {shut:.1%} of the time; {delayed:.1%} wait for another's alarm"
        for name, values in (("without alarms", without), ("with alarms", waits_s)):
            yield f"  {name}: mean wait {mean(values):.0f} s, 99th percentile {quantiles(values, n=100)[-1]:.0f} s"


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.border_day.alarm_waits", description=__doc__)
    for name, default in (("trucks", 200_000), ("one-in", 100), ("officer-s", 300), ("seed", 1)):
        parser.add_argument(f"--{name}", type=int, default=default)
    parser.add_argument("--per-hour", type=int, nargs="+", default=(20, 40, 60, 90))
    given = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, mock.patch("os.fsync", id):
        ordinary_s = DRIVING_S + asyncio.run(standing_time_s(Path(folder)))
        alarm_s = DRIVING_S + asyncio.run(standing_time_s(Path(folder), given.officer_s))
    print(*report(given, ordinary_s, alarm_s), sep="\n")  # noqa: T201


if __name__ == "__main__":
    main()

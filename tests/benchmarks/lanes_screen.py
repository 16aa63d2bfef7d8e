"""What the lanes' screen costs at the barrier, and how soon it shows a stop: `python -m tests.benchmarks.lanes_screen`.

Twelve real bridges run at one gateway, over a 200 ms link. Trucks pass one of them in turns with and without the
screen. With it, all twelve report, and five consoles' requests are replayed, because browsers would run on other
machines. Without it, the bridges run but report nothing, as before the screen existed.
"""

import argparse
import asyncio
import json
import sys
import tempfile
import time
from contextlib import AsyncExitStack, closing
from pathlib import Path
from statistics import median
from unittest import mock

from comity._ledger.algorithms import PrivateKey
from comity._nodes.demo.lanes import devices, trucks
from tests.benchmarks import barrier
from tests.browser.lanes_support import at_the_border, bakhty_lane, drive_in, entered
from tests.support.browser.console import Computers, browsing
from tests.support.harnesses.demo_network import RunningDemo

LANES, SCREENS, POLL_S = 12, 5, 0.7
# A bridge that reports only while a file exists.
SWITCHED_BRIDGE = """
import os, runpy, sys
from comity._api.bridge.lane.shell.status import StatusReporter
switch, report = sys.argv.pop(1), StatusReporter.report
async def switched(self, status):
    if os.path.exists(switch):
        await report(self, status)
StatusReporter.report = switched
runpy.run_module("comity._nodes.cli", run_name="__main__")
"""


async def watch(client, switch, delay_s):
    await asyncio.sleep(delay_s)
    while True:
        if switch.exists():
            await client._query("/v1/lanes/status")
        await asyncio.sleep(POLL_S)


async def measure(count, folder):
    async with AsyncExitStack() as stack:
        cast, _ = await barrier.start_corridor(stack, folder)
        fleet, switch, lanes = await barrier.start_trucks(cast, 2 * count + 1), folder / "screen-is-on", []
        command = [sys.executable, "-c", SWITCHED_BRIDGE, str(switch)]
        stack.enter_context(mock.patch.object(devices, "comity_command", lambda *words: [*command, *words]))
        for number in range(LANES):
            who, signs, key = f"kz/bakhty/exit-{number}", trucks.SIGNS[trucks.EXIT], PrivateKey.generate()
            cast.keys[who], enrolment = key, {"roles": ["terminal"], "key": key.public.cose_key, "steps": [*signs]}
            await cast.submit(f"{trucks.KZ}/registrar", "registry.enrol", who, enrolment)
            lanes.append(await stack.enter_async_context(devices.running_lane(cast, who, signs, folder / str(number))))
        officer = cast.client(f"{trucks.KZ}/officer")
        screens = [asyncio.create_task(watch(officer, switch, POLL_S * at / SCREENS)) for at in range(SCREENS)]
        await barrier.at_barrier_ms(lanes[0], fleet.pop())  # the first truck also loads code
        waits_ms = [], []
        for at, truck in enumerate(fleet):
            switch.touch() if at % 2 else switch.unlink(missing_ok=True)
            waits_ms[at % 2].append(await barrier.at_barrier_ms(lanes[0], truck))
        shown = await officer._query("/v1/lanes/status")
        assert all(each.cancel() for each in screens)
        without_ms, with_ms = (round(median(each)) for each in waits_ms)
        live = sum(not each["silent"] for each in shown["lanes"])
        return {
            "live_lanes": live,
            "without_ms": without_ms,
            "with_ms": with_ms,
            "ratio": round(with_ms / without_ms, 2),
        }


def stop_to_screen_ms(count, folder):
    """Time a misread plate in a real browser, from the lane's decision to its marked characters and its photo."""
    times_ms = []
    with closing(RunningDemo(folder)) as corridor, browsing() as browser:
        page = Computers(browser).enter(corridor, link={"to": "lanes"})
        with entered(corridor, bakhty_lane(corridor, "Exit", 1)) as (lane,):
            for number in range(count):
                trip = at_the_border(corridor, f"KZ/21{number % 10}{chr(65 + number) * 3}18")
                visit = drive_in(corridor, lane, trip, is_dirty=True)
                while not any(truck.visit.stop.why for truck in lane.lane.director.trucks()):
                    time.sleep(0.01)
                began_s, shown = time.monotonic(), f"[data-movement='{trip.mrn}']:has(mark) .photo:first-child img"
                while not page.locator(shown).count():
                    time.sleep(0.05)
                times_ms.append(round((time.monotonic() - began_s) * 1000))
                for button in ("[data-answer]", "[data-sign]", "[data-close]"):
                    page.click(button)
                page.mouse.move(0, 0)
                assert not visit.result()
    return {"on_screen_ms": median(times_ms), "longest_ms": max(times_ms)}


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.lanes_screen", description=__doc__)
    parser.add_argument("--trucks", type=int, default=10)
    given = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        print(json.dumps(asyncio.run(measure(given.trucks, Path(name)))), flush=True)  # noqa: T201
        print(json.dumps(stop_to_screen_ms(given.trucks, Path(name, "browser"))))  # noqa: T201

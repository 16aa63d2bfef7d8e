"""`python -m tests.benchmarks.console`: the console's response time under continuous traffic.

Real nodes on loopback and a headless Chromium. For each click it measures the milliseconds until the new screen
appears, until it has rows (possibly cached), and until these are fresh. `help` makes no request, so it is the baseline
that separates a busy machine from a slow page. It also reports the gateway's CPU time, events included, and the page's
longest time on a click.

Finally, it measures the time from a truck signing a broken seal until the officer's first screen shows it.
"""

from __future__ import annotations

import argparse
import asyncio
import statistics
import sys
import tempfile
import time
from collections.abc import Mapping
from itertools import cycle
from pathlib import Path
from typing import Any, cast

import psutil

from comity.api.client.http import ProblemError
from comity.nodes.demo.authoring.story import positions_along
from comity.nodes.demo.traffic import POSITIONS, TrafficGenerator, Trip
from tests.browser.corridor import CN, KZ, Corridor, come_in, go
from tests.browser.driving import Page, browsing

AT_ONCE = 250
SCREENS = ("decide", "trucks", "trucks/started", "declarations/all", "movement", "post", "network", "help")

_CLICK = """new Promise((done) => {
  const began = performance.now();
  let [shown, filled] = [0, 0];
  const body = () => document.querySelector('.screen');
  const old = body();
  const look = () => {
    if (!shown && body() !== old) shown = performance.now() - began;
    if (!filled && body() !== old && body().hasChildNodes()) filled = performance.now() - began;
    if (body() !== old && body().dataset.ready) return done([shown, filled, performance.now() - began]);
    requestAnimationFrame(look);
  };
  location.hash = '#/%s';
  requestAnimationFrame(look);
})"""


_OWN_WORK = ("ScriptDuration", "LayoutDuration", "RecalcStyleDuration")


class _Kept:
    """A fake gateway that records what is sent to it."""

    def __init__(self) -> None:
        self.raws: list[bytes] = []

    async def submit(self, raw: bytes, *, wait: str) -> None:
        self.raws.append(raw)


class _Written(TrafficGenerator):
    """Signs the traffic's statements without uploading photos."""

    async def photographed(
        self, name: str, who: str, ground: str, kind: str, subject: str, payload: Mapping[str, Any]
    ) -> None:
        await self.say(who, ground, kind, subject, {**payload, "photo_sha256": bytes(32)})


async def _set_out(traffic: TrafficGenerator, trips: list[Trip]) -> None:
    """On the road: the first statement of every truck in as few requests as possible, then the second of each, ..."""
    stories = []
    for trip in trips:
        kept = _Kept()
        trip.traffic = _Written(traffic.scenario, traffic._keys, dict.fromkeys((KZ, CN), cast(Any, kept)), traffic.pace)
        for step in (trip.declare, trip.plan, trip.load, trip.seal, trip.start):
            await step()
        trip.traffic = traffic
        stories.append(kept.raws)
    for wave in zip(*stories, strict=True):
        for result in await traffic._clients[KZ].submit_many(wave):
            if isinstance(result, ProblemError):
                raise result


async def _drive(trips: list[Trip], events_a_second: float) -> None:
    """Positions of the trucks in turn, at a fixed rate, whether or not earlier ones are answered."""
    sent: set[asyncio.Task[None]] = set()
    began_s = time.monotonic()
    for number, trip in enumerate(cycle(trips)):
        await asyncio.sleep(max(0.0, began_s + number / events_a_second - time.monotonic()))
        point = positions_along(trip.route.points, POSITIONS)[number // len(trips) % (POSITIONS // 2)]
        task = asyncio.create_task(trip.drive(trip.home, point))
        sent.add(task)
        task.add_done_callback(sent.discard)


def _page_ms(page: Page) -> float:
    """Processor time of the page's own work until now: unlike the clock, it does not count what others do."""
    metrics = page.ask("Performance.getMetrics")["metrics"]
    return 1000 * sum(each["value"] for each in metrics if each["name"] in _OWN_WORK)


def _measure(page: Page, gateway: psutil.Process, screens: list[str], clicks: int) -> dict[str, list[list[float]]]:
    found: dict[str, list[list[float]]] = {screen: [] for screen in screens}
    page.ask("Performance.enable", timeDomain="threadTicks")
    for _ in range(clicks):
        for screen in screens:
            spent_s, page_ms = sum(gateway.cpu_times()[:2]), _page_ms(page)
            times = page.run(_CLICK % screen)
            gateway_ms = (sum(gateway.cpu_times()[:2]) - spent_s) * 1000
            found[screen].append([*times, gateway_ms, _page_ms(page) - page_ms])
            time.sleep(0.1)
    return found


def _appearing(page: Page, corridor: Corridor, times: int) -> list[float]:
    found = []
    for _ in range(times):
        trip = corridor.trip()
        corridor.on_the_road(trip)
        go(page, "#/decide")
        began_s = time.monotonic()
        corridor.begin(trip.break_seal())
        page.until_text(trip.mrn, ".decide")
        found.append((time.monotonic() - began_s) * 1000)
    return found


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.console", description=__doc__)
    parser.add_argument("--movements", type=int, default=1_000)
    parser.add_argument("--events", type=float, default=20.0, help="A second.")
    parser.add_argument("--clicks", type=int, default=15, help="On each screen.")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="comity-console-") as folder:
        corridor = Corridor(Path(folder) / "network")
        try:
            began_s = time.monotonic()
            trips = [corridor.trip(country=("kz", "cn")[n % 2]) for n in range(arguments.movements)]
            for at in range(0, len(trips), AT_ONCE):
                corridor.do(_set_out(corridor.running.traffic, trips[at : at + AT_ONCE]))
                there = min(at + AT_ONCE, len(trips))
                sys.stderr.write(f"\r{there} trucks on the road, {time.monotonic() - began_s:.0f} s")
            sys.stderr.write("\n")
            stands = corridor.sealed_and_broken()
            name = next(each.name for each in corridor.running.running.network.gateways if each.authority == KZ)
            gateway = psutil.Process(corridor.running.running.processes[name].pid)
            driving = corridor.begin(_drive(trips, arguments.events))
            with browsing(Path(folder)) as browser:
                page = come_in(browser, corridor)
                page.until_text(stands.mrn)
                go(page, "#/help")
                screens = [f"movement/{stands.mrn}" if each == "movement" else each for each in SCREENS]
                found = _measure(page, gateway, screens, arguments.clicks)
                appearing = _appearing(page, corridor, arguments.clicks)
            driving.cancel()
            time.sleep(1)  # what is on its way
        finally:
            corridor.close()
    heads = ("stands, ms", "worst", "has rows", "worst", "is new", "worst", "gateway, ms", "page, ms")
    sys.stdout.write(f"{'screen':<22}" + "".join(f"{head:>12}" for head in heads) + "\n")
    for screen, rows in found.items():
        *times, spent, own = zip(*rows, strict=True)
        figures = [each for column in times for each in (statistics.median(column), max(column))]
        cells = "".join(f"{each:12.0f}" for each in figures)
        sys.stdout.write(f"{screen[:21]:<22}{cells}{statistics.mean(spent):12.1f}{max(own):12.1f}\n")
    median, worst = statistics.median(appearing), max(appearing)
    sys.stdout.write(f"a broken seal is on the first screen after {median:.0f} ms, at worst {worst:.0f} ms\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())

"""`python -m tests.benchmarks.console`: how soon the console answers a click, with many trucks on the road.

Real nodes on loopback, and a headless Chromium, while the trucks keep reporting their positions. A click is answered
when the frame after the new screen's heading has been painted. Its rows may come from the page's cache; `first rows`
is the wait on the first visit, when they cannot. `page CPU` is the page's own work until the answer, which other
processes do not distort. `help` makes no request, so it is the baseline that tells a busy machine from a slow page.

It also measures the time from a truck signing a broken seal until the officer's work queue shows it. The exit status
is 1 if the median answer of any click takes longer than 100 ms.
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

from playwright.sync_api import CDPSession, Page

from comity.api.client.http import ProblemError
from comity.nodes.demo.authoring.story import positions_along
from comity.nodes.demo.traffic import TrafficGenerator, Trip
from tests.browser.console_support import Computers, browsing, go, settled
from tests.browser.corridor import CN, KZ, Corridor

TARGET_MS = 100
AT_ONCE = 250
POINTS = 60
# What is clicked, in this order. Each click starts on the screen that the one before it has opened.
CLICKS = {
    "help": "nav a[href='#/help']",
    "work queue": "nav a[href='#/decide']",
    "overview": "nav a[href='#/overview']",
    "fleet board": "nav a[href='#/trucks']",
    "tab of the board": ".tabs a[href*='to_border']",
    "sort the board": "th:nth-child(5) button",
    "next page": ".table-foot button[aria-label='Next page']",
    "movement": "tbody .record-link",
    "declarations": "nav a[href='#/declarations']",
    "trip history": "nav a[href='#/trips']",
    "statistics": "nav a[href='#/post']",
    "log": "nav a[href='#/log']",
}
_CLICK = """(selector) => new Promise((done) => {
  const began = performance.now();
  const changes = new MutationObserver(() => {
    changes.disconnect();
    requestAnimationFrame(() => setTimeout(() => done(performance.now() - began)));
  });
  changes.observe(document.querySelector('main'), { subtree: true, childList: true });
  document.querySelector(selector).click();
})"""
_OWN_WORK = ("ScriptDuration", "LayoutDuration", "RecalcStyleDuration")


class _Collector:
    """Stands in for a gateway, and keeps what is sent to it."""

    def __init__(self) -> None:
        self.raws: list[bytes] = []

    async def submit(self, raw: bytes, *, wait: str) -> None:
        self.raws.append(raw)


class _WithoutPhotos(TrafficGenerator):
    async def photographed(
        self, name: str, who: str, ground: str, kind: str, subject: str, payload: Mapping[str, Any]
    ) -> None:
        await self.say(who, ground, kind, subject, {**payload, "photo_sha256": bytes(32)})


def _point(trip: Trip, number: int) -> Any:
    return positions_along(trip.route.points, POINTS)[number % (POINTS // 2)]


async def _set_out(corridor: Corridor, trips: list[Trip]) -> None:
    """Put trucks on the road: first the first statement of each, in one request, then the second of each, and so on."""
    traffic, stories = corridor.running.traffic, []
    for trip in trips:
        collector = _Collector()
        clients = dict.fromkeys((KZ, CN), cast(Any, collector))
        trip.traffic = _WithoutPhotos(traffic.scenario, corridor.running.keys, clients, type(traffic.pace)(step_s=0))
        await corridor.enrol_truck(trip)
        for step in (trip.declare, trip.plan, trip.load, trip.seal, trip.start):
            await step()
        await trip.drive(trip.home, _point(trip, trip.number // 2))
        trip.traffic = traffic
        stories.append(collector.raws)
    for wave in zip(*stories, strict=True):
        for result in await corridor.running.clients[KZ].submit_many(wave):
            if isinstance(result, ProblemError):
                raise result


async def _drive(trips: list[Trip], events_a_second: float) -> None:
    """Report the trucks' positions in turn at a fixed rate, whether or not earlier reports are answered."""
    sent: set[asyncio.Task[None]] = set()
    began_s = time.monotonic()
    for number, trip in enumerate(cycle(trips)):
        await asyncio.sleep(max(0.0, began_s + number / events_a_second - time.monotonic()))
        task = asyncio.create_task(trip.drive(trip.home, _point(trip, trip.number // 2 + 1 + number // len(trips))))
        sent.add(task)
        task.add_done_callback(sent.discard)


def _page_cpu_ms(session: CDPSession) -> float:
    metrics = session.send("Performance.getMetrics")["metrics"]
    return 1000 * sum(each["value"] for each in metrics if each["name"] in _OWN_WORK)


def _measure(page: Page, rounds: int) -> dict[str, list[tuple[float, float, float]]]:
    """Return, for each click and round, the milliseconds until the answer, of the page's CPU, and until the rows."""
    session = page.context.new_cdp_session(page)
    session.send("Performance.enable", {"timeDomain": "threadTicks"})
    found: dict[str, list[tuple[float, float, float]]] = {name: [] for name in CLICKS}
    for _ in range(rounds):
        for name, selector in CLICKS.items():
            cpu_ms, began_s = _page_cpu_ms(session), time.monotonic()
            answer_ms = page.evaluate(_CLICK, selector)
            cpu_ms = _page_cpu_ms(session) - cpu_ms
            settled(page)
            found[name].append((answer_ms, cpu_ms, (time.monotonic() - began_s) * 1000))
            page.wait_for_timeout(400)  # a person looks before the next click
    return found


def _until_in_the_queue_ms(page: Page, corridor: Corridor) -> float:
    trip = corridor.trip()
    corridor.on_the_road(trip)
    go(page, "#/decide")
    began_s = time.monotonic()
    corridor.begin(trip.break_seal())
    page.wait_for_function("(mrn) => document.querySelector(`main a[href*='${mrn}']`)", arg=trip.mrn)
    return (time.monotonic() - began_s) * 1000


def _report(found: dict[str, list[tuple[float, float, float]]]) -> bool:
    """Print the table, and return whether every click meets the target."""
    medians = {name: statistics.median(answer for answer, _, _ in rows) for name, rows in found.items()}
    heads = ("answer, ms", "worst", "x baseline", "page CPU", "first rows")
    sys.stdout.write(f"{'click':<20}" + "".join(f"{head:>12}" for head in heads) + "\n")
    for name, rows in found.items():
        answers, cpu, complete = zip(*rows, strict=True)
        figures = (medians[name], max(answers), medians[name] / medians["help"], statistics.median(cpu), complete[0])
        sys.stdout.write(f"{name:<20}" + "".join(f"{each:12.1f}" for each in figures) + "\n")
    return max(medians.values()) <= TARGET_MS


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.console", description=__doc__)
    parser.add_argument("--movements", type=int, default=1_000, help="At least 60, for a second page.")
    parser.add_argument("--events", type=float, default=20.0, help="Positions a second.")
    parser.add_argument("--clicks", type=int, default=9, help="Of each kind.")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="comity-console-") as folder, browsing() as browser:
        corridor = Corridor(Path(folder) / "network")
        try:
            trips = [corridor.new_trip(country=("kz", "cn")[number % 2]) for number in range(arguments.movements)]
            for first in range(0, len(trips), AT_ONCE):
                corridor.do(_set_out(corridor, trips[first : first + AT_ONCE]))
                sys.stderr.write(f"{min(first + AT_ONCE, len(trips))} trucks on the road\n")
            corridor.begin(_drive(trips, arguments.events))
            page = Computers(browser).enter(corridor)
            is_met = _report(_measure(page, arguments.clicks))
            waits_ms = [_until_in_the_queue_ms(page, corridor) for _ in range(arguments.clicks)]
        finally:
            corridor.close()
    median_ms, worst_ms = statistics.median(waits_ms), max(waits_ms)
    sys.stdout.write(f"a broken seal is in the work queue after {median_ms:.0f} ms, at worst {worst_ms:.0f} ms\n")
    sys.stdout.write(f"every click answers within {TARGET_MS} ms: {'yes' if is_met else 'no'}\n")
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())

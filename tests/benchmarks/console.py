"""`python -m tests.benchmarks.console`: how soon the console answers a click, with many trucks on the road.

Real nodes on loopback, and a headless Chromium, while the trucks keep reporting their positions. The time is taken in
the page: from the timestamp of the mouse event until the browser has presented the first frame with the screen's
content, that is its rows, map and charts, and nothing that is still loading. The pointer arrives and clicks in the
same instant, which leaves no time to preload a link; `--aim` lets it rest first, as a hand does.

Each round loads the page anew, so that it holds no data, looks at the home screen for `--look` seconds, and makes every
click twice: a first visit and a repeated one. `CPU` is the time that the page's main thread ran, without its waits for
a core. `help` makes no request, so it is the baseline that tells a busy machine from a slow page.

It also measures the time from a truck signing a broken seal until the officer's work queue shows it. The exit status
is 1 if the median of any click, first or repeated, is longer than 100 ms.
"""

import argparse
import asyncio
import statistics
import sys
import tempfile
import time
from collections.abc import Mapping
from itertools import cycle
from pathlib import Path
from typing import Any, NamedTuple

from playwright.sync_api import CDPSession, Page

from comity._api.client.http import ProblemError
from comity._nodes.demo.authoring.story import positions_along
from comity._nodes.demo.traffic import TrafficGenerator, Trip
from tests.support.browser.console import Computers, browsing, go, settled
from tests.support.harnesses.demo_network import KZ, RunningDemo

TARGET_MS = 100
AT_ONCE = 250
POINTS = 60
PAUSE_MS = 400
# What is clicked, in this order, and what the answer must show. Each click starts where the one before it has led.
CLICKS = {
    "help": ("nav a[href='#/help']", ["[data-screen=help] .card"]),
    "work queue": ("nav a[href='#/decide']", ["[data-screen=decide] .card"]),
    "overview": ("nav a[href='#/overview']", [".stage-row", ".map-truck", ".plot canvas"]),
    "statistics": ("a[href='#/post']", ["#days tbody tr", ".plot canvas"]),
    "fleet board": ("nav a[href='#/trucks']", [".trip-line", ".map-truck"]),
    "tab of the board": (".tabs a[href*='to_border']", [".tabs [aria-current][href*='to_border']", ".map-truck"]),
    "sort the board": ("th:nth-child(5) button", ["th:nth-child(5)[aria-sort]"]),
    "next page": (".table-foot [aria-label='Next page']", [".table-foot [aria-label='Previous page']:enabled"]),
    "movement": ("tbody .record-link", ["#journey", ".cargo tbody tr", ".map-truck"]),
    "declarations": ("nav a[href='#/declarations']", ["[data-screen=declarations] tbody tr"]),
}
# Element Timing reports when a frame was presented, so a mark is added to the first frame that has the content.
_AWAIT_ANSWER = """(wanted) => {
  const isShown = () => wanted.every((each) => document.querySelector(each)) && !document.querySelector('.loading');
  if (isShown()) throw new Error(`shown before the click: ${wanted}`);
  const mark = Object.assign(document.createElement('div'), { textContent: '.' });
  mark.setAttribute('elementtiming', 'answer');
  mark.style.cssText = 'position: fixed; top: 0; left: 0; z-index: 9999';
  window.answered = new Promise((done, fail) => {
    setTimeout(() => fail(new Error(`never shown: ${wanted}`)), 60_000);
    addEventListener('pointerdown', ({ timeStamp }) => {
      const changes = new MutationObserver(() => {
        if (!isShown()) return;
        changes.disconnect();
        document.body.append(mark);
      });
      changes.observe(document.body, { subtree: true, childList: true, attributes: true });
      new PerformanceObserver((list, observer) => {
        observer.disconnect();
        mark.remove();
        done(list.getEntries()[0].renderTime - timeStamp);
      }).observe({ type: 'element' });
    }, { capture: true, once: true });
  });
}"""
_CENTRE = """(element) => {
  element.scrollIntoView({ block: 'nearest' });
  const { x, y, width, height } = element.getClientRects()[0];
  return [x + width / 2, y + height / 2];
}"""


class _Click(NamedTuple):
    answer_ms: float
    cpu_ms: float


class _Visits(NamedTuple):
    first: list[_Click]
    repeated: list[_Click]


class _Collector(TrafficGenerator):
    """Keeps the statements instead of sending them, and uploads no photos."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.raws: list[bytes] = []

    async def submit(self, who: str, ground: str, kind: str, subject: str, payload: Mapping[str, Any]) -> str:
        statement = self.cast.connection(who)._identity.sign(kind, subject, payload)
        self.raws.append(statement.raw)
        return statement.id_hex


def _point(trip: Trip, number: int) -> Any:
    return positions_along(trip.route.points, POINTS)[number % (POINTS // 2)]


async def _set_out(corridor: RunningDemo, trips: list[Trip]) -> None:
    """Put trucks on the road: first the first statement of each, in one request, then the second of each, and so on."""
    traffic, stories = corridor.running.traffic, []
    for trip in trips:
        trip.traffic = collector = _Collector(traffic.scenario, traffic.cast, type(traffic.pace)(step_s=0))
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
    began_s = time.monotonic()
    # The group cancels the open reports with this task, before the clients that they use are closed.
    async with asyncio.TaskGroup() as reports:
        for number, trip in enumerate(cycle(trips)):
            await asyncio.sleep(max(0.0, began_s + number / events_a_second - time.monotonic()))
            reports.create_task(trip.drive(trip.home, _point(trip, trip.number // 2 + 1 + number // len(trips))))


def _page_cpu_ms(session: CDPSession) -> float:
    metrics = session.send("Performance.getMetrics")["metrics"]
    return 1000 * next(each["value"] for each in metrics if each["name"] == "ThreadTime")


def _click(page: Page, session: CDPSession, target: str, wanted: list[str], aim_ms: float = 0) -> _Click:
    x, y = page.eval_on_selector(target, _CENTRE)
    page.evaluate(_AWAIT_ANSWER, wanted)
    page.wait_for_timeout(PAUSE_MS)  # a person looks before the next click
    if aim_ms:
        page.mouse.move(x, y)
        page.wait_for_timeout(aim_ms)
    cpu_ms = _page_cpu_ms(session)
    page.mouse.click(x, y)
    answer_ms = page.evaluate("window.answered")
    return _Click(answer_ms, _page_cpu_ms(session) - cpu_ms)


def _measure(page: Page, rounds: int, look_s: float, aim_ms: float) -> dict[str, _Visits]:
    session = page.context.new_cdp_session(page)
    session.send("Performance.enable")
    found = {name: _Visits([], []) for name in CLICKS}
    for _ in range(rounds):
        go(page, "#/decide")
        page.reload()
        settled(page)
        page.wait_for_timeout(look_s * 1000)
        for visit in _Visits._fields:
            for name, (target, wanted) in CLICKS.items():
                getattr(found[name], visit).append(_click(page, session, target, wanted, aim_ms))
    return found


def _until_in_the_queue_ms(page: Page, corridor: RunningDemo) -> float:
    trip = corridor.trip()
    corridor.on_the_road(trip)
    go(page, "#/decide")
    began_s = time.monotonic()
    corridor.begin(trip.break_seal())
    page.wait_for_function("(mrn) => document.querySelector(`main a[href*='${mrn}']`)", arg=trip.mrn)
    return (time.monotonic() - began_s) * 1000


def _report(found: dict[str, _Visits]) -> bool:
    """Print the table, in milliseconds, and return whether every click meets the target."""
    heads = [head for visit in _Visits._fields for head in (visit, "worst", "CPU")]
    sys.stdout.write(f"{'click':<20}" + "".join(f"{head:>10}" for head in heads) + "\n")
    medians = []
    for name, visits in found.items():
        figures = []
        for clicks in visits:
            answers, cpu = zip(*clicks, strict=True)
            medians.append(statistics.median(answers))
            figures += [medians[-1], max(answers), statistics.median(cpu)]
        sys.stdout.write(f"{name:<20}" + "".join(f"{each:10.0f}" for each in figures) + "\n")
    return max(medians) <= TARGET_MS


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.console", description=__doc__)
    parser.add_argument("--movements", type=int, default=1_000, help="At least 60, for a second page.")
    parser.add_argument("--events", type=float, default=20.0, help="Positions a second.")
    parser.add_argument("--clicks", type=int, default=5, help="Of each kind, first and repeated.")
    parser.add_argument("--look", type=float, default=2.0, help="Seconds between signing in and the first click.")
    parser.add_argument("--aim", type=float, default=0.0, help="Milliseconds that the pointer rests before a click.")
    parser.add_argument("--history", type=int, default=2, help="Days of past traffic; at least 1, for the charts.")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="comity-console-") as folder, browsing() as browser:
        corridor = RunningDemo(Path(folder) / "network", arguments.history, validators=2)
        try:
            trips = [corridor.new_trip(country=("kz", "cn")[number % 2]) for number in range(arguments.movements)]
            for first in range(0, len(trips), AT_ONCE):
                corridor.do(_set_out(corridor, trips[first : first + AT_ONCE]))
                sys.stderr.write(f"{min(first + AT_ONCE, len(trips))} trucks on the road\n")
            driving = corridor.begin(_drive(trips, arguments.events))
            page = Computers(browser).enter(corridor)
            is_met = _report(_measure(page, arguments.clicks, arguments.look, arguments.aim))
            waits_ms = [_until_in_the_queue_ms(page, corridor) for _ in range(arguments.clicks)]
            if driving.done():
                driving.result()  # figures without the load would mislead
        finally:
            corridor.close()
    median_ms, worst_ms = statistics.median(waits_ms), max(waits_ms)
    sys.stdout.write(f"a broken seal is in the work queue after {median_ms:.0f} ms, at worst {worst_ms:.0f} ms\n")
    sys.stdout.write(f"every click answers within {TARGET_MS} ms: {'yes' if is_met else 'no'}\n")
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())

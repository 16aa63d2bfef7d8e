"""`python -m tests.browser.picture`: retakes the manual's pictures from running networks."""

import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pypdfium2
from playwright.sync_api import Page, expect

from comity._nodes.demo import practice_lot
from comity._nodes.demo.authoring.story import positions_along
from comity._nodes.demo.traffic import DIFFERS, Trip
from comity.client import connect
from tests.browser import scenes
from tests.browser.lanes_support import at_the_border, bakhty_lane, drive_in, entered
from tests.browser.lots_support import crossed_lot, import_number
from tests.support.browser.console import Computers, browsing, give_reason, go, settled
from tests.support.harnesses.demo_network import CN, KZ, RunningDemo, ScriptedTrip
from tests.support.manual.tutorial import DOCS, steps, terminals

PICTURE = DOCS / "pictures/console.png"
LANES_PICTURE = DOCS / "pictures/lanes.png"
DECLARATION_PICTURE = DOCS / "pictures/tutorial-console.png"
DECISION_PICTURE = DOCS / "pictures/console-decision.png"
REFUSAL_PICTURE = DOCS / "pictures/console-refusal.png"
CERTIFICATE_PICTURE = DOCS / "pictures/certificate.png"
CARRIER = "kz/zhetysu-trans"
HISTORY_DAYS = 14
POINTS = 40
# How far each truck has come, in points of its route, and what happens to it there. None is handed over: this scene
# plays in seconds, so its wait at the border would pull the day's median to zero.
SCENE = ((0, ""), (4, ""), (9, "seal"), (14, ""), (20, "dispute"), (17, ""), (2, ""), (7, ""), (12, ""))


class _TripPastCameras(ScriptedTrip):
    """A trip whose gates also read its plate and container, as real lanes do."""

    def _marks(self, record: Any) -> dict[str, Any]:
        return {"vehicle": self.truck.vehicle, "containers": [self.container]}


async def _advance(trip: Trip, reached: int, trouble: str) -> None:
    for step in (trip.declare, trip.plan, trip.load, trip.seal):
        await step()
    if not reached:
        return
    await trip.start()
    point = positions_along(trip.route.points, POINTS)[reached]
    await trip.drive(trip.home, point)
    if trouble == "seal":
        await trip.break_seal()
    if trouble == "dispute":
        for step in (trip.reach_border, trip.offer, trip.answer):
            await step()


@contextmanager
def lively_border() -> Iterator[tuple[RunningDemo, list[Trip]]]:
    """A network with the history of `comity up`, and trucks on their way to the border."""
    with tempfile.TemporaryDirectory(prefix="comity-picture-") as folder:
        with patch.object(practice_lot, "Trip", _TripPastCameras):
            corridor = RunningDemo(Path(folder) / "network", history_days=HISTORY_DAYS)
        try:
            traffic, trips = corridor.running.traffic, []
            for truck, (reached, trouble) in zip(traffic.scenario.trucks.values(), SCENE, strict=False):
                trips.append(
                    ScriptedTrip(traffic, truck, traffic.next_number(), DIFFERS if trouble == "dispute" else 0)
                )
                corridor.do(_advance(trips[-1], reached, trouble))
            yield corridor, trips
        finally:
            corridor.close()


def take_picture(corridor: RunningDemo, computers: Computers) -> None:
    link = {"to": "overview", "name": "Начальник поста"}
    page = computers.enter(corridor, link=link, language="ru", viewport={"width": 1440, "height": 1040})
    expect(page.locator(".chart canvas")).to_have_count(2)
    expect(page.locator(".map-truck.trouble")).to_have_count(2)
    expect(page.locator(".stat-value", has_text="—")).to_have_count(0)
    page.mouse.move(0, 0)
    page.screenshot(path=PICTURE)
    page.close()


@contextmanager
def busy_lanes(corridor: RunningDemo, computers: Computers) -> Iterator[Page]:
    """The lanes' screen with a misread plate, a light truck aside, and a truck that has just been let through."""
    page = computers.enter(corridor, link={"to": "lanes", "name": "Officer"}, viewport={"width": 1440, "height": 960})
    dirty = at_the_border(corridor, "KZ/215MRB18", "cn")
    light, plain = (at_the_border(corridor, each) for each in ("KZ/407KTA18", "KZ/963ADE18"))
    lanes = [bakhty_lane(corridor, *each) for each in (("Entry", 1), ("Entry", 2), ("Exit", 1), ("Exit", 2, 5))]
    with entered(corridor, *lanes) as (entry, _, first, second):
        drive_in(corridor, entry, dirty, is_dirty=True)
        expect(page.locator(".lane-case")).to_have_count(1)
        drive_in(corridor, second, light, short_kg=880).result()
        drive_in(corridor, first, plain).result()
        expect(page.locator("[data-action=go]")).to_have_count(1)
        page.mouse.move(0, 0)
        yield page
    page.close()


def take_decision_picture(corridor: RunningDemo, computers: Computers) -> None:
    link = {"to": f"sign/declaration.register/{scenes.lodged(corridor)}", "name": "Officer"}
    page = computers.enter(corridor, link=link, viewport={"width": 1440, "height": 1040})
    page.fill("[name=number]", "57608/011125/0004711")
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_have_attribute("data-state", "released")
    page.evaluate("document.activeElement.blur(); scrollTo(0, 0)")
    page.mouse.move(0, 0)
    page.screenshot(path=DECISION_PICTURE)
    page.close()


def take_refusal_picture(corridor: RunningDemo, computers: Computers) -> None:
    ucr, _ = crossed_lot(corridor, 3)
    number = import_number(corridor)
    scenes.say(corridor, f"{CN}/system", "declaration.declare_import", ucr, {"number": number})
    link = {"to": f"declaration/{ucr}", "name": "Officer"}
    page = computers.enter(corridor, authority=CN, link=link, viewport={"width": 1440, "height": 960})
    page.locator("[data-task=refuse]").nth(1).click()
    page.select_option("[name='#import']", number)
    page.get_by_label("None: only this truck").check()
    give_reason(page, "health")
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_contain_text("NOT IN ORDER")
    page.evaluate("document.activeElement.blur(); scrollTo(0, 0)")
    page.mouse.move(0, 0)
    page.screenshot(path=REFUSAL_PICTURE)
    page.close()


def take_tutorial_picture(folder: Path, computers: Computers) -> None:
    """Follow the tutorial, and show its declaration just before the release."""
    with terminals(folder) as reader:
        for step in steps():
            if step.commands.startswith("comity declaration release"):
                address = f"{reader.gateways[0]}/console/#try=customs.officer"
                page = computers.open(address, viewport={"width": 1280, "height": 720})
                page.click("#try")
                settled(page)
                go(page, "#/declaration/WHEAT-1")
                page.mouse.move(0, 0)
                page.screenshot(path=DECLARATION_PICTURE)
                page.close()
                return
            reader.run(step.commands)


def take_certificate_picture(corridor: RunningDemo) -> None:
    """Show a truck of the history's lot, because its steps are minutes apart. Those of a live trip take seconds."""
    network = corridor.running
    lot = next(practice_lot.lots_of(network.scenario))
    trust = next(corridor.folder.rglob(f"{KZ}.trust"))
    certificate = corridor.folder / "certificate.pdf"
    with connect(network.running.url(KZ), participant=CARRIER, key=network.keys[CARRIER], trust=trust) as carrier:
        trip = next(carrier.trips(ucr=lot.ucr))
        carrier.movement(trip.mrn).certificate_pdf().save(certificate)
    first_page = pypdfium2.PdfDocument(certificate)[0]
    first_page.render(scale=1.4, crop=(20, 0, 20, 20)).to_pil().save(CERTIFICATE_PICTURE)


def main() -> int:
    with browsing() as browser:
        with lively_border() as (corridor, _):
            take_picture(corridor, Computers(browser))
            take_certificate_picture(corridor)
            take_decision_picture(corridor, Computers(browser))
            with busy_lanes(corridor, Computers(browser)) as page:
                page.screenshot(path=LANES_PICTURE)
            take_refusal_picture(corridor, Computers(browser))
        with tempfile.TemporaryDirectory(prefix="comity-picture-") as folder:
            take_tutorial_picture(Path(folder), Computers(browser))
    sys.stdout.write(f"written to {PICTURE.parent}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())

"""Every screen of the console, for the accessibility test and for looking at.

`python -m tests.browser.screens FOLDER [LANGUAGES] [PATTERN]` saves a picture of each, at both sizes.
"""

from __future__ import annotations

import datetime
import re
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from playwright.sync_api import Page, expect

from comity.api.attachments.documents import Document
from tests.browser import scenes
from tests.browser.console_support import DESKTOP, LANGUAGES, PHONE, Computers, browsing, give_reason, go, speak
from tests.browser.corridor import CN, KZ, Corridor
from tests.browser.scenes import address

SIZES = {"desktop": DESKTOP, "phone": PHONE}


def officers_screens(corridor: Corridor) -> dict[str, str]:
    """Give a Kazakh officer work of every kind, and return the addresses by name."""
    held, disputed = corridor.sealed_and_broken(), corridor.disputed()
    corridor.decided_by_the_other_side(disputed)
    invoice = Document("invoice-2026-117.pdf", "application/pdf", scenes.INVOICE)
    ucr = scenes.lodge_wheat(corridor, f"KZ26-WHEAT-{corridor.serial()}", invoice)
    certificate = scenes.issue_certificate(corridor, f"2026/{corridor.serial()}")
    there, missing = ["vehicle KZ/123ABC02", "photo"], ["seal HS0000184", "mass"]
    scenes.halt_lane(corridor, "7", why="incomplete", there=there, missing=missing)
    return {
        "queue": "#/decide",
        "movement": address("movement", disputed.mrn),
        "resolve": address("sign", "escort.resolve", disputed.mrn),
        "resume": address("sign", "escort.resume", held.mrn),
        "read": address("sign", "escort.read", held.mrn),
        "rule": address("sign", "escort.rule", held.mrn),
        "declaration": address("declaration", ucr),
        "reject": address("sign", "declaration.refuse", ucr),
        "certificates": "#/certificates",
        "certificate": address("sign", "document.recognise", certificate),
        "issue": "#/sign/document.issue/new",
        "generic": address("record", "registry", f"{CN}/officer"),
        "search": address("search", "bkt"),
        "erasures": "#/erasures",
        "erasure": address("erasure", held.mrn),
        "signed": "#/signed",
        "account": "#/account",
        "renewal": "#/renewal",
        "help": "#/help",
    }


def _plain(*names: str) -> dict[str, str]:
    return {name: f"#/{name}" for name in names}


def screens_by_role(corridor: Corridor) -> list[tuple[str, dict[str, str], dict[str, str]]]:
    """Return each role with the rest of its demonstration link, and its screens' addresses by name."""
    corridor.crossed(corridor.trip())
    trip, ready = corridor.trip(), corridor.trip()
    corridor.on_the_road(trip)
    corridor.do(ready.declare())
    proposal = f"{CN}/screens-{corridor.serial()}"
    change = {"parameter": {"name": "pass_minutes", "from": 30, "to": 45}}
    corridor.do(
        trip.traffic.say(
            f"{CN}/registrar", CN, "governance.propose", proposal, {"title": "Passes", "changes": [change]}
        )
    )
    today = datetime.datetime.now(datetime.UTC).date()
    reports = {
        **_plain("overview", "post", "mirror", "trucks", "network", "plan"),
        "passages": f"#/passages/border/destination//{today - datetime.timedelta(days=2)}/{today}/0",
        "counted": f"#/counted/{today:%Y-%m}/{trip.goods.goods[0].hs[:4]}/{KZ}/{CN}/all",
    }
    carrier = {"board": "#/trucks", **_plain("trips", "request", "requests"), "pass": address("pass", trip.mrn)}
    declarant = {
        **_plain("declarations", "lodge"),
        **{name: address(name, trip.ucr) for name in ("amend", "attach", "draft")},
    }
    registrar = {
        **_plain("proposals", "keys", "enrol"),
        "rules": "#/proposals/rules",
        "propose": "#/propose?parameter=dispute_s",
        "proposal": address("proposal", proposal),
        "participant": address("participant", trip.truck.id),
    }
    return [
        ("customs.officer", {"name": "Айгерим Омарова"}, officers_screens(corridor) | reports),
        ("carrier", {"as": trip.carrier}, carrier),
        ("declarant", {"as": trip.goods.declarant}, declarant),
        ("customs.registrar", {}, registrar),
        ("auditor", {}, {**_plain("log", "archive"), "entry": "#/entry/1"}),
    ]


def steps_without_an_address(computers: Computers, corridor: Corridor) -> Iterator[tuple[str, Page]]:
    """Signing in, a form's errors, the review and the result."""
    trip = corridor.sealed_and_broken()
    page = computers.open(corridor.running.console(KZ) + address("sign", "escort.abort", trip.mrn))
    page.fill("[name=name]", "Ерлан Садыков")
    page.fill("[name=id]", f"{KZ}/officer-{corridor.serial()}")
    for name in ("pin", "again"):
        page.fill(f"[name={name}]", "704913")
    yield "new-key", page
    page.click("button[type=submit]")
    page.click("[data-review]")
    yield "errors", page
    give_reason(page, "vehicle_fault", "Поломка двигателя")
    page.click("[data-review]")
    yield "review", page
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    yield "signed-final", page
    page.set_viewport_size(DESKTOP)
    page.click("summary.user")
    page.click("#lock")
    expect(page.locator("#unlock")).to_be_visible()
    yield "locked", page
    page.click("#change-user")
    expect(page.locator("#new-person")).to_be_visible()
    yield "people", page
    page.close()


def screens_of(
    computers: Computers, corridor: Corridor, role: str, link: dict[str, str], addresses: dict[str, str]
) -> Iterator[tuple[str, Page]]:
    """Show each of a role's screens, and yield its name and page."""
    page = computers.enter(corridor, role, KZ, link)
    for name, each in addresses.items():
        go(page, each)
        yield name, page
    page.close()


def every_screen(computers: Computers, corridor: Corridor, pattern: str = "") -> Iterator[tuple[str, Page]]:
    """Show the screens of all roles whose names match."""
    wanted = re.compile(pattern).search
    for role, link, addresses in screens_by_role(corridor):
        if chosen := {name: each for name, each in addresses.items() if wanted(name)}:
            yield from screens_of(computers, corridor, role, link, chosen)
    yield from ((name, page) for name, page in steps_without_an_address(computers, corridor) if wanted(name))


def save_pictures(folder: Path, languages: str = ",".join(LANGUAGES), pattern: str = "") -> None:
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as temporary, browsing() as browser:
        corridor, computers = Corridor(Path(temporary) / "network"), Computers(browser)
        try:
            for name, page in every_screen(computers, corridor, pattern):
                page.wait_for_timeout(700)  # photos and maps arrive after the screen
                for size, viewport in SIZES.items():
                    page.set_viewport_size(viewport)
                    for language in languages.split(","):
                        speak(page, language)
                        page.screenshot(path=folder / f"{name}-{language}-{size}.png", full_page=True)
        finally:
            corridor.close()
            sys.stderr.writelines(f"{each}\n" for each in computers.problems)


if __name__ == "__main__":
    save_pictures(Path(sys.argv[1]), *sys.argv[2:])

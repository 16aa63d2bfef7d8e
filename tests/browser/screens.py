"""Captures every console screen in each language and size: `python -m tests.browser.screens FOLDER`.

The same tour runs as a test: `pytest -m soak tests/browser/test_screens.py`.
"""

from __future__ import annotations

import argparse
import sys
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from tests.browser.corridor import KZ, Corridor, come_in, go, join, speak
from tests.browser.driving import Browser, Page, browsing

LANGUAGES = ("en", "ru", "kk", "zh")
SIZES = ((1280, 720), (390, 844))
# What a figure of the post, and one of the Mirror, opens.
FIGURES = ("passages/border/destination//2026-01-01/2026-03-01/300", "counted/2026-12/1001/kz-kgd/cn-gacc/all")
SCREENS = (
    "decide",
    "trucks",
    "declarations/all",
    "post",
    "mirror",
    "network",
    "signed",
    "help",
    "keys",
    "renewal",
    "erasures",
)
OWN = ("trucks", "declarations", "signed")


@dataclass(frozen=True, slots=True)
class Screen:
    """One screen as currently shown to one user."""

    who: str
    page: Page
    address: str
    language: str
    width: int
    height: int

    def __str__(self) -> str:
        return f"{self.who} {self.address} {self.language} {self.width}"


def people(browser: Browser, corridor: Corridor) -> dict[str, tuple[Page, Sequence[str]]]:
    """Who works with the console, and the screens that each of them has."""
    trip, dispute = corridor.sealed_and_broken(), corridor.disputed()
    records = (f"movement/{trip.mrn}", f"declaration/{trip.ucr}")
    decisions = (f"sign/escort.resume/{trip.mrn}", f"sign/escort.resolve/{dispute.mrn}", f"erasure/{trip.mrn}")
    moving = ("decide", "trucks/moving", f"movement/{dispute.mrn}", f"declaration/{trip.ucr}")
    declarant = corridor.do(corridor.running.traffic.record(KZ, "declarations", trip.ucr))["declarant"]
    lodging = "sign/declaration.lodge/new"
    return {
        "registrar": (come_in(browser, corridor, role="customs.registrar"), SCREENS),
        "officer": (come_in(browser, corridor), (*moving, *decisions, *FIGURES)),
        "carrier": (join(browser, corridor, "carrier", trip.carrier), (*OWN, *records)),
        "declarant": (join(browser, corridor, "declarant", declarant), (*OWN, *records, lodging)),
    }


def walk(who: dict[str, tuple[Page, Sequence[str]]], languages: Sequence[str] = LANGUAGES) -> Iterator[Screen]:
    """Every screen of everybody, one after the other, each when it is complete."""
    for name, (page, addresses) in who.items():
        for language in languages:
            speak(page, language)
            for width, height in SIZES:
                page.size(width, height)
                for address in addresses:
                    go(page, f"#/{address}")
                    yield Screen(name, page, address, language, width, height)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.browser.screens", description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--language", action="append", choices=LANGUAGES, help="Only this one. Can be given again.")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="comity-screens-") as folder:
        corridor = Corridor(Path(folder) / "network")
        try:
            with browsing(Path(folder)) as browser:
                corridor.crossed(corridor.trip())
                for count, screen in enumerate(walk(people(browser, corridor), arguments.language or LANGUAGES), 1):
                    place = arguments.folder / screen.language / str(screen.width)
                    place.mkdir(parents=True, exist_ok=True)
                    name = "-".join(screen.address.split("/")[:2])
                    screen.page.picture(place / f"{screen.who}-{name}.png", whole=True)
                    sys.stderr.write(f"\r{count} pictures")
        finally:
            corridor.close()
    sys.stderr.write("\n")
    sys.stdout.write(f"written: {arguments.folder}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())

"""Every screen of the console, for the accessibility test and for looking at.

`python -m tests.browser.screens FOLDER [LANGUAGES] [PATTERN]` saves a picture of each, at both sizes.
"""

from __future__ import annotations

import re
import sys
import tempfile
from pathlib import Path

from comity.api.attachments.documents import Document
from tests.browser import scenes
from tests.browser.console_support import DESKTOP, LANGUAGES, PHONE, Computers, browsing, go, speak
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


def screens_by_role(corridor: Corridor) -> list[tuple[str, dict[str, str], dict[str, str]]]:
    """Return each role with the rest of its demonstration link, and its screens' addresses by name."""
    return [("customs.officer", {"name": "Айгерим Омарова"}, officers_screens(corridor))]


def save_pictures(folder: Path, languages: str = ",".join(LANGUAGES), pattern: str = "") -> None:
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as temporary, browsing() as browser:
        corridor, computers = Corridor(Path(temporary) / "network"), Computers(browser)
        try:
            for role, link, addresses in screens_by_role(corridor):
                page = computers.enter(corridor, role, KZ, link)
                for name in filter(re.compile(pattern).search, addresses):
                    go(page, addresses[name])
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

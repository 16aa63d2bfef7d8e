"""`python -m tests.browser.picture`: regenerates the manual's console screenshot from a running network."""

from __future__ import annotations

import sys
import tempfile
from pathlib import Path

from comity.nodes.demo.traffic import WAITS
from tests.browser.corridor import KZ, Corridor, come_in
from tests.browser.driving import browsing

PICTURE = Path(__file__).parents[2] / "docs" / "console.png"


def main() -> int:
    with tempfile.TemporaryDirectory(prefix="comity-picture-") as folder:
        corridor = Corridor(Path(folder) / "network")
        try:
            with browsing(Path(folder)) as browser:
                for country in ("kz", "cn", "kz"):
                    corridor.crossed(corridor.trip(country=country))
                for country in ("kz", "cn"):
                    corridor.on_the_road(corridor.trip(country=country))
                stands, differs = corridor.sealed_and_broken(), corridor.disputed()
                corridor.decided_by_the_other_side(differs)
                corridor.waits_for_recognition(corridor.trip(WAITS, country="cn"))
                page = come_in(browser, corridor, KZ, width=1280, height=560)
                for trip in (stands, differs):
                    page.until_text(trip.mrn)
                page.until("document.querySelectorAll('.row').length >= 3")
                page.picture(PICTURE)
        finally:
            corridor.close()
    sys.stdout.write(f"written: {PICTURE}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())

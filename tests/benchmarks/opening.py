"""`python -m tests.benchmarks.opening`: how soon the pages open over the border's link, of 200 ms and 2 Mbit/s.

Chromium imitates the link. The time runs from the navigation until the officer's queue shows its rows, or the
verification page is ready. A first visit has an empty cache; the officer's key is in the browser in both.
"""

import argparse
import statistics
import sys
import time

from playwright.sync_api import Page

from tests.support.browser.console import Computers, browsing
from tests.support.browser.local_console import local_console
from tests.support.harnesses.memory_post import KZ

LINK = {"offline": False, "latency": 200, "downloadThroughput": 250_000, "uploadThroughput": 250_000}
PAGES = {"console": "[data-screen=decide] .record-link", "verify": "html[data-ready]"}


def _visit_s(page: Page, url: str, wanted: str) -> float:
    page.goto("about:blank")
    began_s = time.monotonic()
    page.goto(url, wait_until="commit")
    page.wait_for_function("(wanted) => document.querySelector(wanted)", arg=wanted)
    spent_s = time.monotonic() - began_s
    page.wait_for_timeout(5_000)  # for what loads in the background
    return spent_s


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--turns", type=int, default=3)
    turns = parser.parse_args().turns
    with local_console() as console, browsing() as browser:
        for _ in range(3):
            console.post.trip(console.post.declare(30), "at_border")
        page = console.enter(Computers(browser), KZ, "decide")
        session = page.context.new_cdp_session(page)
        session.send("Network.enable")
        session.send("Network.emulateNetworkConditions", LINK)
        for name, wanted in PAGES.items():
            visits = []
            for _ in range(turns):
                session.send("Network.clearBrowserCache")
                visits.append([_visit_s(page, f"{console.url}/{name}/", wanted) for _ in range(2)])
            first_s, later_s = map(statistics.median, zip(*visits, strict=True))
            sys.stdout.write(f"{name}: first visit {first_s:.2f} s, later visit {later_s:.2f} s\n")


if __name__ == "__main__":
    main()

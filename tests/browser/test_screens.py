"""Every screen in four languages and at both sizes. `pytest -m soak tests/browser/test_screens.py`

`AXE` names the file axe.min.js of the npm package axe-core.
"""

from __future__ import annotations

import os
import re
from pathlib import Path

import pytest

from tests.browser.corridor import Corridor, come_in
from tests.browser.driving import Browser
from tests.browser.screens import people, walk

# The word of a key that no language has is the key itself.
UNTRANSLATED = re.compile(r"(?<![\w./@-])[a-z]+(?:\.[a-z_]+)+(?![\w./@-])")

# Whatever is wider than its place, but for tables, which are scrolled.
_CUT_OFF = """[...document.querySelectorAll('header *, main *')]
  .filter((e) => !e.closest('.scroll, svg, .file, thead') && e.getClientRects().length)
  .filter((e) => !e.closest('details:not([open]) > :not(summary)'))
  .filter((e) => e.getBoundingClientRect().right > innerWidth + 1
    || (getComputedStyle(e).overflow === 'hidden' && e.scrollWidth > e.clientWidth + 1))
  .map((e) => `${e.tagName} ${e.innerText?.slice(0, 40)}`)"""

_VIOLATIONS = """axe.run(document, { resultTypes: ['violations'] })
  .then(({ violations }) => violations.map((v) => [v.id, v.nodes.map((n) => n.html.slice(0, 120))]))"""


def test_the_header_stays_low_with_short_and_long_names(browser: Browser, corridor: Corridor) -> None:
    heights = """Array.from({ length: 21 }, (_, length) => {
      document.querySelector('.who').textContent = `kz-kgd/${'0'.repeat(length)}`;
      return document.querySelector('header').offsetHeight;
    })"""
    page = come_in(browser, corridor, role="customs.registrar")
    for screen in walk({"registrar": (page, ["declarations/all"])}):
        assert max(page.run(heights)) < screen.height / 6, screen


@pytest.mark.soak
def test_every_screen_in_four_languages_and_two_sizes_has_all_words_and_nothing_cut_off(
    browser: Browser, corridor: Corridor
) -> None:
    who = people(browser, corridor)
    faults = []
    for screen in walk(who):
        page = screen.page
        found = [each for each in UNTRANSLATED.findall(page.text()) if not each.startswith("comity.")]
        if page.run("document.documentElement.scrollWidth") > screen.width:
            found.append("the page is too wide")
        if page.run("document.querySelector('header').offsetHeight") >= screen.height / 6:
            found.append("the header is too high")
        faults += [f"{screen}: {each}" for each in (*found, *page.run(_CUT_OFF))]
    assert not faults, "\n".join(faults)
    assert [error for page, _ in who.values() for error in page.errors] == []


@pytest.mark.soak
def test_axe_finds_nothing_on_any_screen_in_any_language_at_either_size(browser: Browser, corridor: Corridor) -> None:
    axe = os.environ.get("AXE")
    if not axe:
        pytest.skip("AXE names no axe.min.js: npm install axe-core")
    source = Path(axe).read_text()
    who = people(browser, corridor)
    for page, _ in who.values():
        page.run(f"{source};0")
    found = {str(screen): said for screen in walk(who) if (said := screen.page.run(_VIOLATIONS))}
    assert found == {}

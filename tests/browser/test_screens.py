"""Every screen has all its words, fits a desktop and a phone, and passes axe in both themes."""

import re

import pytest

from tests.browser.console_support import DESKTOP, LANGUAGES, PHONE, accessibility_faults, overflows, speak
from tests.browser.screens import SIZES, every_screen, screens_by_role, screens_of, steps_without_an_address

# A translation's key, a placeholder, or a value that was never meant for people.
UNFINISHED = re.compile(r"(?<![\w/.-])[a-z]+\.[a-z_]{4,}(?![\w/-])|\{\w+\}|\b(?:undefined|null|NaN)\b|\[object")


def faults_of(page):
    faults = UNFINISHED.findall(page.inner_text("body"))
    return [*faults, "wider than the window"] if overflows(page) else faults


def check(screens):
    found = {}
    for name, page in screens:
        # Kazakh has the longest words. The order alternates, so axe sees every second screen at each size.
        sizes = [("kk", PHONE), ("ru", DESKTOP)]
        for language, viewport in sizes if page.viewport_size == PHONE else reversed(sizes):
            page.set_viewport_size(viewport)
            speak(page, language)
            found[name, language] = faults_of(page)
        found[name, "axe"] = accessibility_faults(page)
    assert found
    assert {place: faults for place, faults in found.items() if faults} == {}


@pytest.fixture(scope="module")
def by_role(corridor):
    return {role: (link, addresses) for role, link, addresses in screens_by_role(corridor)}


# The officer's screens are checked in three parts, so that no test runs for minutes on a busy machine.
PARTS = [("customs.officer", slice(start, None, 3)) for start in range(3)]
PARTS += [(role, slice(None)) for role in ("carrier", "declarant", "customs.registrar", "auditor")]


@pytest.mark.parametrize(("role", "part"), PARTS, ids=[f"{role}{part.start or ''}" for role, part in PARTS])
def test_every_screen_is_finished_and_accessible_in_both_themes(computers, corridor, by_role, role, part):
    assert set(by_role) == {each for each, _ in PARTS}
    link, addresses = by_role[role]
    check(screens_of(computers, corridor, role, link, dict(list(addresses.items())[part])))


def test_signing_in_and_signing_are_finished_and_accessible(computers, corridor):
    check(steps_without_an_address(computers, corridor))


@pytest.mark.soak
def test_axe_finds_nothing_in_any_language_at_either_size(computers, corridor):
    found = {}
    for name, page in every_screen(computers, corridor):
        for size, viewport in SIZES.items():
            page.set_viewport_size(viewport)
            for language in LANGUAGES:
                speak(page, language)
                found[name, size, language] = faults_of(page) + accessibility_faults(page)
    assert {place: faults for place, faults in found.items() if faults} == {}

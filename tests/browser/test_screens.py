"""Every screen has all its words, fits a desktop and a phone, and passes axe in both themes."""

import re

import pytest

from tests.browser.console_support import DESKTOP, LANGUAGES, PHONE, accessibility_faults, overflows, speak
from tests.browser.screens import SIZES, every_screen

# A translation's key, a placeholder, or a value that was never meant for people.
UNFINISHED = re.compile(r"(?<![\w/.-])[a-z]+\.[a-z_]{4,}(?![\w/-])|\{\w+\}|\b(?:undefined|null|NaN)\b|\[object")


def faults_of(page):
    faults = UNFINISHED.findall(page.inner_text("body"))
    return [*faults, "wider than the window"] if overflows(page) else faults


def test_every_screen_is_finished_and_accessible_in_both_themes(computers, corridor):
    found = {}
    for name, page in every_screen(computers, corridor):
        for language, viewport in (("kk", PHONE), ("ru", DESKTOP)):
            page.set_viewport_size(viewport)
            speak(page, language)
            found[name, language] = faults_of(page)
        found[name, "axe"] = accessibility_faults(page)
    assert {place: faults for place, faults in found.items() if faults} == {}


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

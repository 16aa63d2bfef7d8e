"""Every screen has all its words in each language, fits a desktop and a phone, and passes axe in both themes."""

import itertools
import re

import pytest

from tests.browser.screens import (
    SIZES,
    designed_forms,
    dialogs_and_files,
    predictions,
    refused_lot,
    screens_by_role,
    screens_of,
    steps_without_an_address,
)
from tests.support.browser.console import LANGUAGES, accessibility_faults, overflows, speak
from tests.support.harnesses.demo_network import KZ

# A translation's key, a placeholder, or a value that was never meant for people.
UNFINISHED = re.compile(r"(?<![\w/.-])[a-z]+\.[a-z_]{4,}(?![\w/-])|\{\w+\}|\b(?:undefined|null|NaN)\b|\[object")


# Keys without a translation, and text that its box cuts off or that can only be reached by scrolling sideways.
UNTRANSLATED_OR_CLIPPED = """async () => {
  // A chart follows the window's size at the end of the next frame.
  await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
  const { untranslated } = await import("./core/i18n.js");
  const faults = [...untranslated].map((key) => `untranslated: ${key}`);
  untranslated.clear();
  for (const each of document.querySelectorAll("main *:not(input, .tabs)")) {
    if (each.matches(".sheet:not(.control-totals)")) continue; // a user's spreadsheet is as wide as it is
    if (each.matches(".sheet-grid td[title]")) continue; // its rows have one line, and mark what they cut
    if (each.scrollWidth <= each.clientWidth + 1 || each.closest(".leaflet-container, .sr-only")) continue;
    if (getComputedStyle(each).overflowX !== "visible") faults.push(`clipped: ${each.outerHTML.slice(0, 120)}`);
  }
  return faults;
}"""
ROUTES = """() => import("./screens/index.js").then(({ FOLDERS }) =>
  FOLDERS.flatMap(({ screens }) => Object.keys(screens)))"""


def faults_of(page):
    # A condition's remedy names files and settings, which look like keys.
    settings = re.findall(r"[a-z]+\.[a-z_]+", " ".join(page.locator("[data-condition]").all_inner_texts()))
    faults = [each for each in UNFINISHED.findall(page.inner_text("body")) if each not in settings]
    faults += page.evaluate(UNTRANSLATED_OR_CLIPPED)
    return [*faults, "wider than the window"] if overflows(page) else faults


def check(screens):
    found = {}
    combinations = [*itertools.product(LANGUAGES, SIZES)]
    for number, (name, page) in enumerate(screens):
        # axe takes most of the time, so it sees each screen in the last combination, which varies by screen.
        first = number % len(combinations)
        for language, sizes in itertools.groupby(combinations[first:] + combinations[:first], lambda pair: pair[0]):
            speak(page, language)
            for _, size in sizes:
                page.set_viewport_size(SIZES[size])
                found[name, language, size] = faults_of(page)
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


def test_predictions_and_decisions_of_several_steps_are_finished_and_accessible(computers, corridor):
    check(predictions(computers, corridor))


def test_dialogs_and_imported_files_are_finished_and_accessible(computers, corridor):
    check(dialogs_and_files(computers, corridor))


def test_a_lot_with_a_refused_truck_is_finished_and_accessible(computers, corridor):
    check(refused_lot(computers, corridor))


def test_every_hand_made_form_is_finished(computers, corridor):
    check(designed_forms(computers, corridor))


def test_no_route_of_the_console_is_left_out(computers, corridor, by_role):
    routes = computers.open(corridor.running.console(KZ)).evaluate(ROUTES)
    visited = {re.split("[/?]", each)[1] for _, addresses in by_role.values() for each in addresses.values()}
    assert visited == set(routes)

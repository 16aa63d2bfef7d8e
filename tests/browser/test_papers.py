"""Printing from the console."""

from __future__ import annotations

import base64
import re

from tests.browser.corridor import KZ, Corridor, final, go
from tests.browser.driving import Page


def test_a_movement_is_printed_on_one_page_without_buttons(corridor: Corridor, officer: Page) -> None:
    trip = corridor.disputed()
    go(officer, f"#/movement/{trip.mrn}")
    officer.until_text(trip.truck.vehicle)
    paper = officer.ask("Page.printToPDF", preferCSSPageSize=True, paperWidth=8.27, paperHeight=11.69)
    pdf = base64.b64decode(paper["data"])
    assert len(re.findall(rb"/Type\s*/Page\b", pdf)) == 1
    # In black on white, also from a screen that is dark at night; with the photos that were decided about.
    dark = [{"name": "prefers-color-scheme", "value": "dark"}]
    officer.ask("Emulation.setEmulatedMedia", media="print", features=dark)
    printed = "['color', 'backgroundColor'].map((name) => getComputedStyle(document.body)[name])"
    assert officer.run(printed) == ["rgb(0, 0, 0)", "rgb(255, 255, 255)"]
    officer.until("document.querySelector('.photo img')?.getClientRects().length")
    officer.ask("Emulation.setEmulatedMedia", media="", features=[])


# The tabs that are opened: real ones, but for the dialog of the printer, which has nobody to answer it here.
_TABS = """(() => { window.tabs = []; const real = window.open; window.open = (...all) => {
  const tab = real(...all);
  const seen = { printed: false, close: () => tab.close() };
  tabs.push(seen);
  return new Proxy(tab, {
    get: (_, name) => (name === 'print' ? () => { seen.printed = tab.document.contentType; } : tab[name]),
    set: (_, name, value) => { tab[name] = value; return true; },
  }); }; })()"""

_SHOWS_PDF = "void Object.defineProperty(navigator, 'pdfViewerEnabled', { value: %s, configurable: true })"


def test_an_officer_plans_an_empty_vehicle_and_prints_the_certificate_in_two_languages(
    corridor: Corridor, officer: Page
) -> None:
    on_its_way = corridor.trip()
    corridor.on_the_road(on_its_way)  # the way that trucks go stands in the form
    go(officer, "#/trucks")
    officer.click("a.button[href='#/sign/escort.plan/empty']")
    officer.until("document.querySelector('input[name=exit_post]')?.value")
    officer.type("input[name=vehicle]", "KZ/777ABC02")
    assert officer.run("document.querySelector('input[name=carrier]').value") == "", "who is liable is never proposed"
    officer.type("input[name=carrier]", on_its_way.carrier)
    officer.click("input[type=radio][data-name=manned]")
    officer.type("input[name=tare_g]", "15 200")
    mrn = officer.run("document.querySelector('input[name=subject]').value")
    officer.click("button.main")
    final(officer)
    planned = corridor.do(corridor.running.traffic.record(KZ, "movements", mrn))
    assert (planned["empty"], planned["tare_g"]) == (True, 15_200_000)
    go(officer, f"#/movement/{on_its_way.mrn}")
    saved = (
        "(() => { window.saved = []; const make = URL.createObjectURL;"
        "URL.createObjectURL = (blob) => { saved.push([blob.type, blob.size]); return make(blob); }; })()"
    )
    officer.until("document.querySelector('select[data-keep=second]')")
    officer.run(saved)
    # One press: the certificate stands in a tab of its own, and is printed from there. Not every Chromium without a
    # window can show a PDF: there the tab stays empty, and the rest is the same.
    officer.run(_SHOWS_PDF % "true")
    officer.run(_TABS)
    officer.click(".actions:has(> label select) > button")
    officer.until("saved.length && tabs[0]?.printed")
    assert officer.run("saved")[0][0] == "application/pdf"
    officer.until_text(f"Opened for printing in a tab of its own: {on_its_way.mrn}.pdf")
    officer.run("tabs[0].close()")
    officer.ask("Page.bringToFront")
    # A browser that shows no PDF saves it.
    officer.run(_SHOWS_PDF % "false")
    officer.click(".actions:has(> label select) > button")
    officer.until_text(f"Saved among your downloads: {on_its_way.mrn}.pdf")
    assert officer.run("tabs.length") == 1
    # The second language stays as it was chosen, however often the page is drawn.
    officer.run(
        "(() => { const s = document.querySelector('select[data-keep=second]');"
        "s.value = 'kk'; s.dispatchEvent(new Event('change')); })()"
    )
    go(officer, "#/help")
    go(officer, f"#/movement/{on_its_way.mrn}")
    officer.until("document.querySelector('select[data-keep=second]')?.value === 'kk'")

"""The console's first visit, access by role, and the hosts that the page contacts."""

from __future__ import annotations

import re
from urllib.parse import quote

import pytest

from comity.api.client.http import Unreachable
from tests.browser.corridor import KZ, Corridor, come_in, end_key, fill_in, final, go, join
from tests.browser.driving import Browser, Page


def test_a_first_visit_and_the_help_say_what_to_do_next(browser: Browser, corridor: Corridor, officer: Page) -> None:
    first = browser.page(corridor.running.console(KZ))
    first.until_text("Make your key")
    assert "no password" in first.text()
    first.click("button.main")
    assert first.run("document.activeElement.name || document.querySelector(':invalid').name") == "id"
    # Who runs the nodes sees without a key whether they work, and nothing else.
    first.click("nav a[href='#/network']")
    first.until_text("Last confirmed", ".network")
    go(first, "#/trucks")
    first.until_text("Make your key", "h1")
    officer.run("document.activeElement.blur()")
    officer.press("?")
    officer.until_text("No key signs anything", ".help")


def test_a_registrar_compares_the_digits_and_a_new_colleague_decides_with_the_key(
    browser: Browser, corridor: Corridor, monkeypatch: pytest.MonkeyPatch
) -> None:
    registrar = come_in(browser, corridor, role="customs.registrar")
    traffic = corridor.running.traffic

    async def nobody(*_: object) -> str:
        raise Unreachable("the registrar of the demonstration, who enrols everybody, is out")

    with monkeypatch.context() as out:
        out.setattr(traffic, "say", nobody)
        colleague = browser.page(corridor.running.console(KZ))
        colleague.until("document.querySelector('input[name=id]')")
        colleague.type("input[name=id]", "kz-kgd/officer-17")
        colleague.type("input[name=name]", "Night shift")
        colleague.click("button.main")
        colleague.until("document.querySelector('.digits')")
        digits = colleague.text(".digits")
        assert re.fullmatch(r"\d{5}( \d{5}){4}", digits)
        registrar.until_text(digits, ".keys")  # the first screen of a registrar
        assert "kz-kgd/officer-17 Night shift" in registrar.text(".keys")
        registrar.click("[data-keep='enrol/kz-kgd/officer-17']")
        colleague.until("document.querySelector('.decide')?.dataset.ready")
    trip = corridor.sealed_and_broken()
    colleague.ask("Page.reload")
    colleague.until_text(trip.mrn, ".decide")
    fill_in(colleague, trip.mrn, "escort.abort")
    colleague.type("textarea[name=reason]", "Goods are wet")
    colleague.click("button.main")
    final(colleague)
    assert corridor.record(trip)["reason"] == "Goods are wet"


def test_after_a_key_expires_the_registrar_adds_another_and_the_officer_signs_again(
    browser: Browser, corridor: Corridor
) -> None:
    registrar, officer = come_in(browser, corridor, role="customs.registrar"), come_in(browser, corridor)
    who = end_key(corridor, officer, after_s=2 * 86_400)
    officer.until_text("Your key ends", "#notice")
    officer.click("#notice a")
    officer.until_text("Until then you sign with the old key", ".renewal")
    _another_key(registrar, officer, who)
    officer.until("document.querySelector('#notice').hidden && document.querySelector('.decide')?.dataset.ready")
    end_key(corridor, officer)
    officer.until_text("Your key has expired. You need a new one.", "h1")
    _another_key(registrar, officer, who)
    officer.until("document.querySelector('.decide')?.dataset.ready")
    trip = corridor.sealed_and_broken()
    fill_in(officer, trip.mrn, "escort.abort")
    officer.type("textarea[name=reason]", "Goods are wet")
    officer.click("button.main")
    final(officer)
    # Nothing more happens to a key that has ended; all others can be stopped, and started again.
    go(registrar, f"#/participant/{quote(who, safe='')}")
    registrar.until_text("Key has expired", ".participant")
    ended = "[...document.querySelectorAll('.participant tr')].filter((row) => row.innerText.includes('has expired'))"
    assert registrar.run(f"{ended}.map((row) => row.querySelectorAll('a.button').length)") == [0]
    registrar.click("a[href*='registry.suspend_all']")
    registrar.type("textarea[name=reason]", "Lost")
    registrar.click("button.main")
    final(registrar)
    go(registrar, "#/keys")
    registrar.until_text("Key is suspended", ".keys")
    officer.ask("Page.reload")
    officer.until_text("Your key is suspended", "h1")
    go(registrar, f"#/participant/{quote(who, safe='')}")
    registrar.click("tr:last-child a[href*='registry.resume/']")
    registrar.until("document.querySelector('form .digits')?.innerText")
    registrar.type("textarea[name=reason]", "Found")
    registrar.click("button.main")
    final(registrar)
    officer.until_text("To decide", "header")


def _another_key(registrar: Page, officer: Page, who: str) -> None:
    officer.click("#anew")
    officer.until("document.querySelector('.digits')?.innerText")
    go(registrar, "#/keys")
    registrar.until_text(officer.text(".digits"), ".keys")
    assert "Has had a key before" in registrar.text(".keys")
    registrar.click(f"[data-keep='enrol/{who}']")


def test_a_carrier_sees_its_own_trucks_and_nothing_of_anothers(browser: Browser, corridor: Corridor) -> None:
    trip = corridor.sealed_and_broken()
    stranger = come_in(browser, corridor, role="carrier")
    assert trip.mrn not in stranger.text()
    go(stranger, f"#/movement/{trip.mrn}")
    stranger.until_text("nothing here that is yours to see")
    own = join(browser, corridor, "carrier", trip.truck.carrier)
    own.until_text(trip.mrn, ".trucks")
    assert "To decide" not in own.text("header")
    assert "Waits for: Kazakhstan" in own.text(".trucks"), "an officer is no colleague of theirs"


def test_a_declarants_form_defaults_to_their_own_authority_and_route(browser: Browser, corridor: Corridor) -> None:
    trip = corridor.trip()
    corridor.on_the_road(trip)
    declarant = corridor.do(corridor.running.traffic.record(KZ, "declarations", trip.ucr))["declarant"]
    own = join(browser, corridor, "declarant", declarant)
    own.until_text(trip.ucr, ".declarations")
    own.click("a.button[href='#/sign/declaration.lodge/new']")
    own.until("document.querySelector('[data-name=home]:checked')")
    assert own.text("label:has([data-name=home]:checked)").strip() == "Kazakhstan"
    assert own.text("label:has([data-name=partner]:checked)").strip() == "China"
    assert own.run("['origin', 'destination'].map((n) => document.querySelector(`[name=${n}]`).value)") == ["KZ", "CN"]


def test_no_page_contacts_another_host_or_violates_its_content_security_policy(
    corridor: Corridor, officer: Page
) -> None:
    own = corridor.running.running.url(KZ)
    assert officer.requests
    assert [url for url in officer.requests if not url.startswith((own, "blob:", "data:"))] == []
    assert officer.errors == []

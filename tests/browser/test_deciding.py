"""Officers decide at the console: headless Chromium against two authorities, each with its validators and a gateway."""

from __future__ import annotations

import json
import time
from typing import Any
from urllib.parse import quote

import pytest

from comity.api.attachments.erasure import sign_request
from comity.api.client.http import Client, TokenSigner
from comity.contracts.kernel.identifier_forms import IDENTIFIER_PATTERNS
from comity.contracts.kernel.identifiers import parse_container, parse_participant_id, parse_seal, parse_vehicle
from comity.nodes.demo.traffic import WAITS
from tests.browser.corridor import CN, KZ, Corridor, come_in, fill_in, final, go, speak
from tests.browser.driving import Browser, Page


def test_an_officer_sees_which_gate_needs_a_person_and_what_it_could_not_read(
    corridor: Corridor, officer: Page
) -> None:
    running, gate = corridor.running, "kz/bakhty/gate-1"
    signer = TokenSigner(running.keys[gate], participant=gate, origin=running.scenario.origin, authority=KZ)
    need = {
        "since_ms": int(time.time() * 1000) - 95_000,
        "why": "incomplete",
        "there": ["vehicle KZ/123ABC02", "photo"],
        "missing": ["seal HS0000184", "mass"],
    }
    go(officer, "#/decide")
    with Client(running.running.url(KZ), signer=signer) as client:
        client.ask_for_person("2", need)
        officer.until_text("Gates that need a person", ".decide")
        shown = officer.text(".decide")
        assert "Not everything could be read." in shown
        assert "Missing: seal HS0000184; mass" in shown
        assert "Read: vehicle KZ/123ABC02; photo" in shown
        speak(officer, "ru")
        officer.until_text("Не хватает: пломба HS0000184; масса", ".decide")
        speak(officer, "en")
        client.ask_for_person("2", None)
        officer.until("!document.querySelector('.decide').innerText.includes('Gates that need a person')")


def test_a_broken_seal_is_shown_to_the_side_with_custody_and_an_officer_resumes_the_movement(
    browser: Browser, corridor: Corridor, officer: Page
) -> None:
    other = come_in(browser, corridor, CN)
    trip = corridor.sealed_and_broken()
    go(officer, "#/decide")
    officer.until_text(trip.mrn, ".decide")
    assert trip.mrn not in other.text(), "it is not for the other side to decide"
    # Without new seals the ledger refuses, and the page says what is needed, in the person's language.
    speak(officer, "ru")
    officer.click(f"a.button[href='#/sign/escort.resume/{trip.mrn}']")
    officer.until("document.querySelector('.item button.quiet')")
    officer.click(".item > button.quiet")
    officer.click("button.main")
    officer.until("document.querySelector('.way')?.dataset.state === 'refused'")
    assert "нужны новые пломбы" in officer.text(".way")
    assert corridor.record(trip)["state"] == "held"
    # The key is still there after a reload, and so is what was typed.
    officer.click(".way button")
    for pressed in ("[data-add=seals]", ".item > button.quiet"):  # the form is whole again
        officer.click(pressed)
    officer.until("!document.querySelector('.item') && document.querySelector('[data-add=seals]')")
    says_kept = "document.querySelector('form [role=status]').innerText !== ''"
    officer.until(says_kept)
    typing = "document.querySelector('textarea[name=note]').dispatchEvent(new Event('input', {bubbles: true}))"
    assert officer.run(f"({typing}, {says_kept})") is False, "not before the disk has it"
    officer.type("textarea[name=note]", "Проверено на посту")
    officer.until(says_kept)
    officer.ask("Page.reload")
    officer.until("document.querySelector('textarea[name=note]')?.value === 'Проверено на посту'")
    officer.click("[data-add=seals]")
    seal = f"HS{trip.number % 10_000_000:07}9"
    officer.type("input[name=id]", f"hs {seal[2:]}")  # as it is read aloud
    officer.click("input[type=radio][data-name=class]")
    officer.click("button.main")
    final(officer)
    record = corridor.record(trip)
    assert record["state"] == "started"
    assert seal in [each["id"] for each in record["seals"]]
    officer.until_text("Теперь: В пути")
    assert officer.run(f"!!document.querySelector('a[href=\"#/movement/{trip.mrn}\"]')")
    speak(officer, "en")


def test_an_officer_acting_for_a_gate_signs_only_the_readings_and_mass_entered(
    browser: Browser, corridor: Corridor
) -> None:
    officer, trip = come_in(browser, corridor, CN), corridor.offered()
    seals = [each["id"] for each in corridor.record(trip)["seals"]]
    fill_in(officer, trip.mrn, "escort.accept")
    assert officer.run("[...document.querySelectorAll('.item input[name=id]')].map((e) => e.value)") == seals
    assert officer.run("document.querySelectorAll('input[type=radio]:checked').length") == 0
    officer.click("button.main")
    officer.until_text(f"Not filled in: State ({seals[0]})", "form [role=alert]")
    for number in range(1, len(seals) + 1):
        officer.click(f".item:nth-of-type({number}) input[type=radio][data-name=state]")
    typed = f"{trip.mass_g // 1000:,}"
    officer.type("input[name=mass_g]", typed)
    assert officer.text("label:has([name=mass_g]) .taken") == f"= {trip.mass_g // 1000} kg"
    speak(officer, "ru")  # what was typed in English is no Russian fraction
    officer.until("document.querySelector('input[name=mass_g]')?.value.includes('\\u00a0')")
    officer.click("button.main")
    final(officer)
    acceptance = corridor.record(trip)["acceptance"]
    assert acceptance["mass_g"] == trip.mass_g
    assert {each["state"] for each in acceptance["seals"]} == {"intact"}


def test_after_customs_have_opened_a_seal_the_form_asks_for_a_new_one(corridor: Corridor, officer: Page) -> None:
    trip = corridor.trip()
    corridor.on_the_road(trip)
    seal = corridor.record(trip)["seals"][0]
    opened = {"code": "customs_opened", "seal": seal["id"]}
    corridor.do(corridor.running.traffic.say(f"{KZ}/officer", KZ, "escort.incident", trip.mrn, opened))
    fill_in(officer, trip.mrn, "escort.resume")
    officer.until_text("A seal was broken or opened", ".screen")
    assert officer.run("document.querySelectorAll('.item').length") == 1
    assert officer.run("document.querySelector('input[name=container]').value") == (seal["container"] or "")
    assert officer.run("document.querySelectorAll('input[type=radio]:checked').length") == 0
    go(officer, f"#/movement/{trip.mrn}")
    officer.until_text("Opened by customs", ".sides")


def test_dangerous_goods_are_named_with_their_truck_and_with_their_item(
    corridor: Corridor, officer: Page, monkeypatch: pytest.MonkeyPatch
) -> None:
    trip, traffic = corridor.trip(), corridor.running.traffic
    say = traffic.say

    async def with_petrol(who: str, ground: str, kind: str, subject: str, payload: dict[str, Any]) -> str:
        if kind == "declaration.lodge":
            payload["content"]["goods"][0]["dangerous"] = {"un": "1203", "class": "3", "packing_group": "II"}
        return await say(who, ground, kind, subject, payload)

    with monkeypatch.context() as lodging:
        lodging.setattr(traffic, "say", with_petrol)
        corridor.on_the_road(trip)
    go(officer, f"#/movement/{trip.mrn}")
    officer.until_text("Dangerous goods: UN 1203, class 3, packing group II", ".movement p.bad")
    go(officer, f"#/declaration/{quote(trip.ucr, safe='')}")
    officer.until_text("UN 1203, class 3, packing group II", ".declaration td .bad")


def test_an_entry_says_what_was_signed_in_the_units_that_it_names(corridor: Corridor, officer: Page) -> None:
    trip, say = corridor.trip(), corridor.running.traffic.say
    corridor.on_the_road(trip)
    fix = {"at_ms": 1_795_305_600_000, "latitude_udeg": 46672000, "longitude_udeg": 82551000, "speed_mm_s": 22_220}
    go(officer, f"#/entry/{corridor.do(say(trip.truck.id, KZ, 'escort.position', trip.mrn, {'fix': fix}))}")
    officer.until_text("Position reported", ".entry")
    shown = officer.run("[...document.querySelectorAll('.entry dl dl dd')].map((each) => each.innerText)")
    assert sorted(shown) == ["2026-11-22 05:00", "22,220", "46,672,000", "82,551,000"]
    note = {"code": "customs_hold", "note": "See file_17 of aid"}
    go(officer, f"#/entry/{corridor.do(say(f'{KZ}/officer', KZ, 'escort.incident', trip.mrn, note))}")
    officer.until_text("See file_17 of aid", ".entry")


def test_an_officer_carries_out_an_erasure_that_the_other_side_asks_for(corridor: Corridor, officer: Page) -> None:
    trip, running, asking = corridor.sealed_and_broken(), corridor.running, f"{CN}/officer"
    key = running.keys[asking]
    signer = TokenSigner(key, participant=asking, origin=running.scenario.origin, authority=KZ)
    with Client(running.running.url(KZ), signer=signer) as client:
        request = sign_request(key, iss=asking, subject=trip.mrn, authority=KZ, now_s=int(time.time()))
        client.put_erasure(request.raw)
        there = client.attachments_about(trip.mrn)
        assert {each["state"] for each in there} >= {"kept"}
        go(officer, "#/decide")
        officer.until_text("Files to erase", ".decide")
        officer.click(f"a[href='#/erasure/{trip.mrn}']")
        officer.until_text("China (cn-gacc/officer): asks for the erasure", ".erasure")
        officer.run("void (window.confirm = () => false)")
        officer.click("#erase")
        assert client.attachments_about(trip.mrn) == there, "nothing goes before the second question"
        officer.run("void (window.confirm = () => true)")
        officer.click("#erase")
        officer.until_text(f"files deleted here: {len(there)}", ".erasure")
        assert {each["state"] for each in client.attachments_about(trip.mrn)} == {"deleted"}
        asked, done = client.erasures(trip.mrn)
        assert (asked["open"], set(done["erased"])) == (False, {each["sha256"] for each in there})
        # Asked again, of what must stay: the answer is a reason.
        again = sign_request(key, iss=asking, subject=trip.mrn, authority=KZ, now_s=int(time.time()))
        client.put_erasure(again.raw)
        go(officer, "#/erasures")
        officer.click(f"a[href='#/erasure/{trip.mrn}']")
        officer.click(".erasure details summary")
        officer.type("input[name=reason]", "Kept for order 12")
        officer.click(".erasure form button")
        officer.until_text("not erased: Kept for order 12", ".erasure")
        assert [each["refused"] for each in client.erasures(trip.mrn)][-1] == "Kept for order 12"
        go(officer, "#/erasures")
        officer.until("!document.querySelector('.erasures')?.innerText.includes('cn-gacc')")


_DRAFTS = """new Promise((done) => { const asked = indexedDB.open('comity'); asked.onsuccess = () => {
  const read = asked.result.transaction('drafts').objectStore('drafts').getAllKeys();
  read.onsuccess = () => { asked.result.close(); done(read.result.join()); }; }; })"""
_DRAFTS_ARE = f"({_DRAFTS}.then((all) => {{ window.drafts = all; }}), window.drafts === '%s')"  # by the last look


def test_unsigned_input_is_cleared_by_cancel_by_removing_the_key_and_by_an_erasure(
    browser: Browser, corridor: Corridor
) -> None:
    officer, trip = come_in(browser, corridor), corridor.sealed_and_broken()
    draft = f"escort.resume/{trip.mrn}"
    forgotten = "import('/console/signing.js').then(({ forgetKey }) => forgetKey())"
    erased = "import('/console/store.js').then(({ dropDraftsAbout }) => dropDraftsAbout(%s))"
    for goes in ("cancel", "erasure", "key"):
        fill_in(officer, trip.mrn, "escort.resume")
        officer.until("document.querySelector('textarea[name=note]')?.value === ''")
        officer.type("textarea[name=note]", "Aidar was told")
        officer.until(_DRAFTS_ARE % draft)
        if goes == "cancel":
            officer.click("form .actions a.quiet")
        elif goes == "erasure":
            officer.run(erased % json.dumps([trip.mrn[:-1], "kz/truck/t-001"]))
            assert officer.run(_DRAFTS) == draft, "it is about something else"
            officer.run(erased % json.dumps([trip.mrn]))
        else:
            officer.run(forgotten)
        officer.until(_DRAFTS_ARE % "")
        go(officer, "#/decide")


def test_two_officers_see_each_others_decision_and_the_truck_continues_after_the_second(
    browser: Browser, corridor: Corridor, officer: Page
) -> None:
    trip = corridor.disputed()
    other = come_in(browser, corridor, CN)
    for number, (page, seen_by) in enumerate(((officer, other), (other, officer))):
        fill_in(page, trip.mrn, "escort.resolve")
        page.until("document.querySelectorAll('.sides .differs').length === 2")  # what is decided about stands there
        said = ("Kazakhstan: Has not decided", "Kazakhstan: Hand over to the destination side")[number]
        assert said in page.text(".screen")
        page.click("input[type=radio][data-name=decision]")
        page.type("textarea[name=reason]", f"Weighed again \u202e<img src=x onerror=alert({number})>")
        page.click("button.main")
        final(page)
        page.until_text(("Now: In dispute. Waits for: China", "Now: Handed over")[number])
        go(seen_by, f"#/movement/{trip.mrn}")
        if number == 0:
            seen_by.until_text("Hand over to the destination side", ".sides")
            assert "Has not decided" in seen_by.text(".sides")
    assert corridor.record(trip)["state"] == "handed_over"
    # What somebody typed is text: shown as it is, and with what turns writing around spelled out.
    officer.until_text("\\u{202e}<img src=x onerror=", ".screen")
    assert officer.run("[...document.querySelectorAll('main img')].filter((e) => !e.closest('.photo')).length") == 0
    # Both see what either side photographed, and wrote, beside each other.
    for page in (officer, other):
        go(page, f"#/movement/{trip.mrn}")
        for column in (1, 2):
            page.until(f"document.querySelector('.sides td:nth-of-type({column}) .photo img')?.naturalWidth")
            page.until_text("Weighed again", f".sides tr:has(td p) td:nth-of-type({column})")


def test_the_slower_officer_is_notified_and_adds_no_second_entry(
    browser: Browser, corridor: Corridor, officer: Page
) -> None:
    trip = corridor.sealed_and_broken()
    fill_in(officer, trip.mrn, "escort.abort")
    officer.type("textarea[name=reason]", "Too late")
    reason = {"reason": "Goods are wet"}
    corridor.do(corridor.running.traffic.say(f"{KZ}/officer", KZ, "escort.abort", trip.mrn, reason))
    officer.click("button.main")
    officer.until("document.querySelector('.way')?.dataset.state === 'refused'")
    assert "somebody was faster" in officer.text(".way")
    assert corridor.record(trip)["reason"] == "Goods are wet"


def test_a_decision_can_be_taken_with_the_keyboard_alone(corridor: Corridor, officer: Page) -> None:
    trip = corridor.sealed_and_broken()
    go(officer, "#/decide")
    officer.until_text(trip.mrn, ".decide")
    officer.run("document.activeElement.blur()")
    for _ in range(60):
        officer.press("j")
        if officer.run("document.activeElement.innerText") == trip.mrn:
            break
    officer.press("Enter")
    officer.until("location.hash.startsWith('#/movement/')")
    officer.until(f"document.querySelector('a.button[href=\"#/sign/escort.abort/{trip.mrn}\"]')")
    _tab_to(officer, f"document.activeElement.getAttribute('href') === '#/sign/escort.abort/{trip.mrn}'")
    officer.press("Enter")
    officer.until("document.querySelector('textarea[name=reason]')")
    _tab_to(officer, "document.activeElement.name === 'reason'")
    officer.ask("Input.insertText", text="By keyboard")
    _tab_to(officer, "document.activeElement.matches('button.main')")
    assert corridor.record(trip)["state"] == "held", "no key signs anything but that of the button"
    officer.press("Enter")
    final(officer)
    assert corridor.record(trip)["reason"] == "By keyboard"


def _tab_to(page: Page, there: str) -> None:
    for _ in range(80):
        if page.run(f"Boolean({there})"):
            return
        page.press("Tab")
    raise AssertionError(f"not reached with the keyboard: {there}")


_SPELLED = """import('/console/forms.js').then(({ spelled }) =>
  %s.map(([pattern, text]) => spelled(text, { pattern })))"""


def test_a_number_is_signed_in_canonical_form_however_it_was_typed(officer: Page) -> None:
    seal, container, plate, person = (
        IDENTIFIER_PATTERNS[each]["pattern"]
        for each in (parse_seal, parse_container, parse_vehicle, parse_participant_id)
    )
    typed = {
        (seal, " hs 0508 9077 "): "HS05089077",
        (seal, "ＨＳ０５０８９０７７"): "HS05089077",  # a Chinese keyboard
        (seal, "НС05089077"): "HC05089077",  # a Russian one
        (seal, "Ж-05"): "Ж-05",  # nobody's letter: the ledger says what is wrong
        (container, "csqu 305438-3"): "CSQU3054383",
        (plate, "fleet/bkt-0001"): "fleet/BKT-0001",
        (plate, "cn/新g12345"): "CN/新G12345",
        (person, "KZ/Zhetysu-Trans"): "kz/zhetysu-trans",
        (r"^[^\u0000-\u0009]*$", " Mass  differs "): "Mass  differs",
    }
    assert officer.run(_SPELLED % json.dumps(list(typed))) == list(typed.values())


def test_a_recognition_proposes_the_legal_basis_that_was_cited_last(corridor: Corridor, officer: Page) -> None:
    corridor.on_the_road(corridor.trip(country="cn"))
    waits = corridor.trip(WAITS, country="cn")
    corridor.waits_for_recognition(waits)
    go(officer, "#/decide")
    officer.click(f"a.button[href='#/sign/declaration.recognise/{waits.ucr}']")
    officer.until("document.querySelector('input[name=agreement]')?.value")


_LAPSING = """Promise.all(['deciding', 'dom'].map((name) => import(`/console/${name}.js`)))
.then(([{ decide }, { make }]) => {
  const pending = [{ event: 'accept, accept_with_differences or refuse_handover', by: 'cn-gacc', role: 'terminal' }];
  const legs = { deadline_ms: Date.now() + 570_000 };
  const posts = { exit_post: 'KZ/BAKHTY@46672000,82735000', entry_post: 'CNBKT', route: [] };
  const position = { at_ms: Date.parse('2026-12-19T21:14:00Z'), latitude_udeg: 46672000, longitude_udeg: 82551000 };
  const record = { mrn: '26KZ', vehicle: 'KZ/1', state: 'offered', pending, legs, position, ...posts };
  const drives = { record: { ...record, mrn: '26CN', state: 'started' }, possible: [] };
  const possible = ['refuse_handover', 'accept'].map((event) => ({ kind: `escort.${event}`, refused: null }));
  const none = { work: [], next: null };
  const drawn = decide.draw({ trucks: none, papers: none, disputed: [], soon: [{ record, possible }, drives], gates: [],
    counts: { movements: {} }, dwell: null, erasures: [] }, { caller: { authority: 'cn-gacc', decides: true } });
  const [row, other] = make('div', {}, drawn).querySelectorAll('.row');
  return [row.textContent, [...row.querySelectorAll('a.button')].map((each) => each.hash), other.textContent];
})"""


def test_an_expiring_item_shows_the_trucks_position_and_an_offer_can_be_refused(officer: Page) -> None:
    text, buttons, on_the_road = officer.run(_LAPSING)
    assert "ends in 9 min" in text
    assert buttons == ["#/sign/escort.refuse_handover/26KZ"]
    assert "14 km from Bakhty (02:14)" in on_the_road
    assert " km " not in text, "it stands at the gate"

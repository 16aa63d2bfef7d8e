"""A page left open for a whole shift keeps polling, and warns before a decision on stale data."""

from __future__ import annotations

import time

from tests.browser.corridor import Corridor, come_in, fill_in, final, go
from tests.browser.driving import Browser, Page

# The connection ends in the middle of an answer, as when a gateway or a proxy is restarted; then it is there again.
_BREAKS_OFF = """void (() => { const ask = window.fetch; window.broken = []; window.whole = [];
  window.fetch = (url, options) => {
    const path = new URL(url).pathname;
    if (window.broken.includes(path)) { window.whole.push(path); return ask(url, options); }
    window.broken.push(path);
    const half = new ReadableStream({ start(body) {
      body.enqueue(new TextEncoder().encode('{"work": [')); body.error(new TypeError('network error')); } });
    return Promise.resolve(new Response(half, { status: 200 }));
  };
  window.mend = () => { window.fetch = ask; }; })()"""


def test_polling_continues_after_a_truncated_response(corridor: Corridor, officer: Page) -> None:
    go(officer, "#/decide")
    officer.run(_BREAKS_OFF)
    officer.until("window.whole.includes('/v1/work') && window.whole.includes('/v1/status')", 20)
    officer.run("window.mend()")
    trip = corridor.sealed_and_broken()
    officer.until_text(trip.mrn, ".decide")


# Whatever is asked with a token fails; how the network is can be asked. `later_ms`: that much time has gone by.
_FAILS = """void (() => { const [ask, now] = [window.fetch, Date.now];
  window.fetch = (url, options) => options?.headers?.Authorization
    ? Promise.resolve(new Response('{}', { status: 503 })) : ask(url, options);
  Date.now = () => now() + %d;
  window.mend = () => { window.fetch = ask; Date.now = now; }; })()"""


def test_data_that_could_not_be_refreshed_shows_its_age(corridor: Corridor, officer: Page) -> None:
    trip = corridor.sealed_and_broken()
    go(officer, f"#/movement/{trip.mrn}")
    officer.until_text("Seal broken", ".movement")
    go(officer, "#/help")
    seen_s = time.time()
    officer.run(_FAILS % (3 * 3_600_000))
    go(officer, f"#/movement/{trip.mrn}")
    officer.until("!document.querySelector('#notice').hidden")
    kz = [time.strftime("%Y-%m-%d %H:%M", time.gmtime(seen_s + 5 * 3600 - ago_s)) for ago_s in (0, 60, 120)]
    assert any(f"What you see is from {each}." in officer.text("#notice") for each in kz), officer.text("#notice")
    officer.run("window.mend()")
    officer.until("document.querySelector('#notice').hidden")


def test_a_record_that_changed_under_an_open_form_must_be_reviewed_before_signing(
    corridor: Corridor, officer: Page
) -> None:
    trip = corridor.disputed()
    fill_in(officer, trip.mrn, "escort.resolve")
    officer.click("input[type=radio][data-name=decision]")
    officer.type("textarea[name=reason]", "As I saw it yesterday")
    corridor.decided_by_the_other_side(trip)
    officer.click("button.main")
    officer.until_text("has changed since you began", ".screen")
    officer.until_text("China: Hand over to the destination side", ".screen")
    assert corridor.record(trip)["state"] == "disputed", "nothing was signed"
    assert officer.run("document.querySelector('textarea[name=reason]').value") == "As I saw it yesterday"
    officer.click("button.main")
    final(officer)


def test_a_computer_whose_clock_is_wrong_is_told_so_and_not_sent_to_the_registrar(
    browser: Browser, corridor: Corridor
) -> None:
    officer = come_in(browser, corridor)
    late = "(() => { const now = Date.now; Date.now = () => now() + 3_600_000; })()"
    added = officer.ask("Page.addScriptToEvaluateOnNewDocument", source=late)["identifier"]
    officer.ask("Page.reload")
    officer.until_text("The clock of this computer is wrong.", "main")
    assert "registrar" not in officer.text("main")
    officer.ask("Page.removeScriptToEvaluateOnNewDocument", identifier=added)
    officer.ask("Page.reload")
    officer.until("document.querySelector('.decide')?.dataset.ready")


_ASKED = """Promise.all(['keys', 'dom'].map((name) => import(`/console/${name}.js`)))
.then(([{ keys }, { make, show }]) => {
  const session = { caller: { registrar: true }, own: {} };
  const asks = (name) => ({ participant: `kz-kgd/${name}`, key: '00', thumbprint: name, roles: [], digits: name });
  const draw = (...names) => keys.draw({ asked: names.map(asks), participants: [], next: null }, session);
  const page = make('div', {});
  show(page, draw('aidar'));
  const days = page.querySelector('input.days');
  days.value = '7';
  days.dispatchEvent(new Event('input'));
  show(page, draw('aidar', 'dana'));
  return [...page.querySelectorAll('input.days')].map((each) => each.value);
})"""


def test_the_days_that_a_registrar_typed_stay_when_somebody_else_asks(officer: Page) -> None:
    assert officer.run(_ASKED) == ["7", "90"]


def test_keyboard_shortcuts_work_on_a_russian_layout(corridor: Corridor, officer: Page) -> None:
    trip = corridor.sealed_and_broken()
    go(officer, "#/decide")
    officer.until_text(trip.mrn, ".decide")
    officer.run("document.activeElement.blur()")
    for letter, code in (("о", "KeyJ"), ("л", "KeyK")):
        officer.ask("Input.dispatchKeyEvent", type="keyDown", key=letter, code=code)
        assert officer.run("document.activeElement.matches('.rows a.number')"), code
        officer.run("document.activeElement.blur()")
    officer.ask("Input.dispatchKeyEvent", type="keyDown", key=".", code="Slash")
    assert officer.run("document.activeElement.name") == "q"
    officer.run("document.activeElement.blur()")
    officer.ask("Input.dispatchKeyEvent", type="keyDown", key=",", code="Slash", modifiers=8)
    officer.until("location.hash === '#/help'")


# Something before the gateway says no, in words of its own, to one statement and lets all others through.
_PROXY = """void (() => { const ask = window.fetch; let first;
  const isFirst = (body) => (first ??= String(body)) === String(body);
  window.fetch = (url, options) => options?.method === 'POST' && isFirst(options.body)
    ? Promise.resolve(new Response('<h1>403 Forbidden</h1>', { status: 403 })) : ask(url, options);
  window.mend = () => { window.fetch = ask; }; })()"""


def test_a_decision_that_a_proxy_refused_is_retried_and_blocks_no_other(corridor: Corridor, officer: Page) -> None:
    trips = [corridor.sealed_and_broken() for _ in range(2)]
    officer.run(_PROXY)
    for trip, state in zip(trips, ("signed", "final"), strict=True):
        fill_in(officer, trip.mrn, "escort.abort")
        officer.type("textarea[name=reason]", f"Goods of {trip.mrn} are wet")
        officer.click("button.main")
        officer.until(f"document.querySelector('.way')?.dataset.state === '{state}'")
    assert corridor.record(trips[0])["state"] == "held"
    officer.run("window.mend()")
    go(officer, "#/signed")
    officer.until("document.querySelectorAll('.signed [data-state=signed]').length === 0")
    officer.until("document.querySelectorAll('.signed [data-state=recorded]').length === 0")
    assert corridor.record(trips[0])["reason"] == f"Goods of {trips[0].mrn} are wet"

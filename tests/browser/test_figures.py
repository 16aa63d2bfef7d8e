"""The console's counts and lists: each figure links to the records behind it."""

from __future__ import annotations

from tests.browser.corridor import Corridor, go, speak
from tests.browser.driving import Page


def test_each_figure_links_to_its_records_and_each_record_to_its_entry(corridor: Corridor, officer: Page) -> None:
    trip = corridor.trip()
    corridor.crossed(trip)
    go(officer, "#/mirror")
    officer.click("td a.fact")
    officer.until("document.querySelectorAll('.counted tbody tr').length")
    counted = officer.run("[...document.querySelectorAll('.counted a.number')].map((each) => each.innerText)")
    go(officer, "#/mirror")
    officer.until("document.querySelector('td a.fact')")
    assert officer.run("document.querySelector('td a.fact').innerText") == str(len(counted))
    go(officer, "#/post")
    # The last column but two is the median: the list begins with the truck whose time it is.
    officer.until("document.querySelector('td:nth-last-of-type(3) a.fact')")
    median = officer.run("document.querySelector('td:nth-last-of-type(3) a.fact').innerText")
    officer.click("td:nth-last-of-type(3) a.fact")
    officer.until("document.querySelector('.passages tbody tr')")
    assert officer.run("document.querySelector('.passages td:nth-of-type(3)').innerText") == median
    officer.click(".passages td a.fact")
    officer.until_text("Position in the log", ".entry")
    go(officer, f"#/declaration/{trip.ucr}")
    officer.until_text("Declaration lodged", ".declaration")
    officer.click(".facts a.fact")
    officer.until_text("Declaration lodged (declaration.lodge)", ".entry")
    own_days = [url for url in officer.requests if "/v1/statistics/dwell" in url and "from=" in url]
    assert own_days
    assert all("utc_offset_min=300" in url for url in own_days), "by the day of this post"


_TODAY = """Promise.all(['speech', 'parts'].map((name) => import(`/console/${name}.js`)))
.then(([{ dayOf }, { lastDays }]) => {
  const now = Date.now;
  Date.now = () => Date.parse('2026-12-19T19:30:00Z');
  const days = lastDays(7);
  Date.now = now;
  return [days, dayOf(Date.parse('2026-12-19T18:59:00Z'), 'KZ'), dayOf(Date.parse('2026-12-19T16:00:00Z'), 'CN')];
})"""


def test_today_begins_at_midnight_of_the_post(officer: Page) -> None:
    week = {"from": "2026-12-14", "to": "2026-12-20", "utc_offset_min": 300}
    assert officer.run(_TODAY) == [week, "2026-12-19", "2026-12-20"]


_NETWORK = """Promise.all([import('/console/network.js'), import('/console/dom.js')]).then(([{ network }, { make }]) =>
  make('div', {}, network.draw({
    authorities: [], endings: [], releases_needed: [], size: 9, final_size: 8,
    state: 'waiting for cn-gacc', state_code: 'waiting_for_authority',
    validators: [{ name: 'kz-1', size: 9, halted: 'root differs', reachable: true }],
    evidence: ['cn-1 signed both'], bundles: [{ claim: 'two_roots', words: 'cn-1 signed both' }],
  })).textContent)"""


def test_node_status_and_evidence_are_translated(officer: Page) -> None:
    speak(officer, "ru")
    text = officer.run(_NETWORK)
    speak(officer, "en")
    for said in ("Ждёт другую сторону", "Остановлен, нужны люди", "Подписаны две разные истории одной длины"):
        assert said in text
    for named in ("waiting for cn-gacc", "root differs", "cn-1 signed both"):
        assert text.count(named) == 1, "what names nodes stands beside it, as they said it"


# What a list of 1,000 rows puts into the page: where one has changed, where one came on top, where one listens anew.
_DRAWN = """import('/console/dom.js').then(({ make, show }) => {
  const row = (n, text) => make('li', {}, make('a', { href: `#${n}` }, n), text);
  const rows = (text) => Array.from({ length: 1000 }, (_, n) => row(n, n === 500 ? text : 'calm'));
  const list = make('ul', {}, rows('1 min'));
  const seen = new MutationObserver(() => {});
  seen.observe(list, { childList: true, subtree: true });
  const drawn = (...children) => {
    show(list, ...children);
    return seen.takeRecords().reduce((sum, { addedNodes }) => sum + addedNodes.length, 0);
  };
  const counts = [drawn(rows('1 min')), drawn(rows('2 min')), drawn(row('new', 'calm'), rows('2 min'))];
  let pressed = '';
  const press = (by) => make('li', {}, make('button', { onclick: () => { pressed = by; } }, 'Go'));
  drawn(press('old'), row(1, 'a'));
  drawn(press('new'), row(1, 'b'));
  list.querySelector('button').click();
  return [counts, pressed, list.innerText.replace(/\\s/g, '')];
})"""


def test_only_the_changed_rows_of_a_long_list_are_redrawn(officer: Page) -> None:
    assert officer.run(_DRAWN) == [[0, 1, 1], "new", "Go1b"]

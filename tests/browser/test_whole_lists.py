"""The console marks incomplete lists and failed requests, because an officer assumes that a list is complete."""

from __future__ import annotations

import json
from typing import Any
from urllib.parse import quote

import pytest

from tests.browser.corridor import Corridor, go
from tests.browser.driving import Page

# The first screen, of the module itself: so many movements in dispute and near their limit; `more`: the lists go on.
_DECIDE = """Promise.all(['deciding', 'dom'].map((name) => import(`/console/${name}.js`)))
.then(([{ decide }, { make }]) => {
  const record = (at, state) => ({ mrn: `26KZ${at}`, vehicle: 'KZ/1', state, pending: [], incidents: [], reason: null,
    differences: [], decisions: { 'kz-kgd': 'returned' }, since: { time_ms: 1 }, legs: { deadline_ms: Date.now() },
    exit_post: 'KZ/BAKHTY', entry_post: 'CNBKT', route: [], position: null });
  const none = { work: [], next: null };
  const drawn = decide.draw({ trucks: none, papers: none, gates: [], counts: { movements: {} }, dwell: null,
    erasures: [], disputed: Array.from({ length: 50 }, (_, at) => record(at, 'disputed')), disputed_next: %s,
    soon: Array.from({ length: %d }, (_, at) => ({ record: record(at + 100, 'started'), possible: [] })) },
    { caller: { authority: 'kz-kgd', decides: true, sees_all: true } });
  const page = make('div', {}, drawn);
  return [...page.querySelectorAll('h2 .count')].map((each) => each.textContent).concat(
    page.querySelector('.figures').textContent);
})"""


def test_an_incomplete_list_on_the_first_screen_is_marked(officer: Page) -> None:
    assert officer.run(_DECIDE % ("'more'", 50))[:2] == ["50+", "50+"]
    assert officer.run(_DECIDE % ("null", 49))[:2] == ["50", "49"]


def test_a_failed_count_is_not_shown_as_zero(officer: Page) -> None:
    assert "Crossed today —" in officer.run(_DECIDE % ("null", 1))[2]


# An answer in the place of the gateway's, to one question.
_ANSWERS = """void (() => { const ask = window.fetch;
  window.fetch = (url, options) => new URL(url).pathname === %s
    ? Promise.resolve(new Response(%s, { status: %d })) : ask(url, options);
  window.mend = () => { window.fetch = ask; }; })()"""


def _answers(page: Page, path: str, status: int, body: dict[str, Any]) -> None:
    page.run(_ANSWERS % (json.dumps(path), json.dumps(json.dumps(body)), status))


def test_a_search_continues_past_its_first_page_and_a_failure_is_not_shown_as_no_results(officer: Page) -> None:
    found = {"contract": "escort", "subject": "26KZ1", "state": "started", "identifiers": {"containers": []}}
    _answers(officer, "/v1/lookup", 200, {"found": [found], "next": "behind/it"})
    go(officer, "#/search/fleet%2FBKT-0001")
    officer.until("document.querySelector('.search a[href=\"#/search/fleet%2FBKT-0001/behind%2Fit\"]')")
    officer.run("window.mend()")
    _answers(officer, "/v1/lookup", 401, {"type": "urn:comity:problem:token-expired", "detail": "token has expired"})
    go(officer, "#/search/KZ-1")
    officer.until_text("The clock of this computer is wrong.", ".search")
    officer.run("window.mend()")
    go(officer, "#/search/nobody knows")
    officer.until_text("Nothing found: nobody knows", ".search")


def test_a_failed_request_for_gates_is_reported(officer: Page) -> None:
    gate = {"terminal": "kz/bakhty/gate-1", "lane": "2", "since_ms": 1, "why": "incomplete", "detail": "", "there": []}
    _answers(officer, "/v1/gates", 200, {"gates": [{**gate, "movement": None, "missing": ["mass"]}]})
    go(officer, "#/decide")
    officer.until_text("Gates that need a person", ".decide")
    officer.run("window.mend()")
    _answers(officer, "/v1/gates", 503, {"type": "urn:comity:problem:overloaded"})
    officer.until_text("Too much is asked at once", ".decide section")
    assert "Gates that need a person" in officer.text(".decide section")
    officer.run("window.mend()")
    officer.until("!document.querySelector('.decide').innerText.includes('Gates that need a person')")


class _Asked(Exception):
    """The story ends here: its declaration waits for a decision."""


def test_an_officer_sees_all_that_a_change_of_a_declaration_would_change(
    corridor: Corridor, officer: Page, monkeypatch: pytest.MonkeyPatch
) -> None:
    trip, traffic = corridor.trip(), corridor.running.traffic
    say, lodged = traffic.say, {}

    async def until_accepted(who: str, ground: str, kind: str, subject: str, payload: dict[str, Any]) -> str:
        if kind == "declaration.lodge":
            lodged.update(payload["content"], who=who)
        if kind != "declaration.release":
            return await say(who, ground, kind, subject, payload)
        declarant = lodged.pop("who")
        content = {**lodged, "consignee": "Somebody Else Ltd", "containers": ["CSQU3054383"]}
        content["goods"] = [{**each, "dangerous": {"un": "1203"}} for each in lodged["goods"]]
        changed = {"content": content, "reason": "Typing error"}
        await say(declarant, ground, "declaration.request_amendment", subject, changed)
        raise _Asked

    with monkeypatch.context() as asking:
        asking.setattr(traffic, "say", until_accepted)
        with pytest.raises(_Asked):
            corridor.do(trip.declare())
    go(officer, f"#/declaration/{quote(trip.ucr, safe='')}")
    officer.until_text("A change is asked for: Typing error", ".declaration")
    said = officer.text(".declaration")
    assert "Somebody Else Ltd" in said
    assert "CSQU3054383" in said
    assert "UN 1203" in said
    rows = officer.run("[...document.querySelectorAll('.changes tbody tr')].map((row) => row.innerText.split('\t'))")
    assert rows == [
        ["Consignee", lodged["consignee"], "Somebody Else Ltd"],
        ["Containers", trip.container, "CSQU3054383"],
    ]

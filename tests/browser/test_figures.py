"""The screens show the figures of a random day as the model of the goods, the commands and the tables have them."""

import csv
import io
import re
from functools import partial
from urllib.parse import parse_qsl, urlsplit

import pytest
from anyio.from_thread import start_blocking_portal
from playwright.sync_api import expect

from comity._contracts.queries.timeline_dwell import border_wait
from tests.support.browser.console import downloaded, go, settled
from tests.support.contracts import corridor as c
from tests.support.harnesses.indexed_post import KHORGOS, commands_of, gateway_of
from tests.support.tables.trading_day import date_of, played_day, query_tables

BASELINES = {KHORGOS: (5_400_000, "<b>survey</b>")}


def answering_with(answer):
    def handle(route):
        url = urlsplit(route.request.url)
        route.fulfill(json=answer(url.path.removeprefix("/v1/"), **dict(parse_qsl(url.query))))

    return handle


def enter(computers, corridor, answers):
    """Sign in, with the requests that match a pattern answered by its function. Nothing is preloaded before that."""
    page = computers.open(f"{corridor.running.console('kz-kgd')}#try=customs.officer&to=help")
    for pattern, answer in answers.items():
        page.route(re.compile(pattern), answering_with(answer))
    page.click("#try")
    settled(page)
    return page


@pytest.fixture
def day():
    """The first random day with imports, on which trucks were timed at one post and crossed at the other too."""
    for day in map(played_day, range(50)):
        waits = [border_wait(day.post.movement(each.mrn))[1] for each in day.crossed(KHORGOS)]
        if day.imports and any(waits) and len(waits) < len(day.crossed()):
            return day
    raise AssertionError("no such day")


@pytest.fixture
def ask(day):
    """Asks a gateway of the day's ledger. It needs its own thread, because Playwright's loop runs in this one."""
    with (
        start_blocking_portal() as portal,
        portal.wrap_async_context_manager(gateway_of(day.post, baselines=BASELINES)) as ask,
    ):
        yield lambda path, **query: portal.call(partial(ask, path, **query))


def download(page, scope="main"):
    data = downloaded(page, f"{scope} .table-foot button:has-text('CSV')")
    return list(csv.reader(io.StringIO(data.decode("utf-8-sig"))))


def stat(page, label):
    return page.locator(".stat", has=page.locator(".stat-label", has_text=re.compile(f"^{label}$")))


def test_the_screens_agree_with_the_model_the_commands_and_the_tables(corridor, day, ask, computers, tmp_path):
    (tmp_path / "tables").mkdir()
    sql, command = query_tables(day.post, tmp_path / "tables"), commands_of(day.post, tmp_path)
    days = {"from": date_of(c.NUMBERS_MS, -1440), "to": date_of(day.post.now_ms, 1440)}
    # The demo's gateway serves the console, and that of the day's ledger answers for the figures and their records.
    page = enter(computers, corridor, {r"/v1/(statistics/|.*[?&](post|amount)=)": ask})

    month = date_of(c.NUMBERS_MS)[:7]
    go(page, f"#/mirror?from={month}&to={month}")
    ((*_, declared_t, imported_t, _),) = sql["mirror-by-month"]
    expect(stat(page, "Declared").locator(".stat-value")).to_have_text(f"{declared_t:.0f} t")
    expect(stat(page, "By importers").locator(".stat-value")).to_have_text(f"{imported_t:.0f} t")
    trade = command("trade", **dict.fromkeys(days, month))["figures"]
    shown = {row[0]: float(row[5]) for row in download(page)[1:] if row[4] != "0"}
    assert shown == {each["heading"]: each["declared_g"] / 1e6 for each in trade}
    stat(page, "By importers").click()
    expect(page.locator("[data-screen=counted] tbody tr")).to_have_count(
        len({ucr for ucr, _, _ in day.imports.values()})
    )
    assert sum(float(row[3]) for row in download(page)[1:]) == imported_t
    page.go_back()
    page.select_option("[name=transit]", "true")
    expect(stat(page, "Declared").locator(".stat-value")).to_have_text("11 t")

    for post in ("", KHORGOS):
        go(page, f"#/post?from={days['from']}&to={days['to']}")
        page.select_option("#chosen-post", post)
        trucks = {each.mrn: each.crossed.total() for each in day.crossed(post)}
        expect(stat(page, "Trucks crossed").locator(".stat-value")).to_have_text(str(len(trucks)))
        expect(stat(page, "Goods").locator(".stat-value")).to_have_text(f"{sum(trucks.values())} t")
        admitted = command("traffic", post=post, utc_offset_min=300, **days)["by_post"]
        assert [(row[0], int(row[2]), float(row[3])) for row in download(page, "#admitted")[:0:-1]] == [
            (each["day"], each["trucks"], each["mass_g"] / 1e6) for each in admitted
        ]
        stat(page, "Trucks crossed").click()
        expect(page.locator("[data-screen=crossings] tbody tr")).to_have_count(len(trucks))
        titles, *rows = download(page)
        assert ({row[1]: float(row[4]) / 1000 for row in rows}, titles[2]) == (trucks, "Handed over (UTC+5)")

    go(page, f"#/post?from={days['from']}&to={days['to']}")
    page.reload()
    expect(page.locator("#chosen-post")).to_have_value(KHORGOS)
    wait = stat(page, "Time at the border, median")
    expect(wait).to_contain_text("Baseline: 1 h 30 min (<b>survey</b>)")
    count, median_s = next(row[1:] for row in sql["waiting-by-post"] if row[0] == KHORGOS)
    median = page.evaluate("(ms) => import('./core/format.js').then((m) => m.duration(ms))", median_s * 1000)
    expect(wait.locator(".stat-value")).to_have_text(median)
    wait.click()
    expect(page.locator("[data-screen=passages] tbody tr")).to_have_count(count - count // 2)
    assert len(download(page)) == 1 + count, "also the longer ones, which the screen has skipped"

    go(page, "#/vehicles/cn-gacc")
    abroad = [each for each in day.crossed(KHORGOS) if each.place != "home"]
    expect(page.locator("[data-screen=vehicles] tbody tr")).to_have_count(len(abroad))
    page.unroute_all(behavior="ignoreErrors")


def wait_of(_, **query):
    p50_ms = 14_000 if query["from"] == query["to"] else 960_000
    return {"size": 9, "count": 3, "p50_ms": p50_ms, "side": None, "skip": 1, "baseline": None}


def log_page(_, before=450, **query):
    entry = {"block_time_ms": 1, "kind": "escort.plan", "subject": "A", "signer": "kz-kgd/officer", "id": "00"}
    entries = [{**entry, "index": index} for index in range(int(before) - 1, max(-1, int(before) - 201), -1)]
    return {"entries": entries, "next": entries[-1]["index"] or None}


def test_the_overview_shows_the_crossings_that_needed_no_person(corridor, day, ask, computers):
    traffic = ask("statistics/traffic", **{"from": date_of(c.NUMBERS_MS, -1440), "to": date_of(day.post.now_ms, 1440)})
    page = enter(computers, corridor, {r"/v1/statistics/traffic\?": lambda *_, **__: traffic})
    go(page, "#/overview")
    expect(page.locator("[data-unaided]")).to_contain_text(f"{traffic['unaided']} of {traffic['trucks']}")
    page.unroute_all(behavior="ignoreErrors")


def test_the_overview_shows_the_wait_and_a_csv_file_has_the_rows_that_are_not_loaded(corridor, computers):
    page = enter(computers, corridor, {"/v1/statistics/wait": wait_of, r"/v1/entries\?": log_page})
    go(page, "#/overview")
    wait = stat(page, "Time at the border")
    expect(wait.locator(".stat-value")).to_have_text("16 min")
    expect(wait).to_contain_text("Median of the previous 7 days. Today: 14 s")
    go(page, "#/log")
    expect(page.locator(".table-foot")).to_contain_text("200+")
    assert [int(row[0]) for row in download(page)[1:]] == list(range(449, -1, -1))
    page.unroute_all(behavior="ignoreErrors")

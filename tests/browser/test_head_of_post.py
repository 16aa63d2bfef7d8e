"""The head of a post: the live overview, statistics for a period, and the records behind each figure."""

import csv
import io

from playwright.sync_api import expect

from tests.support.browser.console import downloaded, go, settled, speak
from tests.support.harnesses.demo_network import KZ


def rows_of(page, scope):
    return list(
        csv.reader(io.StringIO(downloaded(page, f"{scope} .table-foot button:has-text('CSV')").decode("utf-8-sig")))
    )


def test_the_head_of_a_post_sees_the_border_and_follows_each_figure_to_its_entry(corridor, computers):
    crossed = corridor.trip()
    corridor.crossed(crossed)
    stopped = corridor.trip()
    corridor.on_the_road(stopped)
    corridor.do(stopped.drive(stopped.home, stopped.route.points[1]))
    page = computers.enter(corridor, link={"to": "overview"})
    requests = []
    page.on("request", lambda request: requests.append(request.url))
    for post in ("KZ/ELEVATOR-1", "Bakhty"):  # without a corridor file, nothing gives the position of Baketu
        expect(page.locator(".map-post", has_text=post)).to_have_count(1)
    expect(page.locator(".map-corridor").first).to_be_attached()
    expect(page.locator(".leaflet-control-scale-line")).to_contain_text("m")
    expect(page.locator(".chart canvas")).to_have_count(2)
    expect(page.locator("main")).not_to_contain_text("Baseline")
    corridor.do(stopped.break_seal())
    expect(page.locator(".map-truck.trouble").first).to_be_visible()
    page.click(".stat:has-text('Needs attention')")
    expect(page.locator("tr.tone-danger", has_text=stopped.mrn)).to_contain_text("Seal broken")

    page.click("nav a[href='#/overview']")
    page.click("nav a[href='#/post']")
    page.click(".segments button:has-text('7 days')")

    asked = [url for url in requests if "/v1/statistics/dwell" in url]
    assert {"utc_offset_min=300" in url for url in asked} == {True}, "by the official day of this post"

    median = page.locator("#intervals tr", has_text="Total at the border").first.locator("a").first
    minutes = median.inner_text()
    median.click()
    expect(page.locator("[data-screen=passages] tbody tr").first.locator("td").nth(2)).to_have_text(minutes)
    page.locator("tbody .entry-link").first.click()
    expect(page.locator("[data-screen=entry]")).to_contain_text("Position in the log")


def test_mirror_statistics_name_the_goods_and_do_not_call_a_pending_decision_a_difference(corridor, computers):
    say, declarant = corridor.running.traffic.submit, "kz/abai-agro"
    goods = [{"hs": "040900", "description": "=1+1", "mass_g": 2_500_000}]
    content = {"consignor": "A", "consignee": "B", "origin": "KZ", "destination": "CN", "gross_mass_g": 3_000_000}
    lodging = {"home": KZ, "partner": "cn-gacc", "content": {**content, "containers": [], "goods": goods}}
    corridor.do(say(declarant, KZ, "declaration.lodge", "MIRROR-1", lodging))
    corridor.do(say(f"{KZ}/system", KZ, "declaration.register", "MIRROR-1", {}))
    corridor.do(say(f"{KZ}/system", KZ, "declaration.accept", "MIRROR-1", {"number": "51804/010126/0409001"}))
    page = computers.enter(corridor, link={"to": "mirror"})
    page.fill("[name=filter]", "honey")
    expect(page.locator(".stat-value")).to_have_text(["3 t", "0 t", "3 t", "0 t", "—"])
    expect(page.locator("tr.tone-danger")).to_have_count(0)
    assert rows_of(page, "main")[1][:2] + rows_of(page, "main")[1][4:] == [
        "0409",
        "Chapter 04: Dairy, eggs, honey",
        "1",
        "2.5",
        "0",
        "2.5",
        "0",
        "0",
        "",  # no import figure, which is not an import of 0 t
    ]
    page.locator("tbody a").first.click()
    expect(page.locator("[data-screen=counted] .record-link")).to_have_text(["MIRROR-1"])
    assert "'=1+1" in rows_of(page, "main")[1]


def test_a_figure_that_cannot_be_loaded_is_not_shown_as_zero(corridor, computers):
    page = computers.enter(corridor, link={"to": "help"})
    problem = {"type": "urn:comity:problem:index-incomplete"}
    page.route("**/v1/statistics/traffic*", lambda route: route.fulfill(status=503, json=problem))
    page.reload()  # drops what was preloaded
    settled(page)
    go(page, "#/overview")
    expect(page.locator(".stat:has-text('Crossed today') .stat-value")).to_have_text("—")
    expect(page.locator(".card:has-text('Tonnes a day') [role=alert]")).to_be_visible()


def test_the_day_begins_at_midnight_of_the_post(corridor, computers):
    page = computers.enter(corridor)
    times = page.evaluate("import('./ui/period.js').then((m) => m.timesOf({ from: '2026-12-20', to: '2026-12-20' }))")
    assert times == {"from_ms": 1_797_706_800_000, "until_ms": 1_797_793_200_000}  # 19:00 UTC on the 19th and 20th


def test_an_officer_learns_above_the_queue_that_the_tables_lack_a_record(corridor, computers):
    conditions = [
        {"code": code, "severity": "warning", "subject": "connector", "cause": "seen", "remedy": "mend"}
        for code in ("connector_tables_incomplete", "connector_behind")
    ]
    page = computers.enter(corridor, "customs.officer", link={"to": "decide"})
    expect(page.locator("#work")).to_be_visible()
    expect(page.locator("[data-condition]")).to_have_count(0)

    page.route("**/v1/status", lambda route: route.fulfill(json=route.fetch().json() | {"conditions": conditions}))

    expect(page.locator("[data-condition]")).to_contain_text(["A connector's tables lack some records"])
    expect(page.locator("[data-condition]")).to_have_count(1)
    page.unroute_all(behavior="ignoreErrors")


def test_the_networks_trouble_is_translated_and_needs_no_key(corridor, computers):
    trouble = {
        "state": "waiting for cn-gacc",
        "state_code": "waiting_for_authority",
        "validators": [{"name": "kz-1", "size": 9, "halted": "root differs", "reachable": True}],
        "evidence": ["cn-1 signed both"],
        "conditions": [
            {"code": code, "severity": "error", "subject": "exit", "cause": "stuck", "remedy": f"mend {code}"}
            for code in ("barrier_stuck", "newer")
        ],
    }
    page = computers.open(f"{corridor.running.console(KZ)}#/network")
    expect(page.locator("main")).to_contain_text("Last confirmed")
    page.route("**/v1/status", lambda route: route.fulfill(json=route.fetch().json() | trouble))
    speak(page, "ru")
    for text in ("Ждёт другую сторону", "Остановлен, нужны люди", "waiting for cn-gacc", "root differs", "signed both"):
        expect(page.locator("main")).to_contain_text(text)
    expect(page.locator("[data-condition]")).to_contain_text(["Откройте шлагбаум вручную", "mend newer"])
    page.unroute_all(behavior="ignoreErrors")


def test_a_failed_request_is_not_shown_as_an_empty_list(corridor, computers):
    page = computers.enter(corridor, link={"to": "help"})
    overloaded = {"type": "urn:comity:problem:overloaded"}
    for path, address in (("lookup*", "#/search/KZ-1"), ("gates", "#/decide"), ("fleet", "#/trucks")):
        page.route(f"**/v1/{path}", lambda route: route.fulfill(status=503, json=overloaded))
        page.reload()  # drops what was preloaded
        settled(page)
        go(page, address)
        expect(page.locator("main")).to_contain_text("The gateway is busy")

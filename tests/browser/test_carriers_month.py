"""A carrier learns of a changed verdict at once, and downloads the certificates that its filter shows."""

import io
import re
import zipfile
from unittest.mock import AsyncMock

from playwright.sync_api import expect

from comity._api.gateway.routes.proofs import bundles
from comity._api.protocol.problems import Problem
from comity._contracts.kernel.trip_references import request_id
from tests.support.browser.console import confirm, downloaded, go, sign
from tests.support.harnesses.memory_post import CN, DAY, KZ, SILK, STEPPE
from tests.support.lots.lot import number
from tests.support.lots.mishaps import HEALTH

NOTE_ALERTS = """() => {
  globalThis.alerts = [];
  globalThis.Notification = class {
    static permission = "granted";
    constructor(title) { alerts.push(title); }
  };
}"""


def refuse(console, ucr, mrn):
    post, declared = console.post, {"number": number(next(console.post.numbers))}
    post.do("declaration.declare_import", CN, ucr, declared)
    post.do("declaration.assign_import", CN, ucr, {**declared, "movements": [mrn]})
    post.do("declaration.cancel_import", CN, ucr, {**declared, **HEALTH})
    console.finalise()


def ended_trip(console):
    ucr = console.declare_for(STEPPE)
    return ucr, console.post.trip(ucr, "discharged")


def test_an_old_trip_whose_verdict_changes_comes_first_with_an_alert_and_a_count(console, computers):
    old = ended_trip(console)
    console.post.wait(40 * DAY)
    refuse(console, *ended_trip(console))
    page = console.enter(computers, STEPPE, "trucks")
    expect(page).to_have_title(re.compile(r"^\(1\)"))
    page.evaluate(NOTE_ALERTS)

    refuse(console, *old)

    expect(page.locator("#ended-in-trouble tbody tr").first).to_contain_text(old[1])
    expect(page).to_have_title(re.compile(r"^\(2\)"))
    (alert,) = page.evaluate("alerts")
    assert console.post.movement(old[1]).vehicle.partition("/")[2] in alert


def test_a_download_has_only_the_trips_that_the_filter_shows(console, computers, monkeypatch):
    # This gateway serves no proofs.
    monkeypatch.setattr(bundles, "requested_certificate", AsyncMock(side_effect=Problem("not_found", "no proof")))
    (ucr, wanted), _ = ended_trip(console), ended_trip(console)
    page = console.enter(computers, STEPPE, "trips")
    page.fill("[name=filter]", ucr)
    expect(page.locator("tbody tr")).to_have_count(1)

    bundle = zipfile.ZipFile(io.BytesIO(downloaded(page, "#proof-files")))

    assert bundle.read("missing.txt").decode() == f"{wanted}: no proof\n"
    assert len(bundle.read("index.csv").splitlines()) == 2


def test_a_month_is_listed_and_downloaded_by_the_day_of_ending(console, computers, monkeypatch):
    # This gateway serves no proofs.
    monkeypatch.setattr(bundles, "requested_certificate", AsyncMock(side_effect=Problem("not_found", "no proof")))
    post = console.post
    ended_trip(console)
    late = post.trip(console.declare_for(STEPPE), "planned")
    post.wait(10 * DAY)
    post.do("end", KZ, late, {"result": "cancelled", "reason_code": "vehicle_fault"})
    under_way = post.trip(console.declare_for(STEPPE), "started")
    page = console.enter(computers, STEPPE, "trips")
    expect(page.locator("tbody tr")).to_have_text([re.compile(under_way)])

    page.select_option("[name=ended]", label="By day of ending")

    expect(page.locator("tbody tr")).to_have_text([re.compile(late)])
    bundle = zipfile.ZipFile(io.BytesIO(downloaded(page, "#proof-files")))
    assert bundle.read("missing.txt").decode() == f"{late}: no proof\n"


def test_a_carriers_order_number_and_its_yard_follow_the_trip(console, computers):
    post, yard = console.post, "KZ/ELEVATOR-7@46700000,82700000"
    post.enrol("kz/elevator-7/scale", "terminal", steps=["load"], post=yard)
    ended_trip(console)  # whose route the plan can copy
    ucr = console.declare_for(STEPPE)
    carrier = console.enter(computers, STEPPE, "request")
    carrier.check(f"[data-name=declarations][value='{ucr}']")
    carrier.fill("[name=vehicle]", "777 ABC 02")
    carrier.check("[data-name=driver][value=manned]")
    carrier.fill("[name=reference]", "Заказ 47/11 a")
    carrier.click("[data-review]")
    expect(carrier.locator(".error-summary")).to_contain_text("such as ORDER-47/11")
    carrier.fill("[name=reference]", "po-1001")
    carrier.click("[data-add=yards]")
    carrier.fill("[name='yards.0']", "kz/elevator-7")
    sign(carrier)

    officer = console.enter(computers, KZ, f"plan?request={request_id(STEPPE, 'PO-1001')}")
    officer.select_option("[name=receiver]", SILK)
    officer.click("[data-review]")
    expect(officer.locator(".review").get_by_text("PO-1001", exact=True)).to_be_visible()
    confirm(officer)
    mrn = post.last_statement.sub
    go(carrier, "#/signed")
    expect(carrier.locator("tbody .record-link")).to_have_text("PO-1001")

    assert post.view(mrn)["route"][0] == yard
    go(carrier, "#/trips")
    carrier.fill("[name=filter]", "po 1001")
    expect(carrier.locator("tbody tr")).to_have_text([re.compile(f"{mrn}.*PO-1001")])
    assert b'"PO-1001"' in downloaded(carrier, ".table-foot button:has-text('CSV')")
    go(carrier, f"#/movement/{mrn}")
    expect(carrier.locator("#journey")).to_contain_text("Carrier's referencePO-1001")


def test_a_carrier_is_told_that_its_computer_is_in_use_and_not_by_whom(console, computers):
    post = console.post
    truck = post.enrol("kz/truck/t-77", "truck")
    rival = post.enrol("kz/rival-trans", "carrier")
    other = post.trip(console.declare_for(rival), "started", truck=truck, manned=False, carrier=rival)
    waiting = post.trip(console.declare_for(STEPPE), "sealed", truck=truck, manned=False)

    page = console.enter(computers, STEPPE, f"movement/{waiting}")

    advice = f"Truck's computer {truck} is in use on another movement. Wait until that one ends"
    expect(page.locator("#next-step")).to_contain_text(advice)
    expect(page.locator("main")).not_to_contain_text(re.compile(f"{other}|rival", re.IGNORECASE))


def test_a_certificate_has_whole_records_only_on_request(console, computers):
    page = console.enter(computers, STEPPE, f"movement/{ended_trip(console)[1]}")
    # This gateway serves no proofs.
    page.route(re.compile("/certificate"), lambda route: route.fulfill(body=route.request.url))
    assert b"records=true" not in downloaded(page, "#save-certificate")

    page.check("#with-records")

    assert b"records=true" in downloaded(page, "#save-certificate")

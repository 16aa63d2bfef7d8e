"""A carrier: the fleet board, a request for a trip, a pass on paper, and the certificates of a period."""

import io
import re
import zipfile

from playwright.sync_api import expect

from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.crossing_pass import parse_pass
from comity._contracts.proofs.pass_code import decode_pass_code
from tests.browser.scenes import client_of, request_trip
from tests.support.browser.console import downloaded, go, sign
from tests.support.harnesses.demo_network import KZ


def test_a_carrier_requests_a_trip_follows_it_prints_its_pass_and_gets_its_certificate(corridor, computers):
    trip = corridor.trip()
    corridor.do(trip.declare())
    carrier = computers.enter(corridor, "carrier", link={"as": trip.carrier})
    expect(carrier.locator("h1")).to_have_text("Movements under way")
    expect(carrier.locator("nav a[href='#/decide']")).to_have_count(0)
    carrier.click("main a[href='#/request']")
    carrier.check(f"[data-name=declarations][value='{trip.ucr}']")
    expect(carrier.locator("[name='containers.0']")).to_have_value(trip.container)
    carrier.fill("[name=vehicle]", trip.truck.vehicle)
    carrier.fill("[name=truck]", trip.truck.id)
    carrier.fill("[name=note]", "Ready after noon")
    sign(carrier)
    carrier.click("[data-follow]")
    expect(carrier.locator("tr", has_text=trip.ucr)).to_contain_text("Awaiting customs")

    officer = computers.enter(corridor, link={"to": "decide"})
    officer.locator("#work tr", has_text=trip.ucr).locator("[data-plan]").click()
    expect(officer.locator("form .notice")).to_contain_text("Ready after noon")
    expect(officer.locator("[name=carrier]")).to_have_value(trip.carrier)
    officer.select_option("[name=receiver]", "cn/baketu-logistics")
    if officer.locator("[data-name=way]").count():
        officer.check("[data-name=way][value=new]")
    officer.select_option("[name=exit_post]", label="Bakhty")
    officer.select_option("[name=entry_post]", label="Baketu")
    sign(officer)
    trip.mrn = officer.get_attribute("[data-follow]", "href").rpartition("/")[2]
    expect(carrier.locator("tr", has_text=trip.ucr)).to_contain_text("Planned")

    go(carrier, "#/trucks")
    carrier.fill("[name=filter]", trip.mrn[4:12].lower())
    row = carrier.locator("tbody tr", has_text=trip.mrn)
    expect(row.get_by_role("img", name="Loading")).to_be_visible()
    expect(row.get_by_role("link", name="Pass")).to_have_count(0)
    for step in (trip.load, trip.seal, trip.start):
        corridor.do(step())
    row.get_by_role("link", name="Pass").click()
    expect(carrier.locator(".pass")).to_contain_text(trip.container)
    expect(carrier.locator(".pass dt").first).to_have_text(re.compile("Valid until.*(Действует|Жарамдылық).*有效期至"))
    expect(carrier.locator(".pass dd").first).to_have_text(re.compile(r"UTC\+5.*UTC\+8"))
    text = downloaded(carrier, "button:has-text('Save as text')")
    assert parse_pass(decode_pass_code(text)).facts.mrn == trip.mrn
    assert len(re.findall(rb"/Type\s*/Page\b", carrier.pdf())) == 1

    corridor.do(trip.break_seal())
    go(carrier, "#/trucks")
    expect(carrier.locator("tr.tone-danger", has_text=trip.mrn)).to_contain_text("Seal broken")
    expect(carrier.locator("tbody tr").first).to_have_class(re.compile("tone-danger"))
    expect(carrier).to_have_title(re.compile(r"^\(\d+\) Movements under way"))
    go(carrier, f"#/pass/{trip.mrn}")
    expect(carrier.locator("main")).to_contain_text("No pass is available")
    expect(carrier.locator("#print")).to_have_count(0)

    go(carrier, "#/trips")
    bundle = zipfile.ZipFile(io.BytesIO(downloaded(carrier, "#proof-files")))
    assert parse_certificate(bundle.read(f"{trip.mrn}.crossing")).mrn == trip.mrn
    assert trip.ucr in bundle.read("index.csv").decode()
    # Printing every trip of this network would take a minute.
    carrier.route(re.compile("/v1/certificates"), lambda route: route.fulfill(body=route.request.url))
    assert downloaded(carrier, "#certificates").endswith(b"index=true&pdf=true&language=en&second=zh")

    stranger = computers.enter(corridor, "carrier")
    expect(stranger.locator("main")).to_contain_text("No truck is under way")
    go(stranger, f"#/pass/{trip.mrn}")
    expect(stranger.locator("main")).to_contain_text("you do not have access")


def test_an_officer_plans_an_empty_run_of_a_vehicle_with_a_driver(corridor, computers):
    officer = computers.enter(corridor, link={"to": "plan"})
    officer.check("[data-name=load][value=empty]")
    officer.fill("[name=vehicle]", "777 авс-02")
    officer.check("[data-name=driver][value=manned]")
    if officer.locator("[data-name=way]").count():
        officer.check("[data-name=way][value=new]")
    officer.select_option("[name=exit_post]", label="Bakhty")
    officer.select_option("[name=entry_post]", label="Baketu")
    officer.click("[data-review]")
    expect(officer.locator(".error-summary")).to_contain_text("Carrier")
    officer.select_option("[name=carrier]", "kz/zhetysu-trans")
    officer.select_option("[name=receiver]", "cn/baketu-logistics")
    officer.fill("[name=limit_to_border_s]", "90")
    officer.fill("[name=tare_g]", "14,200")
    sign(officer)
    mrn = officer.get_attribute("[data-follow]", "href").rpartition("/")[2]
    record = corridor.do(corridor.running.traffic.record(KZ, "movements", mrn))
    assert (record["vehicle"], record["tare_g"], record["manned"]) == ("KZ/777ABC02", 14_200_000, True)
    assert (record["legs"]["limit_to_border_s"], record["exit_post"]) == (5_400, "KZ/BAKHTY@46672000,82735000")


def test_a_carrier_reads_why_its_request_is_not_planned(corridor, computers):
    trip = corridor.trip()
    reference = request_trip(corridor, trip)
    carrier = computers.enter(corridor, "carrier", link={"as": trip.carrier})
    unplanned = {f"trip/{reference}": {"cause": "not_named", "subject": trip.ucr, "detail": ""}}
    for address, place in (("#/requests", "tr"), (f"#/record/trip/{reference}", ".notice")):
        with client_of(corridor, f"{KZ}/system") as connector:
            connector._report_routine([], [], unplanned)
        go(carrier, address)
        expect(carrier.locator(place, has_text=trip.ucr)).to_contain_text("Its declarant can name the carrier")

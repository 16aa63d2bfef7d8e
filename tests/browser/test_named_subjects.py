"""What an officer signs names what the page showed: a version, an amendment, a load or a list of movements."""

import time

from playwright.sync_api import expect

from comity._contracts.official_documents.ids import document_id
from comity._ledger.algorithms import PrivateKey
from tests.browser import scenes
from tests.browser.scenes import address, record_of, say
from tests.support.browser.console import give_reason, go, sign
from tests.support.contracts import corridor as c
from tests.support.contracts.samples import wheat
from tests.support.harnesses.demo_network import CN, KZ

OFFICER = f"{KZ}/officer"


def last_payload(page, contract, subject):
    """The payload of the record's latest statement."""
    fetch = "(path) => import('./core/gateway.js').then(({ get }) => get(path))"
    return page.evaluate(fetch, f"v1/view/{contract}/{subject}")["history"][-1]["payload"]


def test_a_decision_names_the_version_and_amendment_that_its_form_opened_on(computers, corridor):
    page, ucr = computers.enter(corridor), scenes.lodge_wheat(corridor, f"KZ26-NAMED-{corridor.serial()}")
    content = {name: value for name, value in wheat().items() if name != "original"}

    def through(office):
        return {
            "content": {**content, "offices": [{"role": "exit", "country": "KZ", "code": office}]},
            "reason": "Post",
        }

    go(page, address("sign", "declaration.release", ucr))
    request = say(corridor, scenes.DECLARANT, "declaration.request_amendment", ucr, through("01"))
    say(corridor, OFFICER, "declaration.accept_amendment", ucr, {"amendment": bytes.fromhex(request)})
    expect(page.locator(".record-body")).to_contain_text("Version 2")
    page.click("[data-review]")
    expect(page.locator(".error-summary")).to_contain_text("has changed since you began")
    sign(page)
    assert last_payload(page, "declaration", ucr) == {"version": 2}

    say(corridor, scenes.DECLARANT, "declaration.request_amendment", ucr, through("02"))
    requested = record_of(corridor, "declarations", ucr)["amendment"]["statement"]
    go(page, address("declaration", ucr))
    page.click("[data-action='declaration.accept_amendment']")
    sign(page)
    assert last_payload(page, "declaration", ucr) == {"version": 2, "amendment": requested}


def test_an_inspection_names_the_load_that_the_form_showed(computers, corridor):
    page, trip, number = computers.enter(corridor), corridor.trip(), f"SCAN-{corridor.serial()}"
    corridor.on_the_road(trip)
    before = corridor.record(trip)
    go(page, "#/sign/document.issue/new")
    page.select_option("[name='#kind']", "inspection")
    page.fill("[name=number]", number)
    page.fill("[name=mrn]", trip.mrn.lower())
    expect(page.locator("#inspected")).to_contain_text(before["seals"][0]["id"])
    page.check("[data-name='inspection.method'][value=scan]")
    page.check("[data-name='inspection.result'][value=conforms]")
    say(corridor, OFFICER, "escort.amend", trip.mrn, {"trailer": "KZ/12ABC16", "reason_code": "vehicle_fault"})
    expect(page.locator("#inspected")).to_contain_text("The load has changed")
    sign(page, "refused")
    expect(page.locator(".progress")).to_contain_text("Inspect the present load")

    page.click("[data-retry]")
    page.click("[data-present]")
    expect(page.locator("#inspected")).to_contain_text("12ABC16")
    page.check("[data-name='inspection.result'][value=differs]")
    sign(page)
    inspection = last_payload(page, "document", document_id("inspection", "KZ", number))["inspection"]
    assert inspection["load"] == corridor.record(trip)["load_number"] > before["load_number"]
    go(page, address("movement", trip.mrn))
    expect(page.locator("#findings")).to_contain_text(f"An inspection found something: {number}")


def test_the_second_officer_sees_and_signs_the_list_of_a_ruling(computers, corridor):
    page, first, listed = computers.enter(corridor, authority=CN), corridor.trip(), corridor.trip()
    corridor.on_the_road(first)
    corridor.on_the_road(listed)
    now = {"happened_ms": int(time.time() * 1000)}
    terms = {"result": "lost", **now, "also": [{"mrn": listed.mrn, **now}], "reason_code": "outage"}
    say(corridor, OFFICER, "escort.rule", first.mrn, terms)
    go(page, address("sign", "escort.rule", first.mrn))
    expect(page.locator("#decision")).to_contain_text(listed.mrn)
    page.check("[data-name='#terms'][value=theirs]")
    give_reason(page, "checked")
    sign(page)
    go(page, address("movement", listed.mrn))
    expect(page.locator("#rulings")).to_contain_text("One ruling on several movements")
    expect(page.locator("#account")).to_contain_text("Lost")


def test_a_movement_shows_what_stops_it_and_a_scale_that_is_outvoted_reaches_the_queue(computers, corridor):
    page, trip = computers.enter(corridor), corridor.trip()
    corridor.on_the_road(trip)
    faulty, sound = (f"{KZ}/scale-{corridor.serial()}" for _ in range(2))
    for scale in (faulty, sound):
        key = corridor.running.keys[scale] = PrivateKey.generate()
        say(
            corridor,
            f"{KZ}/registrar",
            "registry.enrol",
            scale,
            c.with_steps({"key": key.public.cose_key, "roles": ["terminal"]}),
        )
    for scale, error_g in ((faulty, 900_000), (sound, 0)) * 3:
        say(corridor, scale, "escort.read", trip.mrn, {"mass_g": trip.mass_g - error_g})
    row = page.locator("#work tr", has_text=faulty)
    expect(row).to_contain_text("Other scales have repeatedly contradicted this one")
    row.locator("[data-action='registry.note']").click()
    page.select_option("[name=kind]", "remark")
    page.fill("[name=note]", "Calibrated")
    sign(page)
    go(page, "#/decide")
    expect(row).to_have_count(0)

    go(page, address("movement", trip.mrn))
    expect(page.locator("#findings")).to_contain_text("Closed by rule")
    expect(page.locator("#obstacles")).to_have_count(0)
    basis = record_of(corridor, "declarations", trip.ucr)["recognition"]["legal_basis"]
    suspension = {"version": 1, "legal_basis": basis, "reason": "Under review"}
    say(corridor, f"{CN}/officer", "declaration.suspend_recognition", trip.ucr, suspension)
    expect(page.locator("#obstacles")).to_contain_text(f"Declaration not recognised: {trip.ucr}")

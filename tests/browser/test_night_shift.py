"""Seizures, rulings and withdrawn documents read the same on every screen."""

import re
import time
from contextlib import closing

import pytest
from playwright.sync_api import expect

from comity._contracts.official_documents.ids import document_id
from tests.browser.scenes import address, say
from tests.support.browser.console import confirm, give_reason, go, sign
from tests.support.harnesses.demo_network import CN, KZ, RunningDemo

WHY = {"reason_code": "checked"}


def open_task(page, trip, name):
    go(page, address("movement", trip.mrn))
    page.click("#next-step summary")
    page.click(f"[data-task={name}]")


def test_the_first_signer_of_a_ruling_waits_and_is_warned_before_voiding_it(computers, corridor):
    trip = corridor.disputed()
    terms = {"result": "returned", "happened_ms": int(time.time() * 1000), **WHY}
    say(corridor, f"{CN}/officer", "escort.rule", trip.mrn, terms)
    page = computers.enter(corridor, authority=CN, link={"to": f"movement/{trip.mrn}"})
    expect(page.locator("#rulings")).to_be_visible()
    expect(page.locator("#next-step .primary")).to_have_count(0)
    go(page, address("sign", "escort.answer", trip.mrn))
    page.check("[data-name=verdict][value=misread]")
    give_reason(page, "checked")
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_contain_text("This voids the signature")
    confirm(page)
    expect(page.locator("#rulings")).to_contain_text("has lapsed")
    assert corridor.record(trip)["proposed_rulings"] == []


def test_seized_goods_are_seized_on_every_page(computers, corridor):
    trip, page, seized = corridor.trip(), computers.enter(corridor), re.compile(r"seized\s*4,000\skg", re.I)
    corridor.on_the_road(trip)
    open_task(page, trip, "seize")
    page.fill("[name='removed.0.mass_g']", "4 t")
    give_reason(page, "checked")
    sign(page)
    go(page, address("movement", trip.mrn))
    expect(page.locator("#journey")).to_contain_text(seized)
    go(page, address("declaration", trip.ucr))
    expect(page.locator("#whereabouts")).to_contain_text(seized)
    expect(page.locator("#whereabouts")).not_to_contain_text(re.compile(r"shipped\s*4,"))
    go(page, "#/trips")
    expect(page.locator("tr", has_text=trip.mrn)).to_contain_text(seized)


def test_an_officer_changes_the_vehicle_and_holds_the_truck_from_the_ruling_form(computers, corridor):
    trip, page = corridor.trip(), computers.enter(corridor)
    corridor.on_the_road(trip)
    open_task(page, trip, "vehicle")
    page.fill("[name=vehicle]", "KZ/204KLM18")
    give_reason(page, "checked")
    sign(page)
    go(page, address("sign", "escort.rule", trip.mrn))
    page.click("#decision [data-task=hold]")
    give_reason(page, "checked")
    sign(page)
    summary = corridor.record(trip)["summary"]
    assert (summary["vehicle"], summary["stopped_by"]) == ("KZ/204KLM18", "customs_hold")


def test_undeclared_goods_are_worded_with_their_unit_and_a_truck_is_sent_back(computers, corridor):
    first, second, page = corridor.offered(), corridor.offered(), computers.enter(corridor, authority=CN)
    for trip in (first, second):
        corridor.do(trip.answer())
    open_task(page, first, "found")
    page.locator("[name^=found]").first.fill("Telephones behind the grain")
    sign(page)
    expect(page.locator("#findings")).to_contain_text("Telephones")
    say(corridor, f"{CN}/officer", "escort.answer", first.mrn, {"findings": [1], "verdict": "confirmed", **WHY})
    say(corridor, f"{CN}/officer", "escort.arrive", first.mrn, {})
    seals = [{"id": each["id"], "state": "intact"} for each in corridor.record(first)["seals"]]
    say(
        corridor,
        f"{CN}/officer",
        "escort.unload",
        first.mrn,
        {"as_declared": False, "seals": seals, "mass_g": first.mass_g},
    )
    open_task(page, first, "undeclared")
    page.fill("[name='by_declaration.0.hs']", "851713")
    page.fill("[name='by_declaration.0.mass_g']", "2 t")
    sign(page)
    expect(page.locator("#findings")).to_contain_text(re.compile(r"2,000\skg.*851713"))
    expect(page.locator("#findings")).not_to_contain_text("2000000")
    go(page, address("sign", "escort.send_back", second.mrn))
    give_reason(page, "health")
    sign(page)
    assert corridor.record(second)["summary"]["masses_g"] == {"sent_back": second.mass_g}


@pytest.fixture
def corridor_with_quota(tmp_path):
    with closing(RunningDemo(tmp_path)) as corridor:
        change = {"document_requirement": {"kind": "quota", "exporting": KZ, "importing": CN, "to": "all"}}
        proposal = say(
            corridor, f"{KZ}/registrar", "governance.propose", f"{KZ}/1", {"title": "Quota", "changes": [change]}
        )
        say(corridor, f"{CN}/registrar", "governance.approve", f"{KZ}/1", {"proposal": bytes.fromhex(proposal)})
        yield corridor


def test_a_withdrawal_names_the_truck_and_the_carrier_sees_what_stops_it(corridor_with_quota, computers):
    corridor = corridor_with_quota
    trip, number = corridor.trip(), f"Q-{corridor.serial()}"
    corridor.do(trip.declare())
    permit = document_id("quota", "KZ", number)
    say(
        corridor,
        f"{KZ}/officer",
        "document.issue",
        permit,
        {"number": number, "partner": CN, "ucr": trip.ucr, "mass_g": 10**8},
    )
    say(corridor, f"{CN}/officer", "document.recognise", permit, {})
    for step in (trip.plan, trip.load, trip.seal, trip.start):
        corridor.do(step())
    page = computers.enter(corridor)
    go(page, address("sign", "document.withdraw", permit))
    page.select_option("[name='reason#code']", index=1)
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_contain_text(trip.truck.vehicle.removeprefix("fleet/"))
    confirm(page)
    go(page, "#/decide")
    expect(page.locator("#work tr", has_text=trip.mrn).locator("[href*='document.acknowledge']")).to_be_visible()
    carrier = computers.enter(corridor, "carrier", link={"as": trip.carrier})
    for screen in ("#/trucks", address("pass", trip.mrn)):
        go(carrier, screen)
        expect(carrier.locator("main")).to_contain_text(re.compile("quota", re.I))

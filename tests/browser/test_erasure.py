"""Erasures and legal holds, in Chromium against two authorities with their validators and gateways."""

import time

import pytest
from playwright.sync_api import expect

from comity._api.documents.attachments.documents import Document
from comity._api.documents.attachments.erasure import sign_request
from comity._api.documents.attachments.holds import sign_hold
from tests.browser import scenes
from tests.browser.scenes import DECLARANT, address, client_of
from tests.support.browser.console import go
from tests.support.contracts.samples import wheat
from tests.support.harnesses.demo_network import CN, KZ

OFFICER = f"{KZ}/officer"
INVOICE = Document("Invoice 412.pdf", "application/pdf", b"%PDF-1.7 total 594000 USD")
SELLER = wheat()["consignor"]


def lodge_sealed(corridor):
    return scenes.lodge_wheat(corridor, f"KZ26-ERASE-{corridor.serial()}", INVOICE)


def signed(corridor, client, sign, who, subject, **fields):
    scope = {"authority": KZ, "genesis_sha256": bytes.fromhex(client.status()["genesis_sha256"])}
    return sign(corridor.running.keys[who], iss=who, subject=subject, now_s=int(time.time()), **scope, **fields).raw


def place_hold(corridor, subject, reason):
    with client_of(corridor, OFFICER) as client:
        client.put_hold(signed(corridor, client, sign_hold, OFFICER, subject, reason=reason))


def states_of(corridor, *subjects):
    with client_of(corridor, OFFICER) as client:
        return [file["state"] for subject in subjects for file in client.attachments_about(subject)]


def test_a_hold_that_is_placed_during_the_review_keeps_every_file_of_a_firm(computers, corridor):
    ucrs = [lodge_sealed(corridor) for _ in range(3)]
    page = computers.enter(corridor)
    go(page, address("erasure", DECLARANT))
    page.click("#erase")

    place_hold(corridor, ucrs[1], "Court order 12")
    page.click("[data-sign]")

    expect(page.locator("main")).to_contain_text("nothing was deleted")
    assert set(states_of(corridor, *ucrs)) == {"kept"}
    expect(page.locator("main")).to_contain_text("Court order 12")
    expect(page.locator("#erase, [data-sign]")).to_have_count(0)


def test_a_lost_answer_is_not_taken_to_mean_that_nothing_was_deleted(computers, corridor):
    ucr, page = lodge_sealed(corridor), computers.enter(corridor)
    go(page, address("erasure", ucr))
    page.click("#erase")

    def lose_the_answer(route):
        route.fetch()
        route.abort()

    page.route("**/v1/erasures/carry-out", lose_the_answer)
    page.click("[data-sign]")

    expect(page.locator("#outcome")).to_contain_text("may have been deleted")
    expect(page.locator("#history")).to_contain_text("files deleted here: 2")


def test_an_interrupted_erasure_shows_what_went(computers, corridor):
    ucr, page = lodge_sealed(corridor), computers.enter(corridor)
    with client_of(corridor, OFFICER) as client:
        first, second = (file["sha256"] for file in client.erasure_plan(ucr)["files"])
    result = {"state": "interrupted", "deleted": [first], "in_doubt": [second], "reason": "disk error"}
    page.route("**/v1/erasures/carry-out", lambda route: route.fulfill(json=result))
    go(page, address("erasure", ucr))

    page.click("#erase")
    page.click("[data-sign]")

    expect(page.locator("#outcome")).to_contain_text("Files deleted: 1 of 2")
    expect(page.locator("#outcome")).to_contain_text("One more file may have been deleted")
    expect(page.locator("#outcome tbody tr")).to_have_count(1)
    expect(page.locator("#erase")).to_be_visible()


@pytest.mark.parametrize("eraser", ["this tab", "a colleague"])
def test_an_erased_declaration_no_longer_shows_its_sealed_fields(computers, corridor, eraser):
    ucr, page = lodge_sealed(corridor), computers.enter(corridor)
    go(page, address("declaration", ucr))
    expect(page.locator("main")).to_contain_text(SELLER)
    expect(page.locator(".documents")).to_contain_text(INVOICE.name)

    erasing = page if eraser == "this tab" else computers.enter(corridor)
    go(erasing, address("erasure", ucr))
    erasing.click("#erase")
    erasing.click("[data-sign]")
    expect(erasing.locator("#history")).to_contain_text("files deleted here: 2")
    go(page, address("declaration", ucr))

    expect(page.locator("main")).not_to_contain_text(SELLER)
    expect(page.locator(".documents")).not_to_contain_text(INVOICE.name)
    expect(page.locator("#total-value")).to_have_count(0)
    expect(page.locator("dt:text-is('Consignor') + dd").first).to_have_text("Deleted")


def test_a_hold_on_a_truck_is_shown_on_the_request_to_erase_its_movement(computers, corridor):
    trip, asking = corridor.sealed_and_broken(), f"{CN}/officer"
    truck = corridor.record(trip)["truck"]
    place_hold(corridor, truck, "Accident file 7")
    with client_of(corridor, asking) as client:
        client.put_erasure(signed(corridor, client, sign_request, asking, trip.mrn))
    page = computers.enter(corridor)

    go(page, address("erasure", trip.mrn))

    expect(page.locator("main")).to_contain_text(f"{truck} is under a legal hold")
    expect(page.locator("main")).to_contain_text("Accident file 7")
    expect(page.locator("#erase")).to_have_count(0)


def test_an_officer_starts_an_erasure_from_the_page_of_a_declaration(computers, corridor):
    ucr, page = lodge_sealed(corridor), computers.enter(corridor)
    go(page, address("declaration", ucr))

    page.get_by_role("link", name="Erasure and legal holds").click()
    page.click("#erase")
    page.click("[data-sign]")

    expect(page.locator("#history")).to_contain_text("files deleted here: 2")
    assert states_of(corridor, ucr) == ["deleted", "deleted"]


def test_an_officer_places_a_legal_hold_from_the_page_of_a_declaration(computers, corridor):
    ucr, page = lodge_sealed(corridor), computers.enter(corridor)
    go(page, address("declaration", ucr))

    page.get_by_role("link", name="Erasure and legal holds").click()
    page.click("#hold summary")
    page.fill("#hold [name=reason]", "Court order 31")
    page.click("#hold [data-review]")
    expect(page.locator(".review")).to_contain_text("Court order 31")
    page.click("[data-sign]")

    expect(page.locator("main")).to_contain_text(f"{ucr} is under a legal hold")
    expect(page.locator("#erase")).to_have_count(0)
    with client_of(corridor, OFFICER) as client:
        assert [(hold["reason"], hold["stands"]) for hold in client.holds(ucr)] == [("Court order 31", True)]

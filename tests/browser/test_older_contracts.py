"""The console serves a network that still runs released versions of the contracts."""

from playwright.sync_api import expect

from comity._nodes.setup.provisioning import rehearsal_network
from tests.browser import scenes
from tests.browser.scenes import address
from tests.support.browser.console import give_reason, go, sign
from tests.support.contracts.samples import wheat
from tests.support.harnesses.demo_network import CN, RunningDemo

RELEASED = {"registry": 3, "declaration": 2, "escort": 3, "governance": 3}


def test_an_officer_settles_a_dispute_with_a_coded_reason(computers, tmp_path, monkeypatch):
    monkeypatch.setattr(rehearsal_network, "default_versions", lambda: RELEASED)
    corridor = RunningDemo(tmp_path)
    try:
        trip, page = corridor.disputed(), computers.enter(corridor, language="ru")
        corridor.decided_by_the_other_side(trip)
        expect(page.locator("#work tr", has_text=trip.mrn)).to_contain_text("Вес меньше на")
        go(page, address("movement", trip.mrn))
        expect(page.locator("#findings")).to_contain_text("Вес меньше на")
        expect(page.locator("[data-action='escort.rule']")).to_have_count(0)
        page.click("[data-action='escort.resolve']")
        page.check("[data-name=decision][value=handed_over]")
        give_reason(page, "natural_change", "усушка")
        sign(page)
        expect(page.locator("#history .reason")).to_have_text("Естественная убыль или прибавка")
        assert corridor.record(trip)["state"] == "handed_over"
    finally:
        corridor.close()


def test_decisions_and_inspections_have_no_field_that_the_released_schemas_reject(computers, tmp_path, monkeypatch):
    versions = {**rehearsal_network.default_versions(), "declaration": 3, "escort": 4, "document": 1}
    monkeypatch.setattr(rehearsal_network, "default_versions", lambda: versions)
    corridor = RunningDemo(tmp_path)
    try:
        page, ucr, trip = computers.enter(corridor), scenes.lodge_wheat(corridor, "KZ26-OLDER"), corridor.trip()
        go(page, address("sign", "declaration.release", ucr))
        sign(page)
        content = {name: value for name, value in wheat().items() if name != "original"}
        scenes.say(
            corridor, scenes.DECLARANT, "declaration.request_amendment", ucr, {"content": content, "reason": "x"}
        )
        go(page, address("declaration", ucr))
        page.click("[data-action='declaration.accept_amendment']")
        sign(page)

        corridor.on_the_road(trip)
        go(page, "#/sign/document.issue/new")
        page.select_option("[name='#kind']", "inspection")
        page.fill("[name=number]", "SCAN-1")
        page.fill("[name=mrn]", trip.mrn)
        page.check("[data-name='inspection.method'][value=scan]")
        page.check("[data-name='inspection.result'][value=conforms]")
        sign(page)

        # No import can name its trucks yet, so a cancellation asks for none.
        partner = computers.enter(corridor, authority=CN)
        go(partner, address("declaration", scenes.declare_import(corridor, trip.ucr)))
        expect(partner.locator("#trucks")).to_contain_text(trip.mrn)
        expect(partner.locator("[data-task=refuse]")).to_have_count(0)
        partner.click("#imports [data-action='declaration.cancel_import']")
        give_reason(partner, "health")
        sign(partner)
    finally:
        corridor.close()

"""On a ledger that lacks the required contract versions, the console reads and holds, but signs no freight."""

import pytest
from playwright.sync_api import expect

from comity._contracts.catalogue import default_versions
from comity._nodes.setup.provisioning import rehearsal_network
from tests.browser.scenes import address
from tests.support.browser.console import give_reason, go, sign, upload
from tests.support.harnesses.demo_network import RunningDemo


@pytest.fixture
def outdated(tmp_path, monkeypatch):
    monkeypatch.setattr(rehearsal_network, "default_versions", lambda: default_versions() | {"trip": 2})
    monkeypatch.setattr("comity._nodes.demo.up.refusal_text", lambda _: "")  # so that the demo enrols its participants
    corridor = RunningDemo(tmp_path)
    yield corridor
    corridor.close()


def test_a_form_for_freight_names_the_versions_to_activate_in_place_of_its_fields(computers, outdated):
    declarant = computers.enter(outdated, "declarant", link={"to": "lodge"}, language="ru")
    expect(declarant.locator("main [role=alert]")).to_contain_text("должны ввести в действие trip 3")
    expect(declarant.locator("[data-review]")).to_have_count(0)

    officer = computers.enter(outdated)
    go(officer, address("sign", "escort.rule", outdated.offered().mrn))
    expect(officer.locator("main [role=alert]")).to_contain_text("must first activate trip 3")
    expect(officer.locator("[data-review]")).to_have_count(0)


def test_a_list_of_tares_is_not_signed(computers, outdated):
    page = computers.enter(outdated)
    go(page, "#/tares")
    upload(page, "#list", "fleet.csv", b"plate,tare\n640TAR18,8200\n")
    page.click("[data-sign]")
    expect(page.locator(".review [role=alert]")).to_contain_text("must first activate trip 3")


def test_an_officer_still_holds_a_truck_and_lifts_the_hold(computers, outdated):
    trip, page = outdated.offered(), computers.enter(outdated)
    go(page, address("sign", "escort.incident", trip.mrn, "hold"))
    give_reason(page, "other")
    page.fill("[name=note]", "A tip-off")
    sign(page)
    assert "held" in outdated.record(trip)["flags"]
    go(page, address("sign", "escort.resume", trip.mrn))
    give_reason(page, "checked")
    sign(page)
    assert "held" not in outdated.record(trip)["flags"]

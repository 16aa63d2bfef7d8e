"""The console serves a network that still runs released versions of the contracts."""

from playwright.sync_api import expect

from comity.nodes.provisioning import rehearsal_network
from tests.browser.console_support import give_reason, go, sign
from tests.browser.corridor import Corridor
from tests.browser.scenes import address

RELEASED = {"registry": 3, "declaration": 2, "escort": 3, "governance": 3}


def test_an_officer_settles_a_dispute_with_a_coded_reason(computers, tmp_path, monkeypatch):
    monkeypatch.setattr(rehearsal_network, "default_versions", lambda: RELEASED)
    corridor = Corridor(tmp_path)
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

"""One declaration of 300 t, ten trucks on three days: both contracts together, statement by statement."""

from comity._contracts.declaration import record as d
from comity._contracts.declaration.views import declaration_view
from comity._contracts.kernel.outcome import Outcome
from tests.support.contracts import corridor as c
from tests.support.contracts import today
from tests.support.contracts.today import OFFICER, T, cross

LOADED = 30 * T


def test_ten_trucks_carry_what_was_declared_and_the_declaration_ends_with_the_last() -> None:
    ledger = today.to("recognise", gross_mass_g=300 * T)
    for number in range(10):
        assert cross(ledger, number, "sealed" if number == 4 else "discharged") is Outcome.ACCEPTED
        if number < 9:
            assert ledger.says(OFFICER, "clear") is Outcome.GOODS_STILL_TO_COME
    # Truck 4 stands loaded and sealed: its goods count with its start.
    shown = declaration_view(ledger.declaration(c.UCR))["consignment"]
    assert (shown["gone_g"], shown["under_way_g"], shown["to_come_g"]) == (270 * T, 0, LOADED)
    ledger.must("escort.refuse_start", OFFICER, c.make_mrn(4), {"reason": "the truck broke down"})
    assert ledger.says(OFFICER, "clear") is Outcome.GOODS_STILL_TO_COME
    assert cross(ledger, 10) is Outcome.ACCEPTED
    assert ledger.takes(OFFICER, "clear").status == d.CLEARED


def test_no_more_crosses_than_was_declared() -> None:
    ledger = today.to("recognise", gross_mass_g=34 * T)
    assert cross(ledger, 1, mass_g=60 * T) is not Outcome.ACCEPTED
    assert ledger.movement(c.make_mrn(1)).state == "planned"
    assert cross(ledger, 2, mass_g=33 * T) is Outcome.ACCEPTED
    assert cross(ledger, 3, mass_g=33 * T) is not Outcome.ACCEPTED


def test_a_pending_correction_blocks_new_plans_but_no_truck_in_transit() -> None:
    ledger = today.to("recognise", gross_mass_g=300 * T)
    cross(ledger, 1, "started")
    cross(ledger, 2, "sealed")
    ledger.takes(OFFICER, "correct", {"content": c.content(gross_mass_g=290 * T), "reason": "weighed again"})
    assert cross(ledger, 3) is Outcome.DECLARATION_NOT_RECOGNISED
    for event, who, payload in (
        ("reach_border", "kz/truck/t-001", {}),
        ("reach_border", "kz/terminal/bakhty", {}),
        ("offer", "kz/terminal/bakhty", {"seals": c.readings("HS00000001"), "mass_g": LOADED, "photo_sha256": c.PHOTO}),
        ("accept", "cn/terminal/baketu", {"seals": c.readings("HS00000001"), "mass_g": LOADED}),
    ):
        ledger.must(f"escort.{event}", who, c.make_mrn(1), payload)
    # What was planned before starts by the earlier recognition; for a new plan the partner has to decide.
    assert ledger.send("escort.start", OFFICER, c.make_mrn(2), {}) is Outcome.ACCEPTED
    ledger.takes("cn-gacc/officer", "recognise", c.decision(2, number=c.make_cn_number(1)))
    assert cross(ledger, 3) is Outcome.ACCEPTED

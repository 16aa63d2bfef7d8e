"""A mass that can only be a typing error is refused before it is signed into the ledger, and no honest one is."""

import pytest

from comity._contracts.declaration.mistyped_masses import mistyped_mass
from comity._contracts.kernel.outcome import Outcome
from tests.support.contracts import corridor as c
from tests.support.contracts import mistyped_lot as lot

T = 1_000_000


def item(*quantities, **more):
    amounts = [dict(zip(("amount", "unit"), each.split(), strict=True)) for each in quantities]
    return {"hs": "100199", "description": "wheat", "quantities": amounts, **more}


def fault_of(*items, gross_g=30 * T):
    return mistyped_mass("declaration.lodge", {"content": c.content(gross_mass_g=gross_g, goods=list(items))})


@pytest.mark.parametrize(
    ("items", "field"),
    [
        ([item("33000000 KGM")], "content.goods[0].quantities[0]"),
        ([item("30000 TNE")], "content.goods[0].quantities[0]"),
        ([item("1 KGM"), item("5 H87", "61 TNE", mass_g=T)], "content.goods[1].quantities[1]"),
        ([item("30 TNE", "3000000 KGM")], "content.goods[0].quantities[1]"),
        ([item("30000 KGM")] * 3, "content.goods: the quantities together"),
    ],
)
def test_a_mass_far_beyond_the_gross_mass_is_refused_by_its_field(items, field):
    outcome, detail = fault_of(*items)
    assert outcome is Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS
    assert detail.startswith(f"{field}: expected a mass within the gross mass of 30,000 kg, got ")


def test_rounded_masses_and_other_units_are_admitted():
    assert fault_of(item("30001 KGM", "31 TNE", f"{lot.SERIAL_NUMBER} H87")) is None
    assert fault_of(*[item("1 KGM")] * 50, gross_g=900) is None


@pytest.mark.parametrize(("total", "is_refused"), [("100199 30000", False), ("100199 33000000", True)])
def test_the_totals_of_a_goods_list_are_checked(total, is_refused):
    content = c.content(gross_mass_g=30 * T)
    del content["goods"]
    summary = {"sha256": c.PHOTO, "items": 2, "hs": ["100199"], "quantities": [{"unit": "KGM", "totals": [total]}]}
    assert bool(mistyped_mass("declaration.correct", {"content": content | {"goods_list": summary}})) is is_refused


@pytest.mark.parametrize(("amount", "is_refused"), [("1000000000", False), ("1000000001", True)])
def test_an_import_may_have_at_most_a_million_tonnes(amount, is_refused):
    fault = mistyped_mass("declaration.amend_import", {"figures": lot.figures(amount)})
    assert (fault is not None and fault[0] is Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS) is is_refused


@pytest.mark.parametrize("payload", [{"content": 7}, {"content": {}}, {"figures": {"goods": [7]}}, {}])
def test_a_payload_that_does_not_fit_its_schema_is_left_to_the_contract(payload):
    assert mistyped_mass("declaration.lodge", payload) is None


def test_an_impossible_mass_is_quoted_to_the_gram_and_only_for_a_declaration():
    payload = {"figures": {"goods": [{"hs": "843351", "quantities": [{"amount": "1000000000.5", "unit": "KGM"}]}]}}
    assert "1,000,000,000.500 kg" in str(mistyped_mass("declaration.declare_import", payload))
    assert mistyped_mass("document.issue", payload) is None

"""The edges of the rules on content: sealed fields beside a goods list, rounding, and net masses that are left out."""

import pytest

from comity._contracts.declaration.content_rules import mass_fault
from comity._contracts.declaration.history.v5 import reveals_sealed_field
from comity._contracts.declaration.net_mass import net_masses, states_net_mass
from comity._contracts.declaration.record import content_of
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import present

WHEAT, BARLEY = "100199", "100390"


def content(*sealed, **fields):
    commitments = [{"name": name, "sha256": bytes(32)} for name in sealed]
    return present({**c.content(), "documents": [], "commitments": commitments or None, **fields})


def listed(**summary):
    return {"goods": None, "goods_list": {"sha256": bytes(32), "items": 9, "mass_g": 1, "hs": [WHEAT], **summary}}


def item(code, mass_g=None):
    return present({"hs": code, "description": "grain", "mass_g": mass_g})


@pytest.mark.parametrize(
    ("sealed", "after", "reveals"),
    [
        ("goods/0/value", {"goods": [item(WHEAT, 1)]}, False),
        ("goods/0/value", listed(), True),
        ("goods/0/value", listed(sealed=["value"]), False),
        ("documents/0", listed(), False),
        ("documents/0", listed(documents=3), True),
    ],
)
def test_a_sealed_field_may_be_dropped_but_not_moved_into_an_open_list(sealed, after, reveals):
    assert reveals_sealed_field(content_of(content(sealed)), content(**after)) is reveals


@pytest.mark.parametrize(("listed_g", "fits"), [(1009, True), (1010, False)])
def test_each_listed_item_may_be_rounded_up_by_a_gram(listed_g, fits):
    assert (mass_fault(content(gross_mass_g=1000, **listed(gross_mass_g=listed_g))) is None) is fits


@pytest.mark.parametrize(
    ("barley_g", "whole_g", "expected_g", "is_stated"),
    [(30, None, 30, True), (30, 100, 30, True), (None, 100, 40, True), (None, None, 0, False)],
)
def test_only_an_item_without_a_net_mass_gets_the_rest_of_the_whole(barley_g, whole_g, expected_g, is_stated):
    declared = content_of(content(goods=[item(WHEAT, 60), item(BARLEY, barley_g)], net_mass_g=whole_g))
    assert net_masses(declared, 6, "several") == {WHEAT: 60, BARLEY: expected_g}
    assert states_net_mass(declared) is is_stated


def test_the_net_mass_of_the_whole_covers_several_items_without_one():
    declared = content_of(content(goods=[item(WHEAT), item(BARLEY)], net_mass_g=100))
    assert (net_masses(declared, 6, "several")["several"], states_net_mass(declared)) == (100, True)

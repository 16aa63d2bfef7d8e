"""Plates as people type them."""

import pytest

from comity._api.bridge.lane_stops import parse_name
from comity._api.runtime.failures import UsageError
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.typed_plates import plate_doubt, typed_equipment
from tests.support.contracts.plates import DOUBTS, SPELLINGS


def test_a_plate_is_read_in_any_spelling_and_an_impossible_one_is_queried():
    assert {text: typed_equipment(text) for text in SPELLINGS} == SPELLINGS
    assert {case: plate_doubt(*case) for case in DOUBTS} == DOUBTS


@pytest.mark.parametrize("text", ["G12345", "AB 1234 56", "01123ABC", "A123BC22", "", "KZ/"])
def test_no_other_country_is_guessed(text):
    with pytest.raises(IdentifierError):
        typed_equipment(text)


def test_an_outage_command_does_not_take_a_mistyped_container_for_a_fleet_number():
    assert parse_name("bkt-0003") == "fleet/BKT-0003"
    with pytest.raises(UsageError):
        parse_name("CSQU-3054384")

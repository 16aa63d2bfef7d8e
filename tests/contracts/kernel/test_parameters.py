"""Parameters: genesis records, defaults and allowed values."""

import pytest

from comity._contracts.kernel import parameters as p
from comity._contracts.kernel.goods_tolerances import MAX_GOODS_TOLERANCES, MAX_TOLERANCE_PERMILLE
from comity._contracts.kernel.official_time import local_date
from comity._contracts.kernel.parameters import MAX_POSTS, check_parameter, decode_parameter, read_parameters
from comity._contracts.kernel.working_set import UnreadableRecord
from comity._ledger import cbor
from comity._ledger.errors import Misuse
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import MemoryPost


def test_only_the_first_parameters_have_a_record_at_genesis_unless_it_names_others() -> None:
    assert set(p.genesis_parameters({})) == set(p.GENESIS_PARAMETERS)
    assert set(p.genesis_parameters({"proposal_lapse_s": 7_200})) == {*p.GENESIS_PARAMETERS, "proposal_lapse_s"}


def test_a_parameter_without_a_record_has_its_default() -> None:
    state = c.MemoryLedger.of_corridor().state
    assert p.read_parameters(state.get).proposal_lapse_s == p.PARAMETERS["proposal_lapse_s"].default
    assert p.parameter_value(state.get, "effect_lead_blocks") == p.PARAMETERS["effect_lead_blocks"].default
    state.records[p.parameter_key("proposal_lapse_s")] = p.encode_parameter(3_600)
    assert p.read_parameters(state.get).proposal_lapse_s == 3_600


def test_every_default_is_within_its_own_limits() -> None:
    for name, rule in p.PARAMETERS.items():
        p.check_parameter(name, rule.default)


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("iat_skew_hard_s", 0),
        ("iat_skew_hard_s", True),
        ("iat_skew_hard_s", "60"),
        ("proposal_lapse_s", 3_599),
        ("effect_lead_blocks", 0),
        ("effect_lead_blocks", 100_001),
        ("posts", ""),
        ("posts", 1),
        ("no_such_thing", 1),
    ],
)
def test_an_invalid_parameter_value_is_refused(name: str, value: object) -> None:
    with pytest.raises(Misuse):
        p.check_parameter(name, value)


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("unheard_of", "text"),
        ("goods_tolerances", "coal"),
        ("goods_tolerances", "27:1 27:2"),
        ("goods_tolerances", f"27:{MAX_TOLERANCE_PERMILLE + 1}"),
        pytest.param(
            "goods_tolerances",
            " ".join(f"{1000 + each}:1" for each in range(MAX_GOODS_TOLERANCES + 1)),
            id="tolerances",
        ),
        pytest.param("posts", " ".join(f"KZ/P{each}" for each in range(MAX_POSTS + 1)), id="posts"),
        pytest.param("zones", " ".join(f"{a}{b}+0100" for a in "ABCDEFGHIJ" for b in "ABCDEFGHIJ"), id="zones"),
    ],
)
def test_a_list_has_few_enough_entries_that_are_valid_and_distinct(name, value):
    with pytest.raises(Misuse, match=name):
        check_parameter(name, value)


@pytest.mark.parametrize("stored", [b"\x01\x01", [2, 1], [1, b""]])
def test_a_stored_parameter_of_another_format_is_unreadable(stored):
    with pytest.raises(UnreadableRecord):
        decode_parameter(cbor.encode(stored))


def test_each_country_has_the_date_of_its_own_zone():
    assert local_date("KZ", 17 * 3_600_000, (("CN", 480), ("KZ", 300))) == "1970-01-01"


def test_a_small_mass_has_the_fixed_tolerance():
    parameters = read_parameters(MemoryPost().state.get)
    assert parameters.mass_within_tolerance(0, parameters.mass_tolerance_g)

"""Measures are exact or refused."""

from decimal import Decimal
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.support.formats.wco import import_wco, lodged

GRAMS = {"GRM": 1, "KGM": 1_000, "TNE": 1_000_000}


class MeasureError(ValueError):
    """The report has a problem at the element."""


def item_with(old: str, new: str, field: str) -> dict[str, Any]:
    imported = import_wco(lodged((old, new)))
    if any(each.field == f"items[0].{field}" for each in imported.problems):
        raise MeasureError
    item: dict[str, Any] = imported.payload["content"]["goods"][0]
    return item


def mass_g(text: str, unit: str | None) -> Any:
    attribute = "" if unit is None else f'unitCode="{unit}"'
    return item_with('unitCode="KGM">24500.125', f"{attribute}>{text}", "net_mass_kg")["mass_g"]


def count(text: str) -> Any:
    return item_with(">12<", f">{text}<", "packages")["packages"]


def amount(text: str, currency: str | None) -> Any:
    attribute = "" if currency is None else f'currencyID="{currency}"'
    return item_with('currencyID="USD">7200.50', f"{attribute}>{text}", "value")["value"]


@pytest.mark.parametrize(
    ("text", "unit", "grams"),
    [
        ("10", None, 10_000),
        ("10", "", 10_000),
        ("10.5", "KGM", 10_500),
        ("24.6", "TNE", 24_600_000),
        ("0.000001", "TNE", 1),
        ("7", "GRM", 7),
        ("7.000", "GRM", 7),
        ("0.1", "KGM", 100),
        ("+1", "KGM", 1000),
        (".5", "KGM", 500),
        ("5.", "KGM", 5000),
    ],
)
def test_a_mass_is_a_whole_number_of_grams(text: str, unit: str | None, grams: int) -> None:
    assert mass_g(text, unit) == grams


@pytest.mark.parametrize(
    ("text", "unit"),
    [
        ("10.0005", "KGM"),
        ("0.5", "GRM"),
        ("1e3", "KGM"),
        ("-1", "KGM"),
        ("0", "KGM"),
        ("1,5", "KGM"),
        ("", "KGM"),
        ("NaN", "KGM"),
        ("١٢", "KGM"),
        ("1" * 17, "KGM"),
        ("1.1234567", "TNE"),
        ("10", "LBR"),
        ("10", "kgm"),
        ("10", "KGM#G"),
    ],
)
def test_a_fraction_of_a_gram_is_refused_and_never_rounded(text: str, unit: str) -> None:
    with pytest.raises(MeasureError):
        mass_g(text, unit)


@given(st.decimals(1, 1000, allow_nan=False, places=6), st.sampled_from(sorted(GRAMS)))
def test_masses_agree_with_decimal_arithmetic(value: Decimal, unit: str) -> None:
    expected = value * GRAMS[unit]
    try:
        assert mass_g(f"{value:f}", unit) == expected
    except MeasureError:
        assert expected != expected.to_integral_value()


def test_a_count_is_an_integer_and_may_have_a_zero_fraction() -> None:
    assert [count(text) for text in ("12", "12.00", "007")] == [12, 12, 7]
    for text in ("12.5", "-1", "1e3", "1" * 10):
        with pytest.raises(MeasureError):
            count(text)


@pytest.mark.parametrize(
    ("text", "currency", "smallest"),
    [
        ("7200.50", "USD", 720_050),
        ("007200.000", "KZT", 720_000),
        ("7200.5", "CNY", 720_050),
        ("7200", "JPY", 7200),
        ("7200.0", "JPY", 7200),
        ("7200.125", "KWD", 7_200_125),
        ("0", "USD", 0),
    ],
)
def test_an_amount_is_in_the_smallest_unit_of_its_currency(text: str, currency: str, smallest: int) -> None:
    assert amount(text, currency) == {"amount": smallest, "currency": currency}


@pytest.mark.parametrize(
    ("text", "currency"),
    [("1", None), ("1", "usd"), ("1", "US"), ("x", "USD"), ("1.2.3", "USD"), ("1.234", "USD"), ("1.5", "JPY")],
)
def test_an_inexact_amount_is_refused(text: str, currency: str | None) -> None:
    with pytest.raises(MeasureError):
        amount(text, currency)

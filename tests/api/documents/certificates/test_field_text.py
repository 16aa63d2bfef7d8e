"""A disclosed value is shown as people write it, and never as it is stored."""

import pytest

from comity._api.documents.certificates.field_text import field_text, value_text


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ({"amount": 720_050, "currency": "USD"}, "7,200.50 USD"),
        ({"amount": 720_050, "currency": "JPY"}, "720,050 JPY"),
        ({"freight": {"amount": 5, "currency": "KWD"}}, "Freight: 0.005 KWD"),
        ({"amount": 990}, "990 in the smallest unit of a currency that is not stated"),
        ({"amount": "many", "currency": None}, "Amount, smallest unit: many, Currency: null"),
        ([b"\x01", {"hex": "02"}], "01; 02"),
    ],
)
def test_money_has_its_decimals_wherever_it_stands_and_no_shape_is_an_error(value, text):
    assert value_text(value).replace("\u00a0", " ") == text


def test_items_are_counted_from_one():
    assert field_text("goods/0/description", "Mowers", "en") == "Goods 1, Description: Mowers"

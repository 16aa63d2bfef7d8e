"""An XML declaration whose figures contradict each other can be lodged, but gets a warning."""

import pytest

from comity._api.documents.formats.draft_problems import content_problems
from tests.support.contracts import corridor as c
from tests.support.formats.decmessage import example
from tests.support.formats.r055 import imported, many_items, wheat
from tests.support.formats.wco import lodged

TOTAL = 'currencyCode="USD" currencyCodeListId="2022">8745.00</casdo:CAValueAmount>\n    <cacdo:Consignor'
CUSTOMS = '<casdo:CustomsValueAmount currencyCode="KZT">{}</casdo:CustomsValueAmount>'


def chinese(*changes):
    return example("cn-export.xml", *changes)


def wco(total, item='<InvoiceLine><ItemChargeAmount currencyID="USD">7200.50</ItemChargeAmount></InvoiceLine>'):
    count = "<GoodsItemQuantity>"
    return lodged((count, f"{total}{count}"), ("</Commodity>", f"{item}</Commodity>"))


CONTRADICTIONS = {
    "the net mass in kg is 1770, but the items add up to 17700": chinese(("<NetWt>17700", "<NetWt>1770")),
    "the net mass in kg is 17702, but": chinese(("<NetWt>17700", "<NetWt>17702")),
    "item 1: quantity times price is 15000 × 0.82 = 12300, but the value is 1230 USD": chinese(("12300", "1230")),
    "item 2: the quantity 5.4 TNE differs from the net mass, 2700 kg": chinese(("2.7<", "5.4<"), ("1100", "550")),
    "item 1: FirstQty is 60, but GQty is 15000 in the same unit": chinese(
        ("<GUnit>035", "<GUnit>007"), ("<FirstUnit>035", "<FirstUnit>007"), ("<FirstQty>15000", "<FirstQty>60")
    ),
    "the invoice total is 7845 USD, but the items add up to 8745 USD": wheat((TOTAL, TOTAL.replace("87", "78"))),
    "the invoice total is in EUR, but the items are in USD": wheat((TOTAL, TOTAL.replace("USD", "EUR"))),
    "the number of packages is 661, but": wheat(("660</casdo:CargoQuantity>\n  <", "661</casdo:CargoQuantity><")),
    "the customs value is 9 KZT, but": wheat(
        ("<cacdo:TransactionNatureDetails>", CUSTOMS.format(9) + "<cacdo:TransactionNatureDetails>"),
        ("<casdo:StatisticValueAmount", CUSTOMS.format(90) + "<casdo:StatisticValueAmount"),
    ),
    "the invoice total is 2700.5 USD, but": wco('<InvoiceAmount currencyID="USD">2700.50</InvoiceAmount>'),
    "the number of packages is 21, but": wco("<TotalPackageQuantity>21</TotalPackageQuantity>"),
}
AGREEING = {
    "china": chinese(),
    "rounded price": chinese(("12300", "12345.67")),
    "rounded total": chinese(("<FirstQty>15000", "<FirstQty>15000.4"), ("<GQty>15000", "<GQty>15000.4")),
    "an item without a mass": chinese(("<GUnit>035", "<GUnit>007"), ("<FirstUnit>035", "<FirstUnit>007")),
    "kazakhstan": wheat(),
    "wco": wco('<InvoiceAmount currencyID="USD">7200.50</InvoiceAmount>'),
    "a statistical value is no invoice line": wco('<InvoiceAmount currencyID="USD">9000</InvoiceAmount>', item=""),
}


def about_figures(data):
    result = imported(data)
    assert result.ready, [str(each) for each in result.problems]
    return [each for each in result.warnings if not each.startswith("document dropped")]


@pytest.mark.parametrize("expected", CONTRADICTIONS)
def test_a_contradiction_is_a_warning_with_both_figures(expected):
    (warning,) = about_figures(CONTRADICTIONS[expected])
    assert warning.startswith(expected)


@pytest.mark.parametrize("name", AGREEING)
def test_figures_that_agree_get_no_warning(name):
    assert about_figures(AGREEING[name]) == []


def test_the_warnings_about_many_items_are_counted():
    measure = '<GoodsMeasureDetails><GoodsMeasure measurementUnitCode="166">3</GoodsMeasure></GoodsMeasureDetails>'
    group = b"<cacdo:GoodsItemGroupDetails>"
    warnings = about_figures(many_items(14).replace(group, measure.encode() + group))
    assert (sum(each.startswith("item ") for each in warnings), warnings[-1]) == (10, "4 more contradictions in items")


@pytest.mark.parametrize("count", [1, 300], ids=["items", "goods list"])
def test_a_mass_that_the_ledger_would_refuse_is_a_problem(count):
    item = {"hs": "100199", "description": "Wheat " * 40, "quantities": [{"amount": "30000", "unit": "TNE"}]}

    (problem,) = content_problems(c.UCR, c.content(goods=[item] * count))

    assert "expected a mass within the gross mass" in problem.message

"""What only looks complete is in doubt: an address in a name, a merged item, one code for all. Model-written."""

import pytest

from tests.support.formats.sheets import (
    BEEF,
    CONFIRM,
    COUNTRIES,
    GOODS,
    HEADINGS,
    WHEAT,
    as_csv,
    as_xlsx,
    changed,
    doubts_of,
    imported,
)


def sold_to(name, parties=COUNTRIES):
    return imported(as_xlsx([["Seller: Abai Agro"], [f"Buyer: {name}"], *GOODS]), parties=parties)


@pytest.mark.parametrize(
    "name", ["DALA INC    12 ABAI ROAD SEMEY", "Dala LLP Abai Street 5", "ТОО Дала ул. Абая 5", "塔城面粉厂 光明路18号"]
)
def test_a_street_in_a_name_is_in_doubt_until_the_name_is_given(name):
    assert [each.message.code for each in doubts_of(sold_to(name))] == ["sheet.name_has_address"]
    assert not sold_to(name, COUNTRIES | {"consignee.name": "Dala"}).questions


@pytest.mark.parametrize("name", ["Silk Road Trading LLP", "21 Century Road Machines", "ТОО Торговый дом Улан"])
def test_an_ordinary_name_is_not(name):
    assert not sold_to(name).questions


@pytest.mark.parametrize(("columns", "name", "count"), [("BCDEFGH", None, 2), ("CDEFGH", "Barley", 3)])
def test_a_merged_row_without_figures_is_in_doubt(columns, name, count):
    data = as_xlsx([HEADINGS, WHEAT, [2, name], changed(BEEF, "No.", 3)], [f"{at}2:{at}3" for at in columns])
    assert "sheet.merged_row" in [each.message.code for each in doubts_of(imported(data))]
    goods = imported(data, CONFIRM).payload["content"]["goods"]
    assert (len(goods), goods[0].get("gross_mass_g")) == (count, None if name else 24_600_000)


@pytest.mark.parametrize(("second", "warns"), [(BEEF, True), (WHEAT, False)])
def test_one_code_for_different_products_gives_a_warning(second, warns):
    result = imported(as_csv([HEADINGS, *(changed(each, "HS code", None) for each in (WHEAT, second))]))
    assert any("same tariff code" in each for each in result.warnings) == warns

"""A form's label is never a value. The invoices are model-written."""

import pytest

from tests.support.formats.sheets import COUNTRIES, as_xlsx, doubts_of, imported

HEADINGS = ["Description", None, "HS code", "Qty", "Unit", "Gross weight (kg)", "Amount, USD"]
FIGURES = ["1001990000", 490, "bags", 24600, 7200]
VALUES = {"consignor": "Abai Agro", "consignee": "Tacheng Mill", "description": "Wheat"}


def boxed(seller="1. Seller:", beside="7. Invoice date", goods=("Wheat", None)):
    return as_xlsx(
        [
            [seller, beside],
            ["Abai Agro"],
            ["2. Buyer:", "8. Port of loading:"],
            ["Tacheng Mill", "Bakhty"],
            HEADINGS,
            [*goods, *FIGURES],
        ]
    )


def plain(consignor, consignee, description):
    return as_xlsx([["Seller:", consignor], ["Buyer:", consignee], HEADINGS, [description, None, *FIGURES]])


def values_of(result):
    content = result.payload["content"]
    return {name: (content | content["goods"][0]).get(name) for name in VALUES}


@pytest.mark.parametrize("seller", ["1. Seller:", "1. Seller", "1) Продавец:", "1、卖方：", "1 Seller:", "1.1 Seller"])
@pytest.mark.parametrize("beside", ["7. Invoice date", "7 Invoice date", "7. Invoice date: 2026-11-20"])
def test_a_numbered_box_has_its_value_below_its_label(seller, beside):
    result = imported(boxed(seller, beside), parties=COUNTRIES)
    assert values_of(result) == VALUES
    assert result.ready


@pytest.mark.parametrize("seller", ["1. Seller:", "1 Seller:", "1.1 Seller:"])
@pytest.mark.parametrize("beside", ["7. Letter of credit", "7 Letter of credit", "1.2 Letter of credit", "1. Maj AD"])
def test_the_user_says_whether_an_unknown_numbered_text_is_the_party(seller, beside):
    data = boxed(seller, beside)
    result = imported(data, parties=COUNTRIES)
    assert not result.ready
    (doubt,) = (each for each in doubts_of(result) if each.message.code == "sheet.check_cell")
    answered = [imported(data, reading.answers, parties=COUNTRIES) for reading in doubt.readings]
    assert [values_of(each)["consignor"] for each in answered if each.ready] == ["Abai Agro", beside]


@pytest.mark.parametrize("box", [[["1 Seller:", "7 Letter of credit"]], [["1 Seller:"], ["7 Letter of credit"]]])
def test_the_numbered_neighbour_of_an_empty_box_is_in_doubt(box):
    data = as_xlsx([*box, ["2 Buyer:", "Tacheng Mill"], HEADINGS, ["Wheat", None, *FIGURES]])
    assert "sheet.check_cell" in [each.message.code for each in doubts_of(imported(data, parties=COUNTRIES))]


def test_the_cell_after_a_label_is_offered_as_the_description():
    data = boxed(goods=("GOODS:", "Wheat"))
    doubts = doubts_of(imported(data, parties=COUNTRIES))
    (doubt,) = (each for each in doubts if each.message.code == "sheet.looks_like_label")
    answered = imported(data, doubt.readings[0].answers, parties=COUNTRIES)
    assert values_of(answered) == VALUES
    assert answered.ready


@pytest.mark.parametrize("field", VALUES)
@pytest.mark.parametrize("label", ["GOODS:", "Товар:", "品名：", "9. Description of goods", "Name and address"])
def test_no_value_that_looks_like_a_label_is_ready(field, label):
    assert not imported(plain(**VALUES | {field: label}), parties=COUNTRIES).ready


@pytest.mark.parametrize("description", ["1. Wheat", "Trailer", "Wheat: class 3", "Leather goods"])
def test_ordinary_values_need_no_confirmation(description):
    assert imported(plain("3M Kazakhstan", "21 Century Buyer LLP", description), parties=COUNTRIES).ready


@pytest.mark.parametrize(
    ("text", "is_name"),
    [
        *((each, False) for each in ("по ОКПО", "Код по ОКПО", "по ОКПО 12345678", "ИНН/КПП", "(наименование)")),
        *((each, True) for each in ("ТОО Иннова", "Бинар", "Кодекс Агро", "ПО Зерно")),
    ],
)
def test_the_label_of_the_box_beside_a_waybills_party_is_not_its_name(text, is_name):
    rows = [["Грузоотправитель", "ТОО Абай Агро"], ["Грузополучатель", None, None, text], HEADINGS]
    result = imported(as_xlsx([*rows, ["Wheat", None, *FIGURES]]), parties=COUNTRIES)
    assert result.ready == is_name
    assert is_name or "sheet.looks_like_label" in [each.message.code for each in doubts_of(result)]

"""Numbers, codes and units as people and spreadsheets spell them."""

import datetime
from decimal import Decimal
from functools import partial

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._api.documents.formats.model import Money, Quantity
from tests.support.formats.sheets import (
    HEADINGS,
    WHEAT,
    as_csv,
    as_xlsx,
    changed,
    only_problem,
    read,
    read_cleanly,
    with_part,
)

AS_CSV_UTF8 = partial(as_csv, encoding="utf-8-sig")


def masses(*cells, heading="Net weight, kg", save=AS_CSV_UTF8):
    return save([["Description", heading], *(["Tea", cell] for cell in cells)])


def coded(code, save=as_csv):
    return save([HEADINGS, changed(WHEAT, "HS code", code)])


@pytest.mark.parametrize(
    ("cell", "expected"),
    [
        ("1234.5", "1234.5"), ("1234,5", "1234.5"), ("1 234,5", "1234.5"), ("1\u00a0234,500", "1234.5"),
        ("1,234.5", "1234.5"), ("1.234,5", "1234.5"), ("1'234.5", "1234.5"), ("1,234,567", "1234567"),
        ("0,125", "0.125"), (".5", "0.5"), ("１２３４．５", "1234.5"), ("12 kg", "12"), ("24,5 т", "24500"),
        ("24.5吨", "24500"), ("245 ц", "24500"), ("12KGS", "12"), ("5 кг.", "5"),
        ("3.31E+01", "33.1"), ("5,5e-03", "0.0055"),
    ],
)  # fmt: skip
def test_spellings_of_a_mass(cell, expected):
    assert read_cleanly(masses(cell), masses="stated").items[0].net_mass_kg == Decimal(expected)


@pytest.mark.parametrize(
    "cell", ["-5", "(5)", "5-", "12 34", "1,23,4", "5-6", "10x20", "about 5", "five", "1.2E+07", "5%"]
)
def test_what_is_no_mass_is_refused_at_its_cell(cell):
    assert only_problem(masses(cell)).startswith("B2: items[0].net_mass_kg: expected")


def test_three_digits_after_a_mark_are_read_only_if_something_settles_the_mark():
    assert "B2: items[0].net_mass_kg: '1,234' is ambiguous: it can mean 1234 or 1.234" in only_problem(masses("1,234"))
    assert "ambiguous" in only_problem(masses("1,234", "1.5", "1,5"))
    assert read_cleanly(masses("1,234", "2.5")).items[0].net_mass_kg == 1234
    assert read_cleanly(masses("1,234", "2,5")).items[0].net_mass_kg == Decimal("1.234")
    assert read_cleanly(masses("1,234"), decimal=",").items[0].net_mass_kg == Decimal("1.234")
    assert read_cleanly(masses(1.234, save=as_xlsx), decimal=",").items[0].net_mass_kg == Decimal("1.234")


def test_a_number_cell_says_nothing_about_the_mark_of_a_text_cell():
    assert "ambiguous" in only_problem(masses("1,234", 2.5, save=as_xlsx))


@settings(max_examples=150, derandomize=True, deadline=None)
@given(st.integers(1, 10**11), st.integers(0, 4), st.sampled_from([",.", ".,", " ,", " .", "_.", "_,"]))
def test_a_number_in_any_locale_is_read_exactly_or_refused(digits, decimals, marks):
    number = Decimal(digits).scaleb(-decimals)
    text = f"{number:,f}".translate(str.maketrans(",.", marks)).replace("_", "")
    declaration, report = read(masses(text), masses="stated")
    if report.problems:
        assert "ambiguous" in report.problems[0].message
        assert read_cleanly(masses(text), decimal=marks[1], masses="stated").items[0].net_mass_kg == number
    else:
        assert declaration.items[0].net_mass_kg == number


def test_a_mass_without_a_unit_is_refused_once_for_its_column():
    data = masses(24, 3, heading="Net weight")
    assert only_problem(data).startswith("B2: expected a unit of mass, got none")
    assert read_cleanly(data, mass_unit="t").net_mass_kg == 27000
    assert read_cleanly(masses(24), mass_unit="t").net_mass_kg == 24


def test_a_currency_is_taken_from_the_number_format_and_must_agree_with_the_heading():
    def in_yuan(book):
        book["Goods"]["B2"].number_format = "[$¥-804]#,##0.00"

    assert read_cleanly(as_xlsx([["Goods", "Amount"], ["Tea", 5]], edit=in_yuan)).value == Money(5, "CNY")
    assert "got CNY and USD" in only_problem(as_xlsx([["Goods", "Amount, USD"], ["Tea", 5]], edit=in_yuan))


@pytest.mark.parametrize(
    "heading", ["Amount, thousand USD", "Сумма, тыс. тенге", "金额(万元)", "净重(千吨)", "Qty ('000)"]
)
def test_figures_in_thousands_are_refused(heading):
    assert "B1: expected figures written in full" in str(read(masses(5, heading=heading), confirm="yes")[1].problems[0])


@pytest.mark.parametrize(
    ("heading", "currency"), [("金额(日元)", "JPY"), ("金额(元)", "CNY"), ("Сумма, бел. руб", "BYN")]
)
def test_a_currency_is_not_mistaken_for_one_whose_name_it_contains(heading, currency):
    assert read_cleanly(masses(5, heading=heading)).value == Money(5, currency)


def test_items_in_different_currencies_have_no_total():
    declaration = read_cleanly(as_csv([["Goods", "Amount", "Currency"], ["Tea", "$5.50", None], ["Rice", 7, "RMB"]]))
    assert [item.value for item in declaration.items] == [Money(Decimal("5.5"), "USD"), Money(7, "CNY")]
    assert declaration.value is None


@pytest.mark.parametrize("cell", ["CN", "cn", "ＣＮ", "CHN", "P. R. China", "КНР", "中国"])
def test_spellings_of_a_country(cell):
    assert read_cleanly(as_csv([["Goods", "Qty, pcs", "Origin"], ["Tea", 5, cell]])).items[0].origin == "CN"


def test_units_and_countries_that_are_not_known_can_be_mapped():
    data = as_csv([["Goods", "Qty", "Unit", "Origin"], ["Tea", 5, "шт.", "Китай"], ["Wool", 2, "bale", "Перу"]])
    assert [problem.path for problem in read(data)[1].problems] == ["D3", "B3"]
    items = read_cleanly(data, units={"Bale": "XBL"}, countries={"перу": "PE"}).items
    assert [(item.quantities, item.origin) for item in items] == [
        ([Quantity(5, "H87", "commercial")], "CN"),
        ([Quantity(2, "XBL", "commercial")], "PE"),
    ]


@pytest.mark.parametrize("save", [as_csv, as_xlsx])
@pytest.mark.parametrize(
    ("cell", "expected"),
    [
        ("1001 99 000 0", "1001990000"), ("1001.99.00", "10019900"), (1001990000, "1001990000"), (1001.99, "100199"),
        ("1001990000.0", "1001990000"), ("'0202309000", "0202309000"), ("１００１９９", "100199"),
    ],
)  # fmt: skip
def test_spellings_of_a_tariff_code(cell, expected, save):
    assert read_cleanly(coded(cell, save)).items[0].hs == expected


@pytest.mark.parametrize("save", [as_csv, as_xlsx])
def test_a_leading_zero_that_a_number_lost_is_restored_with_a_warning(save):
    declaration, report = read(coded(202309000, save))
    assert declaration.items[0].hs == "0202309000"
    assert report.warnings[0].endswith("C2: the tariff code was saved as a number: its leading zero is restored")


@pytest.mark.parametrize(
    "cell", [847130000, "202309000", 402.1, 1001.9, "1.00199E+09", 1001, datetime.date(2030, 6, 10)]
)
def test_a_code_that_may_have_lost_digits_is_refused_at_its_cell(cell):
    assert only_problem(coded(cell, as_xlsx)).startswith("Goods!C2: items[0].hs: ")


def test_thirteen_digits_are_chinas_code_and_its_ciq_code():
    (item,) = read_cleanly(coded("1001990001101")).items
    assert (item.tariff_codes, item.tariff_extensions) == ({"CN": "1001990001"}, {"CN": "101"})


@pytest.mark.parametrize("save", [as_csv, as_xlsx])
@pytest.mark.parametrize(("cell", "cause"), [("#REF!", "the error #REF!"), ("=D2*50", "'=D2*50' without a result")])
def test_errors_and_formulas_without_a_result_are_refused_only_where_they_are_read(cell, cause, save):
    problem = only_problem(save([HEADINGS, changed(WHEAT, "Net weight (kg)", cell)]))
    assert "F2: items[0].net_mass_kg" in problem
    assert cause in problem
    assert read_cleanly(save([[*HEADINGS, "Volume"], [*WHEAT, cell]])).net_mass_kg == 24500


def test_the_saved_result_of_a_formula_is_read():
    def with_result(xml):
        return xml.replace(b"<v></v>", b"<v>557.1030649999999</v>").replace(b"<v/>", b"<v>557.1030649999999</v>")

    data = with_part(masses("=1+1", save=as_xlsx), "xl/worksheets/sheet1.xml", with_result)
    assert read_cleanly(data).net_mass_kg == Decimal("557.103065")


def test_a_value_that_is_not_quantity_times_price_is_pointed_out():
    rows = [["Goods", "Qty, pcs", "Unit price, USD", "Amount"], ["Tea", 3, 3.33, 10], ["Rice", 3, 5, 150]]
    assert read(as_csv(rows))[1].warnings[0] == "D3: the value is not the quantity times the unit price"


@pytest.mark.parametrize(
    ("words", "currency"),
    [
        ("AUD $", "AUD"),
        ("$ CAD", "CAD"),
        ("Canadian dollars", "CAD"),
        ("Hong Kong dollars", "HKD"),
        ("S$", "SGD"),
        ("сингапурских долларов", "SGD"),
        ("加拿大元", "CAD"),
        ("澳大利亚元", "AUD"),
        ("in dollars", "USD"),
        ("US$", "USD"),
        ("U.S$", "USD"),
        ("U.S dollars", "USD"),
        ("USD/美元", "USD"),
        ("元", "CNY"),
        ("金额元", "CNY"),
    ],
)
def test_another_countrys_dollar_is_not_read_as_usd_or_yuan(words, currency):
    data = as_csv([["Description", f"Amount ({words})"], ["Tea", 100]])
    assert read_cleanly(data).items[0].value == Money(Decimal(100), currency)


def test_an_unknown_chinese_currency_name_is_not_read_as_yuan():
    assert "expected a currency" in only_problem(as_csv([["品名", "金额(文莱元)"], ["茶", 100]]))


@pytest.mark.parametrize(
    ("heading", "kilograms"),
    [
        ("Net weight (short tons)", "907.18474"),
        ("净重(长吨)", "1016.0469088"),
        ("净重(毫克)", "0.000001"),
        ("Net weight/kg", "1"),
        ("Net weight, kg/кг", "1"),
    ],
)
def test_a_qualified_unit_of_mass_is_read_as_a_whole(heading, kilograms):
    assert read_cleanly(masses(1, heading=heading)).items[0].net_mass_kg == Decimal(kilograms)


@pytest.mark.parametrize(
    "heading", ["Стоимость, USD/т", "Value ($ / kg)", "金额(元/吨)", "Net weight (kg/bag)", "Вес нетто, кг/мешок"]
)
def test_a_rate_is_not_read_as_the_items_value_or_mass(heading):
    (item,) = read_cleanly(as_csv([["Description", "Qty, t", heading], ["Wheat", 20, 50]])).items
    assert (item.value, item.net_mass_kg) == (None, None)


def test_figures_in_hundreds_are_refused():
    assert "written in full" in only_problem(masses(245, heading="Net weight (100 kg)"))

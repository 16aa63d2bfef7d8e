"""An identifier that a spreadsheet has turned into a number or a date is never signed. All files are model-written."""

import datetime

import pytest

from comity._api.documents.formats.enrolment_list import read_enrolment_list
from comity._api.documents.formats.tare_list import read_tare_list
from comity._ledger.algorithms import PrivateKey
from tests.support.formats.sheets import (
    BEEF,
    CONFIRM,
    GOODS,
    HEADINGS,
    WHEAT,
    as_csv,
    as_xlsx,
    imported,
    read,
    read_cleanly,
)

LONG = 26652000000010910141
DESTROYED = [
    (as_csv, "2.6652E+19"),
    (as_csv, "2,6652E+19"),
    (as_csv, "3E+19"),
    (as_csv, "26652000000010900000"),
    (as_csv, "26001.0"),
    (as_xlsx, "2.6652E+19"),
    (as_xlsx, LONG),
    (as_xlsx, 1234567890123456),
]
INTACT = [
    (as_csv, str(LONG)),
    (as_csv, "1234567890123450"),
    (as_csv, "26E19"),
    (as_csv, "6205E-2"),
    (as_xlsx, "26E-001"),
    (as_xlsx, "2026E-15"),
    (as_xlsx, "26652000000010900000"),
    (as_xlsx, 123456789012345),
]
NUMBER, DATE = "sheet.identifier_is_number", "sheet.identifier_is_date"


def codes_of(report):
    return [problem.message.code for problem in report.problems]


def with_format(address, number_format):
    return lambda workbook: setattr(workbook["Goods"][address], "number_format", number_format)


@pytest.mark.parametrize(("save", "number"), DESTROYED)
def test_a_destroyed_invoice_number_is_refused_and_left_out(save, number):
    declaration, report = read(save([["Invoice No:", number], *GOODS]), **CONFIRM)

    assert codes_of(report) == [NUMBER]
    assert report.problems[0].path.endswith("B1")
    assert declaration.documents == []


@pytest.mark.parametrize(("save", "number"), INTACT)
def test_an_intact_invoice_number_is_read(save, number):
    declaration = read_cleanly(save([["Invoice No:", number], *GOODS]), **CONFIRM)

    assert [each.number for each in declaration.documents] == [str(number)]


@pytest.mark.parametrize(
    "rows",
    [
        [["Invoice No: 2,6652E+19 dated 2026-11-04"], *GOODS],
        [["Invoice No: 26652000000010900000"], *GOODS],
        [[*HEADINGS, "Invoice No."], [*WHEAT, "2.6652E+19"], [*BEEF, "2.6652E+19"]],
        [["Wagon No:", "2,6652E+11"], *GOODS],
        [[*HEADINGS, "Specification"], [*WHEAT, "6.90123E+12"], [*BEEF, "frozen"]],
    ],
    ids=["beside its label", "padded beside its label", "in a column", "a vehicle", "a specification"],
)
def test_a_destroyed_identifier_is_refused_wherever_it_stands(rows):
    assert codes_of(read(as_csv(rows), **CONFIRM)[1]) == [NUMBER]


def test_letters_that_excel_took_for_an_exponent_are_refused():
    workbook = as_xlsx([["Invoice No:", 12000], *GOODS], edit=with_format("B1", "0.00E+00"))

    assert codes_of(read(workbook)[1]) == [NUMBER]


def test_confirming_the_layout_does_not_accept_a_destroyed_number():
    result = imported(as_xlsx([["Invoice No:", LONG], *GOODS]), CONFIRM)

    assert [problem.message.code for problem in result.problems] == [NUMBER]


def test_products_whose_articles_were_rounded_alike_do_not_share_a_tariff_code():
    rows = [["Article", "Description", "Gross weight (kg)"], ["6.90123E+12", "Kettle", 5], ["6.90123E+12", "Rug", 9]]

    declaration, report = read(as_csv(rows), codes={"6.90123E+12": "851679", "Rug": "570110"})

    assert [item.hs for item in declaration.items] == ["", "570110"]
    assert "known by its name alone" in report.warnings[0]


@pytest.mark.parametrize(
    ("save", "tag", "code"), [*((*each, NUMBER) for each in DESTROYED), (as_xlsx, datetime.date(2026, 3, 4), DATE)]
)
def test_a_tare_with_a_destroyed_tag_is_not_offered(save, tag, code):
    (listed,) = read_tare_list(save([["plate", "tare", "tag"], ["640TAC18", 8200, tag]]))

    assert listed.problem.code == code
    assert listed.particulars == {}


def test_a_tag_keeps_the_zeros_that_its_cell_shows():
    workbook = as_xlsx([["plate", "tare", "tag"], ["640TAC18", 8200, 4711]], edit=with_format("C2", "00000000"))

    assert read_tare_list(workbook)[0].particulars["tag"] == "00004711"


def test_a_participant_with_a_destroyed_id_is_not_offered():
    (listed,) = read_enrolment_list(as_xlsx([["id", "key"], [LONG, PrivateKey.generate().public.cose_key.hex()]]))

    assert listed.problems["id"].code == NUMBER

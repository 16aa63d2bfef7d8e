"""Files that are too large, damaged or of another kind are refused with a reason."""

import io
import random
import zipfile

import pytest

from comity._api.documents.formats.errors import FormatError
from tests.support.formats.sheets import (
    GOODS,
    HEADINGS,
    WHEAT,
    as_csv,
    as_xlsx,
    only_problem,
    read,
    read_cleanly,
    with_part,
    with_shared_strings,
)

SHEET = "xl/worksheets/sheet1.xml"
WORKBOOK = with_shared_strings(as_xlsx(GOODS))
ENTITIES = b'<!DOCTYPE x [<!ENTITY a "aaaa"><!ENTITY b "&a;&a;&a;&a;">]>'


def refusal(data, **options):
    with pytest.raises(FormatError) as raised:
        read(data, **options)
    return raised.value


def padded(filler):
    return with_part(WORKBOOK, SHEET, lambda xml: xml.replace(b"<sheetData>", filler + b"<sheetData>"))


@pytest.mark.parametrize("part", [SHEET, "xl/sharedStrings.xml", "xl/workbook.xml", "xl/styles.xml"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
def test_entities_are_refused_in_every_part(part, encoding):
    error = refusal(with_part(WORKBOOK, part, lambda xml: (ENTITIES + xml).decode().encode(encoding)))
    assert (error.code, error.where) == ("doctype", part)


def test_a_highly_compressed_part_is_refused():
    assert "at most 200 to 1" in str(refusal(padded(b" " * 4_000_000)))


def test_a_workbook_that_unpacks_to_too_much_is_refused():
    assert "at most 33554432 bytes when unpacked" in str(refusal(padded(b" " * 34_000_000)))


def test_too_many_tags_are_refused():
    filler = b"".join(random.Random(1).choices([b"<a/>", b"<b/>"], k=600_000))
    assert "at most 600000 XML tags" in str(refusal(padded(filler)))


def test_a_long_text_that_many_cells_share_is_refused():
    long_text = with_part(WORKBOOK, "xl/sharedStrings.xml", lambda xml: xml.replace(b"Wheat", b"w" * 30_000))
    row = b"<row>" + b'<c t="s"><v>8</v></c>' * 300 + b"</row></sheetData>"
    data = with_part(long_text, SHEET, lambda xml: xml.replace(b"</sheetData>", row))
    assert "at most 8000000 characters" in str(refusal(data))


@pytest.mark.parametrize(
    ("part", "before", "filler", "message"),
    [
        (SHEET, b"</sheetData>", b"<row>" + b"<c/>" * 16_385 + b"</row>", "at most 16384 cells in a row"),
        (SHEET, b"</worksheet>", b"".join(b'<mergeCell ref="J%d"/>' % n for n in range(1, 50_002)), "50000 merged"),
        ("xl/workbook.xml", b"</workbook>", b"<a/>" * 20_000, "at most 20000 XML tags"),
    ],
    ids=["cells", "merged ranges", "names"],
)
def test_elements_that_are_slow_to_read_have_limits(part, before, filler, message):
    assert message in str(refusal(with_part(WORKBOOK, part, lambda xml: xml.replace(before, filler + before))))


def test_a_merged_range_over_the_whole_sheet_and_a_distant_cell_cost_nothing():
    far = b'<row r="1048576"><c r="XFD1048576"><v>1</v></c></row></sheetData>'
    merged = b'<mergeCells><mergeCell ref="J1:XFC1048576"/></mergeCells>'
    data = with_part(WORKBOOK, SHEET, lambda xml: xml.replace(b"</sheetData>", far + merged))
    assert read_cleanly(data) == read_cleanly(WORKBOOK)


def test_999_items_are_read_and_1000_are_refused():
    assert len(read_cleanly(as_csv([HEADINGS, *[WHEAT] * 999])).items) == 999
    assert "at most 999 items, got 1000" in only_problem(as_csv([HEADINGS, *[WHEAT] * 1000]))


@pytest.mark.parametrize(
    ("data", "message"),
    [
        (b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1" + bytes(600), "old or encrypted Office file"),
        (
            b"PK\x03\x04" + bytes(26) + b"mimetypeapplication/vnd.oasis.opendocument.spreadsheet",
            "the workbook is damaged",
        ),
        (WORKBOOK[:-200], "the workbook is damaged"),
        (b"a,b\n" + b"1,1\n" * 60_000, "at most 100000 cells"),
        (b"a,b\n" + b"," * 1_100_000, "1000000 fields"),
        (b'Goods,Qty\nTea,5\n"Rice,6\n', "row 3: expected CSV"),
        (b"Goods,Qty\nTe\0a,5\n", "line 2: the text is not in UTF-8"),
    ],
    ids=range(7),
)
def test_a_refusal_names_its_cause(data, message):
    assert message in str(refusal(data))


def test_the_letter_case_of_a_part_does_not_matter():
    renamed = WORKBOOK.replace(b"xl/sharedStrings.xml", b"xl/SharedStrings.xml")
    assert "xl/SharedStrings.xml" in zipfile.ZipFile(io.BytesIO(renamed)).namelist()
    assert read_cleanly(renamed) == read_cleanly(as_csv(GOODS))


def test_damage_anywhere_gives_a_result_or_a_refusal():
    rng = random.Random(34)
    parts = zipfile.ZipFile(io.BytesIO(WORKBOOK)).namelist()

    def damaged(data):
        at = rng.randrange(len(data))
        return (
            data[:at] + rng.choice([b"", b"9", b"e9", b'"', b"-", b"\xff", b",", b"\n"]) + data[at + rng.randrange(3) :]
        )

    refused = 0
    for _ in range(100):
        for data in (damaged(as_csv(GOODS)), damaged(WORKBOOK), with_part(WORKBOOK, rng.choice(parts), damaged)):
            try:
                read(data)
            except FormatError:
                refused += 1
    assert 0 < refused < 300

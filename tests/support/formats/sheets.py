"""Builds spreadsheets for tests, and reads them. All samples are model-written."""

import csv
import io
import re
import zipfile

import openpyxl
from openpyxl.xml.constants import SHARED_STRINGS, SHEET_MAIN_NS

from comity._api.documents.formats import registry
from comity._api.documents.formats.importing import ImportOptions, import_file
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.questions import with_answers
from comity._api.documents.formats.report import Report

HEADINGS = ["No.", "Description", "HS code", "Qty", "Unit", "Net weight (kg)", "Gross weight (kg)", "Amount, USD"]
WHEAT = [1, "Wheat", "1001990000", 490, "bags", 24500, 24600, 7200.5]
BEEF = [2, "Beef", "0202309000", 40, "cartons", 1000.25, 1050, 4100]
GOODS = [HEADINGS, WHEAT, BEEF]
COUNTRIES = {"dispatch_country": "CN", "destination_country": "KZ"}
PARTIES = {"consignor.name": "A", "consignee.name": "B"} | COUNTRIES
CONFIRM = {"confirm": "yes"}


def changed(row, heading, value):
    return [value if name == heading else old for name, old in zip(HEADINGS, row, strict=True)]


def as_csv(rows, separator=",", encoding="utf-8"):
    text = io.StringIO()
    width = max(map(len, rows))
    csv.writer(text, delimiter=separator).writerows([*row, *[None] * (width - len(row))] for row in rows)
    return text.getvalue().encode(encoding)


def as_xlsx(rows, merged=(), edit=None, **more_sheets):
    workbook = openpyxl.Workbook()
    workbook.remove(workbook.active)
    for name, own_rows in {"Goods": rows, **more_sheets}.items():
        sheet = workbook.create_sheet(name)
        for row in own_rows:
            sheet.append(row)
    for cells in merged:
        workbook["Goods"].merge_cells(cells)
    if edit:
        edit(workbook)
    saved = io.BytesIO()
    workbook.save(saved)
    return saved.getvalue()


def with_part(workbook, name, change):
    """Return the workbook with the bytes of one part changed."""
    saved = io.BytesIO()
    with zipfile.ZipFile(io.BytesIO(workbook)) as old, zipfile.ZipFile(saved, "w", zipfile.ZIP_DEFLATED) as new:
        for each in old.namelist():
            new.writestr(each, change(old.read(each)) if each == name else old.read(each))
    return saved.getvalue()


def with_shared_strings(workbook):
    """Move the first sheet's texts to a table of shared strings, as Excel saves them. openpyxl writes them inline."""
    texts = []

    def share(found):
        texts.append(b"<si>%s</si>" % found[1])
        return b't="s"><v>%d</v>' % (len(texts) - 1)

    part = b'<Override PartName="/xl/sharedStrings.xml" ContentType="%s"/></Types>' % SHARED_STRINGS.encode()
    inline = re.compile(rb't="inlineStr"><is>(.*?)</is>')
    workbook = with_part(workbook, "xl/worksheets/sheet1.xml", lambda xml: inline.sub(share, xml))
    saved = io.BytesIO(with_part(workbook, "[Content_Types].xml", lambda xml: xml.replace(b"</Types>", part)))
    with zipfile.ZipFile(saved, "a") as archive:
        archive.writestr(
            "xl/sharedStrings.xml", b'<sst xmlns="%s">%s</sst>' % (SHEET_MAIN_NS.encode(), b"".join(texts))
        )
    assert texts
    return saved.getvalue()


def read(data, sheet="", **mapping):
    report = Report()
    _, declaration = registry.read(InputFile(data), ReadOptions(columns=mapping, sheet=sheet), report)
    return declaration, report


def read_cleanly(data, **options):
    declaration, report = read(data, **options)
    assert report.problems == []
    return declaration


def only_problem(data, **options):
    (problem,) = read(data, **options)[1].problems
    return str(problem)


def rows_of(text):
    return [[cell or None for cell in line.split(";")] for line in text.splitlines()]


def imported(data, answers=None, sheet="", saved=(), parties=PARTIES, **options):
    """Import a file with what no spreadsheet has, and with one tariff code for the items that lack theirs."""
    read_options = ReadOptions(columns=with_answers({}, answers or {}), sheet=sheet, saved=saved)
    overrides = parties | {"items[*].hs": "110100"}
    given = ImportOptions(home="cn-gacc", partner="kz-kgd", overrides=overrides, read=read_options, **options)
    return import_file(InputFile(data), given)


def totals_of(result):
    return {total.name: total.declared for total in result.totals}


def figures_of(result):
    return ", ".join(f"{each.name} {each.declared or each.sum_of_items or 'none'}" for each in result.totals)


def doubts_of(result):
    """Return the reasons for the confirmation, of which there is at most one."""
    asked = [each for each in result.questions if each.doubts]
    assert len(asked) <= 1
    return [doubt for each in asked for doubt in each.doubts]

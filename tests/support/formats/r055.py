"""Model-written R.055 files, and helpers to import and export them."""

import datetime
import functools
import re

from lxml import etree

from comity._api.documents.formats.exporting import export_draft
from comity._api.documents.formats.importing import ImportOptions, import_file
from comity._api.documents.formats.interface import InputFile, WriteOptions
from tests.support.paths import ROOT
from tests.support.plugins.policy import REFERENCE_DATA

EXAMPLE = ROOT / "docs" / "examples" / "wheat-r055.xml"
EXAMPLE_UCR = "KZ-ZHQQMOHAYQSDRAGCTPGY"
TRANSIT_SAMPLE = ROOT / "docs" / "examples" / "transit-r048.xml"
NATIONAL = REFERENCE_DATA / "national"
CREATED = datetime.datetime(2026, 11, 16, 4, 40, tzinfo=datetime.UTC)
GOODS_CSV = (
    "HS code,Description,Net weight (kg),Gross weight (kg),Amount (USD)\n"
    "640399,Leather shoes,150,180.5,7200\n"
    "611020,Cotton sweaters,90,95,1550\n"
)
NUMBER = (
    "<casdo:DeclarationKindCode>",
    "<cacdo:CustomsDeclarationIdDetails><csdo:CustomsOfficeCode>57301</csdo:CustomsOfficeCode>"
    "<csdo:DocCreationDate>2026-11-16</csdo:DocCreationDate><casdo:CustomsDocumentId>0001234</casdo:CustomsDocumentId>"
    "</cacdo:CustomsDeclarationIdDetails><casdo:DeclarationKindCode>",
)


def wheat(*changes):
    """Return the example with each (old, new) pair of texts replaced."""
    text = EXAMPLE.read_text(encoding="utf-8")
    for old, new in changes:
        assert old in text, old
        text = text.replace(old, new)
    return text.encode()


def many_items(count):
    """Return the example with `count` items that differ in code, description, value and invoice."""
    text = wheat(("<casdo:GoodsQuantity>1<", f"<casdo:GoodsQuantity>{count}<")).decode()
    item = re.search(r"<cacdo:GDGoodsItemDetails>.*</cacdo:GDGoodsItemDetails>", text, re.DOTALL)[0]
    items = (
        item.replace("Ordinal>1<", f"Ordinal>{n}<")
        .replace("1001990000", f"84{n:04}0000")
        .replace("по 50 кг", f"партия {n}")
        .replace("8745.00", f"{n}.25")
        .replace("INV-412", f"INV-{n // 10}")
        .replace(">33066<", ">30.5<")
        .replace(">33000<", ">30<")
        for n in range(1, count + 1)
    )
    return text.replace(item, "".join(items)).encode()


def imported(data, **options):
    return import_file(InputFile(data), ImportOptions(**{"home": "kz-kgd", "partner": "cn-gacc"} | options))


def content_of(data, **options):
    result = imported(data, **options)
    assert result.ready, [str(problem) for problem in result.problems]
    return result.payload["content"]


def draft_of(content, version="", **options):
    return export_draft("eaeu-r055", "KZ-1", content, WriteOptions(version=version, created=CREATED, **options))


@functools.cache
def official_schema():
    return etree.XMLSchema(etree.parse(NATIONAL / "eaeu-r055" / "xsd" / "EEC_GoodsDeclaration.xsd"))


def texts(draft, name):
    return [element.text for element in etree.fromstring(draft.content).iter(f"{{*}}{name}")]

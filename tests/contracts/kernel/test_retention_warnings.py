"""Fields that can never be erased carry a warning, and are listed in the privacy page."""

import re
from collections.abc import Iterator
from pathlib import Path

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel.retention_warnings import RETENTION_WARNINGS
from comity._contracts.kernel.schema import Schema

PAGE = Path(__file__).resolve().parents[3] / "docs" / "explanations/privacy.md"
FREE_TEXT_CHARS = 100
# Long texts that are not free text: a treaty, a signed change, a plant, keys, a document, a place.
NOT_FREE = {
    "agreement",
    "article",
    "record",
    "ledger",
    "change",
    "name",
    "to",
    "number",
    "numbers",
    "place",
    "scientific_name",
    "equipment",
    "title_ru",
    "title_kk",
    "title_zh",
}


def free_texts(schema: Schema) -> Iterator[str]:
    for field in schema.fields:
        kind = field.type
        if field.name in RETENTION_WARNINGS:  # the warning covers everything inside the field
            continue
        while kind.element is not None:
            kind = kind.element
        if kind.schema is not None:
            yield from free_texts(kind.schema)
        elif kind.description.startswith("text, ") and kind.json_schema["maxLength"] >= FREE_TEXT_CHARS:
            yield field.name


def test_every_free_text_field_has_a_retention_warning() -> None:
    free = {
        name for contract in CONTRACTS.values() for schema in contract.schemas.values() for name in free_texts(schema)
    }
    assert free - NOT_FREE <= RETENTION_WARNINGS.keys()
    said = CONTRACTS["escort", 3].schemas["plan"].json_schema()["properties"]
    assert "Never erased" in said["vehicle"]["$comment"]
    assert "$comment" not in said["carrier"]


def test_the_page_lists_them_all() -> None:
    _, _, section = PAGE.read_text(encoding="utf-8").partition("## What can never be erased\n")
    section = section.partition("\n## ")[0]
    named = set(re.findall(r"`([a-z_.]+)`", section))
    fields_of_content = {"consignor", "consignee", "value", "documents"}  # "names, value, descriptions, documents"
    assert RETENTION_WARNINGS.keys() - fields_of_content <= named

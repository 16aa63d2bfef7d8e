"""The schemas, limits and content rules of the newest version of `declaration`, for code that writes or reads content.

A new version changes the imports here and nowhere else. Contracts and stored formats must not import this module: they
name a version, because their behaviour may not change with the next one.

## What a declaration contains

A declaration must have the consignor, the consignee, both countries, the gross mass of the whole, any containers, and a
tariff code and a description for each item. The gross mass limits what trucks may carry, so an item needs no net mass.

A quantity is decimal text in one form, such as `24.5`, with a unit of UN/ECE Recommendation 20. A document needs only a
kind and a number. Some fields [can be sealed](docs/reference/sealed-data.md#which-fields-are-sealed).

The ledger checks the forms of Kazakhstan's and China's declaration numbers. Any other country's number has up to 35 of
`A-Z`, `0-9`, `-` and `/`, and may have dots between letters or digits.
"""

from comity.contracts.declaration.v3.content_rules import Fault, consistency_fault, figures_fault, mass_fault
from comity.contracts.declaration.v3.payloads import CONTENT_3 as CONTENT
from comity.contracts.declaration.v3.payloads import DOCUMENT_3 as DOCUMENT
from comity.contracts.declaration.v3.payloads import GOODS_ITEM_3 as GOODS_ITEM
from comity.contracts.declaration.v3.payloads import (
    IMPORT_FIGURES,
    IMPORT_SCHEMAS,
    MAX_DESCRIPTION_CHARS,
    MAX_DOCUMENTS,
    MAX_NATIONAL_FIELDS,
    MAX_QUANTITIES,
)

__all__ = [
    "CONTENT",
    "DOCUMENT",
    "GOODS_ITEM",
    "IMPORT_FIGURES",
    "IMPORT_SCHEMAS",
    "MAX_DESCRIPTION_CHARS",
    "MAX_DOCUMENTS",
    "MAX_NATIONAL_FIELDS",
    "MAX_QUANTITIES",
    "Fault",
    "consistency_fault",
    "figures_fault",
    "mass_fault",
]

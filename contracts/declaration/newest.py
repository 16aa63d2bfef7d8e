"""The schemas, limits and content rules of the newest version of `declaration`, for code that writes or reads content.

A new version changes the imports here and nowhere else. Contracts and stored formats must not import this module: they
name a version, because their behaviour may not change with the next one.
"""

from comity._contracts.declaration.content_payloads import CONTENT_3 as CONTENT
from comity._contracts.declaration.content_payloads import DOCUMENT_3 as DOCUMENT
from comity._contracts.declaration.content_payloads import GOODS_ITEM_3 as GOODS_ITEM
from comity._contracts.declaration.content_payloads import (
    IMPORT_FIGURES,
    MAX_DESCRIPTION_CHARS,
    MAX_DOCUMENTS,
    MAX_NATIONAL_FIELDS,
    MAX_QUANTITIES,
)
from comity._contracts.declaration.content_rules import Fault, consistency_fault, figures_fault, mass_fault
from comity._contracts.declaration.field_forms import SEALED_GROUPS
from comity._contracts.declaration.payloads import IMPORT_EVENTS, MAX_MOVEMENTS_NAMED

__all__ = [
    "CONTENT",
    "DOCUMENT",
    "GOODS_ITEM",
    "IMPORT_EVENTS",
    "IMPORT_FIGURES",
    "MAX_DESCRIPTION_CHARS",
    "MAX_DOCUMENTS",
    "MAX_MOVEMENTS_NAMED",
    "MAX_NATIONAL_FIELDS",
    "MAX_QUANTITIES",
    "SEALED_GROUPS",
    "Fault",
    "consistency_fault",
    "figures_fault",
    "mass_fault",
]

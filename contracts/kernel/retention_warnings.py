"""Warnings shown next to fields whose contents can never be erased.

A statement stays permanently in the archives of both authorities and of every auditor. This module lists the fields
that could identify a person, and advises what to write instead. Schemas, forms and reference pages show the warnings;
docs/explanations/privacy.md#what-can-never-be-erased explains who can read these fields.
"""

from collections.abc import Mapping
from types import MappingProxyType

_TEXT = "Never erased. Write what matters, without names or prices."
_OPEN = "Never erased where it is shown openly. Commit to it, or write nothing about a person."
RETENTION_WARNINGS: Mapping[str, str] = MappingProxyType(
    {
        **dict.fromkeys(
            (
                "reason",
                "reasons",
                "note",
                "findings",
                "found",
                "rest",
                "title",
                "unsealed",
                "not_weighed",
                "not_done",
                "mass_reason",
                "details",
            ),
            _TEXT,
        ),
        **dict.fromkeys(("consignor", "consignee", "description", "value", "documents"), _OPEN),
        **dict.fromkeys(("parties", "vehicles", "valuation", "specification", "national_fields"), _OPEN),
        "vehicle": "Never erased. The fleet's own number tells less than a number plate.",
        "fix": "Never erased. With a driver aboard, send a batch, whose positions are beside the ledger.",
    }
)

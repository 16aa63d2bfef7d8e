"""Coded reasons for decisions, so that each side can read a reason in its own language.

The list is part of the payload schemas that use it. Once one of those is released, a new code needs a new version.
"""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType

from comity.contracts.kernel.schema import Field, choice

REASON_CODES: Mapping[str, str] = MappingProxyType(
    {
        "checked": "checked, and there is no objection",
        "inspection": "an inspection or its result",
        "seal_damaged": "a seal is broken, missing or not the expected one",
        "quantity_differs": "the mass or another quantity differs",
        "goods_differ": "the goods are not those declared",
        "natural_change": "drying, rain, temperature or fuel changed the quantity",
        "document_missing": "a document is missing or not valid",
        "data_error": "something was misread or entered wrongly",
        "equipment_fault": "a scale, camera, seal or other device is faulty",
        "vehicle_fault": "a breakdown or an accident",
        "outage": "the post, the road or a system was not available",
        "quota": "a quota or a limit is reached",
        "health": "a risk to people, animals or plants",
        "trader_request": "the carrier or the trader asked for it",
        "legal_order": "an order of a court or an authority",
        "other": "another reason, given as text",
    }
)
REASON_CODE = Field("reason_code", choice(*REASON_CODES), False, "the reason, which each side reads in its language")

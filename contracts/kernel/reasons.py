"""Coded reasons for decisions, so that each side can read a reason in its own language.

Released versions accept only `REASON_CODES_1`, so a new code needs a new contract version before it can be sent.
"""

from collections.abc import Mapping
from types import MappingProxyType

from comity._contracts.kernel.machine import Context, Guard, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.released_tables import REASON_CODES_1
from comity._contracts.kernel.schema import Field, choice, text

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
REASON_CODE = Field("reason_code", choice(*REASON_CODES_1), False, "the reason, which each side reads in its language")
OPTIONAL_REASON = Field("reason", text(), False)  # beside a code; `reason_guard` demands one of the two


def reason_code_of(reason: str) -> str | None:
    """Return the code with which a stored reason begins, or None. A coded reason is `code` or `code: text`."""
    code = reason.partition(": ")[0]
    return code if code in REASON_CODES else None


def reason_guard(missing: Outcome) -> Guard:
    @refuses(missing)
    def reason_is_given(ctx: Context) -> Outcome | None:
        """There is a reason in words, or a reason code other than `other`."""
        in_words = "reason" in ctx.payload or "reasons" in ctx.payload
        return None if in_words or ctx.payload.get("reason_code", "other") != "other" else missing

    return reason_is_given


def stated_reasons(ctx: Context) -> tuple[str, ...]:
    """Return the statement's reasons as they are stored. A code begins the first, so no record needs a field for it."""
    payload = ctx.payload
    first, *others = payload.get("reasons", [payload.get("reason", "")])
    if "reason_code" in payload:
        first = f"{payload['reason_code']}: {first}" if first else payload["reason_code"]
    return (first, *others)


def stated_reason(ctx: Context) -> str:
    return stated_reasons(ctx)[0]

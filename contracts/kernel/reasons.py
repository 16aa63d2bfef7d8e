"""Coded reasons for decisions, so that each side can read a reason in its own language.

Released versions accept only `REASON_CODES_1`, so a new code needs a new contract version before it can be sent.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from functools import wraps
from types import MappingProxyType
from typing import Any

from comity._contracts.kernel.machine import OFFICER, Context, Contract, Effect, Guard, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.released_tables import REASON_CODES_1
from comity._contracts.kernel.schema import Field, choice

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
_REASON_FIELDS = ("reason", "reasons")
REASON_CODE = Field("reason_code", choice(*REASON_CODES_1), False, "the reason, which each side reads in its language")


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


def with_reason_codes(contract: Contract, missing: Outcome) -> Contract:
    """Return the contract with `reason_code` on every decision of an officer that requires a reason.

    The text becomes optional. Effects see the code at the start of the text, so the record needs no new field.
    """
    reason_is_given = reason_guard(missing)
    schemas, machines = dict(contract.schemas), []
    for machine in contract.machines:
        rows = dict(machine.transitions)
        for (state, event), row in machine.transitions.items():
            fields = contract.schemas[event].fields
            needs_reason = any(each.name in _REASON_FIELDS and each.required for each in fields)
            if needs_reason and any(who.role == OFFICER for who in row.who):
                optional = (replace(each, required=False) if each.name in _REASON_FIELDS else each for each in fields)
                schemas[event] = replace(schemas[event], fields=(*optional, REASON_CODE))
                rows[state, event] = replace(row, effect=_coding(row.effect), guards=(reason_is_given, *row.guards))
        machines.append(replace(machine, transitions=rows))
    return replace(contract, machines=tuple(machines), schemas=schemas)


def _coding(effect: Effect) -> Effect:
    @wraps(effect)
    def coded(ctx: Context) -> Any:
        payload = ctx.payload
        if "reason_code" in payload:
            first, *others = payload.get("reasons", [payload.get("reason")])
            reason = payload["reason_code"] if first is None else f"{payload['reason_code']}: {first}"
            ctx.payload = {**payload, "reason": reason, "reasons": [reason, *others]}
        return effect(ctx)

    return coded

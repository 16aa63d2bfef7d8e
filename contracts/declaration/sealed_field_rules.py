"""The rule for fields that the declarant has sealed: customs may correct them, but never reveal them.

A declarant hides a consignee or a price behind a commitment, and seals its opening for the two authorities. An officer
who corrects the declaration rewrites its entire content, and can read the envelope. If the officer wrote a sealed value
openly, carriers and auditors could read it, and it could never be erased.
"""

from collections.abc import Mapping
from typing import Any

from comity._contracts.declaration.field_forms import SEALABLE_FIELDS, SEALABLE_ITEM_FIELDS
from comity._contracts.declaration.private_fields import COMMITMENTS, ENVELOPE, private_fields_fault
from comity._contracts.declaration.record import Content
from comity._contracts.kernel.outcome import Outcome


def sealed_fields_fault(content: Mapping[str, Any], *, max_documents: int | None = None) -> tuple[Outcome, str] | None:
    """Return the outcome and a message if open and committed fields are inconsistent. Items in a goods list are
    skipped.
    """
    listed = content.get("goods_list")
    if listed is None:
        return private_fields_fault(content, max_documents=max_documents)
    beside = {**content, "goods": []}
    # There may be an envelope for the list's commitments alone.
    if "sealed" in listed and not content.get(COMMITMENTS) and beside.pop(ENVELOPE, None) is None:
        return Outcome.ENVELOPE_MISSING, f"content.{ENVELOPE}: expected beside a goods list that commits to fields"
    return private_fields_fault(beside, max_documents=max_documents)


def _field_kind(name: str) -> str:
    """Return a field's kind, which is its name without an index: `goods/3/value` gives `goods/value`."""
    part, _, rest = name.partition("/")
    return f"goods/{rest.partition('/')[2]}" if part == "goods" else part


def open_fields(content: Content) -> dict[str, list[object]]:
    """Return the open values of a content, by kind of field."""
    payload = content.payload()
    items = payload.get("goods", ())
    return {
        **{name: [payload[name]] if name in payload else [] for name in SEALABLE_FIELDS},
        **{f"goods/{name}": [item[name] for item in items if name in item] for name in SEALABLE_ITEM_FIELDS},
        "documents": list(payload.get("documents", ())),
    }


def sealed_field_kinds(content: Content) -> set[str]:
    """Return the kinds of field that a content has sealed, such as `consignee` and `goods/value`."""
    listed = () if content.listed is None else content.listed.sealed
    return {_field_kind(name) for name, _ in content.commitments} | {f"goods/{name}" for name in listed}

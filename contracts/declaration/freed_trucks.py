"""Finds the trucks whose refusal an `assign_import` would end. `api/client/typescript/imports.ts` does the same."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from comity._contracts.declaration.additions import CANCELLED

_View = Mapping[str, Any]


def assigned_import(export: _View, payload: _View) -> _View | None:
    """Return the import in an export's view that the contract would give this assignment to."""
    candidates = [each for each in _all_imports(export) if each["number"] == payload["number"]]
    if "cancellation" in payload or not payload["movements"]:
        candidates = [each for each in candidates if each["state"] == CANCELLED]
    if "cancellation" in payload:
        candidates = [each for each in candidates if each["since"]["statement"] == payload["cancellation"].hex()]
    return candidates[-1] if candidates else None


def freed_trucks(export: _View, payload: _View) -> list[str]:
    """Return the MRNs that a refusal names now, and that none would name after this assignment."""
    target = assigned_import(export, payload)
    if target is None or target["state"] != CANCELLED:
        return []
    other_refusals = (each for each in _all_imports(export) if each["state"] == CANCELLED and each is not target)
    still_refused = {mrn for each in other_refusals for mrn in each.get("movements", ())}
    return sorted(set(target.get("movements", ())) - still_refused - set(payload["movements"]))


def freeing_warning(export: _View, payload: _View) -> str | None:
    """Return what to tell a program whose assignment ends refusals."""
    freed = freed_trucks(export, payload)
    if not freed:
        return None
    return (
        f"this list for {payload['number']} ends the refusal of {', '.join(freed)}, because it replaces the earlier "
        "list: include every truck whose goods stay refused"
    )


def _all_imports(export: _View) -> list[_View]:
    return [*export.get("earlier_imports", ()), *export.get("imports", ())]

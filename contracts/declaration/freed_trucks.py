"""Predicts whose refusal an `assign_import` ends, by the contract's own rule. Clients ask a gateway's trial instead."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from comity._contracts.declaration.record import Declaration
from comity._contracts.declaration.v5.imports import assigned_import
from comity._contracts.declaration.v6.refusals import freed_trucks


def freed_by_assignment(record: Declaration, payload: Mapping[Any, Any]) -> list[str]:
    """Return the MRNs that a refusal names now, and that none would name after this assignment."""
    target = assigned_import(record, payload)
    movements = tuple(payload["movements"])
    imports = tuple(replace(each, movements=movements) if each is target else each for each in record.all_imports)
    return freed_trucks(record, record.with_additions(imports=imports))

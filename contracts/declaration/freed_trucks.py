"""Finds the trucks that no refusal names any more. Gateways and connectors ask here, and clients ask a gateway."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from comity._contracts.declaration import procedure_marks as marks
from comity._contracts.declaration.additions import CANCELLED, ImportDeclaration
from comity._contracts.declaration.export_trucks import is_lot
from comity._contracts.declaration.import_decisions import assigned_import
from comity._contracts.declaration.record import Declaration


def freed_trucks(before: Declaration, after: Declaration) -> list[str]:
    """Return the MRNs that a cancellation or an approved refusal names before a statement, and not after it."""
    cancelled_before, approved_before = _refused_trucks(before)
    cancelled_after, approved_after = _refused_trucks(after)
    # An approval alone may leave the verdict open, so it cannot take the place of a cancellation.
    return sorted((cancelled_before | (approved_before - approved_after)) - cancelled_after)


def ends_unlisted_refusal(before: Declaration, after: Declaration, *, closes_open_refusal: bool) -> bool:
    """Return whether a statement gives an empty list to a refusal that had none, and so stood against every truck."""
    has_new_empty_list = _count_empty_lists(after) > _count_empty_lists(before)
    return has_new_empty_list and (closes_open_refusal or _count_unlisted(after) < _count_unlisted(before))


def _count_empty_lists(record: Declaration) -> int:
    return sum(each.movements == () for each in record.all_imports)


def _count_unlisted(record: Declaration) -> int:
    unlisted = (each for each in record.all_imports if each.movements is None)
    return sum(_stands_as_refusal(record, each) for each in unlisted)


def _stands_as_refusal(record: Declaration, declared: ImportDeclaration) -> bool:
    stands_against_only_truck = declared.state == CANCELLED and not is_lot(record)
    return stands_against_only_truck or marks.is_return(declared) or marks.is_approved(declared, marks.REFUSING)


def _refused_trucks(record: Declaration) -> tuple[set[str], set[str]]:
    cancelled: set[str] = set()
    approved: set[str] = set()
    for declared in record.all_imports:
        if declared.state == CANCELLED:
            cancelled.update(declared.movements or ())
        elif declared.movements and marks.is_approved(declared, marks.REFUSING):
            approved.update(declared.movements)
    return cancelled, approved


def fitting_imports(record: Declaration, payload: Mapping[Any, Any]) -> list[ImportDeclaration]:
    """Return the import that the contract gives an assignment to, and then those that would get it in its absence."""
    fitting = []
    while {"number", "movements"} <= payload.keys() and (target := assigned_import(record, payload)):
        fitting.append(target)
        record = record.with_additions(imports=tuple(each for each in record.all_imports if each is not target))
    return fitting


def freed_by_assignment(record: Declaration, payload: Mapping[Any, Any]) -> list[str]:
    """Return the MRNs that a refusal names now, and that none would name after this assignment."""
    target = assigned_import(record, payload)
    movements = tuple(payload["movements"])
    imports = tuple(replace(each, movements=movements) if each is target else each for each in record.all_imports)
    return freed_trucks(record, record.with_additions(imports=imports))

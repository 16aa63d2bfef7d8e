"""A refusal that waits for its list of trucks. The record has no field for that, so rows beside it say so."""

from dataclasses import replace

from comity._contracts.declaration import procedure_marks as marks
from comity._contracts.declaration.additions import CANCELLED, ImportDeclaration
from comity._contracts.declaration.export_trucks import truck_count
from comity._contracts.declaration.record import Declaration
from comity._contracts.kernel.working_set import WorkingSet

OPEN_REFUSAL_PREFIX = "open_refusal/"
_NO_RECEIPT = ("", 0)


def _receipt_key(cancelled: ImportDeclaration) -> str:
    """Return the key of a cancellation's own receipt, which `return` may replace until the refusal has a list."""
    return f"{OPEN_REFUSAL_PREFIX}{cancelled.since_statement.hex()}"


def _lost_list_key(ucr: str) -> str:
    return f"lost_refusal_list/{ucr}"


def may_refuse(declared: ImportDeclaration) -> bool:
    """Return whether the trucks on an import's list are refused."""
    return declared.state == CANCELLED or marks.is_approved(declared, marks.REFUSING)


def is_open_refusal(working: WorkingSet, declared: ImportDeclaration) -> bool:
    return declared.state == CANCELLED and declared.movements is None and working.has(_receipt_key(declared))


def open_refusal(working: WorkingSet, cancelled: ImportDeclaration) -> None:
    working.put(_receipt_key(cancelled), cancelled.receipt or _NO_RECEIPT)


def close_refusal(working: WorkingSet, declared: ImportDeclaration) -> ImportDeclaration:
    """Delete the row, and give the import its own receipt back."""
    row = working.row(_receipt_key(declared))
    if row is None:
        return declared
    working.put(_receipt_key(declared), None)
    receipt = (str(row[0]), int(row[1]))
    return replace(declared, receipt=None if receipt == _NO_RECEIPT else receipt)


def record_lost_list(working: WorkingSet, ucr: str, declared: ImportDeclaration) -> None:
    """Keep a refusal in force although it loses its list, because one of those trips was given up."""
    if may_refuse(declared):
        working.put(_lost_list_key(ucr), (1,))
    if declared.state == CANCELLED:
        open_refusal(working, declared)


def has_lost_list(working: WorkingSet, ucr: str) -> bool:
    """Return whether a refusal of this export has ever lost its list."""
    return working.has(_lost_list_key(ucr))


def marked_as_return(declared: ImportDeclaration) -> ImportDeclaration:
    time_ms = 0 if declared.receipt is None else declared.receipt[1]
    return replace(declared, receipt=(marks.RETURN_CODE, time_ms))


def with_marked_refusals(working: WorkingSet, record: Declaration) -> Declaration:
    """Mark the open refusals. Those of a lot need no mark, because no release can end them."""
    if truck_count(record) > 1:
        return record
    imports = []
    for declared in record.all_imports:
        needs_mark = not marks.is_return(declared) and is_open_refusal(working, declared)
        imports.append(marked_as_return(declared) if needs_mark else declared)
    return record if tuple(imports) == record.all_imports else record.with_additions(imports=tuple(imports))

"""A refusal that waits for its list of trucks. The record has no field for that, so a row beside it has the rest."""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from comity._contracts.declaration import procedure_marks as marks
from comity._contracts.declaration.additions import CANCELLED, ImportDeclaration
from comity._contracts.declaration.export_trucks import truck_count
from comity._contracts.declaration.record import Declaration
from comity._contracts.kernel.working_set import WorkingSet

_NO_RECEIPT = ("", 0)


class OpenRefusal(NamedTuple):
    receipt: tuple[str, int] | None  # the import's own, which the code `return` may have replaced
    trucks: tuple[str, ...] = ()  # those that it named before it lost its list


def _key(declared: ImportDeclaration) -> str:
    return f"open_refusal/{declared.since_statement.hex()}"


def load_open_refusal(working: WorkingSet, declared: ImportDeclaration) -> OpenRefusal | None:
    row = working.row(_key(declared))
    if row is None:
        return None
    code, time_ms, *trucks = row
    receipt = (str(code), int(time_ms))
    return OpenRefusal(None if receipt == _NO_RECEIPT else receipt, tuple(map(str, trucks)))


def open_refusal(working: WorkingSet, declared: ImportDeclaration, refusal: OpenRefusal) -> None:
    working.put(_key(declared), (*(refusal.receipt or _NO_RECEIPT), *refusal.trucks))


def close_refusal(working: WorkingSet, declared: ImportDeclaration) -> ImportDeclaration:
    """Delete the row, and give the import its own receipt back."""
    refusal = load_open_refusal(working, declared)
    if refusal is None:
        return declared
    working.put(_key(declared), None)
    return replace(declared, receipt=refusal.receipt)


def marked_as_return(declared: ImportDeclaration) -> ImportDeclaration:
    time_ms = 0 if declared.receipt is None else declared.receipt[1]
    return replace(declared, receipt=(marks.RETURN_CODE, time_ms))


def refused_trucks(working: WorkingSet, declared: ImportDeclaration) -> tuple[str, ...]:
    """Return the trucks that a refusal names, or named until it lost its list."""
    if declared.state != CANCELLED and not marks.is_approved(declared, marks.REFUSING):
        return ()
    refusal = load_open_refusal(working, declared)
    return (declared.movements or ()) if refusal is None else refusal.trucks


def keep_refusal_open(working: WorkingSet, declared: ImportDeclaration, mrn: str) -> None:
    """Store the other trucks of a refusal that loses its list, or has lost it, because the trip `mrn` is given up."""
    trucks = refused_trucks(working, declared)
    if mrn in trucks:
        earlier = load_open_refusal(working, declared)
        receipt = declared.receipt if earlier is None else earlier.receipt
        open_refusal(working, declared, OpenRefusal(receipt, tuple(each for each in trucks if each != mrn)))


def with_marked_refusals(working: WorkingSet, record: Declaration) -> Declaration:
    """Mark the cancellations that are open refusals. Those of a lot need no mark, because no release can end them."""
    if truck_count(record) > 1:
        return record
    imports = []
    for declared in record.all_imports:
        is_open = declared.state == CANCELLED and load_open_refusal(working, declared) is not None
        imports.append(marked_as_return(declared) if is_open else declared)
    return record if tuple(imports) == record.all_imports else record.with_additions(imports=tuple(imports))

"""Finds who has lifted a refusal of a truck's goods. `api/verify/lifted_refusals.js` does the same.

An export's record has only the present lists, so this follows the statements of a certificate with whole records.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from comity._contracts.declaration.export_trucks import is_lot
from comity._contracts.declaration.import_coverage import is_import_statement
from comity._contracts.declaration.procedure_marks import REFUSING, REFUSING_REASON_CODES, procedure_in
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.record import Movement
from comity._contracts.standing.returns import has_listed_exit
from comity._contracts.verdict.remark import Remark
from comity._contracts.verdict.table import classified
from comity._ledger.statement import Statement


@dataclass
class _Import:
    """What the statements so far have said about an import."""

    number: str
    procedure: str = ""
    trucks: frozenset[str] = frozenset()
    cancellation: bytes = b""
    refuses: bool = False


def changes_imports(statement: Statement) -> bool:
    return is_import_statement(statement.kind) or statement.kind == "declaration.correct_number"


def of_lifted_refusals(movement: Movement, export: Declaration, statements: Iterable[Statement]) -> Iterator[Remark]:
    """Yield a notice for each statement that ends a refusal which may have stood against this truck."""
    mrn = movement.plan.mrn
    for statement, before, after in _changed_refusals(export, statements):
        may_have_concerned = mrn in before or not all(has_listed_exit(export, each) for each in before - after)
        is_lifted_for_all = not (before or after)
        if is_lifted_for_all or (may_have_concerned and mrn not in after):
            number = str(statement.payload["number"])
            yield from classified("lifted_refusal", "lifted", number, seen=statement.iss)


def _changed_refusals(
    export: Declaration, statements: Iterable[Statement]
) -> Iterator[tuple[Statement, frozenset[str], frozenset[str]]]:
    """Yield each statement that gives a refusal a new list, with its trucks before and after."""
    imports: list[_Import] = []
    for statement in (each for each in statements if each.sub == export.ucr and changes_imports(each)):
        payload: Mapping[Any, Any] = statement.payload
        event = statement.kind.removeprefix("declaration.")
        if event == "correct_number":
            for misnumbered in (each for each in imports if each.number == payload["wrong"] and not each.cancellation):
                misnumbered.number = payload.get("number", "")
            continue
        target = None if event == "declare_import" else _target(imports, event, payload)
        if target is None:
            target = _Import(payload["number"])
            imports.append(target)
        if event == "assign_import" or payload.get("refused") is False:
            trucks = frozenset(payload.get("movements", ()))
            if target.refuses:
                yield statement, target.trucks, trucks
            target.trucks = trucks
        if event in ("declare_import", "amend_import"):
            target.procedure = payload.get("procedure", procedure_in(payload.get("figures")))
        elif event == "release_import":
            target.refuses = target.procedure in REFUSING
        elif event == "cancel_import":
            target.cancellation = statement.id
            reason_code = payload.get("reason_code")
            stands_against_only_truck = reason_code != "data_error" and not is_lot(export)
            is_refused = target.refuses or reason_code in REFUSING_REASON_CODES or stands_against_only_truck
            target.refuses = payload.get("refused", is_refused) or bool(target.trucks)
        elif event == "assign_import" and target.cancellation:
            target.refuses = bool(target.trucks)


def _target(imports: Collection[_Import], event: str, payload: Mapping[str, Any]) -> _Import | None:
    """Return the import that a statement is about, as the contract's `assigned_import` does."""
    candidates = [each for each in imports if each.number == payload["number"]]
    if "cancellation" in payload:
        candidates = [each for each in candidates if each.cancellation == payload["cancellation"]]
    elif event == "assign_import" and not payload["movements"]:
        candidates = [each for each in candidates if each.cancellation]
    return candidates[-1] if candidates else None

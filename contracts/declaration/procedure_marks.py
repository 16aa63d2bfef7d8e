"""How the procedure of an import is stored. Version 6 of the contract decides by this, so it must never change."""

from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from comity._contracts.declaration.additions import (
    CANCELLED,
    CLEARED,
    MAX_IMPORTS_KEPT,
    RELEASED,
    RELEASED_ON_GUARANTEE,
    ImportDeclaration,
)
from comity._contracts.kernel.working_set import decode_part

REFUSING_REASON_CODES = ("health", "goods_differ")

RELEASE = "release"
STORAGE = "storage"
FROM_STORAGE = "from_storage"
BACK_TO_STORAGE = "back_to_storage"
REFUSAL = "refusal"
LATE_REFUSAL = "late_refusal"
OTHER = "other"
UNKNOWN = "unknown"

PROCEDURE_MARKS = {
    "WHSE": STORAGE,
    "XWHS": FROM_STORAGE,
    "BWHS": BACK_TO_STORAGE,
    "RFSL": REFUSAL,
    "LRFS": LATE_REFUSAL,
    "OTHR": OTHER,
    "UNKN": UNKNOWN,
}
RELEASING = (RELEASE, FROM_STORAGE)
REFUSING = (REFUSAL, LATE_REFUSAL)
POSSIBLY_REFUSING = (REFUSAL, LATE_REFUSAL, UNKNOWN)

RELEASED_STATES = (RELEASED, RELEASED_ON_GUARANTEE, CLEARED)
# The receipt code of a cancellation that no release can turn into a corrected typing error.
RETURN_CODE = "return"
_MARK_BY_PROCEDURE = {procedure: mark for mark, procedure in PROCEDURE_MARKS.items()}


def procedure_in(figures: Mapping[str, Any] | None) -> str:
    """Return the procedure that an import's figures state."""
    first_item: Mapping[str, Any] = next(iter((figures or {}).get("goods", ())), {})
    return PROCEDURE_MARKS.get(first_item.get("extension", ""), RELEASE)


def procedure_of(declared: ImportDeclaration) -> str:
    return RELEASE if declared.figures is None else _stored_procedure(declared.figures)


@lru_cache(2 * MAX_IMPORTS_KEPT)  # every truck of a lot reads every import
def _stored_procedure(figures: bytes) -> str:
    return procedure_in(decode_part(figures))


def with_procedure(figures: Mapping[str, Any], procedure: str) -> dict[str, Any]:
    """Return figures that state this procedure, and no other."""
    first_item, *other_items = figures["goods"]
    if procedure != RELEASE:
        first_item = {**first_item, "extension": _MARK_BY_PROCEDURE[procedure]}
    elif procedure_in(figures) != RELEASE:
        first_item = {name: value for name, value in first_item.items() if name != "extension"}
    return {**figures, "goods": [first_item, *other_items]}


def is_approved(declared: ImportDeclaration, procedures: tuple[str, ...]) -> bool:
    return declared.state in RELEASED_STATES and procedure_of(declared) in procedures


def is_return(declared: ImportDeclaration) -> bool:
    """Return whether an import was cancelled for goods that are to be destroyed, abandoned or sent back."""
    return declared.state == CANCELLED and declared.receipt is not None and declared.receipt[0] == RETURN_CODE

"""The events of earlier versions that are special cases of others. They stay accepted, but nothing teaches them."""

from collections.abc import Mapping
from typing import Any

from comity._contracts.kernel.schema import GeneralForm

# Each `result` of `end`, with the event that says the same.
ENDINGS = {"cancelled": "refuse_start", "returned": "turn_back", "aborted": "abort", "abandoned": "give_up"}
RECOVERY_NOTE = "recovery"
_READ, _AMEND = GeneralForm("escort.read"), GeneralForm("escort.amend")

GENERAL_FORMS: Mapping[str, tuple[GeneralForm, ...]] = {
    "accept_with_differences": (GeneralForm("escort.accept"),),
    "resolve": (GeneralForm("escort.rule"),),
    "seen": (_READ,),
    "discrepancy": (_READ,),
    "control": (_READ, GeneralForm("document.issue", (("kind", "inspection"),))),
    "reroute": (_AMEND,),
    "resolve_overdue": (_AMEND, GeneralForm("escort.end", (("result", "aborted"),))),
    **{event: (GeneralForm("escort.end", (("result", result),)),) for result, event in ENDINGS.items()},
    "recover": (GeneralForm("escort.note", (("kind", RECOVERY_NOTE),)),),
}


def specific_kind(kind: str, payload: Mapping[Any, Any]) -> str:
    """Return the kind of the special case that an accepted statement amounts to, or else its own kind.

    Readers that have only the statement, and not the record, use this to treat both forms alike.
    """
    if kind == "escort.end":
        return f"escort.{ENDINGS.get(payload.get('result', ''), 'end')}"
    if kind == "escort.note" and payload.get("kind") == RECOVERY_NOTE:
        return "escort.recover"
    return "escort.discrepancy" if kind == "escort.read" and "by_declaration" in payload else kind

"""Names the commands for the events that a record waits for or allows, as the help lists them."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from comity._contracts.escort.special_cases import GENERAL_FORMS

GROUPS = {"escort": "movement", "trip": "movement", "registry": "participant"}
_OTHER_NAMES = {
    "trip.decline": "decline-request",
    "trip.withdraw": "withdraw-request",
    "document.resume_recognition": "resume",
    "document.withdraw_recognition": "withdraw",
}
_STEPS_STOPPED_BY_HOLD = ("load", "seal", "start", "reach_border", "offer", "accept")


def verbs(described: Mapping[str, Any], events: str) -> list[str]:
    """Return the subcommands for a text such as `resume or abort`. `described` is the gateway's view of the record."""
    contract, found = described["contract"], []
    # Under an earlier contract, the general form of an event does not exist yet.
    current = {each["kind"] for each in described.get("possible", ()) if not each.get("superseded_by")}
    for event in re.split(", | or ", events.partition(" (")[0]):
        kind = f"{contract}.{event}"
        if contract != "escort" or event not in GENERAL_FORMS or kind in current:
            found.append(_OTHER_NAMES.get(kind, event.replace("_", "-")))
            continue
        for general in GENERAL_FORMS[event]:
            if general.kind.startswith("escort."):
                options = "".join(f" --{name} {value}" for name, value in general.values)
                found.append(general.kind.removeprefix("escort.") + options)
    return list(dict.fromkeys(found))


def _command(contract: str, verb: str) -> str:
    if verb == "amend-import":
        return "inbound record --amend"
    if verb.endswith("-import"):
        return f"inbound {verb.removesuffix('-import')}"
    return f"{GROUPS.get(contract, contract)} {verb}"


def task_text(described: Mapping[str, Any], task: Mapping[str, Any], *, is_whole: bool = False) -> str:
    """Word a task by its subcommands or, if `is_whole`, by commands that begin with `comity`."""
    hold = described.get("hold")
    is_own_side = hold and (task.get("mine") or task.get("by") == hold["authority"])
    if is_own_side and task["event"].split()[0].rstrip(",") in _STEPS_STOPPED_BY_HOLD:
        return "nothing until an officer lifts the hold, with `comity movement resume`"
    if described["contract"] == "registry" and task.get("reason", "").startswith("recall "):
        recall, _, advice = task["reason"].removeprefix("recall ").partition(": ")
        return f"`comity recall show {recall}`, and {advice}"
    names, contract = verbs(described, task["event"]), described["contract"]
    if is_whole:
        names = [f"`comity {_command(contract, each)}`" for each in names]
    else:  # the steps of an import are in another group than their record's
        names = [_command(contract, each) if each.endswith("-import") else each for each in names]
    reason = task.get("reason") or task["event"].partition(" (")[2].removesuffix(")")
    return " or ".join(names) + (f" ({reason})" if reason else "")

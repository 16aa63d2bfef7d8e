"""Names the commands for the events that a record waits for or allows, as the help lists them."""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from comity._contracts.kernel.listing import Task

GROUPS = {"escort": "movement", "trip": "movement", "registry": "participant"}
_OTHER_NAMES = {
    "trip.decline": "decline-request",
    "trip.withdraw": "withdraw-request",
    "document.resume_recognition": "resume",
    "document.withdraw_recognition": "withdraw",
}
_RECALL_CODES = ("recall_open", "recall_interrupted", "recall_adverse", "recall_unacknowledged")


def read_task(task: Mapping[str, Any]) -> Task:
    """Read a task of a record's description."""
    from comity._contracts.kernel.listing import Task

    fields = {name: task[name] for name in ("reason", "code", "about", "detail")}
    return Task(task["event"], task["by"], (), events=tuple(task["events"]), **fields)


def verbs(described: Mapping[str, Any], events: Iterable[str]) -> list[str]:
    """Return the subcommands that sign these events. `described` is the gateway's view of the record."""
    from comity._contracts.escort.special_cases import GENERAL_FORMS

    contract, found = described["contract"], []
    for event in events:
        kind = f"{contract}.{event}"
        if contract != "escort" or event not in GENERAL_FORMS:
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


def task_text(described: Mapping[str, Any], listed: Mapping[str, Any], *, is_whole: bool = False) -> str:
    """Word a task by its subcommands or, if `is_whole`, by commands that begin with `comity`."""
    from comity._contracts.event_traits import events_with
    from comity._contracts.kernel.listing import EVENT_QUALIFIERS, TASK_REASONS

    task = read_task(listed)
    hold = described.get("hold")
    is_own_side = hold and (listed.get("mine") or task.by == hold["authority"])
    if is_own_side and task.events[0] in events_with("held"):
        return "nothing until an officer lifts the hold, with `comity movement resume`"
    if task.code in _RECALL_CODES:
        advice = TASK_REASONS[task.code].removeprefix("recall {about}: ").format(detail=task.detail)
        return f"`comity recall show {task.about}`: {advice}"
    names, contract = verbs(described, task.events), described["contract"]
    if is_whole:
        names = [f"`comity {_command(contract, each)}`" for each in names]
    else:  # the steps of an import are in another group than their record's
        names = [_command(contract, each) if each.endswith("-import") else each for each in names]
    reason = task.reason or EVENT_QUALIFIERS.get(task.code)
    return " or ".join(names) + (f" ({reason})" if reason else "")

"""Says when a trip has ended, for gateways, connectors and clients alike.

A trip ends when customs close its movement: it becomes `discharged`, or `refused` if it was cancelled before its start.
Many kinds of statement can do that, and a joint ruling can end other movements than its subject. An aborted or returned
trip has not ended until it is discharged. If an ending is undone, the trip can end again.
"""

import re
from typing import TYPE_CHECKING, Any

from comity._ledger.statement import Statement

if TYPE_CHECKING:
    from comity._contracts.escort.record import Movement

# The kinds by which a listener asks for endings, or for the verdicts of ended trips. No statement has them, and
# `escort.*` does not select them.
ENDED, VERDICT = "escort.ended", "escort.verdict"


def has_ended(state: str | None) -> bool:
    from comity._contracts.escort.record import DISCHARGED, REFUSED

    return state in (DISCHARGED, REFUSED)


def is_ending(before: str | None, after: str | None) -> bool:
    return has_ended(after) and after != before


def endings_of(record: Movement) -> dict[bytes, str]:
    """Return the state of each ending by the id of its statement, oldest first, including those that were undone.

    A record from before `escort` 4 knows only the ending that stands.
    """
    if record.timeline is None:
        statement = record.since_statement
        return {statement: record.state} if statement and has_ended(record.state) else {}
    endings = {}
    before = None
    for step in record.timeline.steps:
        if step.statement and is_ending(before, step.state):
            endings[step.statement] = step.state
        before = step.state
    return endings


def first_ending_ms(record: Movement) -> int | None:
    """Return the block time at which a trip first ended, or None if it never has."""
    if record.timeline is None:
        return record.since_ms if has_ended(record.state) else None
    return next((step.recorded_ms for step in record.timeline.steps if has_ended(step.state)), None)


def ending_at(record: Movement, time_ms: int, state: str) -> bytes | None:
    """Return the id of the statement that ended a trip in this state and at this block time, if its timeline has it."""
    steps = record.timeline.steps if record.timeline else ()
    of_block = {each.statement for each in steps if each.recorded_ms == time_ms}
    return next((each for each, ended in endings_of(record).items() if each in of_block and ended == state), None)


def possibly_ended(statement: Statement, state: str | None) -> list[str]:
    """Return the movements that a statement may have ended, by MRN. `state` is its subject's afterwards, if known."""
    if not statement.kind.startswith("escort.") or statement.kind == "escort.position":
        return []
    listed: Any = statement.payload.get("also", ()) if statement.kind == "escort.rule" else ()
    mrns = {each["mrn"] for each in listed}
    if state is None or has_ended(state):
        mrns.add(statement.sub)
    return sorted(mrns)


def parse_trip_event_id(text: str) -> tuple[int, str] | None:
    """Return the entry and the MRN, by which endings and verdicts are ordered, or None if the text is no such id."""
    found = re.fullmatch("([0-9]{1,18})-([0-9A-Z]{18})", text)
    return (int(found[1]), found[2]) if found else None

"""A short row per document, `documents/standing/<id>`, that changes with decisions but not with write-offs.

Lists depend on it. If they read the record, every truck that starts would have all others with that document relisted.
"""

from collections.abc import Collection
from dataclasses import replace
from typing import Any, NamedTuple, cast

from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import AWAITING_RECOGNITION, IN_FORCE, OfficialDocument

CHANGES_KEPT = 32


class Standing(NamedTuple):
    """What the decisions on a document amount to."""

    status: str
    authority: str
    partner: str
    in_force_from_ms: int
    in_force_until_ms: int  # 0 if it is not in force at any time
    changed_ms: int
    replaced_by: str
    acknowledged: str  # authorities, separated by spaces

    def in_force(self, authorities: Collection[str], time_ms: int) -> bool:
        is_theirs = {self.authority, self.partner} == set(authorities)
        return is_theirs and self.in_force_from_ms <= time_ms < self.in_force_until_ms


def standing_key(document: str) -> str:
    return f"documents/standing/{document}"


def load_standing(working: WorkingSet, document: str) -> Standing | None:
    row = working.row(standing_key(document))
    return None if row is None else Standing(*cast(Any, row))


def put_standing(working: WorkingSet, record: OfficialDocument, time_ms: int) -> OfficialDocument:
    """Write the row of a document that a decision or its expiry has changed, and add the change to its history."""
    status = record.standing()
    until_ms = {IN_FORCE: record.valid_until_ms, AWAITING_RECOGNITION: record.recognised_until_ms}.get(status, 0)
    sides = (record.authority, record.partner)
    row = (status, *sides, record.valid_from_ms, until_ms, time_ms, record.replaced_by, " ".join(record.acknowledged))
    working.put(standing_key(record.subject), row)
    if record.history and record.history[-1][1] == status:
        return record
    return replace(record, history=(*record.history, (time_ms, status))[-CHANGES_KEPT:])

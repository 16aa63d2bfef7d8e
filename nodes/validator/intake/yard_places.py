"""Refuses a yard at another firm's place, also while the changes of either are still being ordered."""

from collections.abc import Container
from typing import NamedTuple

from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.queries.yard_places import Yard, enrolled_yards, may_place_yard, place_taken, placed_yard
from comity._contracts.registry.record import decode_participant, participant_key
from comity._ledger.statement import Statement
from comity._nodes.validator.execution.executor import Rejected
from comity._nodes.validator.indexes.record_index import RecordIndex


class _Change(NamedTuple):
    statement: Statement
    yards: list[Yard]


class YardPlaces:
    """`queue` has the statements that may still be executed, even if their senders were told of a timeout."""

    def __init__(self, state: StateView, records: RecordIndex, queue: Container[bytes]) -> None:
        self._state = state
        self._records = records
        self._queue = queue
        self._changes: dict[str, list[_Change]] = {}  # by participant

    def rejection(self, statement: Statement) -> Rejected | None:
        if statement.raw in self._queue:  # it may still be executed, so a refusal of its repeat could be untrue
            return None
        for yard in self._yards_of(statement):
            stored = (self._state.get(key) for key in self._records.keys(participant_key(""), ""))
            # Most participants are trucks, which need not be decoded.
            nearby = (decode_participant(raw) for raw in stored if raw and yard.place.encode() in raw)
            queued = (each for name in self._changes for change in self._queued(name) for each in change.yards)
            if fault := place_taken(yard, enrolled_yards(nearby), queued):
                return Rejected(*fault)
        return None

    def queued(self, statement: Statement) -> None:
        if not may_place_yard(WorkingSet(self._state), statement):
            return
        while self._changes and not self._queued(oldest := next(iter(self._changes))):
            del self._changes[oldest]
        earlier = self._queued(statement.sub)
        if all(each.statement.id != statement.id for each in earlier):
            self._changes[statement.sub] = [*earlier, _Change(statement, self._yards_of(statement))]

    def _queued(self, participant: str) -> list[_Change]:
        return [each for each in self._changes.get(participant, ()) if each.statement.raw in self._queue]

    def _yards_of(self, statement: Statement) -> list[Yard]:
        """Two changes may make a terminal a yard only together, but execution may also reject the earlier one."""
        working, earlier = WorkingSet(self._state), [each.statement for each in self._queued(statement.sub)]
        alone = placed_yard(working, statement)
        together = placed_yard(working, statement, earlier) if earlier else None
        return [each for each in dict.fromkeys((alone, together)) if each]

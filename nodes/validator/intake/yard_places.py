"""Refuses a yard at another firm's place, also while that firm's enrolment is still being ordered."""

from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.queries.yard_places import Yard, enrolled_yards, place_taken, placed_yard
from comity._contracts.registry.record import decode_participant, participant_key
from comity._ledger.statement import Statement
from comity._nodes.validator.execution.executor import Rejected
from comity._nodes.validator.indexes.record_index import RecordIndex


class YardPlaces:
    def __init__(self, state: StateView, records: RecordIndex) -> None:
        self._state = state
        self._records = records
        self._queued: dict[bytes, Yard] = {}  # by statement id

    def rejection(self, statement: Statement) -> Rejected | None:
        yard = placed_yard(WorkingSet(self._state), statement)
        if yard is None:
            return None
        stored = (self._state.get(key) for key in self._records.keys(participant_key(""), ""))
        # Most participants are trucks, which need not be decoded.
        nearby = (decode_participant(raw) for raw in stored if raw and yard.place.encode() in raw)
        fault = place_taken(yard, [*enrolled_yards(nearby), *self._queued.values()])
        return None if fault is None else Rejected(*fault)

    def queued(self, statement: Statement) -> None:
        if yard := placed_yard(WorkingSet(self._state), statement):
            self._queued[statement.id] = yard

    def answered(self, statement: Statement) -> None:
        self._queued.pop(statement.id, None)

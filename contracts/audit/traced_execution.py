"""Executes a block like a validator, and tells which records each statement and deadline changed."""

from dataclasses import dataclass
from typing import Any

from comity._contracts.execute import BlockExecution, main_state
from comity._contracts.kernel.machine import Contract
from comity._contracts.kernel.working_set import Record, Row, StateView, WorkingSet
from comity._contracts.registry.record import Participant, load_participant


@dataclass(frozen=True, slots=True)
class ChangedRecord:
    contract: Contract
    subject: str
    record: Any

    @property
    def key(self) -> str:
        return self.contract.record.key(self.subject)

    @property
    def state(self) -> str:
        return main_state(self.contract, self.record)


class _TracedWorkingSet(WorkingSet):
    def __init__(self, view: StateView) -> None:
        super().__init__(view)
        self.written: dict[str, Record | Row | None] = {}

    def put(self, key: str, value: Record | Row | None) -> None:
        super().put(key, value)
        self.written[key] = value


class TracedExecution(BlockExecution):
    def __init__(self, state: StateView, time_ms: int, height: int) -> None:
        super().__init__(state, time_ms, height)
        self._working = self._traced = _TracedWorkingSet(state)

    def take_changed(self) -> list[ChangedRecord]:
        """Return the records that were written since the last call. Index rows are left out."""
        written, self._traced.written = self._traced.written, {}
        changed = []
        for key, value in written.items():
            name, _, subject = key.partition("/")
            contract = self._rules.contracts.get(name)
            if contract is not None and isinstance(value, contract.record.type):
                changed.append(ChangedRecord(contract, subject, value))
        return changed

    def last_states(self) -> dict[str, str]:
        """Return the states in which the last accepted statement left its record, by machine."""
        pairs = [str(each) for each in self.results[-1][1:]]
        return dict(zip(pairs[::2], pairs[1::2], strict=True))

    def participant(self, participant_id: str) -> Participant | None:
        return load_participant(self._working, participant_id)

"""Follows the log by executing it, and yields the records that each statement and deadline has changed.

The blocks must be proven to be part of a cosigned checkpoint. A follower's state is no tree, so signatures and state
roots are left to the cosigners and to `comity audit`. An archive's index stores the tree, and executes like the audit.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import cache
from typing import Any, NamedTuple

from comity._contracts.execute import BlockExecution, genesis_state, main_state
from comity._contracts.kernel.machine import Contract
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import Record, Row, StateView, WorkingSet
from comity._contracts.registry.record import Participant, load_participant
from comity._ledger.archive.verified_blocks import Block
from comity._ledger.errors import Untrue
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import BlockRecord, Genesis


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


class Effect(NamedTuple):
    """What one statement has done, or a block's deadlines before its first statement."""

    block: BlockRecord | Genesis
    entry: int  # the one that proves it, which for deadlines is the block record
    changed: list[ChangedRecord]
    statement: Statement | None = None
    signer: Participant | None = None
    states: dict[str, str] | None = None  # in which the statement left its record, by machine


class _TracedWorkingSet(WorkingSet):
    def __init__(self, view: StateView) -> None:
        super().__init__(view)
        self.written: dict[str, Record | Row | None] = {}

    def put(self, key: str, value: Record | Row | None) -> None:
        super().put(key, value)
        self.written[key] = value


class _TracedExecution(BlockExecution):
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

    def effect(self, block: BlockRecord, index: int, statement: Statement) -> Effect:
        """Execute a statement that the log has accepted."""
        outcome = self.execute(statement, lambda _statement, _key: None)
        if outcome is not Outcome.ACCEPTED:
            raise Untrue("not_executed", f"entry {index}: this release gives {outcome.fact}; upgrade Comity")
        pairs = [str(each) for each in self.results[-1][1:]]
        states = dict(zip(pairs[::2], pairs[1::2], strict=True))
        return Effect(
            block, index, self.take_changed(), statement, load_participant(self._working, statement.iss), states
        )


class PendingState:
    """A stored state with changes that are not stored yet. Reads see the changes."""

    def __init__(self, stored: Callable[[str], bytes | None]) -> None:
        self._stored = cache(stored)
        self.changes: dict[str, bytes | None] = {}

    def get(self, key: str) -> bytes | None:
        return self.changes[key] if key in self.changes else self._stored(key)


def follow_blocks(state: PendingState, blocks: Iterable[Block]) -> Iterator[Effect]:
    """Execute blocks, and yield the effect of each one's beginning and of each statement. Raises Untrue."""
    for block in blocks:
        record = block.record
        if isinstance(record, Genesis):
            state.changes.update(genesis_state(record))
            yield Effect(record, 0, [])
            continue
        execution = _TracedExecution(state, record.time_ms, record.height)
        execution.begin()
        yield Effect(record, record.first + len(block.entries), execution.take_changed())
        for index, statement in enumerate(block.statements(), record.first):
            yield execution.effect(record, index, statement)
        state.changes.update(execution.changes)

"""Executes statements that nobody has signed yet, to tell what the ledger would do with them. Nothing is stored."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from typing import Any

from comity.contracts.catalogue import CONTRACT_NAMES, kind_parts
from comity.contracts.execute import BlockExecution
from comity.contracts.kernel.outcome import Outcome
from comity.contracts.kernel.working_set import R, RevertibleWorkingSet, StateView
from comity.contracts.queries.work import LISTINGS, Work, work_of
from comity.ledger.statement import Statement


@dataclass(frozen=True, slots=True)
class Prediction:
    """What one statement would do. `record` and `work` are those of its subject afterwards, if it is accepted.

    `consulted` has the keys of the contracts' records that the rules looked for, whether or not they exist.
    """

    outcome: Outcome
    detail: str | None
    consulted: tuple[str, ...]
    record: Any = None
    work: Work | None = None


class _WatchedWorkingSet(RevertibleWorkingSet):
    def __init__(self, view: StateView) -> None:
        super().__init__(view)
        self.asked: set[str] = set()

    def record(self, key: str, kind: type[R], decode_record: Callable[[bytes], R]) -> R | None:
        self.asked.add(key)
        return super().record(key, kind, decode_record)

    def has(self, key: str) -> bool:
        self.asked.add(key)
        return super().has(key)


class _Trial(BlockExecution):
    def __init__(self, state: StateView, time_ms: int, height: int, hidden: Collection[str]) -> None:
        super().__init__(state, time_ms, height)
        self._working = self._revertible = self._watched = _WatchedWorkingSet(state)
        self.begin()
        for key in hidden:
            self._working.put(key, None)

    def predict(self, statement: Statement) -> Prediction:
        self._watched.asked.clear()
        outcome = self.execute(statement, lambda _statement, _key: None)
        consulted = tuple(sorted(key for key in self._watched.asked if key.partition("/")[0] in CONTRACT_NAMES))
        if outcome is not Outcome.ACCEPTED:
            return Prediction(outcome, self.detail, consulted)
        name = kind_parts(statement.kind)[0]
        record = self._rules.contracts[name].record.load(self._working, statement.sub)
        work = work_of(name, record, self._working) if name in LISTINGS else None
        return Prediction(outcome, None, consulted, record, work)


def predict(
    state: StateView, time_ms: int, height: int, statements: Sequence[Statement], hidden: Collection[str] = ()
) -> list[Prediction]:
    """Execute the statements in order, as the next block would, with every check except that of their signatures.

    The records with the keys in `hidden` count as absent. Raises ReleaseNeeded like `BlockExecution`.
    """
    trial = _Trial(state, time_ms, height, hidden)
    return [trial.predict(statement) for statement in statements]

"""Executes statements that nobody has signed yet, to tell what the ledger would do with them. Nothing is stored."""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from comity._contracts.catalogue import CONTRACT_NAMES
from comity._contracts.declaration.content_rules import Fault
from comity._contracts.declaration.import_coverage import is_import_statement
from comity._contracts.declaration.mistyped_masses import mistyped_mass
from comity._contracts.declaration.objections import FREE_TRUCKS, Freeing, load_freeing
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.proposals import live_proposals
from comity._contracts.escort.record import Movement
from comity._contracts.execute import BlockExecution
from comity._contracts.kernel.containment import ContainedError
from comity._contracts.kernel.machine import kind_parts
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import Record, RevertibleWorkingSet, StateView, WorkingSet
from comity._contracts.queries.note_floods import note_flood
from comity._contracts.queries.signing_warnings import signing_warnings
from comity._contracts.queries.terminal_gaps import new_terminal_gap
from comity._contracts.queries.work import LISTINGS, Work, work_of
from comity._contracts.registry.record import load_participant
from comity._ledger.statement import Statement

_NO_FREEING = Freeing()


def decides_on_imports(kind: str) -> bool:
    return is_import_statement(kind) or kind == FREE_TRUCKS


@dataclass(frozen=True, slots=True)
class Prediction:
    """What one statement would do. `record` and `work` are those of its subject afterwards, if it is accepted.

    `consulted` has the keys of the contracts' records that the rules looked for, whether or not they exist. `before` is
    the record that the statement found. `agreed` is the record once the other side has signed the same, if the last
    statement only proposes something. `observed` is what the caller's function returned before the first statement and
    after this one. `failure` is the error behind the outcome `execution_failed`.
    """

    outcome: Outcome
    detail: str | None
    consulted: tuple[str, ...]
    record: Any = None
    work: Work | None = None
    before: Any = None
    agreed: Any = None
    observed: tuple[Any, Any] | None = None
    failure: ContainedError | None = None
    warnings: tuple[str, ...] = ()
    freeing: Freeing = _NO_FREEING  # of the export, after a decision on its imports or a note


class _WatchedWorkingSet(RevertibleWorkingSet):
    def __init__(self, view: StateView) -> None:
        super().__init__(view)
        self.asked: set[str] = set()

    def record[R: Record](self, key: str, kind: type[R], decode_record: Callable[[bytes], R]) -> R | None:
        self.asked.add(key)
        return super().record(key, kind, decode_record)

    def has(self, key: str) -> bool:
        self.asked.add(key)
        return super().has(key)


class _Trial(BlockExecution):
    def __init__(self, state: StateView, time_ms: int, height: int, hidden: Collection[str]) -> None:
        super().__init__(state, time_ms, height)
        self._working = self._revertible = self._watched = _WatchedWorkingSet(state)
        self._parameter_state = state
        self.begin()
        for key in hidden:
            self._working.put(key, None)

    def predict(self, statement: Statement, refusal: Fault | None, *, is_last: bool) -> Prediction:
        before = self._subject_of(statement)
        self._watched.asked.clear()
        outcome = self._refuse_or_execute(statement, refusal)
        consulted = tuple(sorted(key for key in self._watched.asked if key.partition("/")[0] in CONTRACT_NAMES))
        if outcome is not Outcome.ACCEPTED:
            failure = self.failures[-1][1] if outcome is Outcome.EXECUTION_FAILED else None
            return Prediction(outcome, self.detail, consulted, before=before, failure=failure)
        name = kind_parts(statement.kind)[0]
        record = self._subject_of(statement)
        work = work_of(name, record, self._working) if name in LISTINGS else None
        warnings = tuple(dict.fromkeys(signing_warnings(self._working, statement, before, record)))
        agreed = self._countersign(statement, record) if is_last else None
        has_freeing = decides_on_imports(statement.kind) or statement.kind == "declaration.note"
        freeing = load_freeing(self._working, statement.sub) if has_freeing else _NO_FREEING
        return Prediction(outcome, None, consulted, record, work, before, agreed, warnings=warnings, freeing=freeing)

    def _refuse_or_execute(self, statement: Statement, refusal: Fault | None) -> Outcome:
        """Execute a statement, unless a validator would refuse it at intake."""
        fault = refusal or mistyped_mass(statement.kind, statement.payload)
        fault = fault or note_flood(self._working, statement)
        fault = fault or new_terminal_gap(self._working, self._parameter_state, statement)
        if fault is None:
            return self.execute(statement, lambda _statement, _key: None)
        outcome, self.detail = fault
        return outcome

    def observe(self, statement: Statement, function: Callable[[WorkingSet, Any], Any]) -> Any:
        return function(self._working, self._subject_of(statement))

    def _subject_of(self, statement: Statement) -> Any:
        event = self._rules.events.get(statement.kind)
        return None if event is None else event.contract.record.load(self._working, statement.sub)

    def _countersign(self, statement: Statement, record: Any) -> Any:
        """Execute a proposal again as if its signer were of the other side. No statement may be tried after that."""
        issuer = load_participant(self._working, statement.iss)
        if issuer is None or not isinstance(record, Movement):
            return None
        own = (issuer.authority, kind_parts(statement.kind)[1])
        if all((each.authority, each.event) != own for each in live_proposals(timeline_of(record))):
            return None
        plan = record.plan
        other = replace(issuer, authority=plan.destination if issuer.authority == plan.departure else plan.departure)
        outcome = self._transact_atomically(self._rules.events[statement.kind], statement, other)
        return self._subject_of(statement) if outcome is Outcome.ACCEPTED else None


def predict(
    state: StateView,
    time_ms: int,
    height: int,
    statements: Sequence[Statement],
    hidden: Collection[str] = (),
    observe: Callable[[WorkingSet, Any], Any] | None = None,
    refusals: Mapping[bytes, Fault] | None = None,
) -> list[Prediction]:
    """Execute the statements in order, as the next block would, with every check except that of their signatures.

    The records with the keys in `hidden` count as absent. Raises ReleaseNeeded like `BlockExecution`. `observe` is
    given the state and the record of the last statement's subject, and must only read them. `refusals` has, by
    statement id, what a validator would refuse for reasons outside the state.
    """
    trial = _Trial(state, time_ms, height, hidden)
    before = trial.observe(statements[-1], observe) if observe else None
    predictions = [
        trial.predict(each, (refusals or {}).get(each.id), is_last=each is statements[-1]) for each in statements
    ]
    if observe and predictions[-1].outcome is Outcome.ACCEPTED:
        predictions[-1] = replace(predictions[-1], observed=(before, trial.observe(statements[-1], observe)))
    return predictions

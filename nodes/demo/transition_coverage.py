"""Measures which rows of the contracts' transition tables a run has covered, by replaying its log.

A row is counted separately for each target state: an incident that holds a movement differs from one that does not.
Deadlines are rows whose event nobody sends. Rejected statements cover no row.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any, Final

from comity._contracts.catalogue import CONTRACTS, default_versions
from comity._contracts.execute import BlockExecution, genesis_state
from comity._contracts.kernel.deadlines import due_at, first_deadline_s
from comity._contracts.kernel.machine import ABSENT, Contract, Machine
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.algorithms import PublicKey
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import BlockRecord, Genesis

DEADLINE_EVENT: Final = "(time passes)"
# The corridor's contracts and governance, in the versions of a new network.
COUNTED: Final = ("registry", "declaration", "escort", "governance")


@dataclass(frozen=True, slots=True, order=True)
class Transition:
    """One row of a contract's transition table, with the state that it led to."""

    contract: str
    state: str
    event: str
    to: str

    def __str__(self) -> str:
        return f"{self.contract}: {self.state} --{self.event}--> {self.to}"


# Rows that a short run with two authorities cannot cover, with the reasons.
UNREACHABLE_TRANSITIONS: Final = {
    Transition("governance", ABSENT, "propose", "approved"): "there is another authority, which has not approved yet",
    Transition("governance", "open", "approve", "open"): "there is no third authority whose approval is missing",
    Transition("governance", "open", DEADLINE_EVENT, "lapsed"): "the shortest time to lapse is an hour",
}


def reachable_transitions(versions: Mapping[str, int] | None = None) -> set[Transition]:
    """Return all rows that a run can cover, in the newest contract versions unless others are named."""
    known = {**default_versions(), **(versions or {})}
    return {row for name in COUNTED for row in _rows_of(CONTRACTS[name, known[name]])} - UNREACHABLE_TRANSITIONS.keys()


def _rows_of(contract: Contract) -> Iterator[Transition]:
    for machine in contract.machines:
        for (state, event), row in machine.transitions.items():
            for to in row.to:
                yield Transition(contract.name, state, event, to)
    if contract.deadlines is not None:
        for state, rule in contract.deadlines.rules.items():
            yield Transition(contract.name, state, DEADLINE_EVENT, rule.to)


def _machine_of(contract: Contract, event: str) -> Machine:
    return next(machine for machine in contract.machines if any(name == event for _, name in machine.transitions))


def _believe(statement: Statement, key: PublicKey) -> None:
    """Skip signature checks: the audit has done them."""


@dataclass(slots=True)
class TransitionCoverage:
    """Replays statements and records the transitions that they cover. `get` reads the resulting state."""

    state: dict[str, bytes]
    taken: set[Transition] = field(default_factory=set)
    codes: set[str] = field(default_factory=set)  # of incidents
    versions: Mapping[str, int] = field(default_factory=default_versions)  # of the contracts that the run began with

    @classmethod
    def from_genesis(cls, genesis: Genesis) -> TransitionCoverage:
        return cls(dict(genesis_state(genesis)), versions={**default_versions(), **genesis.contracts})

    def _counted(self, name: str) -> Contract:
        return CONTRACTS[name, self.versions[name]]

    def get(self, key: str) -> bytes | None:
        return self.state.get(key)

    def _write(self, changes: Mapping[str, bytes | None]) -> None:
        for key, value in changes.items():
            if value is None:
                self.state.pop(key, None)
            else:
                self.state[key] = value

    def begin(self, time_ms: int, height: int) -> None:
        """Start a block: record and fire the deadlines that are due."""
        before: dict[str, str] = {}
        contract: Any = self._counted("escort")
        due_s = first_deadline_s(working := WorkingSet(self))
        if due_s is not None and due_s * 1000 <= time_ms:
            hours = working.row("due") or ()
            for key in _due_keys(working, hours, time_ms):
                name, _, subject = key.partition("/")
                if name == contract.name:
                    before[subject] = contract.machines[0].state_of(contract.record.load(working, subject), {})
        execution = BlockExecution(self, time_ms, height)
        execution.begin()
        self._write(execution.changes)
        for subject, state in before.items():
            to = contract.machines[0].state_of(contract.record.load(WorkingSet(self), subject), {})
            self.taken.add(Transition(contract.name, state, DEADLINE_EVENT, to))

    def take(self, statement: Statement, time_ms: int, height: int) -> str:
        """Execute one statement and return its outcome's name."""
        self.begin(time_ms, height)
        name, _, event = statement.kind.partition(".")
        contract = self._counted(name) if name in COUNTED else None
        payload: Any = statement.payload
        before = None if contract is None else contract.record.load(WorkingSet(self), statement.sub)
        execution = BlockExecution(self, time_ms, height)
        outcome = execution.execute(statement, _believe)
        self._write(execution.changes)
        if outcome.accepted and contract is not None:
            state_of = _machine_of(contract, event).state_of
            came = ABSENT if before is None else str(state_of(before, payload))
            went = str(state_of(contract.record.load(WorkingSet(self), statement.sub), payload))
            self.taken.add(Transition(name, came, event, went))
            if statement.kind == "escort.incident":
                self.codes.add(str(payload["code"]))
        return outcome.fact

    def follow(self, entries: Iterable[Genesis | Statement | BlockRecord]) -> None:
        """Replay the log's entries after the genesis. Statements are buffered until their block's time is known."""
        block: list[Statement] = []
        for entry in entries:
            if isinstance(entry, Statement):
                block.append(entry)
            elif isinstance(entry, BlockRecord):
                self.begin(entry.time_ms, entry.height)
                for statement in block:
                    self.take(statement, entry.time_ms, entry.height)
                block = []

    def missing(self) -> list[Transition]:
        return sorted(reachable_transitions(self.versions) - self.taken)

    def as_report(self) -> dict[str, Any]:
        rows = reachable_transitions(self.versions)
        contracts = {}
        for name in COUNTED:
            of = {row for row in rows if row.contract == name}
            contracts[name] = {
                "rows": len(of),
                "used": len(of & self.taken),
                "not_used": [str(row) for row in sorted(of - self.taken)],
            }
        codes = self._counted("escort").codes
        incidents = {
            "codes": len(codes),
            "used": sorted(self.codes),
            "not_used": sorted(set(codes) - self.codes),
        }
        out_of_reach = {str(row): why for row, why in UNREACHABLE_TRANSITIONS.items()}
        return {"contracts": contracts, "incidents": incidents, "out_of_reach": out_of_reach}


def _due_keys(working: WorkingSet, hours: Iterable[int | str], time_ms: int) -> Iterator[str]:
    """Return the keys of all records that are due by the given time."""
    for hour in hours:
        for minute in working.row(f"due/{hour}") or ():
            for second in working.row(f"due/{hour}/{minute}") or ():
                due_s = int(hour) * 3600 + int(minute) * 60 + int(second)
                if due_s * 1000 <= time_ms:
                    yield from due_at(working, due_s)

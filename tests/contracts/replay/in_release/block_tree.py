"""Every candidate block for the corpus, as a tree of states, and which of them first showed some behaviour."""

import sys
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from block_runner import Input, Result, State, cbor, changed, difference, execute, run_block, run_genesis, statement_of

CONTRACTS_FOLDER = str(Path(execute.__file__).parent)
# The outcome of a statement on which its contract has raised an error.
EXECUTION_FAILED = 902
# The only such error that is known: a derived amount does not fit a record.
KNOWN_ERROR = "integer is out of range"


class RecordingError(Exception):
    """The release raises an error that nobody has explained. It is a bug, which a corpus must not hide."""


@dataclass(eq=False, slots=True)
class Step:
    """A genesis, a block, or a patch: a direct write to the state, as tests use to put a version in force."""

    day: str
    parent: Step | None
    state: State = field(repr=False)  # afterwards
    genesis: bytes | None = None
    patch: dict[str, bytes | None] | None = None
    time_ms: int = 0
    height: int = 0
    inputs: tuple[Input, ...] = ()
    result: Result | None = None
    is_novel: bool = False
    # Whether this step or an earlier one has written records that were made under other contract versions.
    has_foreign_records: bool = False

    def __post_init__(self) -> None:
        self.has_foreign_records |= self.parent is not None and self.parent.has_foreign_records

    def path(self) -> list[Step]:
        steps, step = [], self
        while step is not None:
            steps.append(step)
            step = step.parent
        return steps[::-1]


class Tracer:
    """Collects what a block exercises: each jump in the rules, each line of the kernel, and each table row."""

    def __init__(self) -> None:
        self.code: set[tuple] = set()
        self.rows: list[tuple] = []  # (contract, version, machine, state, event, outcome, subject)
        self._modes: dict[object, str] = {}

    def __call__(self, frame, _event, _argument):
        code = frame.f_code
        mode = self._modes.get(code) or self._modes.setdefault(code, self._mode_of(code))
        if mode == "skip":
            return None
        if mode == "row":
            return self._row
        frame.f_trace_lines, frame.f_trace_opcodes = mode == "line", mode == "opcode"
        add, function, last = self.code.add, id(code), -1

        def step(frame, _event, _argument):
            nonlocal last
            here = frame.f_lasti
            add((function, last, here))
            last = here
            return step

        return step

    @staticmethod
    def _mode_of(code) -> str:
        if not code.co_filename.startswith(CONTRACTS_FOLDER):
            return "skip"
        if code.co_name in ("_transact", "_fire"):
            return "row"
        is_kernel = "kernel" in code.co_filename or Path(code.co_filename).stem in ("schema", "identifiers", "execute")
        return "line" if is_kernel or "record" in Path(code.co_filename).stem else "opcode"

    def _row(self, frame, event, outcome):
        if event == "return" and (names := frame.f_locals).get("machine") is not None:
            contract, state = names["contract"], names.get("state")
            name, subject = (names["event"].name, names["statement"].sub) if "event" in names else ("deadline", "")
            self.rows.append((contract.name, contract.version, names["machine"].name, state, name, outcome, subject))
        return self._row


class BlockTree:
    def __init__(self) -> None:
        self.steps: list[Step] = []
        self.left_out: Counter[str] = Counter()  # by reason
        self.known_errors: list[Step] = []
        self.rows: set[tuple] = set()  # (contract, version, machine, state, event, outcome)
        self.places: dict[tuple, list[tuple[Step, str]]] = {}  # (contract, version, machine, state) -> block, subject
        self._code: dict[tuple, set[tuple]] = {}
        self._states: dict[int, Step] = {}
        self._blocks: dict[tuple, Step | None] = {}
        self._tracer = Tracer()

    def _add(self, step: Step) -> Step:
        self.steps.append(step)
        self._states.setdefault(hash(frozenset(step.state.items())), step)
        return step

    def genesis(self, day: str, encoded: bytes) -> Step | None:
        try:
            return self._add(Step(day, None, run_genesis(encoded), genesis=encoded))
        except Exception as error:
            if not _needs_other_release(error):
                raise RecordingError(f"{day}: its genesis raises {error!r}") from error
            self.left_out["a contract version that only a test has"] += 1
            return None

    def reach(self, day: str, state: State, near: list[Step], *, has_foreign_records: bool = False) -> Step:
        """Return a step that ends in this state. If there is none, patch the most similar of `near`."""
        if known := self._states.get(hash(frozenset(state.items()))):
            return known
        parent = min(near, key=lambda step: len(step.state.items() ^ state.items()))
        patch = difference(parent.state, state)
        return self._add(Step(day, parent, state, patch=patch, has_foreign_records=has_foreign_records))

    def block(self, day: str, parent: Step, time_ms: int, height: int, inputs: tuple[Input, ...]) -> Step | None:
        """Execute a block. Return None if no ledger could have its state. Raises RecordingError for any other error."""
        key = (id(parent), time_ms, height, inputs)
        if key not in self._blocks:
            self._blocks[key] = self._execute(day, parent, time_ms, height, inputs)
        return self._blocks[key]

    def _execute(self, day, parent, time_ms, height, inputs) -> Step | None:
        tracer = self._tracer
        tracer.code, tracer.rows = set(), []
        sys.settrace(tracer)
        try:
            result, changes = run_block(parent.state, time_ms, height, list(inputs))
        except Exception as error:
            if _needs_other_release(error):
                self.left_out["a contract version that only a test has"] += 1
            elif parent.has_foreign_records and _has_contradictory_deadlines(parent.state, error):
                self.left_out["an earlier corpus writes a record that contradicts the new versions' deadlines"] += 1
            else:
                raise RecordingError(f"{day}: block {height} raises {error!r}") from error
            return None
        finally:
            sys.settrace(None)
        step = Step(day, parent, changed(parent.state, changes), None, None, time_ms, height, inputs, result)
        # Versions share functions, so the same code counts anew under each version.
        contract = inputs[0].kind.partition(".")[0] if inputs else "escort"
        seen = self._code.setdefault((contract, parent.state.get(f"contract/{contract}")), set())
        rows = {row[:-1] for row in tracer.rows}
        step.is_novel = not (tracer.code <= seen and rows <= self.rows)
        if EXECUTION_FAILED in result.outcomes:
            self._note_known_error(step)
        seen |= tracer.code
        self.rows |= rows
        for row in tracer.rows:
            self.places.setdefault(row[:4], []).append((step, row[-1]))
        if changes:
            return self._add(step)
        self.steps.append(step)
        return step

    def _note_known_error(self, step: Step) -> None:
        """Keep a block in which a contract raises the known error, because its version must do so for ever."""
        for given, error in _statement_errors(step):
            if not str(error).startswith(KNOWN_ERROR):
                raise RecordingError(f"{step.day}: {given.kind} is rejected, because it raises {error!r}") from error
        self.known_errors.append(step)
        step.is_novel = True


def _statement_errors(step: Step) -> Iterator[tuple[Input, Exception | None]]:
    """Yield each failed statement of a block with its error, which a plain execution raises instead of rejecting it."""
    accepted = []
    for given, outcome in zip(step.inputs, step.result.outcomes, strict=True):
        if outcome == 0:
            accepted.append(given)
        elif outcome == EXECUTION_FAILED:
            execution = execute.BlockExecution(step.parent.state, step.time_ms, step.height)
            try:
                for each in (*accepted, given):
                    execution.execute(statement_of(each, step.time_ms), lambda *_: None)
                execution.fits(execution.changes)
            except Exception as error:
                yield given, error
            else:
                yield given, None


def _needs_other_release(error: Exception) -> bool:
    return type(error).__name__ == "ReleaseNeeded"


def _has_contradictory_deadlines(state: State, error: Exception) -> bool:
    """Return whether the index of deadlines names a record that is not due then, or a row that it does not have."""
    if type(error).__name__ == "ContractBug" and "does not match the record" in str(error):
        return True
    # The rows `due`, `due/HOUR` and `due/HOUR/MINUTE` each list the rows below them.
    lists = (key for key in state if key.partition("/")[0] == "due" and key.count("/") < 3)
    return any(f"{key}/{each}" not in state for key in lists for each in cbor.decode(state[key]))

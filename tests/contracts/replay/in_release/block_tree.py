"""Every candidate block for the corpus, as a tree of states, and which of them first showed some behaviour."""

from __future__ import annotations

import sys
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

from block_runner import Input, Result, State, changed, difference, execute, run_block, run_genesis

CONTRACTS_FOLDER = str(Path(execute.__file__).parent)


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
        self.failures: Counter[str] = Counter()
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
        except Exception as error:  # valid only under a test's patches
            self.failures[type(error).__name__] += 1
            return None

    def reach(self, day: str, state: State, near: list[Step]) -> Step:
        """Return a step that ends in this state. If there is none, patch the most similar of `near`."""
        if known := self._states.get(hash(frozenset(state.items()))):
            return known
        parent = min(near, key=lambda step: len(step.state.items() ^ state.items()))
        return self._add(Step(day, parent, state, patch=difference(parent.state, state)))

    def block(self, day: str, parent: Step, time_ms: int, height: int, inputs: tuple[Input, ...]) -> Step | None:
        """Execute a block. Return None if the release raises an exception, which leaves nothing to compare."""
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
            self.failures[f"{type(error).__name__}: {str(error)[:60]}"] += 1
            return None
        finally:
            sys.settrace(None)
        step = Step(day, parent, changed(parent.state, changes), None, None, time_ms, height, inputs, result)
        # Versions share functions, so the same code counts anew under each version.
        contract = inputs[0].kind.partition(".")[0] if inputs else "escort"
        seen = self._code.setdefault((contract, parent.state.get(f"contract/{contract}")), set())
        rows = {row[:-1] for row in tracer.rows}
        step.is_novel = not (tracer.code <= seen and rows <= self.rows)
        seen |= tracer.code
        self.rows |= rows
        for row in tracer.rows:
            self.places.setdefault(row[:4], []).append((step, row[-1]))
        if changes:
            return self._add(step)
        self.steps.append(step)
        return step

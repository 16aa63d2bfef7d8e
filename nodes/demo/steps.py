"""Records each step of a run with its result and duration. These results alone decide the exit status."""

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass


class CheckFailed(Exception):
    """One of the demo's checks failed."""


class StepFailed(Exception):
    """A demo step failed; the cause is chained."""

    def __init__(self, step: Step) -> None:
        super().__init__(f"{step.name}: {step.detail}")
        self.step = step


@dataclass(slots=True)
class Step:
    """One checked step of a run. `name` is a stable identifier; `title` and `detail` are for people.

    A step that sets `summary` ends a stage: without `--verbose`, that is the one line for all steps of the stage.
    """

    name: str
    title: str
    ok: bool = False
    detail: str = ""
    seconds: float = 0.0
    summary: str = ""

    def as_report(self) -> dict[str, object]:
        return {
            "name": self.name,
            "title": self.title,
            "ok": self.ok,
            "detail": self.detail,
            "seconds": round(self.seconds, 3),
        }


class StepRecorder:
    """Records the steps of a run and notifies the display."""

    def __init__(self, changed: Callable[[Step], None], clock: Callable[[], float] = time.monotonic) -> None:
        self._changed = changed
        self._clock = clock
        self.taken: list[Step] = []

    @contextmanager
    def step(self, name: str, title: str) -> Iterator[Step]:
        """Run the `with` body as one step, which passes unless the body raises."""
        step = Step(name, title)
        self.taken.append(step)
        begin = self._clock()
        self._changed(step)
        try:
            yield step
        except BaseException as error:
            step.seconds = self._clock() - begin
            failed = isinstance(error, Exception)
            step.detail = (str(error) or type(error).__name__) if failed else "interrupted"
            self._changed(step)
            if failed:
                raise StepFailed(step) from error
            raise
        step.seconds = self._clock() - begin
        step.ok = True
        self._changed(step)

    @property
    def held(self) -> bool:
        return bool(self.taken) and all(step.ok for step in self.taken)


def require(holds: bool, otherwise: str) -> None:
    """Raise CheckFailed unless the condition is true."""
    if not holds:
        raise CheckFailed(otherwise)


def format_count(number: int, word: str) -> str:
    """Format a count with its noun: `1 truck`, `2 trucks`."""
    return f"{number} {word}" if number == 1 else f"{number} {word}s"

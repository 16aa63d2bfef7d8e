"""Soak testing: runs many seeds, records each failure without stopping, and ends with a tally.

The tally is saved periodically, so an interrupted run keeps its figures. A failing seed can be retried at another
commit, because a random seed may hit a fault that is older than the change under test.
"""

import collections
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ProcessPoolExecutor
from concurrent.futures.process import BrokenProcessPool
from dataclasses import asdict, dataclass, field
from datetime import UTC, datetime
from itertools import count, islice
from multiprocessing import get_context
from pathlib import Path
from typing import Any

import click

from tests.simulation.simulation import SimulationResult, simulate
from tests.simulation.world import MS, S, Violation

TRACE_LINES_SHOWN = 60
IN_FLIGHT = 4
SHORT_US = 2 * S
PROGRESS_S = 30.0
BASE_TIMEOUT_S = 300


def commit(reference: str = "HEAD") -> str:
    command = ["git", "rev-parse", "--verify", "--quiet", "--short", f"{reference}^{{commit}}"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return done.stdout.strip() or "unknown"


def files_of_a_run() -> list[Path]:
    """What of the product a simulated validator consists of: seeds that held say nothing of the rest."""
    modules = [module for name, module in sys.modules.items() if name.partition(".")[0] == "comity"]
    return sorted(Path(module.__file__).resolve() for module in modules if module.__file__ is not None)


def validators_have_changed(since: str) -> bool:
    """Whether those that would run now, committed or not, are others than those of an earlier commit."""
    command = ["git", "diff", "--quiet", since, "--", *map(str, files_of_a_run())]
    return subprocess.run(command, capture_output=True, check=False).returncode != 0


@dataclass(frozen=True)
class Choice:
    """The settings that are fixed for every run instead of drawn from its seed."""

    short: bool = False
    season: str | None = None
    round_trip_ms: int | None = None
    production: bool = False

    def options(self) -> dict[str, Any]:
        return {
            "trouble_us": SHORT_US if self.short else None,
            "season": self.season,
            "at_work": True,
            "slow_links": True,
            "production_every": 1 if self.production else 3,
            "round_trip_us": self.round_trip_ms * MS if self.round_trip_ms else None,
        }

    def __str__(self) -> str:
        variables = {"SHORT": int(self.short), "SEASON": self.season, "ROUND_TRIP_MS": self.round_trip_ms}
        variables["PRODUCTION"] = int(self.production)
        return "".join(f" {name}={value}" for name, value in variables.items() if value)


def show(result: SimulationResult, choice: Choice) -> None:
    for line in result.trace[-TRACE_LINES_SHOWN:]:
        click.echo(f"  {line}")
    click.echo(f"seed {result.seed} FAILED: {result.violation}")
    click.echo(f"again: make simulate SEED={result.seed}{choice}    (commit {commit()})")


@dataclass(frozen=True)
class Failure:
    seed: int
    invariant: str
    detail: str
    again: str


@dataclass
class Tally:
    """The results of a soak test. `first` is its first seed, and `next` the seed at which to continue."""

    commit: str
    first: int
    next: int = 0
    seeds: int = 0
    steps: int = 0
    blocks: int = 0
    answers: int = 0
    simulated_s: float = 0.0
    processor_s: float = 0.0
    took_s: float = 0.0
    failures: list[Failure] = field(default_factory=list)
    shapes: collections.Counter[str] = field(default_factory=collections.Counter)
    seasons: collections.Counter[str] = field(default_factory=collections.Counter)
    faults: collections.Counter[str] = field(default_factory=collections.Counter)
    accepted: collections.Counter[str] = field(default_factory=collections.Counter)
    started_s: float = field(default_factory=time.monotonic)
    # What was chosen for all of its seeds, as `Choice` says it.
    choice: str = ""

    def add(self, result: SimulationResult, processor_s: float, choice: Choice) -> None:
        self.seeds += 1
        self.next = max(self.next, result.seed + 1)
        self.steps += result.steps
        self.blocks += result.blocks
        self.answers += result.answers
        self.simulated_s += result.virtual_us / S
        self.processor_s += processor_s
        self.shapes[result.shape] += 1
        self.seasons[result.season or "none"] += 1
        self.faults.update(result.faults)
        self.accepted.update(result.accepted)
        self.took_s = time.monotonic() - self.started_s
        if result.violation is not None:
            again = f"make simulate SEED={result.seed}{choice}"
            self.failures.append(Failure(result.seed, result.violation.invariant, result.violation.detail, again))

    def as_json(self) -> str:
        found = {key: value for key, value in vars(self).items() if key != "started_s"}
        found["failures"] = [asdict(each) for each in self.failures]
        return json.dumps(found, indent=2, sort_keys=True) + "\n"

    @classmethod
    def read(cls, path: Path, choice: Choice) -> Tally:
        """An earlier one, to be gone on with. Raises ValueError if its seeds ran on other validators than these, or
        otherwise than those that are to come.
        """
        found = json.loads(path.read_text())
        if found.get("choice", "") != str(choice):
            raise ValueError("its seeds ran with another season, link or length")
        if validators_have_changed(found["commit"]):
            raise ValueError(f"validators have changed since {found['commit']}: its seeds say nothing of these")
        counters = {name: collections.Counter(found.pop(name)) for name in ("shapes", "seasons", "faults", "accepted")}
        failures = [Failure(**each) for each in found.pop("failures")]
        started_s = time.monotonic() - found["took_s"]
        return cls(**{**found, "commit": commit()}, **counters, failures=failures, started_s=started_s)

    def write(self, path: Path) -> None:
        """Whole or not at all: it is written while the night goes on."""
        path.parent.mkdir(parents=True, exist_ok=True)
        beside = path.with_name(f"{path.name}.new")
        beside.write_text(self.as_json())
        beside.replace(path)

    def in_words(self) -> str:
        """For the page that has the figures of the last one."""
        seeds = max(self.seeds, 1)
        held = f"{len(self.failures)} failed" if self.failures else "every invariant held"
        kinds = ", ".join(f"{times:,} {kind}" for kind, times in sorted(self.seasons.items()) if kind != "none")
        text = (
            f"Commit {self.commit}, {datetime.now(UTC).date()}: {self.seeds:,} fresh seeds from {self.first}, {held}. "
            f"{self.took_s / 60:.0f} minutes, {self.processor_s / seeds:.2f} processor seconds a seed, "
            f"{self.simulated_s / 3600:.2f} simulated hours, {self.steps:,} steps, {self.blocks:,} blocks, "
            f"{self.answers:,} acknowledgements, {sum(self.faults.values()):,} faults of {len(self.faults)} kinds, "
            f"{len(self.shapes)} shapes of the network. Seeds with a season: {kinds or 'none'}."
        )
        failed = [f"- `{each.again}`: {each.invariant}" for each in self.failures]
        return "\n".join([text, *(["", *failed] if failed else [])])

    def progress(self) -> str:
        rate = self.seeds / self.took_s * 3600 if self.took_s else 0.0
        return f"{self.seeds} seeds, {len(self.failures)} failed, {rate:.0f} an hour; next {self.next}"

    def lines(self) -> list[str]:
        took_s, seeds = max(self.took_s, 0.001), max(self.seeds, 1)
        lines = [
            f"{self.seeds} seeds, {self.simulated_s / 3600:.2f} simulated hours, {self.steps} steps, "
            f"{self.blocks} blocks executed, {self.answers} acknowledgements checked",
            f"{took_s:.0f} s, {self.seeds / took_s:.2f} seeds/s, {self.steps / took_s:.0f} steps/s, "
            f"{self.processor_s / seeds:.2f} processor seconds a seed",
        ]
        counters = {"shapes": self.shapes, "seasons": self.seasons, "faults": self.faults, "accepted": self.accepted}
        for name, counter in counters.items():
            lines += [f"{name}:", *(f"  {kind:38} {times}" for kind, times in sorted(counter.items()))]
        return lines + [f"failed: {each.invariant}: {each.again}" for each in self.failures]


def run_one(seed: int, choice: Choice) -> tuple[SimulationResult, float]:
    """In a process of the pool. A fault of the simulator itself is a failure of its seed, and ends nothing."""
    before_s = time.process_time()
    try:
        result = simulate(seed, **choice.options())
    except Exception as error:
        result = _without_a_run(seed, f"{error!r}")
    return result, time.process_time() - before_s


def _without_a_run(seed: int, why: str) -> SimulationResult:
    return SimulationResult(seed, "", 0, 0, 0, 0, {}, Violation("the simulator runs", why), [])


def _leave_signals_to_the_parent() -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    signal.signal(signal.SIGTERM, signal.SIG_DFL)


def try_again(tally: Tally, choice: Choice) -> None:
    """Of the failures of an earlier night, keep those that still are: validators are the same, the judge may not be."""
    for failure in list(tally.failures):
        result, _ = run_one(failure.seed, choice)
        if result.violation is None:
            tally.failures.remove(failure)
            click.echo(f"seed {failure.seed} holds now: {failure.invariant} was the judge's mistake")


class _Pool:
    """Worker processes that run seeds. If a worker dies, only its current seed is affected."""

    def __init__(self, processes: int, choice: Choice) -> None:
        self._processes, self._choice = processes, choice
        self._running: collections.deque[tuple[int, Future[tuple[SimulationResult, float]]]] = collections.deque()
        self._start()

    def _start(self) -> None:
        self._pool = ProcessPoolExecutor(self._processes, get_context("fork"), initializer=_leave_signals_to_the_parent)

    def put(self, seed: int) -> None:
        self._running.append((seed, self._pool.submit(run_one, seed, self._choice)))

    def __len__(self) -> int:
        return len(self._running)

    def take(self) -> tuple[SimulationResult, float]:
        """The result of the seed that was put first."""
        seed, future = self._running.popleft()
        try:
            return future.result()
        except BrokenProcessPool:
            # Nobody knows whose process it was: the oldest runs again alone, and all others after it.
            self._pool.shutdown(wait=True, cancel_futures=True)
            self._start()
            waiting, self._running = [each for each, _ in self._running], collections.deque()
            try:
                return self._pool.submit(run_one, seed, self._choice).result()
            except BrokenProcessPool:
                self._start()
                return _without_a_run(seed, "its process ended"), 0.0
            finally:
                for each in waiting:
                    self.put(each)

    def close(self) -> None:
        self._pool.shutdown(wait=True, cancel_futures=True)


def soak(
    first: int,
    number: int | None,
    minutes: float | None,
    processes: int,
    choice: Choice,
    *,
    path: Path | None = None,
    progress: Callable[[str], None] = lambda _: None,
    before: Tally | None = None,
) -> tuple[Tally, bool]:
    """Run seeds from `first` on, so many or for so long, and add them to the tally `before`, if there is one. Also
    returns whether it was interrupted.
    """
    tally = Tally(commit(), first, first, choice=str(choice)) if before is None else before
    end_s = time.monotonic() + minutes * 60 if minutes is not None else None
    seeds: Iterator[int] = count(first) if number is None else iter(range(first, first + number))
    said_s, interrupted = time.monotonic(), False
    pool = _Pool(processes, choice)
    handler = signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        for seed in islice(seeds, processes * IN_FLIGHT):
            pool.put(seed)
        while len(pool):
            result, processor_s = pool.take()
            tally.add(result, processor_s, choice)
            if result.violation is not None:
                show(result, choice)
            # With an end to the time, what has begun is finished; how many that were, the tally says.
            if end_s is None or time.monotonic() < end_s:
                for seed in islice(seeds, 1):
                    pool.put(seed)
            if time.monotonic() - said_s > PROGRESS_S:
                said_s = time.monotonic()
                progress(tally.progress())
                if path is not None:
                    tally.write(path)
    except KeyboardInterrupt:
        interrupted = True
    finally:
        signal.signal(signal.SIGTERM, handler)
        pool.close()
    if path is not None:
        tally.write(path)
    return tally, interrupted


def fails_at(base: str, failure: Failure, choice: Choice) -> bool | None:
    """Whether a seed fails at another commit too; None where that commit is not here, or cannot run it."""
    if commit(base) == "unknown":
        return None
    with tempfile.TemporaryDirectory(prefix="comity-base-") as folder:
        archive = subprocess.run(["git", "archive", base], capture_output=True, check=False)
        if subprocess.run(["tar", "x", "-C", folder], input=archive.stdout, check=False).returncode != 0:
            return None
        command = [sys.executable, "-m", "tests.simulation", "--seed", str(failure.seed)]
        command += ["--short"] if choice.short else []
        command += ["--production"] if choice.production else []
        command += ["--season", choice.season] if choice.season else []
        command += ["--round-trip-ms", str(choice.round_trip_ms)] if choice.round_trip_ms else []
        environment = os.environ | {"PYTHONPATH": folder}
        try:
            done = subprocess.run(
                command,
                cwd=folder,
                env=environment,
                capture_output=True,
                text=True,
                timeout=BASE_TIMEOUT_S,
                check=False,
            )
        except subprocess.TimeoutExpired:
            return None
    if f"seed {failure.seed} FAILED" in done.stdout:
        return True
    return False if done.returncode == 0 else None


def of_this_change(tally: Tally, base: str | None, choice: Choice) -> list[Failure]:
    """The failures that the base does not have. Says of each what became of it there."""
    found = []
    for failure in tally.failures:
        there = fails_at(base, failure, choice) if base is not None else None
        if base is not None:
            words = {True: "fails there too", False: "holds there", None: "could not be tried there"}[there]
            click.echo(f"seed {failure.seed} at {base}: {words}")
        if not there:
            found.append(failure)
    return found

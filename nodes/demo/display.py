"""Shows a run in one of three ways: a live table on a terminal, plain lines elsewhere, and nothing for programs."""

import time
from typing import Protocol

from rich.console import Console, Group
from rich.live import Live
from rich.table import Table
from rich.text import Text

from comity._nodes.demo.dashboard import Dashboard
from comity._nodes.demo.steps import Step
from comity._nodes.demo.summary import StageLines

LIVE_REFRESHES_PER_S = 4
PLAIN_LINE_EVERY_S = 2.0
STEPS_SHOWN = 14
TRUCKS_SHOWN = 24


class Display(Protocol):
    """Shows a run's progress. It is notified when a step starts or ends, and when the dashboard changes."""

    def __enter__(self) -> Display: ...

    def __exit__(self, *exception: object) -> None: ...

    def step(self, step: Step) -> None: ...

    def refresh(self) -> None: ...


class SilentDisplay:
    """A display that prints nothing, for `--json`."""

    def __enter__(self) -> SilentDisplay:
        return self

    def __exit__(self, *exception: object) -> None:
        return None

    def step(self, step: Step) -> None:
        return None

    def refresh(self) -> None:
        return None


def step_line(step: Step) -> str:
    """Format a finished step as one line."""
    return f"{'ok  ' if step.ok else 'FAIL'} {step.seconds:6.1f} s  {step.title}: {step.detail}"


class PlainDisplay:
    """A display for pipes and log files: one line per step, and one every two seconds while trucks drive."""

    def __init__(self, board: Dashboard, console: Console) -> None:
        self._board = board
        self._console = console
        self._last_line_s = 0.0
        self._begun: set[int] = set()

    def __enter__(self) -> PlainDisplay:
        self._print(self._board.title)
        return self

    def __exit__(self, *exception: object) -> None:
        return None

    def _print(self, line: str) -> None:
        self._console.print(line, markup=False, highlight=False, soft_wrap=True)

    def step(self, step: Step) -> None:
        if id(step) in self._begun:
            self._print(step_line(step))
            return
        self._begun.add(id(step))
        self._print(f"...            {step.title}")

    def refresh(self) -> None:
        now_s = time.monotonic()
        board = self._board
        if not board.trucks or now_s - self._last_line_s < PLAIN_LINE_EVERY_S:
            return
        self._last_line_s = now_s
        done = sum(truck.done for truck in board.trucks.values())
        health = ", ".join(f"{line.name} {line.reachable}/{line.validators}" for line in board.authorities.values())
        self._print(
            f"               trucks done {done}/{len(board.trucks)}, statements signed {board.signed}, "
            f"final {board.final}, rejected {board.rejected}, waiting {board.waiting}, "
            f"sent again {board.resent}; log {board.size}, "
            f"final {board.final_size}; validators {health}" + (f"; {board.state}" if board.state else "")
        )


class _StageDisplay(PlainDisplay):
    """A display for pipes and log files without `--verbose`: one line per stage or failed step."""

    def __init__(self, board: Dashboard, console: Console) -> None:
        super().__init__(board, console)
        self._stages = StageLines()

    def step(self, step: Step) -> None:
        if line := self._stages.line_after(step):
            self._print(line)

    def refresh(self) -> None:
        return None


class LiveDisplay:
    """A terminal display that redraws steps, trucks and authorities in place, and lists the steps or stages at the
    end.
    """

    def __init__(self, board: Dashboard, console: Console, verbose: bool = True) -> None:
        self._board = board
        self._verbose = verbose
        self._steps: list[Step] = []
        # No refresh thread: it would read the dashboard while the run changes it.
        self._live = Live(console=console, auto_refresh=False, transient=True)
        self._last_drawn_s = 0.0

    def __enter__(self) -> LiveDisplay:
        self._live.__enter__()
        return self

    def __exit__(self, *exception: object) -> None:
        self._live.__exit__(None, None, None)
        lines = map(step_line if self._verbose else StageLines().line_after, self._steps)
        for line in (self._board.title, *filter(None, lines)):
            self._live.console.print(line, markup=False, highlight=False)

    def step(self, step: Step) -> None:
        if not any(known is step for known in self._steps):
            self._steps.append(step)
        self._draw()

    def refresh(self) -> None:
        if time.monotonic() - self._last_drawn_s >= 1 / LIVE_REFRESHES_PER_S:
            self._draw()

    def _draw(self) -> None:
        self._last_drawn_s = time.monotonic()
        self._live.update(
            Group(
                Text(self._board.title, style="bold"),
                self._steps_table(),
                self._authorities_table(),
                self._trucks_table(),
            ),
            refresh=True,
        )

    def _steps_table(self) -> Table:
        table = Table(box=None, show_header=False, padding=(0, 1))
        for step in self._steps[-STEPS_SHOWN:]:
            running = not step.ok and not step.detail
            mark = Text("…", "yellow") if running else Text("✓", "green") if step.ok else Text("✗", "bold red")
            seconds = "" if running else f"{step.seconds:.1f} s"
            table.add_row(mark, Text(step.title), Text(step.detail, "dim"), Text(seconds, "dim"))
        return table

    def _authorities_table(self) -> Table:
        board = self._board
        lag = f"{board.final_lag_ms} ms" if board.final_lag_ms < 10_000 else f"{board.final_lag_ms // 1000} s"
        table = Table(
            title=f"log {board.size}, final {board.final_size}, finality lag {lag}; "
            f"signed {board.signed}, final {board.final}, rejected {board.rejected}, waiting {board.waiting}, "
            f"sent again {board.resent}",
            title_justify="left",
            title_style="",
            box=None,
        )
        for heading in ("authority", "validators", "cosigned to", ""):
            table.add_column(heading, header_style="dim")
        for line in board.authorities.values():
            style = "green" if line.reachable == line.validators else "red" if line.reachable == 0 else "yellow"
            table.add_row(
                line.name,
                Text(f"{line.reachable}/{line.validators}", style),
                str(line.last_cosigned_size),
                Text(line.remark, "red"),
            )
        return table

    def _trucks_table(self) -> Table:
        table = Table(box=None)
        for heading in ("truck", "movement", "direction", "stands", "final", "waiting", ""):
            table.add_column(heading, header_style="dim")
        lines = list(self._board.trucks.values())
        # If the trucks do not all fit, prefer those that are travelling.
        lines.sort(key=lambda line: line.done)
        for line in lines[:TRUCKS_SHOWN]:
            table.add_row(
                line.truck,
                line.mrn,
                line.direction,
                Text(line.where, "green" if line.done else ""),
                f"{line.final}/{line.planned}",
                Text(str(line.waiting) if line.waiting else "", "yellow"),
                Text(line.remark, "magenta"),
            )
        if len(lines) > TRUCKS_SHOWN:
            table.add_row(f"and {len(lines) - TRUCKS_SHOWN} more", "", "", "", "", "", "")
        return table


def choose_display(board: Dashboard, console: Console, silent: bool, verbose: bool = True) -> Display:
    if silent:
        return SilentDisplay()
    if console.is_terminal:
        return LiveDisplay(board, console, verbose)
    return PlainDisplay(board, console) if verbose else _StageDisplay(board, console)

"""Shared code of the commands: reading options, showing progress, and exiting with an error.

Nothing here uses a network. The light install is enough.
"""

import datetime
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, NoReturn

import click

from comity._api.runtime.input_files import read_small_file
from comity._api.runtime.progress import Feedback
from comity._api.runtime.trust_files import has_advice, stale_policy_hint
from comity._nodes.exit_status import EXIT_USAGE
from comity._nodes.terminal import unfiltered

if TYPE_CHECKING:
    pass

PROGRESS_S = 2.0
# The failures that an outdated policy file can cause.
MISSING_SIGNER_CODES = ("quorum_not_met", "log_signature_missing")
PLAIN_PROGRESS_S = 10.0
STATEMENT_SUFFIX = ".cose"


class _Date(click.ParamType[datetime.datetime]):
    """A date parameter in ISO 8601 form. Other forms are ambiguous, and get an error with an example."""

    def __init__(self, name: str, form: str, example: str) -> None:
        self.name = name
        self._form = form
        self._example = example

    def get_metavar(self, param: click.Parameter, ctx: click.Context) -> str:
        return self._form.replace("%Y", "YYYY").replace("%m", "MM").replace("%d", "DD")

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> datetime.datetime:
        if isinstance(value, datetime.datetime):
            return value
        try:
            return datetime.datetime.strptime(value, self._form)
        except ValueError:
            self.fail(f"expected a {self.name} such as {self._example}, got {value[:40]!r}", param, ctx)


DAY = _Date("day", "%Y-%m-%d", "2026-11-22")
MONTH = _Date("month", "%Y-%m", "2026-11")


def read_scanned(path: Path) -> bytes:
    """Read a file to verify, which may be text typed by a QR code scanner.

    If the scanner used the wrong keyboard layout, exit with a usage error: that does not make the pass invalid.
    """
    from comity._contracts.proofs.pass_code import WrongKeyboardLayout, check_keyboard

    data = read_small_file(path)
    try:
        check_keyboard(data)
    except WrongKeyboardLayout as error:
        stop(f"{path}: nothing was checked: {error.args[0]}", EXIT_USAGE)
    return data


def canonical_identifier(parse: Callable[[str], object], text: str, what: str) -> str:
    """Return the canonical form of an identifier that a user typed. Exit with an error if it is invalid."""
    from comity._contracts.kernel.identifiers import IdentifierError
    from comity._contracts.kernel.identify import normalise_identifier
    from comity._contracts.kernel.plates import parse_any_vehicle
    from comity._contracts.kernel.typed_plates import typed_vehicle

    try:
        return typed_vehicle(text) if parse is parse_any_vehicle else normalise_identifier(parse, text)
    except IdentifierError as error:
        stop(f"{what}: {error}", EXIT_USAGE)


def policy_option[F: Callable[..., Any]](command: F) -> F:
    """Add the required option `--policy`."""
    return click.option(
        "--policy",
        "--trust",
        "policy_path",
        required=True,
        type=click.Path(path_type=Path, dir_okay=False),
        help="Your trust file (comity trust), or a plain policy file.",
    )(command)


def genesis_option[F: Callable[..., Any]](command: F) -> F:
    """Add `--genesis`, with which an old plain policy file can follow later changes of validators."""
    return click.option(
        "--genesis",
        "genesis_path",
        type=click.Path(path_type=Path, dir_okay=False),
        help="The network's genesis.cbor, from the same trusted source as the policy. With it, the command accepts "
        "validators that joined later.",
    )(command)


@contextmanager
def progress_bar(what: str) -> Iterator[Callable[[int, int], None]]:
    """Yield a callback (done, total) that shows progress: a bar on a terminal, otherwise an occasional line.

    Progress goes to standard error, so that standard output has only the command's result.
    """
    if not sys.stderr.isatty():
        yield _PlainProgress(what)
        return
    from rich.console import Console
    from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn, TimeRemainingColumn

    rate = TextColumn("{task.fields[rate]}")
    columns = (TextColumn(what), BarColumn(), MofNCompleteColumn(), rate, TimeRemainingColumn())
    with Progress(*columns, console=Console(file=unfiltered(sys.stderr)), transient=True) as progress:
        task = progress.add_task(what, total=None, rate="")
        started_s, first = time.monotonic(), -1

        def show(done: int, total: int) -> None:
            nonlocal first
            first = done if first < 0 else first
            took_s = time.monotonic() - started_s
            rate = f"{(done - first) / took_s:,.0f}/s" if took_s > 1 else ""
            progress.update(task, completed=done, total=total, rate=rate)

        yield show


TERMINAL = Feedback(partial(click.echo, err=True), progress_bar)


class _PlainProgress:
    """Prints a progress line every ten seconds, for log files."""

    def __init__(self, what: str) -> None:
        self._what = what
        self._started_s = self._shown_s = time.monotonic()
        self._first = -1

    def __call__(self, done: int, total: int) -> None:
        # Exclude from the rate the work that an earlier run has done.
        self._first = done if self._first < 0 else self._first
        now_s = time.monotonic()
        if now_s - self._shown_s < PLAIN_PROGRESS_S:
            return
        self._shown_s = now_s
        rate = (done - self._first) / (now_s - self._started_s)
        left = f", {(total - done) / rate:.0f} s left" if rate else ""
        click.echo(f"{self._what}: {done} of {total}, {rate:.0f}/s{left}", err=True)


@contextmanager
def progress_count(what: str) -> Iterator[Callable[[int], None]]:
    """Yield a callback that shows a running count every two seconds, on a terminal only."""
    shown_s = time.monotonic()

    def show(done: int) -> None:
        nonlocal shown_s
        if sys.stderr.isatty() and time.monotonic() - shown_s >= PROGRESS_S:
            shown_s = time.monotonic()
            click.echo(f"\r{done} {what}", file=unfiltered(sys.stderr), nl=False)

    yield show


majority_option = click.option(
    "--majority/--any-validator",
    default=True,
    show_default=True,
    help="Require more than half of each authority's validators, or only one. Only a ledger whose validators do not "
    "require a majority needs --any-validator.",
)


def stop(message: str, status: int) -> NoReturn:
    """Print an error and exit with `status`. Add advice if the error suggests an outdated policy file."""
    if any(code in message for code in MISSING_SIGNER_CODES) and not has_advice(message):
        message = f"{message}. {stale_policy_hint('the policy file')}"
    click.echo(f"error: {message}", err=True)
    raise SystemExit(status)

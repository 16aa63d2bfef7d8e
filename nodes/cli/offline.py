"""What the offline commands share: reading files, policies and archives, showing progress, ending with an exit status.

Does not: use a network or a server. The light install is enough.
"""

from __future__ import annotations

import datetime
import stat
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any, NoReturn, TypeVar

import click

from comity.nodes.exit_status import EXIT_DOES_NOT_HOLD, EXIT_MISUSE, EXIT_UNAVAILABLE
from comity.nodes.terminal import unfiltered

if TYPE_CHECKING:
    from comity.ledger.tlog.checkpoint import Checkpoint

# Read no more than this of a file that should be small: the files are somebody else's.
MAX_SMALL_FILE_BYTES = 4 * 1024 * 1024
PROGRESS_S = 2.0
PLAIN_PROGRESS_S = 10.0
STATEMENT_SUFFIX = ".cose"

# From 2000 to 2100: whoever counts seconds where milliseconds are expected would mean January 1970.
SECONDS_OF_THIS_CENTURY = (946_684_800, 4_102_444_800)

F = TypeVar("F", bound=Callable[..., Any])


class _Date(click.ParamType[datetime.datetime]):
    """A date in the one form that is not read in two ways; whoever writes it otherwise is told this one."""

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
            self.fail(f"expected a {self.name} as {self._example}, got {value[:40]!r}", param, ctx)


DAY = _Date("day", "%Y-%m-%d", "2026-11-22")
MONTH = _Date("month", "%Y-%m", "2026-11")


def read_small_file(path: Path, most_bytes: int = MAX_SMALL_FILE_BYTES) -> bytes:
    """The bytes of a file that is not allowed to be large; ends the command if it cannot be read."""
    try:
        if not stat.S_ISREG(path.stat().st_mode):  # a pipe would be waited for, perhaps for ever
            stop(f"{path}: is not a plain file", EXIT_UNAVAILABLE)
        with path.open("rb") as file:
            data = file.read(most_bytes + 1)
    except OSError as error:
        stop(f"{path}: {error.strerror or error}", EXIT_UNAVAILABLE)
    if len(data) > most_bytes:
        stop(f"{path}: too large: expected at most {most_bytes} bytes", EXIT_MISUSE)
    return data


def read_scanned(path: Path) -> bytes:
    """What may be verified, and may be the text of a code that a scanner has typed; ends the command if it could not.

    A keyboard that is set to another language says nothing about the truck.
    """
    from comity.contracts.documents.pass_code import WrongKeyboard, check_keyboard

    data = read_small_file(path)
    try:
        check_keyboard(data)
    except WrongKeyboard as error:
        stop(f"{path}: nothing was checked: {error.args[0]}", EXIT_MISUSE)
    return data


def typed(parse: Callable[[str], object], text: str, what: str) -> str:
    """An identifier as somebody types it to ask or to compare, in its one spelling; ends the command if it is none."""
    from comity.contracts.identify import as_written
    from comity.contracts.kernel.identifiers import IdentifierError

    try:
        return as_written(parse, text)
    except IdentifierError as error:
        stop(f"{what}: {error}", EXIT_MISUSE)


def other_unit(at_ms: int) -> str:
    """In what a time of this century would have such a number, if not in milliseconds."""
    for unit, in_a_second in (("seconds", 1), ("microseconds", 10**6), ("nanoseconds", 10**9)):
        if SECONDS_OF_THIS_CENTURY[0] * in_a_second <= at_ms < SECONDS_OF_THIS_CENTURY[1] * in_a_second:
            return unit
    return ""


def read_policy(path: Path) -> bytes:
    """A policy file that is one: with any other, nothing could be concluded, so it is the caller's mistake."""
    from comity.ledger.errors import Malformed
    from comity.ledger.tlog.policy import parse_policy

    data = read_small_file(path)
    try:
        parse_policy(data)
    except Malformed as error:
        stop(f"{path}: {error}", EXIT_MISUSE)
    return data


def read_archive(
    directory: Path, policy_path: Path, size: int | None, take: Callable[[Iterator[bytes], int], None]
) -> Checkpoint:
    """Give `take` all entries of an archive, and how many of them to use; ends the command if they are not those of a
    checkpoint that both authorities cosigned. Nothing may be concluded before.
    """
    from comity.ledger.archive.entries import read_checkpoint, read_entries
    from comity.ledger.errors import LedgerError
    from comity.ledger.store.interface import StoreUnavailable
    from comity.ledger.tlog.policy import parse_policy

    policy = parse_policy(read_policy(policy_path))
    if not directory.is_dir():
        stop(f"{directory}: there is no such directory", EXIT_UNAVAILABLE)
    try:
        checkpoint = read_checkpoint(directory, policy)
    except LedgerError as error:
        stop(f"{directory}: {error}", EXIT_DOES_NOT_HOLD)
    wanted = checkpoint.size if size is None else size
    if wanted > checkpoint.size:
        stop(f"--size: expected at most {checkpoint.size}, got {wanted}", EXIT_MISUSE)
    try:
        with progress_bar("entries") as progress:
            take(read_entries(directory, checkpoint, progress), wanted)
    except StoreUnavailable as error:
        stop(str(error), EXIT_UNAVAILABLE)
    except LedgerError as error:
        with suppress(LedgerError):
            if read_checkpoint(directory, policy).size > checkpoint.size:  # the partial bundle has another name now
                advice = "try again, or stop `comity mirror` for as long as this takes"
                stop(f"{directory}: has grown while it was read: {advice}", EXIT_UNAVAILABLE)
        stop(f"{directory}: {error}", EXIT_DOES_NOT_HOLD)
    return checkpoint


def policy_option(command: F) -> F:
    """The policy file that a command cannot do without."""
    return click.option(
        "--policy",
        "policy_path",
        required=True,
        type=click.Path(path_type=Path, dir_okay=False),
        help="Your trust file (comity trust), or a plain policy file.",
    )(command)


def genesis_option(command: F) -> F:
    """For who follows the log for years with the policy file of its beginning."""
    return click.option(
        "--genesis",
        "genesis_path",
        type=click.Path(path_type=Path, dir_okay=False),
        help="The network's genesis.cbor, from the same trusted source as the policy. With it, the command accepts "
        "validators that joined later.",
    )(command)


def led_on(policy: bytes, note: bytes, genesis_path: Path | None, changes: bytes) -> bytes:
    """The policy, or the one by which the checkpoint is final after an exchange of validators. Raises LedgerError.

    Without a genesis record nothing is followed. `changes`: the signed ones, from anybody.
    """
    from comity.ledger.tlog.entry import Genesis
    from comity.ledger.tlog.policy_succession import policy_that_takes
    from comity.ledger.tlog.signed_changes import split_chain

    if genesis_path is None:
        return policy
    return policy_that_takes(note, policy, Genesis.decode(read_small_file(genesis_path)), split_chain(changes))


def renewal(policy: Path | str) -> str:
    """What to do where a policy file names validators that have been exchanged since."""
    return (
        f"If validators were replaced, or a log key, {policy} may be of another time. Use a trust file, which "
        "covers every period: `comity trust create` makes one, and `comity trust update` adds the changes since"
    )


@contextmanager
def progress_bar(what: str) -> Iterator[Callable[[int, int], None]]:
    """Something to call with (done, of all): a bar with rate and time left on a terminal, else now and then a line.

    All of it to standard error: what a command says stays alone on standard output.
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


class _PlainProgress:
    """A line every ten seconds, for logs."""

    def __init__(self, what: str) -> None:
        self._what = what
        self._started_s = self._shown_s = time.monotonic()
        self._first = -1

    def __call__(self, done: int, total: int) -> None:
        # What an earlier audit has done took no time here.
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
    """Something to call with how many are done: said on a terminal every two seconds, nowhere else."""
    shown_s = time.monotonic()

    def show(done: int) -> None:
        nonlocal shown_s
        if sys.stderr.isatty() and time.monotonic() - shown_s >= PROGRESS_S:
            shown_s = time.monotonic()
            click.echo(f"\r{done} {what}", file=unfiltered(sys.stderr), nl=False)

    yield show


def stop(message: str, status: int) -> NoReturn:
    """End the command with an error and an exit status. Where a policy file may be too old, that is said as well."""
    if any(code in message for code in ("quorum_not_met", "log_signature_missing")) and "comity trust" not in message:
        message = f"{message}. {renewal('the policy file')}"
    click.echo(f"error: {message}", err=True)
    raise SystemExit(status)

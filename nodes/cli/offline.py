"""Shared code of the commands: reading files, policies and archives, showing progress, and exiting with an error.

Nothing here uses a network. The light install is enough.
"""

import datetime
import stat
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any, NoReturn

import click

from comity._ledger.paths import is_dir
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE
from comity._nodes.terminal import unfiltered

if TYPE_CHECKING:
    from comity._ledger.tlog.checkpoint import Checkpoint
    from comity._ledger.tlog.entry import Genesis

# Input files are untrusted, so at most this much is read of one that should be small.
MAX_SMALL_FILE_BYTES = 4 * 1024 * 1024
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


def read_small_file(path: Path, most_bytes: int = MAX_SMALL_FILE_BYTES) -> bytes:
    """Read a file of at most `most_bytes`. Exit with an error if it is larger or cannot be read."""
    try:
        if not stat.S_ISREG(path.stat().st_mode):  # reading a pipe could block forever
            stop(f"{path}: is not a regular file", EXIT_UNAVAILABLE)
        with path.open("rb") as file:
            data = file.read(most_bytes + 1)
    except OSError as error:
        stop(f"{path}: {error.strerror or error}", EXIT_UNAVAILABLE)
    if len(data) > most_bytes:
        stop(f"{path}: too large: expected at most {most_bytes} bytes", EXIT_USAGE)
    return data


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


def read_policy(path: Path) -> bytes:
    """Read and validate a policy or trust file. An invalid one is a usage error, since nothing can be verified."""
    from comity._ledger.errors import Malformed
    from comity._ledger.tlog.policy import parse_policy

    data = read_small_file(path)
    try:
        parse_policy(data)
    except Malformed as error:
        stop(f"{path}: {error}", EXIT_USAGE)
    return data


def read_genesis(path: Path) -> Genesis:
    """Read a genesis record. An invalid one is a usage error."""
    from comity._ledger.errors import LedgerError
    from comity._ledger.tlog.entry import Genesis

    try:
        return Genesis.decode(read_small_file(path))
    except LedgerError as error:
        stop(f"{path}: is not a genesis record: {error}", EXIT_USAGE)


def read_archive(
    directory: Path, policy_path: Path, size: int | None, take: Callable[[Iterator[bytes], int], None]
) -> Checkpoint:
    """Call `take` with an archive's entries and the number of them to use, and return the archive's checkpoint.

    Exit with an error if the entries do not match a checkpoint that both authorities cosigned.
    """
    from comity._ledger.archive.entries import read_checkpoint, read_entries
    from comity._ledger.errors import LedgerError
    from comity._ledger.store.interface import StoreUnavailable
    from comity._ledger.tlog.policy import parse_policy

    policy = parse_policy(read_policy(policy_path))
    if not is_dir(directory):
        stop(f"{directory}: there is no such directory", EXIT_UNAVAILABLE)
    try:
        checkpoint = read_checkpoint(directory, policy)
    except LedgerError as error:
        stop(f"{directory}: {error}", EXIT_FAILED)
    wanted = checkpoint.size if size is None else size
    if wanted > checkpoint.size:
        stop(f"--size: expected at most {checkpoint.size}, got {wanted}", EXIT_USAGE)
    try:
        with progress_bar("entries") as progress:
            take(read_entries(directory, checkpoint, progress), wanted)
    except StoreUnavailable as error:
        stop(str(error), EXIT_UNAVAILABLE)
    except LedgerError as error:
        stop(f"{directory}: {error}", EXIT_FAILED)
    return checkpoint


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


def follow_membership(policy: bytes, note: bytes, genesis_path: Path | None, changes: bytes) -> bytes:
    """Return the policy under which the checkpoint is final, following membership changes. Raises LedgerError.

    Without a genesis record, `policy` is returned unchanged. `changes` are signed, so their source need not be trusted.
    """
    from comity._ledger.tlog.entry import Genesis
    from comity._ledger.tlog.policy_succession import policy_for_checkpoint
    from comity._ledger.tlog.signed_changes import split_chain

    if genesis_path is None:
        return policy
    return policy_for_checkpoint(note, policy, Genesis.decode(read_small_file(genesis_path)), split_chain(changes))


def has_advice(message: str) -> bool:
    """Return whether a message about missing signatures says already what is wrong with the trust file."""
    from comity._ledger.tlog.policy_rules import OTHER_LEDGER_ADVICE

    # All other advice names this command, however it is worded.
    return "comity trust" in message or OTHER_LEDGER_ADVICE in message


def stale_policy_hint(policy: Path | str) -> str:
    """Return advice for a user whose policy file may name validators or log keys that have been replaced."""
    return (
        f"If validators or a log key were replaced, {policy} may be for a different period. Use a trust file, "
        "which covers every period: `comity trust create` makes one, and `comity trust update` adds later "
        "changes"
    )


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

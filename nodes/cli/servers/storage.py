"""The commands `comity storage`: check or repair the data of a stopped validator.

They refuse to open the data of a running validator.
"""

import json
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any, NoReturn

import click

from comity._api.runtime.shell_commands import command
from comity._nodes.cli.existing_path import ExistingPath
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import PROGRESS_S
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._nodes.validator.storage.repair import StorageReport

_DIRECTORY = ExistingPath(file_okay=False)


@click.group(cls=OrderedGroup)
def storage() -> None:
    """Check or repair the data of a stopped validator.

    DIRECTORY is the validator's folder `data`. While the validator runs, these commands exit with status 3.
    """


def _stop(message: str, status: int) -> NoReturn:
    click.echo(f"error: {message}", err=True)
    raise SystemExit(status)


@contextmanager
def _read_progress() -> Iterator[Callable[[str, int], None]]:
    """Yield a callback that shows the reading progress every two seconds, on a terminal only."""
    began_s = shown_s = time.monotonic()

    def progress(what: str, read_bytes: int) -> None:
        nonlocal shown_s
        now_s = time.monotonic()
        if sys.stderr.isatty() and now_s - shown_s >= PROGRESS_S:
            shown_s = now_s
            click.echo(f"{what}, {read_bytes / 1e6 / (now_s - began_s):.1f} MB/s", err=True)

    yield progress


def _as_json(report: StorageReport) -> dict[str, Any]:
    watermark, intent = report.watermark, report.intent
    return {
        "directory": str(report.directory),
        "verdict": report.verdict,
        "stores": {
            part.name: {"present": part.present, "read_bytes": part.read_bytes, "fault": part.fault}
            for part in (report.order, report.ledger)
        },
        "promises": {
            "term": report.term,
            "vote": report.vote,
            "first_index": report.first_index,
            "last_index": report.last_index,
            "signed_at_most": watermark.ceiling if watermark else None,
            "last_signed_size": intent.size if intent else watermark.size if watermark else None,
            "never_sign_up_to": watermark.floor if watermark else None,
        },
    }


def _print(report: StorageReport) -> None:
    for part in (report.order, report.ledger):
        if part.is_later_format and not part.fault:
            click.echo(f"{part.name:<7} Not verified: it claims a later format. Use the release that wrote it")
            continue
        if not part.present and not part.fault:
            click.echo(f"{part.name:<7} not created yet: the validator has never started")
            continue
        click.echo(
            f"{part.name:<7} {f'DAMAGED: {part.fault}' if part.fault else f'intact, {part.read_bytes} bytes read'}"
        )
    if report.term is not None:
        click.echo(
            f"term {report.term}, vote {report.vote or 'none'}, Raft log {report.first_index}..{report.last_index}"
        )
    if report.watermark is not None:
        click.echo(f"signed at most size {report.watermark.ceiling}")


@storage.command("check")
@click.argument("directory", type=_DIRECTORY)
@click.option("--json", "as_json", is_flag=True, help="Print the results as JSON.")
def check_command(directory: Path, as_json: bool) -> None:
    """Read everything in DIRECTORY and check that it is intact. Changes nothing.

    It checks every checksum, entry, tile and index, the hash of the state, and that the Raft log has no gap. Exit
    status: 0 intact, 1 damaged, 2 no such folder, 3 in use, unreadable or of a later format.
    """
    from comity._ledger.errors import Misuse
    from comity._ledger.store.interface import StoreUnavailable
    from comity._nodes.validator.storage.repair import REPLACE, check

    try:
        with _read_progress() as progress:
            report = check(directory, progress)
    except (StoreUnavailable, OSError) as error:
        _stop(str(error), EXIT_UNAVAILABLE)
    except Misuse as error:
        _stop(str(error), EXIT_USAGE)
    if as_json:
        click.echo(json.dumps(_as_json(report), indent=2))
    else:
        _print(report)
        if report.verdict == "repairable":
            click.echo(f"the ledger can be repaired: {command('storage', 'repair', directory)}")
        elif report.verdict == "replace":
            click.echo(REPLACE)
    raise SystemExit({"whole": EXIT_OK, "later_format": EXIT_UNAVAILABLE}.get(report.verdict, EXIT_FAILED))


@storage.command("repair")
@click.argument("directory", type=_DIRECTORY)
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def repair_command(directory: Path, as_json: bool) -> None:
    """Move a damaged ledger in DIRECTORY aside. The validator rebuilds it when it starts.

    Nothing is deleted, and the validator does not sign again what it may have signed before. The command refuses if the
    Raft log is damaged: no other node knows what this validator has voted for and acknowledged. Exit status: 0 done or
    nothing to do, 1 refused, 2 no such folder, 3 in use or the disk cannot be written.
    """
    from comity._ledger.errors import Misuse, UnknownDurableState
    from comity._ledger.store.interface import StoreUnavailable
    from comity._nodes.validator.storage.repair import RepairRefused, repair

    try:
        with _read_progress() as progress:
            report, done = repair(directory, progress)
    except (StoreUnavailable, OSError) as error:
        _stop(str(error), EXIT_UNAVAILABLE)
    except Misuse as error:
        _stop(str(error), EXIT_USAGE)
    except (RepairRefused, UnknownDurableState) as error:
        _stop(str(error), EXIT_FAILED)
    if as_json:
        found: dict[str, Any] = {"found": _as_json(report), "repaired": None}
        if done is not None:
            found["repaired"] = {
                "set_aside": str(done.aside) if done.aside else None,
                "never_sign_up_to": done.floor,
                "derived_from": "order" if done.from_order else "snapshot",
            }
        click.echo(json.dumps(found, indent=2))
        return
    if done is None:
        click.echo(f"{directory}: intact; nothing to do")
        return
    if done.aside is not None:
        click.echo(f"the damaged ledger is kept in {done.aside}")
    source = "its own Raft log" if done.from_order else "another validator's snapshot"
    click.echo(f"start the validator: it rebuilds the ledger from {source}, and signs nothing up to size {done.floor}")

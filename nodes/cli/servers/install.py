"""The commands `comity install`: show and remove the differences between a post and the file that describes it."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

import click

from comity._ledger.errors import LedgerError
from comity._nodes.cli.existing_path import ExistingPath
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._nodes.setup.installation.changes import Changes

_FOLDER = ExistingPath(file_okay=False)
_PATH = click.Path(path_type=Path)
_file = click.argument("file", type=click.Path(path_type=Path, dir_okay=False))
_json = click.option("--json", "as_json", is_flag=True, help="Print the changes as JSON.")


@click.group(cls=OrderedGroup)
def install() -> None:
    """Install a whole post from one file (docs/reference/installation.md).

    Exit status: 0 success, 1 the ledger refuses, 2 the file is wrong, 3 a file or a service is unavailable.
    """


@install.command("plan")
@_file
@click.option("--check", is_flag=True, help="Exit with 1 if anything differs, or could not be compared.")
@_json
def install_plan(file: Path, check: bool, as_json: bool) -> None:
    """Show how the machines' folders and the ledger differ from FILE. It changes nothing."""
    from comity._nodes.setup.installation.comparison import planned_changes

    with _reporting_errors(), planned_changes(file) as changes:
        _carry_out(changes, as_json, dry_run=True)
    if check and (changes.steps or changes.warnings or changes.next):
        raise SystemExit(EXIT_FAILED)


@install.command("apply")
@_file
@_json
def install_apply(file: Path, as_json: bool) -> None:
    """Create missing keys, write a folder for each machine, and sign missing enrolments, as FILE describes.

    It does what is possible now, and names the next step. It is safe to repeat: it never replaces a key, deletes data
    or revokes anybody. It logs in to no machine.
    """
    from comity._nodes.setup.installation.comparison import planned_changes

    with _reporting_errors(), planned_changes(file) as changes:
        _carry_out(changes, as_json, dry_run=False)


@install.command("machine")
@click.argument("folder", type=_FOLDER)
@click.option("--program", type=_FOLDER, help="The installation at which /opt/comity is to point.")
@click.option("--dry-run", is_flag=True, help="Only show the changes.")
@click.option("--replace", multiple=True, type=_PATH, help="Take the folder's version of this file of the machine.")
@click.option("--keep", multiple=True, type=_PATH, help="Keep the machine's changes to this file in a conflict.")
@click.option("--go-back", is_flag=True, help="Install a folder that does not follow the installed one.")
@_json
def install_machine(
    folder: Path,
    program: Path | None,
    dry_run: bool,
    as_json: bool,
    replace: tuple[Path, ...] = (),
    keep: tuple[Path, ...] = (),
    go_back: bool = False,
) -> None:
    """Install a machine's FOLDER here, and start its services. The folder's install.sh runs this, as root."""
    from comity._nodes.setup.installation.machine import Host, MachinePlanner
    from comity._nodes.setup.installation.reconcile import Reconciler

    reconciler = Reconciler([path.absolute() for path in replace], [path.absolute() for path in keep])
    with _reporting_errors():
        planner = MachinePlanner(folder, program and program.absolute(), Host(), reconciler, go_back=go_back)
        _carry_out(planner.plan(), as_json, dry_run=dry_run)


@contextmanager
def _reporting_errors() -> Iterator[None]:
    from comity._api.client import http
    from comity._contracts.kernel.schema import PayloadError
    from comity._nodes.config import ConfigError

    try:
        yield
    except (http.Unreachable, http.Unavailable, http.Overloaded, http.NotFinal) as error:
        stop(f"{error}. Run the command again", EXIT_UNAVAILABLE)
    except http.ClientError as error:
        stop(str(error), EXIT_FAILED)
    except (ConfigError, LedgerError, PayloadError) as error:
        stop(str(error), EXIT_USAGE)
    except OSError as error:
        stop(f"{error.filename}: {error.strerror}" if error.filename else str(error), EXIT_UNAVAILABLE)


def _carry_out(changes: Changes, as_json: bool, *, dry_run: bool) -> None:
    for step in changes.steps:
        if not as_json:
            click.echo(f"{step.action:<7}{step.what}")
        if not dry_run:
            step.run()
    advice = "Apply these changes." if dry_run and changes.steps else changes.next
    if as_json:
        steps = [{"action": each.action, "what": each.what} for each in changes.steps]
        click.echo(json.dumps({"changes": steps, "warnings": changes.warnings, "next": advice}, indent=2))
    else:
        for warning in changes.warnings:
            click.echo(f"warning: {warning}", err=True)
        if changes.steps:
            click.echo(f"Changes {'planned' if dry_run else 'made'}: {len(changes.steps)}")
        else:
            click.echo(f"No changes. Warnings: {len(changes.warnings)}" if changes.warnings else "No changes.")
        if advice and not changes.failures:
            click.echo(f"Next: {advice}")
    if changes.failures:
        stop("\n".join(changes.failures), EXIT_UNAVAILABLE)

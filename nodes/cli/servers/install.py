"""The commands `comity install`: show and remove the differences between a post and the file that describes it."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._ledger.errors import LedgerError
from comity._nodes.cli.existing_path import ExistingPath
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._nodes.config.installation import Installation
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
    with _reporting_errors(), _planned(file) as changes:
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
    with _reporting_errors(), _planned(file) as changes:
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
def _planned(file: Path) -> Iterator[Changes]:
    from comity._api.client.sdk.blocking_connection import connect
    from comity._nodes.cli.keys import private_key
    from comity._nodes.config.installation import load_installation
    from comity._nodes.setup.installation.enrolments import LedgerView
    from comity._nodes.setup.installation.plan import Planner, plan_founding

    site = load_installation(file)
    if not site.is_founded:
        for url in site.urls:
            # The CA is lost with the folder. Nothing secret is sent, and the answer can only stop this run.
            if _status(url, verify=False).get("authority") == site.authority:
                advice = f"restore the whole of {site.folder} from its backup, or correct `folder`"
                stop(f"{site.authority} is already founded, and its gateway answers at {url}: {advice}", EXIT_USAGE)
        yield plan_founding(site)
        return
    faults = []
    verify = site.gateway_ca or True
    for url in site.urls:
        status = _status(url, verify=verify)
        if not status["ready"]:
            faults.append(f"{url}: {status['state'] or 'not ready'}")
            continue
        key = private_key(site.registrar_key)
        with (
            _advising_on_key(site),
            connect(url, participant=site.registrar, key=key, trust=site.trust, verify=verify) as registrar,
        ):
            yield Planner(site, LedgerView(registrar)).plan()
        return
    changes = Planner(site, None).plan()
    changes.warnings.append(f"the enrolments were not compared, because no gateway is ready ({'; '.join(faults)})")
    yield changes


@contextmanager
def _advising_on_key(site: Installation) -> Iterator[None]:
    from comity._api.client.http import ProblemError

    try:
        yield
    except ProblemError as error:
        if error.code != "token_untrusted":
            raise
        advice = f"If the key of {site.registrar} was replaced, name the new one as `registrar_key` in {site.path.name}"
        stop(f"{error}. {advice}", EXIT_FAILED)


def _status(url: str, *, verify: Path | bool) -> dict[str, Any]:
    from comity._api.client import http

    try:
        with http.Client(url, retry=http.Retry(attempts=1), verify=verify) as client:
            return client.status()
    except http.ClientError as error:
        return {"ready": False, "state": str(error)}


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

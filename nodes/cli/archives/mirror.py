"""The command `comity mirror`: keeps an archive up to date from a gateway."""

import json
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from comity._api.runtime.stop_signals import StopRequest
from comity._ledger.archive.recheck import RECHECK_BUNDLES
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.cli.connection import connect, gateway_option, signer_options
from comity._nodes.cli.offline import TERMINAL, genesis_option, policy_option, stop
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_USAGE

if TYPE_CHECKING:
    from comity._ledger.archive.export import ExportReport
    from comity._nodes.archives.mirror import Mirror


recheck_option = click.option(
    "--recheck",
    metavar="BUNDLES",
    type=click.IntRange(0),
    default=RECHECK_BUNDLES,
    show_default=True,
    help="How many of the archive's old bundles (256 entries each) to verify again in each run, and to fetch if they "
    "are damaged. The next run continues after them.",
)


@click.command()
@click.argument("directory", type=click.Path(path_type=Path, file_okay=False))
@gateway_option()
@policy_option
@genesis_option
@signer_options
@click.option(
    "--every",
    "every_s",
    type=Duration(click.FloatRange(0.1, 86_400)),
    default=10.0,
    show_default=True,
    help="Seconds between two requests.",
)
@click.option("--once", is_flag=True, help="Update the archive once, then exit.")
@recheck_option
@click.option("--json", "as_json", is_flag=True, help="Print a line of JSON for each checkpoint.")
def mirror(
    directory: Path,
    gateway: str,
    policy_path: Path,
    genesis_path: Path | None,
    participant_id: str | None,
    key: KeyLocation | None,
    every_s: float,
    once: bool,
    as_json: bool,
    recheck: int = RECHECK_BUNDLES,
) -> None:
    """Keep the archive in DIRECTORY up to date from a gateway, until you stop it (SIGTERM, SIGINT, SIGHUP).

    A checkpoint is added only if it is final under the policy, extends the archive, and matches every hash and entry.
    You can interrupt the command at any time: the archive stays consistent. `comity audit DIRECTORY` checks signatures
    and execution of the statements. At the start and once an hour, the mirror rechecks a slice of the old files, and
    fetches or makes a finished month's states, in DIRECTORY.states. With them, an audit uses all cores.

    With a trust file, the mirror follows changes of validators and keys automatically. With a plain policy file it
    exits with status 1 at such a change, unless you have replaced the file; with --genesis it follows changes of
    validators.

    If the gateway cannot be reached, the mirror retries. If the gateway serves a conflicting history, the mirror exits
    with status 1. It saves both checkpoints, and evidence that `comity verify` accepts, in DIRECTORY.contradiction.
    Show them to the other authority. Existing files are never overwritten.

    Only authorities and auditors may read all entries: identify yourself with --as and --key. Exit status: 0 stopped,
    or up to date with --once; 1 the gateway's data is invalid; 2 usage error; 3 the disk or, with --once, the gateway
    is unavailable.
    """
    if participant_id is None:
        stop("only authorities and auditors may read all entries: identify yourself with --as and --key", EXIT_USAGE)
    with closing(StopRequest()) as stop_request:
        open_mirror(directory, gateway, policy_path, genesis_path, participant_id, key, as_json, recheck).run(
            stop_request, every_s, once, all_months=once
        )


def open_mirror(
    directory: Path,
    gateway: str,
    policy_path: Path,
    genesis_path: Path | None,
    participant_id: str,
    key: KeyLocation | None,
    as_json: bool,
    recheck: int,
) -> Mirror:
    """Return a mirror that prints its updates."""
    from comity._nodes.archives.mirror import Mirror

    def show(done: ExportReport, took_s: float) -> None:
        checkpoint = done.checkpoint
        if not as_json:
            click.echo(f"{checkpoint.size} entries, {done.written} files written, root {checkpoint.root.hex()}")
            return
        shown = {
            "directory": str(directory),
            "origin": checkpoint.origin,
            "size": checkpoint.size,
            "root": checkpoint.root.hex(),
            "files_written": done.written,
            "files_removed": done.removed,
            "files_repaired": done.repaired,
            "took_ms": round(took_s * 1000),
        }
        click.echo(json.dumps(shown))

    client = partial(connect, gateway, participant_id, key)
    return Mirror(directory, gateway, policy_path, genesis_path, client, show, TERMINAL, recheck)

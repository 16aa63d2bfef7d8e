"""The commands `comity state`: export and verify the states from which `comity audit --from` begins."""

import json
from pathlib import Path
from typing import TYPE_CHECKING

import click

from comity._api.runtime.input_files import read_policy
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.archives.coverage import Span
from comity._nodes.cli.archives.options import PLACE
from comity._nodes.cli.connection import gateway_option, open_client, signer_options
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import TERMINAL, policy_option, stop
from comity._nodes.exit_status import EXIT_USAGE

if TYPE_CHECKING:
    from comity._ledger.audit.periods.states import KeptStates
    from comity._nodes.archives.states import StateFile

_folder = click.Path(path_type=Path, file_okay=False)
_archive_argument = click.argument("directory", metavar="ARCHIVE", type=_folder)
_states_option = click.option(
    "--states", "folder", metavar="FOLDER", type=_folder, help="The folder of the states. Default: ARCHIVE.states."
)
_json_option = click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")


@click.group(cls=OrderedGroup)
def state() -> None:
    """Export and verify the ledger's states, from which `comity audit` uses all cores, or checks one period.

    A state is the set of all records after a block. The block's record has its root, and both authorities cosigned
    that record. So anybody may supply the states: they are verified whenever they are used. They contain every
    participant's data, so protect them like the archive.
    """


@state.command("export")
@_archive_argument
@policy_option
@_states_option
@click.option("--at", "place", type=PLACE, help="Export only the state at the end of this month, day (UTC) or block.")
@gateway_option(required=False)
@signer_options
@_json_option
def export_command(
    directory: Path,
    policy_path: Path,
    folder: Path | None,
    place: Span | int | None,
    gateway: str | None,
    participant_id: str | None,
    key: KeyLocation | None,
    as_json: bool,
) -> None:
    """Export the state at the end of each finished month (UTC) of ARCHIVE.

    Each state is computed from the one before, compared with the cosigned root, and stored as an increment. States
    that are already there are verified and kept, so the command can be interrupted and repeated. Once
    ARCHIVE.states exists, `comity export` adds each new month to it.

    With --gateway, --as and --key, customs and auditors download the present state instead. That executes nothing, and
    ARCHIVE need not exist yet. `comity export` then fetches only the states of later months.

    Exit status: 0 success, 1 the archive or a state is invalid, 2 usage error, 3 a file or the gateway is unavailable.
    """
    from comity._ledger.tlog.policy import parse_policy
    from comity._nodes.archives.reading import states_of
    from comity._nodes.archives.states import make_states

    kept = states_of(directory, folder)
    if gateway is None and participant_id is None:
        added = make_states(directory, parse_policy(read_policy(policy_path)), kept, place, TERMINAL)
        nothing = "no month has ended yet; --at exports another state" if added is None else "up to date"
        _print(kept, added or [], "written", nothing, as_json)
        return
    if gateway is None or participant_id is None or place is not None:
        stop("to download the present state, give --gateway, --as and --key, and omit --at", EXIT_USAGE)
    from comity._nodes.archives.state_download import download_present_state

    with open_client(gateway, participant_id, key) as client:
        present = download_present_state(client, gateway, read_policy(policy_path), kept, TERMINAL)
    _print(kept, [present], "written", "", as_json)


@state.command("verify")
@_archive_argument
@policy_option
@_states_option
@_json_option
def verify_command(directory: Path, policy_path: Path, folder: Path | None, as_json: bool) -> None:
    """List the kept states, and verify each against the root that both authorities cosigned in ARCHIVE.

    Exit status: 0 all are valid, 1 a state or the archive is invalid, 2 usage error, 3 a file is unavailable.
    """
    from comity._ledger.tlog.policy import parse_policy
    from comity._nodes.archives.reading import states_of
    from comity._nodes.archives.states import verify_states

    kept = states_of(directory, folder)
    valid = verify_states(directory, parse_policy(read_policy(policy_path)), kept)
    _print(kept, valid, "valid", "has no states", as_json)


def _print(kept: KeptStates, files: list[StateFile], verdict: str, nothing: str, as_json: bool) -> None:
    from comity._ledger.time_format import SHORT, time_text

    if as_json:
        click.echo(json.dumps({"folder": str(kept.folder), verdict: [each._asdict() for each in files]}, indent=2))
        return
    for each in files:
        time = time_text(each.time_ms // 1000, SHORT)
        click.echo(f"{each.file}: {verdict}, after block {each.height} of {time}, {each.bytes} bytes")
    if not files:
        click.echo(f"{kept.folder}: {nothing}")

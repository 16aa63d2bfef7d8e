"""The commands `comity state`: export and verify the states from which `comity audit --from` begins."""

import json
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.input_files import read_policy
from comity._ledger.errors import Misuse
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.paths import is_dir
from comity._nodes.archives.coverage import Coverage
from comity._nodes.archives.periods import Span, size_at
from comity._nodes.archives.reading import archive_errors, states_of
from comity._nodes.cli.archives.options import PLACE
from comity._nodes.cli.connection import gateway_option, open_client, signer_options
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import policy_option, progress_bar, stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._ledger.audit.periods.states import KeptStates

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
    from comity._contracts.audit.replay import ContractReplay
    from comity._ledger.atomic_files import PRIVATE_FOLDER_MODE
    from comity._ledger.audit.periods.export import export_states, month_ends, open_segments
    from comity._ledger.tlog.policy import parse_policy
    from comity._nodes.archives.later_release import exit_on_later_format
    from comity._nodes.archives.reading import verified_log
    from comity._nodes.archives.states import _row, download_present_state

    kept = states_of(directory, folder)
    if gateway is not None or participant_id is not None:
        if gateway is None or participant_id is None or place is not None:
            stop("to download the present state, give --gateway, --as and --key, and omit --at", EXIT_USAGE)
        with open_client(gateway, participant_id, key) as client:
            _print(
                kept, [download_present_state(client, gateway, read_policy(policy_path), kept)], "written", "", as_json
            )
        return
    policy = parse_policy(read_policy(policy_path))
    with archive_errors(directory, EXIT_FAILED), exit_on_later_format(), progress_bar("entries") as progress:
        log, _ = verified_log(directory, policy)
        sizes = list(month_ends(log, 0)) if place is None else [size_at(log, place, is_end=True)]
        if isinstance(place, Span) and (coverage := Coverage(*place, log.reach_ms)).is_failure:
            stop(f"{coverage.sentence()} To export the last state, pass --at {log.size}", EXIT_UNAVAILABLE)
        if not all(sizes):
            raise Misuse(f"--at: {directory} has no block by then")
        records = {size: log.record_before(size) for size in sizes}
        kept.folder.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
        if present := max(set(sizes).intersection(kept.sizes()), default=0):
            kept.verify(present, records[present])  # it rests on the increments before it
        if damage := (segments := open_segments(kept, log)).damage():
            click.echo(f"warning: {damage}: the states of the segments are made again", err=True)
            segments.discard()
        added = export_states(directory, policy, ContractReplay(), kept, sizes, progress)
        rows = [_row(kept, size, records[size]) for size in added]
    nothing = "no month has ended yet; --at exports another state" if not sizes else "up to date"
    _print(kept, rows, "written", nothing, as_json)


@state.command("verify")
@_archive_argument
@policy_option
@_states_option
@_json_option
def verify_command(directory: Path, policy_path: Path, folder: Path | None, as_json: bool) -> None:
    """List the kept states, and verify each against the root that both authorities cosigned in ARCHIVE.

    Exit status: 0 all are valid, 1 a state or the archive is invalid, 2 usage error, 3 a file is unavailable.
    """
    from comity._ledger.archive.proofs import ArchiveFolder
    from comity._ledger.audit.periods.export import open_segments, proven_record
    from comity._ledger.audit.periods.states import WrongState
    from comity._ledger.tlog.policy import parse_policy
    from comity._nodes.archives.later_release import exit_on_later_format
    from comity._nodes.archives.reading import verified_log
    from comity._nodes.archives.states import _row

    kept, policy = states_of(directory, folder), parse_policy(read_policy(policy_path))
    rows: list[dict[str, Any]] = []
    if not is_dir(kept.folder):
        stop(f"{kept.folder}: there is no such directory", EXIT_UNAVAILABLE)
    with archive_errors(directory), exit_on_later_format():
        for size in kept.sizes():
            try:
                checkpoint = verified_log(directory, policy)[1]
                kept.require_within(size, checkpoint.size)
                record = proven_record(ArchiveFolder(directory), checkpoint, size)
                kept.verify(size, record)
            except (WrongState, Misuse) as error:
                reason = str(error) if str(kept.folder) in str(error) else f"{kept.path(size)}: {error}"
                stop(f"{reason}. The {len(rows)} states before it are valid", EXIT_FAILED)
            rows.append(_row(kept, size, record))
        if damage := open_segments(kept, verified_log(directory, policy)[0]).damage():
            stop(f"{damage}. It only slows down an audit, and `comity state export` repairs it", EXIT_FAILED)
    _print(kept, rows, "valid", "has no states", as_json)


def _print(kept: KeptStates, rows: list[dict[str, Any]], verdict: str, nothing: str, as_json: bool) -> None:
    from comity._ledger.time_format import SHORT, time_text

    if as_json:
        click.echo(json.dumps({"folder": str(kept.folder), verdict: rows}, indent=2))
        return
    for row in rows:
        time = time_text(row["time_ms"] // 1000, SHORT)
        click.echo(f"{row['file']}: {verdict}, after block {row['height']} of {time}, {row['bytes']} bytes")
    if not rows:
        click.echo(f"{kept.folder}: {nothing}")

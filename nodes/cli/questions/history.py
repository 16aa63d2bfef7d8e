"""The command `history`, for a record of any contract, through a gateway or from an archive."""

import json
from collections.abc import Iterable
from contextlib import closing
from pathlib import Path
from typing import Any

import click

from comity._ledger.keys.loader import KeyLocation
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.archives.figure_options import index_options
from comity._nodes.cli.connection import gateway_option, signer_options
from comity._nodes.cli.offline import TERMINAL, stop
from comity._nodes.cli.questions.records import statements_of
from comity._nodes.cli.record_text import View, fields_text
from comity._nodes.cli.session import FILE, open_session
from comity._nodes.cli.subject_completion import completer
from comity._nodes.cli.subjects import NOUNS, exact_subject, is_plate, subject_of
from comity._nodes.cli.text import local_time, table
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

# These would fill the screen, and `--json` has them.
_LONG_FIELDS = ("content", "route", "key", "attachments", "figures")


def history_command(contract: str) -> click.Command:
    @click.command("history")
    @click.argument("subject", metavar=NOUNS[contract], shell_complete=completer(contract))
    @gateway_option(required=False)
    @signer_options
    @click.option(
        "--archive",
        type=click.Path(path_type=Path, file_okay=False),
        help="Read this archive offline instead of asking a gateway. Needs --policy.",
    )
    @click.option("--policy", "--trust", "policy_path", type=FILE, help="With --archive: the keys that you trust.")
    @index_options
    @click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
    def command(
        subject: str,
        gateway: str | None,
        participant_id: str | None,
        key: KeyLocation | None,
        archive: Path | None,
        policy_path: Path | None,
        index_folder: Path | None,
        no_index: bool,
        as_json: bool,
        positions: bool = True,
    ) -> None:
        """Show who signed what, and when. `comity proof ENTRY` proves one line."""
        if gateway is not None and archive is None and policy_path is None:
            with open_session(gateway, participant_id, key, as_json) as session:
                subject = subject_of(session.client, contract, subject)
                _show(subject, statements_of(session, contract, subject), as_json, positions)
            return
        if archive is None or policy_path is None or gateway or participant_id or key:
            ways = "--gateway with --as and --key, which `comity context add` saves, or --archive with --policy"
            stop(f"expected either {ways}", EXIT_USAGE)
        if contract == "escort" and is_plate(subject):
            stop("with --archive, name the MRN: `comity find PLATE --archive` lists a vehicle's trips", EXIT_USAGE)
        subject = exact_subject(contract, subject)
        statements = _read_archive(archive, policy_path, index_folder, no_index, contract, subject)
        _show(subject, statements, as_json, positions)

    if contract == "escort":
        command.params.insert(1, click.Option(["--positions"], is_flag=True, help="Include the truck's positions."))
    return command


def _read_archive(
    directory: Path, policy_path: Path, index_folder: Path | None, no_index: bool, contract: str, subject: str
) -> list[dict[str, Any]]:
    from comity._nodes.archives.coverage import Coverage
    from comity._nodes.archives.index import IndexedArchive
    from comity._nodes.archives.record_history import history_of

    with closing(IndexedArchive(directory, policy_path, TERMINAL, None, index_folder, not no_index)) as archive:
        statements = archive.ask(lambda index: list(history_of(index, archive.source, contract, subject)))
    click.echo(Coverage(None, None, archive.reach_ms).sentence(), err=True)
    if not statements:
        advice = "`comity find` also searches for national numbers and parts"
        stop(f"not_found: {directory} has no statement about {subject}; {advice}", EXIT_FAILED)
    return statements


def _show(subject: str, every: Iterable[View], as_json: bool, positions: bool) -> None:
    statements = [each for each in every if positions or each["kind"] != "escort.position"]
    if as_json:
        click.echo(json.dumps({"subject": subject, "history": statements}, indent=2))
        return
    for line in (subject, *table(("ENTRY", "RECORDED", "STATEMENT", "SIGNED BY", ""), [*map(_row, statements)])):
        click.echo(printable_line(line))


def _row(statement: View) -> tuple[str, ...]:
    event = statement["kind"].partition(".")[2].replace("_", "-")
    details = fields_text({name: each for name, each in statement["payload"].items() if name not in _LONG_FIELDS})
    return str(statement["index"]), local_time(statement["block_time_ms"]), event, statement["iss"], details

"""The commands `comity inbound`: the importing side records its own procedure, and compares it with the export."""

import json
import re
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import asdict
from pathlib import Path
from typing import Any

import click

from comity._api.client.inbound.recorder import Dialogue, Recorder, Recording, StepResult
from comity._api.documents.formats.interface import MAX_FILE_BYTES, InputFile, ReadOptions
from comity._api.documents.inbound.figures import has_values
from comity._api.documents.inbound.inputs import read_groups
from comity._api.documents.inbound.planner import FileOptions
from comity._api.documents.inbound.procedure import Result
from comity._api.runtime.input_files import read_policy, read_small_file
from comity._api.runtime.private_keys import private_key
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn
from comity._contracts.kernel.identify import normalise_identifier
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.paths import is_dir, is_file
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.connection import (
    gateway_option,
    open_client,
    require_contract_versions,
    signed_statement,
    signing_as,
)
from comity._nodes.cli.declarations.code_tables import code_tables, tables_option
from comity._nodes.cli.declarations.inbound_arguments import typed_number, typed_ucr
from comity._nodes.cli.declarations.inbound_comparison import compare
from comity._nodes.cli.declarations.inbound_freeing import free
from comity._nodes.cli.dry_run import dry_run_option
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.lot_question import decide_with_lot, lot_option
from comity._nodes.cli.offline import stop
from comity._nodes.cli.sending import send_one
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE

_MAX_FILES = 10_000
_FAILURES = {Result.UNKNOWN_CODE, Result.UNKNOWN_DECLARATION, Result.CONFLICT, Result.REJECTED}


@click.group(cls=OrderedGroup)
def inbound() -> None:
    """Record the importing side's declarations, controls and releases, and compare them with the export."""


inbound.add_command(compare)


_version_option = click.option(
    "--export-version",
    type=click.IntRange(min=1),
    metavar="N",
    help="The version of the export that the import was made from. It is refused if the export has another by now.",
)


def _signing_options[F: Callable[..., Any]](command: F) -> F:
    for option in (
        click.option("--json", "as_json", is_flag=True, help="Print the results as JSON."),
        click.option(
            "--ucr", help="The export declaration. Needed for a new number, or to decide on one export of several."
        ),
        signing_as("signer"),
        gateway_option(),
    ):
        command = option(command)
    return command


def _item_numbers(text: str) -> set[int]:
    """Parse a list such as `1-3,7`."""
    numbers: set[int] = set()
    for part in text.split(","):
        bounds = re.fullmatch("([1-9][0-9]{0,3})(?:-([1-9][0-9]{0,3}))?", part.strip())
        span = range(int(bounds[1]), int(bounds[2] or bounds[1]) + 1) if bounds else ()
        if not span:
            raise click.UsageError(f"--items: expected item numbers such as 1-3,7, got {text!r:.60}")
        numbers.update(span)
    return numbers


def _input_files(paths: Iterable[Path]) -> Iterator[InputFile]:
    """Read the named files, and the XML files of the named folders."""
    files: list[Path] = []
    for path in paths:
        is_folder = is_dir(path)
        files += sorted(e for e in path.iterdir() if e.suffix.lower() == ".xml" and is_file(e)) if is_folder else [path]
    if len(files) > _MAX_FILES:
        stop(f"too many files: expected at most {_MAX_FILES}, got {len(files)}", EXIT_USAGE)
    if not files:
        click.echo("there is no XML file in the folder", err=True)
    return (InputFile(read_small_file(path, MAX_FILE_BYTES), str(path)) for path in files)


def _show(step: StepResult) -> None:
    about = "" if not step.ucr else f" [{step.number} of {step.ucr}]" if step.file else f" [export {step.ucr}]"
    click.echo(printable_line(f"{step.file or step.number}: {step.result.replace('_', ' ')}: {step.detail}{about}"))


def _warn(warning: str) -> None:
    click.echo(printable_line(f"warning: {warning}"), err=True)


def _has_terminal() -> bool:
    return sys.stdin is not None and sys.stdin.isatty()


def _ask(question: str) -> bool | None:
    return click.confirm(question, default=None, err=True) if _has_terminal() else None


@contextmanager
def _recorder(
    gateway: str, signer: str, key: KeyLocation, as_json: bool, policy: bytes | None = None, *, dry_run: bool = False
) -> Iterator[Recorder]:
    """Yield a recorder, then print its report and exit."""
    with open_client(gateway, signer, key) as client:
        require_contract_versions(client, "declaration.declare_import")
        private = private_key(key)

        def sign(kind: str, ucr: str, payload: dict[Any, Any]) -> str:
            statement = signed_statement(private, kind, signer, ucr, payload, client=client)
            send_one(client, statement.raw)
            return statement.id_hex

        def send(kind: str, ucr: str, payload: dict[Any, Any]) -> str:
            return decide_with_lot(client, kind, ucr, payload, sign)

        dialogue = Dialogue() if as_json else Dialogue(_show, _warn, _ask)
        recorder = Recorder(client, None if dry_run else send, dialogue, policy)
        yield recorder
    _print(recorder.recording, as_json)
    results = {each.result for each in recorder.recording.results}
    raise SystemExit(EXIT_FAILED if results & _FAILURES else EXIT_UNAVAILABLE if Result.WAITING in results else EXIT_OK)


def _print(recording: Recording, as_json: bool) -> None:
    if as_json:
        click.echo(json.dumps(asdict(recording), indent=2, ensure_ascii=False))
        return
    for question in recording.questions:
        click.echo(question, err=True)


@inbound.command()
@click.argument("files", nargs=-1, required=True, metavar="FILE...", type=click.Path(path_type=Path))
@_signing_options
@click.option("--number", help="The customs number of the declaration, if neither it nor a receipt has one.")
@click.option(
    "--policy",
    "--trust",
    "policy_path",
    type=click.Path(path_type=Path, dir_okay=False),
    help="Policy or trust file, to verify the keys that values are sealed to. Needed for a declaration with values.",
)
@click.option("--items", metavar="LIST", help="If the import covers several exports: the items of --ucr, as in 1-3,7.")
@click.option("--without-values", is_flag=True, help="Record codes and quantities only.")
@click.option("--amend", is_flag=True, help="Replace the figures that the ledger already has under this number.")
@_version_option
@tables_option
@click.option("--dry-run", is_flag=True, help="Show what would be recorded, and sign nothing.")
def record(
    files: tuple[Path, ...],
    gateway: str,
    signer: str,
    key: KeyLocation,
    ucr: str | None,
    as_json: bool,
    number: str | None,
    policy_path: Path | None,
    items: str | None,
    without_values: bool,
    amend: bool,
    export_version: int | None,
    tables_path: Path | None,
    dry_run: bool,
) -> None:
    """Record import declarations and China's receipts from their files.

    Each FILE is a receipt (DEC_RESULT, DecImportResponse), an import declaration in a format that `comity import`
    reads (other than WCO XML), or a folder of such XML files. Their order does not matter, and giving a file again
    records nothing twice. Values are sealed for the two authorities. A direct return (trade mode 4500) is recorded as a
    cancellation. An R.055 is recorded with its procedure, which takes effect with `comity inbound release`.

    The export is named by --ucr, by the UCR that a DecMessage from `comity export` carries, or by the import's number
    once that is on the ledger. An R.055 may instead cite China's number, with a plate or container of that export.

    Exit status: 0 everything is recorded or decides nothing, 1 something was refused or is unknown, 2 usage error or an
    unreadable file (nothing is signed), 3 try again later.
    """
    ucr = typed_ucr(ucr)
    number = typed_number(number) if number else ""
    if items is not None and not ucr:
        raise click.UsageError("--items needs --ucr, the export that these items belong to")
    chosen = set() if items is None else _item_numbers(items)
    reading = ReadOptions(code_tables(tables_path))
    groups = read_groups(_input_files(files), reading, number, without_values=without_values, items=chosen)
    numbers = [group.number for group in groups if group.decides]
    if ucr and len(numbers) > 1:
        stop(f"--ucr: expected the files of one import declaration, got {', '.join(numbers[:5])}", EXIT_USAGE)
    for declaration in filter(None, (group.declaration for group in groups)):
        needs_sealing = has_values(declaration.figures) and not declaration.is_return
        if needs_sealing and policy_path is None and not dry_run:
            stop(f"{declaration.name}: give --policy to seal its values, or use --without-values", EXIT_USAGE)
    policy = None if policy_path is None else read_policy(policy_path)
    options = FileOptions(amend, is_supervised=True, ucr=ucr, version=export_version, is_shared=bool(chosen))
    with _recorder(gateway, signer, key, as_json, policy, dry_run=dry_run) as recorder:
        try:
            recorder.record_files(groups, options)
        except BaseException:
            _print(recorder.recording, as_json)  # the earlier files stay recorded
            raise


def _by_hand(
    event: str,
    fields: dict[str, Any],
    number: str,
    gateway: str,
    signer: str,
    key: KeyLocation,
    ucr: str | None,
    as_json: bool,
    is_latest: bool = False,
    frees: bool | None = None,
) -> None:
    payload = {"number": typed_number(number)} | {
        name: value for name, value in fields.items() if value not in (None, "")
    }
    ucr = typed_ucr(ucr)
    with _recorder(gateway, signer, key, as_json) as recorder:
        recorder.record_event(event, payload, ucr, is_latest=is_latest, frees=frees)


@inbound.command()
@click.argument("number")
@click.option("--shared", is_flag=True, help="The import also covers other exports, which may have its number.")
@_version_option
@_signing_options
@dry_run_option
def declare(shared: bool, export_version: int | None, **arguments: Any) -> None:
    """Record the NUMBER of an import declaration without its file. Needs --ucr."""
    _by_hand("declare_import", {"version": export_version, "shared": shared or None}, **arguments)


@inbound.command()
@click.argument("number")
@click.option("--kind", type=click.Choice(["documentary", "physical", "scan"]), help="The kind of control.")
@_signing_options
@dry_run_option
def control(kind: str | None, **arguments: Any) -> None:
    """Record that the import declaration NUMBER is under control."""
    _by_hand("control_import", {"control": kind}, **arguments)


@inbound.command()
@click.argument("number")
@click.option("--guarantee", is_flag=True, help="The goods are released against a guarantee.")
@_signing_options
@dry_run_option
@lot_option
def release(guarantee: bool, **arguments: Any) -> None:
    """Record the release of the goods of the import declaration NUMBER.

    If its file has another procedure, such as a warehouse or a destruction, this records customs' approval of that.
    """
    _by_hand("release_import", {"guarantee": guarantee or None}, **arguments)


@inbound.command()
@click.argument("number")
@_signing_options
@dry_run_option
def clear(**arguments: Any) -> None:
    """Record that the released import declaration NUMBER is closed."""
    _by_hand("clear_import", {}, **arguments)


@inbound.command()
@click.argument("number")
@click.option("--reason", required=True, help="Why. It is never erased: do not name a person.")
@click.option(
    "--refused/--not-refused", default=None, help="Whether the goods are refused. Otherwise you may be asked."
)
@_signing_options
@dry_run_option
@lot_option
def cancel(reason: str, refused: bool | None, **arguments: Any) -> None:
    """Cancel the import declaration NUMBER: withdrawn, refused, or recorded by mistake."""
    _by_hand("cancel_import", {"reason": reason, "refused": refused}, **arguments)


@inbound.command()
@click.argument("number")
@click.argument("mrns", nargs=-1, metavar="[MRN]...")
@click.option("--none", "is_none", is_flag=True, help="It is cancelled, and no truck's goods stay refused.")
@click.option("--drop", multiple=True, metavar="MRN", help="A refused truck that this list frees on purpose.")
@click.option("--cancellation", metavar="ID", help="The statement that cancelled it, if its number was used again.")
@click.option("--latest", "is_latest", is_flag=True, help="It is the latest of several imports with this number.")
@click.option(
    "--free/--keep-refused",
    "frees",
    default=None,
    help="Whether to end the refusals that this list touches, without being asked.",
)
@_signing_options
@dry_run_option
@lot_option
def assign(
    mrns: tuple[str, ...], is_none: bool, drop: tuple[str, ...], cancellation: str | None, **arguments: Any
) -> None:
    """Name all the trucks that had the goods of the import declaration NUMBER.

    Its control or cancellation then counts against these trucks alone. For a cancelled import, name only those that
    stay refused. This replaces any earlier list. `comity find UCR` lists the export's trucks.

    If a cancellation's new list leaves a refused truck out, you are asked whether to free it. --keep-refused adds to
    the list instead, and --none --free frees all. Without a terminal, a warning names the truck. An officer's list then
    frees it, and a system's is rejected unless --drop names each such truck.

    A release does not end a refusal. If you name a refused truck on an import that is not cancelled, you are asked
    whether that import has all the refused goods. --free says yes, and takes the truck off each cancellation.
    """
    if bool(mrns) == is_none:
        raise click.UsageError("give either the MRN of each truck, or --none")
    if cancellation is not None and arguments["is_latest"]:
        raise click.UsageError("give either --cancellation or --latest")
    if cancellation is not None and not re.fullmatch("[0-9a-fA-F]{64}", cancellation):
        raise click.UsageError("--cancellation: expected a statement's id, which has 64 hexadecimal digits")
    try:
        movements = sorted({normalise_identifier(parse_mrn, each) for each in mrns})
        dropped = sorted({normalise_identifier(parse_mrn, each) for each in drop})
    except IdentifierError as error:
        stop(str(error), EXIT_USAGE)
    _by_hand(
        "assign_import",
        {
            "movements": movements,
            "frees": dropped or None,
            "cancellation": cancellation and bytes.fromhex(cancellation),
        },
        **arguments,
    )


inbound.add_command(free)

"""The command `comity export`: fetches an archive, or writes a national draft, an EPCIS or a WCO document.

Signatures and execution of statements are checked by `comity audit`, not here.
"""

import datetime
import json
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from functools import cached_property, partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.input_files import read_pem, read_policy
from comity._api.runtime.output_files import write_new
from comity._contracts.kernel.identifiers import parse_mrn, parse_ucr
from comity._ledger.atomic_files import PRIVATE_FILE_MODE
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.paths import LOST_AND_FOUND, is_dir, matching
from comity._nodes.cli.archives.options import partial_option, stating
from comity._nodes.cli.connection import gateway_option, open_client, signer_options
from comity._nodes.cli.declarations.code_tables import code_tables, tables_option
from comity._nodes.cli.offline import DAY, TERMINAL, canonical_identifier, genesis_option, progress_bar, stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.documents.history import History

_path = click.Path(path_type=Path, dir_okay=False)
_TABLE_FORMATS = ("csv", "xlsx", "parquet")
_OWN_FORMATS = ("archive", "epcis", "wco", *_TABLE_FORMATS)


class _FormatChoice(click.Choice[str]):
    """Loads the national formats only if one may be meant, which takes longer than updating an archive."""

    def __init__(self) -> None:
        self.case_sensitive = True

    @cached_property
    def choices(self) -> Sequence[str]:  # type: ignore[override]
        from comity._api.documents.formats.registry import formats

        return (*_OWN_FORMATS, *(name for name, each in formats().items() if each.write is not None))

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        return str(value) if value in _OWN_FORMATS else super().convert(value, param, ctx)


@dataclass(frozen=True, slots=True)
class _DraftOptions:
    """The options that only national drafts take."""

    version: str
    envelope_keys: tuple[Path, ...]
    attachments: tuple[Path, ...]
    tables_path: Path | None
    profile_path: Path | None = None


@click.command()
@click.argument("directory", required=False, type=click.Path(path_type=Path, file_okay=False))
@gateway_option(required=False)
@click.option(
    "--policy",
    "--trust",
    "policy_path",
    type=_path,
    help="Your trust file, or a plain policy. Required with DIRECTORY.",
)
@click.option(
    "--format",
    "document_format",
    type=_FormatChoice(),
    default="archive",
    show_default=True,
    help="archive: fetch everything to DIRECTORY. epcis, wco: read the archive in DIRECTORY, offline. "
    "csv, xlsx, parquet: write its tables. "
    "Any other: a national draft, from --gateway or from the archive in DIRECTORY.",
)
@click.option("--movement", "mrn", metavar="MRN", help="epcis: the movement.")
@click.option("--declaration", "ucr", metavar="UCR", help="wco and drafts: the declaration.")
@click.option(
    "--out",
    type=click.Path(path_type=Path),
    help="File to write the document or draft to; printed if not given. Tables: their folder.",
)
@click.option("--from", "first_day", type=DAY, help="Tables: the first day, in UTC.")
@click.option("--to", "last_day", type=DAY, help="Tables: the last day, in UTC.")
@partial_option
@click.option("--format-version", "version", default="", metavar="VERSION", help="eaeu-r055: 1.2.0 (default) or 1.0.0.")
@click.option(
    "--envelope-key",
    "envelope_keys",
    multiple=True,
    type=_path,
    help="An authority's private envelope key, to open sealed fields locally. Without it, the gateway opens those "
    "of a draft, and tables leave them empty.",
)
@click.option(
    "--attachment",
    "attachments",
    multiple=True,
    type=click.Path(path_type=Path),
    help="Drafts from an archive, and tables: an envelope or a goods list. Repeat for each. Tables also take folders.",
)
@click.option(
    "--profile",
    "profile_path",
    type=click.Path(path_type=Path),
    help="Drafts: the importer's profile (`comity profile`), or a folder of them, of which the consignee's is used.",
)
@tables_option
@genesis_option
@signer_options
@click.option("--json", "as_json", is_flag=True, help="archive, tables and drafts: print the result as JSON.")
def export(
    directory: Path | None,
    gateway: str | None,
    policy_path: Path | None,
    document_format: str,
    mrn: str | None,
    ucr: str | None,
    out: Path | None,
    genesis_path: Path | None,
    participant_id: str | None,
    key: KeyLocation | None,
    as_json: bool,
    first_day: datetime.datetime | None = None,
    last_day: datetime.datetime | None = None,
    allow_partial: bool = False,
    **draft_values: Any,
) -> None:
    """Export the ledger from a gateway to the archive DIRECTORY, or write its tables, or a document about one subject.

    Tables are written to the folder --out, one file each. They are also kept in the SQLite file beside it, so that the
    next run reads only new entries. Goods lists and sealed fields are not in an archive: add --attachment, or --gateway
    with --as and --key.

    A national draft is a country's declaration, filled from the ledger. The command lists the fields that the importer
    must still supply, including sealed fields that cannot be opened, and never invents a value.

    An archive has tiles, entries, checkpoint and trust file. Only authorities and auditors may fetch it: identify
    yourself with --as and --key. Run the command again to fetch new entries, and to recheck a slice of the old files
    as `comity mirror` does. It checks that the checkpoint is final under the policy, matches every hash and entry, and
    extends the existing archive. It does not check signatures and execution of the statements: `comity audit DIRECTORY
    --policy POLICY` does, offline.

    A document (EPCIS 2.0 JSON-LD of a movement, WCO notifications of a declaration) is built from the archive alone, so
    everybody who has the archive gets the same bytes. The command checks that the entries match the checkpoint, and
    that it is final under the policy.
    """
    draft = _DraftOptions(**draft_values)
    if document_format in _TABLE_FORMATS:
        if ucr is not None or mrn is not None or draft.version or draft.tables_path or draft.profile_path:
            stop(
                "--movement, --declaration, --profile, --format-version and --tables do not apply to tables", EXIT_USAGE
            )
        source = ExportSource(directory, gateway, policy_path, participant_id, key)
        days = first_day and first_day.date(), last_day and last_day.date()
        _export_tables(document_format, source, genesis_path, draft, out, days, as_json, allow_partial)
        return
    if first_day is not None or last_day is not None:
        stop("--from and --to apply only to tables", EXIT_USAGE)
    if out is not None and is_dir(out):
        stop(f"--out: {out} is a folder: expected the name of a file", EXIT_USAGE)
    if document_format not in _OWN_FORMATS:
        if ucr is None or mrn is not None:
            stop(f"--format {document_format} needs --declaration, and takes no --movement", EXIT_USAGE)
        source = ExportSource(directory, gateway, policy_path, participant_id, key)
        _export_draft(document_format, _subject(None, ucr), source, draft, out, as_json)
        return
    if any(draft_values.values()):
        stop(
            "--profile, --format-version, --envelope-key, --attachment and --tables apply only to a national format",
            EXIT_USAGE,
        )
    if directory is None or policy_path is None:
        stop(f"--format {document_format} needs DIRECTORY and --policy", EXIT_USAGE)
    policy = read_policy(policy_path)
    if document_format != "archive":
        if gateway is not None or participant_id is not None or key is not None or as_json:
            stop(
                f"--format {document_format} reads the archive in DIRECTORY: omit --gateway, --as, --key and --json",
                EXIT_USAGE,
            )
        _export_document(directory, policy, document_format, mrn, ucr, out)
        return
    if mrn is not None or ucr is not None or out is not None:
        stop("--movement, --declaration and --out do not apply to --format archive", EXIT_USAGE)
    if gateway is None:
        stop("--gateway is missing: give the gateway to fetch the archive from", EXIT_USAGE)
    if participant_id is None:
        stop("only authorities and auditors may read all entries: identify yourself with --as and --key", EXIT_USAGE)
    _export_archive(directory, gateway, policy, genesis_path, participant_id, key, as_json)


@dataclass(frozen=True, slots=True)
class ExportSource:
    """Where a draft's declaration is read from: an archive or a gateway."""

    directory: Path | None
    gateway: str | None
    policy_path: Path | None
    participant_id: str | None
    key: KeyLocation | None


def _export_tables(
    file_format: str,
    source: ExportSource,
    genesis_path: Path | None,
    options: _DraftOptions,
    out: Path | None,
    days: tuple[datetime.date | None, datetime.date | None],
    as_json: bool,
    allow_partial: bool,
) -> None:
    from comity._api.documents.attachments.envelope import EnvelopePrivateKey
    from comity._api.tables.contents import GatewayFiles
    from comity._nodes.archives.tables import TableRequest, export_tables, given_files
    from comity._nodes.cli.archives.table_text import print_tables

    if source.directory is None or source.policy_path is None or out is None:
        stop(f"--format {file_format} needs DIRECTORY, --policy, and a folder as --out", EXIT_USAGE)
    if (source.gateway is None) != (source.participant_id is None) or (source.gateway and options.attachments):
        stop("for goods lists and envelopes, give either --attachment, or --gateway, --as and --key", EXIT_USAGE)
    if options.envelope_keys and not (source.gateway or options.attachments):
        stop("an archive has no envelopes to open: add --attachment, or --gateway, --as and --key", EXIT_USAGE)
    keys = [read_pem(path, EnvelopePrivateKey.from_pem) for path in options.envelope_keys]
    with ExitStack() as stack:
        client = source.gateway and stack.enter_context(open_client(source.gateway, source.participant_id, source.key))
        files = GatewayFiles(client) if client else given_files(options.attachments)
        request = TableRequest(out, file_format, days, files, keys)
        result, coverage = export_tables(source.directory, source.policy_path, genesis_path, request, TERMINAL)
    with stating(coverage, as_json, allow_partial):
        print_tables(request, result, as_json)


def _export_draft(
    name: str, ucr: str, source: ExportSource, draft: _DraftOptions, out: Path | None, as_json: bool
) -> None:
    from comity._api.documents.formats.errors import FormatError
    from comity._api.documents.formats.exporting import check_choice, check_profiles
    from comity._api.documents.formats.interface import WriteOptions
    from comity._api.documents.formats.profile_file import load_profiles
    from comity._nodes.cli.declarations.export_draft import write_draft

    try:
        check_choice(name, draft.version)
    except FormatError as error:
        stop(f"--format-version: {error}", EXIT_USAGE)
    try:
        profiles = () if draft.profile_path is None else load_profiles(draft.profile_path)
        check_profiles(name, profiles)
    except FormatError as error:
        stop(f"--profile: {error}", EXIT_USAGE)
    if draft.profile_path is not None and not profiles:
        stop(f"--profile: {draft.profile_path} has no .toml file", EXIT_USAGE)
    now = datetime.datetime.now(datetime.UTC)
    options = WriteOptions(code_tables(draft.tables_path), draft.version, now, profiles=profiles)
    content = declaration_content(ucr, source, draft.envelope_keys, draft.attachments, "DIRECTORY")
    write_draft(name, ucr, content, options, out, as_json)


def declaration_content(
    ucr: str, source: ExportSource, envelope_keys: Sequence[Path], attachments: Sequence[Path], archive_option: str
) -> Mapping[str, Any]:
    from comity._api.client.present_content import content_from_archive, content_from_gateway
    from comity._api.documents.attachments.envelope import EnvelopePrivateKey

    keys = [read_pem(path, EnvelopePrivateKey.from_pem) for path in envelope_keys]
    policy = None if source.policy_path is None else read_policy(source.policy_path)
    try:
        if source.gateway and source.participant_id and source.directory is None and not attachments:
            with open_client(source.gateway, source.participant_id, source.key) as client:
                content = content_from_gateway(client, ucr, keys, policy, partial(click.echo, err=True))
        elif source.directory is not None and policy is not None and source.gateway is None:
            content = content_from_archive(_history(source.directory, policy, ucr), ucr, keys, attachments)
        else:
            stop(
                f"give either --gateway, --as and --key, or {archive_option}, --policy and any --attachment", EXIT_USAGE
            )
    except LedgerError as error:
        stop(f"{ucr}: {error}", EXIT_FAILED)
    return content


def _export_archive(
    directory: Path,
    gateway: str,
    policy: bytes,
    genesis_path: Path | None,
    participant_id: str,
    key: KeyLocation | None,
    as_json: bool,
) -> None:
    from comity._ledger.archive.export import is_archive
    from comity._nodes.archives.mirror import download_archive
    from comity._nodes.archives.states import add_due_state, warn_of_repairs

    others = [each.name for each in matching(directory, "[!.]*") if each.name != LOST_AND_FOUND]
    if others and not is_archive(directory):
        stop(f"{directory}: expected an archive or an empty folder, got one with {others[0]}", EXIT_USAGE)
    with open_client(gateway, participant_id, key) as client:
        done, policy = download_archive(client, directory, policy, genesis_path, TERMINAL)
    shown = {
        "directory": str(directory),
        "origin": done.checkpoint.origin,
        "size": done.checkpoint.size,
        "root": done.checkpoint.root.hex(),
        "files_written": done.written,
        "files_kept": done.kept,
        "files_removed": done.removed,
        "files_repaired": done.repaired,
    }
    warn_of_repairs(directory, done.repaired, TERMINAL.tell)
    if as_json:
        click.echo(json.dumps(shown, indent=2))
    else:
        click.echo(f"{directory}: {done.checkpoint.size} entries, {done.written} files written, {done.kept} kept")
        if directory.name.lower() in ("tables", "csv", "xlsx", "parquet", "epcis", "wco", "draft"):
            advice = "for tables, repeat the command with --format csv --out FOLDER; --help lists the other formats"
            click.echo(f"the folder {directory} holds an archive of the ledger: {advice}", err=True)
    with progress_bar("entries") as progress:
        add_due_state(directory, policy, TERMINAL.tell, progress)


def _export_document(
    directory: Path, policy: bytes, document_format: str, mrn: str | None, ucr: str | None, out: Path | None
) -> None:
    from comity._api.documents.formats.epcis.document import movement_document
    from comity._api.documents.formats.wco.notifications import NothingToNotify, notifications_document

    if (document_format == "epcis") != (mrn is not None) or (document_format == "wco") != (ucr is not None):
        stop("--format epcis needs --movement, and --format wco needs --declaration", EXIT_USAGE)
    subject = _subject(mrn, ucr)
    history = _history(directory, policy, subject)
    if not history.entries:
        stop(f"{directory}: no statement about {subject} in {history.size} entries", EXIT_FAILED)
    try:
        document = (movement_document if mrn is not None else notifications_document)(subject, history)
    except NothingToNotify as error:
        stop(f"{directory}: {error}", EXIT_FAILED)
    if out is None:
        click.echo(document, nl=False)
    else:
        write_new(out, document, PRIVATE_FILE_MODE)
        click.echo(f"{out}: {len(history.entries)} entries about {subject}", err=True)


def _subject(mrn: str | None, ucr: str | None) -> str:
    return (
        canonical_identifier(parse_ucr, ucr or "", "--declaration")
        if mrn is None
        else canonical_identifier(parse_mrn, mrn, "--movement")
    )


def _history(directory: Path, policy: bytes, subject: str) -> History:
    from comity._api.documents.history import read_archive
    from comity._nodes.archives.later_release import later_format_errors

    try:
        with later_format_errors(), progress_bar("entries") as progress:
            return read_archive(directory, policy, subject, progress)
    except LedgerError as error:
        stop(f"{directory}: {error}", EXIT_FAILED)
    except OSError as error:
        stop(f"{directory}: {error.strerror or error}", EXIT_UNAVAILABLE)

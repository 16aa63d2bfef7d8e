"""The command `comity document`: attach, list and download the sealed documents of a declaration."""

import hashlib
import json
from collections.abc import Mapping
from dataclasses import asdict
from pathlib import Path
from typing import Any

import click

from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError
from comity._api.runtime.input_files import read_policy, read_small_file
from comity._api.runtime.output_files import write_new
from comity._api.runtime.private_keys import private_key
from comity._ledger.atomic_files import PUBLIC_FILE_MODE
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.safe_text import printable_line
from comity._ledger.time_format import SHORT, time_text
from comity._nodes.cli.connection import (
    gateway_option,
    open_client,
    require_contract_versions,
    signed_statement,
    signer_options,
)
from comity._nodes.cli.files.envelope import printable
from comity._nodes.cli.files.inputs import check_about, private_envelope_keys, public_envelope_key
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.sending import send_one
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE

_FILE = click.Path(path_type=Path, dir_okay=False)
_STATUS_OF_ERROR: dict[type, int] = {RefusedError: EXIT_FAILED, UnavailableError: EXIT_UNAVAILABLE}

_about = click.option("--about", "ucr", required=True, metavar="UCR", help="The declaration that it belongs to.")
_policy = click.option(
    "--policy",
    "--trust",
    "policy_path",
    required=True,
    type=_FILE,
    help="Policy file, to verify the authorities' keys.",
)
_declarant_key = click.option(
    "--declarant-key",
    type=_FILE,
    help="The declarant's own .pub file from `comity envelope new-key`: its private key then opens the document too.",
)
_media_type = click.option(
    "--type", "media_type", metavar="MEDIA/TYPE", help="Such as application/pdf. Default: by the file's extension."
)
_out_folder = click.option(
    "--out",
    "folder",
    default=".",
    type=click.Path(path_type=Path, file_okay=False),
    help="Folder to write to. Default: the current one.",
)
_envelope_keys = click.option(
    "--envelope-key",
    "key_paths",
    multiple=True,
    type=_FILE,
    help="Open on this machine with this private envelope key, not at the gateway; repeat for earlier keys.",
)
_json = click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")


@click.group(
    cls=OrderedGroup,
    sections={
        "Questions": ("list", "records", "show", "history", "check", "kinds"),
        "Certificates and permits": (
            "issue",
            "import",
            "present",
            "recognise",
            "refuse",
            "waive",
            "renew",
            "suspend",
            "resume",
            "withdraw",
        ),
        "The files of a declaration": ("attach", "get", "seal", "open", "openings"),
    },
)
def document() -> None:
    """Issue and recognise official documents; attach sealed files to a declaration.

    Certificates, approvals, inspection results and permits are records on the ledger, named KIND/COUNTRY/NUMBER.

    Invoices and waybills are files of a declaration: see attach, list, get, seal and open. Each (up to 16 MiB) is
    encrypted on your machine, for the two authorities and the declarant alone.
    """


@document.command("attach")
@click.argument("files", nargs=-1, required=True, type=_FILE)
@_about
@gateway_option()
@_policy
@signer_options
@_media_type
@_declarant_key
@_json
def document_attach(
    files: tuple[Path, ...],
    ucr: str,
    gateway: str,
    policy_path: Path,
    participant_id: str | None,
    key: KeyLocation | None,
    media_type: str | None,
    declarant_key: Path | None,
    as_json: bool,
) -> None:
    """Seal FILES and add them to a declaration that is lodged, as its declarant or as an officer.

    The declaration keeps its version and its recognition. If the gateway opens documents for you, a file that is
    attached already is skipped. Exit status: 0 attached, 1 refused, 2 usage error, 3 a file or the gateway is
    unavailable.
    """
    from comity._api.client.files import documents
    from comity._api.client.files.envelopes import authority_keys

    if participant_id is None or key is None:
        raise UsageError("identify yourself with --as and --key")
    documents.check_files(files, media_type)
    own_key = None if declarant_key is None else public_envelope_key(declarant_key)
    with open_client(gateway, participant_id, key) as client:
        require_contract_versions(client, "declaration.attach")
        keys = authority_keys(client, read_policy(policy_path))
        uploads = documents.upload(
            client,
            ucr,
            files,
            media_type,
            lambda plain: documents.seal(ucr, plain, keys, own_key),
            lambda path, size_bytes: click.echo(f"uploading {path} ({size_bytes} bytes)", err=True),
        )
        payload: Any = {"attachments": [bytes.fromhex(each.sha256) for each in uploads if each.new]}
        statement = None
        if payload["attachments"]:
            signer = private_key(key)
            statement = signed_statement(signer, "declaration.attach", participant_id, ucr, payload, client=client)
            send_one(client, statement.raw)
    if as_json:
        _print_json({"subject": ucr, "statement": statement and statement.id_hex, "documents": [*map(asdict, uploads)]})
        return
    for each in uploads:
        click.echo(f"{'attached' if each.new else 'attached already'}: {each.file} ({each.sha256[:12]})")


@document.command("seal")
@click.argument("file", type=_FILE)
@_about
@gateway_option()
@_policy
@signer_options
@_media_type
@_declarant_key
@click.option("--out", required=True, type=_FILE, help="File to write the sealed document to.")
@_json
def document_seal(
    file: Path,
    ucr: str,
    gateway: str,
    policy_path: Path,
    participant_id: str | None,
    key: KeyLocation | None,
    media_type: str | None,
    declarant_key: Path | None,
    out: Path,
    as_json: bool,
) -> None:
    """Seal FILE for a declaration that you have yet to lodge, and print the hash for its `attachments`.

    Upload the result with `comity attachment put OUT --kind document` before you send the statement.
    """
    from comity._api.client.files import documents
    from comity._api.client.files.envelopes import authority_keys

    check_about(ucr)
    plain = documents.read_plain_file(file, media_type)
    own_key = None if declarant_key is None else public_envelope_key(declarant_key)
    with open_client(gateway, participant_id, key) as client:
        sealed = documents.seal(ucr, plain, authority_keys(client, read_policy(policy_path)), own_key)
    write_new(out, sealed.raw, PUBLIC_FILE_MODE)
    if as_json:
        _print_json({"sha256": sealed.sha256.hex(), "plain_sha256": hashlib.sha256(plain.data).hexdigest()})
    else:
        click.echo(sealed.sha256.hex())


@document.command("list")
@click.argument("ucr", required=False)
@gateway_option()
@signer_options
@_envelope_keys
@_json
def document_list(
    ucr: str | None,
    gateway: str,
    participant_id: str | None,
    key: KeyLocation | None,
    key_paths: tuple[Path, ...],
    as_json: bool,
) -> None:
    """List the official documents or, with UCR, the files of a declaration and whether this gateway has them."""
    from comity._api.client.files.documents import list_files

    if ucr is None:
        connection = {"gateway": gateway, "participant_id": participant_id, "key": key, "as_json": as_json}
        click.get_current_context().invoke(document.commands["records"], **connection)
        return
    keys = private_envelope_keys(key_paths)
    with open_client(gateway, participant_id, key) as client:
        files = list_files(client, ucr, keys)
    if as_json:
        _print_json({"subject": ucr, "files": [each.json for each in files]})
        return
    for each in files:
        named = f"{printable(each.name)}, {each.size_bytes} bytes" if each.name else "(sealed)"
        what = f"{named if each.kind == 'document' else ''}{'' if each.current else ' (of another version)'}"
        click.echo(f"{each.sha256[:12]}  {each.kind:8}  {each.state:10}  {each.by}  {what}".rstrip())
    if not files:
        click.echo(f"{ucr} has no documents")


@document.command("get")
@click.argument("ucr")
@click.argument("wanted", nargs=-1, metavar="[NAME|HASH]...")
@gateway_option()
@signer_options
@_envelope_keys
@_out_folder
@click.option(
    "--wait",
    "wait_s",
    default=0,
    type=Duration(click.IntRange(0)),
    help="How long to wait for files that have not been copied to this gateway yet.",
)
@_json
def document_get(
    ucr: str,
    wanted: tuple[str, ...],
    gateway: str,
    participant_id: str | None,
    key: KeyLocation | None,
    key_paths: tuple[Path, ...],
    folder: Path,
    wait_s: int,
    as_json: bool,
) -> None:
    """Download the documents of a declaration, opened: those named by file name or hash, or else all current ones.

    The gateway opens them and logs that; with --envelope-key they are opened here. No file is overwritten.
    Exit status: 0 all are written, 1 one is refused, erased or does not open, 2 usage error, 3 one is not copied yet.
    """
    from comity._api.client.files.documents import download

    keys = private_envelope_keys(key_paths)
    with open_client(gateway, participant_id, key) as client:
        results = download(client, ucr, wanted, keys, folder, wait_s)
    rows: list[dict[str, Any]] = [
        {"sha256": each.sha256, "file": each.path and str(each.path), "problem": each.error and str(each.error)}
        | {"status": _STATUS_OF_ERROR.get(type(each.error), EXIT_OK)}
        for each in results
    ]
    if as_json:
        _print_json({"subject": ucr, "documents": rows})
    else:
        for each in results:
            click.echo(printable_line(str(each.path or f"{each.sha256[:12]}: {each.error}")), err=each.path is None)
        if not results:
            click.echo(f"{ucr} has no documents")
    raise SystemExit(min((row["status"] for row in rows if row["status"]), default=EXIT_OK))


@document.command("open")
@click.argument("file", type=_FILE)
@click.option(
    "--envelope-key",
    "key_paths",
    required=True,
    multiple=True,
    type=_FILE,
    help="A private envelope key; repeat for earlier keys.",
)
@click.option("--about", "ucr", metavar="UCR", help="Refuse a document of any other declaration.")
@_out_folder
def document_open(file: Path, key_paths: tuple[Path, ...], ucr: str | None, folder: Path) -> None:
    """Open a sealed document offline, as `comity attachment get` fetches it. Exit status 1 if it does not open."""
    from comity._api.client.files.documents import save_opened
    from comity._api.documents.attachments.documents import MAX_SEALED_DOCUMENT_BYTES, open_document

    keys, raw = private_envelope_keys(key_paths), read_small_file(file, MAX_SEALED_DOCUMENT_BYTES)
    try:
        opened = open_document(raw, keys, ucr)
    except LedgerError as error:
        raise RefusedError(f"{file}: {error}") from error
    click.echo(save_opened(opened, folder))


@document.command("openings")
@click.argument("ucr", default="", required=False)
@gateway_option()
@signer_options
@_json
def document_openings(
    ucr: str, gateway: str, participant_id: str | None, key: KeyLocation | None, as_json: bool
) -> None:
    """Show what your authority's gateway has opened, for whom and when: of one declaration, or all."""
    with open_client(gateway, participant_id, key) as client:
        if as_json:
            _print_json({"openings": list(client.openings(ucr))})
            return
        for each in client.openings(ucr):
            when, what = time_text(each["time_ms"] // 1000, SHORT), (each["sha256"] or "")[:12]
            click.echo(f"{when}  {each['by']}  {each['subject']}  {each['purpose']} {each['kind']} {what}".rstrip())


def _print_json(value: Mapping[str, Any]) -> None:
    click.echo(json.dumps(value, indent=2))

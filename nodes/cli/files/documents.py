"""The command `comity document`: attach, list and download the sealed documents of a declaration."""

import hashlib
import json
import time
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.input_files import read_pem, read_policy, read_small_file
from comity._api.runtime.output_files import write_new
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PUBLIC_FILE_MODE
from comity._ledger.errors import LedgerError, Misuse
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.paths import exists, is_file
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
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.keys import private_key
from comity._nodes.cli.offline import stop
from comity._nodes.cli.sending import send_one
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.client.http import Client
    from comity._api.documents.attachments.documents import Document
    from comity._api.documents.attachments.envelope import EnvelopePrivateKey

_FILE = click.Path(path_type=Path, dir_okay=False)
_MAX_FILES = 64
_MIN_HASH_PREFIX = 8
_NOT_COPIED = (
    "not copied to this gateway yet; try --wait. If it was lost with a gateway, "
    "its sender uploads the sealed file again with comity attachment put"
)
_POLL_S = 1.0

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
    from comity._api.documents.attachments.documents import seal_document
    from comity._api.documents.attachments.kinds import DOCUMENT

    if participant_id is None or key is None:
        stop("identify yourself with --as and --key", EXIT_USAGE)
    if len(files) > _MAX_FILES:
        stop(f"expected at most {_MAX_FILES} files at once, got {len(files)}", EXIT_USAGE)
    plain_hashes = [
        hashlib.sha256(read_plain_file(path, media_type).data).hexdigest() for path in files
    ]  # before any upload
    own_key = _public_key(declarant_key)
    with open_client(gateway, participant_id, key) as client:
        require_contract_versions(client, "declaration.attach")
        known = {each["plain_sha256"]: each["sha256"] for each in client.documents(ucr) if each["current"]}
        keys = _authority_keys(client, policy_path)
        results: list[dict[str, Any]] = []
        for path, plain in zip(files, plain_hashes, strict=True):
            is_new = plain not in known
            if is_new:
                sealed = _checked(partial(seal_document, ucr, read_plain_file(path, media_type), keys, own_key))
                click.echo(f"uploading {path} ({len(sealed.raw)} bytes)", err=True)
                client.put_attachment(DOCUMENT.media_type, sealed.raw)
                known[plain] = sealed.sha256.hex()
            results.append({"file": str(path), "sha256": known[plain], "plain_sha256": plain, "new": is_new})
        hashes: Any = [bytes.fromhex(each["sha256"]) for each in results if each["new"]]
        statement = None
        if hashes:
            payload: Any = {"attachments": hashes}
            signer = private_key(key)
            statement = signed_statement(signer, "declaration.attach", participant_id, ucr, payload, client=client)
            send_one(client, statement.raw)
    if as_json:
        _print_json({"subject": ucr, "statement": statement and statement.id_hex, "documents": results})
        return
    for each in results:
        click.echo(f"{'attached' if each['new'] else 'attached already'}: {each['file']} ({each['sha256'][:12]})")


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
    from comity._api.documents.attachments.documents import seal_document
    from comity._contracts.kernel.identifiers import IdentifierError, parse_ucr

    try:
        parse_ucr(ucr)
    except IdentifierError as error:
        stop(f"--about: {error}", EXIT_USAGE)
    plain, own_key = read_plain_file(file, media_type), _public_key(declarant_key)
    with open_client(gateway, participant_id, key) as client:
        sealed = _checked(partial(seal_document, ucr, plain, _authority_keys(client, policy_path), own_key))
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
    if ucr is None:
        connection = {"gateway": gateway, "participant_id": participant_id, "key": key, "as_json": as_json}
        click.get_current_context().invoke(document.commands["records"], **connection)
        return
    keys = _private_keys(key_paths)
    with open_client(gateway, participant_id, key) as client:
        files = _listing(client, ucr, keys)
    if as_json:
        _print_json({"subject": ucr, "files": files})
        return
    for each in files:
        named = f"{printable(each['name'])}, {each['size_bytes']} bytes" if each["name"] else "(sealed)"
        what = f"{named if each['kind'] == 'document' else ''}{'' if each['current'] else ' (of another version)'}"
        click.echo(f"{each['sha256'][:12]}  {each['kind']:8}  {each['state']:10}  {each['by']}  {what}".rstrip())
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
    keys, deadline_s = _private_keys(key_paths), time.monotonic() + wait_s
    with open_client(gateway, participant_id, key) as client:
        chosen = _choose(client, ucr, keys, wanted, deadline_s)
        results = [_download(client, ucr, each, keys, folder, deadline_s) for each in chosen]
    if as_json:
        _print_json({"subject": ucr, "documents": results})
    else:
        for each in results:
            click.echo(
                printable_line(each["file"] or f"{each['sha256'][:12]}: {each['problem']}"), err=each["file"] is None
            )
        if not results:
            click.echo(f"{ucr} has no documents")
    raise SystemExit(min((each["status"] for each in results if each["status"]), default=0))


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
    from comity._api.documents.attachments.documents import MAX_SEALED_DOCUMENT_BYTES, open_document

    keys, raw = _private_keys(key_paths), read_small_file(file, MAX_SEALED_DOCUMENT_BYTES)
    try:
        opened = open_document(raw, keys, ucr)
    except LedgerError as error:
        stop(f"{file}: {error}", EXIT_FAILED)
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


# ---- reading files and keys


def read_plain_file(path: Path, media_type: str | None) -> Document:
    """Read a file that is to be sealed, or exit with a message."""
    from comity._api.documents.attachments.documents import read_document

    if exists(path) and not is_file(path):  # a pipe would be waited for
        stop(f"{path}: is not a plain file", EXIT_UNAVAILABLE)
    try:
        return _checked(partial(read_document, path, media_type and media_type.lower()))
    except OSError as error:
        stop(f"{path}: {error.strerror or error}", EXIT_UNAVAILABLE)


def _checked[T](work: Callable[[], T]) -> T:
    try:
        return work()
    except Misuse as error:
        stop(str(error), EXIT_USAGE)


def _public_key(path: Path | None) -> bytes | None:
    from comity._api.documents.attachments.envelope import public_key_of_pem

    return None if path is None else read_pem(path, public_key_of_pem)


def _private_keys(paths: Sequence[Path]) -> list[EnvelopePrivateKey]:
    from comity._api.documents.attachments.envelope import EnvelopePrivateKey

    return [read_pem(path, EnvelopePrivateKey.from_pem) for path in paths]


def _authority_keys(client: Client, policy_path: Path) -> dict[str, bytes]:
    from comity._api.documents.attachments.sealing import proven_envelope_keys

    try:
        return proven_envelope_keys(client, read_policy(policy_path))
    except LedgerError as error:
        stop(str(error), EXIT_FAILED)


# ---- downloading


def _listing(client: Client, ucr: str, keys: Sequence[EnvelopePrivateKey]) -> list[dict[str, Any]]:
    """List a declaration's files, and add the names that `keys` open and the gateway did not give."""
    from comity._api.documents.attachments.documents import describe_document, parse_document_header

    files = client.documents(ucr)
    for each in files if keys else ():
        if (each["kind"], each["state"], each["name"]) != ("document", "available", None):
            continue
        try:
            header = parse_document_header(client.attachment(each["sha256"], statement_id=each["statement"]))
            found = describe_document(header, keys)
        except LedgerError:
            continue  # listed as sealed; `get` says why
        each |= {"name": found.name, "media_type": found.media_type, "size_bytes": found.size_bytes}
        each["plain_sha256"] = found.sha256.hex()
    return files


def _choose(
    client: Client, ucr: str, keys: Sequence[EnvelopePrivateKey], wanted: Sequence[str], deadline_s: float
) -> list[dict[str, Any]]:
    """Return the wanted documents. A name is known only once its file is here, so this may have to wait."""
    while True:
        files = [each for each in _listing(client, ucr, keys if wanted else ()) if each["kind"] == "document"]
        if not wanted:
            return [each for each in files if each["current"]]
        unknown = [text for text in wanted if not any(_matches(each, text) for each in files)]
        if not unknown:
            return [each for each in files if any(_matches(each, text) for text in wanted)]
        if not any(each["state"] == "not_copied" for each in files):
            stop(f"{ucr} has no document {printable(unknown[0])}: `comity document list` shows them", EXIT_USAGE)
        if time.monotonic() >= deadline_s:
            stop(f"{printable(unknown[0])} is not among the documents copied so far; try --wait", EXIT_UNAVAILABLE)
        time.sleep(_POLL_S)


def _matches(file: Mapping[str, Any], text: str) -> bool:
    return text == file["name"] or (len(text) >= _MIN_HASH_PREFIX and file["sha256"].startswith(text.lower()))


def _download(
    client: Client,
    ucr: str,
    file: Mapping[str, Any],
    keys: Sequence[EnvelopePrivateKey],
    folder: Path,
    deadline_s: float,
) -> dict[str, Any]:
    """Save one document. The result has the path, or the problem and its exit status."""
    from comity._api.client.errors import NotCopied, ProblemError
    from comity._api.client.exchange import is_temporary_error
    from comity._api.documents.attachments.documents import open_document

    result = {"sha256": file["sha256"], "file": None, "problem": None, "status": 0}
    if file["state"] == "deleted":
        return result | {"problem": "was erased, or has expired", "status": EXIT_FAILED}
    while True:
        try:
            if keys:
                opened = open_document(client.attachment(file["sha256"], statement_id=file["statement"]), keys, ucr)
            else:
                opened = client.open_document(ucr, file["sha256"])
            return result | {"file": str(save_opened(opened, folder))}
        except NotCopied:
            if time.monotonic() >= deadline_s:
                return result | {"problem": _NOT_COPIED, "status": EXIT_UNAVAILABLE}
        except (ProblemError, LedgerError) as error:
            if isinstance(error, ProblemError) and is_temporary_error(error):
                raise
            advice = (
                "; give the key with --envelope-key" if getattr(error, "code", "") == "envelope_key_not_held" else ""
            )
            return result | {"problem": f"{error}{advice}", "status": EXIT_FAILED}
        time.sleep(_POLL_S)


def save_opened(opened: Document, folder: Path) -> Path:
    """Write a document under its own name, or under that with its hash if another file has the name."""
    from comity._api.documents.attachments.documents import safe_file_name

    path = folder / safe_file_name(opened.name)
    try:
        folder.mkdir(parents=True, exist_ok=True)
        if exists(path) and not _has_content(path, opened.data):
            path = path.with_name(f"{path.stem[:50]}-{hashlib.sha256(opened.data).hexdigest()[:12]}{path.suffix[:10]}")
        if _has_content(path, opened.data):
            return path
    except OSError as error:
        stop(f"{path}: {error.strerror or error}", EXIT_UNAVAILABLE)
    write_new(path, opened.data, PRIVATE_FILE_MODE)
    return path


def _has_content(path: Path, data: bytes) -> bool:
    return is_file(path) and path.stat().st_size == len(data) and path.read_bytes() == data


def _print_json(value: Mapping[str, Any]) -> None:
    click.echo(json.dumps(value, indent=2))

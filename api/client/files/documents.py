"""Seals and uploads the documents of a declaration, and lists, opens and saves them."""

import hashlib
import json
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from comity._api.client.errors import NotCopied, ProblemError
from comity._api.client.exchange import is_temporary_error
from comity._api.client.sdk.record import Record
from comity._api.documents.attachments import documents
from comity._api.documents.attachments.documents import Document, SealedDocument
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.kinds import DOCUMENT
from comity._api.runtime.failures import ProcedureError, RefusedError, UnavailableError, UsageError
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, write_new_file
from comity._ledger.errors import LedgerError, Misuse
from comity._ledger.paths import exists, is_file

if TYPE_CHECKING:
    from comity._api.client.http import Client

_MAX_FILES = 64
_MIN_HASH_PREFIX = 8
_NOT_COPIED = (
    "not copied to this gateway yet; try --wait. If it was lost with a gateway, "
    "its sender uploads the sealed file again with comity attachment put"
)
_POLL_S = 1.0


class ListedFile(Record):
    """A file of a declaration. `name` and `size_bytes` are None unless it was opened."""

    sha256: str
    kind: str
    state: str
    current: bool
    statement: str
    by: str
    name: str | None
    size_bytes: int | None


@dataclass(frozen=True, slots=True)
class Upload:
    """A file to attach. It is not `new` if the declaration has one with the same content."""

    file: str
    sha256: str
    plain_sha256: str
    new: bool


@dataclass(frozen=True, slots=True)
class Download:
    """Where a document was saved, or why it was not."""

    sha256: str
    path: Path | None = None
    error: ProcedureError | None = None


def read_plain_file(path: Path, media_type: str | None) -> Document:
    """Read a file that is to be sealed."""
    if exists(path) and not is_file(path):  # a pipe would be waited for
        raise UnavailableError(f"{path}: is not a plain file")
    try:
        return documents.read_document(path, media_type and media_type.lower())
    except Misuse as error:
        raise UsageError(str(error)) from error
    except OSError as error:
        raise UnavailableError(f"{path}: {error.strerror or error}") from error


def seal(ucr: str, plain: Document, keys: Mapping[str, bytes], declarant_key: bytes | None) -> SealedDocument:
    try:
        return documents.seal_document(ucr, plain, keys, declarant_key)
    except Misuse as error:
        raise UsageError(str(error)) from error


def upload(
    client: Client,
    ucr: str,
    paths: Sequence[Path],
    media_type: str | None,
    seal_for: Callable[[Document], SealedDocument],
    on_upload: Callable[[Path, int], None],
) -> list[Upload]:
    """Seal and upload the files that the declaration lacks. The caller then signs the new ones' hashes."""
    known = {each["plain_sha256"]: each["sha256"] for each in client.documents(ucr) if each["current"]}
    uploads = []
    for path in paths:
        plain = read_plain_file(path, media_type)
        plain_sha256 = hashlib.sha256(plain.data).hexdigest()
        if is_new := plain_sha256 not in known:
            sealed = seal_for(plain)
            on_upload(path, len(sealed.raw))
            client.put_attachment(DOCUMENT.media_type, sealed.raw)
            known[plain_sha256] = sealed.sha256.hex()
        uploads.append(Upload(str(path), known[plain_sha256], plain_sha256, is_new))
    return uploads


def check_files(paths: Sequence[Path], media_type: str | None) -> None:
    """Raise unless all files can be attached together. Call this before any upload."""
    if len(paths) > _MAX_FILES:
        raise UsageError(f"expected at most {_MAX_FILES} files at once, got {len(paths)}")
    for path in paths:
        read_plain_file(path, media_type)


def list_files(client: Client, ucr: str, keys: Sequence[EnvelopePrivateKey]) -> list[ListedFile]:
    """List a declaration's files, and add the names that `keys` open and the gateway did not give."""
    files = client.documents(ucr)
    for each in files if keys else ():
        if (each["kind"], each["state"], each["name"]) != ("document", "available", None):
            continue
        try:
            header = documents.parse_document_header(client.attachment(each["sha256"], statement_id=each["statement"]))
            found = documents.describe_document(header, keys)
        except LedgerError:
            continue  # listed as sealed; a download says why
        each |= {"name": found.name, "media_type": found.media_type, "size_bytes": found.size_bytes}
        each["plain_sha256"] = found.sha256.hex()
    return list(map(ListedFile, files))


def download(
    client: Client, ucr: str, wanted: Sequence[str], keys: Sequence[EnvelopePrivateKey], folder: Path, wait_s: float
) -> list[Download]:
    """Save the documents that are `wanted` by name or hash, or else all current ones. `keys` open them here."""
    deadline_s = time.monotonic() + wait_s
    chosen = _choose(client, ucr, keys, wanted, deadline_s)
    return [_download(client, ucr, each, keys, folder, deadline_s) for each in chosen]


def _choose(
    client: Client, ucr: str, keys: Sequence[EnvelopePrivateKey], wanted: Sequence[str], deadline_s: float
) -> list[ListedFile]:
    """A name is known only once its file is here, so this may have to wait."""
    while True:
        files = [each for each in list_files(client, ucr, keys if wanted else ()) if each.kind == "document"]
        if not wanted:
            return [each for each in files if each.current]
        unknown = [text for text in wanted if not any(_matches(each, text) for each in files)]
        if not unknown:
            return [each for each in files if any(_matches(each, text) for text in wanted)]
        name = json.dumps(unknown[0], ensure_ascii=False)
        if not any(each.state == "not_copied" for each in files):
            raise UsageError(f"{ucr} has no document {name}: `comity document list` shows them")
        if time.monotonic() >= deadline_s:
            raise UnavailableError(f"{name} is not among the documents copied so far; try --wait")
        time.sleep(_POLL_S)


def _matches(file: ListedFile, text: str) -> bool:
    return text == file.name or (len(text) >= _MIN_HASH_PREFIX and file.sha256.startswith(text.lower()))


def _download(
    client: Client, ucr: str, file: ListedFile, keys: Sequence[EnvelopePrivateKey], folder: Path, deadline_s: float
) -> Download:
    if file.state == "deleted":
        return Download(file.sha256, error=RefusedError("was erased, or has expired"))
    while True:
        try:
            if keys:
                opened = documents.open_document(client.attachment(file.sha256, statement_id=file.statement), keys, ucr)
            else:
                opened = client.open_document(ucr, file.sha256)
            return Download(file.sha256, save_opened(opened, folder))
        except NotCopied:
            if time.monotonic() >= deadline_s:
                return Download(file.sha256, error=UnavailableError(_NOT_COPIED))
        except (ProblemError, LedgerError) as error:
            if isinstance(error, ProblemError) and is_temporary_error(error):
                raise
            lacks_key = getattr(error, "code", "") == "envelope_key_not_held"
            advice = "; give the key with --envelope-key" if lacks_key else ""
            return Download(file.sha256, error=RefusedError(f"{error}{advice}"))
        time.sleep(_POLL_S)


def save_opened(opened: Document, folder: Path) -> Path:
    """Write a document under its own name, or under that with its hash if another file has the name."""
    path = folder / documents.safe_file_name(opened.name)
    try:
        folder.mkdir(parents=True, exist_ok=True)
        if exists(path) and not _has_content(path, opened.data):
            path = path.with_name(f"{path.stem[:50]}-{hashlib.sha256(opened.data).hexdigest()[:12]}{path.suffix[:10]}")
        if not _has_content(path, opened.data):
            try:
                write_new_file(path, opened.data, PRIVATE_FILE_MODE)
            except FileExistsError as error:
                raise UsageError(f"{path}: already exists; nothing is overwritten") from error
    except OSError as error:
        raise UnavailableError(f"{path}: {error.strerror or error}") from error
    return path


def _has_content(path: Path, data: bytes) -> bool:
    return is_file(path) and path.stat().st_size == len(data) and path.read_bytes() == data

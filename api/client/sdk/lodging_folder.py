"""The folder `out` of a connection's `lodge`, which keeps what opens and proves each version of a declaration."""

import re
from pathlib import Path
from typing import Any

from comity._api.client.sdk.results import Result
from comity._api.documents.attachments import kinds
from comity._api.documents.formats.lodging import Lodgement
from comity._contracts.declaration.private_fields import ENVELOPE
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE, replace_file, sync, write_new_file
from comity._ledger.cbor import decode, encode
from comity._ledger.paths import matching, read_if_present
from comity._ledger.statement import Statement, parse_statement


def saved_openings(out: Path, statement: Statement) -> bytes:
    """Return what opens a statement's sealed fields, or nothing if the folder lacks it."""
    path = _path(out, statement, ".openings")
    return read_if_present(path) or b""


def saved_statements(out: Path, kind: str, ucr: str) -> list[Statement]:
    """Return the statements of this kind that earlier calls have seen recorded."""
    paths = matching(out, f"{_stem(ucr)}.*.cose")
    statements = (parse_statement(path.read_bytes()) for path in paths)
    return [each for each in statements if (each.kind, each.sub) == (kind, ucr)]


def saved_file_hashes(out: Path, statement: Statement) -> dict[bytes, bytes]:
    """Return the statement's `Lodgement.opened_files`, or nothing if the folder lacks them."""
    path = _path(out, statement, ".hashes")
    pairs: Any = () if (data := read_if_present(path)) is None else decode(data)
    return dict(pairs)


def _path(out: Path, statement: Statement, suffix: str) -> Path:
    """Name a file after its envelope. Each attempt seals anew, and an earlier one may still become final."""
    content: Any = statement.payload["content"]
    return out / f"{_stem(statement.sub)}.{content.get(ENVELOPE, statement.id).hex():.12}{suffix}"


def _stem(ucr: str) -> str:
    return re.sub("[^A-Za-z0-9-]", "_", ucr)


def save_openings(out: Path, statement: Statement, lodgement: Lodgement) -> None:
    out.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
    sync(out.parent)
    write_new_file(_path(out, statement, ".openings"), lodgement.openings, PRIVATE_FILE_MODE)
    if lodgement.opened_files:
        pairs = encode(tuple(sorted(lodgement.opened_files.items())))
        write_new_file(_path(out, statement, ".hashes"), pairs, PRIVATE_FILE_MODE)
    for upload in lodgement.uploads:
        if upload.kind is kinds.GOODS:
            write_new_file(_path(out, statement, ".goods"), upload.data, PRIVATE_FILE_MODE)


def save_proof(out: Path, result: Result[Any]) -> None:
    out.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
    replace_file(_path(out, result.statement, ".cose"), result.statement.raw, PRIVATE_FILE_MODE)
    replace_file(_path(out, result.statement, ".tlog-proof"), result.proof, PRIVATE_FILE_MODE)

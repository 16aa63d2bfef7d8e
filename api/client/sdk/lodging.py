"""Prepares a declaration as `comity import` does: reads it, looks for it on the ledger, seals it, and saves it.

### Lodging

`connection.lodge` seals parties and prices, and needs the gateway to do so. Before it uploads anything, it saves the
`.openings` in the folder `out`; afterwards it adds the `.cose` and `.tlog-proof` that a disclosure needs. Repeating
the call is safe: it returns the first result, or raises `Misuse` if the lodged declaration differs.

A handle's `lodge` and amendments sign their fields as given. They issue an `UnsealedWarning` if parties or prices are
readable, unless you pass `in_the_open=True`. For a sealed amendment, use `comity import --amend`.
"""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from comity._api.client.errors import UntrueAnswer
from comity._api.client.http import Client
from comity._api.client.lodged import Network, find_lodged, lodged_content, network_of, original_file
from comity._api.client.sdk.client_adapter import record_if_any
from comity._api.client.sdk.fields import missing_fields, refuse_missing
from comity._api.client.sdk.results import Result
from comity._api.client.sdk.signing import Identity
from comity._api.documents.attachments import kinds
from comity._api.documents.attachments.documents import Document, read_document
from comity._api.documents.formats.already_lodged import (
    Candidate,
    Search,
    changes,
    compare_files,
    is_unverified,
    reason_for_doubt,
)
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.importing import WCO, ImportOptions, ImportResult, import_file
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.lodging import Lodgement, seal, takes_files
from comity._api.documents.formats.questions import with_answers
from comity._api.documents.formats.ucr import _secret_of
from comity._api.documents.formats.wco.importer import LODGE
from comity._contracts.declaration.goods_list import check_full_content
from comity._contracts.declaration.private_fields import COMMITMENTS, ENVELOPE, PARTIES, default_sealed_fields
from comity._contracts.declaration.record import INVALIDATED, REFUSED, REJECTED
from comity._contracts.payloads import SCHEMAS, validate_subject
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE, replace_file, sync, write_new_file
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.statement import Statement, parse_statement

FileName = str | os.PathLike[str]
_DICTIONARY = "dictionary"


@dataclass(frozen=True)
class Consignment:
    """The arguments of a connection's `lodge`."""

    source: Mapping[str, Any] | FileName
    out: Path
    ucr: str
    partner: str
    carrier: str
    overrides: Mapping[str, str]
    answers: Mapping[str, str]
    goods: Sequence[FileName]
    attach: Sequence[FileName]


class Prepared(NamedTuple):
    """A statement whose files the gateway has. Unless it `is_new`, it is the one that an earlier call has lodged."""

    statement: Statement
    is_new: bool
    warnings: Sequence[str]
    # The earlier call has no verdict yet. Wait for that and prepare again, because a second sealing would be refused.
    is_queued: bool = False


def prepare(
    consignment: Consignment,
    identity: Identity,
    keys: Mapping[str, bytes],
    client: Client,
    queued: Sequence[Statement] = (),
) -> Prepared:
    network = network_of(client)
    home = client.participant(identity.participant)["record"]["authority"]
    documents = _documents("goods", consignment.goods)
    original = None
    if isinstance(consignment.source, Mapping):
        result = _of_dictionary(consignment, consignment.source, home, network)
    else:
        original = read_document(Path(consignment.source))
        result = _of_file(consignment, original, documents, home, network, identity)
    documents += _documents("attach", consignment.attach)
    if result.format not in (WCO, _DICTIONARY):
        result = _under_lodged_ucr(client, identity, result)
    if (record := record_if_any(client, "declaration", result.subject)) is not None:
        return _repetition(client, consignment, result, record)
    for earlier in queued:
        if (earlier.kind, earlier.sub, earlier.iss) == (LODGE, result.subject, identity.participant):
            return Prepared(earlier, False, (), is_queued=True)
    if not takes_files(result, network.contract_version):
        original = None
    lodgement = seal(result, keys, original=original, documents=documents)
    statement = identity.sign(LODGE, result.subject, lodgement.payload)
    _save_openings(consignment.out, statement, lodgement)
    for upload in lodgement.uploads:
        client.put_attachment(upload.kind.media_type, upload.data)
    return Prepared(statement, True, result.warnings)


def _documents(name: str, paths: Sequence[FileName]) -> list[Document]:
    if isinstance(paths, str | os.PathLike):
        raise Misuse(f"{name}: expected a list of files, got one name")
    return [read_document(Path(each)) for each in paths]


def _partner(consignment: Consignment, home: str, network: Network) -> str:
    others = [name for name in network.authorities if name != home]
    return consignment.partner or (others[0] if len(others) == 1 else "")


def _of_dictionary(consignment: Consignment, given: Mapping[str, Any], home: str, network: Network) -> ImportResult:
    if consignment.overrides or consignment.answers or consignment.goods:
        raise Misuse("overrides, answers and goods apply to a file: change the dictionary instead")
    if COMMITMENTS in given:
        raise Misuse("the content is already sealed: lodge it with declaration(ucr).lodge")
    content = {"containers": [], **given}
    sides = {"home": home, "partner": _partner(consignment, home, network), "carrier": consignment.carrier}
    payload = {**{name: value for name, value in sides.items() if value}, "content": content}
    # The schema leaves these optional, because a commitment can stand for each.
    missing = [f"content.{name}" for name in PARTIES if name not in content]
    refuse_missing([*([] if consignment.ucr else ["ucr"]), *missing, *missing_fields(SCHEMAS[LODGE], payload)])
    validate_subject(LODGE, consignment.ucr)
    check_full_content(content)  # once a value is sealed, no contract can check it
    sealed = tuple(default_sealed_fields(content))
    return ImportResult(
        _DICTIONARY, LODGE, consignment.ucr, payload, sealed, warnings=(), problems=(), notes=(), counts={}, values=()
    )


def _of_file(
    consignment: Consignment, file: Document, goods: Sequence[Document], home: str, network: Network, identity: Identity
) -> ImportResult:
    if not all(isinstance(each, str) for each in (*consignment.overrides.values(), *consignment.answers.values())):
        raise Misuse("overrides and answers: expected each value as text, as it would be typed")
    try:
        options = ImportOptions(
            home=home,
            partner=_partner(consignment, home, network),
            carrier=consignment.carrier,
            ucr=consignment.ucr,
            overrides=consignment.overrides,
            goods=[InputFile(each.data, each.name) for each in goods],
            read=ReadOptions(columns=with_answers({}, consignment.answers)),
            authorities=network.authorities,
            contract_version=network.contract_version,
            ucr_secret=_secret_of(identity.key),
        )
        result = import_file(InputFile(file.data, file.name), options)
    except FormatError as error:
        raise Malformed(error.code, f"{file.name}: {error}") from error
    if not result.ready:
        raise Malformed("not_ready", "\n  ".join((f"{file.name} was not lodged:", *_obstacles(result))))
    if result.kind != LODGE:
        raise Misuse(f"{file.name}: expected a new declaration, got {result.kind}: send it with `comity import`")
    return result


def _obstacles(result: ImportResult) -> list[str]:
    report = result.as_dict(max_values=0)
    lines = [": ".join(filter(None, (each["path"], each["field"], each["message"]))) for each in report["problems"]]
    for question in result.questions:
        for each in (*question.doubts, question):
            lines += [f"{each.path}: {each.message}"] if each is not question else []
            lines += (f"  answers={reading.answers}: {reading.label}" for reading in each.readings)
    return [
        *lines,
        "Give fields as `overrides` (the command's --set), and a layout as `answers` (its --answer).",
        "`comity import FILE` shows how it was read.",
    ]


def _under_lodged_ucr(client: Client, identity: Identity, result: ImportResult) -> ImportResult:
    """Give a file the UCR under which it was lodged before, perhaps with another key, or else a free one."""
    search = Search(result, _secret_of(identity.key))
    lodged = find_lodged(client, identity.participant, result, search, b"", partial(original_file, client))
    if lodged is None and (doubt := search.doubt) is not None:
        reason = reason_for_doubt(result, doubt)
        raise Misuse(f"{doubt.ucr} may be this consignment, but {reason}: give that `ucr`, or a new one")
    if lodged is not None and is_unverified(result, lodged):
        doubtful = f"the sheet was taken for {lodged.ucr}: if it is another consignment, give a new `ucr`"
        result = replace(result, warnings=(*result.warnings, doubtful))
    return replace(result, subject=search.subject if lodged is None else lodged.ucr)


def _repetition(client: Client, consignment: Consignment, result: ImportResult, record: Mapping[str, Any]) -> Prepared:
    ucr = result.subject
    if record["status"] in (REJECTED, REFUSED, INVALIDATED):
        raise Misuse(f"{ucr} was lodged, and is {record['status']}: to declare it anew, give a new `ucr`")
    statement = parse_statement(client.statement(record["lodged"]["statement"]).raw)
    if (statement.kind, statement.sub) != (LODGE, ucr):
        raise UntrueAnswer(f"expected the statement that lodged {ucr}, got {statement.kind} of {statement.sub}")
    saved = _path(consignment.out, statement, ".openings")
    content = lodged_content(client, ucr, record, saved.read_bytes() if saved.is_file() else b"")
    sides = (name for name in ("partner", "carrier") if statement.payload.get(name) != result.payload.get(name))
    files = compare_files(result.payload["content"], Candidate(ucr, content))
    if different := [*sides, *files.fields, *changes(result, content)]:
        advice = "amend it, or give another consignment a new `ucr`"
        raise Misuse(f"{ucr} is already lodged, and differs in {', '.join(different):.400}: {advice}")
    warnings = list(result.warnings)
    if COMMITMENTS in content:
        warnings.append(f"{ucr} is already lodged; sealed values were not compared, because `out` cannot open them")
    if consignment.attach:
        warnings.append(f"{ucr} is already lodged; the files of `attach` were neither sent nor compared")
    return Prepared(statement, False, warnings)


def _path(out: Path, statement: Statement, suffix: str) -> Path:
    """Name a file after its envelope. Each attempt seals anew, and an earlier one may still become final."""
    content: Any = statement.payload["content"]
    name = re.sub("[^A-Za-z0-9-]", "_", statement.sub)
    return out / f"{name}.{content.get(ENVELOPE, statement.id).hex():.12}{suffix}"


def _save_openings(out: Path, statement: Statement, lodgement: Lodgement) -> None:
    out.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
    sync(out.parent)
    write_new_file(_path(out, statement, ".openings"), lodgement.openings, PRIVATE_FILE_MODE)
    for upload in lodgement.uploads:
        if upload.kind is kinds.GOODS:
            write_new_file(_path(out, statement, ".goods"), upload.data, PRIVATE_FILE_MODE)


def save_proof(out: Path, result: Result[Any]) -> None:
    out.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
    replace_file(_path(out, result.statement, ".cose"), result.statement.raw, PRIVATE_FILE_MODE)
    replace_file(_path(out, result.statement, ".tlog-proof"), result.proof, PRIVATE_FILE_MODE)

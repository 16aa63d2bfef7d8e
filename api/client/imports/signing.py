"""Seals and signs the jobs of an import that are ready, unless their declarations are lodged already."""

import hashlib
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

from comity._api.client.imports.gateway import Gateway
from comity._api.client.imports.jobs import ImportJob
from comity._api.client.imports.output import saved_openings
from comity._api.documents.attachments.documents import MAX_DOCUMENT_BYTES, Document, read_document
from comity._api.documents.formats.already_lodged import (
    Candidate,
    Search,
    changes,
    compare_files,
    is_unverified,
    reason_for_doubt,
)
from comity._api.documents.formats.importing import ImportOptions, ImportResult
from comity._api.documents.formats.interface import MAX_FILE_BYTES
from comity._api.documents.formats.lodging import seal_prepared
from comity._api.documents.formats.preparing import AMEND, LODGE, PreparedDraft, prepare
from comity._api.messages import message_json
from comity._api.protocol.payload_json import as_json
from comity._api.runtime.failures import UnavailableError, UsageError
from comity._api.runtime.input_files import read_small_file
from comity._contracts.declaration.newest import SEALED_GROUPS
from comity._contracts.declaration.record import INVALIDATED, REFUSED, REJECTED
from comity._contracts.queries.fingerprints import fingerprint
from comity._ledger.errors import LedgerError
from comity._ledger.statement import Statement

ALREADY_LODGED = "already_lodged"
_KEY_OPTIONS = "--policy with --submit, or --seal-to"
_MAX_NAMED_FIELDS = 12


@dataclass(frozen=True, slots=True)
class SigningOptions:
    """Who signs, and how fields and files are protected."""

    sign: Callable[[str, str, Mapping[str, Any]], Statement]  # takes the kind, the UCR and the payload
    envelope_keys: Mapping[str, bytes]
    attachments: tuple[Path, ...]
    documents: Mapping[str, Path]  # by the name under which the declaration has them
    cites: tuple[Path, ...] = ()  # crossing certificates, which are attached too
    corrected_version: int | None = None  # makes an amendment an officer's correction of this version


def sign_jobs(
    ready: Sequence[ImportJob], signing: SigningOptions, options: ImportOptions, gateway: Gateway | None
) -> None:
    """Seal and sign the jobs that are not lodged yet. Each one's report says what became of it."""
    earlier: dict[str, Candidate] = {}
    for job in ready:
        if not _skip_if_lodged(job, earlier, gateway, options.ucr_secret):
            _fit_new_version(job, gateway, signing)
            _sign(job, signing, options)
        elif signing.attachments:
            job.report["warnings"].append("the files of --attach were neither sent nor compared with the lodged ones")


def _skip_if_lodged(job: ImportJob, earlier: dict[str, Candidate], gateway: Gateway | None, secret: bytes) -> bool:
    """Return whether this declaration is on the ledger or earlier in this run, and say so in its report.

    An amendment gets the UCR under which its declaration was lodged, and is skipped only if that is in doubt.
    """
    result = job.result
    if result is None or (result.kind != LODGE and not result.earlier_subjects):
        return False
    search = Search(result, secret)

    def find(wanted: str) -> list[str]:
        return [ucr for ucr, each in earlier.items() if result.sheets and fingerprint(each.content) == wanted]

    for ucr in search.subjects(find):
        if ucr in earlier:
            search.consider(earlier[ucr], found_under=ucr)
    lodged = search.match
    if lodged is None and gateway is not None:
        lodged = gateway.find_lodged(result, secret, saved_openings(job), search)
    doubt = search.doubt
    if lodged is None and doubt is not None:
        detail = (
            f"not sent: {doubt.ucr} may be this consignment, but {reason_for_doubt(result, doubt)}. If it is, give "
            f"--ucr {doubt.ucr}, with --amend REASON to correct it; if not, give a new --ucr"
        )
        job.report.update(state="failed", problem="possibly_already_lodged", detail=detail)
        return True
    if lodged is None and result.kind != LODGE and not result.number:
        detail = "not sent: the declaration to amend was not found; give its --ucr"
        job.report.update(state="failed", problem="not_found", detail=detail)
        return True
    if lodged is None or result.kind != LODGE:
        subject = search.subject if lodged is None else lodged.ucr
        job.result, job.report["subject"] = replace(result, subject=subject), subject
        if result.kind == LODGE:
            own = Candidate(
                subject, result.payload["content"], original=partial(read_small_file, job.file, MAX_FILE_BYTES)
            )
            # A registered file also answers for its draft.
            earlier.update(dict.fromkeys(search.derived if result.number else (subject,), own))
        return False
    if lodged.status in (REJECTED, REFUSED, INVALIDATED):
        detail = f"not sent: {lodged.ucr} was lodged, and is {lodged.status}. To declare it anew, give a new --ucr"
        job.report.update(subject=lodged.ucr, state="failed", problem="declaration_already_lodged", detail=detail)
        return True
    job.report["subject"] = lodged.ucr
    files = compare_files(result.payload["content"], lodged)
    if different := [*files.fields, *changes(result, lodged.content)]:
        amended = " It has been amended since, so this file may be the older one." if lodged.is_amended else ""
        detail = (
            f"not sent: {lodged.ucr} is already lodged, and differs in {_some(different)}.{amended} To change it, add "
            f"--amend REASON --ucr {lodged.ucr}; for another consignment, give a new --ucr"
        )
        job.report.update(state="failed", problem="declaration_already_lodged", detail=detail)
    else:
        detail = f"already lodged as {lodged.ucr}, so nothing was sent"
        unchecked = "; sealed values were not compared" if "commitments" in lodged.content else ""
        job.report.update(state=ALREADY_LODGED, detail=detail + unchecked)
        if is_unverified(result, lodged):
            job.report["warnings"].append(
                "the lodged file cannot be opened here, and nobody has confirmed this sheet's invoice number. "
                "If this is another consignment, point at its number with --answer cells.invoice_number=CELL"
            )
        job.report["warnings"] += [
            f"the file of document {number} was neither sent nor compared: the lodged one cannot be opened here. "
            f"If it has changed, add --amend REASON --ucr {lodged.ucr}"
            for number in files.unchecked
        ]
    return True


def _fit_new_version(job: ImportJob, gateway: Gateway | None, signing: SigningOptions) -> None:
    """Fit an amendment to its declaration, or make it an officer's correction."""
    if job.result is None or job.result.kind != AMEND or gateway is None:
        return
    job.result, job.present = gateway.new_version(job.result, signing.corrected_version)
    # The contract rejects an amendment that publishes sealed fields silently.
    if job.result.source.leave_open and job.result.kind == AMEND:
        job.result = replace(job.result, payload={**job.result.payload, "reveals": list(SEALED_GROUPS)})


def _sign(job: ImportJob, signing: SigningOptions, options: ImportOptions) -> None:
    """Seal and sign a job that is ready."""
    result = job.result
    if result is None:
        return
    prepared = _prepare(job, result)
    if prepared.sealed_fields and not result.source.leave_open and not signing.envelope_keys:
        raise UsageError(
            f"{job.file}: not signed: these fields would be on the ledger for ever: {_some(prepared.sealed_fields)}; "
            f"give the authorities' keys to seal them ({_KEY_OPTIONS}), or say --open"
        )
    files = _files_to_attach(job, result, signing, options)
    try:
        original = files[0] if files else None
        job.lodgement = seal_prepared(prepared, signing.envelope_keys, original=original, documents=files[1:])
    except LedgerError as error:
        raise UsageError(f"{job.file}: cannot be sealed: {error}") from error
    job.statement = signing.sign(result.kind, result.subject, job.lodgement.payload)
    job.report.update(
        statement=job.statement.id_hex,
        sealed=list(job.lodgement.sealed_fields),
        attached=[file.name for file in dict.fromkeys(files)],
    )


def _prepare(job: ImportJob, result: ImportResult) -> PreparedDraft:
    """Prepare the job's statement now that its record is known, and bring its report up to date."""
    if "content" not in result.payload:
        return PreparedDraft(result.draft)
    prepared = prepare(result.draft, job.present)
    warnings = [each for each in prepared.warnings if each not in result.warnings]
    job.report["warnings"] += map(str, warnings)
    job.report["warning_messages"] += map(message_json, warnings)
    job.report.update(kind=result.kind, payload=as_json(result.payload), commercial=list(prepared.sealed_fields))
    if result.kind == AMEND and job.present is None and not result.source.leave_open:
        job.report["notes"].append("the lodged version was not read, so everything that can be sealed is sealed")
    return prepared


def _files_to_attach(
    job: ImportJob, result: ImportResult, signing: SigningOptions, options: ImportOptions
) -> list[Document]:
    """Return the original file and those given with it, or nothing if they cannot travel."""
    possible = "content" in result.payload
    if signing.attachments and not possible:
        raise UsageError(f"{job.file}: --attach needs a file that has a declaration's content")
    if signing.attachments and not signing.envelope_keys:
        raise UsageError(f"--attach needs the authorities' keys to seal the files: give {_KEY_OPTIONS}")
    if not possible:
        return []
    if not signing.envelope_keys:
        job.report["warnings"].append(f"no file is attached, not even the original: that needs {_KEY_OPTIONS}")
        return []
    files = [_unchanged(job.file, job.sha256), *map(_document, (*job.goods, *signing.cites))]
    for name in sorted(result.used_documents):
        path = signing.documents[name]
        if path.stat().st_size > MAX_DOCUMENT_BYTES:
            job.report["warnings"].append(f"{path} is over {MAX_DOCUMENT_BYTES >> 20} MiB: only its hash is lodged")
        else:
            files.append(_unchanged(path, options.documents[name]))
    return [*files, *map(_document, signing.attachments)]


def _document(path: Path) -> Document:
    try:
        return read_document(path)
    except OSError as error:
        raise UnavailableError(f"{path}: {error.strerror or error}") from error
    except LedgerError as error:
        raise UsageError(f"{path}: {error}") from error


def _unchanged(path: Path, sha256: bytes) -> Document:
    document = _document(path)
    if hashlib.sha256(document.data).digest() != sha256:
        raise UnavailableError(f"{path}: changed during the import; run the command again")
    return document


def _some(names: list[str] | tuple[str, ...]) -> str:
    more = len(names) - _MAX_NAMED_FIELDS
    return ", ".join(names[:_MAX_NAMED_FIELDS]) + (f" and {more} more" if more > 0 else "")

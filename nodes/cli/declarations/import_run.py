"""One run of `comity import`: reads the files, seals and signs those that are ready, writes and submits them."""

import hashlib
import json
import re
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import Any

from comity._api.client.amending import CORRECTIONS
from comity._api.client.sdk.declaration_sources import import_source
from comity._api.documents.attachments import kinds
from comity._api.documents.attachments.documents import MAX_DOCUMENT_BYTES, Document, read_document
from comity._api.documents.formats.already_lodged import (
    Candidate,
    Search,
    changes,
    compare_files,
    is_unverified,
    reason_for_doubt,
)
from comity._api.documents.formats.errors import FormatError, MissingExtraError, with_encoding_advice
from comity._api.documents.formats.importing import ImportOptions, ImportResult
from comity._api.documents.formats.interface import MAX_FILE_BYTES, InputFile, ReadOptions
from comity._api.documents.formats.lodging import Lodgement, seal_prepared
from comity._api.documents.formats.preparing import AMEND, LODGE, WCO, PreparedDraft, prepare
from comity._api.documents.formats.report import Problem
from comity._api.documents.formats.tabular.pairing import packing_lists
from comity._api.messages import Message, message_json
from comity._api.protocol.payload_json import as_json
from comity._api.runtime.failures import UnavailableError, UsageError
from comity._api.runtime.input_files import read_small_file
from comity._api.runtime.progress import Progress
from comity._contracts.declaration.commitments import MAX_OPENINGS_BYTES
from comity._contracts.declaration.newest import SEALED_GROUPS
from comity._contracts.declaration.record import INVALIDATED, REFUSED, REJECTED
from comity._contracts.queries.fingerprints import fingerprint
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE
from comity._ledger.errors import LedgerError
from comity._ledger.paths import is_file, matching, read_if_present
from comity._ledger.statement import Statement
from comity._nodes.cli.declarations.import_json import json_bytes
from comity._nodes.cli.declarations.import_network import Gateway

MAX_DOCUMENT_FILE_BYTES = 256 * 1024 * 1024
STATEMENT_SUFFIX = ".cose"
PAYLOAD_SUFFIX = ".payload.json"
REPORT_SUFFIX = ".report.json"
GOODS_SUFFIX = ".goods"
OPENINGS_SUFFIX = ".openings"
AMENDMENT_PREFIX = "amendment-"  # of its folder, in that of its consignment
NEW_VERSIONS = (AMEND, *CORRECTIONS)
ALREADY_LODGED = "already_lodged"
_KEY_OPTIONS = "--policy with --submit, or --seal-to"
_MAX_NAMED_FIELDS = 12


@dataclass(frozen=True, slots=True)
class SigningOptions:
    """Who signs, and how fields and files are protected."""

    sign: Callable[[str, str, Mapping[str, Any]], Statement]  # takes the kind, the UCR and the payload
    envelope_keys: Mapping[str, bytes]
    leave_open: bool
    attachments: tuple[Path, ...]
    documents: Mapping[str, Path]  # by the name under which the declaration has them
    cites: tuple[Path, ...] = ()  # crossing certificates, which are attached too
    corrected_version: int | None = None  # makes an amendment an officer's correction of this version


@dataclass(slots=True)
class ImportJob:
    """One file on its way to the ledger. `result` is None if it was refused."""

    file: Path
    result: ImportResult | None = None
    sha256: bytes = b""
    report: dict[str, Any] = field(default_factory=dict)
    lodgement: Lodgement | None = None
    statement: Statement | None = None
    goods: tuple[Path, ...] = ()  # the lists that complete it
    out: Path | None = None  # the folder for its output
    present: Mapping[str, Any] | None = None  # the record that it changes, if that was read


def input_file(path: Path) -> InputFile:
    return InputFile(read_small_file(path, MAX_FILE_BYTES), path.name)


def consignments(
    files: Sequence[Path], options: ReadOptions, answers: Sequence[str]
) -> list[tuple[Path, tuple[Path, ...]]]:
    """Return each file to import, with those of the others that are its packing lists."""
    lists = packing_lists(map(input_file, files), options)
    # Files that are not joined would each take the answers for the first, and none those for the second.
    if not lists and (numbered := [each for each in answers if re.match(r"file\d+\.", each)]):
        lists = packing_lists(map(input_file, files), options, in_order=True)
        if len(files) > 2 or lists != {0: [1]}:
            raise UsageError(
                f"--answer {numbered[0]}: only the files of one consignment are numbered, and these are not "
                "recognised as one. Give INVOICE --goods PACKING-LIST, or import each file on its own"
            )
    joined = {at for each in lists.values() for at in each}
    return [(file, tuple(files[n] for n in lists.get(at, ()))) for at, file in enumerate(files) if at not in joined]


def document_sha256(path: Path) -> bytes:
    try:
        with path.open("rb") as file:
            if path.stat().st_size > MAX_DOCUMENT_FILE_BYTES:
                raise UsageError(f"{path}: too large: expected at most {MAX_DOCUMENT_FILE_BYTES} bytes")
            return hashlib.file_digest(file, "sha256").digest()
    except OSError as error:
        raise UnavailableError(f"{path}: {error.strerror or error}") from error


def read_jobs(
    files: Sequence[tuple[Path, tuple[Path, ...]]],
    options: ImportOptions,
    schemas_folder: Path | None = None,
    progress: Progress | None = None,
) -> list[ImportJob]:
    """Import each file with its goods lists. One that cannot be read becomes a job whose report says why."""
    schemas = _schemas(schemas_folder)
    jobs = []
    for done, (file, goods) in enumerate(files, 1):
        jobs.append(_read_job(file, goods, options, schemas))
        if progress is not None:
            progress(done, len(files))
    _finish_reports(jobs, options)
    return jobs


def _schemas(folder: Path | None) -> Any:
    if folder is None:
        return None
    from comity._api.documents.formats.wco.schemas import SchemaUnusable, SchemaValidator

    try:
        return SchemaValidator(folder)
    except SchemaUnusable as error:
        raise UsageError(f"--xsd: {error}") from error
    except OSError as error:
        raise UnavailableError(f"--xsd: {error}") from error


def _read_job(file: Path, goods: tuple[Path, ...], options: ImportOptions, schemas: Any) -> ImportJob:
    raw = read_small_file(file, MAX_FILE_BYTES)
    try:
        result = import_source(InputFile(raw, file.name), replace(options, goods=list(map(input_file, goods))))
        if schemas is not None:
            _validate(schemas, raw, result.format)
    except MissingExtraError as error:
        raise UnavailableError(f"{file}: {error}") from error
    except FormatError as error:
        if error.code in ("bad_option", "bad_table"):
            raise UsageError(f"{file}: {error}") from error
        message = with_encoding_advice(error)
        return ImportJob(file, report={"file": str(file), "ready": False, "refused": error.code, "message": message})
    return ImportJob(file, result, hashlib.sha256(raw).digest(), goods=goods)


def _validate(schemas: Any, raw: bytes, document_format: str) -> None:
    from comity._api.documents.formats.wco.schemas import SchemaUnusable

    if document_format != WCO:
        raise UsageError(f"--xsd validates WCO XML only, got {document_format}")
    try:
        schemas.check(raw)
    except SchemaUnusable as error:
        raise UsageError(f"--xsd: {error}") from error


def _finish_reports(jobs: list[ImportJob], options: ImportOptions) -> None:
    """Fill in the reports. A given document that no file declares is a problem of each, unless one was refused."""
    results = [job.result for job in jobs if job.result is not None]
    used = frozenset().union(*(result.used_documents for result in results))
    names = options.documents.keys() - used if options.with_others and len(results) == len(jobs) else ()
    unused = [Problem(Message("wco.undeclared_document", name=name), "content.documents") for name in sorted(names)]
    for job in jobs:
        if job.result is not None:
            job.result = replace(job.result, problems=(*job.result.problems, *unused))
            job.report = {"file": str(job.file), **job.result.as_dict()}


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
    if result is None or result.format == WCO or (result.kind != LODGE and not result.earlier_subjects):
        return False
    search = Search(result, secret)

    def find(wanted: str) -> list[str]:
        return [ucr for ucr, each in earlier.items() if result.sheets and fingerprint(each.content) == wanted]

    for ucr in search.subjects(find):
        if ucr in earlier:
            search.consider(earlier[ucr], found_under=ucr)
    lodged = search.match
    if lodged is None and gateway is not None:
        lodged = gateway.find_lodged(result, secret, _saved_openings(job), search)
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
    if signing.leave_open and job.result.kind == AMEND:
        job.result = replace(job.result, payload={**job.result.payload, "reveals": list(SEALED_GROUPS)})


def choose_folders(jobs: list[ImportJob], out: Path | None, *, is_saved: bool) -> None:
    """Consignments' files often have the same names. In a saved folder, or on a clash, each gets its own folder."""
    for job in jobs:
        job.out = out
        if out is not None and (is_saved or _is_name_taken(job, out)):
            job.out = consignment_folder(job, out) if job.report["ready"] else None
            if job.out is not None and job.statement is not None and job.statement.kind in NEW_VERSIONS:
                job.out /= f"{AMENDMENT_PREFIX}{job.statement.id_hex:.12}"


def consignment_folder(job: ImportJob, out: Path) -> Path:
    return out / str(job.report["subject"]).replace("/", "_")


def _is_name_taken(job: ImportJob, folder: Path) -> bool:
    """Return whether a file of this name was signed into the folder for another consignment, or before an amendment."""
    with suppress(FileNotFoundError, ValueError, RecursionError):
        report = json.loads((folder / f"{job.file.stem}{REPORT_SUFFIX}").read_bytes())
        if isinstance(report, dict) and "statement" in report:
            is_amendment = job.statement is not None and job.statement.kind in NEW_VERSIONS
            return is_amendment or report.get("subject") != job.report.get("subject")
    return False


def _saved_openings(job: ImportJob) -> bytes:
    """Return the openings that the last import of a file of this name wrote into the folder, if there are any."""
    parents = () if job.out is None else (job.out, consignment_folder(job, job.out))
    folders = [each for parent in parents for each in (parent, *matching(parent, f"{AMENDMENT_PREFIX}*"))]
    paths = [path for each in folders if is_file(path := each / f"{job.file.stem}{OPENINGS_SUFFIX}")]
    return read_small_file(max(paths, key=lambda each: each.stat().st_mtime_ns), MAX_OPENINGS_BYTES) if paths else b""


def _sign(job: ImportJob, signing: SigningOptions, options: ImportOptions) -> None:
    """Seal and sign a job that is ready."""
    result = job.result
    if result is None:
        return
    prepared = _prepare(job, result, leave_open=signing.leave_open)
    if prepared.sealed_fields and not signing.leave_open and not signing.envelope_keys:
        raise UsageError(
            f"{job.file}: not signed: these fields would be on the ledger for ever: {_some(prepared.sealed_fields)}; "
            f"give the authorities' keys to seal them ({_KEY_OPTIONS}), or say --open"
        )
    files = _files_to_attach(job, result, signing, options)
    try:
        original = files[0] if files else None
        job.lodgement = seal_prepared(
            prepared, signing.envelope_keys, original=original, documents=files[1:], leave_open=signing.leave_open
        )
    except LedgerError as error:
        raise UsageError(f"{job.file}: cannot be sealed: {error}") from error
    job.statement = signing.sign(result.kind, result.subject, job.lodgement.payload)
    job.report.update(
        statement=job.statement.id_hex,
        sealed=list(job.lodgement.sealed_fields),
        attached=[file.name for file in dict.fromkeys(files)],
    )


def _prepare(job: ImportJob, result: ImportResult, *, leave_open: bool) -> PreparedDraft:
    """Prepare the job's statement now that its record is known, and bring its report up to date."""
    if "content" not in result.payload:
        return PreparedDraft(result.draft)
    prepared = prepare(result.draft, job.present)
    warnings = [each for each in prepared.warnings if each not in result.warnings]
    job.report["warnings"] += map(str, warnings)
    job.report["warning_messages"] += map(message_json, warnings)
    job.report.update(kind=result.kind, payload=as_json(result.payload), commercial=list(prepared.sealed_fields))
    if result.kind == AMEND and job.present is None and not leave_open:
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


def files_to_write(jobs: Sequence[ImportJob]) -> list[tuple[Path, bytes, int]]:
    """Prepare the jobs' folders, and return each file's path, content and mode.

    Write all or none, so that the same command can be run again after a mistake is corrected.
    """
    outputs = [(job, job.out) for job in jobs if job.out is not None]
    for job, folder in outputs:
        try:
            folder.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
        except OSError as error:
            raise UnavailableError(f"{folder}: {error.strerror or error}") from error
        _remove_unsigned_output(job, folder)
    return [
        (folder / f"{job.file.stem}{suffix}", data, PRIVATE_FILE_MODE)
        for job, folder in outputs
        for suffix, data in _output_files(job).items()
    ]


def _remove_unsigned_output(job: ImportJob, folder: Path) -> None:
    """Remove what an earlier run on this file wrote if it signed nothing, unless somebody has edited it since."""
    report_path, payload_path = (folder / f"{job.file.stem}{suffix}" for suffix in (REPORT_SUFFIX, PAYLOAD_SUFFIX))
    with suppress(OSError, ValueError, RecursionError):
        written = report_path.read_bytes()
        report = json.loads(written)
        if not isinstance(report, dict) or json_bytes(report) != written or "statement" in report:
            return
        if Path(str(report.get("file"))).name != job.file.name:
            return
        if read_if_present(payload_path) not in (None, json_bytes(report.get("payload"))):
            return
        payload_path.unlink(missing_ok=True)
        report_path.unlink()


def _output_files(job: ImportJob) -> dict[str, bytes]:
    """Return what is written for a job, by the suffix of the file's name."""
    files = {REPORT_SUFFIX: json_bytes(job.report)}
    if job.result is not None and job.result.ready:
        files[PAYLOAD_SUFFIX] = json_bytes(job.report["payload"])
    if job.statement is not None and job.lodgement is not None:
        files[STATEMENT_SUFFIX] = job.statement.raw
        if job.lodgement.openings:
            files[OPENINGS_SUFFIX] = job.lodgement.openings
        for number, upload in enumerate(job.lodgement.uploads, 1):
            prefix = f".{number}" if upload.kind is kinds.DOCUMENT else ""
            files[f"{prefix}.{upload.kind.name}"] = upload.data
    return files


def _some(names: list[str] | tuple[str, ...]) -> str:
    more = len(names) - _MAX_NAMED_FIELDS
    return ", ".join(names[:_MAX_NAMED_FIELDS]) + (f" and {more} more" if more > 0 else "")

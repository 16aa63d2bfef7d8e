"""Reads the files of one import into jobs, each with its report."""

import hashlib
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from comity._api.client.sdk.declaration_sources import import_source
from comity._api.documents.formats.errors import FormatError, MissingExtraError, with_encoding_advice
from comity._api.documents.formats.importing import ImportOptions, ImportResult
from comity._api.documents.formats.interface import MAX_FILE_BYTES, InputFile, ReadOptions
from comity._api.documents.formats.lodging import Lodgement
from comity._api.documents.formats.preparing import WCO
from comity._api.documents.formats.report import Problem
from comity._api.documents.formats.tabular.pairing import packing_lists
from comity._api.messages import Message
from comity._api.runtime.failures import UnavailableError, UsageError
from comity._api.runtime.input_files import read_small_file
from comity._api.runtime.progress import Progress
from comity._ledger.statement import Statement

MAX_DOCUMENT_FILE_BYTES = 256 * 1024 * 1024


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


def group_consignments(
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

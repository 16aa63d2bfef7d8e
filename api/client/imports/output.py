"""The files that an import keeps: where they go, and what an earlier import has left there."""

import json
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from comity._api.client.amending import CORRECTIONS
from comity._api.client.imports.jobs import ImportJob
from comity._api.client.imports.report_json import json_bytes
from comity._api.documents.attachments import kinds
from comity._api.documents.formats.preparing import AMEND
from comity._api.runtime.failures import UnavailableError
from comity._api.runtime.input_files import read_small_file
from comity._contracts.declaration.commitments import MAX_OPENINGS_BYTES
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE
from comity._ledger.paths import is_file, matching, read_if_present

STATEMENT_SUFFIX = ".cose"
PAYLOAD_SUFFIX = ".payload.json"
REPORT_SUFFIX = ".report.json"
GOODS_SUFFIX = ".goods"
OPENINGS_SUFFIX = ".openings"
AMENDMENT_PREFIX = "amendment-"  # of its folder, in that of its consignment
NEW_VERSIONS = (AMEND, *CORRECTIONS)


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


def saved_openings(job: ImportJob) -> bytes:
    """Return the openings that the last import of a file of this name wrote into the folder, if there are any."""
    parents = () if job.out is None else (job.out, consignment_folder(job, job.out))
    folders = [each for parent in parents for each in (parent, *matching(parent, f"{AMENDMENT_PREFIX}*"))]
    paths = [path for each in folders if is_file(path := each / f"{job.file.stem}{OPENINGS_SUFFIX}")]
    return read_small_file(max(paths, key=lambda each: each.stat().st_mtime_ns), MAX_OPENINGS_BYTES) if paths else b""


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

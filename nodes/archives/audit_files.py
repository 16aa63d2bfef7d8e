"""Writes the files of `comity audit`. A failure goes to `unwritten`, so that the verdict is still printed."""

from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING

from comity._api.runtime.progress import Feedback
from comity._nodes.archives.coverage import Coverage

if TYPE_CHECKING:
    from comity._api.documents.inbound.value_gaps import ValueComparison
    from comity._ledger.audit.run import AuditReport
    from comity._ledger.audit.saved_audit import SavedAudit


def write_annex(
    path: Path,
    values: ValueComparison,
    report: AuditReport,
    coverage: Coverage,
    language: str,
    unwritten: list[str],
    feedback: Feedback,
) -> None:
    from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file
    from comity._nodes.archives.report.annex import annex_page

    try:
        replace_file(path, annex_page(values, report.origin or "", coverage, language), PRIVATE_FILE_MODE)
    except OSError as error:
        unwritten.append(f"{path}: {error.strerror or error}")
    if count := len(values.not_compared["sealed"]):
        advice = "check --envelope-key and --attachment"
        feedback.tell(f"warning: the values of {count} declarations could not be opened: {advice}")


def write_audited_tables(
    directory: Path,
    report: AuditReport,
    coverage: Coverage | None,
    folder: Path | None,
    unwritten: list[str],
    feedback: Feedback,
) -> dict[Path, int]:
    """Write the tables of exactly the audited entries, and return the number of rows in each file."""
    from comity._ledger.errors import LedgerError
    from comity._ledger.tlog.checkpoint import Checkpoint
    from comity._nodes.archives.tables import TableRequest, write_tables

    if folder is None or coverage is None or report.origin is None or report.root is None:
        return {}
    checkpoint = Checkpoint(report.origin, report.size, report.root)
    first = None if coverage.from_ms is None else datetime.fromtimestamp(coverage.from_ms // 1000, UTC).date()
    size = report.period.end if report.period else None
    try:
        result = write_tables(
            directory, checkpoint, TableRequest(folder, days=(first, None)), feedback, anew=True, size=size
        )
    except (LedgerError, OSError) as error:
        unwritten.append(f"{folder}: no tables were written: {error}")
        return {}
    return {folder / name: rows for name, rows in result.files.items()}


def write_file(path: Path, data: bytes, unwritten: list[str]) -> bool:
    """Write a file and return whether that succeeded."""
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data)
    except OSError as error:
        unwritten.append(f"{path}: {error.strerror or error}")
        return False
    return True


def write_evidence(
    folder: Path, directory: Path, policy: bytes, report: AuditReport, since: SavedAudit | None, unwritten: list[str]
) -> list[str]:
    """Write an evidence bundle, named by its id, for each provable fault. Return one line of text for each file."""
    from comity._ledger.audit.archive_tree import ArchiveTree
    from comity._ledger.errors import LedgerError
    from comity._ledger.evidence.builder import conflicting_heads, evidence_in_archive
    from comity._ledger.evidence.bundle import SUFFIX, SignedHead
    from comity._ledger.evidence.check import check_evidence

    found = [] if report.holds else list(evidence_in_archive(directory, policy, report))
    if since is not None:
        # Compare the checkpoint of the earlier audit with that of this archive: both were final.
        try:
            tree = ArchiveTree(directory)
            conflict = conflicting_heads(SignedHead(since.header.note), SignedHead(tree.note), tree)
            if conflict is not None and check_evidence([policy], conflict.encode()).holds:
                found.append(conflict)
        except LedgerError:
            pass  # the archive cannot be read that far; the report gives the reason
    written = []
    for each in found:
        path = folder / f"{each.id}{SUFFIX}"
        raw = each.encode()
        if write_file(path, raw, unwritten):
            written.append(f"{path}: {check_evidence([policy], raw).words}")
    return written

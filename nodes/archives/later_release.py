"""Tells an archive that is too new for this program from one that is invalid."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from comity._api.runtime.failures import UnavailableError
from comity._contracts.releases import ReleaseNeeded, check_genesis
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.reader import VerifiedLog
from comity._ledger.audit.report import AuditCheck, AuditReport, FaultCode
from comity._ledger.errors import LedgerError
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import Genesis, LaterBlockRecord


class LaterFormatError(UnavailableError):
    def __init__(self, reason: str) -> None:
        super().__init__(f"Not verified: it claims a later format; this archive needs a newer release: {reason}")


@contextmanager
def later_format_errors() -> Iterator[None]:
    """Raise LaterFormatError if this program is too old for the entries, which must be of a verified checkpoint."""
    try:
        yield
    except (LedgerError, ReleaseNeeded) as error:
        if reason := _unsupported(error):
            raise LaterFormatError(reason) from error
        raise


def _unsupported(error: Exception) -> str | None:
    for each in (error, error.__cause__):
        if isinstance(each, ReleaseNeeded):
            return str(each)
    return error.kind if isinstance(error, LaterBlockRecord) else None


def later_release_needed(directory: Path, report: AuditReport) -> str | None:
    """Say what this program lacks, if that explains every fault. Both authorities have then cosigned the claim."""
    faults = report.faults
    if not faults or report.origin is None or report.root is None:
        return None
    codes = {each.code for each in faults}
    if codes == {FaultCode.LATER_CONTRACT}:
        return faults[0].unsupported
    # Statements seem to lack their block record if it cannot be read.
    if codes - {FaultCode.BLOCK_RECORD_MISSING} == {FaultCode.LATER_BLOCK_RECORD}:
        return faults[0].unsupported
    if [(each.check, each.entry) for each in faults] != [(AuditCheck.OUTCOMES, 0)]:
        return None
    log = VerifiedLog(ArchiveFolder(directory), Checkpoint(report.origin, report.size, report.root))
    try:
        if isinstance(first := log.block_of(0)[1], Genesis):
            check_genesis(first)
    except LedgerError as error:
        return _unsupported(error)
    return None

"""Collects what the page and its annex need during an audit, from the state that the audit itself computes."""

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from comity._api.runtime.progress import Feedback
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.record import Movement
from comity._contracts.queries.audit_figures import AuditStatistics
from comity._contracts.queries.dwell import BORDER_WAIVED, DwellLogReader, Measurement, day_of
from comity._contracts.queries.period_figures import PeriodFigures
from comity._contracts.queries.timeline_dwell import read_executing
from comity._contracts.verdict.movement import MovementSummary
from comity._ledger.archive.entries import read_entries
from comity._ledger.audit.report import AuditReport
from comity._ledger.errors import LedgerError
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import Genesis

if TYPE_CHECKING:
    from comity._api.documents.inbound.value_gaps import ValueComparison


class ReportCollector:
    """A `RecordObserver`. The values stay apart from the figures, so that the page cannot show them."""

    def __init__(self, values: ValueComparison | None) -> None:
        self.statistics = AuditStatistics()
        self.figures = PeriodFigures(0, self.statistics.waivers_ms)
        self._values = values

    def add_movement(self, record: Movement, summary: MovementSummary, declarations: Sequence[Declaration]) -> None:
        self.figures.add_movement(record, summary, declarations)

    def add_declaration(self, record: Declaration, opening: Declaration | None = None) -> None:
        self.figures.add_declaration(record)
        if self._values is not None:
            self._values.add(record, opening)

    def finish(self, directory: Path, report: AuditReport, feedback: Feedback) -> None:
        """Limit the statistics to the period, and give them exact durations."""
        if not report.holds or report.origin is None or report.root is None:
            return
        checkpoint = Checkpoint(report.origin, report.size, report.root)
        self.figures.countries = _countries(directory, checkpoint)
        measured = self.figures.measured
        if self.figures.has_old_records and report.period is None:
            measured = _measure_again(directory, checkpoint, feedback)
        elif report.before or (report.period and report.period.first):
            # The audit has not read the earlier waivers.
            measured = [found for found in measured if found.interval not in ("waiver", BORDER_WAIVED)]
        statistics = self.statistics
        statistics.first_ms = self.figures.from_ms
        statistics.replace_times(measured)
        statistics.days = {day: counts for day, counts in statistics.days.items() if day >= day_of(statistics.first_ms)}


def _countries(directory: Path, checkpoint: Checkpoint) -> dict[str, str]:
    """Return each authority's country. The audit of a period does not observe the genesis record."""
    with suppress(LedgerError):  # if the archive has changed since it was audited, the page shows the ids
        genesis = Genesis.decode(next(read_entries(directory, checkpoint)))
        return {authority.name: authority.country for authority in genesis.authorities}
    return {}


def _measure_again(directory: Path, checkpoint: Checkpoint, feedback: Feedback) -> list[Measurement]:
    reader = DwellLogReader([])
    try:
        read_executing(reader, read_entries(directory, checkpoint), checkpoint.size)
    except LedgerError as error:  # the archive has changed since it was audited
        feedback.tell(f"{directory}: the report has no dwell times: {error}")
        return []
    return reader.measured

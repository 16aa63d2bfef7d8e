"""The part of `comity audit` that checks one period, or joins saved ones, and the words of its report."""

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path

from comity._api.messages import render
from comity._api.runtime.failures import UnavailableError, UsageError
from comity._api.runtime.progress import Feedback
from comity._contracts.audit.movement_review import MovementReviewer, RecordObserver
from comity._contracts.registry.record import decode_participant
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.reader import VerifiedLog
from comity._ledger.audit.archive_tree import ArchiveTree
from comity._ledger.audit.periods.audit import (
    audit_period,
    join_periods,
    joined_size,
    load_start,
    require_matching_periods,
)
from comity._ledger.audit.periods.results import SavedPeriod
from comity._ledger.audit.report import AuditReport
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.paths import is_dir, matching
from comity._ledger.time_format import SHORT, time_text
from comity._nodes.archives.coverage import Coverage, Span
from comity._nodes.archives.reading import archive_errors, states_of


def size_at(log: VerifiedLog, place: Span | int, *, is_end: bool) -> int:
    """Return the number of entries before the beginning or the end of a month or day. Raises Malformed, Misuse."""
    if isinstance(place, Span):
        return log.size_before(place.until_ms if is_end else place.from_ms)
    if place:
        log.record_before(place)
    return place


def enrolled_keys(record: bytes) -> list[bytes]:
    return [key.cose_key for key in decode_participant(record).keys]


def prepare_period(
    directory: Path,
    folder: Path | None,
    first: Span | int | None,
    last: Span | int | None,
    observer: RecordObserver | None,
    feedback: Feedback,
) -> tuple[Callable[..., AuditReport], Coverage]:
    """Load the state with which a period begins, and return `audit_period` for it and what it will cover."""
    if isinstance(first, Span) and isinstance(last, Span) and first.from_ms >= last.until_ms:
        raise UsageError("--from is after --to")
    kept = states_of(directory, folder)
    with archive_errors(directory):
        log = VerifiedLog(ArchiveFolder(directory), ArchiveTree(directory).checkpoint)  # the audit checks its signers
        wanted = 0 if first is None else size_at(log, first, is_end=False)
        end = None if last is None else size_at(log, last, is_end=True)
        coverage = Coverage(
            first.from_ms if isinstance(first, Span) else log.record_before(first).time_ms if first else None,
            last.until_ms if isinstance(last, Span) else log.record_before(last).time_ms if last else None,
            log.reach_ms,
        )
        if wanted >= (log.size if end is None else end):
            if coverage.is_failure:
                raise UnavailableError(f"{coverage.sentence()} Update {directory}")
            raise Misuse(f"{directory} has no block in that period. {coverage.sentence()}")
        size = kept.latest(wanted)
        if size < wanted:
            feedback.tell(
                f"{kept.folder} has no state after {wanted} entries, so the audit begins earlier, at entry {size}. "
                "Fetch the states with `comity export`, or make them with `comity state export`"
            )
        start = load_start(directory, kept, size, enrolled_keys, MovementReviewer(observer))
        return partial(audit_period, start=start, end=end, asked_from=wanted), coverage


def prepare_join(
    directory: Path, folder: Path | None, paths: Sequence[Path], feedback: Feedback
) -> Callable[..., AuditReport]:
    """Read saved periods, load the state after them, and return `join_periods` for them."""
    kept = states_of(directory, folder)
    with archive_errors(directory):
        files = [each for path in paths for each in (matching(path, "[!.]*") if is_dir(path) else [path])]
        try:
            periods = [SavedPeriod(each) for each in files if each in paths or each.suffix != ".html"]
        except Malformed as error:
            raise Misuse(str(error)) from error
        if not periods:
            raise Misuse(f"--join: {paths[0]} has no files")
        require_matching_periods(directory, periods)
        size = joined_size(periods, kept)
        if size < max(each.header.end for each in periods):
            feedback.tell(f"{kept.folder} has no state after the last period: executing from entry {size} on")
        return partial(join_periods, start=load_start(directory, kept, size, enrolled_keys), periods=periods)


def scope_sentences(report: AuditReport, language: str) -> Iterator[str]:
    """Say what an audit assumed and what it re-executed, if that was not the whole log."""

    def text_of(name: str, **params: object) -> str:
        return render(language, f"audit_report.period.{name}", params)

    for each in report.joined:
        yield text_of("joined", first=each.first, last=each.end - 1, program=each.program)
    period = report.period
    if period is None:
        return
    if (state := period.assumed) is not None:
        time = time_text(state.time_ms // 1000, SHORT)
        yield text_of("assumed", count=period.first, height=state.height, time=time, root=state.state_root.hex())
    if period.blocks:
        time = time_text(period.last_time_ms // 1000, SHORT)
        counts = {"statements": period.statements, "blocks": period.blocks}
        yield text_of("executed", first=period.first, last=period.end - 1, time=time, **counts)
    if period.end < report.size:
        yield text_of("later", first=period.end)
    if period.left_checks:
        yield text_of("left", checks=", ".join(map(str, period.left_checks)))

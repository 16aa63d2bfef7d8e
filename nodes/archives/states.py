"""Makes, downloads and verifies the states beside an archive, from which an audit can begin."""

import secrets
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError
from comity._api.runtime.progress import Feedback, Progress
from comity._contracts.audit import replay
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.reader import VerifiedLog
from comity._ledger.atomic_files import PRIVATE_FOLDER_MODE
from comity._ledger.audit.periods.export import due_month_end, export_states, month_ends, open_segments, proven_record
from comity._ledger.audit.periods.states import KeptStates, WrongState
from comity._ledger.errors import LedgerError, Misuse
from comity._ledger.paths import is_dir
from comity._ledger.tlog.entry import BlockRecord
from comity._ledger.tlog.policy import Policy, parse_policy
from comity._nodes.archives.coverage import Coverage, Span
from comity._nodes.archives.later_release import later_format_errors
from comity._nodes.archives.periods import size_at
from comity._nodes.archives.reading import archive_errors, require_folder, states_of, verified_log


class StateFile(NamedTuple):
    file: str
    bytes: int
    entries: int
    height: int
    time_ms: int
    state_root: str

    @classmethod
    def of(cls, kept: KeptStates, size: int, record: BlockRecord) -> StateFile:
        path = kept.path(size)
        return cls(str(path), path.stat().st_size, size, record.height, record.time_ms, record.state_root.hex())


def make_states(
    directory: Path, policy: Policy, kept: KeptStates, place: Span | int | None, feedback: Feedback
) -> list[StateFile] | None:
    """Save the state at `place`, or at the end of each month. Return the new files, or None if no month has ended."""
    with archive_errors(directory, RefusedError), later_format_errors(), feedback.progress("entries") as progress:
        log, _ = verified_log(directory, policy)
        sizes = list(month_ends(log, 0)) if place is None else [size_at(log, place, is_end=True)]
        if isinstance(place, Span) and (coverage := Coverage(*place, log.reach_ms)).is_failure:
            raise UnavailableError(f"{coverage.sentence()} To export the last state, pass --at {log.size}")
        if not all(sizes):
            raise UsageError(f"--at: {directory} has no block by then")
        records = {size: log.record_before(size) for size in sizes}
        kept.folder.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
        if present := max(set(sizes).intersection(kept.sizes()), default=0):
            kept.verify(present, records[present])  # it rests on the increments before it
        _discard_damaged_segments(kept, log, feedback.tell)
        added = export_states(directory, policy, replay.ContractReplay(), kept, sizes, progress)
        return [StateFile.of(kept, size, records[size]) for size in added] if sizes else None


def _discard_damaged_segments(kept: KeptStates, log: VerifiedLog, tell: Callable[[str], None]) -> None:
    if damage := (segments := open_segments(kept, log)).damage():
        tell(f"warning: {damage}: the states of the segments are made again")
        segments.discard()


def verify_states(directory: Path, policy: Policy, kept: KeptStates) -> list[StateFile]:
    """Verify each kept state against its cosigned root. Raises RefusedError for the first that is invalid."""
    valid: list[StateFile] = []
    require_folder(kept.folder)
    with archive_errors(directory), later_format_errors():
        for size in kept.sizes():
            try:
                checkpoint = verified_log(directory, policy)[1]
                kept.require_within(size, checkpoint.size)
                record = proven_record(ArchiveFolder(directory), checkpoint, size)
                kept.verify(size, record)
            except (WrongState, Misuse) as error:
                reason = str(error) if str(kept.folder) in str(error) else f"{kept.path(size)}: {error}"
                raise RefusedError(f"{reason}. The {len(valid)} states before it are valid") from error
            valid.append(StateFile.of(kept, size, record))
        if damage := open_segments(kept, verified_log(directory, policy)[0]).damage():
            raise RefusedError(f"{damage}. It only slows down an audit, and `comity state export` repairs it")
    return valid


def add_due_state(
    directory: Path,
    policy: bytes,
    tell: Callable[[str], None],
    progress: Progress | None = None,
    *,
    create: bool = False,
    all_months: bool = False,
) -> None:
    """Add the next finished month, or all of them, to ARCHIVE.states, if that folder exists or `create` is set.

    A program that runs again soon takes one month at a time, so that it returns to fetching. A failure is only a
    warning: the archive is complete without its states. Each run also checks every segment, and one month's state at
    random.
    """
    kept = states_of(directory, None)
    if not create and not is_dir(kept.folder):
        return
    try:
        parsed = parse_policy(policy)
        log, _ = verified_log(directory, parsed)
        _discard_damaged_segments(kept, log, tell)
        if due := due_month_end(kept, log):
            sizes = [due, *month_ends(log, due)] if all_months else [due]
            for size in export_states(directory, parsed, replay.ContractReplay(), kept, sizes, progress):
                tell(f"{kept.path(size)}: saved the state at the end of a month")
    except (LedgerError, OSError) as error:
        tell(f"warning: {directory} is up to date, but its monthly state was not saved: {error}")
        return
    try:
        if sizes := kept.sizes():
            kept.check_file(secrets.choice(sizes))
    except (LedgerError, OSError) as error:
        advice = "delete it and the later states, and they are made again"
        tell(f"warning: {directory} is up to date, but {error}: {advice}")


def warn_of_repairs(directory: Path, files: int, tell: Callable[[str], None]) -> None:
    if files:
        tell(f"warning: {directory}: {files} old files were damaged or missing, and were fetched again")

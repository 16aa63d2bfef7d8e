"""Writes the tables of an archive, for `comity export` and `comity audit`."""

import datetime
import hashlib
import importlib.util
from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass, field
from pathlib import Path

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.kinds import ENVELOPE, GOODS
from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError
from comity._api.runtime.input_files import read_policy, read_small_file
from comity._api.runtime.progress import Feedback
from comity._api.runtime.rare_collections import rare_collections
from comity._api.runtime.trust_files import follow_membership
from comity._api.tables.builder import update_tables
from comity._api.tables.contents import FileSource, GivenFiles, complete_contents
from comity._api.tables.database import TablesDatabase
from comity._api.tables.files import write_files
from comity._api.tables.set_aside import MissingPart, missing_parts
from comity._ledger.archive.export import MEMBERSHIP, TileSource
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.reader import VerifiedLog
from comity._ledger.errors import LedgerError, Misuse, code_of
from comity._ledger.installation import install_command
from comity._ledger.paths import descendants, exists, is_dir, is_file
from comity._ledger.safe_text import printable_line
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.policy import parse_policy, verify_checkpoint
from comity._nodes.archives.coverage import Coverage
from comity._nodes.archives.later_release import later_format_errors
from comity._nodes.archives.reading import require_folder

_LIBRARIES = {"xlsx": "openpyxl", "parquet": "pyarrow"}


@dataclass(frozen=True, slots=True)
class TableRequest:
    folder: Path
    file_format: str = "csv"
    days: tuple[datetime.date | None, datetime.date | None] = (None, None)
    files: FileSource = field(default_factory=lambda: GivenFiles({}))
    keys: Sequence[EnvelopePrivateKey] = ()

    @property
    def database(self) -> Path:
        """Beside the folder, not in it: the file has every period, and the folder is what people pass on."""
        folder = self.folder.resolve()
        return folder.with_name(f"{folder.name}.sqlite")


@dataclass(frozen=True, slots=True)
class TableResult:
    size: int
    entries_read: int
    files: dict[str, int]
    # Versions whose goods list or envelope was needed, and is not there or cannot be opened.
    incomplete_versions: int
    set_aside: Sequence[MissingPart] = ()


def write_tables(
    archive: Path,
    checkpoint: Checkpoint,
    request: TableRequest,
    feedback: Feedback,
    *,
    anew: bool = False,
    size: int | None = None,
) -> TableResult:
    """Write the tables as of a verified checkpoint, or of its first `size` entries. Raises LedgerError or OSError.

    With `anew`, nothing that an earlier run left in the database is used: anybody may have edited it since.
    """
    if request.folder.resolve().is_relative_to(archive.resolve()):
        raise Misuse(f"{request.folder}: expected a folder outside the archive, whose audit allows no other files")
    source: TileSource = ArchiveFolder(archive)
    if size is not None:
        source = log = VerifiedLog(source, checkpoint)
        checkpoint = log.checkpoint_at(size)
    request.database.parent.mkdir(parents=True, exist_ok=True)
    with rare_collections(), closing(TablesDatabase(request.database)) as database:
        if anew:
            database.clear()
        if database.position.size > checkpoint.size:
            raise Misuse(f"{request.database}: was built from more entries than {archive} has: name another folder")
        with feedback.progress("entries") as progress:
            read = update_tables(database, source, checkpoint, progress)
        incomplete = complete_contents(database, request.files, request.keys)
        with feedback.progress("tables") as progress:
            files = write_files(database, request.folder, request.file_format, request.days, progress)
        with database.transaction(write=False):
            set_aside = missing_parts(database)
    for each in set_aside:
        feedback.tell(printable_line(f"warning: the tables lack {each.record} ({each.part}): {each.reason}"))
    return TableResult(checkpoint.size, read, files, incomplete, set_aside)


def given_files(paths: Sequence[Path]) -> GivenFiles:
    """Find envelopes and goods lists by their hashes. In a folder, files that are too large for either are ignored."""
    most_bytes = max(ENVELOPE.max_bytes, GOODS.max_bytes)
    files = [path for path in paths if not is_dir(path)]
    for folder in filter(is_dir, paths):
        files += [path for path in descendants(folder) if is_file(path) and path.stat().st_size <= most_bytes]
    return GivenFiles({hashlib.sha256(read_small_file(path, most_bytes)).digest(): path for path in files})


def export_tables(
    archive: Path, policy_path: Path, genesis_path: Path | None, request: TableRequest, feedback: Feedback
) -> tuple[TableResult, Coverage]:
    """Verify the archive's checkpoint, and write the tables. Raises ProcedureError."""
    first, last = request.days
    if first and last and first > last:
        raise UsageError(f"--to: expected {first} or later, got {last}")
    if exists(request.folder) and not is_dir(request.folder):
        raise UsageError(f"--out: {request.folder} is a file: expected a folder for the tables")
    if request.folder.suffix.lower() in (".csv", ".xlsx") and not exists(request.folder):
        raise UsageError(f"--out: expected a folder, which gets one file for each table, got {request.folder}")
    library = _LIBRARIES.get(request.file_format)
    if library is not None and importlib.util.find_spec(library) is None:
        advice = f"use csv, or run {install_command('tables')}"
        raise UnavailableError(f"--format {request.file_format} needs {library}: {advice}")
    require_folder(archive)
    policy = read_policy(policy_path)
    try:
        note = ArchiveFolder(archive).checkpoint()
        changes = read_small_file(archive / MEMBERSHIP) if exists(archive / MEMBERSHIP) else b""
        checkpoint = verify_checkpoint(note, parse_policy(follow_membership(policy, note, genesis_path, changes)))
        with later_format_errors():
            coverage = Coverage.of_days(first, last, VerifiedLog(ArchiveFolder(archive), checkpoint).reach_ms)
            return write_tables(archive, checkpoint, request, feedback), coverage
    except Misuse as error:
        raise UsageError(str(error)) from error
    except LedgerError as error:
        advice = f". If the tables were built from another ledger, delete {request.database}"
        raise RefusedError(f"{archive}: {error}{advice if code_of(error) == 'log_differs' else ''}") from error
    except OSError as error:
        raise UnavailableError(f"{error.filename or request.folder}: {error.strerror or error}") from error

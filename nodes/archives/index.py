"""Opens an archive's index for a command, brings it up to date, and builds it anew if it cannot be used.

Sums and search terms are not in the cosigned state, so nothing can prove them to a reader. The index is therefore in
the user's cache, not with the archive: an archive may be read-only, and may come from the party that is being audited.
It opens only with a secret that depends on the user, on `CONTENT_VERSION`, and on the Unicode tables that fold its
search terms.

### The index

The first `comity find`, `dwell`, `trade` or `traffic` executes the archive into an index in `~/.cache/comity`, and
later ones read only new entries. The index is built anew if it is damaged or another user's, or if a new release of
Comity or Python has changed what it holds. It contains ledger data, so delete it with the archive.

A `.checkpoint` file beside the index remembers how far the archive was read, also when the index is rebuilt or deleted.
An archive that is shorter than that, or has another history, is refused with exit status 1. To read an older copy on
purpose, pass `--no-index`. If your trust file shares no key with those used before, the command assumes that the folder
now holds another ledger, and builds a new index.

If the archive needs a newer release of Comity, these commands and the exports say "Not verified", with exit status 3.
"""

import hmac
import os
import secrets
import sys
import unicodedata
from collections.abc import Callable
from contextlib import closing, suppress
from hashlib import sha256
from pathlib import Path

from comity._api.runtime.failures import UsageError
from comity._api.runtime.input_files import read_policy
from comity._api.runtime.progress import Feedback
from comity._contracts.queries.archive_index.index import CONTENT_VERSION, ArchiveIndex
from comity._ledger.archive.checked_store import CheckedStore, StoreBusy, StoreDamaged
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE, write_new_file
from comity._ledger.errors import Untrue
from comity._ledger.paths import exists
from comity._ledger.tlog.policy import Policy, parse_policy, verify_checkpoint
from comity._nodes.archives.last_read import LastRead, last_read_path, load_last_read, save_last_read
from comity._nodes.archives.later_release import later_format_errors
from comity._nodes.archives.reading import archive_errors, require_folder

_SECRET_BYTES = 32
# That release derived the secret from its program's id, and kept the last checkpoint only inside the index.
_RELEASE_0_6_0 = "comity 0.6.0 0dc6d59bd87d283d2cab77d4a7de1ae2"


def cache_folder() -> Path:
    base = os.environ.get("LOCALAPPDATA" if sys.platform == "win32" else "XDG_CACHE_HOME")
    return (Path(base) if base else Path.home() / ".cache") / "comity"


def index_path(directory: Path, folder: Path | None = None) -> Path:
    directory = directory.resolve()
    return (folder or cache_folder()) / f"{directory.name[:40]}-{sha256(bytes(directory)).hexdigest()[:16]}.index"


def _secret(version: str) -> bytes:
    path = cache_folder() / "index.key"
    if not exists(path):
        path.parent.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
        with suppress(FileExistsError):
            write_new_file(path, secrets.token_bytes(_SECRET_BYTES), PRIVATE_FILE_MODE)
    return hmac.digest(path.read_bytes(), version.encode(), sha256)


def _migrate_last_read(path: Path) -> None:
    """Save the last checkpoint of an index of release 0.6.0, before that index is discarded."""
    if not exists(last_read_path(path)):
        with suppress(StoreDamaged), closing(CheckedStore(path, _secret(_RELEASE_0_6_0))) as store:
            if (index := ArchiveIndex(store)).size:
                save_last_read(path, LastRead(index.size, index.log_root, index.trusted_keys))


def _public_keys(policy: Policy) -> set[bytes]:
    """Return the keys of a policy, including those that a trust file has retired."""
    periods = policy.periods()
    logs = {log.key.public_key for period in periods for log in period.logs}
    return logs | {witness.key.public_key for period in periods for witness in period.witnesses}


class IndexedArchive:
    """An archive with an up-to-date index. Raises ProcedureError if the archive is invalid."""

    def __init__(
        self,
        directory: Path,
        policy_path: Path,
        feedback: Feedback,
        size: int | None = None,
        folder: Path | None = None,
        keep: bool = True,
    ) -> None:
        self._feedback = feedback
        self._directory = directory
        self._policy = parse_policy(read_policy(policy_path))
        require_folder(directory)
        if folder is not None and folder.resolve().is_relative_to(directory.resolve()):
            raise UsageError(f"--index: {folder} is inside the archive, which must contain no other files")
        self.source = ArchiveFolder(directory)
        self._size = size
        self._path = index_path(directory, folder) if keep else None
        self._index: ArchiveIndex | None = None
        self._last_read: LastRead | None = None
        with archive_errors(self._directory), later_format_errors():
            self._read_checkpoint()
        if size is not None and size > self.checkpoint.size:
            raise UsageError(f"--size: expected at most {self.checkpoint.size}, got {size}")
        try:
            # An index that is built anew between two questions must not end at a later block.
            self.size = self._size = self.ask(lambda index: index.size)
            self.reach_ms = self.ask(lambda index: index.last_time_ms)
        except BaseException:
            self.close()
            raise

    def ask[T](self, question: Callable[[ArchiveIndex], T]) -> T:
        """Return the answer to a question, which must have read everything by the time it returns."""
        with archive_errors(self._directory), later_format_errors():
            try:
                return question(self._index or self._update())
            except StoreDamaged as error:
                self._discard(str(error))
                return question(self._update())

    def name_missing(self, part: str) -> dict[str, list[str]]:
        """Warn of each record of which the index lacks this part. Return the member that names them in JSON, if any."""
        records = self.ask(lambda index: index.set_aside.records(part))
        for record in records:
            self._feedback.tell(f"warning: this answer may lack {record}, because its {part} could not be derived")
        return {"set_aside": records} if records else {}

    def close(self) -> None:
        if self._index is not None:
            self._index.__exit__()
            self._index = None

    def _read_checkpoint(self) -> None:
        self.note = self.source.checkpoint()
        self.checkpoint = verify_checkpoint(self.note, self._policy)

    def _update(self) -> ArchiveIndex:
        index = self._index or self._open()
        with self._feedback.progress("entries") as progress:
            index.extend(self.source, self.checkpoint, self._size or self.checkpoint.size, progress)
        self._remember(index)
        return index

    def _open(self) -> ArchiveIndex:
        store = self._open_store()
        try:
            index = ArchiveIndex(store)
            if self._path is not None:
                self._check_history(index, self._path)
            if index.set_aside.has_other_release:
                raise StoreDamaged(f"{self._path} lacks records that another release has set aside")
        except BaseException:
            store.close()
            raise
        if self._size is not None and index.size > self._size:
            store.close()
            self._path = None  # an index cannot go back, and is worth keeping
            return self._open()
        self._index = index
        return index

    def _check_history(self, index: ArchiveIndex, path: Path) -> None:
        """Raise Untrue if the archive lacks what was read here before, and StoreDamaged if the index does not fit."""
        read, reason = load_last_read(path), "the index has other entries"
        # The command that had the index before may have read a newer checkpoint.
        if max(index.size, read.size if read else 0) > self.checkpoint.size:
            self._read_checkpoint()
        if read is not None and not read.is_part_of(self.source, self.checkpoint):
            # The reader's policy identifies the ledger. The archive cannot: a forger could replace its genesis too.
            if not _public_keys(self._policy).isdisjoint(read.keys):
                raise self._other_history(read.size, last_read_path(path))
            read, reason = None, "another ledger, with other keys, was read here before"
        self._last_read = read
        if not index.is_part_of(self.source, self.checkpoint):
            raise StoreDamaged(f"{self._directory}: {reason}")

    def _remember(self, index: ArchiveIndex) -> None:
        before, read = self._last_read, LastRead(index.size, index.log_root, _public_keys(self._policy))
        if before is not None:  # with --size, a rebuilt index may end before it
            read = (before if before.size > read.size else read)._replace(keys=before.keys | read.keys)
        if self._path is not None and read.size and read != before:
            save_last_read(self._path, read)

    def _other_history(self, seen: int, path: Path) -> Untrue:
        size = self.checkpoint.size
        found = f"has only {size} of the" if size < seen else "is damaged, or has another history than the"
        advice = f"To read this copy on purpose, pass --no-index. To forget the earlier one, delete {path}"
        return Untrue("history_differs", f"it {found} {seen} entries that were read here before. {advice}")

    def _open_store(self) -> CheckedStore:
        is_reported = False
        while self._path is not None:
            try:
                secret = _secret(f"content {CONTENT_VERSION}, Unicode {unicodedata.unidata_version}")
                self._path.parent.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
                os.close(os.open(self._path, os.O_RDWR | os.O_CREAT, PRIVATE_FILE_MODE))
                _migrate_last_read(self._path)
                return CheckedStore(self._path, secret)
            except StoreBusy:
                if not is_reported:
                    self._feedback.tell(f"waiting for another command that uses {self._path}")
                is_reported = True
            except OSError as error:
                advice = "no index is kept, so every entry is read. XDG_CACHE_HOME and --index choose other folders"
                self._feedback.tell(f"{error.filename}: {error.strerror}: {advice}")
                self._path = None
        return CheckedStore(None, secrets.token_bytes(_SECRET_BYTES))

    def _discard(self, reason: str) -> None:
        self.close()
        self._feedback.tell(f"{reason}: building the index anew")
        if self._path is not None:
            for path in (self._path.with_name(f"{self._path.name}-journal"), self._path):
                path.unlink(missing_ok=True)

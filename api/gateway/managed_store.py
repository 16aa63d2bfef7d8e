"""An operator's procedures on a gateway's attachments: back up, restore, and let deletion resume.

`ManagedFolder` is for a gateway with its own folder, and `api.gateway.managed_shared_storage` for the others.
Methods raise the errors of `api.runtime.failures`, Misuse or OSError.
"""

import time
from abc import ABC, abstractmethod
from contextlib import AbstractContextManager, closing
from pathlib import Path

from comity._api.gateway import backup_times
from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.files import backup
from comity._api.gateway.files.journals import describe_pause, end_pause
from comity._api.gateway.files.restore_plan import RestorePlan
from comity._api.gateway.files.signed_rows import HOLDS, held_subjects
from comity._api.gateway.files.storage import losses, settings
from comity._api.gateway.files.storage.interfaces import Database
from comity._api.gateway.files.store import AttachmentStore
from comity._api.gateway.files.transfer.backup_folder import CopyReport, Progress, unheld
from comity._api.gateway.files.transfer.source_folder import SourceFolder
from comity._api.gateway.files.transfer.tables import StateTables
from comity._api.runtime.failures import RefusedError, UnavailableError
from comity._api.runtime.store_record import StoreRecord
from comity._ledger.audit.periods.states import default_folder
from comity._ledger.paths import is_vacant


class ManagedStore(ABC):
    # How a message names the files' place, and how it begins the advice to restore.
    _name: str
    _restore_advice: str

    def __init__(self, stamps: Path | Database) -> None:
        self._stamps = stamps

    @abstractmethod
    def _tables(self) -> AbstractContextManager[StateTables]: ...

    @abstractmethod
    def _copy_to(self, directory: Path, progress: Progress) -> CopyReport: ...

    @abstractmethod
    def plan_restore(self, directory: Path) -> RestorePlan:
        """Return what a restore would do, and change nothing."""

    @abstractmethod
    def confirm(self, *, erase_missing: bool) -> int:
        """End the pause of deletions, and return how many files a restore found missing."""

    @abstractmethod
    def describe_mismatch(self, record: StoreRecord) -> str | None:
        """Return why this is not the store that the gateway has used before, if it is not."""

    @abstractmethod
    def accept_as_store(self, record: StoreRecord) -> None:
        """Let the gateway start on this store. Deletion is paused first, because any legal hold may be missing."""

    @abstractmethod
    def sync_journals(self) -> None:
        """Notice a disagreement between the database and the files now, if no gateway's start would."""

    def back_up(self, directory: Path, progress: Progress) -> CopyReport:
        """Bring the backup up to date. It counts as a success only after `accept_backup`."""
        report = self._copy_to(directory, progress)
        report.unrecoverable = sorted(set(self.losses()) - set(report.lost))
        return report

    def accept_backup(self, report: CopyReport, directory: Path, began_s: int) -> None:
        """Record a run as a success, or raise RefusedError. Then the alert about stale backups reminds the operator."""
        if report.lost:
            raise RefusedError(
                f"{self._name} has lost {len(report.lost)} files or erasures that the backup has, such as "
                f"{report.lost[0]}. {self._restore_advice} comity backup restore"
            )
        if report.unrecoverable:
            detail = losses.describe_losses(report.unrecoverable)
            raise RefusedError(f"{detail}, and the backup does not have them. {losses.ADVICE}")
        refuse_if_damaged(report, self._name, "Check the disk; the gateway sets such a file aside when it is next read")
        if (advice := self.describe_pause()) is not None:
            raise RefusedError(f"the backup is up to date, but {advice}")
        self.record_success("attachments", directory, began_s)

    def record_success(self, what: str, directory: Path, began_s: int) -> None:
        """Stamp a backup of `what`: the archive or the attachments."""
        if what == "archive":
            backup_times.record_states(self._stamps, default_folder(directory))
        if isinstance(self._stamps, Path):
            backup_times.record_device(self._stamps, what, directory)
        for name in (backup_times.backup_at(what, directory), what):
            backup_times.record_backup(self._stamps, name, began_s)

    def require_earlier_backup(self, what: str, directory: Path) -> None:
        """Raise UnavailableError if a backup has vanished from its folder, as when its disk is not mounted."""
        if is_vacant(directory) and backup_times.last_backup_s(self._stamps, backup_times.backup_at(what, directory)):
            advice = "Mount its disk. To begin a new backup there, run this command once with --new"
            raise UnavailableError(f"{directory} had a backup, and is now empty or absent. {advice}")

    def describe_pause(self) -> str | None:
        """Return what the operator must still do before files are deleted again, if anything."""
        with self._tables() as tables:
            return describe_pause(dict(tables.select("settings", "name, value")))

    def losses(self) -> list[str]:
        with self._tables() as tables:
            return tables.losses()

    def accept_losses(self, names: list[str]) -> None:
        with self._tables() as tables, tables.open_index() as index:
            losses.accept_losses(index._database, names)

    def held_among(self, names: list[str]) -> list[str]:
        """Return the files whose subject or sender is under a legal hold."""
        hashes = set(map(bytes.fromhex, names))
        with self._tables() as tables, tables.open_index() as index:
            return sorted(each.hex() for each in hashes - unheld(index, hashes, held_subjects(tables.signed(HOLDS))))

    def incomplete_erasures(self) -> list[str]:
        with self._tables() as tables:
            return tables.incomplete_erasures()

    def _await_confirmation(self) -> None:
        with self._tables() as tables, tables.open_index() as index, index._database.transaction() as db:
            settings.set_default(db, settings.RESTORED_S, "0")


class ManagedFolder(ManagedStore):
    _restore_advice = "Stop the gateway and run"

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.folder, self._name = folder, str(folder)

    def _tables(self) -> AbstractContextManager[StateTables]:
        return closing(SourceFolder(self.folder, ""))

    def _copy_to(self, directory: Path, progress: Progress) -> CopyReport:
        return backup.back_up(self.folder, directory, progress)

    def plan_restore(self, directory: Path) -> RestorePlan:
        return backup.plan_restore(directory, self.folder)

    def restore(self, directory: Path, record: StoreRecord, progress: Progress) -> CopyReport:
        report = backup.restore(directory, self.folder, progress)
        self._index_files()
        record.adopt(self.folder)
        return report

    def _index_files(self) -> None:
        """Do what the gateway's next start would."""
        AttachmentStore(AttachmentLimits(self.folder), time.time).close()

    def confirm(self, *, erase_missing: bool) -> int:
        with self._tables() as tables, tables.open_index() as index:
            end_pause(index._database)
        return 0

    def describe_mismatch(self, record: StoreRecord) -> str | None:
        return record.mismatch(self.folder)

    def accept_as_store(self, record: StoreRecord) -> None:
        self._index_files()
        self._await_confirmation()
        record.adopt(self.folder)

    def sync_journals(self) -> None:
        """Only the gateway may write a folder's journals, and it compares them at its start."""


def refuse_if_damaged(report: CopyReport, source: Path | str, advice: str) -> None:
    if report.damaged:
        count, example = len(report.damaged), report.damaged[0]
        raise RefusedError(f"{source}: {count} files are damaged and were not copied, such as {example}. {advice}")

"""The operator's procedures of `api.gateway.managed_store`, on a database and a bucket that gateways share."""

from contextlib import AbstractContextManager, nullcontext
from pathlib import Path

from comity._api.gateway.files.restore_plan import RestorePlan
from comity._api.gateway.files.transfer import backup
from comity._api.gateway.files.transfer.backup_folder import CopyReport, Progress
from comity._api.gateway.files.transfer.move_in import MoveReport
from comity._api.gateway.files.transfer.preconditions import describe_lost
from comity._api.gateway.files.transfer.shared_state import SharedState
from comity._api.gateway.files.transfer.tables import StateTables
from comity._api.gateway.managed_store import ManagedStore
from comity._api.runtime.store_record import StoreRecord


class ManagedSharedStorage(ManagedStore):
    _name, _restore_advice = "the bucket", "Run"

    def __init__(self, shared: SharedState, authority: str) -> None:
        super().__init__(shared.database)
        self._shared, self._authority = shared, authority

    def _tables(self) -> AbstractContextManager[StateTables]:
        return nullcontext(self._shared)

    def _copy_to(self, directory: Path, progress: Progress) -> CopyReport:
        return backup.back_up(self._shared, directory, self._authority, progress)

    def plan_restore(self, directory: Path) -> RestorePlan:
        return backup.plan_restore(directory, self._shared.storage, self._authority)

    def restore(self, directory: Path, given_up: list[str], progress: Progress) -> MoveReport:
        """Restore, and accept the loss of the files that the operator has `given_up`."""
        report = backup.restore(directory, self._shared, self._authority, progress)
        self.accept_losses(given_up)
        return report

    def describe_missing(self) -> str:
        return backup.describe_missing(self._shared)

    def confirm(self, *, erase_missing: bool) -> int:
        return backup.confirm(self._shared, erase_missing=erase_missing)

    def describe_mismatch(self, record: StoreRecord) -> str | None:
        return describe_lost(self._shared, record)

    def accept_as_store(self, record: StoreRecord) -> None:
        self._await_confirmation()
        self._shared.blobs.check()

    def sync_journals(self) -> None:
        self._shared.journals.sync()

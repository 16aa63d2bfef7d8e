"""What a gateway checks before it uses a shared database, so that it neither ignores a hold nor records one in vain."""

from contextlib import closing
from pathlib import Path

from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.settings import BUCKET_PAIRED, IDENTITY
from comity._api.gateway.files.transfer.move_in import is_moved_in
from comity._api.gateway.files.transfer.shared_state import SharedState
from comity._api.gateway.files.transfer.source_folder import SourceFolder
from comity._api.runtime.store_record import SHARED, StoreRecord
from comity._ledger.paths import is_dir


def check_preconditions(
    shared: SharedState, former_folder: Path, authority: str, record: StoreRecord | None = None
) -> None:
    """Raise OSError unless the database is the bucket's own, and has what the gateway's former folder has."""
    with closing(shared), closing(SourceFolder(former_folder, authority)) as folder:
        if record is not None and (why := describe_lost(shared, record)) is not None:
            raise OSError(f"{why}: run comity backup restore")
        _check_pairing(shared)
        if is_dir(former_folder) and not is_moved_in(folder, shared):
            raise OSError(f"it lacks files, holds or erasures of {former_folder}: run comity gateway move-in")
    if record is not None:
        record.write(SHARED)


def describe_lost(shared: SharedState, record: StoreRecord) -> str | None:
    """The database and the bucket vouch for each other, so only the record can tell that both are new."""
    is_lost = (record.read() == SHARED or record.is_emptied()) and shared.setting(BUCKET_PAIRED) is None
    return "the database is new, but this gateway has used shared storage before" if is_lost else None


def _check_pairing(shared: SharedState) -> None:
    if shared.setting(BUCKET_PAIRED) is None:
        shared.blobs.check()
        return
    try:
        in_bucket = shared.blobs.identity()
    except StorageUnavailable:  # holds must work while the bucket is down
        return
    if in_bucket not in (None, shared.setting(IDENTITY)):
        raise OSError("the bucket belongs to another database: name that one, or restore it")

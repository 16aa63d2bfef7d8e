"""Records the identity of a program's store outside that store, so that a missing one is never taken for an empty one.

The identity is given at the first start, and not at set-up: a disk that is mounted in between would hide a folder with
the right identity, which a failed mount would then reveal.

## A missing store

If a disk is not mounted, a program must not restart with an empty folder. So at its first start, a gateway, bridge or
connector writes a random `store-id` into its data folder, and records it in `store-ids`, beside its configuration file.
From then on, it exits with status 3 if the folder is absent, empty or another one. You may move or copy a folder with
its contents.

A gateway that loses its folder while it runs reports `store_missing`. Stop it before you bring the folder back. If the
folder has lost both `holds` and `journal`, the gateway no longer knows its legal holds, so it starts with deletion
paused.

A gateway on shared storage records only that it has used such storage, and treats a new, empty database as unavailable.

If a program cannot write to `store-ids`, it warns, and runs unprotected. If its record there was emptied, it accepts
any folder that has a `store-id`.
"""

import os
import secrets
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from comity._api.runtime.failures import UnavailableError
from comity._ledger.atomic_files import PRIVATE_FOLDER_MODE, replace_file, sync
from comity._ledger.paths import exists, is_dir, is_file, raise_unless_absent

RECORDS = "store-ids"
SHARED = b"shared"
_IDENTITY = "store-id"


@dataclass(slots=True)
class StoreRecord:
    """Calls raise OSError. `trouble` says why the record could not be written, which does not stop the program."""

    path: Path
    trouble: str = ""

    @classmethod
    def beside(cls, config: Path) -> StoreRecord:
        return cls(config.resolve().parent / RECORDS / f"{config.resolve().name}.id")

    def read(self) -> bytes:
        return _read(self.path)

    def is_emptied(self) -> bool:
        """An empty record still shows that there was a store, although not which one."""
        return is_file(self.path) and not self.read()

    def mismatch(self, folder: Path) -> str | None:
        """Return why `folder` is not the recorded store, or None if it is, or if nothing is recorded."""
        recorded, found = self.read(), _read(folder / _IDENTITY)
        if not found and self.is_emptied():
            return f"the record of its store is empty, and {folder} contains no store"
        if recorded in (b"", found):
            return None
        if recorded == SHARED:
            return f"{folder} is configured, but shared storage was used before"
        return f"{folder} {'is not' if found else 'does not contain'} the store that was used before"

    def adopt(self, folder: Path) -> None:
        """Record `folder` as the store. It gets its identity first, so that a crash in between is no loss."""
        if not _read(folder / _IDENTITY):
            _write(folder / _IDENTITY, secrets.token_hex(16).encode())
        self.write(_read(folder / _IDENTITY))

    def write(self, identity: bytes) -> None:
        recorded = self.read()
        try:
            if recorded != identity:
                _write(self.path, identity)
        except OSError as error:
            if recorded and identity != SHARED:  # the old record would refuse this folder
                raise
            self.trouble = f"{RECORDS} cannot be written ({error.strerror}), so a missing store would go unnoticed"


def is_store(folder: Path) -> bool:
    return bool(_read(folder / _IDENTITY))


def _read(path: Path) -> bytes:
    try:
        return path.read_bytes().strip()
    except FileNotFoundError, NotADirectoryError:
        return b""


def _write(path: Path, identity: bytes) -> None:
    if not is_dir(path.parent):
        path.parent.mkdir(PRIVATE_FOLDER_MODE, parents=True, exist_ok=True)
        sync(path.parent.parent)
    replace_file(path, identity + b"\n")


def check_store(config: Path, folder: Path, remedy: str = "") -> StoreRecord:
    """Raise UnavailableError if another store is recorded than the one in `folder`. This changes nothing."""
    record = StoreRecord.beside(config)
    remedy = remedy or f"Mount its disk, or put its backup back. To go on without it, remove {record.path}"
    try:
        if (why := record.mismatch(folder)) is not None:
            raise UnavailableError(f"{why}. {remedy}")
    except OSError as error:
        raise UnavailableError(f"{error.filename}: {error.strerror or error}") from error
    return record


@contextmanager
def keeping_owner(config: Path, folder: Path) -> Iterator[None]:
    """Give what root writes to a store and its record to the store's owner, or on a new disk to that of `config`."""
    owner = folder.stat() if exists(folder) and folder.stat().st_uid else config.stat()
    try:
        yield
    finally:
        if owner.st_uid and os.geteuid() == 0:
            for top in filter(exists, (folder.resolve(), StoreRecord.beside(config).path.parent)):
                for _, _, names, descriptor in os.fwalk(top, onerror=raise_unless_absent):
                    for name in (".", *names):
                        os.chown(name, owner.st_uid, owner.st_gid, dir_fd=descriptor, follow_symlinks=False)

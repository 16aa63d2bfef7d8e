"""Keeps a command from starting a gateway, a bridge or a connector without the store that it had."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import click

from comity._api.runtime.store_record import StoreRecord
from comity._ledger.paths import exists, raise_unless_absent
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_UNAVAILABLE


def check_store(config: Path, folder: Path, remedy: str = "") -> StoreRecord:
    """Exit if another store is recorded than the one in `folder`. This changes nothing."""
    record = StoreRecord.beside(config)
    remedy = remedy or f"Mount its disk, or put its backup back. To go on without it, remove {record.path}"
    try:
        if (why := record.mismatch(folder)) is not None:
            stop(f"{why}. {remedy}", EXIT_UNAVAILABLE)
    except OSError as error:
        stop(f"{error.filename}: {error.strerror or error}", EXIT_UNAVAILABLE)
    return record


def claim_store(config: Path, folder: Path) -> None:
    """Check the store, and at the first start record it."""
    record = check_store(config, folder)
    try:
        record.adopt(folder)
    except OSError as error:
        stop(f"{folder}: {error.strerror or error}", EXIT_UNAVAILABLE)
    if record.trouble:
        click.echo(f"warning: {config.parent}: {record.trouble}", err=True)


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

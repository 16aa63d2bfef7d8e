"""Simulates a full disk and a damaged card."""

import errno
import resource
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from comity._api.client.sender.database import Database


def flip_bit(path: Path, bit: int) -> None:
    with path.open("r+b") as file:
        file.seek(bit // 8)
        changed = file.read(1)[0] ^ 1 << bit % 8
        file.seek(bit // 8)
        file.write(bytes([changed]))


@contextmanager
def no_space(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Fail every transaction on an outbox file, as a disk does that has not even room for a journal."""
    transaction = Database.transaction

    def failing(database: Database) -> Any:
        if database.path is not None:
            raise OSError(errno.ENOSPC, "No space left on device")
        return transaction(database)

    with monkeypatch.context() as patch:
        patch.setattr(Database, "transaction", failing)
        yield


@contextmanager
def full_disk(path: Path, free_bytes: int) -> Iterator[None]:
    """Limit files to this file's size plus `free_bytes`. Writes beyond the limit fail."""
    soft, hard = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (path.stat().st_size + free_bytes, hard))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, (soft, hard))


def write_old_outbox(folder, participant, signed, final=()):
    """Write the two files of release 0.5.0, and return their paths."""
    paths = [folder / f"{participant.replace('/', '~')}.{suffix}" for suffix in ("signed", "final")]
    paths[0].write_bytes(b"".join(len(each.raw).to_bytes(4, "big") + each.raw for each in signed))
    paths[1].write_bytes(b"".join(each.id for each in final))
    return paths

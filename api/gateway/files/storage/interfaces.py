"""The two interfaces behind which a gateway's state is stored. Calls block, are thread-safe, and raise OSError."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import AbstractContextManager
from errno import EBUSY, EHOSTUNREACH
from typing import Any, NamedTuple, Protocol

DATABASE, BUCKET = "database", "bucket"


class StorageUnavailable(OSError):
    """The shared database or bucket failed. The operation may or may not have taken effect."""

    def __init__(self, part: str, reason: str) -> None:
        super().__init__(EHOSTUNREACH, f"the {part} is unavailable: {' '.join(reason.split()):.300}")
        self.part = part


class DeletionPaused(OSError):
    """The database may lack holds: it was restored, or has disagreed with the file store or a backup."""

    def __init__(self) -> None:
        reason = "the gateway's database may lack legal holds"
        super().__init__(EBUSY, f"nothing is deleted, because {reason}: ask its operator to run comity doctor")


class ConcurrentChange(Exception):
    """Another gateway has changed what a decision was made on. Nothing was written: decide again."""


class Rows(Protocol):
    @property
    def rowcount(self) -> int: ...
    def fetchone(self) -> Any: ...
    def fetchall(self) -> list[Any]: ...


class Transaction(Protocol):
    """Runs SQL that both SQLite and PostgreSQL accept, with `?` for each parameter."""

    def execute(self, sql: str, parameters: Sequence[Any] = (), /) -> Rows: ...
    def executemany(self, sql: str, rows: Iterable[Sequence[Any]], /) -> object: ...


class Database(Protocol):
    def transaction(self, lock: str = "") -> AbstractContextManager[Transaction]:
        """Run a transaction, which is durable once it ends. One that a thread starts inside another joins it.

        Transactions that name the same `lock` run one after another, at all gateways. Tables that are read in pages
        need that for inserts: otherwise a row could become visible after one with a higher number.
        """

    def vacuum(self, table: str) -> None:
        """Free what is left of a table's deleted rows. Call it outside a transaction."""

    def close(self) -> None: ...


class BlobPart(NamedTuple):
    data: bytes
    total_bytes: int


class BlobStore(Protocol):
    """Stores bytes under a SHA-256. It does not verify them."""

    def write(self, sha256: bytes, raw: bytes) -> None:
        """Store a blob atomically and durably."""

    def read(self, sha256: bytes, offset: int, length: int) -> BlobPart | None:
        """Return up to `length` bytes, or None if the store says that it has no such blob."""

    def purge(self, sha256: bytes) -> None:
        """Remove every version of a blob, and its quarantined copy. Raises OSError if any is left."""

    def hashes(self, first_byte: int) -> Iterator[bytes]: ...

    def quarantine(self, sha256: bytes) -> None:
        """Move a damaged blob aside."""

    def is_quarantined(self, sha256: bytes) -> bool: ...

    def quarantined(self) -> dict[str, float]:
        """Return the names of the quarantined blobs, and when each was written."""

    def remove_quarantined(self, name: str) -> None: ...

    def write_entry(self, journal: str, name: str, content: bytes) -> None:
        """Store an entry of a journal atomically and durably. Its name begins with twelve digits."""

    def read_entry(self, journal: str, name: str) -> bytes: ...

    def entries(self, journal: str, after: str) -> list[str]:
        """Return the names in a journal that sort after a text."""

    def check(self) -> None:
        """Raise OSError unless the store answers, and is the one that the index describes."""

    def free_bytes(self) -> int | None:
        """Return the space that is left, if the store tells."""

    def close(self) -> None: ...


def hash_in(name: str) -> bytes:
    """Return the hash that a blob's name spells, or empty bytes."""
    try:
        sha256 = bytes.fromhex(name)
    except ValueError:
        return b""
    return sha256 if len(sha256) == 32 and sha256.hex() == name else b""

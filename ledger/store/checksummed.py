"""A store wrapper that adds a checksum over the key and value of every record.

Guarantees: a read returns the value that was written under this key, or raises `DamagedRecord` naming the record. This
catches a flipped bit, a truncated or extended value, and another key's value, whether caused by memory, the database,
the disk or its controller. Acknowledged writes missing from the end are detected when the store is opened, provided
that `acknowledged` keeps their number.

It does not detect a single missing record or an older value of the same key. The structures that refer to the record (a
log without gaps, the tree and state roots) reveal that on reading and in every scrub. A checksum is no defence against
deliberate changes to the file; hashes, cosignatures and the other authority's copy are.

Record format: the value, then 4 bytes, big-endian: the CRC-32 (zlib's) of the key and the value, seeded with the key's
length. It catches every burst of up to 32 bits, every two-bit error, every three-bit error in a record of up to 11 KB,
and all but one in 2^32 of the rest. LevelDB checksums its blocks with CRC-32C. The two polynomials differ, so a fault
that one misses is almost never missed by the other.

A truncated store looks like one that never had the lost writes. So synced writes are numbered, and the number of the
last acknowledged one is kept outside the store (`WriteSequenceLog`). It is written after the sync and not synced
itself, so it may be too low but never too high. A store that ends before this number has lost acknowledged data
(Alagappan et al., FAST 2018, section 3.3.3: distinguishing corruption from a crash).

Keys below `01` are reserved for the store's format marker and the number of its last synced write. A store in the
earlier format, without checksums, is migrated in batches when it is opened; the migration resumes after a crash.
"""

import re
import zlib
from collections.abc import Callable, Iterable, Iterator
from threading import Lock
from typing import Final, Protocol

from comity._ledger.errors import Misuse, UnknownDurableState
from comity._ledger.store.interface import Batch, Store, compact, flush, get_many, read_tables

CHECKSUM_BYTES: Final = 4
FORMAT_KEY: Final = b"\x00"
_NUMBER_KEY: Final = b"\x00\x01"
_NUMBER_BYTES: Final = 8
_FIRST_KEY: Final = b"\x01"
_CHECKED: Final = b"comity store 2"
_LATER: Final = re.compile(rb"comity store (2 to )?([3-9]|[1-9][0-9]+)\b")
# Followed by the last key that was rewritten.
_REWRITING: Final = b"comity store 1 to 2 up to "
_REWRITING_BACK: Final = b"comity store 2 to 1 up to "
REWRITE_BATCH_BYTES = 4 * 1024 * 1024
# How many records are sampled before a store without a format marker is assumed to have the earlier format.
_PROBES = 8


class DamagedRecord(UnknownDurableState):
    """A stored record failed its checksum or is missing. `key` identifies the record."""

    def __init__(self, message: str, key: bytes) -> None:
        super().__init__(message)
        self.key = key


class LaterFormat(UnknownDurableState):
    """A later release has written the store."""


def checksum(key: bytes, value: bytes) -> bytes:
    return zlib.crc32(value, zlib.crc32(key, len(key))).to_bytes(CHECKSUM_BYTES, "big")


def with_checksum(key: bytes, value: bytes) -> bytes:
    """Return the value with its checksum appended, as it is stored."""
    return value + zlib.crc32(value, zlib.crc32(key, len(key))).to_bytes(CHECKSUM_BYTES, "big")


def has_valid_checksum(key: bytes, record: bytes) -> bool:
    """Return whether a stored record's checksum is valid for this key."""
    return len(record) >= CHECKSUM_BYTES and checksum(key, record[:-CHECKSUM_BYTES]) == record[-CHECKSUM_BYTES:]


class WriteSequenceLog(Protocol):
    """Storage, outside the store, for the sequence number of the last acknowledged write."""

    def read(self) -> int | None:
        """Return the saved number, or None if there is none or it is unreadable."""

    def note(self, number: int) -> None:
        """Save a number. It need not be durable, but must never survive a crash that its write did not."""


class _CheckedReads:
    """Checksum-verifying read access to a store or a view."""

    def __init__(self, inner: Store, name: str, describe: Callable[[bytes], str]) -> None:
        self._inner = inner
        self._name = name
        self._describe = describe

    def get(self, key: bytes) -> bytes | None:
        record = self._inner.get(key)
        if record is None:
            return None
        value = record[:-CHECKSUM_BYTES]
        if zlib.crc32(value, zlib.crc32(key, len(key))).to_bytes(4, "big") != record[-CHECKSUM_BYTES:]:
            raise self._damaged(key, record)
        return value

    def get_many(self, keys: Iterable[bytes]) -> dict[bytes, bytes]:
        return dict(self._steps(iter(get_many(self._inner, keys).items())))

    def iterate(self, start: bytes, stop: bytes, reverse: bool = False) -> Iterator[tuple[bytes, bytes]]:
        # Not a generator: the cursor opens now, so it sees the store as of this call.
        pairs = self._steps(self._inner.iterate(start, stop, reverse))
        # Reserved records are verified but not returned, so that a full scan finds damage in them too.
        return pairs if start >= _FIRST_KEY else (pair for pair in pairs if pair[0] >= _FIRST_KEY)

    def _steps(self, pairs: Iterator[tuple[bytes, bytes]]) -> Iterator[tuple[bytes, bytes]]:
        crc32 = zlib.crc32
        for key, record in pairs:
            value = record[:-CHECKSUM_BYTES]
            if crc32(value, crc32(key, len(key))).to_bytes(4, "big") != record[-CHECKSUM_BYTES:]:
                raise self._damaged(key, record)
            yield key, value

    def _damaged(self, key: bytes, record: bytes) -> DamagedRecord:
        expected = checksum(key, record[:-CHECKSUM_BYTES]).hex()
        return DamagedRecord(
            f"{self._name}: {self._describe(key)} is damaged: its checksum should be {expected}, "
            f"got {record[-CHECKSUM_BYTES:].hex()}",
            key,
        )

    def write(self, batch: Batch, sync: bool = True) -> None:
        raise Misuse("a view of a store cannot be written")

    def view(self) -> Store:
        raise Misuse("cannot create a view of a view")

    def close(self) -> None:
        self._inner.close()


class ChecksummedStore(_CheckedReads):
    """A `Store` that adds checksums to another one. `describe` names a record and `name` the store in errors.

    Opening a store in the earlier format migrates it, calling `on_rewritten` with the number of records done.
    """

    def __init__(
        self,
        inner: Store,
        *,
        name: str = "store",
        describe: Callable[[bytes], str] = lambda key: f"record {key.hex()}",
        on_rewritten: Callable[[int], None] = lambda _: None,
        acknowledged: WriteSequenceLog | None = None,
    ) -> None:
        super().__init__(inner, name, describe)
        self._acknowledged = acknowledged
        self._lock = Lock()
        mark = inner.get(FORMAT_KEY)
        if mark is None:
            self._begin()
            mark = inner.get(FORMAT_KEY)
        if mark is None or not has_valid_checksum(FORMAT_KEY, mark):
            raise DamagedRecord(f"{name}: the record of its format cannot be read", FORMAT_KEY)
        mark = mark[:-CHECKSUM_BYTES]
        if mark.startswith(_REWRITING):
            self._rewrite(mark[len(_REWRITING) :], on_rewritten)
        elif mark.startswith(_REWRITING_BACK):
            raise UnknownDurableState(
                f"{name}: the conversion back to the format without checksums was interrupted: "
                "finish it with `comity storage downgrade` of release 0.13.0, and start this release again"
            )
        elif mark != _CHECKED:
            refusal = LaterFormat if _LATER.match(mark) else UnknownDurableState
            raise refusal(f"{name}: has a format that this program does not know: {mark[:64]!r}")
        self._number = self._last_number()
        expected = acknowledged.read() if acknowledged is not None else None
        if expected is not None and self._number < expected:
            raise UnknownDurableState(
                f"{name}: has lost acknowledged writes: its last write is number {self._number}, but number "
                f"{expected} was on the disk"
            )

    def _last_number(self) -> int:
        record = self._inner.get(_NUMBER_KEY)
        if record is None:
            return 0
        if not has_valid_checksum(_NUMBER_KEY, record):
            raise DamagedRecord(f"{self._name}: the number of its last write cannot be read", _NUMBER_KEY)
        return int.from_bytes(record[:-CHECKSUM_BYTES], "big")

    def _begin(self) -> None:
        """Write the format marker of a new store, or start migrating a store in the earlier format."""
        probes = [pair for pair, _ in zip(self._inner.iterate(_FIRST_KEY, b"\xff" * 64), range(_PROBES), strict=False)]
        if any(has_valid_checksum(key, record) for key, record in probes):
            raise DamagedRecord(f"{self._name}: the record of its format is missing", FORMAT_KEY)
        self._put_mark({}, _REWRITING if probes else _CHECKED, sync=True)

    def _put_mark(self, batch: dict[bytes, bytes | None], mark: bytes, *, sync: bool) -> None:
        batch[FORMAT_KEY] = with_checksum(FORMAT_KEY, mark)
        self._inner.write(batch, sync=sync)

    def _rewrite(self, after: bytes, on_rewritten: Callable[[int], None]) -> None:
        batch: dict[bytes, bytes | None] = {}
        size = done = 0
        # The cursor sees the store as it is now, whatever is written meanwhile.
        for key, value in self._inner.iterate(max(after + b"\x00", _FIRST_KEY), b"\xff" * 64):
            batch[key] = with_checksum(key, value)
            size += len(key) + len(value)
            done += 1
            if size >= REWRITE_BATCH_BYTES:
                # Synced, so that after a crash all records up to the marker are already migrated.
                self._put_mark(batch, _REWRITING + key, sync=True)
                batch, size = {}, 0
                on_rewritten(done)
        self._put_mark(batch, _CHECKED, sync=True)
        on_rewritten(done)

    def write(self, batch: Batch, sync: bool = True) -> None:
        crc32 = zlib.crc32
        if batch and min(batch) < _FIRST_KEY:
            raise Misuse(f"key is reserved for the store: {min(batch).hex()}")
        records = {
            key: value if value is None else value + crc32(value, crc32(key, len(key))).to_bytes(4, "big")
            for key, value in batch.items()
        }
        if not sync or self._acknowledged is None:
            self._inner.write(records, sync)
            return
        with self._lock:
            number = self._number + 1
            records[_NUMBER_KEY] = with_checksum(_NUMBER_KEY, number.to_bytes(_NUMBER_BYTES, "big"))
            self._inner.write(records, sync)
            self._number = number
            self._acknowledged.note(number)

    def view(self) -> Store:
        return _CheckedReads(self._inner.view(), self._name, self._describe)

    def flush(self) -> None:
        """Flush the underlying store's write-ahead log to its tables, if it has one."""
        flush(self._inner)

    def compact(self, start: bytes, stop: bytes) -> Iterator[None]:
        return compact(self._inner, start, stop)

    def read_tables(self) -> Iterator[int]:
        return read_tables(self._inner)

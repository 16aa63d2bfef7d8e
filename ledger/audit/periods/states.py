"""Stores whole states of a log as increments, in the folder of `ledger.audit.saved_states`.

`<entries>.increment` has the records in which the state after that many entries differs from an earlier state, its
base; docs/reference/audit-formats.md has the layout. The format depends on no release.

Nothing in the folder is trusted: a state is used only if it hashes to the root in the log's block record. Files are
streamed, so memory does not grow with the state.
"""

import heapq
from collections import deque
from collections.abc import Iterable, Iterator
from contextlib import ExitStack
from hashlib import sha256
from itertools import groupby, islice
from operator import itemgetter
from pathlib import Path
from typing import BinaryIO

from comity._ledger.archive.recheck import beside
from comity._ledger.atomic_files import PRIVATE_FOLDER_MODE, sync
from comity._ledger.audit.hashed_file import HashedFile, new_file
from comity._ledger.audit.review import Reviewer
from comity._ledger.audit.saved_audit import RECORDS_AT_ONCE
from comity._ledger.audit.saved_states import is_increment
from comity._ledger.audit.state import AuditState
from comity._ledger.errors import LedgerError, Malformed, Misuse, Untrue
from comity._ledger.paths import is_file, matching
from comity._ledger.state.statemap import root_of_sorted_leaves
from comity._ledger.state.stateproof import leaf_hash, state_path
from comity._ledger.tlog.entry import BlockRecord

MAGIC = b"comity state increment 1\n"
_END, _SET, _REMOVE = b"\x00", b"\x01", b"\x02"
_SIZE_BYTES = 8
_REGISTRY = "registry/"

# A record's path, its key and its value. In an increment, None removes it.
_Change = tuple[bytes, str, bytes | None]
Record = tuple[bytes, str, bytes]


class WrongState(LedgerError):
    """A state is damaged, incomplete, or not the one that the log records. The log is not to blame."""


def default_folder(archive: Path) -> Path:
    return beside(archive, ".states")


def with_paths(records: Iterable[tuple[bytes, bytes]]) -> Iterator[Record]:
    return ((sha256(name).digest(), name.decode(), value) for name, value in records)


class KeptStates:
    """The states in a folder, each named by the number of entries before it. Methods raise WrongState and OSError."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def sizes(self) -> list[int]:
        names = [each.name for each in matching(self.folder)]
        return sorted(int(name.partition(".")[0]) for name in filter(is_increment, names))

    def latest(self, size: int) -> int:
        """Return the last state within the first `size` entries, or 0: the empty state before the genesis record."""
        return max((each for each in self.sizes() if each <= size), default=0)

    def path(self, size: int) -> Path:
        return self.folder / f"{size:012}.increment"

    def load(self, state: AuditState, size: int, record: BlockRecord, reviewer: Reviewer | None = None) -> list[bytes]:
        """Fill an empty state with the verified one after a block, and return its participants' records."""
        records, participants = self._records(size), []
        while batch := {key: value for _, key, value in islice(records, RECORDS_AT_ONCE)}:
            state.load(batch)
            if reviewer is not None:
                reviewer.before_period(batch)
            participants += [value for key, value in batch.items() if key.startswith(_REGISTRY)]
        self._require_root(size, state.root, record)
        return participants

    def verify(self, size: int, record: BlockRecord) -> None:
        self._require_root(size, _root_of(self._records(size)), record)

    def require_within(self, size: int, log_size: int) -> None:
        if size > log_size:
            raise Misuse(
                f"{self.path(size)} is of a later block than the archive's {log_size} entries: update the archive, "
                "and check that the states are of this ledger"
            )

    def check_file(self, size: int) -> None:
        """Check one increment for damage, and that its base is there. Unlike `verify`, this reads no other file."""
        with self.path(size).open("rb") as file:
            base, changes = _read_increment(file, self.path(size), size)
            deque(changes, maxlen=0)
        if base and not is_file(self.path(base)):
            raise WrongState(f"{self.path(base)} is missing, and later states build on it")

    def add(self, size: int, record: BlockRecord, records: Iterable[Record]) -> None:
        """Store the state after a block from its records in path order, or raise Untrue if they have another root."""
        base = self.latest(size - 1)
        self.folder.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)  # it has every participant's data
        with new_file(self.path(size)) as out:
            out.write(MAGIC + base.to_bytes(_SIZE_BYTES, "big") + size.to_bytes(_SIZE_BYTES, "big"))
            root = _root_of(_writing_differences(out, self._records(base), records))
            if root != record.state_root:
                raise Untrue("state_differs", f"the state after {size} entries {_mismatch(root, record)}")
            out.write(_END)
        sync(self.folder)

    def _require_root(self, size: int, root: bytes, record: BlockRecord) -> None:
        if root != record.state_root:
            raise WrongState(f"{self.path(size)}, with the increments before it, {_mismatch(root, record)}")

    def _records(self, size: int) -> Iterator[Record]:
        """Merge the increments that lead to a state. Of several changes to one record, the newest counts."""
        with ExitStack() as stack:
            increments = []
            while size:
                path = self.path(size)
                if not is_file(path):
                    raise WrongState(f"{path} is missing, and later states build on it")
                size, changes = _read_increment(stack.enter_context(path.open("rb")), path, size)
                increments.append(changes)
            for _, same in groupby(heapq.merge(*increments, key=itemgetter(0)), itemgetter(0)):
                place, key, value = next(same)
                if value is not None:
                    yield place, key, value


def _mismatch(root: bytes, record: BlockRecord) -> str:
    return f"hashes to {root.hex()}, expected {record.state_root.hex()} as the record of block {record.height} says"


def _root_of(records: Iterable[Record]) -> bytes:
    try:
        return root_of_sorted_leaves((path, leaf_hash(path, sha256(value).digest())) for path, _, value in records)
    except Misuse as error:
        raise Untrue("state_out_of_order", "the records of the state are out of order") from error


def _read_increment(raw: BinaryIO, path: Path, size: int) -> tuple[int, Iterator[_Change]]:
    """Return an increment's base and its changes."""
    file = HashedFile(raw, path)
    try:
        magic = file.read(len(MAGIC))
        base, own = (int.from_bytes(file.read(_SIZE_BYTES), "big") for _ in range(2))
    except Malformed as error:
        raise WrongState(error.args[0]) from error
    if magic != MAGIC or not base < own == size:
        raise WrongState(f"{path} is not the increment of a state after {size} entries")
    return base, _read_changes(file, path)


def _read_changes(file: HashedFile, path: Path) -> Iterator[_Change]:
    previous = b""
    try:
        while (kind := file.read(1)) != _END:
            key, value = file._read_record()
            place = state_path(key)
            if kind not in (_SET, _REMOVE) or place <= previous:
                raise WrongState(f"{path} is damaged: a record is invalid or out of order")
            yield (previous := place), key, value if kind == _SET else None
        file.check_end()
    except Malformed as error:
        raise WrongState(f"{path}: {error.args[0].removeprefix(f'{path} ')}") from error


def _writing_differences(out: HashedFile, old: Iterator[Record], new: Iterable[Record]) -> Iterator[Record]:
    """Pass the new records through, and write what turns the old ones into them."""

    def write(kind: bytes, key: str, value: bytes) -> None:
        out.write(kind)
        out.write_records([(key.encode(), value)])

    before = next(old, None)
    for record in new:
        while before is not None and before[0] < record[0]:
            write(_REMOVE, before[1], b"")
            before = next(old, None)
        if before != record:
            write(_SET, *record[1:])
        if before is not None and before[0] == record[0]:
            before = next(old, None)
        yield record
    while before is not None:
        write(_REMOVE, before[1], b"")
        before = next(old, None)

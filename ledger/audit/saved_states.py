"""Keeps states of a log at some of its blocks, so that the parts between them can be audited in parallel.

    states           which entries are covered, and the whole state after the last of them
    <entry>.state    what the blocks from this entry on need to be executed (`ledger.audit.partial_state`)

Nothing in this folder is trusted. Before anything is executed on a state, its root is compared with the root that the
log records at that place. So anybody may supply the folder; a wrong one only costs time.

Promises: only an audit without a fault leaves states. The file ``states`` is written last and whole, and files that it
does not name are ignored.

Does not: keep states of more than one log in a folder.
"""

from __future__ import annotations

import re
import stat
from collections.abc import Callable, Generator, Iterable
from contextlib import suppress
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

from comity.ledger import cbor
from comity.ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE, replace_file
from comity.ledger.audit.chunks import Task
from comity.ledger.audit.hashed_file import HashedFile, new_file
from comity.ledger.audit.merge import NotTogether
from comity.ledger.audit.partial_state import RecordingState
from comity.ledger.audit.saved_audit import RECORDS_AT_ONCE
from comity.ledger.audit.segments import NO_STATE, Segment, first_bundle, pack_part
from comity.ledger.audit.state import AuditState
from comity.ledger.errors import Malformed, Misuse
from comity.ledger.merkle import HASH_BYTES, TILE_WIDTH, leaf_hash
from comity.ledger.tlog.entry import Genesis
from comity.ledger.tlog.tiles import tile_width

MAGIC = b"comity states 1\n"
STATES = "states"
MAX_HEADER_BYTES = 16 * 1024 * 1024
_is_part = re.compile(r"[0-9]{12}\.state", re.ASCII).fullmatch

# So many entries a segment: 64 segments where that is possible, so that they go round on any number of processes. Each
# begins with nothing remembered: in one that is too short, every record is decoded for one or two statements.
MIN_SEGMENT_ENTRIES = 8192
MAX_SEGMENT_ENTRIES = 16_384
SEGMENTS = 64


def segment_ends(begin: int, size: int) -> list[int]:
    """Where the segments of entries ``begin`` to ``size`` are to end: each goes on to the end of its last block."""
    entries = size - begin
    count = max(min(SEGMENTS, entries // MIN_SEGMENT_ENTRIES), -(-entries // MAX_SEGMENT_ENTRIES))
    return [size - entries * left // count for left in reversed(range(count))]


def enough_for_segments(entries: int) -> bool:
    """Whether so many entries are worth states of their own."""
    return entries >= MIN_SEGMENT_ENTRIES


@dataclass(frozen=True, slots=True)
class Header:
    """`begins`: the first entry of each segment, 0 at first. `end`: of the last one."""

    genesis: bytes  # leaf hash of entry 0
    begins: tuple[int, ...]
    end: int
    records: int  # of the whole state at `end`

    def encode(self) -> bytes:
        return cbor.encode([self.genesis, list(self.begins), self.end, self.records])

    @classmethod
    def decode(cls, data: bytes) -> Header:
        match cbor.decode(data, max_bytes=MAX_HEADER_BYTES, max_items=MAX_HEADER_BYTES):
            case [bytes(genesis), list(begins), int(end), int(records)] if len(genesis) == HASH_BYTES:
                places = [each for each in (*begins, end) if isinstance(each, int)]
                if places[0] == 0 and len(places) == len(begins) + 1 > 1 and all(a < b for a, b in pairwise(places)):
                    header = cls(genesis, tuple(map(int, places[:-1])), int(end), int(records))
                    if header.encode() == data:  # no `false` in place of 0, which is an int to Python
                        return header
        raise Malformed("bad_states", "the header does not say what is kept")


class KeptStates:
    """The folder. `begin` says whether there is anything to go by; `tell` is called with what is wrong with it."""

    def __init__(self, folder: Path, tell: Callable[[str], None]) -> None:
        """Raise Misuse where other things are in the folder. It is made when there is something to keep."""
        self.folder = folder
        self.tell = tell
        self.header: Header | None = None
        # Whether this audit may keep states here.
        self.writable = True
        # Whether it has, and why they could not be kept; the audit itself goes on.
        self.written = False
        self.unwritten: OSError | None = None
        self._new: list[int] = []
        if not folder.exists():
            return
        if not folder.is_dir():
            raise Misuse(f"{folder} is not a folder")
        # What begins with a dot is of a file manager, or of an audit that was cut off.
        names = [each.name for each in folder.iterdir() if not each.name.startswith(".")]
        strangers = [name for name in names if name != STATES and not _is_part(name)]
        if strangers:
            raise Misuse(f"{folder} holds other things, such as {min(strangers)}: name a folder for states alone")

    def open(self, genesis: Genesis, size: int) -> None:
        """Read what is kept, and tell where that is of no use for an archive of this log and size."""
        path = self.folder / STATES
        if not path.exists():
            return
        try:
            with self._plain(path).open("rb") as file:
                header = self._read_header(HashedFile(file, path))
        except (Malformed, OSError) as error:
            self.tell(f"{error}: the audit continues without the states, and keeps new ones")
            return
        if header.genesis != leaf_hash(genesis.encode()):
            self.writable = False
            self.tell(
                f"{self.folder} keeps states of another log than this one of {genesis.origin}, and stays as it is: the "
                "audit continues without them. Name another folder to keep states of this log"
            )
        elif header.end > size:
            self.writable = False
            self.tell(
                f"{self.folder} keeps states up to entry {header.end}, and stays as it is: the archive has {size} "
                "entries, and is audited without them"
            )
        else:
            self.header = header

    def segments(
        self, directory: str, size: int, genesis: Genesis, joined: Iterable[str], shown: bool
    ) -> list[Segment]:
        """What is to be executed of the archive in ``directory``, which has ``size`` entries."""
        if self.header is None:
            return []
        found = []
        for begin, end in pairwise((*self.header.begins, self.header.end)):
            bundles = range(first_bundle(begin), -(-end // TILE_WIDTH))
            tasks = tuple(Task(directory, index, tile_width(0, index, size)) for index in bundles)
            part = self._path(begin) if begin else NO_STATE
            found.append(Segment(begin, end, tasks, part, genesis.encode(), tuple(joined), shown))
        return found

    def records(self) -> Generator[dict[str, bytes], None, None]:
        """The whole state after the last segment, some thousand records at a time. Raises Malformed, OSError."""
        path = self.folder / STATES
        with self._plain(path).open("rb") as raw:
            file = HashedFile(raw, path)
            yield from file.read_records(self._read_header(file).records, RECORDS_AT_ONCE)
            file.check_end()

    def keep(self, begin: int, part: bytes) -> None:
        """Write the state with which a segment begins; it counts once `finish` has named it."""
        if self.unwritten is not None:
            return
        try:
            self.folder.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)  # it has the data of everybody
            if begin:
                replace_file(self._path(begin), pack_part(part), PRIVATE_FILE_MODE)
        except OSError as error:
            self.unwritten = error
        self._new.append(begin)

    def finish(self, genesis: Genesis, end: int, records: int, state: Iterable[tuple[bytes, bytes]]) -> None:
        """Name what was kept, with the whole state at its end, and remove what that leaves over."""
        if self.unwritten is not None:
            return
        begins = (() if self.header is None else self.header.begins) + tuple(self._new)
        header = Header(leaf_hash(genesis.encode()), begins, end, records)
        raw = header.encode()
        try:
            with new_file(self.folder / STATES) as out:
                out.write(MAGIC + len(raw).to_bytes(4, "big") + raw)
                out.write_records(state)
        except OSError as error:
            self.unwritten = error
            return
        self.header, self._new, self.written = header, [], True
        self._remove_others()

    def distrust(self, error: NotTogether) -> None:
        """What is kept was of no use. If that was its own fault, new states take its place."""
        if error.of_states:
            self.header = None
            self.tell(f"{self.folder}: {error}: the audit continues without the states, and keeps new ones")
        else:
            self.writable = False
            self.tell(f"something does not hold ({error}): the audit goes through the log in one go, to say all of it")

    def abandon(self) -> None:
        """Remove what `finish` has not named."""
        if self._new:
            self._remove_others()

    def _remove_others(self) -> None:
        named = () if self.header is None else map(self._path, self.header.begins)
        with suppress(OSError):  # what is left over takes room, and no more
            for path in {each for each in self.folder.iterdir() if _is_part(each.name)}.difference(named):
                path.unlink(missing_ok=True)

    def _path(self, begin: int) -> Path:
        return self.folder / f"{begin:012}.state"

    def _plain(self, path: Path) -> Path:
        if not stat.S_ISREG(path.stat().st_mode):
            raise Malformed("bad_states", f"{path} is not a plain file")
        return path

    def _read_header(self, file: HashedFile) -> Header:
        path = self.folder / STATES
        if file.read(len(MAGIC)) != MAGIC:
            raise Malformed("bad_states", f"{path} keeps no states, or another release's")
        length = int.from_bytes(file.read(4), "big")
        if length > MAX_HEADER_BYTES:
            raise Malformed(
                "too_large", f"header of {path} is too large: expected at most {MAX_HEADER_BYTES} bytes, got {length}"
            )
        return Header.decode(file.read(length))


class LastState:
    """Reads the whole state after the last segment into `state`, a share with each segment that is done.

    All of it at the end would leave every other process idle, however many there are. Raises NotTogether.
    """

    def __init__(self, kept: KeptStates, header: Header, state: AuditState) -> None:
        self._batches = kept.records()
        self._header = header
        self._state = state
        self._records = 0

    def keep_pace(self, entries: int) -> None:
        """So many entries of the segments are done."""
        while self._records * self._header.end < self._header.records * entries and self._read_some():
            pass

    def finish(self, root: bytes) -> None:
        """Read the rest, and hold all of it against the root that the log records there."""
        while self._read_some():
            pass
        if self._state.root != root:
            why = f"the whole state after entry {self._header.end - 1} is not that which the log records there"
            raise NotTogether(why, of_states=True)

    def close(self) -> None:
        self._batches.close()

    def _read_some(self) -> bool:
        try:
            batch = next(self._batches, None)
        except (Malformed, OSError) as error:
            raise NotTogether(str(error), of_states=True) from error
        if batch is None:
            return False
        self._state.apply(batch)
        if isinstance(self._state, RecordingState):
            self._state.begin()
        self._records += len(batch)
        return True


class StateKeeper:
    """Cuts the rest of a log into segments while it is executed in one go, and keeps the state of each."""

    def __init__(self, kept: KeptStates, state: RecordingState, begin: int, size: int) -> None:
        self._kept = kept
        self._state = state
        self._begin = begin
        self._size = size
        self._ends = segment_ends(begin, size)

    def block_done(self, end: int) -> None:
        if end < self._ends[0]:
            return
        self._kept.keep(self._begin, self._state.part() if self._begin else NO_STATE)
        self._state.begin()
        self._begin = end
        self._ends = [each for each in self._ends if each > end] or [self._size + 1]

    def finish(self, genesis: Genesis, holds: bool) -> None:
        """After the last block: name what was kept, if the whole log holds."""
        if not holds or self._begin != self._size:
            self._kept.abandon()
            return
        records = sum(1 for _ in self._state.records())
        self._kept.finish(genesis, self._size, records, self._state.records())

"""Saves the state of a log at some of its blocks, so that the segments between them can be audited in parallel.

    states           which entries are covered, and the full state after the last of them
    <entry>.state    the partial state needed to execute the blocks from this entry on (`ledger.audit.partial_state`)
    <entry>.increment    a whole state, from which a period is audited (`ledger.audit.periods.states`)

A segment's state has only the records that it uses, and hashes of the rest: full states would cost each worker far
more.

The file ``states`` is written last and atomically, and files that it does not list are ignored. A folder has the states
of one log only.

## All of it again, on all cores

An audit uses all cores for the part of the log that has saved states in the folder `ARCHIVE.states`, and one core for
the rest. The report is the same either way. The states come from one of these:

- `comity backup archive` and `comity mirror` make them for each finished month, and so does `comity state export`.
- `comity export` and `comity mirror` fetch them, for an authority or an auditor, from the gateway whose machine runs
  `comity backup archive`. You can also copy the folder.
- `comity audit --states FOLDER` uses that folder, and adds the missing states if they cover at least 8,192 entries. An
  audit writes states only with this option, which cannot be combined with `--since`.

You can take states from anybody, because each is compared with the log's state root. If a state or the archive is
invalid, the audit runs again serially, and takes up to twice as long. That can also happen with states from another
release of Comity, which `--states` then replaces.

**The states contain every record**, so only your user may read their files. Give them only to those who may read all
entries.
"""

import re
import stat
from collections import deque
from collections.abc import Callable, Generator, Iterable
from contextlib import suppress
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

from comity._ledger import cbor
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE, replace_file
from comity._ledger.audit.chunks import BundleTask
from comity._ledger.audit.hashed_file import HashedFile, new_file
from comity._ledger.audit.merge import SegmentMismatch
from comity._ledger.audit.partial_state import RecordingState
from comity._ledger.audit.saved_audit import RECORDS_AT_ONCE
from comity._ledger.audit.segments import NO_STATE, Segment, first_bundle, pack_part, unpack_part
from comity._ledger.audit.state import AuditState
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH, leaf_hash
from comity._ledger.paths import LOST_AND_FOUND, exists, is_dir
from comity._ledger.tlog.entry import MAX_BLOCK_STATEMENTS, Genesis
from comity._ledger.tlog.tiles import tile_width

MAGIC = b"comity states 1\n"
STATES = "states"
MAX_HEADER_BYTES = 16 * 1024 * 1024
_is_part = re.compile(r"[0-9]{12}\.state", re.ASCII).fullmatch
is_increment = re.compile(r"[0-9]{12}\.increment", re.ASCII).fullmatch

# Aim for 64 segments, so that they divide well among any number of processes. Each segment starts with empty caches: in
# one that is too short, every record is decoded for only one or two statements.
MIN_SEGMENT_ENTRIES = 8192
MAX_SEGMENT_ENTRIES = 16_384
SEGMENTS = 64
# A segment extends to the end of its last block. A process holds its records in memory, so a longer one is refused.
_LONGEST_SEGMENT = MAX_SEGMENT_ENTRIES + MAX_BLOCK_STATEMENTS + 1


def is_state_file(name: str) -> bool:
    return bool(name == STATES or _is_part(name) or is_increment(name))


def segment_ends(begin: int, size: int) -> list[int]:
    """Return the target ends of the segments of entries ``begin`` to ``size``. Each segment extends to the end of its
    last block.
    """
    entries = size - begin
    count = max(min(SEGMENTS, entries // MIN_SEGMENT_ENTRIES), -(-entries // MAX_SEGMENT_ENTRIES))
    return [size - entries * left // count for left in reversed(range(count))]


def enough_for_segments(entries: int) -> bool:
    """Return whether this many entries are enough to be worth saving states for."""
    return entries >= MIN_SEGMENT_ENTRIES


@dataclass(frozen=True, slots=True)
class SavedStatesHeader:
    """The index of the saved states. `begins` has each segment's first entry, starting at 0; `end` ends the last
    one.
    """

    genesis: bytes  # leaf hash of entry 0
    begins: tuple[int, ...]
    end: int
    records: int  # in the full state at `end`

    def encode(self) -> bytes:
        return cbor.encode([self.genesis, list(self.begins), self.end, self.records])

    @classmethod
    def decode(cls, data: bytes) -> SavedStatesHeader:
        match cbor.decode(data, max_bytes=MAX_HEADER_BYTES, max_items=MAX_HEADER_BYTES):
            case [bytes(genesis), list(begins), int(end), int(records)] if len(genesis) == HASH_BYTES:
                places = [each for each in (*begins, end) if isinstance(each, int)]
                ascend = all(0 < b - a <= _LONGEST_SEGMENT for a, b in pairwise(places))
                if places[0] == 0 and len(places) == len(begins) + 1 > 1 and ascend:
                    header = cls(genesis, tuple(map(int, places[:-1])), int(end), int(records))
                    if header.encode() == data:  # refuses `false` in place of 0, which Python treats as an int
                        return header
        raise Malformed("bad_states", "the header of the saved states is invalid")

    @classmethod
    def read(cls, file: HashedFile, path: Path) -> SavedStatesHeader:
        if file.read(len(MAGIC)) != MAGIC:
            raise Malformed("bad_states", f"{path} is not a states file, or is from another release")
        length = int.from_bytes(file.read(4), "big")
        if length > MAX_HEADER_BYTES:
            raise Malformed(
                "too_large", f"header of {path} is too large: expected at most {MAX_HEADER_BYTES} bytes, got {length}"
            )
        return cls.decode(file.read(length))

    @property
    def spans(self) -> list[tuple[int, int]]:
        """The first entry of each segment, and the entry after its last."""
        return list(pairwise((*self.begins, self.end)))


class SavedStates:
    """A folder of saved states for parallel audits. `open` reads it; `tell` is called with any warnings about it."""

    def __init__(self, folder: Path, tell: Callable[[str], None] = lambda _: None, *, writable: bool = True) -> None:
        """A missing folder is created when the first state is saved."""
        self.folder = folder
        self.tell = tell
        self.header: SavedStatesHeader | None = None
        # True if this audit may save states here.
        self.writable = writable
        # Whether states were saved, and the error if saving failed. The audit continues in either case.
        self.written = False
        self.unwritten: OSError | None = None
        self._new: list[int] = []
        self._unusable = ""  # why the states that the folder has are not used

    @property
    def end(self) -> int:
        """The number of entries in the usable segments."""
        return 0 if self.header is None else self.header.end

    def require_own_folder(self) -> None:
        """Raise Misuse if the folder contains other files."""
        if not exists(self.folder):
            return
        if not is_dir(self.folder):
            raise Misuse(f"{self.folder} is not a folder")
        for name in sorted(each.name for each in self.folder.iterdir()):
            # Hidden files come from a file manager or an interrupted audit.
            if not (name.startswith(".") or name == LOST_AND_FOUND or is_state_file(name)):
                raise Misuse(f"{self.folder} contains other files, such as {name}: name a folder for states alone")

    def open(self, genesis: Genesis, size: int) -> None:
        """Read the header of the saved states, and warn if they are unusable for an archive of this log and size."""
        path = self.folder / STATES
        try:
            with self._regular_file(path).open("rb") as file:
                header = SavedStatesHeader.read(HashedFile(file, path), path)
        except FileNotFoundError:
            return
        except (Malformed, OSError) as error:
            self._do_without(str(error))
            return
        if header.genesis != leaf_hash(genesis.encode()):
            self.writable = False
            self.tell(
                f"{self.folder} has states of another log than this one ({genesis.origin}), and stays as it "
                "is: the audit continues without them. Name another folder to save states of this log"
            )
        elif header.end > size:
            self.writable = False
            self.tell(
                f"{self.folder} has states up to entry {header.end}, and stays as it is: the archive has "
                f"{size} entries, and is audited without them"
            )
        elif missing := [self.path(begin) for begin in header.begins[1:] if not exists(self.path(begin))]:
            self._do_without(f"{missing[0]} is missing")
        else:
            self.header = header

    def segments(
        self, directory: str, size: int, genesis: Genesis, joined: Iterable[str], shown: bool
    ) -> list[Segment]:
        """Return the segments to execute for the archive in ``directory``, which has ``size`` entries."""
        if self.header is None:
            return []
        found = []
        for begin, end in self.header.spans:
            bundles = range(first_bundle(begin), -(-end // TILE_WIDTH))
            tasks = tuple(BundleTask(directory, index, tile_width(0, index, size)) for index in bundles)
            part = self.path(begin) if begin else NO_STATE
            found.append(Segment(begin, end, tasks, part, genesis.encode(), tuple(joined), shown))
        return found

    def records(self) -> Generator[dict[str, bytes]]:
        """Yield the full state after the last segment, in batches of records. Raises Malformed or OSError."""
        path = self.folder / STATES
        with self._regular_file(path).open("rb") as raw:
            file = HashedFile(raw, path)
            yield from file.read_records(SavedStatesHeader.read(file, path).records, RECORDS_AT_ONCE)
            file.check_end()

    def damage(self) -> str:
        """Read every listed file, and describe the first whose checksum fails. Only an audit finds a false one."""
        if self.header is None:
            return self._unusable
        try:
            deque(self.records(), maxlen=0)
        except (Malformed, OSError) as error:
            return str(error)
        for path in map(self.path, self.header.begins[1:]):
            try:
                unpack_part(self._regular_file(path).read_bytes())
            except (Malformed, OSError) as error:
                return f"{path}: {error}"
        return ""

    def discard(self) -> None:
        (self.folder / STATES).unlink(missing_ok=True)
        self.header = None

    def keep(self, begin: int, part: bytes) -> None:
        """Write the partial state at the start of a segment. It is used only after `finish` has listed it."""
        if self.unwritten is not None:
            return
        try:
            # it contains every participant's data
            self.folder.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
            if begin:
                replace_file(self.path(begin), pack_part(part), PRIVATE_FILE_MODE)
        except OSError as error:
            self.unwritten = error
        self._new.append(begin)

    def finish(self, genesis: Genesis, end: int, records: int, state: Iterable[tuple[bytes, bytes]]) -> None:
        """Write the list of segments and the full state at their end, and remove unlisted files."""
        if self.unwritten is not None:
            return
        begins = (() if self.header is None else self.header.begins) + tuple(self._new)
        header = SavedStatesHeader(leaf_hash(genesis.encode()), begins, end, records)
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

    def distrust(self, error: SegmentMismatch) -> None:
        """Warn that the parallel audit failed. If the saved states were at fault, they will be replaced."""
        if error.of_states:
            self._do_without(f"{self.folder}: {error}")
        else:
            self.writable = False
            self.tell(f"a segment failed ({error}): the log is audited sequentially, to report every fault")

    def abandon(self) -> None:
        """Remove the state files that `finish` has not listed."""
        if self._new:
            self._remove_others()

    def _do_without(self, why: str) -> None:
        self.header, self._unusable = None, why
        remedy = ", and saves new ones" if self.writable else f". To replace them, add --states {self.folder}"
        self.tell(f"{why}: the audit continues without the states{remedy}")

    def _remove_others(self) -> None:
        named = () if self.header is None else map(self.path, self.header.begins)
        with suppress(OSError):  # leftover files only waste space
            for path in {each for each in self.folder.iterdir() if _is_part(each.name)}.difference(named):
                path.unlink(missing_ok=True)

    def path(self, begin: int) -> Path:
        return self.folder / f"{begin:012}.state"

    def _regular_file(self, path: Path) -> Path:
        if not stat.S_ISREG(path.stat().st_mode):
            raise Malformed("bad_states", f"{path} is not a plain file")
        return path


class FinalStateLoader:
    """Loads the full state after the last segment into `state`, a share at a time as segments finish.

    Loading it all at the end would leave every other process idle. Raises SegmentMismatch.
    """

    def __init__(self, kept: SavedStates, header: SavedStatesHeader, state: AuditState) -> None:
        self._batches = kept.records()
        self._header = header
        self._state = state
        self._records = 0

    def keep_pace(self, entries: int) -> None:
        """Load the share of the state that corresponds to this many finished entries."""
        while self._records * self._header.end < self._header.records * entries and self._read_some():
            pass

    def finish(self, root: bytes) -> None:
        """Load the rest of the state, and compare its root with the one that the log records."""
        while self._read_some():
            pass
        if self._state.root != root:
            why = (
                f"the full state after entry {self._header.end - 1} does not match the root that the log records there"
            )
            raise SegmentMismatch(why, of_states=True)

    def close(self) -> None:
        self._batches.close()

    def _read_some(self) -> bool:
        try:
            batch = next(self._batches, None)
        except (Malformed, OSError) as error:
            raise SegmentMismatch(str(error), of_states=True) from error
        if batch is None:
            return False
        self._state.load(batch)
        self._records += len(batch)
        return True


class SegmentStateWriter:
    """Divides the rest of a log into segments during sequential execution, and saves the partial state of each."""

    def __init__(self, kept: SavedStates, state: RecordingState, begin: int, size: int) -> None:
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
        """Commit the saved states after the last block if the audit passed, or else discard them."""
        if not holds or self._begin != self._size:
            self._kept.abandon()
            return
        records = sum(1 for _ in self._state.records())
        self._kept.finish(genesis, self._size, records, self._state.records())

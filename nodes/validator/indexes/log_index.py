"""Indexes over the ledger's entries: where each identifier is mentioned, and how long each passage took.

They are derived from the entries and the movements' records, and never hashed
(docs/contribute/design.md#indexes-outside-the-state). Every identifier in the history is indexed: an index of the
current records would forget an amended container.

The index covers exactly the entries up to `covered`, and a block's rows are written atomically with that block. If the
index is missing, incomplete or of another version, for example after a snapshot or a repair, it is rebuilt while the
validator runs. It answers no queries until it covers all entries.

If a statement cannot be indexed, its record is set aside, and the record's later statements are tried as usual. The
statement itself never changes, so only another release can index it. That release rebuilds the index.

Only the executing thread may call `additions`, `catch_up` and `write_deferred`. Any thread may call the rest.

    index/at                                                     -> version, how many entries are covered
    index/m/ kind NUL identifier NUL first entry of the subject, record key   -> the last entry that mentions it
    index/m/ `batch` NUL hash NUL entry that names it, record key             -> the same entry
    index/m/ `signer`, `tare`, `used`, `recall`                  -> see `contracts.queries.reliance_rows`
    index/s/, index/t/                                           -> see `nodes.validator.indexes.fragment_index`
    index/a/                                                     -> see `nodes.validator.indexes.set_aside`
    index/p/, index/d/, index/h/, index/u/, index/f/             -> dwell times, see
    `nodes.validator.indexes.dwell_index`

### Rebuilding an index

After an upgrade, a repair or a snapshot, a validator may rebuild its look-up index and its lists. Meanwhile `/readyz`
returns 503, and shows the progress, as does `comity status`.

A rebuilding validator still cosigns and takes statements. Its gateways ask another validator for searches, lists and
figures, so keep that other validator running. If there is none, the gateways return 503 `index_incomplete`.

Lanes keep working, because a plate still finds its recent movements. But they collect crossing passes only for
movements with a recent statement, so they are less prepared for an outage.
"""

import asyncio
import unicodedata
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from typing import Protocol

import structlog

from comity._api.proto.validator_pb2 import RecordState
from comity._contracts.kernel.containment import is_machine_error
from comity._contracts.queries import search
from comity._contracts.queries.attachment_references import attachment_references
from comity._contracts.queries.dwell import Measurement
from comity._contracts.queries.mentions import BATCH, Mention, search_terms
from comity._contracts.queries.reliance_rows import reliance_rows
from comity._contracts.queries.timelines import keeps_timelines
from comity._ledger import cbor
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.gap import OldEntriesMissing
from comity._ledger.errors import LedgerError, Malformed, UnknownDurableState
from comity._ledger.statement import Statement
from comity._ledger.store.interface import Store, StoreUnavailable, check_batch, compact
from comity._ledger.tlog.entry import parse_entry
from comity._nodes.validator.execution.statement_results import read_results
from comity._nodes.validator.indexes.dwell_index import DwellRange, dwell_writes, passages_in, timeline_dwell_writes
from comity._nodes.validator.indexes.dwell_times import DwellTimes
from comity._nodes.validator.indexes.fragment_index import FragmentIndex
from comity._nodes.validator.indexes.set_aside import DWELL_TIMES, SEARCH, SetAsideRecords, Writes
from comity._nodes.validator.indexes.slices import Slice, SlicedJob, deletions
from comity._nodes.validator.machine.clock import Clock

# Increase this when the rows under the keys above change: an index of another version is rebuilt.
VERSION = 11
PREFIX = b"index/"
AT = b"index/at"
MENTION = b"index/m/"
SET_ASIDE = b"index/a/"
MAX_AT_BYTES = 64
NUMBER_BYTES = 8
# How much is indexed or deleted in one step. Blocks are executed between steps.
SLICE_ENTRIES = 256
DELETE_KEYS = 10_000
PAUSE_S = 0.02
RETRY_S = 1.0
SUBJECT_CACHE_SIZE = 16_384
PAGE_MAX_FOUND = 500
MAX_NAMES_SCANNED = 20_000
MEASURED_MAX = 1_000_000


class IndexIncomplete(Exception):
    """The index is still being built: it covers `covered` of the log's `size` entries."""

    def __init__(self, covered: int, size: int) -> None:
        super().__init__(f"the look-up index is being made: {covered} of {size} entries")
        self.covered = covered
        self.size = size


@dataclass(frozen=True, slots=True)
class LookupMatch:
    """A record whose statements mention an identifier; `position` is where the next page begins."""

    key: str
    first_entry: int  # the first entry about the record's subject, not the first mention
    last_entry: int  # the last that mentions the identifier
    position: bytes


class LogIndex:
    """Finds records by the identifiers that their statements mention, and stores dwell times."""

    def __init__(self, store: Store, chain: Chain, clock: Clock | None = None) -> None:
        self._store = store
        self._chain = chain
        self._clock = clock
        self.dwell_times = DwellTimes(store, chain, MEASURED_MAX)
        # Cache of the first entry of active subjects: a look-up in the chain costs as much as executing a statement.
        self._first_entries: dict[str, int] = {}
        self._fragments = FragmentIndex(store)
        self._clearing = SlicedJob()
        stored = store.get(AT)
        # None if the stored index is missing or of another version.
        self._covered = None if stored is None else _decode_at(stored)
        if self._covered is not None and chain.initialised and self._covered > chain.size:
            self._covered = None
        self.set_aside = SetAsideRecords(store, SET_ASIDE)
        # What the block in progress sets aside.
        self._setting_aside: Writes = {}
        if self.set_aside.has_other_release():
            self._covered = None
        if self._covered is not None:
            self._fragments.load_deferred()

    @property
    def covered(self) -> int:
        """How many entries of the log are indexed."""
        return self._covered or 0

    @property
    def complete(self) -> bool:
        return self._covered == self._chain.size

    @property
    def is_rebuilding(self) -> bool:
        """Whether the index lacks more than the newest block, which `added` records a moment after it is written."""
        last = self._chain.last_block
        return self.covered < (1 if last is None else last.first)

    # --- writing -----------------------------------------------------------------------------------------------------

    def beginning(self) -> dict[bytes, bytes]:
        """Return the writes that start the index of a new ledger."""
        return {AT: _encode_at(1)}

    def begun(self) -> None:
        self._covered = 1

    def additions(
        self, statements: Sequence[Statement], time_ms: int, changes: Mapping[str, bytes | None] | None = None
    ) -> dict[bytes, bytes | None]:
        """Return the writes to store with the next block, which makes these `changes` to the state.

        There are none while the index is behind the log.
        """
        if not self.complete:
            return {}
        first = self._chain.size
        self._fragments.begin()

        def state(key: str) -> bytes | None:
            return changes[key] if changes and key in changes else self._chain.state.get(key)

        writes: Writes = {}
        self._index_block(writes, state, self._chain.height + 1, first, statements, time_ms, changes)
        writes[AT] = _encode_at(first + len(statements) + 1)
        return writes

    def added(self, count: int) -> None:
        """Record that a block of `count` statements has been written with its additions."""
        if self._covered == self._chain.size - count - 1:
            self.set_aside.written(self._setting_aside)
            self._fragments.written()
            self._covered = self._chain.size

    def write_deferred(self) -> bool:
        """Write a slice of the search rows that blocks had no room for. Return False if there are none."""
        return self._fragments.write_deferred(Slice(self._clock))

    def catch_up(self) -> bool:
        """Index the next slice, and return whether more remains. Raises StoreUnavailable, UnknownDurableState."""
        if self._covered is None:
            self._clearing.advance(self._clear)
            return True
        if self.write_deferred():
            return True
        chain, at = self._chain, self._covered
        self._fragments.begin()
        if at >= chain.size:
            return False
        if (gap := chain._gap) is not None:
            raise OldEntriesMissing(gap)
        # Index complete blocks: a statement's time is in the block record that follows it.
        record = chain.block_of(at)
        part = Slice(self._clock)
        writes = part.writes
        while True:
            statements = []
            for raw in chain.entries(record.first, record.first + record.count):
                try:
                    entry = parse_entry(raw)
                except LedgerError as error:
                    raise UnknownDurableState(f"entry of block {record.height} cannot be read: {error}") from error
                if not isinstance(entry, Statement):
                    raise UnknownDurableState(f"block {record.height} has an entry that is not a statement")
                statements.append(entry)
            self._index_block(writes, chain.state.get, record.height, record.first, statements, record.time_ms)
            after = record.first + record.count + 1
            if after >= chain.size or after - at >= SLICE_ENTRIES or part.is_full():
                break
            record = chain.block_of(after)
        writes[AT] = _encode_at(after)
        # Synced: otherwise a later block could persist the index position while these rows are lost.
        self._store.write(writes, sync=True)
        self.set_aside.written(writes)
        self._fragments.written()
        self._covered = after
        return after < chain.size

    def _clear(self) -> Iterator[None]:
        """Delete the stored index, and yield after each slice."""
        has_deleted = False
        for batch in deletions(self._store, PREFIX, DELETE_KEYS):
            # The position goes first. Without it, a restart halfway through continues to delete.
            batch[AT] = None
            # Synced for the same reason: rows of another version must not reappear among the new ones.
            self._store.write(batch, sync=True)
            self.set_aside.written(batch)
            has_deleted = True
            yield
        if has_deleted:
            yield from compact(self._store, PREFIX, PREFIX + b"\xff")
        self._store.write(self.beginning(), sync=True)
        self.begun()

    def _index_block(
        self,
        writes: Writes,
        state: Callable[[str], bytes | None],
        height: int,
        first: int,
        statements: Sequence[Statement],
        time_ms: int,
        changes: Mapping[str, bytes | None] | None = None,
    ) -> None:
        """Add a block's rows to `writes`. A statement's rows in a part are all added, or none."""

        def get(key: bytes) -> bytes | None:
            return writes[key] if key in writes else self._store.get(key)

        has_timelines = bool(statements) and keeps_timelines(state, height)
        self._setting_aside = {}
        begun: dict[str, int] = {}
        changed = state if changes is None else changes.get
        for index, statement in enumerate(statements, first):
            begun.setdefault(statement.sub, index)
            try:
                terms = search_terms(statement.kind, statement.sub, statement.payload, statement.iss)
                relied = reliance_rows(statement, terms, time_ms, index, changed)
                writes.update(self._mention_rows(statement, index, terms, begun))
                for kind, text, order, found, entry in relied:
                    writes[_mention_key(kind, text, order, found)] = entry.to_bytes(NUMBER_BYTES, "big")
            except Exception as error:
                self._setting_aside |= self.set_aside.add(_record_key(statement), SEARCH, error)
                # A gateway deletes a file that no statement seems to name.
                writes.update(self._mention_rows(statement, index, _named_files(statement), begun))
            try:
                if has_timelines:
                    writes.update(timeline_dwell_writes(get, state, index, [statement], time_ms))
                else:
                    writes.update(dwell_writes(get, index, [statement], time_ms))
            except Exception as error:
                self._setting_aside |= self.set_aside.add(_record_key(statement), DWELL_TIMES, error)
        writes.update(self._setting_aside)

    def _mention_rows(
        self, statement: Statement, index: int, terms: Collection[Mention], begun: Mapping[str, int]
    ) -> Writes:
        """Return the rows by which these terms, and fragments of them, find a statement's record."""
        if not terms:
            return {}
        since = self._first_entry(statement.sub, begun)
        key = _record_key(statement)
        rows: Writes = {}
        for kind, text in terms:
            at = index if kind == BATCH else since
            rows[_mention_key(kind, text, at, key)] = index.to_bytes(NUMBER_BYTES, "big")
        check_batch(rows)
        return rows | self._fragments.rows(terms)

    def _first_entry(self, sub: str, begun: Mapping[str, int]) -> int:
        """Return the first entry about a subject. `begun` has the current block's, which the chain has not indexed
        yet.
        """
        first = self._first_entries.get(sub)
        if first is not None:
            return first
        known = self._chain.subject_entries(sub, limit=1)
        if not known or begun[sub] <= known[0]:
            return begun[sub]  # not cached: writing the block may still fail
        if len(self._first_entries) >= SUBJECT_CACHE_SIZE:
            self._first_entries.clear()
        self._first_entries[sub] = known[0]
        return known[0]

    # --- reading -----------------------------------------------------------------------------------------------------

    def results(self, height: int) -> list[RecordState]:
        """Return the states in which a block's statements left their records, if this validator executed it."""
        return read_results(self._store, height)

    def find(
        self, kind: str, text: str, *, limit: int, after: bytes = b"", newest_first: bool = True
    ) -> tuple[list[LookupMatch], bool]:
        """Return a page of the records that mention an identifier, ordered by creation, and whether more follow.

        The kind `text` finds every identifier and name that contains a folded text. Raises IndexIncomplete, and
        Misuse if too many others begin like that text.
        """
        # A search for text runs in a thread, and so may begin while a block is being added.
        is_behind = self.is_rebuilding if kind == search.TEXT else not self.complete
        if is_behind:
            raise IndexIncomplete(self.covered, self._chain.size)
        if kind == search.TEXT:
            matches = self._containing(text, after)
        else:
            matches = self._mentioning(kind, text, after, newest_first)
        limit = min(limit, PAGE_MAX_FOUND)
        found = list(islice(matches, limit + 1))
        return found[:limit], len(found) > limit

    def _containing(self, query: str, after: bytes) -> Iterator[LookupMatch]:
        resume = search.split_position(after)[3] if after else b""
        start = after.removesuffix(resume)
        for key, term in self._fragments.matches(query, start, MAX_NAMES_SCANNED):
            for match in self._mentioning(*term, resume if key == start else b"", True):
                yield replace(match, position=key + match.position)

    def _mentioning(self, kind: str, text: str, after: bytes, newest_first: bool) -> Iterator[LookupMatch]:
        start = _identifier_prefix(kind, text)
        stop = start + b"\xff" * (NUMBER_BYTES + 1)
        prefix_bytes = len(start)
        if after:
            start, stop = (start, start + after) if newest_first else (start + after + b"\x00", stop)
        for key, value in self._store.iterate(start, stop, reverse=newest_first):
            position = key[prefix_bytes:]
            yield LookupMatch(
                key=position[NUMBER_BYTES:].decode(),
                first_entry=int.from_bytes(position[:NUMBER_BYTES], "big"),
                last_entry=int.from_bytes(value, "big"),
                position=position,
            )

    def measured(
        self, post: str, first_day: int, last_day: int, size: int, utc_offset_min: int = 0
    ) -> list[Measurement]:
        """Return the intervals that ended on these days, as of the first `size` entries. Raises IndexIncomplete,
        TooManyIntervals.
        """
        return [each for each, _ in self.passages(post, DwellRange(first_day, last_day, size, utc_offset_min))]

    def passages(self, post: str, span: DwellRange) -> list[tuple[Measurement, int]]:
        """Return the intervals that ended on these days, each with its completing entry. Raises IndexIncomplete,
        TooManyIntervals.
        """
        if not self.complete:
            raise IndexIncomplete(self.covered, self._chain.size)
        return list(passages_in(self._store, post, span, MEASURED_MAX))


def _record_key(statement: Statement) -> str:
    return f"{statement.kind.partition('.')[0]}/{statement.sub}"


def _named_files(statement: Statement) -> list[Mention]:
    """Return the terms of the files that a statement names, or none if they are why its record was set aside."""
    try:
        return [(BATCH, digest.hex()) for digest in attachment_references(statement.kind, statement.payload)]
    except Exception as error:
        if is_machine_error(error):
            raise
        return []


def _full_version() -> list[int | str]:
    """Search terms are folded with Python's Unicode tables, so an index that other tables made would miss some."""
    return [VERSION, unicodedata.unidata_version]


def _encode_at(covered: int) -> bytes:
    return cbor.encode([_full_version(), covered])


def _decode_at(stored: bytes) -> int | None:
    try:
        value = cbor.decode(stored, max_bytes=MAX_AT_BYTES)
    except Malformed:
        return None
    if isinstance(value, list) and len(value) == 2 and value[0] == _full_version() and isinstance(value[1], int):
        return value[1]
    return None


def _identifier_prefix(kind: str, text: str) -> bytes:
    return MENTION + kind.encode() + b"\x00" + text.encode() + b"\x00"


def _mention_key(kind: str, text: str, since: int, key: str) -> bytes:
    return _identifier_prefix(kind, text) + since.to_bytes(NUMBER_BYTES, "big") + key.encode()


class DerivedIndex(Protocol):
    """An index that is derived from the ledger and can be rebuilt step by step."""

    @property
    def complete(self) -> bool: ...

    @property
    def covered(self) -> int: ...

    def catch_up(self) -> bool: ...


async def build_index(
    index: DerivedIndex,
    executing: asyncio.Lock,
    in_thread: Callable[[Callable[[], bool]], asyncio.Future[bool]],
    part: str = "log index",
    *,
    blocks_wait: Callable[[], bool] = lambda: False,
) -> None:
    """Build an index one slice at a time between blocks. Never returns, because a validator's tasks must not end."""
    log = structlog.get_logger().bind(part=part)
    logged_complete = index.complete
    while True:
        if index.complete:
            if not logged_complete:
                log.info("log_index_complete", covered=index.covered)
            logged_complete = True
            await asyncio.Event().wait()
        if logged_complete:
            log.info("log_index_behind", covered=index.covered)
            logged_complete = False
        if blocks_wait():
            # A slice takes as long as many blocks. Our signature is more urgent, and another validator can answer
            # look-ups.
            await asyncio.sleep(RETRY_S)
            continue
        try:
            async with executing:
                await in_thread(index.catch_up)
        except OldEntriesMissing:
            await asyncio.sleep(RETRY_S)
        except StoreUnavailable as error:
            log.warning("log_index_put_off", reason=str(error))
            await asyncio.sleep(RETRY_S)
        await asyncio.sleep(PAUSE_S)

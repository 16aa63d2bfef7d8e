"""Lists of state records: by status, by who may see them, and by who must act next.

`contracts.queries.lists` defines which record is in which list. The lists are derived from the state alone, and never
hashed (docs/contribute/design.md#indexes-outside-the-state). Scanning and filtering would leave most pages empty. The
lists note which other records a task was derived from, so a withdrawn document reaches the queue without a write to the
movement. Listing waits until after the block, so the signature waits for no list, and a record that changes often is
listed once.

Guarantees:
- The time to read a page does not depend on the total number of records.
- A block only marks the keys that it changes as deferred. They are listed between blocks, a slice at a time, with the
  records that depend on them. No page is returned while a deferred key could change it.
- A slice is bounded in records, bytes and time. It lists at least one record, and defers those that it has no room for.
- A reader of the work list waits only for that list. The keys stay deferred for the other lists and the totals, which
  cost more and are read less often. Only memory knows of this head start: after a restart, it is made again.
- Lists that are missing, incomplete or of another version are rebuilt between blocks, and cannot be read until then.
- A record whose rows or totals cannot be derived or stored loses them, and is set aside. It is tried again when it or a
  record that it depends on changes, and at every start.

Only the executing thread may call `additions`, `catch_up`, `list_waiting` and `_list_work`. Any thread may read.

    listed/at                                              -> version, size of the log, the last record that was listed
    listed/r/ list NUL facet NUL ... order, record key     -> nothing
    listed/k/ record key                                   -> the rows of this record
    listed/d/ state key NUL record key                     -> nothing: the record's rows depend on this key
    listed/c/ state key                                    -> nothing: its rows, and those that depend on it, are stale
    listed/a/                                              -> see `nodes.validator.indexes.set_aside`
    listed/s/, listed/t/                                   -> see `nodes.validator.indexes.running_totals`
"""

from collections import OrderedDict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from heapq import merge
from itertools import chain as chained
from itertools import groupby, islice
from typing import Any, NamedTuple

from comity._contracts.catalogue import read_record
from comity._contracts.declaration.objections import objections_key
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.containment import is_machine_error
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.kernel.working_set import WorkingSet, cached_record
from comity._contracts.queries.figures import totals
from comity._contracts.queries.figures.totals import Total
from comity._contracts.queries.figures.trade import BILATERAL, NOTHING_ONWARD, OnwardLoads
from comity._contracts.queries.lists import (
    ALL,
    FACETS,
    MOVEMENTS,
    NUMBER_BYTES,
    NUMBERED,
    WORK,
    Row,
    row_inputs,
    rows_of,
    work_rows,
)
from comity._contracts.queries.trade import TradeTotal
from comity._contracts.queries.work import LISTINGS, TrackedState
from comity._ledger import cbor
from comity._ledger.chain.chain import Chain
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.store.interface import Store
from comity._nodes.validator.indexes.expiring_documents import expiring_totals
from comity._nodes.validator.indexes.list_clearing import clear_lists
from comity._nodes.validator.indexes.list_encoding import (
    AT,
    NUL,
    PREFIX,
    ROW,
    ROWS_OF,
    TRADE,
    decode_stored,
    group_key,
    row_keys,
)
from comity._nodes.validator.indexes.log_index import IndexIncomplete
from comity._nodes.validator.indexes.record_index import RecordIndex
from comity._nodes.validator.indexes.running_totals import read_last_totals, read_totals, replace_share
from comity._nodes.validator.indexes.set_aside import LISTS, TOTALS, PartsByRecord, SetAsideRecords, Writes
from comity._nodes.validator.indexes.slices import Slice, SlicedJob
from comity._nodes.validator.machine.clock import Clock

# Increase this when `contracts.queries.lists` or the keys above change: all lists are then rebuilt.
VERSION = 21
DEPENDENCY = PREFIX + b"d/"
# Not `w/`, under which an earlier release may have stored listed records.
WAITING = PREFIX + b"c/"
SET_ASIDE = PREFIX + b"a/"
DECLARED = "declaration/"
# Around the ranks of the work list. A gateway continues the list with positions that begin with 0xfe.
_FIRST_RANK = bytes(NUMBER_BYTES)
_LAST_RANK = b"\xfd" * NUMBER_BYTES
_MOVEMENT = "escort/"
_DOCUMENT = "document/"
_WITH_TOTALS = (DECLARED, _MOVEMENT, _DOCUMENT)
# It sorts after every record key.
_AFTER_ALL_DEPENDENTS = "\U0010ffff"
LISTED_PREFIXES = tuple(sorted(f"{name}/" for name in LISTINGS))
SLICE_RECORDS = 200
# Limits deferred keys, because the first reader waits until all of them are listed.
WAITING_MAX_RECORDS = 4096
# For each record that a rebuild lists, it counts this many, so that it soon knows how far it has to go.
_COUNTED_PER_LISTED = 100
PAGE_MAX_LISTED = 500
COUNT_MAX = 10_000
_PAGE_MAX_TOTALS = 1_000
RECORD_CACHE_SIZE = 8_192
DECLARANT_CACHE_SIZE = 16_384
_CARRIED = totals.CARRIED.encode() + NUL
# Tasks and priorities are all that is derived from other records, so the dependencies belong to the work list.
_OBJECTIONS = objections_key("")
_OF_WORK = (ROW + WORK.encode() + NUL, DEPENDENCY)


@dataclass(frozen=True, slots=True)
class ListedRecord:
    """A record on a page; `position` is where the next page begins."""

    key: str
    position: bytes


class _Listed(NamedTuple):
    """A record's stored rows, and its `row_inputs` then. With `only_work`, the rows of other lists may be older."""

    inputs: Any
    rows: tuple[bytes, ...]
    only_work: bool
    carried: list[Total]


class RecordsDeferred(IndexIncomplete):
    """Some changes are deferred and not listed yet. Call `list_waiting`, then retry."""


class StateLists:
    """Maintains the lists of state records and the running totals, and reads pages from them."""

    def __init__(self, store: Store, chain: Chain, records: RecordIndex, clock: Clock | None = None) -> None:
        self._store = store
        self._chain = chain
        self._records = records
        self._clock = clock
        stored = store.get(AT)
        position = (-1, "") if stored is None else _decode_at(stored)
        # Until the lists of another version are gone, nothing is listed or deferred. The rebuild then reads everything.
        self._clearing = SlicedJob() if position is None else None
        self._rows: dict[str, _Listed] = {}
        self._changed: dict[str, _Listed] = {}
        self._declarants: dict[str, str] = {}
        self._done = 0
        # For the write in progress: the totals of `carried` that it changes, by declaration.
        self._carried: dict[str, set[bytes]] = {}
        # The deferred keys. The least recently changed come first: the others are likely to change again.
        self._waiting = OrderedDict.fromkeys(
            key[len(WAITING) :].decode() for key, _ in store.iterate(WAITING, WAITING + b"\xff")
        )
        self.set_aside = SetAsideRecords(store, SET_ASIDE)
        self._waiting.update(dict.fromkeys(self.set_aside.parts))
        if self._clearing is not None:
            self._waiting.clear()
        # Those that the work list still lacks, each with the last of its dependents that is listed again.
        self._waiting_work = dict.fromkeys(self._waiting, "")
        # The first segments of the keys that some record's rows depend on. Any other key affects only its own rows.
        self._tracked_families = set(_families_with_dependents(store))
        # The changes that the block in progress defers.
        self._deferring: Mapping[str, bytes | None] = {}
        # A cache of state values. It holds only keys whose changes are deferred, so `added` keeps it current.
        self._values: dict[str, bytes | None] = {}
        size, after = position or (-1, "")
        # If blocks were executed without updating the lists, any record may have changed.
        self._after = after if chain.initialised and size == chain.size else ""
        # How many records the rebuild has to list, and the last one counted; None once all are counted.
        self._to_list, self._counted_to = 0, self._after

    @property
    def covered(self) -> int:
        """How many records the current rebuild has listed."""
        return self._done

    @property
    def complete(self) -> bool:
        return self._after is None

    @property
    def to_cover(self) -> int | None:
        """How many records the current rebuild has to list, once they are counted."""
        return max(self._to_list, self._done) if self._counted_to is None else None

    @property
    def waiting(self) -> int:
        """How many keys are deferred."""
        return len(self._waiting)

    # --- writing -----------------------------------------------------------------------------------------------------

    def additions(self, changes: Mapping[str, bytes | None], size: int) -> dict[bytes, bytes | None]:
        """Return the writes to store with the next block, which extends the log to `size`."""
        if self._clearing is not None:
            return {}
        self._deferring = {key: value for key, value in changes.items() if self._affects_lists(key)}
        marks = {WAITING + key.encode(): b"" for key in self._deferring}
        return {AT: _encode_at(size, self._after), **marks}

    def _affects_lists(self, key: str) -> bool:
        return key.startswith((*LISTED_PREFIXES, _OBJECTIONS)) or _family(key) in self._tracked_families

    def added(self) -> None:
        """Record that the block has been written with its additions."""
        for key in self._deferring:
            self._waiting_work[key] = ""
            self._waiting[key] = None
            self._waiting.move_to_end(key)
        self._values.update(self._deferring)
        if len(self._values) > RECORD_CACHE_SIZE:
            self._values.clear()
        self._deferring = {}

    def list_waiting(self, most: int | None = None) -> bool:
        """List a slice of the deferred keys and their dependents, and return whether more remain.

        Raises StoreUnavailable, UnknownDurableState.
        """
        self._list_slice(most or SLICE_RECORDS, only_work=False)
        return bool(self._waiting)

    def _list_work(self, most: int = SLICE_RECORDS) -> bool:
        """Do as `list_waiting` does, but for the work list alone."""
        self._list_slice(most, only_work=True)
        return bool(self._waiting_work)

    def _list_slice(self, room: int, *, only_work: bool) -> None:
        self._deferring = {}  # a failed write of a block may have left them behind
        records: dict[str, None] = {}
        finished: list[str] = []
        unfinished: dict[str, str] = {}
        for key in self._waiting_work if only_work else self._waiting:
            after = self._waiting_work.get(key)
            dependents = [] if after is None else list(islice(self._dependents(key, after), room))
            for each in dependents:
                if each in self._rows:
                    self._rows[each] = self._rows[each]._replace(inputs=None)
                records[each] = None
            room -= len(dependents)
            if not room:
                unfinished[key] = dependents[-1]
                break
            if key.startswith(LISTED_PREFIXES):
                records[key] = None
            finished.append(key)
            room -= 1
            if not room:
                break
        unmarked = [] if only_work else finished
        left_over = self._list(list(records), {WAITING + key.encode(): None for key in unmarked}, only_work=only_work)
        self._waiting_work.update(unfinished)
        self._waiting_work.update(dict.fromkeys(finished, _AFTER_ALL_DEPENDENTS))
        # A reader in another thread must never find nothing deferred while a record is left over.
        self._defer(left_over)
        for key in set(finished).difference(left_over):
            del self._waiting_work[key]
        for key in set(unmarked).difference(left_over):
            del self._waiting[key]

    def _defer(self, keys: Iterable[str]) -> None:
        """Defer the records that a slice had no room for. Their dependents have had their turn."""
        for key in keys:
            self._waiting[key] = None
            self._waiting_work.setdefault(key, _AFTER_ALL_DEPENDENTS)

    def _dependents(self, key: str, after: str) -> Iterator[str]:
        """Return the records whose rows depend on a key, in order, starting after `after`."""
        # Any export can get an objection for ever, so a row for that dependency would be kept for each.
        export = [DECLARED + key.removeprefix(_OBJECTIONS)] if key.startswith(_OBJECTIONS) else []
        return merge((each for each in export if each > after), self._stored_dependents(key, after))

    def _stored_dependents(self, key: str, after: str) -> Iterator[str]:
        # Other records read only a declaration's declarant, which never changes. Each truck of a lot rewrites the rest.
        if _family(key) in self._tracked_families and not key.startswith(DECLARED):
            prefix = DEPENDENCY + key.encode() + NUL
            for row, _ in self._store.iterate(prefix + after.encode() + NUL, prefix + b"\xff"):
                yield row[len(prefix) :].decode()

    def _list(self, keys: Sequence[str], marks: Writes, *, only_work: bool = False) -> list[str]:
        """List each record once, and store the rows together with `marks`. Return those that the caller must defer."""
        self._changed = {}
        self._carried = {}
        part = Slice(self._clock)
        read = cache(self._value)  # most records depend on the same few keys
        unlisted = self._declarations_last(keys)
        for key in unlisted:
            self._put(part.writes, key, read, only_work)
            if part.is_full():
                break
        left_over = list(unlisted)
        # The other lists will not see these declarations' posts change, so they must be told.
        deferred = dict.fromkeys(self._carried if only_work else ())
        writes = part.writes
        writes.update(marks)
        writes.update({WAITING + key.encode(): b"" for key in (*deferred, *left_over)})
        if writes:
            # Synced: later writes are differences from these rows, and could otherwise outlive them.
            self._store.write(writes, sync=True)
        self.set_aside.written(writes)
        self._waiting.update(deferred)
        if len(self._rows) + len(self._changed) > RECORD_CACHE_SIZE:
            self._rows.clear()
        self._rows.update(self._changed)
        return left_over

    def _declarations_last(self, keys: Sequence[str]) -> Iterator[str]:
        """Yield the other records, and then the declarations, including those whose posts have changed meanwhile."""
        yield from (key for key in keys if not key.startswith(DECLARED))
        yield from dict.fromkeys([*(key for key in keys if key.startswith(DECLARED)), *self._carried])

    def _value(self, key: str) -> bytes | None:
        if key in self._values:
            return self._values[key]
        value = self._chain.state.get(key)
        if len(self._values) < RECORD_CACHE_SIZE and self._affects_lists(key):
            self._values[key] = value
        return value

    def _put(self, writes: Writes, key: str, read: Callable[[str], bytes | None], only_work: bool) -> None:
        """Replace a record's old rows and totals with its current ones: all, or those that the work list needs."""
        raw, known = read(key), self._rows.get(key)
        state = TrackedState(read)
        is_set_aside = key in self.set_aside.parts
        try:
            record = None if raw is None else cached_record(raw) or read_record(_family(key), raw)[1]
        except Exception as error:
            writes.update(self.set_aside.add(key, TOTALS, error) | self.set_aside.add(key, LISTS, error))
            self._add_up(writes, key, ())
            self._replace_rows(writes, key, _Listed(None, (), False, []), state)
            return
        inputs = None if key.startswith(DECLARED) else _inputs_if_known(record)
        size_bytes = len(raw or b"")
        if inputs is not None and key.startswith(_DOCUMENT):
            inputs = (inputs, size_bytes)  # its size is its share of a total
        is_unchanged = known is not None and inputs is not None and known.inputs == inputs
        if known is not None and is_unchanged and (only_work or not known.only_work) and not is_set_aside:
            return
        posts, onward = self._carriage(writes, key) if key.startswith(DECLARED) else ([], NOTHING_ONWARD)
        if only_work and not is_set_aside:
            try:
                listed = self._derive_work(writes, key, record, posts, state)
            except Exception as error:
                if is_machine_error(error):
                    raise
            else:
                self._replace_rows(writes, key, listed._replace(inputs=inputs), state)
                return
        # A record that has failed is always listed in full, which shows whether its rows or its totals are at fault.
        carried = self._put_totals(writes, key, record, size_bytes, posts, onward)
        rows = self._derive_rows(writes, key, record, posts, onward, state)
        self._replace_rows(writes, key, _Listed(inputs, rows, False, carried), state)

    def _derive_work(self, writes: Writes, key: str, record: Any, posts: list[str], state: TrackedState) -> _Listed:
        """Return a record's rows with only those of the work list renewed, and update the totals that this needs."""
        known = self._rows.get(key)
        carried = totals.carried_totals(record)
        rows = () if record is None else work_rows(_family(key), record, WorkingSet(state), posts)
        current = row_keys(rows, key)
        if key.startswith(_MOVEMENT) and (known is None or known.carried != carried):
            self._add_up(writes, key, carried, _CARRIED)
        kept = [row for row in self._present_rows(key) if not row.startswith(_OF_WORK)]
        return _Listed(None, (*kept, *current), True, carried)

    def _put_totals(
        self, writes: Writes, key: str, record: Any, size_bytes: int, posts: list[str], onward: OnwardLoads
    ) -> list[Total]:
        """Replace what a record adds to the totals, or set it aside. Return what it adds to `carried`."""
        try:
            added = [*totals.totals_of(record, posts, onward), *expiring_totals(record, size_bytes)]
            if key.startswith(_WITH_TOTALS):
                self._add_up(writes, key, added)
        except Exception as error:
            writes.update(self.set_aside.add(key, TOTALS, error))
            return self._keep_only_carried(writes, key, record)
        writes.update(self.set_aside.remove(key, TOTALS))
        return [each for each in added if each.group[0] == totals.CARRIED]

    def _keep_only_carried(self, writes: Writes, key: str, record: Any) -> list[Total]:
        """Keep this share if possible, because the lists of its declarations would not say that they lack it."""
        try:
            carried = totals.carried_totals(record)
            self._add_up(writes, key, carried)
        except Exception as error:
            if is_machine_error(error):
                raise
            self._add_up(writes, key, ())
            return []
        return carried

    def _derive_rows(
        self, writes: Writes, key: str, record: Any, posts: list[str], onward: OnwardLoads, state: TrackedState
    ) -> tuple[bytes, ...]:
        """Return a record's rows in all lists, or set it aside."""
        try:
            rows = row_keys(rows_of(record, self._declarant, WorkingSet(state), posts, onward), key)
        except Exception as error:
            writes.update(self.set_aside.add(key, LISTS, error))
            # Lanes learn from this row which plates are in use, and which trucks they must stop in an outage.
            return row_keys([Row(MOVEMENTS, (ALL, record.state))], key) if isinstance(record, Movement) else ()
        writes.update(self.set_aside.remove(key, LISTS))
        return rows

    def _replace_rows(self, writes: Writes, key: str, listed: _Listed, state: TrackedState) -> None:
        """Store a record's rows, and one for each key that was read to derive them."""
        self._tracked_families.update(map(_family, state.read))
        dependencies = [DEPENDENCY + f"{each}\x00{key}".encode() for each in state.read]
        before = self._present_rows(key)
        after = tuple(sorted([*listed.rows, *dependencies]))
        self._changed[key] = listed._replace(rows=after)
        if after == before:
            return
        # The rows stay in the order of their keys, in which LevelDB inserts them fastest.
        kept = set(before).intersection(after)
        writes.update({row: None for row in before if row not in kept})
        writes.update({row: b"" for row in after if row not in kept})
        writes[ROWS_OF + key.encode()] = cbor.encode(after) if after else None

    def _add_up(self, writes: Writes, key: str, added: Iterable[Total], prefix: bytes = b"") -> None:
        """Replace a record's old contribution to the totals whose groups begin with `prefix`: wholly, or not at all."""
        for row in replace_share(self._store, writes, key, added, prefix):
            if row.startswith(TRADE + _CARRIED):
                self._carried.setdefault(DECLARED + row.split(NUL)[1].decode(), set()).add(row)

    def _carriage(self, writes: Mapping[bytes, bytes | None], key: str) -> tuple[list[str], OnwardLoads]:
        """Return the posts that a declaration's goods pass, and what went on, after the write in progress."""
        prefix = TRADE + _CARRIED + key.removeprefix(DECLARED).encode() + NUL
        rows: dict[bytes, bytes | None] = dict(self._store.iterate(prefix, prefix + b"\xff"))
        rows.update({row: writes[row] for row in self._carried.get(key, ())})
        onward = rows.pop(prefix + totals.ONWARD.encode(), None)
        posts = sorted(row[len(prefix) :].decode() for row, value in rows.items() if value is not None)
        return posts, NOTHING_ONWARD if onward is None else OnwardLoads(*decode_stored(onward))

    def _present_rows(self, key: str) -> tuple[bytes, ...]:
        if (known := self._rows.get(key)) is not None:
            return known.rows
        stored = self._store.get(ROWS_OF + key.encode())
        return () if stored is None else tuple(decode_stored(stored))

    def _declarant(self, ucr: str) -> str | None:
        """Return who lodged a declaration. That never changes, so it is cached."""
        known = self._declarants.get(ucr)
        if known is not None:
            return known
        raw = self._chain.state.get(f"declaration/{ucr}")
        if raw is None:
            return None
        declaration: Any = cached_record(raw) or read_record("declaration", raw)[1]
        if len(self._declarants) >= DECLARANT_CACHE_SIZE:
            self._declarants.clear()
        self._declarants[ucr] = str(declaration.declarant)
        return self._declarants[ucr]

    def catch_up(self) -> bool:
        """List the next slice, and return whether more remains. Raises StoreUnavailable, UnknownDurableState."""
        if self._after is None:
            return False
        if self._clearing is not None:
            self._clearing.advance(self._clear)
            return True
        if self._counted_to is not None:
            counted, self._counted_to = self._names(self._counted_to, _COUNTED_PER_LISTED * SLICE_RECORDS)
            self._to_list += len(counted)
        keys, last = self._names(self._after, SLICE_RECORDS)
        self._defer(self._list(keys, {AT: _encode_at(self._chain.size, last)}))
        self._done += len(keys)
        self._after = last
        return last is not None

    def _clear(self) -> Iterator[None]:
        yield from clear_lists(self._store, self._clock)
        self.set_aside = SetAsideRecords(self._store, SET_ASIDE)
        self._clearing = None

    def _names(self, after: str, most: int) -> tuple[list[str], str | None]:
        """Return the next listed records, and where to continue; None at the end."""
        keys = list(islice(chained.from_iterable(self._records.keys(each, after) for each in LISTED_PREFIXES), most))
        return keys, keys[-1] if len(keys) == most else None

    # --- reading -----------------------------------------------------------------------------------------------------

    def page(
        self,
        name: str,
        facets: Sequence[Sequence[str]],
        *,
        after: bytes = b"",
        limit: int,
        newest_first: bool = False,
        for_officers: PartsByRecord | None = None,
    ) -> tuple[list[ListedRecord], bool]:
        """Return a page of a list, without duplicates, and whether more follows. Raises IndexIncomplete, Misuse.

        `facets` has the allowed values of each facet; an empty sequence allows any. The records that
        `for_officers` names as set aside stand in every officer's work list.
        """
        positions = self._positions(name, facets, after, newest_first, for_officers)
        limit = min(limit, PAGE_MAX_LISTED)
        found: list[ListedRecord] = []
        last = b""
        for position in positions:
            if position == last:  # the record matches in more than one group
                continue
            if len(found) == limit:
                return found, True
            last = position
            found.append(ListedRecord(_key_of(name, position), position))
        return found, False

    def count(
        self, name: str, facets: Sequence[Sequence[str]], count_to: int, for_officers: PartsByRecord | None = None
    ) -> int:
        """Count the records of a list, stopping at `count_to`. Raises IndexIncomplete, Misuse."""
        # A record that matches in more than one group has the same position in each.
        records = groupby(self._positions(name, facets, b"", False, for_officers))
        return sum(1 for _ in islice(records, min(count_to, COUNT_MAX)))

    def _positions(
        self,
        name: str,
        facets: Sequence[Sequence[str]],
        after: bytes,
        newest_first: bool,
        for_officers: PartsByRecord | None,
    ) -> Iterator[bytes]:
        """Return the positions of a list's records in order, once for each group that matches."""
        groups = list(self._checked_groups(name, facets))
        positions = merge(*(self._rows_in(group, after, newest_first) for group in groups), reverse=newest_first)
        allowed = dict(zip(FACETS[name], facets, strict=True))
        if not for_officers or name != WORK or OFFICER not in allowed["role"]:
            return positions
        contracts = {each.partition("@")[0] for each in allowed["contract"]}
        added = sorted(
            # If a record's tasks are unknown, they may be urgent. Any other error can wait for the trucks.
            (_FIRST_RANK if LISTS in parts else _LAST_RANK) + key.encode()
            for key, parts in for_officers.items()
            if (not contracts or _family(key) in contracts) and not self._has_row_in(key, groups)
        )
        remaining = [each for each in added if not after or (each < after if newest_first else each > after)]
        return merge(reversed(remaining) if newest_first else remaining, positions, reverse=newest_first)

    def _has_row_in(self, key: str, groups: Sequence[bytes]) -> bool:
        return any(row.startswith(tuple(groups)) for row in self._present_rows(key))

    def _dependencies(self, key: str) -> list[str]:
        """Return the state keys from which a listed record's tasks and priority were derived."""
        rows = self._present_rows(key)
        return [row[len(DEPENDENCY) :].partition(NUL)[0].decode() for row in rows if row.startswith(DEPENDENCY)]

    def trade(self, first_month: str, last_month: str) -> list[TradeTotal]:
        """Return the bilateral trade of these months (as `2026-12`). Raises IndexIncomplete."""
        self._begin_read()
        prefix = (totals.TRADE, "", BILATERAL)
        found = read_totals(self._store, group_key((*prefix, first_month)), group_key((*prefix, last_month)))
        return [TradeTotal._make((*group[3:], *amounts[:4])) for group, amounts in found if amounts[0]]

    def totals(
        self, first: Sequence[str], last: Sequence[str], *, limit: int = 0, only_last: bool = False
    ) -> tuple[list[Total], tuple[str, ...]]:
        """Return a page of totals, and the `first` of the next page, if there is one. Raises IndexIncomplete.

        They run from the group `first` to the groups that begin with `last`. With `only_last`, groups that share their
        first two texts are represented by the last of them.
        """
        self._begin_read()
        limit = min(limit or _PAGE_MAX_TOTALS, _PAGE_MAX_TOTALS)
        read = read_last_totals if only_last else read_totals
        found = list(islice(read(self._store, group_key(first), group_key(last)), limit + 1))
        return found[:limit], found[limit].group if len(found) > limit else ()

    def _begin_read(self, *, only_work: bool = False) -> None:
        """Raise IndexIncomplete unless the lists match the state."""
        if not self.complete:
            raise IndexIncomplete(self.covered, self._chain.size)
        # Check in this order: the executing thread moves records from the first to the second.
        if self._deferring or (self._waiting_work if only_work else self._waiting):
            raise RecordsDeferred(self.covered, self._chain.size)

    def _checked_groups(self, name: str, facets: Sequence[Sequence[str]]) -> Iterator[bytes]:
        self._begin_read(only_work=name == WORK)
        if name not in FACETS or len(facets) != len(FACETS[name]):
            raise Misuse(f"list {name[:40]!r}: expected one of {', '.join(FACETS)}, with all of its facets")
        return self._groups(ROW + name.encode() + NUL, [[each.encode() for each in values] for values in facets])

    def _groups(self, prefix: bytes, facets: Sequence[Sequence[bytes]]) -> Iterator[bytes]:
        """Yield the key prefixes of the matching rows. For an unrestricted facet, use only the values that exist."""
        if not facets:
            yield prefix
            return
        if facets[0]:
            for value in dict.fromkeys(facets[0]):
                yield from self._groups(prefix + value + NUL, facets[1:])
            return
        start = prefix
        while (row := next(self._store.iterate(start, prefix + b"\xff"), None)) is not None:
            value = row[0][len(prefix) :].partition(NUL)[0]
            yield from self._groups(prefix + value + NUL, facets[1:])
            start = prefix + value + b"\x01"

    def _rows_in(self, group: bytes, after: bytes, newest_first: bool) -> Iterator[bytes]:
        start, stop = group, group + b"\xff"
        if after:
            start, stop = (group, group + after) if newest_first else (group + after + NUL, stop)
        for key, _ in self._store.iterate(start, stop, reverse=newest_first):
            yield key[len(group) :]


def counted_keys(group: Sequence[str]) -> str:
    """Return the beginning of the keys of the records on which a group of totals depends."""
    is_trade = bool(group) and group[0] == totals.TRADE
    # Trade counts declarations, but takes their posts from movements.
    return "" if is_trade else _MOVEMENT


def _inputs_if_known(record: Any) -> Any:
    """Return `row_inputs`, or None after an error. They only save work, so the rows are then derived anew."""
    try:
        return row_inputs(record)
    except Exception as error:
        if is_machine_error(error):
            raise
        return None


def _family(key: str) -> str:
    return key.partition("/")[0]


def _families_with_dependents(store: Store) -> Iterator[str]:
    """Yield the families of the keys that have dependents, skipping from one family to the next."""
    start = DEPENDENCY
    while (found := next(store.iterate(start, DEPENDENCY + b"\xff"), None)) is not None:
        key = found[0][len(DEPENDENCY) :].partition(NUL)[0]
        family, slash, _ = key.partition(b"/")
        yield family.decode()
        start = DEPENDENCY + family + (slash or NUL) + b"\xff"


def _key_of(name: str, position: bytes) -> str:
    """Extract the record's key from a position. In numbered lists it follows an eight-byte sort number."""
    return position[NUMBER_BYTES if name in NUMBERED else 0 :].decode()


def _encode_at(size: int, after: str | None) -> bytes:
    return cbor.encode([VERSION, size, after])


def _decode_at(stored: bytes) -> tuple[int, str | None] | None:
    """Return the size of the log and the last listed record, or None if the lists have another version."""
    try:
        value: Any = cbor.decode(stored, max_bytes=1024)
    except Malformed:
        return None
    return (value[1], value[2]) if isinstance(value, list) and len(value) == 3 and value[0] == VERSION else None

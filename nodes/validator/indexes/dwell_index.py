"""The dwell-time part of the log index: the progress of each passage, and each completed interval.

`contracts.queries.dwell` derives them from the entries in order. `nodes.validator.indexes.log_index` keeps them in
step with the log.

    index/p/ MRN                                                  -> progress of the passage
    index/c/ MRN                                                  -> what is counted of a movement, from `escort` 4
    index/d/ post NUL end of the interval in ms, entry, number    -> interval, side, duration in ms[, @MRN]
    index/h/ post NUL start of an hour in ms                      -> the last entry that changed the hour's intervals
    index/u/ start of an hour in ms, post                         -> nothing: the hour has changed since its summary
    index/f/ post NUL start of an hour in ms                      -> the summary, see
    `nodes.validator.indexes.dwell_times`

The entry in a key is the one that completed the interval, so filtering by entry gives the figures as of any log size.
If the decision that completed an interval is reverted, the row stays and a second row cancels it. Its key has the
reverting entry, and its value ends with the reverted entry.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from comity._contracts.queries.dwell import (
    INTERVALS,
    TRACKED_KINDS,
    Measurement,
    PassageState,
    advance_state,
    day_start_ms,
)
from comity._contracts.queries.timeline_dwell import IntervalTally, recount
from comity._ledger.chain.chain import Chain
from comity._ledger.errors import LedgerError, Misuse, UnknownDurableState
from comity._ledger.statement import Statement
from comity._ledger.store.interface import Store

PASSAGE = b"index/p/"
COUNTED = b"index/c/"
INTERVAL = b"index/d/"
CHANGED = b"index/h/"
UNSUMMARISED = b"index/u/"
SUMMARY = b"index/f/"
HOUR_MS = 3_600_000
_TIME_AND_ENTRY_BYTES = 16
# Summaries keep times as signed numbers of 64 bits.
_MAX_MS = 2**63 - 1
_MAX_WORD_CHARS = 128


class TooManyIntervals(Exception):
    """A query matches more intervals than can be processed at once."""


class DwellRange(NamedTuple):
    """The range of a dwell-time query: days at a given UTC offset, as of the first `size` entries."""

    first_day: int
    last_day: int
    size: int
    utc_offset_min: int = 0


def dwell_writes(
    get: Callable[[bytes], bytes | None], first: int, statements: Sequence[Statement], time_ms: int
) -> dict[bytes, bytes | None]:
    """Return the index writes for the statements of one block. `get` reads what earlier blocks wrote."""
    writes: dict[bytes, bytes | None] = {}
    for index, statement in enumerate(statements, first):
        if statement.kind not in TRACKED_KINDS:
            continue
        key = PASSAGE + statement.sub.encode()
        stored = writes[key] if key in writes else get(key)
        try:
            before = None if stored is None else PassageState.decode(stored)
        except LedgerError as error:
            raise UnknownDurableState(f"passage {statement.sub} in the index cannot be read: {error}") from error
        after, measured, undone = advance_state(before, statement, time_ms, index)
        if after != before:
            writes[key] = None if after is None else after.encode()
        rows = [(each, "") for each in measured]
        if undone is not None:
            rows = [(each, f" {undone.entry}") for each in undone.measured]
        for number, (each, of_entry) in enumerate(rows):
            place = each.ended_ms.to_bytes(8, "big") + index.to_bytes(8, "big") + bytes((number,))
            row = f"{each.interval} {each.side} {each.took_ms}{of_entry}"
            writes.update(_interval_writes(each, index, place, row))
    return writes


def timeline_dwell_writes(
    get: Callable[[bytes], bytes | None],
    state: Callable[[str], bytes | None],
    first: int,
    statements: Sequence[Statement],
    time_ms: int,
) -> dict[bytes, bytes | None]:
    """Return the same for a block under `escort` 4. `state` reads the state after that block, or a later one."""
    writes: dict[bytes, bytes | None] = {}
    changed: dict[str, IntervalTally] = {}

    def tally_of(mrn: str) -> IntervalTally | None:
        if mrn in changed:
            return changed[mrn]
        stored = get(COUNTED + mrn.encode())
        try:
            return None if stored is None else IntervalTally.decode(stored)
        except (LedgerError, TypeError, ValueError) as error:
            raise UnknownDurableState(f"passage {mrn} in the index cannot be read: {error}") from error

    for index, statement in enumerate(statements, first):
        rows: list[tuple[Measurement, str]] = []
        for found in recount(state, tally_of, statement, time_ms, index):
            changed[found.mrn] = found.tally
            rows += [(each, f" {entry}") for each, entry in found.cancelled] + [(each, "") for each in found.added]
        for number, (each, of_entry) in enumerate(rows):
            place = each.ended_ms.to_bytes(8, "big") + index.to_bytes(8, "big") + number.to_bytes(2, "big")
            row = f"{each.interval} {each.side} {each.took_ms}{of_entry}@{each.mrn}"
            writes.update(_interval_writes(each, index, place, row))
    return writes | {COUNTED + mrn.encode(): tally.encode() for mrn, tally in changed.items()}


def _interval_writes(measured: Measurement, entry: int, place: bytes, row: str) -> dict[bytes, bytes]:
    """Return an interval's row, and the rows that outdate the summary of its hour.

    Raises Misuse if they could not be read back, which a reader would take for damage.
    """
    are_times_storable = 0 <= measured.took_ms <= _MAX_MS and 0 <= measured.ended_ms <= _MAX_MS
    if not are_times_storable or measured.interval not in INTERVALS or not _are_words(measured.side, measured.post):
        raise Misuse(f"expected an interval that the index can store, got {measured}")
    post, hour = measured.post.encode(), (measured.ended_ms - measured.ended_ms % HOUR_MS).to_bytes(8, "big")
    return {
        INTERVAL + post + b"\x00" + place: row.encode(),
        CHANGED + post + b"\x00" + hour: entry.to_bytes(8, "big"),
        UNSUMMARISED + hour + post: b"",
    }


def _are_words(*texts: str) -> bool:
    """Return whether each text is short, and free of the separators in keys and rows."""
    return all(len(text) <= _MAX_WORD_CHARS and not {" ", "@", "\x00"}.intersection(text) for text in texts)


def completed_intervals(writes: Mapping[bytes, bytes | None]) -> Iterator[tuple[str, str, int]]:
    """Yield the name, side and duration in ms of each interval that these writes complete."""
    for key, value in writes.items():
        if value is not None and key.startswith(INTERVAL):
            interval, side, took_ms, reverted = _row(value)
            if reverted is None:
                yield interval, side, took_ms


def passages_in(store: Store, post: str, span: DwellRange, most: int) -> Iterator[tuple[Measurement, int]]:
    """Yield the intervals that ended on these days, each with the entry that completed it.

    An empty `post` means all posts. Raises TooManyIntervals if there are more than `most`.
    """
    start_ms, stop_ms = (day_start_ms(day, span.utc_offset_min) for day in (span.first_day, span.last_day + 1))
    return passages_between(store, post, start_ms, stop_ms, span.size, most)


def passages_between(
    store: Store, post: str, start_ms: int, stop_ms: int, size: int, most: int
) -> Iterator[tuple[Measurement, int]]:
    start, stop = start_ms.to_bytes(8, "big"), stop_ms.to_bytes(8, "big")
    count = 0
    for name in [post.encode()] if post else list(indexed_posts(store)):
        prefix = INTERVAL + name + b"\x00"
        # Intervals with the same end time. A cancelling row has that time too, and sorts after the row that it cancels.
        same_end: dict[tuple[int, str, str, str], Measurement] = {}
        latest_ms = 0
        for key, value in store.iterate(prefix + start, prefix + stop):
            place = key[len(prefix) :]
            entry = int.from_bytes(place[8:_TIME_AND_ENTRY_BYTES], "big")
            if entry >= size:
                continue
            count += 1
            if count > most:
                raise TooManyIntervals(f"more than {most} intervals were measured: ask for one post, or for fewer days")
            interval, side, took_ms, reverted = _row(value)
            mrn = value.partition(b"@")[2].decode()
            ended_ms = int.from_bytes(place[:8], "big")
            if ended_ms != latest_ms:
                yield from ((each, at) for (at, *_), each in same_end.items())
                same_end, latest_ms = {}, ended_ms
            if reverted is None:
                same_end[entry, interval, side, mrn] = Measurement(
                    name.decode(), side, interval, ended_ms, took_ms, mrn
                )
            else:
                same_end.pop((reverted, interval, side, mrn), None)
        yield from ((each, at) for (at, *_), each in same_end.items())


def longest_first(found: Iterable[tuple[Measurement, int]], interval: str, side: str) -> list[tuple[Measurement, int]]:
    """Select the passages of one interval and side (empty for any), and sort them by duration, deterministically."""
    wanted = [each for each in found if each[0].interval == interval and side in ("", each[0].side)]
    return sorted(wanted, key=lambda each: (-each[0].took_ms, each[0].ended_ms, each[1], each[0].post))


def complete_blocks(chain: Chain, size: int) -> tuple[int, int]:
    """Return how many of the first `size` entries are in complete blocks, and the time of the last such block."""
    if size <= 1:
        return 1, chain.genesis.time_ms
    record = chain.block_of(size - 1)
    if record.first + record.count + 1 <= size:
        return size, record.time_ms
    return complete_blocks(chain, record.first)


def indexed_posts(store: Store) -> Iterator[bytes]:
    """Yield every post that has an interval, skipping from one post's keys to the next."""
    start = INTERVAL
    while (found := next(store.iterate(start, INTERVAL + b"\xff"), None)) is not None:
        name = found[0][len(INTERVAL) :].partition(b"\x00")[0]
        yield name
        start = INTERVAL + name + b"\x01"


def _row(value: bytes) -> tuple[str, str, int, int | None]:
    """Parse a row into interval, side, duration in ms and, for a cancelling row, the reverted entry."""
    interval, side, *numbers = value.partition(b"@")[0].decode(errors="replace").split(" ")
    if interval not in INTERVALS or len(numbers) not in (1, 2) or not all(each.isdecimal() for each in numbers):
        raise UnknownDurableState(f"an interval in the index cannot be read: {value[:80]!r}")
    return interval, side, int(numbers[0]), int(numbers[1]) if len(numbers) == 2 else None

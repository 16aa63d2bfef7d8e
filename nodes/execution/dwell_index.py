"""What the index of the log keeps for dwell times: the course of each passage, and each interval that ended.

Derived from the entries in order, by `contracts.queries.dwell`; `nodes.execution.log_index` says when, and keeps it in
step with the log.

    index/p/ MRN                                                       -> its course
    index/d/ post NUL end of the interval in ms, entry, number         -> interval, side, ms that it took

The entry is the one that showed the interval to have ended: with only those below a size, the figures are of the log as
it was at that size. So an interval that ended with a decision that was taken back stays, and gets a second row: with
the entry that took it back, and behind the ms the entry that it takes back.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from comity.contracts.queries.dwell import FOLLOWED, INTERVALS, Course, Measured, begin_of, go_on
from comity.ledger.chain.chain import Chain
from comity.ledger.errors import LedgerError, UnknownDurableState
from comity.ledger.statement import Statement
from comity.ledger.store.interface import Store

PASSAGE = b"index/p/"
INTERVAL = b"index/d/"
_TIME_AND_ENTRY_BYTES = 16


class TooMany(Exception):
    """More intervals were measured than are counted at once."""


class Span(NamedTuple):
    """What is asked about: days by a time so far ahead of UTC, as the first `size` entries show them."""

    first_day: int
    last_day: int
    size: int
    utc_offset_min: int = 0


def dwell_writes(
    get: Callable[[bytes], bytes | None], first: int, statements: Sequence[Statement], time_ms: int
) -> dict[bytes, bytes | None]:
    """What the statements of one block change; `get` sees what the blocks before have written."""
    writes: dict[bytes, bytes | None] = {}
    for index, statement in enumerate(statements, first):
        if statement.kind not in FOLLOWED:
            continue
        key = PASSAGE + statement.sub.encode()
        stored = writes[key] if key in writes else get(key)
        try:
            before = None if stored is None else Course.decode(stored)
            after, measured, undone = go_on(before, statement, time_ms, index)
        except LedgerError as error:
            raise UnknownDurableState(f"passage {statement.sub} in the index cannot be read: {error}") from error
        if after != before:
            writes[key] = None if after is None else after.encode()
        rows = [(each, "") for each in measured]
        if undone is not None:
            rows = [(each, f" {undone.entry}") for each in undone.measured]
        for number, (each, of_entry) in enumerate(rows):
            place = each.ended_ms.to_bytes(8, "big") + index.to_bytes(8, "big") + bytes((number,))
            row = f"{each.interval} {each.side} {each.took_ms}{of_entry}"
            writes[INTERVAL + each.post.encode() + b"\x00" + place] = row.encode()
    return writes


def ended_in(writes: Mapping[bytes, bytes | None]) -> Iterator[tuple[str, str, int]]:
    """Interval, side and ms of each interval that these writes say has ended."""
    for key, value in writes.items():
        if value is not None and key.startswith(INTERVAL):
            interval, side, took_ms, taken_back = _row(value)
            if taken_back is None:
                yield interval, side, took_ms


def measured_in(store: Store, post: str, first_day: int, last_day: int, size: int, most: int) -> Iterator[Measured]:
    """The intervals that ended on these UTC days; `passages_in` says more."""
    return (each for each, _ in passages_in(store, post, Span(first_day, last_day, size), most))


def passages_in(store: Store, post: str, span: Span, most: int) -> Iterator[tuple[Measured, int]]:
    """The intervals that ended on these days, each with the entry that showed it.

    At one post, or at every one if none is named. Raises TooMany beyond `most`.
    """
    start = begin_of(span.first_day, span.utc_offset_min).to_bytes(8, "big")
    stop = begin_of(span.last_day + 1, span.utc_offset_min).to_bytes(8, "big")
    count = 0
    for name in [post.encode()] if post else list(_posts(store)):
        prefix = INTERVAL + name + b"\x00"
        # Of one end: what takes an interval back has the same, and comes behind it.
        at_once: dict[tuple[int, str, str], Measured] = {}
        latest_ms = 0
        for key, value in store.iterate(prefix + start, prefix + stop):
            place = key[len(prefix) :]
            entry = int.from_bytes(place[8:_TIME_AND_ENTRY_BYTES], "big")
            if entry >= span.size:
                continue
            count += 1
            if count > most:
                raise TooMany(f"more than {most} intervals were measured: ask for one post, or for fewer days")
            interval, side, took_ms, taken_back = _row(value)
            ended_ms = int.from_bytes(place[:8], "big")
            if ended_ms != latest_ms:
                yield from ((each, at) for (at, *_), each in at_once.items())
                at_once, latest_ms = {}, ended_ms
            if taken_back is None:
                at_once[entry, interval, side] = Measured(name.decode(), side, interval, ended_ms, took_ms)
            else:
                at_once.pop((taken_back, interval, side), None)
        yield from ((each, at) for (at, *_), each in at_once.items())


def longest_first(found: Iterable[tuple[Measured, int]], interval: str, side: str) -> list[tuple[Measured, int]]:
    """Those of one interval, at one side or at any, in an order that is the same at every validator."""
    wanted = [each for each in found if each[0].interval == interval and side in ("", each[0].side)]
    return sorted(wanted, key=lambda each: (-each[0].took_ms, each[0].ended_ms, each[1], each[0].post))


def whole_blocks(chain: Chain, size: int) -> tuple[int, int]:
    """How many of the first `size` entries are in whole blocks, and the time of the last of these."""
    if size <= 1:
        return 1, chain.genesis.time_ms
    record = chain.block_of(size - 1)
    if record.first + record.count + 1 <= size:
        return size, record.time_ms
    return whole_blocks(chain, record.first)


def _posts(store: Store) -> Iterator[bytes]:
    """Every post of which there is an interval, by jumping from one to the next."""
    start = INTERVAL
    while (found := next(store.iterate(start, INTERVAL + b"\xff"), None)) is not None:
        name = found[0][len(INTERVAL) :].partition(b"\x00")[0]
        yield name
        start = INTERVAL + name + b"\x01"


def _row(value: bytes) -> tuple[str, str, int, int | None]:
    """Interval, side and ms, and the entry that is taken back if that is what the row says."""
    interval, side, *numbers = value.decode(errors="replace").split(" ")
    if interval not in INTERVALS or len(numbers) not in (1, 2) or not all(each.isdecimal() for each in numbers):
        raise UnknownDurableState(f"an interval in the index cannot be read: {value[:80]!r}")
    return interval, side, int(numbers[0]), int(numbers[1]) if len(numbers) == 2 else None

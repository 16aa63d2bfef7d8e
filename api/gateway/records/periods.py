"""Periods of block time in queries, and scans of the lists that are sorted by time."""

import datetime
import re
from collections.abc import AsyncIterator, Iterable, Sequence
from typing import Annotated, NamedTuple

from fastapi import Depends, Query
from pydantic import BeforeValidator, WithJsonSchema

from comity._api.gateway.core import Gateway
from comity._api.gateway.records.lookup import NUMBER
from comity._api.gateway.unreadable_records import UnreadableRecords
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem
from comity._contracts.escort.record import decode_movement
from comity._contracts.queries import dwell
from comity._contracts.queries.day_range import DayRange, day_range
from comity._contracts.queries.lists import ALL, NUMBER_BYTES, TRIPS, list_query
from comity._contracts.queries.search import TEXT
from comity._ledger.errors import Misuse

END_OF_TIME_MS = 2**53
# One more than the largest page, whose reader looks ahead to see whether another page follows.
_BATCH_RECORDS = 201

# A plus sign that is not escaped in a query arrives as a space.
_LOST_PLUS = re.compile(r"(?<=[T ]\d\d:\d\d)([:.\d]*) (?=\d\d:?\d\d$)")

DayBound = Annotated[
    datetime.datetime,
    BeforeValidator(lambda text: _LOST_PLUS.sub(r"\1+", text)),
    WithJsonSchema({"type": "string", "format": "date"}),
]
UtcOffsetMin = Annotated[
    int | None,
    Query(
        ge=dwell.MIN_UTC_OFFSET_MIN,
        le=dwell.MAX_UTC_OFFSET_MIN,
        description="How many minutes your days begin before those of UTC: 300 in Kazakhstan, 480 in China. "
        "By default, it is the offset in `from` or `to`, as in `2027-01-02T00:00:00+08:00`, or else 0.",
    ),
]


class Period(NamedTuple):
    """Block times from `from_ms` up to, but not including, `until_ms`."""

    from_ms: int = 0
    until_ms: int = END_OF_TIME_MS

    def includes(self, time_ms: int) -> bool:
        return self.from_ms <= time_ms < self.until_ms


async def _period(
    from_ms: Annotated[int, Query(ge=0, le=END_OF_TIME_MS, description="From this block time on.")] = 0,
    until_ms: Annotated[
        int, Query(ge=0, le=END_OF_TIME_MS, description="Only before this block time.")
    ] = END_OF_TIME_MS,
) -> Period:
    if until_ms <= from_ms:
        raise Problem("bad_request", f"until_ms: expected a time after from_ms, got {until_ms}")
    return Period(from_ms, until_ms)


PeriodDep = Annotated[Period, Depends(_period)]


def time_of(listed: wire.ListedRecord) -> int:
    """Return the time by which a record is sorted in its list."""
    return int.from_bytes(listed.position[:NUMBER_BYTES], "big")


async def records_within(
    gateway: Gateway, name: str, facets: Sequence[Sequence[str]], period: Period, after: bytes = b""
) -> AsyncIterator[wire.ListedRecord]:
    """Yield the records of a list that lie within a period, newest first, continuing after the position `after`."""
    position = after or period.until_ms.to_bytes(NUMBER_BYTES, "big")
    while True:
        reply = await gateway.pool.listed(name, facets, after=position, limit=_BATCH_RECORDS, newest_first=True)
        for listed in reply.records:
            if time_of(listed) < period.from_ms:
                return
            position = listed.position
            yield listed
        if not reply.more or not reply.records:
            return


def requested_days(
    first: datetime.datetime | None, to: datetime.datetime | None, utc_offset_min: int | None
) -> DayRange:
    try:
        return day_range(first, to, utc_offset_min)
    except Misuse as error:
        raise Problem("bad_request", str(error)) from error


async def _period_or_days(
    period: PeriodDep,
    first: Annotated[DayBound | None, Query(alias="from", description="From this day on.")] = None,
    to: Annotated[DayBound | None, Query(description="Up to and including this day.")] = None,
    utc_offset_min: UtcOffsetMin = None,
) -> Period:
    from_ms, until_ms = period
    days = requested_days(first, to, utc_offset_min)
    if days.from_ms is not None:
        from_ms = max(from_ms, 1, days.from_ms)  # 0 means no filter
    if days.until_ms is not None:
        until_ms = min(until_ms, days.until_ms)
    if until_ms <= from_ms:
        raise Problem("bad_request", "from, to: expected a period that ends after it begins")
    return Period(from_ms, until_ms)


PeriodOrDaysDep = Annotated[Period, Depends(_period_or_days)]


class PeriodSource:
    """A `RecordSource` for one request, which skips an identifier's history before and after a period.

    The index is sorted by entry, and not by time. The nearest plans outside the period give the entries between which
    to read. A few records outside it may remain.
    """

    def __init__(self, pool: ValidatorPool, period: Period, unreadable: UnreadableRecords) -> None:
        self._pool = pool
        self._unreadable = unreadable
        self._period = period
        self._bounds: tuple[bytes, bytes] | None = None

    async def records(self, keys: Iterable[str]) -> dict[str, bytes]:
        return await self._pool.records(keys)

    async def find(self, kind: str, identifier: str, after: bytes, limit: int) -> wire.FindReply:
        # Parts are sorted by their text, and an older declaration's number leads to newer movements.
        if kind in (TEXT, NUMBER):
            return await self._pool.find(kind, identifier, after, limit)
        if self._bounds is None:
            self._bounds = (
                await self._nearest_plan(self._period.from_ms, is_before=True),
                await self._nearest_plan(self._period.until_ms, is_before=False),
            )
        oldest, newest = self._bounds
        reply = await self._pool.find(kind, identifier, after or newest, limit)
        found = [each for each in reply.found if each.position[:NUMBER_BYTES] > oldest]
        more = reply.more and len(found) == len(reply.found)
        return wire.FindReply(found=found, more=more, size=reply.size, complete=reply.complete)

    async def _nearest_plan(self, time_ms: int, *, is_before: bool) -> bytes:
        """Return the position in the index of the last plan before a time, or of the first since; empty if none."""
        if time_ms in (0, END_OF_TIME_MS):
            return b""
        after = time_ms.to_bytes(NUMBER_BYTES, "big")
        reply = await self._pool.listed(*list_query(TRIPS, viewer=ALL), after=after, limit=1, newest_first=is_before)
        if not reply.records:
            return b""
        # Without this bound the scan only takes longer, because its callers check each record's time.
        nearest = reply.records[0]
        movement = self._unreadable.map({nearest.key: nearest.value}, decode_movement).get(nearest.key)
        if movement is None:
            return b""
        plan = await self._pool.statement(movement.plan.planned_statement)
        return plan.index.to_bytes(NUMBER_BYTES, "big") if plan.found else b""

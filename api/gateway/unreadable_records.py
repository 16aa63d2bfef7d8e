"""Keeps one record on which the gateway's code fails from failing a whole page.

Every list goes through its records with `UnreadableRecords.map`, or with `map_batch` if they share queries. A loop
that keeps a cursor uses `skipping`. All three contain an error in the same function.
"""

import time
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager

import structlog

from comity._api.gateway.upstream.set_aside import note_missing_records
from comity._api.protocol.conditions import CONTAINED_ERROR_SHOWN_S, Observation
from comity._api.protocol.problems import Problem
from comity._contracts.kernel.containment import ContainedError, is_machine_error

_MAX_REMEMBERED = 1_000


def concerns_a_record(error: Exception) -> bool:
    """Return whether an error may be one record's, instead of the request's or the machine's."""
    return not isinstance(error, Problem) and not is_machine_error(error)


class UnreadableRecords:
    """The records that this gateway has recently failed to show."""

    def __init__(self) -> None:
        self._logged: set[str] = set()
        self._failed_s: float | None = None

    def _contain(self, key: str, error: Exception) -> None:
        """Report an error in showing a record, and name the record in the answer. Any other error is raised."""
        if not concerns_a_record(error):
            raise error
        contained = ContainedError.of(error)
        note_missing_records([key])
        self._failed_s = time.monotonic()
        # A console asks for the same page every few seconds.
        if key not in self._logged:
            if len(self._logged) >= _MAX_REMEMBERED:
                self._logged.clear()
            self._logged.add(key)
            structlog.get_logger().error(
                "record_set_aside", record=key, part="page", error=contained.name, traceback=contained.traceback
            )

    @contextmanager
    def skipping(self, key: str) -> Iterator[None]:
        """Contain an error in showing a record, and have the present answer say that it may lack the record."""
        try:
            yield
        except Exception as error:
            self._contain(key, error)

    def map[T, R](
        self, records: Mapping[str, T], read: Callable[[T], R], fallback: Callable[[T], R] | None = None
    ) -> dict[str, R]:
        """Return the result for each record, by key and in order. One that fails is named in the answer, and left out.

        Where its absence would mislead, `fallback` gives its result instead. An error in that fails the request.
        """
        results: dict[str, R] = {}
        for key, record in records.items():
            try:
                results[key] = read(record)
            except Exception as error:
                self._contain(key, error)
                if fallback is not None:
                    results[key] = fallback(record)
        return results

    async def map_batch[T, R](
        self, records: Mapping[str, T], read: Callable[[list[T]], Awaitable[Sequence[R]]]
    ) -> dict[str, R]:
        """Like `map`, for a function that takes many records at once. Bisection finds those on which it fails."""
        if not records:
            return {}
        try:
            return dict(zip(records, await read(list(records.values())), strict=True))
        except Exception as error:
            if not concerns_a_record(error):
                raise
            if len(records) == 1:
                self._contain(next(iter(records)), error)
                return {}
        items = list(records.items())
        half = len(items) // 2
        return await self.map_batch(dict(items[:half]), read) | await self.map_batch(dict(items[half:]), read)

    def observations(self, gateway: str) -> Iterator[Observation]:
        if self._failed_s is not None and time.monotonic() - self._failed_s < CONTAINED_ERROR_SHOWN_S:
            yield Observation("records_set_aside", gateway, "it could not show a record on a page")

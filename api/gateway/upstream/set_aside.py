"""Collects the records that the answer to the present request may lack, wherever its parts are read.

`api.gateway.server.response_notes` names them in the response, so no route has to remember to.
"""

from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field


@dataclass(slots=True)
class MissingRecords:
    """The keys of records that are set aside. `unnamed` counts those beyond what a validator names in one reply."""

    keys: set[str] = field(default_factory=set)
    unnamed: int = 0


# The tasks of a request copy its context, and so share this object.
_MISSING: ContextVar[MissingRecords | None] = ContextVar("missing_records", default=None)


@contextmanager
def collecting_missing_records() -> Iterator[MissingRecords]:
    missing = MissingRecords()
    token = _MISSING.set(missing)
    try:
        yield missing
    finally:
        _MISSING.reset(token)


def note_missing_records(keys: Iterable[str], unnamed: int = 0) -> None:
    """Note that the present answer may lack these records. Outside a request, this does nothing."""
    if (missing := _MISSING.get()) is not None:
        missing.keys.update(keys)
        missing.unnamed = max(missing.unnamed, unnamed)


def may_lack_records() -> bool:
    missing = _MISSING.get()
    return missing is not None and bool(missing.keys or missing.unnamed)


@dataclass(frozen=True, slots=True)
class SharedResult[T]:
    """A result that a cache gives to several requests, with the records that it may lack."""

    _value: T
    _missing: MissingRecords

    def take(self) -> T:
        """Return the result, and note its missing records for the present request."""
        note_missing_records(self._missing.keys, self._missing.unnamed)
        return self._value


async def shared_result[T](query: Callable[[], Awaitable[T]]) -> SharedResult[T]:
    with collecting_missing_records() as missing:
        return SharedResult(await query(), missing)

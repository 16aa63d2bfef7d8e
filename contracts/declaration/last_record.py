"""Lets the readers of one change share a pass over an export's imports, of which a lot has up to 1,024."""

from collections.abc import Callable
from functools import wraps

from comity._contracts.declaration.record import Declaration


def once_for_last_record[T](compute: Callable[[Declaration], T]) -> Callable[[Declaration], T]:
    """Keep the result for the record of the last call. Hashing a record for `lru_cache` would cost another pass."""
    last: tuple[Declaration, T] | None = None

    @wraps(compute)
    def cached(record: Declaration) -> T:
        nonlocal last
        known = last  # another thread may replace it
        if known is None or known[0] is not record:
            last = known = record, compute(record)
        return known[1]

    return cached

"""Encodes the rows and totals of `nodes.validator.indexes.state_lists`, and refuses what could not be read back."""

from collections.abc import Iterable, Sequence
from typing import Any

from comity._contracts.queries.figures.shares import check_share
from comity._contracts.queries.figures.totals import Total
from comity._contracts.queries.lists import Row
from comity._ledger import cbor
from comity._ledger.errors import Malformed, Misuse, UnknownDurableState
from comity._ledger.store.interface import check_batch

PREFIX = b"listed/"
AT = PREFIX + b"at"
ROW = PREFIX + b"r/"
ROWS_OF = PREFIX + b"k/"
SHARES_OF = PREFIX + b"s/"
TRADE = PREFIX + b"t/"
NUL = b"\x00"


def group_key(group: Sequence[str]) -> bytes:
    return "\x00".join(group).encode()


def _joined(texts: Sequence[str]) -> bytes:
    """Join texts for a key. Raises Misuse if one contains the separator, because it would be read back as two."""
    joined = group_key(texts)
    if joined.count(NUL) >= len(texts):
        raise Misuse("expected texts without NUL in the key of a list or a total")
    return joined


def share_of(total: Total) -> list[Any]:
    """Return a total as it is stored for its record. Raises Misuse if it could make a sum overflow."""
    check_share(total.amounts)
    return [_joined(total.group), *total.amounts]


def row_keys(rows: Iterable[Row], key: str) -> tuple[bytes, ...]:
    """Return the keys of a record's rows. Raises Misuse if one cannot be stored."""
    keys = [ROW + _joined((row.list, *row.facets)) + NUL + row.order + key.encode() for row in rows]
    batch = dict.fromkeys(keys, b"")
    check_batch(batch)
    return tuple(batch)


def decode_stored(stored: bytes) -> Any:
    """Decode what the lists have stored. Its size sets the only limit, so all that was written can be read back."""
    try:
        return cbor.decode(stored, max_bytes=len(stored), max_items=len(stored))
    except Malformed as error:
        raise UnknownDurableState(f"a row of the lists cannot be read: {error}") from error

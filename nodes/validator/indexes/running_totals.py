"""Stores the running totals of `nodes.validator.indexes.state_lists`, and each record's share of them.

listed/s/ record key                    -> what this record adds to the totals
listed/t/ kind NUL rest of the group    -> the sums (`contracts.queries.figures.totals`)
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Any

from comity._contracts.queries.figures.totals import Total
from comity._ledger import cbor
from comity._ledger.store.interface import Store, check_batch, get_many
from comity._nodes.validator.indexes.list_encoding import SHARES_OF, TRADE, decode_stored, group_key, share_of
from comity._nodes.validator.indexes.set_aside import Writes


def replace_share(store: Store, writes: Writes, key: str, added: Iterable[Total], prefix: bytes = b"") -> list[bytes]:
    """Replace a record's share of the totals whose groups begin with `prefix`, and return the rows of the changed sums.

    All changes are added to `writes`, or none. A record may occur only once in them.
    """
    place = SHARES_OF + key.encode()
    stored = store.get(place)
    before: list[Any] = [] if stored is None else decode_stored(stored)
    after: list[Any] = [share_of(each) for each in added]
    after += (each for each in before if not each[0].startswith(prefix))
    after.sort()
    if after == before:
        return []
    own = _changed_sums(store, writes, before, after)
    check_batch(own)
    writes[place] = cbor.encode(after) if after else None
    writes.update(own)
    return list(own)


def _changed_sums(store: Store, writes: Writes, before: list[Any], after: list[Any]) -> Writes:
    counts = Counter(map(tuple, after))
    counts.subtract(map(tuple, before))
    changes = [(TRADE + share[0], share[1:], times) for share, times in counts.items() if times]
    stored = get_many(store, [row for row, _, _ in changes if row not in writes])
    sums: dict[bytes, tuple[int, ...]] = {}
    for row, amounts, times in changes:
        total = amounts if times == 1 else tuple(times * each for each in amounts)
        if row not in sums and (found := writes.get(row) or stored.get(row)):
            sums[row] = decode_stored(found)
        if row in sums:
            total = tuple(old + new for old, new in zip(sums[row], total, strict=True))
        sums[row] = total
    # The posts of one route mostly have the same sums.
    encoded = {total: cbor.encode(total) for total in set(sums.values()) if any(total)}
    return {row: encoded.get(total) for row, total in sums.items()}


def read_totals(store: Store, first: bytes, last: bytes, *, reverse: bool = False) -> Iterator[Total]:
    """Yield the totals from the group `first` to the groups that begin with `last`."""
    for key, value in store.iterate(TRADE + first, TRADE + last + b"\x01", reverse=reverse):
        amounts = decode_stored(value)
        yield Total(tuple(key[len(TRADE) :].decode().split("\x00")), tuple(amounts))


def read_last_totals(store: Store, first: bytes, last: bytes) -> Iterator[Total]:
    """Do as `read_totals` does, but yield only the last of the groups that share their first two texts."""
    while (found := next(read_totals(store, first, last), None)) is not None:
        shared = group_key(found.group[:2])
        yield next(read_totals(store, shared, shared, reverse=True), found)
        first = shared + b"\x01"

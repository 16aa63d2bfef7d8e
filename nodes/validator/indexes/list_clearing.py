"""Deletes the lists of another version before they are rebuilt.

A rebuild replaces only the rows and shares that each record is known to have. It would keep a stray row, such as one
that LevelDB has brought back after its deletion.

Records are removed one at a time, and the stray rows last. The rest thus stays consistent, and the previous release can
still rebuild from it after a rollback.
"""

from collections.abc import Callable, Iterator
from itertools import islice

from comity._contracts.kernel.containment import is_machine_error
from comity._ledger import cbor
from comity._ledger.store.interface import Store, compact
from comity._nodes.validator.indexes.list_encoding import AT, PREFIX, ROWS_OF, SHARES_OF, decode_stored
from comity._nodes.validator.indexes.running_totals import replace_share
from comity._nodes.validator.indexes.set_aside import Writes
from comity._nodes.validator.indexes.slices import Slice, deletions
from comity._nodes.validator.machine.clock import Clock

# A position of no version, so that no release takes half of the lists for all of them.
_CLEARING: Writes = {AT: cbor.encode([])}
_KEYS_PER_SLICE = 1_000


def clear_lists(store: Store, clock: Clock | None) -> Iterator[None]:
    """Delete all rows and totals, and yield after each slice."""

    def remove_rows(writes: Writes, place: bytes, stored: bytes) -> None:
        writes.update(dict.fromkeys(decode_stored(stored)))

    def remove_share(writes: Writes, place: bytes, stored: bytes) -> None:
        try:
            replace_share(store, writes, place.removeprefix(SHARES_OF).decode(), ())
        except Exception as error:
            # A stray share need not fit its sums, which are deleted below in any case.
            if is_machine_error(error):
                raise

    yield from _remove_each(store, clock, ROWS_OF, remove_rows)
    yield from _remove_each(store, clock, SHARES_OF, remove_share)
    yield from compact(store, PREFIX, PREFIX + b"\xff")
    for batch in deletions(store, PREFIX, _KEYS_PER_SLICE):
        store.write(batch | _CLEARING, sync=True)
        yield


def _remove_each(
    store: Store, clock: Clock | None, prefix: bytes, remove: Callable[[Writes, bytes, bytes], None]
) -> Iterator[None]:
    """Delete each key with a prefix, together with whatever `remove` adds to the writes."""
    start = prefix
    while True:
        part = Slice(clock)
        for place, stored in islice(store.iterate(start, prefix + b"\xff"), _KEYS_PER_SLICE):
            remove(part.writes, place, stored)
            part.writes[place] = None
            start = place + b"\x00"
            if part.is_full():
                break
        if not part.writes:
            return
        store.write(part.writes | _CLEARING, sync=True)
        yield

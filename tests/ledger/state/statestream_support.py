"""Builds a populated state map and reads back a store's contents."""

from comity._ledger.state.statemap import StateMap
from comity._ledger.store.interface import MemoryStore

PREFIX = b"\x02"


def filled(records: dict[str, bytes]) -> MemoryStore:
    store = MemoryStore()
    state = StateMap(store, PREFIX)
    # In two updates and with one key that comes and goes, so that pages were split and merged on the way.
    half = dict(sorted(records.items())[::2])
    for changes in ({**half, "passing": b"x"}, {**records, "passing": None}):
        update = state.update(changes)
        store.write(update.writes)
        state.adopt(update)
    return store


def contents(store: MemoryStore) -> dict[bytes, bytes]:
    return dict(store.iterate(b"", b"\xff"))

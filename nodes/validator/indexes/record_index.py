"""A sorted index of the names of all state records, so that they can be listed by prefix.

The state is sorted by the hash of each name, so it cannot answer "all movements". A name is written with the block that
creates the record, and is never deleted; listings skip names whose record is gone. The index proves nothing: only
listings use it.
"""

from collections.abc import Iterable, Iterator

from comity._ledger.store.interface import Store

RECORD_PREFIX = b"record/"
LISTED = (
    "declaration/",
    "escort/",
    "document/",
    "phytosanitary/",
    "trip/",
    "registry/",
    "successor/",
    "parameter/",
    "authority/",
    "governance/",
    "governed",
    "legal_basis/",
)
NAME_CACHE_SIZE = 20_000
MAX_NAME_BYTES = 512


_LISTED_BYTES = tuple(prefix.encode() for prefix in LISTED)


def index_keys(names: Iterable[bytes]) -> dict[bytes, bytes]:
    """Return the index rows for new record names, given in UTF-8. Used when a ledger is copied."""
    return {RECORD_PREFIX + name: b"" for name in names if name.startswith(_LISTED_BYTES)}


class RecordIndex:
    """Lists record names by prefix. Only the executing thread may call `additions` and `added`."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._known: set[str] = set()

    def additions(self, names: Iterable[str]) -> dict[bytes, bytes]:
        """Return the index writes for names that may be new."""
        return {
            RECORD_PREFIX + name.encode(): b"" for name in names if name not in self._known and name.startswith(LISTED)
        }

    def added(self, names: Iterable[str]) -> None:
        """Cache names that have been written, so that they are not written again soon."""
        if len(self._known) > NAME_CACHE_SIZE:
            self._known.clear()
        self._known.update(name for name in names if name.startswith(LISTED))

    def keys(self, prefix: str, after: str) -> Iterator[str]:
        """Yield the names with a prefix in sorted order, starting after `after`."""
        start = RECORD_PREFIX + prefix.encode()[:MAX_NAME_BYTES]
        stop = start + b"\xff"
        if after:
            start = max(start, RECORD_PREFIX + after.encode()[:MAX_NAME_BYTES] + b"\x00")
        for key, _ in self._store.iterate(start, stop):
            yield key[len(RECORD_PREFIX) :].decode()

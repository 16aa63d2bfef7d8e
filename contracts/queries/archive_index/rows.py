"""The keys of the index. Each begins with the letter of its table, and sorts in the order in which it is read."""

import marshal
from collections.abc import Iterator
from typing import Any

from comity._ledger.archive.checked_store import CheckedStore

HEAD = b"h"
STATE = b"s"
TRUSTED_KEYS = b"k"
# What `figures` keeps.
CROSSINGS, DURATIONS, TRADE, GOODS, VALUES, LOADS, POSTS, MEASURED_POSTS = (bytes((each,)) for each in b"cdtgvlpq")
SCALES = b"w"
SHARE, PASSAGE, TALLY = b"o", b"a", b"y"
# What `terms` keeps.
FIRST_ENTRY, TERMS, MENTIONS, FRAGMENTS, BLOCKS = (bytes((each,)) for each in b"fnmrb")
# The parts of records that the index lacks, and the statements whose dwell times are still to be measured.
SET_ASIDE, UNMEASURED = b"x", b"u"

NUMBER_BYTES = 8
# Greater than any rest of a key: neither UTF-8 nor a number here begins with this byte.
LAST = b"\xff"


def number(value: int) -> bytes:
    return max(0, value).to_bytes(NUMBER_BYTES, "big")


def texts(*parts: str) -> bytes:
    return "".join(f"{part}\x00" for part in parts).encode()


def checked_texts(*parts: str) -> bytes:
    """Return `texts` for a key that is stored. Raises ValueError unless `split_texts` would give the parts back."""
    if not all(type(part) is str and "\x00" not in part for part in parts):
        raise ValueError("key of the index: expected texts without NUL")
    return texts(*parts)


def split_texts(raw: bytes) -> list[str]:
    return raw.decode().split("\x00")[:-1]


def load(store: CheckedStore, key: bytes) -> Any:
    raw = store.get(key)
    return None if raw is None else marshal.loads(raw)


def save(store: CheckedStore, key: bytes, value: Any) -> None:
    """Store plain values. An empty one removes the key."""
    store.put(key, marshal.dumps(value) if value else None)


def rows(store: CheckedStore, prefix: bytes, start: bytes = b"", stop: bytes = LAST) -> Iterator[tuple[bytes, Any]]:
    """Yield the rest of the key and the value of each row under a prefix, with `start` <= rest < `stop`."""
    for key, raw in store.iterate(prefix + start, prefix + stop):
        yield key[len(prefix) :], marshal.loads(raw)

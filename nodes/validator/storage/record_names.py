"""Human-readable names for the records in a validator's two stores, used in damage, scrub and repair messages.

The keys are defined in `ledger.chain.store_keys`, `ledger.state.statemap` and `nodes.validator.ordering.raft_store`.
"""

from collections.abc import Callable
from pathlib import Path

from comity._ledger.chain import store_keys

LEDGER = "ledger"
ORDER = "order"
MAX_NAME_CHARS = 80

_NUMBERED = {
    store_keys.ENTRY: "entry",
    store_keys.BLOCK_BY_HEIGHT: "index of block",
    store_keys.BLOCK_AT: "index of the block record at entry",
    store_keys.NOTE: "final checkpoint of size",
    store_keys.SUMMARY: "summary of bundle",
}
_NAMED = {
    store_keys.STATEMENT: "index of the statement with id",
    store_keys.CTI: "index of the cti",
    store_keys.SUBJECT: "index of a subject, key",
    store_keys.STATE + b"r": "root of the state map",
    store_keys.STATE + b"p": "page of the state map at",
    store_keys.STATE + b"v": "value of the state map at",
}


def _readable(key: bytes) -> str:
    text = key.decode(errors="replace")
    return (text if text.isprintable() else key.hex())[:MAX_NAME_CHARS]


def describe_ledger_record(key: bytes) -> str:
    """Describe the ledger record with this key."""
    if key == store_keys.HEAD:
        return "record of where the ledger ends"
    if key == store_keys.MERGE_MARKER:
        return "marker of an unfinished increment merge"
    for prefix, name in _NUMBERED.items():
        if key.startswith(prefix) and len(key) == len(prefix) + 8:
            return f"{name} {store_keys.read_number(key)}"
    for prefix in (store_keys.TILE, store_keys.CHUNK):
        if key.startswith(prefix) and len(key) >= len(prefix) + 9:
            at = len(prefix) + 1
            return f"tile {int.from_bytes(key[at : at + 8], 'big')} of level {key[at - 1]}"
    for prefix, name in _NAMED.items():
        if key.startswith(prefix):
            return f"{name} {key[len(prefix) :].hex()}".strip()[: MAX_NAME_CHARS + len(name)]
    return f"record {_readable(key)}"


_ORDER = {
    b"n": "record of the validator's identity",
    b"s": "record of term and vote",
    b"b": "record of where the Raft log begins",
    b"d": "record of how far the Raft log is deleted",
    b"p": "record of what may have been signed",
}


def describe_raft_record(key: bytes) -> str:
    """Describe the Raft log record with this key."""
    if len(key) == 9 and key[:1] in (b"e", b"c"):
        kind = "entry" if key[:1] == b"e" else "marker of the membership change at"
        return f"{kind} {int.from_bytes(key[1:], 'big')} of the Raft log"
    if len(key) == 10 and key.startswith(b"m/"):
        return f"record of membership change {int.from_bytes(key[2:], 'big')}"
    return _ORDER.get(key) or f"record {_readable(key)}"


def describe(path: Path) -> Callable[[bytes], str]:
    """Return the function that describes records for the store at `path`, chosen by the folder's name."""
    return describe_raft_record if path.name == ORDER else describe_ledger_record

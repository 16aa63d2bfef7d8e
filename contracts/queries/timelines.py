"""Tells whether a ledger has movements whose record holds their timeline (`escort` 4 and later)."""

from collections.abc import Callable

from comity._contracts.governance.record import last_change_key
from comity._contracts.kernel.working_set import row_of
from comity._ledger.errors import LedgerError
from comity._ledger.tlog.entry import Genesis, parse_entry

FIRST_TIMELINE_VERSION = 4
_VERSION_KEY = "contract/escort"
_STATEMENT_TAG = b"\xd2"
_PROPOSAL = b"application/comity.governance.propose."


def may_introduce_timelines(index: int, raw: bytes) -> bool:
    """Return whether a log entry starts the ledger with such a version, or proposes one.

    A reader of entries must then execute them: what a statement did no longer follows from its kind.
    """
    if index and not (raw[:1] == _STATEMENT_TAG and _PROPOSAL in raw and b"escort" in raw):
        return False
    try:
        entry = parse_entry(raw)
    except LedgerError:
        return False
    return introduces_timelines(entry)


def introduces_timelines(entry: object) -> bool:
    """Return the same as `may_introduce_timelines`, for a parsed entry."""
    if isinstance(entry, Genesis):
        return entry.contracts.get("escort", 1) >= FIRST_TIMELINE_VERSION
    if getattr(entry, "kind", "") != "governance.propose":
        return False
    changes = getattr(entry, "payload", {}).get("changes")
    for change in changes if isinstance(changes, list) else ():
        match change:
            case {"contract": {"name": "escort", "to": int(version)}} if version >= FIRST_TIMELINE_VERSION:
                return True
    return False


def keeps_timelines(get: Callable[[str], bytes | None], height: int) -> bool:
    """Return whether the block at `height` was executed under such a version. `get` reads that or any later state."""
    version = get(_VERSION_KEY)
    if version is None or int(row_of(_VERSION_KEY, version)[0]) < FIRST_TIMELINE_VERSION:
        return False
    key = last_change_key(_VERSION_KEY)
    changed = get(key)
    return changed is None or height >= int(row_of(key, changed)[1])

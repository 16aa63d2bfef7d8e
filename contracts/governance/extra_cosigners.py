"""Reads from the state which extra cosigners both authorities have agreed on.

The policy text is in the record `governed/further`; `governed/now/further_cosigners` says which proposal set it, and
when.
"""

from hashlib import sha256

from comity._contracts.governance.record import last_change_key
from comity._contracts.kernel.working_set import StateView, UnreadableRecord, WorkingSet
from comity._ledger.tlog.agreed_cosigners import AgreedCosigners

EXTRA_COSIGNERS_KEY = "governed/further"
TOPIC = "further_cosigners"


def agreed_keys() -> list[str]:
    """Return the state keys that `read_agreed_cosigners` reads."""
    return [EXTRA_COSIGNERS_KEY, last_change_key(TOPIC)]


def agreed_text(working: WorkingSet) -> str | None:
    """Return the agreed policy text, or None if there is none."""
    row = working.row(EXTRA_COSIGNERS_KEY)
    return None if row is None else str(row[0])


def fingerprint(text: str | None) -> bytes | None:
    """Return the hash by which a change's `from` field refers to a policy text."""
    return None if text is None else sha256(text.encode()).digest()


def read_agreed_cosigners(state: StateView) -> AgreedCosigners | None:
    """Return the agreed extra cosigners and the height from which they apply, or None. Raises UnreadableRecord."""
    working = WorkingSet(state)
    text = agreed_text(working)
    if text is None:
        return None
    row = working.row(last_change_key(TOPIC))
    if row is None:
        raise UnreadableRecord(f"{EXTRA_COSIGNERS_KEY}: the state names no proposal that set it")
    return AgreedCosigners(text, int(row[1]), int(row[2]), str(row[0]))

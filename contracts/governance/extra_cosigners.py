"""Which further cosigners both authorities have agreed on, read from the state alone.

The text is in one record, `governed/further`; `governed/now/further_cosigners` says which proposal brought it, and
when.
"""

from __future__ import annotations

from hashlib import sha256

from comity.contracts.governance.record import now_key
from comity.contracts.kernel.working_set import StateView, UnreadableRecord, Working
from comity.ledger.tlog.agreed_cosigners import Agreed

FURTHER = "governed/further"
TOPIC = "further_cosigners"


def agreed_keys() -> list[str]:
    """The records that `read_agreed` looks at."""
    return [FURTHER, now_key(TOPIC)]


def agreed_text(working: Working) -> str | None:
    """The text in force; None where nothing is agreed."""
    row = working.row(FURTHER)
    return None if row is None else str(row[0])


def fingerprint(text: str | None) -> bytes | None:
    """What a change names as `from`."""
    return None if text is None else sha256(text.encode()).digest()


def read_agreed(state: StateView) -> Agreed | None:
    """What is in force, and from which height; None where nothing is agreed. Raises UnreadableRecord."""
    working = Working(state)
    text = agreed_text(working)
    if text is None:
        return None
    row = working.row(now_key(TOPIC))
    if row is None:
        raise UnreadableRecord(f"{FURTHER}: no proposal is said to have brought it about")
    return Agreed(text, int(row[1]), int(row[2]), str(row[0]))

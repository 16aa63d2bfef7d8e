"""What can go wrong with one message. Any other exception concerns a whole part of the connector, which backs off."""

from __future__ import annotations

import time

# After a long standstill, a message is tried this often before its age counts: what it waits for may be next in line.
_LEAST_ATTEMPTS = 4


class BadMessageError(Exception):
    """The message can never be handled: it becomes a dead letter, with this reason."""


class NotYetError(Exception):
    """The message must wait, until the connector's patience ends. Messages about other records go on.

    An incoming message is tried again as soon as the record `awaited` changes.
    """

    def __init__(self, reason: str, awaited: str = "") -> None:
        super().__init__(reason)
        self.awaited = awaited

    def may_wait(self, attempts: int, since_s: float, patience_s: float) -> bool:
        return attempts < _LEAST_ATTEMPTS or time.time() - since_s <= patience_s


class NotTakenError(NotYetError):
    """The receiver or the ledger has not taken it yet, through no known fault of the message. It waits for ever."""

    def may_wait(self, attempts: int, since_s: float, patience_s: float) -> bool:
        return True


def backoff_s(attempts: int, longest_s: float) -> float:
    """Return the pause after this many failures in a row."""
    return min(0.25 * 2.0 ** min(attempts, 20), longest_s)

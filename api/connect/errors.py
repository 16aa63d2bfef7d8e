"""What can go wrong with one message. Any other exception concerns a whole part of the connector, which backs off.

A reason must not quote a sealed field (`api.connect.redaction`). It is kept beside the message, and is never logged.
"""

import logging
import sqlite3
import time
import traceback
from collections.abc import Iterator
from contextlib import contextmanager

from comity._api.client.errors import (
    ClientError,
    NotAuthenticated,
    Overloaded,
    ProblemError,
    Unavailable,
    Unreachable,
    WebPage,
)
from comity._api.client.sender.verdicts import is_from_gateway
from comity._api.documents.formats.errors import MissingExtraError
from comity._api.runtime.backoff import Backoff
from comity._ledger.errors import Untrue
from comity._ledger.keys.token import KeyUnavailable

# After a long standstill, a message is tried this often before its age counts: what it waits for may be next in line.
_LEAST_ATTEMPTS = 4
OF_ALL_MESSAGES = (
    Unreachable,
    Overloaded,
    NotAuthenticated,
    OSError,
    sqlite3.Error,
    KeyUnavailable,
    MissingExtraError,
)

_log = logging.getLogger("comity.api.connect._errors")


class NotRoutineError(Exception):
    """A step is left to officers, for now or for good. The text says why."""


class NotDueError(NotRoutineError):
    """The step waits for something that ordinarily comes without an officer."""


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


class RefusedError(NotTakenError):
    """The receiver says that the message itself is wrong. A receiver that is broken says that of every message."""


class RetryAfterError(NotTakenError):
    """The receiver asks for a pause: for this message, or with `of_all` for every one."""

    def __init__(self, reason: str, pause_s: float, *, of_all: bool) -> None:
        super().__init__(reason)
        self.pause_s = pause_s
        self.of_all = of_all


class GoneError(NotTakenError):
    """The receiver wants no more messages."""


class ObsoleteError(Exception):
    """The event was undone before its message was made, and the message would now be untrue."""


@contextmanager
def for_one_message(name: str) -> Iterator[None]:
    """Turn a failure that may concern only this message into one of the errors above, so that it stops no other."""
    try:
        yield
    except (BadMessageError, NotYetError, ObsoleteError, *OF_ALL_MESSAGES):
        raise
    except (Unavailable, WebPage) as error:
        raise NotTakenError(f"the gateway failed: {error}") from error
    except ProblemError as error:
        if not is_from_gateway(error):
            raise NotTakenError(f"a proxy answered: {error}") from error
        raise NotYetError(f"the gateway refused: {error}") from error
    except (ClientError, Untrue) as error:
        raise NotYetError(f"the gateway's answer does not verify: {error}") from error
    except Exception as error:
        _log.error("cannot handle %s: %s", name, origin_of(error))
        raise BadMessageError(f"the connector failed on it: {origin_of(error)}") from error


def origin_of(error: BaseException) -> str:
    """Return the type and the stack of an unexpected error, without its text, which may quote anything."""
    frames = reversed(traceback.extract_tb(error.__traceback__))
    return f"{type(error).__name__} at " + ", from ".join(f"{each.filename}:{each.lineno}" for each in frames)


def backoff_s(attempts: int, longest_s: float) -> float:
    """Return the pause after this many failures in a row."""
    return Backoff(0.25, longest_s).delay_s(attempts)

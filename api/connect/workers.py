"""The threads of a connector. Each repeats one step, backs off when it fails, and never gives up."""

import logging
import sqlite3
import threading
import time
from collections.abc import Callable
from contextlib import closing
from functools import partial
from typing import Protocol

from comity._api.client.errors import ClientError
from comity._api.connect.errors import NotTakenError, backoff_s, origin_of
from comity._api.connect.inputs.inbox import Inbox
from comity._api.connect.review import Progress, replay
from comity._api.connect.session import Session
from comity._api.connect.status import record_trouble
from comity._api.connect.store import Store
from comity._api.connect.transports.folder_reader import FolderReader
from comity._api.documents.formats.errors import MissingExtraError
from comity._api.protocol.required_versions import OutdatedLedger
from comity._ledger.errors import LedgerError
from comity._ledger.keys.token import KeyUnavailable

_LONGEST_PAUSE_S = 30.0
_NOTE_EVERY_S = 10.0
_CATCH_UP_S = 10.0
_EXPECTED = (OSError, sqlite3.Error, ClientError, LedgerError, KeyUnavailable, MissingExtraError)

_log = logging.getLogger("comity.api.connect._workers")


class Part(Protocol):
    def step(self) -> bool:
        """Do some work, and return whether there was any."""

    def close(self) -> None: ...


class Worker(threading.Thread):
    """Repeats the step of one part. `on_work` is called after each step that did something.

    `idle_since_s` is when the last empty step began, or 0 if that step left a file to be taken soon.
    """

    def __init__(
        self, name: str, part: Part, store: Store, stopping: threading.Event, poll_s: float, on_work: Callable[[], None]
    ) -> None:
        super().__init__(name=name, daemon=True)
        self.part = part
        self.trouble = ""
        self.failures = 0
        self.idle_since_s = self.worked_s = 0.0
        self._store = store
        self._stopping = stopping
        self._poll_s = poll_s
        self._on_work = on_work
        self._wake = threading.Event()

    def wake(self) -> None:
        self._wake.set()

    def run(self) -> None:
        with closing(self._store), closing(self.part):
            while not self._stopping.is_set():
                self._wake.clear()
                try:
                    self._step()
                except Exception as error:
                    self._fail(error)
                    # A receiver that answers may fail only on some records, which have pauses of their own.
                    longest_s = 1.0 if isinstance(error, NotTakenError) else _LONGEST_PAUSE_S
                    self._stopping.wait(backoff_s(self.failures - 1, longest_s))

    def _step(self) -> None:
        began_s = time.monotonic()
        has_worked = self.part.step()
        if self.trouble:
            _log.info("%s: works again", self.name)
            record_trouble(self._store, self.name, "")
        self.trouble, self.failures = "", 0
        if has_worked:
            self.worked_s = time.monotonic()
            self._on_work()
        else:
            is_waiting = isinstance(self.part, FolderReader) and self.part.is_settling
            self.idle_since_s = 0.0 if is_waiting else began_s
            self._wake.wait(self._poll_s)

    def _fail(self, error: Exception) -> None:
        if isinstance(error, NotTakenError):  # a receiver's answer may repeat the message
            trouble = "messages are not taken, and `comity connect status` shows why"
        elif isinstance(error, _EXPECTED):
            trouble = str(error) or type(error).__name__
        else:
            trouble = origin_of(error)
        if trouble != self.trouble:
            _log.error("%s: %s; trying again", self.name, trouble)
            record_trouble(self._store, self.name, trouble)
        self.trouble = trouble
        self.failures += 1


def start_outputs(session: Session, store: Store, progress: Progress) -> None:
    """Fix where each new output begins, and queue what it has missed. Call it before following."""
    names = {f"first/{output.name}" for output in session.config.outputs}
    for (name,) in store.rows("SELECT name FROM meta WHERE name LIKE 'first/%'"):
        if name not in names:  # if it is configured again, it must catch up
            store.run("DELETE FROM meta WHERE name IN (?, ?)", name, name.replace("first/", "verdicts/scope/", 1))
    for output in session.config.outputs:
        if store.meta(f"first/{output.name}") is None:
            first = output.first
            if first is None:  # after a loss of the data folder, "now" is where the output had come to
                first = store.meta(f"resume/{output.name}", session.ledger.checkpoint().size)
                _log.info('%s: "now" is entry %d: earlier events are not sent', output.name, first)
            if first < store.meta("position", 0):
                _log.info("%s: reading the log again for this new output", output.name)
                replay(session, store, output, first, progress, only_new=True)
            store.set_meta(f"first/{output.name}", first)
    store.run("DELETE FROM meta WHERE name LIKE 'resume/%'")


class LedgerWorker:
    """The part that reads the ledger. `on_events` is called whenever the position has advanced.

    With `once`, it reads to the end of the log once, and then only for `wait_past`: a busy ledger has no end.
    """

    def __init__(
        self, session: Session, store: Store, stopping: threading.Event, on_events: Callable[[], None], *, once: bool
    ) -> None:
        self._session = session
        self._store = store
        self._stopping = stopping
        self._on_events = on_events
        self._once = once
        self._follower = session.follower(store, partial(session.route, store))
        self._has_started = False
        self._noted_s = 0.0
        self._advanced = threading.Condition()
        self._is_wanted = True
        self._began_s = 0.0
        self.caught_up_s = 0.0  # when the last read to the end of the log ended; 0 before the first

    def close(self) -> None:
        """Nothing stays open."""

    def step(self) -> bool:
        """Read to the end of the log. It never counts as work, so that a busy ledger is read in batches."""
        with self._advanced:
            if self._once and not self._is_wanted:
                return False
        began_s = time.monotonic()
        if self._read():
            with self._advanced:
                self._began_s, self.caught_up_s, self._is_wanted = began_s, time.monotonic(), False
                self._advanced.notify_all()
            self._on_events()
        return False

    def _read(self) -> bool:
        store = self._store
        if not self._has_started:
            start_outputs(self._session, store, lambda _done, _all: None)
            self._has_started = True
        checkpoint = self._session.ledger.checkpoint()
        for position in self._follower.follow(checkpoint):
            self._on_events()
            if position < checkpoint.size and store.meta("ledger_size") != checkpoint.size:
                store.set_meta("ledger_size", checkpoint.size)
            if self._stopping.is_set():
                return False
        if abs(time.time() - self._noted_s) >= _NOTE_EVERY_S:
            self._noted_s = time.time()
            store.set_meta("caught_up_s", int(self._noted_s))
        return True

    def wait_past(self, index: int, wake: Callable[[], None]) -> None:
        """Wait, for a short time, until the log has been read anew, and past this index."""
        asked_s = time.monotonic()
        while time.monotonic() < asked_s + _CATCH_UP_S and not self._stopping.is_set():
            with self._advanced:
                if self._began_s > asked_s and self._store.meta("position", 0) > index:
                    return
                self._is_wanted = True
                wake()
                self._advanced.wait(0.25)
            time.sleep(0.01)  # a gateway that is behind is not asked in a tight loop


class WhenLedgerReady:
    """Holds a part that signs back until the log has been read, and the ledger has the required contract versions.

    So it never judges by the state of long ago, or by rules under which a good message would be refused.
    """

    def __init__(self, part: Part, following: LedgerWorker, session: Session, store: Store) -> None:
        self._part = part
        self._following = following
        self._session = session
        self._store = store
        self._has_versions = False  # versions only rise, so one success is enough

    def step(self) -> bool:
        if not self._following.caught_up_s:
            return False
        if not self._has_versions:
            try:
                self._session.check_contract_versions(self._store)
            except OutdatedLedger:
                Inbox(self._store).restart_patience()
                raise
            self._has_versions = True
        return self._part.step()

    def close(self) -> None:
        self._part.close()

"""Writes log lines from a queue with a limit, in a thread of its own.

Promises: a process never waits for the reader of its log, and gets no error from it. If nobody takes the lines, because
a disk is full, a pipe hangs or a terminal is closed, they are dropped and counted. The next line that gets through
comes after one that says how many are missing.

Does not: keep lines for later. Everything that matters is on the ledger.
"""

from __future__ import annotations

import json
import os
import select
import threading
from datetime import UTC, datetime
from queue import SimpleQueue
from typing import Final

MAX_WAITING_LINES: Final = 8192
# How long the end of a process waits for a reader.
LAST_LINES_S: Final = 1.0


class LogOutput:
    """Writes lines to a file descriptor. May be used from any thread, and from a destructor."""

    def __init__(self, descriptor: int, max_waiting_lines: int = MAX_WAITING_LINES) -> None:
        self._descriptor = descriptor
        self._max_waiting_lines = max_waiting_lines
        self._waiting: SimpleQueue[bytes | threading.Event] = SimpleQueue()
        # Reentrant: a destructor may log while its thread is counting.
        self._counting = threading.RLock()
        self.dropped = 0
        self._told = 0
        # A part of a line was written: what comes next has to begin a line of its own.
        self._torn = False
        # Not waited for when the process ends: it may hang in a write for ever.
        threading.Thread(target=self._run, name="log", daemon=True).start()

    def put(self, line: str) -> None:
        """Hand one line over, without its end."""
        if self._waiting.qsize() >= self._max_waiting_lines:
            self._drop()
        else:
            self._waiting.put(line.encode("utf-8", "backslashreplace") + b"\n")

    def flush(self, timeout_s: float = LAST_LINES_S) -> bool:
        """Wait until what was handed over is written or dropped. False if that takes too long."""
        done = threading.Event()
        self._waiting.put(done)
        return done.wait(timeout_s)

    def _drop(self) -> None:
        with self._counting:
            self.dropped += 1

    def _run(self) -> None:
        while True:
            each = self._waiting.get()
            if isinstance(each, threading.Event):
                each.set()
            elif not (self._tell() and self._write(each)):
                self._drop()

    def _tell(self) -> bool:
        """Say how many lines are missing, if any are. False if not even that is taken."""
        dropped = self.dropped
        if dropped == self._told:
            return True
        now = datetime.now(UTC).isoformat().replace("+00:00", "Z")
        event = {"event": "log_lines_dropped", "lines": dropped - self._told, "level": "warning", "timestamp": now}
        if not self._write(json.dumps(event).encode() + b"\n"):
            return False
        self._told = dropped
        return True

    def _write(self, line: bytes) -> bool:
        left = memoryview(b"\n" + line if self._torn else line)
        whole = len(left)
        while left:
            try:
                left = left[os.write(self._descriptor, left) :]
            except BlockingIOError:
                # Somebody else has made it so, who has the same terminal or pipe.
                select.select([], [self._descriptor], [])
            except OSError:
                self._torn = self._torn if len(left) == whole else True
                return False
        self._torn = False
        return True

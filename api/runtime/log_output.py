"""Writes log lines from a bounded queue, in a background thread.

A process never blocks on the reader of its log, and gets no error from it. If lines cannot be written, because a disk
is full, a pipe hangs or a terminal is closed, they are dropped and counted. When writing works again, a line first
reports how many were dropped.

Dropped lines are not kept for later: everything essential is on the ledger.
"""

import json
import os
import select
import threading
from datetime import UTC, datetime
from queue import SimpleQueue
from typing import Final

MAX_WAITING_LINES: Final = 8192
# How long an exiting process waits for its last lines to be written.
FLUSH_TIMEOUT_S: Final = 1.0


class LogOutput:
    """Writes lines to a file descriptor. May be used from any thread, and from a destructor."""

    def __init__(self, descriptor: int, max_waiting_lines: int = MAX_WAITING_LINES) -> None:
        self._descriptor = descriptor
        self._max_waiting_lines = max_waiting_lines
        self._waiting: SimpleQueue[bytes | threading.Event] = SimpleQueue()
        # Reentrant: a destructor may log while its thread is counting.
        self._counting = threading.RLock()
        self.dropped = 0
        self._dropped_reported = 0
        # A line was only partly written, so the next write must start a new line.
        self._torn = False
        # A daemon thread, because a write may block for ever.
        threading.Thread(target=self._run, name="log", daemon=True).start()

    def put(self, line: str) -> None:
        """Queue one line, given without its newline. Drop it if the queue is full."""
        if self._waiting.qsize() >= self._max_waiting_lines:
            self._drop()
        else:
            self._waiting.put(line.encode("utf-8", "backslashreplace") + b"\n")

    def flush(self, timeout_s: float = FLUSH_TIMEOUT_S) -> bool:
        """Wait until all queued lines are written or dropped. Return False on timeout."""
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
            elif not (self._report_dropped() and self._write(each)):
                self._drop()

    def _report_dropped(self) -> bool:
        """Write the number of dropped lines, if there are any. Return False if that write fails too."""
        dropped = self.dropped
        if dropped == self._dropped_reported:
            return True
        now = datetime.now(UTC).isoformat().replace("+00:00", "Z")
        event = {
            "event": "log_lines_dropped",
            "lines": dropped - self._dropped_reported,
            "level": "warning",
            "timestamp": now,
        }
        if not self._write(json.dumps(event).encode() + b"\n"):
            return False
        self._dropped_reported = dropped
        return True

    def _write(self, line: bytes) -> bool:
        left = memoryview(b"\n" + line if self._torn else line)
        total = len(left)
        while left:
            try:
                left = left[os.write(self._descriptor, left) :]
            except BlockingIOError:
                # Another process that shares the terminal or pipe has made it non-blocking.
                select.select([], [self._descriptor], [])
            except OSError:
                self._torn = self._torn if len(left) == total else True
                return False
        self._torn = False
        return True

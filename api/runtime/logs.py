"""Structured logging: one JSON object per line on standard error, which leaves standard output to the program.

Logging never raises, and never blocks on the reader (`api.runtime.log_output`).

## Node logs

If a node cannot write its log at once, it drops lines and counts them in `comity_log_lines_dropped`.
"""

import atexit
import json
import logging
import os
import sys
import threading
from collections.abc import Iterator, MutableMapping
from contextlib import contextmanager, suppress
from functools import cache
from typing import Any

import structlog

from comity._api.runtime.log_output import LogOutput
from comity._api.runtime.redaction import redact

STANDARD_ERROR = 2


@cache
def _output() -> LogOutput:
    """Return the log writer of this process."""
    output = LogOutput(STANDARD_ERROR)
    atexit.register(output.flush)
    return output


def dropped_lines() -> int:
    """Return the number of log lines that this process has dropped."""
    return _output().dropped


def flush_logs() -> None:
    """Flush the log before exit or exec, with a timeout in case the reader hangs."""
    _output().flush()


def silence_grpc() -> None:
    """Stop the gRPC core from writing non-JSON lines to standard error. Call before importing gRPC.

    The errors that matter also arrive as status codes.
    """
    os.environ.setdefault("GRPC_VERBOSITY", "NONE")


class _Logger:
    """The structlog sink, which queues rendered lines."""

    def msg(self, message: str) -> None:
        _output().put(message)

    log = debug = info = warning = error = critical = exception = msg


_as_json = structlog.processors.JSONRenderer()


def _render(logger: Any, name: str, event: MutableMapping[str, Any]) -> str:
    """Render an event as JSON. If that fails, drop its details instead of raising."""
    try:
        return redact(str(_as_json(logger, name, event)))
    except Exception as error:
        return json.dumps({"event": str(event.get("event")), "level": name, "not_shown": type(error).__name__})


class _StructlogHandler(logging.Handler):
    """Forwards records of the standard `logging` module to structlog."""

    def emit(self, record: logging.LogRecord) -> None:
        with suppress(Exception):
            log = structlog.get_logger().bind(logger=record.name)
            log.log(record.levelno, record.getMessage(), exc_info=record.exc_info)


def configure_logs(level: str, **always: str) -> None:
    """Configure structlog for this process. `level` is debug, info, warning or error; `always` is added to each
    line.
    """

    def add_always(_: Any, __: str, event: MutableMapping[str, Any]) -> MutableMapping[str, Any]:
        return {**always, **event}

    structlog.configure(
        processors=[
            structlog.processors.add_log_level,
            structlog.processors.TimeStamper(fmt="iso", utc=True),
            add_always,
            structlog.processors.format_exc_info,
            _render,
        ],
        wrapper_class=structlog.make_filtering_bound_logger(logging.getLevelNamesMapping()[level.upper()]),
        logger_factory=lambda *_: _Logger(),
        cache_logger_on_first_use=True,
    )


@contextmanager
def capture_python_logs() -> Iterator[None]:
    """Route warnings, uncaught thread errors and standard logging to the JSON log, since printing them could block."""
    before = sys.unraisablehook, threading.excepthook
    root, handler = logging.getLogger(), _StructlogHandler(logging.WARNING)
    log = structlog.get_logger()

    def unraisable(what: Any) -> None:
        log.error("exception_ignored", where=repr(what.object), exc_info=what.exc_value)

    def thread_ended(what: Any) -> None:
        log.error("thread_failed", thread=getattr(what.thread, "name", None), exc_info=what.exc_value)

    root.addHandler(handler)
    logging.captureWarnings(True)
    sys.unraisablehook, threading.excepthook = unraisable, thread_ended
    try:
        yield
    finally:
        sys.unraisablehook, threading.excepthook = before
        logging.captureWarnings(False)
        root.removeHandler(handler)

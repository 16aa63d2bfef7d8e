"""Structured logs: one JSON object a line on standard error, so that standard output stays the program's own.

Promises: logging never raises, and never waits for whoever reads (`api.runtime.log_output`).
"""

from __future__ import annotations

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

from comity.api.runtime.log_output import LogOutput

STANDARD_ERROR = 2


@cache
def _output() -> LogOutput:
    """The one of this process."""
    output = LogOutput(STANDARD_ERROR)
    atexit.register(output.flush)
    return output


def dropped_lines() -> int:
    """How many lines of this process's log nobody has taken."""
    return _output().dropped


def flush_logs() -> None:
    """Before the process ends or exchanges its image. Does not wait for a reader that hangs."""
    _output().flush()


def silence_grpc() -> None:
    """The gRPC core writes lines of its own to standard error, which are not JSON; what matters of them reaches us as
    status codes. To be called before gRPC is imported: that is when it looks.
    """
    os.environ.setdefault("GRPC_VERBOSITY", "NONE")


class _Logger:
    """What structlog hands its lines to."""

    def msg(self, message: str) -> None:
        _output().put(message)

    log = debug = info = warning = error = critical = exception = msg


_as_json = structlog.processors.JSONRenderer()


def _render(logger: Any, name: str, event: MutableMapping[str, Any]) -> str:
    """As JSON; an event that holds what cannot be shown costs its details, not whoever logged it."""
    try:
        return str(_as_json(logger, name, event))
    except Exception as error:
        return json.dumps({"event": str(event.get("event")), "level": name, "not_shown": type(error).__name__})


class _FromLogging(logging.Handler):
    """What Python and libraries log, as lines of ours."""

    def emit(self, record: logging.LogRecord) -> None:
        with suppress(Exception):
            log = structlog.get_logger().bind(logger=record.name)
            log.log(record.levelno, record.getMessage(), exc_info=record.exc_info)


def configure_logs(level: str, **always: str) -> None:
    """Set structlog up for this process: `level` is debug, info, warning or error; `always` stands in every line."""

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
def everything_logged() -> Iterator[None]:
    """Also what Python says by itself, of warnings and of exceptions that nobody caught: it would print, and wait."""
    before = sys.unraisablehook, threading.excepthook
    root, handler = logging.getLogger(), _FromLogging(logging.WARNING)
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

"""A process does not depend on the reader of its log: full disks, hanging readers, closed terminals."""

import errno
import json
import logging
import os
import signal
import subprocess
import sys
import threading
import warnings
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import structlog

from comity._api.runtime import logs
from comity._api.runtime.log_output import LogOutput
from comity._api.runtime.logs import capture_python_logs, configure_logs
from tests.support.waiting import PATIENCE_S


@pytest.fixture
def pipe() -> Iterator[tuple[int, int]]:
    ends = os.pipe()
    yield ends
    for end in ends:
        os.close(end)


def test_lines_dropped_on_a_full_disk_are_counted_and_reported_later(tmp_path: Path) -> None:
    descriptor = os.open("/dev/full", os.O_WRONLY)
    output = LogOutput(descriptor)
    for number in range(3):
        output.put(f"lost {number}")
    assert output.flush()
    assert output.dropped == 3
    with (tmp_path / "log").open("wb") as room:
        os.dup2(room.fileno(), descriptor)
    output.put("again")
    output.put("and again")
    assert output.flush()
    told, *lines = (tmp_path / "log").read_text().splitlines()
    assert json.loads(told) | {"timestamp": ""} == {
        "event": "log_lines_dropped",
        "lines": 3,
        "level": "warning",
        "timestamp": "",
    }
    assert lines == ["again", "and again"]
    os.close(descriptor)


def test_a_hanging_reader_blocks_nothing_and_later_gets_complete_lines(pipe: tuple[int, int]) -> None:
    read, write = pipe
    line = json.dumps({"event": "x" * 1000})
    output = LogOutput(write, max_waiting_lines=100)
    for _ in range(1000):  # more than pipe and queue hold
        output.put(line)
    assert not output.flush(0.01)
    assert output.dropped > 0
    taken = bytearray()

    def read_to_the_last_line() -> None:
        while not taken.endswith(b"end\n"):
            taken.extend(os.read(read, 65536))

    reader = threading.Thread(target=read_to_the_last_line, daemon=True)
    reader.start()
    assert output.flush(30)
    output.put("end")
    assert output.flush(30)
    reader.join(PATIENCE_S)
    assert not reader.is_alive()
    *lines, last = taken.decode().splitlines()
    assert last == "end"
    events = [json.loads(each) for each in lines]
    assert sum(each.get("lines", 0) for each in events) == output.dropped


def test_a_line_that_was_torn_does_not_spoil_the_next(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    write, room = os.write, [4]

    def little_room(descriptor: int, data: Any) -> int:
        if not room:
            return write(descriptor, data)
        if room[0] == 0:
            room.clear()
            raise OSError(errno.ENOSPC, "no space")
        done = write(descriptor, bytes(data)[: room[0]])
        room[0] = 0
        return done

    monkeypatch.setattr("comity._api.runtime.log_output.os.write", little_room)
    with (tmp_path / "log").open("wb") as file:
        output = LogOutput(file.fileno())
        output.put("a long line")
        output.put("next")
        assert output.flush()
    torn, told, following = (tmp_path / "log").read_text().splitlines()
    assert (torn, json.loads(told)["lines"], following) == ("a lo", 1, "next")


def test_a_reader_that_has_gone_is_no_error() -> None:
    read, write = os.pipe()
    os.close(read)
    output = LogOutput(write)
    output.put("nobody hears it")
    assert output.flush()
    assert output.dropped == 1
    os.close(write)


class _Unshowable:
    def __repr__(self) -> str:
        raise ValueError("no")


@pytest.fixture
def lines(monkeypatch: pytest.MonkeyPatch) -> Iterator[Callable[[], list[dict[str, Any]]]]:
    """What this process logs."""
    said: list[str] = []

    class Output:
        dropped = 0

        def put(self, line: str) -> None:
            said.append(line)

    output = Output()
    monkeypatch.setattr(logs, "_output", lambda: output)
    configure_logs("info", node="n1")
    yield lambda: [json.loads(each) for each in said]
    structlog.reset_defaults()


def test_an_unserialisable_event_does_not_raise(lines: Callable[[], list[dict[str, Any]]]) -> None:
    structlog.get_logger().warning("odd", value=_Unshowable())
    (line,) = lines()
    assert (line["event"], line["level"], line["not_shown"]) == ("odd", "warning", "ValueError")


def test_python_warnings_and_uncaught_errors_are_logged_as_json(lines: Callable[[], list[dict[str, Any]]]) -> None:
    def fail() -> None:
        raise RuntimeError("nobody catches it")

    with capture_python_logs():
        thread = threading.Thread(target=fail, name="t")
        thread.start()
        thread.join()
        logging.getLogger("asyncio").error("Task %s was never retrieved", 7)
        warnings.warn("look here", RuntimeWarning, stacklevel=1)  # noqa: TID251
    failed, logged, warned = lines()
    assert (failed["event"], failed["thread"], failed["node"]) == ("thread_failed", "t", "n1")
    assert "nobody catches it" in failed["exception"]
    assert (logged["event"], logged["logger"], logged["level"]) == ("Task 7 was never retrieved", "asyncio", "error")
    assert "look here" in warned["event"]


LOGS_FOR_EVER = """
import signal, sys, threading
import structlog
from comity._api.runtime.logs import configure_logs
stop = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())
configure_logs("info")
for _ in range(20_000):
    structlog.get_logger().info("a line that nobody reads")
print("still here", flush=True)
stop.wait()
"""


@pytest.mark.parametrize("reader", ["hangs", "full"])
def test_a_process_with_an_unread_log_works_and_stops_on_request(reader: str, pipe: tuple[int, int]) -> None:
    sink = os.dup(pipe[1]) if reader == "hangs" else os.open("/dev/full", os.O_WRONLY)
    process = subprocess.Popen([sys.executable, "-c", LOGS_FOR_EVER], stdout=subprocess.PIPE, stderr=sink)
    os.close(sink)
    try:
        assert process.stdout is not None
        assert process.stdout.readline() == b"still here\n"
        process.send_signal(signal.SIGTERM)
        assert process.wait(PATIENCE_S) == 0
    finally:
        process.kill()
        process.communicate()


IMPORTS_GRPC = """
import builtins, os, sys
import comity._nodes.cli.servers.operator as operator

assert "grpc" not in sys.modules
imported, seen = builtins.__import__, []

def watched(name, *rest, **keywords):
    if name == "grpc" and not seen:
        seen.append(os.environ.get("GRPC_VERBOSITY"))
    return imported(name, *rest, **keywords)

builtins.__import__ = watched
try:
    operator.COMMAND(["--config", "/nowhere.toml"])
except SystemExit:
    pass
print(seen)
"""


@pytest.mark.parametrize("command", ["validator_run", "gateway_run"])
def test_grpc_is_silenced_before_it_is_imported(command: str) -> None:
    """It looks once, when it is imported; its lines are no JSON, and whoever carries messages writes them."""
    environment = {name: value for name, value in os.environ.items() if name != "GRPC_VERBOSITY"}
    done = subprocess.run(
        [sys.executable, "-c", IMPORTS_GRPC.replace("COMMAND", command)],
        env=environment,
        capture_output=True,
        text=True,
        check=True,
    )
    assert done.stdout == "['NONE']\n"

"""Starts, monitors and stops the server processes of a run. It signals only processes that it started.

Each node has its own process group and log file. Ctrl-C therefore reaches only the demo, which shuts its nodes down
cleanly, together with their workers. If the demo dies without doing so, a guard in each group kills that group.
"""

import contextlib
import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from comity._nodes.demo.steps import CheckFailed

STOP_GRACE_S = 15.0
LOG_TAIL_BYTES = 2000
# The shell leaves a guard behind, and then becomes the node. The guard reads a pipe to which nobody writes, and which
# the system closes when we end in any way. It kills only its own group, so a reused process id cannot mislead it.
# It outlasts SIGTERM, in case the node does too.
_GUARD = "/bin/sh -c 'trap \"\" TERM; read -r _; kill -s KILL 0' comity-guard"
_GUARDED = ("/bin/sh", "-c", f'exec 3<&0 </dev/null; ({_GUARD} <&3 &); exec "$@" 3<&-', "sh")


@dataclass(frozen=True, slots=True)
class Port:
    """A host and a TCP port."""

    host: str
    port: int


@dataclass(slots=True)
class NodeProcess:
    """One validator or gateway process, with its command, log file and ports."""

    name: str
    command: Sequence[str]
    log: Path
    ports: tuple[Port, ...] = ()
    _process: subprocess.Popen[bytes] | None = None
    pids: list[int] = field(default_factory=list)

    def start(self) -> None:
        if self.running:
            raise CheckFailed(f"{self.name} runs already")
        self._release_guard()
        with self.log.open("ab") as log:
            self._process = subprocess.Popen(
                [*_GUARDED, *self.command],
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        self.pids.append(self._process.pid)

    @property
    def pid(self) -> int | None:
        return self._process.pid if self._process is not None else None

    @property
    def running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    @property
    def exit_status(self) -> int | None:
        return self._process.poll() if self._process is not None else None

    @property
    def ending(self) -> str:
        """How the process has ended, to follow its name in a sentence."""
        status = self.exit_status or 0
        return f"was ended by signal {-status}" if status < 0 else f"has ended with status {status}"

    def log_tail(self) -> str:
        """Return the end of its log, for an error message."""
        try:
            with self.log.open("rb") as log:
                log.seek(0, os.SEEK_END)
                log.seek(max(0, log.tell() - LOG_TAIL_BYTES))
                return log.read().decode(errors="replace").strip()
        except OSError:
            return ""

    def _signal(self, number: signal.Signals) -> None:
        if self._process is None or self._process.poll() is not None:
            return
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._process.pid, number)

    def kill(self) -> None:
        """Send SIGKILL, which, like a power cut, allows no cleanup."""
        self._signal(signal.SIGKILL)
        if self._process is not None:
            self._process.wait()
        self._release_guard()

    def _release_guard(self) -> None:
        """End the guard of a node that has exited, and with it any worker that the node has left behind."""
        if self._process is not None and self._process.stdin is not None:
            self._process.stdin.close()

    def terminate(self) -> None:
        self._signal(signal.SIGTERM)

    def wait(self, deadline_s: float) -> int | None:
        """Return the exit status, or None if it is still running at the monotonic deadline."""
        if self._process is None:
            return None
        try:
            status = self._process.wait(max(0.0, deadline_s - time.monotonic()))
        except subprocess.TimeoutExpired:
            return None
        self._release_guard()
        return status


class NodeProcesses:
    """All processes of a run. Leaving the `with` block stops them."""

    def __init__(self, processes: Iterable[NodeProcess]) -> None:
        self.processes = {process.name: process for process in processes}

    def __enter__(self) -> NodeProcesses:
        return self

    def __exit__(self, *exception: object) -> None:
        for process in self.processes.values():
            process.kill()

    def __getitem__(self, name: str) -> NodeProcess:
        return self.processes[name]

    def start(self, names: Iterable[str] | None = None) -> None:
        for name in names if names is not None else list(self.processes):
            self.processes[name].start()

    def check_running(self, names: Iterable[str] | None = None) -> None:
        """Raise CheckFailed, with the end of its log, if a process has exited unexpectedly."""
        for name in names if names is not None else list(self.processes):
            process = self.processes[name]
            if not process.running:
                status, tail = process.exit_status, process.log_tail()
                raise CheckFailed(f"{name} exited unexpectedly with status {status}; its log ends:\n{tail}")

    def stop(self) -> dict[str, int | None]:
        """Stop all processes, killing those that do not exit in time. Return each exit status (None if killed)."""
        for process in self.processes.values():
            process.terminate()
        deadline_s = time.monotonic() + STOP_GRACE_S
        statuses = {name: process.wait(deadline_s) for name, process in self.processes.items()}
        for process in self.processes.values():
            process.kill()
        return statuses

    def check_gone(self) -> tuple[int, int]:
        """Raise CheckFailed if any of our processes or ports remains. Return how many of each were checked."""
        pids = [pid for process in self.processes.values() for pid in process.pids]
        for pid in pids:
            if is_alive(pid):
                raise CheckFailed(f"process {pid} is still there")
        ports = [port for process in self.processes.values() for port in process.ports]
        for port in ports:
            if is_listening(port):
                raise CheckFailed(f"somebody still listens on {port.host}:{port.port}")
        return len(pids), len(ports)


def comity_command(*arguments: str) -> list[str]:
    """Return the command line that runs this installation's `comity`, regardless of PATH."""
    return [sys.executable, "-m", "comity._nodes.cli", *arguments]


def is_alive(pid: int) -> bool:
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    except PermissionError:  # another user's process has reused the id, so ours has exited
        return False
    return True


def is_listening(port: Port) -> bool:
    try:
        with socket.create_connection((port.host, port.port), timeout=1.0):
            return True
    except OSError:
        return False

"""Parses statements and checks their signatures in a helper process, so that execution is not slowed down.

`[tuning] signature_processes` sets the number of helpers. The default is none: each costs 30 MB, and helps only on a
machine with a free core.

A statement counts as verified only if the helper checked it with the same code (`ledger.statement`) and with the key
whose thumbprint the statement names. If the helper exits or does not respond, `check` returns None and the caller
verifies the signatures itself. The helper is restarted a limited number of times. It decides nothing, caches only keys,
and exits with the validator.

The processes exchange frames: a four-byte length, then `marshal` data. A request is ``(statements, keys)``, and a
response is a list with one tuple per statement. Frames are never stored.
"""

import contextlib
import marshal
import os
import select
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import IO, Any, Final

import structlog

import comity
from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.statement import MAX_STATEMENT_BYTES, Statement, parse_statement, verify_statement

# The most statements in one request.
CHUNK_STATEMENTS: Final = 256
MAX_FRAME_BYTES: Final = 4 * CHUNK_STATEMENTS * MAX_STATEMENT_BYTES
LENGTH_BYTES: Final = 4
# Size of the helper's key cache. When full it is cleared, and keys are sent again as needed.
MAX_KEYS = 50_000
# The same as `nodes.validator.execution.signature_checks.CHECK_TIMEOUT_S`, after which execution verifies by itself.
ANSWER_TIMEOUT_S = 5.0
# The first response includes the start of the interpreter.
FIRST_ANSWER_TIMEOUT_S = 60.0
MAX_STARTS: Final = 3

FindKey = Callable[[str, bytes], PublicKey | None]

# The first element of a result tuple.
MALFORMED, KEY_UNKNOWN, VERIFIED, UNTRUE = range(4)


class HelperProcessFailed(Exception):
    """The helper process has exited or broken the protocol."""


class SignatureCheckResult:
    """The result of parsing and verifying one statement in a helper process."""

    __slots__ = ("malformed", "statement", "untrue", "verified")

    def __init__(self) -> None:
        self.statement: Statement | None = None
        self.malformed: Malformed | None = None
        self.untrue: Untrue | None = None
        self.verified = False


# --- in the helper process --------------------------------------------------------------------------------------------


def check_statement(raw: bytes, keys: dict[bytes, PublicKey]) -> tuple[Any, ...]:
    """Parse one statement and verify its signature, if its key is among ``keys``."""
    try:
        statement = parse_statement(raw)
    except Malformed as error:
        return (MALFORMED, error.code, error.args[0])
    fields = (
        (statement.alg, statement.kid, statement.kind, statement.iss, statement.sub, statement.iat_s, statement.cti),
        (statement.payload, statement.signature, statement._protected_end, statement.id),
    )
    key = keys.get(statement.kid)
    if key is None:
        return (KEY_UNKNOWN, *fields)
    try:
        verify_statement(statement, key)
    except Untrue as error:
        return (UNTRUE, *fields, error.code, error.args[0])
    return (VERIFIED, *fields)


def serve_requests(requests: IO[bytes], answers: IO[bytes]) -> None:
    """Respond to requests until the input ends."""
    keys: dict[bytes, PublicKey] = {}
    while True:
        head = requests.read(LENGTH_BYTES)
        if len(head) < LENGTH_BYTES:
            return
        statements, cose_keys = marshal.loads(requests.read(int.from_bytes(head, "big")))
        if len(keys) + len(cose_keys) > MAX_KEYS:
            keys.clear()
        for cose_key in cose_keys:
            key = PublicKey.from_cose_key(cose_key)
            keys[key.kid] = key
        _write_frame(answers, [check_statement(raw, keys) for raw in statements])


def _write_frame(stream: IO[bytes], value: Any) -> None:
    data = marshal.dumps(value, 2)
    stream.write(len(data).to_bytes(LENGTH_BYTES, "big") + data)
    stream.flush()


def main() -> None:
    """Run the helper on standard input and output, ignoring signals that are meant for the validator."""
    for number in (signal.SIGINT, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)
    serve_requests(sys.stdin.buffer, sys.stdout.buffer)


# --- in the validator -----------------------------------------------------------------------------------------------


class SignatureCheckProcess:
    """A handle on a helper process that checks signatures. It starts on first use; use from one thread at a time."""

    def __init__(
        self, command: Sequence[str] = (sys.executable, "-m", "comity._nodes.validator.execution.signature_process")
    ) -> None:
        self._command = command
        self._process: subprocess.Popen[bytes] | None = None
        self._starts = 0
        self._answered = False
        self._log = structlog.get_logger().bind(part="signatures")

    @property
    def pid(self) -> int | None:
        return None if self._process is None else self._process.pid

    def check(self, raws: Sequence[bytes], find_key: FindKey) -> list[SignatureCheckResult] | None:
        """Parse and check up to `CHUNK_STATEMENTS` statements. Return None if the helper fails.

        If ``find_key(issuer, kid)`` returns None, the statement is only parsed.
        """
        if self._starts >= MAX_STARTS and self._process is None:
            return None
        try:
            looked, unknown = self._ask(raws, [])
            cose_keys = self._find(looked, unknown, find_key)
            if cose_keys:
                again, _ = self._ask([raws[number] for number in unknown], cose_keys)
                for number, each in zip(unknown, again, strict=True):
                    looked[number] = each
        except (HelperProcessFailed, OSError, ValueError, EOFError, TypeError, LookupError) as error:
            self._log.warning("checking_process_gone", reason=str(error), starts=self._starts)
            self.close()
            return None
        return looked

    def _find(self, looked: Sequence[SignatureCheckResult], unknown: Sequence[int], find_key: FindKey) -> list[bytes]:
        found: dict[bytes, PublicKey] = {}
        for number in unknown:
            statement = looked[number].statement
            if statement is not None and statement.kid not in found:
                key = find_key(statement.iss, statement.kid)
                if key is not None:
                    found[statement.kid] = key
        return [key.cose_key for key in found.values()]

    def _ask(self, raws: Sequence[bytes], cose_keys: list[bytes]) -> tuple[list[SignatureCheckResult], list[int]]:
        process = self._running()
        if process.stdin is None or process.stdout is None:
            raise HelperProcessFailed("it has no pipes")
        _write_frame(process.stdin, (list(raws), cose_keys))
        timeout_s = ANSWER_TIMEOUT_S if self._answered else FIRST_ANSWER_TIMEOUT_S
        answers = marshal.loads(_read_frame(process.stdout.fileno(), timeout_s))
        self._answered = True
        if type(answers) is not list or len(answers) != len(raws):
            raise HelperProcessFailed(f"expected {len(raws)} answers")
        looked, unknown = [], []
        for number, (raw, answer) in enumerate(zip(raws, answers, strict=True)):
            each = SignatureCheckResult()
            if answer[0] == MALFORMED:
                each.malformed = Malformed(answer[1], answer[2])
            else:
                each.statement = Statement(raw, *answer[1], *answer[2])
                each.verified = answer[0] == VERIFIED
                if answer[0] == UNTRUE:
                    each.untrue = Untrue(answer[3], answer[4])
                elif answer[0] == KEY_UNKNOWN:
                    unknown.append(number)
            looked.append(each)
        return looked, unknown

    def _running(self) -> subprocess.Popen[bytes]:
        if self._process is None:
            if self._starts >= MAX_STARTS:
                raise HelperProcessFailed("it has reached the restart limit")
            self._starts += 1
            self._answered = False
            root = str(Path(comity.__file__).parents[1])
            path = os.pathsep.join(filter(None, (root, os.environ.get("PYTHONPATH"))))
            self._process = subprocess.Popen(
                self._command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env={**os.environ, "PYTHONPATH": path}
            )
            self._log.info("checking_process_started", process_id=self._process.pid)
        return self._process

    def stop(self) -> None:
        """Stop the helper permanently, from any thread. A waiting caller then verifies the signatures itself."""
        self._starts = MAX_STARTS
        self.close()

    def close(self) -> None:
        """Kill the helper. The next `check` starts another one."""
        process, self._process = self._process, None
        if process is None:
            return
        process.kill()
        for stream in (process.stdin, process.stdout):
            if stream is not None:
                with contextlib.suppress(OSError):  # buffered data has no reader any more
                    stream.close()
        process.wait()


def _read_frame(descriptor: int, timeout_s: float) -> bytes:
    """Read one frame, without holding the interpreter lock while waiting. Raises HelperProcessFailed."""
    deadline_s = time.monotonic() + timeout_s
    poll = select.poll()
    poll.register(descriptor, select.POLLIN)
    data, wanted = bytearray(), LENGTH_BYTES
    while len(data) < wanted:
        left_ms = (deadline_s - time.monotonic()) * 1000
        if left_ms <= 0 or not poll.poll(left_ms):
            raise HelperProcessFailed(f"no answer within {timeout_s:g} s")
        piece = os.read(descriptor, wanted - len(data))
        if not piece:
            raise HelperProcessFailed("it has exited")
        data += piece
        if wanted == LENGTH_BYTES == len(data):
            wanted += int.from_bytes(data, "big")
            if wanted > MAX_FRAME_BYTES:
                raise HelperProcessFailed(f"answer is too long: expected at most {MAX_FRAME_BYTES} bytes, got {wanted}")
    return bytes(data[LENGTH_BYTES:])


if __name__ == "__main__":
    main()

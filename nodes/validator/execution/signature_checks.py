"""Checks the signatures of statements in threads, before the statements are executed.

Statements are passed to `expect` as early as possible: when a gateway submits them, when another validator forwards
them, or when the leader's block arrives, long before it is committed. A thread pool checks them, optionally using
processes (`nodes.validator.execution.signature_process`). During execution, `check` waits for a running check. It
verifies the signature itself if there was no check, for example because the key was only just enrolled.

`check` returns only if the statement has a valid signature by the given key. Cached results never go stale, because a
`kid` always identifies the same key. The contracts decide during execution whether a key is authorised.
"""

import concurrent.futures
import contextlib
import queue
from collections.abc import Iterable, Sequence

from comity._contracts.registry.record import decode_participant, participant_key
from comity._ledger.algorithms import PublicKey
from comity._ledger.chain.chain import Chain
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.statement import Statement, parse_statement, verify_statement
from comity._nodes.validator.execution.signature_process import CHUNK_STATEMENTS as PROCESS_CHUNK_STATEMENTS
from comity._nodes.validator.execution.signature_process import FindKey, SignatureCheckProcess
from comity._nodes.validator.metrics import Metrics

CHUNK_STATEMENTS = 32
CACHE_MAX_STATEMENTS = 40_000
CACHE_MAX_BYTES = 64 * 1024 * 1024
CHECK_TIMEOUT_S = 5.0
KEY_CACHE_SIZE = 50_000


class PublicKeyCache:
    """A cache of participants' decoded public keys, used by the checking threads.

    A kid always identifies the same key, so entries never go stale. Execution decides whether a key is authorised.
    """

    def __init__(self, chain: Chain) -> None:
        self._chain = chain
        self._keys: dict[bytes, PublicKey] = {}

    def find(self, issuer: str, kid: bytes) -> PublicKey | None:
        """Return the key that a kid identifies, or None if the issuer has no such key."""
        key = self._keys.get(kid)
        if key is None:
            record = self._chain.state.get(participant_key(issuer))
            found = decode_participant(record).key(kid) if record is not None else None
            if found is None:
                return None
            key = PublicKey.from_cose_key(found.cose_key)
            if len(self._keys) >= KEY_CACHE_SIZE:
                self._keys.clear()
            self._keys[kid] = key
        return key


class CheckedStatement:
    """The result of checking one statement in advance. One pool thread writes it; read it once `future` is done."""

    __slots__ = ("future", "malformed", "raw", "statement", "untrue", "verified_kid")

    def __init__(self, raw: bytes) -> None:
        self.raw = raw
        self.future: concurrent.futures.Future[None] | None = None
        self.statement: Statement | None = None
        self.malformed: Malformed | None = None
        # None if the signature is not verified, for example because the key was unknown.
        self.verified_kid: bytes | None = None
        self.untrue: Untrue | None = None

    @property
    def abandoned(self) -> bool:
        """Whether the checking thread failed before it finished its chunk, for example because a key was unreadable."""
        future = self.future
        if self.verified_kid is not None or future is None or not future.done():
            return False
        return future.cancelled() or future.exception() is not None

    def wait(self) -> None:
        """Wait for the checking thread. After a timeout, the caller has to verify the signature itself."""
        if self.verified_kid is None and self.future is not None and not self.future.done():
            with contextlib.suppress(TimeoutError):
                self.future.result(CHECK_TIMEOUT_S)


class SignatureChecker:
    """Verifies signatures ahead of execution and caches the results.

    Call `expect` and `forget` on the event loop. The executing thread may call `check`.
    """

    def __init__(
        self,
        find_key: FindKey,
        metrics: Metrics,
        pool: concurrent.futures.Executor,
        processes: Sequence[SignatureCheckProcess] = (),
    ) -> None:
        """Create the checker. ``processes`` has one process per pool thread, or none if the threads do the checking."""
        self._find_key = find_key
        self._metrics = metrics
        self._known: dict[bytes, CheckedStatement] = {}
        self._known_bytes = 0
        self._running: set[concurrent.futures.Future[None]] = set()
        self._pool = pool
        self._processes = processes
        self._idle_processes: queue.SimpleQueue[SignatureCheckProcess] = queue.SimpleQueue()
        for process in processes:
            self._idle_processes.put(process)
        self._chunk_statements = PROCESS_CHUNK_STATEMENTS if processes else CHUNK_STATEMENTS

    def __len__(self) -> int:
        return len(self._known)

    def expect(self, raws: Iterable[bytes]) -> list[CheckedStatement]:
        """Start checking the statements that are not cached yet, and return the entries of all of them, in order."""
        result: list[CheckedStatement] = []
        fresh: list[CheckedStatement] = []
        for raw in raws:
            checked = self._known.get(raw)
            if checked is not None and checked.abandoned:
                # Retry: a cached failure would refuse the statement for the life of this process.
                self.forget([raw])
                checked = None
            if checked is None:
                checked = self._known[raw] = CheckedStatement(raw)
                self._known_bytes += len(raw)
                fresh.append(checked)
            result.append(checked)
        for start in range(0, len(fresh), self._chunk_statements):
            chunk = fresh[start : start + self._chunk_statements]
            future = self._pool.submit(self._check_chunk, chunk)
            self._running.add(future)
            for checked in chunk:
                checked.future = future
        while len(self._known) > CACHE_MAX_STATEMENTS or self._known_bytes > CACHE_MAX_BYTES:
            self.forget([next(iter(self._known))])
        return result

    def idle(self) -> bool:
        """Return whether no check is running, so that `check` would not have to wait."""
        self._running = {future for future in self._running if not future.done()}
        return not self._running

    def known(self, raw: bytes) -> CheckedStatement | None:
        return self._known.get(raw)

    def forget(self, raws: Iterable[bytes]) -> None:
        """Drop executed statements from the cache."""
        for raw in raws:
            if self._known.pop(raw, None) is not None:
                self._known_bytes -= len(raw)

    def _check_chunk(self, chunk: Sequence[CheckedStatement]) -> None:
        if not self._processes or not self._check_in_process(chunk):
            self._check_in_thread(chunk)

    def _check_in_process(self, chunk: Sequence[CheckedStatement]) -> bool:
        """Check a chunk in a helper process. Return False if none was available or it failed."""
        try:
            process = self._idle_processes.get_nowait()
        except queue.Empty:
            return False
        try:
            found = process.check([checked.raw for checked in chunk], self._find_key)
        finally:
            self._idle_processes.put(process)
        if found is None:
            return False
        for checked, looked in zip(chunk, found, strict=True):
            checked.statement, checked.malformed, checked.untrue = looked.statement, looked.malformed, looked.untrue
            if looked.verified and looked.statement is not None:
                checked.verified_kid = looked.statement.kid
        self._metrics.signature_checks.labels("ahead").inc(sum(each.verified or bool(each.untrue) for each in found))
        return True

    def _check_in_thread(self, chunk: Sequence[CheckedStatement]) -> None:
        checked_count = 0
        for checked in chunk:
            try:
                statement = checked.statement = parse_statement(checked.raw)
            except Malformed as error:
                checked.malformed = error
                continue
            key = self._find_key(statement.iss, statement.kid)
            if key is None:
                continue
            checked_count += 1
            try:
                verify_statement(statement, key)
            except Untrue as error:
                checked.untrue = error
            else:
                checked.verified_kid = key.kid
        self._metrics.signature_checks.labels("ahead").inc(checked_count)

    def statement(self, raw: bytes) -> Statement:
        """Return the parsed statement, from the cache if possible. Raises Malformed."""
        checked = self._known.get(raw)
        if checked is None:
            return parse_statement(raw)
        checked.wait()
        if checked.malformed is not None:
            raise checked.malformed
        return checked.statement or parse_statement(raw)

    def check(self, statement: Statement, key: PublicKey) -> None:
        """Verify a statement's signature for `contracts`, using the cached result if there is one. Raises Untrue."""
        checked = self._known.get(statement.raw)
        if checked is not None:
            checked.wait()
            if checked.verified_kid == key.kid:
                return
            if checked.untrue is not None and statement.kid == key.kid:
                raise checked.untrue
        self._metrics.signature_checks.labels("at_execution").inc()
        verify_statement(statement, key)

    def close(self) -> None:
        """Cancel queued checks and wait for the running ones, because they read keys from the ledger."""
        self._pool.shutdown(wait=False, cancel_futures=True)
        for process in self._processes:
            process.stop()
        self._pool.shutdown(wait=True)

"""What the calls of a connection do with the sender: queue, wait for a result, and read, each within one deadline.

It belongs to one process. A connection makes another after `fork`, because sockets and threads cannot be shared.
"""

import copy
import threading
import weakref
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

import httpx

from comity._api.client.errors import (
    ClientClosed,
    ClientError,
    NotAuthenticated,
    NotFinal,
    NotFound,
    Overloaded,
    ProblemError,
    RejectedStatement,
    Unavailable,
    Unreachable,
    UntrueAnswer,
)
from comity._api.client.exchange import Retry
from comity._api.client.httpx_transport import REQUEST_TIMEOUT_S
from comity._api.client.outbox_migration import open_queue
from comity._api.client.sdk.results import add_advice, after_recording
from comity._api.client.sdk.signing import Identity
from comity._api.client.sender.database import LOCK_WAIT_S, OutboxLocked, waiting_at_most
from comity._api.client.sender.dispatcher import Dispatcher, log
from comity._api.client.sender.files import key_of
from comity._api.client.sender.gateways import Gateways
from comity._api.client.sender.queue import INCIDENT, POSITION, Entry, Queue, QueuedFile, State, path_of
from comity._api.client.sender.runtime import AsyncRuntime, Runtime, TimedOut, resolved, run_blocking
from comity._api.client.sender.sender import Report, Sender
from comity._api.client.sender.spare import hold_in_memory, pending_twin
from comity._api.client.sender.verdicts import OTHER_LEDGER, Handling, classify, is_from_gateway
from comity._api.client.track import Track
from comity._ledger.errors import Misuse
from comity._ledger.paths import exists
from comity._ledger.statement import Statement, parse_statement

# Waiting for the outbox's lock stops an event loop, and with it the deadlines of all its calls.
_LOCK_WAIT_IN_LOOP_S = 0.5
# Even at a deadline, another thread may finish its transaction first.
_LEAST_LOCK_WAIT_S = 0.25
# A write that has begun gets this long beyond the deadline, so that its caller almost always learns the result.
_DISK_WAIT_S = 5.0
# After this, an incident is sent from memory.
_INCIDENT_LOCK_WAIT_S = 2.0
# Another process that shares the folder cannot wake this one.
_LOOK_S = 0.5
# A short `timeout_s` must not cut off every request in the background on a slow link.
_LEAST_ATTEMPT_S = 10.0
# For this long after it has failed, a call without a key and without a folder can be repeated.
_REPEAT_S = 600.0
_TOKEN_ADVICE = "check that the trust file is of this gateway's authority, and that the participant has this key"


@dataclass(frozen=True)
class Settings:
    folder: Path | None
    timeout_s: float
    patience_s: float
    retry: Retry | None


@dataclass(eq=False)
class _Call:
    """What a waiting call has heard about its statement."""

    failures: int = 0
    error: ClientError | None = None


class Attempts:
    """Decides whether a failed read is tried again, and where."""

    def __init__(self, delivery: Delivery, deadline_s: float) -> None:
        self._delivery, self._deadline_s = delivery, deadline_s
        self._gateways = Gateways(delivery.readers, first=delivery.dispatcher.reading.position)
        self._failures, self._paused_s = 0, 0.0
        self._answered: set[int] = set()
        self._error: ClientError | None = None

    @property
    def link(self) -> Any:
        return self._gateways.current

    def succeeded(self) -> None:
        self._gateways.report(self.link, None, self._delivery.runtime.now_s())
        self._failures, self._paused_s, self._answered = 0, 0.0, set()

    async def failed(self, error: ClientError) -> None:
        """Wait until the next attempt is due, or raise."""
        delivery, gateways = self._delivery, self._gateways
        if isinstance(error, ClientClosed) or classify(error) is not Handling.TRY_AGAIN:
            raise error
        if _will_not_pass(error):
            self._answered.add(gateways.position)
            if len(self._answered) == len(gateways.links) or isinstance(error, NotFound):
                if isinstance(error, NotAuthenticated):
                    error.args = (f"{error}; {_TOKEN_ADVICE}",)
                raise error
        if self._error is None or not isinstance(error, TimedOut):  # the deadline is the least helpful cause
            self._error = error
        now_s, retry = delivery.runtime.now_s(), delivery.settings.retry
        gateways.report(self.link, error, now_s)
        delivery.dispatcher.reading.position, pause_s = gateways.position, gateways.pause_s(now_s)
        if not isinstance(error, NotFinal):
            self._failures, self._paused_s = self._failures + 1, self._paused_s + pause_s
        is_spent = retry is not None and (self._failures >= retry.attempts or self._paused_s > retry.total_pause_s)
        if is_spent or now_s + pause_s >= self._deadline_s:
            raise self._error
        await delivery.runtime.sleep(pause_s)


def _will_not_pass(error: ClientError) -> bool:
    """Return whether this gateway would answer a read in the same way after a pause."""
    if isinstance(error, UntrueAnswer) or isinstance(error.__cause__, httpx.UnsupportedProtocol):
        return True
    return isinstance(error, NotAuthenticated | NotFound) and is_from_gateway(error)


class Delivery:
    def __init__(
        self, links: Sequence[Any], identity: Identity, settings: Settings, runtime: Runtime | AsyncRuntime
    ) -> None:
        self.settings, self.runtime = settings, runtime
        self.clients = [each for each in links if hasattr(each, "trying_once")]
        self.readers = [each.trying_once() for each in self.clients]
        self._is_blocking = isinstance(runtime, Runtime)
        lock_wait_s = min(settings.timeout_s, LOCK_WAIT_S if self._is_blocking else _LOCK_WAIT_IN_LOOP_S)
        self.queue = Queue(None) if settings.folder is None else _open(settings.folder, identity, lock_wait_s)
        # It sends the incidents that the folder does not take.
        self._spare: Delivery | None = (
            None
            if settings.folder is None
            else Delivery(links, identity, replace(settings, folder=None), type(runtime)())
        )
        self.sender = Sender(self.queue, identity, identity.trust, settings.patience_s)
        self.subject_locks: weakref.WeakValueDictionary[str, threading.Lock] = weakref.WeakValueDictionary()
        self._links = links
        self._calls: dict[int, list[_Call]] = {}
        self._failed: dict[str, tuple[Statement, float]] = {}
        self.dispatcher = Dispatcher(
            self.sender,
            runtime,
            [self.readers[self.clients.index(each)] if each in self.clients else each for each in links],
            self.readers,
            self._note,
            attempt_s=min(max(settings.timeout_s / len(links), _LEAST_ATTEMPT_S), REQUEST_TIMEOUT_S),
            first_attempt_s=min(settings.timeout_s / len(links), _LEAST_ATTEMPT_S) if len(links) > 1 else None,
        )
        self._at_exit = weakref.finalize(self, _warn_of_loss, self.queue)
        self.resume()

    def resume(self) -> None:
        self._tell(self._resume)

    def _resume(self) -> None:
        self.dispatcher.watch()
        with suppress(OSError), waiting_at_most(0.0):  # if the outbox is busy, the workers find out
            if self.queue.is_empty():
                return
        self.dispatcher.wake()

    def stored[T](self, call: Callable[[], T], deadline_s: float | None = None) -> T:
        """Make a call that uses the outbox. Raises TimeoutError if that is still locked at the deadline."""
        left_s = (deadline_s or self.deadline_s()) - self.runtime.now_s()
        wait_s = min(max(left_s, _LEAST_LOCK_WAIT_S), self.settings.timeout_s)

        def limited() -> T:
            self.queue.forbid_reentry()
            with waiting_at_most(wait_s):
                return call()

        return self.runtime.shielded(limited, wait_s + _DISK_WAIT_S)

    def _tell(self, call: Callable[[], None]) -> None:
        """Tell the workers something. One may be waiting to log, behind the code that a signal handler interrupted."""
        with suppress(TimeoutError):
            self.runtime.shielded(call, _DISK_WAIT_S)

    def gathered[T](self, read: Callable[[Queue], list[T]]) -> list[T]:
        """Return what `read` finds in the outbox, and among the incidents that are only in memory."""
        found = self.stored(lambda: read(self.queue) if self.queue.exists else [])
        return found if self._spare is None else found + self._spare.gathered(read)

    @property
    def last_error(self) -> Exception | None:
        if self._spare is not None and (error := self._spare.last_error) is not None:
            return error
        return None if self._is_empty(self.runtime.now_s()) else self.dispatcher.last_error

    def _is_empty(self, deadline_s: float) -> bool:
        try:
            return self.stored(lambda: not self.queue.exists or self.queue.is_empty(), deadline_s)
        except OSError as error:
            self.dispatcher.last_error = error
            return False

    def deadline_s(self) -> float:
        return self.runtime.now_s() + self.settings.timeout_s

    def _note(self, report: Report) -> None:
        for entry, error in (*report.deferred, *report.refused):
            for call in self._calls.get(entry.seq, ()):
                call.failures, call.error = call.failures + 1, error
        for entry, error in report.refused:
            if entry.seq not in self._calls:
                log.warning("%s of %s was refused, and is kept in the outbox: %s", entry.kind, entry.sub, error)

    def _require_open(self) -> None:
        if self.dispatcher.is_closed:
            raise ClientClosed("the connection has been closed")

    def enqueue(self, statement: Statement) -> Statement:
        """Store a statement of this connection's own, and return it, or the earlier one that has its key.

        Raises OSError unless it is on disk or, if it is an incident, on the ledger.
        """
        if self.settings.folder is None:
            raise Misuse("queue: the statement would be lost when the program ends: connect with outbox=FOLDER")
        deadline_s = self.deadline_s()
        try:
            seq = self._add(statement, deadline_s, is_own=True, is_patient=True)
        except OSError as error:
            if self._spare is None or statement.kind != INCIDENT:
                raise
            return self._spare._enqueue_unstored(statement, error, deadline_s)
        self._tell(partial(self._wake, statement, is_patient=True))
        if key_of(statement) is None:
            return statement
        entry = self.stored(partial(self.queue.entry, seq), deadline_s)
        return statement if entry is None else self.stored(partial(self.queue.statement, entry), deadline_s)

    def _enqueue_unstored(self, statement: Statement, cause: OSError, deadline_s: float) -> Statement:
        statement = self.stored(partial(pending_twin, self.queue, statement))
        failure = self.stored(partial(hold_in_memory, self.queue, statement, cause, is_own=True))
        self._tell(partial(self._wake, statement, is_patient=False))
        if not self._is_blocking:  # only the event loop can send it, and this call holds that up
            raise failure from cause
        try:
            entry, _ = run_blocking(self.deliver(statement, deadline_s, is_own=True))
        except ClientError as error:
            if error.receipt is not None:
                return statement
            raise failure from error
        return parse_statement(entry.raw)

    def _add(self, statement: Statement, deadline_s: float, *, is_own: bool, is_patient: bool) -> int:
        self._require_open()
        self._failed.pop(statement.sub, None)
        if statement.kind == INCIDENT:  # most of its time is for the network
            now_s = self.runtime.now_s()
            deadline_s = now_s + min((deadline_s - now_s) / 4, _INCIDENT_LOCK_WAIT_S)
        return self.stored(partial(self.queue.add, statement, is_own=is_own, is_patient=is_patient), deadline_s)

    def _wake(self, statement: Statement, *, is_patient: bool) -> None:
        self.dispatcher.wake(None if statement.kind == POSITION and is_patient else statement.sub)
        self.dispatcher.watch()

    def repeated(self, statement: Statement, subject: str = "") -> Statement:
        """Return the statement of the call that this one repeats, or else this one.

        Programs without a folder repeat a call that got no verdict. Each call that returns still has its own event.
        """
        earlier, at_s = self._failed.pop(subject or statement.sub, (statement, 0.0))
        is_same = key_of(statement) is None and (earlier.kind, earlier.payload) == (statement.kind, statement.payload)
        return earlier if is_same and self.runtime.now_s() - at_s < _REPEAT_S else statement

    def repeated_under_new_subject(self, statement: Statement) -> Statement:
        """Like `repeated`, for a call that makes a new subject each time."""
        for earlier, _ in list(self._failed.values()):
            is_same = (earlier.kind, earlier.payload) == (statement.kind, statement.payload)
            if is_same and self.repeated(statement, earlier.sub) is earlier:
                return earlier
        return statement

    async def deliver(self, statement: Statement, deadline_s: float, *, is_own: bool) -> tuple[Entry, bytes]:
        """Queue a statement, wait until it is recorded, upload its files, and return it with its verified proof."""
        call, is_durable = _Call(), self.settings.folder is not None
        try:
            seq = self._add(statement, deadline_s, is_own=is_own, is_patient=is_durable)
        except OSError as error:
            if self._spare is None or statement.kind != INCIDENT:
                raise
            statement = self._spare.stored(partial(pending_twin, self._spare.queue, statement))
            self._spare.stored(partial(hold_in_memory, self._spare.queue, statement, error, is_own=is_own))
            return await self._spare.deliver(statement, deadline_s, is_own=is_own)
        try:
            self._tell(partial(self._attend, seq, call))
            self._tell(partial(self._wake, statement, is_patient=is_durable))
            entry = await self._recorded(seq, call, deadline_s)
            for file in self.stored(partial(self.queue.unsent_files, seq), deadline_s):
                await self._upload(file, deadline_s)
            proven: tuple[Entry, bytes] = await self.read(partial(self._prove, entry), deadline_s)
            return proven
        except BaseException as error:  # also an interruption, after which the statement is still sent
            now = self._entry(seq, self.runtime.now_s())
            if now is not None and now.receipt is not None and isinstance(error, Exception):
                raise after_recording(error, now.receipt)  # noqa: B904 (it keeps the cause)
            if now is not None and now.state == State.REFUSED:
                if not is_durable and self._calls.get(seq) == [call]:
                    self.stored(partial(self.queue.forget, seq))
            elif not is_durable and key_of(statement) is None:
                self._failed[statement.sub] = statement, self.runtime.now_s()
            raise
        finally:
            self._tell(partial(self._leave, seq, call))

    def _attend(self, seq: int, call: _Call) -> None:
        with self.dispatcher.lock:
            self._calls.setdefault(seq, []).append(call)
            self.dispatcher.attended.add(seq)

    def _leave(self, seq: int, call: _Call) -> None:
        with self.dispatcher.lock:
            if others := [each for each in self._calls.pop(seq, ()) if each is not call]:
                self._calls[seq] = others
            else:
                self.dispatcher.attended.discard(seq)
        self._resume()

    def _entry(self, seq: int, deadline_s: float) -> Entry | None:
        with suppress(OSError):
            return self.stored(partial(self.queue.entry, seq), deadline_s)
        return None

    async def _upload(self, file: QueuedFile, deadline_s: float) -> None:
        try:
            await self.read(partial(self.sender.upload, file=file), deadline_s)
        except ClientError as error:
            fate = "is kept in `refused`" if classify(error) is Handling.REFUSED else "stays queued"
            error.args = (f"{error}; its file is not uploaded, and {fate}",)
            raise

    async def _prove(self, entry: Entry, link: Any) -> tuple[Entry, bytes]:
        try:
            return await self.sender.prove(link, entry)
        except NotFound as error:
            if not entry.is_own:
                raise
            # This may be another gateway than the one that took the statement.
            raise NotFinal("not_final", {"detail": f"the gateway has no proof yet: {error}"}) from error

    async def _recorded(self, seq: int, call: _Call, deadline_s: float) -> Entry:
        retry = self.settings.retry
        while True:
            version = self.runtime.version
            try:
                entry = self.stored(partial(self.queue.entry, seq), deadline_s)
            except OSError as error:
                raise _still_queued(error) from error
            if entry is None:
                detail = "another process has finished or discarded the statement, or damage has lost it: see `refused`"
                raise NotFound("not_found", {"detail": detail})
            if (refusal := entry.error) is not None:
                if isinstance(refusal, RejectedStatement):
                    add_advice(refusal)
                raise refusal
            if entry.state != State.QUEUED:
                return entry
            self._require_open()
            left_s, cause = deadline_s - self.runtime.now_s(), call.error or self.dispatcher.last_error
            is_hopeless = cause is not None and isinstance(cause.__cause__, httpx.UnsupportedProtocol)
            if left_s <= 0 or is_hopeless or (retry is not None and call.failures >= retry.attempts):
                raise _still_queued(cause)
            await self.runtime.wait(version, min(left_s, _LOOK_S))

    async def read(self, request: Callable[[Any], Any], deadline_s: float | None = None) -> Any:
        """Return the result of a request, from whichever gateway answers before the deadline."""
        deadline_s = deadline_s or self.deadline_s()
        attempts = Attempts(self, deadline_s)
        while True:
            left_s = min(deadline_s - self.runtime.now_s(), self.settings.timeout_s)
            # A silent gateway must leave time for the others.
            limit_s = max(left_s, 0.0) / min(len(self.readers), 2)
            try:
                return await self.runtime.within(limit_s, partial(request, attempts.link))
            except ClientError as error:
                await attempts.failed(error)

    async def flush(self, timeout_s: float) -> bool:
        deadline_s = self.runtime.now_s() + timeout_s
        is_spare_empty = self._spare is None or await self._spare.flush(timeout_s)
        while True:
            self._tell(self.dispatcher.start)  # another process may have queued something, and ended
            version, is_empty = self.runtime.version, self._is_empty(deadline_s)
            left_s = deadline_s - self.runtime.now_s()
            if is_empty or left_s <= 0 or self.dispatcher.is_closed:
                return is_empty and is_spare_empty
            await self.runtime.wait(version, min(left_s, _LOOK_S))

    async def close(self) -> None:
        if self._spare is not None:
            await self._spare._stop()
        await self._stop()
        for link in self._links:
            await resolved(link.close())
        self.runtime.shielded(self.queue.close)

    async def _stop(self) -> None:
        self._at_exit.detach()
        is_at_risk = self.settings.folder is None and self.stored(self.queue.has_patient_work)
        if is_at_risk and not await self.flush(self.settings.timeout_s):
            log.warning("the connection is closed before all that is only in memory is sent: see `unconfirmed`")
        await self.dispatcher.close()


def _warn_of_loss(queue: Queue) -> None:
    if queue.path is None and queue.has_patient_work():
        log.warning("queued statements may be lost: they are in no outbox folder, and the connection was not closed")


def _open(folder: Path, identity: Identity, lock_wait_s: float) -> Queue:
    queue = open_queue(folder, identity.participant, lock_wait_s)
    track = path_of(folder, identity.participant, ".track")
    try:
        if exists(track) and track.stat().st_size:  # an `OnboardDevice` has left positions unsigned, or still records
            with suppress(OutboxLocked), closing(Track(folder, identity.participant, queue)) as left:
                left.close_batch(identity.sign)
    except OSError as error:  # it must not prevent an incident's report
        log.warning("the positions in %s stay unsigned until the next start: %s", track, error)
    return queue


def _still_queued(cause: Exception | None) -> ClientError:
    """Return the error of a call whose statement has no verdict. It is never one that reads as a refusal."""
    error: ClientError
    if isinstance(cause, Unavailable | Overloaded):
        error = copy.copy(cause)
    elif cause is not None and is_from_gateway(cause):
        error = Unavailable("still_queued", {"status": 503, "detail": str(cause)})
    else:
        error = Unreachable(str(cause or "no answer in time"))
    if isinstance(cause, ProblemError) and cause.code == OTHER_LEDGER:
        error.args = (f"{error}; check that the trust file and the gateway belong to the same ledger",)
    error.args = (f"{error}; the statement stays queued, and is sent as soon as that is possible",)
    error.__cause__ = cause.__cause__ if isinstance(cause, Unreachable) else cause
    return error

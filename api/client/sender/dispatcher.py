"""Drains a queue in the background. Sending, verifying and uploading are separate workers, so none delays another.

Incidents are sent at once. Other statements share what the link has just managed, and files get what they leave.
Workers start when there is work, wake on every change, and end when they have been idle for a while.
"""

import logging
import random
import threading
import weakref
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from comity._api.client.errors import ClientError, NotFinal, Unreachable
from comity._api.client.sender.gateways import PAUSE_FIRST_S, PAUSE_MAX_S, Gateways
from comity._api.client.sender.queue import INCIDENT, POSITION, Entry, State
from comity._api.client.sender.runtime import AsyncRuntime, Job, Runtime, TimedOut
from comity._api.client.sender.sender import Report, Sender, await_finality, size_of, submit
from comity._api.client.sender.verdicts import Handling, classify
from comity._api.runtime.backoff import Backoff

WAVES_IN_FLIGHT = 8
UPLOAD_TIMEOUT_S = 900.0
_IDLE_S = 2.0
# A request with less room than this is not worth its headers, if waiting for another will make more.
_SMALL_WAVE_BYTES = 1024
_FINAL_WAIT_S = 10.0

log = logging.getLogger("comity.client")


async def _watch(reference: weakref.WeakMethod[Callable[[], bool]], runtime: Runtime | AsyncRuntime) -> None:
    while (look := reference()) is not None and look():
        del look  # a connection that its program has dropped must not live on
        await runtime.sleep(_IDLE_S)


@dataclass
class _Lane:
    """The requests of one priority. Each lane has its own pauses, so that a failing statement delays no incident."""

    waves: list[list[Entry]] = field(default_factory=list)
    # For each subject whose last attempt failed: when it is due, and how many have failed in a row.
    deferred: dict[str, tuple[float, int]] = field(default_factory=dict)

    @property
    def size_bytes(self) -> int:
        return sum(map(size_of, self.waves))


class Dispatcher:
    """Sends through `links`, and verifies and uploads through `readers`. `attempt_s` limits one request.

    A gateway gets only `first_attempt_s` for a statement until it has proved slow, so that a silent one is soon left.

    Attributes:
        reading: The gateway that the caller's reads try first.
        attended: The statements whose callers verify them and upload their files themselves.
        last_error: The latest reason why something still waits.
    """

    def __init__(
        self,
        sender: Sender,
        runtime: Runtime | AsyncRuntime,
        links: Sequence[Any],
        readers: Sequence[Any],
        on_report: Callable[[Report], None],
        *,
        attempt_s: float,
        first_attempt_s: float | None = None,
        wait: str = "final",
        rng: random.Random | None = None,
    ) -> None:
        self.attended: set[int] = set()
        self.last_error: Exception | None = None
        self.is_closed = False
        self.lock = threading.RLock()
        self.gateways = Gateways(links, rng)
        self._sender, self._queue, self._runtime, self._on_report = sender, sender.queue, runtime, on_report
        self._attempt_s, self._wait = attempt_s, wait
        self._first_attempt_s = first_attempt_s or attempt_s
        self._slow: set[int] = set()
        self.reading = Gateways(readers, rng)
        # Each worker has its own pauses, but none has to find out for itself that a gateway is silent.
        finalising, verifying, uploading = (Gateways(each, rng) for each in (links, readers, readers))
        self._followers = (self.reading, finalising, verifying, uploading)
        self._backoff = Backoff(PAUSE_FIRST_S, PAUSE_MAX_S, rng or random.Random())
        self._idle: list[Job[float | None]] = [self._send, partial(self._finalise, finalising)]
        if readers:
            self._idle += [partial(self._verify, verifying), partial(self._upload, uploading)]
        self._watching = threading.Event()
        self._ordinary, self._urgent = _Lane(), _Lane()
        # Each worker goes round its items, so that one which always fails holds up no other.
        self._finalised = self._verified = self._uploaded = 0

    def wake(self, urgent_subject: str | None = None) -> None:
        """Look at the queue. An urgent subject is tried without its pause."""
        with self.lock:
            if urgent_subject is not None:
                self.gateways.hurry()
                for lane in (self._ordinary, self._urgent):
                    if urgent_subject in lane.deferred:
                        lane.deferred[urgent_subject] = 0.0, lane.deferred[urgent_subject][1]
            self._runtime.notify()
            if self._idle:
                self.start()

    def start(self) -> None:
        """Start the workers that have ended."""
        with self.lock, suppress(RuntimeError):  # there is no event loop yet, or the interpreter is ending
            while self._idle and not self.is_closed:
                held = [self._idle.pop(0)]
                try:
                    self._runtime.spawn(partial(self._work, held), partial(self._retire, held))
                except RuntimeError:
                    self._retire(held)
                    raise

    def watch(self) -> None:
        """Keep looking for what other processes leave in the queue's file. They cannot wake this one."""
        with self.lock, suppress(RuntimeError):  # as in `start`
            if self._queue.path is not None and not self._watching.is_set() and not self.is_closed:
                self._runtime.spawn(
                    partial(_watch, weakref.WeakMethod(self._look), self._runtime), self._watching.clear
                )
                self._watching.set()

    def _look(self) -> bool:
        """Start the workers if something waits. Return whether to look again."""
        try:
            if not self.is_closed and not self._queue.is_empty():
                self.start()
        except Exception as error:
            self._note_fault(error)
        return not self.is_closed

    async def close(self) -> None:
        self.is_closed = True
        await self._runtime.stop()

    def _retire(self, held: list[Job[float | None]]) -> None:
        with self.lock:
            self._idle += held
            held.clear()

    async def _work(self, held: list[Job[float | None]]) -> None:
        """Repeat a step, which returns the pause before the next one, or None if it has nothing to do."""
        while held and not self.is_closed:
            version = self._runtime.version
            try:
                pause_s = await held[0]()
            except Exception as error:  # such as a full disk or an absent hardware token, which may pass
                self._note_fault(error)
                await self._runtime.sleep(PAUSE_MAX_S)
                continue
            await self._runtime.wait(version, _IDLE_S if pause_s is None else pause_s)
            with self.lock:
                if pause_s is None and version == self._runtime.version:
                    self._retire(held)

    def _note_fault(self, error: Exception) -> None:
        if repr(error) != repr(self.last_error) and not self.is_closed:
            log.error("the outbox cannot send, and will try again: %r", error)
        self.last_error = error

    # ---- sending

    async def _send(self) -> float | None:
        # The queue is read without the lock, because callers must not wait for the disk behind this worker.
        # Only this worker adds waves, so these copies can show too many of them, but never too few.
        with self.lock:
            now_s = self._runtime.now_s()
            if pause_s := self.gateways.pause_s(now_s):
                return pause_s
            ordinary, urgent = (_Lane(list(each.waves), dict(each.deferred)) for each in (self._ordinary, self._urgent))
        pauses_s: list[float] = []
        room_bytes = self._sender.pace.size_bytes(now_s)
        in_flight = [entry for wave in (*ordinary.waves, *urgent.waves) for entry in wave]
        pressing = self._queue.urgent()
        lane, wave = self._urgent, self._urgent_wave(pressing, in_flight, urgent, room_bytes, now_s, pauses_s)
        if not wave:
            if room_bytes < self._sender.pace.most_bytes:  # otherwise the link has shown no limit
                room_bytes -= ordinary.size_bytes
            if len(ordinary.waves) >= WAVES_IN_FLIGHT or room_bytes < min(ordinary.size_bytes, _SMALL_WAVE_BYTES):
                return min(pauses_s, default=None)
            heads = self._due({each.sub for each in in_flight}, ordinary.deferred, now_s, pauses_s)
            taken = {each.seq for each in pressing}
            others = (each for each in heads if each.seq not in taken)
            lane, wave = (
                self._ordinary,
                self._queue.wave(others, self._sender.window, ordinary.deferred.__contains__, room_bytes),
            )
        if not wave:
            return min(pauses_s, default=None)
        oldest_unsent = self._queue.oldest_outside(wave)
        with self.lock:
            job = partial(self._send_wave, self.gateways.current, lane, wave, oldest_unsent)
            self._runtime.spawn(job, partial(self._landed, lane, wave))
            lane.waves.append(wave)
        return 0.0

    def _urgent_wave(
        self,
        pressing: list[Entry],
        in_flight: list[Entry],
        lane: _Lane,
        room_bytes: int,
        now_s: float,
        pauses_s: list[float],
    ) -> list[Entry]:
        """Return the urgent statements that are due. Add the pauses of the others to `pauses_s`."""
        if len(lane.waves) >= WAVES_IN_FLIGHT:
            return []
        busy = {each.sub for each in in_flight if each.kind != POSITION}
        due = []
        for entry in pressing:
            due_s = lane.deferred.get(entry.sub, (0.0, 0))[0]
            if due_s > now_s:
                pauses_s.append(due_s - now_s)
            elif entry.sub not in busy:
                due.append((due_s, entry.kind != INCIDENT, entry))
        return self._queue.wave([each[-1] for each in sorted(due)], self._sender.window, lambda _: True, room_bytes)

    def _due(
        self, busy: set[str], deferred: dict[str, tuple[float, int]], now_s: float, pauses_s: list[float]
    ) -> Iterator[Entry]:
        """Yield the heads that are due, those that have failed last. Add the pauses of the others to `pauses_s`."""
        again = []
        for seq, subject in self._queue.heads():
            if subject in busy:
                continue
            if subject not in deferred:
                yield from self._queue.if_queued(seq)
            elif (due_s := deferred[subject][0]) <= now_s:
                again.append((due_s, seq))
            else:
                pauses_s.append(due_s - now_s)
        for _, seq in sorted(again):
            yield from self._queue.if_queued(seq)

    def _landed(self, lane: _Lane, wave: list[Entry]) -> None:
        with self.lock:
            lane.waves.remove(wave)
            self._runtime.notify()

    async def _send_wave(self, link: Any, lane: _Lane, wave: list[Entry], oldest_unsent: int | None) -> None:
        place, start_s = self.gateways.links.index(link), self._runtime.now_s()
        limit_s = self._attempt_s if place in self._slow else self._first_attempt_s
        try:
            results = await self._results(wave, partial(submit, link, wave, wait=self._wait), limit_s)
            if self.is_closed:
                return
            end_s = self._runtime.now_s()
            report = self._sender.settle(wave, results, oldest_unsent)
            self._sender.pace.observe(size_of(wave), start_s, end_s, report.failure)
        except Exception as error:
            self._note_fault(error)
            failure = ClientError(f"the outbox cannot send: {error!r}")
            report = Report(deferred=[(each, failure) for each in wave], failure=failure)
        with self.lock:
            now_s, deferred = self._runtime.now_s(), {entry.sub for entry, _ in report.deferred}
            self.gateways.report(link, report.failure, now_s)
            if isinstance(report.failure, TimedOut):
                self._slow.add(place)
            elif report.failure is None and now_s - start_s < self._first_attempt_s / 2:
                self._slow.discard(place)
            if isinstance(report.failure, Unreachable):
                for each in self._followers:
                    each.leave(link)
            for subject in {each.sub for each in wave}:
                failures = lane.deferred.pop(subject, (0.0, 0))[1]
                if subject in deferred:
                    lane.deferred[subject] = now_s + self._backoff.delay_s(failures), failures + 1
            self._publish(report)

    async def _results(self, wave: Sequence[Entry], request: Callable[..., Any], limit_s: float) -> list[Any]:
        timeout_ms = max(1, int(min(limit_s / 2, _FINAL_WAIT_S) * 1000))
        try:
            return list(await self._runtime.within(limit_s, partial(request, timeout_ms=timeout_ms)))
        except ClientError as error:
            return [error] * len(wave)

    def _publish(self, report: Report) -> None:
        with self.lock:
            if report.deferred:
                self.last_error = report.deferred[-1][1]
            self._on_report(report)
            self.wake()

    # ---- what follows behind

    async def _finalise(self, gateways: Gateways) -> float | None:
        if pause_s := gateways.pause_s(self._runtime.now_s()):
            return pause_s
        start_s, page = (
            self._runtime.now_s(),
            self._queue.in_state(State.COMMITTED, self._finalised, self._sender.window),
        )
        wave = self._queue.wave(page, len(page), lambda _: True, self._sender.pace.size_bytes(start_s))
        if not wave:
            pause, self._finalised = 0.0 if self._finalised else None, 0
            return pause
        self._finalised, link = wave[-1].seq, gateways.current
        # With a trust file, a statement is also here because its receipt was false. Each must then be sent again.
        request = await_finality if self._sender.trust is None else partial(submit, wait="final")
        report = self._sender.settle(wave, await self._results(wave, partial(request, link, wave), self._attempt_s))
        if report.failure is not None:
            self._sender.pace.observe(size_of(wave), start_s, self._runtime.now_s(), report.failure)
        is_final = not report.deferred and all(got is None or got.final for _, got in report.recorded)
        if not is_final:
            self.last_error = NotFinal("not_final", {"detail": "a statement is recorded, but not final yet"})
        # For the same reason, the next attempt then goes to another gateway, whatever this one has said.
        if not is_final or self._sender.trust is not None:
            gateways.report(link, report.failure or NotFinal("not_final", {}), self._runtime.now_s())
        if is_final:
            gateways.report(link, None, self._runtime.now_s())
        self._publish(report)
        return 0.0

    async def _verify(self, gateways: Gateways) -> float | None:
        if pause_s := gateways.pause_s(self._runtime.now_s()):
            return pause_s
        for after in (self._verified, 0):
            page = self._queue.in_state(State.FINAL, after, len(self.attended) + 1)
            entry = next((each for each in page if each.seq not in self.attended), None)
            if entry is not None:
                self._verified = entry.seq
                await self._attempt(gateways, self._attempt_s, partial(self._sender.prove_with_neighbours, entry=entry))
                return 0.0
        return None

    async def _upload(self, gateways: Gateways) -> float | None:
        if pause_s := gateways.pause_s(self._runtime.now_s()):
            return pause_s
        with self.lock:
            is_link_full = 2 * self._ordinary.size_bytes > self._sender.pace.size_bytes(self._runtime.now_s())
            if is_link_full or self._urgent.waves:
                return _IDLE_S
        for after in (self._uploaded, 0):
            file = self._queue.next_file(after, of_recorded=True)
            while file is not None and file.seq in self.attended:
                file = self._queue.next_file(file.number, of_recorded=True)
            if file is not None:
                self._uploaded = file.number
                if await self._attempt(gateways, UPLOAD_TIMEOUT_S, partial(self._sender.upload_part, file=file)):
                    self._uploaded -= 1  # a gateway keeps only a few unfinished files, so this one is finished first
                return 0.0
        return None

    async def _attempt(self, gateways: Gateways, limit_s: float, step: Callable[[Any], Any]) -> bool:
        """Take a step at the present gateway, and return whether it succeeded."""
        link, failure = gateways.current, None
        try:
            await self._runtime.within(limit_s, partial(step, link))
        except ClientError as error:
            self.last_error = failure = error
            if classify(error) is Handling.REFUSED:
                log.warning("refused, and kept in the outbox: %s", error)
        gateways.report(link, failure, self._runtime.now_s())
        if failure is not None or self._queue.is_empty():
            self.wake()
        return failure is None

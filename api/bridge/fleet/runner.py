"""Runs a fleet bridge: one thread listens to the broker, and an event loop signs and sends.

When `Bridge.run` stops, everything unsent is on disk, and the next run resumes from there.
"""

import asyncio
import random
import sqlite3
import time
from collections import defaultdict
from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from itertools import pairwise
from typing import Any, Final, cast

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.fleet.fleet import Fleet, InboxSigner
from comity._api.bridge.fleet.truck import Journey
from comity._api.client.exchange import ClientError
from comity._api.client.http import AsyncClient
from comity._api.client.onboard import OnboardDevice
from comity._api.client.sender.repair import DAMAGED
from comity._api.client.sender.rounds import ROUND_ENDING_ERRORS
from comity._api.client.sender.verdicts import Handling, classify
from comity._api.runtime.backoff import Backoff
from comity._contracts.escort.base.positions import UNDER_WAY
from comity._contracts.escort.record import SENT_BACK
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.keys.token import KeyUnavailable

POLL_INTERVAL_S: Final = 0.25
SENDERS: Final = 32
PAUSE_FIRST_S: Final = 1.0
PAUSE_MAX_S: Final = 60.0
# How often to query the gateway for the movement of a truck whose reports name none.
QUERY_INTERVAL_S: Final = 30.0
# A truck that was sent back also reports during the return trip.
_REPORTING: Final = (*UNDER_WAY, SENT_BACK)
_STORAGE_ERRORS: Final = (OSError, sqlite3.Error)
_JOURNEY_IS_OVER: Final = (Outcome.REPORT_AFTER_JOURNEY.fact, Outcome.REPORT_TOO_LATE.fact)


class OutboxSender:
    """Sends signed statements to the gateway: in order for each truck, trucks in parallel, with retry and backoff."""

    def __init__(
        self,
        devices: Mapping[str, OnboardDevice],
        links: Mapping[str, Any],
        counts: BridgeCounters,
        is_over: Callable[[str, str], None] = lambda truck, movement: None,
    ) -> None:
        """Create a sender. `is_over` is called with truck and movement when the ledger reports that a journey ended."""
        self._is_over = is_over
        self._devices = devices
        self._links = links
        self._counts = counts
        self._tasks: dict[str, asyncio.Task[None]] = {}
        rng = random.Random()
        self._backoffs: dict[str, Backoff] = defaultdict(lambda: Backoff(PAUSE_FIRST_S, PAUSE_MAX_S, rng))
        self._next_s: dict[str, float] = {}
        self._all_wait_until_s = 0.0
        # Trucks that pause only for a statement that is too early. That must not delay their next one.
        self._early: set[str] = set()
        # Trucks that have something to send. Cached, because asking a device reads its folder.
        self._with_work = {name for name, device in devices.items() if _has_work(device)}

    @property
    def waiting(self) -> int:
        """The number of signed statements and batches that are not yet final."""
        total = 0
        for device in self._devices.values():
            with suppress(OSError):  # `_send` reports it
                total += device.waiting
        return total

    def begin(self, signed: Collection[str] = ()) -> None:
        """Start send tasks for trucks with work, up to the limit. `signed` has the trucks with new statements."""
        self._with_work.update(signed)
        self._next_s.update(dict.fromkeys(self._early.intersection(signed), 0.0))
        now_s = time.monotonic()
        if now_s < self._all_wait_until_s:
            return
        # Longest waiting first.
        for name in sorted(self._with_work, key=lambda each: self._next_s.get(each, 0.0)):
            if len(self._tasks) >= SENDERS or self._next_s.get(name, 0.0) > now_s:
                return
            if name not in self._tasks:
                self._with_work.discard(name)
                self._tasks[name] = asyncio.create_task(self._send(name))

    async def _send(self, name: str) -> None:
        try:
            sent = await self._devices[name].send_async(self._links[name])
        except Exception as error:  # a problem with one truck's files must not block the others
            self._counts.unusable("faults", f"{name}: nothing is sent: {type(error).__name__}: {error}; trying again")
            sent = None
        finally:
            self._tasks.pop(name, None)
            if _has_work(self._devices[name]):
                self._with_work.add(name)
        now_s = time.monotonic()
        self._early.discard(name)
        if sent is not None and sent.last_error is not None and classify(sent.last_error) is Handling.TOO_EARLY:
            self._early.add(name)
        if sent is None or sent.last_error is not None:
            self._next_s[name] = now_s + self._backoffs[name].next_s()
            if sent is not None and isinstance(sent.last_error, ROUND_ENDING_ERRORS):
                self._all_wait_until_s = now_s + PAUSE_FIRST_S
        else:
            self._backoffs.pop(name, None)
            self._next_s[name] = now_s
        if sent is None:
            return
        self._counts.add("final", sent.final)
        self._counts.add("refused", sent.refused)
        for refusal in sent.refusals:
            if refusal.statement is not None and getattr(refusal.error, "outcome", "") in _JOURNEY_IS_OVER:
                with suppress(*_STORAGE_ERRORS):  # the ledger reports it again for the next batch
                    self._is_over(name, refusal.statement.sub)
            if refusal.error.code == DAMAGED:
                self._counts.unusable("damaged outboxes", f"{name}: {refusal.error.detail}")
                continue
            what = "a batch" if refusal.statement is None else f"{refusal.statement.kind} of {refusal.statement.sub}"
            self._counts.unusable("refusals", f"{name}: {what} was refused permanently: {refusal.error}")
        if sent.last_error is not None:
            self._counts.unusable("put off", f"not sent yet: {sent.last_error}")

    async def end(self) -> None:
        tasks = list(self._tasks.values())
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


class Bridge:
    """The main loop of a fleet bridge. Each truck's track is signed as one statement every `batch_s` seconds."""

    def __init__(
        self,
        fleet: Fleet,
        signing: InboxSigner,
        sending: OutboxSender,
        links: Mapping[str, AsyncClient],
        *,
        batch_s: float,
    ) -> None:
        self._fleet = fleet
        self._signing = signing
        self._sending = sending
        self._links = links
        self._batch_s = batch_s
        # Stagger the batches, so that the trucks do not all sign at once.
        now_s = time.monotonic()
        self._close_at_s = {
            name: now_s + batch_s * (number + 1) / len(links) for number, name in enumerate(sorted(links))
        }
        self._asked_s: dict[str, float] = {}
        self._unassigned: set[str] = set()
        self._lookup_task: asyncio.Task[None] | None = None

    async def run(self, stop: asyncio.Event, each_round: Callable[[], None] = lambda: None) -> None:
        """Sign and send until `stop` is set. Unsent statements stay on disk for the next run."""
        while not stop.is_set():
            self._round()
            each_round()
            with suppress(TimeoutError):
                await asyncio.wait_for(stop.wait(), POLL_INTERVAL_S)
        if self._lookup_task is not None:
            self._lookup_task.cancel()
        await self._sending.end()

    def _round(self) -> None:
        now_s = time.monotonic()
        due = {name for name, at_s in self._close_at_s.items() if at_s <= now_s}
        self._close_at_s.update(dict.fromkeys(due, now_s + self._batch_s))
        signed: set[str] = set()
        try:
            signed = self._signing.sign(due)
        except _STORAGE_ERRORS as error:
            self._fleet.counts.unusable("disk", f"nothing is signed: {error}; trying again")
        self._sending.begin(signed)
        self._unassigned |= self._fleet.nameless()
        if self._unassigned and (self._lookup_task is None or self._lookup_task.done()):
            self._lookup_task = asyncio.create_task(self._look_up_movements(now_s))

    async def _look_up_movements(self, now_s: float) -> None:
        """Query the gateway for the movements of the trucks whose reports name none."""
        for name in sorted(self._unassigned):
            if now_s - self._asked_s.get(name, -QUERY_INTERVAL_S) < QUERY_INTERVAL_S:
                continue
            self._asked_s[name] = now_s
            self._unassigned.discard(name)
            asked_ms = time.time_ns() // 1_000_000
            try:
                movements = [each async for each in self._links[name].trying_once().movements()]
                now = [each for each in movements if each["state"] in _REPORTING and each["truck"] == name]
                ended = tuple(
                    Journey(each["mrn"], _planned_ms(each), until_ms)
                    for each in movements
                    if (until_ms := _ended_ms(each, name))
                )
                # Use the newest movement: for the older ones, nobody recorded the arrival.
                now.sort(key=_planned_ms)
                found, since_ms = (now[-1]["mrn"], _planned_ms(now[-1])) if now else ("", 0)
                ended += tuple(
                    Journey(each["mrn"], _planned_ms(each), _planned_ms(after)) for each, after in pairwise(now)
                )
                # In a thread, because many reports may be waiting for this response.
                await asyncio.to_thread(self._fleet.assign, name, found, since_ms, ended, asked_ms=asked_ms)
            except (ClientError, KeyUnavailable) as error:
                self._unassigned.add(name)  # its reports wait for the next attempt
                self._fleet.counts.unusable("put off", f"cannot find out a truck's movement: {error}")
                if isinstance(error, ROUND_ENDING_ERRORS):
                    return
            except _STORAGE_ERRORS:
                self._unassigned.add(name)
                return


def _has_work(device: OnboardDevice) -> bool:
    try:
        return bool(device.waiting or device._queue.damage_reports())
    except OSError:  # an attempt to send reports it, and pauses only this truck
        return True


def _planned_ms(movement: Mapping[str, Any]) -> int:
    return int(movement["planned"]["time_ms"])


def _ended_ms(movement: Mapping[str, Any], truck: str) -> int | None:
    """When the journey of a truck on a movement ended: the goods may have gone on with another."""
    if movement["truck"] == truck:
        return cast(int | None, movement["journey_ended_ms"])
    return next((each["until_ms"] for each in movement["former_trucks"] if each["truck"] == truck), None)

"""Runs the bridge of a fleet: one thread listens to the broker, one loop signs and sends.

Promises: `run` ends when it is told to. Everything that was not sent is on the disk, and the next run continues there.
"""

from __future__ import annotations

import asyncio
import random
import sqlite3
import time
from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from itertools import pairwise
from typing import Any, Final, cast

from comity.api.bridge.counters import Counts
from comity.api.bridge.fleet import Fleet, Signing
from comity.api.bridge.truck import Journey
from comity.api.client.exchange import ClientError
from comity.api.client.http import AsyncClient
from comity.api.client.onboard import NOBODY_THERE, OnboardDevice
from comity.contracts.escort.record import SENT_BACK
from comity.contracts.escort.v1_2.late_reports import UNDER_WAY
from comity.contracts.kernel.outcome import Outcome
from comity.ledger.keys.token import KeyUnavailable

LOOK_S: Final = 0.25
SENDERS: Final = 32
PAUSE_FIRST_S: Final = 1.0
PAUSE_MAX_S: Final = 60.0
# So often the gateway is asked which movement a truck is on that does not say so itself.
ASK_EVERY_S: Final = 30.0
# A truck that was sent back reports its way home.
_REPORTING: Final = (*UNDER_WAY, SENT_BACK)
_NOT_NOW: Final = (OSError, sqlite3.Error)
_JOURNEY_IS_OVER: Final = (Outcome.REPORT_AFTER_JOURNEY.fact, Outcome.REPORT_TOO_LATE.fact)


class Sending:
    """Sends what devices have signed: of each truck in order, of many trucks at once, later where nobody answers."""

    def __init__(
        self,
        devices: Mapping[str, OnboardDevice],
        links: Mapping[str, Any],
        counts: Counts,
        is_over: Callable[[str, str], None] = lambda truck, movement: None,
    ) -> None:
        """`is_over`: is told of the truck and the movement whose journey has ended, as the ledger says."""
        self._is_over = is_over
        self._devices = devices
        self._links = links
        self._counts = counts
        self._tasks: dict[str, asyncio.Task[None]] = {}
        self._pause_s: dict[str, float] = {}
        self._next_s: dict[str, float] = {}
        self._all_wait_until_s = 0.0
        # Those that have something to send. Asking each device means looking at its folder.
        self._with_work = {name for name, device in devices.items() if device.waiting}

    @property
    def waiting(self) -> int:
        """Statements and batches that are signed and not final yet."""
        return sum(device.waiting for device in self._devices.values())

    def begin(self, signed: Collection[str] = ()) -> None:
        """Start with every truck that has something to send, as far as there are senders. `signed`: those that have
        more since the last call."""
        self._with_work.update(signed)
        now_s = time.monotonic()
        if now_s < self._all_wait_until_s:
            return
        # The one that has waited longest first.
        for name in sorted(self._with_work, key=lambda each: self._next_s.get(each, 0.0)):
            if len(self._tasks) >= SENDERS or self._next_s.get(name, 0.0) > now_s:
                return
            if name not in self._tasks:
                self._with_work.discard(name)
                self._tasks[name] = asyncio.create_task(self._send(name))

    async def _send(self, name: str) -> None:
        try:
            sent = await self._devices[name].send_async(self._links[name])
        except Exception as error:  # whatever is wrong with one truck's files holds up no other
            self._counts.unusable("faults", f"{name}: nothing is sent: {type(error).__name__}: {error}; trying again")
            sent = None
        finally:
            self._tasks.pop(name, None)
            if self._devices[name].waiting:
                self._with_work.add(name)
        now_s = time.monotonic()
        if sent is None or sent.last_error is not None:
            pause_s = min(PAUSE_MAX_S, self._pause_s.get(name, PAUSE_FIRST_S / 2) * 2)
            self._pause_s[name] = pause_s
            self._next_s[name] = now_s + pause_s * random.uniform(0.5, 1.0)
            if sent is not None and isinstance(sent.last_error, NOBODY_THERE):
                self._all_wait_until_s = now_s + PAUSE_FIRST_S
        else:
            self._pause_s.pop(name, None)
            self._next_s[name] = now_s
        if sent is None:
            return
        self._counts.add("final", sent.final)
        self._counts.add("refused", sent.refused)
        for refusal in sent.refusals:
            if refusal.statement is not None and getattr(refusal.error, "outcome", "") in _JOURNEY_IS_OVER:
                with suppress(*_NOT_NOW):  # it is told so again with the next batch
                    self._is_over(name, refusal.statement.sub)
            what = "a batch" if refusal.statement is None else f"{refusal.statement.kind} of {refusal.statement.sub}"
            self._counts.unusable("refusals", f"{name}: {what} was refused for good: {refusal.error}")
        if sent.last_error is not None:
            self._counts.unusable("put off", f"not sent yet: {sent.last_error}")

    async def end(self) -> None:
        tasks = list(self._tasks.values())
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


class Bridge:
    """`batch_s`: so many seconds of a truck's track are one statement."""

    def __init__(
        self, fleet: Fleet, signing: Signing, sending: Sending, links: Mapping[str, AsyncClient], *, batch_s: float
    ) -> None:
        self._fleet = fleet
        self._signing = signing
        self._sending = sending
        self._links = links
        self._batch_s = batch_s
        # Spread over the time of a batch, so that not all trucks sign at once.
        now_s = time.monotonic()
        self._close_at_s = {
            name: now_s + batch_s * (number + 1) / len(links) for number, name in enumerate(sorted(links))
        }
        self._asked_s: dict[str, float] = {}
        self._nameless: set[str] = set()
        self._asking: asyncio.Task[None] | None = None

    async def run(self, stop: asyncio.Event, each_round: Callable[[], None] = lambda: None) -> None:
        """Until told to stop: then what came is signed, and what is signed waits on the disk for the next time."""
        while not stop.is_set():
            self._round()
            each_round()
            with suppress(TimeoutError):
                await asyncio.wait_for(stop.wait(), LOOK_S)
        if self._asking is not None:
            self._asking.cancel()
        await self._sending.end()

    def _round(self) -> None:
        now_s = time.monotonic()
        due = {name for name, at_s in self._close_at_s.items() if at_s <= now_s}
        self._close_at_s.update(dict.fromkeys(due, now_s + self._batch_s))
        signed: set[str] = set()
        try:
            signed = self._signing.sign(due)
        except _NOT_NOW as error:
            self._fleet.counts.unusable("disk", f"nothing is signed: {error}; trying again")
        self._sending.begin(signed)
        self._nameless |= self._fleet.nameless()
        if self._nameless and (self._asking is None or self._asking.done()):
            self._asking = asyncio.create_task(self._ask(now_s))

    async def _ask(self, now_s: float) -> None:
        """Which movement a truck is on, where its reports do not say it."""
        for name in sorted(self._nameless):
            if now_s - self._asked_s.get(name, -ASK_EVERY_S) < ASK_EVERY_S:
                continue
            self._asked_s[name] = now_s
            self._nameless.discard(name)
            asked_ms = time.time_ns() // 1_000_000
            try:
                movements = [each async for each in self._links[name].trying_once().movements()]
                now = [each for each in movements if each["state"] in _REPORTING and each["truck"] == name]
                ended = tuple(
                    Journey(each["mrn"], _planned_ms(each), until_ms)
                    for each in movements
                    if (until_ms := _ended_ms(each, name))
                )
                # The newest: of those before it, nobody has entered that the truck arrived.
                now.sort(key=_planned_ms)
                found, since_ms = (now[-1]["mrn"], _planned_ms(now[-1])) if now else ("", 0)
                ended += tuple(
                    Journey(each["mrn"], _planned_ms(each), _planned_ms(after)) for each, after in pairwise(now)
                )
                # It may have kept much for this answer.
                await asyncio.to_thread(self._fleet.assign, name, found, since_ms, ended, asked_ms=asked_ms)
            except (ClientError, KeyUnavailable) as error:
                self._nameless.add(name)  # what is kept for the answer waits for it
                self._fleet.counts.unusable("put off", f"which movement a truck is on is not known: {error}")
                if isinstance(error, NOBODY_THERE):
                    return
            except _NOT_NOW:
                self._nameless.add(name)
                return


def _planned_ms(movement: Mapping[str, Any]) -> int:
    return int(movement["planned"]["time_ms"])


def _ended_ms(movement: Mapping[str, Any], truck: str) -> int | None:
    """When the journey of a truck on a movement ended: the goods may have gone on with another."""
    if movement["truck"] == truck:
        return cast(int | None, movement["journey_ended_ms"])
    return next((each["until_ms"] for each in movement["former_trucks"] if each["truck"] == truck), None)

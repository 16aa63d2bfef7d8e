"""The demo's signing devices, each with its own key and disk.

A device signs when something happens, even if no server is reachable. It sends its statements about one subject in
order, keeps each until it is final, and never signs the same fact twice.

`OnboardDevice` does that work, as on a real device. This module adds retry timing, waiting for results, and
reporting.
"""

import asyncio
import random
import time
from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path
from typing import Final

from comity._api.runtime.backoff import Backoff
from comity._contracts.escort.telemetry import Fix
from comity._ledger.algorithms import PrivateKey
from comity._ledger.cbor import Encodable
from comity._ledger.statement import Statement, parse_statement
from comity._nodes.demo.delivery import PermanentFailure, Receipt, StatementDelivery, StatementSender, TemporaryFailure
from comity.client import ClientError, OnboardDevice, RejectedStatement

RETRY_FIRST_S: Final = 0.25
RETRY_MAX_S: Final = 3.0
BATCHES: Final = "batches"  # the key of the batch sender among the senders of subjects

# Uploads an attachment to an authority's gateway, as a participant.
LeaveAttachment = Callable[[str, str, bytes], Awaitable[bool]]


class DeliveryLog:
    """The delivery records of every statement that the run signed, by id, in signing order."""

    def __init__(self) -> None:
        self.deliveries: dict[bytes, StatementDelivery] = {}
        self.final = 0
        self.resent = 0
        self.failure: Exception | None = None

    @property
    def signed(self) -> int:
        return len(self.deliveries)

    @property
    def rejected(self) -> int:
        return sum(delivery.turned_away is not None for delivery in self.deliveries.values())


class DeliveryDeferred(ClientError):
    """A temporary failure: resend the same bytes later."""

    def __init__(self, reason: TemporaryFailure) -> None:
        super().__init__(str(reason))
        self.reason = reason


class _GatewayConnection:
    """A device's connection to the gateway of its current side. It records each attempt."""

    def __init__(self, device: Device) -> None:
        self._device = device

    async def submit(self, raw: bytes, *, wait: str = "committed") -> Receipt:
        return await self._device.deliver(parse_statement(raw))

    async def put_attachment(self, media_type: str, data: bytes) -> bool:
        return await self._device.leave(media_type, data)


class Device:
    """One participant's signing device. It uses the gateway of `authority`, the side where it currently is."""

    # A truck that has waited this long for responses reports its position again.
    still_here_s: Final = 1.0

    def __init__(
        self,
        participant: str,
        key: PrivateKey,
        authority: str,
        offices: Mapping[str, StatementSender],
        directory: Path,
        records: DeliveryLog,
        rng: random.Random,
        leave_attachment: LeaveAttachment | None = None,
        genesis_sha256: bytes | None = None,
    ) -> None:
        self.participant = participant
        self.authority = authority
        self._key = key
        self._offices = offices
        self._directory = directory
        self._records = records
        self._rng = rng
        self._leave_attachment = leave_attachment
        self._genesis_sha256 = genesis_sha256
        self.clock_ahead_s = 0  # of the time, while it signs
        self._onboard = self._switched_on()
        self._link = _GatewayConnection(self)
        self._last_fix_ms = 0
        self._senders: dict[str, asyncio.Task[None]] = {}
        self._waiters: dict[bytes, asyncio.Future[StatementDelivery]] = {}

    def _switched_on(self) -> OnboardDevice:
        return OnboardDevice(
            self.participant, self._key, self._directory, clock_s=self._clock_s, genesis_sha256=self._genesis_sha256
        )

    def _clock_s(self) -> int:
        return int(time.time()) + self.clock_ahead_s

    @property
    def waiting(self) -> int:
        """The number of pending statements and batches."""
        return self._onboard.waiting

    @property
    def fixes(self) -> int:
        """The number of recorded positions that are not signed yet."""
        return self._onboard.fixes

    def sign(self, kind: str, subject: str, payload: Mapping[str, Encodable]) -> StatementDelivery:
        """Sign a statement, store it on disk, and start sending it."""
        return self._signed(self._onboard.sign(kind, subject, {name: payload[name] for name in payload}))

    def record(self, subject: str, latitude_udeg: int, longitude_udeg: int, speed_mm_s: int) -> None:
        """Add the current position to a movement's track on disk."""
        self._last_fix_ms = max(time.time_ns() // 1_000_000, self._last_fix_ms + 1)
        self._onboard.record(subject, Fix(self._last_fix_ms, latitude_udeg, longitude_udeg, speed_mm_s))
        self._onboard.flush()

    def close_batch(self) -> StatementDelivery | None:
        """Sign the track as one batch and start sending both. Return None if the track is empty."""
        statement = self._onboard.close_batch()
        if statement is None:
            return None
        self._begin(BATCHES, self._send_batches)
        return self._signed(statement)

    def _signed(self, statement: Statement) -> StatementDelivery:
        delivery = StatementDelivery(statement, self.authority, time.monotonic())
        self._records.deliveries[statement.id] = delivery
        self._send_about(statement.sub)
        return delivery

    async def until_final(self, delivery: StatementDelivery) -> StatementDelivery:
        """Wait until the statement is final. Raises if it failed permanently."""
        if delivery.turned_away is not None:
            raise delivery.turned_away
        if delivery.final:
            return delivery
        waiter = self._waiters.get(delivery.statement.id)
        if waiter is None:
            waiter = asyncio.get_running_loop().create_future()
            self._waiters[delivery.statement.id] = waiter
        return await asyncio.shield(waiter)

    async def send_again(self, delivery: StatementDelivery) -> Receipt:
        """Resend a final statement, as a device does when the response was lost."""
        while True:
            try:
                return await self._offices[self.authority].deliver(delivery.statement, delivery.leaving)
            except TemporaryFailure as put_off:
                await asyncio.sleep(min(RETRY_MAX_S, put_off.retry_after_s + RETRY_FIRST_S))

    async def until_idle(self) -> None:
        """Wait until every statement is final or has failed permanently, and every batch is uploaded."""
        while senders := list(self._senders.values()):
            await asyncio.wait(senders)
        if self._records.failure is not None:
            raise self._records.failure

    def lose_power(self) -> int:
        """Simulate a power cut by reloading from disk. Return the number of pending items."""
        self._stop_sending()
        self._onboard.close()
        self._onboard = self._switched_on()
        for subject in self._onboard.subjects():
            self._send_about(subject)
        if self._onboard.batches_waiting:
            self._begin(BATCHES, self._send_batches)
        return self._onboard.waiting

    def close(self) -> None:
        self._stop_sending()
        self._onboard.close()

    def _stop_sending(self) -> None:
        for sender in self._senders.values():
            sender.cancel()
        self._senders.clear()

    def _send_about(self, subject: str) -> None:
        self._begin(subject, lambda: self._send_all(subject))

    def _begin(self, name: str, send: Callable[[], Awaitable[None]]) -> None:
        """Ensure one sender per subject, so that its statements stay in order."""
        if name not in self._senders:
            self._senders[name] = asyncio.get_running_loop().create_task(self._sending(name, send))

    async def _sending(self, name: str, send: Callable[[], Awaitable[None]]) -> None:
        try:
            await send()
        except Exception as error:
            # Report the failure: a device that stopped sending would otherwise seem to wait for ever.
            self._records.failure = error
            for waiter in self._waiters.values():
                if not waiter.done():
                    waiter.set_exception(error)
        del self._senders[name]

    async def _send_all(self, subject: str) -> None:
        backoff = Backoff(RETRY_FIRST_S, RETRY_MAX_S)
        while subject in self._onboard.subjects():
            sent = await self._onboard.send_about_async(subject, self._link)
            if sent.final or sent.refused:
                backoff.reset()
            if sent.last_error is not None:
                await self._pause(sent.last_error, backoff.next_s())

    async def _send_batches(self) -> None:
        backoff = Backoff(RETRY_FIRST_S, RETRY_MAX_S)
        while self._onboard.batches_waiting:
            sent = await self._onboard.send_batches_async(self._link)
            if sent.last_error is not None:
                await self._pause(sent.last_error, backoff.next_s())

    async def _pause(self, error: ClientError, pause_s: float) -> None:
        """Sleep before a retry.

        Jitter is added to the gateway's requested delay, so that devices that were cut off together do not return
        together.
        """
        asked_s = error.reason.retry_after_s if isinstance(error, DeliveryDeferred) else pause_s
        await asyncio.sleep(min(RETRY_MAX_S, asked_s) + self._rng.uniform(0.0, pause_s))

    # ---- the link

    async def deliver(self, statement: Statement) -> Receipt:
        """Make one attempt to deliver a statement. Any error but a temporary failure or a rejection ends the sender."""
        delivery = self._records.deliveries[statement.id]
        delivery.authority = self.authority
        self._records.resent += delivery.attempts > 0
        try:
            delivery.receipt = await self._offices[self.authority].deliver(statement, delivery.leaving)
        except TemporaryFailure as put_off:
            delivery.put_off.append(put_off)
            raise DeliveryDeferred(put_off) from put_off
        except PermanentFailure as no:
            delivery.turned_away = no
            self._answer(delivery)
            raise RejectedStatement("rejected", {"outcome": no.outcome, "detail": str(no)}) from no
        except ClientError as error:
            raise RuntimeError(f"{statement.kind} of {statement.sub}: {error}") from error
        delivery.final_at_s = time.monotonic()
        self._records.final += 1
        self._answer(delivery)
        return delivery.receipt

    async def leave(self, media_type: str, data: bytes) -> bool:
        """Upload an attachment to the gateway of the device's current side. Raises ClientError."""
        if self._leave_attachment is None:
            raise RuntimeError(f"{self.participant} has a batch, but no gateway to upload it to")
        return await self._leave_attachment(self.authority, media_type, data)

    def _answer(self, delivery: StatementDelivery) -> None:
        waiter = self._waiters.pop(delivery.statement.id, None)
        if waiter is None or waiter.done():
            return
        if delivery.turned_away is not None:
            waiter.set_exception(delivery.turned_away)
        else:
            waiter.set_result(delivery)

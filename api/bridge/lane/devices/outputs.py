"""Drives a lane's barriers, sign and trigger, and tells the officers when their commands go wrong."""

import asyncio
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Final

from comity._api.bridge.drivers.barrier import Barrier
from comity._api.bridge.drivers.command_errors import AnswerLost, BarrierFailed, LoginRefused
from comity._api.bridge.drivers.http_device import Sign
from comity._api.bridge.health import DEVICE_FAULT, DeviceHealth
from comity._api.bridge.lane.core.instruction import Instruction

LOGIN_PAUSE_S: Final = 600.0
_LOST_ALERT_S: Final = 3600.0
_SIGN_POLL_S, _SIGN_RETRY_S = 0.1, 1.0
# A sign that has lost its power has forgotten its state.
_SIGN_REFRESH_S: Final = 30.0
# Any state but `wait` is repeated more often, so that a sign can notice a lane that has died.
_SIGN_KEEP_ALIVE_S: Final = 2.0
_SIGN_LAST_COMMAND_S: Final = 2.0


class SupervisedBarrier:
    """Keeps the lane, which retries a failed opening, from repeating a refused login or an unanswered command."""

    def __init__(
        self,
        barrier: Barrier,
        health: DeviceHealth,
        warn: Callable[[str], None],
        clock_s: Callable[[], float] = time.monotonic,
        name: str = "barrier",
    ) -> None:
        self._name = name
        self._barrier, self._health, self._log, self._clock_s = barrier, health, warn, clock_s
        self._refusal, self._paused_until_s = "", 0.0

    async def open(self) -> None:
        if self._clock_s() < self._paused_until_s:
            raise BarrierFailed(self._refusal)
        try:
            await self._barrier.open()
        except LoginRefused as error:
            self._refusal, self._paused_until_s = str(error), self._clock_s() + LOGIN_PAUSE_S
            self._health.fault(self._name, DEVICE_FAULT, self._refusal, lasts_s=LOGIN_PAUSE_S)
            raise
        except AnswerLost as error:
            text = f"{error}; the command is not repeated, so look at the barrier if that truck still waits"
            self._health.fault(self._name, DEVICE_FAULT, text, lasts_s=_LOST_ALERT_S)
            self._log(text)
            raise
        except BarrierFailed as error:
            if self._name != "barrier":  # the lane reports that one together with its truck
                self._health.fault(self._name, DEVICE_FAULT, str(error))
            raise
        else:
            self._health.recovered(self._name)


async def drive_sign(
    sign: Sign, instruction: Callable[[], Instruction], health: DeviceHealth, warn: Callable[[str], None]
) -> None:
    """Keep the sign up to date until cancelled, and then leave it at `wait`."""
    try:
        await _update_sign(sign, instruction, health, warn)
    finally:
        with suppress(BarrierFailed, TimeoutError):
            await asyncio.wait_for(sign.wait.send(), _SIGN_LAST_COMMAND_S)


async def _update_sign(
    sign: Sign, instruction: Callable[[], Instruction], health: DeviceHealth, warn: Callable[[str], None]
) -> None:
    """Its commands set a state, so they are safe to repeat."""
    shown, refresh_s = None, 0.0
    while True:
        wanted, pause_s = getattr(sign, instruction().action), _SIGN_POLL_S
        if wanted is not shown or time.monotonic() >= refresh_s:
            try:
                await wanted.send()
                shown, refresh_s = (
                    wanted,
                    time.monotonic() + (_SIGN_REFRESH_S if wanted is sign.wait else _SIGN_KEEP_ALIVE_S),
                )
                health.recovered("sign")
            except BarrierFailed as error:
                if not health.is_faulty("sign"):
                    warn(f"the sign does not work: {error}")
                lasts_s = LOGIN_PAUSE_S if isinstance(error, LoginRefused) else None
                health.fault("sign", DEVICE_FAULT, str(error), lasts_s=lasts_s)
                shown, pause_s = None, lasts_s or _SIGN_RETRY_S
        await asyncio.sleep(pause_s)


async def drive_trigger(trigger: Barrier, wanted: asyncio.Event, health: DeviceHealth) -> None:
    """Make the readers read again whenever an officer asks for it, until cancelled."""
    while True:
        await wanted.wait()
        wanted.clear()
        try:
            await trigger.open()
            health.recovered("trigger")
        except BarrierFailed as error:
            health.fault("trigger", DEVICE_FAULT, str(error), lasts_s=_LOST_ALERT_S)

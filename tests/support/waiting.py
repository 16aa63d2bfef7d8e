"""How tests wait: one deadline for whatever must happen, one setting that scales it, and polling."""

import asyncio
import inspect
import math
import os
import time


def _time_scale():
    text = os.environ.get("COMITY_TEST_TIME_SCALE") or "1"
    try:
        scale = float(text)
    except ValueError:
        scale = math.nan
    if not 0 < scale < math.inf:
        raise ValueError(f"COMITY_TEST_TIME_SCALE: expected a positive number, got {text!r}")
    return scale


TIME_SCALE = _time_scale()
# The deadline for anything that must happen. Only a failing test waits this long, so it can be generous.
PATIENCE_S = 180 * TIME_SCALE
PATIENCE_MS = round(PATIENCE_S * 1000)
# Polling starts quickly and slows down, so that a short wait stays short and a long one leaves the processor free.
_FIRST_PAUSE_S = 0.001
_LONGEST_PAUSE_S = 0.1


def scaled(seconds):
    """Scale a deadline that cannot be `PATIENCE_S`, such as that of a long build."""
    return seconds * TIME_SCALE


def _pauses(timeout_s):
    """Yield the pause to make after each attempt. The last attempt begins after the deadline, even after a stall."""
    began_s = time.monotonic()
    while (waited_s := time.monotonic() - began_s) < timeout_s:
        yield min(max(waited_s / 5, _FIRST_PAUSE_S), _LONGEST_PAUSE_S)
    yield 0


def _gave_up(condition, what, timeout_s, last):
    what = (what() if callable(what) else what) or getattr(condition, "__qualname__", condition)
    return TimeoutError(f"waited {timeout_s:g} s for {what}; the last result was {last!r}")


def wait_until(condition, what="", *, timeout_s=PATIENCE_S, retry_on=()):
    """Call `condition` until it returns a true value, and return that value.

    An exception of a class in `retry_on` counts as a false value. `what` describes the condition in the
    `TimeoutError`. If it is a function, it is called only then, so that it can quote a log.
    """
    last = None
    for pause_s in _pauses(timeout_s):
        try:
            if last := condition():
                return last
        except retry_on as error:
            last = error
        time.sleep(pause_s)
    raise _gave_up(condition, what, timeout_s, last)


async def until(condition, what="", *, timeout_s=PATIENCE_S, retry_on=()):
    """Do as `wait_until` without blocking the event loop. `condition` may return an awaitable."""
    last = None
    for pause_s in _pauses(timeout_s):
        try:
            last = condition()
            if inspect.isawaitable(last):
                last = await last
            if last:
                return last
        except retry_on as error:
            last = error
        await asyncio.sleep(pause_s)
    raise _gave_up(condition, what, timeout_s, last)

"""A clock for the running event loop that stands still until the test advances it.

Whatever measures time with the loop follows this clock: `loop.time`, `call_later`, `asyncio.timeout`, `wait_for`, and
through them httpx and uvicorn. So do the deadlines of unary gRPC calls. A time-out therefore never fires because the
machine is slow or the process was stopped.

`asyncio.sleep` is a pause and not a time-out. It ends when its time has passed on this clock or in reality, so that
health checks, retries and polling continue while the clock stands still. The `time` module is left alone.
"""

import asyncio
import inspect
import math
import sched
from contextlib import ExitStack
from functools import partial
from unittest.mock import patch

import grpc.aio

from tests.support.waiting import PATIENCE_S

# How long nothing must happen before the loop is at rest. It leaves the processor to the threads of gRPC.
_QUIET_S = 0.001


class Clock:
    """Controls the time of the running loop inside a `with` block. The loop must be asyncio's own, not uvloop.

    The deadlines that guard against a hang stand still too. So after `limit_s` of real time the clock runs by itself
    until everything has timed out, and the block fails.
    """

    def __init__(self, limit_s=2 * PATIENCE_S):
        self._loop = asyncio.get_running_loop()
        self._now_s = float(math.ceil(self._loop.time()))
        self._real_timers = sched.scheduler()
        self._real_timers.enter(limit_s, 0, self._give_up)
        self._has_given_up = False
        # gRPC calls and jobs in threads, whose progress the loop cannot see.
        self._pending = set()
        self._at_rest = asyncio.Event()
        self._awaiting_rest = 0
        self._patches = ExitStack()

    def time(self):
        return self._now_s

    def advance(self, seconds):
        """Move the clock at once. Timers that have become due fire when the caller next awaits."""
        self._now_s += seconds

    async def rest(self):
        """Wait until every task waits, no socket is ready, and no unary gRPC call or job in a thread is unfinished.

        Messages of gRPC streams and the work of other processes may still be on their way.
        """
        self._at_rest.clear()
        self._awaiting_rest += 1
        try:
            await self._at_rest.wait()
        finally:
            self._awaiting_rest -= 1

    async def advance_until(self, goal, *, step_s=0.1):
        """Advance by a step whenever the loop is at rest, until `goal` is reached, and return its result.

        `goal` is an awaitable, or a function that is called until it returns a true value.
        """
        if inspect.isawaitable(goal):
            task = asyncio.ensure_future(goal)
            stepping = asyncio.create_task(self.advance_until(task.done, step_s=step_s))
            try:
                return await task
            finally:
                stepping.cancel()
        while True:
            await self.rest()
            if result := goal():
                return result
            if self._has_given_up:
                raise TimeoutError(f"advancing the clock did not satisfy {goal}")
            self.advance(step_s)

    def __enter__(self):
        loop, interceptors = self._loop, [_DeadlinesOnLoop(self._pending)]
        for owner, name, replacement in (
            (loop, "time", self.time),
            (loop, "call_later", partial(self._call_later, loop.call_later)),
            (loop, "run_in_executor", partial(self._run_in_executor, loop.run_in_executor)),
            (loop._selector, "select", partial(self._select, loop._selector.select)),
            (grpc.aio, "insecure_channel", partial(grpc.aio.insecure_channel, interceptors=interceptors)),
            (grpc.aio, "secure_channel", partial(grpc.aio.secure_channel, interceptors=interceptors)),
        ):
            self._patches.enter_context(patch.object(owner, name, replacement))
        return self

    def __exit__(self, *_):
        self._patches.close()
        assert not self._has_given_up, "the test hung: it may wait for a time-out without advancing the clock"

    def _give_up(self):
        self._has_given_up = True
        self._pending.clear()
        self._loop.call_soon(self.advance, PATIENCE_S)
        self._real_timers.enter(0.1, 0, self._give_up)

    def _call_later(self, call_later, delay_s, callback, *arguments, **options):
        timer = call_later(delay_s, callback, *arguments, **options)
        if callback is asyncio.futures._set_result_unless_cancelled:  # the timer of `asyncio.sleep`
            self._real_timers.enter(delay_s, 0, _end_sleep, (timer, *arguments))
        return timer

    def _run_in_executor(self, run_in_executor, *arguments):
        job = run_in_executor(*arguments)
        self._pending.add(job)
        job.add_done_callback(self._pending.discard)
        return job

    def _select(self, select, timeout_s):
        """Wait for sockets. The loop passes 0 if it has work to do; any other time-out is one on the stopped clock."""
        next_timer_s = self._real_timers.run(blocking=False)
        if timeout_s == 0 or self._loop._ready:
            return select(0)
        if self._pending or not self._awaiting_rest:
            return select(next_timer_s)
        events = select(_QUIET_S)
        if not events:
            self._at_rest.set()
        return events


def _end_sleep(timer, future, result):
    timer.cancel()
    if not future.done():
        future.set_result(result)


class _DeadlinesOnLoop(grpc.aio.UnaryUnaryClientInterceptor):
    """Moves a call's deadline from gRPC's own timers to the loop's, and keeps the set of unfinished calls."""

    def __init__(self, pending):
        self._pending = pending

    async def intercept_unary_unary(self, continuation, details, request):
        call = await continuation(details._replace(timeout=None), request)
        self._pending.add(call)
        try:
            async with asyncio.timeout(details.timeout):
                await call
        except TimeoutError:
            nothing = grpc.aio.Metadata()
            raise grpc.aio.AioRpcError(
                grpc.StatusCode.DEADLINE_EXCEEDED, nothing, nothing, "Deadline Exceeded"
            ) from None
        finally:
            self._pending.discard(call)
        return call

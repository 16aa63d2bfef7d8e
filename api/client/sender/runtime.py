"""Lets the sender be written once, as coroutines, for both kinds of client.

With a blocking client nothing ever suspends, so `run_blocking` runs such a coroutine without an event loop.
"""

import contextvars
import errno
import inspect
import itertools
import math
import threading
import time
from collections.abc import Callable, Coroutine
from concurrent.futures import Future, wait
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any

from comity._api.client.errors import Unreachable

if TYPE_CHECKING:
    import asyncio

type Job[T] = Callable[[], Coroutine[Any, Any, T]]
Runner = Callable[[Coroutine[Any, Any, Any]], Any]
_deadline_s = contextvars.ContextVar("deadline_s", default=math.inf)


class TimedOut(Unreachable):
    """An attempt was given up at its deadline."""


def _start_daemon(target: Callable[[], object], name: str) -> None:
    threading.Thread(target=target, name=name, daemon=True).start()


def check_deadline() -> None:
    """End the request of a thread that `Runtime.within` no longer waits for."""
    if time.monotonic() > _deadline_s.get():
        raise TimedOut("the answer was not complete in time")


async def resolved(value: Any) -> Any:
    """Return the result of a call on a blocking or an asyncio client."""
    return await value if inspect.isawaitable(value) else value


def run_blocking[T](coroutine: Coroutine[Any, Any, T]) -> T:
    try:
        coroutine.send(None)
    except StopIteration as done:
        result: T = done.value
        return result
    coroutine.close()
    raise TypeError("expected a blocking client, got one for asyncio")


class Runtime:
    """Runs jobs in threads. `version` changes with each notification, so that none is missed before a wait.

    A signal handler runs in the main thread, wherever that is. So that thread holds no lock that a handler could need.
    """

    def __init__(self) -> None:
        self.version = 0
        self._versions = itertools.count(1)
        self._waiters: set[threading.Lock] = set()

    @staticmethod
    def shielded[T](call: Callable[[], T], limit_s: float = math.inf) -> T:
        """Make a call that takes locks, in a thread that no signal handler interrupts.

        The main thread raises TimeoutError after `limit_s`, and the call goes on without it.
        """
        if threading.current_thread() is not threading.main_thread():
            return call()
        results: list[T] = []
        errors: list[BaseException] = []
        done = threading.Lock()
        done.acquire()

        def run() -> None:
            try:
                results.append(call())
            except BaseException as error:
                errors.append(error)
            finally:
                done.release()

        try:
            _start_daemon(run, "comity outbox")
        except RuntimeError:  # the interpreter is ending
            return call()
        if not done.acquire(timeout=min(limit_s, threading.TIMEOUT_MAX)):
            raise TimeoutError(errno.ETIMEDOUT, "the outbox does not respond; what it was given may still be stored")
        if errors:
            raise errors.pop()
        return results[0]

    @staticmethod
    def run[T](coroutine: Coroutine[Any, Any, T]) -> T:
        return run_blocking(coroutine)

    @staticmethod
    def blocking[T](work: Callable[[Runner], T]) -> T:
        """Run blocking code. It gets a function with which to wait for a coroutine of the sender."""
        return work(run_blocking)

    def now_s(self) -> float:
        return time.monotonic()

    def spawn(self, job: Job[None], ended: Callable[[], None]) -> None:
        def run() -> None:
            try:
                run_blocking(job())
            finally:
                ended()

        _start_daemon(run, "comity sender")

    def notify(self) -> None:
        self.version = next(self._versions)
        for waiter in self._waiters.copy():
            with suppress(RuntimeError):  # another thread has just woken it
                waiter.release()

    async def wait(self, version: int, limit_s: float) -> None:
        waiter = threading.Lock()
        waiter.acquire()
        self._waiters.add(waiter)
        try:
            if self.version == version:
                waiter.acquire(timeout=max(0.0, limit_s))
        finally:
            self._waiters.discard(waiter)

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)  # noqa: ASYNC251 (there is no event loop)

    async def within(self, limit_s: float, call: Callable[[], Any]) -> Any:
        """Limit a whole call. httpx limits only each read, and a name look-up not at all, so this needs a thread."""
        future: Future[Any] = Future()

        def run() -> None:
            _deadline_s.set(time.monotonic() + limit_s)
            try:
                future.set_result(run_blocking(resolved(call())))
            except BaseException as error:
                future.set_exception(error)

        _start_daemon(partial(contextvars.copy_context().run, run), "comity request")
        if not wait([future], limit_s).done:
            raise TimedOut(f"no answer within {limit_s:.3g} s")
        return future.result()

    async def stop(self) -> None:
        self.notify()


class AsyncRuntime:
    """Does the same with tasks of the running event loop."""

    def __init__(self) -> None:

        self.version = 0
        self._waiters: set[asyncio.Future[None]] = set()
        self._tasks: set[asyncio.Task[None]] = set()

    @staticmethod
    def shielded[T](call: Callable[[], T], limit_s: float = math.inf) -> T:
        """Make the call here: an event loop runs its signal handlers between its other callbacks."""
        return call()

    @staticmethod
    async def run[T](coroutine: Coroutine[Any, Any, T]) -> T:
        return await coroutine

    @staticmethod
    async def blocking[T](work: Callable[[Runner], T]) -> T:
        """Run it in a thread of its own. In the default executor, it would hold up the name look-ups that it needs."""
        import asyncio

        loop = asyncio.get_running_loop()
        outcome: Future[T] = Future()
        request: Future[Any] = Future()
        is_awaited = True

        def run(coroutine: Coroutine[Any, Any, Any]) -> Any:
            nonlocal request
            if not is_awaited:  # a thread cannot be cancelled, so it stops at its next request
                coroutine.close()
                raise TimedOut("the call was cancelled")
            request = asyncio.run_coroutine_threadsafe(coroutine, loop)
            return request.result()

        def finish() -> None:
            if not outcome.set_running_or_notify_cancel():
                return
            try:
                outcome.set_result(work(run))
            except BaseException as error:
                outcome.set_exception(error)

        _start_daemon(partial(contextvars.copy_context().run, finish), "comity call")
        try:
            return await asyncio.wrap_future(outcome)
        finally:
            is_awaited = False
            request.cancel()

    def now_s(self) -> float:
        import asyncio

        return asyncio.get_running_loop().time()

    def spawn(self, job: Job[None], ended: Callable[[], None]) -> None:
        """Start a task. Raises RuntimeError outside an event loop."""
        import asyncio

        task = asyncio.get_running_loop().create_task(job(), name="comity sender")
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        task.add_done_callback(lambda _: ended())

    def notify(self) -> None:
        self.version += 1
        while self._waiters:
            self._waiters.pop().set_result(None)

    async def wait(self, version: int, limit_s: float) -> None:
        import asyncio

        if self.version != version or limit_s <= 0:
            await asyncio.sleep(0)
            return
        waiter = asyncio.get_running_loop().create_future()
        self._waiters.add(waiter)
        try:
            await asyncio.wait([waiter], timeout=limit_s)
        finally:
            self._waiters.discard(waiter)

    async def sleep(self, seconds: float) -> None:
        import asyncio

        await asyncio.sleep(seconds)

    async def within(self, limit_s: float, call: Callable[[], Any]) -> Any:
        import asyncio

        try:
            async with asyncio.timeout(limit_s):
                return await call()
        except TimeoutError as error:
            raise TimedOut(f"no answer within {limit_s:.3g} s") from error

    async def stop(self) -> None:
        import asyncio

        self.notify()
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

"""Open-loop HTTP load at a fixed rate: requests are sent on schedule, regardless of earlier responses.

Latency is measured from a request's *scheduled* time, so a stall in the network, a gateway or the load generator
shows in every request that it delays.
"""

import asyncio
import time
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from comity._nodes.config import Address
from tests.support.load.raw_http import Answer, HttpConnection

REQUEST_TIMEOUT_S = 30.0


@dataclass(frozen=True, slots=True)
class Request:
    address: Address
    method: str
    target: str
    body: bytes = b""
    headers: str = ""


@dataclass
class Latencies:
    """The results of a run. `milliseconds` and `outcomes` exclude the warm-up; `answered` includes it."""

    milliseconds: list[float] = field(default_factory=list)
    outcomes: Counter[str] = field(default_factory=Counter)
    answered: Counter[str] = field(default_factory=Counter)
    # When each of `milliseconds` ended, in Unix seconds.
    answered_s: list[float] = field(default_factory=list)

    def add(self, due_s: float) -> None:
        """What was due then, by `time.perf_counter`, is answered now."""
        self.milliseconds.append((time.perf_counter() - due_s) * 1e3)
        self.answered_s.append(time.time())


class _Pool:
    """Keep-alive connections to each gateway. A new one is opened only when all are busy."""

    def __init__(self) -> None:
        self._free: dict[Address, list[HttpConnection]] = {}

    async def request(self, request: Request) -> Answer:
        free = self._free.setdefault(request.address, [])
        connection = free.pop() if free else await HttpConnection.open(request.address.host, request.address.port)
        try:
            answer = await connection.request(request.method, request.target, request.body, request.headers)
        except BaseException:
            await connection.close()
            raise
        free.append(connection)
        return answer

    async def close(self) -> None:
        for connections in self._free.values():
            for connection in connections:
                await connection.close()


async def run_paced(
    requests: Sequence[Request], per_s: float, judge: Callable[[Answer], str], wanted: str, warm_up: int = 0
) -> Latencies:
    """Send the requests at `per_s`. Latencies are of those that `judge` calls `wanted`, after the warm-up."""
    result = Latencies()
    pool = _Pool()

    async def one(number: int, request: Request, due_s: float) -> None:
        try:
            answer = await asyncio.wait_for(pool.request(request), REQUEST_TIMEOUT_S)
            outcome = judge(answer)
        except (OSError, TimeoutError, ValueError, asyncio.IncompleteReadError) as error:
            outcome = f"failed: {type(error).__name__}"
        result.answered[outcome] += 1
        if number < warm_up:
            return
        result.outcomes[outcome] += 1
        if outcome == wanted:
            result.add(due_s)

    started = time.perf_counter() + 0.05
    try:
        async with asyncio.TaskGroup() as group:
            for number, request in enumerate(requests):
                due_s = started + number / per_s
                delay = due_s - time.perf_counter()
                if delay > 0:
                    await asyncio.sleep(delay)
                group.create_task(one(number, request, due_s))
    finally:
        await pool.close()
    return result

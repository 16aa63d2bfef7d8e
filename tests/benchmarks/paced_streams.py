"""Open-loop load at a fixed rate over the gateways' gRPC streams, like `paced` for HTTP.

Each message carries all statements that are due, as a device sends everything signed since its last message.
"""

import asyncio
import time
from collections import deque
from collections.abc import AsyncIterator, Sequence

from comity._api.proto import gateway_pb2
from comity._ledger.merkle import leaf_hash
from comity._nodes.config import Address
from tests.benchmarks.saturated import GATHER_S, converse
from tests.support.load.paced import Latencies

FINAL = "final"


class _Stream:
    """One Submit stream. `due` lists the statements' scheduled times, in order."""

    def __init__(self, due: Sequence[tuple[float, bytes]], warm_until_s: float, result: Latencies) -> None:
        self._due = deque(due)
        self._warm_until_s = warm_until_s
        self._result = result
        self._sent: dict[bytes, float] = {}

    async def requests(self) -> AsyncIterator[gateway_pb2.SubmitRequest]:
        while self._due:
            await asyncio.sleep(max(GATHER_S, self._due[0][0] - time.perf_counter()))
            batch = []
            while self._due and self._due[0][0] <= time.perf_counter():
                due_s, raw = self._due.popleft()
                self._sent[leaf_hash(raw)] = due_s
                batch.append(raw)
            if batch:
                yield gateway_pb2.SubmitRequest(statements=batch, wait=gateway_pb2.WAIT_FINAL)

    def take(self, reply: gateway_pb2.SubmitReply) -> bool:
        """Count the answers; True when nothing is left to be answered."""
        for status in reply.statuses:
            due_s = self._sent.pop(status.id, None)
            is_final = status.state == gateway_pb2.STATE_FINAL
            name = gateway_pb2.State.Name(status.state)
            outcome = FINAL if is_final else f"{name} {status.outcome or status.problem}".strip()
            self._result.answered[outcome] += 1
            if due_s is None or due_s < self._warm_until_s:
                continue
            self._result.outcomes[outcome] += 1
            if is_final:
                self._result.add(due_s)
        return not self._due and not self._sent


async def run_paced_streams(
    addresses: Sequence[Address], statements: Sequence[bytes], per_s: float, warm_up: int
) -> Latencies:
    """Send the statements at `per_s`, to the gateways in turn. Latencies are of those after the warm-up. Raises
    LoadFailed.
    """
    result = Latencies()
    started = time.perf_counter() + 0.05
    due = [(started + number / per_s, raw) for number, raw in enumerate(statements)]
    async with asyncio.TaskGroup() as group:
        for number, address in enumerate(addresses):
            stream = _Stream(due[number :: len(addresses)], started + warm_up / per_s, result)
            group.create_task(converse(address, stream, result.answered))
    return result

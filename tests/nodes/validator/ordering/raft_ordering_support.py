"""An in-process group of Raft ordering services, with a manual clock and fake disks."""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Iterator, Mapping
from functools import partial

from comity._consensus import (
    Config,
    Membership,
)
from comity._ledger.store.interface import MemoryStore, StoreUnavailable
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.metrics import Metrics
from comity._nodes.validator.ordering.raft_ordering import RaftOrdering
from comity._nodes.validator.ordering.raft_store import RaftStore
from tests.support.harnesses.memory_validators import HandClock
from tests.support.nodes.builders import make_ordering
from tests.support.waiting import PATIENCE_S, until

CLOCK = HandClock(1_795_000_000_000)


class CountingDisk(MemoryStore):
    """A fake disk that counts its contents and refuses writes when full."""

    def __init__(self) -> None:
        super().__init__()
        self.full = False
        # How often it still cannot be read, for want of a file descriptor.
        self.unreadable = 0

    def iterate(self, start: bytes, stop: bytes, reverse: bool = False) -> Iterator[tuple[bytes, bytes]]:
        if self.unreadable:
            self.unreadable -= 1
            raise StoreUnavailable("no file descriptor is left")
        return super().iterate(start, stop, reverse)

    def write(self, batch: Mapping[bytes, bytes | None], sync: bool = True) -> None:
        if self.full:
            raise StoreUnavailable("disk is full")
        super().write(batch, sync)


class OrderingGroup:
    """The ordering services of several validators, connected by direct calls."""

    def __init__(self, membership: Membership, disks: dict[str, CountingDisk], applied: int = 0) -> None:
        self.nodes: dict[str, RaftOrdering] = {}
        self.cut: set[str] = set()
        for name, disk in disks.items():
            self.nodes[name] = make_ordering(
                Config(id=name, seed=1, election_timeout_ticks=5, heartbeat_ticks=1, applied=applied),
                RaftStore(disk, node=name, network=bytes(32), membership=membership),
                tick_ms=5,
                send=partial(self._send, name),
                metrics=Metrics(name),
                clock=CLOCK,
            )

    def _send(self, sender: str, to: str, envelope: peer_pb2.Envelope) -> bool:
        if to not in self.nodes or {sender, to} & self.cut:
            return False
        asyncio.get_running_loop().call_soon(self.nodes[to].step, sender, envelope.raft)
        return True

    async def leader(self) -> RaftOrdering:
        await until(lambda: any(node.leading for node in self.nodes.values()))
        return next(node for node in self.nodes.values() if node.leading)


@contextlib.asynccontextmanager
async def group(
    membership: Membership, disks: dict[str, CountingDisk], applied: int = 0
) -> AsyncIterator[OrderingGroup]:
    made = OrderingGroup(membership, disks, applied)
    tasks = [asyncio.create_task(node.run()) for node in made.nodes.values()]
    try:
        yield made
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


async def taken(node: RaftOrdering, count: int, after: int = 0) -> list[bytes]:
    """Return the next payloads, skipping the entries that open a term."""
    payloads: list[bytes] = []
    async with asyncio.timeout(PATIENCE_S):
        while len(payloads) < count:
            for index, payload in await node.take(after):
                assert index == after + 1
                after = index
                if payload:
                    payloads.append(payload)
    return payloads

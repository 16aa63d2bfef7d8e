"""What a validator touches of the machine it runs on: clocks, chance, threads, the disk, the network.

Promises: nothing else in a running validator reads a clock, makes a thread, opens a store or a socket. `Environment` is
the real machine; the simulator hands in another one (FoundationDB's way of testing: the same program over a machine
that does what a seed says).

Does not promise anything of its own: every method is the plain call that the validator would make itself.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from concurrent.futures import Executor, ThreadPoolExecutor
from pathlib import Path
from typing import Protocol

from comity.ledger.store.interface import Store
from comity.ledger.store.leveldb import DISK_RESERVE_BYTES
from comity.nodes.clock import Clock, SystemClock
from comity.nodes.config import ValidatorConfig
from comity.nodes.data_files import Files
from comity.nodes.execution.signature_process import CheckingProcess
from comity.nodes.finality.witness_client import Answer, post
from comity.nodes.intake.service import ValidatorService, serve
from comity.nodes.proto import peer_pb2
from comity.nodes.protocol_versions import Announcement
from comity.nodes.storage.checksummed_stores import open_checksummed
from comity.nodes.transport._interface import Transport as Transport
from comity.nodes.transport.peers import MembershipExchange, PeerTransport, ServeFetch

# Free space that a snapshot on its way leaves alone: twice what the order, which has to go on meanwhile, asks for.
STAGING_RESERVE_BYTES = 2 * DISK_RESERVE_BYTES
# LevelDB merges tables from the fourth on. With this, an increment of 100,000 entries has three, and is never merged.
STAGING_BUFFER_BYTES = 24 * 1024 * 1024


class Server(Protocol):
    """What answers gateways: a `grpc.aio.Server` promises it."""

    async def stop(self, grace: float | None) -> None: ...


class Environment:
    """The machine as it is."""

    def __init__(self) -> None:
        self.clock: Clock = SystemClock()
        self.files = Files()

    def seed(self) -> int:
        """For what must differ between the nodes, and between two starts of one: election time-outs."""
        return time.time_ns()

    def open_store(self, path: Path) -> Store:
        """A store in which every record is checked. Raises StoreUnavailable, UnknownDurableState."""
        return open_checksummed(path)

    def open_staging(self, path: Path) -> Store:
        """As `open_store`, for what comes from others in any amount: it stops long before the order has no room."""
        return open_checksummed(path, disk_reserve_bytes=STAGING_RESERVE_BYTES, buffer_bytes=STAGING_BUFFER_BYTES)

    def executor(self, threads: int, name: str) -> Executor:
        return ThreadPoolExecutor(threads, thread_name_prefix=name)

    def checking_processes(self, count: int) -> list[CheckingProcess]:
        """Processes that check signatures; each is started when it is first asked."""
        return [CheckingProcess() for _ in range(count)]

    def transport(
        self,
        config: ValidatorConfig,
        network: bytes,
        deliver: Callable[[str, peer_pb2.Envelope], None],
        *,
        announcement: Announcement,
        on_announced: Callable[[str, Announcement], None],
        on_connected: Callable[[str], None],
        on_unreachable: Callable[[str], None],
        serve_fetch: ServeFetch,
        membership: MembershipExchange,
    ) -> Transport:
        return PeerTransport(
            config,
            network,
            deliver,
            announcement=announcement,
            on_announced=on_announced,
            on_connected=on_connected,
            on_unreachable=on_unreachable,
            serve_fetch=serve_fetch,
            membership=membership,
            clock=self.clock,
        )

    def post(self, url: str, body: bytes) -> Answer:
        """Ask a third party's witness, in a thread. Raises NoAnswer."""
        return post(url, body)

    async def serve(self, service: ValidatorService, config: ValidatorConfig) -> Server:
        """Answer gateways. Raises OSError when the port is taken."""
        return await serve(service, config)

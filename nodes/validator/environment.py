"""A validator's access to its machine: clocks, randomness, threads, the disk and the network.

Nothing else in a running validator reads a clock, starts a thread, or opens a store or a socket. `Environment` is the
real machine, and each method is a plain call with no logic of its own. The simulator substitutes a deterministic
machine driven by a seed, as FoundationDB's tests do.
"""

import time
from collections.abc import Callable
from concurrent.futures import Executor, ThreadPoolExecutor
from pathlib import Path
from typing import Protocol

from comity._ledger.store.interface import Store
from comity._nodes.config import ValidatorConfig
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.execution.signature_process import SignatureCheckProcess
from comity._nodes.validator.finality.witness_client import WitnessResponse, post
from comity._nodes.validator.intake.service import ValidatorService, serve
from comity._nodes.validator.machine.clock import Clock, SystemClock
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from comity._nodes.validator.storage.install_snapshot import STAGING_RESERVE_BYTES
from comity._nodes.validator.transport.fetch_tunnel import ServeFetch
from comity._nodes.validator.transport.greeting import MembershipExchange
from comity._nodes.validator.transport.interface import Transport
from comity._nodes.validator.transport.peers import PeerTransport
from comity._nodes.validator.transport.protocol_versions import VersionAnnouncement

# LevelDB compacts once it has four tables. With this buffer, 100,000 entries make three, and are never compacted.
STAGING_BUFFER_BYTES = 24 * 1024 * 1024


class Server(Protocol):
    """The server that answers gateways. `grpc.aio.Server` implements it."""

    async def stop(self, grace: float | None) -> None: ...


class Environment:
    """Gives a validator the real machine's clock, disk, threads and network."""

    def __init__(self) -> None:
        self.clock: Clock = SystemClock()
        self.files = DataFiles()

    def seed(self) -> int:
        """Return a random seed for election timeouts, which must differ between nodes and between restarts."""
        return time.time_ns()

    def open_store(self, path: Path) -> Store:
        """Open a store whose records are checksummed. Raises StoreUnavailable, UnknownDurableState."""
        return open_checksummed(path)

    def open_staging(self, path: Path) -> Store:
        """Open a store for a snapshot from peers. It refuses writes well before the Raft log runs out of disk space."""
        return open_checksummed(path, disk_reserve_bytes=STAGING_RESERVE_BYTES, buffer_bytes=STAGING_BUFFER_BYTES)

    def executor(self, threads: int, name: str) -> Executor:
        return ThreadPoolExecutor(threads, thread_name_prefix=name)

    def checking_processes(self, count: int) -> list[SignatureCheckProcess]:
        """Create the processes that check signatures. Each starts on first use."""
        return [SignatureCheckProcess() for _ in range(count)]

    def transport(
        self,
        config: ValidatorConfig,
        network: bytes,
        deliver: Callable[[str, peer_pb2.Envelope], None],
        *,
        announcement: VersionAnnouncement,
        on_announced: Callable[[str, VersionAnnouncement], None],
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

    def post(self, url: str, body: bytes) -> WitnessResponse:
        """Send a request to a third-party witness. Blocks, so call it in a thread. Raises WitnessRequestFailed."""
        return post(url, body)

    async def serve(self, service: ValidatorService, config: ValidatorConfig) -> Server:
        """Start the gRPC server for gateways. Raises OSError if the port is in use."""
        return await serve(service, config)

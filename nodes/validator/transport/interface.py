"""The interface of the transport between validators. It has a gRPC implementation and a simulated one."""

from collections.abc import AsyncGenerator, Callable, Iterable, Mapping
from typing import Protocol

from comity._nodes.config import PeerEntry
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.transport.link import LinkStatus
from comity._nodes.validator.transport.streams import PeerStatus


class Transport(Protocol):
    """Carries messages between validators. `nodes.validator.transport.peers.PeerTransport` implements it."""

    refused: int
    dropped: int
    # Returns the reason why a peer's messages are currently ignored, or None.
    cut_off: Callable[[str], str | None]
    # Returns the newest cosignature that a peer has reported. It is sent back to the peer when the peer connects.
    last_signed: Callable[[str], peer_pb2.Cosignatures | None]

    @property
    def certificate_ends(self) -> Mapping[str, int]:
        """The expiry time of each peer's TLS certificate, in Unix milliseconds."""

    async def start(self) -> None: ...

    async def stop(self) -> None: ...

    def set_peers(self, peers: Iterable[PeerEntry], callers: Mapping[str, str], cas: Mapping[str, bytes]) -> None: ...

    def send(self, name: str, envelope: peer_pb2.Envelope) -> bool: ...

    def broadcast(self, envelope: peer_pb2.Envelope) -> None: ...

    def connected(self) -> list[str]: ...

    def reachable(self, name: str) -> bool: ...

    def unreachable(self) -> Mapping[str, str]:
        """Return a readable reason for each peer that has no open stream, by peer name."""

    def links(self) -> Mapping[str, LinkStatus]:
        """Return the state of the connection to each connected peer."""

    def statuses(self) -> list[PeerStatus]:
        """Return what operators are shown about each peer."""

    def queued(self) -> int: ...

    def fetch(self, name: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[peer_pb2.FetchPiece]: ...

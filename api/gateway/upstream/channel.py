"""The state of a gateway's connection to one validator: its gRPC channel, open stream and in-flight statements.

`ValidatorChannel.rank` orders validators by local state alone, and `Backoff` spreads out reconnection attempts.
`api.gateway.upstream.submit_streams` opens the streams and delivers the responses.
"""

import asyncio
import random
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import grpc
import grpc.aio

from comity._api.gateway.config import ValidatorEndpoint
from comity._api.gateway.upstream.submit_results import Answer
from comity._api.proto import validator_pb2 as wire
from comity._api.proto import validator_pb2_grpc as service
from comity._api.runtime import backoff
from comity._api.runtime.keepalive import NODE_KEEPALIVE
from comity._api.runtime.proxies import WITHOUT_PROXY

MESSAGE_MAX_BYTES = 32 * 1024 * 1024
BACKOFF_FIRST_S = 0.05
BACKOFF_MAX_S = 2.0
# A validator counts as unavailable after this many consecutive failed health checks.
HEALTH_MISSES_MAX = 2

CHANNEL_OPTIONS: tuple[tuple[str, Any], ...] = (
    *WITHOUT_PROXY,
    ("grpc.max_receive_message_length", MESSAGE_MAX_BYTES),
    ("grpc.max_send_message_length", MESSAGE_MAX_BYTES),
    *NODE_KEEPALIVE,
    # A relay acknowledges TCP for a validator that is gone, so only an unanswered ping reveals it. The limit is longer
    # than between validators, because the answer may wait behind a page of entries.
    ("grpc.http2.ping_timeout_ms", 15_000),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 2_000),
    ("grpc.use_local_subchannel_pool", 1),
)

Callback = Callable[[Answer], None]
# Shared, because every query creates a back-off and few ever use it.
_JITTER = random.Random()


class Backoff(backoff.Backoff):
    """The delays between a gateway's attempts to reach a validator."""

    __slots__ = ()

    def __init__(self) -> None:
        super().__init__(BACKOFF_FIRST_S, BACKOFF_MAX_S, _JITTER)


@dataclass(slots=True, eq=False)
class InFlightStatement:
    """A submitted statement that has no response yet, and the callbacks that wait for it."""

    tag: int
    id: bytes
    raw: bytes
    deadline_s: float
    waiters: list[Callback]
    answered: bool = False
    tried: tuple[str, ...] = ()
    orphaned_since_s: float = 0.0


class ValidatorChannel:
    """The connection to one validator: its gRPC channel, open stream and in-flight statements."""

    def __init__(self, endpoint: ValidatorEndpoint, channel: grpc.aio.Channel) -> None:
        self.endpoint = endpoint
        self.channel = channel
        self.stub = service.ValidatorStub(channel)
        self.up = False
        self.misses = 0
        self.ahead_until_s = float("-inf")
        # Whether another validator had executed more at the last `ReadBarrier`.
        self.lags = False
        self.status: wire.ValidatorStatus | None = None
        # How far the gateway's clock was from the validator's at the last health check, beyond the round trip.
        self._clock_ahead_ms = 0
        self.queue: deque[InFlightStatement] = deque()
        self.wake = asyncio.Event()
        self.in_flight: dict[int, InFlightStatement] = {}
        self.submit_call: Any = None
        self.follow_call: Any = None

    @property
    def name(self) -> str:
        return self.endpoint.name

    def rank(self, position: int) -> tuple[bool, bool, bool, int]:
        """Return a sort key that puts the best validator first: reachable, ready, leader, then by `position`."""
        status = self.status
        answering = self.misses < HEALTH_MISSES_MAX
        ready = status is not None and status.ready and not status.halted
        leads = status is not None and status.leader == self.name
        return (not (self.up and answering), not ready, not leads, position)


def channel_to(endpoint: ValidatorEndpoint, credentials: grpc.ChannelCredentials | None) -> grpc.aio.Channel:
    target = f"[{endpoint.host}]:{endpoint.port}" if ":" in endpoint.host else f"{endpoint.host}:{endpoint.port}"
    if credentials is None:
        return grpc.aio.insecure_channel(target, options=list(CHANNEL_OPTIONS))
    # The TLS certificate names the validator, not its current host.
    options = [*CHANNEL_OPTIONS, ("grpc.ssl_target_name_override", endpoint.name)]
    return grpc.aio.secure_channel(target, credentials, options=options)

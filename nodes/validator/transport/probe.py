"""The echo service with which `comity doctor` measures round trip, rate and clock difference. Members only."""

import os
import time
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import grpc

from comity._nodes.proto import probe_pb2, probe_pb2_grpc
from comity._nodes.validator.transport.certificates import PeerAuthenticationFailed

MAX_PADDING_BYTES = 2 * 1024 * 1024


class ProbeService(probe_pb2_grpc.ProbeServicer):
    """Answers probes. `identify` names the caller, or raises PeerAuthenticationFailed."""

    def __init__(self, network: bytes, identify: Callable[[Mapping[str, Iterable[bytes]]], str]) -> None:
        self._network = network
        self._identify = identify

    def add_to(self, server: grpc.aio.Server) -> None:
        probe_pb2_grpc.add_ProbeServicer_to_server(self, server)

    async def Echo(self, request: probe_pb2.EchoRequest, context: Any) -> probe_pb2.EchoReply:
        try:
            self._identify(context.auth_context())
        except PeerAuthenticationFailed as error:
            await context.abort(grpc.StatusCode.UNAUTHENTICATED, str(error))
        if request.reply_bytes > MAX_PADDING_BYTES:
            await context.abort(grpc.StatusCode.INVALID_ARGUMENT, f"expected at most {MAX_PADDING_BYTES} bytes")
        # Random padding, so that compression on the way cannot flatter the rate.
        padding = os.urandom(request.reply_bytes)
        return probe_pb2.EchoReply(padding=padding, network=self._network, time_ms=time.time_ns() // 1_000_000)

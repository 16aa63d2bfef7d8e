"""Measures the link to another validator: round trip, clock difference, and the rate in each direction.

The rate is found with transfers that double in size until one takes noticeably longer than a round trip. A slow link is
therefore occupied for well under a second at a time, and a running network keeps its leader.
"""

import os
import time
from collections.abc import Iterator
from dataclasses import dataclass

import grpc

from comity._nodes.proto import probe_pb2, probe_pb2_grpc
from comity._nodes.setup.doctor.findings import Finding, failed, ok, warning
from comity._nodes.validator.transport.probe import MAX_PADDING_BYTES

CALL_TIMEOUT_S = 20.0
ROUND_TRIP_SAMPLES = 5
FIRST_TRANSFER_BYTES = 8 * 1024
MEASURABLE_S = 0.2
ROUND_TRIP_WARNING_S = 0.4
ROUND_TRIP_LIMIT_S = 1.0
RATE_WARNING_BITS_PER_S = 1_000_000
CLOCK_WARNING_S = 1.0
CLOCK_LIMIT_S = 5.0  # a validator refuses a block that is further ahead of its clock


@dataclass(frozen=True, slots=True)
class LinkMeasurement:
    """The result of probing one peer."""

    round_trip_s: float
    network: bytes
    clock_ahead_s: float
    up_bits_per_s: float
    down_bits_per_s: float


async def connect(channel: grpc.aio.Channel) -> None:
    """Connect, and check that the peer accepts our certificate. Raises AioRpcError."""
    await _echo(probe_pb2_grpc.ProbeStub(channel))


async def measure(channel: grpc.aio.Channel) -> LinkMeasurement:
    """Probe the peer at the other end of a channel. Raises AioRpcError."""
    await connect(channel)
    stub = probe_pb2_grpc.ProbeStub(channel)
    samples = [await _echo(stub) for _ in range(ROUND_TRIP_SAMPLES)]
    round_trip_s, ended_s, reply = min(samples, key=lambda sample: sample[0])
    return LinkMeasurement(
        round_trip_s,
        reply.network,
        clock_ahead_s=reply.time_ms / 1000 - (ended_s - round_trip_s / 2),
        up_bits_per_s=await _rate(stub, round_trip_s, upwards=True),
        down_bits_per_s=await _rate(stub, round_trip_s, upwards=False),
    )


async def _echo(
    stub: probe_pb2_grpc.ProbeStub, up_bytes: int = 0, down_bytes: int = 0
) -> tuple[float, float, probe_pb2.EchoReply]:
    """Return the duration of one call, the Unix time of its end, and the reply."""
    request = probe_pb2.EchoRequest(padding=os.urandom(up_bytes), reply_bytes=down_bytes)
    began_s = time.perf_counter()
    reply = await stub.Echo(request, timeout=CALL_TIMEOUT_S)
    return time.perf_counter() - began_s, time.time(), reply


async def _rate(stub: probe_pb2_grpc.ProbeStub, round_trip_s: float, *, upwards: bool) -> float:
    size = FIRST_TRANSFER_BYTES
    while True:
        # The first transfer of a size may still wait for TCP's window to grow.
        sizes = (size, 0) if upwards else (0, size)
        transfer_s = min([(await _echo(stub, *sizes))[0] for _ in range(2)]) - round_trip_s
        if transfer_s >= MEASURABLE_S or size >= MAX_PADDING_BYTES:
            return size * 8 / max(transfer_s, 0.001)
        size *= 2


def judge(peer: str, measured: LinkMeasurement, network: bytes) -> Iterator[Finding]:
    if measured.network != network:
        yield failed("network", peer, "it has another genesis record", "Compare genesis.cbor with its operator.")
    yield _judge_round_trip(peer, measured.round_trip_s)
    detail = f"{measured.up_bits_per_s / 1e6:.1f} Mbit/s to it, {measured.down_bits_per_s / 1e6:.1f} Mbit/s from it"
    if min(measured.up_bits_per_s, measured.down_bits_per_s) < RATE_WARNING_BITS_PER_S:
        yield warning("rate", peer, detail, "Statements will be late at peak hours. Ask for 2 Mbit/s each way.")
    else:
        yield ok("rate", peer, detail)
    yield judge_clock(peer, measured.clock_ahead_s)


def _judge_round_trip(peer: str, round_trip_s: float) -> Finding:
    detail = f"{round_trip_s * 1000:.0f} ms"
    advice = "Every statement takes up to two round trips. Ask the provider for a shorter route, or remove a relay."
    if round_trip_s > ROUND_TRIP_LIMIT_S:
        return failed("round trip", peer, f"{detail}, and at most {ROUND_TRIP_LIMIT_S:g} s is supported", advice)
    if round_trip_s > ROUND_TRIP_WARNING_S:
        return warning("round trip", peer, detail, advice)
    return ok("round trip", peer, detail)


def judge_clock(peer: str, ahead_s: float) -> Finding:
    detail = f"its clock is {abs(ahead_s):.3f} s {'ahead of' if ahead_s > 0 else 'behind'} ours"
    advice = f"Synchronise both machines with NTP. Blocks more than {CLOCK_LIMIT_S:g} s ahead are refused."
    if abs(ahead_s) >= CLOCK_LIMIT_S:
        return failed("clock", peer, detail, advice)
    return warning("clock", peer, detail, advice) if abs(ahead_s) > CLOCK_WARNING_S else ok("clock", peer, detail)

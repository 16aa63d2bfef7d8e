"""The metrics server of a bridge or a connector, which also tells a watching gateway the program's release."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from prometheus_client import CollectorRegistry, Gauge, start_http_server

from comity._contracts.release_history import current_release

RELEASE_METRIC = "comity_program_release"
_SIGNERS = Gauge("comity_program_signer", "1 for each key that it signs with", ["participant", "kid"], registry=None)
LANE_OFFLINE = Gauge("comity_lane_offline", "1 while the lane reaches no gateway", ["lane"], registry=None)


def export_signer(participant: str, kid: bytes) -> None:
    """Name a key of this process, which a watching gateway compares with the ledger."""
    _SIGNERS.labels(participant, kid.hex()).set(1)


def export_release(registry: CollectorRegistry) -> None:
    Gauge(RELEASE_METRIC, "1 for the release that runs", ["release"], registry=registry).labels(current_release()).set(
        1
    )


@contextmanager
def serving_metrics(host: str, port: int, registry: CollectorRegistry | None = None) -> Iterator[None]:
    """Raises OSError if it cannot listen."""
    registry = registry or CollectorRegistry()
    export_release(registry)
    registry.register(_SIGNERS)
    registry.register(LANE_OFFLINE)
    server, _ = start_http_server(port, host, registry)
    try:
        yield
    finally:
        server.shutdown()
        server.server_close()

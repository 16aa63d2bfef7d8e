"""The metrics server of a bridge or a connector, which also tells a watching gateway the program's release."""

import socket
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from wsgiref.simple_server import WSGIRequestHandler

from prometheus_client import CollectorRegistry, Gauge, make_wsgi_app
from prometheus_client.exposition import ThreadingWSGIServer

from comity._api.runtime.listeners import bind_listeners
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
    with ExitStack() as stack:
        for listener in bind_listeners(host, port):
            server = _metrics_server(listener, registry)
            stack.callback(server.server_close)
            threading.Thread(target=server.serve_forever, name="metrics", daemon=True).start()
            stack.callback(server.shutdown)
        yield


class _QuietHandler(WSGIRequestHandler):
    def log_message(self, *_: object) -> None:
        """Keep every scrape out of the program's log."""


def _metrics_server(listener: socket.socket, registry: CollectorRegistry) -> ThreadingWSGIServer:
    server = ThreadingWSGIServer(listener.getsockname(), _QuietHandler, bind_and_activate=False)
    server.socket.close()
    server.socket = listener
    server.server_name, server.server_port = listener.getsockname()[:2]
    server.setup_environ()
    server.set_app(make_wsgi_app(registry))
    return server

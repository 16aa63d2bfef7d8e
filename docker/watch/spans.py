"""Prints every span that it is sent, for a rehearsal without a collector: ``python docker/watch/spans.py``.

Takes OpenTelemetry's traces over HTTP (OTLP, protobuf) on loopback, at the endpoint that docs/reference/nodes.md
names. Needs the extra `tracing`. Keeps nothing.
"""

import sys
from collections.abc import Callable, Iterator
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, HTTPServer

from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest

PORT = 4318


def lines_of(request: ExportTraceServiceRequest) -> Iterator[str]:
    """Trace, milliseconds, node and name of each span."""
    for resource in request.resource_spans:
        facts = {each.key: each.value.string_value for each in resource.resource.attributes}
        for scope in resource.scope_spans:
            for span in scope.spans:
                took_ms = (span.end_time_unix_nano - span.start_time_unix_nano) / 1e6
                yield f"{span.trace_id.hex()} {took_ms:9.1f} ms  {facts.get('service.instance.id', '?')}: {span.name}"


def collector(port: int, show: Callable[[str], object]) -> HTTPServer:
    """A server that shows what it is sent; the caller runs it."""

    class Spans(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers.get("content-length", "0")))
            for line in lines_of(ExportTraceServiceRequest.FromString(body)):
                show(line)
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_: object) -> None:
            """Only spans are printed."""

    return HTTPServer(("127.0.0.1", port), Spans)


def _show(line: str) -> None:
    sys.stdout.write(f"{line}\n")
    sys.stdout.flush()


if __name__ == "__main__":
    with suppress(KeyboardInterrupt):
        collector(int(sys.argv[1]) if len(sys.argv) > 1 else PORT, _show).serve_forever()

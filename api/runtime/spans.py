"""Sends traces of sampled statements to an OpenTelemetry collector (OTLP over HTTP).

The trace id is the first half of the statement's id, and the id of the root span comes from the second half. Gateways
and validators therefore add spans to the same trace without coordination, and the trace can be found by the statement's
id.

If the collector is slow or unavailable, only spans are lost. A span contains ids, log positions and times, never the
content of a statement.
"""

import logging
from collections.abc import Mapping, Sequence
from functools import cache, partial
from typing import Any, Final

import requests
from opentelemetry import trace
from opentelemetry.context import Context
from opentelemetry.exporter.otlp.proto.http import trace_exporter
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import ReadableSpan, TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor, SpanExporter, SpanExportResult
from opentelemetry.sdk.trace.id_generator import RandomIdGenerator
from requests.adapters import HTTPAdapter

from comity._api.runtime.tls import Ciphers, tls_context
from comity._api.runtime.tracing_target import TracingTarget

EXPORT_TIMEOUT_S: Final = 5
SpanAttributes = Mapping[str, str | int]


class Tracer:
    """Creates spans for sampled statements. Every node of an authority samples the same statements."""

    def __init__(self, target: TracingTarget, node: str, authority: str, exporter: SpanExporter | None = None) -> None:
        self._one_in = target.one_in
        self._ids = _PresetIdGenerator()
        # `create` adds the attributes in OTEL_RESOURCE_ATTRIBUTES. Ours take precedence.
        own = {"service.name": "comity", "service.instance.id": node, "comity.authority": authority}
        resource = Resource.create(own)
        self._provider = TracerProvider(resource=resource, id_generator=self._ids, shutdown_on_exit=False)
        self._provider.add_span_processor(BatchSpanProcessor(exporter or _exporter(target.endpoint)))
        self._tracer = self._provider.get_tracer("comity")

    def traces(self, statement_id: bytes) -> bool:
        return int.from_bytes(statement_id[24:]) % self._one_in == 0

    def whole(self, statement_id: bytes, name: str, began_ns: int, ended_ns: int, facts: SpanAttributes) -> None:
        """Record the root span of a statement. The node that received it from a client does this."""
        self._ids.given = _trace_id(statement_id), _first_span_id(statement_id)
        self._span(Context(), name, began_ns, ended_ns, {"comity.statement": statement_id.hex(), **facts})

    def part(self, statement_id: bytes, name: str, began_ns: int, ended_ns: int, facts: SpanAttributes) -> None:
        """Record a child of the statement's root span, which may be on another node."""
        sampled = trace.TraceFlags(trace.TraceFlags.SAMPLED)
        above = trace.SpanContext(_trace_id(statement_id), _first_span_id(statement_id), True, sampled)
        context = trace.set_span_in_context(trace.NonRecordingSpan(above), Context())
        self._span(context, name, began_ns, ended_ns, facts)

    def _span(self, context: Context, name: str, began_ns: int, ended_ns: int, facts: SpanAttributes) -> None:
        span = self._tracer.start_span(name, context, attributes=dict(facts), start_time=began_ns)
        span.end(end_time=max(began_ns, ended_ns))

    def close(self) -> None:
        """Export the remaining spans if the collector accepts them, and shut down."""
        self._provider.shutdown()


def _trace_id(statement_id: bytes) -> int:
    return int.from_bytes(statement_id[:16])


def _first_span_id(statement_id: bytes) -> int:
    return int.from_bytes(statement_id[16:24])


class _PresetIdGenerator(RandomIdGenerator):
    """Generates random ids, except for one span whose ids were set in `given`."""

    given: tuple[int, int] | None = None

    def generate_trace_id(self) -> int:
        return super().generate_trace_id() if self.given is None else self.given[0]

    def generate_span_id(self) -> int:
        given, self.given = self.given, None
        return super().generate_span_id() if given is None else given[1]


class _Exporter(trace_exporter.OTLPSpanExporter):
    """An exporter that logs a failure once, and not again until an export has succeeded."""

    def export(self, spans: Sequence[ReadableSpan]) -> SpanExportResult:
        result = super().export(spans)
        if result is SpanExportResult.SUCCESS:
            _ONCE.has_logged = False
        return result


class _LogOnceFilter(logging.Filter):
    has_logged = False

    def filter(self, record: logging.LogRecord) -> bool:
        if record.levelno < logging.WARNING:
            return True
        first, self.has_logged = not self.has_logged, True
        return first


_ONCE: Final = _LogOnceFilter()
logging.getLogger(trace_exporter.__name__).addFilter(_ONCE)


class _TlsAdapter(HTTPAdapter):
    """Connects by the rules of `runtime.tls`, in place of those of `requests`."""

    def __init__(self) -> None:
        super().__init__()
        self._context = cache(partial(tls_context, ciphers=Ciphers.COMPATIBLE))

    def build_connection_pool_key_attributes(self, request: Any, verify: Any, cert: Any = None) -> Any:
        host, pool = super().build_connection_pool_key_attributes(request, verify, cert)
        # `verify` is a path if one of OpenTelemetry's variables names the CA.
        return host, pool | {"ssl_context": self._context(None if verify is True else verify)}

    def cert_verify(self, conn: Any, url: str, verify: Any, cert: Any) -> None:
        super().cert_verify(conn, url, verify, cert)
        conn.ca_certs = conn.ca_cert_dir = None  # they would be added to the context's


def _exporter(endpoint: str) -> SpanExporter:
    # The environment's proxy is for external traffic, and the collector is internal.
    session = requests.Session()
    session.trust_env = False
    session.mount("https://", _TlsAdapter())
    return _Exporter(endpoint=endpoint, timeout=EXPORT_TIMEOUT_S, session=session)

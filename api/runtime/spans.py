"""Sends traces of single statements to a collector that speaks OpenTelemetry (OTLP over HTTP).

The id of a trace is the first half of the statement's id, and the id of its first span comes from the other half. So
gateways and validators make spans of the same trace without telling each other, and you find the trace by the
statement's id.

Promises: if the collector is slow or away, only spans are lost.

Does not: send what a statement says. A span has ids, places on the log and times.
"""

from __future__ import annotations

import logging
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final

import requests
from opentelemetry import trace
from opentelemetry.context import Context
from opentelemetry.exporter.otlp.proto.http import trace_exporter
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import ReadableSpan, TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor, SpanExporter, SpanExportResult
from opentelemetry.sdk.trace.id_generator import RandomIdGenerator

if TYPE_CHECKING:
    from comity.api.runtime.tracing import TracingTarget

EXPORT_TIMEOUT_S: Final = 5
Facts = Mapping[str, str | int]


class Tracer:
    """Makes spans of the statements that are traced. Every node of an authority picks the same ones."""

    def __init__(self, target: TracingTarget, node: str, authority: str, exporter: SpanExporter | None = None) -> None:
        self._one_in = target.one_in
        self._ids = _GivenIds()
        resource = Resource({"service.name": "comity", "service.instance.id": node, "comity.authority": authority})
        self._provider = TracerProvider(resource=resource, id_generator=self._ids, shutdown_on_exit=False)
        self._provider.add_span_processor(BatchSpanProcessor(exporter or _exporter(target.endpoint)))
        self._tracer = self._provider.get_tracer("comity")

    def traces(self, statement_id: bytes) -> bool:
        return int.from_bytes(statement_id[24:]) % self._one_in == 0

    def whole(self, statement_id: bytes, name: str, began_ns: int, ended_ns: int, facts: Facts) -> None:
        """The span that holds the others: made by the node that took the statement in from outside."""
        self._ids.given = _trace_id(statement_id), _first_span_id(statement_id)
        self._span(Context(), name, began_ns, ended_ns, {"comity.statement": statement_id.hex(), **facts})

    def part(self, statement_id: bytes, name: str, began_ns: int, ended_ns: int, facts: Facts) -> None:
        """A span within the whole one, whichever node makes that."""
        sampled = trace.TraceFlags(trace.TraceFlags.SAMPLED)
        above = trace.SpanContext(_trace_id(statement_id), _first_span_id(statement_id), True, sampled)
        context = trace.set_span_in_context(trace.NonRecordingSpan(above), Context())
        self._span(context, name, began_ns, ended_ns, facts)

    def _span(self, context: Context, name: str, began_ns: int, ended_ns: int, facts: Facts) -> None:
        span = self._tracer.start_span(name, context, attributes=dict(facts), start_time=began_ns)
        span.end(end_time=max(began_ns, ended_ns))

    def close(self) -> None:
        """Send what is left, as far as the collector takes it."""
        self._provider.shutdown()


def _trace_id(statement_id: bytes) -> int:
    return int.from_bytes(statement_id[:16])


def _first_span_id(statement_id: bytes) -> int:
    return int.from_bytes(statement_id[16:24])


class _GivenIds(RandomIdGenerator):
    """Random ids, but for a span whose ids were given just before."""

    given: tuple[int, int] | None = None

    def generate_trace_id(self) -> int:
        return super().generate_trace_id() if self.given is None else self.given[0]

    def generate_span_id(self) -> int:
        given, self.given = self.given, None
        return super().generate_span_id() if given is None else given[1]


class _Exporter(trace_exporter.OTLPSpanExporter):
    """Says once that the collector does not take spans, and not again until it has taken some."""

    def export(self, spans: Sequence[ReadableSpan]) -> SpanExportResult:
        result = super().export(spans)
        if result is SpanExportResult.SUCCESS:
            _ONCE.said = False
        return result


class _Once(logging.Filter):
    said = False

    def filter(self, record: logging.LogRecord) -> bool:
        if record.levelno < logging.WARNING:
            return True
        first, self.said = not self.said, True
        return first


_ONCE: Final = _Once()
logging.getLogger(trace_exporter.__name__).addFilter(_ONCE)


def _exporter(endpoint: str) -> SpanExporter:
    # A proxy that the environment names is for the way out of the house.
    session = requests.Session()
    session.trust_env = False
    return _Exporter(endpoint=endpoint, timeout=EXPORT_TIMEOUT_S, session=session)

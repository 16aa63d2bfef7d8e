"""Traces carry the operator's resource attributes."""

import pytest
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

from comity._api.runtime.spans import Tracer
from comity._api.runtime.tracing import TracingTarget


def test_resource_attributes_come_from_the_environment_too(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("OTEL_RESOURCE_ATTRIBUTES", "deployment.environment=rehearsal,comity.authority=other")
    exporter = InMemorySpanExporter()
    tracer = Tracer(TracingTarget("http://collector.invalid/"), "kz-kgd-1", "kz-kgd", exporter)
    tracer.whole(bytes(range(32)), "statement", 1, 2, {})
    tracer.close()
    (span,) = exporter.get_finished_spans()
    assert span.resource.attributes["deployment.environment"] == "rehearsal"
    assert span.resource.attributes["comity.authority"] == "kz-kgd"

"""Reads the settings for logs and traces, which validators and gateways share."""

from __future__ import annotations

from comity.api.runtime.tracing import TracingTarget, tracing_is_installed
from comity.nodes.config._table import ConfigTable

LOG_LEVELS = ("debug", "info", "warning", "error")
COLLECTOR = "http://127.0.0.1:4318/v1/traces"


def read_log_level(table: ConfigTable) -> str:
    return table.choice("log_level", LOG_LEVELS, "info")


def read_tracing(table: ConfigTable) -> TracingTarget:
    if not tracing_is_installed():
        raise table.fault("endpoint", "traces need OpenTelemetry: install comity[tracing]")
    endpoint = table.text("endpoint")
    if not endpoint.startswith(("http://", "https://")):
        raise table.fault("endpoint", f"expected a URL such as {COLLECTOR}, got {endpoint!r}")
    one_in = {"one_in": table.number("one_in", 1, 1_000_000)} if "one_in" in table else {}
    table.end()
    return TracingTarget(endpoint, **one_in)

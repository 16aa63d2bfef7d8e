"""Creates a node's tracer if tracing is configured. Without `[tracing]`, OpenTelemetry is never imported."""

from importlib.util import find_spec
from typing import TYPE_CHECKING

from comity._api.runtime.tracing_target import TracingTarget

if TYPE_CHECKING:
    from comity._api.runtime.spans import Tracer

__all__ = ["TracingTarget", "tracer_of", "tracing_is_installed"]


def tracing_is_installed() -> bool:
    return find_spec("opentelemetry") is not None and find_spec("opentelemetry.sdk") is not None


def tracer_of(target: TracingTarget | None, node: str, authority: str) -> Tracer | None:
    if target is None:
        return None
    from comity._api.runtime.spans import Tracer

    return Tracer(target, node, authority)

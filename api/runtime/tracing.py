"""Whether a node traces statements, and where the traces go.

Promises: without `[tracing]` in the configuration nothing of OpenTelemetry is loaded.
"""

from __future__ import annotations

from dataclasses import dataclass
from importlib.util import find_spec
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from comity.api.runtime.spans import Tracer


@dataclass(frozen=True, slots=True)
class TracingTarget:
    """The collector's address, and of how many statements one is traced."""

    endpoint: str
    one_in: int = 100


def tracing_is_installed() -> bool:
    return find_spec("opentelemetry") is not None and find_spec("opentelemetry.sdk") is not None


def tracer_of(target: TracingTarget | None, node: str, authority: str) -> Tracer | None:
    if target is None:
        return None
    from comity.api.runtime.spans import Tracer

    return Tracer(target, node, authority)

"""Generates `docs/reference/metrics.md` from the metric registries of a validator and a gateway.

`make generate` writes the page, and `python -m tests.tools.generated` checks it, so it lists every metric.
"""

from collections.abc import Awaitable, Callable, Iterator
from typing import cast

from prometheus_client import CollectorRegistry

from comity._api.gateway.backup_times import export_backup_times
from comity._api.gateway.metrics import GatewayMetrics
from comity._api.gateway.reference_check import ReferenceChecker
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._nodes.validator.metrics import Metrics
from comity._nodes.validator.monitoring.peer_metrics import PeerCollector
from comity._nodes.validator.monitoring.status import GAUGES

PAGE = "docs/reference/metrics.md"
# Prefixes of the standard metrics that the Prometheus library adds to every process.
STANDARD_METRIC_PREFIXES = ("process_", "python_")

_INTRODUCTION = """# Metrics

Written by `make generate` from what validators and gateways register; do not edit by hand. The alerts
based on them are in [Alerts](alerts.md). A counter's name ends in `_total`; a histogram has
`_bucket`, `_sum` and `_count`. A validator also has `process_open_fds`, `process_resident_memory_bytes` and the others
that Prometheus defines for a process.
"""


def registries() -> tuple[CollectorRegistry, CollectorRegistry]:
    """Build the metric registries of a validator and a gateway, without running either."""
    validator = Metrics("validator")
    validator.gauges(lambda: dict.fromkeys(GAUGES, 0.0), GAUGES)
    validator.registry.register(PeerCollector(list))
    gateway = GatewayMetrics(cast(ValidatorPool, None)).registry
    ReferenceChecker(None, cast(Callable[[bytes], Awaitable[bool]], None), gateway)
    export_backup_times(None, gateway)
    return validator.registry, gateway


def text() -> str:
    """Return the Markdown page."""
    validator, gateway = registries()
    parts = [_INTRODUCTION]
    for title, registry in (("A validator", validator), ("A gateway", gateway)):
        parts += [f"\n## {title}\n\n| metric | kind | labels | description |\n| --- | --- | --- | --- |\n"]
        parts += [f"{row}\n" for row in sorted(_rows(registry), key=lambda row: row.split("`")[1])]
    return "".join(parts)


def _rows(registry: CollectorRegistry) -> Iterator[str]:
    for collector in registry._collector_to_names:
        for metric in collector.describe() if hasattr(collector, "describe") else ():
            if metric.name.startswith(STANDARD_METRIC_PREFIXES):
                continue
            suffix = "_total" if metric.type == "counter" else ""
            names = metric.samples[0].labels if metric.samples else getattr(collector, "_labelnames", ())
            labels = ", ".join(f"`{name}`" for name in names)
            yield f"| `{metric.name}{suffix}` | {metric.type} | {labels} | {metric.documentation} |"

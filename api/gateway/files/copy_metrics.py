"""Prometheus metrics of the attachment copier."""

from prometheus_client import CollectorRegistry, Counter, Gauge


class CopyMetrics:
    """The counters and gauges that the attachment copier updates."""

    def __init__(self, registry: CollectorRegistry) -> None:
        name = "comity_gateway_copy"
        self.files = Counter(f"{name}_files", "Attachments copied from other gateways", ["kind"], registry=registry)
        self.bytes = Counter(f"{name}_bytes", "Bytes fetched from other gateways", registry=registry)
        self.pushed_bytes = Counter(
            f"{name}_pushed_bytes", "Bytes sent to gateways that cannot dial", registry=registry
        )
        self.failures = Counter(f"{name}_failures", "Failed attempts to copy", ["reason"], registry=registry)
        self.queued = Gauge(f"{name}_queued", "Attachments that are still to be copied", ["kind"], registry=registry)
        self.position = Gauge(f"{name}_position", "Entries of the log that the copier has read", registry=registry)
        self.source_up = Gauge(f"{name}_source_up", "Whether a source can be read", ["url"], registry=registry)

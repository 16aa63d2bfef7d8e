"""The metric `comity_condition`, which validators and gateways share."""

from collections.abc import Callable, Iterable

from prometheus_client import CollectorRegistry, Gauge

from comity._api.protocol.conditions import Condition


class ConditionGauge:
    def __init__(self, registry: CollectorRegistry, read: Callable[[], Iterable[Condition]] = list) -> None:
        self.read = read
        self._gauge = Gauge(
            "comity_condition",
            "1 for each condition that the node reports: comity status has its cause and remedy",
            ["code", "severity", "subject"],
            registry=registry,
        )

    def update(self) -> None:
        self._gauge.clear()
        for each in self.read():
            self._gauge.labels(each.code, each.severity, each.subject).set(1)

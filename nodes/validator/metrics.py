"""The metrics of a validator, for Prometheus. Each validator has its own registry, so several can run in one process.

Counters and histograms are updated when something happens; gauges are read when Prometheus asks.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Protocol

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram, ProcessCollector, generate_latest

from comity._api.runtime.condition_metric import ConditionGauge
from comity._api.runtime.expiry import ExpiryGauges, ExpiryTime


class _CosignerHealth(Protocol):
    @property
    def name(self) -> str: ...

    @property
    def size(self) -> int: ...

    @property
    def trouble(self) -> str: ...


class _ExtraCosignatureHealth(Protocol):
    """The figures that `nodes.validator.finality.extra_cosignatures` reports."""

    @property
    def size(self) -> int: ...

    @property
    def lag_ms(self) -> int: ...

    @property
    def cosigners(self) -> Iterable[_CosignerHealth]: ...


_SYNC_BUCKETS_S = (0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.5, 2.5)
_LATE_BUCKETS_S = (0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5)
_BLOCK_BUCKETS = (0, 1, 2, 5, 10, 20, 50, 100, 200, 400, 1000)
_EXECUTE_BUCKETS_S = (0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0)
_DWELL_BUCKETS_S = (60, 300, 900, 1800, 3600, 7200, 14_400, 28_800, 86_400)
_LAG_BUCKETS_S = (0.005, 0.01, 0.02, 0.03, 0.05, 0.1, 0.2, 0.5, 1.0, 5.0, 30.0)


class _ExtraCosignatureGauges:
    """Gauges of how far behind the extra cosigners are. The labelled ones exist only if cosigners are configured."""

    def __init__(self, registry: CollectorRegistry) -> None:
        self._size = Gauge(
            "comity_further_size",
            "Entries covered by the newest checkpoint that satisfies the policy for extra cosignatures",
            registry=registry,
        )
        self._lag_s = Gauge(
            "comity_further_lag_seconds",
            "How long the oldest final entry has been waiting for extra cosignatures",
            registry=registry,
        )
        self._cosigned = Gauge(
            "comity_further_cosigned_size",
            "Largest ledger size that an extra cosigner has cosigned, as seen since this validator started",
            ["cosigner"],
            registry=registry,
        )
        self._trouble = Gauge(
            "comity_further_trouble",
            "1 while an extra cosigner has a problem: comity status shows it",
            ["cosigner"],
            registry=registry,
        )

    def set(self, health: _ExtraCosignatureHealth | None) -> None:
        if health is None:
            return
        self._size.set(health.size)
        self._lag_s.set(health.lag_ms / 1000)
        for each in health.cosigners:
            self._cosigned.labels(each.name).set(each.size)
            self._trouble.labels(each.name).set(each.trouble != "")


class Metrics:
    """The metrics of one validator."""

    def __init__(self, validator: str) -> None:
        self.registry = CollectorRegistry()
        self.validator = validator
        registry = self.registry
        # Includes open file descriptors and their limit: a store stalls if it cannot open a file.
        ProcessCollector(registry=registry)
        self._conditions = ConditionGauge(registry)
        self._endings = ExpiryGauges("comity", registry)
        self._read_endings: Callable[[], tuple[Iterable[ExpiryTime], int]] = lambda: ((), 0)
        self._further = _ExtraCosignatureGauges(registry)
        self.without_ledger = Counter(
            "comity_statements_without_ledger",
            "Statements received from a gateway that are not bound to a ledger, by the issuer's role",
            ["role"],
            registry=registry,
        )
        self._read_further: Callable[[], _ExtraCosignatureHealth | None] = lambda: None
        self.sync_s = Histogram(
            "comity_raft_sync_seconds",
            "Time for a synced write of the Raft log",
            buckets=_SYNC_BUCKETS_S,
            registry=registry,
        )
        self.late_s = Histogram(
            "comity_event_loop_late_seconds",
            "Delay of each Raft tick, during which all messages and responses also waited",
            buckets=_LATE_BUCKETS_S,
            registry=registry,
        )
        self.block_statements = Histogram(
            "comity_block_statements", "Statements in a block", buckets=_BLOCK_BUCKETS, registry=registry
        )
        self.execute_s = Histogram(
            "comity_block_execute_seconds",
            "Time to execute and append a block, including the synced write",
            buckets=_EXECUTE_BUCKETS_S,
            registry=registry,
        )
        self.final_s = Histogram(
            "comity_final_seconds",
            "Time from execution on this validator to finality",
            buckets=_LAG_BUCKETS_S,
            registry=registry,
        )
        self.dwell_s = Histogram(
            "comity_dwell_seconds",
            "Intervals of the passages completed since startup: docs/reference/figures.md defines each",
            ["interval", "side"],
            buckets=_DWELL_BUCKETS_S,
            registry=registry,
        )
        self.accepted = Counter("comity_statements_accepted", "Statements appended", registry=registry)
        self.rejected = Counter(
            "comity_statements_rejected", "Statements that the contracts rejected", ["outcome"], registry=registry
        )
        self.late = Counter(
            "comity_statements_late",
            "Appended statements whose timestamp was older than the soft limit for clock skew",
            registry=registry,
        )
        self.refused = Counter(
            "comity_statements_refused", "Statements refused before ordering", ["reason"], registry=registry
        )
        self.budget_refusals = Counter(
            "comity_budget_refusals", "Statements refused because their signer had spent its budget", registry=registry
        )
        self.signature_checks = Counter(
            "comity_signature_checks", "Statement signatures checked", ["when"], registry=registry
        )
        self.malformed_blocks = Counter(
            "comity_malformed_blocks", "Committed Raft payloads that are not valid blocks", registry=registry
        )
        self.divergences = Counter(
            "comity_divergences", "Valid cosignatures of a root that differs from this validator's", registry=registry
        )

    def gauges(self, read: Callable[[], Mapping[str, float]], meanings: Mapping[str, str]) -> None:
        """Register gauges by name and description. `read` returns their values on each scrape."""
        self._read = read
        self._gauges = {
            name: Gauge(f"comity_{name}", meaning, registry=self.registry) for name, meaning in meanings.items()
        }

    def endings(self, read: Callable[[], tuple[Iterable[ExpiryTime], int]]) -> None:
        """Register the source of expiry dates. `read` returns them and the current time on each scrape."""
        self._read_endings = read

    def further(self, read: Callable[[], _ExtraCosignatureHealth | None]) -> None:
        """Register the source of the extra cosigners' health. `read` returns None if there are no such cosigners."""
        self._read_further = read

    def text(self) -> bytes:
        self._conditions.update()
        self._further.set(self._read_further())
        self._endings.set(*self._read_endings())
        for name, value in self._read().items():
            self._gauges[name].set(value)
        return generate_latest(self.registry)

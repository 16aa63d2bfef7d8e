"""The metrics of a gateway, for Prometheus. Each gateway has its own registry, so several can run in one process."""

import asyncio
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram, generate_latest

from comity._api.gateway.files.copy_metrics import CopyMetrics
from comity._api.gateway.files.storage.database_id import database_id
from comity._api.gateway.files.storage.interfaces import BUCKET, DATABASE
from comity._api.gateway.files.storage.settings import set_setting
from comity._api.gateway.files.store import AttachmentStore
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.gateway.upstream.submit_results import Accepted, Answer, Refused, Rejected
from comity._api.protocol.problems import Problem
from comity._api.runtime.condition_metric import ConditionGauge
from comity._api.runtime.expiry import ExpiryGauges, ExpiryTime
from comity._api.runtime.logs import dropped_lines
from comity._api.runtime.program_metrics import export_release

_STORAGE_WAIT_S = 2.0
LATENCY_BUCKETS_S = (0.002, 0.005, 0.01, 0.02, 0.04, 0.06, 0.1, 0.2, 0.3, 0.5, 1.0, 2.0, 5.0, 10.0, 30.0)


class GatewayMetrics:
    """A gateway's Prometheus metrics. Routes and streams update the counters; gauges are read at each scrape."""

    def __init__(
        self,
        pool: ValidatorPool,
        attachments: AttachmentStore | None = None,
        endings: Sequence[ExpiryTime] = (),
        unbound_tokens: Callable[[], int] = lambda: 0,
        erasures_asked: Callable[[], int] = lambda: 0,
        gate_alerts: Callable[[], Mapping[str, int]] = dict,
    ) -> None:
        self._pool = pool
        self._store = attachments
        self._is_shared = attachments is not None and attachments.shared is not None
        self._reading: asyncio.Future[None] | None = None
        self._part_being_read = DATABASE
        self._unbound = unbound_tokens
        self._open_erasures = erasures_asked
        self._count_gate_alerts = gate_alerts
        self.read_backup_times: Callable[[], None] = lambda: None
        self.registry = CollectorRegistry()
        self._conditions = ConditionGauge(self.registry)
        export_release(self.registry)
        self._endings = endings
        self._ending_gauges = ExpiryGauges("comity_gateway", self.registry)
        self._requests = Counter(
            "comity_gateway_requests", "HTTP requests", ["operation", "status"], registry=self.registry
        )
        self._latency = Histogram(
            "comity_gateway_request_seconds",
            "Time from a request to the start of its answer",
            ["operation"],
            buckets=LATENCY_BUCKETS_S,
            registry=self.registry,
        )
        statements = Counter("comity_gateway_statements", "Statements answered", ["answer"], registry=self.registry)
        # Looked up once: the submit stream counts thousands a second.
        self._accepted = statements.labels("accepted")
        self._rejected = statements.labels("rejected")
        self._refused = statements.labels("refused")
        self._unavailable = statements.labels("unavailable")
        self.copying = CopyMetrics(self.registry)
        self.openings = Counter(
            "comity_gateway_openings", "Sealed files that were opened for a caller", ["kind"], registry=self.registry
        )
        self._streams = Gauge("comity_gateway_streams", "Open streams", ["kind"], registry=self.registry)
        self._in_flight = Gauge("comity_gateway_in_flight", "Statements not answered yet", registry=self.registry)
        self._in_flight_bytes = Gauge(
            "comity_gateway_in_flight_bytes", "Bytes of the statements not answered yet", registry=self.registry
        )
        self._awaiting_final = Gauge(
            "comity_gateway_awaiting_final", "Waits for an entry to become final", registry=self.registry
        )
        self._resent = Gauge(
            "comity_gateway_resent", "Statements sent again through another validator", registry=self.registry
        )
        self._final_size = Gauge("comity_gateway_final_size", "Entries that are final", registry=self.registry)
        self._validator_up = Gauge(
            "comity_gateway_validator_up", "Whether the stream to a validator is open", ["validator"],
            registry=self.registry,
        )  # fmt: skip
        self._authority_reachable = Gauge(
            "comity_gateway_authority_reachable", "Whether our validators reach an authority", ["authority"],
            registry=self.registry,
        )  # fmt: skip

        self._unbound_tokens = Gauge(
            "comity_gateway_unbound_tokens",
            "Tokens accepted since the start that name only the log, not this authority",
            registry=self.registry,
        )
        self.tokens_without_ledger = Counter(
            "comity_gateway_tokens_without_ledger",
            "Tokens accepted that are bound to no ledger, for each role of their issuer",
            ["role"],
            registry=self.registry,
        )
        self._log_lines_dropped = Gauge(
            "comity_gateway_log_lines_dropped",
            "Log lines that were dropped because the disk is full or the reader is blocked",
            registry=self.registry,
        )
        self._attachments = Gauge("comity_gateway_attachments", "Attachments kept", ["kind"], registry=self.registry)
        self._attachment_bytes = Gauge(
            "comity_gateway_attachment_bytes", "Bytes of the attachments kept", ["kind"], registry=self.registry
        )
        self._attachments_damaged = Gauge(
            "comity_gateway_attachments_damaged",
            "Attachments set aside because their bytes had changed, or vanished and not given up",
            registry=self.registry,
        )
        self._free_bytes = Gauge(
            "comity_gateway_attachments_free_bytes",
            "Space for attachments that the quota leaves, and for a folder also its disk",
            ["storage"],
            registry=self.registry,
        )
        self._storage_up = Gauge(
            "comity_gateway_storage_up",
            "Whether the shared database takes a write, and the bucket answers",
            ["part"],
            registry=self.registry,
        )
        self._deletion_paused = Gauge(
            "comity_gateway_deletion_paused",
            "Whether nothing is deleted because the stores have disagreed or a restore is not confirmed",
            registry=self.registry,
        )
        self._database_id = Gauge(
            "comity_gateway_database_id",
            "A number that is equal at the gateways that use the same shared database, and differs for a copy of it",
            ["storage"],
            registry=self.registry,
        )
        self._erasures_asked = Gauge(
            "comity_gateway_erasures_asked",
            "Erasure requests that this authority has not answered yet",
            registry=self.registry,
        )
        self._gate_alerts = Gauge(
            "comity_gateway_gate_alerts",
            "Alerts of bridges in the officers' queue, about a vehicle, a barrier or a device",
            ["kind"],
            registry=self.registry,
        )

    def observe_request(self, operation: str, status: int, seconds: float) -> None:
        self._requests.labels(operation, str(status)).inc()
        self._latency.labels(operation).observe(seconds)

    def count_answer(self, answer: Answer) -> None:
        if isinstance(answer, Accepted):
            self._accepted.inc()
        elif isinstance(answer, Rejected):
            self._rejected.inc()
        elif isinstance(answer, Refused):
            self._refused.inc()
        else:
            self._unavailable.inc()

    @contextmanager
    def stream(self, kind: str) -> Iterator[None]:
        """Count a stream for as long as it is open."""
        gauge = self._streams.labels(kind)
        gauge.inc()
        try:
            yield
        finally:
            gauge.dec()

    async def scrape(self) -> bytes:
        """Return all metrics in Prometheus's text format. If the storage is slow, its gauges keep their last values."""
        await self._refresh()
        return self._render()

    async def _refresh(self) -> None:
        if self._reading is None or self._reading.done():
            self._reading = asyncio.ensure_future(asyncio.to_thread(self._read_storage))
        done, _ = await asyncio.wait([self._reading], timeout=_STORAGE_WAIT_S)
        for reading in done:
            reading.result()
        if not done and self._is_shared:
            self._storage_up.labels(self._part_being_read).set(0)

    def _read_storage(self) -> None:
        """An error, which the storage has logged, must not cost the other metrics."""
        for part, read in ((DATABASE, self._read_database), (BUCKET, self._read_files)):
            self._part_being_read, is_up = part, False
            with suppress(OSError, Problem):
                read()
                is_up = True
            if self._is_shared:
                self._storage_up.labels(part).set(is_up)

    def _read_database(self) -> None:
        self.read_backup_times()
        self._erasures_asked.set(self._open_erasures())
        for kind, number in self._count_gate_alerts().items():
            self._gate_alerts.labels(kind).set(number)
        if self._store is not None:
            for kind, (number, size_bytes) in self._store.counts().items():
                self._attachments.labels(kind).set(number)
                self._attachment_bytes.labels(kind).set(size_bytes)
            self._free_bytes.labels("shared" if self._is_shared else "folder").set(self._store.free_bytes)
            self._deletion_paused.set(self._store._journals.is_paused())
            if self._store.shared is not None:
                with self._store.shared.transaction() as db:  # a standby or a full disk still answers reads
                    set_setting(db, "probed_s", str(int(time.time())))
                self._database_id.labels("shared").set(database_id(self._store.shared))

    def _read_files(self) -> None:
        if self._store is not None:
            self._attachments_damaged.set(self._store.damaged + self._store._count_losses())

    def _render(self) -> bytes:
        pool = self._pool
        self._conditions.update()
        self._ending_gauges.set(self._endings, time.time_ns() // 1_000_000)
        self._in_flight.set(pool.streams.in_flight)
        self._in_flight_bytes.set(pool.streams.in_flight_bytes)
        self._awaiting_final.set(pool.finality.waiting)
        self._resent.set(pool.streams.resent)
        self._unbound_tokens.set(self._unbound())
        self._log_lines_dropped.set(dropped_lines())
        self._final_size.set(pool.finality.size)
        for lane in pool.lanes:
            self._validator_up.labels(lane.name).set(lane.up)
        status = pool.best_status()
        if status is not None:
            for authority in status.authorities:
                self._authority_reachable.labels(authority.name).set(authority.reachable)
        return generate_latest(self.registry)

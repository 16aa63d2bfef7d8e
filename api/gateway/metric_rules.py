"""Finds in the metrics of a post's programs what the alert rules find, so that it shows without Prometheus."""

import math
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import NamedTuple

from prometheus_client.samples import Sample

from comity._api.gateway.backup_times import BACKUPS
from comity._api.protocol.conditions import Observation
from comity._api.runtime.expiry import ExpiryTime, expiry_observations

_HOUR_S, _DAY_S = 3600, 86_400
_FREE_BYTES = "gateway_attachments_free_bytes"


class MetricHistory:
    """The newest samples of one program, and the past of those that a rule asks about. Names lack `comity_`."""

    def __init__(self) -> None:
        self.now_s = 0.0
        self._samples: dict[str, list[Sample]] = {}
        self._past: dict[object, deque[tuple[float, float]]] = {}

    def update(self, samples: Iterable[Sample], now_s: float) -> None:
        self.now_s, self._samples = now_s, {}
        for each in samples:
            self._samples.setdefault(each.name.removeprefix("comity_"), []).append(each)

    def samples(self, name: str, **labels: str) -> list[Sample]:
        return [each for each in self._samples.get(name, ()) if labels.items() <= each.labels.items()]

    def highest(self, name: str, **labels: str) -> float:
        return max((each.value for each in self.samples(name, **labels)), default=0.0)

    def trend(self, name: str, window_s: int, **labels: str) -> tuple[float, float]:
        """Return by how much a sum has changed within the window, and how many seconds of the window were seen."""
        value = sum(each.value for each in self.samples(name, **labels))
        past = self._past.setdefault((name, window_s, *labels.items()), deque())
        if past and (self.now_s < past[-1][0] or (name != _FREE_BYTES and value < past[-1][1])):
            past.clear()  # the program has restarted, or its queue has shrunk
        if not past or self.now_s - past[-1][0] >= window_s / 60:
            past.append((self.now_s, value))
        while self.now_s - past[0][0] > window_s:
            past.popleft()
        return value - past[0][1], self.now_s - past[0][0]

    def rise(self, name: str, window_s: int = 900, /, **labels: str) -> float:
        return self.trend(name, window_s, **labels)[0]


class MetricRule(NamedTuple):
    """The cause is shown to anybody, so it has no figures and no labels."""

    cause: str
    applies: Callable[[MetricHistory], object]


def _is_slow(seen: MetricHistory, interval: str, limit_s: int) -> bool:
    name = "dwell_seconds_bucket"
    bounds = [each.labels["le"] for each in seen.samples(name, interval=interval)]
    bound = min((each for each in bounds if float(each) >= limit_s), key=float, default="+Inf")
    in_time, total = (seen.rise(name, 2 * _HOUR_S, interval=interval, le=each) for each in (bound, "+Inf"))
    return in_time < 0.95 * total


def _is_filling(seen: MetricHistory) -> bool:
    if not seen.samples(_FREE_BYTES):
        return False
    change, span_s = seen.trend(_FREE_BYTES, 3 * _DAY_S)
    return seen.highest(_FREE_BYTES) + (change * 31 * _DAY_S / span_s if span_s >= _DAY_S else 0) <= 0


def _is_scrub_late(seen: MetricHistory) -> bool:
    started_s = seen.highest("process_start_time_seconds") or seen.now_s
    return any(seen.now_s - (each.value or started_s) > 7 * _DAY_S for each in seen.samples("scrub_last_pass_seconds"))


RULES = {
    "damage_found": MetricRule("it found damage in its data", lambda m: m.highest("scrub_faults")),
    "scrub_late": MetricRule("it has not verified all its data for a week", _is_scrub_late),
    "log_lost": MetricRule(
        "it has dropped lines of its log",
        lambda m: m.rise("log_lines_dropped", _HOUR_S) + m.rise("gateway_log_lines_dropped", _HOUR_S),
    ),
    "attachments_full": MetricRule(
        "it had no room for a file",
        lambda m: (
            m.rise("gateway_requests_total", status="507") + m.rise("gateway_copy_failures_total", reason="no_room")
        ),
    ),
    "attachments_filling": MetricRule("its space for files will be full within a month", _is_filling),
    "erasure_asked": MetricRule("a request awaits a decision", lambda m: m.highest("gateway_erasures_asked")),
    "device_keys_expiring": MetricRule(
        "keys of participants expire within a week",
        lambda m: m.highest("participants_ending_within_7_days") > m.highest("participants_ended"),
    ),
    "statements_piling_up": MetricRule(
        "its queue keeps growing", lambda m: m.rise("pending_statements", 600) and m.highest("pending_statements") > 100
    ),
    "many_refusals": MetricRule("it has refused many statements", lambda m: m.rise("statements_refused_total") > 20),
    "gateway_faults": MetricRule("requests have failed", lambda m: m.rise("gateway_requests_total", status="500")),
    "participant_limited": MetricRule(
        "a participant's statements keep being rejected", lambda m: m.highest("rate_limited_participants")
    ),
    "budget_exceeded": MetricRule("a participant has spent its budget", lambda m: m.rise("budget_refusals_total")),
    "statements_late": MetricRule(
        "over a fifth of the statements were signed long before they came",
        lambda m: m.rise("statements_late_total", _HOUR_S) > 0.2 * m.rise("statements_accepted_total", _HOUR_S),
    ),
    "peer_offences": MetricRule(
        "a validator has sent it invalid messages",
        lambda m: sum(
            m.rise(each, _HOUR_S) for each in ("peer_offences", "snapshots_refused", "malformed_blocks_total")
        ),
    ),
    "barrier_stuck": MetricRule("a barrier does not open", lambda m: m.highest("gateway_gate_alerts", kind="barrier")),
    "device_fault": MetricRule("a device needs attention", lambda m: m.highest("gateway_gate_alerts", kind="device")),
    "answers_slow": MetricRule("one truck in twenty waits over an hour", lambda m: _is_slow(m, "answer", _HOUR_S)),
    "border_slow": MetricRule(
        "one truck in twenty stands over four hours", lambda m: _is_slow(m, "border", 4 * _HOUR_S)
    ),
    "connector_failing": MetricRule("one of its parts keeps failing", lambda m: m.highest("connect_failing")),
    "connector_behind": MetricRule(
        "it does not reach the end of the log",
        lambda m: any(m.now_s - each.value > 60 for each in m.samples("connect_caught_up_timestamp_seconds")),
    ),
    "connector_message_stuck": MetricRule(
        "a message has waited over 15 minutes",
        lambda m: m.highest("connect_oldest_waiting_seconds", direction="out") > 900,
    ),
    "connector_dead_letters": MetricRule("it has set messages aside", lambda m: m.highest("connect_dead_letters")),
    "connector_data_loss": MetricRule("its data folder was lost or restored", lambda m: m.highest("connect_data_loss")),
    "connector_tables_incomplete": MetricRule(
        "its tables lack records", lambda m: m.highest("connect_tables_set_aside_records")
    ),
}


def _gateway_expiries(name: str, seen: MetricHistory) -> Iterator[ExpiryTime]:
    """Validators report their own expiries, but those of another gateway are only in its metrics."""
    for sample in seen.samples("gateway_ends_timestamp_seconds"):
        if 0 < sample.value < math.inf:
            yield ExpiryTime(sample.labels.get("what", name), int(sample.value * 1000))


def observe_metrics(programs: Mapping[str, MetricHistory], *, expects_backups: bool) -> Iterator[Observation]:
    """Yield what is wrong at each program, and what shows only between the gateways."""
    gateways = [each for each in programs.values() if each.samples("gateway_storage_up") or each.samples(_FREE_BYTES)]
    for name, seen in programs.items():
        yield from (Observation(code, name, rule.cause) for code, rule in RULES.items() if rule.applies(seen))
        if seen.highest("lane_offline"):
            yield Observation("lane_offline", name, "it runs, but reaches no gateway")
        yield from expiry_observations(_gateway_expiries(name, seen), int(seen.now_s * 1000))
        if len(gateways) > 1 and seen.samples(_FREE_BYTES, storage="folder"):
            yield Observation("storage_not_shared", name, "it uses its own folder, so it ignores the others' holds")
    connected = [each for each in programs.values() if each.highest("gateway_storage_up", part="database")]
    if len({each.highest("gateway_database_id") for each in connected}) > 1:
        yield Observation("databases_differ", "", "the gateways use different databases")
    for what in BACKUPS:
        last_s = max(each.highest("gateway_backup_last_success_seconds", what=what) for each in programs.values())
        if (last_s or expects_backups) and all(each.now_s - last_s > 3 * _HOUR_S for each in programs.values()):
            yield Observation("backup_stale", what, "no backup has succeeded in the last three hours")

"""How far a connector has come, for `comity connect status` and for Prometheus. All of it is read from the data.

## Operate

`comity connect check` sends no message, so it cannot test a webhook's secret. `replay`, `reconcile`, `copies` and a new
output read the log again from its start, so they take longer as the ledger grows.

`examples/requirements/connect.txt` pins the connector's dependencies.

A *dead letter* is a message that cannot be processed or delivered. It is saved in `data/dead-letters`, with its reason
in a file `.reason.json`. Reasons and the log hide a declaration's values, but the dead letter is not sealed, so delete
it when done. To retry an incoming one, send it again. For an outgoing one, use `replay`.

If the ledger lacks [the contract versions that it needs](docs/guides/upgrade.md#contract-versions), the connector signs
nothing, but still keeps incoming messages and delivers outgoing ones. That wait does not count towards
`patience_hours`.

Metrics begin with `comity_connect_`. [The alerts](docs/examples/connect-alerts.yaml) use `failing`,
`caught_up_timestamp_seconds`, `oldest_waiting_seconds`, `dead_letters`, `data_loss` and `tables_set_aside_records`.
There are also `position`, `lag_entries`, `tables_lag_entries`, `waiting_messages` and `messages_total`.
"""

import json
import sqlite3
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, suppress
from typing import Any

from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from comity._api.connect.config import ConnectorConfig
from comity._api.connect.data_mark import recorded_loss
from comity._api.connect.dead_letters import DeadLetters
from comity._api.connect.followers.agenda import Agenda
from comity._api.connect.inputs.inbox import DONE, WAITING, Inbox
from comity._api.connect.store import Store

_SHOWN_REASONS = 10
_PREFIX = "comity_connect_"
_OUTBOX = "FROM outbox WHERE output = ?"
_INBOX = f"FROM inbox WHERE status = '{WAITING}' AND input = ?"


def record_trouble(store: Store, part: str, trouble: str) -> None:
    """Keep a part's failure for `status` and `reconcile`, unless the failure is that of the store."""
    with suppress(sqlite3.Error):
        store.set_meta(f"trouble/{part}", trouble.encode(errors="replace").decode())


def recorded_troubles(store: Store) -> dict[str, str]:
    """Return the failure of each part that fails now, or failed when the connector stopped."""
    rows = store.rows("SELECT name, value FROM meta WHERE name LIKE 'trouble/%' AND value != ''")
    return {name.removeprefix("trouble/"): trouble for name, trouble in rows}


def read_status(config: ConnectorConfig, store: Store) -> dict[str, Any]:
    with store.snapshot():
        position = store.meta("position", 0)
        return {
            "position": position,
            "lag_entries": max(0, store.meta("ledger_size", 0) - position),
            "tables_lag_entries": config.tables and max(0, position - store.meta("tables_size", 0)),
            "tables_set_aside": json.loads(store.meta("tables_set_aside", "[]")) if config.tables else [],
            "caught_up_s": store.meta("caught_up_s"),
            "failing": recorded_troubles(store),
            "data_loss": recorded_loss(store) or None,
            "routine": config.routine and _routine(store),
            "channels": [
                *(_channel(config, store, "out", each.name) for each in config.outputs),
                *(_channel(config, store, "in", each.name) for each in config.inputs),
            ],
        }


def _routine(store: Store) -> dict[str, Any]:
    left = [{"what": key, "reason": reason} for key, reason in Agenda(store).reasons().items() if reason]
    return {"done": store.meta("routine_steps", 0), "left": left}


def _channel(config: ConnectorConfig, store: Store, direction: str, name: str) -> dict[str, Any]:
    rows, since, what = (_OUTBOX, "queued_s", "record") if direction == "out" else (_INBOX, "received_s", "name")
    ((waiting, oldest_s),) = store.rows(f"SELECT count(*), min({since}) {rows}", name)
    reasons = f"SELECT {what}, reason {rows} AND reason != '' ORDER BY seq LIMIT {_SHOWN_REASONS}"
    held_up = store.rows(reasons, name)
    if direction == "in":
        left = Inbox(store).left_files(name)
        times_s = [each.since_s for each in left if each.since_s is not None]
        waiting, oldest_s = waiting + len(times_s), min(filter(None, (oldest_s, *times_s)), default=None)
        held_up += [(each.name, each.reason) for each in left[:_SHOWN_REASONS]]
    return {
        "name": name,
        "direction": direction,
        "done": store.meta(f"{DONE}/{name}", 0),
        "waiting": waiting,
        "oldest_waiting_s": 0.0 if oldest_s is None else round(max(0.0, time.time() - oldest_s), 3),
        "dead_letters": DeadLetters(config.dead_letters).count(name),
        "held_up": [{"what": each, "reason": reason} for each, reason in held_up],
    }


class StatusCollector(Collector):
    """`troubles` returns the present failure of each part, or an empty text."""

    def __init__(self, config: ConnectorConfig, store: Store, troubles: Callable[[], Mapping[str, str]]) -> None:
        self._config = config
        self._store = store
        self._troubles = troubles

    def collect(self) -> Iterator[Metric]:
        with closing(self._store):  # each scrape has a thread, and so a connection, of its own
            status = read_status(self._config, self._store)
        yield GaugeMetricFamily(f"{_PREFIX}position", "Entries of the log that were read.", status["position"])
        yield GaugeMetricFamily(f"{_PREFIX}lag_entries", "Final entries that were not read yet.", status["lag_entries"])
        if self._config.tables is not None:
            meaning = "Entries that were read and are not in the tables yet."
            yield GaugeMetricFamily(f"{_PREFIX}tables_lag_entries", meaning, status["tables_lag_entries"])
            meaning = "Records of which the tables lack rows, because those could not be derived or stored."
            yield GaugeMetricFamily(f"{_PREFIX}tables_set_aside_records", meaning, len(status["tables_set_aside"]))
        meaning = "When the connector was last at the end of the log."
        yield GaugeMetricFamily(f"{_PREFIX}caught_up_timestamp_seconds", meaning, status["caught_up_s"] or 0)
        meaning = "1 after the data folder was lost or restored, until `reconcile --repair`."
        yield GaugeMetricFamily(f"{_PREFIX}data_loss", meaning, bool(status["data_loss"]))
        for family, name, member, meaning in (
            (CounterMetricFamily, "messages", "done", "Messages that were delivered, or decided."),
            (GaugeMetricFamily, "waiting_messages", "waiting", "Messages in the queue."),
            (
                GaugeMetricFamily,
                "oldest_waiting_seconds",
                "oldest_waiting_s",
                "Age of the oldest message in the queue.",
            ),
            (GaugeMetricFamily, "dead_letters", "dead_letters", "Messages in the dead-letter folder."),
        ):
            metric = family(_PREFIX + name, meaning, labels=["direction", "channel"])
            for channel in status["channels"]:
                metric.add_metric([channel["direction"], channel["name"]], channel[member])
            yield metric
        failing = GaugeMetricFamily(
            f"{_PREFIX}failing", "1 from a failure of a part until it works again.", labels=["part"]
        )
        for part, trouble in self._troubles().items():
            failing.add_metric([part], bool(trouble))
        yield failing

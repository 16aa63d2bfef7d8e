"""The Prometheus metrics of the connection to each peer. They are read at each scrape, so a removed peer disappears."""

from collections.abc import Callable, Iterable, Iterator

from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from comity._nodes.validator.transport.streams import PeerStatus


class PeerCollector(Collector):
    def __init__(self, statuses: Callable[[], Iterable[PeerStatus]]) -> None:
        self._statuses = statuses

    def describe(self) -> Iterator[Metric]:
        """Return the metrics with one sample each, so that their labels can be listed."""
        return self._metrics([PeerStatus("", "", "none", 0.0, 0, 0, None)])

    def collect(self) -> Iterator[Metric]:
        return self._metrics(self._statuses())

    def _metrics(self, statuses: Iterable[PeerStatus]) -> Iterator[Metric]:
        round_trip = GaugeMetricFamily(
            "comity_peer_round_trip_seconds", "Round trip to a connected validator, queues included", labels=["peer"]
        )
        sent = CounterMetricFamily(
            "comity_peer_sent_bytes", "Bytes sent to a validator, without TLS and TCP headers", labels=["peer"]
        )
        received = CounterMetricFamily("comity_peer_received_bytes", "Bytes received from a validator", labels=["peer"])
        connection = GaugeMetricFamily(
            "comity_peer_connection",
            "1 while a stream is open that this validator dialled (outgoing) or accepted (incoming)",
            labels=["peer", "direction"],
        )
        for peer in statuses:
            if peer.round_trip_ms is not None:
                round_trip.add_metric([peer.validator], peer.round_trip_ms / 1000)
            sent.add_metric([peer.validator], peer.sent_bytes)
            received.add_metric([peer.validator], peer.received_bytes)
            for direction in ("outgoing", "incoming"):
                connection.add_metric([peer.validator, direction], peer.direction in (direction, "both"))
        yield from (round_trip, sent, received, connection)

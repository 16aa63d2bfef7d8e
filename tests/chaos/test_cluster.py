"""How long the chaos run waits for a validator that rebuilds its index."""

from types import SimpleNamespace

import pytest

from comity._nodes.validator.monitoring.observations import rebuilding
from tests.chaos import cluster

ENTRIES = 200_000


@pytest.mark.parametrize(
    ("per_s", "stalls_at", "is_back"), [(120, ENTRIES, True), (50, ENTRIES, False), (5000, 190_000, False)]
)
def test_an_index_must_keep_its_rate_and_not_stall(monkeypatch, per_s, stalls_at, is_back):
    clock = SimpleNamespace(now_s=0)

    def sleep(_):
        clock.now_s += 1

    def readiness(_):
        index = SimpleNamespace(is_rebuilding=True, covered=min(stalls_at, per_s * clock.now_s))
        stores = SimpleNamespace(
            log_index=index, chain=SimpleNamespace(size=ENTRIES), state_lists=SimpleNamespace(complete=True)
        )
        return index.covered == ENTRIES, "; ".join(rebuilding(SimpleNamespace(stores=stores)))

    monkeypatch.setattr(cluster, "time", SimpleNamespace(monotonic=lambda: clock.now_s, sleep=sleep))
    network = SimpleNamespace(nodes={"new": SimpleNamespace(running=True)}, readiness=readiness)
    assert [*cluster.Cluster.wait_ready(network, ["new"], 60)] == ([] if is_back else ["new"])
    assert is_back or clock.now_s < 130

"""A locked console learns that something waits, and its tokens open nothing else."""

from unittest import mock

import pytest

from comity._api.gateway.access.audiences import PUBLIC
from comity._api.gateway.files.storage.interfaces import DATABASE, StorageUnavailable
from comity._api.gateway.server.http import ALL_ROUTES
from comity._api.gateway.trucks.gate_alerts import GateAlerts
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import AGRO, CN, GATE, KZ
from tests.support.ledger.corridor import ORIGIN

FOR_ALERTS = f"{ORIGIN}#kz-kgd/alerts"
NEED = {"since_ms": 5, "why": "incomplete", "detail": "", "there": ["photo"], "missing": ["mass"]}


@pytest.fixture
def gateway():
    with local_gateway("kz-kgd", IndexedPost()) as gateway:
        yield gateway


def alerts_of(gateway):
    return {each.pop("revision"): each for each in gateway.ask("alerts", audience=FOR_ALERTS)["alerts"]}


def test_a_stopped_truck_and_a_gate_show_without_their_details(gateway):
    post = gateway.border
    mrn = post.trip(post.declare(30), "started")
    before = alerts_of(gateway)

    post.do("incident", KZ, mrn, {"code": "accident"})
    gateway.ask("gates/2", GATE, "PUT", json=NEED)

    assert [each for revision, each in alerts_of(gateway).items() if revision not in before] == [
        {"urgent": False, "contract": "escort", "state": "held"},
        {"urgent": True, "contract": "", "state": ""},
    ]


def test_a_truck_that_is_stopped_again_calls_again(gateway):
    post = gateway.border
    mrn = post.trip(post.declare(30), "started")
    post.do("incident", KZ, mrn, {"code": "accident"})
    before = alerts_of(gateway)

    post.do("resume", KZ, mrn)
    post.do("incident", KZ, mrn, {"code": "accident"})

    assert [each["state"] for revision, each in alerts_of(gateway).items() if revision not in before] == ["held"]


def test_a_failing_storage_does_not_silence_a_stopped_truck(gateway):
    post = gateway.border
    post.do("incident", KZ, post.trip(post.declare(30), "started"), {"code": "accident"})

    with mock.patch.object(GateAlerts, "rows", side_effect=StorageUnavailable(DATABASE, "down")):
        alerts = alerts_of(gateway)

    assert "held" in [each["state"] for each in alerts.values()]


def test_a_token_for_alerts_opens_no_other_operation_even_after_it_was_accepted(gateway):
    operations = {(method, route.path_format) for route in ALL_ROUTES for method in route.methods}
    guarded = {(method, path) for method, path in operations if f"{method.replace('HEAD', 'GET')} {path}" not in PUBLIC}
    gateway.ask("alerts", audience=FOR_ALERTS)

    statuses = {
        (method, path): gateway.request(method, path.removeprefix("/v1/"), audience=FOR_ALERTS, json={}).status_code
        for method, path in guarded
    }

    assert len(statuses) > 80
    assert [each for each, status in statuses.items() if status != 401] == [("GET", "/v1/alerts")]


@pytest.mark.parametrize("who", [CN, AGRO, GATE])
def test_only_this_sides_officers_get_alerts(gateway, who):
    assert gateway.request("GET", "alerts", who, audience=FOR_ALERTS).status_code == 404


def test_a_token_for_the_other_sides_alerts_is_refused(gateway):
    assert gateway.request("GET", "alerts", audience=f"{ORIGIN}#cn-gacc/alerts").status_code == 401

"""Gates ask for a person, and the officers of their authority see it."""

import pytest

from comity._api.client.http import AsyncClient, TokenSigner
from comity._api.gateway.trucks.gate_alerts import MAX_LANES_PER_TERMINAL, TTL_S, GateAlerts
from comity._api.protocol.problems import Problem
from tests.support.gateway.fake_validator import ORIGIN
from tests.support.gateway.people import MRNS
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.served_gateway import ServedGateway

GATE, OFFICER = "kz/terminal/gate-1", "kz-kgd/officer"
NEED = {"since_ms": 5, "why": "incomplete", "detail": "", "movement": MRNS[0], "there": ["photo"], "missing": ["mass"]}


@pytest.mark.parametrize("lane", ["2", "2/in", "Полоса 2"])
async def test_an_officer_sees_a_gate_alert_until_it_is_cleared(running: ServedGateway, lane: str) -> None:
    signer = TokenSigner(running.people[GATE], participant=GATE, origin=ORIGIN)
    async with AsyncClient(running.url, signer=signer) as gate:
        await gate.ask_for_person(lane, NEED)
        seen = await running.http.get("/v1/gates", headers=running.auth(OFFICER))
        assert seen.json() == {"gates": [{"terminal": GATE, "lane": lane, "device": "", **NEED}]}
        await gate.ask_for_person(lane, None)
    seen = await running.http.get("/v1/gates", headers=running.auth(OFFICER))
    assert seen.json() == {"gates": []}


@pytest.mark.parametrize("who", ["kz/carrier/sary", "cn-gacc/system", "cn/terminal/gate-101"])
async def test_nobody_else_may_report_or_see_gate_alerts(running: ServedGateway, who: str) -> None:
    assert (await running.http.get("/v1/gates", headers=running.auth(who))).status_code == 404
    asked = await running.http.put("/v1/gates/2", headers=running.auth(who), json=NEED)
    assert asked.status_code == 404


async def test_an_invalid_report_is_refused_with_the_field_name(running: ServedGateway) -> None:
    for wrong in ({"why": "because"}, NEED | {"since_ms": True}):
        asked = await running.http.put("/v1/gates/2", headers=running.auth(GATE), json=wrong)
        assert (asked.status_code, "since_ms" in asked.json()["detail"]) == (400, True)


def test_alerts_expire_and_their_number_is_limited() -> None:
    now_s = [0.0]
    attended = GateAlerts(lambda: now_s[0])
    for lane in range(MAX_LANES_PER_TERMINAL):
        attended.tell(GATE, str(lane), {"since_ms": lane})
    with pytest.raises(Problem):
        attended.tell(GATE, "more", {"since_ms": 0})
    attended.tell("kz/terminal/gate-2", "1", {"since_ms": 99})
    assert attended.rows()[-1]["terminal"] == "kz/terminal/gate-2"
    now_s[0] = TTL_S
    assert attended.rows() == []


async def test_a_truck_may_report_a_device_but_not_a_vehicle_or_a_barrier(running: ServedGateway) -> None:
    truck = "kz/truck/t-001"
    fault = {"since_ms": 5, "why": "session_lost", "device": "broker"}
    for refused in (NEED, fault | {"why": "barrier"}):
        assert (await running.http.put("/v1/gates/fleet", headers=running.auth(truck), json=refused)).status_code == 404
    assert (await running.http.put("/v1/gates/fleet", headers=running.auth(truck), json=fault)).status_code == 200
    await running.http.put("/v1/gates/2", headers=running.auth(GATE), json=NEED | {"why": "barrier"})
    seen = (await running.http.get("/v1/gates", headers=running.auth(OFFICER))).json()["gates"]
    assert {(row["terminal"], row["device"]) for row in seen} == {(truck, "broker"), (GATE, "")}
    assert (await running.http.get("/v1/gates", headers=running.auth(truck))).status_code == 404
    metrics = (await running.http.get(running.metrics_url)).text
    for kind, number in (("barrier", 1), ("device", 1), ("vehicle", 0)):
        assert f'comity_gateway_gate_alerts{{kind="{kind}"}} {number}.0' in metrics
    await running.http.delete("/v1/gates/fleet", headers=running.auth(truck))
    await running.http.delete("/v1/gates/2", headers=running.auth(GATE))
    assert (await running.http.get("/v1/gates", headers=running.auth(OFFICER))).json() == {"gates": []}


def test_trucks_cannot_crowd_out_the_gates(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("comity._api.gateway.trucks.gate_alerts.MAX_LANES", 1)
    alerts = GateAlerts()
    alerts.tell("kz/truck/t-001", "fleet", {"since_ms": 1}, is_truck=True)
    with pytest.raises(Problem):
        alerts.tell("kz/truck/t-002", "fleet", {"since_ms": 1}, is_truck=True)
    alerts.tell(GATE, "2", {"since_ms": 2})
    assert len(alerts.rows()) == 2


def test_the_alert_of_a_yard_with_a_place_of_its_own_reaches_the_officers_of_the_post() -> None:
    post = IndexedPost()
    post.enrol("kz/elevator/scale", "terminal", post="KZ/ELEVATOR-7@46700000,82700000", steps=["load"])
    post.enrol("kz/nur-zholy/lane", "terminal", post="KZ/NURZHOLY@44150000,80330000", steps=["offer"])
    with local_gateway("kz-kgd", post) as gateway:
        for terminal in ("kz/elevator/scale", "kz/nur-zholy/lane"):
            assert gateway.request("PUT", "gates/1", terminal, json=NEED).is_success

        assert [each["terminal"] for each in gateway.ask("gates?post=KZ/BAKHTY")["gates"]] == ["kz/elevator/scale"]

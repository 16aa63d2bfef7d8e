"""Faults of devices reach the officers' queue, and leave it when they end."""

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

from comity._api.bridge.alerts import ALERT_INTERVAL_S, LaneAlert
from comity._api.bridge.fleet.watch import RECHECK_S, FleetWatch
from comity._api.bridge.health import DEVICE_FAULT, RETRY_DELAY_S, SESSION_LOST, DeviceHealth
from comity._api.client.exchange import ClientError, Unreachable
from comity._api.gateway.routes.records.gates import Need
from tests.support.contracts import corridor as c
from tests.support.harnesses.scripted_lane import ScriptedLane, ScriptedLink, ledger_at


class Queue:
    def __init__(self) -> None:
        self.now_s, self.is_away = 0.0, False
        self.calls: list[tuple[str, str | None]] = []
        self.health = DeviceHealth(90, lambda: self.now_s)

    async def _publish(self, device: str, alert: LaneAlert | None) -> None:
        if self.is_away:
            raise Unreachable("no answer")
        self.calls.append((device, alert and alert.why))

    async def after(self, seconds: float) -> list[tuple[str, str | None]]:
        self.now_s, self.calls = self.now_s + seconds, []
        await self.health.publish(self._publish)
        return self.calls


async def test_a_lasting_fault_is_published_repeated_and_cleared_even_across_an_outage() -> None:
    queue = Queue()
    queue.health.fault("weighbridge", DEVICE_FAULT, "connection closed")
    assert await queue.after(89) == []
    queue.health.fault("weighbridge", DEVICE_FAULT, "connection refused")
    assert await queue.after(1) == [("weighbridge", DEVICE_FAULT)]
    assert await queue.after(1) == []
    assert await queue.after(ALERT_INTERVAL_S) == [("weighbridge", DEVICE_FAULT)]
    queue.health.recovered("weighbridge")
    queue.is_away = True
    assert await queue.after(1) == []
    queue.is_away = False
    assert await queue.after(RETRY_DELAY_S) == [("weighbridge", None)]
    assert await queue.after(1000) == []


async def test_an_event_is_published_at_once_and_ends_by_itself() -> None:
    queue = Queue()
    queue.health.fault("broker session", SESSION_LOST, "", lasts_s=100)
    assert await queue.after(0) == [("broker session", SESSION_LOST)]
    assert await queue.after(100) == [("broker session", None)]


def test_a_gateway_accepts_any_alert_and_gets_no_password() -> None:
    alert = LaneAlert(1, "barrier", "http://a:hunter2@plc " + "x" * 900, "", ("y" * 300,) * 60, device="z" * 300)
    assert "hunter2" not in Need.model_validate(alert.document()).detail


class Truck:
    """A truck's link to the gateway."""

    def __init__(self, name: str, state: str) -> None:
        self.row = {"truck": name, "state": state, "mrn": c.MRN}
        self.alerts: dict[str, Any] = {}

    def trying_once(self) -> Truck:
        return self

    async def movements(self) -> AsyncIterator[dict[str, Any]]:
        yield self.row

    async def ask_for_person(self, lane: str, need: dict[str, Any] | None) -> None:
        if self.row["state"] == "suspended":
            raise ClientError("unknown key")
        self.alerts[lane] = need


async def test_only_a_driving_truck_counts_as_silent_and_only_while_the_broker_is_there() -> None:
    trucks: Any = {state: Truck(state, state) for state in ("suspended", "started", "at_border", "discharged")}
    now_s, last_message_ms, health = [1000.0], {}, DeviceHealth()
    watch = FleetWatch(last_message_ms, trucks, health, 600, lambda: now_s[0])

    async def silent_after(seconds: float) -> list[str]:
        now_s[0] += seconds
        await watch.check()
        await health.publish(watch.publish)
        return [name for name, truck in trucks.items() if truck.alerts.get("fleet")]

    assert await silent_after(599) == []
    assert await silent_after(1) == ["started"]
    assert trucks["started"].alerts["fleet"]["movement"] == c.MRN
    last_message_ms["started"] = int(now_s[0] * 1000)
    assert await silent_after(1) == []
    health.fault("broker", DEVICE_FAULT, "cannot be reached")
    assert await silent_after(600 + RECHECK_S) == []
    assert trucks["started"].alerts["fleet: broker"]["device"] == "broker"


async def test_a_barrier_that_does_not_open_is_logged_once_and_shown_until_it_does(tmp_path: Path) -> None:
    gate = ScriptedLane(tmp_path, ScriptedLink(ledger_at("at_border")), ("offer",))
    gate.barrier.stuck = True
    gate.see_all()
    await gate.go()
    assert (gate.told, gate.rows) == (["the barrier does not open: no answer"], [])
    gate.now_ms += 91_000
    await gate.go()
    assert [(row.why, row.detail, row.movement) for row in gate.rows] == [("barrier", "no answer", c.MRN)]
    gate.barrier.stuck = False
    await gate.go()
    assert (gate.barrier.opened, gate.rows[-1]) == (1, None)


async def test_a_statement_that_never_becomes_final_calls_an_officer(tmp_path: Path) -> None:
    gate = ScriptedLane(tmp_path, ScriptedLink(ledger_at("at_border"), final=False), ("offer",))
    gate.see_all()
    await gate.go()
    gate.now_ms += 91_000
    await gate.go()
    assert ([row.why for row in gate.rows], gate.barrier.opened) == (["no_answer"], 0)

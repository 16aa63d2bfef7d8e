"""A truck of the demonstration that signs nothing: `comity bridge` does, over a real broker and a real network."""

from pathlib import Path

import pytest

from comity._nodes.demo.broker import mosquitto_program
from comity._nodes.demo.traffic import TrafficTiming, Trip
from comity._nodes.demo.up import demonstration


@pytest.mark.processes
@pytest.mark.skipif(mosquitto_program() is None, reason="mosquitto is not installed: apt-get install mosquitto")
async def test_a_truck_crosses_on_its_fleets_reports(tmp_path: Path) -> None:
    async with demonstration(tmp_path, TrafficTiming(step_s=0.5, patience_s=5), bridged=True, validators=1) as started:
        truck = next(iter(started.scenario.trucks.values()))
        trip = Trip(started.traffic, truck, 7_000_000, 0)
        await trip.take()
        client = started.clients[trip.home.name]
        movement = (await client.movement(trip.mrn))["record"]
        said = []
        async for event in client.events(subject=trip.mrn):
            if event.iss == truck.id:
                said.append(event.kind)
            if event.kind == "escort.unload":
                break
    assert movement["state"] == "discharged"
    assert movement["at_border"]["truck_ms"] is not None
    assert "escort.position" in said
    assert said.count("escort.reach_border") == 1
    assert "refused" not in (tmp_path / "bridge" / "bridge.log").read_text()

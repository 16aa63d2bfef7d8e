"""When a lane sends the alert about its vehicle again."""

from __future__ import annotations

from comity._api.bridge.alerts import Halt
from comity._api.bridge.lane.core.readings import LaneReadings
from comity.compat._lane_alerter import LaneAlerter
from comity.compat._vehicle_tracker import Passage


async def test_a_changed_cause_is_sent_within_seconds_and_an_unchanged_one_every_half_minute():
    sent = []

    async def publish(lane, alert):
        sent.append((second, alert.detail))

    alerter, passage = LaneAlerter("2", 0, lambda text: None, publish), Passage(0, LaneReadings("fleet/1"))
    for second in range(1, 40):
        await alerter.halted(passage, Halt("barrier", "not connected" if second == 1 else "refused"), second * 1000)
    assert sent == [(1, "not connected"), (6, "refused"), (36, "refused")]


async def test_the_next_vehicle_is_reported_at_once_although_its_cause_is_the_same():
    sent = []

    async def publish(lane, alert):
        sent.append(alert and alert.movement)

    alerter = LaneAlerter("2", 0, lambda text: None, publish)
    for now_ms, movement in enumerate(("first", "second"), 1):
        passage = Passage(0, LaneReadings("fleet/1"), movement=movement)
        await alerter.only_for(passage)
        await alerter.halted(passage, Halt("barrier", "refused"), now_ms)
    assert sent == ["first", None, "second"]

"""Publishes a lane's instructions to the dispatch system.

### Instructions over MQTT

With `dispatch.topic`, each instruction is published to `TOPIC/PLATE`, such as `post/instructions/KZ/778ABC18`, so that
the broker can limit each carrier to its own trucks. This needs no gateway.

```json
{"lane": "Exit 1", "visit": 1795312800123, "vehicle": "KZ/778ABC18", "movement": "26KZ000000000003J7",
 "action": "aside", "place": "Bay A", "expires_ms": 1795312845000}
```

A message is sent when the instruction changes, and again every three seconds. Ignore it after `expires_ms`. A truck
that the lane does not expect, such as a held one, has a `vehicle` but no `movement`.

If the lane cannot tell which truck it has, the topic is `TOPIC/unknown`, and the message is for the first truck in the
named lane. Once that truck has left the lane, its topic is `TOPIC/visits/VISIT`.

If your broker restricts client ids, allow the lane's id with the endings `-dispatch`, `-side-exit` and `-trigger` too.
The lane uses these for separate connections, so that nothing delays the barrier's command.
"""

import asyncio
import json
from collections.abc import Callable
from typing import Final

from comity._api.bridge.drivers.mqtt import BrokerRefused
from comity._api.bridge.drivers.mqtt_connection import NoSubscriber
from comity._api.bridge.health import DEVICE_FAULT, DeviceHealth
from comity._api.bridge.lane.core.director import DirectedTruck
from comity._api.bridge.lane.core.visit import has_lasted
from comity._api.bridge.lane.shell.lane import Lane

_POLL_S, _RETRY_S, _REPEAT_S = 0.1, 1.0, 3.0
_VALID_MS: Final = 5_000


def _subtopic(truck: DirectedTruck) -> str:
    return truck.vehicle or ("unknown" if truck.is_in_lane else f"visits/{truck.visit.began_ms}")


async def publish_instructions(
    lane: Lane, topic: str, publish: Callable[[str, bytes], None], health: DeviceHealth
) -> None:
    """Run until cancelled. `publish` blocks, and raises BrokerRefused."""
    sent_ms: dict[object, int] = {}
    while True:
        now_ms = lane.clock_ms()
        current = {
            (each.visit.began_ms, each.movement, each.vehicle, each.instruction): _subtopic(each)
            for each in lane.director.trucks()
            if each.instruction
        }
        sent_ms = {each: sent_ms.get(each, 0) for each in current}
        # One message a round, so that a slow broker never gets an instruction that has been replaced.
        due = min(current, key=sent_ms.__getitem__, default=None)
        if due is None or not has_lasted(sent_ms[due], now_ms, _REPEAT_S):
            await asyncio.sleep(_POLL_S)
            continue
        visit, movement, vehicle, instruction = due
        message = {"lane": lane.rules.name, "visit": visit, "vehicle": vehicle, "movement": movement}
        message |= {**instruction._asdict(), "expires_ms": now_ms + _VALID_MS}
        sent_ms[due] = now_ms
        try:
            await asyncio.to_thread(publish, f"{topic}/{current[due]}", json.dumps(message).encode())
        except NoSubscriber:  # a manned truck has no dispatch system
            pass
        except BrokerRefused as error:
            health.fault("dispatch", DEVICE_FAULT, f"the broker {error}")
            sent_ms[due] = now_ms - round(_REPEAT_S * 1000)  # it stays due, but behind the other trucks
            await asyncio.sleep(_RETRY_S)
            continue
        health.recovered("dispatch")

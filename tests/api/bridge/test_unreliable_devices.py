"""However a fleet's messages are damaged, repeated, delayed and reordered, no alarm is lost and no border is invented.

Damage replaces a field by null, by a wrong type or by an absurd value. It spares only the field that is the alarm, and
leaves `nodeStates` non-null, because null is how some fleets write an empty list.
"""

import copy
import datetime
import json
import random
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers.mqtt import Message
from comity._api.bridge.fleet.fleet import Fleet
from comity._api.bridge.fleet.inbox import Inbox
from comity._api.bridge.fleet.truck import DATED_BY_ARRIVAL, PendingStatement
from comity._contracts.escort.history.v3.payloads import _SCHEMAS
from comity._nodes.config.bridge import load_fleet_config
from tests.api.bridge.drivers.jt808_and_seals_support import FILE
from tests.support.contracts.corridor import make_mrn
from tests.support.lanes.fleets import START_MS

TRUCK, OLD, NEW = "cn/truck/t-001", make_mrn(1), make_mrn(2)
STATE, CONNECTION = "vda5050/v3/ACME/T/state", "uagv/v2/ACME/T/connection"
TERMINAL, SEAL = "jt808/c/013900000001/up", "seals/42"
VDA = """vda5050 = "ACME/T"
[vda5050]
border_nodes = ["BORDER"]
maps = [{ id = "m", points = [
  { x = 0, y = 0, latitude = 46.66, longitude = 82.75 }, { x = 1000, y = 0, latitude = 46.66, longitude = 82.763101 },
] }]
"""
JUNK = (None, [], {"a": 1}, True, -1, 1e300, "x" * 300)
BAD_TIMES = (*JUNK, 0, "000000000000", "000101000000", "1970-01-01T00:00:00.000Z", "2000-01-01T00:00:00Z")
SPARED = ("alarm", "event", "connectionState")


class Bridge:
    def __init__(self, folder: Path) -> None:
        shared = FILE.replace('"jt808/+/+/up"', '"$share/bridges/jt808/+/+/up"')
        (folder / "fleet.toml").write_text(shared + VDA)
        self.config = load_fleet_config(folder / "fleet.toml")
        self.inbox = Inbox(None)
        self.facts: list[PendingStatement] = []
        self.counts = BridgeCounters(lambda _: None)
        self.restart()

    def restart(self) -> None:
        config = self.config
        self.fleet = Fleet(
            config.trucks, config.sources, config.rules, self.inbox, self.counts, lambda _, m: self.facts.extend(m.new)
        )

    def codes(self) -> Counter[str]:
        return Counter(fact.payload["code"] for fact in self.facts if fact.kind == "escort.incident")

    def at_border(self) -> list[str]:
        return [fact.movement for fact in self.facts if fact.kind == "escort.reach_border"]


def time_at(second: int) -> datetime.datetime:
    return datetime.datetime.fromtimestamp(START_MS / 1000 + second, datetime.timezone(datetime.timedelta(hours=8)))


def state(second: int, order: str, last: tuple[str, int], ahead: list[int]) -> tuple[str, dict[str, Any]]:
    return STATE, {
        "timestamp": time_at(second).isoformat(),
        "orderId": order,
        "lastNodeId": last[0],
        "lastNodeSequenceId": last[1],
        "nodeStates": [{"nodeId": f"N{number}", "sequenceId": number} for number in ahead],
        "mobileRobotPosition": {"x": second, "y": 0, "mapId": "m", "localized": True},
        "velocity": {"vx": 1.0, "vy": 0.0},
    }


def terminal(second: int, alarm: int, *, buffered: bool = False) -> tuple[str, dict[str, Any]]:
    body = {"alarm": alarm, "status": 3, "latitude": 46_660_000, "longitude": 82_750_000, "speed": 0}
    body["time"] = time_at(second).strftime("%y%m%d%H%M%S")
    header = {"msg_id": 0x0704 if buffered else 0x0200, "phone": "013900000001", "msg_sn": second}
    return TERMINAL, {"header": header, "body": {"location": [body]} if buffered else body}


def seal(second: int, code: int) -> tuple[str, dict[str, Any]]:
    return SEAL, {"seal": {"id": 42}, "event": code, "time": time_at(second).isoformat()}


def connection(name: str) -> tuple[str, dict[str, Any]]:
    """The same bytes every time, as a will is."""
    return CONNECTION, {"timestamp": time_at(0).isoformat(), "connectionState": name}


def leaves(value: Any) -> Iterator[tuple[dict[str, Any], str]]:
    for each in value if isinstance(value, list) else [value]:
        for name, part in each.items() if isinstance(each, dict) else ():
            if name not in (*SPARED, "body", "location"):
                yield each, name
            yield from leaves(part)


def damaged(rng: random.Random, document: dict[str, Any]) -> dict[str, Any]:
    document = copy.deepcopy(document)
    parent, name = rng.choice(list(leaves(document)))
    if name in ("time", "timestamp"):
        parent[name] = rng.choice(BAD_TIMES)
    elif name == "nodeStates":
        parent[name] = rng.choice([each for each in JUNK if each])
    elif name in ("msg_id", "id", "sequenceId"):  # another number, or a text as an id, would be another valid value
        parent[name] = rng.choice(JUNK[:4])
    else:
        parent[name] = rng.choice(JUNK)
    return document


@dataclass
class Journey:
    messages: list[tuple[int, str, dict[str, Any]]]
    codes: set[str]
    breaks: int
    crosses: bool


def journey(rng: random.Random) -> Journey:
    """The old order ends at the border. The new one begins at a temporary node, and may return to the border."""
    crosses, breaks = rng.random() < 0.5, rng.randint(0, 3)
    messages = [(second, *state(second, OLD, ("BORDER", 8), [])) for second in range(3)]
    messages += [(second, *state(second, NEW, ("BORDER", 8), [0, 2, 4, 6])) for second in range(3, 6)]
    messages += [(second, *state(second, NEW, ("N2", 2), [4, 6])) for second in range(6, 9)]
    if crosses:
        messages += [(second, *state(second, NEW, ("BORDER", 4), [6])) for second in range(40, 43)]
    for number in range(breaks):
        messages += [(10 + number * 2, *connection("ONLINE")), (11 + number * 2, *connection("CONNECTIONBROKEN"))]
    alarms = {23: "03", rng.choice((26, 28, 31)): "07"}
    codes = set()
    for second in range(10, 30, 2):
        bits = [bit for bit in alarms if rng.random() < 0.15]
        messages.append((second, *terminal(second, sum(1 << bit for bit in bits), buffered=rng.random() < 0.3)))
        codes |= {alarms[bit] for bit in bits}
    for code in rng.sample((1, 2, 4, 5), 2):
        messages.append((20 + code, *seal(20 + code, code)))
        codes.add(f"{code:02}")
    return Journey(messages, codes, breaks, crosses)


def deliveries(rng: random.Random, trip: Journey) -> list[Message]:
    """Damage, delay and repeat messages. A broker keeps the order of wills and `ONLINE`s, which share a topic."""
    sent = []
    for second, topic, document in trip.messages:
        is_spared = document.get("lastNodeSequenceId") == 4 and second == 42  # one state at the border is whole
        payload = json.dumps(document if is_spared or rng.random() < 0.4 else damaged(rng, document)).encode()
        come_ms = START_MS + 60_000 if topic == CONNECTION else START_MS + second * 1000 + rng.randint(0, 90_000)
        message = Message(topic, payload, come_ms, packet_id=len(sent) + 1)
        sent.append(message)
        later_ms = come_ms + rng.randint(1, 90_000)
        if rng.random() < 0.3:
            sent.append(message._replace(come_ms=later_ms, redelivered=True))
        if rng.random() < 0.1:
            sent.append(message._replace(come_ms=later_ms, retained=True, packet_id=60_000))
        if rng.random() < 0.1:
            sent.append(Message(topic, payload[: rng.randrange(len(payload))], later_ms, packet_id=60_001))
        if rng.random() < 0.2 and topic != CONNECTION:  # the device sends it twice
            sent.append(message._replace(come_ms=later_ms, packet_id=len(sent) + 1))
    return sorted(sent, key=lambda each: each.come_ms)


@pytest.mark.parametrize("seeds", [range(150), range(150, 10_000)], ids=str)
def test_no_alarm_is_lost_and_no_false_border_is_signed(tmp_path: Path, seeds: range) -> None:
    for seed in seeds:
        rng, bridge = random.Random(seed), Bridge(tmp_path)
        trip = journey(rng)
        bridge.fleet.assign(TRUCK, NEW, START_MS, asked_ms=START_MS)
        messages = deliveries(rng, trip)
        while messages:
            size = rng.randint(1, 8)
            bridge.fleet.take(messages[:size])
            del messages[:size]
            if rng.random() < 0.2:
                bridge.restart()
        bridge.fleet.assign(TRUCK, NEW, START_MS, asked_ms=START_MS + 600_000)
        codes = bridge.codes()
        assert (set(codes) - {"06"}, codes["06"]) == (trip.codes, trip.breaks), seed
        assert bridge.at_border().count(NEW) == trip.crosses, seed
        assert not bridge.counts.numbers["faults"], seed
        for fact in bridge.facts:
            _SCHEMAS[fact.kind.removeprefix("escort.")].check("payload", fact.payload)
        bridge.inbox.close()


def take(bridge: Bridge, *messages: tuple[str, dict[str, Any]]) -> None:
    come_ms = START_MS + 50_000
    bridge.fleet.take([Message(topic, json.dumps(each).encode(), come_ms, packet_id=1) for topic, each in messages])


def test_an_alarm_without_a_usable_time_is_dated_by_arrival_and_says_so(tmp_path: Path) -> None:
    bridge, alarm = Bridge(tmp_path), terminal(1, 1 << 26)
    alarm[1]["body"]["time"] = "000000000000"
    take(bridge, state(0, NEW, ("A", 0), []), alarm, seal(2, 1))
    undated, dated = bridge.facts
    assert (undated.payload["note"], undated.payload["fix"]["at_ms"]) == (DATED_BY_ARRIVAL, START_MS + 50_000)
    assert "note" not in dated.payload


def test_the_same_will_is_a_new_break_only_after_a_sign_of_life(tmp_path: Path) -> None:
    bridge, will = Bridge(tmp_path), connection("CONNECTIONBROKEN")
    take(bridge, state(0, NEW, ("A", 0), []), will, will, seal(1, 30), will)
    assert bridge.codes() == {"06": 1}
    take(bridge, state(2, NEW, ("A", 0), []), will, connection("ONLINE"), will, connection("ONLINE"), will)
    assert bridge.codes() == {"06": 4}


def test_an_order_that_ended_at_the_border_does_not_count_for_the_next_movement(tmp_path: Path) -> None:
    bridge = Bridge(tmp_path)
    bridge.fleet.assign(TRUCK, OLD, START_MS, asked_ms=START_MS + 1000)
    take(bridge, state(1, "order-17", ("BORDER", 8), []))
    bridge.fleet.assign(TRUCK, NEW, START_MS + 10_000, asked_ms=START_MS + 20_000)
    take(bridge, state(30, "order-17", ("BORDER", 8), []))
    assert bridge.at_border() == [OLD]
    take(bridge, state(40, "order-18", ("BORDER", 8), []))
    assert bridge.at_border() == [OLD, NEW]

"""The settings of a bridge, checked and ready to use. `nodes.bridge_config` reads them from the file."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from comity.api.bridge.barrier import Barrier
from comity.api.bridge.fleet import Source, Truck
from comity.api.bridge.lane import LaneRules
from comity.api.bridge.local_map import LocalMap
from comity.api.bridge.mqtt import Broker
from comity.api.bridge.readings import Reading
from comity.api.bridge.truck import Rules
from comity.api.bridge.weighbridge import Lines, OpcUa
from comity.ledger.keys.loader import KeyPlace


@dataclass(frozen=True, slots=True)
class Ledger:
    """The gateway to send to, and the names by which it is asked. `policy`: whom to believe that something is final."""

    gateway: str
    authority: str
    log: str
    policy: Path | None = None


@dataclass(frozen=True, slots=True)
class FleetConfig:
    """`keys`: where each truck's key is, by participant. `maps`: those of VDA 5050, by their ids."""

    path: Path
    ledger: Ledger
    data: Path
    broker: Broker
    sources: tuple[Source, ...]
    rules: Rules
    trucks: tuple[Truck, ...]
    keys: Mapping[str, KeyPlace]
    interface: str = ""
    maps: Mapping[str, LocalMap] = field(default_factory=dict)
    batch_s: int = 60
    fix_every_ms: int = 500


@dataclass(frozen=True, slots=True)
class LaneConfig:
    """`listen`: where devices post their readings; `topics`: the name of the device, by MQTT topic."""

    path: Path
    ledger: Ledger
    policy: Path
    data: Path
    participant: str
    key: KeyPlace
    rules: LaneRules
    readings: tuple[Reading, ...]
    barrier: Barrier
    listen: tuple[str, int] | None = None
    broker: Broker | None = None
    topics: Mapping[str, str] = field(default_factory=dict)
    weighbridge: OpcUa | Lines | None = None

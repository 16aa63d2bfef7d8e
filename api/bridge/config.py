"""The validated settings of a bridge. `nodes.config.bridge` reads them from the configuration file."""

from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from pathlib import Path
from typing import Annotated

from comity._api.bridge.drivers.barrier import Barrier
from comity._api.bridge.drivers.http_device import Sign
from comity._api.bridge.drivers.local_map import LocalMap
from comity._api.bridge.drivers.mqtt import Broker
from comity._api.bridge.drivers.weighbridge import OpcUaSource, TcpLineSource
from comity._api.bridge.fleet.fleet import MessageSource, TruckConfig
from comity._api.bridge.fleet.truck import FleetRules
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.devices.parsing import ReaderConfig
from comity._api.runtime.settings import Range
from comity._ledger.keys.loader import KeyLocation

LONGEST_BATCH_S = 3600

VDA5050 = "VDA 5050"


@dataclass(frozen=True, slots=True)
class LedgerConfig:
    """The gateway's URL, with the authority and log names for requests. `policy` is the trust policy for finality."""

    gateway: str
    authority: str
    log: str
    policy: Path | None = None
    _other_gateways: tuple[str, ...] = ()
    _gateway_ca: Path | None = None

    @property
    def _gateways(self) -> tuple[str, ...]:
        return (self.gateway, *self._other_gateways)


@dataclass(frozen=True, slots=True)
class FleetConfig:
    """Settings of a fleet bridge. `keys` locates each truck's key by participant; `maps` has the VDA 5050 maps by
    id.
    """

    path: Path
    ledger: LedgerConfig
    data: Path
    broker: Broker
    sources: tuple[MessageSource, ...]
    rules: FleetRules
    trucks: tuple[TruckConfig, ...]
    keys: Mapping[str, KeyLocation]
    interface: str = ""
    maps: Mapping[str, LocalMap] = field(default_factory=dict)
    batch_s: Annotated[int, Range(1, LONGEST_BATCH_S)] = 60
    fix_every_ms: Annotated[int, Range(100, 60_000)] = 500
    # A driving truck that sends nothing for this long is reported to the officers.
    silent_s: Annotated[int, Range(1, 86_400)] = 600


@dataclass(frozen=True, slots=True)
class LaneDevices:
    """The settings of a lane that have nothing to do with a ledger. They are enough to try its equipment."""

    rules: LaneRules
    readings: tuple[ReaderConfig, ...]
    listen: tuple[str, int] | None
    broker: Broker | None
    topics: Mapping[str, str]
    weighbridge: OpcUaSource | TcpLineSource | None
    barrier: Barrier | None
    sign: Sign | None
    side_exit: Barrier | None = None
    trigger: Barrier | None = None
    dispatch_topic: str = ""


@dataclass(frozen=True, slots=True)
class LaneConfig:
    """Settings of a gate lane. Devices post readings to `listen`; `topics` maps MQTT topics to device names."""

    path: Path
    ledger: LedgerConfig
    policy: Path
    data: Path
    participant: str
    key: KeyLocation
    rules: LaneRules
    readings: tuple[ReaderConfig, ...]
    barrier: Barrier
    listen: tuple[str, int] | None = None
    broker: Broker | None = None
    topics: Mapping[str, str] = field(default_factory=dict)
    weighbridge: OpcUaSource | TcpLineSource | None = None
    # The direct connection between the posts: where an exit lane posts its offers, and where an entry lane takes them.
    offers_to: tuple[str, ...] = ()
    offers_listen: tuple[str, int] | None = None
    sign: Sign | None = None
    side_exit: Barrier | None = None
    trigger: Barrier | None = None
    dispatch_topic: str = ""

    @property
    def devices(self) -> LaneDevices:
        return LaneDevices(*(getattr(self, each.name) for each in fields(LaneDevices)))

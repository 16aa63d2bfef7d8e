"""Reads the TOML configuration file of `comity bridge fleet`, as strictly as `nodes.config` reads those of nodes.

It opens no connection and does not read the trucks' private keys.

## The file of a fleet

Paths are relative to the file, and an unknown key is an error. [Numbers](docs/reference/bridges.md#numbers) has the
defaults and ranges.

| key | meaning |
| --- | --- |
| `gateway` | an address, or a list of one authority's gateways: it uses the first that works, and returns to it |
| `gateway_ca` | the file of the private CA that has issued all their HTTPS certificates; no other is then trusted |
| `authority`, `log` | the two names as `comity status` shows them |
| `policy` | the trust file, which verifies finality and binds statements to its ledger |
| `data` | a durable folder for messages and statements |
| `batch_s`, `fix_every_ms` | the time between two batches, and between two positions |
| `silent_s` | the silence after which a driving truck is reported |
| `mqtt.broker` | the broker, as host:port |
| `mqtt.client_id` | a name unique to this bridge; `check` and `--dry-run` append `-check` and `-dry-run` |
| `mqtt.version` | `"5"` or `"3.1.1"`; by default the newest that the broker speaks |
| `mqtt.username`, `password_file` | the login |
| `mqtt.ca_certificate`, `certificate`, `certificate_key` | TLS certificates; `ca_certificate` enables TLS |
| `vda5050.interface` | the prefixes of topics; by default `["uagv", "vda5050"]` |
| `vda5050.border_nodes` | the nodes at the border |
| `vda5050.maps` | for each map, its `id` and two `points`; `datum = "GCJ-02"` if these are from a Chinese map |
| `jt808.topics` | topics with the JSON of EMQX's JT/T 808 gateway, such as `["jt808/+/+/up"]` |
| `jt808.datum` | `WGS-84`, `GCJ-02`, or `status` for GCJ-02 whenever status bit 5 is set |
| `seals.topics`, `zone` | the topics of electronic customs seals, and their time zone |
| `seals.device`, `code`, `time` | the JSON path of each value, such as `event.code` |
| `messages.topics`, `traccar.topics` | the topics of [the fleet's message](#the-fleets-message), and of Traccar |
| `messages.alarms`, `traccar.alarms`, `seals.alarms` | the incident code of each [alarm](#alarms) |
| `trucks.device`, `traccar` | the truck's tracker in those two |
| `corridor.route`, `corridor_m`, `outside_s` | the route's places, the allowed distance, the time tolerated outside |
| `trucks.participant`, `key` | the truck's id, and its key as a file or a PKCS #11 URI |
| `trucks.vda5050`, `jt808`, `seals` | MANUFACTURER/SERIAL; a phone number; a table such as `{ 42 = "KZE0000001" }` |

Prefer a trust file as `policy`. With a plain policy file, the bridge must trust the gateway to say which ledger it
serves.

Chinese trackers may send positions in GCJ-02, which is shifted against WGS 84, and not all of them say so. So
`jt808.datum` is required. Ask the trackers' maker, or compare a parked truck's position with a phone's raw GPS.
"""

import datetime
from collections.abc import Iterator
from functools import partial
from itertools import product
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

from comity._api.bridge.config import VDA5050, FleetConfig, LedgerConfig
from comity._api.bridge.drivers import jt808, seals, trackers, vda5050
from comity._api.bridge.drivers.datum import GCJ_02, WGS_84, gcj02_to_wgs84
from comity._api.bridge.drivers.local_map import LocalMap, ReferencePoint, ReferencePointError
from comity._api.bridge.drivers.mqtt import Broker, without_share
from comity._api.bridge.drivers.mqtt_connection import MQTT_3, MQTT_5
from comity._api.bridge.fleet.fleet import MESSAGES, SEALS, TRACCAR, MessageSource, TruckConfig
from comity._api.bridge.fleet.truck import FleetRules
from comity._api.bridge.report import Unreadable
from comity._contracts.escort.payloads.fields import MAX_CORRIDOR_M
from comity._contracts.kernel.identifiers import IdentifierError, parse_participant_id, parse_seal
from comity._contracts.queries.route_deviation import positions_of
from comity._ledger.errors import Misuse
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.config.declared import read_fields, read_table
from comity._nodes.config.device_settings import read_login, read_tls_files
from comity._nodes.config.table import ConfigTable, parse_address, read_config
from comity._nodes.config.url import read_gateways

MAX_TRUCKS = 5000
MAX_METRES = 1e7
JT808 = "JT/T 808"
_DEVICE_KEYS = {VDA5050: "vda5050", JT808: "jt808", MESSAGES: "device", TRACCAR: "traccar"}
DEFAULT_INTERFACE = "uagv"
# The topics of versions 2.x and 3.0 begin with these names.
_DEFAULT_INTERFACES = (DEFAULT_INTERFACE, "vda5050")
REFERENCE_POINTS = 2


def load_fleet_config(path: str | Path) -> FleetConfig:
    """Read the file of `comity bridge fleet`. Raises ConfigError."""
    file = Path(path).resolve()
    table = read_config(file)
    ledger = read_ledger(table)
    broker = read_broker(table.subtable("mqtt"))
    border_nodes: tuple[str, ...] = ()
    sources = []
    interface = ""
    maps: dict[str, LocalMap] = {}
    if "vda5050" in table:
        interfaces, maps, border_nodes = _vda5050(table.subtable("vda5050"))
        interface = without_share(interfaces[0])
        topics = tuple(topic for each in interfaces for topic in vda5050.topics(each))
        sources.append(MessageSource(VDA5050, topics, partial(vda5050.read, maps=maps, border_nodes=border_nodes)))
    if "jt808" in table:
        given = table.subtable("jt808")
        datum = given.choice("datum", (WGS_84, GCJ_02, jt808.BY_STATUS))
        sources.append(MessageSource(JT808, read_topics(given), partial(jt808.read, datum=datum)))
        given.end()
    if "seals" in table:
        sources.append(_seals(table.subtable("seals")))
    if not sources and "messages" not in table and "traccar" not in table:
        raise table.fault("vda5050", "is missing: expected one of vda5050, jt808, seals, messages and traccar")
    rules = _rules(table, border_nodes)
    trucks, keys = _trucks(table)
    sources += _trackers(table, frozenset(device for truck in trucks for device in truck.seals))
    parts: dict[str, Any] = {"ledger": ledger, "broker": broker, "rules": rules, "trucks": trucks, "keys": keys}
    return read_table(FleetConfig, table, path=file, sources=tuple(sources), interface=interface, maps=maps, **parts)


def read_topics(table: ConfigTable) -> tuple[str, ...]:
    """Read and validate MQTT topic filters. A broker closes the connection if one filter is invalid."""
    topics = table.texts("topics")
    levels = [topic.split("/") for topic in topics]
    if not topics or any(
        "#" in "".join(each[:-1]) or any(_has_misplaced_wildcard(level) for level in each) for each in levels
    ):
        what = "expected MQTT topics, in which + replaces one whole level and # may only be the last level"
        raise table.fault("topics", f"{what}, got {', '.join(topics) or 'none'}")
    if any(topic.startswith("$share/") and topic.count("/") < 2 for topic in topics):
        raise table.fault("topics", "expected a shared subscription as $share/GROUP/TOPIC")
    return topics


def _has_misplaced_wildcard(level: str) -> bool:
    return level not in ("+", "#") and bool(set("+#") & set(level))


def read_ledger(table: ConfigTable) -> LedgerConfig:
    urls, ca = read_gateways(table)
    return read_fields(LedgerConfig, table, gateway=urls[0], _other_gateways=tuple(urls[1:]), _gateway_ca=ca)


def read_broker(table: ConfigTable) -> Broker:
    text = table.text("broker")
    if "@" in text or "://" in text:  # not quoted, because it may contain a password
        raise table.fault("broker", "expected host:port; a login goes in username and password_file")
    address = parse_address(text, lambda what: table.fault("broker", what))
    version = table.choice("version", (MQTT_5, MQTT_3)) if "version" in table else ""
    client_id = table.text("client_id")
    broker = Broker(address.host, address.port, client_id, *read_login(table), *read_tls_files(table), version)
    table.end()
    return broker


def _vda5050(table: ConfigTable) -> tuple[tuple[str, ...], dict[str, LocalMap], tuple[str, ...]]:
    interfaces = table.one_or_more_texts("interface") if "interface" in table else _DEFAULT_INTERFACES
    for interface in interfaces:
        if set("+#") & set(interface):
            raise table.fault("interface", f"expected a name without + and #, got {interface!r}")
    maps = {}
    for item in table.tables("maps") if "maps" in table else ():
        name = item.text("id")
        datum = item.choice("datum", (WGS_84, GCJ_02)) if "datum" in item else WGS_84
        points = [_reference_point(each, datum) for each in item.tables("points")]
        if len(points) != REFERENCE_POINTS:
            raise item.fault("points", f"expected {REFERENCE_POINTS} points, got {len(points)}")
        try:
            maps[name] = LocalMap(*points)
        except ReferencePointError as error:
            raise item.fault("points", str(error)) from error
        item.end()
    border_nodes = table.texts("border_nodes") if "border_nodes" in table else ()
    table.end()
    return interfaces, maps, border_nodes


def _trackers(table: ConfigTable, locks: frozenset[str]) -> Iterator[MessageSource]:
    for key, name in (("messages", MESSAGES), ("traccar", TRACCAR)):
        if key in table:
            given = table.subtable(key)
            usual = trackers.TRACCAR_ALARMS if name == TRACCAR else {}
            alarms = trackers.AlarmCodes(usual | _alarms(given, trackers.CODES), locks)
            read: Any = trackers.read_traccar if name == TRACCAR else trackers.read_message
            yield MessageSource(name, read_topics(given), partial(read, alarms=alarms))
            given.end()


def _alarms(table: ConfigTable, codes: tuple[str, ...]) -> dict[str, str]:
    if "alarms" not in table:
        return {}
    words = table.subtable("alarms")
    return {word.lower(): words.choice(word, (*codes, trackers.IGNORE)) for word in words.left()}


def _seals(table: ConfigTable) -> MessageSource:
    zone: datetime.tzinfo = datetime.UTC
    if "zone" in table:
        try:
            zone = ZoneInfo(table.text("zone"))
        except (ValueError, OSError) as error:  # ZoneInfoNotFoundError is a KeyError, and is handled below
            raise table.fault("zone", f"expected a time zone such as Asia/Almaty: {error}") from error
        except KeyError as error:
            raise table.fault("zone", f"expected a time zone such as Asia/Almaty, got {error}") from error
    fields = seals.SealFieldPaths(
        table.text("device"), table.text("code"), table.text("time"), zone, _alarms(table, seals.CODES)
    )
    topics = read_topics(table)
    table.end()
    return MessageSource(SEALS, topics, partial(seals.read, fields=fields))


def _reference_point(table: ConfigTable, datum: str) -> ReferencePoint:
    x, y = (table.decimal(name, -MAX_METRES, MAX_METRES) for name in ("x", "y"))
    degrees = table.decimal("latitude", -89, 89), table.decimal("longitude", -180, 180)
    table.end()
    return ReferencePoint(x, y, *(gcj02_to_wgs84(*degrees) if datum == GCJ_02 else degrees))


def _rules(table: ConfigTable, border_nodes: tuple[str, ...]) -> FleetRules:
    if "corridor" not in table:
        return FleetRules(frozenset(border_nodes))
    corridor = table.subtable("corridor")
    try:
        route = positions_of(corridor.texts("route"), {})
    except (IdentifierError, Misuse) as error:
        raise corridor.fault("route", f"{error}; expected places such as KZ/BAKHTY@46660000,82750000") from error
    if not route:
        raise corridor.fault("route", "expected at least one place")
    width_m = corridor.number("corridor_m", 1, MAX_CORRIDOR_M)
    return read_table(FleetRules, corridor, border_nodes=frozenset(border_nodes), route=route, corridor_m=width_m)


def _trucks(table: ConfigTable) -> tuple[tuple[TruckConfig, ...], dict[str, KeyLocation]]:
    trucks: list[TruckConfig] = []
    keys: dict[str, KeyLocation] = {}
    known: dict[tuple[str, str], str] = {}
    for item in table.tables("trucks"):
        participant = item.text("participant")
        try:
            parse_participant_id(participant)
        except IdentifierError as error:
            raise item.fault("participant", str(error)) from error
        if participant in keys:
            raise item.fault("participant", f"{participant} is listed twice")
        keys[participant] = item.signing_key("key")
        devices = {name: item.text(key) for name, key in _DEVICE_KEYS.items() if key in item}
        if VDA5050 in devices and [*map(bool, devices[VDA5050].split("/"))] != [True, True]:
            raise item.fault("vda5050", f"expected MANUFACTURER/SERIAL, got {devices[VDA5050]!r}")
        if JT808 in devices:
            try:
                devices[JT808] = jt808.phone_of(devices[JT808])
            except Unreadable:
                what = f"expected the digits of a phone number, as the terminal sends it, got {devices[JT808]!r}"
                raise item.fault("jt808", what) from None
        own_seals = _seals_of(item.subtable("seals")) if "seals" in item else {}
        if not devices and not own_seals:
            raise item.fault(
                "participant", "expected a device identifier for this truck: vda5050, jt808, device, traccar or seals"
            )
        for name, device in dict.fromkeys((*devices.items(), *product((SEALS, MESSAGES, TRACCAR), own_seals))):
            if (name, device) in known:
                raise item.fault("participant", f"{name} {device!r} already belongs to {known[name, device]}")
            known[name, device] = participant
        trucks.append(TruckConfig(participant, devices, own_seals))
        item.end()
    if not 1 <= len(trucks) <= MAX_TRUCKS:
        raise table.fault("trucks", f"expected 1 to {MAX_TRUCKS}, got {len(trucks)}")
    return tuple(trucks), keys


def _seals_of(table: ConfigTable) -> dict[str, str]:
    """Read the seal numbers, keyed by device name."""
    found = {}
    for device in table.left():
        try:
            found[device] = table.text(device)
            parse_seal(found[device])
        except IdentifierError as error:
            raise table.fault(device, str(error)) from error
    return found

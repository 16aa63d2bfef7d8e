"""Reads the TOML configuration file of `comity bridge lane`, which describes one lane of a gate and its devices.

The file is read as strictly as `nodes.config` reads those of nodes. This module opens no connection and does not read
the terminal's private key.

## The file of a lane

`gateway`, `authority`, `log`, `policy` and `mqtt` are as in
[the file of a fleet](docs/reference/fleets.md#the-file-of-a-fleet). Each lane needs its own `data`.

| key | meaning |
| --- | --- |
| `participant`, `key`, `lane` | the signer, its key, and the lane's name in the console |
| `signs`, `seal_class`, `seals_per_container` | see [what a lane signs](docs/reference/lanes.md#what-a-lane-signs) |
| `reread_s`, `patience_s`, `unseen_s` | how long it reads again, waits to call a person, and remembers a vehicle |
| `settle_s` | how long a stable mass must last before [it counts](docs/reference/lanes.md#a-visit) |
| `zero_between_trucks` | true if an entry signal admits one truck at a time, so that the scale shows zero |
| `runs_without` | [the equipment](docs/reference/lanes.md#what-an-unattended-lane-needs) whose absence you accept |
| `strictness` | `normal`, `strict` or `lenient` about [poor readings](docs/reference/readings.md#poor-readings) |
| `listen` | where devices post to `/NAME`. **It is unauthenticated:** keep it on the gate's own network |
| `opens_offline` | false keeps the barrier shut in [an outage](docs/reference/lanes.md#offline) |
| `exit_lanes` | at the entry: the other side's terminals whose offers count in an outage |
| `offers_listen` | at the entry: host:port at which they deliver. It takes only what they or the validators signed |
| `offers_to` | at the exit: the URLs of those addresses. `GET /offer` at `listen` has the leaving truck's QR text |
| `readings.name`, `topic` | the device's name, and its MQTT topic if it does not post |
| `readings.kind` | `message`, `vehicle`, `containers`, `seals`, `photo`, `pass` (QR text), `hikvision` or `dahua` |
| `readings.preset`, `map` | instead of `kind`: a [known reader](#drivers), or [its paths](#mapping-a-reader) |
| `readings.reads` | the fields of [the lane's message](#the-lanes-message) that it sends, such as `["plate", "tags"]` |
| `readings.required` | false lets trucks pass while [another system](docs/reference/lanes.md#other-systems) is silent |
| `readings.yes_needs_plate` | false takes its `yes` without a plate for the truck in the lane |
| `readings.direction` | what it reports of an arriving truck: `forward`, `reverse` or `any` (a rear camera's default) |
| `readings.field` | the JSON path of the value, such as `result.0.plate` |
| `readings.country` | the country under which an unknown plate is shown, or a list to choose from by its shape |
| `readings.trailer` | true for a rear camera |
| `readings.silent_s` | for a device with a heartbeat: the silence after which it is reported |
| `weighbridge.lines`, `protocol` | host:port of an indicator, and its [driver](#drivers) if it must be asked |
| `weighbridge.format` | instead of `protocol`: [a description](#describing-an-indicator) of its frames |
| `weighbridge.unit`, `address` | `kg` (the default), `t` or `g`, if its frames name none; Tenzo-M's address |
| `weighbridge.opcua`, `node` | instead of `lines`: an OPC UA server, and its variable `CurrentWeight` |
| `weighbridge.value` | `Gross` (the default) or `Net` |
| `weighbridge.steady_s` | without a stability flag: how long readings must agree within 20 kg |
| `weighbridge.until_open` | false if vehicles leave the weighbridge before the barrier |
| `not_weighed` | instead of `weighbridge`: why the lane has no scale |
| `barrier.url`, `sign.url` | [a barrier or a sign over HTTP](#a-barrier-or-a-sign-over-http) |
| `barrier.opcua`, `node`, `opened_node` | or a variable to set to true, and optionally one that must then be true |
| `barrier.topic` | or an MQTT topic that gets `open` |
| `barrier.opened_topic`, `opened_payload` | where the barrier confirms each opening, and with which text (`opened`) |
| `side_exit` | the output of the side exit, with the keys of a `barrier` |
| `side_exit.place`, `after_s`, `capacity` | where stopped trucks go, when (30), how many fit (10) |
| `return_s` | after how long a truck that [stands aside](docs/reference/lanes.md) reaches the queue (900) |
| `trigger` | an output that makes the readers read again, as after a restart, with the keys of a `barrier` |
| `dispatch.topic` | where the lane publishes [its instructions](docs/reference/lanes.md#instructions-over-mqtt) |

- A customs seal is read as a number, or as `{"id": "HS1", "state": "broken"}`; `status` may stand for `state`. An
  object with unknown keys and no state counts as unread.
- A plate that begins with a province's character is always Chinese.
- An OPC UA `node` is written as `ns=2;s=Open` or `nsu=URI;s=Open`. Beside it, `username` and `password_file` log in.
  `security` is `Basic256Sha256`, `Aes128_Sha256_RsaOaep` or `Aes256_Sha256_RsaPss`, and needs `certificate`,
  `certificate_key` and `server_certificate`. `security_mode` is `SignAndEncrypt` (the default) or `Sign`.
- Over MQTT, a lane ignores retained messages, which may concern an earlier vehicle. It also misses what was sent while
  it was disconnected, so devices should repeat their readings for as long as the truck stands there. The barrier should
  subscribe with a clean session, so that it gets no stored command.
- **Give an MQTT barrier an `opened_topic`.** If its confirmation does not come within 15 seconds, the lane calls the
  officers and does not repeat the command. Without that topic, the log and the lanes' screen show each opening as
  unconfirmed, because the broker's acknowledgement does not prove that the barrier got the command.
- A stalled link can deliver a command when the next truck stands there. With MQTT 5, have the barrier discard a command
  after the Unix time in its user property `expires_ms`.
"""

import re
from dataclasses import fields, replace
from pathlib import Path
from typing import Any

from comity._api.bridge.config import FleetConfig, LaneConfig, LaneDevices
from comity._api.bridge.drivers.barrier import is_unconfirmed
from comity._api.bridge.drivers.mqtt import Broker
from comity._api.bridge.drivers.weighbridge import OpcUaSource, TcpLineSource
from comity._api.bridge.lane.core.rules import LaneRules, SideExit
from comity._api.bridge.lane.devices.message import READING_FIELDS
from comity._api.bridge.lane.devices.needs import ESSENTIAL_NEEDS, unaccepted_risks
from comity._api.bridge.lane.devices.parsing import ReaderConfig
from comity._contracts.escort.lane_steps import LANE_STEPS
from comity._contracts.escort.payloads.lanes import MAX_SYSTEMS
from comity._contracts.kernel.identifiers import IdentifierError, parse_participant_id
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import validate_payload
from comity._nodes.config import ConfigError
from comity._nodes.config.bridge import load_fleet_config, read_broker, read_ledger
from comity._nodes.config.declared import read_fields
from comity._nodes.config.lane_equipment import (
    read_barrier,
    read_dispatch_topic,
    read_other_output,
    read_sign,
    read_weighbridge,
)
from comity._nodes.config.reader_maps import read_reader_map
from comity._nodes.config.table import ConfigTable, read_config

# Leaves room for a movement's number after the name in the console.
MAX_NAME_CHARS = 40


def load_bridge_config(path: Path) -> FleetConfig | LaneConfig:
    """Read the file of a lane bridge if it has the key `lane`, otherwise that of a fleet bridge. Raises ConfigError."""
    return load_lane_config(path) if "lane" in read_config(path) else load_fleet_config(path)


def load_lane_config(path: str | Path) -> LaneConfig:
    """Read the file of `comity bridge lane`. Raises ConfigError."""
    file = Path(path).resolve()
    table = read_config(file)
    ledger = read_ledger(table)
    if ledger.policy is None:
        raise table.fault("policy", "is missing: crossing passes are verified with it")
    data, participant = table.file("data"), table.text("participant")
    try:
        parse_participant_id(participant)
    except IdentifierError as error:
        raise table.fault("participant", str(error)) from error
    key = table.signing_key("key")
    devices = _devices(table, is_complete=True)
    parts = {each.name: getattr(devices, each.name) for each in fields(devices)}
    config = LaneConfig(file, ledger, ledger.policy, data, participant, key, **parts)
    config = _with_offers(table, config)
    table.end()
    return config


def load_lane_to_run(path: str | Path) -> LaneConfig:
    """Also refuse a lane that lacks equipment. Its stops and alarms must stay within reach, so only a start does."""
    config = load_lane_config(path)
    if risks := unaccepted_risks(config.rules, config.readings):
        raise ConfigError(f"{config.path}: {risks}")
    return config


def has_only_devices(path: Path) -> bool:
    """Return whether this is the file of a lane that belongs to no ledger yet. Raises ConfigError."""
    table = read_config(path)
    return "lane" in table and not any(key in table for key in ("gateway", "participant", "policy"))


def load_lane_devices(path: Path) -> LaneDevices:
    """Read the devices of a lane's file, which need not name a ledger or a barrier. Raises ConfigError."""
    table = read_config(path.resolve())
    if "lane" not in table:
        raise table.fault("lane", "is missing: expected the lane's name")
    if not has_only_devices(path):
        return load_lane_config(path).devices
    devices = _devices(table, is_complete=False)
    table.end()
    return devices


def _devices(table: ConfigTable, *, is_complete: bool) -> LaneDevices:
    listen = table.address("listen") if "listen" in table else None
    broker = read_broker(table.subtable("mqtt")) if "mqtt" in table else None
    readings, topics = _readings(table, broker, listen is not None) if is_complete or "readings" in table else ((), {})
    weighbridge = table.subtable("weighbridge") if "weighbridge" in table else None
    until_open = weighbridge is None or "until_open" not in weighbridge or weighbridge.flag("until_open")
    barrier = read_barrier(table.subtable("barrier"), broker) if is_complete or "barrier" in table else None
    side = table.subtable("side_exit") if "side_exit" in table else None
    side_exit = None if side is None else read_fields(SideExit, side)
    side_barrier = None if side is None else read_other_output(side, broker, [barrier])
    trigger = (
        read_other_output(table.subtable("trigger"), broker, [barrier, side_barrier]) if "trigger" in table else None
    )
    dispatch_topic = read_dispatch_topic(table.subtable("dispatch"), broker) if "dispatch" in table else ""
    sign = read_sign(table.subtable("sign"), side_exit.place if side_exit else "") if "sign" in table else None
    scale = None if weighbridge is None else read_weighbridge(weighbridge)
    signs = table.texts("signs") if is_complete or "signs" in table else ("arrive",)  # a step that needs no device
    rules = replace(_rules(table, scale, readings, signs), weighed_until_open=until_open, side_exit=side_exit)
    rules = replace(rules, unconfirmed_barrier=is_unconfirmed(barrier))
    address = None if listen is None else (listen.host, listen.port)
    return LaneDevices(
        rules, readings, address, broker, topics, scale, barrier, sign, side_barrier, trigger, dispatch_topic
    )


def _with_offers(table: ConfigTable, config: LaneConfig) -> LaneConfig:
    urls = table.one_or_more_texts("offers_to") if "offers_to" in table else ()
    listen = table.address("offers_listen") if "offers_listen" in table else None
    for key, value, step in (("offers_to", urls, "offer"), ("exit_lanes", config.rules.exit_lanes, "accept")):
        if value and config.rules.border_step != step:
            raise table.fault(key, f"expected it only in a lane that signs {step}")
    if not all(re.fullmatch(r"https?://[^\s/]+\S*", url) for url in urls):
        raise table.fault("offers_to", "expected URLs that begin with http:// or https://")
    if listen is not None and not config.rules.exit_lanes:
        raise table.fault("exit_lanes", "is missing: offers_listen takes only the offers of these terminals")
    try:
        for each in config.rules.exit_lanes:
            parse_participant_id(each)
    except IdentifierError as error:
        raise table.fault("exit_lanes", str(error)) from error
    return replace(config, offers_to=urls, offers_listen=None if listen is None else (listen.host, listen.port))


def _rules(
    table: ConfigTable,
    weighbridge: OpcUaSource | TcpLineSource | None,
    readings: tuple[ReaderConfig, ...],
    signs: tuple[str, ...],
) -> LaneRules:
    devices = (*(kind for each in readings for kind in each.provides), *(("weighbridge",) if weighbridge else ()))
    systems = [each for each in readings if "answer" in each.reads]
    required = tuple(each.name for each in systems if each.required)
    if devices.count("weighbridge") > 1 or devices.count("presence") > 1:
        raise table.fault("readings", "expected at most one source of the mass, and one of the presence")
    if len(systems) > MAX_SYSTEMS:
        raise table.fault("readings", f"expected at most {MAX_SYSTEMS} readers of `answer`")
    rules = read_fields(
        LaneRules,
        table,
        {"not_weighed": lambda *_: _not_weighed(table, devices)},
        without=("weighed_until_open", "side_exit", "unconfirmed_barrier"),
        devices=devices,
        signs=signs,
        required=required,
        yes_needs_plate=tuple(each.name for each in systems if each.yes_needs_plate and "plate" in each.reads),
        weighs_net=weighbridge is not None and weighbridge.value == "Net",
        reads_trailers="trailer" in devices,
    )
    if not rules.signs or list(rules.signs) != [event for event in LANE_STEPS if event in rules.signs]:
        raise table.fault(
            "signs", f"expected some of {', '.join(LANE_STEPS)}, in this order, got {', '.join(rules.signs)}"
        )
    if rules.weighs_empty_vehicles and ("weighbridge" not in devices or rules.weighs_net):
        raise table.fault("signs", "weigh_in and weigh_out need a [weighbridge] that shows the gross mass")
    if rules.zero_between_trucks and "weighbridge" not in devices:
        raise table.fault("zero_between_trucks", "expected it only in a lane with a scale")
    if not set(rules.runs_without) <= ESSENTIAL_NEEDS.keys():
        raise table.fault("runs_without", f"expected some of {', '.join(ESSENTIAL_NEEDS)}")
    if len(rules.name) > MAX_NAME_CHARS:
        raise table.fault("lane", f"expected at most {MAX_NAME_CHARS} characters, got {len(rules.name)}")
    return rules


def _not_weighed(table: ConfigTable, devices: tuple[str, ...]) -> str:
    if "weighbridge" in devices:
        raise table.fault("not_weighed", "expected it only in a lane without a [weighbridge] table")
    reason = table.text("not_weighed")
    try:
        validate_payload("escort.accept", {"seals": [], "not_weighed": reason})
    except PayloadError as error:
        raise table.fault("not_weighed", str(error).removeprefix("not_weighed: ")) from error
    return reason


def _readings(table: ConfigTable, broker: Broker | None, http: bool) -> tuple[tuple[ReaderConfig, ...], dict[str, str]]:
    readings: dict[str, ReaderConfig] = {}
    topics: dict[str, str] = {}
    for item in table.tables("readings"):
        name = item.text("name")
        if name in readings or "/" in name:
            raise item.fault("name", f"expected a unique name without /, got {name!r}")
        country, *more = _countries(item) if "country" in item else ("",)
        known = {"name": name, "country": country, "more_countries": tuple(more), **_mapped(item)}
        stated = {key for key in ("required", "yes_needs_plate") if key in item}
        readings[name] = read_fields(ReaderConfig, item, **known)
        _check_reads(item, readings[name], stated)
        if "topic" in item:
            topic = item.text("topic")
            if broker is None or topic in topics or set("+#") & set(topic):
                raise item.fault("topic", "expected an [mqtt] table, and a unique topic without + and #")
            topics[topic] = name
        elif not http:
            raise item.fault("topic", "is missing: set it, or set `listen` to receive readings over HTTP")
        item.end()
    return tuple(readings.values()), topics


def _mapped(table: ConfigTable) -> dict[str, Any]:
    """Return the settings that follow from a reader's map."""
    if "map" not in table and "preset" not in table:
        return {"mapping": None}
    if "field" in table or table.text("kind", "message") != "message":
        raise table.fault("kind", "expected neither kind nor field beside a map or a preset")
    mapping = read_reader_map(table)
    reads = tuple(name for name in mapping.fields if name in READING_FIELDS)
    is_at_rear = "trailer" in reads and "plate" not in reads
    return {"kind": "message", "mapping": mapping, "reads": reads, "of_trailer": is_at_rear}


def _check_reads(table: ConfigTable, reader: ReaderConfig, stated: set[str]) -> None:
    """`stated` has the settings for an answer that the file gives, since their defaults suit any reader."""
    reads = {*reader.reads}
    if reader.kind != "message" and reads:
        raise table.fault("reads", 'expected it only with kind = "message"')
    if reader.kind == "message" and not (0 < len(reader.reads) == len(reads & READING_FIELDS.keys())):
        raise table.fault("reads", f"expected some of {', '.join(READING_FIELDS)}, each once")
    if "answer" in reads and not reads <= {"answer", "plate"}:
        raise table.fault("reads", "expected only plate beside answer; declare another reader for the rest")
    if "answer" in reads and len(reader.name) > MAX_NAME_CHARS:
        raise table.fault("name", f"expected at most {MAX_NAME_CHARS} characters, since it goes on record")
    if "required" in stated and reader.required and "answer" not in reads:
        raise table.fault("required", 'expected it only with kind = "message" and "answer" in reads')
    if "yes_needs_plate" in stated and reader.yes_needs_plate and reads != {"answer", "plate"}:
        raise table.fault("yes_needs_plate", 'expected it only with "answer" and "plate" in reads')


def _countries(table: ConfigTable) -> list[str]:
    countries = [each.upper() for each in table.one_or_more_texts("country")]
    for country in countries:
        if not re.fullmatch("[A-Z]{2}|FLEET", country):
            raise table.fault("country", f"expected two letters, such as KZ, or a list of them, got {country!r}")
    return countries

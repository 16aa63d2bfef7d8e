"""Reads the TOML configuration file of `comity bridge lane`, which describes one lane of a gate and its devices.

The file is read as strictly as `nodes.config` reads those of nodes. This module opens no connection and does not read
the terminal's private key.
"""

from __future__ import annotations

import re
from dataclasses import replace
from pathlib import Path

from comity.api.bridge._drivers.barrier import Barrier, HttpBarrier, MqttBarrier, OpcUaBarrier
from comity.api.bridge._drivers.indicators import DRIVERS
from comity.api.bridge._drivers.mqtt import Broker
from comity.api.bridge._drivers.weighbridge import OpcUaSource, TcpLineSource
from comity.api.bridge._lane.lane import LaneRules
from comity.api.bridge._lane.passage import EXPECTING_STATES
from comity.api.bridge._lane.readings import KINDS, ReaderConfig
from comity.api.bridge.config import FleetConfig, LaneConfig
from comity.contracts.kernel.identifiers import IdentifierError, parse_participant_id
from comity.contracts.kernel.schema import PayloadError
from comity.contracts.payloads import validate_payload
from comity.ledger.errors import Malformed
from comity.ledger.keys.loader import parse_key_location
from comity.nodes.config._bridge import load_fleet_config, read_broker, read_ledger, read_url
from comity.nodes.config._device_settings import read_node_id, read_opcua_access
from comity.nodes.config._table import ConfigTable, read_config

SEAL_CLASSES = ("I", "S", "H")
OPC_UA = "opc.tcp://"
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
    try:
        key = parse_key_location(table.text("key"), file.parent)
    except Malformed as error:
        raise table.fault("key", str(error)) from error
    listen = table.address("listen") if "listen" in table else None
    broker = read_broker(table.subtable("mqtt")) if "mqtt" in table else None
    readings, topics = _readings(table, broker, listen is not None)
    weighbridge = table.subtable("weighbridge") if "weighbridge" in table else None
    config = LaneConfig(
        file,
        ledger,
        ledger.policy,
        data,
        participant,
        key,
        replace(_rules(table, weighbridge), reads_trailers=any(each.of_trailer for each in readings)),
        readings,
        _barrier(table.subtable("barrier"), broker),
        None if listen is None else (listen.host, listen.port),
        broker,
        topics,
        None if weighbridge is None else _weighbridge(weighbridge),
    )
    table.end()
    return config


def _rules(table: ConfigTable, weighbridge: ConfigTable | None) -> LaneRules:
    signs = table.texts("signs")
    order = [event for event in EXPECTING_STATES if event in signs]
    if not signs or list(signs) != order:
        raise table.fault(
            "signs", f"expected some of {', '.join(EXPECTING_STATES)}, in this order, got {', '.join(signs)}"
        )
    seal_class = table.choice("seal_class", SEAL_CLASSES, "H")
    name = table.text("lane")
    if len(name) > MAX_NAME_CHARS:
        raise table.fault("lane", f"expected at most {MAX_NAME_CHARS} characters, got {len(name)}")
    rules = LaneRules(name, signs, seal_class=seal_class)
    if "not_weighed" in table:
        rules = replace(rules, not_weighed=_not_weighed(table, weighbridge))
    if "patience_s" in table:
        rules = replace(rules, patience_s=float(table.number("patience_s", 1, 3600)))
    if "unseen_s" in table:
        rules = replace(rules, unseen_s=float(table.number("unseen_s", 10, 86_400)))
    if weighbridge is not None and "until_open" in weighbridge:
        rules = replace(rules, weighed_until_open=weighbridge.flag("until_open"))
    return rules


def _not_weighed(table: ConfigTable, weighbridge: ConfigTable | None) -> str:
    if weighbridge is not None:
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
        field = item.text("field", "")
        country, *more = _countries(item) if "country" in item else ("",)
        silent_s = item.number("silent_s", 1, 86_400, 0)
        of_trailer = item.flag("trailer")
        kind = item.choice("kind", KINDS)
        readings[name] = ReaderConfig(name, kind, field, country, tuple(more), silent_s, of_trailer)
        if "topic" in item:
            topic = item.text("topic")
            if broker is None or topic in topics or set("+#") & set(topic):
                raise item.fault("topic", "expected an [mqtt] table, and a unique topic without + and #")
            topics[topic] = name
        elif not http:
            raise item.fault("topic", "is missing: set it, or set `listen` to receive readings over HTTP")
        item.end()
    return tuple(readings.values()), topics


def _countries(table: ConfigTable) -> list[str]:
    countries = [each.upper() for each in table.one_or_more_texts("country")]
    for country in countries:
        if not re.fullmatch("[A-Z]{2}|FLEET", country):
            raise table.fault("country", f"expected two letters, such as KZ, or a list of them, got {country!r}")
    return countries


def _barrier(table: ConfigTable, broker: Broker | None) -> Barrier:
    barrier: Barrier
    if "url" in table:
        barrier = HttpBarrier(read_url(table, "url", "http://", "https://"))
    elif "opcua" in table:
        url, node = read_url(table, "opcua", OPC_UA), read_node_id(table, "node")
        opened_node = read_node_id(table, "opened_node") if "opened_node" in table else ""
        barrier = OpcUaBarrier(url, node, read_opcua_access(table), opened_node)
    elif broker is not None:
        barrier = MqttBarrier(broker, table.text("topic"))
        if set("+#") & set(barrier.topic):
            raise table.fault("topic", f"expected a topic without + and #, got {barrier.topic!r}")
    else:
        raise table.fault("url", "is missing: expected url, or opcua and node, or topic with an [mqtt] table")
    table.end()
    return barrier


def _weighbridge(table: ConfigTable) -> OpcUaSource | TcpLineSource:
    source: OpcUaSource | TcpLineSource
    value = table.choice("value", ("Gross", "Net")) if "value" in table else "Gross"
    steady_s = table.decimal("steady_s", 0.5, 60) if "steady_s" in table else 3.0
    if "lines" in table:
        address = table.address("lines")
        protocol = table.choice("protocol", tuple(DRIVERS)) if "protocol" in table else ""
        source = TcpLineSource(address.host, address.port, value, protocol, steady_s)
    else:
        url, node = read_url(table, "opcua", OPC_UA), read_node_id(table, "node")
        source = OpcUaSource(url, node, value, read_opcua_access(table), steady_s)
    table.end()
    return source

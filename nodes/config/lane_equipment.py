"""Reads the outputs and the weighbridge in a lane's file. Functions raise ConfigError."""

from collections.abc import Sequence
from dataclasses import asdict, replace
from typing import Any
from urllib.parse import quote, urlsplit

from comity._api.bridge.drivers.barrier import OPENED, Barrier, HttpBarrier, MqttBarrier, OpcUaBarrier
from comity._api.bridge.drivers.http_device import RELAY_PRESETS, HttpCommand, Sign
from comity._api.bridge.drivers.indicators.described import FrameFormat
from comity._api.bridge.drivers.indicators.driver import GRAMS
from comity._api.bridge.drivers.mqtt import Broker
from comity._api.bridge.drivers.weighbridge import OpcUaSource, TcpLineSource
from comity._nodes.config.declared import read_fields, read_table
from comity._nodes.config.device_settings import read_login, read_node_id, read_opcua_access
from comity._nodes.config.table import ConfigTable
from comity._nodes.config.url import read_url

OPC_UA = "opc.tcp://"
_HTTP = ("http://", "https://")
_STATE = "{state}"


def read_barrier(table: ConfigTable, broker: Broker | None) -> Barrier:
    barrier: Barrier
    if "url" in table:
        barrier = HttpBarrier(**asdict(_http_command(table)))
    elif "opcua" in table:
        url, node = read_url(table, "opcua", OPC_UA), read_node_id(table, "node")
        opened_node = read_node_id(table, "opened_node") if "opened_node" in table else ""
        barrier = OpcUaBarrier(url, node, read_opcua_access(table), opened_node)
    elif broker is not None:
        barrier = _mqtt_barrier(table, broker)
    else:
        raise table.fault("url", "is missing: expected url, or opcua and node, or topic with an [mqtt] table")
    table.end()
    return barrier


def _mqtt_barrier(table: ConfigTable, broker: Broker) -> MqttBarrier:
    topics = {key: table.text(key) for key in ("topic", "opened_topic") if key == "topic" or key in table}
    for key, topic in topics.items():
        if set("+#") & set(topic):
            raise table.fault(key, f"expected a topic without + and #, got {topic!r}")
    topic, opened_topic = topics["topic"], topics.get("opened_topic", "")
    if opened_topic == topic:
        raise table.fault("opened_topic", "expected another topic than the command's, which would confirm itself")
    if "opened_payload" in table and not opened_topic:
        raise table.fault("opened_payload", "requires opened_topic")
    opened_payload = table.text("opened_payload", OPENED).strip()
    return MqttBarrier(broker, topic, opened_topic=opened_topic, opened_payload=opened_payload)


def read_other_output(table: ConfigTable, broker: Broker | None, taken: Sequence[Barrier | None]) -> Barrier:
    """Read an output that is described like a barrier, and must not move one of those that are `taken`."""
    key = next((each for each in ("url", "node") if each in table), "topic")
    output = read_barrier(table, broker)
    if _target(output) in map(_target, taken):
        raise table.fault(key, "expected an output of its own: this command opens another barrier of the lane")
    if (confirmation := _confirmation(output)) and confirmation in map(_confirmation, taken):
        raise table.fault(f"opened_{key}", "expected a confirmation of its own: another barrier gives this one too")
    return output


def _confirmation(output: Barrier | None) -> tuple[str, str] | None:
    if isinstance(output, MqttBarrier) and output.opened_topic:
        return output.opened_topic, output.opened_payload
    if isinstance(output, OpcUaBarrier) and output.opened_node:
        return output.url, output.opened_node
    return None


def _target(output: Barrier | None) -> list[str | None]:
    return [getattr(output, name, None) for name in ("url", "body", "node", "topic")]


def read_dispatch_topic(table: ConfigTable, broker: Broker | None) -> str:
    topic = table.text("topic").rstrip("/")
    if broker is None or not topic or set("+#") & set(topic):
        raise table.fault("topic", "expected an [mqtt] table, and a topic without + and #")
    table.end()
    return topic


def read_weighbridge(table: ConfigTable) -> OpcUaSource | TcpLineSource:
    if "lines" in table:
        return _indicator(table)
    url, node = read_url(table, "opcua", OPC_UA), read_node_id(table, "node")
    return read_table(OpcUaSource, table, url=url, node=node, access=read_opcua_access(table))


def _indicator(table: ConfigTable) -> TcpLineSource:
    address, has_unit = table.address("lines"), "unit" in table
    source = read_table(TcpLineSource, table, {"format": _frame_format}, host=address.host, port=address.port)
    if source.format is not None and source.protocol:
        raise table.fault("protocol", "expected either it or a format")
    if source.format is not None and not has_unit and "{unit}" not in source.format.frame:
        raise table.fault("unit", "is missing: the frame names none, so expected kg, t or g")
    return source


def _frame_format(weighbridge: ConfigTable, key: str) -> FrameFormat:
    table = weighbridge.subtable(key)
    description = read_table(FrameFormat, table, {"units": _units})
    try:
        description.pattern()
    except ValueError as error:
        raise table.fault("frame", str(error)) from error
    return description


def _units(table: ConfigTable, key: str) -> dict[str, str]:
    words = table.subtable(key)
    return {word: words.choice(word, tuple(GRAMS)) for word in words.left()}


def read_sign(table: ConfigTable, place: str = "") -> Sign:
    command, words = _http_command(table), [table.text(key, key) for key in ("go", "wait")]
    words += [table.text(key, words[1]).replace("{place}", place) for key in ("aside", "back_out")]
    if words[0] in words[1:]:
        raise table.fault("go", "expected a word that no other instruction has")
    if _STATE not in command.url + command.body:
        raise table.fault("url", f"expected {_STATE} in it, or in the body")
    table.end()
    commands = (
        replace(command, url=command.url.replace(_STATE, quote(each, "/&=,")), body=command.body.replace(_STATE, each))
        for each in words
    )
    return Sign(*commands)


def _http_command(table: ConfigTable) -> HttpCommand:
    url, has_body = read_url(table, "url", *_HTTP), "body" in table
    values: dict[str, Any] = {"url": url}
    if "preset" in table:
        preset, base = RELAY_PRESETS[table.choice("preset", tuple(RELAY_PRESETS))], url.rstrip("/")
        if urlsplit(base).path or "@" in base or "?" in base:
            raise table.fault("url", "expected only the camera's address; a login goes in username and password_file")
        path = preset.url.format(channel=table.number("channel", 0, 255, 1))
        preset = replace(preset, url=base + path, check_url=base + preset.check_url)
        values = {key: value for key, value in asdict(preset).items() if key not in table.left()}
    if "login" in table and "username" not in table:
        raise table.fault("login", "requires username")
    values["username"], values["password"] = read_login(table)
    readers: Any = {
        "check_url": lambda _, key: read_url(table, key, *_HTTP),
        "body": lambda _, key: table.take(key, str, "a string"),  # it may be empty
    }
    command = read_fields(HttpCommand, table, readers, **values)
    if has_body and command.method == "GET":
        raise table.fault("body", "expected none with the method GET")
    if command.check_url == command.url:
        raise table.fault("check_url", "expected another address than the command's, so that a check moves nothing")
    return command

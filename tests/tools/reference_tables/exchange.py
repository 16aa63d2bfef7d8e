"""Tables for the reference pages of national formats, the connector and the bridges."""

import csv
from importlib.resources import files

from comity._api.bridge.config import FleetConfig
from comity._api.bridge.drivers.weighbridge import TcpLineSource
from comity._api.bridge.fleet.truck import FleetRules
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.devices.parsing import ReaderConfig
from comity._api.connect.config import ConnectorConfig, Folder
from comity._api.runtime.settings import Range
from comity._nodes.config.declared import settings_of


def receipts():
    table = files("comity._api.documents.formats.decmessage") / "codes" / "cn-receipts.csv"
    codes = {}
    for row in csv.DictReader(table.read_text(encoding="utf-8").splitlines()):
        codes.setdefault(row["standard"], []).append(f"`{row['code']}` ({row['name']})")
    yield from ("| `standard` | receipts |", "| --- | --- |")
    for action, each in codes.items():
        yield f"| `{action}` | {', '.join(each)} |"


def connector_numbers():
    yield from ("### Numbers", "")
    yield from _numbers({ConnectorConfig: "the top", Folder: "an input with a `folder`"})


def bridge_numbers():
    yield from ("## Numbers", "")
    fleet = {FleetConfig: "a fleet's file", FleetRules: "its `corridor`"}
    lane = {LaneRules: "a lane's file", ReaderConfig: "its `readings`", TcpLineSource: "its `weighbridge`"}
    yield from _numbers(fleet | lane)


def _numbers(places):
    yield from ("| key | in | default | from | to |", "| --- | --- | --- | --- | --- |")
    for kind, place in places.items():
        for setting in settings_of(kind):
            if isinstance(limit := setting.limit, Range):
                default = f"{setting.default / limit.unit:g}" if setting.default else "none"
                yield f"| `{setting.key}` | {place} | {default} | {limit.low:,g} | {limit.high:,g} |"

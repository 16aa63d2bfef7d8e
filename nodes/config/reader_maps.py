"""Reads a reader's `preset` and `map`, as `api.bridge.lane.devices.mapping` describes them. Raises ConfigError."""

import datetime
import re
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

from comity._api.bridge.drivers.indicators.driver import GRAMS
from comity._api.bridge.drivers.paths import FieldPath
from comity._api.bridge.lane.core.readings import ANSWERS, PRESENCES
from comity._api.bridge.lane.devices.mapping import FieldRule, ReaderMap
from comity._api.bridge.lane.devices.message import DIRECTIONS, READING_FIELDS, SEAL_STATES
from comity._ledger.parsing.toml_text import TomlText
from comity._nodes.config.reader_presets import READER_PRESETS
from comity._nodes.config.table import ConfigTable

_OF_TEXTS: Final = ("ignore", "base64", "join")
_OPTIONS: Final = {
    "time": ("optional", "format", "join"),
    "stored": ("optional", "values"),
    "direction": ("optional", "values"),
    "plate": (*_OF_TEXTS, "optional"),
    **dict.fromkeys(("trailer", "tags", "containers", "pass"), _OF_TEXTS),
    "seals": ("id", "state", "values", "passive", "ignore", "base64"),
    "mass": ("unit", "stable", "values", "once", "ignore"),
    "presence": ("values", "ignore"),
    "answer": ("values", "ignore"),
    "photo": ("attached",),
}
_MEANINGS: Final = {"direction": DIRECTIONS, "seals": SEAL_STATES, "presence": PRESENCES, "answer": ANSWERS}


def read_reader_map(reader: ConfigTable) -> ReaderMap:
    found = ReaderMap()
    if "preset" in reader:
        name = reader.choice("preset", tuple(READER_PRESETS))
        found = _extended(found, ConfigTable(Path(name), TomlText(READER_PRESETS[name].encode())))
    if "map" in reader:
        found = _extended(found, reader.subtable("map"))
    fields = dict(found.fields)
    if reader.flag("trailer") and "plate" in fields:
        fields["trailer"] = fields.pop("plate")
    mapped = [name for name in fields if name in READING_FIELDS]
    if not mapped:
        raise reader.fault("map", f"expected at least one of {', '.join(READING_FIELDS)}")
    wanted = reader.one_or_more_texts("reads") if "reads" in reader else mapped
    if not {*wanted} <= {*mapped}:
        raise reader.fault("reads", f"expected some of the fields that are mapped: {', '.join(mapped)}")
    return replace(found, fields={name: rule for name, rule in fields.items() if name in wanted or name not in mapped})


def _extended(base: ReaderMap, table: ConfigTable) -> ReaderMap:
    changes: dict[str, Any] = {key: table.one_or_more_texts(key) for key in ("heartbeat", "encoding") if key in table}
    for encoding in changes.get("encoding", ()):
        try:
            "a".encode(encoding)
        except (LookupError, ValueError) as error:
            raise table.fault("encoding", f"expected a name such as gb18030 or cp1251, got {encoding!r}") from error
    if "each" in table:
        changes["each"] = _path(table, "each", table.text("each"))
    if "only" in table:
        only = table.subtable("only")
        changes["only"] = {_path(only, key, key): only.one_or_more_texts(key) for key in only.left()}
    fields = {name: _rule(table, name) for name in _OPTIONS if name in table}
    table.end()
    return replace(base, fields={**base.fields, **fields}, **changes)


def _path(table: ConfigTable, key: str, text: str) -> FieldPath:
    try:
        return FieldPath.parse(text)
    except ValueError as error:
        raise table.fault(key, str(error)) from error


def _paths(table: ConfigTable, key: str) -> tuple[FieldPath, ...]:
    return tuple(_path(table, key, each) for each in table.one_or_more_texts(key))


def _rule(table: ConfigTable, name: str) -> FieldRule:
    if table.is_table(name):
        given = table.subtable(name)
        options = {key: _option(given, name, key) for key in _OPTIONS[name] if key in given}
        if "id" in options and "path" not in given:  # the event itself is the entry
            rule = FieldRule((options["id"],), **options, is_whole_event=True)
        else:
            rule = FieldRule(() if options.get("attached") else _paths(given, "path"), **options)
        given.end()
    else:
        rule = FieldRule(_paths(table, name))
    if name == "seals" and (rule.state is None) != rule.passive:
        raise table.fault(name, "expected either `state`, or passive = true if a broken seal cannot be read at all")
    if name == "mass" and not (rule.unit and (rule.stable or rule.once)):
        raise table.fault(name, "expected a table with `path`, `unit`, and `stable` or `once`")
    return rule


def _option(table: ConfigTable, field: str, key: str) -> Any:
    match key:
        case "id" | "state" | "stable":
            return _path(table, key, table.text(key))
        case "values":
            return _values(table.subtable(key), _MEANINGS.get(field))
        case "ignore":
            return table.one_or_more_texts(key)
        case "unit":
            return table.choice(key, tuple(GRAMS))
        case "format":
            return _time_format(table)
    return table.flag(key)


def _values(table: ConfigTable, meanings: tuple[str, ...] | None) -> dict[str, str | bool]:
    values: dict[str, str | bool] = {}
    for word in table.left():
        meaning = table.choice(word, meanings) if meanings else table.flag(word)
        if values.setdefault(word.lower(), meaning) != meaning:
            raise table.fault(word, "has another meaning in another letter case, which is not told apart")
    return values


def _time_format(table: ConfigTable) -> str:
    pattern, sample = table.text("format"), datetime.datetime(2026, 12, 19, 21, 4, 5, tzinfo=datetime.UTC)
    try:
        parsed = datetime.datetime.strptime(sample.strftime(pattern), pattern).replace(tzinfo=datetime.UTC)
    except ValueError, re.error:
        parsed = None
    if parsed != sample:
        raise table.fault("format", "expected a whole date and time, such as %d.%m.%Y %H:%M:%S")
    return pattern

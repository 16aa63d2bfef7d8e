"""Reads a table into a class whose fields declare its settings (`api.runtime.settings`), and writes it back.

Every field is a setting, unless the caller passes its value. Callers do that for values that depend on several keys.
"""

import functools
import inspect
import operator
import re
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, is_dataclass
from pathlib import Path
from types import MappingProxyType, NoneType, UnionType
from typing import Annotated, Any, Union, get_args, get_origin, get_type_hints

from comity._api.runtime.settings import Key, Matches, OneOf, Range
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.config.table import Address, ConfigTable

# Reads the value of a key. Raises ConfigError.
type Reader = Callable[[ConfigTable, str], Any]

NO_DEFAULT = inspect.Parameter.empty
_NO_READERS: Mapping[str, Reader] = MappingProxyType({})
_READERS_BY_TYPE: Mapping[object, Reader] = {
    str: ConfigTable.text,
    bool: ConfigTable.flag,
    bytes: ConfigTable.digest,
    Path: ConfigTable.file,
    Address: ConfigTable.address,
    KeyLocation: ConfigTable.signing_key,
    tuple[str, ...]: ConfigTable.texts,
    tuple[Path, ...]: ConfigTable.files,
}


@dataclass(frozen=True, slots=True)
class Setting:
    """The declaration of one field. `kind` is its type without None."""

    name: str
    key: str
    kind: Any
    may_be_none: bool
    default: object
    limit: Range | OneOf | Matches | None

    def read(self, table: ConfigTable, key: str) -> Any:
        match self.limit:
            case Range(low, high, whole, unit):
                is_whole = whole or self.kind is int
                number = table.number(key, int(low), int(high)) if is_whole else table.decimal(key, low, high)
                return self.kind(number * unit)
            case OneOf(choices):
                return table.choice(key, choices)
            case Matches(pattern, expected):
                text = table.text(key)
                if not re.fullmatch(pattern, text):
                    raise table.fault(key, f"expected {expected}, got {text!r}")
                return text
        if self.kind in _READERS_BY_TYPE:
            return _READERS_BY_TYPE[self.kind](table, key)
        if get_origin(self.kind) is tuple:
            return tuple(read_table(get_args(self.kind)[0], each) for each in table.tables(key))
        if not is_dataclass(self.kind):
            raise TypeError(f"{self.name}: a setting of type {self.kind} needs a limit or a reader")
        return read_table(self.kind, table.subtable(key))  # type: ignore[arg-type]


def settings_of(kind: type) -> tuple[Setting, ...]:
    """Return the declarations of a dataclass or named tuple, in the order of its fields."""
    parameters = inspect.signature(kind).parameters
    settings = []
    for name, hint in get_type_hints(kind, include_extras=True).items():
        annotated, *marks = get_args(hint) if get_origin(hint) is Annotated else (hint,)
        options = get_args(annotated) if get_origin(annotated) in (Union, UnionType) else (annotated,)
        without_none = functools.reduce(operator.or_, (each for each in options if each is not NoneType))
        key = next((mark.name for mark in marks if isinstance(mark, Key)), name)
        limit = next((mark for mark in marks if not isinstance(mark, Key)), None)
        settings.append(Setting(name, key, without_none, NoneType in options, parameters[name].default, limit))
    return tuple(settings)


def read_fields[T](
    kind: type[T],
    table: ConfigTable,
    readers: Mapping[str, Reader] = _NO_READERS,
    /,
    *,
    without: Collection[str] = (),
    **values: Any,
) -> T:
    """Read the settings of `kind`, and leave the table's other keys to the caller. Raises ConfigError.

    `readers` has the fields whose type does not say how to read them, and `values` those that the caller has read. The
    fields named in `without` keep their defaults, and their keys stay unread.
    """
    subtables: dict[str, ConfigTable] = {}
    for setting in settings_of(kind):
        if setting.name in values or setting.name in without:
            continue
        section, _, key = setting.key.rpartition(".")
        if section and section not in subtables:
            subtables[section] = table.subtable(section)
        source = subtables.get(section, table)
        if key in source or (setting.default is NO_DEFAULT and not setting.may_be_none):
            values[setting.name] = readers.get(setting.name, setting.read)(source, key)
        elif setting.default is NO_DEFAULT:
            values[setting.name] = None
    for subtable in subtables.values():
        subtable.end()
    return kind(**values)


def read_table[T](
    kind: type[T], table: ConfigTable, readers: Mapping[str, Reader] = _NO_READERS, /, **values: Any
) -> T:
    """Read the settings of `kind` as `read_fields` does, and refuse every key that is still unread."""
    result = read_fields(kind, table, readers, **values)
    table.end()
    return result


def as_table(
    value: object, name_file: Callable[[str, Path], str], /, *, without: Collection[str] = (), **values: Any
) -> dict[str, Any]:
    """Return the table that `read_table` reads as `value`, without the settings that have their defaults.

    `name_file` gets a key and its file, and returns the path to write. `values` has keys that the caller has converted;
    they replace the fields of the same names, and None omits one. The fields named in `without` are omitted too.
    """

    def convert(key: str, given: Any) -> Any:
        if isinstance(given, Path):
            return name_file(key, given)
        if is_dataclass(given) or hasattr(given, "_fields"):
            return as_table(given, name_file)
        return [convert(key, each) for each in given] if isinstance(given, tuple) else given

    table = {}
    for setting in settings_of(type(value)):
        given = getattr(value, setting.name)
        if setting.name not in values and setting.name not in without and given != setting.default:
            table[setting.key] = convert(setting.key, given)
    return {key: each for key, each in (table | values).items() if each not in (None, {})}

"""Merges an installation's settings into a program's own file, and checks the result with that program's reader."""

import re
from collections.abc import Callable, Mapping, MutableMapping
from contextlib import suppress
from copy import deepcopy
from pathlib import Path
from pkgutil import resolve_name
from tempfile import NamedTemporaryFile, TemporaryDirectory
from typing import Any

import tomlkit
from tomlkit.exceptions import TOMLKitError

from comity._ledger.parsing.text import UnparsableInput, decode_text
from comity._ledger.parsing.toml_text import TomlText
from comity._nodes.config import ConfigError
from comity._nodes.setup.provisioning.node_folders import write_files

FlatSettings = dict[tuple[str, ...], Any]

# Imported on demand, so that an installation without lanes needs none of their libraries.
_READERS = {
    "validator.toml": "validator:load_validator_config",
    "gateway.toml": "gateway:load_gateway_config",
    "lane.toml": "lane:load_lane_to_run",
    "fleet.toml": "bridge:load_fleet_config",
    "connect.toml": "connect:load_connector_config",
}


def merge(target: MutableMapping[str, Any], wanted: Mapping[str, Any], earlier: Mapping[str, Any]) -> None:
    """Set what is wanted, remove what was wanted only earlier, and keep what somebody else has set."""
    for key in {**earlier, **wanted}:
        new, old = wanted.get(key, {}), earlier.get(key, {})
        if isinstance(target.get(key), Mapping) and isinstance(new, Mapping) and isinstance(old, Mapping):
            merge(target[key], new, old)
            if key not in wanted and not target[key]:
                del target[key]
        elif key not in wanted:
            target.pop(key, None)
        elif target.get(key) != new:
            target[key] = deepcopy(new)


def values_of(content: bytes, source: object) -> dict[str, Any]:
    try:
        return dict(TomlText(content).values)
    except UnparsableInput as error:
        raise ConfigError(f"{source}: {error}") from error


def merged_file(content: bytes, wanted: Mapping[str, Any], earlier: Mapping[str, Any], source: object) -> bytes:
    """Return the file after `merge`, with its comments where its layout allows that."""
    values = values_of(content, source)
    merge(values, wanted, earlier)
    if values == values_of(content, source):
        return content
    # TOML cannot have a section inside an inline table, so not every edit in place gives a valid file.
    with suppress(ValueError, ConfigError, TOMLKitError):
        document = tomlkit.parse(decode_text(content))
        merge(document, wanted, earlier)
        if values_of(edited := tomlkit.dumps(document).encode(), source) == values:
            return edited
    return tomlkit.dumps(values).encode()


def reader_of(name: str) -> Callable[[str | Path], Any]:
    """Return the function that loads a program's file, given its usual name, such as `lane.toml`."""
    reader: Callable[[str | Path], Any] = resolve_name(f"comity._nodes.config.{_READERS[name]}")
    return reader


def fault_in(file: Path, error: ConfigError) -> str:
    """Return a reader's message without the file's path and line, which mean nothing to the user if it is a draft."""
    return re.sub(rf"^{re.escape(str(file))}(, line \d+)?: ", "", str(error)).replace(f"{file.parent}/", "")


def check_file(config: Path, content: bytes, source: object) -> None:
    """Raise ConfigError unless the program would accept `content` as its file `config`, which is left as it is."""
    with NamedTemporaryFile(dir=config.parent.resolve(), prefix=".", suffix=".toml") as draft:
        Path(draft.name).write_bytes(content)
        try:
            reader_of(config.name)(draft.name)
        except ConfigError as error:
            raise ConfigError(f"{source}: {fault_in(Path(draft.name), error)}") from error


def check_files(config: str, files: Mapping[str, bytes], source: object) -> None:
    """Check the folder of a program before it is written."""
    with TemporaryDirectory() as draft:
        write_files({Path(draft, name): content for name, content in files.items()})
        check_file(Path(draft, config), files[config], source)


def with_defaults(values: Mapping[str, Any], defaults: Mapping[str, Any]) -> dict[str, Any]:
    result = deepcopy(dict(defaults))
    merge(result, values, {})
    return result


def flatten(values: Mapping[str, Any], prefix: tuple[str, ...] = ()) -> FlatSettings:
    """Return each value by its path. A table is listed too, because even an empty one can switch something on."""
    flat: FlatSettings = {}
    for key, value in values.items():
        path = (*prefix, key)
        if isinstance(value, Mapping):
            flat |= {path: {}} | flatten(value, path)
        else:
            flat[path] = value
    return flat


def unflatten(flat: FlatSettings) -> dict[str, Any]:
    """Reverse `flatten`, and leave out the values that are None."""
    values: dict[str, Any] = {}
    for path, value in flat.items():
        if value is not None:
            nested = value
            for key in reversed(path):
                nested = {key: nested}
            merge(values, nested, {})
    return values


def changed_settings(before: Mapping[str, Any], after: Mapping[str, Any]) -> str:
    """Name the settings that differ. Their values may be secret."""
    old = flatten(before)
    new = flatten(after)
    return ", ".join(".".join(key) for key in old | new if old.get(key) != new.get(key))

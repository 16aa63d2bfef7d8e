"""Reads the values of a configuration file. Paths are relative to the file, and the first mistake ends the reading."""

import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from comity._ledger.errors import Malformed
from comity._ledger.keys.loader import KeyLocation, parse_key_location
from comity._ledger.keys.token_uri import SCHEME
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.toml_table import TomlTable, read_limited
from comity._ledger.parsing.toml_text import TomlText

MAX_CONFIG_BYTES = 256 * 1024
MAX_PORT = 65535

_match_digest = re.compile(r"[0-9a-f]{64}", re.ASCII).fullmatch


class ConfigError(Exception):
    """The configuration cannot be used; the message names the file and the key."""


@dataclass(frozen=True, slots=True)
class Address:
    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


def parse_address(text: str, fail: Any = ValueError) -> Address:
    """Parse `host:port` or `[v6]:port`."""
    host, _, port = text.rpartition(":")
    host = host.removeprefix("[").removesuffix("]")
    if not host or not port.isascii() or not port.isdigit() or not 0 < int(port) <= MAX_PORT:
        raise fail(f"expected host:port, got {text!r}")
    return Address(host, int(port))


class ConfigTable(TomlTable):
    """A table of a configuration file. Every method raises ConfigError."""

    def __init__(self, path: Path, text: TomlText) -> None:
        super().__init__("", text.values)
        self._path = path
        self._text = text

    def fault(self, key: str, what: str) -> ConfigError:
        name = self.field(key)
        return ConfigError(f"{self._path}, line {self._text.line_of(name)}: {name}: {what}")

    def refuse(self, key: str, message: str) -> None:
        raise self.fault(key, message)

    def text(self, key: str, default: str | None = None) -> str:
        if self._left.get(key) == "":
            raise self.fault(key, "is empty")
        return super().text(key, default)

    def texts(self, key: str) -> tuple[str, ...]:
        values = super().texts(key)
        if "" in values:
            raise self.fault(key, f"expected a list of strings, none of them empty, got {list(values)!r}")
        return values

    def decimal(self, key: str, low: float, high: float) -> float:
        value = self.take(key, int | float, "a number")
        if not low <= value <= high:
            raise self.fault(key, f"expected {low:g} to {high:g}, got {value}")
        return float(value)

    def is_table(self, key: str) -> bool:
        return isinstance(self._left.get(key), dict)

    def is_flag(self, key: str) -> bool:
        return isinstance(self._left.get(key), bool)

    def digest(self, key: str) -> bytes:
        value = self.text(key)
        if not _match_digest(value):
            raise self.fault(key, f"expected a SHA-256, 64 digits of 0-9 and a-f, got {value!r}")
        return bytes.fromhex(value)

    def file(self, key: str) -> Path:
        text = self.text(key)
        if text.startswith(SCHEME):
            raise self.fault(key, "expected a file: this key cannot be stored in a hardware token")
        return (self._path.parent / text).resolve()

    def secret(self, key: str) -> str:
        """Return the text of the file that a setting names."""
        path = self.file(key)
        try:
            return path.read_text(encoding="utf-8-sig").strip()
        except (OSError, UnicodeError) as error:
            raise self.fault(
                key, f"{path} cannot be read: {getattr(error, 'strerror', None) or 'it is not text'}"
            ) from error

    def signing_key(self, key: str) -> KeyLocation:
        text = self.text(key)
        try:
            return parse_key_location(text, self._path.parent)
        except Malformed as error:
            raise self.fault(key, error.args[0]) from error

    def files(self, key: str) -> tuple[Path, ...]:
        return tuple((self._path.parent / each).resolve() for each in self.texts(key))

    def one_or_more_texts(self, key: str) -> tuple[str, ...]:
        """Read a text or a non-empty list of them, without repetitions."""
        values = self.texts(key) if isinstance(self._left.get(key), list) else (self.text(key),)
        if not values:
            raise self.fault(key, "is empty")
        return tuple(dict.fromkeys(values))

    def rest(self) -> dict[str, Any]:
        """Take all unread keys as they are, for another reader."""
        return {key: self._left.pop(key) for key in self.left()}

    def address(self, key: str) -> Address:
        return parse_address(self.text(key), lambda what: self.fault(key, what))


def read_config(path: Path) -> ConfigTable:
    try:
        return ConfigTable(path, TomlText(read_limited(path, MAX_CONFIG_BYTES)))
    except UnparsableInput as error:
        raise ConfigError(f"{path}: {error}") from error

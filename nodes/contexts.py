"""Keeps each context in a file `NAME.toml`, and the name of the current one in the file `current` beside them."""

import json
import os
import re
from pathlib import Path
from typing import NamedTuple

from comity._api.runtime.failures import UsageError
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE, replace_file
from comity._ledger.keys.token_uri import SCHEME
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.toml_text import TomlText
from comity._ledger.paths import is_file, matching

FOLDER_VARIABLE = "COMITY_CONTEXTS"
NAME_VARIABLE = "COMITY_CONTEXT"
_CURRENT = "current"
_MAX_FILE_BYTES = 64 * 1024
_KEYS = ("gateways", "as", "key", "policy", "gateway_ca")
_is_name = re.compile(r"\w[\w.-]{0,63}").fullmatch


def _read(file: Path) -> bytes:
    if file.stat().st_size > _MAX_FILE_BYTES:
        raise UsageError(f"{file}: too large: expected at most {_MAX_FILE_BYTES} bytes")
    return file.read_bytes()


class Context(NamedTuple):
    """What a user would otherwise give as options. `key` is the place of the key, and never the key itself."""

    name: str = ""
    gateways: tuple[str, ...] = ()
    participant: str = ""
    key: str = ""
    policy: str = ""
    gateway_ca: str = ""

    def settings(self) -> dict[str, object]:
        return {name: value for name, value in zip(_KEYS, self[1:], strict=True) if value}


def is_saved(path: Path) -> bool:
    """Return whether a user's file exists. A service that may not enter its home folder has saved nothing there."""
    is_in_closed_home = path.is_relative_to(home := os.path.expanduser("~")) and not os.access(home, os.X_OK)
    return not is_in_closed_home and is_file(path)


class ContextFolder:
    """A folder with one file for each context."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def names(self) -> list[str]:
        return sorted(each.stem for each in matching(self.path, "*.toml") if _is_name(each.stem))

    def current(self) -> str:
        """Return the name that `use` has stored, or an empty text."""
        file = self.path / _CURRENT
        return _read(file).decode("utf-8-sig", "replace").strip() if is_saved(file) else ""

    def selected(self) -> str:
        return os.environ.get(NAME_VARIABLE) or self.current()

    def use(self, name: str) -> None:
        self.load(name)
        replace_file(self.path / _CURRENT, f"{name}\n".encode(), mode=PRIVATE_FILE_MODE)

    def load(self, name: str) -> Context:
        """Read a context. The paths in its file are relative to the folder."""
        file = self._existing_file(name)
        try:
            values = dict(TomlText(_read(file)).values)
        except UnparsableInput as error:
            raise UsageError(f"{file}: {error}") from error
        gateways = values.pop("gateways", [])
        if not isinstance(gateways, list) or not all(isinstance(each, str) for each in gateways):
            raise UsageError(f'{file}: gateways: expected a list of addresses, such as ["https://gateway.example"]')
        for key, text in values.items():
            if key not in _KEYS or not isinstance(text, str):
                raise UsageError(f"{file}: {key:.40}: expected a text under one of the keys {', '.join(_KEYS)}")
        places = (self._place(values.get(each, "")) for each in ("key", "policy", "gateway_ca"))
        return Context(name, tuple(gateways), values.get("as", ""), *places)

    def save(self, context: Context) -> None:
        file = self._file(context.name)
        lines = (f"{key} = {json.dumps(value, ensure_ascii=False)}\n" for key, value in context.settings().items())
        self.path.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
        replace_file(file, "".join(lines).encode(), mode=PRIVATE_FILE_MODE)

    def remove(self, name: str) -> None:
        file = self._existing_file(name)
        if self.current() == name:
            (self.path / _CURRENT).unlink()
        file.unlink()

    def _place(self, text: str) -> str:
        return text if not text or text.startswith(SCHEME) else str(self.path / os.path.expanduser(text))

    def _file(self, name: str) -> Path:
        if not _is_name(name):
            raise UsageError(f"expected a context's name of letters, digits, dots and hyphens, got {name!r:.70}")
        return self.path / f"{name}.toml"

    def _existing_file(self, name: str) -> Path:
        file = self._file(name)
        if not is_file(file):
            known = ", ".join(self.names()) or "none, and `comity context add` makes one"
            raise UsageError(f"there is no context {name} in {self.path}; it has {known}")
        return file

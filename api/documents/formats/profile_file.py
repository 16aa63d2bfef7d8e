"""Reads and writes a profile as TOML. People edit the file, so every key and code is checked, with its line."""

import datetime
import json
import re
import unicodedata
from collections import Counter
from collections.abc import Iterator, Mapping
from functools import lru_cache
from pathlib import Path
from typing import Any

from comity._api.documents.formats import registry
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.profiles.profile import (
    CONDITIONS,
    IMPORTER,
    REQUIRED_CONDITIONS,
    Profile,
    ProfileForm,
    Section,
)
from comity._api.messages import Message, located, message_of
from comity._ledger.parsing.text import UnparsableInput, WrongEncoding
from comity._ledger.parsing.toml_table import read_limited
from comity._ledger.parsing.toml_text import TomlSyntaxError, TomlText
from comity._ledger.paths import is_dir

MAX_PROFILE_BYTES = 2 * 1024 * 1024
MAX_PROFILE_SECTIONS = 5_000
MAX_ALTERNATIVE_SECTIONS = 500  # of one scope, or products of one six-digit code: each is compared with every item
MAX_PROFILE_TEXT_CHARS = 2_000
MAX_PROFILES = 1_000  # in one folder

_HEADING = """\
# An importer's profile. Keys in lower case say when a section applies; the others are elements of the draft.
# A condition may be a list of spellings. Keep every value in quotation marks.
"""
_CONTROL = re.compile("[\x00-\x1f\x7f-\x9f\u200b\ud800-\udfff\ufeff\ufffe\uffff]")


def load_profiles(path: Path) -> tuple[Profile, ...]:
    """Read a profile, or all `.toml` files of a folder. Raises FormatError."""
    try:
        files = [path]
        if is_dir(path):
            # Editors keep lock and backup files beside the one that is open.
            listed = (each for each in path.iterdir() if not each.name.startswith((".", "~")))
            files = sorted(each for each in listed if each.suffix.lower() == ".toml")
    except OSError as error:
        raise FormatError("bad_option", message_of(str(error)), found=str(path)) from error
    if len(files) > MAX_PROFILES:
        raise FormatError("too_many", Message("profile.too_many", limit=MAX_PROFILES), found=str(path))
    return tuple(map(load_profile, files))


def load_profile(path: Path) -> Profile:
    """Raises FormatError."""
    try:
        return _parse_cached(read_limited(path, MAX_PROFILE_BYTES), path.name)
    except UnparsableInput as error:
        raise FormatError("bad_option", message_of(error.message), found=str(path)) from error


def parse_profile(data: bytes, name: str) -> Profile:
    """Raises FormatError, which names the file and the line."""
    if len(data) > MAX_PROFILE_BYTES:
        raise FormatError("too_large", Message("import.too_large", limit=MAX_PROFILE_BYTES), found=name)
    try:
        text = TomlText(data)
    except UnparsableInput as error:
        message = message_of(error.message)
        if isinstance(error, TomlSyntaxError):
            message = Message("profile.not_toml", detail=message)
        elif isinstance(error, WrongEncoding):
            message = Message("import.unreadable_text", detail=message)
        where = Message("import.line", line=error.line) if error.line else ""
        raise FormatError("malformed", message, found=name, where=where) from error
    return _Parser(text, name).parse()


# The connector reads its folder for every draft, so that an edit takes effect at once.
_parse_cached = lru_cache(MAX_PROFILES)(parse_profile)


def profile_text(profile: Profile) -> str:
    parts = [f"{_HEADING}format = {_quoted(profile.format)}\n"]
    scopes = list(CONDITIONS)
    for section in (profile.importer, *sorted(profile.sections, key=lambda each: scopes.index(each.scope))):
        lines = [f"[{IMPORTER}]" if section.scope == IMPORTER else f"[[{section.scope}]]"]
        lines += (
            f"{name} = {_quoted(each[0] if len(each) == 1 else each)}" for name, each in section.conditions.items()
        )
        lines += [f"source = {_quoted(section.source)}"] if section.source else []
        lines += (f"{name} = {_quoted(text)}" for name, text in section.values.items())
        parts.append("\n".join(lines) + "\n")
    return "\n".join(parts)


def _quoted(value: str | tuple[str, ...]) -> str:
    """JSON's strings and lists of strings are also TOML's."""
    return _CONTROL.sub(" ", json.dumps(value, ensure_ascii=False))


class _Parser:
    def __init__(self, text: TomlText, name: str) -> None:
        self._text = text
        self._name = name

    def parse(self) -> Profile:
        forms = {name: each.profile for name, each in registry.formats().items() if each.profile is not None}
        tables = self._by_name("", self._text.values, ["format", *CONDITIONS])
        name = self._string("format", tables.pop("format", "")).lower()
        if name not in forms:
            raise self._error("format", Message("import.format_choice", choices=", ".join(forms), got=f"{name!r:.40}"))
        keys = [key for key in self._text.values if key.lower() in tables]
        sections = [each for key in keys for each in self._sections(key, tables[key.lower()], forms[name])]
        for (scope, code), count in Counter(group for each in sections for group in each.groups).items():
            if count > MAX_ALTERNATIVE_SECTIONS:
                raise self._error(scope, located(code, Message("profile.too_many", limit=MAX_ALTERNATIVE_SECTIONS)))
        importers = [each for each in sections if each.scope == IMPORTER]
        if len(importers) != 1:
            raise self._error(IMPORTER, Message("profile.one_importer"))
        return Profile(self._name, name, importers[0], tuple(each for each in sections if each.scope != IMPORTER))

    def _sections(self, key: str, given: Any, form: ProfileForm) -> Iterator[Section]:
        scope, tables = key.lower(), given if isinstance(given, list) else [given]
        if len(tables) > MAX_PROFILE_SECTIONS:
            raise self._error(scope, Message("profile.too_many", limit=MAX_PROFILE_SECTIONS))
        for index, table in enumerate(tables):
            at = f"{key}[{index}]" if isinstance(given, list) else key
            if not isinstance(table, dict):
                raise self._error(at, Message("profile.not_section", scope=scope))
            yield self._section(scope, at, table, form)

    def _section(self, scope: str, at: str, table: Mapping[str, Any], form: ProfileForm) -> Section:
        slots = {name: slot for name, slot in form.slots.items() if slot.scope == scope}
        given = self._by_name(f"{at}.", table, [*CONDITIONS[scope], "source", *slots])
        conditions = {name: self._spellings(f"{at}.{name}", given[name]) for name in CONDITIONS[scope] if name in given}
        for name in REQUIRED_CONDITIONS.get(scope, ()):
            if not conditions.get(name) or not all(conditions[name]):
                raise self._error(f"{at}.{name}", Message("profile.no_condition"))
        if "code" in conditions:
            conditions["code"] = tuple(self._code(f"{at}.code", each, 6, 13) for each in conditions["code"])
        values = {}
        for name, slot in slots.items():
            if text := self._string(f"{at}.{name}", given.get(name, "")):
                values[name] = self._code(f"{at}.{name}", text, slot.digits, slot.digits) if slot.digits else text
        source = self._string(f"{at}.source", given.get("source", ""))
        return Section(scope, conditions, values, source, self._text.line_of(at))

    def _by_name(self, prefix: str, table: Mapping[str, Any], names: list[str]) -> dict[str, Any]:
        """Return the values under the known spelling of their keys, whose case does not matter."""
        known, values = {name.lower(): name for name in names}, {}
        for key, value in table.items():
            name = known.get(key.lower())
            if name is None:
                raise self._error(prefix + key, Message("profile.unknown_key", keys=", ".join(names)))
            if name in values:
                raise self._error(prefix + key, Message("profile.key_twice"))
            values[name] = value
        return values

    def _spellings(self, at: str, value: Any) -> tuple[str, ...]:
        return tuple(self._string(at, each) for each in (value if isinstance(value, list) else [value]))

    def _string(self, at: str, value: Any) -> str:
        # Whole numbers and dates read the same without quotation marks. A decimal number may have lost its zeros.
        if type(value) not in (str, int, datetime.date) or len(str(value)) > MAX_PROFILE_TEXT_CHARS:
            raise self._error(at, Message("profile.not_text", limit=MAX_PROFILE_TEXT_CHARS, got=f"{value!r:.60}"))
        return unicodedata.normalize("NFC", " ".join(_CONTROL.sub(" ", str(value)).split()))

    def _code(self, at: str, text: str, least: int, most: int) -> str:
        digits = re.sub("[ .]", "", unicodedata.normalize("NFKC", text))
        if not re.fullmatch(f"[0-9]{{{least},{most}}}", digits):
            count = str(least) if least == most else f"{least}–{most}"
            raise self._error(at, Message("profile.digits", count=count, got=f"{text!r:.60}"))
        return digits

    def _error(self, at: str, message: Message) -> FormatError:
        where = Message("import.line", line=self._text.line_of(at))
        return FormatError("malformed", located(f"{at.rpartition('.')[2]:.60}", message), found=self._name, where=where)

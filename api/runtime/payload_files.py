"""Reads statement payloads from JSON or CBOR files. The format is detected from the content; errors name the line."""

from pathlib import Path
from typing import Any

from comity._api.protocol.payload_json import payload_from_json
from comity._api.runtime.failures import UsageError
from comity._api.runtime.input_files import read_small_file
from comity._ledger import cbor
from comity._ledger.errors import LedgerError
from comity._ledger.parsing.json_text import JsonText, parse_json_text


def payload_of_file(path: Path) -> dict[str | int, cbor.Value]:
    """Read a payload map from a CBOR or JSON file, where {"hex": "00ff"} stands for bytes."""
    value = json_payload(path)
    if not isinstance(value, dict):
        raise UsageError(f"{path}: expected a map, got {type(value).__name__}")
    return value


def json_payload(path: Path) -> Any:
    """Read any value from a CBOR or JSON file, where {"hex": "00ff"} stands for bytes. Raises UsageError."""
    data = read_small_file(path)
    try:
        return cbor.decode(data) if is_cbor(data) else payload_from_json(parse_json_text(data))
    except (LedgerError, ValueError) as error:
        raise UsageError(f"{path}: {error}") from error


def is_cbor(data: bytes) -> bool:
    """Return whether the data starts with a CBOR array or map. No text starts with such a byte."""
    return 0x80 <= int.from_bytes(data[:1]) < 0xC0


def field_location(source: Path | None, field: str) -> str:
    """Return the prefix for an error about a payload field: the file name and, for JSON, the line."""
    if source is None:
        return ""
    data = read_small_file(source)
    return f"{source}: " if is_cbor(data) or not field else f"{source}, line {JsonText(data).line_of(field)}: "

"""The payload of a statement as a person writes it: JSON or CBOR, told by its content; what is wrong, with its line."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from comity.ledger import cbor
from comity.ledger.errors import LedgerError
from comity.ledger.parsing.json_text import JsonText, json_of
from comity.nodes.cli.offline import read_small_file, stop
from comity.nodes.exit_status import EXIT_MISUSE

HEX_FIELD = "hex"


def payload_of_file(path: Path) -> dict[str | int, cbor.Value]:
    """A payload from CBOR or JSON, where {"hex": "00ff"} stands for bytes."""
    value = json_payload(path)
    if not isinstance(value, dict):
        stop(f"{path}: expected a map, got {type(value).__name__}", EXIT_MISUSE)
    return value


def json_payload(path: Path) -> Any:
    """What a file holds, CBOR or JSON, where {"hex": "00ff"} stands for bytes; ends the command if neither."""
    data = read_small_file(path)
    try:
        return cbor.decode(data) if is_cbor(data) else payload_from_json(json_of(data))
    except (LedgerError, ValueError) as error:
        stop(f"{path}: {error}", EXIT_MISUSE)


def is_cbor(data: bytes) -> bool:
    """Whether a file begins with an array or a map of CBOR: no text begins with such a byte, whatever it is called."""
    return 0x80 <= int.from_bytes(data[:1]) < 0xC0


def payload_from_json(value: Any, field: str = "") -> Any:
    if isinstance(value, dict):
        if set(value) == {HEX_FIELD} and isinstance(value[HEX_FIELD], str):
            try:
                return bytes.fromhex(value[HEX_FIELD])
            except ValueError as error:
                digits = value[HEX_FIELD][:40]
                raise ValueError(f"{field}: expected two of 0-9 and a-f for each byte, got {digits!r}") from error
        return {name: payload_from_json(member, f"{field}.{name}".lstrip(".")) for name, member in value.items()}
    if isinstance(value, list):
        return [payload_from_json(member, f"{field}[{number}]") for number, member in enumerate(value)]
    if isinstance(value, float):
        raise ValueError(f"expected integers only, got {value}")
    return value


def place_in(source: Path | None, field: str) -> str:
    """Where in the file of a payload a field stands, for who is to put it right."""
    if source is None:
        return ""
    data = read_small_file(source)
    return f"{source}: " if is_cbor(data) or not field else f"{source}, line {JsonText(data).line_of(field)}: "

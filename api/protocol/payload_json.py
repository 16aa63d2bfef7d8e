"""Converts a payload to and from JSON data, where {"hex": "00ff"} stands for bytes."""

from typing import Any

from comity._ledger.parsing.json_text import MINOR_UNITS_EXPECTED, is_money_field

HEX_FIELD = "hex"


def payload_from_json(value: Any, field: str = "") -> Any:
    if isinstance(value, dict):
        if set(value) == {HEX_FIELD} and isinstance(value[HEX_FIELD], str):
            try:
                return bytes.fromhex(value[HEX_FIELD])
            except ValueError as error:
                digits = value[HEX_FIELD][:40]
                raise ValueError(f"{field}: expected two hexadecimal digits for each byte, got {digits!r}") from error
        return {name: payload_from_json(member, f"{field}.{name}".lstrip(".")) for name, member in value.items()}
    if isinstance(value, list):
        return [payload_from_json(member, f"{field}[{number}]") for number, member in enumerate(value)]
    if isinstance(value, float) and is_money_field(field):
        raise ValueError(f"{field}: {MINOR_UNITS_EXPECTED}")
    if isinstance(value, float):
        raise ValueError(f"expected integers only, got {value}")
    return value


def as_json(value: Any) -> Any:
    """Convert a payload to JSON values, with bytes in the form that `comity sign` reads."""
    if isinstance(value, bytes):
        return {HEX_FIELD: value.hex()}
    if isinstance(value, dict):
        return {name: as_json(member) for name, member in value.items()}
    if isinstance(value, list | tuple):
        return [as_json(member) for member in value]
    return value

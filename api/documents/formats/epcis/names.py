"""Formats identifiers, positions and times as the URIs and strings that EPCIS requires."""

import datetime
from urllib.parse import quote

from comity._contracts.kernel.identifiers import parse_place

NAMESPACE = "urn:comity:epcis:"
PREFIX = "comity"
MICRO = 1_000_000
_UNRESERVED = "/-._~:"


def urn(kind: str, name: str) -> str:
    """Return `urn:comity:<kind>:<name>`, percent-encoding characters such as the Chinese ones in a plate."""
    return f"urn:comity:{kind}:{quote(name, safe=_UNRESERVED)}"


def container(number: str) -> str:
    """Return the URI of a container's ISO 6346 code (GS1 EPC Tag Data Standard, BIC)."""
    return f"urn:epc:id:bic:{number}"


def position(latitude_udeg: int, longitude_udeg: int) -> str:
    """Return a position as a `geo` URI (RFC 5870), without rounding."""
    return f"geo:{_degrees(latitude_udeg)},{_degrees(longitude_udeg)}"


def place(text: str) -> str:
    """Return the URI of a place: a `geo` URI if it has coordinates, else a URN with its UN/LOCODE."""
    parsed = parse_place(text)
    if parsed.latitude_udeg is not None and parsed.longitude_udeg is not None:
        return position(parsed.latitude_udeg, parsed.longitude_udeg)
    return urn("place", parsed.code)


def time(unix_ms: int) -> str:
    """Format Unix milliseconds as RFC 3339 in UTC."""
    moment = datetime.datetime.fromtimestamp(unix_ms // 1000, datetime.UTC)
    return f"{moment:%Y-%m-%dT%H:%M:%S}.{unix_ms % 1000:03}Z"


def _degrees(udeg: int) -> str:
    whole, fraction = divmod(abs(udeg), MICRO)
    text = f"{whole}.{fraction:06}".rstrip("0").rstrip(".")
    return f"-{text}" if udeg < 0 else text

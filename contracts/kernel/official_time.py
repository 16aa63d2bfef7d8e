"""The date of an event in a country's official time, as customs law and declaration numbers use it.

Block time is UTC. A legal basis applies from midnight of the country that cites it, and a declaration number has the
date of the country that gave it. The difference from UTC is a governed parameter, because countries change it by law.
"""

import datetime
import re

from comity._ledger.errors import Misuse

MINUTE_MS = 60_000
DAY_MS = 86_400_000
_EPOCH_ORDINAL = datetime.date(1970, 1, 1).toordinal()
MAX_ZONES = 16
_match_zone = re.compile(r"([A-Z]{2})([+-])([01][0-9])([0-5][0-9])", re.ASCII).fullmatch

Zones = tuple[tuple[str, int], ...]  # (country, UTC offset in minutes)


def date_of(time_ms: int) -> str:
    """Return the UTC date of a block time."""
    return datetime.date.fromordinal(_EPOCH_ORDINAL + time_ms // DAY_MS).isoformat()


def parse_zones(text: str) -> Zones:
    """Parse the `zones` parameter, such as `CN+0800 KZ+0500`. Raises Misuse if it is invalid."""
    zones: list[tuple[str, int]] = []
    for entry in text.split(" "):
        found = _match_zone(entry)
        if found is None:
            raise Misuse(f"parameter zones: expected entries as KZ+0500, separated by one blank, got {entry[:20]!r}")
        country, sign, hours, minutes = found.groups()
        zones.append((country, (60 * int(hours) + int(minutes)) * (1 if sign == "+" else -1)))
    if len(zones) > MAX_ZONES or len({country for country, _ in zones}) != len(zones):
        raise Misuse(f"parameter zones: expected at most {MAX_ZONES} countries, each once, got {len(zones)}")
    return tuple(zones)


def check_zones(text: str) -> None:
    parse_zones(text)


def local_date(country: str, time_ms: int, zones: Zones) -> str:
    """Return the local date in `country` at a block time, such as `2026-11-22`. Countries without a zone use UTC."""
    ahead_min = next((minutes for name, minutes in zones if name == country), 0)
    return date_of(time_ms + ahead_min * MINUTE_MS)

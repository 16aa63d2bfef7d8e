"""Checks of a connection's arguments. A missing value must never widen a selection. No network is used."""

import datetime
import math
import re
from collections.abc import Mapping, Sequence

from comity._contracts.queries.day_range import DayRange, day_range
from comity._ledger.errors import Misuse
from comity._ledger.statement import MAX_SUBJECT_CHARS


def check_subject(subject: object) -> None:
    if not isinstance(subject, str) or not re.fullmatch(f"[!-~]{{1,{MAX_SUBJECT_CHARS}}}", subject):
        raise Misuse(f"subject: expected 1 to {MAX_SUBJECT_CHARS} visible ASCII characters, got {subject!r:.160}")


def check_positive(name: str, value: object) -> None:
    if isinstance(value, bool) or not isinstance(value, int | float) or not 0 < value < math.inf:
        raise Misuse(f"{name}: expected a positive finite number, got {value!r:.80}")


def check_filters(filters: Mapping[str, object]) -> None:
    """Refuse an empty text, or a list that is empty or has one. The gateway would take it for no filter."""
    for name, value in filters.items():
        if _is_empty(value):
            raise Misuse(f"{name}: expected a value that is not empty, got {value!r:.80}: correct it, or leave it out")


def _is_empty(value: object) -> bool:
    if isinstance(value, str):
        return not value.strip()
    return isinstance(value, list) and (not value or any(map(_is_empty, value)))


def is_selected(kind: str, kinds: Sequence[str]) -> bool:
    """Return whether `kinds`, read as the gateway reads them, select this kind."""
    patterns = {each.strip() for each in ",".join(kinds).split(",")}
    return any(f"{kind}.".startswith(f"{each.removesuffix('.*')}.") for each in patterns)


def period_query(first: object, last: object, utc_offset_min: int | None) -> dict[str, object]:
    """Return the parameters of a period of days. The gateway checks them."""
    if isinstance(last, datetime.datetime) and last.time() == datetime.time.min:
        # Only the time zone knows whether the clocks change during that day.
        end = last.replace(hour=23, minute=59, fold=1)
        last = last if end.utcoffset() == last.utcoffset() else end
    return {"from": first, "to": last, "utc_offset_min": utc_offset_min}


def parse_days(first: object, last: object, utc_offset_min: int | None) -> DayRange:
    """Return the days between two dates, midnights or ISO texts. Raises Misuse."""
    try:
        start, end = (None if day is None else datetime.datetime.fromisoformat(str(day)) for day in (first, last))
    except ValueError as error:
        raise Misuse(f"first and last: expected days such as 2027-01-02, got {first!r:.40} and {last!r:.40}") from error
    return day_range(start, end, utc_offset_min)

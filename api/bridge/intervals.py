"""Follows what lasts for a while, as an alarm or a place outside the corridor, from reports in any order.

After an outage the newest report may come first, and what was kept follows, between others or at the end. So each
report is put where its time belongs, and compared with those before and after it there.

Promises: pure functions. In whatever order up to `STRETCHES_MAX` reports come, as many beginnings are found as there
are in the order of their times. Of more reports, those that are closest together and say the same become one stretch:
the holes of outages stay, where late reports belong.
"""

from __future__ import annotations

from itertools import pairwise
from typing import Final, NamedTuple

STRETCHES_MAX: Final = 20
# What a report within a stretch, which says something else, leaves open before and after it.
HOLE_MS: Final = 60_000


class Stretch(NamedTuple):
    """From one report to another, all said the same. `told`: a fact was made of it."""

    from_ms: int
    to_ms: int
    said: str
    told: bool = False


Stretches = tuple[Stretch, ...]


def around(stretches: Stretches, at_ms: int) -> tuple[str, str]:
    """What was said before a time, and after it; "" if nothing."""
    before = [each.said for each in stretches if each.from_ms <= at_ms]
    after = [each.said for each in stretches if each.to_ms > at_ms]
    return before[-1] if before else "", after[0] if after else ""


def put(stretches: Stretches, at_ms: int, said: str) -> Stretches:
    """With one more report."""
    parts: list[Stretch] = []
    for each in stretches:
        if each.said != said and each.from_ms <= at_ms < each.to_ms:
            # What was between its other reports is not known any more.
            parts.append(each._replace(to_ms=max(each.from_ms, at_ms - HOLE_MS)))
            parts.append(each._replace(from_ms=min(each.to_ms, at_ms + HOLE_MS)))
        else:
            parts.append(each)
    place = sum(each.from_ms <= at_ms for each in parts)
    parts.insert(place, Stretch(at_ms, at_ms, said))
    return _short(_joined(parts, 0))


def _joined(parts: list[Stretch], hole_ms: int) -> list[Stretch]:
    joined: list[Stretch] = []
    for each in parts:
        last = joined[-1] if joined else None
        if last is not None and last.said == each.said and each.from_ms - last.to_ms <= hole_ms:
            joined[-1] = Stretch(last.from_ms, max(last.to_ms, each.to_ms), each.said, last.told or each.told)
        else:
            joined.append(each)
    return joined


def _short(parts: list[Stretch]) -> Stretches:
    while len(parts) > STRETCHES_MAX:
        alike = [
            (other.from_ms - one.to_ms, at) for at, (one, other) in enumerate(pairwise(parts)) if one[2] == other[2]
        ]
        if alike:
            hole_ms, at = min(alike)
            parts[at : at + 2] = _joined(parts[at : at + 2], hole_ms)
        else:
            del parts[0]
    return tuple(parts)


def lasted(stretches: Stretches, at_least_ms: int, silence_ms: int) -> tuple[Stretches, Stretch | None]:
    """The first stretch of something that has lasted so long and is not told yet, and all with that noted.

    `silence_ms`: after so long without a report it is not known to last.
    """
    for whole in _joined(list(stretches), silence_ms):
        if whole.said and not whole.told and whole.to_ms - whole.from_ms >= at_least_ms:
            noted = (
                each._replace(told=True) if whole.from_ms <= each.from_ms and each.to_ms <= whole.to_ms else each
                for each in stretches
            )
            return tuple(noted), whole
    return stretches, None

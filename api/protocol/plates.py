"""Compares plates by what a camera has reported of them.

### Partial plates

Many cameras report no country, and omit Chinese characters or write `?` for them. The lane compares only what was
reported, so `G12345` fits `CN/新G12345`, whatever the reader's `country` is. It then **signs the country and the
Chinese characters of the plan**, and completes nothing else. The lanes' screen also shows what the camera reported.
"""

import re
from collections.abc import Iterable
from enum import IntEnum
from fnmatch import fnmatchcase
from functools import lru_cache
from typing import Final, cast

from comity._contracts.escort.lane_steps import is_near

SHORTEST_READING: Final = 4
_LOOK_ALIKES: Final = str.maketrans("OQDILZSGB", "000112568")
_PLATE: Final = re.compile("([^/]*/|)([\u4e00-\u9fff]?)(.*?)([\u4e00-\u9fff]?)", re.DOTALL)


class Relation(IntEnum):
    """How sure it is that a name or a reading is a certain truck's."""

    OTHER = 0
    NEAR = 1  # one character differs, or only those that were not read
    LIKELY = 2  # only characters that cameras confuse differ, or it fits another truck too
    SAME = 3


@lru_cache(maxsize=8192)
def _parts(plate: str) -> tuple[str, ...]:
    """Split a plate into its country, province, number and Chinese suffix. All but the number may be missing."""
    return cast(re.Match[str], _PLATE.fullmatch(plate.replace("?", ""))).groups()


def has_province(plate: str) -> bool:
    return bool(_parts(plate)[1])


def complete(reading: str, plate: str) -> str:
    """Return a reading with the country and the Chinese characters that it lacks, taken from a plate."""
    country, province, number, suffix = _parts(reading)
    own_country, own_province, _, own_suffix = _parts(plate)
    if country and own_country not in ("", country):
        return reading
    return f"{country or own_country}{province or own_province}{number}{suffix or own_suffix}"


def fitting(reading: str, plates: Iterable[str]) -> set[str]:
    """Return the plates that nothing in a reading contradicts."""
    number = _parts(reading)[2]
    return {plate for plate in plates if number in plate and "/" in plate and complete(reading, plate) == plate}


def compare(one: str, other: str) -> Relation:
    first = complete(one, other).upper()
    second = complete(other, one).upper()
    if not (one and other):
        return Relation.OTHER
    if first == second:
        return Relation.SAME
    if first.translate(_LOOK_ALIKES) == second.translate(_LOOK_ALIKES):
        return Relation.LIKELY
    if _fills_placeholders(one, other) or _fills_placeholders(other, one):
        return Relation.NEAR
    return Relation.NEAR if is_near(first.rpartition("/")[2], second.rpartition("/")[2]) else Relation.OTHER


def _fills_placeholders(reading: str, plate: str) -> bool:
    pattern = "".join(character for character in reading.rpartition("/")[2] if character.isascii())
    return "?" in pattern[1:] and fnmatchcase(_parts(plate)[2], pattern.replace("?", "*"))


def is_part_of(reading: str, plate: str) -> bool:
    """Return whether a reading may be this plate with an end cut off."""
    number = _parts(reading)[2]
    return len(number) >= SHORTEST_READING and number in _parts(plate)[2]


def plates_are_similar(one: str, other: str) -> bool:
    """Return whether a camera may have misread one plate as the other."""
    return one == other or compare(one, other) >= Relation.LIKELY


def plates_are_alike(one: str, other: str) -> bool:
    """Return whether two plates are similar, or differ in any one character."""
    return compare(one, other) >= Relation.NEAR


def may_be_misread(reading: str, plate: str) -> bool:
    """Return whether a reading may be this plate with a wrong character, or with an end cut off."""
    return plates_are_alike(reading, plate) or is_part_of(reading, plate)

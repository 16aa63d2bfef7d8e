"""The ISO 6346 size and type codes of containers, and the usual empty mass of each kind.

The code is printed under the container's number: length, height and width, then two characters for the type. No
standard defines the empty mass; the plate on the container does. The figures here are the upper end of what makers
build today, so that goods with the declared mass are not reported as too heavy. If you know the mass on the plate,
state it.
"""

import re
from functools import lru_cache

from comity._contracts.kernel.identifiers import IdentifierError

# Characters for lengths of 10, 20, 30 and 40 feet, and for the longer ones.
TYPE_PATTERN = "[1-4A-HK-NP][0-9A-Z][A-Z][0-9A-Z]"
_match = re.compile(TYPE_PATTERN, re.ASCII).fullmatch
_SHORT = "12"
_HIGH = "5"  # 9 feet 6 inches
# Typical tare by type letter: (short container, long container).
_USUAL_G = {
    "R": (3_200_000, 5_000_000),  # refrigerated
    "H": (3_200_000, 5_000_000),  # refrigerated or heated from outside
    "U": (2_600_000, 4_300_000),  # open top
    "P": (3_000_000, 5_600_000),  # platform and flat rack
    "T": (4_200_000, 7_000_000),  # tank
    "K": (4_200_000, 7_000_000),  # tank, since the edition of 2022
    "N": (4_200_000, 7_000_000),  # tank for non-dangerous goods
}
_DRY_G = (2_400_000, 4_000_000)
_DRY_HIGH_G = 4_200_000
_DRY_45_FEET_G = 5_000_000


def parse_container_type(text: str) -> str:
    """Validate an ISO 6346 size and type code, such as `22G1`, `45R1` or `L5G1`."""
    if not _match(text):
        raise IdentifierError("container type", 1, "a size and type code of ISO 6346, as 22G1 or 45R1", repr(text[:20]))
    return text


@lru_cache(256)
def typical_tare_g(code: str) -> int:
    """Return the typical empty mass, in grams, of a container with this size and type code."""
    length, height, letter = code[0], code[1], code[2]
    long = length not in _SHORT
    if letter in _USUAL_G:
        return _USUAL_G[letter][long]
    if long and length not in "34":
        return _DRY_45_FEET_G
    return _DRY_HIGH_G if long and height == _HIGH else _DRY_G[long]

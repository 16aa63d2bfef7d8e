"""The parameter `goods_tolerances`: how much the quantity of each kind of goods may change without a finding.

The value is `none`, or entries such as `10:15 2701:30`: the first digits of a Harmonized System code, and thousandths
of the quantity. The longest matching code applies. A load of several kinds has the smallest of their tolerances.
"""

import re
from collections.abc import Iterable
from functools import lru_cache

from comity._ledger.errors import Misuse

MAX_GOODS_TOLERANCES = 200
MAX_TOLERANCE_PERMILLE = 200
NO_TOLERANCES = "none"
_match_entry = re.compile(r"((?:[0-9]{2}){1,3}):(0|[1-9][0-9]{0,2})").fullmatch


@lru_cache(16)
def parse_goods_tolerances(text: str) -> dict[str, int]:
    """Return the tolerance in thousandths for each code. Raises Misuse if the text is not valid."""
    entries = [] if text == NO_TOLERANCES else text.split(" ")
    if len(entries) > MAX_GOODS_TOLERANCES:
        raise Misuse(f"parameter goods_tolerances: expected at most {MAX_GOODS_TOLERANCES} entries, got {len(entries)}")
    found: dict[str, int] = {}
    for entry in entries:
        match = _match_entry(entry)
        if match is None or match[1] in found or int(match[2]) > MAX_TOLERANCE_PERMILLE:
            raise Misuse(
                f"parameter goods_tolerances: expected {NO_TOLERANCES}, or entries such as 2701:30 (a code of 2, 4 or "
                f"6 digits, each once, and 0 to {MAX_TOLERANCE_PERMILLE} thousandths), got {entry[:40]!r}"
            )
        found[match[1]] = int(match[2])
    return found


def check_goods_tolerances(text: str) -> None:
    parse_goods_tolerances(text)


def goods_permille(tolerances: str, codes: Iterable[str]) -> int:
    """Return the tolerance of a load with these tariff codes, in thousandths; 0 if one of them has none."""
    table = parse_goods_tolerances(tolerances)
    return min((table.get(code[:6], table.get(code[:4], table.get(code[:2], 0))) for code in codes), default=0)

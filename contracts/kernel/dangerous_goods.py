"""Validates how transport documents identify dangerous goods: UN number, class and packing group.

The formats follow the UN Model Regulations (ST/SG/AC.10/1): four digits; a class, or a class and its division, with the
compatibility group for explosives. Whether a number exists or matches the class is left to the operator's reference
tables.
"""

import re

from comity._contracts.kernel.identifiers import IdentifierError

PACKING_GROUPS = ("I", "II", "III")
CLASS_PATTERN = "1[.][1-6][A-HJKLNS]?|2[.][1-3]|3|4[.][1-3]|5[.][12]|6[.][12]|7|8|9"
_match_number = re.compile(r"[0-9]{4}", re.ASCII).fullmatch
_match_class = re.compile(CLASS_PATTERN, re.ASCII).fullmatch


def parse_un_number(text: str) -> str:
    """Validate a UN number: four digits without the `UN` prefix, such as `1203`."""
    if not _match_number(text):
        raise IdentifierError("UN number", 1, "four digits", repr(text[:20]))
    return text


def parse_danger_class(text: str) -> str:
    """Validate a class of dangerous goods, such as `3`, `2.1` or `1.4S`."""
    if not _match_class(text):
        raise IdentifierError("class of dangerous goods", 1, "a class as 3, 2.1 or 1.4S", repr(text[:20]))
    return text

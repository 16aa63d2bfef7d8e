"""A statement's subject is ASCII, so the register writes any other character of a plate as its code point.

`CN/新G12345` becomes `CN/_65B0G12345`. Clients escape a plate when they sign, and show people the plain one.
"""

import re

_ESCAPE = re.compile("_([0-9A-F]{4})")


def escape_plate(plate: str) -> str:
    return "".join(char if char.isascii() else f"_{ord(char):04X}" for char in plate)


def unescape_plate(subject: str) -> str:
    return _ESCAPE.sub(lambda found: chr(int(found[1], 16)), subject)


def ledger_subject(kind: str, subject: str) -> str:
    """Return a subject as statements have it. `kind` is a contract, or a kind of statement."""
    return escape_plate(subject) if kind.partition(".")[0] == "equipment" else subject


def plain_subject(kind: str, subject: str) -> str:
    """Return a subject as people know it. `kind` is a contract, or a kind of statement."""
    return unescape_plate(subject) if kind.partition(".")[0] == "equipment" else subject

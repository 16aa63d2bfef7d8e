"""A crossing pass as the text of a QR code: base45 (RFC 9285), in the alphanumeric mode of the code.

Many readers give a program only text. A phone's browser gives nothing for bytes that are no UTF-8, and a scanner at a
counter types. In this mode, the text needs hardly more room than the bytes.

Promises: each pass has one text. A line break, a byte order mark or small letters (Caps Lock) do no harm. If the
keyboard was set to Russian, the error `WrongKeyboard` says what to do, so that nobody suspects the truck.

Does not: verify anything.
"""

from __future__ import annotations

from typing import Final

from comity.ledger.errors import Malformed
from comity.ledger.parsing.text import NotUnderstood, text_of

ALPHABET: Final = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ $%*+-./:"
# What a version 40 code holds in this mode, at the lowest level of error correction.
MAX_CODE_CHARS: Final = 4_296
# How every such text begins: as every pass does, with the bytes d8 62.
CODE_START: Final = b":FR"
_START = CODE_START.decode()
_START_IN_RUSSIAN = "ЖАК"  # the same keys
# The text of a code may begin with a byte order mark, or with a Cyrillic letter in UTF-8: with another byte it is none.
_FIRST_BYTES = (b":", b"\xef", b"\xff", b"\xfe", b"\xd0")
_VALUES = {letter: value for value, letter in enumerate(ALPHABET)}


def code_of(data: bytes) -> str:
    """Return the text of a pass, for a code."""
    letters = []
    for at in range(0, len(data), 2):
        pair = data[at : at + 2]
        number = int.from_bytes(pair, "big")
        for _ in range(len(pair) + 1):
            number, value = divmod(number, 45)
            letters.append(ALPHABET[value])
    return "".join(letters)


class WrongKeyboard(Malformed):
    """The text of a code as a scanner types it where the keyboard is set to another language."""


def scanned_text(data: bytes) -> str | None:
    """The text of a code as it was scanned, if the bytes are one; None for anything else."""
    if data[:1] not in _FIRST_BYTES:
        return None
    try:
        # A mail program breaks long lines, and an editor adds empty ones.
        text = "".join(line.strip("\t") for line in text_of(data).split("\n") if line.strip()).upper()
    except NotUnderstood:
        return None
    return text if text.startswith((_START, _START_IN_RUSSIAN)) else None


def check_keyboard(data: bytes) -> None:
    """Raise WrongKeyboard for the text of a code whose letters are not those of the code."""
    text = scanned_text(data)
    if text is not None and text.startswith(_START_IN_RUSSIAN):
        raise WrongKeyboard(
            "wrong_keyboard", "the scanner typed on a Russian keyboard: switch the keyboard to English and scan again"
        )


def pass_of(data: bytes) -> bytes:
    """Return the pass that the text of a code stands for, and anything else as it is. Malformed if it is damaged."""
    text = scanned_text(data)
    if text is None:
        return data
    check_keyboard(data)
    if len(text) > MAX_CODE_CHARS or len(text) % 3 == 1 or not _VALUES.keys() >= set(text):
        raise Malformed("bad_pass", "text of a code is damaged: expected base45, as a code has it, whole")
    raw = bytearray()
    for at in range(0, len(text), 3):
        group = text[at : at + 3]
        number = sum(_VALUES[letter] * 45**place for place, letter in enumerate(group))
        if number >= 1 << 8 * (len(group) - 1):
            raise Malformed("bad_pass", f"text of a code is damaged at character {at + 1}: got {group!r}")
        raw += number.to_bytes(len(group) - 1, "big")
    return bytes(raw)

"""Encodes a crossing pass as the text of a QR code: base45 (RFC 9285), for the code's alphanumeric mode.

Many readers deliver only text: a phone's browser returns nothing for bytes that are not UTF-8, and a scanner at a
counter acts as a keyboard. In alphanumeric mode, the text needs hardly more room than the bytes.

Each pass has one text. Line breaks, a byte order mark and lower case (Caps Lock) are tolerated. If the keyboard layout
was Russian, `WrongKeyboardLayout` says what to do, so that nobody suspects the truck. Nothing is verified here.
"""

from typing import Final

from comity._ledger.errors import Malformed
from comity._ledger.parsing.text import UnparsableInput, decode_text

ALPHABET: Final = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ $%*+-./:"
# The capacity of a version 40 QR code in this mode, at the lowest level of error correction.
MAX_CODE_CHARS: Final = 4_296
# The base45 form of the bytes d8 62, with which every pass begins.
CODE_START: Final = b":FR"
_START = CODE_START.decode()
_START_IN_RUSSIAN = "ЖАК"  # the same keys in the Russian layout
# The possible first bytes of a scanned text: a colon, an empty line, a byte order mark, or a Cyrillic letter in UTF-8.
_FIRST_BYTES = (b":", b"\r", b"\n", b"\t", b" ", b"\xef", b"\xd0")
_VALUES = {letter: value for value, letter in enumerate(ALPHABET)}


def encode_pass_code(data: bytes) -> str:
    """Encode a pass as base45 text for a QR code."""
    letters = []
    for at in range(0, len(data), 2):
        pair = data[at : at + 2]
        number = int.from_bytes(pair, "big")
        for _ in range(len(pair) + 1):
            number, value = divmod(number, 45)
            letters.append(ALPHABET[value])
    return "".join(letters)


class WrongKeyboardLayout(Malformed):
    """A QR code was scanned while the keyboard layout was Russian, so its text is garbled."""


def scanned_text(data: bytes) -> str | None:
    """Return the normalised text of a scanned pass, or None if the bytes are something else."""
    if data[:1] not in _FIRST_BYTES:
        return None
    try:
        # A mail program breaks long lines, and an editor adds empty ones.
        text = "".join(line.strip("\t") for line in decode_text(data).split("\n") if line.strip()).upper()
    except UnparsableInput:
        return None
    return text if text.startswith((_START, _START_IN_RUSSIAN)) else None


def check_keyboard(data: bytes) -> None:
    """Raise WrongKeyboardLayout if the bytes are a pass that was scanned with a Russian keyboard layout."""
    text = scanned_text(data)
    if text is not None and text.startswith(_START_IN_RUSSIAN):
        raise WrongKeyboardLayout(
            "wrong_keyboard", "the scanner typed on a Russian keyboard: switch the keyboard to English and scan again"
        )


def decode_pass_code(data: bytes) -> bytes:
    """Decode the text of a scanned QR code to a pass; return other data unchanged. Raises Malformed if it is
    damaged.
    """
    text = scanned_text(data)
    if text is None:
        return data
    check_keyboard(data)
    return decode_base45(text)


def decode_base45(text: str) -> bytes:
    if len(text) > MAX_CODE_CHARS or len(text) % 3 == 1 or not _VALUES.keys() >= set(text):
        raise Malformed("bad_pass", "text of a code is damaged: expected complete base45")
    raw = bytearray()
    for at in range(0, len(text), 3):
        group = text[at : at + 3]
        number = sum(_VALUES[letter] * 45**place for place, letter in enumerate(group))
        if number >= 1 << 8 * (len(group) - 1):
            raise Malformed("bad_pass", f"text of a code is damaged at character {at + 1}: got {group!r}")
        raw += number.to_bytes(len(group) - 1, "big")
    return bytes(raw)

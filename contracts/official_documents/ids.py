"""The id of a document: its kind, the issuing country and its number, such as `phytosanitary/KZ/0702-2026-4711`.

An agency prints a number and a declarant types it again, so the id uses a normalised form: without spaces and number
signs, in capitals, with one hyphen for any punctuation, and with Latin letters for Cyrillic ones that look the same.
The rules use no Unicode tables, because validators must agree whatever version of Python they run.
"""

import re
from hashlib import sha256

from comity._contracts.kernel.identifiers import IdentifierError

MAX_KIND_CHARS = 32
_NUMBER_ID_CHARS = 80
KIND_PATTERN = f"[a-z][a-z0-9_]{{0,{MAX_KIND_CHARS - 1}}}"
ID_PATTERN = f"{KIND_PATTERN}/[A-Z]{{2}}/[A-Z0-9_-]{{1,{_NUMBER_ID_CHARS}}}"

_match_kind = re.compile(KIND_PATTERN).fullmatch
_match_id = re.compile(ID_PATTERN).fullmatch
_PUNCTUATION = re.compile(r"[!-/:-@\[-`{-~\u2010-\u2015\u2212]+")
_FULL_WIDTH = {code: code - 0xFEE0 for code in range(0xFF01, 0xFF5F)}
_CAPITALS = {code: code - 0x20 for code in (*range(0x61, 0x7B), *range(0x430, 0x450))}
_LOOK_ALIKES = str.maketrans(
    "\u0410\u0412\u0415\u041a\u041c\u041d\u041e\u0420\u0421\u0422\u0425",
    "ABEKMHOPCTX",
    " \t\n#\u00a0\u2116\u200b\u202f\u3000\ufeff",
)


def parse_kind_name(text: str) -> str:
    """Check the name of a kind of document, such as `road_permit`."""
    if not _match_kind(text):
        expected = f"1 to {MAX_KIND_CHARS} of a-z, 0-9 and _, a letter first"
        raise IdentifierError("kind of document", 1, expected, repr(text[:40]))
    return text


def parse_document_id(text: str) -> str:
    """Check the id of a document."""
    if not _match_id(text):
        expected = "kind, country and number, such as phytosanitary/KZ/0702-4711"
        raise IdentifierError("document id", 1, expected, repr(text[:60]))
    return text


def document_id(kind: str, country: str, number: str) -> str:
    """Return the id of the document with this printed number."""
    folded = number.translate(_FULL_WIDTH).translate(_CAPITALS).translate(_LOOK_ALIKES)
    hyphenated = _PUNCTUATION.sub("-", folded).strip("-")
    name = "".join(char if "-" <= char <= "Z" else f"_{ord(char):04X}" for char in hyphenated)
    if not 0 < len(name) <= _NUMBER_ID_CHARS:
        name = "_" + sha256(hyphenated.encode()).hexdigest()[:40].upper()
    return f"{kind}/{country}/{name}"


def kind_in(document: str) -> str:
    """Return the kind that a document's id names."""
    return document.partition("/")[0]

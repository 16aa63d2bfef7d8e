"""Converts an XML document to UTF-8 from the encoding that it states (XML 1.0, section 4.3.3).

A byte order mark overrides the declaration, which a program may have kept when it saved the document anew.
"""

import codecs
import re

from comity._ledger.parsing.text import UnparsableInput, decode_text

# Declared encoding names and their Python codecs. Other codecs are not used in this region, and some are not for text.
_ENCODINGS = {
    "us-ascii": "ascii",
    "windows-1251": "cp1251",
    "cp1251": "cp1251",
    "kz-1048": "kz1048",
    "windows-1252": "cp1252",
    "iso-8859-1": "cp1252",  # Windows programs use this name for cp1252
    "iso-8859-5": "iso8859-5",
    "koi8-r": "koi8-r",
    "gb18030": "gb18030",
    "gbk": "gb18030",
    "gb2312": "gb18030",
}
_UNICODE = ("utf-8", "utf8", "utf-16", "utf-16le", "utf-16be")
_DECLARED = re.compile(
    rb"""<\?xml\s+version\s*=\s*(?:"[^"]*"|'[^']*')\s+encoding\s*=\s*["']([A-Za-z0-9._-]{1,40})["']"""
)


def marked_encoding(data: bytes) -> str:
    """Return the codec that a file's byte order mark states, and that of UTF-8 if it has none."""
    return "utf-16" if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8"


def markup_of(data: bytes) -> str:
    """Return the start of a file as text in which only ASCII is reliable. That is enough to recognise its format."""
    return data.decode(marked_encoding(data), "replace").lstrip("\ufeff")


def xml_to_utf8(data: bytes) -> bytes:
    """Convert an XML document to UTF-8. Its declaration is left unchanged. Raises UnparsableInput."""
    declared = _DECLARED.match(data)
    name = declared[1].decode("ascii").lower() if declared else "utf-8"
    if name not in (*_UNICODE, *_ENCODINGS):
        known = ", ".join(("UTF-8", "UTF-16", *_ENCODINGS))
        raise UnparsableInput(f"expected one of the encodings {known}, got {name!r}", 1)
    return decode_text(data, _ENCODINGS.get(name) or marked_encoding(data)).encode()

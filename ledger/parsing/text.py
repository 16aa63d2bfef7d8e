"""Turns a saved file into text: any UTF encoding and any line endings give the same text.

UTF-8 is expected. A byte order mark, or the zero bytes of UTF-16 and UTF-32, show another encoding. Older code pages
cannot be recognised for certain, so such a file is refused. The message shows how its first foreign word would read in
each code page of the corridor, so that the author can choose the right one and convert the file.
"""

from __future__ import annotations

import codecs
import json
import re
import unicodedata
from collections.abc import Iterator, Mapping

MAX_SHOWN_CHARS = 40
# What people on either side of the corridor save text in, if not in UTF-8.
CODE_PAGES = ("WINDOWS-1251", "GB18030", "WINDOWS-1252")
# How files begin that are no text at all, though they may be named so.
_NO_TEXT = (
    (b"PK\x03\x04", "a workbook of Excel, or another archive: save the sheet as `CSV UTF-8`"),
    (b"\xd0\xcf\x11\xe0", "a workbook or document of an old Office: save it as text in UTF-8"),
    (b"%PDF-", "a PDF: ask for the file from which it was made"),
    (b"\x1f\x8b", "compressed: unpack it first"),
)
_LINE_END = re.compile(r"\r\n?")
_WORD = re.compile(rb"[A-Za-z\x80-\xff]+")
_END_OF_A_WORD = re.compile(rb"[A-Za-z\x80-\xff]+\Z")


class NotUnderstood(ValueError):
    """Something that a person made cannot be taken. `line` and `column` count from 1; 0 where there is none to name."""

    def __init__(self, message: str, line: int = 0, column: int = 0, field: str = "") -> None:
        place = ", ".join(filter(None, (f"line {line}" if line else "", f"column {column}" if column else "")))
        super().__init__(": ".join(filter(None, (place, field, message))))
        self.message = message
        self.line = line
        self.column = column
        self.field = field


def text_of(data: bytes) -> str:
    """The text, without a mark and with `\\n` at the end of lines. Raises NotUnderstood."""
    for start, what in _NO_TEXT:
        if data.startswith(start):
            raise NotUnderstood(f"expected text, got {what}")
    encoding = utf_of(data)
    try:
        text = data.decode(encoding)
    except UnicodeDecodeError as error:
        if encoding not in ("utf-8", "utf-8-sig"):
            raise NotUnderstood(
                f"is cut short, or no text: begins as {encoding.upper()} and does not go on so"
            ) from error
        raise _not_utf8(data, error.start) from error
    zero = text.find("\0")
    if zero >= 0:
        raise NotUnderstood("expected text, got a zero byte: is the file damaged?", text.count("\n", 0, zero) + 1)
    return _LINE_END.sub("\n", text)


def pem_of(data: bytes) -> bytes:
    """A PEM file in UTF-8, as programs read it: PowerShell writes what is piped into a file in UTF-16."""
    try:
        return text_of(data).encode()
    except NotUnderstood:
        return data  # whoever reads it says what it expected


def utf_of(data: bytes) -> str:
    """The UTF that the bytes are in, by their mark or by where the zeros are (RFC 4627 section 3)."""
    return json.detect_encoding(data)


def filled_lines(text: str) -> Iterator[tuple[int, str]]:
    """The lines that hold anything, with their numbers, without blanks around them."""
    for number, line in enumerate(text.split("\n"), 1):
        if line.strip():
            yield number, line.strip()


def nearest_line(field: str, lines: Mapping[str, int]) -> int:
    """The line of a field, as `content.goods[0].hs`, or of the nearest one around it; 1 where there is none."""
    while field:
        if field in lines:
            return lines[field]
        field = field[: max(field.rfind("."), field.rfind("["), 0)]
    return 1


def written_for(character: str) -> str:
    """What to say of a character that looks like the one that was meant; nothing for any other."""
    if character and character in "“”„‟«»‘’":
        return f'expected a straight quotation mark ", got {character}, as word processors write it'
    if character and character.isspace() and not character.isascii():
        return f"expected a usual blank, got {unicodedata.name(character, 'another one').lower()}, as web pages have it"
    return ""


def _not_utf8(data: bytes, at: int) -> NotUnderstood:
    data = data.removeprefix(codecs.BOM_UTF8)
    before = _END_OF_A_WORD.search(data[max(at - MAX_SHOWN_CHARS, 0) : at])
    after = _WORD.match(data[at : at + MAX_SHOWN_CHARS])
    word = (before[0] if before else b"") + (after[0] if after else b"")
    readings = []
    for page in CODE_PAGES:
        try:
            read = word.decode(page)
        except UnicodeDecodeError:
            continue
        if read.isprintable():
            readings.append(f"{read!r} in {page}")
    said = f": its first foreign word is {', '.join(readings)}" if readings else ""
    return NotUnderstood(
        f"is not UTF-8: save it as UTF-8 (in Excel: `CSV UTF-8`), or convert it with `iconv`{said}",
        data.count(b"\n", 0, at) + 1,
    )

"""Decodes text files: any UTF encoding and any line endings give the same text.

UTF-8 is the default. A byte order mark, or the zero bytes of UTF-16 and UTF-32, indicate another encoding. Legacy code
pages cannot be detected reliably, so such a file is refused. The message shows its first non-ASCII word in each likely
code page, so that the author can choose the right one and convert the file.
"""

from __future__ import annotations

import codecs
import json
import re
import unicodedata
from collections.abc import Iterator, Mapping

MAX_SHOWN_CHARS = 40
# The legacy encodings that are common in Kazakhstan and China.
CODE_PAGES = ("WINDOWS-1251", "GB18030", "WINDOWS-1252")
# Magic bytes of binary formats that are often mistaken for text files.
_BINARY_FORMATS = (
    (b"PK\x03\x04", "an Excel workbook or another zip archive: save the sheet as `CSV UTF-8`"),
    (b"\xd0\xcf\x11\xe0", "an old Office workbook or document: save it as text in UTF-8"),
    (b"%PDF-", "a PDF: ask for the file from which it was made"),
    (b"\x1f\x8b", "a compressed file: unpack it first"),
)
_LINE_END = re.compile(r"\r\n?")
_WORD = re.compile(rb"[A-Za-z\x80-\xff]+")
_END_OF_A_WORD = re.compile(rb"[A-Za-z\x80-\xff]+\Z")


class UnparsableInput(ValueError):
    """User-supplied input cannot be parsed. `line` and `column` count from 1, and are 0 if unknown."""

    def __init__(self, message: str, line: int = 0, column: int = 0, field: str = "") -> None:
        place = ", ".join(filter(None, (f"line {line}" if line else "", f"column {column}" if column else "")))
        super().__init__(": ".join(filter(None, (place, field, message))))
        self.message = message
        self.line = line
        self.column = column
        self.field = field


def decode_text(data: bytes) -> str:
    """Decode a text file, without its byte order mark and with `\\n` line endings. Raises UnparsableInput."""
    for start, what in _BINARY_FORMATS:
        if data.startswith(start):
            raise UnparsableInput(f"expected text, got {what}")
    encoding = detect_utf(data)
    try:
        text = data.decode(encoding)
    except UnicodeDecodeError as error:
        if encoding not in ("utf-8", "utf-8-sig"):
            raise UnparsableInput(
                f"is truncated or is not text: it begins as {encoding.upper()} but is not valid in that encoding"
            ) from error
        raise _not_utf8(data, error.start) from error
    zero = text.find("\0")
    if zero >= 0:
        raise UnparsableInput("expected text, got a zero byte: is the file damaged?", text.count("\n", 0, zero) + 1)
    return _LINE_END.sub("\n", text)


def decode_pem(data: bytes) -> bytes:
    """Convert a PEM file to UTF-8, because PowerShell saves redirected output as UTF-16."""
    try:
        return decode_text(data).encode()
    except UnparsableInput:
        return data  # the PEM parser reports the error


def detect_utf(data: bytes) -> str:
    """Detect the UTF encoding from the byte order mark or the position of zero bytes (RFC 4627 section 3)."""
    return json.detect_encoding(data)


def non_empty_lines(text: str) -> Iterator[tuple[int, str]]:
    """Yield the number and the stripped text of each non-empty line."""
    for number, line in enumerate(text.split("\n"), 1):
        if line.strip():
            yield number, line.strip()


def nearest_line(field: str, lines: Mapping[str, int]) -> int:
    """Return the line of a field, such as `content.goods[0].hs`, or of its nearest parent; 1 if there is none."""
    while field:
        if field in lines:
            return lines[field]
        field = field[: max(field.rfind("."), field.rfind("["), 0)]
    return 1


def look_alike_error(character: str) -> str:
    """Return an error message for a typographic quotation mark or non-ASCII space, and "" for any other character."""
    if character and character in "“”„‟«»‘’":
        return f'expected a straight quotation mark ", got {character}, as word processors write it'
    if character and character.isspace() and not character.isascii():
        return f"expected an ordinary space, got {unicodedata.name(character, 'another one').lower()}, as web pages use"
    return ""


def _not_utf8(data: bytes, at: int) -> UnparsableInput:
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
    said = f": its first non-ASCII word is {', '.join(readings)}" if readings else ""
    return UnparsableInput(
        f"is not UTF-8: save it as UTF-8 (in Excel: `CSV UTF-8`), or convert it with `iconv`{said}",
        data.count(b"\n", 0, at) + 1,
    )

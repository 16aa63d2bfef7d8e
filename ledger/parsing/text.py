"""Decodes text files, as UTF-8 or in the encoding that somebody has stated.

No encoding is ever guessed. Most bytes are valid in several code pages, so a guess could change a name that is then
signed for ever.
"""

import codecs
import re
import unicodedata
from collections.abc import Iterator, Mapping

# Magic bytes of binary formats that are often mistaken for text files.
_BINARY_FORMATS = (
    (b"PK\x03\x04", "an Excel workbook or another zip archive: save the sheet as `CSV UTF-8`"),
    (b"\xd0\xcf\x11\xe0", "an old Office workbook or document: save it as text in UTF-8"),
    (b"%PDF-", "a PDF: ask for the file from which it was made"),
    (b"\x1f\x8b", "a compressed file: unpack it first"),
)
_ONLY_CHINESE = re.compile(r"[\x00-\x7f\u4e00-\u9fff]+")
# Four Russian letters, or an accent amid a word. In GBK the first would be four syllables that all begin with xi, and
# the second a Chinese character between Latin letters.
_EUROPEAN_WORD = re.compile(rb"(\xd0[\xa1-\xbf]){4}|[A-Za-z][\xc3-\xc5][\xa1-\xbf][a-z]")
_WINDOWS_EURO = "comity.windows_euro"
_LINE_END = re.compile(r"\r\n?")


class UnparsableInput(ValueError):
    """User-supplied input cannot be parsed. `line` and `column` count from 1, and are 0 if unknown."""

    def __init__(self, message: str, line: int = 0, column: int = 0, field: str = "") -> None:
        place = ", ".join(filter(None, (f"line {line}" if line else "", f"column {column}" if column else "")))
        super().__init__(": ".join(filter(None, (place, field, message))))
        self.message = message
        self.line = line
        self.column = column
        self.field = field


class WrongEncoding(UnparsableInput):
    """A file is not in the encoding in which it was read."""


class AmbiguousEncoding(WrongEncoding):
    """A file gives one text in its stated encoding, and another in UTF-8."""


def _read_windows_euro(error: UnicodeError) -> tuple[str, int]:
    """Chinese Windows writes the euro sign as the byte 0x80, which browsers read and Python's codec refuses."""
    if isinstance(error, UnicodeDecodeError) and error.encoding == "gb18030" and error.object[error.start] == 0x80:
        return "€", error.start + 1
    raise error


codecs.register_error(_WINDOWS_EURO, _read_windows_euro)


def decode_text(data: bytes, encoding: str = "utf-8") -> str:
    """Decode a text file, without its byte order mark and with `\\n` line endings. Raises UnparsableInput.

    A file that begins with UTF-8's byte order mark has stated its own encoding, which overrides `encoding`.
    """
    for start, what in _BINARY_FORMATS:
        if data.startswith(start):
            raise UnparsableInput(f"expected text, got {what}")
    if data.startswith(codecs.BOM_UTF8):
        data, encoding = data.removeprefix(codecs.BOM_UTF8), "utf-8"
    refusal = f"is not {encoding.upper()}: save it as UTF-8"
    try:
        text = data.decode(encoding, _WINDOWS_EURO)
    except UnicodeDecodeError as error:
        raise WrongEncoding(refusal, data.count(b"\n", 0, error.start) + 1) from error
    if "\0" in text:  # UTF-16 can be valid in other encodings
        raise WrongEncoding(f"has a zero byte, so it {refusal}", text.count("\n", 0, text.index("\0")) + 1)
    # A code page accepts nearly any bytes, so it would garble a file that has since been saved as UTF-8.
    is_plausible = encoding == "gb18030" and is_also_chinese(data)
    if encoding != "utf-8" and not data.isascii() and _is_utf8(data) and not is_plausible:
        raise AmbiguousEncoding(
            f"is stated to be {encoding.upper()}, but is also valid UTF-8: save it as UTF-8, and state that instead",
            next(number for number, line in enumerate(data.split(b"\n"), 1) if not line.isascii()),
        )
    return _LINE_END.sub("\n", text)


def is_also_chinese(data: bytes) -> bool:
    """Return whether a file is valid UTF-8, but could as well be common Chinese words in GBK, such as 毛毯."""
    if data.isascii() or data.startswith(codecs.BOM_UTF8) or not _is_utf8(data) or _EUROPEAN_WORD.search(data):
        return False
    return _ONLY_CHINESE.fullmatch(data.decode("gb2312", "replace")) is not None


def _is_utf8(data: bytes) -> bool:
    try:
        data.decode()
    except UnicodeDecodeError:
        return False
    return True


def decode_pem(data: bytes) -> bytes:
    """Remove the byte order mark and the Windows line endings that an editor may have given a PEM file."""
    try:
        return decode_text(data).encode()
    except UnparsableInput:
        return data  # the PEM parser reports the error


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

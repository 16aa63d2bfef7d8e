"""The fonts and styles of the printed certificate. Escapes external text, so that it cannot alter the page."""

import re
from collections import OrderedDict
from collections.abc import Iterable
from contextvars import ContextVar
from functools import lru_cache
from hashlib import sha256
from io import BytesIO
from pathlib import Path
from typing import Any
from unicodedata import category
from xml.sax.saxutils import escape

import ttf_opensans
from reportlab.lib import textsplit
from reportlab.lib.colors import Color, HexColor
from reportlab.lib.styles import ParagraphStyle
from reportlab.pdfbase import pdfmetrics
from reportlab.pdfbase.ttfonts import TTFont
from reportlab.platypus import Paragraph, paragraph

from comity._api.documents.certificates import chinese_font

FONT, BOLD = "OpenSans", "OpenSans-SemiBold"
# Each document has its own Chinese font subset under a unique name, because a registered font cannot change.
CHINESE: ContextVar[str] = ContextVar("chinese font")
INK, FAINT, RULE, BAND = HexColor("#1c2733"), HexColor("#5d6b7a"), HexColor("#d5dbe1"), HexColor("#f3f5f7")
# Chinese punctuation that may not begin a line, in addition to reportlab's list.
_NOT_FIRST = "，；：！？》”"
textsplit.ALL_CANNOT_START = paragraph.ALL_CANNOT_START = textsplit.ALL_CANNOT_START + _NOT_FIRST
_CHINESE_RUN = re.compile("[\u4e00-\u9fff\u3000-\u303f\uff00-\uffef]+")
_LETTERS = re.compile("[\u0400-\u04ff]{2}")
_SHORT_RUN = 12
# The PDF library keeps a font until it is unregistered, and its name for ever. So a few names are used in turn.
_SUBSETS_KEPT = 16
_subset_names: OrderedDict[bytes, str] = OrderedDict()
_STYLES_KEPT = 256


def register_fonts(characters: Iterable[str]) -> str:
    """Register the fonts that the document needs, and return the name of its Chinese font.

    That name stays valid until `_SUBSETS_KEPT` other subsets have been registered.
    """
    folder = Path(ttf_opensans.__file__).parent / "ttf"
    for name in (FONT, BOLD):
        if name not in pdfmetrics.getRegisteredFontNames():
            file = "OpenSans-Regular.ttf" if name == FONT else "OpenSans-SemiBold.ttf"
            pdfmetrics.registerFont(TTFont(name, str(folder / file)))
    font = chinese_font.build_font_subset(characters)
    digest = sha256(font).digest()
    if digest not in _subset_names:
        name = f"Chinese-{len(_subset_names)}"
        if len(_subset_names) == _SUBSETS_KEPT:
            _, name = _subset_names.popitem(last=False)
            pdfmetrics.getFont(name).unregister()
        pdfmetrics.registerFont(TTFont(name, BytesIO(font)))
        _subset_names[digest] = name
    _subset_names.move_to_end(digest)
    return _subset_names[digest]


def style_of(
    size: float = 8.5, *, bold: bool = False, color: Color = INK, align: int = 0, chinese: bool = False
) -> ParagraphStyle:
    return ParagraphStyle(
        f"{size}{bold}{color}{align}{chinese}",
        fontName=BOLD if bold else FONT,
        fontSize=size,
        leading=size * 1.32,
        textColor=color,
        alignment=align,
        splitLongWords=True,
        wordWrap="CJK" if chinese else None,
    )


# Other callers of `style_of` change the style that they get.
_shared_style = lru_cache(_STYLES_KEPT)(style_of)


def escape_markup(text: str) -> str:
    """Convert external text to markup: escape it, select the Chinese font, and print missing glyphs as code points."""
    known = pdfmetrics.getFont(FONT).face.charToGlyph
    chinese = pdfmetrics.getFont(CHINESE.get()).face.charToGlyph
    begin = f'<font name="{CHINESE.get()}">'
    parts: list[str] = []
    for character in text:
        if ord(character) in known and character.isprintable():
            parts.append(escape(character))
        elif character in "\n\t":
            parts.append(" ")
        elif category(character) == "Zs":  # a space of any width, as office programs and Chinese keyboards write them
            parts.append("\u00a0" if character in "\u00a0\u202f" else " ")
        elif character.isprintable() and ord(character) in chinese:
            parts.append(f"{begin}{character}</font>")
        else:
            parts.append(f"[U+{ord(character):04X}]")
    return "".join(parts).replace(f"</font>{begin}", "")


class _HangingPunctuationParagraph(Paragraph):  # type: ignore[misc]
    """A paragraph in which Chinese punctuation may hang over the margin, as is customary.

    Reportlab would otherwise overlap the characters of such a line to shorten it.
    """

    _wrapped_width: float | None = None

    def wrap(self, width: float, height: float) -> Any:
        """Break the lines only once for a width, although nested tables ask several times."""
        has_lines = hasattr(self, "blPara")  # a paragraph that could not be split has dropped them
        if has_lines and self._wrapped_width == width:
            return self.width, self.height
        self._wrapped_width = width
        return super().wrap(width, height)

    def breakLinesCJK(self, widths: Any) -> Any:
        broken = super().breakLinesCJK(widths)
        for line in broken.lines if broken.kind == 1 else ():
            line.preformatted = True
        return broken


def make_paragraph(text: str, size: float = 8.5, **style: Any) -> Paragraph:
    return _HangingPunctuationParagraph(escape_markup(text), _shared_style(size, chinese=_is_chinese(text), **style))


def _is_chinese(text: str) -> bool:
    """Return whether to use Chinese line breaking. A few Chinese words within Cyrillic text do not count."""
    runs = _CHINESE_RUN.findall(text)
    return any(len(run) > _SHORT_RUN for run in runs) or (bool(runs) and not _LETTERS.search(text))

"""Makes a small font with only the Chinese characters of one document, to embed it in the PDF.

The source is Noto Sans SC (SIL Open Font License). Its outlines are cubic, and the PDF library needs quadratic ones
(TrueType). So each outline is converted; the error is below a thousandth of the em.

Promises: the same characters give the same bytes.

Needs fontTools and the font as a package (the extra `certificate`).
"""

from collections.abc import Iterable, Mapping
from functools import cache, lru_cache
from hashlib import sha256
from io import BytesIO
from pathlib import Path
from typing import Any, NamedTuple

import pylopdf_fonts_zh_cn
from fontTools.fontBuilder import FontBuilder
from fontTools.pens.cu2quPen import Cu2QuPen
from fontTools.pens.ttGlyphPen import TTGlyphPen
from fontTools.ttLib import TTFont
from fontTools.ttLib.tables._g_l_y_f import Glyph

FILE = "NotoSansSC-Regular.otf"
FAMILY = "Noto Sans SC subset"
MAX_CHARACTERS = 4096
# The em has 1000 units.
MAX_ERROR_UNITS = 1.0


@cache
def _source() -> tuple[Any, dict[int, str]]:
    font = TTFont(Path(pylopdf_fonts_zh_cn.__file__).parent / FILE, lazy=True)
    return font, dict(font.getBestCmap())


class _Outline(NamedTuple):
    """A compiled TrueType glyph, with the measures that the font's other tables need."""

    data: bytes
    width: int
    left: int = 0
    bottom: int = 0
    right: int = 0
    top: int = 0
    points: int = 0
    contours: int = 0


@lru_cache(MAX_CHARACTERS)
def _outline(name: str) -> _Outline:
    """Convert one glyph. Without the cache, this would be most of the work of printing in Chinese."""
    source, _ = _source()
    original = source.getGlyphSet()[name]
    pen = TTGlyphPen(None)
    original.draw(Cu2QuPen(pen, MAX_ERROR_UNITS, reverse_direction=True))
    glyph = pen.glyph()
    data = glyph.compile(None)
    if not data:  # a space
        return _Outline(data, original.width)
    return _Outline(data, original.width, glyph.xMin, glyph.yMin, glyph.xMax, glyph.yMax, *glyph.getMaxpValues())


def _add_outlines(builder: FontBuilder, outlines: Mapping[str, _Outline]) -> None:
    """Add the glyphs and their extremes, to find which the library would decompile every glyph again."""
    font = builder.font
    font.recalcBBoxes = False
    builder.setupGlyf({})
    font["glyf"].glyphs = {name: Glyph(outline.data) for name, outline in outlines.items()}
    builder.setupHorizontalMetrics({name: (outline.width, outline.left) for name, outline in outlines.items()})
    drawn = [outline for outline in outlines.values() if outline.data]
    font["head"].xMin = min(outline.left for outline in drawn)
    font["head"].yMin = min(outline.bottom for outline in drawn)
    font["head"].xMax = max(outline.right for outline in drawn)
    font["head"].yMax = max(outline.top for outline in drawn)
    font["maxp"].maxPoints = max(outline.points for outline in drawn)
    font["maxp"].maxContours = max(outline.contours for outline in drawn)
    source, _ = _source()
    builder.setupHorizontalHeader(
        ascent=source["hhea"].ascent,
        descent=source["hhea"].descent,
        advanceWidthMax=max(outline.width for outline in outlines.values()),
        minLeftSideBearing=font["head"].xMin,
        minRightSideBearing=min(outline.width - outline.right for outline in drawn),
        xMaxExtent=font["head"].xMax,
    )


def build_font_subset(characters: Iterable[str]) -> bytes:
    """Build a TrueType font with up to `MAX_CHARACTERS` of these characters, skipping those that the source lacks."""
    source, names = _source()
    chosen = sorted(character for character in set(characters) if ord(character) in names)[:MAX_CHARACTERS]
    of = {".notdef": ".notdef", **{f"u{ord(each):04X}": names[ord(each)] for each in chosen}}
    builder = FontBuilder(source["head"].unitsPerEm, isTTF=True)
    builder.setupGlyphOrder(list(of))
    builder.setupCharacterMap({ord(each): f"u{ord(each):04X}" for each in chosen})
    _add_outlines(builder, {name: _outline(original) for name, original in of.items()})
    # Each subset needs a unique name, because the PDF library identifies fonts by name.
    digest = sha256("".join(chosen).encode()).hexdigest()[:12]
    name_table = {"familyName": f"{FAMILY} {digest}", "styleName": "Regular", "psName": f"NotoSansSC-{digest}"}
    builder.setupNameTable(name_table)
    builder.setupOS2()
    builder.setupPost()
    builder.font["head"].created = builder.font["head"].modified = 0
    builder.font.recalcTimestamp = False
    out = BytesIO()
    builder.font.save(out)
    return out.getvalue()

"""Draws what a simulated lane's cameras see. Each picture says that it is simulated."""

import io
import time
from collections.abc import Collection
from typing import TYPE_CHECKING, Final

from comity._nodes.demo.pictures import picture

if TYPE_CHECKING:
    from PIL.ImageDraw import ImageDraw

_SIZE: Final = (640, 360)
_PAINTS: Final = ("#3f6690", "#8d4a3f", "#4c7361", "#a38442")
# Pillow's own font lacks Xinjiang's character. These are its strokes, as lines from its centre in hundredths.
_XINJIANG: Final = "新"
_XINJIANG_STROKES: Final = (
    (-26, -50, -22, -38),
    (-46, -35, -2, -35),
    (-37, -29, -33, -14),
    (-11, -29, -16, -14),
    (-50, -10, 1, -10),
    (-46, 10, -2, 10),
    (-24, -10, -24, 48, -33, 46),
    (-37, 21, -48, 39),
    (-13, 21, -5, 35),
    (45, -46, 11, -36, 11, 18, 1, 48),
    (11, -8, 50, -8),
    (34, -8, 34, 50),
)


def lane_photo(text: str, *, is_container: bool = False, dirty: Collection[int] = ()) -> bytes:
    """Return a JPEG of a truck's front or a container's doors. The characters at the places `dirty` are splashed."""
    stamp = time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime())
    try:
        from PIL import Image, ImageDraw
    except ImportError:  # it comes with the extra `certificate`
        return picture("gate", f"{text} {stamp}")
    image, jpeg = Image.new("RGB", _SIZE, "#aab4bd"), io.BytesIO()
    draw, paint = ImageDraw.Draw(image), _PAINTS[sum(text.encode()) % len(_PAINTS)]
    draw.rectangle((0, 220, *_SIZE), "#585d64")
    if is_container:
        _doors(draw, paint, text)
    else:
        _front(draw, paint, text, dirty)
    draw.rectangle((0, 0, _SIZE[0], 34), "#14171c")
    draw.text((12, 17), "SIMULATED", "#ffd45e", anchor="lm", font_size=24)
    draw.text((628, 17), stamp, "white", anchor="rm", font_size=20)
    image.save(jpeg, "JPEG", quality=85)
    return jpeg.getvalue()


def _front(draw: ImageDraw, paint: str, plate: str, dirty: Collection[int]) -> None:
    for left in (78, 482):
        draw.rounded_rectangle((left, 280, left + 80, 356), 14, "#17191d")
    draw.rounded_rectangle((66, 0, 574, 290), 26, paint)
    draw.rounded_rectangle((92, 0, 548, 96), 16, "#1f2a36")
    draw.rounded_rectangle((180, 120, 460, 222), 10, "#22262c")
    for top in range(134, 220, 18):
        draw.line((192, top, 448, top), "#707883", 5)
    for left in (86, 476):
        draw.rounded_rectangle((left, 178, left + 78, 216), 10, "#f6f1d8")
    draw.rounded_rectangle((56, 234, 584, 328), 14, "#30343b")
    draw.rounded_rectangle((140, 244, 500, 318), 8, "#f5f5f0", "#111111", 3)
    pitch = 336 / len(plate)
    for at, character in enumerate(plate):
        x = 152 + pitch * (at + 0.5)
        if at in dirty:
            for dx, y, radius in ((-4, 290, 15), (9, 272, 10), (12, 303, 6), (-13, 262, 4)):
                draw.ellipse((x + dx - radius, y - radius, x + dx + radius, y + radius), "#a8906c")
        if character == _XINJIANG:
            for stroke in _XINJIANG_STROKES:
                points = zip(stroke[::2], stroke[1::2], strict=True)
                draw.line([(x + right * pitch / 110, 281 + down / 2) for right, down in points], "#111111", 3)
        else:
            draw.text((x, 281), character, "#111111", anchor="mm", font_size=min(58, pitch * 1.5), stroke_width=1)


def _doors(draw: ImageDraw, paint: str, number: str) -> None:
    draw.rectangle((60, 0, 580, 340), paint, "#22262c", 8)
    draw.line((320, 0, 320, 340), "#22262c", 6)
    for x in (140, 260, 380, 500):
        draw.line((x, 0, x, 336), "#c5cad1", 7)
        draw.line((x, 262, x + 44, 262), "#c5cad1", 9)
    draw.rectangle((92, 90, 548, 170), paint)
    draw.text((320, 130), number, "white", anchor="mm", font_size=58, stroke_width=1)

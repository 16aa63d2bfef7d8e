"""Pictures of QR codes, as a camera takes them."""

from io import BytesIO

import segno
from PIL import Image, ImageFilter

GREY = 120


def picture_of(text, turn=17, slant=0.0):
    """Return the code turned by some degrees, blurred and dim, on a grey table. A slant shortens its top by a share."""
    file = BytesIO()
    segno.make_qr(text, error="l").save(file, kind="png", scale=6)
    dim = Image.open(file).convert("L").point(lambda value: 50 + value * 0.6)
    side = dim.width
    stretch = 1 / (1 - slant)
    margin = side * slant * stretch / 2
    perspective = (stretch, margin / side, -margin, 0, stretch, 0, 0, (stretch - 1) / side)
    seen = dim.transform(dim.size, Image.Transform.PERSPECTIVE, perspective, Image.Resampling.BICUBIC, fillcolor=GREY)
    return seen.rotate(turn, Image.Resampling.BICUBIC, expand=True, fillcolor=GREY).filter(ImageFilter.GaussianBlur(1))


def photo_of(*texts, **pose):
    """Return a PNG with the codes side by side."""
    pictures = [picture_of(text, **pose) for text in texts]
    table = Image.new("L", (sum(each.width for each in pictures), max(each.height for each in pictures)), GREY)
    for at, picture in enumerate(pictures):
        table.paste(picture, (sum(each.width for each in pictures[:at]), 0))
    file = BytesIO()
    table.save(file, "png")
    return file.getvalue()

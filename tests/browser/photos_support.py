"""Pictures of QR codes, as a camera takes them."""

from io import BytesIO

import segno
from PIL import Image, ImageFilter

GREY = 120


def picture_of(text):
    """Return the code tilted, blurred and dim, on a grey table."""
    file = BytesIO()
    segno.make_qr(text, error="l").save(file, kind="png", scale=6)
    dim = Image.open(file).convert("L").point(lambda value: 50 + value * 0.6)
    return dim.rotate(17, Image.Resampling.BICUBIC, expand=True, fillcolor=GREY).filter(ImageFilter.GaussianBlur(1))


def photo_of(text):
    file = BytesIO()
    picture_of(text).save(file, "png")
    return file.getvalue()

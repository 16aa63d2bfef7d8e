"""Draws the demo's photos."""

from importlib.resources import files

_FOLDER = files("comity._nodes.demo") / "scenarios"
_START, _COMMENT = 2, b"\xff\xfe"


def picture(name: str, of: str) -> bytes:
    """Draw a JPEG that contains the given text, so that each photo has a different hash."""
    drawn, caption = (_FOLDER / f"{name}.jpg").read_bytes(), of.encode()
    comment = _COMMENT + (len(caption) + 2).to_bytes(2, "big") + caption
    return drawn[:_START] + comment + drawn[_START:]

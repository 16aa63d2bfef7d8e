"""Cleans a camera's text, and guesses the country under which a plate is shown while no movement fits it."""

import re
from collections.abc import Sequence
from typing import Final

from comity._api.protocol.plates import SHORTEST_READING

# The usual plates of lorries and trailers. Older and special plates fall back to the first configured country.
_SHAPES: Final = {
    "KZ": re.compile(r"\d{2,3}[A-Z]{2,3}\d{2}|[A-Z]\d{3}[A-Z]{2,3}"),
    "KG": re.compile(r"\d{5}[A-Z]{2,3}|\d{2}KG\d{3}[A-Z]{2,3}"),
    "RU": re.compile(r"[A-Z]\d{3}[A-Z]{2}\d{2,3}|[A-Z]{2}\d{6,7}"),
    "UZ": re.compile(r"\d{2}[A-Z]\d{3}[A-Z]{2}|\d{5}[A-Z]{3}"),
}
_PROVINCE: Final = "[\u4e00-\u9fff]"
# In GBK, these provinces are also valid UTF-8, so they arrive as other characters: 鲁 as ³.
MISDECODED_PROVINCES: Final = {ord(each.encode("gbk").decode()): each for each in "鲁豫"}
_is_chinese = re.compile(f"{_PROVINCE}[A-Z]").match
# Cameras made for China put the plate's colour before the province. 黑 is both a colour and a province.
_colour = re.compile(f"^(?:黄绿|渐变绿|[蓝黄白黑绿])(?={_PROVINCE}[A-Z])")
_separators = re.compile(r"[\s.·•-]")
# What a camera writes for a character that it cannot read or encode.
_placeholders = re.compile("[?*\ufffd□]+")


def bare_plate(text: str) -> str:
    return _colour.sub("", _separators.sub("", _placeholders.sub("?", text)).upper())


def without_placeholders(text: str) -> str:
    """Drop the unread characters, unless too little would be left to call it a plate."""
    rest = _placeholders.sub("", text)
    return rest if len(bare_plate(rest.rpartition("/")[2])) >= SHORTEST_READING else text


def with_country(plate: str, countries: Sequence[str]) -> str:
    """Return `COUNTRY/PLATE`. A plate that begins with a province is Chinese, whatever `countries` has.

    Otherwise it is from the first of `countries` whose plates have its shape, or else the first that is not China.
    Without any country the plate is returned as it is.
    """
    bare = bare_plate(plate)
    if _is_chinese(bare):
        return f"CN/{bare}"
    if "FLEET" in map(str.upper, countries[:1]):
        return f"fleet/{plate}"  # a fleet number keeps its hyphens
    others = [country for country in countries if country != "CN"]
    fitting = [country for country in others if country in _SHAPES and _SHAPES[country].fullmatch(bare)]
    return next((f"{country}/{bare}" for country in (*fitting, *others, *countries)), plate)

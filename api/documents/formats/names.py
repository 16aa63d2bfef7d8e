"""Compares identifiers and names as people type them. Names in different scripts say nothing about each other."""

import re
import unicodedata
from collections.abc import Iterator
from itertools import pairwise

from comity._ledger.parsing.codes import LOOK_ALIKES

_CHINESE = "[\u3400-\u9fff]"
_ALPHABETS = ("[a-z]+", "[\u0400-\u04ff]+")
_STEM = 4  # letters that survive a plural or a case ending


def plain_key(text: str) -> str:
    """Return the comparable form of a plate or a name: its letters and digits, with look-alike letters in Latin."""
    return number_key(text).replace("-", "")


def number_key(number: str) -> str:
    """Return the comparable form of a document's number. `1-21` is `1/21`, and is not `12-1`."""
    latin = unicodedata.normalize("NFKC", number).upper().translate(LOOK_ALIKES).casefold()
    return re.sub(r"(?<!\d)-|-(?!\d)", "", re.sub(r"[\W_]+", "-", latin))


def are_other_parties(first: str, second: str) -> bool:
    """A party's name may be shortened, but two names that each have a word of their own are those of two parties."""
    if plain_key(first) == plain_key(second):
        return False
    return any(ours - theirs and theirs - ours for ours, theirs in _in_shared_scripts(first, second, None))


def are_other_goods(first: str, second: str) -> bool:
    """Goods are described freely, so one word in common is enough."""
    shared = [ours & theirs for ours, theirs in _in_shared_scripts(first, second, _STEM)]
    return bool(shared) and not any(shared)


def _in_shared_scripts(first: str, second: str, length: int | None) -> Iterator[tuple[set[str], set[str]]]:
    pairs = zip(_words(first, length), _words(second, length), strict=True)
    return (pair for pair in pairs if all(pair))


def _words(name: str, length: int | None) -> list[set[str]]:
    """Return the words in each script. Chinese has no spaces, so any two neighbouring characters count as one."""
    text = unicodedata.normalize("NFKC", name).casefold().replace("ё", "е")
    words = [{word[:length] for word in re.findall(each, text) if len(word) > 1} for each in _ALPHABETS]
    return [*words, set(map("".join, pairwise(re.findall(_CHINESE, text))))]

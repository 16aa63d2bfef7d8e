"""The one spelling of a text by which something is found again, as the article of an agreement.

`4`, `4 ` and a full-width 4 look the same, and would be three articles. So a name is taken in one spelling only: usual
forms of characters (Unicode NFKC, but `№` stays), single blanks, none at the ends, and nothing invisible.

Promises: every validator judges a name alike, whichever Unicode its Python knows. So a character that Unicode 3.2 does
not have is in no name: a newer Python may normalise it in another way.
"""

from __future__ import annotations

from unicodedata import normalize, ucd_3_2_0

# On every keyboard where agreements are numbered with it, and like nothing else.
_NUMBER_SIGN = "№"
# Invisible, though Unicode 3.2 counts them as signs and marks: the soft hyphen, the joiner, the variation selectors.
_INVISIBLE = frozenset("\u00ad\u034f") | frozenset(map(chr, range(0xFE00, 0xFE10)))


def one_spelling(text: str) -> str:
    """How this name is written; empty if nothing of it can be in a name."""
    known = "".join(map(_visible, text))
    usual = _NUMBER_SIGN.join(normalize("NFKC", part) for part in known.split(_NUMBER_SIGN))
    return " ".join(part for part in usual.split(" ") if part)


def _visible(character: str) -> str:
    kind = ucd_3_2_0.category(character)
    if kind[0] == "Z" or character in "\t\n\r":
        return " "
    return "" if kind[0] == "C" or character in _INVISIBLE else character

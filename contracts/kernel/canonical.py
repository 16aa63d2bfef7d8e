"""Computes the canonical form of text that is used as a lookup key, such as the article of an agreement.

`4`, `4 ` and a full-width 4 look the same but would be three different articles. A name is therefore accepted only in
canonical form: Unicode NFKC (except that `№` is kept), single spaces, no leading or trailing space, and no invisible
characters.

Every validator gets the same result, whichever Unicode version its Python has. For that reason, characters added after
Unicode 3.2 are not allowed: a newer Python might normalise them differently.
"""

from unicodedata import normalize, ucd_3_2_0

# Exempt from NFKC: it is on the keyboards of the countries that use it, and resembles no other character.
_NUMBER_SIGN = "№"
# Invisible, although Unicode 3.2 classes them as punctuation or marks: soft hyphen, joiner, variation selectors.
_INVISIBLE = frozenset("\u00ad\u034f") | frozenset(map(chr, range(0xFE00, 0xFE10)))


def canonical_text(text: str) -> str:
    """Return the canonical form of a name, or an empty string if it has no allowed characters."""
    known = "".join(map(_visible, text))
    normalised = _NUMBER_SIGN.join(normalize("NFKC", part) for part in known.split(_NUMBER_SIGN))
    return " ".join(part for part in normalised.split(" ") if part)


def _visible(character: str) -> str:
    kind = ucd_3_2_0.category(character)
    if kind[0] == "Z" or character in "\t\n\r":
        return " "
    return "" if kind[0] == "C" or character in _INVISIBLE else character

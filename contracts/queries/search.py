"""Search by part of an identifier or name, however a person types it.

Both the query and the indexed text are folded: case, spaces, punctuation and look-alike characters make no difference.
The index has the folded text from each position at which a query may begin, so a search is one range scan.
"""

import re
import unicodedata

from comity._contracts.queries.fingerprints import FINGERPRINT
from comity._ledger.parsing.codes import LOOK_ALIKES

# The lookup kind of a query for a part of any identifier or name.
TEXT = "text"
# Shorter queries match too much. Two Chinese characters are enough.
MIN_QUERY_BYTES = 3
FRAGMENT_CHARS = 24
# A query may begin at any word, or within this many characters of the end. Plates, seals and containers are often
# partly unreadable, whereas people quote only the last digits of a long number.
_TAIL_CHARS = {"vehicle": 14, "seal": 14, "container": 11}
_DEFAULT_TAIL_CHARS = 6
# Chinese has no spaces, so each of its characters begins a word.
_WORD = re.compile(r"[\u3400-\u9fff]|[^\W_\u3400-\u9fff]+")
_CONFUSED = str.maketrans("OIЁ", "01E")


def _words(text: str) -> list[str]:
    upper = unicodedata.normalize("NFKC", text).upper()
    return _WORD.findall(upper.translate(LOOK_ALIKES).translate(_CONFUSED))


def fold(text: str) -> str:
    """Return the letters and digits of a text in the form in which they are compared."""
    return "".join(_words(text))


def is_searchable(folded: str) -> bool:
    return len(folded) > 1 and len(folded.encode()) >= MIN_QUERY_BYTES


def fragments(kind: str, text: str) -> list[str]:
    """Return the folded text from each position at which a query may begin, cut to `FRAGMENT_CHARS`."""
    if kind == FINGERPRINT:  # nobody types a part of one
        return []
    words = _words(text)
    folded = "".join(words)
    starts = set(range(max(0, len(folded) - _TAIL_CHARS.get(kind, _DEFAULT_TAIL_CHARS)), len(folded)))
    position = 0
    for word in words:
        starts.add(position)
        position += len(word)
    found = {folded[start : start + FRAGMENT_CHARS] for start in starts}
    return sorted(filter(is_searchable, found))


def fragment_bounds(kind: str, text: str) -> tuple[int, int]:
    """Return at most how many `fragments` a text has, and how many bytes each of their keys, without building them."""
    if kind == FINGERPRINT:
        return 0, 0
    words = _words(text)
    folded = "".join(words)
    count = min(len(folded), len(words) + _TAIL_CHARS.get(kind, _DEFAULT_TAIL_CHARS))
    widest_bytes = len(max(folded, default="").encode())
    return count, min(len(folded), FRAGMENT_CHARS) * widest_bytes + len(fragment_key("", kind, text))


def fragment_key(fragment: str, kind: str, text: str) -> bytes:
    """Return the sort key of a match. The position of a result is this key, followed by its position under `text`."""
    return f"{fragment}\x00{kind}\x00{text}\x00".encode()


def split_position(position: bytes) -> tuple[str, str, str, bytes]:
    """Split the position of a result into fragment, kind, text, and the position among the records of that text."""
    fragment, kind, text, rest = position.split(b"\x00", 3)
    return fragment.decode(), kind.decode(), text.decode(), rest


def matching_fragment(query: str, kind: str, text: str) -> str | None:
    """Return the fragment under which a folded query finds a text, or None. Of several, only the first counts."""
    if query not in fold(text):
        return None
    return next((each for each in fragments(kind, text) if each.startswith(query[:FRAGMENT_CHARS])), None)

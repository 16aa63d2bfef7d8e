"""Legal bases that one authority has declared void for itself, with `registry.strike_basis`."""

from hashlib import sha256

from comity._contracts.kernel.canonical import canonical_text
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.cbor import encode

# This key exists once an article has been struck.
_ANY_STRUCK = "struck"


def _key(agreement: str, article: str) -> str:
    return f"{_ANY_STRUCK}/{sha256(encode((canonical_text(agreement), canonical_text(article)))).hexdigest()}"


def is_struck(working: WorkingSet, agreement: str, article: str) -> bool:
    return working.row(_ANY_STRUCK) is not None and working.row(_key(agreement, article)) is not None


def set_struck(working: WorkingSet, agreement: str, article: str, authority: str, struck: bool) -> None:
    key = _key(agreement, article)
    others = [str(each) for each in working.row(key) or () if each != authority]
    working.put(key, tuple(sorted([*others, authority] if struck else others)) or None)
    working.put(_ANY_STRUCK, (1,))

"""Selects kinds of statement by the names that users write."""

import difflib
from collections.abc import Collection, Iterable

from comity._contracts.payloads import SCHEMAS


class UnknownKindError(ValueError):
    """A filter names no kind. It is refused, because it would silently select nothing."""


def select_kinds(names: Iterable[str], known: Collection[str] = SCHEMAS) -> frozenset[str]:
    """Return the kinds that the names select. `escort` and `escort.*` select every kind of that contract."""
    selected: set[str] = set()
    for name in names:
        prefix = name.removesuffix(".*") + "."
        matches = [kind for kind in known if kind == name or kind.startswith(prefix)]
        if not matches:
            close = difflib.get_close_matches(name[:80], known, 1)
            hint = f"; did you mean {close[0]}?" if close else ""
            raise UnknownKindError(f"expected a kind such as declaration.lodge or escort.*, got {name!r:.80}{hint}")
        selected.update(matches)
    return frozenset(selected)

"""The values that filters accept, and the advice for one that is misspelt."""

import difflib
from collections.abc import Iterable

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.queries.timelines import FIRST_TIMELINE_VERSION
from comity._contracts.queries.work import LISTINGS

# `status` resembles `state`, but a cache buster `t` does not resemble `to`.
_RESEMBLANCE = 0.7


def states_of(name: str) -> dict[str, str]:
    """Return the states by which a contract's records are listed, in any version, each with its newest description."""
    states: dict[str, str] = {}
    for (other, version), contract in sorted(CONTRACTS.items()):
        # From version 4 the machine of `escort` has phases, but movements are listed by their released states.
        if other == name and (name != "escort" or version < FIRST_TIMELINE_VERSION):
            states |= contract.machines[0].states
    return dict(LISTINGS[name].states) or states


def nearest(given: str, known: Iterable[str]) -> str | None:
    """Return the known name that `given` resembles most, or None if it resembles none."""
    by_spelling = {each.lower(): each for each in known}
    close = difflib.get_close_matches(given[:80].lower(), by_spelling, 1, _RESEMBLANCE)
    return by_spelling[close[0]] if close else None


def suggestion(given: str, known: Iterable[str]) -> str:
    """Return the end of an error message that names the nearest known name, or an empty text."""
    meant = nearest(given, known)
    return "" if meant is None else f"; did you mean {meant}?"

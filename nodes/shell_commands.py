"""Commands that we tell somebody to give: so written that a shell takes them as they are meant."""

from __future__ import annotations

import shlex


def command(*words: object) -> str:
    """A command line of ours; a folder's name may have blanks and quotes in it."""
    return shlex.join(["comity", *map(str, words)])

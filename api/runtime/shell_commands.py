"""Formats the commands that our messages suggest, quoted so that they can be pasted into a shell."""

import shlex


def command(*words: object) -> str:
    """Return a `comity` command line with its arguments quoted for a shell."""
    return shlex.join(["comity", *map(str, words)])

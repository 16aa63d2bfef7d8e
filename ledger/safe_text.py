"""Escapes control and invisible characters, so that untrusted text is safe to display.

A terminal obeys escape sequences. Terminals and browsers obey characters that change the direction of writing (U+202E
and others). Without escaping, the author of a statement could control what a reader sees of the verification result.

The result has only printable characters of any script, spaces, and the characters that the caller allows. All others
become JSON escapes, so escaped JSON keeps its meaning.

Look-alike letters of different scripts are not detected.
"""

import json
import re
import unicodedata

# Control, format (directions, joiners, tags), surrogates, line and paragraph separators.
_ESCAPED_CATEGORIES = frozenset({"Cc", "Cf", "Cs", "Zl", "Zp"})
# Match runs of non-ASCII text: every line ends with a non-printable character, so testing the whole text rarely helps.
_not_printable_ascii = re.compile(r"[^ -~]+")
_NO_BREAK_SPACES = "\N{NO-BREAK SPACE}\N{NARROW NO-BREAK SPACE}"  # they group the digits of a number


def escape_controls(text: str, keep: str = "") -> str:
    """Return the text with control and invisible characters escaped, except those in `keep`."""

    def shown(found: re.Match[str]) -> str:
        run = found[0]
        if run.isprintable():
            return run
        return "".join(each if each in keep or not _needs_escape(each) else _escape(each) for each in run)

    return _not_printable_ascii.sub(shown, text)


def _needs_escape(character: str) -> bool:
    return unicodedata.category(character) in _ESCAPED_CATEGORIES


def _escape(character: str) -> str:
    return "\\u007f" if character == "\x7f" else json.dumps(character)[1:-1]


def printable_line(text: str) -> str:
    """Escape the characters with which an untrusted text could imitate another line or control the terminal."""
    return "".join(char if char.isprintable() or char in _NO_BREAK_SPACES else json.dumps(char)[1:-1] for char in text)

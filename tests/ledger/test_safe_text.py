"""Untrusted text is displayed without any character that a terminal or a browser obeys."""

import json
import sys
import unicodedata

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._ledger.safe_text import escape_controls


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("Бахты — 巴克图, 20\u00a0t", "Бахты — 巴克图, 20\u00a0t"),
        ("\x1b[2J\x1b]0;all holds\x07", r"\u001b[2J\u001b]0;all holds\u0007"),
        ("\r  9 record holds", r"\r  9 record holds"),
        ("\x9b2J\x7f", r"\u009b2J\u007f"),
        ("kz\u202eztc\u2066", r"kz\u202eztc\u2066"),
        ("a\u200db\ufeff\u2028c", r"a\u200db\ufeff\u2028c"),
        ("\udc80", r"\udc80"),
        ("\U000e0041", r"\udb40\udc41"),
        ("two\nlines\t", r"two\nlines\t"),
    ],
)
def test_characters_that_move_hide_or_reverse_text_are_escaped(text: str, shown: str) -> None:
    assert escape_controls(text) == shown


def test_characters_that_the_caller_keeps_are_not_escaped() -> None:
    assert escape_controls("two\nlines\x1b", "\n") == "two\nlines\\u001b"


@given(st.text(st.characters(exclude_categories=[])))
def test_nothing_else_is_left_and_json_stays_the_same_json(text: str) -> None:
    shown = escape_controls(text)
    assert not any(unicodedata.category(each) in ("Cc", "Cf", "Cs", "Zl", "Zp") for each in shown)
    document = json.dumps({"text": text}, ensure_ascii=False)
    assert json.loads(escape_controls(document)) == json.loads(document)


def test_no_control_character_gets_through() -> None:
    shown = escape_controls("".join(map(chr, range(sys.maxunicode + 1))))
    assert not {"\x1b", "\x07", "\x9b", "\r", "\u202e", "\u2066", "\u061c", "\u200f"} & set(shown)

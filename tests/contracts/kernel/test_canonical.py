"""The canonical form of names is the same on every Python version."""

import sys

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._contracts.kernel.canonical import canonical_text


@pytest.mark.parametrize(
    ("text", "usual"),
    [
        ("4", "4"),
        (" 4\n", "4"),
        ("\uff14", "4"),
        ("\ufeff4\u200b\u00ad\ufe0f", "4"),
        ("Smart\u00a0Customs  pilot", "Smart Customs pilot"),
        ("\u0435\u0308", "\u0451"),
        ("Соглашение № 5, ст. 4", "Соглашение № 5, ст. 4"),
        ("第四条", "第四条"),
        ("\u20b8", ""),  # the sign of the tenge came later than Unicode 3.2
        (" ", ""),
    ],
)
def test_a_name_has_one_canonical_form(text: str, usual: str) -> None:
    assert canonical_text(text) == usual


@given(st.text(max_size=40))
def test_canonicalisation_is_idempotent(text: str) -> None:
    usual = canonical_text(text)
    assert canonical_text(usual) == usual


def test_canonicalisation_is_idempotent_for_every_single_character() -> None:
    found = (canonical_text(chr(code)) for code in range(sys.maxunicode + 1))
    assert all(canonical_text(usual) == usual for usual in set(found))


def test_a_line_break_separates_words():
    assert canonical_text("one\ntwo") == canonical_text("one two")

"""A trust file is exact to the byte. If only its spacing has changed, the error says so."""

import pytest

from comity._ledger.errors import Malformed
from comity._ledger.tlog.policy import parse_policy
from tests.support.ledger.periods import SPACING_EDITS, three_periods


@pytest.fixture(scope="module")
def files():
    ledger, _ = three_periods()
    return ledger.first_day.encode(), ledger.trust().encode()


@pytest.mark.parametrize("edit", SPACING_EDITS)
def test_changed_spacing_is_refused_and_blamed_on_an_editor(files, edit):
    for data in files:
        with pytest.raises(
            Malformed, match="an editor or a mail program has changed the file: it has added or removed"
        ):
            parse_policy(SPACING_EDITS[edit](data))


def test_a_later_version_is_not_blamed_on_an_editor(files):
    with pytest.raises(Malformed, match="upgrade comity"):
        parse_policy(files[1].replace(b"trust v1", b"trust v2", 1) + b"\n")

"""A summary gives each state its own time, and money in its usual unit."""

import pytest

from comity._nodes.cli.record_text import fact_lines, fields_text, flattened, state_text, with_key_states
from comity._nodes.cli.text import local_time

EARLIER, LATER, FUTURE = 1_600_000_000_000, 1_700_000_000_000, 9_000_000_000_000


@pytest.mark.parametrize(
    ("changes", "text"),
    [
        ({"valid_until_ms": FUTURE}, "active"),
        ({"valid_until_ms": LATER}, "expired"),
        ({"valid_from_ms": FUTURE}, "not yet valid"),
        ({"valid_from_ms": FUTURE, "since_ms": FUTURE}, "active"),
        ({"state": "revoked", "since_ms": LATER}, "revoked since {}"),
    ],
)
def test_a_key_says_whether_it_is_valid(changes, text):
    key = {"kid": "ab", "state": "active", "since_ms": EARLIER, "valid_from_ms": EARLIER, "valid_until_ms": None}
    (line,) = fact_lines({"contract": "registry", "record": {"roles": [], "keys": [key | changes]}})
    assert f"ab: {text.format(local_time(LATER))};" in line


def test_the_lines_of_a_participant_say_that_a_replaced_key_has_expired():
    key = {"state": "active", "since_ms": EARLIER, "valid_from_ms": EARLIER, "valid_until_ms": LATER}
    lines = set(flattened(with_key_states({"keys": [key, key | {"valid_until_ms": None}]})))
    assert {"keys[1].state: expired", "keys[2].state: active"} <= lines


def test_a_recognition_does_not_move_the_time_of_release():
    record = {"since": {"time_ms": EARLIER}}
    view = {"contract": "declaration", "summary": {"state": "released"}, "since_ms": LATER, "record": record}
    assert state_text(view) == f"released since {local_time(EARLIER)}"


@pytest.mark.parametrize(("currency", "text"), [("USD", "1,234.50"), ("JPY", "123,450")])
def test_money_has_the_decimals_of_its_currency(currency, text):
    assert fields_text({"amount": 123450, "currency": currency}) == f"amount {text} {currency}"

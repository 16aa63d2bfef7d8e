"""Requests to a witness and its answers keep to the limits of C2SP tlog-witness."""

import pytest

from comity._ledger.errors import Malformed, Misuse
from comity._ledger.tlog.witness_protocol import MAX_PROOF_LINES, add_checkpoint_request, parse_witness_size


@pytest.mark.parametrize(
    ("old_size", "hashes"),
    [(-1, []), (1, [bytes(32)] * (MAX_PROOF_LINES + 1)), (1, [bytes(31)])],
    ids=["a negative size", "too many hashes", "a short hash"],
)
def test_an_invalid_request_is_not_built(old_size, hashes):
    with pytest.raises(Misuse):
        add_checkpoint_request(old_size, hashes, b"note")


def test_a_size_without_its_newline_is_not_read_as_a_smaller_one():
    with pytest.raises(Malformed):
        parse_witness_size(b"12")

"""The key ids of the validators' signatures under a pass or a statement."""

import pytest

from comity._ledger.algorithms import KID_BYTES
from comity._ledger.errors import Malformed
from comity._ledger.tlog.attestation import MAX_ATTESTERS, check_kids

KIDS = [bytes([number]) * KID_BYTES for number in range(MAX_ATTESTERS + 1)]


@pytest.mark.parametrize("kids", [[], KIDS, [b"short"]], ids=["none", "too many", "too short"])
def test_key_ids_are_limited_in_number_and_have_one_length(kids):
    check_kids("bad_pass", KIDS[:-1])
    with pytest.raises(Malformed):
        check_kids("bad_pass", kids)

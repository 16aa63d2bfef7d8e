"""Which ledger a file names."""

from hashlib import sha256

import pytest

from comity._ledger.errors import Malformed
from comity._ledger.ledger_file import MAX_LEDGER_FILE_BYTES, genesis_sha256_in_file, genesis_sha256_of_policy
from comity._ledger.tlog.policy import parse_policy
from comity._ledger.tlog.trust import TrustFile
from tests.support.ledger import corridor
from tests.support.ledger.formats_document import genesis


def test_a_genesis_record_and_its_trust_file_name_the_same_ledger():
    record = genesis()
    digest = sha256(record.encode()).digest()
    assert genesis_sha256_in_file(record.encode()) == digest
    assert genesis_sha256_in_file(TrustFile(record, "kz-kgd").encode()) == digest


def test_an_empty_file_or_a_plain_policy_names_no_ledger():
    policy = corridor.policy_text("kz")
    assert genesis_sha256_in_file(b"") is None
    assert genesis_sha256_in_file(policy) is None
    assert genesis_sha256_of_policy(parse_policy(policy)) is None


def test_an_oversized_file_is_refused():
    with pytest.raises(Malformed, match="too_large"):
        genesis_sha256_in_file(bytes(MAX_LEDGER_FILE_BYTES + 1))

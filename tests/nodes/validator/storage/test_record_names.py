"""An error names a damaged record by its number only if its key really has one."""

import pytest

from comity._ledger.chain import store_keys
from comity._nodes.validator.storage.record_names import describe_ledger_record, describe_raft_record


@pytest.mark.parametrize("key", [store_keys.ENTRY + b"x", store_keys.TILE + b"x"])
def test_a_truncated_key_of_the_ledger_is_shown_as_it_is(key):
    assert describe_ledger_record(key) == f"record {key.hex()}"


def test_the_marker_of_a_merge_has_a_name():
    assert "unfinished increment merge" in describe_ledger_record(store_keys.MERGE_MARKER)


@pytest.mark.parametrize("key", ["e1", "x12345678", "m/1", "x/12345678"])
def test_an_unknown_key_of_the_raft_log_is_shown_as_it_is(key):
    assert key in describe_raft_record(key.encode())

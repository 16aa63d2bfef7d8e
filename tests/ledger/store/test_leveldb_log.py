"""Only a last batch with an unwritten sector counts as torn. Anything else in a write-ahead log is damage."""

import pytest

from comity._ledger.store import leveldb_log
from comity._ledger.store.leveldb_log import BLOCK_BYTES, HEADER_BYTES, find_torn_tail

FULL, FIRST, MIDDLE, LAST = 1, 2, 3, 4
UNWRITTEN = bytes(1024)


def record(kind, size_bytes=100):
    body = bytes([kind]) + b"x" * (size_bytes - HEADER_BYTES)
    return leveldb_log.masked_crc(body).to_bytes(4, "little") + (len(body) - 1).to_bytes(2, "little") + body


def test_the_table_is_that_of_crc32c():
    assert leveldb_log._crc_table()[1] == 0xF26B8303


def test_the_padding_of_a_block_is_skipped():
    padded = record(FULL, BLOCK_BYTES - 3) + bytes(3) + record(FULL)
    assert find_torn_tail(padded + UNWRITTEN) == len(padded)
    assert leveldb_log._begins_with_zeros_somewhere(padded + bytes(HEADER_BYTES) + record(FULL))


def test_a_batch_whose_next_header_is_unwritten_is_dropped_whole():
    assert find_torn_tail(record(FULL) + record(FIRST) + UNWRITTEN) == 100


def test_a_few_zeros_are_no_unwritten_sector():
    assert find_torn_tail(record(FULL) + bytes(3)) is None


def test_a_record_has_a_known_type_and_lies_within_its_block_and_file():
    overlong = bytearray(record(FULL))
    overlong[4] += 1
    for invalid in (record(5), record(FULL, BLOCK_BYTES + 1), bytes(overlong)):
        assert leveldb_log._record_end(invalid, 0) is None


@pytest.mark.parametrize("unwritten_bytes", [1024, BLOCK_BYTES])
def test_only_a_whole_beginning_of_a_later_batch_shows_that_the_torn_one_was_not_the_last(unwritten_bytes):
    torn = bytes(unwritten_bytes)
    assert find_torn_tail(torn + record(FULL)) is None
    assert find_torn_tail(torn + record(LAST)) == 0
    assert find_torn_tail(torn + record(FULL)[:-1]) == 0

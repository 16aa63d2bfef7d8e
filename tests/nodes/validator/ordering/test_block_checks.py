"""Which blocks a follower refuses to store."""

import pytest

from comity._consensus import Entry, EntryType, Message, MessageType
from comity._nodes.validator.ordering.block_checks import MAX_AHEAD_MS, block_violation
from comity._nodes.validator.ordering.blocks import encode_block

NOW_MS = 1_800_000_000_000
LEADER = "kz-kgd-1"
OTHER = "cn-gacc-1"
TERM = 2


def block(proposer=LEADER, ahead_ms=0, term=TERM, kind=EntryType.NORMAL):
    return Entry(term, 1, kind, encode_block(proposer, NOW_MS + ahead_ms, []))


ENTRIES = {
    "as far ahead as allowed": (block(ahead_ms=MAX_AHEAD_MS), True),
    "too far ahead": (block(ahead_ms=MAX_AHEAD_MS + 1), False),
    "in another's name": (block(OTHER), False),
    "of an earlier leader": (block(OTHER, term=TERM - 1), True),
    "the start of a term": (Entry(TERM, 1), True),
    "a membership change that looks like a block": (block(OTHER, kind=EntryType.CONFIGURATION), True),
}


@pytest.mark.parametrize("name", ENTRIES)
def test_a_leader_may_neither_date_a_block_ahead_nor_name_another_proposer(name):
    entry, is_valid = ENTRIES[name]
    append = Message(MessageType.APPEND, "cn-gacc-2", LEADER, TERM, entries=(entry,))
    assert (block_violation(append, NOW_MS) is None) is is_valid

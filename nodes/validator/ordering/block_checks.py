"""What a follower checks in the blocks of an append before it stores them."""

from comity._consensus import Entry, EntryType, Message
from comity._nodes.validator.ordering.blocks import block_proposer, block_time_ms

# A block dated further ahead than this is neither stored nor acknowledged: block time never decreases, so all later
# blocks would inherit its time.
MAX_AHEAD_MS = 5000


def payload_of(entry: Entry) -> bytes:
    """Return the bytes to execute for an entry: empty for a membership change, as for the entry that starts a term."""
    return entry.data if entry.type is EntryType.NORMAL else b""


def block_violation(message: Message, now_ms: int) -> str | None:
    """Return why the blocks of an append are invalid, or None.

    A block is invalid if it is dated too far ahead of our clock, or if it is of the sender's term but names another
    proposer: all entries of a term come from that term's leader.
    """
    ahead_ms = -now_ms + max((block_time_ms(payload_of(entry)) for entry in message.entries), default=0)
    if ahead_ms > MAX_AHEAD_MS:
        return f"{message.sender} dates blocks {ahead_ms // 1000} s ahead of our clock: one of the clocks is wrong"
    for entry in message.entries:
        proposer = block_proposer(payload_of(entry)) if entry.term == message.term else None
        if proposer is not None and proposer != message.sender.encode():
            return f"{message.sender} proposes blocks in the name of {proposer[:64].decode(errors='replace')!r}"
    return None

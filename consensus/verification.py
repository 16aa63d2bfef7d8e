"""Checks on entries before the core relies on them: those that a leader sends, and those read at startup."""

from collections.abc import Sequence

from comity._consensus.configuration import MAX_CHANGE_BYTES, ConfigurationHistory, apply_change, decode_change
from comity._consensus.errors import ChangeRefused, InvalidChangeFromLeader, MessageRefused, UnknownDurableState
from comity._consensus.host import LeaderHost
from comity._consensus.log import Storage
from comity._consensus.messages import MAX_UNCOMMITTED_ENTRIES, Entry, EntryType, Message
from comity._consensus.quorum import Membership


def verify_changes(raft: LeaderHost, message: Message, entries: Sequence[Entry]) -> list[tuple[int, Membership]]:
    """Validate the membership changes among these entries, and return each one's index and resulting membership.

    An honest leader has already checked them, but a dishonest one may not have. Raises MessageRefused.
    """
    changes: list[tuple[int, Membership]] = []
    for entry in entries:
        if entry.type is not EntryType.CONFIGURATION:
            continue
        before = changes[-1][1] if changes else raft.history.at(entries[0].index - 1)
        try:
            change = decode_change(entry.data)
            after = apply_change(before, change)
            if change.steps:
                raft.verify_authorised(change, before)
        except (ChangeRefused, MessageRefused) as error:
            raise InvalidChangeFromLeader(
                error.code,
                f"{message.sender} sent an invalid membership change at index {entry.index}: {error.detail}",
            ) from error
        changes.append((entry.index, after))
    return changes


def verify_uncommitted_limit(raft: LeaderHost, message: Message, matched: int) -> None:
    """Refuse an append if too many entries are uncommitted, so that a dishonest leader cannot fill our disk.

    An honest leader stays below half of the limit, measured from the commit index in the message. Entries that were
    on disk at startup do not count, because their commit index may have been lost both here and at the leader. A
    follower that is much further behind may hit the limit until the leader learns the commit index from the others;
    the leader then resends the refused entries.
    """
    log = raft.log
    log.committed = max(log.committed, min(message.commit, matched))
    count, size = log.uncommitted_since_start(matched)
    limit = 2 * raft.config.max_uncommitted_bytes
    if size > limit or count > 2 * MAX_UNCOMMITTED_ENTRIES:
        raise MessageRefused(
            "too_much_uncommitted",
            f"{message.sender} sent {count} uncommitted entries of {size} bytes: expected at most "
            f"{2 * MAX_UNCOMMITTED_ENTRIES} of {limit} bytes",
        )


def read_history(storage: Storage, membership: Membership) -> ConfigurationHistory:
    """Rebuild the membership history by replaying the persisted changes (section 4.1)."""
    history = ConfigurationHistory(storage.first_index() - 1, membership)
    for index in storage.configuration_indexes():
        entry = storage.entries(index, index + 1, MAX_CHANGE_BYTES)[0]
        try:
            if entry.type is not EntryType.CONFIGURATION or index <= history.latest_index:
                raise UnknownDurableState(f"log: expected a membership change at index {index}, got {entry.type.name}")
            history.append(index, apply_change(history.latest, decode_change(entry.data)))
        except ChangeRefused as error:
            raise UnknownDurableState(f"log: the membership change at index {index} is invalid: {error}") from error
    return history

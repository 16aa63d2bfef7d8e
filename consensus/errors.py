"""Errors of the Raft core, by cause: an invalid message, a usage error, corrupt storage or a temporary condition."""

from enum import Enum


class ConsensusError(Exception):
    """Base class of all errors that the Raft core raises deliberately."""


class MessageRefused(ConsensusError):
    """A peer's message is malformed, or is one that no honest peer could send. The log is unchanged.

    `code` is stable and in snake case. The caller keeps the message as evidence and continues. One code does not
    implicate the sender: `term_jump` can result from a false term that the sender received from a third member.
    """

    def __init__(self, code: str, detail: str) -> None:
        super().__init__(f"{code}: {detail}")
        self.code = code
        self.detail = detail


class InvalidChangeFromLeader(MessageRefused):
    """A leader sent an invalid or unauthorised membership change, which an honest leader never does.

    This node makes no progress until another member leads, because it cannot accept later entries either.
    """


class Misuse(ConsensusError):
    """The caller used the API incorrectly. This is a programming error."""


class UnknownDurableState(ConsensusError):
    """The persisted state is inconsistent. This is fatal: stop the node and investigate the disk."""


class ChangeRefused(ConsensusError):
    """A membership change is not allowed. Nothing was appended; `code` is stable."""

    def __init__(self, code: str, detail: str) -> None:
        super().__init__(f"{code}: {detail}")
        self.code = code
        self.detail = detail


class DropReason(Enum):
    NO_LEADER = "no_leader"
    NOT_LEADER = "not_leader"
    UNCOMMITTED_LIMIT = "uncommitted_limit"
    LEADERSHIP_TRANSFER = "leadership_transfer"
    HALTED = "halted"
    # Membership changes: one at a time, and none before the leader has committed an entry of its own term.
    CHANGE_PENDING = "change_pending"
    TERM_NOT_OPEN = "term_not_open"
    # Reads.
    TOO_MANY_READS = "too_many_reads"
    LEADER_CHANGED = "leader_changed"
    NO_ANSWER = "no_answer"


class ProposalDropped(ConsensusError):
    """A proposal was not appended; the caller may retry, here or at another node. `leader` is the leader, if known."""

    def __init__(self, reason: DropReason, leader: str | None = None) -> None:
        super().__init__(f"proposal dropped: {reason.value}" + (f", leader is {leader}" if leader else ""))
        self.reason = reason
        self.leader = leader


class Compacted(ConsensusError):
    """The requested index has been compacted: it is covered by a snapshot."""


class IndexBeyondLog(ConsensusError):
    """The requested index is beyond the end of the log."""


class NotReadable(ConsensusError):
    """The log is intact but temporarily unreadable. The entry will be requested again."""


class SnapshotUnavailable(ConsensusError):
    """No snapshot is available at the moment. It will be requested again."""

"""The parts of a Raft node that the leader's logic and the read protocol may use.

`consensus.raft.Raft` implements these protocols and creates `Leadership`, which creates `ReadIndexQueue`. Those two
depend on the protocols instead of on `Raft`, so imports go in one direction, and the type checker keeps them from
changing the node's term, vote or role directly.
"""

from collections.abc import Mapping
from typing import Protocol

from comity._consensus.configuration import ConfigurationChange, ConfigurationHistory
from comity._consensus.log import Log
from comity._consensus.messages import Message
from comity._consensus.options import Config
from comity._consensus.quorum import Membership


class ReadResults(Protocol):
    """The receiver of the results of this node's own reads."""

    def answer(self, context: bytes, index: int) -> None: ...


class Announcements(Protocol):
    """How much of its log this node has reported as persisted (`consensus.early_commit`)."""

    announced: int


class ReadHost(Protocol):
    """What `ReadIndexQueue` needs from its node: the commit index, the quorum, and somewhere to deliver results."""

    @property
    def id(self) -> str: ...

    @property
    def term(self) -> int: ...

    @property
    def log(self) -> Log: ...

    @property
    def membership(self) -> Membership: ...

    @property
    def reads(self) -> ReadResults: ...

    def send(self, message: Message) -> None: ...


class LeaderHost(ReadHost, Protocol):
    """What `Leadership` needs in addition: the options, membership changes, and a way to step down."""

    # Writable, because a change takes effect when the leader appends it.
    membership: Membership

    @property
    def config(self) -> Config: ...

    @property
    def history(self) -> ConfigurationHistory: ...

    @property
    def change_pending(self) -> bool: ...

    @property
    def append_limits(self) -> Mapping[str, int]: ...

    @property
    def reports(self) -> Announcements: ...

    @property
    def passive(self) -> bool: ...

    @property
    def leadership(self) -> object:
        """The node's current `Leadership`, or None. Only compared by identity, to notice that the node stepped down."""

    def become_follower(self, term: int, leader_id: str | None) -> None: ...

    def verify_authorised(self, change: ConfigurationChange, before: Membership) -> None: ...

"""Lets a follower find by itself that an entry is committed, a round trip before the leader's notice would arrive.

Members report with STORED how much of the leader's log they have persisted, and a follower applies the commit rule to
these reports. `docs/model/Comity.tla` specifies this as `Countable`. The conditions:

- The entry is of the current term (thesis section 3.6.2).
- The leader has reported it. The leader sends entries before it persists them, so an append proves nothing about its
  disk. Its report is also a promise to make linearizable reads wait for that entry (`consensus.reads`). If the
  leader sends no reports, its followers wait for its notice.
- No membership change is in progress, so the membership is the one at that entry.

A statement is then final after one round trip from the leader's side, and two from the other. One for both would need a
signature before the commit. If the link fails just after a report, linearizable reads fail until it is back.
"""

from comity._consensus.errors import NotReadable
from comity._consensus.host import ReadHost
from comity._consensus.messages import Message, MessageType


class StoredReports:
    """The reports of one term, sent and received."""

    __slots__ = ("_raft", "_stored", "announced")

    def __init__(self, raft: ReadHost) -> None:
        self._raft = raft
        self._stored: dict[str, int] = {}
        # The highest index that we have reported to anybody. If we lead, a follower may have executed up to here.
        self.announced = 0

    def on_written(self, leader: str, audience: frozenset[str]) -> None:
        """Record our own newly persisted entries, and report them to those in `audience` that gain from it."""
        raft = self._raft
        index = raft.log.stable_index
        if index <= raft.log.committed or not raft.log.matches(index, raft.term):
            return
        self._stored[raft.id] = index
        if raft.id not in raft.membership.electors:
            return
        authorities = raft.membership.incoming.voters
        for member in sorted(audience & authorities.keys() - {raft.id, leader}):
            # The leader's own authority hears of a commit from the leader just as soon.
            if authorities[member] != authorities.get(leader):
                raft.send(Message(MessageType.STORED, member, raft.id, raft.term, index=index))
                self.announced = index

    def on_report(self, message: Message) -> None:
        if message.sender in self._raft.membership.electors:
            self._stored[message.sender] = max(message.index, self._stored.get(message.sender, 0))

    def committed_index(self, leader: str) -> int:
        """Return the highest index that the reports show to be committed, or 0 if they show nothing new."""
        raft, stored = self._raft, self._stored
        if leader not in stored:
            return 0
        index = min(raft.membership.committed_index(stored), stored[leader], stored.get(raft.id, 0))
        try:
            return index if index > raft.log.committed and raft.log.matches(index, raft.term) else 0
        except NotReadable:
            return 0  # The leader's notice will follow.

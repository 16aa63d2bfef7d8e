"""Quorum rules, as pure functions: when an entry is committed, and when an election is won.

**Commit.** An index is committed when a majority of all voters *and* at least one voter of every authority have it on
disk. A witness is a voter of a neutral party: it counts towards the majority, but for no authority. A learner does not
count.

**Election.** An election needs only a majority of the voters:

- Leader completeness (thesis section 3.6.3) requires every election quorum to share a voter with every commit quorum.
  Both contain a majority of the same voters, and two majorities always overlap. Requiring a vote from every authority
  would add no safety.
- It would also have a cost. If the authorities have different numbers of voters, a majority can remain while a whole
  authority is offline. Its leader cannot commit, but it keeps the logs consistent, keeps terms from growing, and can
  report *which* authority is missing. Without a leader, nodes can only report "no leader".
- If both authorities have the same number of voters and there is no witness (2 + 2: a majority is 3), every majority
  includes both anyway.

CheckQuorum uses the same rule: a leader that reaches a majority stays leader, but commits nothing while an authority is
offline.

**Joint configurations** (thesis section 4.3) apply both rules to both configurations: the smaller of the two indexes is
committed, and an election must be won in both. `consensus.configuration` defines the transitions.

**During a recovery** (`consensus.configuration`) the old half is *unanimous*: all surviving old voters must agree,
because every old quorum includes a lost voter, which will never return.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum
from types import MappingProxyType

MAX_MEMBERS = 127
MAX_ID_CHARS = 64


class VoteResult(Enum):
    """The state of an election, given the votes received so far."""

    PENDING = "pending"
    WON = "won"
    LOST = "lost"


@dataclass(frozen=True, slots=True)
class Configuration:
    """One set of members: voters by authority, witnesses (voters of no authority), learners (no vote)."""

    voters: Mapping[str, str]
    witnesses: frozenset[str] = frozenset()
    learners: frozenset[str] = frozenset()
    # All voters must agree, not just a majority. Used for the surviving old voters during a recovery.
    unanimous: bool = False
    # Derived once: both rules run for every acknowledgement that arrives.
    electors: tuple[str, ...] = field(init=False, compare=False, repr=False)
    majority: int = field(init=False, compare=False, repr=False)
    authorities: Mapping[str, tuple[str, ...]] = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        voters = dict(sorted(self.voters.items()))
        witnesses, learners = frozenset(self.witnesses), frozenset(self.learners)
        if not voters:
            raise ValueError("configuration has no voters: expected at least one, got none")
        members = len(voters) + len(witnesses) + len(learners)
        if members > MAX_MEMBERS:
            raise ValueError(f"configuration has too many members: expected at most {MAX_MEMBERS}, got {members}")
        if len(voters.keys() | witnesses | learners) != members:
            raise ValueError(
                "configuration names a member twice: expected voters, witnesses and learners to be disjoint"
            )
        for member in (*voters, *witnesses, *learners):
            if not 0 < len(member) <= MAX_ID_CHARS:
                raise ValueError(f"member id has wrong length: expected 1..{MAX_ID_CHARS}, got {len(member)}")
        by_authority: dict[str, list[str]] = {}
        for member, authority in voters.items():
            if not authority:
                raise ValueError(f"voter {member} has no authority: name one, or add the member as a witness")
            by_authority.setdefault(authority, []).append(member)
        electors = tuple(sorted((*voters, *witnesses)))
        put = object.__setattr__
        put(self, "voters", MappingProxyType(voters))
        put(self, "witnesses", witnesses)
        put(self, "learners", learners)
        put(self, "electors", electors)
        put(self, "majority", len(electors) if self.unanimous else len(electors) // 2 + 1)
        put(self, "authorities", MappingProxyType({name: tuple(ids) for name, ids in sorted(by_authority.items())}))

    def committed_index(self, match: Mapping[str, int]) -> int:
        """Return the highest index that the commit rule allows; `match` gives each member's last persisted index."""
        known = match.get
        indexes = sorted([known(elector, 0) for elector in self.electors], reverse=True)
        committed = indexes[self.majority - 1]
        for ids in self.authorities.values():
            # The highest index that any voter of this authority has persisted.
            furthest = 0
            for member in ids:
                index = known(member, 0)
                if index > furthest:
                    furthest = index
            if furthest < committed:
                committed = furthest
        return committed

    def vote_result(self, votes: Mapping[str, bool]) -> VoteResult:
        """Count the votes: a majority of all voters, including witnesses, wins. Votes of other members are ignored."""
        granted = refused = 0
        for elector in self.electors:
            vote = votes.get(elector)
            if vote is True:
                granted += 1
            elif vote is False:
                refused += 1
        if granted >= self.majority:
            return VoteResult.WON
        if len(self.electors) - refused < self.majority:
            return VoteResult.LOST
        return VoteResult.PENDING

    def missing_authorities(self, present: frozenset[str] | set[str]) -> tuple[str, ...]:
        """Return the authorities that have no voter in `present`. Nothing new is committed while one is missing."""
        return tuple(name for name, ids in self.authorities.items() if present.isdisjoint(ids))


@dataclass(frozen=True, slots=True)
class Membership:
    """The current configuration and, during a joint change, the outgoing one (thesis section 4.3)."""

    incoming: Configuration
    outgoing: Configuration | None = None
    # Members that a recovery has permanently declared lost. Their messages are ignored.
    lost: frozenset[str] = frozenset()
    members: frozenset[str] = field(init=False, compare=False, repr=False)
    electors: frozenset[str] = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        electors, members = set[str](), set[str]()
        for configuration in (self.incoming, self.outgoing):
            if configuration is not None:
                electors |= set(configuration.electors)
                members |= configuration.learners
        object.__setattr__(self, "electors", frozenset(electors))
        object.__setattr__(self, "members", frozenset(members | electors))

    @property
    def recovering(self) -> bool:
        """Whether this is the joint configuration of a recovery, in which all surviving old voters must agree."""
        return self.outgoing is not None and self.outgoing.unanimous

    def committed_index(self, match: Mapping[str, int]) -> int:
        committed = self.incoming.committed_index(match)
        if self.outgoing is not None:
            committed = min(committed, self.outgoing.committed_index(match))
        return committed

    def vote_result(self, votes: Mapping[str, bool]) -> VoteResult:
        result = self.incoming.vote_result(votes)
        if self.outgoing is None or result is VoteResult.LOST:
            return result
        other = self.outgoing.vote_result(votes)
        if other is VoteResult.LOST or result is VoteResult.WON:
            return other
        return VoteResult.PENDING

    def missing_authorities(self, present: frozenset[str] | set[str]) -> tuple[str, ...]:
        missing = set(self.incoming.missing_authorities(present))
        if self.outgoing is not None:
            missing |= set(self.outgoing.missing_authorities(present))
        return tuple(sorted(missing))

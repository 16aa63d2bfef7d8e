"""Derives the expected key history from this validator's own ledger and Raft log, and from the ends that it knows.

Key decisions and the retirement of log keys follow from the ledger, and the end of a set of voters from the Raft log
(`history_ends`). An end that was signed before stays as it is. A validator that has neither seen an end nor learnt it
from its own authority does not guess: it drafts and signs nothing, unless its operator allows an estimate. A missing
update can be repaired, but a wrong end cannot.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace

from comity._contracts.governance.authority_keys import read_authority_keys
from comity._contracts.governance.key_decisions import key_topics, read_key_decisions
from comity._contracts.governance.record import last_change_key
from comity._ledger.chain.chain import Chain
from comity._ledger.tlog.key_periods import KeyPeriod, KeyPeriods
from comity._ledger.tlog.policy import Pin
from comity._ledger.tlog.trust.history import Decision, KeyHistory, log_key_subject, voters_subject
from comity._nodes.validator.finality.history_ends import PeriodEnds, size_before
from comity._nodes.validator.membership.retired_signers import RetiredSigners
from comity._nodes.validator.membership.roster import Roster

# How far an estimated end may be ahead of the signer's clock.
MAX_APART_S = 30


class HistoryBlocked(Exception):
    """This validator cannot draft the key history. The message tells the operator why, and what to do."""


class HistoryDrafter:
    """Drafts a key history and checks the drafts of others. Raises LedgerError, UnreadableRecord on a bad read."""

    def __init__(
        self,
        chain: Chain,
        roster: Roster,
        applied: Callable[[], int],
        ends: PeriodEnds,
        *,
        estimate_up_to: int = 0,
    ) -> None:
        """Create the drafter. `applied` returns the last Raft index that was executed.

        `estimate_up_to` is the last change whose end the operator allows us to take from the other authority.
        """
        self._chain = chain
        self._roster = roster
        self._applied = applied
        self._ends = ends
        self._signers = RetiredSigners(chain, roster)
        self._estimate_up_to = estimate_up_to
        self._authorities = [authority.name for authority in chain.genesis.authorities]
        self._decided_by: list[bytes | None] | None = None
        self._decisions: tuple[Decision, ...] = ()
        self._log_keys: KeyPeriods = {}
        self._log_key_pins: dict[str, Pin] = {}

    def ended_periods(self) -> list[str]:
        """Return the subjects of the retired sets of voters."""
        return [voters_subject(number) for number in self._ends.numbers()]

    def draft(self, known: KeyHistory, now_s: int) -> KeyHistory | None:
        """Return the history as of now, with the ends of `known`; None while a membership change is under way.

        Raises HistoryBlocked.
        """
        register = self._roster.committed
        if not self._roster.is_settled(self._applied()) or not self._read_decisions():
            return None
        self._check_signers(known.number)
        pins = (*self._ended_log_keys(), *(self._end(number, known, now_s) for number in self._ends.numbers()))
        return KeyHistory(register.number, register.digest, self._decisions, pins)

    def accepts(self, proposed: KeyHistory, known: KeyHistory, now_s: int) -> bool:
        """Return whether a history is our own draft, apart from the ends that may differ. Raises HistoryBlocked."""
        own = self.draft(known, now_s)
        if own is None:
            return False
        pins = {each.subject: each for each in own.pins}
        for number in self._ends.numbers():
            subject = voters_subject(number)
            theirs = proposed.pin(subject)
            if theirs and known.pin(subject) is None and self._may_differ(number, pins[subject], theirs, now_s):
                pins[subject] = replace(theirs, root=self._chain.root_at(theirs.size))
        return replace(own, pins=tuple(pins.values())).text() == proposed.text()

    def _may_differ(self, number: int, ours: Pin, theirs: Pin, now_s: int) -> bool:
        if self._ends.size(number) is None:
            return 1 <= theirs.size <= ours.size and theirs.time_s <= now_s + MAX_APART_S
        return theirs == self._ends.end(number)

    def _end(self, number: int, known: KeyHistory, now_s: int) -> Pin:
        subject = voters_subject(number)
        if (pin := known.pin(subject)) is not None:
            return pin
        pin, size = self._ends.end(number), self._ends.size(number)
        if size is None:
            if number > self._estimate_up_to:
                raise HistoryBlocked(
                    f"this validator did not see the end of {subject}, and no validator of its authority has passed it "
                    "on: set `policy` to your authority's updated trust file, and restart"
                )
            size = self._ends.size_at(self._roster.completed_at(number)[0])
            return Pin(subject, size, self._chain.root_at(size), now_s)
        if pin is None:
            raise HistoryBlocked(f"the leader has proposed no block since membership change {number}")
        return pin

    def _check_signers(self, after: int) -> None:
        """Raise HistoryBlocked if a change that no signed history has yet rests on a retired key."""
        numbers = range(after + 1, self._roster.committed.number + 1)
        times_ms = [self._ends.time_ms_at(self._ends.size_at(self._roster._index_of(number))) for number in numbers]
        if (found := self._signers.unconfirmed(after, times_ms)) is not None:
            raise HistoryBlocked(f"{found}. Check the members, then sign any further change with a valid key")

    def _read_decisions(self) -> bool:
        """Read the decisions again if the state has new ones. Return False if a block was written meanwhile."""
        chain, growths = self._chain, self._chain.growths
        if growths % 2:
            return False
        decided_by = [chain.state.get(last_change_key(topic)) for topic in key_topics(self._authorities)]
        if decided_by == self._decided_by:
            return True
        decisions = tuple(
            Decision(each.topic, chain.block(each.height).first, each.proposal, each.value)
            for each in read_key_decisions(chain.state, self._authorities)
        )
        log_keys = read_authority_keys(chain.state, self._authorities).log_keys
        if chain.growths != growths:
            return False
        self._decided_by, self._decisions, self._log_keys = decided_by, decisions, log_keys
        return True

    def _ended_log_keys(self) -> Iterator[Pin]:
        last = self._chain.last_block
        for authority, tenures in self._log_keys.items():
            for position, tenure in enumerate(tenures[:-1]):
                subject = log_key_subject(authority, position)
                if last is None or tenure.counts(last.height, last.time_ms):
                    continue
                if subject not in self._log_key_pins:
                    self._log_key_pins[subject] = self._log_key_pin(subject, tenure, last.height)
                yield self._log_key_pins[subject]

    def _log_key_pin(self, subject: str, tenure: KeyPeriod, height: int) -> Pin:
        chain = self._chain
        size = size_before(
            chain, lambda at: at >= tenure.from_height and not tenure.counts(at, chain.block(at).time_ms), height
        )
        return Pin(subject, size, chain.root_at(size), (tenure.until_ms or 0) // 1000)

"""Derives the expected key history from this validator's own ledger and Raft log.

Key decisions and the retirement of log keys follow from the ledger, so all validators agree on them exactly. A set of
voters ends at the ledger's size at the Raft entry that completed the change. A validator that no longer has that entry,
or never had it, knows only an upper bound.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Iterator
from dataclasses import replace

from comity.contracts.governance.authority_keys import read_authority_keys
from comity.contracts.governance.key_decisions import key_topics, read_key_decisions
from comity.contracts.governance.record import last_change_key
from comity.ledger.chain.chain import Chain
from comity.ledger.tlog.key_periods import KeyPeriod, KeyPeriods
from comity.ledger.tlog.policy import Pin
from comity.ledger.tlog.trust.history import Decision, KeyHistory, log_key_subject, voter_changes, voters_subject
from comity.nodes.membership.roster import Roster

# How far the retirement time in a proposed history may be from the signer's clock.
MAX_APART_S = 30


class HistoryDrafter:
    """Drafts a key history and checks the drafts of others. Raises LedgerError, UnreadableRecord on a bad read."""

    def __init__(self, chain: Chain, roster: Roster, applied: Callable[[], int]) -> None:
        """Create the drafter. `applied` returns the last Raft index that was executed."""
        self._chain = chain
        self._roster = roster
        self._applied = applied
        self._authorities = [authority.name for authority in chain.genesis.authorities]
        self._decided_by: list[bytes | None] | None = None
        self._decisions: tuple[Decision, ...] = ()
        self._log_keys: KeyPeriods = {}
        self._log_key_pins: dict[str, Pin] = {}

    def draft(self, known: KeyHistory, now_s: int) -> KeyHistory | None:
        """Return the history as of now, with the pins of `known`; None while a membership change is under way."""
        register = self._roster.committed
        if not self._roster.is_settled(self._applied()) or not self._read_decisions():
            return None
        pins = list(self._ended_log_keys())
        for number in self._voter_changes():
            pin = known.pin(voters_subject(number))
            if pin is None:
                size = self._bounds(number)[1]
                pin = Pin(voters_subject(number), size, self._chain.root_at(size), now_s)
            pins.append(pin)
        return KeyHistory(register.number, register.digest, self._decisions, tuple(pins))

    def accepts(self, proposed: KeyHistory, known: KeyHistory, now_s: int) -> bool:
        """Return whether a history is our own draft, apart from the choices that a new pin leaves open."""
        own = self.draft(known, now_s)
        if own is None:
            return False
        pins = {each.subject: each for each in own.pins}
        for number in self._voter_changes():
            subject = voters_subject(number)
            ours, theirs = pins[subject], proposed.pin(subject)
            if known.pin(subject) is not None:
                continue  # it must stay exactly as it is, or a partner could move it a little with every request
            lowest, highest = self._bounds(number)
            if theirs is None or not lowest <= theirs.size <= highest or abs(theirs.time_s - ours.time_s) > MAX_APART_S:
                return False
            pins[subject] = Pin(subject, theirs.size, self._chain.root_at(theirs.size), theirs.time_s)
        return replace(own, pins=tuple(pins.values())).text() == proposed.text()

    def _voter_changes(self) -> list[int]:
        return voter_changes(self._roster.registers()[: self._roster.committed.number + 1])

    def _bounds(self, number: int) -> tuple[int, int]:
        """Return the smallest and the largest size at which the voters before a change may have ended."""
        index, exact = self._roster.completed_at(number)
        chain = self._chain
        # Blocks from a snapshot have no Raft index. They count as earlier, which can only raise the bound.
        size = self._size_before(
            lambda height: index is not None and (chain.raft_index_of_block(height) or 0) > index, chain.height
        )
        return (size if exact else 1), size

    def _size_before(self, is_after: Callable[[int], bool], height: int) -> int:
        """Return the ledger's size before the first of `height` blocks for which `is_after` is true."""
        before = bisect_left(range(1, height + 1), True, key=is_after)
        if not before:
            return 1
        block = self._chain.block(before)
        return block.first + block.count + 1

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
        size = self._size_before(
            lambda at: at >= tenure.from_height and not tenure.counts(at, chain.block(at).time_ms), height
        )
        return Pin(subject, size, chain.root_at(size), (tenure.until_ms or 0) // 1000)

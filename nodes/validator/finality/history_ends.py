"""Finds where the period of a set of voters ended, from the replicated log alone, and keeps the result.

The size and root are the ledger's at the Raft entry that completed the change. The time is that of the next block in
the Raft log, which the leader proposes even without statements. So every validator that has these entries gets the same
end, whatever its clock says. The ledger's last block would be too early: passes are signed while no block is written.

Ends are stored with the Raft log, because compaction deletes those entries, and a validator cannot outlive that store.
An entry on the ledger would survive even that, but it would need a new form of entry.
"""

from bisect import bisect_left
from collections.abc import Callable, Sequence
from contextlib import suppress

from comity._consensus import Entry, EntryType
from comity._consensus.errors import ConsensusError
from comity._ledger import cbor
from comity._ledger.chain.chain import Chain
from comity._ledger.errors import LedgerError, Malformed, UnknownDurableState
from comity._ledger.store.interface import Store
from comity._ledger.tlog.policy import Pin
from comity._ledger.tlog.trust.history import voter_changes, voters_subject
from comity._nodes.validator.membership.roster import Roster
from comity._nodes.validator.ordering.blocks import decode_block

_END = b"h/end/"
_MAX_RECORD_BYTES = 128
_READ_BYTES = 64 * 1024


def size_before(chain: Chain, is_after: Callable[[int], bool], height: int) -> int:
    """Return the ledger's size before the first of `height` blocks for which `is_after` is true."""
    before = bisect_left(range(1, height + 1), True, key=is_after)
    if not before:
        return 1
    block = chain.block(before)
    return block.first + block.count + 1


class PeriodEnds:
    """The ends that one validator has seen for itself. Use on the event loop. Raises LedgerError on a bad read."""

    def __init__(
        self,
        name: str,
        chain: Chain,
        roster: Roster,
        store: Store,
        applied: Callable[[], int],
        entries: Callable[[int, int, int], Sequence[Entry]],
    ) -> None:
        """`store` and `entries` are those of the Raft log. `applied` returns its last executed index."""
        self._name = name
        self._chain = chain
        self._roster = roster
        self._store = store
        self._applied = applied
        self._entries = entries
        self._ends: dict[int, Pin] = {}
        self._numbers: tuple[int, list[int]] = 0, []

    def numbers(self) -> list[int]:
        """Return the numbers of the committed changes that ended a period."""
        committed = self._roster.committed.number
        if self._numbers[0] != committed:
            self._numbers = committed, voter_changes(self._roster.registers()[: committed + 1])
        return self._numbers[1]

    def record(self) -> None:
        """Store every end that has become known. Call this before the Raft log is compacted."""
        with suppress(LedgerError):
            for number in self.numbers():
                self.end(number)

    def end(self, number: int) -> Pin | None:
        """Return the end of the voters before a change; None if we did not see it, or its block is still to come."""
        if number not in self._ends:
            key = _END + number.to_bytes(8, "big")
            if (record := self._store.get(key)) is not None:
                self._ends[number] = _decode(number, record)
            elif (pin := self._derive(number)[1]) is not None:
                self._store.write({key: cbor.encode([pin.size, pin.root, pin.time_s])}, sync=True)
                self._ends[number] = pin
        return self._ends.get(number)

    def size(self, number: int) -> int | None:
        """Return the size of an end, which is known before its time; None if we did not see it."""
        pin = self.end(number)
        return self._derive(number)[0] if pin is None else pin.size

    def awaits_block(self) -> bool:
        """Return whether the newest end has no time yet, so that the leader should propose a block."""
        with suppress(LedgerError):
            return any(self.end(number) is None and self.size(number) is not None for number in self.numbers()[-1:])
        return False

    def size_at(self, index: int | None) -> int:
        """Return the ledger's size at a Raft index (None: now), or an upper bound if a snapshot has passed it."""
        chain = self._chain
        # Blocks from a snapshot have no Raft index. They count as earlier.
        return size_before(
            chain, lambda height: index is not None and (chain.raft_index_of_block(height) or 0) > index, chain.height
        )

    def time_ms_at(self, size: int) -> int:
        """Return the time of the block that ends at a ledger size."""
        record = self._chain.block_of(size - 1) if size > 1 else None
        return self._chain.genesis.time_ms if record is None else record.time_ms

    def _derive(self, number: int) -> tuple[int | None, Pin | None]:
        index, is_exact = self._roster.completed_at(number)
        applied = self._applied()
        # Before we joined, an earlier release may have signed this end with another time.
        took_part = any(self._name in each.members for each in self._roster.registers()[number - 1 : number + 1])
        if index is None or not is_exact or index > applied or not took_part:
            return None, None
        try:
            next_ms = self._next_block_ms(index, applied)
        except ConsensusError:
            return None, None  # the entries are compacted, or cannot be read now
        size = self.size_at(index)
        if next_ms is None:
            return size, None
        last = self._chain.block_of(size - 1) if size > 1 else None
        if last is not None and last.time_ms >= next_ms and self._chain.raft_index_of_block(last.height) is None:
            return None, None  # a repaired or restored ledger has copied blocks from after the change
        time_s = max(next_ms, self.time_ms_at(size)) // 1000
        return size, Pin(voters_subject(number), size, self._chain.root_at(size), time_s)

    def _next_block_ms(self, index: int, applied: int) -> int | None:
        while index < applied:
            for entry in self._entries(index + 1, applied + 1, _READ_BYTES):
                index = entry.index
                if entry.type is EntryType.NORMAL and entry.data:
                    with suppress(Malformed):
                        return decode_block(entry.data).time_ms
        return None


def _decode(number: int, record: bytes) -> Pin:
    match cbor.decode(record, max_bytes=_MAX_RECORD_BYTES):
        case [int(size), bytes(root), int(time_s)]:
            return Pin(voters_subject(number), size, root, time_s)
    raise UnknownDurableState(f"the record of the end of {voters_subject(number)} has a wrong shape")

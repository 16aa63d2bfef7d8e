"""Persists one validator's Raft log and vote: the core's `Storage`, in a store separate from the ledger.

Guarantees: a synced `write` is on disk when it returns. Each call is one atomic batch. Entries that replace others also
delete all later ones. `compact` and `install` are safe against a crash at any write: the first batch records the new
start of the log and deletes the oldest entries, small batches delete the rest, and the next startup resumes the
deletion. Opening reads only a few records, however long the log is. Entries are not cached here; the core caches recent
ones.

The store records the validator's name and the hash of the genesis record, and any other validator refuses it: using
another node's vote and log would break Raft's safety.

Keys: `n` the validator's name; `s` term, vote, commit; `b` the base: index and term of the last compacted entry, the
membership at that point (thesis section 5.1), and `until`, the end of a log that is being discarded; `d` how far the
entries before the base have been deleted; `p` the signing watermark (`nodes.validator.storage.signing_watermark`); `c`
+ index: marks a membership change; `e` + index (8 bytes, big-endian): term, type, data.
"""

import struct
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

from comity._consensus import apply_change, decode_change
from comity._consensus.errors import ChangeRefused, Compacted, IndexBeyondLog, Misuse, NotReadable, SnapshotUnavailable
from comity._consensus.messages import Entry, EntryType, HardState, Snapshot, SnapshotMetadata
from comity._consensus.quorum import Configuration, Membership
from comity._ledger import cbor
from comity._ledger.errors import Malformed, UnknownDurableState
from comity._ledger.store.interface import Store, StoreUnavailable

_IDENTITY = b"n"
_STATE = b"s"
_BASE = b"b"
_DELETED = b"d"
_WATERMARK = b"p"
_CHANGE = b"c"
_AFTER_CHANGES = b"d"
_ENTRY = b"e"
_AFTER_ENTRIES = b"f"
_HEAD = struct.Struct(">QB")
_INDEX = struct.Struct(">Q")
MAX_RECORD_BYTES = 4096
# 127 members, each named in two configurations with an authority: 64 characters of at most four bytes each.
MAX_BASE_BYTES = 256 * 1024
# Entries deleted per batch. Small enough not to delay a heartbeat.
DELETE_ENTRIES = 2000


class LogNotReadable(StoreUnavailable, NotReadable):
    """The Raft log is temporarily unreadable, for example for lack of a file descriptor. Callers retry later."""


@dataclass(frozen=True, slots=True)
class _LogBase:
    """The entry just before the start of the log. If `until` is set, all entries up to it are being discarded."""

    index: int
    term: int
    membership: Membership
    until: int = 0


def _key(index: int) -> bytes:
    return _ENTRY + _INDEX.pack(index)


def _change_key(index: int) -> bytes:
    return _CHANGE + _INDEX.pack(index)


def _entry(key: bytes, value: bytes) -> Entry:
    try:
        term, kind = _HEAD.unpack_from(value)
        return Entry(term, _INDEX.unpack_from(key, 1)[0], EntryType(kind), value[_HEAD.size :])
    except (struct.error, ValueError) as error:
        raise UnknownDurableState(f"raft log: the entry at key {key.hex()} cannot be read: {error}") from error


def encode_membership(membership: Membership) -> dict[str, Any]:
    """Convert a membership to a map for CBOR encoding."""

    def members(configuration: Configuration) -> dict[str, Any]:
        return {
            "voters": dict(configuration.voters),
            "witnesses": sorted(configuration.witnesses),
            "learners": sorted(configuration.learners),
        }

    encoded: dict[str, Any] = {"incoming": members(membership.incoming)}
    if membership.outgoing is not None:
        encoded["outgoing"] = members(membership.outgoing)
    # These keys appear only in a network that has had a recovery.
    if membership.recovering:
        encoded["unanimous"] = True
    if membership.lost:
        encoded["lost"] = sorted(membership.lost)
    return encoded


def decode_membership(value: Any) -> Membership:
    """Convert a decoded CBOR map to a membership. Raises ValueError, KeyError or TypeError if it is invalid."""

    def configuration(found: Any, *, unanimous: bool = False) -> Configuration:
        return Configuration(found["voters"], frozenset(found["witnesses"]), frozenset(found["learners"]), unanimous)

    unanimous_outgoing = bool(value.get("unanimous", False))
    outgoing = configuration(value["outgoing"], unanimous=unanimous_outgoing) if "outgoing" in value else None
    return Membership(configuration(value["incoming"]), outgoing, frozenset(value.get("lost", ())))


def membership_to_bytes(membership: Membership, changes: int = 0) -> bytes:
    """Encode a membership together with the number of changes that led to it."""
    return cbor.encode({**encode_membership(membership), "changes": changes})


def membership_change_count(data: bytes) -> int:
    """Return the change count stored in an encoded membership. Raises Malformed."""
    value = cbor.decode(data, max_bytes=MAX_BASE_BYTES)
    changes = value.get("changes") if isinstance(value, dict) else None
    if type(changes) is not int or changes < 0:
        raise Malformed("bad_membership", "membership record has no valid change count")
    return changes


def membership_from_bytes(data: bytes) -> Membership:
    """Decode a membership encoded by `membership_to_bytes`. Raises Malformed."""
    try:
        return decode_membership(cbor.decode(data, max_bytes=MAX_BASE_BYTES))
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        raise Malformed("bad_membership", f"membership cannot be read: {error!r}") from error


def _encode_base(base: _LogBase) -> bytes:
    return cbor.encode(
        {
            "index": base.index,
            "term": base.term,
            "membership": encode_membership(base.membership),
            "until": base.until,
        }
    )


def _decode_base(data: bytes) -> _LogBase:
    try:
        value: Any = cbor.decode(data, max_bytes=MAX_BASE_BYTES)
        base = _LogBase(value["index"], value["term"], decode_membership(value["membership"]), value["until"])
        if not all(isinstance(number, int) for number in (base.index, base.term, base.until)):
            raise ValueError("index, term and until must be integers")
    except (Malformed, ValueError, KeyError, TypeError, AttributeError) as error:
        raise UnknownDurableState(f"raft log: the record of where it begins cannot be read: {error}") from error
    return base


def _decode_state(data: bytes | None) -> HardState:
    if data is None:
        return HardState()
    try:
        value = cbor.decode(data, max_bytes=MAX_RECORD_BYTES)
    except Malformed as error:
        raise UnknownDurableState(f"raft log: term and vote cannot be read: {error}") from error
    if isinstance(value, dict):
        term, vote, commit = value.get("term"), value.get("vote"), value.get("commit")
        if isinstance(term, int) and isinstance(commit, int) and (vote is None or isinstance(vote, str)):
            return HardState(term, vote, commit)
    raise UnknownDurableState("raft log: term and vote cannot be read: unexpected structure")


class RaftStore:
    """The on-disk Raft log, vote and signing watermark of one validator. One thread writes; others may read.

    `snapshot_provider` supplies the snapshot for a follower that needs compacted entries. If it is unset, or its
    snapshot is older than the log, the follower waits.
    """

    def __init__(self, store: Store, *, node: str, network: bytes, membership: Membership) -> None:
        self._store = self.store = store
        self.snapshot_provider: Callable[[], Snapshot] | None = None
        identity = cbor.encode({"network": network, "node": node})
        found = store.get(_IDENTITY)
        if found is None:
            if any(True for _ in store.iterate(b"", b"\xff")):
                raise UnknownDurableState("raft log: the store has records but does not name its validator")
            store.write({_IDENTITY: identity}, sync=True)
        elif found != identity:
            raise UnknownDurableState(f"raft log: belongs to another node or network than {node}")
        self._hard_state = _decode_state(store.get(_STATE))
        self._watermark = store.get(_WATERMARK)
        stored = store.get(_BASE)
        self._base = _LogBase(0, 0, membership) if stored is None else _decode_base(stored)
        self._finish_deleting()
        self._load_bounds()

    WATERMARK_KEY = _WATERMARK

    @staticmethod
    def is_new(store: Store) -> bool:
        """Return whether no Raft log has been initialised in this store."""
        return store.get(_IDENTITY) is None

    @staticmethod
    def positions(store: Store) -> tuple[HardState, int, int, bytes | None]:
        """Read the hard state, first and last index, and signing watermark of a Raft log that is not open."""
        stored = store.get(_BASE)
        base, until = 0, 0
        if stored is not None:
            decoded = _decode_base(stored)
            base, until = decoded.index, decoded.until
        last = next(store.iterate(_key(max(base, until) + 1), _AFTER_ENTRIES, reverse=True), None)
        end = base if last is None else _entry(*last).index
        return _decode_state(store.get(_STATE)), base + 1, end, store.get(_WATERMARK)

    def _load_bounds(self) -> None:
        base = self._base
        first = next((_INDEX.unpack_from(key, 1)[0] for key, _ in self._entries_between(base.index + 1, None)), None)
        last = next(self._store.iterate(_ENTRY, _AFTER_ENTRIES, reverse=True), None)
        self._last, self._last_term = base.index, base.term
        if last is not None:
            entry = _entry(*last)
            self._last, self._last_term = entry.index, entry.term
        if first is not None and first != base.index + 1:
            raise UnknownDurableState(f"raft log: begins at {first}, expected {base.index + 1}")
        if self._last < base.index or self._last_term < base.term:
            raise UnknownDurableState(f"raft log: ends at {self._last}, before its compaction point {base.index}")
        if self._last_term > self._hard_state.term:
            raise UnknownDurableState(
                f"raft log: ends in term {self._last_term}, later than the stored term {self._hard_state.term}"
            )
        if self._hard_state.commit > self._last:
            raise UnknownDurableState(
                f"raft log: ends at {self._last}, but was committed up to {self._hard_state.commit}"
            )
        if self._hard_state.commit < base.index:
            # Only committed entries are compacted, even if the commit index was not persisted.
            self._hard_state = replace(self._hard_state, commit=base.index)
        self._changes = [
            _INDEX.unpack_from(key, 1)[0] for key, _ in self._store.iterate(_change_key(base.index + 1), _AFTER_CHANGES)
        ]
        if self._changes and self._changes[-1] > self._last:
            raise UnknownDurableState(
                f"raft log: ends at {self._last}, before the membership change at {self._changes[-1]}"
            )

    def _entries_between(self, low: int, high: int | None) -> Iterator[tuple[bytes, bytes]]:
        return self._store.iterate(_key(low), _AFTER_ENTRIES if high is None else _key(high))

    # --- reads by the core -------------------------------------------------------------------------------------------

    def initial_state(self) -> tuple[HardState, Membership]:
        """Return the hard state and the membership at the base; changes still in the log apply on top of it."""
        return self._hard_state, self._base.membership

    def configuration_indexes(self) -> Sequence[int]:
        return tuple(self._changes)

    def changes(self) -> tuple[int, Membership, list[Entry]]:
        """Return the first index, the membership just before it, and the log's membership change entries."""
        entries = [entry for index in self._changes for entry in self.entries(index, index + 1, 0)]
        return self._base.index + 1, self._base.membership, entries

    def first_index(self) -> int:
        return self._base.index + 1

    def last_index(self) -> int:
        return self._last

    def term(self, index: int) -> int:
        if index == self._base.index:
            return self._base.term
        if index == self._last:
            return self._last_term
        if index < self._base.index:
            raise Compacted(f"index {index} is before the log, which begins at {self.first_index()}")
        if index > self._last:
            raise IndexBeyondLog(f"index {index} is beyond the log, which ends at {self._last}")
        return self._entry_at(index).term

    def _entry_at(self, index: int) -> Entry:
        try:
            value = self._store.get(_key(index))
        except StoreUnavailable as error:
            raise LogNotReadable(str(error)) from error
        if value is None:
            raise UnknownDurableState(f"raft log: entry {index} is missing, the log ends at {self._last}")
        return _entry(_key(index), value)

    def entries(self, low: int, high: int, max_bytes: int) -> Sequence[Entry]:
        if low <= self._base.index:
            raise Compacted(f"index {low} is before the log, which begins at {self.first_index()}")
        if high > self._last + 1:
            raise IndexBeyondLog(f"index {high - 1} is beyond the log, which ends at {self._last}")
        taken: list[Entry] = []
        size = 0
        try:
            for key, value in self._entries_between(low, high):
                entry = _entry(key, value)
                if entry.index != low + len(taken):
                    raise UnknownDurableState(
                        f"raft log: entry {low + len(taken)} is missing, the next is {entry.index}"
                    )
                size += len(entry.data)
                if taken and size > max_bytes:
                    break
                taken.append(entry)
        except StoreUnavailable as error:
            raise LogNotReadable(str(error)) from error
        if not taken and low < high:
            raise UnknownDurableState(f"raft log: entry {low} is missing, the log ends at {self._last}")
        return taken

    def membership_at(self, index: int) -> Membership:
        """Return the membership as of `index`: the base membership with the log's changes up to that index applied."""
        if index < self._base.index:
            raise Compacted(f"index {index} is before the log, which begins at {self.first_index()}")
        membership = self._base.membership
        for at in self._changes:
            if at > index:
                break
            try:
                membership = apply_change(membership, decode_change(self._entry_at(at).data))
            except ChangeRefused as error:
                raise UnknownDurableState(f"raft log: the membership change at {at} is invalid: {error}") from error
        return membership

    def snapshot(self) -> Snapshot:
        if self.snapshot_provider is None:
            raise SnapshotUnavailable("no snapshot provider is configured")
        snapshot = self.snapshot_provider()
        if snapshot.metadata.index < self._base.index:
            raise SnapshotUnavailable(
                f"the newest snapshot ends at {snapshot.metadata.index}, the log begins at {self.first_index()}"
            )
        return snapshot

    # --- compaction and snapshots ------------------------------------------------------------------------------------

    def compact(self, index: int) -> None:
        """Delete the entries up to and including `index`, which must be committed and durably executed."""
        if index <= self._base.index:
            return
        if index > self._last:
            raise Misuse(f"cannot compact beyond the end of the log: expected at most {self._last}, got {index}")
        self._set_base(_LogBase(index, self.term(index), self.membership_at(index)))

    def install(self, metadata: SnapshotMetadata) -> None:
        """Replace the log up to a snapshot's index with that snapshot.

        Later entries are kept if the log contains the snapshot's last entry; otherwise they conflict with the snapshot
        and are discarded (thesis section 5.3). The term never decreases, and a vote in the current term is kept.
        """
        if metadata.index <= self._base.index:
            raise Misuse(
                f"snapshot is older than the log: expected an index above {self._base.index}, got {metadata.index}"
            )
        fits = metadata.index <= self._last and self.term(metadata.index) == metadata.term
        state = self._hard_state
        if metadata.term > state.term:
            state = HardState(metadata.term, None, state.commit)
        commit = max(state.commit, metadata.index) if fits else metadata.index
        until = 0 if fits else self._last
        if until and state.commit > metadata.index:
            raise UnknownDurableState(
                f"raft log: committed up to {state.commit}, which conflicts with a snapshot that ends at "
                f"{metadata.index}"
            )
        base = _LogBase(metadata.index, metadata.term, metadata.membership, until)
        self._set_base(base, replace(state, commit=commit))

    def _set_base(self, base: _LogBase, hard_state: HardState | None = None) -> None:
        # Include the first deletions in this batch: usually there are no more, which saves a sync.
        batch = next(self._deletions(base), {})
        batch[_BASE] = _encode_base(base)
        if hard_state is not None:
            batch[_STATE] = _encode_state(hard_state)
        self._store.write(batch, sync=True)
        self._base = base
        if hard_state is not None:
            self._hard_state = hard_state
        self._changes = [index for index in self._changes if index > base.index]
        try:
            self._finish_deleting()
        except StoreUnavailable:
            # The new base is stored, and the next compaction or startup deletes the rest. That is not safe when entries
            # after the base are being discarded: they would be mistaken for the log.
            if base.until:
                raise
        self._load_bounds()

    def _finish_deleting(self) -> None:
        """Delete the entries that the base has made obsolete, resuming where the last deletion stopped."""
        base = self._base
        for batch in self._deletions(base):
            # Synced, because a later sync may not cover it (`interface.flush`), and entries that reappeared would stay
            # forever.
            self._store.write(batch, sync=True)
        if base.until:
            # New entries may now reuse these indexes, so the discarded ones must be durably deleted first.
            self._base = replace(base, until=0)
            self._store.write({_BASE: _encode_base(self._base), _DELETED: _INDEX.pack(base.index)}, sync=True)

    def _deletions(self, base: _LogBase) -> Iterator[dict[bytes, bytes | None]]:
        """Yield the remaining deletions for this base in small batches. Write each batch before taking the next."""
        stored = self._store.get(_DELETED)
        if stored is not None and len(stored) != _INDEX.size:
            raise UnknownDurableState("raft log: the record of deletion progress cannot be read")
        done = 0 if stored is None else _INDEX.unpack(stored)[0]
        goal = max(base.index, base.until)
        newest = next(self._store.iterate(_key(done + 1), _key(goal + 1), reverse=True), None) if done < goal else None
        stop = 0 if newest is None else _INDEX.unpack_from(newest[0], 1)[0]
        while done < goal:
            upto = min(goal, done + DELETE_ENTRIES) if done < stop else goal
            batch: dict[bytes, bytes | None] = {_key(index): None for index in range(done + 1, min(upto, stop) + 1)}
            for key, _ in self._store.iterate(_change_key(done + 1), _change_key(upto + 1)):
                batch[key] = None
            batch[_DELETED] = _INDEX.pack(upto)
            yield batch
            done = upto

    # --- writes by the Ready loop ------------------------------------------------------------------------------------

    @property
    def watermark(self) -> bytes | None:
        """The encoded signing watermark that was last synced to disk."""
        return self._watermark

    def check(self) -> None:
        """Raise UnknownDurableState if the store can no longer be used."""
        self._store.get(_WATERMARK)

    def put_watermark(self, watermark: bytes) -> None:
        """Write and sync an encoded signing watermark."""
        self._store.write({_WATERMARK: watermark}, sync=True)
        self._watermark = watermark

    def write(
        self, hard_state: HardState | None, entries: Sequence[Entry], *, sync: bool, watermark: bytes | None = None
    ) -> None:
        """Write the hard state, entries and signing watermark in one atomic batch.

        Raises StoreUnavailable if nothing was written and the call may be retried, or UnknownDurableState, which is
        fatal.
        """
        batch: dict[bytes, bytes | None] = {}
        changes = self._changes
        if entries:
            first = entries[0].index
            if not self._base.index < first <= self._last + 1:
                raise UnknownDurableState(
                    f"raft log: expected entries from {self._base.index + 1} to {self._last + 1}, got {first}"
                )
            for index in range(entries[-1].index + 1, self._last + 1):
                batch[_key(index)] = None
            for index in changes:
                if index >= first:
                    batch[_change_key(index)] = None
            changes = [index for index in changes if index < first]
            for entry in entries:
                batch[_key(entry.index)] = _HEAD.pack(entry.term, entry.type) + entry.data
                if entry.type is EntryType.CONFIGURATION:
                    batch[_change_key(entry.index)] = b""
                    changes.append(entry.index)
        if hard_state is not None:
            batch[_STATE] = _encode_state(hard_state)
        if not batch:
            return
        if watermark is not None:
            batch[_WATERMARK] = watermark
        self._store.write(batch, sync=sync)
        if watermark is not None and sync:
            self._watermark = watermark
        self._changes = changes
        if hard_state is not None:
            self._hard_state = hard_state
        if entries:
            self._last, self._last_term = entries[-1].index, entries[-1].term

    def close(self) -> None:
        self._store.close()


def _encode_state(state: HardState) -> bytes:
    return cbor.encode({"term": state.term, "vote": state.vote, "commit": state.commit})


def verify_log(store: Store, step_entries: int) -> Iterator[tuple[int, int]]:
    """Verify a whole Raft log that is not being written, yielding the last index and bytes read at each step.

    Raises UnknownDurableState if a record is damaged, missing or inconsistent with another.
    """
    stored = store.get(_BASE)
    base = None if stored is None else _decode_base(stored)
    index, term = (0, 0) if base is None else (base.index, base.term)
    # Entries up to here are being discarded, which the next startup finishes; they are not part of the log.
    until = 0 if base is None else base.until
    marks = store.iterate(_change_key(max(index, until) + 1), _AFTER_CHANGES)
    marked = next(marks, None)
    size = 0
    for key, value in store.iterate(_key(index + 1), _AFTER_ENTRIES):
        entry = _entry(key, value)
        if entry.index <= until:
            continue
        if entry.index != index + 1:
            raise UnknownDurableState(f"raft log: entry {index + 1} is missing, the next is {entry.index}")
        if entry.term < term:
            raise UnknownDurableState(
                f"raft log: entry {entry.index} has term {entry.term}, lower than the preceding term {term}"
            )
        if (entry.type is EntryType.CONFIGURATION) != (marked is not None and marked[0] == _change_key(entry.index)):
            raise UnknownDurableState(f"raft log: entry {entry.index} and the membership change markers disagree")
        if entry.type is EntryType.CONFIGURATION:
            marked = next(marks, None)
        index, term = entry.index, entry.term
        size += len(value)
        if index % step_entries == 0:
            yield index, size
            size = 0
    if marked is not None:
        raise UnknownDurableState(f"raft log: ends at {index}, before the change marked at {marked[0].hex()}")
    # Read the remaining records: the store verifies their checksums, and the hard state is decoded as well.
    for key in (_IDENTITY, _STATE, _BASE, _DELETED, _WATERMARK):
        size += len(store.get(key) or b"")
    state = _decode_state(store.get(_STATE))
    if term > state.term or state.commit > index:
        raise UnknownDurableState(
            f"raft log: ends at {index} in term {term}, but the stored term is {state.term} and the stored "
            f"commit index is {state.commit}"
        )
    yield index, size

"""Replaces the ledger with one built from a snapshot. Rationale: docs/contribute/design.md#snapshots.

This runs at every startup, before the stores are opened for use, so it makes no difference whether the validator
stopped for the installation or crashed during it. An increment (`ledger.chain.increment_builder`) is merged into the
current ledger instead, which keeps all its other records. The steps for a full ledger:

1. The new ledger is complete, and both are opened. The new one must extend the old one: at the old size, both have the
   same root. Otherwise two different logs were cosigned, and the validator stops for an operator to investigate.
2. The last signing intent, and the notes behind proofs already issued, are copied to the new ledger and synced.
3. The marker file `adopted` is written and synced. This is the commit point.
4. The old folder is moved aside and the new one takes its place. The old folder and the marker are removed.

Guarantees: after a crash at any point, either the old or the new ledger is in effect, never a mixture. Acknowledged
Raft log entries are not discarded for a snapshot: the Raft log restarts after the snapshot only if it does not reach
that point (`install_raft_log_base`).

A validator that has lost its ledger installs nothing, because it would forget what it has signed.
"""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

import structlog

from comity._consensus import Membership
from comity._consensus.messages import SnapshotMetadata
from comity._ledger import cbor
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.increment_builder import BASE, base_of, is_merge_unfinished, merge_increment
from comity._ledger.chain.store_keys import HEAD, NOTE
from comity._ledger.errors import LedgerError, UnknownDurableState
from comity._ledger.store.interface import Store, flush
from comity._ledger.store.leveldb import DISK_RESERVE_BYTES
from comity._ledger.store.overlay import OverlayStore
from comity._nodes.validator.finality.cosigning import INTENT_KEY
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.machine.small_records import read_small_record

LEDGER = "ledger"
STAGING = "catch-up"
# Free space that an incoming snapshot must not use: twice the reserve of the Raft log, which keeps growing meanwhile.
STAGING_RESERVE_BYTES = 2 * DISK_RESERVE_BYTES
# The staging subfolder for an increment: the records that the current ledger lacks.
INCREMENT = "increment"
REPLACED = "ledger-replaced"
ADOPTED = "adopted"
ORDER_BASE = b"catch-up/order"
# Set for a snapshot whose position only the other authority confirmed (`nodes.validator.statesync.confirm_position`).
UNCONFIRMED = b"catch-up/unconfirmed"
MAX_ORDER_BASE_BYTES = 256 * 1024
# Notes copied in one batch.
COPIED_NOTES = 1000


@dataclass(frozen=True, slots=True)
class RaftLogBase:
    """The last Raft log index that a snapshot includes, with its term and the encoded membership after it."""

    index: int
    term: int
    membership: bytes

    def encode(self) -> bytes:
        return cbor.encode({"index": self.index, "membership": self.membership, "term": self.term})

    @classmethod
    def decode(cls, data: bytes) -> RaftLogBase:
        """Decode a stored record. Raises UnknownDurableState."""
        what = "the record of where the Raft log continues"
        return cls(**read_small_record(data, what, MAX_ORDER_BASE_BYTES, index=int, term=int, membership=bytes))


@dataclass(frozen=True, slots=True)
class SnapshotPosition:
    """A snapshot's claimed position: Raft log index and term, membership hash, and ledger height."""

    index: int
    term: int
    membership_sha256: bytes
    height: int

    def encode(self) -> bytes:
        return cbor.encode(
            {
                "height": self.height,
                "index": self.index,
                "membership_sha256": self.membership_sha256,
                "term": self.term,
            }
        )

    @classmethod
    def decode(cls, data: bytes) -> SnapshotPosition:
        """Decode a stored record. Raises UnknownDurableState."""
        types = {"index": int, "term": int, "membership_sha256": bytes, "height": int}
        return cls(**read_small_record(data, "record of an unconfirmed snapshot", MAX_ORDER_BASE_BYTES, **types))


class RaftLogStore(Protocol):
    """The part of `nodes.validator.ordering.raft_store.RaftStore` that installing a snapshot needs."""

    def first_index(self) -> int: ...

    def last_index(self) -> int: ...

    def term(self, index: int) -> int: ...

    def install(self, metadata: SnapshotMetadata) -> None: ...


def install_staged_snapshot(data: Path, open_store: Callable[[Path], Store], files: DataFiles) -> bool:
    """Install a completely staged snapshot, resuming after a crash if necessary. Return whether one was installed.

    Raises UnknownDurableState if the staged and the current ledger contradict each other.
    """
    if files.exists(data / STAGING / ADOPTED):
        _swap_folders(data, files)
        return True
    if not files.exists(data / LEDGER):
        return False
    if files.exists(data / STAGING / INCREMENT) and _adopt_increment(data, open_store, files):
        return True
    staging = data / STAGING / LEDGER
    if not files.exists(staging):
        return False
    log = structlog.get_logger().bind(part="catch_up")
    try:
        new = open_store(staging)
    except UnknownDurableState as error:
        # Nothing depends on it yet, so it can be fetched again.
        log.warning("snapshot_discarded", reason=str(error))
        files.remove_folder(staging)
        return False
    try:
        if new.get(HEAD) is None or new.get(ORDER_BASE) is None:
            return False  # incomplete: the download resumes
        taken_over = _carry_over(data, new, open_store)
    finally:
        new.close()
    if not taken_over:
        log.warning("snapshot_discarded", reason="the ledger has advanced without the snapshot")
        files.remove_folder(staging)
        return False
    files.keep(data / STAGING / ADOPTED, b"the ledger in this folder takes the place of the present one\n")
    _swap_folders(data, files)
    log.info("snapshot_adopted")
    return True


def _adopt_increment(data: Path, open_store: Callable[[Path], Store], files: DataFiles) -> bool:
    """Merge a completely staged increment into the ledger, resuming after a crash if necessary."""
    log = structlog.get_logger().bind(part="catch_up")
    staging = data / STAGING / INCREMENT
    ledger = open_store(data / LEDGER)
    try:
        begun = is_merge_unfinished(ledger)
        try:
            above = open_store(staging)
        except UnknownDurableState as error:
            if begun:
                raise
            log.warning("snapshot_discarded", reason=str(error))
            files.remove_folder(staging)
            return False
        try:
            over = OverlayStore(ledger, above)
            order_base = over.own(ORDER_BASE)
            if not begun and (over.own(HEAD) is None or order_base is None):
                return False  # incomplete: the download resumes
            usable = begun or _increment_extends(data, ledger, over)
            if usable:
                # Opening the store made earlier writes durable; this sync covers the rest.
                over.write({ORDER_BASE: order_base}, sync=True)
                merge_increment(ledger, above)
        finally:
            above.close()
    finally:
        ledger.close()
    if not usable:
        log.warning("snapshot_discarded", reason="the ledger has advanced without the snapshot")
        files.remove_folder(staging)
        return False
    files.remove_folder(data / STAGING)
    log.info("snapshot_adopted", increment=True)
    return True


def _increment_extends(data: Path, ledger: Store, over: OverlayStore) -> bool:
    """Return whether an increment extends the ledger. Raises UnknownDurableState if it belongs to a different log."""
    try:
        present = Chain.open(ledger)
        if not present.initialised or over.own(BASE) != base_of(present):
            return False
        return _extends(data, present, Chain.open(over))
    except UnknownDurableState:
        raise
    except LedgerError as error:
        raise UnknownDurableState(f"{data}: the increment cannot be compared with the ledger: {error}") from error


def _extends(data: Path, present: Chain, coming: Chain) -> bool:
    """Return whether `coming` extends the current ledger. Raises UnknownDurableState if it is a different log."""
    if coming.size < present.size or coming.applied <= present.applied:
        return False
    if coming.genesis != present.genesis or coming.root_at(present.size) != present.root:
        raise UnknownDurableState(
            f"{data}: both authorities cosigned another log than the one that this validator executed up to "
            f"{present.size}; keep the folder as evidence and investigate"
        )
    return True


def _carry_over(data: Path, new: Store, open_store: Callable[[Path], Store]) -> bool:
    """Copy the signing intent and notes to the new ledger. Return False if it does not extend the current one."""
    old = open_store(data / LEDGER)
    try:
        present, coming = Chain.open(old), Chain.open(new)
        if coming._gap is not None and present.size > 1:
            return False  # it has advanced, and what it has signed could not be checked without the old entries
        if present.initialised and not _extends(data, present, coming):
            return False
        batch: dict[bytes, bytes | None] = {}
        intent = old.get(INTENT_KEY)
        if intent is not None:
            batch[INTENT_KEY] = intent
        for key, note in old.iterate(NOTE, NOTE + b"\xff" * 9):
            batch[key] = note
            if len(batch) >= COPIED_NOTES:
                new.write(batch, sync=False)
                batch = {}
        # Opening the store made the ledger's head durable; this flush covers the rest.
        flush(new)
        new.write({**batch, ORDER_BASE: new.get(ORDER_BASE)}, sync=True)
    except UnknownDurableState:
        raise
    except LedgerError as error:
        raise UnknownDurableState(f"{data}: the ledgers cannot be compared: {error}") from error
    finally:
        old.close()
    return True


def _swap_folders(data: Path, files: DataFiles) -> None:
    """Move the staged ledger into place. Each step is idempotent, so this can resume after a crash."""
    staging, present, replaced = data / STAGING / LEDGER, data / LEDGER, data / REPLACED
    if files.exists(staging):
        if files.exists(present):
            if files.exists(replaced):
                files.remove_folder(replaced)
            files.rename(present, replaced)
        files.rename(staging, present)
    if files.exists(replaced):
        files.remove_folder(replaced)
    # Durably remove the marker before the folder is reused, or an incomplete ledger could be mistaken for this one.
    files.remove(data / STAGING / ADOPTED)
    files.remove_folder(data / STAGING)


def read_raft_log_base(ledger: Store) -> RaftLogBase | None:
    """Return the Raft log position of the snapshot that this ledger came from, or None if it came from none."""
    stored = ledger.get(ORDER_BASE)
    return None if stored is None else RaftLogBase.decode(stored)


def install_raft_log_base(order: RaftLogStore, base: RaftLogBase, membership: Membership) -> bool:
    """Make the Raft log start after ``base`` unless it already covers it. Return whether the log was changed."""
    if order.first_index() > base.index:
        return False
    if order.last_index() >= base.index and order.term(base.index) == base.term:
        return False
    order.install(SnapshotMetadata(base.index, base.term, membership))
    return True

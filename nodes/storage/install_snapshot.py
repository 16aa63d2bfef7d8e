"""Puts the ledger that was made from a snapshot in the place of the old one. Reasons: docs/design.md#snapshots.

This happens at every start, before the stores are opened for work. So it makes no difference whether the validator was
stopped for this or crashed on the way. An increment (`ledger.chain.increment_builder`) is added to the present ledger
instead, which keeps all else that it has. The steps for a whole ledger:

1. The new ledger is complete, and both are opened. The new one must continue the old one: at the old one's size, both
   have the same root. If not, there are two cosigned logs, and the validator stops, so that people can look.
2. What was signed last, and the notes behind proofs that were given, are copied to the new ledger and synced.
3. The mark `adopted` is written and synced. From now on, the new ledger counts.
4. The old folder is moved aside, and the new one takes its place. The old one and the mark are removed.

Promises: after a crash between any two steps, there is the old ledger or the new one, never half of each. Entries that
the Raft log has acknowledged are not given up for a snapshot: the Raft log begins anew after the snapshot only if it
does not reach there (`install_order_base`).

Does not: help a validator that has lost its ledger. Without the old ledger nothing is adopted, because it would be
forgotten what the validator has signed.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

import structlog

from comity.consensus import Membership
from comity.consensus.messages import SnapshotMetadata
from comity.ledger import cbor
from comity.ledger.chain.chain import Chain
from comity.ledger.chain.increment_builder import BASE, base_of, is_taking_over, take_over
from comity.ledger.chain.layout import HEAD, NOTE
from comity.ledger.errors import LedgerError, UnknownDurableState
from comity.ledger.store.interface import Store, flush
from comity.ledger.store.overlay import OverlayStore
from comity.nodes.data_files import Files
from comity.nodes.finality.cosigning import INTENT_KEY
from comity.nodes.small_records import read_small_record

LEDGER = "ledger"
STAGING = "catch-up"
# In the staging folder, instead of a ledger: what the present one lacks.
INCREMENT = "increment"
REPLACED = "ledger-replaced"
ADOPTED = "adopted"
ORDER_BASE = b"catch-up/order"
# Of a snapshot whose place only the other authority vouched for (`nodes.statesync.confirm_position`).
UNCONFIRMED = b"catch-up/unconfirmed"
MAX_ORDER_BASE_BYTES = 256 * 1024
# Notes copied in one batch.
COPIED_NOTES = 1000


@dataclass(frozen=True, slots=True)
class OrderBase:
    """The position of the order that a snapshot includes, its term, and the encoded membership after it."""

    index: int
    term: int
    membership: bytes

    def encode(self) -> bytes:
        return cbor.encode({"index": self.index, "membership": self.membership, "term": self.term})

    @classmethod
    def decode(cls, data: bytes) -> OrderBase:
        """Raises UnknownDurableState."""
        what = "the record of where the Raft log continues"
        return cls(**read_small_record(data, what, MAX_ORDER_BASE_BYTES, index=int, term=int, membership=bytes))


@dataclass(frozen=True, slots=True)
class Place:
    """What a snapshot was said to be of: the position, its term, the members after it, and the ledger's height."""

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
    def decode(cls, data: bytes) -> Place:
        """Raises UnknownDurableState."""
        types = {"index": int, "term": int, "membership_sha256": bytes, "height": int}
        return cls(**read_small_record(data, "record of an unconfirmed snapshot", MAX_ORDER_BASE_BYTES, **types))


class OrderStore(Protocol):
    """What is needed of `nodes.ordering.raft_store.RaftStore`."""

    def first_index(self) -> int: ...

    def last_index(self) -> int: ...

    def term(self, index: int) -> int: ...

    def install(self, metadata: SnapshotMetadata) -> None: ...


def adopt(data: Path, open_store: Callable[[Path], Store], files: Files) -> bool:
    """Let a new ledger that is whole take over; go on with that where a crash interrupted it. True if it did.

    Raises UnknownDurableState where the two ledgers contradict each other.
    """
    if files.exists(data / STAGING / ADOPTED):
        _exchange(data, files)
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
        # Not vouched for by anybody yet: it is made again.
        log.warning("snapshot_discarded", reason=str(error))
        files.remove_folder(staging)
        return False
    try:
        if new.get(HEAD) is None or new.get(ORDER_BASE) is None:
            return False  # unfinished: catching up goes on with it
        taken_over = _carry_over(data, new, open_store)
    finally:
        new.close()
    if not taken_over:
        log.warning("snapshot_discarded", reason="the ledger has gone further by itself")
        files.remove_folder(staging)
        return False
    files.keep(data / STAGING / ADOPTED, b"the ledger in this folder takes the place of the present one\n")
    _exchange(data, files)
    log.info("snapshot_adopted")
    return True


def _adopt_increment(data: Path, open_store: Callable[[Path], Store], files: Files) -> bool:
    """Fold an increment that is whole into the ledger; go on with that where a crash interrupted it."""
    log = structlog.get_logger().bind(part="catch_up")
    staging = data / STAGING / INCREMENT
    ledger = open_store(data / LEDGER)
    try:
        begun = is_taking_over(ledger)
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
                return False  # unfinished: catching up goes on with it
            usable = begun or _continues(data, ledger, over)
            if usable:
                # Opening made durable what was written before; this does the rest.
                over.write({ORDER_BASE: order_base}, sync=True)
                take_over(ledger, above)
        finally:
            above.close()
    finally:
        ledger.close()
    if not usable:
        log.warning("snapshot_discarded", reason="the ledger has gone further by itself")
        files.remove_folder(staging)
        return False
    files.remove_folder(data / STAGING)
    log.info("snapshot_adopted", increment=True)
    return True


def _continues(data: Path, ledger: Store, over: OverlayStore) -> bool:
    """Whether an increment is of use to the ledger. Raises UnknownDurableState where it is of another log."""
    try:
        present = Chain.open(ledger)
        if not present.initialised or over.own(BASE) != base_of(present):
            return False
        return _goes_on(data, present, Chain.open(over))
    except UnknownDurableState:
        raise
    except LedgerError as error:
        raise UnknownDurableState(f"{data}: the increment cannot be held against the ledger: {error}") from error


def _goes_on(data: Path, present: Chain, coming: Chain) -> bool:
    """Whether another ledger goes further than the present one. Raises UnknownDurableState if it is of another log."""
    if coming.size < present.size or coming.applied <= present.applied:
        return False
    if coming.genesis != present.genesis or coming.root_at(present.size) != present.root:
        raise UnknownDurableState(
            f"{data}: both authorities cosigned another log than the one that this validator executed up to "
            f"{present.size}; keep the folder as evidence, and let people look"
        )
    return True


def _carry_over(data: Path, new: Store, open_store: Callable[[Path], Store]) -> bool:
    """False where the new ledger is of no use."""
    old = open_store(data / LEDGER)
    try:
        present, coming = Chain.open(old), Chain.open(new)
        if present.initialised and not _goes_on(data, present, coming):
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
        # The ledger's end was written before the store was opened: opening made that durable, this does the rest.
        flush(new)
        new.write({**batch, ORDER_BASE: new.get(ORDER_BASE)}, sync=True)
    except UnknownDurableState:
        raise
    except LedgerError as error:
        raise UnknownDurableState(f"{data}: the ledgers cannot be compared: {error}") from error
    finally:
        old.close()
    return True


def _exchange(data: Path, files: Files) -> None:
    """Every step finds out by itself whether it was done before."""
    staging, present, replaced = data / STAGING / LEDGER, data / LEDGER, data / REPLACED
    if files.exists(staging):
        if files.exists(present):
            if files.exists(replaced):
                files.remove_folder(replaced)
            files.rename(present, replaced)
        files.rename(staging, present)
    if files.exists(replaced):
        files.remove_folder(replaced)
    # Gone for good before anything new comes into that folder: an unfinished ledger must not be taken for this one.
    files.remove(data / STAGING / ADOPTED)
    files.remove_folder(data / STAGING)


def order_base_of(ledger: Store) -> OrderBase | None:
    """Where the order goes on after the snapshot that this ledger came from; None if it came from none."""
    stored = ledger.get(ORDER_BASE)
    return None if stored is None else OrderBase.decode(stored)


def install_order_base(order: OrderStore, base: OrderBase, membership: Membership) -> bool:
    """Let the order begin after ``base`` if it does not reach there. True if it was changed."""
    if order.first_index() > base.index:
        return False
    if order.last_index() >= base.index and order.term(base.index) == base.term:
        return False
    order.install(SnapshotMetadata(base.index, base.term, membership))
    return True

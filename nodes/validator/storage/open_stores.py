"""Opens a validator's ledger and Raft log, and checks that they are consistent with each other.

Guarantees: if they are inconsistent, the validator does not start (`UnknownDurableState`) and an operator must
investigate. A validator that has lost either store after its first start does not start again under its name, because
it could vote or sign twice. The exception is a ledger that `nodes.validator.storage.repair` has set aside.

Startup does not read all stored data; `nodes.validator.storage.scrub` does that while the validator runs.
"""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

from comity._contracts.execute import genesis_state
from comity._ledger.chain.chain import Chain
from comity._ledger.errors import UnknownDurableState
from comity._ledger.store.interface import Store
from comity._nodes.config import ValidatorConfig
from comity._nodes.validator.finality.cosigning import INTENT_KEY, SigningIntent
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.membership.identity import ValidatorIdentity
from comity._nodes.validator.membership.roster import Roster
from comity._nodes.validator.ordering.raft_store import RaftStore, membership_change_count, membership_from_bytes
from comity._nodes.validator.storage.index_interface import IndexOfLog, IndexOfRecords
from comity._nodes.validator.storage.install_snapshot import (
    install_raft_log_base,
    install_staged_snapshot,
    read_raft_log_base,
)
from comity._nodes.validator.storage.rollback_detector import ROLLBACK_MARKER
from comity._nodes.validator.storage.signing_watermark import WatermarkRecord


class _StorageEnvironment(Protocol):
    """The part of `nodes.validator.environment.Environment` that opens stores and files."""

    @property
    def files(self) -> DataFiles: ...

    def open_store(self, path: Path) -> Store: ...


# A marker file created with the configuration, and removed once both stores exist: see `open_stores`.
FIRST_START = "first-start"
# In a ledger restored from an archive (`nodes.validator.statesync.restore_archive`), this key holds the archive's
# checkpoint note.
RESTORED = b"restored"

# Only the caller knows the classes of the indexes, because the code that decides may not import them.


@dataclass(frozen=True, slots=True)
class Stores[Records: IndexOfRecords, Log: IndexOfLog, Lists]:
    ledger: Store
    records: Records
    log_index: Log
    chain: Chain
    order: RaftStore
    roster: Roster
    state_lists: Lists

    @property
    def intent(self) -> SigningIntent | None:
        """The last persisted signing intent."""
        stored = self.ledger.get(INTENT_KEY)
        return None if stored is None else SigningIntent.decode(stored)

    @property
    def base(self) -> int:
        """The index of the last compacted Raft log entry."""
        return self.order.first_index() - 1

    @property
    def behind(self) -> bool:
        """Whether this validator needs a snapshot.

        It does if the ledger lacks entries that the Raft log has compacted, or was restored from an archive, which
        records no Raft log position.
        """
        return self.chain.applied < self.base or self.ledger.get(RESTORED) is not None

    def check(self) -> None:
        """Raise UnknownDurableState if either store is unusable after a failed write.

        The writer may have ignored the error, and the next write may be days away.
        """
        self.ledger.get(INTENT_KEY)
        self.order.check()


AnyStores = Stores[IndexOfRecords, IndexOfLog, object]


def open_stores[Records: IndexOfRecords, Log: IndexOfLog, Lists](
    config: ValidatorConfig,
    identity: ValidatorIdentity,
    environment: _StorageEnvironment,
    *,
    open_indexes: Callable[[Store, Chain], tuple[Records, Log, Lists]],
) -> Stores[Records, Log, Lists]:
    """Open and cross-check the validator's stores. Raises UnknownDurableState, StoreUnavailable or OSError."""
    open_store, files = environment.open_store, environment.files
    if files.exists(config.data / ROLLBACK_MARKER):
        raise UnknownDurableState(
            f"{config.data}: {files.read(config.data / ROLLBACK_MARKER).decode(errors='replace')}"
        )
    first = files.exists(config.data / FIRST_START)
    if not first:
        install_staged_snapshot(config.data, open_store, files)
        if not files.exists(config.data / "order"):
            if not files.exists(config.data / "ledger"):
                raise UnknownDurableState(
                    f"{config.data} is empty, and this is not the first start: is its disk mounted? If all "
                    "data is lost, this validator must not run again under its name, because it could vote "
                    "and sign twice: both authorities must remove it and add a new one (docs/guides/change.md, "
                    "`comity membership`)"
                )
            raise _missing_store_error(config, "order")
    order_store = open_store(config.data / "order")
    opened = [order_store]
    try:
        if not first and RaftStore.is_new(order_store):
            raise _missing_store_error(config, "order")
        order = RaftStore(order_store, node=config.name, network=identity.network, membership=identity.membership)
        repaired = order.watermark is not None and WatermarkRecord.decode(order.watermark).floor > 0
        if not first and not repaired and not files.exists(config.data / "ledger"):
            raise _missing_store_error(config, "ledger")
        ledger = open_store(config.data / "ledger")
        opened.append(ledger)
        chain = Chain.open(ledger)
        if not first and not repaired and not chain.initialised:
            raise _missing_store_error(config, "ledger")
        roster = Roster(identity.genesis, order_store)
        records, log_index, lists = open_indexes(ledger, chain)
        stores = Stores(ledger, records, log_index, chain, order, roster, lists)
        _initialise_and_check(config, identity, stores)
    except BaseException:
        for store in opened:
            store.close()
        raise
    # Both stores are on disk, so from now on both must exist.
    if first:
        files.remove(config.data / FIRST_START)
    return stores


def _missing_store_error(config: ValidatorConfig, part: str) -> UnknownDurableState:
    remedy = "comity storage repair" if part == "ledger" else "comity storage check"
    return UnknownDurableState(
        f"{config.data} has no {part}, and this is not the first start: a validator that lost what it voted "
        "for or signed could do both a second time. Restore the folder as it was when the validator last "
        f"stopped, or run `{remedy} {config.data}` for other options"
    )


def _initialise_and_check(config: ValidatorConfig, identity: ValidatorIdentity, stores: AnyStores) -> None:
    """Initialise a new ledger, and check that the ledger and the Raft log are consistent."""
    ledger, chain, order = stores.ledger, stores.chain, stores.order
    if not chain.initialised:
        state = genesis_state(identity.genesis)
        # Write the index first: after a crash in between, the next startup simply writes it again.
        ledger.write({**stores.records.additions(state), **stores.log_index.beginning()}, sync=True)
        chain.initialise(identity.genesis, state)
        stores.log_index.begun()
    if chain.genesis != identity.genesis:
        raise UnknownDurableState(f"{config.data}: the ledger begins with another genesis record")
    base = read_raft_log_base(ledger)
    if base is not None:
        install_raft_log_base(order, base, membership_from_bytes(base.membership))
    if order.last_index() < chain.applied:
        raise UnknownDurableState(
            f"{config.data}: the ledger has executed the Raft log up to {chain.applied}, "
            f"but the Raft log ends at {order.last_index()}"
        )
    roster = stores.roster
    roster.learn(identity.notes[roster.committed.number :])
    if base is not None:
        roster.anchor(base.index, membership_change_count(base.membership))
    roster.replay(*order.changes())

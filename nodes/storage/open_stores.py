"""Opens what a validator has on its disk: the ledger and the Raft log. It checks that they agree with each other.

Promises: if they contradict each other, the validator does not start (`UnknownDurableState`), and people have to look.
A validator that has lost one of the two after its first start does not start again under its name, because it could
vote or sign a second time. The exception is a ledger that `nodes.storage.repair` has set aside.

Does not: read everything that is stored. `nodes.storage.scrub` does, while the validator runs.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from comity.contracts.execute import genesis_state
from comity.ledger.chain.chain import Chain
from comity.ledger.errors import UnknownDurableState
from comity.ledger.store.interface import Store
from comity.nodes.config import ValidatorConfig
from comity.nodes.execution.log_index import LogIndex
from comity.nodes.execution.record_index import RecordIndex
from comity.nodes.execution.state_lists import StateLists
from comity.nodes.finality.cosigning import INTENT_KEY, Intent
from comity.nodes.membership.identity import Identity
from comity.nodes.membership.roster import Roster
from comity.nodes.ordering.raft_store import RaftStore, changes_in, membership_from_bytes
from comity.nodes.storage.install_snapshot import adopt, install_order_base, order_base_of
from comity.nodes.storage.rollback_detector import FORGOTTEN
from comity.nodes.storage.signing_watermark import Promise

if TYPE_CHECKING:
    from comity.nodes.environment import Environment


# Made with the configuration, and removed when both stores have been made: see `open_stores`.
FIRST_START = "first-start"
# In a ledger that was made from an archive (`nodes.statesync.restore_archive`): the note of the checkpoint it was made
# from.
RESTORED = b"restored"


@dataclass(frozen=True, slots=True)
class Stores:
    ledger: Store
    records: RecordIndex
    log_index: LogIndex
    chain: Chain
    order: RaftStore
    roster: Roster
    state_lists: StateLists

    @property
    def intent(self) -> Intent | None:
        """The last intent to sign that is on the disk."""
        stored = self.ledger.get(INTENT_KEY)
        return None if stored is None else Intent.decode(stored)

    @property
    def base(self) -> int:
        """The last position of the order that is no longer on the disk."""
        return self.order.first_index() - 1

    @property
    def behind(self) -> bool:
        """Whether only a snapshot can help: the ledger lacks what the order no longer has, or it was made from an
        archive, which does not say at which position of the order it ends.
        """
        return self.chain.applied < self.base or self.ledger.get(RESTORED) is not None

    def check(self) -> None:
        """Raises UnknownDurableState after a write that failed: no store goes on then. Whoever wrote it may have done
        without, and nobody else may come to write for days.
        """
        self.ledger.get(INTENT_KEY)
        self.order.check()


def open_stores(config: ValidatorConfig, identity: Identity, environment: Environment) -> Stores:
    """Raises UnknownDurableState, StoreUnavailable, OSError."""
    open_store, files = environment.open_store, environment.files
    if files.exists(config.data / FORGOTTEN):
        raise UnknownDurableState(f"{config.data}: {files.read(config.data / FORGOTTEN).decode(errors='replace')}")
    first = files.exists(config.data / FIRST_START)
    if not first:
        adopt(config.data, open_store, files)
        if not files.exists(config.data / "order"):
            if not files.exists(config.data / "ledger"):
                raise UnknownDurableState(
                    f"{config.data} is empty, and this is not the first start: is its disk mounted? If all is lost, "
                    "this validator must not come back under its name, for it could vote and sign a second time: both "
                    "authorities remove it and add a new one (docs/members.md, `comity membership`)"
                )
            raise _lost(config, "order")
    order_store = open_store(config.data / "order")
    opened = [order_store]
    try:
        if not first and RaftStore.is_new(order_store):
            raise _lost(config, "order")
        order = RaftStore(order_store, node=config.name, network=identity.network, membership=identity.membership)
        repaired = order.promise is not None and Promise.decode(order.promise).floor > 0
        if not first and not repaired and not files.exists(config.data / "ledger"):
            raise _lost(config, "ledger")
        ledger = open_store(config.data / "ledger")
        opened.append(ledger)
        chain = Chain.open(ledger)
        if not first and not repaired and not chain.initialised:
            raise _lost(config, "ledger")
        roster = Roster(identity.genesis, order_store)
        records = RecordIndex(ledger)
        lists = StateLists(ledger, chain, records)
        stores = Stores(ledger, records, LogIndex(ledger, chain), chain, order, roster, lists)
        _agree(config, identity, stores)
    except BaseException:
        for store in opened:
            store.close()
        raise
    # Both are on the disk, so from now on both must be found.
    if first:
        files.remove(config.data / FIRST_START)
    return stores


def _lost(config: ValidatorConfig, part: str) -> UnknownDurableState:
    remedy = "comity storage repair" if part == "ledger" else "comity storage check"
    return UnknownDurableState(
        f"{config.data} has no {part}, and this is not the first start: a validator that lost what it voted for or "
        f"signed could do both a second time. Restore the folder as it was when the validator last stopped; what else "
        f"can be done, `{remedy} {config.data}` says"
    )


def _agree(config: ValidatorConfig, identity: Identity, stores: Stores) -> None:
    """Begin a ledger that is new, and hold ledger and order against each other."""
    ledger, chain, order = stores.ledger, stores.chain, stores.order
    if not chain.initialised:
        state = genesis_state(identity.genesis)
        # First the index: a crash in between leaves names in it that are written again at the next start.
        ledger.write({**stores.records.additions(state), **stores.log_index.beginning()}, sync=True)
        chain.initialise(identity.genesis, state)
        stores.log_index.begun()
    if chain.genesis != identity.genesis:
        raise UnknownDurableState(f"{config.data}: the ledger begins with another genesis record")
    base = order_base_of(ledger)
    if base is not None:
        install_order_base(order, base, membership_from_bytes(base.membership))
    if order.last_index() < chain.applied:
        raise UnknownDurableState(
            f"{config.data}: the ledger has executed the Raft log up to {chain.applied}, "
            f"but the Raft log ends at {order.last_index()}"
        )
    roster = stores.roster
    roster.learn(identity.notes[roster.committed.number :])
    if base is not None:
        roster.anchor(base.index, changes_in(base.membership))
    roster.replay(*order.changes())

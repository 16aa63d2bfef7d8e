"""What a validator does with snapshots: it serves them, fetches one if it needs one, and shortens the Raft log.

Executed blocks stay in the Raft log for a while (`nodes.ordering.log_retention`). So a validator that was away for a
short time gets them from the leader. One that was away for longer gets a snapshot (docs/design.md#snapshots).

Promises: a block may be deleted from the Raft log only when the ledger has it on the disk.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Callable, Mapping, Sequence

from comity.consensus.messages import Snapshot, SnapshotMetadata
from comity.consensus.quorum import Membership
from comity.contracts.execute import genesis_state
from comity.contracts.governance.authority_keys import read_authority_keys
from comity.contracts.kernel.working_set import UnreadableRecord
from comity.ledger.chain.chain import Chain
from comity.ledger.chain.increment_builder import IncrementBuilder
from comity.ledger.chain.layout import STATE
from comity.ledger.chain.snapshot_builder import JudgeNote, SnapshotBuilder
from comity.ledger.errors import Untrue
from comity.ledger.state.statemap import StateMap
from comity.ledger.store.interface import MemoryStore, Store
from comity.ledger.tlog.entry import Genesis
from comity.ledger.tlog.policy import Policy
from comity.nodes.config import ValidatorConfig
from comity.nodes.environment import Environment
from comity.nodes.execution.record_index import index_keys
from comity.nodes.membership.identity import Identity
from comity.nodes.membership.roster import configuration_of
from comity.nodes.ordering.log_retention import OrderTail
from comity.nodes.ordering.raft_store import changes_in, membership_from_bytes
from comity.nodes.proto import peer_pb2
from comity.nodes.statesync.confirm_position import Corroboration
from comity.nodes.statesync.disk_space import folder_bytes
from comity.nodes.statesync.fetch import CatchUp
from comity.nodes.statesync.log_key_check import check_signed_by_each
from comity.nodes.statesync.pinned_snapshot import REFRESH_ENTRIES, HeldSnapshot
from comity.nodes.statesync.restore_archive import execute_again
from comity.nodes.statesync.serve import OrderRecord, SnapshotServer
from comity.nodes.storage.install_snapshot import LEDGER, STAGING
from comity.nodes.storage.open_stores import RESTORED, Stores
from comity.nodes.transport.fetching import Fetch, PeerFailed

# Where a log is executed again, in the folder of what is made from a snapshot.
EXECUTED = "executed"


def judge_by_ledger(genesis: Genesis) -> JudgeNote:
    """By the log keys that count where a snapshot ends, as the snapshot itself has them decided by both authorities."""
    names = [authority.name for authority in genesis.authorities]

    def judge(state: StateMap, note: bytes, height: int, time_ms: int, later: bool) -> None:
        try:
            keys = read_authority_keys(state, names)
        except UnreadableRecord as error:
            raise Untrue("snapshot_unreadable", f"what the state says of log keys cannot be read: {error}") from error
        check_signed_by_each(note, genesis.origin, keys, height, time_ms, later=later)

    return judge


class Snapshots:
    """`run` ends when a new ledger stands ready, for which the validator has to start again."""

    def __init__(
        self,
        config: ValidatorConfig,
        identity: Identity,
        stores: Stores,
        environment: Environment,
        *,
        order_record: OrderRecord,
        fetch: Fetch,
        peers: Callable[[], Sequence[str]],
        policies: Callable[[], Sequence[Policy]],
        party_of: Callable[[str], str],
        halt: Callable[[str], None],
    ) -> None:
        """`policies`: by one of which the checkpoint of a snapshot has to be final, as far as members are known.
        `party_of`: whose a peer is. `halt`: when the place of our own snapshot turns out to be a lie.
        """
        self.corroboration = Corroboration(
            stores.ledger,
            fetch=fetch,
            colleagues=lambda: [peer for peer in peers() if party_of(peer) == config.authority],
            halt=halt,
        )
        self._policies = policies
        self._identity = identity
        self._config = config
        self._environment = environment
        self._stores = stores
        self._executor = executor = environment.executor(1, "snapshots")
        self._writer = environment.executor(1, "snapshot-writes")
        tuning = config.tuning
        self._tail = OrderTail(stores.order, max_entries=tuning.order_tail_entries, max_bytes=tuning.order_tail_bytes)
        stores.order.snapshot_provider = self._beginning_of_order
        refresh_entries = min(REFRESH_ENTRIES, tuning.order_tail_entries)
        self._held = HeldSnapshot(stores.ledger, stores.chain, refresh_entries=refresh_entries)
        self.server = SnapshotServer(
            stores.ledger,
            stores.chain,
            identity.network,
            order_record,
            executor,
            party_of=party_of,
            recovering=lambda: stores.roster.recovering,
            held=self._held,
            ledger_bytes=lambda: folder_bytes(environment.files, config.data / LEDGER),
        )
        self.catch_up = CatchUp(
            config.data,
            open_store=environment.open_staging,
            make_builder=self._make_builder,
            own=stores.chain,
            fetch=fetch,
            peers=peers,
            authority=config.authority,
            authority_of={},
            decode_membership=self._decode_membership,
            executor=executor,
            writer=self._writer,
            files=environment.files,
            policies=policies,
            recovering=lambda: stores.roster.recovering,
            execute_again=self._execute_again,
            # A ledger made from an archive does not say from which position of the order its blocks came.
            own_store=stores.ledger if stores.ledger.get(RESTORED) is None else None,
            make_increment=lambda store: self._make_builder(store, IncrementBuilder),
        )

    def _execute_again(self, chain: Chain) -> None:
        """What one side alone vouches for, as the other lost all its validators: believed once it comes out again."""
        files, folder = self._environment.files, self._config.data / STAGING / EXECUTED
        if files.exists(folder):
            files.remove_folder(folder)
        store = self._environment.open_staging(folder)
        pool = self._environment.executor(self._config.tuning.signature_threads, "signatures")
        try:
            entries = iter(chain.entries(0, chain.size))
            execute_again(entries, chain.size, chain.root, self._identity.genesis, store, pool, self._config.name)
        finally:
            pool.shutdown(wait=True)
            store.close()
            # Also where the disk was full: the Raft log needs the room.
            files.remove_folder(folder)

    def _beginning_of_order(self) -> Snapshot:
        """What a follower is told that needs more than the order has: how far it has to get by a snapshot.

        The position before the first that is kept, and not the newest: a follower beyond it needs no snapshot at all.
        """
        order, base = self._stores.order, self._stores.base
        return Snapshot(SnapshotMetadata(base, order.term(base), order.membership_at(base)))

    def _make_builder(self, store: Store, kind: type[SnapshotBuilder] = SnapshotBuilder) -> SnapshotBuilder:
        genesis = self._identity.genesis
        state_root = StateMap(MemoryStore(), STATE).update(dict(genesis_state(genesis))).root
        return kind(store, self._policies(), genesis, state_root, index_keys, judge_by_ledger(genesis))

    def set_voters(self, authority_of: Mapping[str, str]) -> None:
        """Whom to ask, of whom each authority has to be heard."""
        self.catch_up.set_authorities(authority_of)

    def _decode_membership(self, data: bytes) -> Membership:
        """Who the members are at the beginning of a snapshot: by changes that both authorities signed."""
        membership, changes = membership_from_bytes(data), changes_in(data)
        register = self._stores.roster.knows(changes)
        if register is None:
            raise PeerFailed(f"membership change {changes} is not known here yet")
        if configuration_of(register) != membership.incoming:
            raise Untrue("other_membership", f"the members after change {changes} are others")
        return membership

    def serve(self, peer: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[peer_pb2.FetchPiece, None]:
        return self.server.serve(peer, request)

    def behind(self, leader: str, index: int) -> None:
        """The leader keeps the order only from behind ``index`` on, and we do not reach there."""
        self.catch_up.need(index, leader)

    def compactable(self) -> int:
        """Up to which position the order need not be kept: all behind the newest state that is final is."""
        forgettable = self._tail.forgettable(self._stores.chain.applied)
        return min(forgettable, self._held.refresh()) if forgettable else 0

    async def run(self) -> None:
        if self._stores.behind:
            self.catch_up.need(self._stores.base)
        await self.catch_up.run()

    async def corroborate(self) -> None:
        """Ask colleagues about the snapshot that this ledger came from, if they could not be asked then."""
        await self.corroboration.run()
        await asyncio.Event().wait()

    async def close(self) -> None:
        await self.catch_up.close()
        self._held.close()
        self._executor.shutdown(wait=True)
        self._writer.shutdown(wait=True)

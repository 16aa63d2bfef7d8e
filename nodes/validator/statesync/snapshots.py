"""A validator's snapshot handling: serving snapshots, fetching one when needed, and compacting the Raft log.

Guarantees: a block is deleted from the Raft log only after the ledger has persisted it.

## When a validator catches up

A validator that was offline catches up by itself. It gets the missing blocks from the leader's Raft log, which by
default covers some days of traffic. If it was away for longer, it fetches a
[snapshot](docs/contribute/design.md#snapshots), and verifies it against a final checkpoint.

- A snapshot needs disk space for a second copy of the ledger. If the validator fetches only the changes, it needs twice
  their size. If the space is lacking, it reports how much to free, and waits. Delete nothing in `data`.
- If a peer sends invalid data, the validator logs that, and tries another peer.
- `comity_snapshot_unconfirmed` means that only the other authority has confirmed the snapshot's position in the Raft
  log. Start another of your validators. If that validator disagrees, the one with the snapshot halts.
"""

import asyncio
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable, Mapping, Sequence
from concurrent.futures import Executor
from pathlib import Path
from typing import Protocol

from comity._consensus.messages import Snapshot, SnapshotMetadata
from comity._consensus.quorum import Membership
from comity._contracts.execute import genesis_state
from comity._contracts.governance.authority_keys import read_authority_keys
from comity._contracts.kernel.working_set import UnreadableRecord
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.increment_builder import IncrementBuilder
from comity._ledger.chain.snapshot_builder import LogKeyCheck, SnapshotBuilder
from comity._ledger.chain.store_keys import STATE
from comity._ledger.errors import Untrue
from comity._ledger.state.statemap import StateMap
from comity._ledger.store.interface import MemoryStore, Store
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.note import NoteSignature
from comity._ledger.tlog.policy import Policy
from comity._nodes.config import ValidatorConfig
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.membership.identity import ValidatorIdentity
from comity._nodes.validator.membership.roster import configuration_of
from comity._nodes.validator.ordering.log_retention import LogRetention
from comity._nodes.validator.ordering.raft_store import membership_change_count, membership_from_bytes
from comity._nodes.validator.statesync.backfill import Backfill
from comity._nodes.validator.statesync.confirm_position import PositionConfirmer
from comity._nodes.validator.statesync.disk_space import folder_bytes
from comity._nodes.validator.statesync.fetch import SnapshotFetcher
from comity._nodes.validator.statesync.log_key_check import check_signed_by_each
from comity._nodes.validator.statesync.pinned_snapshot import REFRESH_ENTRIES, PinnedSnapshot
from comity._nodes.validator.statesync.restore_archive import verify_by_reexecution
from comity._nodes.validator.statesync.serve import RaftPositionLookup, SnapshotServer
from comity._nodes.validator.statesync.summary_fetch import SummaryDownload
from comity._nodes.validator.statesync.summary_keeper import SummaryKeeper
from comity._nodes.validator.storage.index_interface import OpenIndexes
from comity._nodes.validator.storage.install_snapshot import LEDGER, STAGING
from comity._nodes.validator.storage.open_stores import RESTORED, AnyStores
from comity._nodes.validator.transport.fetching import Fetch, PeerFailed

# The subfolder of the staging folder in which a log is re-executed.
EXECUTED = "executed"


def make_log_key_check(genesis: Genesis) -> LogKeyCheck:
    """Return a check that a snapshot's checkpoint is signed with the log keys that its own state lists as valid."""
    names = [authority.name for authority in genesis.authorities]

    def judge(state: StateMap, note: bytes, height: int, time_ms: int, later: bool) -> None:
        try:
            keys = read_authority_keys(state, names)
        except UnreadableRecord as error:
            raise Untrue(
                "snapshot_unreadable", f"the log key records in the snapshot's state cannot be read: {error}"
            ) from error
        check_signed_by_each(note, genesis.origin, keys, height, time_ms, later=later)

    return judge


class _SnapshotEnvironment(Protocol):
    """The part of `nodes.validator.environment.Environment` that snapshots need."""

    @property
    def files(self) -> DataFiles: ...

    def open_staging(self, path: Path, /) -> Store: ...

    def executor(self, threads: int, name: str, /) -> Executor: ...


class SnapshotService:
    """The component that serves and fetches snapshots for a validator.

    `run` returns when a new ledger is ready; the validator must then restart to install it.
    """

    def __init__(
        self,
        config: ValidatorConfig,
        identity: ValidatorIdentity,
        stores: AnyStores,
        environment: _SnapshotEnvironment,
        *,
        order_record: RaftPositionLookup,
        fetch: Fetch,
        peers: Callable[[], Sequence[str]],
        policies: Callable[[], Sequence[Policy]],
        party_of: Callable[[str], str],
        halt: Callable[[str], None],
        index_keys: Callable[[Iterable[bytes]], dict[bytes, bytes]],
        open_indexes: OpenIndexes,
        cosign: Callable[[Checkpoint], Awaitable[NoteSignature | None]] | None = None,
        was_repaired: bool = False,
    ) -> None:
        """`policies` returns the policies of the known memberships; a snapshot's checkpoint must be final under one.

        `party_of` returns a peer's party. `halt` is called if our own snapshot's position turns out to be false.
        `cosign` signs the digest of the summaries. A repaired ledger takes its old entries first, because it must check
        what it has signed. `index_keys` indexes the records of a snapshot, and `open_indexes` a re-executed ledger.
        """
        self.corroboration = PositionConfirmer(
            stores.ledger,
            fetch=fetch,
            colleagues=lambda: [peer for peer in peers() if party_of(peer) == config.authority],
            halt=halt,
        )
        self._policies = policies
        self._index_keys = index_keys
        self._open_indexes = open_indexes
        self._identity = identity
        self._config = config
        self._environment = environment
        self._stores = stores
        self._executor = executor = environment.executor(1, "snapshots")
        self._writer = environment.executor(1, "snapshot-writes")
        tuning = config.tuning
        self._tail = LogRetention(
            stores.order, max_entries=tuning.order_tail_entries, max_bytes=tuning.order_tail_bytes
        )
        stores.order.snapshot_provider = self._log_base_snapshot
        refresh_entries = min(REFRESH_ENTRIES, tuning.order_tail_entries)
        self._held = PinnedSnapshot(stores.ledger, stores.chain, refresh_entries=refresh_entries)
        self._summaries = SummaryKeeper(
            stores.ledger,
            stores.chain,
            executor,
            recent_entries=tuning.order_tail_entries,
            fetch=fetch,
            peers=peers,
            policy=lambda: policies()[0],
            cosign=cosign,
        )
        self.backfill = Backfill(
            stores.ledger,
            stores.chain,
            executor,
            fetch=fetch,
            # Colleagues first, to spare the link between the authorities.
            peers=lambda: sorted(peers(), key=lambda peer: party_of(peer) != config.authority),
            is_paused=lambda: self.catch_up.wanted,
        )
        summaries = SummaryDownload(identity.genesis, environment.open_staging, fetch, policies, executor)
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
            sign_summaries=self._summaries.sign,
        )
        self.catch_up: SnapshotFetcher = SnapshotFetcher(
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
            # A ledger restored from an archive does not record the Raft log positions of its blocks.
            own_store=stores.ledger if stores.ledger.get(RESTORED) is None else None,
            make_increment=lambda store: self._make_builder(store, IncrementBuilder),
            summaries=None if was_repaired else summaries,
        )

    def _execute_again(self, chain: Chain) -> None:
        """Verify a ledger by re-executing it. Used when only one authority signed it, as the other lost all
        validators.
        """
        files, folder = self._environment.files, self._config.data / STAGING / EXECUTED
        if files.exists(folder):
            files.remove_folder(folder)
        store = self._environment.open_staging(folder)
        pool = self._environment.executor(self._config.tuning.signature_threads, "signatures")
        try:
            entries = iter(chain.entries(0, chain.size))
            verify_by_reexecution(
                entries,
                chain.size,
                chain.root,
                self._identity.genesis,
                store,
                pool,
                self._config.name,
                open_indexes=self._open_indexes,
            )
        finally:
            pool.shutdown(wait=True)
            store.close()
            # Remove it even if the disk was full: the Raft log needs the space.
            files.remove_folder(folder)

    def _log_base_snapshot(self) -> Snapshot:
        """Return the snapshot metadata for a follower that needs compacted entries: the index it must reach.

        This is the index just before the first retained entry, not the newest: a follower beyond it needs no snapshot.
        """
        order, base = self._stores.order, self._stores.base
        return Snapshot(SnapshotMetadata(base, order.term(base), order.membership_at(base)))

    def _make_builder(self, store: Store, kind: type[SnapshotBuilder] = SnapshotBuilder) -> SnapshotBuilder:
        genesis = self._identity.genesis
        state_root = StateMap(MemoryStore(), STATE).update(dict(genesis_state(genesis))).root
        return kind(store, self._policies(), genesis, state_root, self._index_keys, make_log_key_check(genesis))

    def set_voters(self, authority_of: Mapping[str, str]) -> None:
        """Set the voters, by authority, that are asked to confirm a snapshot's position."""
        self.catch_up.set_authorities(authority_of)

    def _decode_membership(self, data: bytes) -> Membership:
        """Decode a snapshot's membership, and verify it against the changes that both authorities signed."""
        membership, changes = membership_from_bytes(data), membership_change_count(data)
        register = self._stores.roster.knows(changes)
        if register is None:
            raise PeerFailed(f"membership change {changes} is not known to this validator yet")
        if configuration_of(register) != membership.incoming:
            raise Untrue(
                "other_membership", f"the snapshot's membership differs from the membership after change {changes}"
            )
        return membership

    def serve(self, peer: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[peer_pb2.FetchPiece]:
        return self.server.serve(peer, request)

    def behind(self, leader: str, index: int) -> None:
        """Start fetching a snapshot, because the leader has compacted its log up to ``index`` and we are behind
        that.
        """
        self.catch_up.need(index, leader)

    def compactable(self) -> int:
        """Return the index up to which the Raft log may be compacted. It never passes the pinned final state."""
        forgettable = self._tail.compactable_index(self._stores.chain.applied)
        return min(forgettable, self._held.refresh()) if forgettable else 0

    async def run(self) -> None:
        if self._stores.behind:
            self.catch_up.need(self._stores.base)
        await self.catch_up.run()

    async def corroborate(self) -> None:
        """Confirm this ledger's snapshot position with our own authority if that is still open, then wait forever."""
        await self.corroboration.run()
        await asyncio.Event().wait()

    async def keep_summaries(self) -> None:
        await self._summaries.run()

    async def fetch_old_entries(self) -> None:
        """Fetch the entries that this ledger's snapshot left out, if any, then wait forever."""
        await self.backfill.run()
        await asyncio.Event().wait()

    async def close(self) -> None:
        await self.catch_up.close()
        self._held.close()
        self._executor.shutdown(wait=True)
        self._writer.shutdown(wait=True)

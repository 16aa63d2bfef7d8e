"""What a new validator costs until it can cosign, and until it has every entry.

The real sender and receiver run in this process, without gRPC or pauses, so processor time is the sum of both.
Bytes are those of the messages, before compression. The look-up index, which is built afterwards, is not included.
"""

import asyncio
import time
from collections.abc import AsyncGenerator
from concurrent.futures import ThreadPoolExecutor
from contextlib import aclosing, closing
from dataclasses import dataclass
from pathlib import Path
from unittest.mock import patch

from comity._consensus import Configuration, Membership
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.snapshot_builder import SnapshotBuilder
from comity._ledger.store.interface import MemoryStore, Store
from comity._ledger.store.overlay import OverlayStore
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body, log_signature, log_verifier
from comity._ledger.tlog.cosignature import cosign, cosigner_verifier
from comity._ledger.tlog.note import Note, NoteSignature, NoteSigner, format_note
from comity._ledger.tlog.policy import Log, Policy, Witness
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.environment import Environment
from comity._nodes.validator.indexes.recent import RecentMovements
from comity._nodes.validator.indexes.record_index import index_keys
from comity._nodes.validator.ordering.raft_store import membership_from_bytes, membership_to_bytes
from comity._nodes.validator.statesync import backfill, serve, summary_keeper
from comity._nodes.validator.statesync.summary_fetch import SummaryDownload
from comity._nodes.validator.storage.install_snapshot import LEDGER, STAGING
from tests.support.nodes.builders import make_fetcher

SENDER = "sender"


@dataclass(frozen=True, slots=True)
class Cost:
    processor_s: float
    bytes: int


@dataclass(frozen=True, slots=True)
class Recovery:
    until_cosigning: Cost
    # From the same start, so it includes the cost until cosigning.
    until_complete: Cost
    # The entries that the snapshot left out.
    old_entries: int
    # What every validator spends once, in the background, to summarise the ledger.
    summarising_s: float
    # The first look-up by plate, which reads the recent entries. Lanes work this much later than it cosigns.
    first_lookup_s: float


def measure_recovery(store: Store, folder: Path, *, recent_entries: int = 0, summaries: bool = True) -> Recovery:
    """Build a new validator's ledger in the empty `folder` from the ledger in `store`, which is not changed.

    The last `recent_entries` come with the snapshot; a validator takes 100,000, whatever the length of the history.
    Without `summaries`, all entries come first, as they do from release 0.4.0.
    """
    with (
        closing(store.view()) as view,
        ThreadPoolExecutor(1) as sending,
        ThreadPoolExecutor(1) as receiving,
        ThreadPoolExecutor(1) as writing,
        patch.object(serve, "REST_FACTOR", 0),
        patch.object(backfill, "_REST_FACTOR", 0),
        patch.object(summary_keeper, "_REST_FACTOR", 0),
    ):
        sender = _Sender(_Unchanging(view, MemoryStore()), sending)
        return asyncio.run(_measure(sender, folder, receiving, writing, recent_entries if summaries else None))


class _Unchanging(OverlayStore):
    """A ledger that no block is added to, so that it can be its own view."""

    def view(self) -> Store:
        return self

    def close(self) -> None:
        pass


class _Sender:
    """A validator that alone makes checkpoints final, so that the benchmark needs none of the ledger's keys."""

    def __init__(self, store: Store, executor: ThreadPoolExecutor) -> None:
        self.store, self.executor, self.chain = store, executor, Chain.open(store)
        self.key, origin = NoteSigner.generate(), self.chain.genesis.origin
        witness = Witness(SENDER, cosigner_verifier(SENDER, self.key.public_key))
        self.policy = Policy((Log(log_verifier(origin, self.key.public_key)),), (witness,), (), SENDER)
        head = Checkpoint(origin, self.chain.size, self.chain.root)
        lines = (log_signature(self.key, head), cosign(self.key, SENDER, head, 0))
        self.chain.put_cosigned(head.size, format_note(Note(checkpoint_body(head), lines)))
        members = membership_to_bytes(Membership(Configuration({SENDER: SENDER})))
        self.server = serve.SnapshotServer(store, self.chain, b"", lambda _: (1, members), executor)
        self.sent_bytes = 0

    async def cosign(self, checkpoint: Checkpoint) -> NoteSignature:
        return cosign(self.key, SENDER, checkpoint, 0)

    async def fetch(self, _: str, request: peer_pb2.FetchRequest) -> AsyncGenerator[peer_pb2.FetchPiece]:
        async with aclosing(self.server.serve("receiver", request)) as pieces:
            async for piece in pieces:
                data = piece.SerializeToString()
                self.sent_bytes += len(data)
                yield peer_pb2.FetchPiece.FromString(data)


async def _measure(
    sender: _Sender, folder: Path, executor: ThreadPoolExecutor, writer: ThreadPoolExecutor, recent_entries: int | None
) -> Recovery:
    environment, genesis, policies = Environment(), sender.chain.genesis, [sender.policy]
    began_s, download = time.process_time(), None
    if recent_entries is not None:
        await summary_keeper.SummaryKeeper(
            sender.store,
            sender.chain,
            sender.executor,
            recent_entries=max(1, recent_entries),
            fetch=sender.fetch,
            peers=list,
            policy=lambda: sender.policy,
            cosign=sender.cosign,
        ).refresh()
        download = SummaryDownload(genesis, environment.open_staging, sender.fetch, lambda: policies, executor)
    summarising_s, began_s = time.process_time() - began_s, time.process_time()
    fetcher = make_fetcher(
        folder,
        open_store=environment.open_staging,
        make_builder=lambda staging: SnapshotBuilder(staging, policies, genesis, b"", index_keys),
        own=Chain.open(MemoryStore()),
        fetch=sender.fetch,
        peers=lambda: [SENDER],
        authority="receiver",
        authority_of={SENDER: SENDER},
        decode_membership=membership_from_bytes,
        executor=executor,
        writer=writer,
        files=environment.files,
        summaries=download,
    )
    fetcher.need(0)
    await fetcher.run()
    with closing(environment.open_store(folder / STAGING / LEDGER)) as store:
        chain = Chain.open(store)
        until_cosigning = Cost(time.process_time() - began_s, sender.sent_bytes)
        old_entries = 0 if chain._gap is None else chain._gap.missing_entries
        await backfill.Backfill(store, chain, executor, fetch=sender.fetch, peers=lambda: [SENDER]).run()
        until_complete = Cost(time.process_time() - began_s, sender.sent_bytes)
        # Measured last, so that it reads a full 100,000 entries whatever `recent_entries` is.
        began_s = time.process_time()
        RecentMovements(chain).find("vehicle", "KZ/501ABC18")
        first_lookup_s = time.process_time() - began_s
    return Recovery(until_cosigning, until_complete, old_entries, summarising_s, first_lookup_s)

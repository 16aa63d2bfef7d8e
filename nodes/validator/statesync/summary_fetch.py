"""Fetches the summaries that let a new validator take a snapshot without the old entries."""

import asyncio
from collections.abc import Callable, Sequence
from concurrent.futures import Executor
from contextlib import aclosing
from pathlib import Path

import structlog

from comity._ledger.chain.old_entries import SummaryReceiver
from comity._ledger.errors import Malformed, UnknownDurableState, Untrue
from comity._ledger.merkle import TILE_WIDTH
from comity._ledger.store.interface import Store, StoreUnavailable
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.policy import Policy
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.transport.fetching import Fetch, PeerFailed

# After this many failures in a row, the summaries are given up.
_PATIENCE = 12


class SummaryDownload:
    """Fills an empty staging store with cosigned summaries, from any peers. Use on the event loop."""

    def __init__(
        self,
        genesis: Genesis,
        open_store: Callable[[Path], Store],
        fetch: Fetch,
        policies: Callable[[], Sequence[Policy]],
        executor: Executor,
    ) -> None:
        self._genesis = genesis
        self._open_store = open_store
        self._fetch = fetch
        self._policies = policies
        self._executor = executor
        self._receiver: SummaryReceiver | None = None
        self._failures = 0
        self._log = structlog.get_logger().bind(part="catch_up")

    @property
    def progress(self) -> str | None:
        """How far the download is, or None unless one has begun and is unfinished."""
        receiver = self._receiver
        if receiver is None or not receiver.remaining:
            return None
        done = receiver.bundles - receiver.remaining
        return f"a snapshot: summaries of {done * TILE_WIDTH} of {receiver.bundles * TILE_WIDTH} old entries"

    @property
    def is_futile(self) -> bool:
        """Whether the peers keep failing to continue from the summaries, so that all entries must be fetched first."""
        return self._failures >= _PATIENCE

    def failed(self) -> None:
        """Record that a peer could not send the remaining summaries, or a final state that follows them."""
        self._failures += 1

    async def run(self, staging: Path, peers: Sequence[str]) -> str | None:
        """Ask each peer in turn while the store takes summaries. Return what went wrong, if anything did."""
        loop = asyncio.get_running_loop()
        try:
            store = await loop.run_in_executor(self._executor, self._open_store, staging)
        except (UnknownDurableState, StoreUnavailable) as error:
            self._receiver = None  # the snapshot's download replaces a torn store, and waits for a full disk
            return str(error)
        trouble = None
        try:
            self._receiver = receiver = SummaryReceiver(store, self._genesis)
            for peer in peers:
                remaining = receiver.remaining
                if not receiver.is_wanted:
                    break
                try:
                    await self._take_from(peer, receiver)
                except (Malformed, Untrue) as error:
                    trouble = f"the summaries of {peer} were refused: {error}"
                    self._log.error("summaries_refused", peer=peer, code=error.code, reason=str(error))
                except (PeerFailed, StoreUnavailable) as error:
                    self._log.info("no_summaries", peer=peer, reason=str(error))
                if receiver.remaining != remaining:
                    self._failures = 0
                elif remaining:
                    self.failed()
        finally:
            # In the same thread, so that a write in progress ends first.
            await loop.run_in_executor(self._executor, store.close)
        return trouble

    async def _take_from(self, peer: str, receiver: SummaryReceiver) -> None:
        loop = asyncio.get_running_loop()
        request = peer_pb2.FetchRequest(summaries=peer_pb2.SummaryQuery(below=receiver.remaining))
        async with aclosing(self._fetch(peer, request)) as pieces:
            async for piece in pieces:
                kind = piece.WhichOneof("piece")
                if kind == "summary_note" and not receiver.bundles:
                    await loop.run_in_executor(self._executor, receiver.begin, piece.summary_note, self._policies())
                elif kind == "summaries":
                    await loop.run_in_executor(self._executor, receiver.add, list(piece.summaries.summaries))
                else:
                    break
                if not receiver.is_wanted:
                    return
        raise PeerFailed("it sent no summaries, or not all")

"""Fetches the old entries that a ledger from a snapshot lacks, while the validator executes and cosigns.

Each bundle is verified against the ledger's own tree, so any peer will do, and a restart loses nothing. Bundles are
fetched oldest first, except that those which a reader has just missed go first.

## A new validator fetches old entries last

A new validator first fetches the state, the last 100,000 entries or so, and a summary of the older ones that both
authorities have cosigned. From then on it cosigns, and decides every statement as the others do. If no peer has such a
summary, it fetches all entries first.

The old entries follow in the background. `comity status` shows the progress. Until they have all arrived:

- Lanes keep working. A search by plate finds the vehicle's current movement, and any that the recent entries mention. A
  lane can also find these by a container, a seal or a pass.
- A gateway that has lost its storage too is not ready, and issues no pass, until the last seven days' entries have
  arrived. It needs them to [restore its holds](docs/reference/holds.md#lost-storage).
- The console can show a record that began within the recent entries. A crossing certificate can be fetched if the
  movement and its declarations all began within the recent entries, and the first 256 old entries have arrived.
- Other look-ups, dwell times, the history of an older record and exports go to your other validator, or get 503.
- A request for an old statement's proof also goes to your other validator, or gets 503, and so does an old statement
  that is sent again. The new validator then fetches that entry ahead of the others, so try again shortly.
- You cannot remove the authority's last running validator with all entries (`not_caught_up`) until the new one has also
  [built its index](#rebuilding-an-index). Keep the archive, and the data of stopped validators.

`comity restore` instead fills a new validator from an archive, before its first start.
"""

import asyncio
from collections.abc import AsyncGenerator, Callable, Sequence
from concurrent.futures import Executor
from contextlib import aclosing

import structlog

from comity._ledger.chain.chain import Chain
from comity._ledger.chain.old_entries import store_old_bundles
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.store.interface import Store, StoreUnavailable
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.statesync.fetch import MAX_BUNDLE_BYTES
from comity._nodes.validator.transport.fetching import Fetch, PeerFailed

_RETRY_S = 1.0
# The bundles of one synced write.
_BATCH_BYTES = 256 * 1024
# The pause after each write, as a multiple of its duration, which leaves the processor to new blocks.
_REST_FACTOR = 1
# A peer that has not sent a batch in this time loses its turn, so that a slow one cannot hold up the fetch.
_BATCH_TIMEOUT_S = 120.0


class Backfill:
    """A task that closes the ledger's gap. Use on the event loop."""

    def __init__(
        self,
        store: Store,
        chain: Chain,
        executor: Executor,
        *,
        fetch: Fetch,
        peers: Callable[[], Sequence[str]],
        is_paused: Callable[[], bool] = bool,
    ) -> None:
        """`peers` returns the connected validators, in the order in which to ask them."""
        self._store = store
        self._chain = chain
        self._executor = executor
        self._fetch = fetch
        self._peers = peers
        self._is_paused = is_paused
        self._log = structlog.get_logger().bind(part="catch_up")
        self._trouble: str | None = None
        self.refused = 0

    def to_do(self) -> list[str]:
        """Return how far the fetch is, for the status; nothing once it is complete."""
        gap = self._chain._gap
        return [] if gap is None else [f"{gap} ({self._trouble})" if self._trouble else str(gap)]

    async def run(self) -> None:
        """Return when the ledger has all its entries. Raises UnknownDurableState."""
        while self._chain._gap is not None:
            for peer in self._peers():
                try:
                    await self._take_from(peer)
                except (Malformed, Untrue) as error:
                    self.refused += 1
                    self._trouble = f"those of {peer} were refused: {error}"
                    self._log.error("old_entries_refused", peer=peer, reason=str(error))
                except (PeerFailed, TimeoutError) as error:
                    self._trouble = f"none from {peer}: {str(error) or 'it is too slow'}"
                except StoreUnavailable as error:
                    self._trouble = f"waiting for the disk: {error}"
                if self._chain._gap is None:
                    self._log.info("old_entries_complete", peer=peer)
                    return
            await asyncio.sleep(_RETRY_S)

    async def _take_from(self, peer: str) -> None:
        chain = self._chain
        while (gap := chain._gap) is not None and not self._is_paused():
            for _ in range(len(chain._wanted)):
                bundle = chain._wanted.popleft()
                if not chain._has_bundle(bundle):
                    await self._take_range(peer, bundle, bundle + 1)
            if (gap := chain._gap) is not None:
                await self._take_range(peer, gap.start, gap.stop)

    async def _take_range(self, peer: str, first: int, stop: int) -> None:
        """Store bundles from `first` on, up to `stop` or until something else is more urgent."""
        loop = asyncio.get_running_loop()
        request = peer_pb2.FetchRequest(hashes_from=first, bundles_from=first, bundles_until=stop)
        async with aclosing(self._fetch(peer, request)) as pieces:
            while first < stop:
                async with asyncio.timeout(_BATCH_TIMEOUT_S):
                    batch = await _next_bundles(pieces, stop - first)
                began_s = loop.time()
                await loop.run_in_executor(self._executor, store_old_bundles, self._store, self._chain, first, batch)
                first, self._trouble = first + len(batch), None
                await asyncio.sleep((loop.time() - began_s) * _REST_FACTOR)
                if self._chain._wanted or self._is_paused():
                    return


async def _next_bundles(pieces: AsyncGenerator[peer_pb2.FetchPiece], most: int) -> list[bytes]:
    """Return the next batch of bundles. Other pieces are skipped."""
    bundles: list[bytes] = []
    bundle = bytearray()
    async for piece in pieces:
        bundle += piece.bundle.data
        if len(bundle) > MAX_BUNDLE_BYTES:
            raise Malformed("bad_snapshot_stream", f"bundle: expected at most {MAX_BUNDLE_BYTES} bytes")
        if piece.HasField("bundle") and not piece.bundle.more:
            bundles.append(bytes(bundle))
            bundle.clear()
            if len(bundles) == most or sum(map(len, bundles)) >= _BATCH_BYTES:
                return bundles
    raise PeerFailed("the stream ended before the old entries did")

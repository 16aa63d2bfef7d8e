"""Summarises the ledger's final bundles, and has their digest cosigned, so that new validators can start from them.

A validator signs only a digest that it has computed from its own entries, or from summaries that both authorities had
cosigned. Each validator collects a note of its own and stores it, so the other authority still has a lost authority's
signature. None of this is on the path to finality: without a note, a new validator fetches all entries first.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from concurrent.futures import Executor
from contextlib import aclosing, suppress

import structlog

from comity._ledger.chain import summary as _summary
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.old_entries import root_of_bundle
from comity._ledger.chain.store_keys import SUMMARY, SUMMARY_NOTE, numbered_key
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.merkle import TILE_WIDTH
from comity._ledger.store.interface import Store, StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body
from comity._ledger.tlog.note import Note, NoteSignature, format_note, parse_note
from comity._ledger.tlog.policy import Policy
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.statesync.positions import POSITION_ANSWER_S
from comity._nodes.validator.transport.fetching import Fetch, FetchRefused, PeerFailed

_INTERVAL_S = 1.0
_SLICE_BUNDLES = 8
# The pause after each slice, as a multiple of its duration.
_REST_FACTOR = 3
# The longest pause between attempts to collect a note, for example while the other side is unreachable.
_LONGEST_RETRY_S = 30.0


class SummaryKeeper:
    """A task that keeps the summaries and their cosigned note up to date. Use on the event loop."""

    def __init__(
        self,
        store: Store,
        chain: Chain,
        executor: Executor,
        *,
        recent_entries: int,
        fetch: Fetch,
        peers: Callable[[], Sequence[str]],
        policy: Callable[[], Policy],
        cosign: Callable[[Checkpoint], Awaitable[NoteSignature | None]] | None,
    ) -> None:
        """The note leaves out the last `recent_entries`, so that a new validator can prove recent statements at once.

        `policy` returns the current finality policy. `cosign` returns None if this validator cannot sign now.
        """
        self._store = store
        self._chain = chain
        self._executor = executor
        self._recent_entries = recent_entries
        self._fetch = fetch
        self._peers = peers
        self._policy = policy
        self._cosign = cosign
        self._summarised = _summary.count_summaries(store)
        # The policy under which the stored note was last checked, and the bundles that it covers under that policy.
        self._checked: tuple[Policy | None, int] = None, 0

    async def run(self) -> None:
        retry_s = _INTERVAL_S
        while True:
            await asyncio.sleep(retry_s)
            with suppress(StoreUnavailable):
                retry_s = _INTERVAL_S if await self.refresh() else min(_LONGEST_RETRY_S, retry_s * 1.5)

    async def refresh(self) -> bool:
        """Summarise what has become final, and renew the note if that is due. Return False if it is still due."""
        final = self._chain.latest_final
        final_size = 0 if final is None else final[0]
        loop = asyncio.get_running_loop()
        while self._summarised < final_size // TILE_WIDTH:
            began_s = loop.time()
            stop = min(final_size // TILE_WIDTH, self._summarised + _SLICE_BUNDLES)
            await loop.run_in_executor(self._executor, self._summarise, stop)
            await asyncio.sleep((loop.time() - began_s) * _REST_FACTOR)
        bundles = (final_size - self._recent_entries) // TILE_WIDTH
        if bundles < 1:
            return True
        policy = self._policy()
        covered = self._covered(policy)
        if covered and (bundles - covered) * TILE_WIDTH <= self._recent_entries // 8:
            return True
        return await self._collect(bundles, policy)

    def _summarise(self, stop: int) -> None:
        summary = _summary.read_summary(self._store, self._summarised - 1) if self._summarised else None
        writes = {}
        for bundle in range(self._summarised, stop):
            entries = list(self._chain.entries(bundle * TILE_WIDTH, (bundle + 1) * TILE_WIDTH))
            summary = _summary.summarise(summary, root_of_bundle(self._chain, bundle), entries)
            writes[numbered_key(SUMMARY, bundle)] = summary
        # Synced, so that a power cut leaves no hole in the chain.
        self._store.write(writes, sync=True)
        self._summarised = stop

    def _covered(self, policy: Policy) -> int:
        """Return the bundles that the stored note covers, or 0 if the present voters have not signed it."""
        if self._checked[0] != policy:
            bundles = 0
            with suppress(Malformed, Untrue):
                note = self._store.get(SUMMARY_NOTE) or b""
                bundles, _ = _summary.verify_summary_note(note, self._chain.genesis, [policy])
            self._checked = policy, bundles
        return self._checked[1]

    def _checkpoint(self, bundles: int) -> Checkpoint:
        digest = _summary.digest_of(_summary.read_summary(self._store, bundles - 1))
        return _summary.summary_checkpoint(self._chain.genesis, bundles, digest)

    async def sign(self, bundles: int) -> bytes:
        """Return a note for the first bundles with our own cosignature. Raises FetchRefused."""
        if not 0 < bundles <= self._summarised:
            raise FetchRefused(f"expected 1 to {self._summarised} summarised bundles, got {bundles}")
        checkpoint = self._checkpoint(bundles)
        line = None if self._cosign is None else await self._cosign(checkpoint)
        if line is None:
            raise FetchRefused("this validator signs nothing now")
        return format_note(Note(checkpoint_body(checkpoint), (line,)))

    async def _collect(self, bundles: int, policy: Policy) -> bool:
        """Ask for cosignatures, and replace the stored note only with one that has the quorum."""
        checkpoint = self._checkpoint(bundles)
        text = checkpoint_body(checkpoint)
        own = None if self._cosign is None else await self._cosign(checkpoint)
        lines = [] if own is None else [own]
        for peer in self._peers():
            with suppress(PeerFailed, TimeoutError, Malformed, Untrue):
                line = await self._ask(peer, bundles)
                # The line is checked against our text, so a peer with other summaries does not count.
                if line.name == peer and policy.check(Note(text, (line,))).signed:
                    lines.append(line)
        if not lines or not policy.check(Note(text, tuple(lines))).quorum_met:
            return False
        writes = {SUMMARY_NOTE: format_note(Note(text, tuple(lines)))}
        await asyncio.get_running_loop().run_in_executor(self._executor, lambda: self._store.write(writes, sync=True))
        self._checked = policy, bundles
        structlog.get_logger().info("summaries_cosigned", part="catch_up", entries=checkpoint.size)
        return True

    async def _ask(self, peer: str, bundles: int) -> NoteSignature:
        request = peer_pb2.FetchRequest(summaries=peer_pb2.SummaryQuery(sign=bundles))
        async with aclosing(self._fetch(peer, request)) as pieces, asyncio.timeout(POSITION_ANSWER_S):
            piece = await anext(pieces, peer_pb2.FetchPiece())
        return parse_note(piece.summary_note).signatures[0]

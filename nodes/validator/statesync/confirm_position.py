"""Confirms a snapshot's Raft log position with a validator of our own authority, if none was reachable at the time.

A validator normally asks one validator of each authority (`nodes.validator.statesync.positions`). If no other validator
of its own authority is reachable, it proceeds on the other authority's response alone. A false response could affect
elections, but nothing that is final.

The validator then records on disk that the position is unconfirmed, and shows that in its status and a metric. It asks
each validator of its own authority that connects until one confirms the position. If one contradicts it, this validator
halts and an operator must investigate.
"""

import asyncio
from collections.abc import Callable, Sequence

import structlog

from comity._ledger.store.interface import Store, StoreUnavailable
from comity._nodes.validator.statesync.positions import query_position
from comity._nodes.validator.storage.install_snapshot import UNCONFIRMED, SnapshotPosition
from comity._nodes.validator.transport.fetching import Fetch

ASK_EVERY_S = 2.0


class PositionConfirmer:
    """A task that asks our own authority's validators to confirm an unconfirmed snapshot position.

    `run` returns when nothing is left to confirm. `halt` is called with the reason if a validator contradicts it.
    """

    def __init__(
        self, store: Store, *, fetch: Fetch, colleagues: Callable[[], Sequence[str]], halt: Callable[[str], None]
    ) -> None:
        """`colleagues` returns the connected validators of our own authority. Raises UnknownDurableState."""
        self._store = store
        self._fetch = fetch
        self._colleagues = colleagues
        self._halt = halt
        self._log = structlog.get_logger().bind(part="catch_up")
        stored = store.get(UNCONFIRMED)
        self.place = None if stored is None else SnapshotPosition.decode(stored)

    def __str__(self) -> str:
        if self.place is None:
            return "nothing is unconfirmed"
        return (
            "no other validator of this authority has confirmed yet that the snapshot belongs to position "
            f"{self.place.index} of the Raft log: start one"
        )

    async def run(self) -> None:
        if self.place is not None:
            self._log.warning("snapshot_unconfirmed", index=self.place.index, height=self.place.height)
        while self.place is not None:
            for colleague in self._colleagues():
                if await self._ask(colleague, self.place):
                    return
            await asyncio.sleep(ASK_EVERY_S)

    async def _ask(self, colleague: str, place: SnapshotPosition) -> bool:
        """Ask one validator about the position, act on its response, and return whether the question is settled."""
        confirmed = await query_position(self._fetch, colleague, place)
        if confirmed is None:
            return False
        if not confirmed:
            self._halt(
                f"{colleague}, of our own authority, contradicts position {place.index} of the Raft log at "
                f"height {place.height}, which only the other authority confirmed when this ledger was "
                "installed from a snapshot"
            )
            return True
        try:
            self._store.write({UNCONFIRMED: None}, sync=False)
        except StoreUnavailable:
            return False
        self._log.info("snapshot_confirmed", peer=colleague, index=place.index)
        self.place = None
        return True

"""Asks another validator of the own authority later about the position of a snapshot, if none could be asked at first.

A validator asks one validator of each authority (`nodes.statesync.positions`). If no other one of its own authority can
be reached, it continues with the answer of the other authority alone. A lie could affect elections, but nothing that is
final.

The validator notes on its disk that the position is not confirmed, and shows it in the status and a metric. It asks
every validator of its own authority that connects, until one confirms the position. If one contradicts it, this
validator halts, and people have to look.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence

import structlog

from comity.ledger.store.interface import Store, StoreUnavailable
from comity.nodes.statesync.positions import confirms
from comity.nodes.storage.install_snapshot import UNCONFIRMED, Place
from comity.nodes.transport.fetching import Fetch

ASK_EVERY_S = 2.0


class Corroboration:
    """`run` ends when there is nothing to confirm. `halt` is called with the reason if a colleague contradicts."""

    def __init__(
        self, store: Store, *, fetch: Fetch, colleagues: Callable[[], Sequence[str]], halt: Callable[[str], None]
    ) -> None:
        """`colleagues`: the validators of our own authority that are connected. Raises UnknownDurableState."""
        self._store = store
        self._fetch = fetch
        self._colleagues = colleagues
        self._halt = halt
        self._log = structlog.get_logger().bind(part="catch_up")
        stored = store.get(UNCONFIRMED)
        self.place = None if stored is None else Place.decode(stored)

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
                if await self._asked(colleague, self.place):
                    return
            await asyncio.sleep(ASK_EVERY_S)

    async def _asked(self, colleague: str, place: Place) -> bool:
        """Whether this one had something to say on it."""
        confirmed = await confirms(self._fetch, colleague, place)
        if confirmed is None:
            return False
        if not confirmed:
            self._halt(
                f"{colleague}, of our own authority, contradicts position {place.index} of the Raft log at height "
                f"{place.height}, which only the other authority vouched for when this ledger came by a snapshot"
            )
            return True
        try:
            self._store.write({UNCONFIRMED: None}, sync=False)
        except StoreUnavailable:
            return False
        self._log.info("snapshot_confirmed", peer=colleague, index=place.index)
        self.place = None
        return True

"""Old entries are fetched in batches, and give way to whatever is more urgent."""

from collections import deque
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest

from comity._ledger.chain.gap import Gap
from comity._ledger.errors import Malformed
from comity._nodes.validator.statesync import backfill
from tests.nodes.validator.statesync.scripted_peers_support import answering, stream

BUNDLE = {"bundle": {"data": b"end"}}


async def test_a_bundle_may_come_in_pieces_up_to_its_limit(monkeypatch):
    pieces = [{"bundle": {"data": b"start ", "more": True}}, BUNDLE, BUNDLE]
    assert await backfill._next_bundles(stream(*pieces), 1) == [b"start end"]
    monkeypatch.setattr(backfill, "MAX_BUNDLE_BYTES", 8)
    with pytest.raises(Malformed):
        await backfill._next_bundles(stream(*pieces), 1)


@pytest.mark.parametrize(("interruption", "order"), [("reader", [0, 2, 1]), ("pause", [0])])
async def test_a_reader_or_a_snapshot_interrupts_the_download(monkeypatch, interruption, order):
    stored = []
    chain = SimpleNamespace(_gap=Gap(0, 3), _wanted=deque(), _has_bundle=stored.__contains__)

    def store(_store, _chain, bundle, _batch):
        stored.append(bundle)
        chain._gap = Gap(1, 2) if len(stored) < 3 else None
        if bundle == 0 and interruption == "reader":
            chain._wanted.append(2)

    monkeypatch.setattr(backfill, "store_old_bundles", store)
    monkeypatch.setattr(backfill, "_BATCH_BYTES", 1)
    download = backfill.Backfill(
        None,
        chain,
        None,
        fetch=answering(*[BUNDLE] * 3),
        peers=list,
        is_paused=lambda: interruption == "pause" and bool(stored),
    )
    await download._take_from("peer")
    assert stored == order


async def test_no_other_peer_is_asked_once_the_ledger_is_complete(monkeypatch):
    monkeypatch.setattr(backfill, "_RETRY_S", 0)
    chain = Mock()
    download = backfill.Backfill(None, chain, None, fetch=None, peers=lambda: ["first", "second"])
    download._take_from = AsyncMock(side_effect=lambda _: setattr(chain, "_gap", None))
    await download.run()
    download._take_from.assert_called_once()

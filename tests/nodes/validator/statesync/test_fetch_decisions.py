"""What the fetcher of a snapshot keeps, discards and reports after each kind of failure. Its builder is scripted."""

import asyncio
from unittest.mock import AsyncMock, Mock

import pytest

from comity._ledger.chain.gap import Gap
from comity._ledger.chain.snapshot import SnapshotDescriptor
from comity._ledger.chain.store_keys import GAP, HEAD
from comity._ledger.errors import Malformed, UnknownDurableState, Untrue
from comity._ledger.store.interface import MemoryStore, StoreUnavailable
from comity._nodes.validator.statesync import fetch
from comity._nodes.validator.statesync.disk_space import InsufficientDiskSpace
from comity._nodes.validator.statesync.fetch import INCONSISTENT, INCREMENT, LEDGER, UNVOUCHED
from comity._nodes.validator.storage.install_snapshot import UNCONFIRMED
from comity._nodes.validator.transport.fetching import PeerFailed
from tests.nodes.validator.statesync.scripted_peers_support import answering, stream
from tests.support.nodes.builders import make_fetcher

DESCRIPTOR = SnapshotDescriptor(256, 1, 9, bytes(32), b"note", (), b"")
BEGINNING = {"beginning": {"descriptor": DESCRIPTOR.encode()}}


@pytest.fixture
def parts():
    parts = Mock(store=Mock(wraps=MemoryStore(), close=Mock()), fetch=answering(BEGINNING, {"end": {}}))
    parts.own = Mock(size=1, applied=0, _gap=None)
    parts.builder = Mock(descriptor=DESCRIPTOR, bundles=0, records=8, state_fraction=0.5, beyond_final=False)
    parts.summaries = Mock(is_futile=False, progress=None, run=AsyncMock(return_value=None))
    parts.open_store.return_value = parts.store
    parts.make_builder.return_value = parts.builder
    parts.files.exists.return_value = False
    return parts


@pytest.fixture
def make(parts, tmp_path):
    def make(**changes):
        names = ("open_store", "make_builder", "own", "fetch", "decode_membership", "files", "summaries")
        given = {name: getattr(parts, name) for name in names} | changes
        fetcher = make_fetcher(
            tmp_path, peers=lambda: ["peer"], authority="kz", authority_of={}, executor=None, writer=None, **given
        )
        fetcher._log = parts.log
        fetcher._discard = AsyncMock()
        return fetcher

    return make


def test_progress_shows_the_rate_of_the_present_phase():
    progress = fetch.FetchProgress(
        peer="peer", entries=5, entries_of=5, records=2, state_fraction=0.5, entries_per_s=9, records_per_s=3
    )
    assert str(progress) == "a snapshot from peer, 75%: 5 of 5 entries, 2 records, 3 records/s"


async def test_the_status_follows_the_phases_of_a_download(make, parts):
    fetcher = make()
    await fetcher._open()
    assert str(fetcher) == "a snapshot: looking for a peer"
    fetcher._peer = "peer"
    fetcher._began_s = -3
    fetcher._state_began_s = -1
    assert "256 of 256 entries" in str(fetcher)
    assert fetcher.progress().entries_per_s == 128
    assert fetcher.progress().records_per_s > 0
    fetcher._builder = None
    assert fetcher.progress() is None


async def pause_after(fetcher, error, monkeypatch):
    """Let the only peer fail, and return how long the fetcher then waits."""
    sleep = AsyncMock(side_effect=EOFError)
    monkeypatch.setattr(asyncio, "sleep", sleep)
    fetcher._download_from = AsyncMock(side_effect=error)
    fetcher.need(9)
    with pytest.raises(EOFError):
        await fetcher.run()
    return sleep.call_args.args[0]


@pytest.mark.parametrize(
    ("target", "head", "is_discarded"), [(LEDGER, None, False), (LEDGER, b"head", True), (INCREMENT, None, True)]
)
async def test_a_refusal_discards_an_increment_or_a_complete_ledger_but_not_verified_bundles(
    make, parts, monkeypatch, target, head, is_discarded
):
    fetcher = make(summaries=None)
    await fetcher._open()
    fetcher._target = target
    parts.store.write({HEAD: head, GAP: b"gap"})
    await pause_after(fetcher, Untrue(INCONSISTENT, "another log"), monkeypatch)
    assert fetcher._discard.called == is_discarded


async def test_a_full_disk_is_logged_once_and_reported_until_something_else_fails(make, parts, monkeypatch):
    fetcher = make()
    for _ in range(2):
        assert await pause_after(fetcher, StoreUnavailable("full"), monkeypatch) == fetch.DISK_RETRY_S
    parts.log.error.assert_called_once()
    await pause_after(fetcher, PeerFailed("gone"), monkeypatch)
    assert fetcher.disk_trouble is None


@pytest.mark.parametrize(("error", "is_transferring"), [(StoreUnavailable, False), (InsufficientDiskSpace, True)])
async def test_an_increment_that_meets_a_full_disk_frees_its_room_and_its_view(
    make, parts, monkeypatch, error, is_transferring
):
    monkeypatch.setattr(fetch, "folder_bytes", lambda *_: 10)
    fetcher = make()
    await fetcher._open()
    fetcher._target = INCREMENT
    fetcher._transferring = is_transferring
    fetcher._make_room = AsyncMock()
    await fetcher._on_disk_error("peer", error("full"))
    fetcher._make_room.assert_called_once()
    parts.store.close.assert_called_once()
    assert fetcher._filled == ({"peer": 20 + fetch.MORE_ROOM_BYTES} if is_transferring else {})


@pytest.mark.parametrize(("size", "is_futile", "waits"), [(1, False, True), (2, False, False), (1, True, False)])
async def test_only_an_empty_ledger_waits_for_summaries_and_not_for_ever(make, parts, size, is_futile, waits):
    parts.own.size = size
    parts.summaries.configure_mock(is_futile=is_futile, progress="half")
    fetcher = make()
    await fetcher._open()
    assert await fetcher._take_summaries() != waits


@pytest.mark.parametrize(
    ("error", "is_transferring", "gap", "counts"),
    [
        (Untrue(INCONSISTENT, ""), True, b"gap", True),
        (Untrue(INCONSISTENT, ""), True, None, False),
        (Untrue("forged", ""), False, b"gap", True),
        (Untrue("forged", ""), True, b"gap", False),
        (PeerFailed("gone"), False, b"gap", False),
    ],
)
async def test_summaries_are_doubted_only_if_a_snapshot_does_not_fit_them(
    make, parts, error, is_transferring, gap, counts
):
    parts.store.write({GAP: gap, UNVOUCHED: b""})
    fetcher = make()
    await fetcher._open()
    fetcher._transferring = is_transferring
    fetcher._download_from = AsyncMock(side_effect=error)
    with pytest.raises(type(error)):
        await fetcher._try_peer("peer")
    assert parts.summaries.failed.called == counts
    assert fetcher._discard.called == (getattr(error, "code", None) == INCONSISTENT)


@pytest.mark.parametrize(
    ("own", "options", "is_tried"),
    [
        ({}, {}, True),
        ({"initialised": False}, {}, False),
        ({}, {"make_increment": None}, False),
        ({"_gap": Gap(0, 1), "size": 300}, {}, False),
        ({"_gap": Gap(0, 1), "size": 600}, {}, True),
        ({"_gap": Gap(0, 1), "size": 600}, {"recovering": lambda: True}, False),
    ],
)
def test_an_increment_is_tried_only_if_the_ledger_has_all_that_it_builds_on(
    make, parts, monkeypatch, own, options, is_tried
):
    monkeypatch.setattr(fetch, "open_increment", lambda *_: None)
    parts.own.configure_mock(**own)
    make(**{"own_store": parts.own_store, "make_increment": Mock()} | options)._open_staging()
    assert parts.own_store.view().close.called == is_tried


def test_a_staging_store_that_stays_damaged_is_reported_with_its_fault(make):
    with pytest.raises(UnknownDurableState, match="torn"):
        make(open_store=Mock(side_effect=UnknownDurableState("torn")))._open_staging()


@pytest.mark.parametrize(("size", "options"), [(2, {}), (1, {"summaries": None})])
def test_a_download_with_a_gap_is_resumed_only_by_a_new_validator(make, parts, size, options):
    parts.own.size = size
    parts.store.write({GAP: b"gap"})
    with pytest.raises(UnknownDurableState, match="cannot be compared"):
        make(**options)._open_staging()


@pytest.mark.parametrize("options", [{"recovering": lambda: True}, {"execute_again": Mock()}])
async def test_entries_that_are_not_final_need_both_a_recovery_and_a_re_execution(make, parts, options):
    await make(**options)._download_from("peer")
    parts.builder.begin.assert_called_once_with(DESCRIPTOR, None, beyond=False)


@pytest.mark.parametrize(("beyond_final", "mark"), [(False, None), (True, b"")])
async def test_an_interrupted_download_is_marked_unvouched_only_beyond_a_final_checkpoint(
    make, parts, beyond_final, mark
):
    parts.builder.beyond_final = beyond_final
    with pytest.raises(Malformed, match="expected the next piece"):
        await make(fetch=answering(BEGINNING, {"differing_parts": b"x"}))._download_from("peer")
    assert parts.store.get(UNVOUCHED) == mark


async def test_a_validator_that_takes_no_summaries_asks_for_the_newest_state_despite_a_gap(make, parts):
    fetcher = make(summaries=None)
    await fetcher._open()
    parts.store.write({GAP: b"gap"})  # an increment's store shows that of the ledger below it
    await fetcher._download_from("peer")
    assert not parts.fetch.call_args.args[1].prefers_final


async def test_a_validator_without_a_gap_or_a_colleague_takes_the_newest_state_as_confirmed(make, parts):
    await make()._download_from("peer")
    assert not parts.fetch.call_args.args[1].prefers_final
    assert parts.store.get(UNCONFIRMED) is None
    assert parts.log.info.call_args.kwargs["records"] == 8


@pytest.mark.parametrize(
    ("pieces", "reason"),
    [
        ([], "did not begin"),
        ([{"end": {}}], "did not begin"),
        ([BEGINNING, {"differing_parts": b"x"}], "expected the next piece"),
        ([BEGINNING, {"bundle": {"data": b"long"}}], "at most 3 bytes"),
    ],
)
async def test_a_stream_that_no_honest_peer_sends_is_refused(make, monkeypatch, pieces, reason):
    monkeypatch.setattr(fetch, "MAX_BUNDLE_BYTES", 3)
    with pytest.raises(Malformed, match=reason):
        await make(fetch=answering(*pieces))._download_from("peer")


async def test_only_a_later_chunk_of_the_state_is_hashed_during_a_write(make, parts):
    steps = []
    fetcher = make()
    fetcher._await_write = AsyncMock(side_effect=lambda: steps.append("wait"))
    parts.builder.state_writes = lambda _: steps.append("hash")
    await fetcher._take_each(parts.builder, stream({"state": b"1"}, {"state": b"2"}, {"end": {}}), Mock())
    assert steps == ["wait", "hash", "wait", "hash", "wait", "wait"]


@pytest.mark.parametrize(("missing", "copies"), [(0, 1), (1, 0)])
async def test_our_own_bundles_are_copied_once_when_all_hashes_are_known(make, parts, missing, copies):
    fetcher = make()
    fetcher._copy_local_bundles = AsyncMock()
    parts.builder.hashes_missing = missing
    await fetcher._take_each(parts.builder, stream({"state": b"1"}, {"end": {}}), Mock())
    assert fetcher._copy_local_bundles.call_count == copies


def test_a_final_increment_needs_room_for_neither_our_entries_nor_a_second_ledger(make, parts, monkeypatch):
    monkeypatch.setattr(fetch, "expected_bytes", Mock(return_value=0))
    fetcher = make(execute_again=Mock())
    fetcher._target = INCREMENT
    fetcher._check_room("peer", parts.builder, 1000)
    fetch.expected_bytes.assert_called_once_with(1000, 256, have=1, again=False)

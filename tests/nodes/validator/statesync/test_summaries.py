"""When summaries are cosigned, and when their download ends."""

from unittest.mock import ANY, AsyncMock, Mock

import pytest

from comity._ledger.chain.store_keys import SUMMARY_NOTE
from comity._ledger.chain.summary import read_summary
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.checkpoint import checkpoint_body
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.note import Note, format_note, parse_note
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.validator.statesync import summary_keeper
from comity._nodes.validator.statesync.summary_fetch import SummaryDownload
from comity._nodes.validator.statesync.summary_keeper import SummaryKeeper
from comity._nodes.validator.transport.fetching import FetchRefused
from tests.nodes.validator.statesync.scripted_peers_support import answering, peers_asked, stream
from tests.support.harnesses.toy_chain import ToyChain

SIGNERS = ["kz-kgd-1", "cn-gacc-1"]


@pytest.fixture(scope="module")
def toy():
    toy = ToyChain()
    toy.grow(55, statements=9)
    toy.chain.put_cosigned(toy.chain.size, toy.note())
    return toy


@pytest.fixture
def store(monkeypatch):
    monkeypatch.setattr(summary_keeper, "_SLICE_BUNDLES", 1)
    monkeypatch.setattr(summary_keeper, "_REST_FACTOR", 0)
    return MemoryStore()


def keeper_of(toy, store, peers, recent_entries=0):
    """Return a keeper without a key. A peer that is no validator replays the line of kz-kgd-1."""

    def sign(peer, request):
        checkpoint = keeper._checkpoint(request.summaries.sign)
        name = "kz-kgd-1" if peer == "replaying" else peer
        line = cosign(toy.cosigners.get(name, toy.cosigners["kz-kgd-1"]), name, checkpoint, 0)
        return stream({"summary_note": format_note(Note(checkpoint_body(checkpoint), (line,)))})

    keeper = SummaryKeeper(
        store,
        toy.chain,
        None,
        recent_entries=recent_entries,
        fetch=sign,
        peers=lambda: peers,
        policy=lambda: parse_policy(toy.policy()),
        cosign=None,
    )
    return keeper


async def test_nothing_is_due_before_a_bundle_is_final(store):
    assert await keeper_of(ToyChain(), store, [], recent_entries=1).refresh()


async def test_a_validator_without_a_key_or_peers_signs_and_stores_no_note(toy, store):
    keeper = keeper_of(toy, store, [])
    assert not await keeper.refresh()
    with pytest.raises(FetchRefused, match="signs nothing"):
        await keeper.sign(1)


async def test_a_note_has_only_the_own_lines_of_voters_and_outlives_a_restart(toy, store):
    assert not await keeper_of(toy, store, ["replaying", "cn-gacc-1"]).refresh()
    assert await keeper_of(toy, store, ["stranger", *SIGNERS]).refresh()
    assert [line.name for line in parse_note(store.get(SUMMARY_NOTE)).signatures] == SIGNERS
    assert await keeper_of(toy, store, []).refresh()


async def test_the_first_note_is_due_however_little_it_covers(toy, store):
    keeper = keeper_of(toy, store, [], recent_entries=4096)
    keeper._chain = Mock(latest_final=(4096 + 256, b""))
    keeper._summarised = 17
    keeper._collect = AsyncMock()
    await keeper.refresh()
    keeper._collect.assert_called_once_with(1, ANY)


async def test_the_pause_grows_only_while_the_note_is_overdue(toy, store, monkeypatch):
    monkeypatch.setattr(summary_keeper, "asyncio", AsyncMock())
    keeper = keeper_of(toy, store, [])
    keeper.refresh = AsyncMock(side_effect=[False, True, EOFError])
    with pytest.raises(EOFError):
        await keeper.run()
    first, longer, last = (each.args[0] for each in summary_keeper.asyncio.sleep.call_args_list)
    assert first == last < longer


@pytest.fixture
async def pieces(toy, store):
    await keeper_of(toy, store, SIGNERS).refresh()
    return [
        {"summary_note": store.get(SUMMARY_NOTE)},
        {"summaries": {"summaries": [read_summary(store, 1), read_summary(store, 0)]}},
    ]


def download_of(toy, fetch):
    return SummaryDownload(toy.genesis, lambda _: MemoryStore(), fetch, lambda: [parse_policy(toy.policy())], None)


async def test_a_download_ends_with_the_last_summary(toy, pieces):
    fetch = answering(*pieces, pieces[1])
    download = download_of(toy, fetch)
    assert download.progress is None
    assert await download.run(None, SIGNERS) is None
    assert peers_asked(fetch) == SIGNERS[:1]


async def test_a_peer_that_answers_with_a_snapshot_is_not_accused(toy):
    assert await download_of(toy, answering({"beginning": {}})).run(None, SIGNERS) is None


async def test_a_second_note_ends_an_attempt_and_only_attempts_without_progress_count(toy, pieces):
    download = download_of(toy, answering(pieces[0], *pieces))
    download.failed()
    await download.run(None, SIGNERS)
    assert "summaries of 0 of 512" in download.progress
    assert download._failures == 1

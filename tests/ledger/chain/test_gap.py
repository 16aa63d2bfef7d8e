"""A ledger without its old entries answers correctly or says that they are missing, and takes only the true ones."""

from dataclasses import replace
from functools import partial
from hashlib import sha256

import pytest

from comity._ledger.chain import store_keys as keys
from comity._ledger.chain import summary
from comity._ledger.chain.gap import Gap, OldEntriesMissing
from comity._ledger.chain.old_entries import SummaryReceiver, root_of_bundle, store_old_bundles
from comity._ledger.chain.snapshot import SnapshotDescriptor
from comity._ledger.errors import Malformed, UnknownDurableState, Untrue
from comity._ledger.statement import parse_statement
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.checkpoint import checkpoint_body
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.note import Note, format_note
from comity._ledger.tlog.policy import parse_policy
from comity._ledger.tlog.tiles import entries_path
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.snapshots import make_builder, pieces_of, receive


@pytest.fixture(scope="module")
def toy():
    toy = ToyChain()
    toy.grow(55, statements=9)
    return toy


@pytest.fixture(scope="module")
def summaries(toy):
    """The summaries of the first two bundles, newest first."""
    first = summary.summarise(None, root_of_bundle(toy.chain, 0), list(toy.chain.entries(0, 256)))
    return [summary.summarise(first, root_of_bundle(toy.chain, 1), list(toy.chain.entries(256, 512))), first]


def cosigned(toy, checkpoint, names=("kz-kgd-1", "cn-gacc-1")):
    lines = tuple(cosign(toy.cosigners[name], name, checkpoint, 0) for name in names)
    return format_note(Note(checkpoint_body(checkpoint), lines))


@pytest.fixture
def store():
    return MemoryStore()


@pytest.fixture
def receiver(toy, summaries, store):
    receiver = SummaryReceiver(store, toy.genesis)
    assert receiver.is_wanted
    checkpoint = summary.summary_checkpoint(toy.genesis, 2, summary.digest_of(summaries[0]))
    receiver.begin(cosigned(toy, checkpoint), [parse_policy(toy.policy())])
    return receiver


@pytest.fixture
def chain(toy, summaries, store, receiver):
    receiver.add(summaries)
    return receive(toy, pieces_of(toy, first_bundle=2), store)


@pytest.fixture
def fetch(toy, store, chain):
    return lambda bundle: store_old_bundles(store, chain, bundle, [toy.chain.tile(entries_path(bundle))])


def statement_near(toy, index):
    return parse_statement(toy.chain.entry(toy.chain.block_of(index).first))


def test_summaries_need_the_quorum_of_this_very_ledger(toy):
    verify = partial(summary.verify_summary_note, genesis=toy.genesis, policies=[parse_policy(toy.policy())])
    good = summary.summary_checkpoint(toy.genesis, 1, bytes(32))
    with pytest.raises(Untrue, match="not cosigned"):
        verify(cosigned(toy, good, ["kz-kgd-1"]))
    for other in (replace(good, origin=toy.genesis.origin), replace(good, size=0, root=sha256().digest())):
        with pytest.raises(Untrue, match="not about the summaries"):
            verify(cosigned(toy, other))


def test_only_the_cosigned_summaries_are_taken_in_their_order(receiver, summaries, store):
    with pytest.raises(Malformed):
        receiver.add([])
    with pytest.raises(Untrue):
        receiver.add(summaries[1:])
    assert summary.count_summaries(store) == 0
    with pytest.raises(UnknownDurableState):
        summary.read_summary(store, 1)


def test_summaries_are_resumed_after_a_restart(toy, receiver, summaries, store):
    receiver.add(summaries[:1])
    assert SummaryReceiver(store, toy.genesis).is_wanted


def test_a_summary_counts_blocks_and_not_statements(toy):
    first = summary.summarise(None, bytes(32), list(toy.chain.entries(0, 256)))
    assert summary.height_after(first) == toy.chain.block_of(256).height - 1


@pytest.mark.parametrize(("method", "argument"), [("entry", 5), ("block", 2), ("block_of", 5), ("root_at", 5)])
def test_an_old_answer_is_missing_until_its_bundle_arrives(toy, chain, fetch, method, argument):
    with pytest.raises(OldEntriesMissing):
        getattr(chain, method)(argument)
    fetch(0)
    assert getattr(chain, method)(argument) == getattr(toy.chain, method)(argument)


def test_an_old_statement_is_never_reported_as_unknown(toy, chain):
    assert chain.find(bytes(32)) is None
    with pytest.raises(OldEntriesMissing):
        chain.find(statement_near(toy, 50).id)


def test_a_statement_that_arrives_during_the_search_is_found(toy, chain, store):
    statement = statement_near(toy, 50)
    store.write({keys.STATEMENT + statement.id: (50).to_bytes(8, "big")})
    assert chain.find(statement.id) == 50


def test_the_genesis_record_and_recent_entries_are_always_there(toy, chain):
    assert list(chain.entries(0, 1)) == [toy.genesis.encode()]
    assert chain.root_at(1) == toy.chain.root_at(1)
    assert chain.subject_entries("unknown", after=520) == []


def test_a_page_that_ends_before_the_gap_is_complete(toy, chain, fetch):
    fetch(0)
    assert chain.subject_entries(statement_near(toy, 1).sub, limit=1) == [1]


def test_the_gap_shrinks_only_from_its_start(toy, chain, store, fetch):
    fetch(1)
    assert chain.entry(300) == toy.chain.entry(300)
    assert Gap.read(store) == Gap(0, 2)
    fetch(0)
    assert Gap.read(store) == Gap(1, 2)
    fetch(1)
    assert Gap.read(store) is None
    assert chain._has_bundle(0)


def test_a_bundle_that_is_not_missing_is_refused(fetch):
    for bundle in (0, 1):
        fetch(bundle)
        with pytest.raises(Malformed, match="not missing"):
            fetch(bundle)


def test_a_false_bundle_is_the_peers_fault_and_a_false_summary_the_ledgers(toy, chain, store, fetch, summaries):
    with pytest.raises(Untrue):
        store_old_bundles(store, chain, 0, [toy.chain.tile(entries_path(1))])
    store.write({keys.numbered_key(keys.SUMMARY, 0): summaries[0]})
    with pytest.raises(UnknownDurableState, match="as evidence"):
        fetch(0)


def test_a_ledger_with_a_gap_takes_nothing_that_it_would_have_to_execute_again(toy, receiver, summaries, store):
    receiver.add(summaries)
    descriptor = SnapshotDescriptor.decode(pieces_of(toy, first_bundle=2)[0].data)
    with pytest.raises(Untrue, match="expected a final checkpoint"):
        make_builder(toy, store).begin(replace(descriptor, size=descriptor.size + 1), beyond=True)

"""A gateway gets proofs only of what is final, under the checkpoint that suits its request."""

from unittest.mock import AsyncMock

import grpc
import pytest

from comity._ledger.merkle import leaf_hash
from comity._ledger.state.status_proof import MAX_STATUS_KEY_BYTES
from comity._ledger.tlog.policy import parse_policy
from comity._ledger.tlog.proof import parse_proof, verify_proof
from comity._ledger.tlog.receipt import parse_receipt, parse_transparent, verify_receipt
from comity._nodes.validator.finality import proof_service
from comity._nodes.validator.finality.extra_cosignatures import ExtraCosignatureCollector
from comity._nodes.validator.finality.proof_service import ProofService, refuse_unless_key
from tests.nodes.attesters import Network
from tests.nodes.validator.finality.extra_cosignatures_support import NOW_S, finalise, further_policy, keys_of
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.proofs.receipts import verify_transparent


@pytest.fixture
def world():
    world = ToyChain()
    world.append(world.enrol("kz/truck/1"))
    return world


@pytest.fixture
def collector(world):
    policy = parse_policy(further_policy(world, "any"))
    return ExtraCosignatureCollector("kz-kgd-1", world.chain, world.store, policy, keys_of("kz-kgd-1"))


def service_on(world, collector=None):
    return ProofService(world.chain, None, None, collector, is_current=lambda note: True)


def proven_size(reply, policy):
    return verify_proof(parse_proof(reply.proof), leaf_hash(reply.statement), parse_policy(policy)).size


async def test_a_statement_that_is_not_final_has_neither_proof_nor_receipts(world):
    service = service_on(world)
    proof = service.proof(1)
    receipts = await service.receipts(1, "")
    assert (proof.found, proof.final, proof.proof) == (True, False, b"")
    assert (receipts.found, receipts.final, receipts.document) == (True, False, b"")


def test_a_proof_with_extra_cosignatures_waits_for_them(world, collector):
    size = finalise(world)
    service = service_on(world, collector)
    for each in (service, service_on(world)):
        reply = each.proof(1, further=True)
        assert (reply.final, reply.proof) == (True, b"")
    collector.begin(0, NOW_S, 30)
    assert proven_size(service.proof(1, further=True), further_policy(world, "any")) == size


def test_a_proof_moves_to_the_newest_checkpoint_once_the_keys_of_the_first_are_replaced(world, collector):
    first = finalise(world)
    collector.begin(0, NOW_S, 30)
    world.append()
    newest = finalise(world)
    assert proven_size(service_on(world).proof(1), world.policy()) == first
    service = ProofService(world.chain, None, None, collector, is_current=lambda note: note == world.note())
    plain = service.proof(1)
    extra = service.proof(1, further=True)
    assert (proven_size(plain, world.policy()), plain.provisional) == (newest, False)
    assert (proven_size(extra, world.policy()), extra.provisional) == (first, True)


def test_extra_cosigners_are_reported_only_while_the_policy_names_some(world, collector):
    assert not service_on(world).further_reply().asked
    service = service_on(world, collector)
    size = finalise(world)
    collector.begin(0, NOW_S, 30)
    reply = service.further_reply()
    assert (reply.asked, reply.size) == (True, size)
    collector.follow(parse_policy(world.policy()))
    assert not service.further_reply().asked


def service_of(network):
    network.finalise(network.append(network.world.enrol(), changes=dict.fromkeys("abc", bytes(10_000))))
    node = network.nodes["kz-kgd-1"]
    return ProofService(node.chain, node.final_state, node.attesting, is_current=lambda note: True)


async def test_the_receipt_of_one_authority_comes_without_the_statement(clock):
    network = Network()
    service = service_of(network)
    one = await service.receipts(1, "cn-gacc")
    assert verify_receipt(parse_receipt(one.document), leaf_hash(one.statement), network.policy) == "cn-gacc-1"
    both = await service.receipts(1, "")
    assert verify_transparent(parse_transparent(both.document), network.policy) == ("kz-kgd-1", "cn-gacc-1")


async def test_a_reply_has_only_the_further_records_that_fit(monkeypatch):
    monkeypatch.setattr(proof_service, "_MORE_STATES_BYTES", 15_000)
    reply = await service_of(Network()).status("a", ["b", "c"])
    assert [each.key for each in reply.more] == ["b"]


@pytest.mark.parametrize(
    ("length", "is_refused"), [(0, True), (1, False), (MAX_STATUS_KEY_BYTES, False), (MAX_STATUS_KEY_BYTES + 1, True)]
)
async def test_an_empty_or_overlong_key_is_refused(length, is_refused):
    context = AsyncMock()
    await refuse_unless_key("k" * length, context)
    codes = [call.args[0] for call in context.abort.await_args_list]
    assert codes == ([grpc.StatusCode.INVALID_ARGUMENT] if is_refused else [])

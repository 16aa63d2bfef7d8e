"""The exchange that a validator's configuration asks for: whom it contacts, and how often."""

from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest
from structlog.testing import capture_logs

from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.note import COSIGNATURE_V1, format_vkey
from comity._ledger.tlog.policy import parse_policy
from comity._ledger.tlog.trust import TrustPolicy
from comity._nodes.validator.finality.extra_cosignature_exchange import (
    ExtraCosignatureExchange,
    make_extra_cosignature_exchange,
)
from comity._nodes.validator.finality.extra_cosignatures import EXTRA_COSIGNATURES_KEY
from comity._nodes.validator.finality.witness_client import WitnessClient, WitnessResponse
from comity._nodes.validator.transport import codec as wire
from tests.nodes.validator.finality.extra_cosignatures_support import (
    NOW_S,
    THIRD,
    URL,
    HonestWitness,
    finalise,
    further_policy,
    keys_of,
)
from tests.nodes.validator.finality.history_support import Validators
from tests.support.harnesses.toy_chain import ToyChain

INTERVAL_S = 30
CLOSED = WitnessResponse(503, "text/plain", b"closed")


class Environment:
    """A validator's clock, threads, store and connections."""

    def __init__(self, pool):
        self.clock = self
        self.pool = pool
        self.elapsed_s = 0
        self.threads = 0
        self.store = MemoryStore()
        self.post = HonestWitness()
        self.sent = []

    def monotonic_s(self):
        return self.elapsed_s

    def now_ms(self):
        return (NOW_S + self.elapsed_s) * 1000

    def executor(self, threads, _name):
        self.threads = threads
        return self.pool

    def broadcast(self, envelope):
        self.sent.append(envelope)

    def exchange(self, chain, members, from_file=None, keys=()):
        config = SimpleNamespace(name="kz-kgd-1", further=SimpleNamespace(interval_s=INTERVAL_S))
        identity = SimpleNamespace(policy=members, further_policy=from_file, further_keys=keys, majority=False)
        return make_extra_cosignature_exchange(
            config, identity, chain, self.store, self, self, lambda: from_file, lambda: members
        )


@pytest.fixture
def environment(clock):
    """The loop's clock stands still, so that a round always waits for its requests."""
    with ThreadPoolExecutor(1) as pool:
        yield Environment(pool)


@pytest.fixture
def world():
    world = ToyChain()
    finalise(world)
    return world


@pytest.fixture
def exchange(environment, world):
    members = parse_policy(world.policy())
    return environment.exchange(world.chain, members, parse_policy(further_policy(world)), keys_of("kz-kgd-1"))


async def test_a_witness_of_the_policy_file_is_asked_and_its_line_is_forwarded(environment, exchange):
    await exchange._round()
    own, with_witness = ({line.name for line in wire.from_cosignatures(each.cosignatures)} for each in environment.sent)
    assert with_witness - own == {"witness.example/w1"}
    assert environment.threads == 1


async def test_an_incomplete_draft_is_repeated_once_an_interval(environment, exchange):
    environment.post.fails = CLOSED
    for elapsed_s, messages in ((0, 1), (INTERVAL_S - 1, 1), (INTERVAL_S, 2)):
        environment.elapsed_s = elapsed_s
        await exchange._round()
        assert len(environment.sent) == messages


async def test_a_lasting_refusal_is_logged_once(environment, world):
    environment.post.fails = CLOSED
    with capture_logs() as lines:
        exchange = environment.exchange(world.chain, parse_policy(world.policy()), parse_policy(further_policy(world)))
        await exchange._round()
        environment.elapsed_s += INTERVAL_S
        await exchange._round()
    assert environment.post.requests == 2
    assert [line["event"] for line in lines] == ["witness_refused"]


async def test_a_witness_that_has_moved_is_asked_at_its_new_address(environment, world, exchange):
    def client(url):
        return WitnessClient(url, world.chain, environment.post)

    policy = parse_policy(further_policy(world))
    feeds = {"w1": client("https://witness.example/old")}
    moved = ExtraCosignatureExchange(
        exchange.further, feeds, INTERVAL_S, environment, environment, environment.pool, lambda: policy, new_feed=client
    )
    await moved._round()
    assert environment.post.size == world.chain.size


async def test_without_a_policy_file_the_agreed_witness_is_asked_and_earlier_notes_do_not_count(environment, tmp_path):
    validators = Validators(tmp_path, is_empty=True)
    chain = validators.chain
    environment.store.write({EXTRA_COSIGNATURES_KEY + (1).to_bytes(8, "big"): validators.ledger.note()})
    exchange = environment.exchange(chain, parse_policy(TrustPolicy(validators.ledger.first_day).plain()))
    key = format_vkey(THIRD.verifier("witness.example/w1", COSIGNATURE_V1))
    validators.decide({"further_cosigners": {"to": f"witness w1 {key} {URL}\nquorum w1\n"}})
    chain.put_cosigned(chain.size, validators.ledger.note())
    await exchange._round()
    assert exchange.further.at_or_after(1)[0] == chain.size
